package postgres

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/edit"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/object"
)

// These tests define constraints over the port, and try to break them in all other ways.

// sql, query and want are the client's do, query and check, on the branch that is checked out now.
func (w *world) sql(scripts ...string) {
	w.t.Helper()
	c := w.connect("shop")
	defer c.leave()
	c.do(scripts...)
}

func (w *world) query(script string) string {
	c := w.connect("shop")
	defer c.leave()
	return c.query(script)
}

func (w *world) want(pairs ...string) {
	w.t.Helper()
	c := w.connect("shop")
	defer c.leave()
	c.check(pairs...)
}

// diverge commits base, then theirs on the branch side, and ours on master.
func (w *world) diverge(base, ours, theirs string) {
	w.t.Helper()
	w.sql(base)
	w.commit()
	repotest.CheckoutNew(w.t, w.repo, "side")
	w.sql(theirs)
	w.commit()
	repotest.Checkout(w.t, w.repo, "master")
	w.sql(ours)
	w.commit()
}

// wantHeld expects the merge of side to list a conflict, and to break no constraint.
func (w *world) wantHeld() {
	ctx := w.t.Context()
	before, err := w.repo.Inside().Resolve(ctx, "HEAD")
	must.Do(w.t, err)
	merged, err := w.repo.Merge(ctx, repo.MergeRequest{Source: "side"})
	if err != nil || merged.Open == 0 {
		w.t.Fatalf("%d conflicts: %v", merged.Open, err)
	}
	l, err := w.repo.Inside().Ledger(ctx)
	must.Do(w.t, err)
	after, err := l.Block(ctx, merged.Block)
	must.Do(w.t, err)
	must.Do(w.t, edit.CheckBlock(ctx, w.repo.Inside(), l, before, after))
	repotest.Verify(w.t, w.repo)
}

func (w *world) mergeSide() error {
	return errorOf(w.repo.Merge(w.t.Context(), repo.MergeRequest{Source: "side", Strict: true}))
}

func (w *world) wantStrictRefusal() {
	w.t.Helper()
	if err := w.mergeSide(); !errors.Is(err, repo.ErrConflict) {
		w.t.Errorf("a strict merge gives %v", err)
	}
}

// unchecked returns a handle that ignores constraints, as release 0.4 does.
func (w *world) unchecked() *repo.Repo {
	in := w.repo.Inside()
	opts := in.Opts
	opts.Constraints = nil
	return repo.Over(in.WithOptions(opts, in.Config()))
}

func (w *world) clone() *repo.Repo {
	in, opts := w.repo.Inside(), repotest.Options(w.t)
	opts.Clock, opts.Random = in.Opts.Clock, in.Opts.Random
	opts.OpenPath = func(context.Context, string) (*repo.Repo, error) {
		return repo.Over(in.WithOptions(in.Opts, in.Config())), nil
	}
	clone, _, err := repo.Clone(w.t.Context(), faultfs.New(), opts, repo.CloneRequest{From: "/shop"})
	must.Do(w.t, err)
	w.t.Cleanup(func() { clone.Close() })
	return clone
}

func errorOf[T any](_ T, err error) error { return err }

func putLine(id int, fields string) string {
	return fmt.Sprintf(`{"op":"put","table":"t","key":%d,"fields":{%s}}`, id, fields)
}

func wantViolation(t *testing.T, code string, err error) {
	t.Helper()
	var violation *edit.ConstraintError
	if !errors.As(err, &violation) || violation.Code != code || !errors.Is(err, edit.ErrBreaksRule) {
		t.Errorf("got %v, want a violation with code %s", err, code)
	}
}

