package explain_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5/memfs"

	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/ops/access"
	"aergo/ops/contracts"
	"aergo/ops/edit"
	"aergo/ops/explain"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
)

const (
	putA = `{"op":"put","table":"t","key":"a","fields":{"n":1}}`
	putB = `{"op":"put","table":"t","key":"b","fields":{"n":1}}`
	putC = `{"op":"put","table":"t","key":"c","fields":{"n":1}}`
)

func newRepository(t *testing.T) *plumbing.Repository {
	t.Helper()
	keys := key.NewKeyring(memfs.New()).With("ada", key.FromSeed(object.Sum([]byte("ada"))))
	r, err := plumbing.Init(t.Context(), memfs.New(), plumbing.Options{Actor: access.LocalUser(), Keys: keys, Identity: "ada", Workers: 1})
	must.Do(t, err)
	t.Cleanup(func() { _ = r.Close() })
	return r
}

func ledgerOf(t *testing.T, r *plumbing.Repository) *branch.Ledger {
	t.Helper()
	l, err := r.Ledger(t.Context())
	must.Do(t, err)
	return l
}

// commit applies one transaction per line and commits them. Without lines it makes an empty commit.
func commit(t *testing.T, r *plumbing.Repository, lines ...string) edit.CommitResult {
	t.Helper()
	if len(lines) > 0 {
		_, err := edit.Of(r).ApplyLines(t.Context(), strings.NewReader(strings.Join(lines, "\n")))
		must.Do(t, err)
	}
	c, err := edit.Commit(t.Context(), r, edit.CommitRequest{Message: "edit", AllowEmpty: true})
	must.Do(t, err)
	return c
}

// hasError reports whether err matches want and, if it is not nil, has a message that contains words.
func hasError(err, want error, words string) bool {
	return errors.Is(err, want) && (err == nil || strings.Contains(err.Error(), words))
}

func TestSelectRefusesANameWithoutTransactions(t *testing.T) {
	r := newRepository(t)
	first, second, empty := commit(t, r, putA), commit(t, r, putB, putC), commit(t, r)
	between := func(from, to edit.CommitResult) string { return from.Block.String() + ".." + to.Block.String() }

	for _, test := range []struct {
		name  string
		want  error
		words string
	}{
		{second.Batch.String() + ".1", nil, ""},
		{second.Batch.String() + ".2", plumbing.ErrNoRevision, "the batch has only 2 transactions"},
		{second.Batch.String(), nil, ""},
		{empty.Batch.String(), plumbing.ErrNothing, "it is empty"},
		{second.Block.String(), nil, ""},
		{empty.Block.String(), plumbing.ErrNothing, "it applied no changes"},
		{between(first, second), nil, ""},
		{between(second, first), plumbing.ErrNoRevision, "does not descend"},
		{between(second, empty), plumbing.ErrNothing, "these commits applied no changes"},
	} {
		items, err := explain.Select(t.Context(), r, ledgerOf(t, r), test.name)
		if !hasError(err, test.want, test.words) || (len(items) > 0) != (err == nil) {
			t.Errorf("%s: got %v, %v; want error %v with %q", test.name, items, err, test.want, test.words)
		}
	}
}

func TestTransactionRefusesANameOfSeveral(t *testing.T) {
	r := newRepository(t)
	single, double := commit(t, r, putA), commit(t, r, putB, putC)
	for name, want := range map[string]error{
		single.Batch.String(): nil,
		double.Batch.String(): plumbing.ErrNoRevision,
		"master~2..master":    plumbing.ErrNoRevision,
	} {
		if _, err := explain.Of(r).Transaction(t.Context(), name); !hasError(err, want, "name one transaction") {
			t.Errorf("%s: got %v, want %v", name, err, want)
		}
	}
}

func TestWhyNeedsNoReceipt(t *testing.T) {
	r := newRepository(t)
	story, err := explain.Of(r).Why(t.Context(), commit(t, r, putA).Batch.String()+".0")
	must.Do(t, err)
	if len(story.Fates) != 1 || story.Fates[0].Verdict != object.VerdictApplied {
		t.Errorf("got %+v, want the transaction applied on one branch", story.Fates)
	}
}

func TestStatusNamesAMissingHead(t *testing.T) {
	r := newRepository(t)
	_, err := explain.Of(r).Status(t.Context())
	must.Do(t, err)

	master, err := r.Refs.Branch(t.Context(), "master")
	must.Do(t, err)
	moved := master
	moved.Head = object.Hash{1}
	must.Do(t, r.Refs.SetBranch(t.Context(), master, moved))
	if _, err := explain.Of(r).Status(t.Context()); !errors.Is(err, explain.ErrNewest) {
		t.Errorf("got %v, want %v", err, explain.ErrNewest)
	}
}

// The function pay first looks up which row to change, so a call of it can declare only the table. Its writes
// must still be attributed to the right row.
func TestWritesOfUndeclaredRowsAreAttributed(t *testing.T) {
	r := newRepository(t)
	_, err := contracts.Of(r).SetContract(t.Context(), "payroll", []byte(`
CREATE TABLE staff (id TEXT PRIMARY KEY, payee TEXT);
CREATE TABLE paid (payee TEXT PRIMARY KEY, total INTEGER NOT NULL);
CREATE FUNCTION pay(who TEXT) AS
  LET receiver = (SELECT payee FROM staff WHERE id = who);
  UPDATE paid SET total = total + 1 WHERE payee = receiver;
END;`))
	must.Do(t, err)
	commit(t, r,
		`{"op":"insert","table":"staff","key":"ann","fields":{"payee":"bank"}}`,
		`{"op":"insert","table":"paid","key":"bank","fields":{"total":0}}`)
	call := commit(t, r, `{"call":"payroll.pay","args":["ann"]}`)

	l := ledgerOf(t, r)
	block, err := l.Block(t.Context(), call.Block)
	must.Do(t, err)
	for payee, want := range map[string]int{"bank": 1, "other": 0} {
		row, err := rowkey.Row("paid", rowkey.Text(payee))
		must.Do(t, err)
		if got, err := explain.CountWrites(t.Context(), l, block, row); err != nil || got != want {
			t.Errorf("%s: got %d writes, %v; want %d", payee, got, err, want)
		}
	}
}
