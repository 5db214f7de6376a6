package postgres

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgtype"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/server/postgres/database"
)

const endlessCTE = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n) "

func TestLoginRefusesWrongPasswordDatabaseOrEncoding(t *testing.T) {
	w := newWorld(t)
	for want, change := range map[string]func(*pgx.ConnConfig){
		"": func(c *pgx.ConnConfig) {
			c.TLSConfig, c.MaxProtocolVersion = &tls.Config{InsecureSkipVerify: true}, "3.2"
		}, //nolint:gosec // its own
		"28P01": func(c *pgx.ConnConfig) { c.Password += "x" },
		"3D000": func(c *pgx.ConnConfig) { c.Database = "shop@nothing" },
		"0A000": func(c *pgx.ConnConfig) { c.RuntimeParams["client_encoding"] = "LATIN1" },
	} {
		if _, err := w.dial(change); code(err) != want {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if _, err := w.dial(func(c *pgx.ConnConfig) { c.User = Anybody }); code(err) != "28P01" {
		t.Errorf("anybody gets %v", err)
	}
}

// remoteConn is a connection that reports a remote address on another machine.
type remoteConn struct{ net.Conn }

func (remoteConn) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.IPv4(192, 0, 2, 1)} }

func TestPasswordCrossesNoNetworkInClear(t *testing.T) {
	for want, clear := range map[string]bool{"28000": false, "": true} {
		w := newWorld(t, func(o *Options) { o.Clear = clear })
		_, err := w.dial(func(c *pgx.ConnConfig) {
			c.DialFunc = func(context.Context, string, string) (net.Conn, error) {
				near, far := net.Pipe()
				w.server.beginLogin(remoteConn{far})
				go w.server.serve(t.Context(), remoteConn{far})
				return near, nil
			}
		})
		if code(err) != want {
			t.Errorf("with Clear %v: %v", clear, err)
		}
	}
}

