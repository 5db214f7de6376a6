package simulation

import (
	"fmt"
	"slices"
	"strings"

	"aergo/repo/editions"
)

// layoutFamily returns the operation that changes the order of the rows in the working file.
func layoutFamily() family {
	return family{operations: []operation{
		{"move-rows", 6, (*actor).moveRows},
	}}
}

// moveRows shuffles the rows of the working file, or moves its last row to the middle.
func (a *actor) moveRows() bool {
	file := parseCSV(a.readFile(stockFile))
	rows, n := file.rows, len(file.rows)
	switch {
	case n < 2 || !editions.Of(a.plan.Edition).LongValues:
		return false
	case a.chance(2):
		a.random.Shuffle(n, func(i, j int) { rows[i], rows[j] = rows[j], rows[i] })
	default:
		file.rows = slices.Insert(slices.Clone(rows[:n-1]), (n-1)/2, rows[n-1])
	}

	before := a.readFile(stockFile)
	a.writeFile(stockFile, file.lines()...)
	if !a.change("add "+stockFile, edit{kind: remark, cell: cell{table: stock}}) {
		a.writeFile(stockFile, before...)
		return false
	}
	return true
}

// checkSameFile compares the actor's working file with the owner's, byte for byte.
func (a *actor) checkSameFile(owner *actor) *violation {
	if a.violation != nil || !editions.Of(a.plan.Edition).LongValues { // earlier editions do not share a file's layout
		return nil
	}
	got, want := strings.Join(a.readFile(stockFile), "\n"), strings.Join(owner.readFile(stockFile), "\n")
	if got == want {
		return nil
	}
	probe := fmt.Sprintf("cmp %[1]s/%[3]s %[2]s/%[3]s", a.folder, owner.folder, stockFile)
	return violationf("files", probe, "%s has the file\n%s\nand %s has\n%s", a.name, got, owner.name, want)
}
