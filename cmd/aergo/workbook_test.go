package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

// TestWorkbookKeepsItsFormulas uses a workbook that testdata/office/calc.py has created in LibreOffice.
func TestWorkbookKeepsItsFormulas(t *testing.T) {
	t.Parallel()
	d := newRunner(t)
	says := func(want string, args ...string) {
		t.Helper()
		if got := d.must(args...) + d.err.String(); !strings.Contains(got, want) {
			t.Errorf("aergo %s says\n%s\nwant %s", strings.Join(args, " "), got, want)
		}
	}
	data, err := os.ReadFile("../../testdata/office/stock.xlsx")
	must.Do(t, err)
	for _, name := range []string{"stock.xlsx", "copy.xlsx"} {
		must.Do(t, os.WriteFile(filepath.Join(d.folder, name), data, 0o644))
	}

	d.must("init")
	says("new table stock with 3 rows", "add", "stock.xlsx", "--share", "workbook")
	d.must("commit", "-m", "Stock")
	says("2,pear,6,2.5,2023-03-16,15\n", "export", "stock")

	const kept = `total: F5 keeps its formula, whose result is "15", but the table has "99"`
	d.must("put", "stock", "2", "total=99")
	says(kept, "commit", "-m", "Another total")
	if code := d.run(t.Context(), "export", "stock", "-o", "copy.xlsx"); code != 2 || !strings.Contains(d.err.String(), kept) {
		t.Errorf("an export that loses a value exits with %d: %s", code, d.err.String())
	}
	says(kept, "export", "stock", "-o", "copy.xlsx", "--lossy")

	d.must("put", "stock", "3", "count=8")
	d.must("put", "stock", "4", "name=fig", "since=2024-02-29")
	d.must("del", "stock", "1")
	says("wrote 3 changed rows", "commit", "-m", "Figs for apples")
	if status := d.must("status"); strings.Contains(status, "Edited") {
		t.Errorf("results that aergo has taken out count as edits:\n%s", status)
	}
	d.must("import", "stock.xlsx", "--table", "read", "--key", "id")
	says("3,plum,8,3.5,2023-03-17,24.5\n4,fig,,,2024-02-29,\n", "export", "read")
}
