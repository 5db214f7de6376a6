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

// Part is a subset of a contract's tables and functions, so that several packages can contribute to one
// contract.
type Part struct {
	Tables    []*lang.Table
	Functions []Function
	Guard     Guard // at most one part of a contract has a guard
}

// Guard checks a read that a rule or a function of another contract makes. It is asked about tables that have
// a dot in their name, and that Function.Defines has created or could create. It returns an error to refuse
// the read, and must not change any state.
type Guard func(in Host, r Read) error

// Read describes the lookup of one row, or the start of a search. Each row that a search finds is also
// reported as a Read.
type Read struct {
	Table *lang.Table
	// From is the encoded key of the row. For a search, [From, To) is the range of encoded keys.
	From, To []byte
	Key      []lang.Value // the row's key; nil for a search
	Prefix   []lang.Value // for a search, the leading key values that all its rows share
	Exists   bool         // the table has the row
}

// Function is a function of a built-in contract. New sets its digest.
type Function struct {
	lang.Function
	// Run implements the function, and must be a pure function of the call. The call has one argument for
	// each parameter, either NULL or of the parameter's type.
	Run func(c *Call) (lang.Value, error)
	// Defines, if not nil, returns the tables that a call with args needs in addition to the contract's own.
	// Before Run is called, each table is created or, if it exists, given the returned columns; if Run
	// refuses, that is undone. A returned table without a key means that the table is to be dropped, and Run
	// deletes its rows. A function with Defines can be called only directly by a transaction.
	Defines func(args []lang.Value) []*lang.Table
	// HandsOver is set if the function calls Host.HandOver for the table that its first argument names.
	HandsOver bool
}

// Contract is a contract whose functions are written in Go. It implements lang.Program.
type Contract struct {
	lang.Interface
	functions map[string]*Function
	guard     Guard
}

// New assembles a contract from parts. All its tables are closed: only the contract's functions can change
// them.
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

// GuardOf returns the [Guard] that checks other contracts' reads of a table, for a table that a function of c
// creates at run time. It returns nil for the tables in c.Tables, and if c has no guard.
func (c *Contract) GuardOf(table string) Guard {
	if slices.ContainsFunc(c.Tables, func(t *lang.Table) bool { return t.Name == table }) {
		return nil
	}
	return c.guard
}

// MayDefine reports whether f can define additional tables; see Function.Defines.
func (c *Contract) MayDefine(f *lang.Function) bool { return c.functions[f.Name].Defines != nil }

// HandsOver reports whether f calls Host.HandOver.
func (c *Contract) HandsOver(f *lang.Function) bool { return c.functions[f.Name].HandsOver }

// Defines returns the tables that a call of f with args needs in addition to the contract's own.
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

// checkArguments refuses args if their number or their types do not match the parameters of f.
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