func TestMergeBreaksNoConstraint(t *testing.T) {
	const base = `CREATE TYPE mood AS ENUM ('sad', 'ok'); CREATE SEQUENCE numbers; CREATE TABLE p (id int PRIMARY KEY, code text UNIQUE);
		CREATE TABLE t (id int PRIMARY KEY, s text, n int, m mood, starts timestamptz, ends timestamptz);
		INSERT INTO p VALUES (1, 'a'); INSERT INTO t VALUES (1, NULL, 0, 'ok', '2027-05-01', '2027-05-20');`
	const add, insert = "ALTER TABLE t ADD ", "INSERT INTO t VALUES "
	const refer, lower = add + "FOREIGN KEY (s) REFERENCES p (code)", "CREATE UNIQUE INDEX ON t (lower(s))"
	const many = "; INSERT INTO p SELECT i, i FROM generate_series(10, 700) i; INSERT INTO t SELECT i, i FROM generate_series(10, 700) i"
	for name, k := range map[string]struct{ code, base, ours, theirs string }{
		"check":            {"23514", add + "CHECK (starts < ends)", "UPDATE t SET starts = '2027-05-15'", "UPDATE t SET ends = '2027-05-05'"},
		"new check":        {"23514", "", add + "CHECK (s ~ '^a')", insert + "(2, 'b')"},
		"expression":       {"23505", lower, insert + "(2, 'Kim')", insert + "(3, 'kim')"},
		"large expression": {"23505", lower + many, insert + "(2, 'Kim')", insert + "(3, 'kim')"},
		"new index":        {"23505", "", lower, insert + "(2, 'Kim'), (3, 'kim')"},
		"partial":          {"23505", "CREATE UNIQUE INDEX ON t (n) WHERE m = 'sad'", "UPDATE t SET m = 'sad'", insert + "(2, '', 0, 'sad')"},
		"failing index":    {"22P02", "", "CREATE INDEX ON t ((s::int))", insert + "(2, 'b')"},
		"reference":        {"23503", refer, "DELETE FROM p", insert + "(2, 'a')"},
		"large reference":  {"23503", refer + many, "UPDATE p SET code = 'b' WHERE id = 1", insert + "(2, 'a')"},
		"new reference":    {"23503", "", refer, insert + "(2, 'b')"},
		"lost unique":      {"42830", "", refer, "ALTER TABLE p DROP CONSTRAINT p_code_key"},
		"label":            {"22P02", "", "ALTER TYPE mood RENAME VALUE 'sad' TO 'blue'", insert + "(2, '', 0, 'sad')"},
		"length":           {"22001", "", "ALTER TABLE t ALTER s TYPE varchar(2)", insert + "(2, 'abc')"},
		"range":            {"22003", "", "UPDATE t SET n = n + 2000000000", "UPDATE t SET n = n + 1000000000"},
		"generation":       {"22012", "", add + "g int GENERATED ALWAYS AS (1 / (n - 1)) STORED", insert + "(2, '', 1)"},
		"numeric key":      {"23505", "CREATE TABLE k (a numeric PRIMARY KEY)", "INSERT INTO k VALUES (1.5)", "INSERT INTO k VALUES (1.50)"},
		"sequence":         {"42P01", "", "DROP SEQUENCE numbers", "ALTER TABLE t ALTER n SET DEFAULT nextval('numbers')"},
		"index name":       {"42P07", "", "CREATE INDEX x ON t (n)", "CREATE INDEX x ON p (code)"},
		"view":             {"42703", "", "CREATE VIEW v AS SELECT s FROM t", "ALTER TABLE t DROP s"},
		"retyped":          {"42883", "", lower, "ALTER TABLE t ALTER s TYPE uuid USING s::uuid"},
	} {
		t.Run(name, func(t *testing.T) {
			for _, sides := range [][2]string{{k.ours, k.theirs}, {k.theirs, k.ours}} {
				w := newWorld(t)
				w.diverge(base+k.base, sides[0], sides[1])
				head := repotest.Head(t, w.repo)
				w.wantStrictRefusal()
				wantViolation(t, k.code, errorOf(w.repo.CherryPick(t.Context(), "side", "")))
				if repotest.Head(t, w.repo) != head {
					t.Error("the branch has moved")
				}
				w.wantHeld()
			}
		})
	}
}

