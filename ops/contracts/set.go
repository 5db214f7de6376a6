package contracts

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/rule"
	"aergo/contract/vm"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// deployment holds the state of adding a program to the pending transactions.
type deployment struct {
	ctx     context.Context
	script  *edit.Script
	name    string
	message string // argument for a module's instantiate or migrate
	*lang.Interface
}

// setProgram adds pending transactions for a program, its tables, and its upgrades that have not run yet.
func setProgram(
	ctx context.Context, r *plumbing.Repository, name string, language languages.Language, source, message string,
) (edit.PendingSummary, error) {
	p, err := language.CompileAs(name, source)
	if err != nil {
		return edit.PendingSummary{}, programError(err)
	}
	fields, err := vm.SourceFields(source, language)
	if err != nil {
		return edit.PendingSummary{}, programError(err)
	}
	row := contractRow(name, vm.KindProgram, fields...)
	row.Fields = append(row.Fields, value.Field{Name: vm.LanguageField, Enc: value.AppendUint(nil, language.Number)})

	return edit.RunScript(ctx, r, "contract", false, func(script *edit.Script) error {
		s := &deployment{ctx: ctx, script: script, name: name, message: message, Interface: p.Describe()}
		before, _, err := s.findContract(name)
		if err != nil {
			return err
		}
		if before != nil && before.Language.Number == languages.WebAssembly && language.Number != languages.WebAssembly {
			row.Unset = []string{vm.ChecksumField}
		}
		if err := script.Write([]table.Spec{row}); err != nil { // must precede the closing of its tables
			return err
		}
		if err := s.runUpgrades(); err != nil {
			return err
		}
		if s.message != "" {
			return unusedMessageError(name)
		}
		if err := s.makeTables(func(edit.Rule) bool { return true }); err != nil {
			return err
		}
		if err := s.closeCallees(name, map[string]bool{}); err != nil {
			return err
		}
		return checkNames(p, s.columnNames)
	})
}

// findContract returns the named contract as of the writes made so far, or nil if there is none. It also
// reports whether the contract is closed, so that only an administrator can change it.
func (s *deployment) findContract(name string) (c *vm.Contract, closed bool, err error) {
	now, err := s.script.State()
	if err != nil {
		return nil, false, err
	}
	return findProgram(s.ctx, now, name)
}

// runUpgrades calls the upgrade functions that have not run yet. It first adds the new columns, so that the
// functions can fill them before the new rules apply.
func (s *deployment) runUpgrades() error {
	c, _, err := s.findContract(s.name)
	if c == nil || len(c.Waits) == 0 {
		return err
	}
	if err := s.makeTables(func(r edit.Rule) bool { return r.Kind == string(lang.RuleDefault) }); err != nil {
		return err
	}

	if c.Language.Number == languages.WebAssembly {
		return s.initModule(c.Waits[0].Name)
	}
	for _, f := range c.Waits {
		if _, err := s.script.Call(&table.Call{Contract: s.name, Function: f.Name, Steps: lang.MaxSteps}); err != nil {
			return fmt.Errorf("upgrade: %w", err)
		}
	}
	return nil
}

// makeTables creates or updates the program's tables with their columns, and with the rules for which
// isWanted returns true.
func (s *deployment) makeTables(isWanted func(edit.Rule) bool) error {
	for _, t := range s.Tables {
		req, err := schemaChangeFor(s.script, t, s.name)
		if err != nil {
			return err
		}
		req.Rules = slices.DeleteFunc(req.Rules, func(r edit.Rule) bool { return !isWanted(r) })

		_, err = s.script.ChangeSchema(req)
		if errors.Is(err, edit.ErrBreaksRule) { // the refusal names the table
			return err
		}
		if err != nil {
			prefix := "table " + t.Name + ": " // the message names the table once
			return fmt.Errorf("%s%s%.0w", prefix, strings.TrimPrefix(err.Error(), prefix), err)
		}
	}
	return nil
}

