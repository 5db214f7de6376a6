package merging

import (
	"bytes"
	"context"
	"slices"

	"aergo/format/form"
	"aergo/format/formats"
	"aergo/ops/filetext"
	"aergo/ops/plumbing"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// Reading a file costs as much as it is long. These quick tests say when that is needed: the ledger's merge
// has met something that the file may see differently.

// mayDiffer is a quick test whether the file may merge a row differently than the ledger. A line of a CSV
// file is a whole row, so there only a row that has moved can merge better by its line.
func (f *fileMerge) mayDiffer(row string, isContested bool) bool {
	past, target, source := f.sides.History(), f.sides.Target(), f.sides.Source()
	isLine := formats.IsSeparated(f.file.Format)
	if isLine && !isContested {
		return false
	}
	ops := slices.Concat(past.Only(target, source, row), past.Only(source, target, row))
	if f.sides.SparedRows()[row] || slices.ContainsFunc(ops, func(op *cellmerge.CellOp) bool { return f.sides.Status(op.Tx).IsAbsent }) {
		return true
	}
	base, ours, theirs := past.Row(f.plan.Bases[0].ID, row).Fields, past.Row(target, row).Fields, past.Row(source, row).Fields
	if ours == nil || theirs == nil {
		return base != nil && (!isLine || slices.ContainsFunc(ops, func(op *cellmerge.CellOp) bool { return !op.Whole.IsZero() }))
	}
	hasOtherMembers := func(side []byte) bool { return !slices.Equal(roweffect.FieldNames(base), roweffect.FieldNames(side)) }
	if !isLine && hasOtherMembers(ours) && hasOtherMembers(theirs) { // one may have added to what the other has removed
		return true
	}
	return slices.ContainsFunc(roweffect.FieldNames(ours), func(name string) bool {
		v, _ := table.Lookup(ours, name)
		return hasParts(v) && differIn(base, ours, name) && differIn(base, theirs, name) && differIn(ours, theirs, name)
	})
}

// hasParts reports whether a value may take several lines of a document.
func hasParts(v []byte) bool {
	text, _ := value.AsText(v)
	kind := value.NatureOf(v)
	return kind == value.KindList || kind == value.KindRecord || value.IsLong(v) || bytes.ContainsAny(text, " \n")
}

// mayChangeMeaning reports whether one side may have changed what the other's lines mean: by exchanging two
// headings, by renaming a section, or by changing the value for which an alias stands.
func (f *fileMerge) mayChangeMeaning(ctx context.Context) (bool, error) {
	if formats.IsSeparated(f.file.Format) {
		return f.reordersHeadings(ctx)
	}
	if f.dropsMembers(0) || f.dropsMembers(1) {
		return true, nil
	}
	if f.file.Format != "yaml" {
		return false, nil
	}
	var versions [3][]filetext.Version
	for i, at := range [...]cellmerge.Block{f.sides.Target(), f.sides.Source(), f.plan.Bases[0].ID} {
		var err error
		if versions[i], err = filetext.ReadVersions(ctx, f.repository(), f.file.Name, at.String()); err != nil {
			return false, plumbing.IgnoreLacking(err)
		}
	}
	ours, theirs, base := versions[0], versions[1], versions[2]
	if slices.EqualFunc(base, ours, filetext.Version.Is) || slices.EqualFunc(base, theirs, filetext.Version.Is) {
		return false, nil
	}
	has, err := filetext.AnyHasAliases(ctx, slices.Concat(ours, theirs))
	return has, plumbing.IgnoreLacking(err)
}

// reordersHeadings reports whether a side has the columns of the merge base in another order.
func (f *fileMerge) reordersHeadings(ctx context.Context) (bool, error) {
	past, r := f.sides.History(), f.repository()
	base := past.Row(f.plan.Bases[0].ID, f.trackingKey()).Fields
	for _, side := range [...]cellmerge.Block{f.sides.Target(), f.sides.Source()} {
		row := past.Row(side, f.trackingKey()).Fields
		if !differIn(base, row, form.LayoutField) {
			continue
		}
		is, err := filetext.ReordersHeadings(ctx, r, f.file.Name, f.plan.Bases[0].ID, side)
		if err != nil {
			return false, filetext.IgnoreNoText(err)
		}
		if is {
			return true, nil
		}
	}
	return false, nil
}
