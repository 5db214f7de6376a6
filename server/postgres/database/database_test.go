package database

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/edit"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/sql/pgparse"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
)

// shop is a repository with one table. The table has one row at the tag v1 and on the branch team/old, two
// rows on master, and a third row that is uncommitted.
type shop struct {
	t    *testing.T
	repo *repo.Repo
	open int // number of transactions that have the repository open
}

func newShop(t *testing.T) *shop {
	s := &shop{t: t, repo: repotest.New(t)}
	s.change("CREATE TABLE t (id INT PRIMARY KEY); INSERT INTO t VALUES (1)")
	s.commit()
	_, err := s.repo.CreateTag(t.Context(), "v1", "", "")
	must.Do(t, err)
	_, err = s.repo.CreateBranch(t.Context(), "team/old", "")
	must.Do(t, err)

	s.change("INSERT INTO t VALUES (2)")
	s.commit()
	s.change("INSERT INTO t VALUES (3)")
	return s
}

func (s *shop) change(sql string) {
	_, err := s.repo.Execute(s.t.Context(), repo.ExecuteRequest{SQL: sql}, nil)
	must.Do(s.t, err)
}

func (s *shop) commit() {
	_, err := s.repo.Commit(s.t.Context(), repo.CommitRequest{Message: "rows"})
	must.Do(s.t, err)
}

func (s *shop) pending() uint64 {
	status, err := s.repo.Status(s.t.Context())
	must.Do(s.t, err)
	return status.Pending
}

func (s *shop) database(name Name, isOwn bool) *Database {
	db := &Database{Name: name, IsOwn: isOwn, Writer: PendingWriter{}, MemoryBytes: 64 << 20, WriteBytes: 1 << 20}
	db.Open = func(context.Context) (*repo.Repo, func(), error) {
		s.open++
		return s.repo, func() { s.open-- }, nil
	}
	s.t.Cleanup(db.Close)
	return db
}

func (s *shop) begin(name Name, isOwn bool) *Transaction {
	tx, err := s.database(name, isOwn).Begin(s.t.Context())
	must.Do(s.t, err)
	s.t.Cleanup(tx.Close)
	return tx
}

// run runs sql in tx, and returns the values of all rows, separated by spaces.
func (s *shop) run(tx *Transaction, sql string) (string, error) {
	st, err := pgparse.Parse(sql)
	must.Do(s.t, err)
	var all []string
	err = tx.RunStep(s.t.Context(), sqledit.Step{Changes: st.Writes, Run: func(ctx context.Context, w *sqledit.Workspace) error {
		db := pgtable.Open(ctx, w, pgtable.Options{Env: new(pgtype.Env)})
		defer db.Close()
		plan, err := db.Compile(st, nil)
		if err != nil {
			return err
		}
		_, err = plan.Run(nil, func(row []pgtype.Value) error {
			for _, v := range row {
				all = append(all, fmt.Sprint(v))
			}
			return nil
		})
		return err
	}})
	return strings.Join(all, " "), err
}

func (s *shop) want(tx *Transaction, sql, want string) {
	s.t.Helper()
	if got, err := s.run(tx, sql); err != nil || got != want {
		s.t.Errorf("%+v: %s gives %q, %v; want %q", tx.db.Name, sql, got, err, want)
	}
}

func TestDatabaseNameHasFewReadings(t *testing.T) {
	for name, want := range map[string]string{
		"a": "[{a   false}]", "a/b/c": "[{a/b/c   false} {a/b c  false} {a b/c  false}]", "a/b@v1/x@{2}": "[{a/b  v1/x@{2} false}]",
		"a/b:c/d": "[{a/b c/d  true}]", "a@2026-01-01T10:00": "[{a  2026-01-01T10:00 false}]",
	} {
		if got := fmt.Sprint(ParseName(name)); got != want {
			t.Errorf("%s can mean %s", name, got)
		}
	}
	if n := len(ParseName(strings.Repeat("a/", 1000))); n > 16 {
		t.Errorf("a long name makes %d repositories to look for", n)
	}
}

func TestDatabaseNameSelectsRevision(t *testing.T) {
	s := newShop(t)
	const sql = `SELECT (SELECT count(*) FROM t), (SELECT count(*) FROM t AS OF 'HEAD'), (SELECT count(*) FROM t AS OF '2999-01-01'),
		(SELECT row_count FROM aergo_tables), (SELECT max(height) FROM aergo_log), (SELECT name FROM aergo_branches WHERE current)`
	s.want(s.begin(Name{}, true), sql, "3 2 2 3 2 master")
	s.want(s.begin(Name{}, false), sql, "2 2 2 2 2 master") // only the owner sees uncommitted rows
	s.want(s.begin(Name{Branch: "team/old"}, true), sql, "1 1 1 1 1 team/old")
	s.want(s.begin(Name{Revision: "v1"}, true), sql, "1 1 1 1 1 <nil>")

	before := s.open
	for _, name := range []Name{{Branch: "none"}, {Branch: "v1"}, {Revision: "none"}} {
		if _, err := s.database(name, true).Begin(t.Context()); err == nil || s.open != before {
			t.Errorf("%+v: %v, and the repository is open %d more times", name, err, s.open-before)
		}
	}
}

