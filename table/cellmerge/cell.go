package cellmerge

import (
	"bytes"
	"cmp"
	"slices"

	"aergo/repo/object"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Tx names a transaction. The zero Tx is one that everybody has seen, and nobody needs to name.
type Tx struct {
	Batch object.Hash
	Index uint64
}

// Compare orders transactions by their names, which says nothing about their time.
func (t Tx) Compare(u Tx) int {
	return cmp.Or(bytes.Compare(t.Batch[:], u.Batch[:]), cmp.Compare(t.Index, u.Index))
}

// Existence is the field that stands for whether a row is there. Its value is There, or absent.
const Existence = ""

// There is the value of Existence in a row that is there.
func There() []byte { return value.AppendBool(nil, true) }

// Alternative is a value of a cell, with all additions that count for it.
type Alternative struct {
	Value []byte // encoded; nil is absent
	By    Tx     // that wrote it
}

// Cell is what a branch has in a cell: the value that it shows, then those that are open beside it. A value
// that several have written stands once for each. A Cell is never empty.
type Cell []Alternative

// Shown returns the value that the branch shows.
func (c Cell) Shown() []byte { return c[0].Value }

// IsOpen says whether there is something to decide.
func (c Cell) IsOpen() bool {
	return slices.ContainsFunc(c, func(a Alternative) bool { return !value.Equal(a.Value, c[0].Value) })
}

// Has says whether a value is shown or listed.
func (c Cell) Has(v []byte) bool {
	return slices.ContainsFunc(c, func(a Alternative) bool { return value.Equal(a.Value, v) })
}

// Listed returns the alternatives that are not shown.
func (c Cell) Listed() []Alternative {
	return slices.DeleteFunc(slices.Clone(c), func(a Alternative) bool { return value.Equal(a.Value, c[0].Value) })
}

// alike says whether two cells have the same values, whichever they show.
func (c Cell) alike(other Cell) bool {
	lacks := func(c Cell) func(Alternative) bool { return func(a Alternative) bool { return !c.Has(a.Value) } }
	return !slices.ContainsFunc(c, lacks(other)) && !slices.ContainsFunc(other, lacks(c))
}

// showing returns the cell with the first of some values in front that it has, and the others in the order
// of their transactions.
func (c Cell) showing(wanted ...[]byte) Cell {
	c = slices.Clone(c)
	slices.SortStableFunc(c, func(a, b Alternative) int { return cmp.Or(a.By.Compare(b.By), bytes.Compare(a.Value, b.Value)) })
	c = slices.CompactFunc(c, func(a, b Alternative) bool { return a.By == b.By && value.Equal(a.Value, b.Value) })
	for _, v := range wanted {
		if at := slices.IndexFunc(c, func(a Alternative) bool { return value.Equal(a.Value, v) }); at >= 0 {
			first := Alternative{v, c[at].By}
			return slices.Insert(slices.Delete(c, at, at+1), 0, first)
		}
	}
	return c
}

// Row is what a branch has of a row.
type Row struct {
	// Fields is the encoded row with the values that its cells show. It is nil if the row is not there, and
	// nobody disputes that.
	Fields []byte
	// Open has the cells that are open, by field.
	Open map[string]Cell
}

// IsHidden says whether the branch shows the row as deleted, though that is open.
func (r Row) IsHidden() bool {
	c := r.Open[Existence]
	return c != nil && c.Shown() == nil
}

// Shown returns the row as its table has it, nil for none.
func (r Row) Shown() []byte {
	if r.IsHidden() {
		return nil
	}
	return r.Fields
}

// Cell returns a cell of the row. It costs a walk over the row.
func (r Row) Cell(field string) Cell {
	if c := r.Open[field]; c != nil {
		return c
	}
	if field == Existence && r.Fields != nil {
		return Cell{{Value: There()}}
	}
	v, _ := rowcodec.Lookup(r.Fields, field)
	return Cell{{Value: v}}
}

// indexedRow is the Row of a block, whose cells are found at once.
type indexedRow struct {
	Row
	block  Block
	values []value.Field
}

func index(b Block, r Row) *indexedRow { return &indexedRow{r, b, rowcodec.List(r.Fields)} }

func (r *indexedRow) cell(field string) Cell {
	if field == Existence || r.Open[field] != nil {
		return r.Cell(field)
	}
	if at, has := slices.BinarySearchFunc(r.values, field, func(f value.Field, name string) int { return cmp.Compare(f.Name, name) }); has {
		return Cell{{Value: r.values[at].Enc}}
	}
	return Cell{{}}
}
