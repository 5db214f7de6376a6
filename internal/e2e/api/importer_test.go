package api_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/format"
	"aergo/format/form"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	imports "aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo"
	"aergo/table/normalize"
	"aergo/table/value"
)

const stock = "id,name,n\n1,nut,10\n2,bolt,20\n3,nail,30\n"

// ledger is a repository with one table, t.
type ledger struct {
	*repo.Repo
	t    *testing.T
	base string // the block with the first import
}

// newImportLedger returns a ledger whose table is imported from the CSV text file and committed.
func newImportLedger(t *testing.T, file string) ledger {
	t.Helper()
	l := ledger{Repo: repotest.New(t), t: t}
	_, err := l.importFile(file, imports.Request{})
	must.Do(t, err)
	l.base = repotest.Commit(t, l, "begin").Block.String()
	return l
}

// importFile imports CSV text without a base revision.
func (l ledger) importFile(file string, req imports.Request) (imports.Result, error) {
	req.Table, req.Format = "t", "csv"
	return l.Import(l.t.Context(), strings.NewReader(file), req)
}

// importWithBase imports CSV text as an edited export of the first commit.
func (l ledger) importWithBase(file string, req imports.Request) (imports.Result, error) {
	req.Table, req.Format = "t", "csv"
	done, _, err := imports.RunSince(l.t.Context(), l, imports.Export{Name: "t.csv", Data: []byte(file), Revision: l.base}, req)
	return done, err
}

// withAndWithoutBase runs test twice, importing without a base revision and with one. As long as nobody else
// has changed the table, both must give the same results.
func withAndWithoutBase(
	t *testing.T, file string, test func(t *testing.T, l ledger, take func(string, imports.Request) (imports.Result, error)),
) {
	t.Run("without a base", func(t *testing.T) { l := newImportLedger(t, file); test(t, l, l.importFile) })
	t.Run("with a base", func(t *testing.T) { l := newImportLedger(t, file); test(t, l, l.importWithBase) })
}

func (l ledger) table() *imports.Table {
	l.t.Helper()
	shown, err := imports.Open(l.t.Context(), l, "t", "")
	must.Do(l.t, err)
	return shown
}

// want fails the test unless the table, including uncommitted changes, exports as the given CSV text.
func (l ledger) want(file string) {
	l.t.Helper()
	got, _, err := l.table().Show(l.t.Context(), "csv", form.Form{})
	if err != nil || string(got) != file {
		l.t.Errorf("the table is\n%swant\n%s%v", got, file, err)
	}
}

func counts(done imports.Result) string {
	return fmt.Sprintf("+%d ~%d -%d =%d", done.Added, done.Changed, done.Removed, done.Unchanged)
}

func TestOnlyRowsThatDifferBecomeTransactions(t *testing.T) {
	t.Parallel()
	const edited = "id,name,n\n4,pin,40\n2,bolt,21\n1,nut,10.0\n"
	withAndWithoutBase(t, stock, func(t *testing.T, l ledger, take func(string, imports.Request) (imports.Result, error)) {
		done, err := take(edited, imports.Request{DryRun: true, DeleteMissing: true})
		if err != nil || counts(done) != "+1 ~1 -1 =1" {
			t.Errorf("dry run: %s, %v", counts(done), err)
		}
		l.want(stock)

		done, err = take(edited, imports.Request{})
		if err != nil || counts(done) != "+1 ~1 -0 =1" || done.Transactions != 2 {
			t.Errorf("%s in %d transactions, %v", counts(done), done.Transactions, err)
		}
		l.want("id,name,n\n1,nut,10\n2,bolt,21\n3,nail,30\n4,pin,40\n")

		if _, err := take(edited, imports.Request{IfChanged: true}); !errors.Is(err, imports.ErrUnchanged) {
			t.Errorf("the same file again: %v", err)
		}
		_, err = take(edited, imports.Request{DeleteMissing: true})
		must.Do(t, err)
		l.want("id,name,n\n1,nut,10\n2,bolt,21\n4,pin,40\n")
	})
}

func TestColumnsAreAddedOnRequestAndNeverDropped(t *testing.T) {
	t.Parallel()
	const other = "id,n,shelf\n1,11,A\n2,20,B\n3,30,C\n"
	withAndWithoutBase(t, stock, func(t *testing.T, l ledger, take func(string, imports.Request) (imports.Result, error)) {
		_, err := take(other, imports.Request{})
		if unknown := new(imports.UnknownColumnsError); !errors.As(err, &unknown) || !slices.Equal(unknown.Columns, []string{"shelf"}) {
			t.Errorf("unasked: %v", err)
		}
		l.want(stock)

		_, err = take(other, imports.Request{AddColumns: true})
		must.Do(t, err)
		l.want("id,name,n,shelf\n1,nut,11,A\n2,bolt,20,B\n3,nail,30,C\n")
	})
}

