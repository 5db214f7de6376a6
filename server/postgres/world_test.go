package postgres

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/pgscript"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// world is a Postgres server that serves one repository to its owner.
type world struct {
	t       testing.TB
	disk    *faultfs.FS
	repo    *repo.Repo
	server  *Server
	address string
	stop    func()
}

const accounts = `CREATE TABLE accounts (id INT PRIMARY KEY, owner TEXT UNIQUE, balance DECIMAL CHECK (balance >= 0));
	INSERT INTO accounts VALUES (1, 'Ada', 10), (2, 'Bo', 5.50)`

func newWorld(t testing.TB, tune ...func(*Options)) *world {
	t.Helper()
	return newWorldWithOptions(t, repotest.Options(t), tune...)
}

func newWorldWithOptions(t testing.TB, opts repo.Options, tune ...func(*Options)) *world {
	t.Helper()
	opts.DerivedPath = t.TempDir()
	w := &world{t: t, disk: faultfs.New()}
	w.repo = repotest.Init(t, w.disk, opts)
	repotest.Script(t, w.repo, accounts)
	w.commit()

	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.Do(t, err)
	w.server, w.address, err = NewLocalServer(w.localRepository(), l.Addr())
	must.Do(t, err)
	for _, fn := range tune {
		fn(&w.server.opts)
	}

	ctx, cancel := context.WithCancel(context.Background())
	var serving sync.WaitGroup
	serving.Go(func() { w.server.Serve(ctx, patientListener{l}) })
	w.stop = func() {
		cancel()
		serving.Wait()
	}
	t.Cleanup(w.stop)
	return w
}

// patientListener accepts connections whose write deadlines are a minute later than the server sets. With a
// short Patience, a stalled machine would otherwise lose the message that a test waits for.
type patientListener struct{ net.Listener }

func (l patientListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	return unhurriedConn{conn}, err
}

type unhurriedConn struct{ net.Conn }

func (c unhurriedConn) SetWriteDeadline(at time.Time) error {
	return c.Conn.SetWriteDeadline(at.Add(time.Minute))
}

func (w *world) localRepository() LocalRepository {
	return LocalRepository{
		Name: "shop", User: "ada", Open: func(context.Context) (*repo.Repo, func(), error) { return w.repo, func() {}, nil },
		Report: func(r Report) {
			if IsServerError(r.Code) {
				w.t.Errorf("%s: %v", r.Verb, r.Err)
			}
		},
	}
}

// newEmptyWorld serves a repository without tables.
func newEmptyWorld(t *testing.T) *world {
	w := newWorld(t)
	w.connect("shop").check("DROP TABLE accounts", "DROP TABLE")
	w.commit()
	return w
}

func (w *world) commit() {
	w.t.Helper()
	_, err := w.repo.Commit(w.t.Context(), repo.CommitRequest{Message: "rows"})
	must.Do(w.t, err)
}

func (w *world) pending() uint64 {
	w.t.Helper()
	s, err := w.repo.Status(w.t.Context())
	must.Do(w.t, err)
	return s.Pending
}

// client is a connection that records the notices it receives.
type client struct {
	*pgx.Conn
	t       testing.TB
	notices []string
}

// dial connects without TLS, unless change says otherwise.
func (w *world) dial(change func(*pgx.ConnConfig)) (*client, error) {
	config, err := pgx.ParseConfig(w.address + "?sslmode=disable")
	must.Do(w.t, err)
	c := &client{t: w.t}
	config.OnNotice = func(_ *pgconn.PgConn, n *pgconn.Notice) { c.notices = append(c.notices, n.Message) }
	change(config)
	if c.Conn, err = pgx.ConnectConfig(w.t.Context(), config); err == nil {
		w.t.Cleanup(func() { _ = c.Close(context.Background()) })
	}
	return c, err
}

func (w *world) connect(database string) *client {
	w.t.Helper()
	c, err := w.dial(func(c *pgx.ConnConfig) { c.Database = database })
	must.Do(w.t, err)
	return c
}

// leave disconnects, and waits until the server has ended the session. Close does not wait, so the session
// might still hold its locks, or keep the uncommitted changes on its branch.
func (c *client) leave() {
	c.t.Helper()
	conn := c.PgConn()
	conn.Frontend().Send(&pgproto3.Terminate{})
	must.Do(c.t, conn.Frontend().Flush())
	_, err := io.Copy(io.Discard, conn.Conn()) // the server closes the socket last
	must.Do(c.t, err)
	_ = c.Close(c.t.Context())
}

// code returns the SQLSTATE of err, its message if it has no SQLSTATE, or "" if err is nil.
func code(err error) string {
	var e *pgconn.PgError
	switch {
	case err == nil:
		return ""
	case errors.As(err, &e):
		return e.Code
	}
	return err.Error()
}

// query runs script with the simple protocol. It returns the rows of each statement, or the command tag of a
// statement without rows. If the script fails, it returns the SQLSTATE.
func (c *client) query(script string) string {
	results, err := c.PgConn().Exec(c.t.Context(), script).ReadAll()
	if err != nil {
		c.notices = append(c.notices, err.Error())
	}
	return pgscript.Format(results, err)
}

// check takes pairs of a script and its expected result in the format of query, and runs them in order.
func (c *client) check(pairs ...string) {
	c.t.Helper()
	for i := 0; i < len(pairs); i += 2 {
		if got := c.query(pairs[i]); got != pairs[i+1] {
			c.t.Errorf("%.200s\n got %.200s\nwant %s\nlast heard: %q", pairs[i], got, pairs[i+1], c.notices[max(len(c.notices)-1, 0):])
		}
	}
}

// run runs statements that must succeed.
func (c *client) run(statements ...string) {
	c.t.Helper()
	for _, sql := range statements {
		if _, err := c.Exec(c.t.Context(), sql); err != nil {
			c.t.Fatalf("%s: %v", sql, err)
		}
	}
}

// wantNotice fails the test unless the client has received a notice that contains words.
func (c *client) wantNotice(words string) {
	c.t.Helper()
	if !strings.Contains(strings.Join(c.notices, "\n"), words) {
		c.t.Errorf("no notice says %q: %q", words, c.notices)
	}
}
