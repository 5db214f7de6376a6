package query

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"aergo/branch"
	"aergo/contract/lang"
	"aergo/contract/rule"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// A table keeps its first name as its ID, which state keys, transactions, rules and contracts use. Renaming
// it only sets a field of its schema, so edits and references that other branches have made under the old
// name still belong to it.
//
// No other table can take the ID of an existing table. So an ID is never the name of a second table, and code
// may convert a name to an ID without knowing whether its caller has done so already.

// TableID returns the ID of the table with the given name or ID. If no such table exists, it returns name,
// which is the ID that a new table would get.
//
// A merge reports a conflict if two tables claim one name, but a cherry-pick or a revert does not. The name
// then belongs to the table that was created under it, or failing that to the table with the smallest ID.
func (s *Schemas) TableID(name string) (string, error) {
	if id, isKnown := s.ids[name]; isKnown {
		return id, nil
	}
	id, err := s.findTable(name)
	if isLeftOut(err) { // a filtered clone may lack the schemas
		id, err = name, nil
	}
	if err == nil {
		s.ids[name] = id
	}
	return id, err
}

// A NameIndex finds tables by names that their schemas define, such as those of indexes. It reads only the
// schemas that have changed since its last use, so a script that creates many tables reads each once. It is
// safe for concurrent use.
type NameIndex struct {
	// NamesOf returns the names in the schema row of a table.
	NamesOf func(id string, row []byte) []string

	mu   sync.Mutex
	root object.Hash         // ids covers all schemas of this state
	ids  map[string][]string // ascending
}

// Find returns the ascending IDs of the tables that define a name in a state. The caller must check each,
// since those that did in another state are among them.
func (x *NameIndex) Find(ctx context.Context, tree state.Tree, name string) ([]string, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	schemas := state.Span{From: []byte{byte(rowkey.KindSchema)}, To: []byte{byte(rowkey.KindSchema) + 1}}
	add := func(k, row []byte) error {
		_, id, _, err := rowkey.Split(k)
		for _, name := range x.NamesOf(id, row) {
			if at, has := slices.BinarySearch(x.ids[name], id); !has {
				x.ids[name] = slices.Insert(x.ids[name], at, id)
			}
		}
		return err
	}
	addNew := func(k, _, row []byte) error { return add(k, row) }

	// A diff fails if the last state was only in memory.
	if x.root.IsZero() || state.DiffWithin(ctx, state.New(tree.Reader(), x.root), tree, schemas, addNew) != nil {
		x.root, x.ids = object.Hash{}, map[string][]string{}
		if err := tree.Range(ctx, schemas.From, schemas.To, add); err != nil {
			return nil, err
		}
	}
	x.root = tree.Root()
	return slices.Clone(x.ids[name]), nil
}

// newRenamedIndex returns an index of the names that tables were given later.
func newRenamedIndex(*plumbing.Repository) *NameIndex {
	return &NameIndex{NamesOf: func(_ string, row []byte) []string {
		given, _ := table.Lookup(row, table.NameField)
		if name, ok := value.AsText(given); ok {
			return []string{string(name)}
		}
		return nil
	}}
}

// eachRenamed calls fn, in order, for the schemas of the tables that were given a name, and perhaps others.
func (s *Schemas) eachRenamed(name string, fn func(k, row []byte) (more bool, err error)) error {
	if s.renamed == nil {
		return s.view.Rows([]byte{byte(rowkey.KindSchema)}, fn)
	}
	ids, err := s.renamed.Find(s.ctx, s.tree, name)
	for more := true; len(ids) > 0 && more && err == nil; ids = ids[1:] {
		var row []byte
		k, _ := rowkey.Schema(ids[0]) // it comes from such a key
		if row, _, err = s.view.Row(k); err == nil {
			more, err = fn(k, row)
		}
	}
	return err
}

