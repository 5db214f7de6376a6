package contracts

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"aergo/branch"
	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/vm"
	"aergo/internal/hint"
	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/table"
	"aergo/table/value"
)

// IsModule reports whether the contract is a WebAssembly module, whose source is binary.
func (c *Contract) IsModule() bool { return c.IsProgram() && c.Language == languages.WebAssembly }

// Text returns the source, or for a module a readable summary.
func (c *Contract) Text() string {
	if !c.IsModule() {
		return string(c.Source)
	}

	var text strings.Builder
	fmt.Fprintf(&text, "A WebAssembly module of %d bytes\nchecksum  %s\n", len(c.Source), c.Hash)
	if offers, err := c.Describe(); err == nil {
		fmt.Fprintf(&text, "table     %s\n", offers.Tables[0].Name)
		for _, f := range offers.Functions {
			names := lists.Map(f.Parameters, func(p lang.Column) string { return p.Name })
			fmt.Fprintf(&text, "function  %-16s  %s\n", f.Name+"("+strings.Join(names, ", ")+")", f.Comment)
		}
	}
	return text.String()
}

// checkModule returns an error if blocks would not accept a module. Modules have no test cases to run.
func checkModule(source string) error {
	language, _ := languages.Of(branch.Edition).ByNumber(languages.WebAssembly)
	_, err := language.Compile(source)
	if err == nil {
		_, err = vm.SourceFields(source, language)
	}
	return programError(err)
}

// initModule calls a module's instantiate or migrate function, and consumes s.message as its argument.
func (s *deployment) initModule(function string) error {
	message := s.message
	s.message = ""
	_, err := s.script.Call(&table.Call{
		Contract: s.name, Function: function, Args: [][]byte{value.AppendText(nil, cmp.Or(message, "{}"))}, Steps: lang.MaxSteps,
	})
	if errors.Is(err, edit.ErrContractRefuses) {
		return hint.With(err, fmt.Sprintf("the contract was not stored; pass the message for %s as the last argument: aergo contract set %s FILE %s", function, s.name, hint.Quote("{...}")))
	}
	return err
}

// addModuleHint adds a hint to the error of a call to a WebAssembly module, whose source the user cannot
// read.
func addModuleHint(err error, c *vm.Contract, function string) error {
	if err == nil || c == nil || c.Language.Number != languages.WebAssembly {
		return err
	}
	var own interface{ Hint() string }
	if errors.Is(err, edit.ErrSteps) || errors.As(err, &own) && own.Hint() != "" {
		return err
	}

	switch {
	case errors.Is(err, edit.ErrNoFunction) && c.Function(function) == nil:
		return hint.With(err, fmt.Sprintf(`send the module a message with execute or query: aergo call %s.execute %s`, c.Name, hint.Quote(fmt.Sprintf("{%q:{}}", function))))
	case errors.Is(err, edit.ErrContractRefuses):
		return hint.With(err, "the module's JSON schema lists its messages; aergo ls "+
			c.Tables[0].Name+" shows its stored data")
	}
	return err
}

// unusedMessageError returns the error for a request that sets a contract and supplies a message, although no
// WebAssembly module is instantiated or migrated with that message.
func unusedMessageError(contract string) error {
	err := fmt.Errorf("%w: a message is only used to instantiate a new module, or to migrate to a different one", ErrArguments)
	return hint.With(err, "omit the message: aergo contract set "+contract+" FILE")
}
