package derived

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strconv"

	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// Table is the name of the table that holds the Records of all other tables. The key of a row consists of the
// ID of the table that it describes, a logical clock, and a random text. The clock is one more than the
// highest clock that the author had seen.
const Table = "aergo-results"

// The field names of the rows in the table that [Table] names. Each row has just one of these fields.
const (
	formulaField = "formula" // a Formula, as JSON
	factsField   = "facts"   // concatenated facts, each of factBytes bytes
)

// Formula describes how a column is calculated. Columns are identified by their fields, which do not change
// when a column is renamed.
type Formula struct {
	Field string `json:"field"`
	// Inputs are the columns that the formula reads in its own row, and Ranges the columns that it also reads
	// in other rows. Both include the columns that it reads through other formulas.
	Inputs []string `json:"inputs,omitempty"`
	Ranges []string `json:"ranges,omitempty"`
	// Digest is a hash of the formulas, and of the cells outside the table that they read.
	Digest string `json:"digest"`
	// IsCommon is set if most rows have a formula, so that a new row is expected to get a result.
	IsCommon bool `json:"common,omitempty"`
}

// Equal reports whether f and g are equal in all fields.
func (f Formula) Equal(g Formula) bool { return reflect.DeepEqual(f, g) }

// fact records that a cell in a column of formulas was saved with a certain value, and from which inputs that
// value was calculated. All three fields are hashes.
type fact struct {
	cell   uint64 // hash of the row's key and the field
	value  uint32
	inputs uint32 // typedInputs if no formula has calculated the value
}

const (
	factBytes   = 16
	typedInputs = 0
	// factsPerRow limits how many records of formula results ([fact]) one row holds. The limit keeps them
	// inside the row, where a merge reads them without fetching a long value.
	factsPerRow = 1000
	// spareRows is the number of extra rows that a [Record] may accumulate in its hidden table before Compact
	// drops the entries about outdated formula results.
	spareRows = 64
)

// Record holds the facts about one table's formula results: which inputs gave which value in a cell. The
// facts are stored in the hidden table [Table].
type Record struct {
	table    string
	clock    uint64
	formulas map[string][]formulaRow // by field; several if merged branches both changed the formula
	facts    map[uint64][]fact       // by cell, the oldest first
	factRows [][]key.Component

	// These fields hold the changes that are not stored yet. The method Transactions turns them into
	// transactions.
	newFormulas []Formula
	newFacts    []fact
	deleted     [][]key.Component
}

type formulaRow struct {
	Formula
	key []key.Component
}

// NewRecord returns an empty [Record] of formula results for the table with the given ID.
func NewRecord(tableID string) *Record {
	return &Record{table: tableID, formulas: map[string][]formulaRow{}, facts: map[uint64][]fact{}}
}

// Prefix returns the common prefix of the state keys under which the [Record] of a table's formula results is
// stored.
func Prefix(tableID string) []byte {
	return key.RowFromEncoded(Table, key.Append(nil, key.Text(tableID)))
}

// Load reads the stored facts about the table's formula results from a state tree into r.
func (r *Record) Load(ctx context.Context, tree state.Tree) error {
	prefix, skip := Prefix(r.table), len(key.TablePrefix(Table))
	return tree.Range(ctx, prefix, key.PrefixEnd(prefix), func(k, row []byte) error {
		r.AddRow(k[skip:], row)
		return nil
	})
}

// AddRow adds to r a row of [Table]. Rows must be added in key order. It skips rows that describe other
// tables, and rows that it cannot decode, such as erased rows.
func (r *Record) AddRow(tuple, row []byte) {
	formula, _ := table.Lookup(row, formulaField)
	facts, _ := table.Lookup(row, factsField)
	r.addFields(tuple, formula, facts)
}

func (r *Record) addFields(tuple, formula, facts []byte) {
	comps, err := key.Decode(tuple)
	if err != nil || len(comps) != 3 || comps[0].String() != r.table {
		return
	}
	clock, _ := strconv.ParseUint(comps[1].String(), 10, 62)
	r.clock = max(r.clock, clock)

	var f Formula
	if text, ok := value.AsText(formula); ok && json.Unmarshal(text, &f) == nil && f.Field != "" {
		r.formulas[f.Field] = append(r.formulas[f.Field], formulaRow{f, comps})
	}

	data, ok := value.AsBytes(facts)
	if !ok || len(data)%factBytes != 0 {
		return
	}
	r.factRows = append(r.factRows, comps)
	for b := range slices.Chunk(data, factBytes) {
		f := fact{binary.BigEndian.Uint64(b), binary.BigEndian.Uint32(b[8:]), binary.BigEndian.Uint32(b[12:])}
		r.facts[f.cell] = append(r.facts[f.cell], f)
	}
}

