package cellwise

import (
	"slices"

	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// IsRuled reports whether a side's schema says how the conflicts of a cell end. Whoever merges then writes
// that value, so the cell is no reason to hold anything.
func (o *Outcome) IsRuled(row, field string) bool {
	kind, name, _, err := key.Split([]byte(row))
	return err == nil && kind == key.KindRow && o.HasColumnRule(name, field)
}

// HasColumnRule is like IsRuled, for a column.
func (o *Outcome) HasColumnRule(tableID, field string) bool { return o.p.hasColumnRule(tableID, field) }

func (p *planner) hasColumnRule(tableID, field string) bool {
	note := table.NoteField(table.ConflictRuleNote(field))
	_, isOurs := rowcodec.Lookup(p.schemaRow(p.ours, tableID), note)
	_, isTheirs := rowcodec.Lookup(p.schemaRow(p.theirs, tableID), note)
	return p.rules.Holds && (isOurs || isTheirs)
}

// TimeOfValue returns when a person committed a value of an open cell, or 0 if both sides had seen that. An
// earlier merge that has chosen the value does not make it newer.
func (o *Outcome) TimeOfValue(row, field string, a cellmerge.Alternative) (millis uint64) {
	p := o.p
	if a.By != (cellmerge.Tx{}) {
		if batch := p.batch(a.By.Batch); !batch.ByMerge() {
			return batch.TimeMillis
		}
	}
	if !p.contested[row] {
		return 0
	}
	for _, op := range slices.Concat(p.Only(p.ours.ID, p.theirs.ID, row), p.Only(p.theirs.ID, p.ours.ID, row)) {
		if batch := p.batch(op.Batch); op.Field == field && op.Kind == cellmerge.Write && value.Equal(op.Value, a.Value) && !batch.ByMerge() {
			millis = max(millis, batch.TimeMillis)
		}
	}
	return millis
}
