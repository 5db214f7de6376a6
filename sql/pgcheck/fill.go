package pgcheck

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"aergo/branch"
	"aergo/format"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/ref"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/sql/builtin"
	"aergo/sql/pgschema"
	"aergo/sql/pgtype"
	"aergo/table"
	"aergo/table/value"
)

// NewFiller implements [plumbing.Constraints].
func (c Constraints) NewFiller(
	ctx context.Context, r *plumbing.Repository, l *branch.Ledger, tree state.Tree, name ref.Name,
) plumbing.Filler {
	return &filler{computes: map[*table.Schema]bool{}, open: func() *snapshot {
		s := open(ctx, builtin.Source{Repo: r}, l, tree)
		s.definitions.SetBranch(string(name))
		return s
	}}
}

// filler implements [plumbing.Filler].
type filler struct {
	open     func() *snapshot
	in       *snapshot // nil until it is needed
	tables   map[string]*computedTable
	computes map[*table.Schema]bool
}

// computedTable holds the computed columns of a table.
type computedTable struct {
	*relation
	split     func(tuple, stored []byte) *row
	defaults  []*expression // by column; nil if a column has no default, or a rule has it
	generated []*constraint
}

func (f *filler) Computes(s *table.Schema) bool {
	if s.IsOpen() || len(s.Notes) == 0 || len(s.Key) == 0 {
		return false
	}
	computes, isKnown := f.computes[s]
	if !isKnown {
		computes = newComputedTable(nil, pgschema.Of("", s)).hasExpressions()
		f.computes[s] = computes
	}
	return computes
}

func (f *filler) table(id string, s *table.Schema) (*computedTable, error) {
	if f.in == nil {
		f.in, f.tables = f.open(), map[string]*computedTable{}
	}
	if t := f.tables[id]; t != nil && t.Schema == s {
		return t, nil
	}
	definition := pgschema.Of(cmp.Or(s.Name, id), s)
	if err := definition.LinkEnums(f.in.definitions.Enum); err != nil {
		return nil, err
	}
	f.tables[id] = newComputedTable(f.in, definition)
	return f.tables[id], nil
}

func newComputedTable(in *snapshot, definition *pgschema.Table) *computedTable {
	t := &computedTable{relation: newRelation(in, definition), defaults: make([]*expression, len(definition.Columns))}
	t.split, t.generated = t.newSplitter(), t.relation.generated()
	for at, c := range t.Columns {
		if t.fields[at].InKey {
			continue
		}
		if c.Identity != pgschema.NoIdentity || t.Schema.Note(pgschema.NoteName(pgschema.DefaultNote, c.ID)) != "" {
			t.defaults[at] = t.newExpression(c.Default, t.columns[at])
		}
	}
	return t
}

func (t *computedTable) hasExpressions() bool {
	return t.generated != nil || slices.ContainsFunc(t.defaults, func(e *expression) bool { return e != nil })
}

// release closes the snapshot if a function has opened a session, because nobody closes a filler.
func (f *filler) release() {
	if f.in.engine.IsUsed() {
		f.in.close()
		f.in = nil
	}
}

func (f *filler) Fill(spec *table.Spec, s *table.Schema, stored []byte) error {
	t, err := f.table(spec.Table, s)
	if err != nil {
		return err
	}
	defer f.release()

	if !t.hasExpressions() {
		return nil
	}

	isNew := stored == nil
	if isNew {
		stored, _ = table.AppendRow(nil, nil) // a row without fields is valid
	}
	old := t.split(rowkey.Append(nil, spec.Key...), stored)
	now := &row{tuple: old.tuple, cells: slices.Clone(old.cells)}
	for at, c := range t.Columns {
		switch given := findField(spec, c.ID); {
		case t.fields[at].InKey:
		case given >= 0:
			now.cells[at] = spec.Fields[given].Enc
		case spec.Code == table.Replace || slices.Contains(spec.Unset, c.ID):
			now.cells[at] = value.AppendNull(nil)
		}
	}

	if !isNew {
		return t.fillGenerated(spec, old, now)
	}
	if err := t.fillDefaults(spec, now); err != nil {
		return err
	}
	return t.fillGenerated(spec, nil, now)
}

func findField(spec *table.Spec, id string) int {
	return slices.IndexFunc(spec.Fields, func(f value.Field) bool { return f.Name == id })
}

func setField(spec *table.Spec, id string, enc []byte) {
	spec.Unset = slices.DeleteFunc(spec.Unset, func(other string) bool { return other == id })
	spec.Fields = slices.DeleteFunc(spec.Fields, func(f value.Field) bool { return f.Name == id })
	spec.Fields = append(spec.Fields, value.Field{Name: id, Enc: enc})
}

// isFromFile reports whether an operation comes from a file, where a row cannot omit a column.
func isFromFile(spec *table.Spec) bool { return spec.KeepsUnits }

// fillDefaults fills the columns that a new row omits, and the empty cells of a file that need a value.
func (t *computedTable) fillDefaults(spec *table.Spec, r *row) error {
	for at, e := range t.defaults {
		c := &t.Columns[at]
		isBlank := isFromFile(spec) && c.NotNull && format.IsEmpty(r.cells[at])
		if e == nil || spec.Whole || findField(spec, c.ID) >= 0 && !isBlank {
			continue
		}
		v, err := e.evaluate(r)
		if err == nil {
			r.cells[at], err = pgtype.EncodeFor(nil, c.Storage, c.Type, v)
		}
		if err != nil {
			return hint.With(t.refuse(r.tuple, "default of "+c.Name, err), "give "+c.Name+" a value, or use a Postgres client: aergo sql --serve")
		}
		setField(spec, c.ID, r.cells[at])
	}
	return nil
}

// fillGenerated computes the generated columns whose inputs change. It refuses a wrong value that the author
// has typed into one, but replaces a value that was only carried along, as in a copied row of a file.
func (t *computedTable) fillGenerated(spec *table.Spec, old, now *row) error {
	for _, c := range t.generated {
		at := c.columns[0]
		if !differ(old, now, c.columns) || t.fields[at].InKey {
			continue
		}
		enc, isCurrent, err := t.generate(c, now)
		if isCurrent || errors.Is(err, errErased) {
			continue
		}

		isCarried := spec.Literal || spec.Whole
		if isFromFile(spec) {
			isCarried = differ(old, now, c.expression.inputs)
		}
		if err == nil && !isCarried && !format.IsEmpty(now.cells[at]) && differ(old, now, []int{at}) {
			return hint.With(t.refuse(now.tuple, c.label, c.test(now)), "leave "+t.Columns[at].Name+" out, or empty, so that it is computed")
		}
		if err != nil {
			return t.refuse(now.tuple, c.label, err)
		}
		setField(spec, t.Columns[at].ID, enc)
	}
	return nil
}