// Fields returns the sorted field names of the columns that formulas calculate.
func (r *Record) Fields() []string { return slices.Sorted(maps.Keys(r.formulas)) }

// Formula returns the formula of a column. It returns false if there is none, or if two branches have changed
// it in different ways: no spreadsheet has then calculated the column with both changes.
func (r *Record) Formula(field string) (Formula, bool) {
	all := r.formulas[field]
	if len(all) == 0 || slices.ContainsFunc(all, func(f formulaRow) bool { return !f.Equal(all[0].Formula) }) {
		return Formula{}, false
	}
	return all[0].Formula, true
}

// SetFormula replaces the formula of a column.
func (r *Record) SetFormula(f Formula) {
	if old, ok := r.Formula(f.Field); ok && old.Equal(f) {
		return
	}
	r.RemoveFormula(f.Field)
	r.AddFormula(f)
}

// AddFormula adds a formula to a column, and keeps the column's existing formulas.
func (r *Record) AddFormula(f Formula) {
	if !slices.ContainsFunc(r.formulas[f.Field], func(old formulaRow) bool { return old.Equal(f) }) {
		r.formulas[f.Field] = append(r.formulas[f.Field], formulaRow{Formula: f})
		r.newFormulas = append(r.newFormulas, f)
	}
}

// HasOlderFacts reports whether the record, as it was read from the state, already held any [fact] about
// whether a cell's value was typed or calculated.
func (r *Record) HasOlderFacts() bool { return len(r.factRows) > 0 }

// RemoveFormula removes all formulas of a column, which makes it an ordinary column.
func (r *Record) RemoveFormula(field string) {
	for _, f := range r.formulas[field] {
		r.deleted = append(r.deleted, f.key)
	}
	delete(r.formulas, field)
}

func (r *Record) addFact(f fact) {
	r.facts[f.cell] = append(r.facts[f.cell], f)
	r.newFacts = append(r.newFacts, f)
}

// Compact drops the facts (records of the values that cells were saved with) about values that the table's
// rows no longer have, once enough facts have accumulated. A branch that still has such a value also still
// has the fact about it, so a merge can still recognize the value as a formula's result.
func (r *Record) Compact(rows []Row) {
	if len(r.factRows) <= spareRows+2*len(rows)*len(r.formulas)/factsPerRow {
		return
	}
	var kept []fact
	keep := func(current fact) {
		all := slices.DeleteFunc(slices.Clone(r.facts[current.cell]), func(f fact) bool { return f.value != current.value })
		if slices.Contains(all, current) && all[len(all)-1] != current {
			kept = append(kept, current)
		}
		if len(all) > 0 {
			kept = append(kept, all[len(all)-1])
		}
	}
	for _, field := range r.Fields() {
		f := r.formulas[field][0].Formula
		for _, row := range rows {
			keep(f.factOf(row))
		}
		keep(f.columnFact(rows))
	}

	r.deleted = append(r.deleted, r.factRows...)
	r.facts, r.factRows, r.newFacts = map[uint64][]fact{}, nil, nil
	for _, f := range kept {
		r.addFact(f)
	}
}

// Transactions returns the transactions that store the changes made to r, the record of a table's formulas
// and their results.
func (r *Record) Transactions() (all [][]table.Spec) {
	for _, k := range r.deleted {
		all = append(all, []table.Spec{{Code: table.Del, Table: Table, Key: k}})
	}
	for _, f := range r.newFormulas {
		text, _ := json.Marshal(f) // a Formula always marshals
		all = append(all, r.newRow(formulaField, value.AppendText(nil, string(text))))
	}
	for facts := range slices.Chunk(r.newFacts, factsPerRow) {
		var data []byte
		for _, f := range facts {
			data = binary.BigEndian.AppendUint64(data, f.cell)
			data = binary.BigEndian.AppendUint32(data, f.value)
			data = binary.BigEndian.AppendUint32(data, f.inputs)
		}
		all = append(all, r.newRow(factsField, value.AppendBytes(nil, data)))
	}
	return all
}

func (r *Record) newRow(field string, enc []byte) []table.Spec {
	const randomLength = 12
	r.clock++
	comps := []key.Component{key.Text(r.table), key.Uint(r.clock), key.Text(rand.Text()[:randomLength])}
	return []table.Spec{{Code: table.Put, Table: Table, Key: comps, Fields: []value.Field{{Name: field, Enc: enc}}}}
}
