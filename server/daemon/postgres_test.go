package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/rpc"
	"aergo/ops/edit"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/server/daemon/service"
	"aergo/server/postgres/database"
	"aergo/server/quota"
	"aergo/table"
	"aergo/table/value"
)

// sqlClient is a Postgres connection that records the notices it receives.
type sqlClient struct {
	conn    *pgconn.PgConn
	err     error // the error from connecting
	notices []string
	failure *pgconn.PgError // of the last script that has failed
}

// connectSQL connects over TLS and verifies the daemon's certificate. It creates a new token for who, unless
// who is "anybody".
func (w *world) connectSQL(d *Daemon, who, database string) *sqlClient {
	w.t.Helper()
	at, err := url.Parse(d.PostgresURL())
	must.Do(w.t, err)
	at.Path, at.User = database, url.User(who)
	at.RawQuery = url.Values{"sslmode": {"verify-full"}, "sslrootcert": {filepath.Join(w.root, ownFolder, "postgres.crt")}}.Encode()
	config, err := pgconn.ParseConfig(at.String())
	must.Do(w.t, err)
	if who != "anybody" {
		config.Password, err = TokensOf(w.root).Add(object.Identity{Name: who, Key: repotest.Key(who).Public()})
		must.Do(w.t, err)
	}

	c := &sqlClient{}
	config.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { c.notices = append(c.notices, n.Message) }
	if c.conn, c.err = pgconn.ConnectConfig(w.t.Context(), config); c.err == nil {
		w.t.Cleanup(func() { _ = c.conn.Close(context.Background()) })
	}
	return c
}

// query runs script and returns the first row of its last statement, or the command tag if there are no rows.
// If the script fails, it returns the SQLSTATE.
func (c *sqlClient) query(script string) string {
	var results []*pgconn.Result
	err := c.err
	if err == nil {
		results, err = c.conn.Exec(context.Background(), script).ReadAll()
	}
	if e := new(pgconn.PgError); errors.As(err, &e) {
		c.notices, c.failure = append(c.notices, e.Message), e
		return e.Code
	} else if err != nil {
		return err.Error()
	}

	last := results[len(results)-1]
	if len(last.Rows) == 0 {
		return last.CommandTag.String()
	}
	return fmt.Sprintf("%s", last.Rows[0])
}

func (c *sqlClient) check(t *testing.T, script, want string) {
	t.Helper()
	if got := c.query(script); got != want {
		t.Errorf("%.200s: got %s, want %s; %q", script, got, want, c.notices)
	}
}

func (w *world) startWithPostgres() *Daemon {
	return w.start(func(o *Options) { o.Settings.Postgres, o.Settings.Readable = "127.0.0.1:0", []string{"open"} })
}

func addWithGrant(who string, may directory.Permission) repo.DirectoryChange {
	return repo.DirectoryChange{Changes: []directory.Change{repotest.Added(who), repotest.Granted(who, "*", may)}}
}

func (w *world) grant(d *Daemon, repository, who string, may directory.Permission) {
	w.t.Helper()
	must.Do(w.t, d.repositories.Use(w.t.Context(), repository, func(r *repo.Repo) error {
		_, err := r.ChangeDirectory(w.t.Context(), addWithGrant(who, may))
		return err
	}))
}

// Tools repeat a transaction after an error of class 40, and here it could never succeed.
func TestPostgresAsksForNoRetryOnAProtectedBranch(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("shop")
	d := w.startWithPostgres()
	w.connectSQL(d, "ada", "shop").check(t, "CREATE TABLE notes (id INT PRIMARY KEY)", "CREATE TABLE")
	w.grant(d, "shop", "bob", directory.Write)
	must.Do(t, d.repositories.Use(t.Context(), "shop", func(r *repo.Repo) error {
		_, err := r.SetRule(t.Context(), proposal.RuleRequest{Branch: "master", Approvals: 1})
		return err
	}))

	w.connectSQL(d, "bob", "shop").check(t, "INSERT INTO notes VALUES (1)", "42501")
	w.connectSQL(d, "bob", "shop").check(t, "BEGIN; CREATE TABLE more (id INT PRIMARY KEY); INSERT INTO more VALUES (1); COMMIT", "42501")
}

