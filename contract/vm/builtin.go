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

// A built-in contract has no row. Its tables are made by the transactions that call it, and by nothing else:
// so whatever they hold has passed its functions.

// BuiltIn is part of the words about a change by hand of what is a built-in contract's.
const BuiltIn = "is built in"

// IsBuiltin reports whether a name belongs to a built-in contract.
func (rt *Runtime) IsBuiltin(name string) bool { return rt.builtinAt(name) >= 0 }

func (rt *Runtime) builtinAt(name string) int {
	return slices.IndexFunc(rt.builtins, func(b languages.Builtin) bool { return b.Name == name })
}

// builtin returns the built-in contract of a name, nil if there is none.
func (rt *Runtime) builtin(name string) (*Contract, error) {
	at := rt.builtinAt(name)
	if at < 0 {
		return nil, nil
	}
	if had, ok := rt.made.Load(name); ok {
		return had.(*Contract), nil
	}

	made := rt.builtins[at].New(rt.builtins[at].Name)
	c := &Contract{Name: rt.builtins[at].Name, Interface: made.Describe(), program: made, builtin: made}
	var err error
	if c.schemas, err = schemasOf(made.Tables, name); err != nil {
		return nil, fmt.Errorf("contract %s: %w", name, err)
	}
	first, _ := rt.made.LoadOrStore(c.Name, c)
	return first.(*Contract), nil
}

// tableDefinition is a table as a built-in contract wants it.
type tableDefinition struct {
	*lang.Table
	key, schema []byte // the state key of its schema, and the row; nil for a table that is to go
}

// schemasOf returns the definitions of tables that a contract closes.
func schemasOf(tables []*lang.Table, by string) (all []tableDefinition, err error) {
	for _, t := range tables {
		closed := *t
		closed.Closed = true
		d := tableDefinition{Table: t}
		if d.key, err = key.Schema(t.Name); err == nil && t.Key != nil {
			d.schema, err = schemaOf(&closed, by)
		}
		if err != nil {
			return nil, refuse("table %s cannot be made: %s", t.Name, err)
		}
		all = append(all, d)
	}
	return all, nil
}

// missingTables returns the tables that a transaction's call needs, and that a state does not have like that.
func (c *Contract) missingTables(state execution.Reader, f *lang.Function, args []lang.Value) (lacks []tableDefinition, err error) {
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
			lacks = append(lacks, d)
		}
	}
	return lacks, nil
}

// createTables makes the tables that a transaction's call needs. It refuses to take over one that somebody
// else has made. It returns the schemas of those that are to go.
func (w *callState) createTables(c *Contract, f *lang.Function, args []lang.Value) (going []*stagedRow, err error) {
	lacks, err := c.missingTables(w.view, f, args)
	if err != nil {
		return nil, err
	}

	for _, d := range lacks {
		before, existed, err := w.view.Row(d.key)
		if err != nil {
			return nil, err
		}
		if err := w.checkDefine(c, d, before); err != nil {
			return nil, err
		}
		row := &stagedRow{key: d.key, before: before, now: before, existed: existed, exists: existed}
		if d.schema == nil {
			going = append(going, row)
			continue
		}
		w.changes.set(row, d.schema)

		t, set, err := w.rt.enforcer.Table(d.Name, d.schema)
		if err != nil || t == nil { // the call's arguments have said what it is, so that is no failure of the block
			return nil, refuse("table %s cannot be made with such a key and columns", d.Name)
		}
		w.cacheTable(&openTable{Table: t, set: set})
	}
	return going, nil
}

// dropTables ends the tables that a call has emptied. Their rules are held first, since they go with them.
func (w *callState) dropTables(going []*stagedRow) error {
	if len(going) == 0 {
		return nil
	}
	broken, err := w.firstViolation(w.changes.order)
	if broken != nil {
		return refuse("%s", broken.Words)
	}
	for _, schema := range going {
		w.changes.set(schema, nil)
	}
	return err
}

// checkDefine refuses a table whose rows, given its schema so far, are not all a contract's own with the same
// key.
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
		return refuse("table %s has the key %q, and cannot get %q", d.Name, t.Key, d.Key)
	}
	return nil
}

func errTableTaken(table string, c *Contract) error {
	return refuse("there is a table %s already, and contract %s has not made it", table, c.Name)
}

// isForged reports whether somebody else has made a table under the name of one of a built-in contract's.
func (c *Contract) isForged(t *openTable) bool {
	isOwn := t.set != nil && t.set.By == c.Name
	return c.builtin != nil && !isOwn && slices.ContainsFunc(c.schemas, func(d tableDefinition) bool { return d.Name == t.Name })
}

// checkBuiltinTable says why an effect on a schema cannot be: the table is a built-in contract's, or is to
// look like one. It says nothing otherwise. by is who has closed the table so far.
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

// BuiltinTables returns the tables of a state that built-in contracts have made, or handed rows over from.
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
		err = refuse("%v is no key of table %s", k, of.Name)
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
	if err != nil || w.sourceRow == nil {
		return nil, err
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
func (w *callState) IsMoved() bool { return w.isMoved }

// IsKeyReplaced implements builtin.Host.
func (w *callState) IsKeyReplaced() bool { return w.isKeyReplaced }

// Lineage implements builtin.Host.
func (w *callState) Lineage() [32]byte { return w.view.Block().Lineage }

// Parent implements builtin.Host.
func (w *callState) Parent() [32]byte {
	w.isTimed = true
	return w.view.Block().Parent
}