func (s *Schemas) findTable(name string) (string, error) {
	if rowkey.CheckTable(name) != nil {
		return name, nil //nolint:nilerr // whoever uses the name reports that
	}
	own, err := s.Of(name)
	if errors.As(err, new(*table.SchemaError)) || own != nil && (own.Name != "" || len(own.Columns)+len(own.Key) > 0) {
		return name, nil
	}
	if err != nil {
		return "", err
	}

	id, wanted := name, value.AppendText(nil, name)
	err = s.eachRenamed(name, func(k, row []byte) (more bool, err error) {
		if !bytes.Contains(row, []byte(name)) { // much faster than reading the fields
			return true, nil
		}
		given, _ := table.Lookup(row, table.NameField)
		if _, isDropped := table.Lookup(row, table.DroppedField); isDropped || !value.Same(given, wanted) {
			return true, nil
		}
		_, id, _, err = rowkey.Split(k)
		return false, err
	})
	if err != nil || id == name {
		return name, err
	}
	err = s.view.Rows(rowkey.TablePrefix(name), func(_, _ []byte) (bool, error) {
		id = name // a table without a schema exists as long as it has rows
		return false, nil
	})
	if isLeftOut(err) { // a filtered clone may lack these rows
		return id, nil
	}
	return id, err
}

// TableName returns the current name of the table with the given ID. If its schema cannot be read, it returns
// id.
func (s *Schemas) TableName(id string) string {
	own, err := s.Of(id)
	if err != nil || own == nil || own.Name == "" {
		return id
	}
	if holder, err := s.TableID(own.Name); err != nil || holder != id {
		return id
	}
	return own.Name
}

// CurrentTableID is like TableID for a name that a user has typed. It refuses the original name of a renamed
// table, because the user may intend to create a new table under that name.
func (s *Schemas) CurrentTableID(name string) (string, error) {
	now := s.TableName(name)
	if now == name {
		return s.TableID(name)
	}
	return "", hint.With(
		renamedError{id: name, name: now},
		"use the new name; the original name stays reserved, since contracts and other branches still use it",
	)
}

// renamedError means that a renamed table was requested by its original name. It matches ErrNoTable.
type renamedError struct{ id, name string }

func (e renamedError) Error() string {
	return fmt.Sprintf("table %q: %v: it was renamed to %q", e.id, ErrNoTable, e.name)
}

func (e renamedError) Unwrap() error { return ErrNoTable }

// NewName returns the table's present name.
func (e renamedError) NewName() string { return e.name }

// CheckCanRead fails with plumbing.ErrOtherTable if the filter of a clone leaves out the table that has the
// given name or ID at a revision.
func CheckCanRead(ctx context.Context, r *plumbing.Repository, name, at string) error {
	refusal := r.CheckCanRead(name)
	if refusal == nil {
		return nil
	}
	schemas, err := SchemasAt(ctx, r, at)
	if err != nil {
		return refusal
	}
	for _, id := range r.Partial().Tables {
		if schemas.TableName(id) == name {
			return nil
		}
	}
	return refusal
}

// NameReferences returns schema with the tables in its reference rules under their current names. It copies
// the schema instead of modifying it, and returns nil for nil.
func (s *Schemas) NameReferences(schema *table.Schema) *table.Schema {
	if schema == nil {
		return nil
	}
	for i, f := range slices.Clone(schema.Rules) {
		r, err := rule.Parse(f)
		if err == nil && r.Kind == lang.RuleReferences && s.TableName(r.Table) != r.Table {
			r.Table = s.TableName(r.Table)
			schema = schema.Copy()
			schema.Rules[i] = r.Field()
		}
	}
	return schema
}

// Schemas returns the schemas of the state. ctx bounds all reading.
func (s Snapshot) Schemas(ctx context.Context) *Schemas {
	schemas := NewSchemas(ctx, branch.NewOverlay(ctx, s.Ledger.Runtime, s.forLookups(s.Tree)))
	schemas.tree = s.forLookups(s.Tree)
	if s.lookups != nil && s.lookups.root == s.Tree.Root() {
		schemas.renamed, schemas.files = s.lookups.renamed, &s.lookups.files
	}
	return schemas
}

// TableID returns the ID of a table in the state: see Schemas.TableID.
func (s Snapshot) TableID(ctx context.Context, name string) (string, error) {
	return s.Schemas(ctx).TableID(name)
}