// Each statement is a commit here, so the definitions that an UPDATE continues are no longer uncommitted.
func TestPostgresRecordsAMigrationWithoutBegin(t *testing.T) {
	t.Parallel()
	const add, fill = "ALTER TABLE items ADD n int DEFAULT 0", "UPDATE items SET n = cents"
	w := newWorld(t)
	cases := map[string]struct {
		statements []string
		want       string
	}{
		"filled":  {[]string{add, fill}, "[2100]"},
		"twice":   {[]string{add, fill, "UPDATE items SET n = n * 2 WHERE n > 0"}, "[4200]"},
		"no-row":  {[]string{add, fill + " WHERE cents > 500"}, "[2000]"},
		"by-key":  {[]string{add, "UPDATE items SET n = 7 WHERE id = 2"}, "[0]"},
		"stopped": {[]string{add, "INSERT INTO items VALUES (3, 5, 0)", fill}, "[0]"}, // no migration, so it waits
	}
	for name := range cases {
		w.init(name)
	}
	d := w.startWithPostgres()
	for name, c := range cases {
		master := w.connectSQL(d, "ada", name)
		master.check(t, "CREATE TABLE items (id int PRIMARY KEY, cents int); INSERT INTO items VALUES (1, 100)", "INSERT 0 1")
		master.query("SELECT aergo_branch('side')")
		for _, statement := range c.statements {
			side := w.connectSQL(d, "ada", name+":side")
			side.query(statement)
			if side.failure != nil {
				t.Fatalf("%s: %v", statement, side.failure)
			}
		}
		master.check(t, "INSERT INTO items VALUES (2, 2000)", "INSERT 0 1")
		master.query("SELECT aergo_merge('side')")
		master.check(t, "SELECT sum(n) AS \""+name+"\" FROM items", c.want)
		master.check(t, "SELECT count(*) FROM aergo_conflicts", map[bool]string{false: "[0]", true: "[1]"}[name == "stopped"])
	}
}

func TestPostgresHoldsAllCommitsOfAScript(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("shop")
	d := w.startWithPostgres()
	master := w.connectSQL(d, "ada", "shop")
	master.check(t, "CREATE TABLE items (id int PRIMARY KEY, cents int); INSERT INTO items VALUES (1, 100)", "INSERT 0 1")
	master.query("SELECT aergo_branch('side')")
	side := w.connectSQL(d, "ada", "shop:side")
	side.check(t, "CREATE TABLE notes (id int PRIMARY KEY)", "CREATE TABLE")
	side.check(t, "INSERT INTO notes VALUES (1)", "INSERT 0 1") // the script begins after it
	side.check(t, "ALTER TABLE items ADD n int", "ALTER TABLE")
	side.check(t, "UPDATE items SET n = 1000 / cents", "UPDATE 1")
	master.check(t, "INSERT INTO items VALUES (2, 0)", "INSERT 0 1")
	master.query("SELECT aergo_merge('side')")
	master.check(t, "SELECT count(*) FROM aergo_conflicts", "[1]")
	master.check(t, "SELECT count(*) FROM notes", "[1]")

	master.check(t, "UPDATE items SET cents = 5 WHERE id = 2", "UPDATE 1")
	master.check(t, "ALTER TABLE items ADD n int", "ALTER TABLE")
	master.check(t, "UPDATE items SET n = 1000 / cents", "UPDATE 2")
	master.query("SELECT aergo_merge('side')")
	master.check(t, "SELECT count(*) FROM aergo_conflicts", "[0]")
	master.check(t, "SELECT sum(n) FROM items", "[210]")
}

