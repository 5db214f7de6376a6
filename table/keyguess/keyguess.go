// Package keyguess checks a guessed key against the contents of rows.
//
// Only a stated key is an identity. A guessed one may be a mere numbering:
//
//	before: 1 Ann, 2 Bob, 3 Cy
//	after:  1 Bob, 2 Cy
//
// By its key, row 2 has a new name. By its contents it is another row, which an edit of Bob must not reach.
package keyguess

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"unicode"

	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/rowcodec"
	"aergo/table/roweffect"
	"aergo/table/value"
)

// Note names the note of a schema that holds the field of a key column which nobody has stated.
const Note = "guessed-key"

// IsGuess reports whether a table has a key that nobody has stated. The schema may be nil.
func IsGuess(schema *table.Schema) bool {
	if schema == nil || len(schema.Key) != 1 {
		return false
	}
	column, ok := schema.Column(schema.Key[0])
	return ok && column.Field() == schema.Note(Note)
}

// SampleRows is how many rows of a table Survey needs.
const SampleRows = 256

// Columns knows the fields that tell a table's rows apart. Those with texts are called names.
type Columns struct {
	names, others []string
	// IsRuled, if not nil, reports whether a field has a rule for its conflicts. Every edit may change such a
	// field, as it does updated_at, so a new value is no sign of a new row.
	IsRuled func(field string) bool
}

// Survey finds the fields in which at least three in four of some encoded rows have a value of their own.
func Survey(rows [][]byte) (c Columns) {
	values, texts := map[string]map[string]bool{}, map[string]int{}
	for _, row := range rows {
		for _, f := range rowcodec.List(row) {
			if values[f.Name] == nil {
				values[f.Name] = map[string]bool{}
			}
			values[f.Name][string(f.Enc)] = true
			if text, _ := value.AsText(f.Enc); bytes.ContainsFunc(text, unicode.IsLetter) {
				texts[f.Name]++
			}
		}
	}
	for _, field := range slices.Sorted(maps.Keys(values)) {
		switch n := len(values[field]); {
		case n < 2 || 4*n < 3*len(rows):
		case 2*texts[field] > len(rows):
			c.names = append(c.names, field)
		default:
			c.others = append(c.others, field)
		}
	}
	return c
}

// AreAlike reports whether two rows have the same names, and so are versions of one row.
func (c Columns) AreAlike(a, b []byte) bool {
	return bytes.Equal(a, b) || c.names != nil && countEqual(c.names, a, b) == len(c.names)
}

// JoinNames returns a text that is equal for rows with the same names, and empty if a row has none.
func (c Columns) JoinNames(row []byte) string {
	var names []byte
	for _, field := range c.names {
		v, _ := rowcodec.Lookup(row, field)
		names = append(names, v...)
	}
	return string(names)
}

// IsName reports whether a field holds names.
func (c Columns) IsName(field string) bool { return slices.Contains(c.names, field) }

// Edit is the change of the row under a key. An absent row is nil.
type Edit struct {
	Key      string
	Tuple    []byte // the encoded values of the key
	Old, New []byte
}

// Shift lists keys that have passed to other rows, in edits that make sense only together. A single key means
// that a row was typed over.
type Shift []string

// FindShifts returns the shifts among the edits that one commit has made to a table.
func (c Columns) FindShifts(edits []Edit) (shifts []Shift) {
	edits = slices.DeleteFunc(slices.Clone(edits), func(e Edit) bool { return c.AreAlike(e.Old, e.New) })
	moved := c.findMoved(edits)
	var renumbered Shift
	for i, e := range edits {
		switch isUpdate := e.Old != nil && e.New != nil; {
		case moved[i], moved != nil && isUpdate && countEqual(c.names, e.Old, e.New) == 0:
			renumbered = append(renumbered, e.Key)
		case c.isTypedOver(e):
			shifts = append(shifts, Shift{e.Key})
		}
	}
	if renumbered != nil {
		shifts = append(shifts, renumbered)
	}
	return shifts
}

// FindTypedOver is like FindShifts for a key that somebody has stated, under which no row moves.
func (c Columns) FindTypedOver(edits []Edit) (shifts []Shift) {
	for _, e := range edits {
		if c.isTypedOver(e) {
			shifts = append(shifts, Shift{e.Key})
		}
	}
	return shifts
}

// maxCandidates limits the rows that are compared for one value, which keeps the search linear.
const maxCandidates = 4

