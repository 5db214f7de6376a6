package hold

import (
	"iter"
	"slices"

	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/migration"
)

// A script is a migration without BEGIN, whose statements are units of their own, its parts:
//
//	ALTER TABLE items ADD dollars numeric
//	UPDATE items SET dollars = cents / 100.0
//	ALTER TABLE items DROP cents
//
// The UPDATE has a record which says that it continues earlier ones. The script then has all units with a
// record in that commit, and on a daemon those of the commits in a row. A version ends it. If one part is
// left out, all are, so that the script can run on the target. Ordinary changes between them are no parts.
type script struct {
	parts [][]*change
	first *member // nil until a graph has one of the parts
}

// A Part is a unit of a script, with its place among all units.
type Part struct {
	Index   int
	Changes []*change
}

// FindScripts returns the parts of each script among ordered units.
func FindScripts(past cellmerge.History, units iter.Seq[[]*change]) (scripts [][]Part) {
	continues := func(p Part) bool { return recordOf(p.Changes[0]).Continues }
	hasAny := false
	for unit := range units {
		hasAny = hasAny || continues(Part{Changes: unit})
	}
	if !hasAny {
		return nil
	}
	counts := map[object.Hash]int{} // of units, by batch
	for unit := range units {
		counts[unit[0].Batch]++
	}

	var open []Part
	end := func() {
		if len(open) > 1 && slices.ContainsFunc(open, continues) {
			scripts = append(scripts, open)
		}
		open = nil
	}
	index := 0
	for unit := range units {
		c := unit[0]
		_, isRevert := c.Body.Revert()
		isEnd := isRevert || slices.ContainsFunc(unit, (*change).RecordsVersion)
		isStep := !isEnd && migration.ReadRecord(c.Body.Extensions) != nil
		if open != nil {
			last := open[len(open)-1].Changes[0]
			isNextCommit := isStep && counts[c.Batch] == 1 && counts[last.Batch] == 1
			switch {
			case c.Batch != last.Batch && !past.Saw(c.Tx, last.Tx): // it comes from another line of work
				if isStep {
					end()
				}
			case isEnd, c.Batch != last.Batch && !isNextCommit:
				end()
			}
		}
		if isStep {
			open = append(open, Part{index, unit})
		}
		index++
	}
	end()
	return scripts
}

// indexScripts returns the scripts by the first transaction of each part. It leaves out the parts that the
// other side has run itself.
func (r *round) indexScripts(units iter.Seq[[]*change]) map[cellmerge.Tx]*script {
	byPart := map[cellmerge.Tx]*script{}
	for _, parts := range FindScripts(r.past, units) {
		s := &script{}
		for _, p := range parts {
			if !r.isReplacedMigration(p.Changes) {
				s.parts, byPart[p.Changes[0].Tx] = append(s.parts, p.Changes), s
			}
		}
	}
	return byPart
}

// findInWhole returns a change that is accepts, from a unit or else from its script, which may be nil.
func (s *script) findInWhole(unit []*change, is func(*change) bool) *change {
	units := [][]*change{unit}
	if s != nil {
		units = append(units, s.parts...)
	}
	for _, changes := range units {
		if at := slices.IndexFunc(changes, is); at >= 0 {
			return changes[at]
		}
	}
	return nil
}

// split is splitUnits for the changes that a graph is about to take.
func (g *graph) split(changes []*change) iter.Seq[[]*change] {
	units := splitUnits(changes)
	g.scripts = g.indexScripts(units)
	return units
}
