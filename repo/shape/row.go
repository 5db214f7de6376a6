package shape

import (
	"encoding/json"
	"slices"
	"time"

	"aergo/contract/resolver"
	"aergo/contract/rule"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/equal"
	"aergo/table/value"
)

// Table is a table and how many rows it has.
type Table struct {
	Table string `json:"table"`
	Rows  uint64 `json:"rows"`
}

// Schema is a table's columns and key.
type Schema struct {
	Table   string      `json:"table"`
	Key     []string    `json:"key"`
	Columns []Column    `json:"columns"`
	Rules   []TableRule `json:"rules,omitempty"`
	Indexes []Index     `json:"indexes,omitempty"` // declared indexes only, not the indexes of rules
	// Constraints lists those of SQL about which Key, Rules and Indexes do not say everything.
	Constraints []Constraint `json:"constraints,omitempty"`
	Comment     string       `json:"comment,omitempty"`
	// EqualRows is "once" or "both" if a merge does not ask about equal new rows.
	EqualRows string `json:"equal_rows,omitempty"`
	// Exceptions lists the cells whose text does not fit their column's type. It is set only if the caller
	// has searched for them; see FindExceptions.
	Exceptions []Exceptions `json:"exceptions,omitempty"`
}

// TableRule is a rule of a table.
type TableRule struct {
	Name    string   `json:"name"`
	Kind    string   `json:"kind"`
	Columns []string `json:"columns"`
	Says    string   `json:"says"`
}

// Rules returns the JSON form of a schema's rules.
func Rules(s *table.Schema) []TableRule {
	var out []TableRule
	for _, f := range s.Rules {
		r, err := rule.Parse(f)
		if err != nil || r.Kind == rule.Referenced || s.Suspends(r.Columns) {
			continue
		}
		out = append(out, TableRule{Name: r.ID, Kind: string(r.Kind), Columns: columnNames(s, r.Columns), Says: r.Describe(s)})
	}
	return out
}

// Index is an index that a table declares.
type Index struct {
	Name    string   `json:"name"`
	Columns []string `json:"columns"`
}

// Indexes returns the JSON form of a schema's indexes.
func Indexes(s *table.Schema) []Index {
	isGone := func(id string) bool {
		return !slices.ContainsFunc(s.Columns, func(c table.Column) bool { return c.Field() == id })
	}

	var out []Index
	for _, x := range s.Indexes {
		if slices.ContainsFunc(x.Columns, isGone) { // a merge has dropped a column of the index
			continue
		}
		out = append(out, Index{x.Name, columnNames(s, x.Columns)})
	}
	return out
}

// columnNames returns the present names of columns, given their ids.
func columnNames(s *table.Schema, ids []string) []string {
	return mapSlice(ids, s.NameOf)
}

// Column is a column of a table.
type Column struct {
	Name string `json:"name"`
	Type string `json:"type"`
	Key  bool   `json:"key"`
	// Counter is set if concurrent edits of the column's numbers are summed instead of conflicting.
	Counter bool `json:"counter,omitempty"`
	// OnConflict is the rule by which a merge ends the conflicts in the column.
	OnConflict string `json:"on_conflict,omitempty"`
	// Equal is "once" if a merge counts two equal changes of a number once, without asking.
	Equal string `json:"equal,omitempty"`

	// These are in the words of SQL, and are set only by Definition.
	Declared  string `json:"declared,omitempty"` // the type
	Default   string `json:"default,omitempty"`  // unless it is a constant, which is a rule
	Generated string `json:"generated,omitempty"`
	Comment   string `json:"comment,omitempty"`
}

// OfSchema returns the JSON form of a table's schema. Key columns that the schema does not declare get the
// type any.
func OfSchema(name string, s *table.Schema) Schema {
	out := Schema{Table: name, Key: cloneNonNil(s.Key), Columns: []Column{}, Rules: Rules(s), Indexes: Indexes(s)}
	out.EqualRows = string(equal.AnswerOf(s, ""))
	stated := map[string]bool{}
	for _, c := range s.Columns {
		stated[c.Name] = true
		out.Columns = append(out.Columns, Column{
			Name: c.Name, Type: c.Type.String(), Key: slices.Contains(s.Key, c.Name), Counter: c.Counter,
			OnConflict: string(resolver.RuleOf(s, c.Field())), Equal: string(equal.AnswerOf(s, c.Field())),
		})
	}
	for _, k := range s.Key {
		if !stated[k] {
			out.Columns = append(out.Columns, Column{Name: k, Type: value.TypeAny.String(), Key: true})
		}
	}
	return out
}

