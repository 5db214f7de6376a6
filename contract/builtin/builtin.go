// Package builtin turns Go functions into a contract. A built-in contract belongs to an edition: every
// repository has it without deploying it, and it cannot be changed. It is called like any other contract, so
// its calls are signed, run again in merges, and can be proven.
//
// The first transaction that calls the contract creates its tables. Only its functions can change them; an
// administrator cannot.
//
// The contracts themselves are in other packages; package languages registers them.
package builtin

import (
	"crypto/sha256"
	"slices"
	"strings"

	"aergo/contract/lang"
)

// Part is some tables and functions of a contract, so that several packages can make one.
type Part struct {
	Tables    []*lang.Table
	Functions []Function
	Guard     Guard // of the contract; one part at most has one
}

// Guard may refuse a function of another contract, or a rule, that reads a table which has a dot in its name,
// and which Function.Defines has made or might. It changes nothing.
type Guard func(in Host, r Read) error

// Read is the lookup of one row, or the beginning of a search. Each row that a search finds is a Read, too.
type Read struct {
	Table *lang.Table
	// From is the encoded key of the row. A search finds only keys from From on and below To.
	From, To []byte
	Key      []lang.Value // of the row; nil for a search
	Prefix   []lang.Value // of a search: the first values that all its keys share
	Exists   bool         // the table has the row
}

// Function is a function of a contract. New gives it its digest.
type Function struct {
	lang.Function
	// Run is what it does: a pure function of the call. It has one argument for each parameter, NULL or of
	// its type.
	Run func(c *Call) (lang.Value, error)
	// Defines returns the tables that a call with such arguments needs besides those of the contract, and may
	// be nil. They are made, or get these columns, before Run; not if Run refuses. Only a transaction calls
	// such a function. A table without a key is to go, and Run deletes its rows.
	Defines func(args []lang.Value) []*lang.Table
	// HandsOver says that it calls Host.HandOver, for the table that its first argument names.
	HandsOver bool
}

// Contract is a contract of functions in Go. It implements lang.Program.
type Contract struct {
	lang.Interface
	functions map[string]*Function
	guard     Guard
}

// New returns the contract that some parts make. All its tables are closed.
func New(name, comment string, parts ...Part) *Contract {
	c := &Contract{Interface: lang.Interface{Comment: comment}, functions: map[string]*Function{}}
	for _, part := range parts {
		c.Tables = append(c.Tables, part.Tables...)
		if part.Guard != nil {
			c.guard = part.Guard
		}
		for _, f := range part.Functions {
			f.Digest = sha256.Sum256([]byte("aergo/builtin/" + name + "." + f.Name))
			c.Functions, c.functions[f.Name] = append(c.Functions, &f.Function), &f
		}
	}
	return c
}

// GuardOf returns the guard of a table that the contract has made, nil for none.
func (c *Contract) GuardOf(table string) Guard {
	if slices.ContainsFunc(c.Tables, func(t *lang.Table) bool { return t.Name == table }) {
		return nil
	}
	return c.guard
}

// MayDefine reports whether a function of the contract makes tables of its own.
func (c *Contract) MayDefine(f *lang.Function) bool { return c.functions[f.Name].Defines != nil }

// HandsOver reports whether a function of the contract hands rows over.
func (c *Contract) HandsOver(f *lang.Function) bool { return c.functions[f.Name].HandsOver }

// Defines returns the tables that a call needs besides those of the contract.
func (c *Contract) Defines(f *lang.Function, args []lang.Value) []*lang.Table {
	if !c.MayDefine(f) || checkArguments(f, args) != nil {
		return nil
	}
	return c.functions[f.Name].Defines(args)
}

// Run implements lang.Program. The ledger has to be a Host.
func (c *Contract) Run(l lang.Ledger, in lang.Invocation) (lang.Value, int, error) {
	if err := checkArguments(in.Function, in.Args); err != nil {
		return lang.Value{}, 0, err
	}

	call := &Call{Host: l.(Host), Args: in.Args, Depth: in.Depth, limit: in.Steps}
	answer, err := c.functions[in.Function.Name].Run(call)
	return answer, call.steps, err
}

// checkArguments refuses arguments that are not those of a function.
func checkArguments(f *lang.Function, args []lang.Value) error {
	if len(args) != len(f.Parameters) {
		return lang.Refuse("it takes %d arguments, not %d", len(f.Parameters), len(args))
	}
	for i, p := range f.Parameters {
		if !fits(p.Type, args[i]) {
			return lang.Refuse("%s must be of type %s, not %s", p.Name, strings.ToUpper(p.Type), args[i].Kind())
		}
	}
	return nil
}

func fits(typ string, v lang.Value) bool {
	switch v.Kind() {
	case lang.Null:
		return true
	case lang.Number:
		_, isWhole := v.Whole()
		return typ == "any" || typ == "decimal" || typ == "integer" && isWhole
	}
	names := [...]string{lang.Bool: "bool", lang.Text: "text", lang.Bytes: "bytes", lang.List: "list", lang.File: "file", lang.Unknown: ""}
	return typ == "any" || typ == names[v.Kind()]
}