func TestPostgresChecksCurrentRightsOnEveryStatement(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("team/shop")
	w.init("open")
	d := w.start(func(o *Options) {
		o.Settings.Postgres, o.Settings.Readable = "127.0.0.1:0", []string{"open"}
		o.recheckEvery = time.Hour // each statement must be refused, even before its connection is cut
	})
	const create = "CREATE TABLE notes (id INT PRIMARY KEY, x TEXT)"
	w.connectSQL(d, "ada", "team/shop/master").check(t, create, "CREATE TABLE")

	w.connectSQL(d, "bob", "team/shop").check(t, "SELECT 1", "3D000")
	w.connectSQL(d, "anybody", "team/shop").check(t, "SELECT 1", "3D000")
	w.connectSQL(d, "ada", "team/shop@@{1}").check(t, "SELECT 1", "3D000")
	anybody := w.connectSQL(d, "anybody", "open")
	anybody.check(t, "SELECT count(*), min(datname) FROM pg_database", "[1 open]")
	anybody.check(t, create, "25006")
	w.connectSQL(d, "ada", "open").check(t, "CREATE DATABASE test", "0A000")

	w.grant(d, "team/shop", "cyd", directory.Write)
	cyd := w.connectSQL(d, "cyd", "team/shop")
	cyd.check(t, "INSERT INTO notes VALUES (1, 'a')", "25006")
	if len(cyd.notices) != 1 || !strings.Contains(cyd.notices[0], "the daemon has no key to sign changes as cyd") {
		t.Errorf("cyd has heard %q", cyd.notices)
	}

	w.grant(d, "team/shop", "bob", directory.Read)
	bob := w.connectSQL(d, "bob", "team/shop")
	bob.check(t, "INSERT INTO notes VALUES (1, 'a')", "25006")
	w.grant(d, "team/shop", "bob", directory.Write)
	bob.check(t, "SET aergo.message = 'Two notes'; INSERT INTO notes VALUES (1, 'a'), (2, 'b')", "INSERT 0 2")
	cyd.check(t, "SELECT author, message, applied FROM aergo_log", "[bob Two notes 1]")
	const alter = `ALTER DATABASE "team/shop" SET default_transaction_isolation = serializable`
	bob.check(t, alter, "42501")
	w.connectSQL(d, "ada", "team/shop").check(t, alter, "ALTER DATABASE")
	w.connectSQL(d, "bob", "team/shop").check(t, "SHOW transaction_isolation", "[serializable]")

	bob.check(t, "BEGIN; DELETE FROM notes", "DELETE 2")
	reader := w.connectSQL(d, "bob", "team/shop")
	reader.check(t, "BEGIN; SELECT count(*) FROM notes", "[2]")
	_, err := TokensOf(w.root).Revoke("bob")
	must.Do(t, err)
	bob.check(t, "COMMIT", "28P01")
	bob.check(t, "SELECT count(*) FROM notes", "28P01")
	reader.check(t, "SELECT count(*) FROM notes AS OF 'master'", "28P01")

	cyd.check(t, "BEGIN; SELECT count(*) FROM notes", "[2]")
	w.grant(d, "team/shop", "cyd", directory.None)
	cyd.check(t, "SELECT count(*) FROM notes AS OF 'master'", "3D000")
	cyd.check(t, "ROLLBACK", "ROLLBACK")
}

func TestPostgresProceduresNeedTheRightsOfAPush(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("open")
	d := w.startWithPostgres()
	ada := w.connectSQL(d, "ada", "open")
	ada.check(t, "CREATE TABLE notes (id INT PRIMARY KEY, x TEXT); INSERT INTO notes VALUES (1, 'a')", "INSERT 0 1")
	w.grant(d, "open", "cyd", directory.Write) // the daemon lacks cyd's key
	w.grant(d, "open", "bob", directory.Propose)

	for _, who := range []string{"anybody", "cyd", "bob"} {
		c := w.connectSQL(d, who, "open")
		for _, call := range []string{
			"branch('b')", "tag('t')", "delete_branch('b')", "commit('m')", "merge('master')", "revert('HEAD')", "resolve('notes', 1, 'x', 'ours')",
		} {
			c.check(t, "CALL aergo_"+call, "25006")
		}
		if who != "bob" {
			c.check(t, "CALL aergo_propose('p')", "25006")
		}
	}

	bob := w.connectSQL(d, "bob", "open")
	bob.check(t, "CALL aergo_branch('bob+old', '@{1}')", "3D000")
	bob.check(t, "CALL aergo_branch('bob+x'); CALL aergo_switch('bob+x'); SHOW transaction_read_only", "[off]")
	bob.check(t, "CALL aergo_revert('master@{1}..HEAD')", "3D000")
	bob.check(t, "UPDATE notes SET x = 'b'; CALL aergo_commit('B'); SELECT author, message FROM aergo_history('notes', 1)", "[bob B]")
	bob.check(t, "CALL aergo_propose('Say b')", "[1 bob+x]")
	ada.check(t, "UPDATE notes SET x = 'c'", "UPDATE 1")
	bob.check(t, "CALL aergo_merge('master'); SELECT ours, theirs, author FROM aergo_conflicts", "[b c ada]")
	bob.check(t, "CALL aergo_resolve('notes', 1, 'x', 'ours'); SELECT message FROM aergo_log", "[Resolve notes/1 x, as bob has chosen]")
	bob.check(t, "CALL aergo_switch('master'); CALL aergo_delete_branch('bob+x', force => true)", "23000") // its proposal is open
	ada.check(t, "CALL aergo_tag('kept', 'bob+x'); SELECT 1", "[1]")
	ada.check(t, "CALL aergo_delete_branch('bob+x')", "23000") // even if no commit would be lost
	ada.check(t, "CALL aergo_merge('bob+x'); CALL aergo_delete_branch('bob+x'); SELECT x FROM notes", "[b]")
}

