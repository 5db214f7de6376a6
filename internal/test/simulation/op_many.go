package simulation

import (
	"fmt"
	"slices"
	"strconv"
)

// meters is a table whose column stamp ends its conflicts by a rule. The model does not follow its numbers,
// so each operation works on new rows, and checks them itself.
const meters = "meters"

// manyRowsFamily lets transactions of several rows meet, and splits them or lets a rule decide.
func manyRowsFamily() family {
	return family{setup: (*actor).createMeters, operations: []operation{
		{"meet-in-ruled-column", 3, (*actor).meetInRuledColumn},
		{"apply-rest", 3, (*actor).applyRest},
	}}
}

func (a *actor) createMeters() {
	a.prepare(`sql "CREATE TABLE meters (id INTEGER PRIMARY KEY, gas INTEGER, water INTEGER, stamp INTEGER)"`)
}

// resolveTable makes one choice for all conflicts in a table, or in one of its columns.
func (a *actor) resolveTable() bool {
	open := pick(a.random, a.view.conflicts...)
	if len(open.rows) == 0 {
		return false
	}
	line := fmt.Sprintf("resolve %s --%s", a.view.table(open.rows[0].table).name, a.oneOf("ours", "theirs"))
	if open.field != "" && a.chance(2) {
		line += " --column " + open.field
	}
	return a.run(line+" --dry-run", func() {}) && a.run(line, a.decide(everywhere))
}

// changeMeters commits one statement, and so one transaction.
func (a *actor) changeMeters(format string, args ...any) bool {
	return a.run(a.sqlLine(format, args...), a.stage(edit{kind: remark, cell: cell{table: meters}})) && a.commit()
}

// shareMeters adds two rows, and brings them to a colleague. It returns the first key.
func (a *actor) shareMeters() (other *actor, first int, ok bool) {
	other, first = a.colleague(), 2*a.nextSerial()
	ok = other != nil && a.changeMeters("INSERT INTO meters VALUES (%d, 0, 0, 0), (%d, 0, 0, 0)", first, first+1) && a.sync() && other.sync()
	return other, first, ok && other.view.exists(meter(first+1, ""))
}

func meter(key int, column string) cell { return cell{meters, strconv.Itoa(key), column} }

func (a *actor) meetInRuledColumn() bool {
	if !a.run("schema meters --on-conflict stamp=max", a.stage(edit{kind: remark, cell: cell{table: meters}})) {
		return false
	}
	other, first, ok := a.shareMeters()
	last, ours, theirs := first+a.random.IntN(2), 1+a.random.IntN(3), 1+a.random.IntN(3)
	const update = "UPDATE meters SET %s = 1, stamp = %d WHERE id BETWEEN %d AND %d"
	if !ok || !other.changeMeters(update, "gas", theirs, first, last) || !other.sync() ||
		!a.changeMeters(update, "water", ours, first, first+1) || !pick(a.random, a.pull, a.sync)() {
		return false
	}

	haveMet := a.view.number(meter(first, "gas")) == 1 && a.view.number(meter(first, "water")) == 1
	if got := a.view.number(meter(first, "stamp")); haveMet && got != int64(max(ours, theirs)) {
		a.report(violationf("value lost", "", "%s: meter %d has the stamp %d, which is not the greater of %d and %d", a.name, first, got, ours, theirs))
	}
	return true
}

func (a *actor) applyRest() bool {
	other, first, ok := a.shareMeters()
	if !ok || !other.changeMeters("UPDATE meters SET gas = 45 WHERE id BETWEEN %d AND %d", first, first+1) || !other.sync() ||
		!a.changeMeters("DELETE FROM meters WHERE id = %d", first) || !a.pull() {
		return false
	}
	isOnFirst := func(c conflict) bool { return slices.Contains(c.rows, meter(first, "")) }
	isOfMeters := func(e *edit) bool { return e.table == meters }
	line := fmt.Sprintf("resolve meters %d --apply-rest", first)
	if !slices.ContainsFunc(a.view.conflicts, isOnFirst) || !a.run(line, a.decide(isOfMeters)) {
		return false
	}

	if a.view.exists(meter(first, "")) || a.view.number(meter(first+1, "gas")) != 45 {
		a.report(violationf("value lost", "", "%s has applied the rest, and lacks the deletion of meter %d or the update of the next", a.name, first))
	}
	return true
}
