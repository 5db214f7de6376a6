package sqlcommand

import (
	"cmp"
	"context"
	"errors"
	"testing"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/internal/problem"
	"aergo/internal/test/terminal"
	"aergo/repo"
	"aergo/table/value"
)

// fakeAPI answers every query with one row, and every other script with the configured effects.
type fakeAPI struct {
	terminal.API
	effects []repo.Effect
	query   repo.QueryRequest
}

func (d *fakeAPI) Query(_ context.Context, req repo.QueryRequest, fn func(repo.QueryRow) error) error {
	d.query = req
	columns := []repo.QueryColumn{{Name: "n", Type: value.TypeInteger}, {Name: "n", Type: value.TypeText}}
	return cmp.Or(fn(repo.QueryRow{Columns: columns}),
		fn(repo.QueryRow{Values: [][]byte{value.AppendInt(nil, 10), value.AppendText(nil, "a,b")}}))
}

func (d *fakeAPI) Execute(context.Context, repo.ExecuteRequest, func(repo.QueryRow) error) (repo.ExecuteResult, error) {
	return repo.ExecuteResult{PendingSummary: repo.PendingSummary{Branch: "master", Transactions: 3, Pending: 4}, Effects: d.effects}, nil
}

func newTerminal(t *testing.T, d repo.API) *terminal.Terminal {
	return terminal.New(t, d, func(a *cli.App) []*cobra.Command { return []*cobra.Command{Command(a)} })
}

func TestSQLCommandRefusesBadUsage(t *testing.T) {
	newTerminal(t, &fakeAPI{}).Refuses(map[string]string{
		"sql --serve --at v1":     "cannot be combined with other options",
		"sql --param id SELECT":   "--param id=5",
		"sql --format xml SELECT": `unknown format "xml"`,
	})
}

func TestFormatsOfAnAnswer(t *testing.T) {
	m := newTerminal(t, &fakeAPI{})
	m.Prints(" n  n\n10  a,b\n", "sql", "SELECT 1")
	m.Prints("n,n:2\n10,\"a,b\"\n", "sql --format csv", "SELECT 1")
	m.Prints(`{"n":10,"n:2":"a,b"}`+"\n", "sql --json", "SELECT 1")
}

func TestAStatementComesFromStandardInput(t *testing.T) {
	d := &fakeAPI{}
	m := newTerminal(t, d)
	m.In = "SELECT :id"
	m.Ends(problem.ExitDone, "a,b", "sql --at v1 --param id=5")
	if d.query.SQL != m.In || d.query.At != "v1" || len(d.query.Params) != 1 {
		t.Errorf("asked for %+v", d.query)
	}
}

func TestChangesAreSummedUp(t *testing.T) {
	insert := repo.Effect{Statement: "INSERT", Table: "t", Rows: 1}
	m := newTerminal(t, &fakeAPI{effects: []repo.Effect{insert, insert, {Statement: "UPDATE", Table: "t", Rows: 2, Unchanged: 1}}})
	const script, done = "DELETE FROM t", "Inserted 2 rows into t\nUpdated 2 rows of t (1 unchanged)"
	m.Prints(done+" on master (uncommitted)\n", "sql", script)
	m.Prints(done+"\n", "sql --dry-run", script)
	m.Prints("", "sql --format csv", script) // a program reads the output as a table
}

func TestOnlyLoopbackAddressesAreServed(t *testing.T) {
	for typed, want := range map[string]string{
		"": "127.0.0.1:0", "5432": "127.0.0.1:5432", ":5432": "127.0.0.1:5432", "localhost:1": "127.0.0.1:1", "[::1]:1": "[::1]:1",
	} {
		if at, err := parseLoopback(typed); err != nil || at.String() != want {
			t.Errorf("%q is %s, %v", typed, at, err)
		}
	}
	for _, typed := range []string{"0.0.0.0:5432", "[::]:5432", "65536", "port"} {
		if _, err := parseLoopback(typed); !errors.Is(err, problem.ErrUsage) {
			t.Errorf("%q: %v", typed, err)
		}
	}
}
