package cellmerge

import (
	"bytes"
	"cmp"
	"slices"

	"aergo/repo/object"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Tx identifies a transaction. The zero Tx stands for a writer that every branch has seen, and whose identity
// therefore does not matter.
type Tx struct {
	Batch object.Hash
	Index uint64
}

// Compare orders transactions by batch hash and index. The order is unrelated to time.
func (t Tx) Compare(u Tx) int {
	return cmp.Or(bytes.Compare(t.Batch[:], u.Batch[:]), cmp.Compare(t.Index, u.Index))
}

// Existence is the name of the pseudo-field that holds whether a row exists. Its value is Present() or nil.
// But if different rows were created independently under the same key, its values are these whole rows: see
// Cell.HasRivals.
const Existence = ""

// Present returns the encoded value, true, that the cell [Existence] has if its row exists.
func Present() []byte { return value.AppendBool(nil, true) }

// Alternative is one of the values of a cell. It already includes the additions (incr, append, remove) that
// apply to it.
type Alternative struct {
	Value []byte // encoded; nil is absent
	By    Tx     // the transaction that wrote the value
}

// Cell is the content of a cell on one branch. The first element is the value that the branch shows. If the
// cell is open, that is, has an unresolved conflict, the competing values follow. A value that several
// transactions wrote appears once for each. A Cell is never empty.
type Cell []Alternative

// Shown returns the value that the branch shows.
func (c Cell) Shown() []byte { return c[0].Value }

// IsOpen reports whether the cell has more than one distinct value.
func (c Cell) IsOpen() bool {
	return slices.ContainsFunc(c, func(a Alternative) bool { return !value.Equal(a.Value, c[0].Value) })
}

// Has reports whether v is any of the cell's values, shown or not.
func (c Cell) Has(v []byte) bool {
	return slices.ContainsFunc(c, func(a Alternative) bool { return value.Equal(a.Value, v) })
}

// Listed returns the cell's conflicting values that differ from the value that the branch shows. The caller
// must not modify them.
func (c Cell) Listed() []Alternative {
	if len(c) == 0 {
		return c
	}
	isShown := func(a Alternative) bool { return value.Equal(a.Value, c[0].Value) }
	others := slices.Clip(c[1:])
	if slices.ContainsFunc(others, isShown) {
		return slices.DeleteFunc(slices.Clone(others), isShown)
	}
	return others
}

// sameValues reports whether two cells have the same set of values, regardless of which is shown.
func (c Cell) sameValues(other Cell) bool {
	lacks := func(c Cell) func(Alternative) bool { return func(a Alternative) bool { return !c.Has(a.Value) } }
	return !slices.ContainsFunc(c, lacks(other)) && !slices.ContainsFunc(other, lacks(c))
}

// withShown returns a copy of the cell in canonical order and without duplicates. The first of the wanted
// values that the cell has becomes the shown value, and the other alternatives are sorted by transaction.
func (c Cell) withShown(wanted ...[]byte) Cell {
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

// Row is the content of a row on one branch, including its open cells.
type Row struct {
	// Fields is the encoded row of the values that the branch shows. A row that is shown as deleted while a
	// conflict about it is unresolved keeps its fields here. Fields is nil if the row is absent and there is
	// no conflict about its existence.
	Fields []byte
	// Open holds the cells that have unresolved conflicts, by field.
	Open map[string]Cell
}

// IsHidden reports whether the branch shows the row as deleted, while a conflict about the row's existence is
// unresolved.
func (r Row) IsHidden() bool {
	c := r.Open[Existence]
	return c != nil && c.Shown() == nil && !c.HasRivals()
}

// Shown returns the row as it appears in its table, or nil if it is absent or hidden.
func (r Row) Shown() []byte {
	if r.IsHidden() {
		return nil
	}
	return r.Fields
}

// Cell returns one cell of the row. It takes time linear in the size of the row.
func (r Row) Cell(field string) Cell {
	if c := r.Open[field]; c != nil {
		return c
	}
	if field == Existence && r.Fields != nil {
		return Cell{{Value: Present()}}
	}
	v, _ := rowcodec.Lookup(r.Fields, field)
	return Cell{{Value: v}}
}

// indexedRow is a block's Row with its fields decoded, so that a cell is found by binary search.
type indexedRow struct {
	Row
	block  Block
	values []value.Field
}

func newIndexedRow(b Block, r Row) *indexedRow { return &indexedRow{r, b, rowcodec.List(r.Fields)} }

func (r *indexedRow) cell(field string) Cell {
	if field == Existence || r.Open[field] != nil {
		return r.Cell(field)
	}
	byName := func(f value.Field, name string) int { return cmp.Compare(f.Name, name) }
	if at, ok := slices.BinarySearchFunc(r.values, field, byName); ok {
		return Cell{{Value: r.values[at].Enc}}
	}
	return Cell{{}}
}