func TestOnlyTheOwnerReadsEarlierOperations(t *testing.T) {
	s := newShop(t)
	own, other := s.begin(Name{}, true), s.begin(Name{}, false)
	for _, from := range []string{
		"t AS OF 'master@{0}'", "aergo_tables('master@{0}')", "aergo_log('master@{0}')", "aergo_excluded('master@{0}')",
		"aergo_diff('', 'master@{0}', 'v1')", "aergo_diff('', 'v1', 'master@{0}')",
		"aergo_history('t', '1', 'master@{0}')", "aergo_blame('t', '1', 'master@{0}')",
	} {
		if _, err := s.run(own, "SELECT * FROM "+from); err != nil {
			t.Errorf("the owner reads %s: %v", from, err)
		}
		if _, err := s.run(other, "SELECT * FROM "+from); !errors.Is(err, repo.ErrNoRevision) {
			t.Errorf("somebody else reads %s: %v", from, err)
		}
	}
	s.want(other, "SELECT count(*) FROM t AS OF 'team/old'", "1")
}

func TestRevisionsDoNotMoveDuringATransaction(t *testing.T) {
	s := newShop(t)
	tx := s.begin(Name{}, false)
	s.want(tx, "SELECT count(*) FROM t AS OF 'master'", "2")
	s.commit()
	s.want(tx, "SELECT count(*) FROM t UNION ALL SELECT count(*) FROM t AS OF 'master' UNION ALL SELECT count(*) FROM t AS OF 'HEAD'", "2 2 2")
}

func TestChangesGoToTheBranchThatIsCheckedOut(t *testing.T) {
	s := newShop(t)
	for _, name := range []Name{{Revision: "master"}, {Branch: "team/old"}} {
		if _, err := s.run(s.begin(name, true), "DELETE FROM t"); !errors.Is(err, ErrReadOnly) {
			t.Errorf("%+v: %v", name, err)
		}
	}

	// The owner's changes become one ledger transaction for each row, unless AsOne is set. Other users'
	// changes always become a single transaction.
	for i, c := range []struct {
		isOwn, asOne bool
		want         uint64
	}{{true, false, 2}, {true, true, 1}, {false, false, 1}} {
		tx, before := s.begin(Name{}, c.isOwn), s.pending()
		s.want(tx, fmt.Sprintf("INSERT INTO t VALUES (1%d), (2%d)", i, i), "")
		if s.pending() != before {
			t.Fatal("changes are pending before the commit")
		}
		_, err := tx.Commit(t.Context(), CommitOptions{AsOne: c.asOne})
		if got := s.pending() - before; err != nil || got != c.want {
			t.Errorf("%+v makes %d transactions: %v", c, got, err)
		}
	}
}

func (s *shop) sign(message string, write func(*edit.Script) error) (mempool.WholeBatch, repo.PendingSummary, error) {
	base, err := mempool.BaseStateOf(s.t.Context(), s.repo.Inside(), "master")
	must.Do(s.t, err)
	return Sign(s.t.Context(), s.repo, base, Change{Branch: "master", Message: message, Write: write})
}

func TestSignMakesASubmissionAndChangesNothing(t *testing.T) {
	s := newShop(t)
	tx := s.begin(Name{Branch: "master"}, false)
	s.want(tx, "INSERT INTO t VALUES (8), (9)", "")
	write := func(script *edit.Script) error {
		return tx.WriteTo(t.Context(), script, true)
	}

	signed, prepared, err := s.sign("two rows", write)
	if err != nil || signed.Batch == nil || signed.Branch != "master" || prepared.Transactions != 1 || s.pending() != 1 {
		t.Errorf("%+v, %v, with %d pending", prepared, err, s.pending())
	}
	if signed, _, err := s.sign("", func(*edit.Script) error { return nil }); err != nil || signed.Batch != nil {
		t.Errorf("no changes make a batch: %v", err)
	}
	if _, _, err := s.sign(strings.Repeat("m", object.MaxMessageBytes+1),
		write); !errors.Is(err, repo.ErrTooLarge) {
		t.Errorf("a message that is too long: %v", err)
	}
}

func TestSubmissionThatNoBlockHoldsCanBeTriedAgain(t *testing.T) {
	if err := CheckApplied(repo.SubmitResult{}); !errors.Is(err, sqledit.ErrOvertaken) {
		t.Error(err)
	}
}

