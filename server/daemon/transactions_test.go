package daemon

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"aergo/internal/test/must"
	"aergo/net/transfer"
	"aergo/ops/mempool"
	"aergo/repo"
)

// connectAt connects to the Postgres port of a node as the founder.
func (l *cluster) connectAt(name string) *sqlClient {
	l.root = l.roots[name]
	return l.connectSQL(l.daemons[name], "d0", "stock")
}

// race runs a script on each client at once, and returns the sorted answers.
func race(clients []*sqlClient, script func(i int) string) string {
	answers := make([]string, len(clients))
	var all sync.WaitGroup
	for i, c := range clients {
		all.Go(func() { answers[i] = c.query(script(i)) })
	}
	all.Wait()
	slices.Sort(answers)
	return fmt.Sprint(answers)
}

// A delegate makes the block of a transaction that another node passes on. Its own clients' locks have not
// kept that transaction out.
func TestLockedReadsAreGuardedAgainstPassedOnTransactions(t *testing.T) {
	t.Parallel()
	l := newCluster(t, 1)
	l.addReadOnlyNode("side")
	delegate, side := l.connectAt("d0"), l.connectAt("side")
	side.check(t, `CREATE TABLE seats (id int PRIMARY KEY); CREATE TABLE bookings (id int PRIMARY KEY, seat int);
		INSERT INTO seats VALUES (3)`, "INSERT 0 1")

	for i, c := range []*sqlClient{delegate, side} {
		c.check(t, "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT FROM seats WHERE id = 3 FOR UPDATE; SELECT count(*) FROM bookings", "[0]")
		c.check(t, fmt.Sprintf("INSERT INTO bookings VALUES (%d, 3)", i), "INSERT 0 1")
	}
	side.check(t, "COMMIT", "COMMIT")
	delegate.check(t, "COMMIT", "40001")
}

func TestCommitsAtAnyNodeAreFinalOrLeaveNothing(t *testing.T) {
	t.Parallel()
	l := newCluster(t, 2)
	l.addReadOnlyNode("side")
	clients := []*sqlClient{l.connectAt("d0"), l.connectAt("d1"), l.connectAt("side")}
	side := clients[2]
	everywhere := func(query, want string) {
		t.Helper()
		for _, c := range clients {
			must.Become(t, want+" from "+query, func() bool { return c.query(query) == want })
		}
	}

	t.Log("definitions, many rows and long values, also without a seat")
	side.check(t, `CREATE TABLE seats (id int PRIMARY KEY, note text);
		CREATE TABLE bookings (id int PRIMARY KEY, seat int REFERENCES seats, code text UNIQUE, cancelled boolean);
		CREATE UNIQUE INDEX ON bookings (seat) WHERE NOT cancelled;
		INSERT INTO seats SELECT n, repeat('y', 50000) FROM generate_series(1, 90) n`, "INSERT 0 90")
	everywhere("SELECT count(*) FROM seats", "[90]")
	race(clients, func(i int) string { return fmt.Sprintf("INSERT INTO seats VALUES (-%d, repeat('%[1]d', 200000))", i) })
	everywhere("SELECT sum(length(note)) FROM seats", "[5100000]")

	t.Log("each loser of a race gets Postgres' error")
	for _, values := range []string{"(1%d, 1, NULL, false)", "(2%d, 2, 'R-1', true)"} {
		got := race(clients, func(i int) string { return fmt.Sprintf("INSERT INTO bookings VALUES "+values, i) })
		if got != "[23505 23505 INSERT 0 1]" {
			t.Errorf("%s: %s", values, got)
		}
	}
	side.check(t, "DELETE FROM bookings", "DELETE 2")
	everywhere("SELECT count(*) FROM bookings", "[0]")

	t.Log("SERIALIZABLE holds across nodes")
	for i, c := range clients {
		c.check(t, "BEGIN ISOLATION LEVEL SERIALIZABLE; SELECT count(*) FROM bookings", "[0]")
		c.check(t, fmt.Sprintf("INSERT INTO bookings (id) VALUES (%d)", i), "INSERT 0 1")
	}
	if got := race(clients, func(int) string { return "COMMIT" }); got != "[40001 40001 COMMIT]" {
		t.Error(got)
	}
	everywhere("SELECT count(*), (SELECT count(*) FROM aergo_excluded) FROM bookings", "[1 0]")

	t.Log("a lock that other nodes cannot see still guards what was read under it")
	for i, c := range clients {
		c.check(t, "BEGIN ISOLATION LEVEL READ COMMITTED; SELECT FROM seats WHERE id = 3 FOR UPDATE; SELECT count(*) FROM bookings WHERE seat = 3", "[0]")
		c.check(t, fmt.Sprintf("INSERT INTO bookings VALUES (3%d, 3, NULL, true)", i), "INSERT 0 1")
	}
	if got := race(clients, func(int) string { return "COMMIT" }); got != "[40001 40001 COMMIT]" {
		t.Error(got)
	}

	t.Log("no two clients are shown the same value of a counter")
	side.check(t, "CREATE TABLE hits (id int PRIMARY KEY, n int); INSERT INTO hits VALUES (1, 0)", "INSERT 0 1")
	everywhere("SELECT n FROM hits", "[0]")
	if got := race(clients, func(int) string { return "UPDATE hits SET n = n + 1 RETURNING n" }); got != "[[1] [2] [3]]" {
		t.Error(got)
	}
	_, err := l.clone("d0", "side").Verify(t.Context(), repo.VerifyRequest{})
	must.Do(t, err)

	stranger := servedRepo{d: l.daemons["d0"], name: "stock", peer: "stranger"}
	if _, err := stranger.Commit(t.Context(), nil, mempool.WholeBatch{}); !errors.Is(err, transfer.ErrDenied) {
		t.Errorf("a peer that is no node passes a transaction on: %v", err)
	}
}
