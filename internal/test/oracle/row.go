package oracle

import (
	"encoding/json"
	"maps"
	"slices"
	"strconv"
)

// Value is the content of a field, as JSON. The empty Value means that the field is absent.
type Value string

// Absent is the value of a missing field.
const Absent Value = ""

// Integer returns the value of a number.
func Integer(n int) Value { return Value(strconv.Itoa(n)) }

// number returns v as an integer, and reports whether it is one.
func (v Value) number() (int, bool) {
	n, err := strconv.Atoi(string(v))
	return n, err == nil
}

// elements returns the strings in the list v, and reports whether v is a list. An absent field is an empty
// list.
func (v Value) elements() ([]string, bool) {
	if v == Absent {
		return nil, true
	}
	var list []string
	if v[0] != '[' || json.Unmarshal([]byte(v), &list) != nil {
		return nil, false
	}
	return list, true
}

// element returns v as a string.
func (v Value) element() string {
	var s string
	_ = json.Unmarshal([]byte(v), &s) // any other value yields ""
	return s
}

// set returns elements as a sorted list without duplicates.
func set(elements []string) Value {
	elements = slices.Sorted(slices.Values(elements))
	out, _ := json.Marshal(append([]string{}, slices.Compact(elements)...)) // texts always encode
	return Value(out)
}

// Row maps field names to values. A nil Row does not exist; an existing row may be empty.
type Row map[string]Value

// with returns a copy of r with one field set, or removed if v is Absent. A nil row is treated as empty.
func (r Row) with(name string, v Value) Row {
	out := Row{}
	maps.Copy(out, r)
	if v == Absent {
		delete(out, name)
	} else {
		out[name] = v
	}
	return out
}

// equal reports whether two rows are the same. A nil row equals only a nil row.
func (r Row) equal(other Row) bool {
	return (r == nil) == (other == nil) && maps.Equal(r, other)
}

// State maps keys to rows.
type State map[string]Row

// clone returns a copy. Rows are never changed, so the copy may share them.
func (s State) clone() State { return maps.Clone(s) }

// Equal reports whether two states have the same rows.
func (s State) Equal(other State) bool {
	return maps.EqualFunc(s, other, Row.equal)
}

// put sets the row at key, or deletes it if r is nil.
func (s State) put(key string, r Row) {
	if r == nil {
		delete(s, key)
	} else {
		s[key] = r
	}
}

// names returns the names of fields in order.
func names(fields map[string]Value) []string { return slices.Sorted(maps.Keys(fields)) }
