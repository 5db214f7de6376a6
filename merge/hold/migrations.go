package hold

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/migration"
	"aergo/table/operation"
)

// A migration is a run of tied transactions (object.ExtensionTied), a single definition with notes, or a data
// step, or a script of these (scripts.go). It is in effect whole or not at all. What its author then writes
// to its tables depends on it, since those rows have its columns and units. So does a row that records a
// version, which some tools write in a later transaction.

// splitUnits divides ordered changes into those that belong together: the parts of a large transaction, runs
// of tied ones, and a version with the transactions that it records as earlier. Most units have one change.
func splitUnits(changes []*change) iter.Seq[[]*change] {
	return splitWhere(changes, func(last, c *change) bool {
		return c.Body.IsTied() && c.Index == last.Index+1 || areOne(last, c)
	})
}

// SplitMigrations is splitUnits for a list that leaves out some tied changes, and takes the parts of a large
// transaction singly. gap returns how many are left out directly after a change.
func SplitMigrations(changes []*change, gap func(*change) uint64) iter.Seq[[]*change] {
	return splitWhere(changes, func(last, c *change) bool { return c.Body.IsTied() && c.Index == last.Index+1+gap(last) })
}

// splitWhere returns the units. continues reports whether a change belongs with the last one of its batch.
func splitWhere(changes []*change, continues func(last, c *change) bool) iter.Seq[[]*change] {
	starts := make([]int, 0, len(changes)+1)
	for i, c := range changes {
		if i > 0 && c.Batch == changes[i-1].Batch && continues(changes[i-1], c) {
			continue
		}
		start := i
		for wanted := recordOf(c).Earlier; len(starts) > 0 && (wanted.Ops > 0 || wanted.Records > 0); starts = starts[:len(starts)-1] {
			unit := changes[starts[len(starts)-1]:start]
			own := Measure(unit)
			isWanted := own.Records > 0 && wanted.Records > 0 || own.Ops > 0 && wanted.Ops > 0
			if !isWanted || unit[0].ByMerge || slices.ContainsFunc(unit, (*change).RecordsVersion) {
				break
			}
			wanted.Records, wanted.Ops, start = wanted.Records-own.Records, wanted.Ops-own.Ops, start-len(unit)
		}
		starts = append(starts, start)
	}
	starts = append(starts, len(changes))
	return func(yield func([]*change) bool) {
		for i := 1; i < len(starts); i++ {
			if !yield(changes[starts[i-1]:starts[i]]) {
				return
			}
		}
	}
}

// recordOf returns the record of a change, or the zero one.
func recordOf(c *change) migration.Record {
	if r := migration.ReadRecord(c.Body.Extensions); r != nil {
		return *r
	}
	return migration.Record{}
}

// Measure returns the extent of some changes.
func Measure(changes []*change) (e migration.Extent) {
	for _, c := range changes {
		if _, hasRecord := object.FindExtension(c.Body.Extensions, object.ExtensionStatements); hasRecord {
			e.Records++
			continue
		}
		for i := 0; i < len(c.Ops) && !c.Body.IsTied(); i++ {
			e.AddOp(c.Ops[i].Key)
		}
	}
	return e
}

func isDefinition(op operation.Op) bool { return op.Code == operation.Define }

// setsType reports whether c declares a type of Postgres, whose note would not fit without the rest of c.
func setsType(c *change) bool {
	isType := func(f operation.Arg) bool { return strings.HasPrefix(f.Name, table.NoteField("type.")) }
	return slices.ContainsFunc(c.Ops, func(op operation.Op) bool {
		return isDefinition(op) && len(op.Fields) > 1 && slices.ContainsFunc(op.Fields, isType)
	})
}

// isReplacedMigration asks Policy.IsReplaced about a run of tied changes.
func (r *round) isReplacedMigration(unit []*change) bool {
	c := unit[0]
	if r.IsReplaced == nil || r.Status(c.Tx).Said != cellmerge.GivenUp {
		return false
	}
	isMigration := len(unit) > 1 && !isPart(unit[len(unit)-1]) || c.RecordsVersion() || migration.ReadRecord(c.Body.Extensions) != nil
	return isMigration && r.IsReplaced(r.Outcome, c.Tx)
}

