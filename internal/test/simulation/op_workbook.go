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
const (
	planFile   = "plan.xlsx"
	totalLabel = "total"
)

// workbookFamily returns the group of operations that edit a worksheet which holds no table.
func workbookFamily() family {
	return family{setup: (*actor).createPlan, operations: []operation{
		{"edit-other-sheet", 2, (*actor).editOtherSheet},
	}}
}

func (a *actor) createPlan() {
	a.editWorkbook("Plan set A1 id|goal north|more", "Notes set A1 title "+totalLabel)
	a.prepare("add " + planFile + " --sheet Plan --share workbook")
}

// editWorkbook edits the workbook as a spreadsheet program would. The shell script that reproduces the
// history cannot edit a workbook, so it writes a copy of the saved file instead.
func (a *actor) editWorkbook(commands ...string) {
	if a.violation != nil {
		return
	}
	a.check(office.Edit(a.path(a.folder, planFile), commands...))
	data, err := os.ReadFile(a.path(a.folder, planFile))
	a.check(err)
	a.script.add(fmt.Sprintf("# in %s/%s: %s", a.folder, planFile, strings.Join(commands, "; ")))
	a.script.addBinaryFile(a.folder+"/"+planFile, data)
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
