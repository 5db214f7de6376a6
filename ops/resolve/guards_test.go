package resolve_test

import (
	"errors"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	"aergo/ops/resolve"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table"
	"aergo/table/value"
)

// fixture is a repository, owned by ada, with a table t whose column n is unique. Initially n is 10, 20 and
// 30 in the rows a, b and c.
type fixture struct {
	*repo.Repo
	t *testing.T
}

func newFixture(t *testing.T) fixture {
	f := fixture{repotest.New(t, "bob", "carol"), t}
	_, err := f.Execute(t.Context(), repo.ExecuteRequest{SQL: "CREATE TABLE t (id TEXT PRIMARY KEY, n INTEGER UNIQUE, m INTEGER)"}, nil)
	must.Do(t, err)
	f.commit("ada", put("a", 10), put("b", 20), put("c", 30))
	return f
}

func number(name string, n int64) []value.Field {
	return []value.Field{{Name: name, Enc: value.AppendInt(nil, n)}}
}

func put(key string, n int64) table.Spec {
	return table.Spec{Code: table.Put, Table: "t", Key: repotest.RowKey(key), Fields: number("n", n)}
}

func del(key string) table.Spec {
	return table.Spec{Code: table.Del, Table: "t", Key: repotest.RowKey(key)}
}

// commit commits one transaction, and returns its name.
func (f fixture) commit(author string, ops ...table.Spec) string {
	f.t.Helper()
	_, err := f.Apply(f.t.Context(), "put", [][]table.Spec{ops})
	must.Do(f.t, err)
	c, err := f.Commit(f.t.Context(), repo.CommitRequest{Message: "edit", As: author})
	must.Do(f.t, err)
	return c.Batch.String() + ".0"
}

// fork commits one transaction on a new branch that is named after author, and returns the transaction's
// name.
func (f fixture) fork(author string, ops ...table.Spec) string {
	f.t.Helper()
	repotest.CheckoutNew(f.t, f.Repo, ref.Name(author))
	defer repotest.Checkout(f.t, f.Repo, "master")
	return f.commit(author, ops...)
}

// collide commits an operation on master, and then merges branches.
func (f fixture) collide(op table.Spec, sources ...string) {
	f.t.Helper()
	f.commit("ada", op)
	for _, source := range sources {
		_, err := f.Merge(f.t.Context(), repo.MergeRequest{Source: source})
		must.Do(f.t, err)
	}
}

// excludeListed creates a conflict in the cell a.n, which shows 11 and lists bob's value 12. It returns the
// name of bob's transaction.
func (f fixture) excludeListed() string {
	tx := f.fork("bob", put("a", 12))
	f.collide(put("a", 11), "bob")
	return tx
}

// excludeWaiting creates a transaction by bob that sets a.n to 12 and b.n to 22, and returns its name. The
// transaction waits, unapplied, because master has set a.n to 11.
func (f fixture) excludeWaiting() string {
	tx := f.fork("bob", put("a", 12), put("b", 22))
	f.collide(put("a", 11), "bob")
	return tx
}

// decide resolves a conflict in the table t, in the row a unless req names another key.
func (f fixture) decide(req resolve.Request) error {
	req.Table = "t"
	if req.Key == "" {
		req.Key = "a"
	}
	_, err := f.Decide(f.t.Context(), req)
	return err
}

func (f fixture) replay(name string) error {
	_, err := f.Replay(f.t.Context(), resolve.ReplayRequest{Name: name})
	return err
}

// repair repairs a transaction with a new value for n in a row.
func (f fixture) repair(tx, key string, n int64) error {
	set := []resolve.RowChange{{Table: "t", Key: repotest.RowKey(key), Fields: number("n", n)}}
	_, err := f.Repair(f.t.Context(), resolve.RepairRequest{Transaction: tx, Set: set})
	return err
}

func (f fixture) pick(name string) error {
	_, err := f.CherryPick(f.t.Context(), name, "")
	return err
}

