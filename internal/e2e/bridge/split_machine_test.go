package bridge_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/bridge/links"
	"aergo/bridge/split"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/linktest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table/value"
)

// machine holds ledgers by name, each on a file system that can crash.
type machine struct {
	*linktest.World
	open map[string]*linktest.Ledger
	plan faultfs.Plan // the fault plan for new file systems
}

func newMachine(t testing.TB) *machine {
	return &machine{World: linktest.New(t), open: map[string]*linktest.Ledger{}}
}

// at returns the named ledger, creating it if necessary.
func (m *machine) at(name string) *linktest.Ledger {
	m.T.Helper()
	_, err := m.client(m.T.Context(), name, true)
	must.Do(m.T, err)
	return m.open[name]
}

func (m *machine) client(ctx context.Context, name string, create bool) (*links.Client, error) {
	if l := m.open[name]; l != nil {
		return l.Client, nil
	}
	if m.Paths[name] == nil {
		fs := faultfs.New()
		fs.SetPlan(m.plan)
		m.Paths[name] = fs
	}

	r, err := repo.Open(m.Paths[name], m.Options("ada"))
	if errors.Is(err, repo.ErrNoRepository) && create {
		r, err = repo.Init(ctx, m.Paths[name], m.Options("ada"))
	}
	if err != nil {
		return nil, err
	}
	m.T.Cleanup(func() { _ = r.Close() })
	m.open[name] = m.Serve(name, "ada", r)
	return m.open[name].Client, nil
}

// request asks for a split of a table of a ledger. Targets are written as NAME=ROWS.
func (m *machine) request(from, table, by string, into ...string) split.Request {
	req := split.Request{Table: table, By: by, Address: from, Open: m.client}
	for _, text := range into {
		name, rows, _ := strings.Cut(text, "=")
		req.Into = append(req.Into, split.Target{Name: name, Address: name, Rows: rows})
	}
	return req
}

func (m *machine) run(req split.Request) (split.Result, error) {
	return split.Run(m.T.Context(), m.at(req.Address).Client, req)
}

func (m *machine) split(from, table, by string, into ...string) split.Result {
	m.T.Helper()
	result, err := m.run(m.request(from, table, by, into...))
	must.Do(m.T, err)
	return result
}

// rows returns the committed rows of a table in all the given ledgers, sorted and with long values read in
// full.
func (m *machine) rows(table string, ledgers ...string) (all []string) {
	m.T.Helper()
	for _, name := range ledgers {
		c, err := m.client(m.T.Context(), name, false)
		if err == nil {
			err = c.API.Rows(m.T.Context(), table, "HEAD", func(row repo.Row) error {
				all = append(all, m.line(c.API, row))
				return nil
			})
		}
		if !errors.Is(err, repo.ErrNoRepository) && !errors.Is(err, repo.ErrNoTable) {
			must.Do(m.T, err)
		}
	}
	slices.Sort(all)
	return all
}

func (m *machine) line(r repo.API, row repo.Row) string {
	line := fmt.Sprintf("%x", row.Tuple)
	for _, f := range row.Fields {
		whole, err := r.ReadValue(m.T.Context(), f.Enc)
		must.Do(m.T, err)
		line += fmt.Sprintf(" %s=%s", f.Name, value.AppendJSON(nil, whole))
	}
	return line
}

// wantRows fails the test unless the ledgers together have exactly these rows, and all their blocks are
// valid.
func (m *machine) wantRows(table string, rows []string, ledgers ...string) {
	m.T.Helper()
	if got := m.rows(table, ledgers...); !slices.Equal(got, rows) {
		m.T.Errorf("the ledgers have\n%.2000q, want\n%.2000q", got, rows)
	}
	for _, name := range ledgers {
		repotest.Verify(m.T, m.at(name))
	}
}

// machineWithOrders returns a machine whose ledger shop has five orders.
func machineWithOrders(t testing.TB) (*machine, *linktest.Ledger) {
	m := newMachine(t)
	shop := m.at("shop")
	shop.SQL("CREATE TABLE orders (id INTEGER PRIMARY KEY, region TEXT, code TEXT UNIQUE, total DECIMAL CHECK (total >= 0))",
		"INSERT INTO orders VALUES (1, 'eu', 'a', 10.5), (2, 'us', 'b', 20), (3, 'ch', 'c', 30), (4, 'asia', 'd', 40), (5, NULL, 'e', 50)")
	return m, shop
}

func refused(t testing.TB, err error, words string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), words) {
		t.Errorf("got %v, want an error with %q", err, words)
	}
}

func execute(l *linktest.Ledger, sql string) error {
	_, err := l.Execute(context.Background(), repo.ExecuteRequest{SQL: sql}, func(repo.QueryRow) error { return nil })
	return err
}

func want(t testing.TB, got, wanted string) {
	t.Helper()
	if got != wanted {
		t.Errorf("got %q, want %q", got, wanted)
	}
}