// findUnitLink is findLink for a unit.
func (g *graph) findUnitLink(unit []*change) link {
	l := g.findUpdateLink(unit[0])
	for i := 0; i < len(unit) && l.on == nil; i++ {
		l = g.findLink(unit[i])
	}
	if s := g.scripts[unit[0].Tx]; s != nil && s.first != nil {
		return link{on: s.first, kind: followsMigration, row: l.row}
	}
	return l
}

// addUnit is add for a unit. It returns the first, on which the others depend.
func (g *graph) addUnit(unit []*change, l link) (first *member) {
	record := migration.ReadRecord(unit[0].Body.Extensions)
	hasDataStep := record.HasDataStep() || record == nil && slices.ContainsFunc(unit, (*change).RecordsVersion) ||
		recordOf(unit[len(unit)-1]).Tables != nil
	for _, c := range unit {
		m := g.add(c, l)
		if c == unit[len(unit)-1] { // an earlier part that cancels out must not end the group
			g.tryClose(m)
		}
		first = cmp.Or(first, m)
		l = link{on: first, kind: followsMigration}
		for _, op := range c.Ops {
			if isDefinition(op) || migration.RecordsVersions(op.Table) {
				g.migrations = g.migrations.with(m)
			}
			if hasDataStep && !migration.RecordsVersions(op.Table) || isDefinition(op) && (len(unit) > 1 || setsType(c)) {
				g.definers[op.Table] = g.definers[op.Table].with(m)
			}
		}
	}
	if s := g.scripts[unit[0].Tx]; s != nil {
		s.first = cmp.Or(s.first, first)
	}
	return first
}

// findLostParts returns those of the target's ordered changes that are left out, although another part of
// their migration must stay.
func (r *round) findLostParts(changes []*change) (lost []cellmerge.Tx) {
	stays := func(c *change) bool { return r.stays[c.Tx] }
	var unrecorded *change // a definition that stays, until the row that records its version
	units := splitUnits(changes)
	scripts := r.indexScripts(units)
	for unit := range units {
		isRecord := slices.ContainsFunc(unit, (*change).RecordsVersion)
		switch {
		case scripts[unit[0].Tx].findInWhole(unit, stays) != nil:
			if slices.ContainsFunc(unit, func(c *change) bool { return slices.ContainsFunc(c.Ops, isDefinition) }) {
				unrecorded = unit[0]
			}
		case !isRecord || unrecorded == nil || !r.past.Saw(unit[0].Tx, unrecorded.Tx):
			continue
		}
		if isRecord {
			unrecorded = nil
		}
		for _, c := range unit {
			if !stays(c) && r.isLeftOut(c) {
				lost = append(lost, c.Tx)
			}
		}
	}
	return lost
}

// FindIndivisible returns those of some incoming transactions that must not be applied in part, since they
// belong to a migration.
func FindIndivisible(
	ctx context.Context, l *branch.Ledger, target, source branch.Block, txs map[cellmerge.Tx]bool,
) ([]cellmerge.Tx, error) {
	r, err := Policy{}.compare(ctx, l, target, source)
	if err != nil {
		return nil, err
	}
	incoming := r.incoming(nil)
	versions := slices.DeleteFunc(slices.Clone(incoming), func(c *change) bool { return !c.RecordsVersion() })
	var found []cellmerge.Tx
	units := splitUnits(incoming)
	scripts := r.indexScripts(units)
	for unit := range units {
		at := slices.IndexFunc(unit, func(c *change) bool { return txs[c.Tx] })
		if at < 0 {
			continue
		}
		c := unit[at]
		isRecorded := slices.ContainsFunc(versions, func(v *change) bool { return r.past.Saw(v.Tx, c.Tx) })
		hasOtherParts := slices.ContainsFunc(c.Ops, func(op operation.Op) bool { return op.Table != c.Ops[0].Table })
		hasSteps := len(unit) > 1 && !isPart(unit[len(unit)-1]) || scripts[unit[0].Tx] != nil
		if hasSteps || setsType(c) || slices.ContainsFunc(c.Ops, isDefinition) && (isRecorded || hasOtherParts) {
			found = append(found, c.Tx)
		}
	}
	return found, r.Err()
}