// refuses checks that operation fails with the error want and a message that contains words, and that it does
// not move the branch.
func (f fixture) refuses(want error, words string, operation func() error) {
	f.t.Helper()
	before := repotest.Head(f.t, f.Repo)
	if err := operation(); !errors.Is(err, want) || !strings.Contains(err.Error(), words) {
		f.t.Errorf("got %v, want %q with %q", err, want, words)
	}
	if repotest.Head(f.t, f.Repo) != before {
		f.t.Errorf("the branch has moved in spite of %q", words)
	}
}

func (f fixture) refusesToDecide(want error, words string, req resolve.Request) {
	f.t.Helper()
	f.refuses(want, words, func() error { return f.decide(req) })
}

var ours, theirs = resolve.Request{Side: object.ModeOurs}, resolve.Request{Side: object.ModeTheirs}

func TestDecideRefusesARequestThatFitsNoValue(t *testing.T) {
	f := newFixture(t)
	f.excludeListed()
	for _, test := range []struct {
		req   resolve.Request
		want  error
		words string
	}{
		{resolve.Request{}, resolve.ErrSeveral, "give exactly one"},
		{resolve.Request{Side: object.ModeOurs, Of: "bob"}, resolve.ErrSeveral, "give exactly one"},
		{resolve.Request{Of: "bob", Set: number("n", 13)}, resolve.ErrSeveral, "give exactly one"},
		{resolve.Request{Of: "bob", Key: "b"}, plumbing.ErrNothing, "it has no unresolved conflict"},
		{resolve.Request{Of: "bob", Field: "m"}, plumbing.ErrNothing, "its conflicts are in other cells: n"},
		{resolve.Request{Of: "carol"}, plumbing.ErrNothing, "carol wrote none of the conflicting values"},
	} {
		f.refusesToDecide(test.want, test.words, test.req)
	}
	must.Do(t, f.decide(resolve.Request{Of: "bob", Field: "n"}))
}

func TestDecideRefusesAFieldOfADeletedRow(t *testing.T) {
	f := newFixture(t)
	f.fork("bob", put("a", 12))
	f.collide(del("a"), "bob")
	f.refusesToDecide(edit.ErrRefused, "the row is deleted on this branch", resolve.Request{Side: object.ModeTheirs, Field: "n"})
	must.Do(t, f.decide(theirs))
}

func TestDecideRefusesAnAuthorOfTwoValues(t *testing.T) {
	f := newFixture(t)
	tx := f.fork("ada", put("a", 12))
	f.collide(put("a", 11), "ada")
	f.refusesToDecide(resolve.ErrSeveral, "ada wrote both", resolve.Request{Of: "ada"})
	must.Do(t, f.decide(resolve.Request{Of: tx}))
}

func TestDecideRefusesWaitingTransactionsOfTwoAuthors(t *testing.T) {
	f := newFixture(t)
	f.fork("bob", put("a", 12), put("b", 22))
	f.fork("carol", put("a", 13), put("c", 33))
	f.collide(put("a", 11), "bob", "carol")
	f.refusesToDecide(resolve.ErrSeveral, "by carol", theirs)
	must.Do(t, f.decide(resolve.Request{Of: "carol"}))
}

func TestDecideRefusesAValueThatBreaksARule(t *testing.T) {
	f := newFixture(t)
	f.excludeListed()
	f.commit("ada", put("c", 12))
	f.refusesToDecide(edit.ErrRefused, "t/a: ", theirs)

	f.commit("ada", put("c", 30))
	must.Do(t, f.decide(theirs))
}

func TestWaitingTransactionThatBreaksARuleIsRefused(t *testing.T) {
	f := newFixture(t)
	tx := f.excludeWaiting()
	f.commit("ada", put("c", 22))
	f.refusesToDecide(edit.ErrRefused, "a row with this n already", theirs)
	f.refuses(edit.ErrConflict, "1 of 1", func() error { return f.replay(tx) })

	f.commit("ada", put("c", 30))
	must.Do(t, f.replay(tx))
}

