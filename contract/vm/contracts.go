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

// Contracts are stored as rows of ContractTable, keyed by name.
const (
	ContractTable = table.ContractTable
	SourceField   = "source"
	KindField     = "kind"
	// KindProgram is the kind of a contract with functions.
	KindProgram = "program"

	// LanguageField holds the number of the contract's language, unless that is languages.First. It is used
	// from edition 2 on, as are the fields below.
	LanguageField = "language"
	// ClosedField is true if only an administrator may change the contract, even if it has closed no table.
	ClosedField = "closed"
	// ChecksumField holds the SHA-256 of a source that is stored as bytes rather than as text (a packed
	// source). It is in hexadecimal, and lets a diff identify the source.
	ChecksumField = "checksum"
	// upgradesField lists the upgrade functions that have run.
	upgradesField = "upgrades"
)

// Contract is a compiled contract with functions. It is immutable.
type Contract struct {
	*lang.Interface
	Name     string
	Language languages.Language
	// Waits lists the upgrade functions that have not run yet, in the order in which they are to run.
	Waits []*lang.Function

	program lang.Program // nil if the row has no program that compiles
	row     []byte

	builtin *builtin.Contract // nil for a contract that is stored in a row
	schemas []tableDefinition // the tables of a built-in contract
}

// contractKey returns the state key of a contract.
func contractKey(name string) ([]byte, error) { return key.Row(ContractTable, key.Text(name)) }

// Find returns the named contract, or nil if it does not exist or does not compile.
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

// compile compiles the row of a contract. The result's program is nil if the row has no valid program.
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
	program, err := language.CompileStored(name, source)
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

// stillCompiles reports whether a contract still compiles after its row has changed from before to row. A
// compressed source is slow to read, and reading it costs no steps, so it is read only if the change sets a
// new source. A change that keeps the compressed source must also keep the contract's kind, language and
// checksum.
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

// SourceFields returns the fields of a contract's row that hold its source, sorted by name. The error is a
// *lang.Error.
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

// SourceIn returns the source in a contract's row, and false if the row has no valid source for the language.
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

// isFirstLanguage reports whether the contract is written in languages.First. That language has no file
// values. Its calls are checked neither for reentrancy, nor for callees that any writer may change.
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

// findFunction returns a public function with its contract, or a refusal.
func (rt *Runtime) findFunction(view execution.Reader, contractName, name string) (*Contract, *lang.Function, error) {
	return rt.findFunctionFor(view, contractName, name, false)
}

// findFunctionFor is like findFunction, but also finds private functions if isOwn is set, which means that
// the caller is the contract itself.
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
