package api_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/backup"
	"aergo/repo"
	"aergo/repo/object"
)

// payroll is a contract whose function pay looks up the payee, so the row that a call writes cannot be
// predicted.
const payroll = `CREATE TABLE staff (id TEXT PRIMARY KEY, payee TEXT);
CREATE TABLE paid (payee TEXT PRIMARY KEY, total INTEGER NOT NULL);
CREATE FUNCTION pay(who TEXT, amount INTEGER) AS
  LET receiver = (SELECT payee FROM staff WHERE id = who);
  REQUIRE receiver IS NOT NULL ELSE 'nobody';
  UPDATE paid SET total = total + amount WHERE payee = receiver;
END;
CREATE FUNCTION tip(receiver TEXT) AS
  UPDATE paid SET total = total + 1 WHERE payee = receiver;
END;`

const staff = 300

// numberedLines returns one copy of pattern for each number from first to last-1, with every # replaced by
// the number.
func numberedLines(pattern string, first, last int) (all []string) {
	for i := first; i < last; i++ {
		all = append(all, strings.ReplaceAll(pattern, "#", fmt.Sprint(i)))
	}
	return all
}

func payments(first, last int) []string {
	return numberedLines(`{"call":"payroll.pay","args":["s#",5]}`, first, last)
}

// newPayrollRepo creates a repository with the payroll contract and the rows of its staff and payees.
func newPayrollRepo(t *testing.T, w *repotest.World) *repo.Repo {
	t.Helper()
	r := w.Init("firm", "ada")
	_, err := r.SetContract(t.Context(), "payroll", []byte(payroll))
	must.Do(t, err)
	repotest.Commit(t, r, "Payroll")
	repotest.Apply(t, r, slices.Concat(
		numberedLines(`{"op":"insert","table":"staff","key":"s#","fields":{"payee":"p#"}}`, 0, staff),
		numberedLines(`{"op":"insert","table":"paid","key":"p#","fields":{"total":0}}`, 0, staff))...)
	repotest.Commit(t, r, "People")
	return r
}

// wantAccessLists fails the test unless the head block has want access lists and a schedule that runs its
// calls in parallel.
func wantAccessLists(t *testing.T, r *repo.Repo, want int) {
	t.Helper()
	head, err := r.Resolve(t.Context(), "HEAD")
	must.Do(t, err)
	lists, err := repotest.Chain(r).Access(t.Context(), head)
	must.Do(t, err)
	if lists == nil || len(lists.Lists) != want {
		t.Fatalf("the block has not %d access lists: %.200s", want, fmt.Sprint(lists))
	}
	s, err := r.Schedule(t.Context(), "HEAD")
	must.Do(t, err)
	if s.Bound() < 1.5 || slices.ContainsFunc(s.Hot, func(h repo.HotRow) bool { return h.Table == "" }) {
		t.Errorf("the schedule allows %.1f times the speed, and waits for %+v", s.Bound(), s.Hot)
	}
}

// Access lists of uncommitted calls survive reopening the repository. Once committed, the lists travel with
// their block to clones and bundles.
func TestAccessListsTravel(t *testing.T) {
	t.Parallel()
	w := repotest.NewWorld(t)
	r := newPayrollRepo(t, w)
	early := w.Clone("firm", "early", "bob")
	repotest.Apply(t, r, payments(0, staff)...)
	must.Do(t, r.Close())
	r, err := repo.Open(w.Paths["firm"], w.Options("ada", "firm"))
	must.Do(t, err)
	defer func() { _ = r.Close() }()
	repotest.Apply(t, r, payments(0, 200)...)
	repotest.Commit(t, r, "Wages")
	wantAccessLists(t, r, staff+200)

	_, err = r.GC(t.Context())
	must.Do(t, err)
	repotest.Sound(t, r)
	_, err = early.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	files := faultfs.New()
	_, err = backup.BundleFor(t.Context(), r.Inside(), files, "bundle", nil)
	must.Do(t, err)
	w.Paths["bundle"], err = backup.OpenArchive(files, "bundle")
	must.Do(t, err)
	shallow, _ := w.CloneOf("shallow", "bob", repo.CloneRequest{From: "firm", Depth: 1})
	for _, other := range []*repo.Repo{early, shallow, w.Clone("bundle", "moved", "bob")} {
		wantAccessLists(t, other, staff+200)
		repotest.Sound(t, other)
	}

	filtered, _ := w.CloneOf("filtered", "bob", repo.CloneRequest{From: "firm", Tables: []string{"paid"}})
	report, err := filtered.Fsck(t.Context())
	if total := repotest.Field(t, filtered, "paid", "p7", "total"); err != nil || len(report.Problems) > 0 || total != "10" {
		t.Errorf("a clone of one table has a total of %s: %+v, %v", total, report.Problems, err)
	}

	must.Do(t, early.Close())
	repotest.Lose(t, w.Paths["early"], object.KindAccess)
	damaged, err := repo.Open(w.Paths["early"], w.Options("bob", "early"))
	must.Do(t, err)
	defer func() { _ = damaged.Close() }()
	if report, _ := damaged.Fsck(t.Context()); len(report.Problems) == 0 {
		t.Error("fsck does not miss the lists")
	}
}

