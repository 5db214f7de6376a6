package lineage

import (
	"bytes"
	"slices"

	"aergo/merge/cellwise"
	"aergo/table/cellmerge"
	"aergo/table/operation"
	"aergo/table/value"
)

// EditsOfOldRow returns the steps that edit a row which the line has not created itself. Deleting the row
// afterwards makes no difference: a merge would take its last values to the key's next row.
func (l Line) EditsOfOldRow() (edits Line) {
	isOwn := map[Row]bool{}
	for _, s := range l {
		if s.Event == Creates {
			isOwn[s.Row] = true
		} else if s.Event == Edits && !isOwn[s.Row] {
			edits = append(edits, s)
		}
	}
	return edits
}

// FindReplacements returns the transactions with which a line puts another row in the place of the one that
// seen, a step of the other side, meant. Where that takes a deletion, it returns the deletion. It returns nil
// if the row stays, stays deleted, or is back at the end.
func (t *Tracer) FindReplacements(l Line, seen Step) (found []*cellwise.Change) {
	standing, isThere := l.Standing()
	isBack := standing == Row{} || standing.Op != nil && writesAll(standing.Op, t.before(seen.Operation).Fields)
	for _, s := range l {
		isUndone := isThere && isBack && t.follows(l[len(l)-1].Operation, s.Operation)
		switch {
		case isUndone || s.ByMerge:
			continue
		case s.Event == Chooses && t.FindMove(s, seen) != nil:
			found = append(found, s.Change)
		case s.Event != Creates || writesAll(s.Op, t.before(seen.Operation).Fields):
			continue
		case s.previous >= 0 && l[s.previous].isGone && !l[s.previous].ByMerge:
			found = append(found, l[s.previous].Change)
		case t.knewRow(s, seen) || t.takesOver(s, seen):
			found = append(found, s.Change)
		}
	}
	return found
}

// knewRow reports whether the author of a creation had the row that seen meant, and so has replaced it. The
// two rows are rivals otherwise. Both sides may have its deletion, although the author of seen had not, or
// had kept the row against it.
func (t *Tracer) knewRow(creation, seen Step) bool {
	key, here, there := creation.key(), t.past.Before(creation.Tx), t.past.Before(seen.Tx)
	deletes := func(op *cellmerge.CellOp) bool { return op.Field == cellmerge.Existence && op.Value == nil }
	creates := func(op *cellmerge.CellOp) bool { return op.Makes }
	return t.before(creation.Operation).Fields != nil || slices.ContainsFunc(t.past.Only(here, there, key), deletes) ||
		t.before(seen.Operation).Fields != nil && !slices.ContainsFunc(t.past.Only(there, here, key), creates)
}

// takesOver reports whether the merge shows a value of a creation in place of one of the row that seen meant,
// without listing the two as rivals. The rules do that after a choice among rows.
func (t *Tracer) takesOver(creation, seen Step) bool {
	merged, old := t.sides.MergedRow(creation.key()), t.before(seen.Operation)
	if old.Fields == nil || merged == nil || merged.Shown() == nil || merged.HasRivals() {
		return false
	}
	return slices.ContainsFunc(creation.Op.Fields, func(f operation.Arg) bool {
		isOwn := value.Equal(old.Cell(f.Name).Shown(), f.Value) || seen.Op.ValueOf(f.Name) != nil
		return !isOwn && value.Equal(merged.Cell(f.Name).Shown(), f.Value)
	})
}

// BeginDifferentRows reports whether each of two lines puts a row under the key, and the last ones disagree
// in a cell.
func BeginDifferentRows(a, b Line) bool {
	last := func(l Line) *operation.Op {
		for _, s := range slices.Backward(l) {
			if !s.ByMerge && s.Event != Edits && s.Event != Chooses && !s.isGone {
				return s.Op
			}
		}
		return nil
	}
	x, y := last(a), last(b)
	return x != nil && y != nil && slices.ContainsFunc(x.Fields, func(f operation.Arg) bool {
		other := y.ValueOf(f.Name)
		return other != nil && !value.Equal(f.Value, other)
	})
}

// A Side is a block, with the work on a key that another block lacks.
type Side struct {
	Head cellmerge.Block
	Work Work
}

// ShowSameRow reports whether two blocks, which both have a row under a key, have the same one there. Two
// rows that began with equal values count as one.
func (t *Tracer) ShowSameRow(key string, a, b Side) bool {
	here, there := t.past.Row(a.Head, key), t.past.Row(b.Head, key)
	if here.HasRivals() && there.HasRivals() {
		return here.Open[cellmerge.Existence][0].By == there.Open[cellmerge.Existence][0].By
	}
	x, y := t.findFirstValues(a), t.findFirstValues(b)
	switch {
	case x == nil && y == nil:
		return true
	case x == nil:
		x = here.Fields
	case y == nil:
		y = there.Fields
	}
	return bytes.Equal(x, y)
}

// findFirstValues returns a side's row as the commit left it that has put it under its key. It returns nil if
// the side has the row that stood there before.
func (t *Tracer) findFirstValues(side Side) []byte {
	line := t.Trace(side.Work, side.Head)
	standing, isThere := line.Standing()
	for i := len(line) - 2; i >= 0 && (!isThere || standing == Row{}); i-- { // the last author may have missed a new row
		if s := line[i]; !s.isGone && s.Row != (Row{}) && !t.follows(line[len(line)-1].Operation, s.Operation) {
			standing, isThere = s.Row, true
		}
	}
	if standing == (Row{}) {
		return nil
	}
	for i, s := range line {
		endsBlock := i == len(line)-1 || line[i+1].Position.Block != s.Position.Block
		if s.Row != standing || s.isGone || !endsBlock {
			continue
		}
		if fields := t.after(s.Operation).Fields; fields != nil {
			return fields
		}
	}
	return t.past.Row(side.Head, line[0].key()).Fields
}

// TraceSides returns, by key, the target's and the source's line for the keys that isWanted accepts.
func (t *Tracer) TraceSides(isWanted func(*operation.Op) bool) map[string][2]Line {
	return t.traceSides(nil, isWanted)
}

// TraceKeys is like TraceSides, but keeps only the transactions on the given keys in memory.
func (t *Tracer) TraceKeys(keys map[string]bool) map[string][2]Line {
	if len(keys) == 0 {
		return nil
	}
	return t.traceSides(keys, func(op *operation.Op) bool { return keys[string(op.Key)] })
}

func (t *Tracer) traceSides(keys map[string]bool, isWanted func(*operation.Op) bool) map[string][2]Line {
	lines, heads := map[string][2]Line{}, [...]cellmerge.Block{t.sides.Target(), t.sides.Source()}
	for i, head := range heads {
		changes, wanted := t.sides.ReadOnlyIn(head, heads[1-i], keys), map[string]bool{}
		for _, c := range changes {
			for at := range c.Ops {
				if op := &c.Ops[at]; isWanted(op) {
					wanted[string(op.Key)] = true
				}
			}
		}
		for key, work := range GroupByKey(cellwise.InOrder(changes), wanted) {
			both := lines[key]
			both[i] = t.Trace(work, head)
			lines[key] = both
		}
	}
	return lines
}
