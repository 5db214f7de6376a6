package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/cmd/aergo/ui"
	"aergo/format/zipedit"
	"aergo/internal/test/must"
	"aergo/internal/test/office"
)

func TestTheTerminalAsksWhatToShare(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"add f.xlsx", "commit -a -m Pay", "sync"} {
		for _, answer := range []string{"s", "w", ""} {
			d := newRunner(t)
			d.must("init", "a")
			path := filepath.Join(d.folder, "a", "f.xlsx")
			must.Do(t, office.Edit(path, "Prices set A1 id|price 1|4"))
			d.must("-C", "a", "add", "f.xlsx")
			d.must("-C", "a", "commit", "-m", "Prices")
			must.Do(t, office.Edit(path, "Prices set B2 5", "Pay set A1 Qx7zora", "Pay hide"))

			d.streams = ui.Streams{In: strings.NewReader(answer + "\n"), InIsTerminal: true, ErrIsTerminal: true, Width: 200}
			code := d.run(t.Context(), strings.Fields("-C a "+command)...)
			if !strings.Contains(d.err.String(), "w: the whole workbook") || (code == 0) != (answer != "") {
				t.Fatalf("%s, answer %q: exit code %d: %s", command, answer, code, d.err.String())
			}
			d.streams = ui.Streams{}
			d.run(t.Context(), "-C", "a", "commit", "-m", "Rest")
			d.must("clone", "a", "b")
			text, err := office.Print(filepath.Join(d.folder, "b", "f.xlsx"))
			must.Do(t, err)
			if strings.Contains(text, "Qx7zora") != (answer == "w") || strings.Contains(text, "1|5") != (answer != "") {
				t.Errorf("%s, answer %q: a clone has %s", command, answer, text)
			}
		}
	}
}

// TestOnlyTheChosenSheetOfAnODSFileIsShared uses a file that LibreOffice has saved.
func TestOnlyTheChosenSheetOfAnODSFileIsShared(t *testing.T) {
	t.Parallel()
	d := newRunner(t)
	hasSecret := func(name string) bool {
		data, err := os.ReadFile(filepath.Join(d.folder, name))
		must.Do(t, err)
		data, err = zipedit.Inflate(data)
		must.Do(t, err)
		return strings.Contains(string(data), "Qx7")
	}
	refuses := func(want string, args ...string) {
		t.Helper()
		if code := d.run(t.Context(), args...); code != 1 || !strings.Contains(d.err.String(), want) {
			t.Fatalf("%v: exit code %d: %s", args, code, d.err.String())
		}
	}
	d.must("init", "a")
	data, err := os.ReadFile("../../testdata/office/hidden.ods")
	must.Do(t, err)
	must.Do(t, os.WriteFile(filepath.Join(d.folder, "a", "f.ods"), data, 0o644))

	refuses(`the hidden row 3 of "Costs", the hidden column C of "Costs", the hidden sheet "Pay", the sheet "Costs"`,
		"-C", "a", "add", "f.ods", "--sheet", "Prices")
	d.must("-C", "a", "add", "f.ods", "--sheet", "Prices", "--share", "sheets")
	refuses(`hidden values: the hidden row 3 of "Costs", the hidden column C of "Costs"`, "-C", "a", "add", "f.ods", "--sheet", "Costs")
	refuses(`the hidden row 3 of "Costs"`, "-C", "a", "import", "f.ods", "--sheet", "Costs", "--table", "costs")
	d.must("-C", "a", "commit", "-m", "Prices")
	d.must("clone", "a", "b")
	d.must("-C", "b", "put", "f", "1", "price=77")
	d.must("-C", "b", "commit", "-m", "Dearer")
	d.must("-C", "a", "pull", "../b")
	d.must("-C", "a", "import", "f.ods", "--sheet", "Prices", "--table", "again")
	if got := d.must("-C", "a", "export", "again"); !strings.Contains(got, "1,77") || !hasSecret("a/f.ods") || hasSecret("b/f.ods") {
		t.Errorf("the file has %s, the secret: %v; the clone's has the secret: %v", got, hasSecret("a/f.ods"), hasSecret("b/f.ods"))
	}
}
