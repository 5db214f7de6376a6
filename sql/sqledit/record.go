package sqledit

import (
	"context"
	"math/rand/v2"
	"slices"
	"strings"

	"aergo/internal/lists"
	"aergo/ops/edit"
	"aergo/repo/store"
	"aergo/sql/pgparse"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/table/migration"
)

// A transaction is a migration if it changes a definition, or lists a version. So is one that continues such
// a transaction, as the statements of a script without BEGIN do: see continuesMigration.
// A transaction that only lists a version records those before it: see Trail.

// A Footprint says what a statement does to tables.
type Footprint struct {
	Reads  []string // those on whose rows it depends
	Writes []string
	Sets   []string // the columns of an UPDATE
	Pins   []string // the columns that its WHERE requires to equal something
	IsAll  bool     // it is an UPDATE without WHERE
	Alters bool     // it is an ALTER TABLE or a DROP TABLE, whose writes depend on the rows
	Drops  bool     // it is a DROP TABLE

	Named          []string // like Pins, with the columns that must equal one of several values
	SetsFromOthers bool     // an UPDATE may take its values from other tables
	Derives        []string // those of Writes that get more than rows of constants
}

// FootprintOf returns the footprint of a query or a change. It leaves out the catalogs.
func FootprintOf(tree *pgparse.Statement) (f Footprint) {
	c := tree.Change
	for _, t := range tree.Tables {
		isCatalog := t.Schema == "information_schema" || strings.HasPrefix(t.Schema, "pg_") || strings.HasPrefix(t.Name, "pg_")
		if isFilled := c != nil && c.Table == t && c.Verb == "insert" && c.Conflict == nil; !isFilled && !isCatalog {
			f.Reads = append(f.Reads, pgschema.StoredName(t.Schema, t.Name))
		}
	}
	for _, t := range tree.Targets {
		f.Writes = append(f.Writes, pgschema.StoredName(t.Schema, t.Name))
	}
	if c != nil && c.Verb == "update" && len(f.Writes) == 1 {
		f.IsAll, f.Pins, f.Named = c.Where == nil, listPinned(c.Where), listNamed(c.Where)
		for _, a := range c.Set {
			f.Sets = append(f.Sets, a.Columns...)
			f.SetsFromOthers = f.SetsFromOthers || len(f.Reads) > 1 && hasColumns(a.Value)
		}
	}
	if f.Reads != nil {
		f.Derives = f.Writes
	}
	return f
}

// listPinned returns the columns that a condition requires to equal something other than a column.
func listPinned(e *pgparse.Expr) (columns []string) {
	if e == nil || e.Op != pgparse.Operator || len(e.Args) != 2 {
		return nil
	}
	if e.Text == "and" {
		return append(listPinned(e.Args[0]), listPinned(e.Args[1])...)
	}
	for i, arg := range e.Args {
		if e.Text == "=" && arg.Op == pgparse.Column && e.Args[1-i].Op != pgparse.Column {
			columns = append(columns, arg.Names[len(arg.Names)-1])
		}
	}
	return columns
}

// FootprintOfDefinition returns the footprint of a definition.
func FootprintOfDefinition(d *pgparse.Definition) Footprint {
	f := Footprint{Alters: d.Tag == "ALTER TABLE" || d.Tag == "DROP TABLE", Drops: d.Tag == "DROP TABLE"}
	if d.Tag == "CREATE TABLE AS" {
		f.Writes = []string{migration.AnyTable}
		for _, t := range d.Tables {
			f.Reads = append(f.Reads, pgschema.StoredName(t.Schema, t.Name))
		}
	}
	if c, ok := d.Command.(*pgparse.Truncate); ok {
		for _, t := range c.Names {
			f.Writes = append(f.Writes, pgschema.StoredName(t.Schema, t.Name))
		}
		f.Reads = f.Writes
		if c.Cascades {
			f.Reads = []string{migration.AnyTable}
		}
	}
	f.Derives = f.Writes
	return f
}

// add extends f by the tables of another statement.
func (f *Footprint) add(other Footprint) {
	f.Reads, f.Writes, f.Alters = union(f.Reads, other.Reads), union(f.Writes, other.Writes), f.Alters || other.Alters
	f.Derives = union(f.Derives, other.Derives)
}

