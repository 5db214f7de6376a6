package vm

import (
	"bytes"
	"slices"
	"strings"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// Contracts are rows of a table, by their names.
const (
	ContractTable = table.ContractTable
	SourceField   = "source"
	KindField     = "kind"
	// KindProgram is the kind of a contract with functions.
	KindProgram = "program"

	// LanguageField has the number of the contract's language, unless that is the first. It counts from
	// edition 2 on, as do the fields below.
	LanguageField = "language"
	// ClosedField is true if only an administrator changes the contract, whether it has closed a table or
	// not.
	ClosedField = "closed"
	// ChecksumField has the SHA-256 of a source that is packed, in hexadecimal digits, so that a difference
	// identifies it.
	ChecksumField = "checksum"
	// upgradesField lists the upgrade functions that have run.
	upgradesField = "upgrades"
)

// Contract is a contract with functions, as its row has it. It is immutable.
type Contract struct {
	*lang.Interface
	Name     string
	Language languages.Language
	// Waits are the upgrade functions that have not run yet, in their order.
	Waits []*lang.Function

	program lang.Program // nil if the row has none that compiles
	row     []byte

	builtin *builtin.Contract // nil for one that has a row
	schemas []tableDefinition // of the tables of a built-in one
}

// contractKey returns the state key of a contract.
func contractKey(name string) ([]byte, error) { return key.Row(ContractTable, key.Text(name)) }

// Find returns a contract, nil if there is none of the name that compiles.
func (rt *Runtime) Find(view execution.Reader, name string) (*Contract, error) {
	if c, err := rt.builtin(name); c != nil || err != nil {
		return c, err
	}

	k, err := contractKey(name)
	if err != nil {
		return nil, nil //nolint:nilerr // nothing has such a name
	}
	row, ok, err := view.Row(k)
	if err != nil || !ok {
		return nil, err
	}

	c := rt.compiled.get(name)
	if c == nil || !bytes.Equal(c.row, row) {
		c = rt.compile(strings.Clone(name), bytes.Clone(row))
		rt.compiled.put(c)
	}
	if c.program == nil {
		return nil, nil
	}
	return c, nil
}

// compile reads the row of a contract.
func (rt *Runtime) compile(name string, row []byte) *Contract {
	c := &Contract{Name: name, row: row}
	number := uint64(languages.First)
	if enc, ok := table.Lookup(row, LanguageField); ok && editions.Of(rt.Edition()).ContractLanguages {
		number, _ = value.AsUint(enc)
	}
	language, known := rt.languages.ByNumber(number)
	if !known || !isProgram(row) {
		return c
	}
	source, ok := SourceIn(row, language)
	if !ok {
		return c
	}
	program, err := language.CompileAs(name, source)
	if err != nil {
		return c
	}

	c.Language, c.program, c.Interface = language, program, program.Describe()
	ran := c.upgrades()
	for _, f := range c.Functions {
		if f.Upgrade && !slices.Contains(ran, upgradeMarker(f)) && (f.Version == "" || len(ran) > 0) {
			c.Waits = append(c.Waits, f)
		}
	}
	return c
}

// stillCompiles reports whether a change leaves a row that compiles. A packed source takes long to read and
// no steps, so it is read only for whoever sends it: a change that keeps it has to keep all that says what it
// is.
func (rt *Runtime) stillCompiles(before, row []byte) bool {
	isKept := func(field string) bool {
		was, _ := table.Lookup(before, field)
		now, _ := table.Lookup(row, field)
		return bytes.Equal(was, now)
	}
	source, _ := table.Lookup(row, SourceField)
	if _, isPacked := value.AsBytes(source); isPacked && isKept(SourceField) && editions.Of(rt.Edition()).ContractLanguages {
		return isKept(KindField) && isKept(LanguageField) && isKept(ChecksumField)
	}
	return rt.compile("", row).program != nil
}

// SourceFields returns the fields of a contract's row that hold its source, by ascending names. The error is
// an *lang.Error.
func SourceFields(source string, language languages.Language) ([]value.Field, error) {
	packer, ok := language.Language.(lang.Packer)
	if !ok {
		return []value.Field{{Name: SourceField, Enc: value.AppendText(nil, source)}}, nil
	}
	packed, err := packer.Pack(source)
	return []value.Field{
		{Name: ChecksumField, Enc: value.AppendText(nil, checksumOf(source))}, {Name: SourceField, Enc: value.AppendBytes(nil, packed)},
	}, err
}

// SourceIn returns the source in a contract's row, and false if it has none of a language.
func SourceIn(row []byte, language languages.Language) (string, bool) {
	packer, ok := language.Language.(lang.Packer)
	if !ok {
		return textIn(row, SourceField)
	}
	enc, _ := table.Lookup(row, SourceField)
	packed, _ := value.AsBytes(enc)
	source, ok := packer.Unpack(packed)
	checksum, _ := textIn(row, ChecksumField)
	return source, ok && checksum == checksumOf(source)
}

func checksumOf(source string) string { return object.Sum([]byte(source)).String() }

// isFirstLanguage reports whether the contract is of the first language, which knows no files and has no
// guards.
func (c *Contract) isFirstLanguage() bool { return c.Language.Number == languages.First }

func isProgram(row []byte) bool {
	kind, _ := textIn(row, KindField)
	return kind == KindProgram
}

// textIn returns the text in a field of a row, and whether there is one.
func textIn(row []byte, field string) (string, bool) {
	enc, _ := table.Lookup(row, field)
	text, ok := value.AsText(enc)
	return string(text), ok
}

// findFunction returns a function that may be called with its contract, or refuses.
func (rt *Runtime) findFunction(view execution.Reader, contractName, name string) (*Contract, *lang.Function, error) {
	return rt.findFunctionFor(view, contractName, name, false)
}

// findFunctionFor is like findFunction, for a caller who may be the contract itself, and then has the private
// ones, too.
func (rt *Runtime) findFunctionFor(view execution.Reader, contractName, name string, isOwn bool) (*Contract, *lang.Function, error) {
	c, err := rt.Find(view, contractName)
	if err != nil {
		return nil, nil, err
	}
	if c == nil {
		return nil, nil, lang.Refuse("there is no contract %s", contractName)
	}
	f := c.Function(name)
	if f == nil || f.Private && !isOwn {
		return nil, nil, lang.Refuse("contract %s has no function %s that others may call", contractName, name)
	}
	return c, f, nil
}
