package api_test

import (
	"testing"

	"aergo/branch"
	"aergo/contract/templates"
	"aergo/contract/vm"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
)

// TestTokenTransfersDeclareDisjointRows checks the rows that two transfers of the token template declare. All
// accesses must be predicted, and neither transfer may touch a row that the other writes.
func TestTokenTransfersDeclareDisjointRows(t *testing.T) {
	t.Parallel()
	fs, objects := faultfs.New(), memstore.New()
	r := repotest.Init(t, fs, repotest.Options(t))
	source, _ := templates.Source("token", "coin")
	_, err := r.SetContract(t.Context(), "coin", []byte(source))
	must.Do(t, err)
	repotest.Commit(t, r, "Coin")
	head, err := r.Resolve(t.Context(), "HEAD")
	must.Do(t, err)

	w, err := objects.Begin(t.Context())
	must.Do(t, err)
	repotest.CopyObjects(t, fs, w)
	must.Do(t, w.Commit(t.Context()))
	rt := vm.New()
	view := branch.NewOverlay(t.Context(), rt, repotest.Ledger(t, r, objects).State(head))

	// writes returns the rows that a transfer declares, mapped to true if the row is written.
	writes := func(sender, receiver string) map[string]bool {
		names, rows := object.NewChunkBuilder(), map[string]bool{}
		c := &table.Call{Contract: "coin", Function: "transfer", Args: [][]byte{text(receiver), number(5)}}
		tx, err := rt.Draft(view, c, repotest.Identity(sender).Key, head.TimeMillis, names)
		must.Do(t, err)
		must.Do(t, rt.Declarer(view).Declare(&tx, rt.Prepare(names.Names()), nil, func(a execution.Access) {
			if a.Part == execution.PartAll || a.Part == execution.PartBelow {
				t.Errorf("a transfer may touch all rows below %q", a.Key)
			}
			rows[string(a.Key)] = rows[string(a.Key)] || a.Mode != execution.Read
		}))
		return rows
	}

	one, other, written := writes("ben", "cy"), writes("dan", "eve"), 0
	for k, isWritten := range one {
		if also, isShared := other[k]; isShared && (isWritten || also) {
			t.Errorf("both transfers touch %q", k)
		}
		if isWritten {
			written++
		}
	}
	if written != 2 {
		t.Errorf("a transfer writes %d rows, want those of its two holders", written)
	}
}
