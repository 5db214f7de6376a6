package columnar

import (
	"bytes"
	"slices"
)

// Operator compares two values.
type Operator uint8

// The operators with which a filter can compare a column's value.
const (
	Equal Operator = iota
	Less
	AtMost
	Greater
	AtLeast
)

var operatorSigns = [...]string{"=", "<", "<=", ">", ">="}

// OperatorOf returns the operator for a sign, which must be one of = < <= > >=.
func OperatorOf(sign string) Operator { return Operator(slices.Index(operatorSigns[:], sign)) }

// IsLowerBound reports whether the operator is > or >=.
func (o Operator) IsLowerBound() bool { return o == Greater || o == AtLeast }

// Condition compares the value in a column with the constants in Keys. A null value never satisfies it.
type Condition struct {
	Column   int // index into the fields that are read
	Operator Operator
	// Keys are the sort keys of the values to compare with, in ascending order; see Field.AppendKey. Equal
	// accepts any number of keys and matches any of them. The other operators take exactly one.
	Keys [][]byte
}

func (c *Condition) matches(key []byte) bool {
	if key[0] == tagNull {
		return false
	}
	if len(c.Keys) != 1 {
		_, found := slices.BinarySearchFunc(c.Keys, key, bytes.Compare)
		return found
	}

	order := bytes.Compare(key, c.Keys[0])
	switch c.Operator {
	case Less:
		return order < 0
	case AtMost:
		return order <= 0
	case Greater:
		return order > 0
	case AtLeast:
		return order >= 0
	}
	return order == 0
}

// filter selects the rows that satisfy some conditions. It is not safe for concurrent use.
type filter struct {
	fields []Field
	where  []Condition
	key    []byte
	kept   []int
}

// passes reports whether a row satisfies all conditions. A row also passes if any column that is read has an
// irregular value (see [Batch.IsIrregular]).
func (f *filter) passes(b *Batch, row int) bool {
	for column := range f.fields {
		if b.IsIrregular(f.fields, column, row) {
			return true
		}
	}
	for i := range f.where {
		c := &f.where[i]
		if i == 0 || c.Column != f.where[i-1].Column {
			f.key = f.fields[c.Column].AppendKey(f.key[:0], b.Columns[c.Column].At(row))
		}
		if !c.matches(f.key) {
			return false
		}
	}
	return true
}

// apply returns the rows of b that pass the filter and have an index in the range [from, to). If every row of
// b qualifies, it returns b itself.
func (f *filter) apply(b *Batch, from, to int) *Batch {
	first := from // the first row that does not pass
	if len(f.where) == 0 {
		first = to
	}
	for first < to && f.passes(b, first) {
		first++
	}
	if from == 0 && first == b.Len() {
		return b
	}

	f.kept = f.kept[:0]
	for row := from; row < to; row++ {
		if row < first || row > first && f.passes(b, row) {
			f.kept = append(f.kept, row)
		}
	}
	out := newBatch(len(b.Columns))
	out.Keys = b.Keys.pick(f.kept)
	for i := range b.Columns {
		out.Columns[i] = b.Columns[i].pick(f.kept)
	}
	return out
}
