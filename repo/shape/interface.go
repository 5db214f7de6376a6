package shape

import (
	"encoding/hex"
	"encoding/json"

	"aergo/contract/lang"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/object"
)

// Interface describes the tables, functions and events that a contract offers to its callers.
type Interface struct {
	Name      string          `json:"name"`
	Hash      object.Hash     `json:"hash"` // hash of the source
	Language  uint64          `json:"language"`
	Closed    bool            `json:"closed"`
	Comment   string          `json:"comment"`
	Tables    []DeclaredTable `json:"tables"`
	Functions []Function      `json:"functions"` // the functions that are not private
	Events    []DeclaredEvent `json:"events"`
}

// DeclaredTable is a table as the source of a contract declares it.
type DeclaredTable struct {
	Table   string         `json:"table"`
	Key     []string       `json:"key"`
	Columns []TypedName    `json:"columns"`
	Rules   []DeclaredRule `json:"rules"`
	Closed  bool           `json:"closed"`
}

// TypedName is a column or a parameter.
type TypedName struct {
	Name   string `json:"name"`
	Type   string `json:"type"`
	Digits int    `json:"digits,omitempty"` // digits after the decimal point, if declared
}

// DeclaredRule is a rule of a DeclaredTable.
type DeclaredRule struct {
	Kind    string          `json:"kind"`
	Name    string          `json:"name,omitempty"`
	Columns []string        `json:"columns,omitempty"`
	Check   string          `json:"check,omitempty"`
	Table   string          `json:"table,omitempty"` // the table that a reference refers to
	Default json.RawMessage `json:"default,omitempty"`
}

// Function is a function of a contract.
type Function struct {
	Name       string      `json:"name"`
	Comment    string      `json:"comment"`
	Parameters []TypedName `json:"parameters"`
	Returns    string      `json:"returns"` // the return type; empty if it is not declared
	Digest     string      `json:"digest"`
	// OnlyAnswers is set if the function changes no row, emits no event and calls no other contract, for any
	// arguments.
	OnlyAnswers bool     `json:"only_answers"`
	Writes      []string `json:"writes"`
	Calls       []string `json:"calls"` // functions of other contracts, as CONTRACT.FUNCTION
	CallsAny    bool     `json:"calls_any,omitempty"`
	Reentrant   bool     `json:"reentrant,omitempty"`
	Upgrade     bool     `json:"upgrade,omitempty"`
}

// DeclaredEvent is an event that a contract may emit.
type DeclaredEvent struct {
	Event  string   `json:"event"`
	Values []string `json:"values"` // names of the values; empty where the source gives no name
}

// OfInterface returns the JSON form of a contract's interface. It fails if c.Describe does.
func OfInterface(c repo.Contract) (Interface, error) {
	p, err := c.Describe()
	if err != nil {
		return Interface{}, err
	}

	out := Interface{
		Name: c.Name, Hash: c.Hash, Language: c.Language, Closed: c.Closed, Comment: p.Comment,
		Tables: mapSlice(p.Tables, ofDeclaredTable), Functions: []Function{},
		Events: mapSlice(p.Events(), func(e lang.Event) DeclaredEvent { return DeclaredEvent{e.Name, e.Names} }),
	}
	for _, f := range p.Functions {
		if !f.Private {
			out.Functions = append(out.Functions, ofFunction(f))
		}
	}
	return out, nil
}

// Function returns the function with the given name. It returns false if there is no such function, or if it
// is private.
func (i Interface) Function(name string) (Function, bool) {
	return lists.Find(i.Functions, func(f Function) bool { return f.Name == name })
}

func ofDeclaredTable(t *lang.Table) DeclaredTable {
	out := DeclaredTable{Table: t.Name, Key: t.Key, Columns: mapSlice(t.Columns, ofTyped), Rules: []DeclaredRule{}, Closed: t.Closed}
	for _, r := range t.Rules {
		rule := DeclaredRule{Kind: string(r.Kind), Name: r.Name, Columns: r.Columns, Check: r.Check, Table: r.Table}
		if enc, err := r.Default.Append(nil); err == nil && r.Kind == lang.RuleDefault {
			rule.Default = Value(enc)
		}
		out.Rules = append(out.Rules, rule)
	}
	return out
}

func ofFunction(f *lang.Function) Function {
	return Function{
		Name: f.Name, Comment: f.Comment, Parameters: mapSlice(f.Parameters, ofTyped),
		Returns: f.Returns, Digest: hex.EncodeToString(f.Digest[:]),
		OnlyAnswers: len(f.Writes)+len(f.Calls) == 0 && !f.Tells && !f.CallsAny && !f.Upgrade,
		Writes:      cloneNonNil(f.Writes), CallsAny: f.CallsAny, Reentrant: f.Reentrant, Upgrade: f.Upgrade,
		Calls: mapSlice(f.Calls, func(c lang.ExternalFunction) string { return c.Contract + "." + c.Function }),
	}
}

func ofTyped(c lang.Column) TypedName { return TypedName(c) }
