package bridge_test

import (
	"cmp"
	"fmt"
	"math/big"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aergo/bridge/attestor"
	"aergo/bridge/sqlsource"
	"aergo/contract/link"
	"aergo/contract/link/witness"
	"aergo/internal/test/linktest"
	"aergo/internal/test/miner"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

// shop is a ledger with links that need witnesses. Ada submits the votes that any of the witnesses signs.
type shop struct {
	*linktest.Ledger
	t      *testing.T
	world  *linktest.World
	millis atomic.Int64 // the ledger's clock, which advances by 1 ms on every read
}

func newShop(t *testing.T) *shop {
	s := &shop{t: t, world: linktest.New(t)}
	s.millis.Store(time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC).UnixMilli())
	s.world.Opts.Clock = func() time.Time { return time.UnixMilli(s.millis.Add(1)) }
	s.Ledger = s.world.Ledger("shop")
	s.world.Change(s, repotest.Added("bob"), repotest.Added("carol"))
	return s
}

func (s *shop) pass(d time.Duration) { s.millis.Add(d.Milliseconds()) }

// panel returns a trust with one witness for each weight, taken in order from ada, bob and carol.
func panel(weights ...int64) *witness.Trust {
	t := &witness.Trust{}
	for i, w := range weights {
		t.Witnesses = append(t.Witnesses, witness.Witness{Name: []string{"ada", "bob", "carol"}[i], Weight: big.NewInt(w)})
	}
	return t
}

func (s *shop) tryLink(name, address string, policy link.Policy, trust *witness.Trust) error {
	l := &link.Link{Name: name, Address: address, Policy: policy}
	must.Do(s.t, attestor.Discover(s.t.Context(), address, l, trust))
	_, err := s.Client.Add(s.t.Context(), l)
	return err
}

// bank is a database with two accounts.
type bank struct {
	t       *testing.T
	db      *sqlsource.Database
	address string
}

// newBank creates a SQLite database. If AERGO_TEST_POSTGRES is set, it uses the database at that address
// instead, and drops the tests' tables there.
func newBank(t *testing.T) *bank {
	path, server := filepath.Join(t.TempDir(), "bank.db"), os.Getenv("AERGO_TEST_POSTGRES")
	must.Do(t, os.WriteFile(path, nil, 0o600))
	db, err := sqlsource.Open(cmp.Or(server, path), "")
	must.Do(t, err)
	t.Cleanup(func() { must.Do(t, db.Close()) })

	b := &bank{t, db, cmp.Or(server, attestor.SQLite+path)}
	for _, table := range []string{"accounts", `"odd ""one"""`, "notes", "aergo_inbox", "aergo_outbox"} {
		b.run("DROP TABLE IF EXISTS " + table)
	}
	b.run("CREATE TABLE accounts (id INTEGER PRIMARY KEY, owner TEXT, balance NUMERIC)")
	b.run("INSERT INTO accounts VALUES (1, 'ada', 10.5), (2, 'bob', 20)")
	return b
}

func (b *bank) run(statement string) {
	b.t.Helper()
	_, err := b.db.ExecContext(b.t.Context(), statement)
	must.Do(b.t, err)
}

func (b *bank) cells(query string) string {
	b.t.Helper()
	answer, err := b.db.Select(b.t.Context(), 1<<20, query)
	must.Do(b.t, err)
	return fmt.Sprint(answer.Rows)
}

func (s *shop) linkBank(policy link.Policy, weights ...int64) *bank {
	b := newBank(s.t)
	must.Do(s.t, s.tryLink("bank", b.address, policy, panel(weights...)))
	return b
}

func serveMiner(t *testing.T, node *miner.Node) string {
	server := httptest.NewServer(node)
	t.Cleanup(server.Close)
	return "bitcoin:" + server.URL
}

func (s *shop) linkChain(policy link.Policy, weights ...int64) *miner.Node {
	node := miner.New()
	must.Do(s.t, s.tryLink("btc", serveMiner(s.t, node), policy, panel(weights...)))
	return node
}

// tryWitness runs one witness round as the identity who. It returns the number and state of each reported
// statement.
func (s *shop) tryWitness(who string, req attestor.Request) (string, error) {
	client := *s.Client
	client.Options.Identity = who
	reports, err := attestor.Witness(s.t.Context(), &client, req)

	var said []string
	for _, r := range reports {
		said = append(said, fmt.Sprint(r.Number, " ", r.State))
	}
	return strings.Join(said, ", "), err
}

// witness is like tryWitness, but fails the test on an error. words is the link, optionally followed by a
// table and keys.
func (s *shop) witness(who string, words ...string) string {
	s.t.Helper()
	req := attestor.Request{Link: words[0]}
	if len(words) > 1 {
		req.Table, req.Keys = words[1], words[2:]
	}
	said, err := s.tryWitness(who, req)
	must.Do(s.t, err)
	return said
}

func wantError(t *testing.T, err error, words string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), words) {
		t.Errorf("got %v, want an error with %q", err, words)
	}
}

func errorOf[T any](_ T, err error) error { return err }
