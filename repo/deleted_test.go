package repo_test

import (
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table/value"
)

// Repairing a transaction on a row that the target has deleted restores the whole row, with the new values,
// on both branches.
func TestRepairMakesDeletedRowsWhole(t *testing.T) {
	for name, c := range map[string]struct {
		change string
		set    repo.RowChange
		want   map[string]string // keyed by "row/field"
	}{
		"put": {
			`{"op":"put","table":"t","key":"a","fields":{"n":12}}`,
			repo.RowChange{Table: "t", Key: repotest.RowKey("a"), Fields: []value.Field{{Name: "n", Enc: value.AppendInt(nil, 13)}}},
			map[string]string{"a/n": "13", "a/name": `"A"`, "b/n": "20"},
		},
		"transfer": {
			`{"tx":[{"op":"incr","table":"t","key":"a","fields":{"n":-3}},{"op":"incr","table":"t","key":"b","fields":{"n":3}}]}`,
			repo.RowChange{Table: "t", Key: repotest.RowKey("b"), Fields: []value.Field{{Name: "n", Enc: value.AppendInt(nil, 2)}}},
			map[string]string{"a/n": "7", "a/name": `"A"`, "b/n": "22"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			r := repotest.New(t)
			repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":10,"name":"A"}}`,
				`{"op":"put","table":"t","key":"b","fields":{"n":20}}`)
			repotest.Commit(t, r, "base")
			repotest.CheckoutNew(t, r, "pr")
			repotest.Apply(t, r, c.change)
			repotest.Commit(t, r, "change")
			repotest.Checkout(t, r, "master")
			repotest.Apply(t, r, `{"op":"del","table":"t","key":"a"}`)
			repotest.Commit(t, r, "gone")
			m, err := r.Merge(t.Context(), repo.MergeRequest{Source: "pr"})
			must.Do(t, err)
			if len(m.Excluded) != 1 {
				t.Fatalf("excluded %+v", m.Excluded)
			}
			_, err = r.Repair(t.Context(), repo.RepairRequest{Transaction: m.Excluded[0].Transaction.String(), Set: []repo.RowChange{c.set}})
			must.Do(t, err)
			check := func() {
				for at, want := range c.want {
					if got := repotest.Field(t, r, "t", at[:1], at[2:]); got != want {
						t.Errorf("%s is %s, not %s", at, got, want)
					}
				}
			}
			check()
			repotest.Checkout(t, r, "pr")
			_, err = r.Merge(t.Context(), repo.MergeRequest{Source: "master"})
			must.Do(t, err)
			check()
			repotest.Verify(t, r)
		})
	}
}