// Transactions that follow a new contract version or a new rule in the pool are scheduled in an order that
// validators accept, in whatever steps the pool has grown.
func TestPoolSchedulesTransactionsAfterNewContractOrRule(t *testing.T) {
	t.Parallel()
	r := newPayrollRepo(t, repotest.NewWorld(t))
	set := func(source string) {
		_, err := r.SetContract(t.Context(), "payroll", []byte(source))
		must.Do(t, err)
	}
	tip := func() { repotest.Apply(t, r, numberedLines(`{"call":"payroll.tip","args":["p#"]}`, 0, staff)...) }

	set(strings.Replace(payroll, "total + 1", "total + 2", 1))
	tip()
	tip()
	repotest.Commit(t, r, "Behind a new version")
	wantAccessLists(t, r, 2*staff)

	set(payroll)
	tip()
	set(strings.Replace(payroll, "total + 1", "total + 2", 1))
	tip()
	tip()
	repotest.Commit(t, r, "Behind a version that is set back")
	wantAccessLists(t, r, 3*staff)

	set("CREATE TABLE ruled (id TEXT PRIMARY KEY, n INTEGER CHECK (n > 0));")
	for _, first := range []int{0, staff} {
		repotest.Apply(t, r, numberedLines(`{"op":"insert","table":"ruled","key":"r#","fields":{"n":1}}`, first, first+staff)...)
	}
	repotest.Commit(t, r, "Behind a new rule")
	repotest.Sound(t, r)
}

// Erasing a value also removes it from the access list of a call that used the value as a row key.
func TestErasedValuesLeaveAccessLists(t *testing.T) {
	t.Parallel()
	const secret = "hunter2-hunter2"
	w := repotest.NewWorld(t)
	r := newPayrollRepo(t, w)
	repotest.Apply(t, r, `{"op":"put","table":"staff","key":"s7","fields":{"payee":"`+secret+`"}}`)
	repotest.Commit(t, r, "Pasted")
	repotest.Submit(t, r, repotest.DraftCalls(t, r, "master", payments(0, staff)...))
	_, err := r.SealSubmissions(t.Context(), "master")
	must.Do(t, err)
	wantAccessLists(t, r, staff)
	repotest.Apply(t, r, `{"op":"put","table":"staff","key":"s7","fields":{"payee":"p7"}}`)
	repotest.Commit(t, r, "Mended")
	old := w.Clone("firm", "old", "bob")
	inLists := func(holder string) bool { return strings.HasPrefix(holder, object.KindAccess.String()) }
	if !slices.ContainsFunc(repotest.Holders(t, w.Paths["firm"], secret), inLists) {
		t.Fatal("the secret is in no list")
	}

	_, err = r.Erase(t.Context(), repo.EraseRequest{Table: "staff", Key: "s7", Reason: "pasted"})
	must.Do(t, err)
	_, err = old.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	for path, other := range map[string]*repo.Repo{"firm": r, "old": old, "fresh": w.Clone("firm", "fresh", "carol")} {
		_, err := other.GC(t.Context())
		must.Do(t, err)
		repotest.Sound(t, other)
		if in := repotest.Holders(t, w.Paths[path], secret); len(in) > 0 {
			t.Errorf("%s has the secret in %v", path, in)
		}
		_, err = other.Schedule(t.Context(), "HEAD~1")
		must.Do(t, err)

		// The block must pass validation by execution, not merely because the owner signed the erasure.
		wages, err := other.Resolve(t.Context(), "HEAD~1")
		must.Do(t, err)
		must.Do(t, other.Inside().Loaded().Validate(t.Context(), wages))
	}
}