// findMoved returns the indexes of the edits that a row has left or reached, or nil if chance explains them.
// One name under another row's key is proof. Numbers and repeated words also agree by chance, so they must
// account for most of the edits, and either move together or end in a key that comes or goes.
func (c Columns) findMoved(edits []Edit) map[int]bool {
	arrivals := map[string][]int{}
	for i, e := range edits {
		for _, trait := range c.listTraits(e.New) {
			if len(arrivals[trait]) < maxCandidates {
				arrivals[trait] = append(arrivals[trait], i)
			}
		}
	}
	moved, moves, wideMoves, hasProof, hasEnd := map[int]bool{}, 0, 0, false, false
	for i, e := range edits {
		to, gain := c.findDestination(e, edits, arrivals)
		if gain == 0 {
			continue
		}
		there := edits[to]
		moved[i], moved[to] = true, true
		if e.New == nil && there.Old == nil { // no key has passed to another row
			continue
		}
		moves++
		if gain > 1 {
			wideMoves++
		}
		hasProof = hasProof || countEqual(c.names, e.Old, there.New) > countEqual(c.names, e.Old, e.New)
		hasEnd = hasEnd || e.New == nil || there.Old == nil
	}
	if hasProof || 2*wideMoves >= len(edits) && wideMoves > 1 || hasEnd && 2*moves >= len(edits) && moves > 1 {
		return moved
	}
	return nil
}

// listTraits returns the values by which a row may be found again.
func (c Columns) listTraits(row []byte) []string {
	if row == nil {
		return nil
	}
	traits := []string{string(row)}
	for _, field := range slices.Concat(c.names, c.others) {
		if v, ok := rowcodec.Lookup(row, field); ok {
			traits = append(traits, field+"\x00"+string(v))
		}
	}
	return traits
}

// findDestination returns the edit whose new row has the most values of e.Old, at least half of them. gain is
// how many more that is than e.New has.
func (c Columns) findDestination(e Edit, edits []Edit, arrivals map[string][]int) (to, gain int) {
	fields := roweffect.FieldNames(e.Old)
	kept := countEqual(fields, e.Old, e.New)
	for _, trait := range c.listTraits(e.Old) {
		for _, i := range arrivals[trait] {
			if n := countEqual(fields, e.Old, edits[i].New); n-kept > gain && 2*n >= len(fields) {
				to, gain = i, n-kept
			}
		}
	}
	return to, gain
}

// isTypedOver reports whether an edit leaves nothing of a row's names, and replaces most of its values or all
// that tell it from other rows.
func (c Columns) isTypedOver(e Edit) bool {
	isRuledTime := func(field string) bool {
		v, _ := rowcodec.Lookup(e.Old, field)
		_, isTime := value.AsInstant(v)
		return isTime && c.isRuled(field)
	}
	names := slices.DeleteFunc(slices.Clone(c.names), isRuledTime)
	if e.Old == nil || e.New == nil || len(names) == 0 || isWord(e.Tuple) {
		return false
	}
	fields, others := slices.DeleteFunc(roweffect.FieldNames(e.Old), c.isRuled), slices.DeleteFunc(slices.Clone(c.others), c.isRuled)
	isMostlyNew := len(fields) > 1 && 2*countEqual(fields, e.Old, e.New) < len(fields)
	hasNewTraits := len(names)+len(others) > 1 && countEqual(others, e.Old, e.New) == 0
	return (isMostlyNew || hasNewTraits) && !slices.ContainsFunc(names, func(field string) bool {
		was, is := foldText(e.Old, field), foldText(e.New, field)
		return bytes.Contains(was, is) || bytes.Contains(is, was)
	})
}

func (c Columns) isRuled(field string) bool { return c.IsRuled != nil && c.IsRuled(field) }

// isWord reports whether a key is a text without digits. It is then no numbering, but a name that the row has
// kept.
func isWord(tuple []byte) bool {
	parts, err := key.Decode(tuple)
	return err == nil && len(parts) == 1 && !strings.ContainsFunc(parts[0].String(), unicode.IsDigit)
}

func foldText(row []byte, field string) []byte {
	v, _ := rowcodec.Lookup(row, field)
	text, _ := value.AsText(v)
	return bytes.ToLower(text)
}

// countEqual returns in how many of some ascending fields two rows agree.
func countEqual(fields []string, a, b []byte) (n int) {
	if a == nil || b == nil {
		return 0
	}
	var inA, inB rowcodec.Finder
	for _, field := range fields {
		x, _ := inA.Lookup(a, field)
		y, _ := inB.Lookup(b, field)
		if bytes.Equal(x, y) {
			n++
		}
	}
	return n
}
