package cellwise

import (
	"bytes"
	"slices"
	"strings"

	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
	"aergo/table/rowcodec"
)

// Options implements cellmerge.History.
func (p *planner) Options(row string) cellmerge.RowOptions {
	return cellmerge.RowOptions{
		MayHaveRivals: p.mayHaveRivals(row),
		PrefersTheirs: p.Mode == object.ModeTheirs,
		HasLogic:      p.Resolving != nil,
		KeepsJoins:    p.rules.KeepsJoins,
		TracksMoves:   p.rules.ListMoves && key.Kind(row[0]) == key.KindRow,

		KeepsWritesAfterCalls: p.rules.WritesAfterCalls && key.Kind(row[0]) == key.KindRow,
		ReplaysUnseenWrites:   p.rules.KeepsUnseenWrites,
	}
}

// mayHaveRivals reports whether two rows that were created independently under this key count as different
// things. They count as the same thing in aergo's own tables, such as the tables of contracts and views,
// where the key determines the meaning of a row.
func (p *planner) mayHaveRivals(row string) bool {
	if !p.rules.RivalRows {
		return false
	}
	kind, name, _, err := key.Split([]byte(row))
	return err == nil && kind == key.KindRow && !strings.HasPrefix(name, "aergo.") && !strings.HasPrefix(name, "aergo-")
}

// contestReplacedRows finds the rows that the source increments and that the target may have replaced by a
// different row with the same key, and adds them to p.contested. An increment has no precondition that would
// reveal such a replacement. Usually the target has only incremented the row too, so a row is not added if
// its versions in the target and in the merge base differ only in the fields that the source increments.
func (p *planner) contestReplacedRows() {
	if !p.rules.RivalRows || len(p.common) != 1 {
		return
	}
	rows := slices.DeleteFunc(slices.Clone(p.sortedRows), func(row *touchedRow) bool { return row.added == nil })
	if len(rows) == 0 {
		return
	}
	slices.SortFunc(rows, func(a, b *touchedRow) int { return strings.Compare(a.key, b.key) })
	base, ours := p.rowsAt(p.view(p.common[0].ID).state, rows), p.rowsAt(p.ours.state, rows)
	for i := 0; i < len(rows) && p.err == nil; i++ {
		if !bytes.Equal(base[i], ours[i]) && !bytes.Equal(withoutFields(base[i], rows[i].added), withoutFields(ours[i], rows[i].added)) {
			p.contested[rows[i].key] = true
		}
	}
}

// noteAdditions records the fields that op increments.
func (row *touchedRow) noteAdditions(op *operation.Op) {
	for i := 0; i < len(op.Fields) && op.Code == operation.Incr; i++ {
		if !slices.Contains(row.added, op.Fields[i].Name) {
			row.added = append(row.added, op.Fields[i].Name)
		}
	}
}

// withoutFields returns the concatenated names and values of the fields of row that are not in names.
func withoutFields(row []byte, names []string) (rest []byte) {
	for c := rowcodec.CursorOf(row); c.Next(); {
		if !slices.Contains(names, string(c.Name)) {
			rest = append(rest, c.Entry...)
		}
	}
	return rest
}

// chooseRival resolves, with --ours or --theirs, the conflict between different rows that the two sides have
// created under one key. It adds a write of that side's row, and reports whether the rules show the other
// one, as they do if both sides have first deleted an older row.
func (p *planner) chooseRival(row string, merged *cellmerge.RowResult) (showsOther bool) {
	if !p.choosesSide() || !merged.SidesAreRivals() {
		return false
	}
	chosen := merged.Fields
	if p.Mode == object.ModeTheirs {
		chosen = merged.RivalOf(p.theirs.ID)
	}
	p.found.Carried = append(p.found.Carried, execution.Effect{Key: []byte(row), Kind: execution.EffectPut, Row: chosen})
	return !bytes.Equal(chosen, merged.Fields)
}

// chosenSide returns the side that the merge of block id preferred, or zero if it preferred none.
func (h *history) chosenSide(id cellmerge.Block) cellmerge.Block {
	switch b := h.header(id); b.MergeMode {
	case object.ModeOurs:
		return b.Parent
	case object.ModeTheirs:
		return b.Absorbed
	default:
		return cellmerge.Block{}
	}
}