// Blame names the batch whose call changed a row, whether or not the block has access lists.
func TestBlameNamesCallsWithUndeclaredRows(t *testing.T) {
	t.Parallel()
	r := newPayrollRepo(t, repotest.NewWorld(t))
	for _, each := range []int{2, staff / 2} {
		first := repotest.DraftCalls(t, r, "master", payments(0, each)...)
		second := repotest.DraftCalls(t, r, "master", payments(each, 2*each)...)
		repotest.Submit(t, r, first)
		repotest.Submit(t, r, second)
		_, err := r.SealSubmissions(t.Context(), "master")
		must.Do(t, err)

		for key, by := range map[string]repo.Submission{"p1": first, fmt.Sprint("p", each): second} {
			blamed, err := r.Blame(t.Context(), "paid", key, "")
			must.Do(t, err)
			if len(blamed) != 1 || blamed[0].Batch != object.Sum(by.Batch) {
				t.Errorf("%d calls each: %s is blamed on %+v", each, key, blamed)
			}
		}
	}
}

// A conflict names the call that wrote a cell's base value, even though the call could not declare its rows.
func TestConflictsNameCallsWithUndeclaredRows(t *testing.T) {
	t.Parallel()
	r := newPayrollRepo(t, repotest.NewWorld(t))
	repotest.Apply(t, r, payments(0, 3)...)
	repotest.Commit(t, r, "Wages")
	repotest.CheckoutNew(t, r, "side")
	repotest.Apply(t, r, `{"op":"put","table":"paid","key":"p1","fields":{"total":100}}`)
	repotest.Commit(t, r, "Theirs")
	repotest.Checkout(t, r, "master")
	repotest.Apply(t, r, `{"op":"put","table":"paid","key":"p1","fields":{"total":200}}`)
	repotest.Commit(t, r, "Ours")
	_, err := r.Merge(t.Context(), repo.MergeRequest{Source: "side"})
	must.Do(t, err)

	var cells []repo.Cell
	must.Do(t, r.Conflicts(t.Context(), "", func(c repo.Conflict) error { cells = append(cells, c.Cells...); return nil }))
	if len(cells) != 1 || cells[0].Base.By == nil || cells[0].Base.By.Transaction.Index != 1 {
		t.Errorf("the base is not by the second call: %+v", cells)
	}
}

// When calls contend on the entry in which a reference rule counts referring rows, the schedule names that
// entry and not the whole state.
func TestScheduleNamesEntriesOfRules(t *testing.T) {
	t.Parallel()
	r := repotest.New(t)
	_, err := r.SetContract(t.Context(), "zoo", []byte(`CREATE TABLE people (id TEXT PRIMARY KEY);
CREATE TABLE pets (id TEXT PRIMARY KEY, owner TEXT REFERENCES people);
CREATE UPGRADE FUNCTION found() AS INSERT INTO people (id) VALUES ('ada'); END;
CREATE FUNCTION adopt(pet TEXT) AS INSERT INTO pets (id, owner) VALUES (pet, 'ada'); END;`))
	must.Do(t, err)
	repotest.Commit(t, r, "A zoo")
	repotest.Apply(t, r, numberedLines(`{"call":"zoo.adopt","args":["p#"]}`, 0, 3)...)
	repotest.Commit(t, r, "Pets")

	s, err := r.Schedule(t.Context(), "HEAD")
	must.Do(t, err)
	if len(s.Hot) != 1 || !s.Hot[0].IsOfRule {
		t.Errorf("the calls meet at %+v", s.Hot)
	}
}

