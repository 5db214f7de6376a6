package simulation

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
)

// depot is a table whose column sold is not marked as a counter, so that a put sets the number.
const depot = "depot"

var firstOfDepot = cell{depot, "ink", sold}

// counterFamily lets settings of a number and additions to it clash.
func counterFamily() family {
	return family{weight: 5, setup: (*actor).createDepot, operations: []operation{
		{"set-counter", 1, func(a *actor) bool { return a.stageSetting(a.pickCounter(depot)) && a.commit() }},
		{"clash-of-counters", 4, (*actor).collideCounters},
		{"revert-offset-number", 3, func(a *actor) bool { return a.collideBy((*actor).collideWithRevert, a.offsetNumber()) }},
		{"revert-sale-twice", 2, func(a *actor) bool {
			return a.collideBy((*actor).collideWithColleaguesRevert, clash{a.newAdder(), a.newAdder()})
		}},
	}}
}

func (a *actor) createDepot() {
	a.prepare(`sql "CREATE TABLE depot (id TEXT PRIMARY KEY, sold INTEGER); INSERT INTO depot VALUES ('ink', 0), ('pen', 0)"`)
}

func (a *actor) pickCounter(table string) cell {
	return cell{table, a.pickKey(a.view.table(table)), sold}
}

// number returns the number in a cell, or 0.
func (v *view) number(c cell) int64 {
	n, _ := strconv.ParseInt(v.table(c.table).rows[c.row][c.column], 10, 64)
	return n
}

// newAdder returns a change that adds to the first row of the table depot.
func (a *actor) newAdder() func(*actor) bool {
	amount := a.newSale()
	return func(a *actor) bool { return a.stageAddition(firstOfDepot, amount) }
}

func setFirst(a *actor) bool { return a.stageSetting(firstOfDepot) }

func (a *actor) collideCounters() bool {
	return a.collide(pick(a.random,
		clash{a.newAdder(), a.newAdder()}, clash{setFirst, a.newAdder()}, clash{a.newAdder(), setFirst}, clash{setFirst, setFirst},
		a.offsetNumber(),
	))
}

// offsetNumber returns a change of a number, and an addition that gives it its old value by coincidence. The
// first usually changes a second row too, since only then can a revert be less than whole.
func (a *actor) offsetNumber() clash {
	old, change := a.view.number(firstOfDepot), pick(a.random, setFirst, a.newAdder())
	return clash{
		func(a *actor) bool { return change(a) && (a.chance(4) || a.stageAdditionBeside(firstOfDepot)) },
		func(a *actor) bool {
			now := a.view.number(firstOfDepot)
			return now != old && a.stageAddition(firstOfDepot, old-now)
		},
	}
}

// stageSetting sets a counter to a number that is far from all that it has had.
func (a *actor) stageSetting(c cell) bool {
	e := edit{kind: setting, cell: c, amount: int64(a.nextSerial()) * 100_000}
	return a.run(fmt.Sprintf("put %s %s %s=%d", c.table, c.row, sold, e.amount), a.stage(e))
}

func (a *actor) stageAddition(c cell, amount int64) bool {
	line := fmt.Sprintf("incr %s %s %s=%d", a.view.table(c.table).name, c.row, sold, amount)
	e := edit{kind: addition, cell: c, amount: amount, dependent: c.table == members}
	return c.row != "" && a.view.exists(c) && a.run(line, a.stage(e))
}

// stageAdditionBeside adds to the counter of another row than that of c.
func (a *actor) stageAdditionBeside(c cell) bool {
	others := slices.DeleteFunc(a.view.table(c.table).keys(), func(key string) bool { return key == c.row })
	return a.stageAddition(cell{c.table, a.oneOf(others...), sold}, a.newSale())
}

// newSale returns the amount of an addition. Few amounts are in use, so that equal numbers arise by chance.
func (a *actor) newSale() int64 { return pick[int64](a.random, 1, 5, 5, 5, -5, 37) }

// checkCounters checks that each counter has a number that somebody set, and that nobody has knowingly
// replaced, and on top of it each addition once that this person had not seen.
func checkCounters(a audit) *violation {
	for _, name := range slices.Sorted(maps.Keys(a.tables)) {
		for _, key := range a.tables[name].keys() {
			counter, text := cell{name, key, sold}, a.tables[name].rows[key][sold]
			if text == "" && !a.edits.any(func(e *edit) bool { return e.cell == counter }) {
				continue
			}
			got, err := strconv.ParseInt(text, 10, 64)
			want := a.possibleCounts(counter)
			if err != nil || !slices.Contains(want, got) {
				return violationf("count", a.cellProbe(counter, want[0]), "%s/%s has sold %q, and its edits come to one of %v", name, key, text, want)
			}
			if due := a.dueSettings(counter); len(due) > 1 && !a.isOpen(counter) {
				return violationf("value lost", "", "%v are not in conflict", due)
			}
		}
	}
	return nil
}

func (a audit) dueSettings(counter cell) branchEdits {
	return a.edits.filter(func(e *edit) bool { return e.kind == setting && e.cell == counter && a.edits.fateOf(e) == due })
}

// possibleCounts returns the numbers that a counter may show.
func (a audit) possibleCounts(counter cell) (counts []int64) {
	isUncertain := a.edits.wasMadeTwice(counter.wholeRow())
	starts := a.edits.filter(func(e *edit) bool { return e.kind == setting && e.cell == counter && a.edits.fateOf(e) != void })
	if len(a.dueSettings(counter)) == 0 || isUncertain || a.isOpen(counter) {
		starts = append(starts, &edit{}) // the row began with 0
	}

	for _, start := range starts {
		sums, seen := []int64{start.amount}, branchEdits(a.model.list(start.seen))
		for _, e := range a.edits.filter(func(e *edit) bool { return e.kind == addition && e.cell == counter }) {
			now, then := a.edits.fateOf(e), void
			if start.seen.has(e) {
				then = seen.fateOf(e)
			}
			if isUncertain || a.waiting[max(e.amount, -e.amount)] {
				now = optional
			}
			sums = addTimes(addTimes(sums, e.amount, now), -e.amount, then)
		}
		counts = append(counts, sums...)
	}
	return counts
}

// addTimes returns the sums that result if an amount with the given fate is added to one of sums.
func addTimes(sums []int64, amount int64, f fate) (results []int64) {
	for _, sum := range sums {
		if f != due {
			results = append(results, sum)
		}
		if f != void {
			results = append(results, sum+amount)
		}
	}
	slices.Sort(results)
	return slices.Compact(results)
}
