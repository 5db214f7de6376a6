package cellmerge

import (
	"maps"
	"slices"

	"aergo/internal/lists"
	"aergo/table/execution"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// OpenAfterEdit returns the cells of a row that are still open (in conflict) after a user's edit e (rule 5).
// A write resolves its cell. An addition, such as an increment, applies to all values of its cell and
// resolves nothing. Any edit resolves a conflict about the row's existence. Recreating a row that a
// conflicting deletion has hidden does not resolve the fields that come back unchanged.
func OpenAfterEdit(open map[string]Cell, e *execution.Effect) map[string]Cell {
	if open[Existence].HasRivals() {
		return rivalsAfterEdit(open, e)
	}
	isHidden := Row{Open: open}.IsHidden()
	if e.Kind == execution.EffectDelete || e.Kind == execution.EffectPut && !isHidden {
		return nil
	}

	written, added := map[string][]byte{}, map[string][]execution.FieldEffect{}
	for name, v := range rowcodec.Fields(e.Row) {
		written[string(name)] = v
	}
	for _, f := range e.Fields {
		if f.Kind == execution.FieldSet || f.Kind == execution.FieldUnset {
			written[f.Name] = f.Value
		} else {
			added[f.Name] = append(added[f.Name], f)
		}
	}

	var stillOpen map[string]Cell
	for field, cell := range open {
		v, isWritten := written[field]
		if field == Existence || isHidden && (!value.Equal(v, cell.Shown()) || added[field] != nil) || !isHidden && isWritten {
			continue
		}
		cell = cell.withEffects(added[field])
		if cell.IsOpen() {
			lists.Put(&stillOpen, field, cell)
		}
	}
	return stillOpen
}

// OpenAfterCall is like OpenAfterEdit for an effect of a contract call. A contract cannot see that a cell is
// in conflict, so its write replaces only the value that the branch shows, and leaves the conflict's other
// candidate values in place.
func OpenAfterCall(open map[string]Cell, e *execution.Effect) map[string]Cell {
	if open[Existence].HasRivals() {
		return rivalsAfterCall(open, e)
	}
	if e.Kind == execution.EffectDelete || (Row{Open: open}).IsHidden() {
		return OpenAfterEdit(open, e)
	}
	for field, cell := range open {
		shown := cell.Shown()
		if field != Existence && e.Kind == execution.EffectPut {
			shown, _ = rowcodec.Lookup(e.Row, field)
		}
		for _, f := range e.Fields {
			if f.Name == field && f.Kind <= execution.FieldUnset {
				shown = f.Value
			} else if f.Name == field {
				cell = cell.withEffects([]execution.FieldEffect{f})
				shown = cell.Shown()
			}
		}
		open = withCell(open, field, cell.replaceShown(shown))
	}
	return open
}

// ReplaceShown returns a copy of the map open, which holds a row's conflicting cells. In the copy, the
// visible value of field's cell is replaced by the argument shown. The cell is removed from the copy if it
// then has only a single value.
func ReplaceShown(open map[string]Cell, field string, shown []byte) map[string]Cell {
	return withCell(open, field, open[field].replaceShown(shown))
}

// withCell returns a copy of the map open, which holds a row's conflicting cells, with c as the entry for
// field. If c has no conflict, the copy has no entry for field.
func withCell(open map[string]Cell, field string, c Cell) map[string]Cell {
	open = maps.Clone(open)
	open[field] = c
	if !c.IsOpen() {
		delete(open, field)
	}
	return open
}

func (c Cell) replaceShown(shown []byte) Cell {
	out := slices.Clone(c)
	for i := range out {
		if value.Equal(out[i].Value, c.Shown()) {
			out[i].Value = shown
		}
	}
	return out
}

// withEffects returns a copy of the cell in which the additions have been applied to each value. A value that
// an addition does not fit, such as a text for an increment, is not changed by that addition.
func (c Cell) withEffects(additions []execution.FieldEffect) Cell {
	out := make(Cell, len(c))
	for i, a := range c {
		for _, f := range additions {
			a.Value, _ = ApplyAddition(a.Value, f)
		}
		out[i] = a
	}
	return out
}
