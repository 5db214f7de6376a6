package vm

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/relation"
	"aergo/contract/rule"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
	"aergo/table/value"
)

// This file lets tests of contracts set up a state without transactions, and read it as a program does.

// Install returns the rows, by state key, that store a contract and create its tables. The error is a
// *lang.Error if the source would not compile as a stored contract.
func (rt *Runtime) Install(name, source string, language uint64, closed bool) (map[string][]byte, error) {
	in, ok := rt.languages.ByNumber(language)
	if !ok {
		return nil, fmt.Errorf("there is no language %d", language)
	}
	p, err := in.CompileStored(name, source)
	if err != nil {
		return nil, err
	}

	k, err := contractKey(name)
	if err != nil {
		return nil, err
	}
	fields, err := SourceFields(source, in)
	if err != nil {
		return nil, err
	}
	fields = append(fields, []value.Field{
		{Name: ClosedField, Enc: value.AppendBool(nil, closed)},
		{Name: KindField, Enc: value.AppendText(nil, KindProgram)},
		{Name: LanguageField, Enc: value.AppendUint(nil, language)},
	}...)
	slices.SortFunc(fields, func(a, b value.Field) int { return strings.Compare(a.Name, b.Name) })
	rows := map[string][]byte{}
	if rows[string(k)], err = table.AppendRow(nil, fields); err != nil {
		return nil, err
	}

	for _, t := range p.Describe().Tables {
		if k, err = key.Schema(t.Name); err == nil {
			rows[string(k)], err = schemaOf(t, name)
		}
		if err != nil {
			return nil, fmt.Errorf("table %s: %w", t.Name, err)
		}
	}
	return rows, nil
}

// schemaOf returns the schema row of a table that a contract defines. Other tables may refer to the table.
func schemaOf(t *lang.Table, contractName string) ([]byte, error) {
	s := &table.Schema{Key: t.Key}
	for i, c := range t.Columns {
		typ, err := value.ParseType(c.Type)
		if err != nil {
			return nil, err
		}
		s.Columns = slices.DeleteFunc(s.Columns, func(had table.Column) bool { return had.Name == c.Name })
		s.Columns = append(s.Columns, table.Column{Name: c.Name, Type: typ, Position: uint64(i)})
	}
	s = s.Copy() // Copy indexes the columns by name

	rel := relation.Of(t.Name, s)
	s.Rules = append(s.Rules, (&rule.Rule{ID: string(rule.Referenced), Kind: rule.Referenced}).Field())
	if t.Closed {
		s.Rules = append(s.Rules, (&rule.Rule{ID: string(rule.Closed), Kind: rule.Closed, By: contractName}).Field())
	}
	for _, d := range t.Rules {
		r, err := rule.New(rel, d)
		if err != nil {
			return nil, err
		}
		s.Rules = append(s.Rules, r.Field())
	}
	return table.AppendRow(nil, s.Fields())
}

// requireTable is like open, but fails if the table does not exist.
func (rt *Runtime) requireTable(view execution.Reader, name string) (*openTable, error) {
	t, err := rt.open(view, name)
	if err == nil && t == nil {
		err = fmt.Errorf("there is no table %s", name)
	}
	return t, err
}

// Seed returns the effects that put a row into a table, even a closed one. It fills in defaults, and fails if
// the row breaks a rule.
func (rt *Runtime) Seed(view execution.View, name string, columns []string, values []lang.Value) ([]execution.Effect, error) {
	t, err := rt.requireTable(view, name)
	if err != nil {
		return nil, err
	}
	tuple, data, err := t.newRow(columns, values)
	if err != nil {
		return nil, err
	}

	var out execution.Outcome
	out.Add(key.RowFromEncoded(name, tuple), execution.EffectPut).Row = data
	broken, err := rt.enforcer.Enforce(view, &out, rule.Anyone)
	if err == nil && broken != nil {
		err = errors.New(broken.Words)
	}
	return out.Effects, err
}

// Select calls fn for each row of a table, with its values in the given columns.
func (rt *Runtime) Select(view execution.View, name string, columns []string, fn func([]lang.Value)) error {
	t, err := rt.requireTable(view, name)
	if err != nil {
		return err
	}
	if at := slices.IndexFunc(columns, func(c string) bool { return t.ColumnIndex(c) < 0 }); at >= 0 {
		return fmt.Errorf("table %s has no column %s", name, columns[at])
	}

	return view.Rows(key.TablePrefix(name), func(k, data []byte) (bool, error) {
		_, _, tuple, err := key.Split(k)
		if err != nil {
			return false, err
		}
		row, values := &relation.Row{Table: t.Table, Tuple: tuple, Data: data, HasFiles: true}, make([]lang.Value, len(columns))
		for i, c := range columns {
			if values[i], err = row.Value(t.ColumnIndex(c)); err != nil {
				return false, err
			}
		}
		fn(values)
		return true, nil
	})
}

// ReplaceBuiltin substitutes b for the built-in contract of the same name. It must be called before the
// runtime is used.
func (rt *Runtime) ReplaceBuiltin(b languages.Builtin) {
	rt.builtins = append([]languages.Builtin{b}, rt.builtins...)
}