// TestPostgresWritersTakeTurns has several clients change one row concurrently. No update may be lost or
// excluded.
func TestPostgresWritersTakeTurns(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("shop")
	d := w.startWithPostgres()
	first := w.connectSQL(d, "ada", "shop")
	first.check(t, "CREATE TABLE notes (id INT PRIMARY KEY, x TEXT); INSERT INTO notes VALUES (0, '')", "INSERT 0 1")

	var all sync.WaitGroup
	for range 4 {
		c := w.connectSQL(d, "ada", "shop")
		all.Go(func() {
			for range 5 {
				c.check(t, "BEGIN; UPDATE notes SET x = x || '.' WHERE id = 0; INSERT INTO notes SELECT max(id) + 1, '' FROM notes; COMMIT", "COMMIT")
			}
		})
	}
	all.Wait()

	first.check(t, "SELECT count(*), max(length(x)), (SELECT count(*) FROM aergo_excluded) FROM notes", "[21 20 0]")
	must.Do(t, d.repositories.Use(t.Context(), "shop", func(r *repo.Repo) error {
		_, err := r.Verify(t.Context(), repo.VerifyRequest{})
		return err
	}))
}

func TestPostgresCommitsMoreThanASubmissionHolds(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("shop")
	d := w.startWithPostgres()
	c := w.connectSQL(d, "ada", "shop")
	c.check(t, "CREATE TABLE notes (id int PRIMARY KEY, x text)", "CREATE TABLE")
	c.check(t, "INSERT INTO notes VALUES (0, repeat('x', 70000))", "INSERT 0 1")
	c.check(t, "INSERT INTO notes SELECT n, repeat('y', 500) FROM generate_series(1, 9000) n", "INSERT 0 9000")
	c.check(t, "DROP TABLE notes", "DROP TABLE")
	c.check(t, "SELECT sum(length(x)) FROM notes AS OF 'HEAD~1'", "[4570000]")
	must.Do(t, d.repositories.Use(t.Context(), "shop", func(r *repo.Repo) error {
		_, err := r.Verify(t.Context(), repo.VerifyRequest{})
		return err
	}))
}

func TestPostgresCountsLongValuesAgainstTheQuota(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.init("shop")
	d := w.start(func(o *Options) {
		o.Settings.Postgres, service.Find[*quota.Service](o.Settings.Services).Host = "127.0.0.1:0", "1MB"
	})
	c := w.connectSQL(d, "ada", "shop")
	c.check(t, "CREATE TABLE notes (x text)", "CREATE TABLE")
	c.check(t, "INSERT INTO notes SELECT string_agg(md5(n::text), '') FROM generate_series(1, 70000) n", "53400")
	c.check(t, "SELECT count(*) FROM notes", "[0]")
}