func TestARefusedFileChangesNothing(t *testing.T) {
	t.Parallel()
	withAndWithoutBase(t, stock, func(t *testing.T, l ledger, take func(string, imports.Request) (imports.Result, error)) {
		for _, c := range []struct {
			file string
			req  imports.Request
			want error
		}{
			{"id,name,n\n1,nut,11\n2,bolt,21\n2,bolt,22\n", imports.Request{}, format.ErrDuplicate},
			{"id,name,n\n1,nut,11\n2,bolt\n", imports.Request{}, format.ErrLayout},
			{"id,name,n\n1,nut,11\n", imports.Request{Key: []string{"name"}}, repo.ErrColumns},
			{"id,name,n\n1,5,11\n", imports.Request{Types: map[string]value.Type{"name": value.TypeInteger}}, repo.ErrColumns},
		} {
			if _, err := take(c.file, c.req); !errors.Is(err, c.want) {
				t.Errorf("%q: %v, want %v", c.file, err, c.want)
			}
			l.want(stock)
		}
	})
}

func TestAKeyInAnotherSpellingNamesTheSameRow(t *testing.T) {
	t.Parallel()
	withAndWithoutBase(t, "id,n\nRen\u00e9,1\nZo\u00eb,2\n",
		func(t *testing.T, l ledger, take func(string, imports.Request) (imports.Result, error)) {
			_, err := take("id,n\nRene\u0301,5\n", imports.Request{})
			must.Do(t, err)
			l.want("id,n\nRen\u00e9,5\nZo\u00eb,2\n")
		})
}

func TestImportWithBaseKeepsOthersChanges(t *testing.T) {
	t.Parallel()
	l := newImportLedger(t, stock)
	_, err := l.importFile("id,name,n\n1,nut,15\n2,screw,20\n5,hook,50\n", imports.Request{})
	must.Do(t, err)
	const theirs = "id,name,n\n1,nut,15\n2,screw,20\n3,nail,30\n5,hook,50\n"

	if _, err := l.importWithBase("id,name,n\n1,nut,11\n2,bolt,21\n", imports.Request{}); !errors.Is(err, change.ErrDisputed) {
		t.Errorf("both have changed one cell: %v", err)
	}
	l.want(theirs)

	_, err = l.importWithBase("id,name,n\n1,nut,10\n2,bolt,21\n", imports.Request{DeleteMissing: true})
	must.Do(t, err)
	l.want("id,name,n\n1,nut,15\n2,screw,21\n5,hook,50\n")
}

// A spreadsheet drops leading zeros. An import with a base recognizes that this is not an edit; an import
// without one refuses the keys.
func TestLostZerosMakeNoNewRows(t *testing.T) {
	t.Parallel()
	const codes, saved = "id,zip,n\n001,01234,1\n002,04321,2\n003,00999,3\n", "id,zip,n\n1,1234,1\n2,4321,7\n3,999,3\n"
	l := newImportLedger(t, codes)
	if _, err := l.importFile(saved, imports.Request{}); !errors.Is(err, normalize.ErrZeros) {
		t.Errorf("without a base: %v", err)
	}
	l.want(codes)

	_, err := l.importWithBase(saved, imports.Request{})
	must.Do(t, err)
	l.want("id,zip,n\n001,01234,1\n002,04321,7\n003,00999,3\n")
}

// editsOf returns the edits that turn a working file with the content stock into file.
func editsOf(t *testing.T, l ledger, file string) *imports.Edits {
	t.Helper()
	e := &imports.Edits{Table: l.table()}
	view := &imports.View{Columns: change.NamesIn(e.Table.Schema)}
	var err error
	e.Copy, err = view.ReadOwn(e.Table, []byte(stock))
	must.Do(t, err)
	must.Do(t, e.Find(view, e.Copy.Reading, []byte(file), false))
	return e
}

func TestAColumnIsRenamedOnlyIfItKeepsItsValues(t *testing.T) {
	t.Parallel()
	l := newImportLedger(t, stock)
	e := editsOf(t, l, "id,part,n\n1,nut,10\n2,bolt,20\n3,nail,30\n")
	if !slices.Equal(e.Renamed, []imports.ColumnRename{{From: "name", To: "part"}}) || len(e.Fresh)+len(e.Changes) > 0 {
		t.Errorf("same values: renamed %v, new %v, changes %v", e.Renamed, e.Fresh, e.Changes)
	}
	e = editsOf(t, l, "id,shelf,n\n1,A,10\n2,B,20\n3,C,30\n")
	if len(e.Renamed) > 0 || !slices.Equal(e.Fresh, []string{"shelf"}) {
		t.Errorf("other values: renamed %v, new %v", e.Renamed, e.Fresh)
	}
}

func TestLosingMostRowsNeedsConfirmation(t *testing.T) {
	t.Parallel()
	l := newImportLedger(t, stock)
	for file, want := range map[string]error{"id,name,n\n1,nut,10\n2,bolt,20\n": nil, "id,name,n\n1,nut,10\n": imports.ErrMostRows} {
		if err := editsOf(t, l, file).CheckNeedsConfirmation(false); !errors.Is(err, want) {
			t.Errorf("%q: %v, want %v", file, err, want)
		}
	}
}
