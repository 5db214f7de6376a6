// Package contracttest runs built-in contracts on tables in memory, so that their refusals can be tested
// without a repository. It enforces no types and no rules, and writes no blocks.
package contracttest

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/repo/editions"
	"aergo/repo/object"
)

// Lineage is the lineage of every Ledger.
var Lineage = object.Hash{0xaa}

// Ledger implements builtin.Host. Its exported fields describe the next call, and tests change them freely.
type Ledger struct {
	builtin.Host // nil; supplies the methods that no built-in contract calls

	T            *testing.T
	Edition      uint64 // the edition of the current block
	CallerName   string
	IsAdmin      bool
	Height       int   // of the block
	Millis       int64 // of the block; the call is signed at the same time
	Steps, Depth int
	Moved        bool
	KeyReplaced  bool
	OpenContract string // the one contract that is not closed
	Members      map[string]lang.Member

	// Answer and Failure are the result of any call of another contract. Calls lists those calls, each as
	// CONTRACT.FUNCTION.
	Answer  lang.Value
	Failure error
	Calls   []string

	contract *builtin.Contract
	tables   map[string]*lang.Table
	rows     map[rowID]lang.Row
	marks    []map[rowID]lang.Row
}

type rowID struct{ table, key string }

// storedRow has a value for each column of its table.
type storedRow []lang.Value

func (r storedRow) Value(column int) (lang.Value, error) { return r[column], nil }

// New returns a ledger with the empty tables of a contract. The administrator ada makes the calls.
func New(t *testing.T, contract *builtin.Contract) *Ledger {
	l := &Ledger{
		T: t, Edition: editions.Edition2, CallerName: "ada", IsAdmin: true, Height: 10, Millis: 1_800_000_000_000, Steps: 1_000_000,
		contract: contract, tables: map[string]*lang.Table{}, rows: map[rowID]lang.Row{},
	}
	l.Define(contract.Tables...)
	return l
}

// Define adds tables, or replaces their columns.
func (l *Ledger) Define(tables ...*lang.Table) {
	for _, t := range tables {
		l.tables[t.Name] = t
	}
}

// SignIn makes the following calls come from a person or contract that is not an administrator.
func (l *Ledger) SignIn(name string) {
	l.CallerName = name
	l.IsAdmin = false
}

// Try calls a function of the contract. Value converts the arguments, and missing ones are NULL. A refused
// call changes no rows.
func (l *Ledger) Try(function string, args ...any) (lang.Value, error) {
	at := slices.IndexFunc(l.contract.Functions, func(f *lang.Function) bool { return f.Name == function })
	in := lang.Invocation{Function: l.contract.Functions[at], Steps: l.Steps, Depth: l.Depth}
	in.Args = make([]lang.Value, len(in.Function.Parameters))
	for i, a := range args {
		in.Args[i] = Value(a)
	}

	l.Define(l.contract.Defines(in.Function, in.Args)...)
	before := maps.Clone(l.rows)
	answer, _, err := l.contract.Run(l, in)
	if err != nil {
		l.rows = before
	}
	return answer, err
}

// Run calls a contract function as Try does, but returns only the error.
func (l *Ledger) Run(function string, args ...any) error {
	_, err := l.Try(function, args...)
	return err
}

// Do calls a function as [Ledger.Try] does, and fails the test if the call fails.
func (l *Ledger) Do(function string, args ...any) lang.Value {
	l.T.Helper()
	answer, err := l.Try(function, args...)
	must.Do(l.T, err)
	return answer
}

// Value converts nil, a bool, int, string, []byte, fmt.Stringer or []any to a value.
func Value(v any) lang.Value {
	switch v := v.(type) {
	case nil:
		return lang.Value{}
	case lang.Value:
		return v
	case bool:
		return lang.OfBool(v)
	case int:
		return lang.OfInt(int64(v))
	case int64:
		return lang.OfInt(v)
	case string:
		return lang.OfText(v)
	case []byte:
		return lang.OfBytes(string(v))
	case fmt.Stringer:
		return lang.OfText(v.String())
	}

	list, _ := lang.OfList(values(v.([]any))) // fails only for lists that are too deep or too long
	return list
}

func values(all []any) (out []lang.Value) {
	for _, v := range all {
		out = append(out, Value(v))
	}
	return out
}

// Cells maps column names to values, which Value converts.
type Cells = map[string]any

// Put sets some columns of a row, and adds the row if it is missing. The cells must include the key.
func (l *Ledger) Put(table string, cells Cells) {
	t := l.tables[table]
	var key []lang.Value
	for _, name := range t.Key {
		key = append(key, Value(cells[name]))
	}

	row := make(storedRow, len(t.Columns))
	before, _ := l.rows[idOf(t, key)].(storedRow)
	copy(row, before)
	for name, v := range cells {
		row[t.ColumnIndex(name)] = Value(v)
	}
	l.rows[idOf(t, key)] = row
}

// PutRow stores a row of any type under a raw key. The row is usable only in a search over all rows of the
// table.
func (l *Ledger) PutRow(table, key string, row lang.Row) { l.rows[rowID{table, key}] = row }

// Cell returns a column of a row as plain text, or "no row".
func (l *Ledger) Cell(table, column string, key ...any) string {
	t := l.tables[table]
	row, ok := l.rows[idOf(t, values(key))].(storedRow)
	if !ok {
		return "no row"
	}
	return row[t.ColumnIndex(column)].Plain()
}

func idOf(t *lang.Table, key []lang.Value) rowID {
	id := rowID{table: t.Name}
	for _, v := range key {
		id.key += v.String() + "\x00"
	}
	return id
}
