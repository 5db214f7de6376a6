package cellmerge

import (
	"maps"
	"slices"

	"aergo/table/execution"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Edited returns the cells of a row that are still open after somebody on its branch has had an effect on it:
// rule 5. To write a cell decides it, to add to it does not, and any edit says whether the row is there.
// Recreating a hidden row says nothing about the fields that come back as they were.
func Edited(open map[string]Cell, e *execution.Effect) map[string]Cell {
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

	var left map[string]Cell
	for field, cell := range open {
		v, isWritten := written[field]
		if field == Existence || isHidden && (!value.Equal(v, cell.Shown()) || added[field] != nil) || !isHidden && isWritten {
			continue
		}
		if cell = cell.with(added[field]); cell.IsOpen() {
			if left == nil {
				left = map[string]Cell{}
			}
			left[field] = cell
		}
	}
	return left
}

// Called is Edited for an effect of a call of a contract. What that writes takes the place of the value that
// is shown, and decides nothing.
func Called(open map[string]Cell, e *execution.Effect) map[string]Cell {
	if e.Kind == execution.EffectDelete || (Row{Open: open}).IsHidden() {
		return Edited(open, e)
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
				cell = cell.with([]execution.FieldEffect{f})
				shown = cell.Shown()
			}
		}
		open = withCell(open, field, cell.restated(shown))
	}
	return open
}

// Restated returns open cells of which one shows another value, in the place of the one that it showed.
func Restated(open map[string]Cell, field string, shown []byte) map[string]Cell {
	return withCell(open, field, open[field].restated(shown))
}

func withCell(open map[string]Cell, field string, c Cell) map[string]Cell {
	open = maps.Clone(open)
	if open[field] = c; !c.IsOpen() {
		delete(open, field)
	}
	return open
}

func (c Cell) restated(shown []byte) Cell {
	out := slices.Clone(c)
	for i := range out {
		if value.Equal(out[i].Value, c.Shown()) {
			out[i].Value = shown
		}
	}
	return out
}

// with returns the cell with some additions in each value that they fit.
func (c Cell) with(additions []execution.FieldEffect) Cell {
	out := make(Cell, len(c))
	for i, a := range c {
		for _, f := range additions {
			a.Value, _ = Plus(a.Value, f)
		}
		out[i] = a
	}
	return out
}