// TestPostgresInANetwork commits at a delegate other than the founder, and checks that the next statement
// sees the commit.
func TestPostgresInANetwork(t *testing.T) {
	t.Parallel()
	l := newCluster(t, 2)
	api, err := l.daemons["d0"].openForSocket(t.Context(), "stock", l.folder("d0"), rpc.Caller{Identity: "d0"}, rpc.Notes{})
	must.Do(t, err)
	defer api.Close()
	_, err = api.ChangeDirectory(t.Context(), addWithGrant("bob", directory.Write))
	must.Do(t, err)

	l.root = l.roots["d1"]
	var c *sqlClient
	must.Become(t, "bob's right at the other delegate", func() bool {
		c = l.connectSQL(l.daemons["d1"], "bob", "stock")
		return c.query("SHOW transaction_read_only") == "[off]"
	})
	c.check(t, "CREATE TABLE notes (id INT PRIMARY KEY, n INT); INSERT INTO notes VALUES (1, 1)", "INSERT 0 1")
	c.check(t, "UPDATE notes SET n = n * 2", "UPDATE 1")
	c.check(t, "SELECT n, (SELECT author FROM aergo_log LIMIT 1) FROM notes", "[2 bob]")

	// Two transactions each set both rows but change only one, and commit concurrently at two delegates. The
	// result must be serializable: the two changes must not be merged.
	c.check(t, "INSERT INTO notes VALUES (2, 2)", "INSERT 0 1")
	l.root = l.roots["d0"]
	other := l.connectSQL(l.daemons["d0"], "bob", "stock")
	const sum = "SELECT sum(n) FROM notes"
	must.Become(t, "both rows at the founder", func() bool { return other.query(sum) == "[4]" })
	var commits sync.WaitGroup
	c.check(t, "BEGIN; UPDATE notes SET n = CASE id WHEN 1 THEN 2 ELSE 0 END", "UPDATE 2")
	other.check(t, "BEGIN; UPDATE notes SET n = CASE id WHEN 1 THEN 0 ELSE 2 END", "UPDATE 2")
	for _, each := range []*sqlClient{c, other} {
		commits.Go(func() {
			if got := each.query("COMMIT"); got != "COMMIT" && got != "40001" {
				t.Errorf("COMMIT gets %s: %q", got, each.notices)
			}
		})
	}
	commits.Wait()
	c.check(t, sum, "[2]")
	other.check(t, sum, "[2]")

	c.check(t, "CALL aergo_branch('more'); CALL aergo_switch('more'); INSERT INTO notes VALUES (3, 3); CALL aergo_tag('v1'); "+sum, "[5]")
	c.check(t, "CALL aergo_revert('HEAD'); CALL aergo_switch('master'); CALL aergo_merge('v1'); "+sum, "[5]")
	must.Become(t, "the merge at the founder", func() bool { return other.query(sum) == "[5]" })

	// The delegates accept the commit that computes a generated column after a merge.
	c.check(t, "CREATE TABLE lines (id int PRIMARY KEY, a int, b int, total int GENERATED ALWAYS AS (a * b) STORED)", "CREATE TABLE")
	c.check(t, "INSERT INTO lines VALUES (1, 1, 1)", "INSERT 0 1")
	c.check(t, "CALL aergo_branch('side'); CALL aergo_switch('side'); UPDATE lines SET a = 2", "UPDATE 1")
	c.check(t, "CALL aergo_switch('master'); UPDATE lines SET b = 3; CALL aergo_merge('side'); SELECT total FROM lines", "[6]")
}

// submitAs submits a line as a client of the gateway does.
func submitAs(ctx context.Context, d *Daemon, who, repository, line string) (repo.SubmittedLines, error) {
	author := object.Identity{Name: who, Key: repotest.Key(who).Public()}
	return gatewayRepos{d}.SubmitLines(ctx, author, repository, "master", strings.NewReader(line))
}

const addCoin = `{"op":"incr","table":"purses","key":"1","fields":{"coins":1}}`

func (w *world) startWithPurses() (*Daemon, *sqlClient) {
	w.init("shop")
	d := w.startWithPostgres()
	c := w.connectSQL(d, "ada", "shop")
	c.query("CREATE TABLE purses (id INT PRIMARY KEY, coins INT); INSERT INTO purses VALUES (1, 1000), (2, 0)")
	return d, c
}

