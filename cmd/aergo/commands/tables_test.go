package commands_test

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"aergo/branch"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/internal/problem"
	"aergo/internal/test/terminal"
	"aergo/repo"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// tablesAPI is a fake API that has the table accounts with the row ada, and the revisions HEAD, v1 and v2. It
// records the requests it receives.
type tablesAPI struct {
	terminal.API
	applied []table.Spec
	changed repo.SchemaChange
	diffed  string
}

func (d *tablesAPI) Tables(context.Context, string) ([]repo.Table, error) {
	return []repo.Table{{Name: "accounts", Rows: 1}}, nil
}

func (d *tablesAPI) Branches(context.Context) ([]ref.Branch, ref.Name, error) {
	return nil, "master", nil
}

func (d *tablesAPI) Tags(context.Context) ([]ref.Tag, error) { return nil, nil }

func (d *tablesAPI) Schema(context.Context, string, string) (*table.Schema, error) { return nil, nil }

func (d *tablesAPI) ReadValue(_ context.Context, enc []byte) ([]byte, error) { return enc, nil }

func (d *tablesAPI) ParseKey(_ context.Context, _, typed string) ([]rowkey.Component, error) {
	return []rowkey.Component{rowkey.Text(typed)}, nil
}

func (d *tablesAPI) Resolve(_ context.Context, rev string) (branch.Block, error) {
	if rev != "HEAD" && rev != "v1" && rev != "v2" {
		return branch.Block{}, repo.ErrNoRevision
	}
	return branch.Block{}, nil
}

func (d *tablesAPI) Get(_ context.Context, tableName, _, _ string) (repo.Row, error) {
	if tableName != "accounts" {
		return repo.Row{}, repo.ErrNoTable
	}
	fields := []value.Field{{Name: "note", Enc: value.AppendText(nil, "a\tb")}}
	return repo.Row{Table: tableName, Key: []rowkey.Component{rowkey.Text("ada")}, Fields: fields}, nil
}

func (d *tablesAPI) Apply(_ context.Context, _ string, transactions [][]table.Spec) (repo.PendingSummary, error) {
	d.applied = append(d.applied, transactions[0]...)
	return repo.PendingSummary{Branch: "master", Transactions: 1, Pending: 1}, nil
}

func (d *tablesAPI) ChangeSchema(_ context.Context, req repo.SchemaChange) (repo.SchemaChangeResult, error) {
	d.changed = req
	return repo.SchemaChangeResult{}, nil
}

func (d *tablesAPI) Diff(_ context.Context, from, to, tableName string, fn func(repo.Difference) error) error {
	d.diffed = from + "|" + to + "|" + tableName
	return cmp.Or(fn(repo.Difference{Table: "accounts", Kind: repo.Added}), fn(repo.Difference{Table: "accounts", Schema: true}))
}

func tablesTerminal(t *testing.T, d repo.API) *terminal.Terminal {
	return terminal.New(t, d, func(app *cli.App) []*cobra.Command {
		a := tables.New(app)
		return []*cobra.Command{a.Add(), a.Put(), a.Incr(), a.Del(), a.Get(), a.Ls(), a.Diff(), a.Schema(), a.Import(), a.Export()}
	})
}

func TestUsageErrorsOfTablesNeedNoRepository(t *testing.T) {
	tablesTerminal(t, nil).Refuses(map[string]string{
		"put t a":                                "name at least one FIELD=VALUE",
		"put t a n=1 --insert --replace":         "cannot be used together",
		"add a.csv --form yours":                 "takes mine or theirs",
		"import a.csv":                           "aergo add a.csv",
		"import a.csv -t t --type n":             "COLUMN=TYPE",
		"import a.csv -t t --type n=text,n=bool": "column n is given twice",
		"export t --format doc":                  `unknown format "doc"`,
		"export t u":                             "need an output file",
		"export t u -o both.csv":                 "is not a database",
		"schema t n=float":                       `unknown type "float"`,
		"schema t --rename n":                    "OLD=NEW",
		"schema t --dates dmy":                   "--dates takes dmy or mdy",
		"schema t n=text --at v1":                "cannot be changed",
	})
}

