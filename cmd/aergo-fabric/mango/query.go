// Package mango answers queries in CouchDB's language Mango, which Fabric calls rich queries. It has no
// indexes: the caller offers it every key and value.
//
// A document is a value that is a JSON object, with its key as the field _id. Any other value is a document
// that has only _id.
package mango

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
)

// idField is the field of a document that holds its key.
const idField = "_id"

// maxResultBytes bounds the results that a query keeps in memory.
const maxResultBytes = 64 << 20

// Query collects one page of results. It is not safe for concurrent use.
type Query struct {
	collation
	matches predicate
	fields  []path // nil for whole documents
	order   []sortField

	pageSize int
	bookmark string
	after    *Result // the last result of the previous page

	results     []Result
	resultBytes int
}

type sortField struct {
	path
	direction int // 1 or -1
}

// Result is a document that matches a query.
type Result struct {
	Key     string
	Version string // as it was given to Add
	Value   []byte

	sortValues []any
}

// Parse parses a query that returns at most pageSize results after a bookmark. A pageSize of 0 means no
// limit, and an empty bookmark means the first page.
func Parse(text string, pageSize int, bookmark string) (*Query, error) {
	q := &Query{collation: newCollation(), pageSize: pageSize, bookmark: bookmark}
	if err := q.parse(text); err != nil {
		return nil, fmt.Errorf("invalid query: %w", err)
	}
	if bookmark == "" {
		return q, nil
	}

	data, err := base64.RawURLEncoding.DecodeString(bookmark)
	position, _ := decode(data).([]any)
	if err == nil && len(position) == 1+len(q.order) {
		if key, ok := position[0].(string); ok {
			q.after = &Result{Key: key, sortValues: position[1:]}
			return q, nil
		}
	}
	return nil, errors.New("the bookmark is not from this query")
}

func (q *Query) parse(text string) (err error) {
	members, _ := decode([]byte(text)).(object)
	if _, ok := members["selector"].(object); !ok {
		return errors.New(`it must be a JSON object such as {"selector":{"owner":"ada"}}`)
	}

	for _, name := range slices.Sorted(maps.Keys(members)) {
		switch name {
		case "selector":
			q.matches, err = compiler{collation: q.collation}.compile(members[name])
		case "fields":
			q.fields, err = parseList(name, members[name], parsePath)
		case "sort":
			q.order, err = parseList(name, members[name], parseSortField)
		case "use_index", "limit": // Fabric ignores a limit too, in favor of the page's size
		default:
			err = fmt.Errorf("%.40q is not supported", name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func parseSortField(v any) (sortField, error) {
	direction := 1
	if members, ok := v.(object); ok && len(members) == 1 {
		for name, word := range members {
			if word != "asc" && word != "desc" {
				return sortField{}, errors.New(`the direction of a sort is "asc" or "desc"`)
			}
			if word == "desc" {
				direction = -1
			}
			v = name
		}
	}
	p, err := parsePath(v)
	return sortField{p, direction}, err
}

func parseList[E any](name string, v any, parse func(any) (E, error)) ([]E, error) {
	elements, ok := v.([]any)
	if !ok {
		return nil, fmt.Errorf("%s takes an array", name)
	}
	var list []E
	for _, element := range elements {
		e, err := parse(element)
		if err != nil {
			return nil, err
		}
		list = append(list, e)
	}
	return list, nil
}

// Start returns the first key that can be a result.
func (q *Query) Start() string {
	if q.after == nil || len(q.order) > 0 {
		return ""
	}
	return q.after.Key
}

// IsComplete reports whether the page is full, so that the caller can stop adding keys. A sorted query is
// never complete, since any later key may sort first.
func (q *Query) IsComplete() bool {
	return len(q.order) == 0 && q.pageSize > 0 && len(q.results) >= q.pageSize
}

// Add offers a key and its value to the query. Keys must come in ascending order.
func (q *Query) Add(key, version string, value []byte) error {
	document, isObject := decode(value).(object)
	if !isObject {
		document = object{}
	}
	document[idField] = key
	if q.IsComplete() || !q.matches(document) {
		return nil
	}

	r := Result{Key: key, Version: version, Value: value}
	for _, field := range q.order {
		v, ok := field.find(document)
		if !ok {
			return nil // CouchDB's sort index omits documents that lack the field
		}
		r.sortValues = append(r.sortValues, v)
	}
	if q.after != nil && q.compareResults(r, *q.after) <= 0 {
		return nil
	}
	if q.fields != nil && isObject {
		delete(document, idField)
		r.Value = project(document, q.fields)
	}

	q.results = append(q.results, r)
	q.resultBytes += r.size()
	if q.pageSize > 0 && len(q.results)/2 >= q.pageSize {
		q.trim()
	}
	if q.resultBytes > maxResultBytes {
		return fmt.Errorf("the query's results have more than %d MiB; ask for smaller pages", maxResultBytes>>20)
	}
	return nil
}

// Page returns the results in their order, and the bookmark of the next page. As in CouchDB, the last page
// has a bookmark too.
func (q *Query) Page() (results []Result, bookmark string) {
	q.trim()
	if len(q.results) == 0 {
		return nil, q.bookmark
	}
	last := q.results[len(q.results)-1]
	return q.results, base64.RawURLEncoding.EncodeToString(encode(append([]any{last.Key}, last.sortValues...)))
}

// trim sorts the results, and drops those beyond the page.
func (q *Query) trim() {
	slices.SortFunc(q.results, q.compareResults)
	for q.pageSize > 0 && len(q.results) > q.pageSize {
		q.resultBytes -= q.results[len(q.results)-1].size()
		q.results = q.results[:len(q.results)-1]
	}
}

// compareResults orders by the sort fields, and then by key in the direction of the last field.
func (q *Query) compareResults(a, b Result) int {
	direction := 1
	for i, field := range q.order {
		direction = field.direction
		order := q.of(field.path).compare(a.sortValues[i], b.sortValues[i])
		if order != 0 {
			return direction * order
		}
	}
	return direction * collation{}.compare(a.Key, b.Key)
}

func (r Result) size() int { return len(r.Key) + len(r.Version) + len(r.Value) }

// project returns the JSON encoding of the given fields of a document.
func project(document object, fields []path) []byte {
	out := object{}
	for _, field := range fields {
		if v, ok := field.find(document); ok {
			field.set(out, v)
		}
	}
	return encode(out)
}

// decode parses JSON, and returns nil if data is invalid. Numbers become json.Number, so they keep all their
// digits.
func decode(data []byte) (v any) {
	d := json.NewDecoder(bytes.NewReader(data))
	d.UseNumber()
	if d.Decode(&v) != nil {
		return nil
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil
	}
	return v
}

func encode(v any) []byte {
	data, _ := json.Marshal(v) // the value was decoded from JSON
	return data
}