// Among the batches of a merge, blame names the batch that set each field, and never an excluded batch.
func TestBlameOfEditsInOneBlock(t *testing.T) {
	t.Parallel()
	r := repotest.New(t)
	repotest.Put(t, r, "x", "c", 0)
	repotest.CheckoutNew(t, r, "side")
	for _, field := range []string{"a", "b", "c"} {
		repotest.Put(t, r, "x", field, 1)
	}
	repotest.Put(t, r, "y", "a", 1)
	repotest.Checkout(t, r, "master")
	repotest.Put(t, r, "x", "c", 2)
	_, err := r.Merge(t.Context(), repo.MergeRequest{Source: "side"})
	must.Do(t, err)

	blamed, err := r.Blame(t.Context(), "t", "x", "")
	must.Do(t, err)
	var notes []string
	for _, b := range blamed {
		notes = append(notes, b.Note)
	}
	if want := []string{"x.a = 1", "x.b = 1", "x.c = 2"}; !slices.Equal(notes, want) {
		t.Errorf("the fields are blamed on %q, want %q", notes, want)
	}
}

// mergeEditsWithCalls merges a branch that has the given calls between plain edits. Of the edited cells that
// the target has also changed, one conflicts, one is set back to its base value, and one gets the same value
// on both sides. Another edit is in a row where the target has changed a different field. The result lists
// the exclusions and the merged values.
func mergeEditsWithCalls(t *testing.T, calls []string) (r *repo.Repo, result string) {
	t.Helper()
	r = newPayrollRepo(t, repotest.NewWorld(t))
	edit := func(key, field string, n int) string {
		return fmt.Sprintf(`{"op":"put","table":"t","key":%q,"fields":{%q:%d}}`, key, field, n)
	}
	rename := func(key, payee string) string {
		return fmt.Sprintf(`{"op":"put","table":"staff","key":%q,"fields":{"payee":%q}}`, key, payee)
	}
	repotest.Apply(t, r, edit("x", "a", 0), edit("y", "a", 0), edit("y", "b", 0), edit("z", "a", 0), edit("same", "a", 0))
	repotest.Commit(t, r, "Base")

	repotest.CheckoutNew(t, r, "side")
	repotest.Apply(t, r, slices.Concat([]string{edit("x", "a", 1), edit("y", "a", 1), edit("z", "a", 7)}, calls,
		[]string{edit("z", "a", 0), edit("same", "a", 3), rename("s299", "p0")})...)
	repotest.Commit(t, r, "Theirs")
	repotest.Checkout(t, r, "master")
	repotest.Apply(t, r, edit("x", "a", 2), edit("y", "b", 2), edit("z", "a", 2), edit("same", "a", 3), rename("s0", "p298"))
	repotest.Commit(t, r, "Ours")

	merged, err := r.Merge(t.Context(), repo.MergeRequest{Source: "side"})
	must.Do(t, err)
	repotest.Sound(t, r)
	for _, x := range merged.Excluded {
		result += fmt.Sprintf("%s %s %v %s; ", x.Reason, x.Table, x.Key, x.Field)
	}
	for _, cell := range [][3]string{
		{"t", "x", "a"}, {"t", "y", "a"}, {"t", "y", "b"}, {"t", "z", "a"}, {"t", "same", "a"}, {"staff", "s299", "payee"},
	} {
		result += repotest.Field(t, r, cell[0], cell[1], cell[2]) + " "
	}
	return r, result
}

// Calls that cannot declare their rows do not affect how a merge compares the plain edits around them.
func TestMergesCompareCellsBesideCalls(t *testing.T) {
	t.Parallel()
	_, want := mergeEditsWithCalls(t, nil)
	if strings.Count(want, ";") != 2 { // different values, and an equal change
		t.Fatalf("without calls: %s", want)
	}
	for _, calls := range []int{1, 256} {
		r, got := mergeEditsWithCalls(t, payments(0, calls))
		if got != want {
			t.Errorf("beside %d calls: %s, want %s", calls, got, want)
		}
		if first, other := repotest.Field(t, r, "paid", "p0", "total"), repotest.Field(t, r, "paid", "p298", "total"); first != "0" ||
			other != "5" {
			t.Errorf("beside %d calls: the payees of the two sides have %s and %s", calls, first, other)
		}
		if calls > 1 {
			head, err := r.Resolve(t.Context(), "HEAD")
			if err != nil || head.Header.Access.IsZero() {
				t.Errorf("the merge has no access lists: %v", err)
			}
		}
	}
}
