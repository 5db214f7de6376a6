package simulation

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"aergo/format/formula"
	"aergo/internal/test/office"
)

// The file plan.xlsx is a workbook with a table, and with a sheet of notes whose last row begins with
// totalLabel.
// The file rates.xlsx has only a table, until somebody hides a sheet in their copy.
const (
	ratesFile  = "rates.xlsx"
	planFile   = "plan.xlsx"
	totalLabel = "total"
)

// workbookFamily returns the group of operations that edit a worksheet which holds no table.
func workbookFamily() family {
	return family{setup: (*actor).createPlan, operations: []operation{
		{"edit-other-sheet", 2, (*actor).editOtherSheet},
		{"hide-sheet", 1, (*actor).hideSheet},
	}}
}

func (a *actor) createPlan() {
	a.editWorkbook("Plan set A1 id|goal north|more", "Notes set A1 title "+totalLabel)
	a.prepare("add " + planFile + " --sheet Plan --share workbook")
	a.editBook(ratesFile, "Rates set A1 id|rate north|low")
	a.prepare("add " + ratesFile)
}

func (a *actor) editWorkbook(commands ...string) { a.editBook(planFile, commands...) }

// editBook edits a workbook as a spreadsheet program would. The shell script that reproduces the
// history cannot edit a workbook, so it writes a copy of the saved file instead.
func (a *actor) editBook(name string, commands ...string) {
	if a.violation != nil {
		return
	}
	a.check(office.Edit(a.path(a.folder, name), commands...))
	data, err := os.ReadFile(a.path(a.folder, name))
	a.check(err)
	a.script.add(fmt.Sprintf("# in %s/%s: %s", a.folder, name, strings.Join(commands, "; ")))
	a.script.addBinaryFile(a.folder+"/"+name, data)
}

// readNotes returns the rows of the sheet Notes, followed by its column widths.
func (a *actor) readNotes() []string {
	text, err := office.Print(a.path(a.folder, planFile))
	a.check(err)
	_, notes, _ := strings.Cut(strings.TrimSpace(text), "Notes: ")
	return strings.Split(notes, " ")
}

func isTotalRow(row string) bool { return strings.HasPrefix(row, totalLabel) }

// editOtherSheet inserts a row above the total, while a colleague writes beside the total and widens that
// column. The column is new each time, so nothing conflicts, and both people must end up with both edits in
// the right rows.
func (a *actor) editOtherSheet() bool {
	other, column := a.colleague(), 2+a.nextSerial()
	if other == nil || column > 250 || !a.sync() || !other.sync() {
		return false
	}
	inserted, written, name := a.newWord("row"), a.newWord("cell"), formula.ColumnName(column)
	change := edit{kind: remark, cell: cell{table: "aergo-files"}}

	a.editWorkbook("Notes insert-row 2", "Notes set A2 "+inserted)
	a.must("add "+planFile, a.stage(change))
	row := slices.IndexFunc(other.readNotes(), isTotalRow) + 1
	other.editWorkbook(fmt.Sprintf("Notes set %s%d %s", name, row, written), "Notes width "+name+" 33")
	other.must("add "+planFile, other.stage(change))
	if !a.sync() || !other.sync() || !a.sync() {
		return false
	}

	for _, person := range []*actor{a, other} {
		notes := person.readNotes()
		total := strings.Split(notes[max(slices.IndexFunc(notes, isTotalRow), 0)], "|")
		if slices.Index(total, written) != column-1 || !slices.Contains(notes, inserted) || !slices.Contains(notes, name+"=33") {
			a.report(violationf("files", "false", "%s: %s lacks %s, %s or the width of %s: %q",
				person.name, planFile, inserted, written, name, notes))
		}
	}
	return true
}

// hideSheet hides a secret beside a table, and shares only the table. From then on the secret counts as
// erased: no repository may have it.
func (a *actor) hideSheet() bool {
	if _, err := os.Stat(a.path(a.folder, ratesFile)); err != nil || !a.sync() {
		return false
	}
	secret, sheet := a.newWord("secret")+"@example.org", a.newWord("Pay")
	a.secrets = append(a.secrets, secret)
	a.editBook(ratesFile, sheet+" set A1 "+secret, sheet+" hide")
	if a.chance(2) && !a.run("add "+ratesFile) && a.last.problem.Code != "unchosen" && !a.last.hasCrashed {
		a.reportFailure("refusal", "add "+ratesFile)
	}
	a.must("add " + ratesFile + " --share sheets")
	a.editBook(ratesFile, "Rates insert-row 2", "Rates set A2 "+a.newWord("place")+"|high")
	a.must("add "+ratesFile, a.stage(edit{kind: remark, cell: cell{table: "rates"}}))
	a.sync()

	a.report(a.checkSecretsGone(a.site))
	a.report(a.checkSecretsGone(a.hub))
	text, err := office.Print(a.path(a.folder, ratesFile))
	a.check(err)
	if !strings.Contains(text, secret) {
		a.report(violationf("files", "false", "%s: %s has lost its hidden sheet %s", a.name, ratesFile, sheet))
	}
	return true
}