func TestChangesOfARow(t *testing.T) {
	for _, c := range []struct {
		line, says string
		code       table.Code
		flags      table.Flags
	}{
		{"put t a n=1", "Put", table.Put, 0},
		{"put t a n=1 --insert --exact", "Inserted", table.Insert, table.Exact},
		{"put t a --replace", "Replaced", table.Replace, 0},
		{"incr t a n=-3", "Incremented", table.Incr, 0},
		{"del t a --force", "Deleted", table.Del, table.Force},
	} {
		d := &tablesAPI{}
		tablesTerminal(t, d).Prints(c.says+" t/a on master (uncommitted)\n", c.line)
		if got := d.applied[0]; got.Code != c.code || got.Flags != c.flags {
			t.Errorf("%s applies %+v", c.line, got)
		}
	}
}

func TestFieldsComeFromArgumentsAndFiles(t *testing.T) {
	d := &tablesAPI{}
	m := tablesTerminal(t, d)
	m.Write("letter.txt", "Dear")
	m.In = `{"vip":true}`
	m.Run(`put t a n=1 code:="1" text:=@letter.txt @-`)
	const want = `{"n":1,"code":"1","text":"Dear","vip":true}`
	if got := value.AppendJSONObject(nil, d.applied[0].Fields); string(got) != want {
		t.Errorf("fields are %s, want %s", got, want)
	}

	m.Ends(problem.ExitUsage, "field vip is given twice", "put t a vip=false @-")
}

func TestGetAndLs(t *testing.T) {
	m := tablesTerminal(t, &tablesAPI{})
	m.Prints("note  a\\tb\n", "get accounts ada")
	m.Prints("a\tb\n", "get accounts ada note") // a single field is printed unescaped, for scripts
	m.Ends(problem.ExitNotFound, "accounts/ada has no field n", "get accounts ada n")
	m.Ends(problem.ExitNotFound, "did you mean accounts?", "get acounts ada")

	m.Prints("TABLE     ROWS\naccounts     1\n", "ls")
	m.Prints(`{"table":"accounts","rows":1}`+"\n", "ls --json")
}

func TestDiffTellsRevisionsFromATable(t *testing.T) {
	for typed, want := range map[string]string{
		"": "||", "v1": "v1||", "v1 v2": "v1|v2|", "v1..": "v1|HEAD|", "accounts": "||accounts", "v1..v2 accounts": "v1|v2|accounts",
	} {
		d := &tablesAPI{}
		exit := tablesTerminal(t, d).Run("diff --stat " + typed)
		if exit != problem.ExitDone || d.diffed != want {
			t.Errorf("diff %s compares %q, want %q: exit code %d", typed, d.diffed, want, exit)
		}
	}

	d := &tablesAPI{}
	m := tablesTerminal(t, d)
	m.Prints("TABLE     ADDED  REMOVED  CHANGED  COLUMNS\naccounts      1        0        0\n", "diff v1 v2 --stat")
	m.Ends(problem.ExitNo, "accounts", "diff v1 v2 --stat --exit-code -t accounts")
	if d.diffed != "v1|v2|accounts" {
		t.Errorf("compared %q", d.diffed)
	}
}

func TestRulesOfASchema(t *testing.T) {
	d := &tablesAPI{}
	tablesTerminal(t, d).Prints("The schema of t is unchanged\n", "schema t a=b=text --unique a,b --required a,b --references c=customers")
	if got := d.changed.Columns; len(got) != 1 || got[0].Name != "a=b" || got[0].Type != value.TypeText {
		t.Errorf("columns are %+v", got)
	}

	var rules []string
	for _, r := range d.changed.Rules {
		rules = append(rules, fmt.Sprint(r.Kind, r.Columns, r.Table))
	}
	if got := strings.Join(rules, " "); got != "unique[a b] required[a] required[b] references[c]customers" {
		t.Errorf("rules are %s", got)
	}
}
