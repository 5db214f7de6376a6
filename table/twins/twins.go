// Package twins finds the rows that both sides of a merge have added to a table with generated keys.
//
// In a log, two equal new lines are two events: each person has bought a coffee. In a list they are one
// entry, as in git. They count as one if the table's old rows hardly ever repeat, and
//
//   - a column of names is all but a key, or
//   - both were inserted among the old rows, and not at either end, or
//   - there are too many for chance.
package twins

import (
	"bytes"
	"hash/maphash"
	"slices"
	"unicode"

	"aergo/table"
	"aergo/table/value"
)

const (
	sampleRows = 2000 // the old rows whose values are looked at
	minRows    = 20   // fewer may be distinct by chance
	rarely     = 20   // at most one in so many rows or names may be a repeat
	manyPairs  = 3
)

// Row is a state key with the encoded fields under it.
type Row struct {
	Key    string
	Fields []byte
}

// Pair has the keys of two rows that stand for one.
type Pair struct {
	Ours, Theirs string
	// Spare is the one to delete, whichever side merges. It is empty if each has a value that the other
	// lacks.
	Spare string

	own []string // the fields that only one has
}

// Finder pairs the new rows of one table.
type Finder struct {
	pairs    []Pair
	seed     maphash.Seed
	rows     int
	first    string
	last     [2][]byte // the keys of the last two old rows, since the very last may be a total
	distinct map[uint64]bool
	names    map[string]map[uint64]bool // by field
}

// NewFinder pairs the rows that agree in the columns that both sides have filled. It returns nil if none do.
func NewFinder(ours, theirs []Row) *Finder {
	if len(ours) == 0 || len(theirs) == 0 {
		return nil
	}
	inOurs, inTheirs, free := columnsOf(ours), columnsOf(theirs), map[string][]Row{}
	for _, row := range ours {
		common, _ := split(row, inTheirs)
		free[common] = append(free[common], row)
	}
	f := &Finder{seed: maphash.MakeSeed(), distinct: map[uint64]bool{}, names: map[string]map[uint64]bool{}}
	for _, row := range theirs {
		common, theirOwn := split(row, inOurs)
		if common == "" || len(free[common]) == 0 || free[common][0].Key == row.Key {
			continue
		}
		twin := free[common][0]
		_, ourOwn := split(twin, inTheirs)
		p := Pair{Ours: twin.Key, Theirs: row.Key, own: slices.Concat(ourOwn, theirOwn)}
		switch {
		case p.own == nil:
			p.Spare = max(p.Ours, p.Theirs)
		case ourOwn == nil:
			p.Spare = p.Ours
		case theirOwn == nil:
			p.Spare = p.Theirs
		}
		f.pairs, free[common] = append(f.pairs, p), free[common][1:]
	}
	if f.pairs == nil {
		return nil
	}
	return f
}

func filled(row []byte) []value.Field {
	return slices.DeleteFunc(table.FieldList(row), func(f value.Field) bool {
		text, isText := value.AsText(f.Enc)
		return value.Absent(f.Enc) || value.KindOf(f.Enc) == value.KindNull || isText && len(text) == 0
	})
}

func columnsOf(rows []Row) map[string]bool {
	columns := map[string]bool{}
	for _, row := range rows {
		for _, f := range filled(row.Fields) {
			columns[f.Name] = true
		}
	}
	return columns
}

// split returns a row's values in some columns, and the names of its other fields.
func split(row Row, columns map[string]bool) (common string, own []string) {
	var text []byte
	for _, f := range filled(row.Fields) {
		if columns[f.Name] {
			text = append(value.AppendText(text, f.Name), f.Enc...)
		} else {
			own = append(own, f.Name)
		}
	}
	return string(text), own
}

// AddOld takes the rows of the merge's base, in the order of their keys.
func (f *Finder) AddOld(key, fields []byte) {
	if f.rows == 0 {
		f.first = string(key)
	}
	f.last = [2][]byte{f.last[1], append(f.last[0][:0], key...)}
	if f.rows == sampleRows {
		return
	}
	f.rows++
	f.distinct[maphash.Bytes(f.seed, fields)] = true
	for _, field := range filled(fields) {
		if f.names[field.Name] == nil {
			f.names[field.Name] = map[uint64]bool{}
		}
		if text, _ := value.AsText(field.Enc); bytes.ContainsFunc(text, unicode.IsLetter) {
			f.names[field.Name][maphash.Bytes(f.seed, text)] = true
		}
	}
}

// Pairs returns the pairs that stand for one row. They differ at most in new columns.
func (f *Finder) Pairs() []Pair {
	areUnique := func(values map[uint64]bool) bool { return (f.rows-len(values))*rarely <= f.rows }
	if !areUnique(f.distinct) {
		return nil
	}
	isOld := func(field string) bool { return f.names[field] != nil }
	pairs := slices.DeleteFunc(slices.Clone(f.pairs), func(p Pair) bool { return slices.ContainsFunc(p.own, isOld) })
	isList := len(pairs) >= manyPairs
	for _, names := range f.names {
		isList = isList || areUnique(names)
	}
	if isList && f.rows >= minRows {
		return pairs
	}
	return slices.DeleteFunc(pairs, func(p Pair) bool { return min(p.Ours, p.Theirs) < f.first || max(p.Ours, p.Theirs) > string(f.last[0]) })
}
