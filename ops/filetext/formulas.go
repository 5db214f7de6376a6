package filetext

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/format"
	"aergo/format/form"
	"aergo/format/workbook"
	"aergo/ops/plumbing"
)

// The rows and the details of a workbook merge by the ledger's rules. But only the versions that its sides
// have saved show which rows each formula is meant to read; see [workbook.Merge].

// ErrNoBase means that the formulas of a merged workbook cannot be checked.
var ErrNoBase = errors.New("it was merged, and this clone lacks the version from which both sides started")

// MergeFormulas checks the formulas of a merged workbook against its sides. It returns the corrected
// workbook, which is nil if none was needed, and the formulas in conflict. It calls build for the workbook
// only if there is something to check. merged has its bytes, or is nil if only the conflicts matter.
func (b *Book) MergeFormulas(ctx context.Context, merged []byte, build func() (*Draft, error)) (*Draft, []workbook.Address, error) {
	sides, err := b.readMerge(ctx, merged)
	if err != nil {
		return nil, nil, err
	}
	if sides.Base == nil {
		return nil, nil, nil
	}
	d, err := build()
	if err != nil {
		return nil, nil, err
	}
	if sides.Edited, err = b.locateEditsSince(ctx, d.Outline, b.choice.baseRevision); err != nil {
		return nil, nil, err
	}
	view := View{Outline: d.Outline}
	sides.Keys = map[string][]string{}
	for _, part := range d.Parts {
		sheet, err := part.File.FollowSheet(d.Data())
		if err != nil {
			return nil, nil, err
		}
		sides.Keys[sheet] = format.KeyNames(part.File.Rows.Columns())
		view.Tables = append(view.Tables, TableView{Table: part.Shown.Name, View: *part.View})
	}

	done, err := b.File.kind().MergeFormulas(d.Data(), sides)
	if err != nil {
		return nil, nil, err
	}
	if bytes.Equal(done.Data, d.Data()) {
		return nil, done.Conflicts, nil
	}
	for _, part := range d.Parts {
		if done.Data, err = part.markUncalculated(done.Data); err != nil {
			return nil, nil, err
		}
	}
	d, err = PatchRows(ctx, b, b.File.Name, view, done.Data) // a cell that has lost its formula gets the table's value
	return d, done.Conflicts, err
}

// markUncalculated returns data, the part's file with other formulas, with its table's columns without
// results marked as empty. They could not be read once a cell of theirs has lost its formula.
func (p Part) markUncalculated(data []byte) ([]byte, error) {
	names, err := p.File.Uncalculated()
	if err != nil {
		return nil, err
	}
	var fields []format.FieldChange
	for _, name := range slices.Sorted(slices.Values(names)) {
		if p.Columns.Reversed()[name] != "" {
			fields = append(fields, format.FieldChange{Name: name})
		}
	}
	if fields == nil {
		return data, nil
	}

	var changes []format.Change
	for tuple := range p.File.Rows.Keys {
		changes = append(changes, format.Change{Tuple: bytes.Clone(tuple), Fields: fields})
	}
	p.File.Data = data
	data, _, err = p.File.Edit(changes, nil)
	return data, err
}

// readMerge returns the sides, oldest first, and their base. It leaves out the base if there is nothing to
// check. merged is as for MergeFormulas.
func (b *Book) readMerge(ctx context.Context, merged []byte) (m workbook.Merge, _ error) {
	choice, err := b.ChooseSide(ctx)
	if err := cmp.Or(err, choice.failure); err != nil {
		return m, err
	}
	for _, side := range slices.Backward(choice.sides) {
		earlier, _ := ReadVersions(ctx, b, b.File.Name, side.Revision()) // the base is missing then
		m.Sides = append(m.Sides, workbook.Side{Data: side.data, IsPatched: slices.ContainsFunc(earlier, b.has)})
	}
	hasFormulas := slices.ContainsFunc(m.Sides, func(side workbook.Side) bool { return b.File.kind().HasFormulas(side.Data) })
	if !hasFormulas && (choice.isLarge || choice.base == nil) {
		return m, ctx.Err()
	}
	if choice.base == nil {
		return m, cmp.Or(ctx.Err(), ErrNoBase)
	}

	m.Base, m.Keys = choice.base.data, choice.keys
	if b.File.kind().IsSettled(merged, m) {
		m.Base = nil
	}
	return m, nil
}

func (b *Book) has(v Version) bool { return slices.ContainsFunc(b.Versions, v.Is) }

// findBase returns the newest version from which all sides descend, and a commit that has it. It replaces the
// newest version by those before it until one is left. An upload may descend from an older version than its
// revision had, and says so.
func (b *Book) findBase(ctx context.Context) (base Version, rev string, err error) {
	open, newest := slices.Clone(b.Versions), b.Versions[0].Clock
	for len(open) > 1 || b.has(open[0]) || open[0].Clock > newest {
		if view, err := open[0].ReadView(ctx); err == nil && view.Follows > 0 { // an erased version has no view
			newest = min(newest, view.Follows)
		}
		rev = open[0].Revision()
		earlier, err := ReadVersions(ctx, b, b.File.Name, rev)
		if err != nil || len(earlier) == 0 || earlier[0].Clock >= open[0].Clock {
			return base, "", ErrNoBase
		}
		open = append(open[1:], earlier...)
		slices.SortFunc(open, NewestFirst)
		open = slices.CompactFunc(open, Version.Is)
	}
	if open[0].IsEmpty() {
		return base, "", ErrNoBase
	}
	return open[0], rev, nil
}

// readFormAt returns the file's row of the tracked files at rev, if it has one, and the details in it.
func (b *Book) readFormAt(ctx context.Context, rev string) ([]byte, form.Details, error) {
	then, err := b.File.At(ctx, b, rev)
	if err != nil {
		return nil, nil, plumbing.Ignore(err, ErrNoText)
	}
	details, err := b.readDetails(ctx, then)
	return then.Row, details, err
}

// locateEditsSince returns where a workbook with the outline o has details that differ from those at rev.
func (b *Book) locateEditsSince(ctx context.Context, o workbook.Outline, rev string) (all []workbook.Address, _ error) {
	_, then, err := b.readFormAt(ctx, rev)
	if err != nil {
		return nil, err
	}
	now, err := b.readDetails(ctx, b.File)
	if err != nil {
		return nil, err
	}
	newer, gone := form.CompareDetails(then, now)
	for _, a := range slices.Concat(newer.Addresses(), gone.Addresses()) {
		if at, ok := o.Locate(a); ok {
			all = append(all, at)
		}
	}
	return all, nil
}
