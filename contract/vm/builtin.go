package vm

import (
	"bytes"
	"fmt"
	"slices"

	"aergo/contract/builtin"
	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/contract/relation"
	"aergo/repo/editions"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/execution"
)

// A built-in contract has no row. Its tables are created only by the transactions that call it, so all their
// rows have been written by its functions.

// BuiltIn is part of the error message that refuses a direct change to a built-in contract or to its tables.
const BuiltIn = "is built in"

// IsBuiltin reports whether a name belongs to a built-in contract.
func (rt *Runtime) IsBuiltin(name string) bool { return rt.builtinAt(name) >= 0 }

func (rt *Runtime) builtinAt(name string) int {
	return slices.IndexFunc(rt.builtins, func(b languages.Builtin) bool { return b.Name == name })
}

// builtin returns the named built-in contract, or nil if there is none. It builds the contract on first use.
func (rt *Runtime) builtin(name string) (*Contract, error) {
	at := rt.builtinAt(name)
	if at < 0 {
		return nil, nil
	}
	if c := rt.builtinCache.Load(name); c != nil {
		return c, nil
	}

	made := rt.builtins[at].New(rt.builtins[at].Name)
	c := &Contract{Name: rt.builtins[at].Name, Interface: made.Describe(), program: made, builtin: made}
	var err error
	if c.schemas, err = schemasOf(made.Tables, name); err != nil {
		return nil, fmt.Errorf("contract %s: %w", name, err)
	}
	return rt.builtinCache.LoadOrStore(c.Name, c), nil
}

// tableDefinition is a table that a built-in contract needs.
type tableDefinition struct {
	*lang.Table
	key, schema []byte // the schema's state key and row; schema is nil for a table to drop
}

// schemasOf returns the definitions of the given tables, marked so that only the contract named in the
// argument by may change them.
func schemasOf(tables []*lang.Table, by string) (all []tableDefinition, err error) {
	for _, t := range tables {
		closed := *t
		closed.Closed = true
		d := tableDefinition{Table: t}
		if d.key, err = key.Schema(t.Name); err == nil && t.Key != nil {
			d.schema, err = schemaOf(&closed, by)
		}
		if err != nil {
			return nil, lang.Refuse("table %s cannot be made: %s", t.Name, err)
		}
		all = append(all, d)
	}
	return all, nil
}

// missingTables returns the tables that a transaction's call of the built-in contract c needs, and that state
// lacks or defines with a different schema.
func (c *Contract) missingTables(state execution.Reader, f *lang.Function, args []lang.Value) (missing []tableDefinition, err error) {
	if c.builtin == nil {
		return nil, nil
	}
	own, err := schemasOf(c.builtin.Defines(f, args), c.Name)
	if err != nil {
		return nil, err
	}

	for _, d := range slices.Concat(c.schemas, own) {
		row, _, err := state.Row(d.key)
		if err != nil {
			return nil, err
		}
		if !bytes.Equal(row, d.schema) {
			missing = append(missing, d)
		}
	}
	return missing, nil
}

// createTables creates the tables that a transaction's call needs. It refuses to take over a table that the
// contract has not created. It returns the schema rows of the tables to drop after the call.
func (w *callState) createTables(c *Contract, f *lang.Function, args []lang.Value) (toDrop []*stagedRow, err error) {
	missing, err := c.missingTables(w.view, f, args)
	if err != nil {
		return nil, err
	}

	for _, d := range missing {
		before, existed, err := w.view.Row(d.key)
		if err != nil {
			return nil, err
		}
		if err := w.checkDefine(c, d, before); err != nil {
			return nil, err
		}
		row := &stagedRow{key: d.key, before: before, now: before, existed: existed, exists: existed}
		if d.schema == nil {
			toDrop = append(toDrop, row)
			continue
		}
		w.changes.set(row, d.schema)

		t, set, err := w.rt.enforcer.Table(d.Name, d.schema)
		if err != nil || t == nil { // the definition comes from the arguments, so refuse only the call
			return nil, lang.Refuse("table %s cannot be made with such a key and columns", d.Name)
		}
		w.cacheTable(&openTable{Table: t, set: set})
	}
	return toDrop, nil
}

// dropTables drops the tables that a call has emptied. It first checks the call's changes against the tables'
// rules, because dropping a table's schema also removes its rules.
func (w *callState) dropTables(toDrop []*stagedRow) error {
	if len(toDrop) == 0 {
		return nil
	}
	broken, err := w.firstViolation(w.changes.order)
	if broken != nil {
		return lang.Refuse("%s", broken.Words)
	}
	for _, schema := range toDrop {
		w.changes.set(schema, nil)
	}
	return err
}

// checkDefine refuses to define a table that already has rows or a schema, unless c owns the table and its
// key stays the same. before is the table's current schema.
func (w *callState) checkDefine(c *Contract, d tableDefinition, before []byte) error {
	if before == nil {
		return w.view.Rows(key.TablePrefix(d.Name), func(_, _ []byte) (bool, error) { return false, errTableTaken(d.Name, c) })
	}

	t, set, err := w.rt.enforcer.Table(d.Name, before)
	switch {
	case err != nil:
		return err
	case set == nil || set.By != c.Name:
		return errTableTaken(d.Name, c)
	case d.schema != nil && !slices.Equal(t.Key, d.Key):
		return lang.Refuse("table %s has the key %q, and cannot get %q", d.Name, t.Key, d.Key)
	}
	return nil
}

