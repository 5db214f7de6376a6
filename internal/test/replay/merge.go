package replay

import (
	"context"
	"fmt"
	"slices"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// merge replays commit i by merging its second parent into its first, compares the result with a three-way
// merge, and commits the manual changes of the original merge. It returns the new head.
func (p *player) merge(ctx context.Context, i int, ours object.Hash) (object.Hash, error) {
	c := &p.history.Commits[i]
	theirs := p.blocks[c.Parents[1]]
	source := theirs.String()
	if name, ok := p.tips[c.Parents[1]]; ok {
		source = string(name)
	}
	result, err := p.repo.Merge(ctx, repo.MergeRequest{Source: source, Message: c.Message})
	if err != nil {
		return ours, fmt.Errorf("merge: %w", err)
	}
	p.disputed = p.disputed || len(result.Excluded) > 0
	m := Merge{Commit: i, Account: result, KnownAs: p.history.Merges[i], BasesAgree: true}
	if facts, known := p.history.Merges[i]; known {
		var bases []object.Hash
		for _, b := range facts.Bases {
			bases = append(bases, p.blocks[b])
		}
		m.BasesAgree = sameSet(bases, result.Bases) || result.UpToDate
		if len(bases) == 1 {
			if m.Cells, err = p.threeWay(ctx, bases[0], ours, theirs, result); err != nil {
				return ours, fmt.Errorf("merge: %w", err)
			}
		}
	}
	p.report.Merges = append(p.report.Merges, m)
	return p.commit(ctx, i, result.Block, true)
}

func sameSet(a, b []object.Hash) bool {
	order := func(x, y object.Hash) int { return slices.Compare(x[:], y[:]) }
	a, b = slices.Clone(a), slices.Clone(b)
	slices.SortFunc(a, order)
	slices.SortFunc(b, order)
	return slices.Equal(slices.Compact(a), slices.Compact(b))
}

// undoMergeChanges finds the rows that aergo's automatic merge has changed although commit i of the replayed
// history did not change them from its first parent. It returns the operations that restore these rows. edits
// describes each operation in words.
func (p *player) undoMergeChanges(ctx context.Context, i int, head object.Hash) (steps []table.Spec, edits []string, err error) {
	c := &p.history.Commits[i]
	named := map[string]bool{}
	for _, ch := range c.Changes {
		for _, r := range ch.rows() {
			named[ch.Table.Name+"\x00"+r.Key.String()] = true
		}
	}
	err = p.changed(ctx, p.history, p.blocks[c.Parents[0]], head, func(t *Table, before, after Row) error {
		if s, differs := t.step(&after, &before); differs && !named[t.Name+"\x00"+after.Key.String()] {
			steps, edits = append(steps, s), append(edits, describeEdit(t, &after, &before)+" (as it was before the merge)")
		}
		return nil
	})
	return steps, edits, err
}

// rowID names a row of a history.
type rowID struct{ table, key string }

// threeWay compares the outcome of a merge with a three-way merge by cell.
func (p *player) threeWay(ctx context.Context, base, ours, theirs object.Hash, result repo.MergeResult) (Cells, error) {
	var cells Cells
	merged := result.Block
	want := map[rowID]Row{}
	conflict := map[rowID]bool{}
	err := p.changed(ctx, p.history, base, theirs, func(t *Table, b, th Row) error {
		o, err := p.row(ctx, t, b.Key, ours)
		if err != nil {
			return err
		}
		row, clean := mergeCells(&b, &o, &th)
		at := rowID{t.Name, b.Key.String()}
		got, err := p.row(ctx, t, b.Key, merged)
		if err != nil {
			return err
		}
		// Two new rows merge by cell only if they were created identically, which these states do not reveal.
		// Otherwise they conflict as whole rows, and the target's row stays.
		isExcluded := slices.ContainsFunc(result.Excluded, func(x repo.Exclusion) bool {
			return x.Table == t.Name && slices.Equal(x.Key, b.Key)
		})
		areRivals := !b.Exists && o.Exists && !o.equal(&th) && got.equal(&o) && isExcluded
		if !clean || areRivals {
			conflict[at] = true
			cells.Conflicts++
			return nil
		}
		want[at] = row
		if !got.equal(&row) {
			cells.Differ = append(cells.Differ, t.Name+" "+at.key)
		}
		return nil
	})
	if err != nil {
		return cells, err
	}
	err = p.changed(ctx, p.history, ours, merged, func(t *Table, _, got Row) error {
		at := rowID{t.Name, got.Key.String()}
		if _, known := want[at]; !known && !conflict[at] {
			cells.Differ = append(cells.Differ, t.Name+" "+at.key)
		}
		return nil
	})
	return cells, err
}

// mergeCells merges a row cell by cell, and reports whether it is free of conflicts. It accepts a change that
// only one side made, or that both sides made identically.
func mergeCells(base, ours, theirs *Row) (Row, bool) {
	switch {
	case theirs.equal(base), theirs.equal(ours):
		return *ours, true
	case ours.equal(base):
		return *theirs, true
	case !ours.Exists || !theirs.Exists:
		return Row{}, false
	}
	names := map[string]bool{}
	for _, r := range []*Row{base, ours, theirs} {
		for _, f := range r.Fields {
			names[f.Name] = true
		}
	}
	out := Row{Key: ours.Key, Exists: true}
	for name := range names {
		b, o, t := string(base.field(name)), string(ours.field(name)), string(theirs.field(name))
		if o == b {
			o = t
		}
		if t != b && t != o {
			return Row{}, false
		}
		if o != "" {
			out.Fields = append(out.Fields, value.Field{Name: name, Enc: []byte(o)})
		}
	}
	sortFields(out.Fields)
	return out, true
}