// Difference is a row, or a schema, that differs between two states.
type Difference struct {
	Table  string                     `json:"table"`
	Key    json.RawMessage            `json:"key"` // null for the table's schema
	Kind   string                     `json:"kind"`
	Fields map[string]json.RawMessage `json:"fields"` // [OLD,NEW]
	// FieldsAdded names the fields of a changed row that are missing in the old state, and FieldsRemoved the
	// fields that are missing in the new state. They are needed because null in Fields can also be a value.
	FieldsAdded   []string `json:"fields_added,omitempty"`
	FieldsRemoved []string `json:"fields_removed,omitempty"`
}

// OfDifference returns the JSON form of a difference.
func OfDifference(d repo.Difference) Difference {
	out := Difference{Table: d.Table, Key: Key(d.Key), Kind: string(d.Kind), Fields: map[string]json.RawMessage{}}
	for _, f := range d.Fields {
		pair := append([]byte{'['}, Value(f.Old)...)
		pair = append(append(pair, ','), Value(f.New)...)
		out.Fields[f.Name] = append(pair, ']')
		switch {
		case d.Kind != repo.Changed:
		case f.Old == nil:
			out.FieldsAdded = append(out.FieldsAdded, f.Name)
		case f.New == nil:
			out.FieldsRemoved = append(out.FieldsRemoved, f.Name)
		}
	}
	return out
}

// FieldBlame is the origin of a field's value.
type FieldBlame struct {
	Field   string          `json:"field"`
	Value   json.RawMessage `json:"value"`
	Block   object.Hash     `json:"block"`
	Height  uint64          `json:"height"`
	Time    time.Time       `json:"time"`
	Author  string          `json:"author"`
	Batch   object.Hash     `json:"batch"`
	Message string          `json:"message"`
	Commit  object.Hash     `json:"commit,omitzero"` // the author's commit, which Block has made or merged

	SignedByHost bool `json:"signed_by_host,omitempty"` // with a key that the host keeps for the author
	IsCutOff     bool `json:"cut_off,omitempty"`        // older than the history of a shallow clone
}

// RowBlame is a row with the commit that last changed it.
type RowBlame struct {
	Key     json.RawMessage `json:"key"`
	Commit  object.Hash     `json:"commit,omitzero"`
	Time    time.Time       `json:"time"`
	Author  string          `json:"author"`
	Message string          `json:"message"`

	SignedByHost bool `json:"signed_by_host,omitempty"`
	IsCutOff     bool `json:"cut_off,omitempty"`
}

// OfRowBlame returns the JSON form of the last change of a row.
func OfRowBlame(b repo.RowBlame) RowBlame {
	return RowBlame{
		Key: Key(b.Key), Commit: b.Commit, Time: b.Time, Author: b.Author.Name, Message: b.Note,
		SignedByHost: b.SignedByHost, IsCutOff: b.IsCutOff,
	}
}

// OfFieldBlame returns the JSON form of the origin of a field's value.
func OfFieldBlame(b repo.FieldBlame) FieldBlame {
	return FieldBlame{
		Field: b.Field, Value: Value(b.Value), Block: b.Block, Height: b.Height,
		Time: b.Time, Author: b.Author.Name, Batch: b.Batch, Message: b.Note,
		Commit: b.Commit, SignedByHost: b.SignedByHost, IsCutOff: b.IsCutOff,
	}
}

// Contract is a contract as the commands that list and show contracts print it.
type Contract struct {
	Name   string      `json:"name"`
	Kind   string      `json:"kind"`
	Hash   object.Hash `json:"hash"`
	Bytes  int         `json:"bytes"`
	Source string      `json:"source,omitempty"`
	Module []byte      `json:"module,omitempty"` // set instead of Source for a WebAssembly contract
	// Language is the number of a program's language. Closed is set if only an administrator can change the
	// contract.
	Language uint64 `json:"language,omitempty"`
	Closed   bool   `json:"closed,omitempty"`
	Waits    string `json:"waits,omitempty"` // the upgrade function that has to run first
}

// OfSource returns the JSON form of a contract with its source.
func OfSource(c repo.Contract) Contract {
	out := OfContract(c)
	if c.IsModule() {
		out.Module = c.Source
	} else {
		out.Source = string(c.Source)
	}
	return out
}

// OfContract returns the JSON form of a contract, without its source.
func OfContract(c repo.Contract) Contract {
	out := Contract{Name: c.Name, Kind: c.Kind, Hash: c.Hash, Bytes: len(c.Source), Closed: c.Closed, Waits: c.Waits}
	if c.IsProgram() {
		out.Language = c.Language
	}
	return out
}