func TestTypesTravelBothWays(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.check(`CREATE TABLE t (id INT PRIMARY KEY, n DECIMAL, x TEXT, b BOOL, raw BYTES, d DATE, c TIME, ts TIMESTAMP, tz TIMESTAMPTZ, l LIST)`,
		"CREATE TABLE")
	at := time.Date(1999, 12, 31, 23, 59, 58, 123456000, time.UTC)
	var n pgtype.Numeric
	must.Do(t, n.Scan("-123456789012345678901234.0560"))

	for i, mode := range []pgx.QueryExecMode{pgx.QueryExecModeCacheStatement, pgx.QueryExecModeExec, pgx.QueryExecModeSimpleProtocol} {
		given := []any{
			int64(i), n, "it's 10115", true, []byte{0, 255}, at.Truncate(24 * time.Hour),
			pgtype.Time{Microseconds: 1500000, Valid: true}, at, at, `[1,"a"]`,
		}
		if mode == pgx.QueryExecModeSimpleProtocol { // parameters become text literals
			given[3], given[4], given[5], given[7] = "true", nil, "1999-12-31", "1999-12-31 23:59:58.123456"
		}
		_, err := c.Exec(t.Context(), "INSERT INTO t VALUES ($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)", append([]any{mode}, given...)...)
		must.Do(t, err)
	}
	const row = `-123456789012345678901234.0560|it's 10115|t|1999-12-31|00:00:01.5|1999-12-31 23:59:58.123456|1999-12-31 23:59:58.123456+00|[1,"a"]`
	c.check("SELECT DISTINCT n, x, b, d, c, ts, tz, l::text FROM t", row, "SELECT raw FROM t", `\x00ff; \x00ff; NULL`)

	rows, err := c.Query(t.Context(), "SELECT * FROM t WHERE id = $1 AND tz = $2", 0, at)
	must.Do(t, err)
	got, err := pgx.CollectExactlyOneRow(rows, func(row pgx.CollectableRow) ([]any, error) { return row.Values() })
	must.Do(t, err)
	got[8] = got[8].(time.Time).UTC()
	want := []any{
		int32(0), n, "it's 10115", true, []byte{0, 255}, at.Truncate(24 * time.Hour),
		pgtype.Time{Microseconds: 1500000, Valid: true}, at, at, []any{1.0, "a"},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

func TestDescribeRunsNothing(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	for sql, want := range map[string]string{
		endlessCTE + "SELECT count(*) FROM n WHERE i > $1":                               "[23] [20]",
		"SELECT id, balance * $2, $3 FROM accounts WHERE owner LIKE $1 LIMIT $4":         "[25 1700 25 20] [20 1700 25]",
		"UPDATE accounts SET owner = $1, balance = balance + $2 WHERE id IN ($3, $4)":    "[25 1700 20 20] []",
		"INSERT INTO accounts (balance, id) VALUES ($1, $2) ON CONFLICT (id) DO NOTHING": "[1700 20] []",
		"DELETE FROM accounts WHERE $2":                                                  "[25 16] []",
		"SELECT $1::int4, $2::date":                                                      "[23 1082] [23 1082]",
		"SELECT sqrt($1)":                                                                "[701] [701]",
		"DROP TABLE accounts":                                                            "[] []",
		"SHOW TimeZone":                                                                  "[] [25]",
	} {
		d, err := c.PgConn().Prepare(t.Context(), "", sql, nil)
		must.Do(t, err)
		var columns []uint32
		for _, f := range d.Fields {
			columns = append(columns, f.DataTypeOID)
		}
		if got := fmt.Sprint(d.ParamOIDs, columns); got != want {
			t.Errorf("%s: got %s, want %s", sql, got, want)
		}
	}
	if n := w.pending(); n != 0 {
		t.Errorf("%d transactions are pending", n)
	}
}

func TestReturningSendsChangedRowsToClient(t *testing.T) {
	c := newWorld(t).connect("shop")
	var id, balance int
	err := c.QueryRow(t.Context(), "INSERT INTO accounts SELECT max(id) + 1, $1, 7 FROM accounts RETURNING id, balance", "Cy").Scan(&id,
		&balance)
	if err != nil || id != 3 || balance != 7 {
		t.Error(id, balance, err)
	}
	c.check("DELETE FROM accounts WHERE id > 1 RETURNING owner",
		"Bo; Cy", "UPDATE accounts SET balance = 1 WHERE id = 9 RETURNING *", "UPDATE 0")
}

func TestStatementOfAChangedTable(t *testing.T) {
	c := newWorld(t).connect("shop")
	_, err := c.PgConn().Prepare(t.Context(), "all", "SELECT * FROM accounts", nil)
	must.Do(t, err)
	c.check("ALTER TABLE accounts ADD note TEXT", "ALTER TABLE")
	if err := c.PgConn().ExecPrepared(t.Context(), "all", nil, nil, nil).Read().Err; code(err) != "0A000" {
		t.Error(err)
	}
	c.check(`DEALLOCATE "all"`, "DEALLOCATE", `DEALLOCATE "all"`, "26000")
}

// exchange sends messages followed by Sync, and summarizes the responses: the first cell of a row, the
// SQLSTATE of an error, the type of most other messages, and finally the transaction status of ReadyForQuery.
func (c *client) exchange(all ...pgproto3.FrontendMessage) string {
	c.t.Helper()
	f := c.PgConn().Frontend()
	for _, msg := range append(all, &pgproto3.Sync{}) {
		f.Send(msg)
	}
	must.Do(c.t, f.Flush())

	var received []string
	for {
		msg, err := f.Receive()
		must.Do(c.t, err)
		switch msg := msg.(type) {
		case *pgproto3.ReadyForQuery:
			return strings.Join(append(received, string(msg.TxStatus)), " ")
		case *pgproto3.DataRow:
			received = append(received, string(msg.Values[0]))
		case *pgproto3.ErrorResponse:
			received = append(received, msg.Code)
		case *pgproto3.ParseComplete, *pgproto3.BindComplete:
		default:
			received = append(received, reflect.TypeOf(msg).Elem().Name())
		}
	}
}

func TestPortalsSuspendAndResumeUntilTransactionEnds(t *testing.T) {
	c := newWorld(t).connect("shop")
	type messages = []pgproto3.FrontendMessage
	open := func(name, sql string) messages {
		return messages{&pgproto3.Parse{Query: sql}, &pgproto3.Bind{DestinationPortal: name}, &pgproto3.Execute{Portal: name, MaxRows: 1}}
	}
	for _, step := range []struct {
		send messages
		want string
	}{
		{open("", "CREATE TABLE log (id int PRIMARY KEY)"), "CommandComplete I"},
		{open("", "WITH x AS (INSERT INTO log VALUES (7)) VALUES (1), (2)"), "1 PortalSuspended I"},
		{open("", "TABLE log"), "7 PortalSuspended I"},
		{open("", "BEGIN"), "CommandComplete T"},
		{open("a", endlessCTE+"SELECT i FROM n"), "1 PortalSuspended T"},
		{open("b", "SELECT owner FROM accounts"), "Ada PortalSuspended T"},
		{open("", "DELETE FROM accounts"), "CommandComplete T"},
		{messages{&pgproto3.Execute{Portal: "a", MaxRows: 2}, &pgproto3.Execute{Portal: "b"}}, "2 3 PortalSuspended Bo CommandComplete T"},
		{open("", "ROLLBACK"), "CommandComplete I"},
		{messages{&pgproto3.Execute{Portal: "a"}, &pgproto3.Parse{}, &pgproto3.Describe{ObjectType: 'S'}}, "34000 I"},
		{append(open("", "DELETE FROM accounts"), open("", "SELECT x")...), "CommandComplete 42703 I"},
		{open("", "SELECT count(*) FROM accounts"), "2 PortalSuspended I"},
		{open("", " ; "), "EmptyQueryResponse I"},
		{open("", "SELECT 1; SELECT 2"), "42601 I"},
		{open("", "SELECT $1"), "08P01 I"},
	} {
		if got := c.exchange(step.send...); got != step.want {
			t.Errorf("%+v\n got %s\nwant %s", step.send[0], got, step.want)
		}
	}
}

func TestSessionCommandsChangeSettingsAndMoveCursors(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.check(
		"SET application_name = 'it''s'; SET my.own TO a, 1.5; SHOW my.own; SHOW TRANSACTION ISOLATION LEVEL",
		"SET; SET; a, 1.5; read committed",
		"BEGIN; SET LOCAL my.own = 2; SET search_path = x; SHOW my.own; ROLLBACK; SHOW my.own; SHOW search_path",
		`BEGIN; SET; SET; 2; ROLLBACK; a, 1.5; "$user", public`,
		"SET TIME ZONE 'Europe/Rome'; SHOW timezone", "SET; Europe/Rome",
		"SET ROLE root", "55P02",
		"SET statement_timeout = 'soon'", "22023",
		"SET statement_timeout = 20; "+endlessCTE+"SELECT count(*) FROM n", "57014",
		"BEGIN; DECLARE c NO SCROLL CURSOR FOR "+endlessCTE+"SELECT i FROM n; FETCH 2 c; MOVE 5 IN c; FETCH c; CLOSE c; END",
		"BEGIN; DECLARE CURSOR; 1; 2; MOVE 5; 8; CLOSE CURSOR; COMMIT",
		"SELECT ';' /* ; /* ; */ */; -- ;\n SELECT $$;$$, E'\\';'", ";; ;|';",
	)
	if name := c.PgConn().ParameterStatus("application_name"); name != "it's" {
		t.Errorf("the client has heard of %q", name)
	}
	c.check("DISCARD ALL", "DISCARD ALL", "SHOW my.own", "42704")
}

func TestErrorsHaveTheirCodes(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.check(
		"CREATE TABLE cards (id INT PRIMARY KEY, account INT NOT NULL REFERENCES accounts); INSERT INTO cards VALUES (1, 1)",
		"CREATE TABLE; INSERT 0 1",
		"SELECT * FROM nothing", "42P01", "SELECT unheard()", "42883", "SELEKT", "42601", "CREATE TABLE cards (id INT PRIMARY KEY)", "42P07",
		"INSERT INTO accounts VALUES (3, 'Ada', 1)", "23505", "INSERT INTO cards VALUES (2, 9)", "23503", "DELETE FROM accounts", "23503",
		"INSERT INTO cards (id) VALUES (2)", "23502", "UPDATE accounts SET balance = -1", "23514", "UPDATE cards SET account = 'x'", "22P02",
		"SELECT $1", "42P02", "COPY cards TO '/a/file'", "0A000", "SELECT 9223372036854775807 + id FROM cards", "22003",
	)

	var e *pgconn.PgError
	_, err := c.PgConn().Exec(t.Context(), "SELECT 'ä';\nSELECT ownr FROM accounts").ReadAll()
	if !errors.As(err, &e) || e.Message != `column "ownr" does not exist` || e.Position != 20 ||
		e.Hint != "the columns of accounts are id, owner, balance" {
		t.Errorf("%#v", err)
	}
}

func TestExceptionsAreNull(t *testing.T) {
	w := newWorld(t)
	_, err := w.repo.Import(t.Context(), strings.NewReader("id,price\n1,2.50\n2,1.25\n"),
		repo.ImportRequest{Table: "t", Format: "csv", Key: []string{"id"}})
	must.Do(t, err)
	repotest.Script(t, w.repo, "PUT t (id, price) VALUES (2, 'n/a')")
	c := w.connect("shop")
	c.check("SELECT price, CAST(price AS TEXT) FROM t; SELECT sum(price) FROM t", "2.50|2.50; NULL|n/a; 2.50")
	c.wantNotice("left out exceptions in column price of t")

	// pg_dump does not show notices, so it gets an error unless it asks for exceptions as NULL.
	for options, want := range map[string]string{"": "22P02", "-c aergo.exceptions=null": "1"} {
		dump, err := w.dial(func(c *pgx.ConnConfig) {
			c.RuntimeParams = map[string]string{"application_name": "pg_dump", "options": options}
		})
		must.Do(t, err)
		dump.check("SELECT count(*) FROM t WHERE price IS NULL", want, "SET aergo.exceptions = 'maybe'", "22023")
	}
	c.check(
		"UPDATE t SET price = 'none'", "22P02",
		"UPDATE t SET id = id + 0.5", "22P02",
		"UPDATE t SET price = price * 2; SELECT price::text FROM t", "UPDATE 2; 5.00; n/a",
		"UPDATE t SET price = NULL WHERE id = 2; SELECT price::text FROM t", "UPDATE 1; 5.00; NULL",
	)
}

func TestCopyReadsAndWritesTextAndCSVAndRefusesBadRows(t *testing.T) {
	c := newWorld(t).connect("shop")
	from := func(sql, data string) string {
		tag, err := c.PgConn().CopyFrom(t.Context(), strings.NewReader(data), sql)
		return tag.String() + code(err)
	}
	var many strings.Builder
	for i := range minBatchBytes/valueBytes + 1 {
		fmt.Fprintln(&many, 100+i)
	}
	for _, each := range [][3]string{
		{"COPY public.accounts FROM STDIN", "3\ta\\tb\t1.5\n4\t\\N\t\\N\n\\.\nrest", "COPY 2"},
		{"COPY accounts (owner, id) FROM STDIN WITH (FORMAT csv, HEADER match)", "owner,id\r\n\"\",5\r\n\"x,\"\"\n\",6", "COPY 2"},
		{"COPY accounts (id) FROM STDIN CSV", many.String() + "1\n", "23505"},
		{"COPY accounts FROM STDIN", "7\tx\n", "22P04"},
		{"COPY accounts FROM STDIN", "x\tx\t1\n", "22P02"},
		{"COPY accounts FROM STDIN BINARY", "1\tx\t1\n", "22P04"},
	} {
		if got := from(each[0], each[1]); got != each[2] {
			t.Errorf("%s: got %s, want %s", each[0], got, each[2])
		}
	}

	for sql, want := range map[string]string{
		"COPY accounts (owner) TO STDOUT":                                 "Ada\nBo\na\\tb\n\\N\n\nx,\"\\n\n",
		"COPY (SELECT * FROM accounts WHERE id > 3) TO STDOUT CSV HEADER": "id,owner,balance\n4,,\n5,\"\",\n6,\"x,\"\"\n\",\n",
	} {
		var out bytes.Buffer
		if _, err := c.PgConn().CopyTo(t.Context(), &out, sql); err != nil || out.String() != want {
			t.Errorf("%s: got %q, %v", sql, out.String(), err)
		}
	}
}

func TestCopyBinaryRoundTripsRows(t *testing.T) {
	c := newWorld(t).connect("shop")
	rows := pgx.CopyFromRows([][]any{{3, "", 0.25}, {4, nil, nil}})
	_, err := c.CopyFrom(t.Context(), pgx.Identifier{"accounts"}, []string{"id", "owner", "balance"}, rows)
	must.Do(t, err)

	var all bytes.Buffer
	_, err = c.PgConn().CopyTo(t.Context(), &all, "COPY accounts TO STDOUT (FORMAT binary)")
	must.Do(t, err)
	c.check("DELETE FROM accounts", "DELETE 4")
	_, err = c.PgConn().CopyFrom(t.Context(), &all, "COPY accounts FROM STDIN BINARY")
	must.Do(t, err)
	c.check("SELECT * FROM accounts", "1|Ada|10; 2|Bo|5.50; 3||0.25; 4|NULL|NULL")
}

// TestStopFailsRunningStatement stops the server during a statement. The client must get an error, and the
// script's changes must be discarded.
func TestStopFailsRunningStatement(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop")
	rows := c.PgConn().Exec(t.Context(), "DELETE FROM accounts; SELECT repeat('x', 100000); "+endlessCTE+"SELECT count(*) FROM n")
	for range 2 {
		rows.NextResult()
		rows.ResultReader().NextRow()
	}
	w.stop()
	if err := rows.Close(); code(err) != "57P01" || w.pending() > 0 {
		t.Errorf("%v, with %d pending", err, w.pending())
	}
}

// TestClientThatDoesNotRead has a client request endless rows and read only the first. Other clients can
// still commit, and the client can cancel its query.
func TestClientThatDoesNotRead(t *testing.T) {
	w := newSnapshotWorld(t)
	slow := w.connect("shop")
	slow.check("BEGIN; UPDATE accounts SET balance = 0", "BEGIN; UPDATE 2")
	rows := slow.PgConn().ExecParams(t.Context(), endlessCTE+"SELECT printf('%1000d', i), owner FROM n, accounts", nil, nil, nil, nil)
	if !rows.NextRow() {
		t.Fatal(rows.Close())
	}

	w.connect("shop").check("UPDATE accounts SET balance = 1", "UPDATE 2")
	w.commit()

	w.server.cancel(slow.PgConn().PID(), []byte("else"))
	must.Do(t, slow.PgConn().CancelRequest(t.Context()))
	if _, err := rows.Close(); code(err) != "57014" {
		t.Error(err)
	}
	slow.check("ROLLBACK; SELECT sum(balance) FROM accounts", "ROLLBACK; 2")
}

func TestExceedingConnectionOrSessionLimitsIsRefused(t *testing.T) {
	w := newWorld(t, func(o *Options) {
		connect := o.Connect
		o.Connections, o.Connect = 1, func(ctx context.Context, login Login) (*database.Database, error) {
			db, err := connect(ctx, login)
			db.WriteBytes, db.Spills = 1000, false
			return db, err
		}
	})
	c := w.connect("shop")
	if _, err := w.dial(func(*pgx.ConnConfig) {}); code(err) != "53300" {
		t.Error(err)
	}

	repeat := func(n int, format string) string {
		script := "ROLLBACK; BEGIN;"
		for i := range n {
			script += strings.ReplaceAll(format, "#", fmt.Sprint(i)) + ";"
		}
		return script
	}
	c.check(
		endlessCTE+"INSERT INTO accounts (id) SELECT i + 2 FROM n", "54000",
		repeat(maxSuspended+1, "DECLARE c# CURSOR FOR SELECT 1; FETCH c#"), "54000",
		repeat(maxPortals+1, "DECLARE c# CURSOR FOR SELECT 1"), "54000",
		repeat(maxSettings+1, "SET a.b# = 1"), "54000",
		"ROLLBACK; BEGIN;"+strings.Repeat("SAVEPOINT a;", maxSavepoints+1), "54000",
	)

	_, err := c.PgConn().Conn().Write([]byte("Q\x7f\x00\x00\x00"))
	must.Do(t, err)
	if _, err := c.PgConn().ReceiveMessage(t.Context()); code(err) != "54000" {
		t.Error(err)
	}
}

func TestConnectionsAreEnded(t *testing.T) {
	w := newWorld(t, func(o *Options) { o.Patience = 300 * time.Millisecond })
	idle, other := w.connect("shop"), w.connect("shop")
	idle.check("BEGIN; DELETE FROM accounts", "BEGIN; DELETE 2")
	if _, err := idle.PgConn().ReceiveMessage(t.Context()); code(err) != "25P03" {
		t.Error(err)
	}

	other.check("SELECT count(*) FROM accounts", "2")
	w.stop()
	if _, err := other.PgConn().ReceiveMessage(t.Context()); code(err) != "57P01" {
		t.Error(err)
	}
}

func TestResetsRestoreTheSession(t *testing.T) {
	c := newWorld(t).connect("shop")
	c.check("CREATE TABLE s (id serial PRIMARY KEY)", "CREATE TABLE")
	run := func(sql string) {
		t.Helper()
		_, err := c.PgConn().Exec(t.Context(), sql).ReadAll()
		must.Do(t, err)
	}
	run("SELECT aergo_commit('base'); SELECT aergo_branch('trial'); SELECT aergo_tag('frozen')")

	for _, reset := range []string{"DISCARD ALL", "RESET ALL"} {
		run("SELECT aergo_switch('trial'); INSERT INTO s DEFAULT VALUES")
		c.check("INSERT INTO s DEFAULT VALUES; "+reset, "25001")
		c.check("BEGIN; "+reset, "25001", "ROLLBACK", "ROLLBACK")
		run("SELECT aergo_switch('frozen')")
		run("SELECT 1 FROM s; " + reset + "; INSERT INTO s VALUES (100)")
		c.check("SHOW transaction_read_only", "off", "DELETE FROM s", "DELETE 1")
	}
	for _, reset := range []string{"DISCARD ALL", "DISCARD SEQUENCES"} {
		run("SELECT nextval('s_id_seq')")
		c.check(reset, reset, "SELECT lastval()", "55000", "SELECT currval('s_id_seq')", "55000")
	}
	c.check(
		"SET my.own = 1", "SET", "DISCARD ALL; SELECT 1 / 0", "22012", "SHOW my.own", "42704",
		"SELECT set_config('', '', false)", "42704",
		"BEGIN READ ONLY; RESET ALL; DELETE FROM s", "25006",
	)
}

func TestChangesInWithRunOnce(t *testing.T) {
	newWorld(t).connect("shop").check(
		"CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id serial PRIMARY KEY, n int)", "CREATE TABLE; CREATE TABLE",
		"WITH x AS (INSERT INTO b (n) VALUES (7) RETURNING id), y AS (INSERT INTO a SELECT id FROM x) SELECT 1", "1",
		"TABLE a; TABLE b", "1; 1|7",
		"WITH x AS (DELETE FROM a RETURNING id), v AS (TABLE x), y AS (INSERT INTO b (n) TABLE v) SELECT 1", "1",
		"SELECT count(*) FROM a; TABLE b", "0; 1|7; 2|1",
		"CREATE VIEW v AS WITH x AS (DELETE FROM b) SELECT 1", "0A000",
		"BEGIN; DECLARE c CURSOR FOR WITH x AS (DELETE FROM b) SELECT 1", "0A000",
	)
}
