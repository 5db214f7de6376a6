package pgtemp

import (
	"cmp"
	"context"
	"maps"

	"aergo/internal/lists"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtable"
	"aergo/sql/pgtype"
	"aergo/sql/sqledit"
)

// Statement gives one run of a statement its temporary tables. It implements pgquery.Catalog.
type Statement struct {
	Before    Tables // the tables that the statement reads
	Workspace *sqledit.Workspace
	// NoteDrawn is called with each new value of a serial column.
	NoteDrawn func(counter string, n int64)

	ctx        context.Context
	catalogs   []pgquery.Catalog
	db         *pgtable.Database // set only by Define
	env        *pgtype.Env
	changed    map[string]*tempTable // nil for a table that was dropped
	addedBytes int
}

// Attach returns options with which queries also find the temporary tables. It must be called before the
// other methods.
func (s *Statement) Attach(ctx context.Context, opts pgtable.Options) pgtable.Options {
	opts.Catalogs = append([]pgquery.Catalog{s}, opts.Catalogs...)
	s.ctx, s.env, s.catalogs = ctx, opts.Env, opts.Catalogs
	return opts
}

// HasChanges reports whether After differs from Before.
func (s *Statement) HasChanges() bool { return s.changed != nil }

// After returns the tables with the statement's changes.
func (s *Statement) After() Tables {
	if s.changed == nil {
		return s.Before
	}
	out := Tables{byName: map[string]*tempTable{}, sizeBytes: s.Before.sizeBytes + s.addedBytes}
	maps.Copy(out.byName, s.Before.byName)
	maps.Copy(out.byName, s.changed)
	maps.DeleteFunc(out.byName, func(_ string, t *tempTable) bool { return t == nil })
	return out
}

func (s *Statement) set(name string, t *tempTable) {
	lists.Put(&s.changed, name, t)
}

// edit returns the statement's own copy of an existing table.
func (s *Statement) edit(name string) *tempTable {
	if s.changed[name] == nil {
		s.set(name, s.Before.byName[name].clone())
	}
	return s.changed[name]
}

func (s *Statement) charge(moreBytes int) error {
	s.addedBytes += moreBytes
	if s.Before.sizeBytes+s.addedBytes > maxBytes {
		return pgparse.Errorf(pgparse.CodeLimit, "a connection's temporary tables can take at most %d MiB", maxBytes>>20).
			WithHint("drop some and run COMMIT, or use an ordinary table on a branch of its own")
	}
	return nil
}

// Relation implements pgquery.Catalog.
func (s *Statement) Relation(schema, name string) (*pgquery.Relation, error) {
	t := s.Before.byName[name]
	if schema != pgparse.TemporarySchema || t == nil {
		return nil, nil
	}
	r := &pgquery.Relation{Columns: t.QueryColumns(), Table: reader{t, s.env}}
	r.Target = func() (*pgquery.Target, error) {
		w, err := s.newWriter(s.edit(name))
		return &pgquery.Target{Name: pgparse.TemporarySchema + "." + name, Relation: *r, Rules: t.ColumnRules(), Writer: w}, err
	}
	return r, nil
}

// nextFunction is the function that the default of a serial column calls, with its table and its name.
const nextFunction = "pg_temp_nextval"

// Functions implements pgquery.Catalog.
func (s *Statement) Functions(name string) []*pgtype.Function {
	if name != nextFunction {
		return nil
	}
	return []*pgtype.Function{{Name: name, Args: []pgtype.Type{pgtype.Text, pgtype.Text}, Result: pgtype.Int8, IsVolatile: true, Eval: s.next}}
}

func (s *Statement) next(_ *pgtype.Call, args []pgtype.Value) (pgtype.Value, error) {
	name, column := args[0].(string), args[1].(string)
	t := cmp.Or(s.changed[name], s.Before.byName[name])
	if t == nil || t.counters[column] == nil {
		return nil, pgquery.MissingRelation("", name+"_"+column+"_seq", 0)
	}
	n, err := s.Workspace.Draw(pgparse.TemporarySchema+"."+name+"."+column, func() (int64, error) {
		*t.counters[column]++
		return *t.counters[column], nil
	})
	s.NoteDrawn(nextFunction, n)
	return n, err
}