func TestEditsRefuseToBreakConstraints(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	w.sql(`CREATE TYPE mood AS ENUM ('ok'); CREATE TABLE t (id int PRIMARY KEY, s varchar(3) CHECK (s ~* '^a'), n smallint, m mood,
		u uuid UNIQUE, owner text REFERENCES accounts (owner), born date CHECK (born <= current_date));
		CREATE UNIQUE INDEX ON t (lower(s)); INSERT INTO t VALUES (1, 'ab')`)
	w.commit()
	for _, k := range [][3]string{
		{"23514", "s", `"b"`}, {"22001", "s", `"abcd"`}, {"23505", "s", `"AB"`}, {"22003", "n", "40000"}, {"22P02", "m", `"sad"`},
		{"22P02", "u", `"x"`}, {"22P02", "u", `"A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11"`}, {"23503", "owner", `"Cy"`},
		{"23514", "born", `"2999-01-01"`},
	} {
		line := putLine(2, fmt.Sprintf("%q:%s", k[1], k[2]))
		wantViolation(t, k[0], errorOf(w.repo.ApplyLines(ctx, repotest.Lines(line))))
		wantViolation(t, k[0], errorOf(w.repo.SubmitLines(ctx, repotest.Lines(line), repo.SubmitRequest{})))
		wantViolation(t, k[0], errorOf(w.repo.Import(ctx, repotest.Lines("id,"+k[1], "2,"+k[2]), repo.ImportRequest{Table: "t"})))
	}
	wantViolation(t, "22021", errorOf(w.repo.ApplyLines(ctx, repotest.Lines(putLine(2, `"s":"a\u0000"`)))))

	lines := repotest.Lines(putLine(2, `"s":"ax"`), putLine(3, `"s":"aX"`), putLine(4, `"s":"ay"`))
	must.Do(t, errorOf(w.repo.SubmitLines(ctx, lines, repo.SubmitRequest{Each: true})))
	must.Do(t, errorOf(w.repo.Import(ctx, repotest.Lines("id,s,m,u,owner", "5,,,,"), repo.ImportRequest{Table: "t"})))
	w.want("SELECT id FROM t", "1; 2; 4; 5")
}

const people = "CREATE TABLE t (id int PRIMARY KEY, s text, n int); CREATE UNIQUE INDEX ON t (lower(s))"

func TestHistoryCommandsRefuseToBreakConstraints(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	w.diverge(people+"; INSERT INTO t VALUES (1, 'a'), (2, 'b')", "UPDATE t SET s = 'c' WHERE id = 1", "UPDATE t SET s = 'd' WHERE id = 1")
	w.sql("INSERT INTO t VALUES (3, 'A'), (4, 'D')")
	w.commit()
	wantViolation(t, "23505", errorOf(w.repo.Revert(ctx, "HEAD~1", "")))
	must.Do(t, errorOf(w.repo.Merge(ctx, repo.MergeRequest{Source: "side"})))
	wantViolation(t, "23505", errorOf(w.repo.Decide(ctx, repo.ResolveRequest{Table: "t", Key: "1", Side: object.ModeTheirs})))

	w.execute("INSERT INTO t (id, s) VALUES (5, 'e')")
	must.Do(t, errorOf(w.repo.StashPending(ctx)))
	w.sql("INSERT INTO t VALUES (6, 'E')")
	wantViolation(t, "23505", errorOf(w.repo.PopStash(ctx, 0)))

	repotest.Apply(t, w.unchecked(), putLine(7, `"s":"B"`))
	wantViolation(t, "23505", errorOf(w.repo.Commit(ctx, repo.CommitRequest{})))
	repotest.Apply(t, w.repo, putLine(7, `"s":"f"`))
	w.commit()
	repotest.Apply(t, w.unchecked(), putLine(7, `"s":"B"`))
	wantViolation(t, "23505", errorOf(w.repo.Amend(ctx, repo.CommitRequest{}, false)))
	repotest.CheckoutNew(t, w.repo, "shared")
	wantViolation(t, "23505", errorOf(w.repo.Amend(ctx, repo.CommitRequest{}, false)))
}

func TestPushHoldsWhatWouldBreakAConstraint(t *testing.T) {
	for _, isForward := range []bool{false, true} {
		w := newWorld(t)
		w.sql(people)
		w.commit()
		clone := (&world{repo: w.clone()}).unchecked()
		first := map[bool]*repo.Repo{false: w.repo, true: clone}[isForward]
		repotest.Apply(t, first, putLine(1, `"s":"a"`))
		repotest.Commit(t, first, "first")
		repotest.Apply(t, clone, putLine(2, `"s":"A"`), putLine(3, `"s":"b"`))
		repotest.Commit(t, clone, "duplicate")
		must.Do(t, errorOf(clone.Push(t.Context(), repo.PushRequest{})))
		w.want("SELECT id FROM t", "1; 3", "SELECT count(*) FROM aergo_conflicts", "1")
	}
}

