package query

import (
	"context"

	"aergo/branch"
	"aergo/ops/plumbing"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// Schemas reads the schemas of tables from one state, and caches them.
type Schemas struct {
	ctx   context.Context
	view  *branch.Overlay
	byID  map[string]*table.Schema
	ids   map[string]string // table IDs by name; see TableID
	parse func(row []byte) (*table.Schema, error)

	files   *fileTables // nil until Shown needs it
	tree    state.Tree  // zero unless view is a Snapshot, and so never changes
	renamed *NameIndex  // may be nil
}

// NewSchemas returns the schemas in a view of a state. ctx bounds all reading.
func NewSchemas(ctx context.Context, view *branch.Overlay) *Schemas {
	return &Schemas{ctx: ctx, view: view, byID: map[string]*table.Schema{}, ids: map[string]string{}, parse: table.ParseSchema}
}

// SharedIn makes s share its parsed schemas with the other readers of r, so they must not be modified.
func (s *Schemas) SharedIn(r *plumbing.Repository) *Schemas {
	s.parse = SchemaParser(r)
	if !s.tree.Root().IsZero() {
		s.renamed = plumbing.Shared(r, newRenamedIndex)
	}
	return s
}

// SchemasAt returns the schemas at a revision. The empty revision includes pending transactions.
func SchemasAt(ctx context.Context, r *plumbing.Repository, at string) (*Schemas, error) {
	s, err := StateAt(ctx, r, at)
	if err != nil {
		return nil, err
	}
	return s.Schemas(ctx), nil
}

// SchemaIn returns a table's schema in a state, as [Schemas.Shown] does; nil if the table has none.
func SchemaIn(ctx context.Context, s Snapshot, name string) (*table.Schema, error) {
	schemas := s.Schemas(ctx)
	id, err := schemas.TableID(name)
	if err != nil {
		return nil, err
	}
	return schemas.Shown(id)
}

// Named is like [Schemas.Of], but accepts a table's current name as well as its ID. The two differ if the
// table has been renamed.
func (s *Schemas) Named(name string) (*table.Schema, error) {
	id, err := s.TableID(name)
	if err != nil {
		return nil, err
	}
	return s.Of(id)
}

// Set makes later calls of Of return sc for a table.
func (s *Schemas) Set(name string, sc *table.Schema) { s.byID[name] = sc }

// Of returns the schema of the table with the given ID, or nil if the table has none.
func (s *Schemas) Of(name string) (*table.Schema, error) {
	if sc, ok := s.byID[name]; ok {
		return sc, nil
	}
	k, err := rowkey.Schema(name)
	if err != nil {
		return nil, err
	}
	row, ok, err := s.view.Row(k)
	if err != nil {
		return nil, err
	}
	var sc *table.Schema
	if ok {
		if sc, err = s.parse(row); err != nil {
			return nil, err
		}
	}
	s.byID[name] = sc
	return sc, nil
}

// NameOf returns the current column name of a stored field of the named table. If the table's schema cannot
// be read, as in a filtered clone that lacks the table, it returns field.
func (s *Schemas) NameOf(name, field string) string {
	sc, err := s.Named(name)
	if err != nil || field == "" {
		return field
	}
	return sc.NameOf(field)
}

// Invalidate makes the next call of Of read a table's schema again.
func (s *Schemas) Invalidate(name string) {
	delete(s.byID, name)
	clear(s.ids)
}

// KeyTypes implements oplines.KeyTypes.
func (s *Schemas) KeyTypes(name string) ([]value.Type, error) {
	sc, err := s.Named(name)
	return KeyTypesOf(sc), err
}

// KeyTypesOf returns the types of a table's key columns, or none if its schema is nil or declares no key.
func KeyTypesOf(s *table.Schema) (types []value.Type) {
	if s == nil {
		return nil
	}
	for _, name := range s.Key {
		column, _ := s.Column(name) // a missing one has the type any
		types = append(types, column.Type)
	}
	return types
}

// CurrentKeyTypes is like KeyTypes for a name that a user has typed: see CurrentTableID.
func (s *Schemas) CurrentKeyTypes(name string) ([]value.Type, error) {
	id, err := s.CurrentTableID(name)
	if err != nil {
		return nil, err
	}
	return s.KeyTypes(id)
}