func TestReplayRefusesAValueTogetherWithADeletion(t *testing.T) {
	f := newFixture(t)
	tx := f.fork("bob", put("a", 12))
	f.fork("carol", del("a"))
	f.collide(put("a", 11), "bob", "carol")
	f.refuses(resolve.ErrSeveral, "by carol", func() error { return f.replay("") })
	must.Do(t, f.replay(tx))
}

func TestReplayRefusesWhatWasDecidedDifferently(t *testing.T) {
	f := newFixture(t)
	tx := f.excludeListed()
	must.Do(t, f.decide(ours))
	f.refuses(plumbing.ErrNothing, "has no excluded transactions", func() error { return f.replay("") })
	f.refuses(edit.ErrConflict, "since been resolved differently", func() error { return f.replay(tx) })

	f.commit("ada", put("a", 10))
	must.Do(t, f.replay(tx))
}

func TestReplayRefusesAnAdditionThatWasDecidedWithItsRow(t *testing.T) {
	f := newFixture(t)
	add := put("a", 1)
	add.Code = table.Incr
	tx := f.fork("bob", add)
	f.collide(del("a"), "bob")
	must.Do(t, f.decide(ours))
	f.refuses(plumbing.ErrNothing, "resolved together with its row", func() error { return f.replay(tx) })
}

func TestCherryPickRefusesAConflict(t *testing.T) {
	f := newFixture(t)
	tx := f.fork("bob", put("a", 12), put("b", 22))
	other := f.fork("carol", put("c", 33))
	f.commit("ada", put("a", 11))
	f.refuses(edit.ErrConflict, "1 of 1", func() error { return f.pick(tx) })

	f.collide(put("d", 40), "bob")
	f.refuses(edit.ErrConflict, "is already in conflict on this branch", func() error { return f.pick(tx) })
	must.Do(t, f.pick(other))
}

func TestRepairRefusesAFieldThatIsNotChanged(t *testing.T) {
	for name, exclude := range map[string]func(fixture) string{"listed": fixture.excludeListed, "waiting": fixture.excludeWaiting} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t)
			tx := exclude(f)
			f.refuses(resolve.ErrNoSuchChange, "field n of table t", func() error { return f.repair(tx, "c", 13) })
			must.Do(t, f.repair(tx, "a", 13))
		})
	}
}

func TestRepairRefusesAnAppliedTransaction(t *testing.T) {
	f := newFixture(t)
	tx := f.commit("bob", put("a", 12))
	f.refuses(plumbing.ErrNothing, "it is in no conflict on this branch", func() error { return f.repair(tx, "a", 13) })
}

func TestRepairRefusesToChangeNothing(t *testing.T) {
	f := newFixture(t)
	tx := f.excludeWaiting()
	f.commit("ada", put("b", 22))
	f.refuses(plumbing.ErrNothing, "already have these values", func() error { return f.repair(tx, "a", 11) })
	must.Do(t, f.repair(tx, "a", 13))
}

func TestRepairRefusesToDeleteWhatIsDeleted(t *testing.T) {
	f := newFixture(t)
	tx := f.fork("bob", del("a"), del("b"))
	f.collide(put("a", 11), "bob")
	f.commit("ada", del("a"), del("b"))
	f.refuses(plumbing.ErrNothing, "already deleted", func() error {
		_, err := f.Repair(t.Context(), resolve.RepairRequest{Transaction: tx})
		return err
	})
}

func TestRepairRefusesACall(t *testing.T) {
	f := newFixture(t)
	_, err := f.SetContract(t.Context(), "log", []byte(repotest.LogContract))
	must.Do(t, err)
	repotest.Commit(t, f.Repo, "contract")

	repotest.CheckoutNew(t, f.Repo, "bob")
	repotest.Apply(t, f.Repo, `{"call":"log.note","args":["x"]}`)
	tx := repotest.Commit(t, f.Repo, "call").Batch.String() + ".0"
	repotest.Checkout(t, f.Repo, "master")
	f.collide(table.Spec{Code: table.Insert, Table: "notes", Key: repotest.RowKey("x"), Fields: number("signed", 1)}, "bob")
	f.refuses(edit.ErrRefused, "it calls a contract", func() error { return f.repair(tx, "a", 13) })
}