func TestPullRefusesOnlyNewViolations(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	w.sql(people)
	w.commit()
	clone := w.clone()
	w.sql("INSERT INTO t VALUES (1, 'a')")
	w.commit()
	repotest.Apply(t, clone, putLine(2, `"s":"A"`))
	wantViolation(t, "23505", errorOf(clone.Pull(ctx, repo.PullRequest{})))

	// A violation from an earlier release blocks neither a pull nor other edits.
	repotest.Apply(t, w.unchecked(), putLine(3, `"s":"A"`))
	repotest.Commit(t, w.unchecked(), "old")
	repotest.Apply(t, clone, putLine(2, `"s":"b"`))
	repotest.Commit(t, clone, "mended")
	must.Do(t, errorOf(clone.Pull(ctx, repo.PullRequest{})))
	repotest.Apply(t, clone, putLine(3, `"n":1`))
	repotest.Commit(t, clone, "other column")
	must.Do(t, errorOf(clone.Push(ctx, repo.PushRequest{})))
	w.want("TABLE t", "1|a|NULL; 2|b|NULL; 3|A|1")
}

func TestSealRefusesOnlyTheSubmissionThatBreaksAConstraint(t *testing.T) {
	w := newWorld(t)
	w.sql(people)
	w.commit()
	for id, s := range []string{"a", "A", "b"} {
		must.Do(t, errorOf(mempool.Submit(t.Context(), w.repo.Inside(), repotest.Draft(t, w.repo, "master", putLine(id, `"s":"`+s+`"`)))))
	}
	for range 3 {
		must.Do(t, errorOf(mempool.SealSubmissions(t.Context(), w.repo.Inside(), "master")))
	}
	w.want("SELECT s FROM t", "a; b")
}

const orderLines = `CREATE TABLE t (id int PRIMARY KEY, qty int, price int DEFAULT 10,
	total int NOT NULL GENERATED ALWAYS AS (qty * price) STORED); INSERT INTO t VALUES (1, 2);`

func TestEditsComputeColumns(t *testing.T) {
	w, ctx := newWorld(t), t.Context()
	w.sql(orderLines + `CREATE SEQUENCE s; ALTER TABLE t ADD n serial, ADD at timestamptz DEFAULT now(),
		ADD label text DEFAULT 'no. ' || nextval('s'::regclass); ALTER TABLE t RENAME qty TO count`)
	w.commit()
	const increment = `{"op":"incr","table":"t","key":2,"fields":{"count":1}}`
	must.Do(t, errorOf(w.repo.SubmitLines(ctx, repotest.Lines(putLine(2, `"count":1`), increment), repo.SubmitRequest{})))
	repotest.Apply(t, w.repo, putLine(1, `"count":5`), putLine(3, `"count":4,"at":null`), increment)
	must.Do(t, errorOf(w.repo.Import(ctx, repotest.Lines("id,count,total,n", "4,6,,", "5,7,60,"), repo.ImportRequest{Table: "t"})))
	w.want("SELECT total, n, at IS NULL, label FROM t", "50|1|f|no. 1; 30|2|f|no. 2; 40|3|t|no. 3; 60|4|f|no. 4; 70|5|f|no. 5")

	wantViolation(t, "428C9", errorOf(w.repo.ApplyLines(ctx, repotest.Lines(putLine(1, `"total":1`)))))
	wantViolation(t, "22003", errorOf(w.repo.ApplyLines(ctx, repotest.Lines(putLine(1, `"count":2000000000`)))))
	w.sql("ALTER TABLE t ADD who text DEFAULT current_user")
	if err := errorOf(w.repo.ApplyLines(ctx, repotest.Lines(putLine(6, `"count":1`)))); !edit.IsViolation(err) {
		t.Errorf("a default that needs a connection: %v", err)
	}
	w.commit()
}