func errTableTaken(table string, c *Contract) error {
	return lang.Refuse("there is a table %s already, and contract %s has not made it", table, c.Name)
}

// isForged reports whether t has the name of a table of the built-in contract c, but was not created by c.
func (c *Contract) isForged(t *openTable) bool {
	isOwn := t.set != nil && t.set.By == c.Name
	return c.builtin != nil && !isOwn && slices.ContainsFunc(c.schemas, func(d tableDefinition) bool { return d.Name == t.Name })
}

// checkBuiltinTable returns the reason why e, a change of a table's schema, is not allowed, or "" if it is
// allowed. It forbids changing a table of a built-in contract, and marking any other table as owned by a
// built-in contract. The argument by names the contract that currently owns the table.
func (rt *Runtime) checkBuiltinTable(name, by string, e *execution.Effect) string {
	if rt.IsBuiltin(by) {
		return fmt.Sprintf("%s: contract %s %s, and nobody else changes its tables", name, by, BuiltIn)
	}

	rule, _ := table.Lookup(e.Row, closedField())
	for _, f := range e.Fields {
		if f.Name == closedField() {
			rule = f.Value
		}
	}
	if claimed := closedBy(rule); rt.IsBuiltin(claimed) {
		return fmt.Sprintf("%s: contract %s %s, and makes its tables itself", name, claimed, BuiltIn)
	}
	return ""
}

// BuiltinTables returns the tables in view that a built-in contract has created, and the tables from which a
// split has moved rows to other ledgers.
func (rt *Runtime) BuiltinTables(view execution.View) (tables []string, err error) {
	err = view.Rows([]byte{byte(key.KindSchema)}, func(k, row []byte) (bool, error) {
		_, isSplit := table.Lookup(row, handoverField())
		if rule, _ := table.Lookup(row, closedField()); !rt.IsBuiltin(closedBy(rule)) && !isSplit {
			return true, nil
		}
		_, name, _, err := key.Split(k)
		tables = append(tables, name)
		return true, err
	})
	return tables, err
}

var _ builtin.Host = (*callState)(nil)

// Rules implements builtin.Host.
func (w *callState) Rules() editions.Rules { return editions.Of(w.rt.Edition()) }

// Tuple implements builtin.Host.
func (w *callState) Tuple(of *lang.Table, k []lang.Value) ([]byte, error) {
	tuple, ok, err := w.tables[of].Tuple(k)
	if err == nil && !ok {
		err = lang.Refuse("%v is no key of table %s", k, of.Name)
	}
	return tuple, err
}

// RowsBetween implements builtin.Host.
func (w *callState) RowsBetween(of *lang.Table, from, to []byte, fn func(lang.Row) (bool, error)) error {
	t := w.tables[of]
	s := keyRange{from: key.RowFromEncoded(t.Name, from), to: key.RowFromEncoded(t.Name, to)}
	return w.eachInRange(t, s.commonPrefix(), s, func(r *relation.Row) (bool, error) { return fn(r) })
}

// SourceRow implements builtin.Host.
func (w *callState) SourceRow(of *lang.Table, k []lang.Value) (lang.Row, error) {
	tuple, err := w.Tuple(of, k)
	if err != nil {
		return nil, err
	}
	w.noteMove()
	if w.sourceRow == nil {
		return nil, nil
	}
	data, exists, err := w.sourceRow(key.RowFromEncoded(of.Name, tuple))
	if err != nil || !exists {
		return nil, err
	}
	return w.row(w.tables[of], tuple, data), nil
}

// CallAs implements builtin.Host.
func (w *callState) CallAs(caller, name, fn string, args []lang.Value, limit int) (lang.Value, int, error) {
	return w.callAs(lang.OfText(caller), name, fn, args, limit)
}

// Administers implements builtin.Host.
func (w *callState) Administers() bool { return len(w.frames) == 1 && w.view.Administers() }

// IsClosed implements builtin.Host.
func (w *callState) IsClosed(name string) (bool, error) {
	c, err := w.rt.Find(w.view, name)
	if c == nil {
		return false, err
	}
	return w.rt.IsClosed(w.view, c)
}

// IsMoved implements builtin.Host.
func (w *callState) IsMoved() bool {
	w.noteMove()
	return w.isMoved
}

// noteMove records that the call's outcome depends on whether a merge has brought it.
func (w *callState) noteMove() {
	if r, ok := w.view.(*recorder); ok {
		r.noteMove()
	}
}

// IsKeyReplaced implements builtin.Host.
func (w *callState) IsKeyReplaced() bool { return w.isKeyReplaced }

// Lineage implements builtin.Host.
func (w *callState) Lineage() [32]byte { return peekBlock(w.view).Lineage }

// Parent implements builtin.Host.
func (w *callState) Parent() [32]byte {
	w.isTimed = true
	return w.view.Block().Parent
}