func union(names, more []string) []string {
	for _, name := range more {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

func (f Footprint) role() migration.Role {
	switch {
	case f.Writes != nil && listData(f.Writes) == nil:
		return migration.Version
	case f.Writes == nil && listData(f.Reads) != nil:
		return migration.Query
	}
	return ""
}

// listData returns the tables that do not list versions.
func listData(tables []string) (data []string) {
	return lists.Filter(tables, func(name string) bool { return !migration.RecordsVersions(name) })
}

// FindSeed returns the seed of a generator if anything has been taken from it, and otherwise nil.
func FindSeed(seed [32]byte, used *rand.ChaCha8) []byte {
	if used.Uint64() == rand.NewChaCha8(seed).Uint64() {
		return nil
	}
	return seed[:]
}

// record returns the record of the transaction, or nil unless it is a migration.
func (t *Transaction) record(ctx context.Context) (*migration.Record, error) {
	all := t.history.footprint
	reads, writes := listData(all.Reads), listData(all.Writes)
	if all.role() == migration.Version && !t.draft.Defines() {
		return t.opts.Trail.recordWith(&t.history), nil
	}
	isPlain, err := t.isPlainDrop(ctx)
	if err != nil {
		return nil, err
	}
	if isPlain {
		return nil, nil
	}
	isMigration := t.draft.Defines() || len(writes) < len(all.Writes) && writes != nil
	if !isMigration {
		continues, err := t.continuesMigration(ctx)
		if err != nil {
			return nil, err
		}
		if !continues {
			return nil, nil
		}
	}

	r := &migration.Record{Continues: !isMigration}
	if writes != nil {
		r.Tables = slices.Sorted(slices.Values(reads))
	}
	if r.HasDataStep() {
		r.Constants = slices.DeleteFunc(slices.Clone(writes), func(name string) bool {
			return slices.Contains(reads, name) || slices.Contains(all.Derives, name)
		})
	}
	if isNeeded := r.HasDataStep() || all.Alters && writes == nil; !isNeeded || !t.history.isDescribed() {
		return r, nil
	}
	for _, entry := range t.history.steps {
		if entry.step.Describe != nil {
			r.Statements = append(r.Statements, entry.step.describe())
		}
	}
	r.Statements = withoutSecrets(r.Statements)
	return r, nil
}

// isDescribed reports whether a record can have all changes, and all queries from which a program may have
// made them.
func (h *history) isDescribed() bool {
	isUndescribed := func(e *historyEntry) bool { return (e.changes || e.isQuery()) && e.step.Describe == nil }
	return !h.isLost && !slices.ContainsFunc(h.steps, isUndescribed)
}

func (e *historyEntry) isQuery() bool { return e.step.role() == migration.Query }

func (s *Step) describe() migration.Statement {
	statement := s.Describe()
	statement.Drawn, statement.KeyMark, statement.Role = migration.PackDraws(s.drawn), s.keyMark, s.role()
	return statement
}

// Repeating returns s as the step that runs a recorded statement again, with the same values of sequences.
func (s Step) Repeating(recorded migration.Statement) Step {
	s.drawn, s.keyMark, s.isRepeated = recorded.Drawn.Unpack(), recorded.KeyMark, true
	return s
}

// IsRepeated reports whether the current step is from a recorded migration. It must then leave the counters
// of sequences alone.
func (w *Workspace) IsRepeated() bool { return w.step != nil && w.step.isRepeated }

// Result returns the state after the transaction's changes, once its deferred checks have passed.
func (t *Transaction) Result() (edit.Base, error) {
	if t.draft == nil {
		return t.opts.Base, nil
	}
	if err := t.checkConstraints(t.ctx); err != nil {
		return edit.Base{}, err
	}
	return t.draft.Base()
}

// PutValues writes the transaction's long values to w.
func (t *Transaction) PutValues(w store.Writer) error {
	if t.draft == nil {
		return nil
	}
	return t.draft.PutLongValues(w)
}

// DescribeParams returns the values of a statement's parameters for its record.
func DescribeParams(env *pgtype.Env, types []pgtype.Type, values []pgtype.Value) (params []migration.Param) {
	for i, v := range values {
		p := migration.Param{Type: uint32(types[i])}
		if v != nil {
			p.Text = new(string(pgtype.AppendText(nil, env, types[i], v)))
		}
		params = append(params, p)
	}
	return params
}
