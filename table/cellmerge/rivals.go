package cellmerge

import (
	"bytes"
	"maps"
	"slices"

	"aergo/repo/object"
	"aergo/table/execution"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Rows that were created independently under one key are rivals (rule 10). They are different things, such as
// two customers who got the same number, so their cells are never combined. A branch shows one of them, and
// lists the others in the Existence cell:
//
//	Cell{{Present(), ann's Tx}, {encoded row of Bo, bob's Tx}}
//
// The writer of each alternative is the row's origin, the transaction that created it. The first value is nil
// if the shown row has been deleted since. A listed row that has open cells of its own is listed several
// times, so that each of their values appears.

// HasRivals reports whether c, the cell for a row's existence, lists at least one other whole row that was
// created independently under the same key.
func (c Cell) HasRivals() bool { return len(c) > 1 && IsRivalRow(c[1].Value) }

// IsRivalRow reports whether v, a value of a row's Existence cell, is the encoding of a whole row that
// competes for the same key, rather than just the mark that the row is present or absent.
func IsRivalRow(v []byte) bool { return v != nil && !bytes.Equal(v, Present()) }

// HasRivals reports whether other rows compete for the row's key.
func (r Row) HasRivals() bool { return r.Open[Existence].HasRivals() }

// SameFields reports whether two encoded rows have the same fields, with equal values.
func SameFields(a, b []byte) bool { return sameFields(rowcodec.List(a), rowcodec.List(b)) }

func sameFields(a, b []value.Field) bool {
	return slices.EqualFunc(a, b, func(x, y value.Field) bool { return x.Name == y.Name && value.Equal(x.Enc, y.Enc) })
}

// findRival searches the competing rows that c, an Existence cell, lists besides the shown row. It returns
// the transaction that created the row with exactly the given fields, or the zero Tx if there is no such row.
func (c Cell) findRival(fields []value.Field) Tx {
	for _, a := range c[1:] {
		if sameFields(rowcodec.List(a.Value), fields) {
			return a.By
		}
	}
	return Tx{}
}

// rivalsAfterEdit is like OpenAfterEdit, but for a row with rivals: other rows that were created
// independently under the same key. The branch shows one of the rows. Changing or deleting the shown row does
// not decide anything about its rivals, so they stay listed. The conflict is resolved only by writing a whole
// row or, once the shown row is deleted, by any operation.
func rivalsAfterEdit(open map[string]Cell, e *execution.Effect) map[string]Cell {
	rivals, fields := open[Existence], withCell(open, Existence, Cell{{}})
	switch {
	case rivals.Shown() == nil:
		return nil
	case e.Kind == execution.EffectDelete:
		return withRivals(nil, rivals, nil)
	case e.Kind != execution.EffectPut:
		return withRivals(OpenAfterEdit(fields, e), rivals, Present())
	case rivals.findRival(rowcodec.List(e.Row)) != Tx{}:
		return nil
	}

	maps.DeleteFunc(fields, func(field string, cell Cell) bool {
		v, _ := rowcodec.Lookup(e.Row, field)
		return !value.Equal(v, cell.Shown())
	})
	return fields
}

// rivalsAfterCall is like OpenAfterCall, for a key under which different rows (rivals) were created. The
// conflict keeps listing these rows whatever the call does.
func rivalsAfterCall(open map[string]Cell, e *execution.Effect) map[string]Cell {
	if e.Kind == execution.EffectDelete {
		return withRivals(nil, open[Existence], nil)
	}
	return withRivals(OpenAfterCall(withCell(open, Existence, Cell{{}}), e), open[Existence], Present())
}

// withRivals returns the conflicting cells of a row: the cells in fields, plus an [Existence] cell that lists
// the same competing rows as rivals and shows the value shown.
func withRivals(fields map[string]Cell, rivals Cell, shown []byte) map[string]Cell {
	open := map[string]Cell{}
	maps.Copy(open, fields)
	open[Existence] = slices.Concat(Cell{{shown, rivals[0].By}}, rivals[1:])
	return open
}

// listVersions returns the versions of a row that are recorded in a conflict between rows created
// independently under one key. The first version has the row's shown values. Each further version takes the
// next competing value of every open cell of the row.
func listVersions(row Row, origin Tx) Cell {
	versions := Cell{{row.Fields, origin}}
	for n := 0; ; n++ {
		fields, differs := rowcodec.ByName(row.Fields), false
		for name, cell := range row.Open {
			if listed := cell.Listed(); name != Existence && n < len(listed) {
				fields[name], differs = listed[n].Value, true
			}
		}
		if !differs {
			return versions
		}
		if version := encodeFields(fields); !versions.Has(version) {
			versions = append(versions, Alternative{version, origin})
		}
	}
}

// encodeFields encodes fields as a row, leaving out the nil values.
func encodeFields(fields map[string][]byte) []byte {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(fields)), func(name string) bool { return fields[name] == nil })
	row := object.AppendArray(nil, 2*len(names))
	for _, name := range names {
		row = append(object.AppendText(row, name), fields[name]...)
	}
	return row
}
