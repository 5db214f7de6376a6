package cellwise

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"

	"aergo/branch"
	"aergo/repo/editions"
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

// mayHaveRivals reports whether two new rows under this key are different things. In aergo's own tables, such
// as those of contracts and views, the key says what a row is.
func (p *planner) mayHaveRivals(row string) bool {
	if !p.rules.RivalRows {
		return false
	}
	kind, name, _, err := key.Split([]byte(row))
	return err == nil && kind == key.KindRow && !strings.HasPrefix(name, "aergo.") && !strings.HasPrefix(name, "aergo-")
}

// contestReplacedRows marks the rows that the source adds to, if the target may have given them up for a
// rival. An addition has no precondition that would reveal that. The target's usual change is an addition of
// its own, so rows that differ from the base only in the fields that the source adds to stay plain.
func (p *planner) contestReplacedRows() {
	if !p.rules.RivalRows || len(p.common) != 1 {
		return
	}
	rows := slices.DeleteFunc(slices.Clone(p.sortedRows), func(row *touchedRow) bool { return row.added == nil })
	if len(rows) == 0 {
		return
	}
	slices.SortFunc(rows, func(a, b *touchedRow) int { return strings.Compare(a.key, b.key) })
	base, ours := p.rowsAt(p.view(p.common[0].ID), rows), p.rowsAt(p.ours, rows)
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

// withoutFields returns the concatenated names and values of a row's other fields.
func withoutFields(row []byte, names []string) (rest []byte) {
	for c := rowcodec.CursorOf(row); c.Next(); {
		if !slices.Contains(names, string(c.Name)) {
			rest = append(rest, c.Entry...)
		}
	}
	return rest
}

// chooseRival adds the choice of the shown row if the merge prefers a side, and the sides show rivals.
func (p *planner) chooseRival(row string, merged *cellmerge.RowResult) {
	if p.choosesSide() && merged.SidesAreRivals() {
		p.found.Carried = append(p.found.Carried, execution.Effect{Key: []byte(row), Kind: execution.EffectPut, Row: merged.Fields})
	}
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

// KeepsShownRivals reports whether a merge of source into its ancestor target would show the same row as the
// source, for each key that has rivals there. If not, the target must not be fast-forwarded.
func KeepsShownRivals(ctx context.Context, l *branch.Ledger, target, source branch.Block) (bool, error) {
	rules := editions.Of(l.Edition)
	if !rules.RivalRows {
		return true, nil
	}
	p, err := newPlanner(ctx, l, rules, branch.Sides{Target: target, Source: source, Nodes: l.Objects, Directory: l.Directory})
	if err != nil {
		return false, err
	}
	p.contestDifferingRecords()
	maps.DeleteFunc(p.contested, func(row string, _ bool) bool { return !p.Open(source.ID, row)[cellmerge.Existence].HasRivals() })
	if len(p.contested) == 0 {
		return p.err == nil, p.err
	}

	p.findDecided()
	p.resetMerge()
	for row := range p.contested {
		if merged := p.merge.Row(row); merged.Theirs.HasRivals() && !bytes.Equal(merged.Shown(), merged.Theirs.Shown()) {
			return false, p.err
		}
	}
	return p.err == nil, p.err
}
