package mango

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/collate"
	"golang.org/x/text/language"
)

// object is a decoded JSON object. The other values are nil, bool, json.Number, string and []any.
type object = map[string]any

// typeNames has the types of JSON in CouchDB's order.
var typeNames = []string{"null", "boolean", "number", "string", "array", "object"}

// typeOf returns the index of a value's type in typeNames.
func typeOf(v any) int {
	switch v.(type) {
	case nil:
		return 0
	case bool:
		return 1
	case json.Number:
		return 2
	case string:
		return 3
	case []any:
		return 4
	}
	return 5
}

// collation orders values as CouchDB does: by type, and strings by the Unicode Collation Algorithm, so that
// "a" < "B" < "c". Only identical strings are equal. The zero collation orders strings by their bytes.
type collation struct{ collator *collate.Collator }

func newCollation() collation { return collation{collate.New(language.Und)} }

// of returns the collation of a field. The field _id is ordered by bytes, as keys are in range queries.
func (c collation) of(field path) collation {
	if len(field) == 1 && field[0] == idField {
		return collation{}
	}
	return c
}

func (c collation) compare(a, b any) int {
	if typeOf(a) != typeOf(b) {
		return cmp.Compare(typeOf(a), typeOf(b))
	}
	switch a := a.(type) {
	case bool:
		return strings.Compare(strconv.FormatBool(a), strconv.FormatBool(b.(bool)))
	case json.Number:
		return compareNumbers(a, b.(json.Number))
	case string:
		if c.collator == nil {
			return strings.Compare(a, b.(string))
		}
		return cmp.Or(c.collator.CompareString(a, b.(string)), strings.Compare(a, b.(string)))
	case []any:
		return slices.CompareFunc(a, b.([]any), c.compare)
	case object:
		return c.compare(flatten(a), flatten(b.(object)))
	}
	return 0
}

func equal(a, b any) bool { return collation{}.compare(a, b) == 0 }

// compareNumbers compares two JSON numbers. The result is exact for integers of any size.
func compareNumbers(a, b json.Number) int {
	x, _ := a.Float64() // infinite if it is too large
	y, _ := b.Float64()
	if x != y || a == b {
		return cmp.Compare(x, y)
	}
	i, j := integerOf(a), integerOf(b)
	if i == nil || j == nil {
		return 0
	}
	return i.Cmp(j)
}

// integerOf returns the value of a JSON number that has no fraction or exponent, and nil for any other value.
func integerOf(v any) *big.Int {
	number, _ := v.(json.Number)
	n, _ := new(big.Int).SetString(string(number), 10)
	return n
}

// flatten returns an object's members as a list of alternating names and values, ordered by name.
func flatten(o object) []any {
	var list []any
	for _, name := range slices.Sorted(maps.Keys(o)) {
		list = append(list, name, o[name])
	}
	return list
}

// path leads to a nested field. Each step is the name of a member, or the index of an element.
type path []string

// parsePath splits a field's name at its dots. A backslash escapes a dot or a dollar sign.
func parsePath(v any) (path, error) {
	name, _ := v.(string)
	var p path
	var step []byte
	for i := 0; i <= len(name); i++ {
		if i < len(name) && name[i] != '.' {
			if strings.HasPrefix(name[i:], `\.`) || strings.HasPrefix(name[i:], `\$`) {
				i++
			}
			step = append(step, name[i])
			continue
		}
		if len(step) == 0 {
			return nil, errors.New(`a field needs a name, such as "owner" or "owner.city"`)
		}
		p = append(p, string(step))
		step = nil
	}
	return p, nil
}

// find returns the value at the path, and reports whether there is one.
func (p path) find(v any) (_ any, ok bool) {
	for _, step := range p {
		switch parent := v.(type) {
		case object:
			if v, ok = parent[step]; !ok {
				return nil, false
			}
		case []any:
			i, err := strconv.Atoi(step)
			if err != nil || i < 0 || i >= len(parent) {
				return nil, false
			}
			v = parent[i]
		default:
			return nil, false
		}
	}
	return v, true
}

// set stores a value at the path, and creates the objects that lead to it. It does nothing if the path leads
// into an array that is already there.
func (p path) set(parent object, v any) {
	for _, step := range p[:len(p)-1] {
		if parent[step] == nil {
			parent[step] = object{}
		}
		child, ok := parent[step].(object)
		if !ok {
			return
		}
		parent = child
	}
	parent[p[len(p)-1]] = v
}