func TestMergeComputesGeneratedColumns(t *testing.T) {
	for _, k := range [][3]string{
		{"UPDATE t SET qty = 4", "UPDATE t SET price = 20", "1|4|20|80"},
		{"UPDATE t SET qty = 3", "UPDATE t SET price = 20", "1|3|20|60"},
		{"INSERT INTO t VALUES (2, 3)", "ALTER TABLE t ADD g int GENERATED ALWAYS AS (-qty) STORED", "1|2|10|20|-2; 2|3|10|30|-3"},
	} {
		w := newWorld(t)
		w.diverge(orderLines, k[0], k[1])
		must.Do(t, w.mergeSide())
		w.want("TABLE t", k[2], "SELECT count(*) FROM aergo_conflicts", "0")
		repotest.Verify(t, w.repo)
	}

	w := newWorld(t)
	w.diverge(orderLines+"ALTER TABLE t ADD CHECK (total < 50)", "UPDATE t SET qty = 4", "UPDATE t SET price = 20")
	w.wantStrictRefusal()
	w.wantHeld()
}

func TestResolveComputesGeneratedColumns(t *testing.T) {
	for _, k := range [][3]string{{"3", "4", "qty"}, {"qty + 1", "qty + 1", "total"}} {
		w := newWorld(t)
		w.diverge(orderLines, "UPDATE t SET qty = "+k[0], "UPDATE t SET qty = "+k[1])
		must.Do(t, errorOf(w.repo.Merge(t.Context(), repo.MergeRequest{Source: "side"})))
		must.Do(t, errorOf(w.repo.Decide(t.Context(), repo.ResolveRequest{Table: "t", Key: "1", Field: k[2], Side: object.ModeTheirs})))
		w.want("TABLE t", "1|4|10|40", "SELECT count(*) FROM aergo_conflicts", "0")
	}
}

func TestChecksFindColumnsOfAnySpelling(t *testing.T) {
	w := newWorld(t)
	w.checkNative("CREATE TABLE t (id INT PRIMARY KEY, Code TEXT)", "")
	w.sql("ALTER TABLE t ADD time text CHECK (time ~ '^a'), ADD CHECK (code ~ '^a')")
	for _, fields := range []string{`"Code":"b"`, `"time":"b"`} {
		wantViolation(t, "23514", errorOf(w.repo.ApplyLines(t.Context(), repotest.Lines(putLine(1, fields)))))
	}
}

func TestChangeSchemaRefusesInvalidDefinitions(t *testing.T) {
	w := newWorld(t)
	for text, code := range map[string]string{"'open": "42601", "1 +": "42601", "(SELECT true)": "0A000", "missing": "42703"} {
		notes := map[string]string{"constraint.c": fmt.Sprintf(`{"kind":"c","check":%q}`, text)}
		wantViolation(t, code, errorOf(w.repo.ChangeSchema(t.Context(), repo.SchemaChange{Table: "accounts", Notes: notes})))
	}
}

// countedChecks counts the states whose rows are checked.
type countedChecks struct {
	plumbing.Constraints
	count atomic.Int64
}

func (c *countedChecks) Check(ctx context.Context, r *plumbing.Repository, t plumbing.Transition) error {
	if !t.RowsAreChecked {
		c.count.Add(1)
	}
	return c.Constraints.Check(ctx, r, t)
}

func TestConstraintsAreCheckedOnlyWhenNeeded(t *testing.T) {
	w := newWorld(t)
	checks := &countedChecks{Constraints: w.repo.Inside().Opts.Constraints}
	w.repo.Inside().Opts.Constraints = checks
	wantChecks := func(after string, want int64) {
		if got := checks.count.Swap(0); got != want {
			t.Errorf("%d checks for %s, want %d", got, after, want)
		}
	}
	w.checkNative("INSERT INTO accounts VALUES (9, 'Di', 1)", "")
	w.diverge("UPDATE accounts SET balance = 1", "DELETE FROM accounts WHERE id = 1", "DELETE FROM accounts WHERE id = 2")
	must.Do(t, w.mergeSide())
	wantChecks("tables with rules only", 0)

	w.sql(people)
	checks.count.Store(0)
	repotest.Apply(t, w.repo, putLine(1, `"s":"a"`))
	w.commit()
	wantChecks("a put and its commit", 1)
	w.sql("INSERT INTO t VALUES (2, 'b')", "INSERT INTO t VALUES (3, 'c')", "SELECT aergo_commit('port')")
	wantChecks("rows from the port and their commit", 0)
	w.want("ALTER TABLE t ALTER s TYPE text USING 'x'", "23505")
}