// closeCallees ensures that a closed contract, which only an administrator can change, depends only on closed
// contracts. It visits every contract that the named contract calls by name, directly or indirectly. If such
// a callee is not closed, closeCallees closes it if it has no tables, which affects no rows, and otherwise
// fails.
func (s *deployment) closeCallees(name string, seen map[string]bool) error {
	c, closed, err := s.findContract(name)
	if !closed || seen[name] {
		return err
	}
	seen[name] = true

	for _, f := range c.Functions {
		for _, out := range f.Calls {
			if err := s.closeCallee(name, out); err != nil {
				return err
			}
			if err := s.closeCallees(out.Contract, seen); err != nil {
				return err
			}
		}
	}
	return nil
}

// closeCallee closes a contract because it is called by a closed contract, whose name is the argument caller.
// It fails if the called contract does not exist, or if it is not closed and has tables.
func (s *deployment) closeCallee(caller string, out lang.ExternalFunction) error {
	called, closed, err := s.findContract(out.Contract)
	refusal := &lang.Error{Message: caller + " " + vm.CallsOpen + ": "}
	switch {
	case err != nil || closed:
		return err
	case called == nil:
		refusal.Message += "there is no contract " + out.Contract + " yet, and anyone could create it"
		refusal.Help = "create it first: aergo contract set " + out.Contract + " FILE"
	case len(called.Tables) > 0:
		refusal.Message += out.Contract + " is not closed"
		refusal.Help = "write CLOSED after its tables; aergo contract close " + out.Contract + " closes only its functions"
	default:
		return s.script.Write([]table.Spec{closeSpec(out.Contract, true)})
	}
	return &ProgramError{refusal}
}

// closeSpec returns the operation that closes or reopens a contract.
func closeSpec(name string, closed bool) table.Spec {
	spec := table.Spec{Code: table.Put, Table: contractTable, Key: []rowkey.Component{rowkey.Text(name)}}
	if closed {
		spec.Fields = []value.Field{{Name: vm.ClosedField, Enc: value.AppendBool(nil, true)}}
	} else {
		spec.Unset = []string{vm.ClosedField}
	}
	return spec
}

// columnNames returns the names of a table's columns, nil if there is no such table.
func (s *deployment) columnNames(name string) ([]string, error) {
	schema, err := s.script.Schema(name)
	if err != nil || schema == nil {
		return nil, err
	}
	names := slices.Clone(schema.Key)
	for _, c := range schema.Columns {
		names = append(names, c.Name)
	}
	return names, nil
}

// schemaChangeFor returns the schema change that gives a table the key, columns and rules that a program
// declares for it.
func schemaChangeFor(s *edit.Script, t *lang.Table, contractName string) (edit.SchemaChange, error) {
	req := edit.SchemaChange{Table: t.Name}
	schema, err := s.Schema(t.Name)
	if err != nil {
		return req, err
	}
	if schema == nil || !slices.Equal(schema.Key, t.Key) {
		req.Key = t.Key
	}
	for _, c := range t.Columns {
		typ, err := value.ParseType(c.Type)
		if err != nil {
			return req, err
		}
		digits := uint64(c.Digits)
		if had, ok := schema.Column(c.Name); !ok || had.Type != typ || had.Found || digits > 0 && had.Digits != digits {
			req.Columns = append(req.Columns, table.Column{Name: c.Name, Type: typ, Digits: digits})
		}
	}
	for _, d := range t.Rules {
		r, err := edit.RuleOf(d)
		if err != nil {
			return req, err
		}
		req.Rules = append(req.Rules, r)
	}
	set := rule.Of(t.Name, schema)
	switch {
	case t.Closed:
		req.Rules = append(req.Rules, edit.Rule{Kind: string(rule.Closed), Table: contractName})
	case set != nil && set.By == contractName:
		req.DropRules = []string{string(rule.Closed)}
	}
	return req, nil
}
