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

// Table holds the records of all tables. The key of a row is the ID of the table that it is about, a clock,
// and a random text. The clock is one more than the highest that the author had.
const Table = "aergo-results"

// The fields of rows in Table. Each row has one of them.
const (
	formulaField = "formula" // a Formula, as JSON
	factsField   = "facts"   // facts of factBytes each
)

// Formula describes how a column is calculated. Columns are named by their fields, which outlast renames.
type Formula struct {
	Field string `json:"field"`
	// Inputs are the columns that it reads in its own row, and Ranges the columns that it reads in other rows
	// too. Both include the columns that it reads by way of other formulas.
	Inputs []string `json:"inputs,omitempty"`
	Ranges []string `json:"ranges,omitempty"`
	// Digest changes with the formulas, and with the cells outside the table that they read.
	Digest string `json:"digest"`
	// IsCommon says that most rows have a formula, so that a new row is expected to get a result.
	IsCommon bool `json:"common,omitempty"`
}

// Equal reports whether two formulas are described alike.
func (f Formula) Equal(g Formula) bool { return reflect.DeepEqual(f, g) }

// fact says that a cell was saved with a value. All three numbers are hashes.
type fact struct {
	cell   uint64 // of the row's key and the field
	value  uint32
	inputs uint32 // typedInputs if no formula has calculated the value
}

const (
	factBytes   = 16
	typedInputs = 0
	// factsPerRow keeps the facts within their row, where a merge reads them without fetching a long value.
	factsPerRow = 1000
	// spareRows is how many rows of facts a record may gather before its outdated facts are dropped.
	spareRows = 64
)

// Record holds the facts about one table's formula results. They are stored in the hidden table [Table].
type Record struct {
	table    string
	clock    uint64
	formulas map[string][]formulaRow // by field; several after a merge of branches that have both changed it
	facts    map[uint64][]fact       // by cell, the oldest first
	factRows [][]key.Component

	// The changes that Transactions stores.
	newFormulas []Formula
	newFacts    []fact
	deleted     [][]key.Component
}

type formulaRow struct {
	Formula
	key []key.Component
}

// NewRecord returns the empty record of the table with an ID.
func NewRecord(tableID string) *Record {
	return &Record{table: tableID, formulas: map[string][]formulaRow{}, facts: map[uint64][]fact{}}
}

// Prefix returns the beginning of the state keys of a table's record.
func Prefix(tableID string) []byte {
	return key.RowFromEncoded(Table, key.Append(nil, key.Text(tableID)))
}

// Load adds the record's rows in a state.
func (r *Record) Load(ctx context.Context, tree state.Tree) error {
	prefix, skip := Prefix(r.table), len(key.TablePrefix(Table))
	return tree.Range(ctx, prefix, key.PrefixEnd(prefix), func(k, row []byte) error {
		r.AddRow(k[skip:], row)
		return nil
	})
}

// AddRow adds a row of Table. Rows must come in the order of their keys. It skips the rows of other records
// and any that it cannot decode, such as erased ones.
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

// Fields returns the derived columns, ascending.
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

// AddFormula gives a column a formula beside those that it has.
func (r *Record) AddFormula(f Formula) {
	if !slices.ContainsFunc(r.formulas[f.Field], func(old formulaRow) bool { return old.Equal(f) }) {
		r.formulas[f.Field] = append(r.formulas[f.Field], formulaRow{Formula: f})
		r.newFormulas = append(r.newFormulas, f)
	}
}

// HasOlderFacts reports whether the record had any facts when it was read.
func (r *Record) HasOlderFacts() bool { return len(r.factRows) > 0 }

// RemoveFormula makes a column an ordinary one.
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

// Compact drops the facts about values that the table's rows no longer have, once there are many. A branch
// that still has such a value also has its fact, so a merge can still tell that the value is a result.
func (r *Record) Compact(rows []Row) {
	if len(r.factRows) <= spareRows+2*len(rows)*len(r.formulas)/factsPerRow {
		return
	}
	var kept []fact
	keep := func(now fact) {
		all := slices.DeleteFunc(slices.Clone(r.facts[now.cell]), func(f fact) bool { return f.value != now.value })
		if slices.Contains(all, now) && all[len(all)-1] != now {
			kept = append(kept, now)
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

// Transactions returns the transactions that store the changes of the record.
func (r *Record) Transactions() (all [][]table.Spec) {
	for _, k := range r.deleted {
		all = append(all, []table.Spec{{Code: table.Del, Table: Table, Key: k}})
	}
	for _, f := range r.newFormulas {
		text, _ := json.Marshal(f) // which has only texts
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