// TestStaleBatchesDoNotMix signs two transactions on the same state, as two nodes of a network do. Each sets
// both cells, and changes only one of them.
func TestStaleBatchesDoNotMix(t *testing.T) {
	for _, c := range [][2]string{
		{"UPDATE duty SET a = id % 2", "UPDATE duty SET a = 1 - id % 2"},
		{"UPDATE duty SET a = 1, b = 0", "UPDATE duty SET a = 0, b = 1"},
		{"UPDATE duty SET c = NULL, d = 1", "UPDATE duty SET c = 1, d = NULL"},
	} {
		s := newShop(t)
		s.change("CREATE TABLE duty (id INT PRIMARY KEY, a INT, b INT, c INT, d INT); INSERT INTO duty (id, a, b) VALUES (1, 1, 1), (2, 1, 1)")
		s.commit()

		var signed [2]mempool.WholeBatch
		for i, sql := range c {
			tx := s.begin(Name{Branch: "master"}, false)
			s.want(tx, sql, "")
			var err error
			signed[i], _, err = s.sign(sql, func(script *edit.Script) error {
				return tx.WriteTo(t.Context(), script, true)
			})
			must.Do(t, err)
			record, err := signed[i].Verify(t.Context(), s.repo.Inside())
			must.Do(t, err)
			keepsRow, err := tx.KeepsWrittenRow()
			must.Do(t, err)
			signed[i].LastHeight = record.Mark.Height + validBlocks
			if judge(race{hasMoved: true, hasChangedRows: keepsRow}) != verdictWrite {
				signed[i].LastHeight = record.Mark.Height + 1
			}
		}
		const all = "SELECT * FROM duty"
		first := s.begin(Name{Branch: "master"}, false)
		s.want(first, c[0], "")
		want, err := s.run(first, all)
		must.Do(t, err)

		for _, each := range signed {
			_, err := mempool.SealAtomically(t.Context(), s.repo.Inside(), each)
			must.Do(t, err)
		}
		s.want(s.begin(Name{Branch: "master"}, false), all, want)
	}
}

// A node without a seat signs on a state that the delegate may have left behind.
func TestStaleTransactionAppliesOnlyBesideOtherChanges(t *testing.T) {
	for _, c := range []struct {
		sql, meanwhile string
		blocks         uint64
		applies        bool
	}{
		{"UPDATE c SET n = n + 1 WHERE id = 1", "UPDATE c SET n = n + 1 WHERE id = 2", 2, true},
		{"UPDATE c SET n = n + 1 WHERE id = 1", "UPDATE c SET n = n + 1 WHERE id = 2", 1, false},
		{"UPDATE c SET n = n + 1 WHERE id = 1", "UPDATE c SET n = n + 1 WHERE id = 1", 2, false},
		{"INSERT INTO c VALUES (3, 0)", "ALTER TABLE c ADD COLUMN m INT", 2, false},
		{"", "INSERT INTO t VALUES (7)", 2, true},
		{"", "INSERT INTO c VALUES (3, 0)", 2, false},
	} {
		s := newShop(t)
		s.change("CREATE TABLE c (id INT PRIMARY KEY, n INT); INSERT INTO c VALUES (1, 0), (2, 0)")
		s.commit()
		tx := s.begin(Name{Branch: "master"}, false)
		batch, _, err := s.sign("", func(script *edit.Script) error {
			if c.sql == "" {
				_, err := script.ChangeSchema(edit.SchemaChange{Table: "c", Counters: []string{"n"}})
				return err
			}
			s.want(tx, c.sql, "")
			return tx.WriteTo(t.Context(), script, true)
		})
		must.Do(t, err)
		record, err := batch.Verify(t.Context(), s.repo.Inside())
		must.Do(t, err)
		batch.LastHeight = record.Mark.Height + c.blocks

		s.change(c.meanwhile)
		s.commit()
		if out, err := mempool.SealAtomically(t.Context(), s.repo.Inside(), batch); err != nil || out.Held() != c.applies {
			t.Errorf("%+v: %s, %q, %v", c, out.State, out.Refusal, err)
		}
		batch.Seal[0]++
		if _, err := batch.Verify(t.Context(), s.repo.Inside()); err == nil {
			t.Error("a batch with a wrong seal is verified")
		}
	}
}

func TestSubmissionThatWaitsTooLongForARowIsBusy(t *testing.T) {
	s := newShop(t)
	tx := s.begin(Name{Branch: "master"}, false)
	s.want(tx, "DELETE FROM t WHERE id = 1", "")
	written := tx.WrittenKeys()
	batch, _, err := s.sign("", func(script *edit.Script) error {
		return tx.WriteTo(t.Context(), script, false)
	})
	must.Do(t, err)

	s.repo.Inside().SetRowLocks(func(_ context.Context, _ ref.Name, keys [][]byte, _ time.Duration) (func(), error) {
		if fmt.Sprint(keys) != fmt.Sprint(written) {
			t.Errorf("the submission locks %q, and writes %q", keys, written)
		}
		return nil, plumbing.ErrRowLocked
	})
	if _, err := s.repo.Submit(t.Context(), batch.Submission); !errors.Is(err, lock.ErrBusy) {
		t.Error(err)
	}
}

func TestSubmissionWaitsForAQueuedCommitOfItsRow(t *testing.T) {
	var log WriteLog
	row, other := [][]byte{[]byte("row")}, [][]byte{[]byte("other")}
	c := log.newCommit("shop", nil)
	log.enqueue(c, nil, row)
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	must.Do(t, log.AwaitQueued(ended, "shop", other))
	if err := log.AwaitQueued(ended, "shop", row); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	log.finish(c, true)
	must.Do(t, log.AwaitQueued(t.Context(), "shop", row))
}