// A submission that gets its receipt while a transaction is being signed does not come between.
func TestPostgresCommitIsAppliedToTheStateThatItHasSeen(t *testing.T) {
	t.Parallel()
	d, c := newWorld(t).startWithPurses()
	g := &pgClient{d: d, repository: "shop"}
	var added repo.SubmittedLines
	must.Do(t, d.repositories.Use(t.Context(), "shop", func(r *repo.Repo) error {
		_, err := g.Write(t.Context(), r, database.Change{Branch: "master", Write: func(s *edit.Script) (err error) {
			added, err = submitAs(t.Context(), d, "ada", "shop", addCoin)
			nine := []value.Field{{Name: "coins", Enc: value.AppendInt(nil, 9)}}
			return errors.Join(err, s.Write([]table.Spec{{Code: table.Put, Table: "purses", Key: []rowkey.Component{rowkey.Int(1)}, Fields: nine}}))
		}})
		return err
	}))
	_, err := servedRepo{d: d, name: "shop"}.Submission(t.Context(), "master", added.Batch, repo.UntilFinal)
	must.Do(t, err)
	c.check(t, "SELECT sum(coins), (SELECT count(*) FROM aergo_excluded) FROM purses", "[10 0]")
}

func TestSubmissionWaitsForARowLock(t *testing.T) {
	t.Parallel()
	d, c := newWorld(t).startWithPurses()
	_, err := submitAs(t.Context(), d, "ada", "shop", addCoin)
	must.Do(t, err)
	c.check(t, "BEGIN; SELECT coins FROM purses WHERE id = 1 FOR UPDATE", "[1001]") // a receipt is enough

	brief, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	if _, err := submitAs(brief, d, "ada", "shop", addCoin); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("a submission to a locked row: %v", err)
	}
	_, err = submitAs(t.Context(), d, "ada", "shop", strings.Replace(addCoin, `"1"`, `"2"`, 1))
	must.Do(t, err)

	var waiting sync.WaitGroup
	waiting.Go(func() {
		out, err := submitAs(t.Context(), d, "ada", "shop", `{"op":"put","table":"purses","key":"1","fields":{"coins":7}}`)
		if err == nil {
			_, err = servedRepo{d: d, name: "shop"}.Submission(t.Context(), "master", out.Batch, repo.UntilFinal)
		}
		if err != nil {
			t.Error(err)
		}
	})
	c.check(t, "UPDATE purses SET coins = 501 WHERE id = 1; COMMIT", "COMMIT")
	waiting.Wait()
	c.check(t, "SELECT sum(coins), (SELECT count(*) FROM aergo_excluded) FROM purses", "[8 0]")
}

// At READ COMMITTED no transfer fails. At the other levels, those that fail leave nothing.
func TestTransfersBesideSubmissionsAreWholeOrAbsent(t *testing.T) {
	t.Parallel()
	const transfers, submitters = 10, 3
	w := newWorld(t)
	d, c := w.startWithPurses()
	var added, moved atomic.Int64
	var batches sync.Map // equal submissions in one millisecond are one
	var isDone atomic.Bool
	var submitting, transferring sync.WaitGroup
	for range submitters {
		submitting.Go(func() {
			for !isDone.Load() {
				out, err := submitAs(t.Context(), d, "ada", "shop", addCoin)
				if err != nil {
					t.Error(err)
					return
				}
				if _, isKnown := batches.LoadOrStore(out.Batch, true); !isKnown {
					added.Add(1)
				}
			}
		})
	}
	for _, level := range []string{"READ COMMITTED", "READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"} {
		own := w.connectSQL(d, "ada", "shop")
		lock := map[bool]string{true: " FOR UPDATE"}[level == "READ COMMITTED"]
		transferring.Go(func() {
			for range transfers {
				coins := strings.Trim(own.query("BEGIN ISOLATION LEVEL "+level+"; SELECT coins FROM purses WHERE id = 1"+lock), "[]")
				got := own.query("UPDATE purses SET coins = " + coins + " - 5 WHERE id = 1; UPDATE purses SET coins = coins + 5 WHERE id = 2; COMMIT")
				if got == "COMMIT" {
					moved.Add(5)
				} else if got != "40001" || lock != "" {
					t.Errorf("%s: %s, %q", level, got, own.notices)
				}
			}
		})
	}
	transferring.Wait()
	isDone.Store(true)
	submitting.Wait()

	c.query("SELECT FROM purses FOR UPDATE") // waits for the last submissions
	c.check(t, "SELECT sum(coins), sum(coins) FILTER (WHERE id = 2), (SELECT count(*) FROM aergo_excluded) FROM purses",
		fmt.Sprintf("[%d %d 0]", 1000+added.Load(), moved.Load()))
}
