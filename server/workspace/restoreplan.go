package workspace

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"aergo/ops/edit"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/server/gateway"
	"aergo/table"
	"aergo/table/keytext"
)

// tableVersions is one table at two commits.
type tableVersions struct {
	id            string
	Name, OldName string
	then, now     *table.Schema // nil without a schema
}

// compareTable finds a table by the name that it has at either commit.
func compareTable(v *gateway.Visit, name string, then, now object.Hash) (t tableVersions, err error) {
	var schemas [2]*query.Schemas
	for i, commit := range []object.Hash{now, then} {
		state, err := query.StateAt(v.Context(), v.Repository().Inside(), commit.String())
		if err != nil {
			return t, err
		}
		schemas[i] = state.Schemas(v.Context())
	}
	for i := 0; i < len(schemas) && t.then == nil; i++ {
		if t.id, err = schemas[i].TableID(name); err != nil {
			return t, err
		}
		if t.then, err = schemas[1].Of(t.id); err != nil {
			return t, err
		}
	}
	t.Name, t.OldName = schemas[0].TableName(t.id), schemas[1].TableName(t.id)
	t.now, err = schemas[0].Of(t.id)
	return t, err
}

// IsDeleted reports whether the table has been dropped.
func (t tableVersions) IsDeleted() bool { return t.now != nil && t.now.IsDropped }

// HasOtherColumns reports whether the table has columns or names of columns that it did not have then.
func (t tableVersions) HasOtherColumns() bool {
	return t.then != nil && t.now != nil && slices.ContainsFunc(t.now.Columns, func(c table.Column) bool {
		old, ok := t.then.Column(c.Name)
		return !ok || old.Field() != c.Field()
	})
}

// Dropped returns the fields of the columns that the table has dropped since, with names that are free.
func (t tableVersions) Dropped() (dropped []repo.ColumnRename) {
	present := t.now.Copy()
	isTaken := func(name string) bool {
		_, ok := present.Column(name)
		return ok || slices.ContainsFunc(dropped, func(c repo.ColumnRename) bool { return c.To == name })
	}
	for _, c := range t.then.Copy().Columns {
		if !slices.ContainsFunc(present.Dropped, func(d table.Column) bool { return d.Field() == c.Field() }) {
			continue
		}
		name := c.Name
		for isTaken(name) {
			name += " (restored)"
		}
		dropped = append(dropped, repo.ColumnRename{From: c.Field(), To: name})
	}
	return dropped
}

// stage makes the uncommitted changes that restore a version. A deleted table comes back under the name that
// it had in that version.
func (t restoreTarget) stage(v *gateway.Visit, api repo.API) (message string, err error) {
	if t.IsDeleted() {
		undrop := table.Spec{Code: table.Define, Table: t.id, Unset: []string{table.DroppedField, table.NameField}}
		if _, err := api.Apply(v.Context(), "restore", [][]table.Spec{{undrop}}); err != nil {
			return "", err
		}
	}
	if err = t.stageTable(v.Context(), api); err == nil && t.IsDeleted() && t.OldName != t.id {
		_, err = api.ChangeSchema(v.Context(), repo.SchemaChange{Table: t.id, RenameTo: t.OldName})
	}
	return t.message(v), err
}

// stageTable restores the dropped columns and the rows of a table. RestoreFrom also restores the order of the
// file, but refuses a table whose columns have changed.
func (t restoreTarget) stageTable(ctx context.Context, api repo.API) (err error) {
	if t.now, err = api.Schema(ctx, t.Name, ""); err != nil && !errors.Is(err, repo.ErrNoTable) {
		return err
	}
	if t.now != nil && (t.then == nil || !slices.Equal(t.then.KeyFields(), t.now.KeyFields())) {
		return gateway.NewError(http.StatusConflict, "changed", t.Name+" had another key in that version, or did not exist",
			"choose a later version, or revert the commit that changed the table on the History tab")
	}
	if dropped := t.Dropped(); len(dropped) > 0 && t.Key == "" {
		if _, err := api.ChangeSchema(ctx, repo.SchemaChange{Table: t.Name, Undrop: dropped}); err != nil {
			return err
		}
	}
	if _, err := api.RestoreFrom(ctx, t.Rev.String(), []string{t.Name}, t.Key); !errors.Is(err, edit.ErrColumns) {
		return err
	}
	return t.stageRows(ctx, api)
}

// stageRows restores the rows of a table in its present columns. Newer columns keep their values.
func (t restoreTarget) stageRows(ctx context.Context, api repo.API) error {
	if row, err := api.Get(ctx, t.OldName, t.Key, t.Rev.String()); t.Key != "" && err == nil {
		t.Key = keytext.Format(row.Key) // the key may have another spelling
	}
	present := t.now.Copy()
	isNewer := func(name string) bool {
		c, ok := present.Column(name)
		return ok && !slices.ContainsFunc(t.then.Columns, func(old table.Column) bool { return old.Field() == c.Field() })
	}

	// A diff names columns as its later revision does, so it is read forwards and taken back.
	var deletions, puts [][]table.Spec
	err := api.Diff(ctx, t.Rev.String(), "", t.Name, query.ExpandDifferences(ctx, api, func(d repo.Difference) error {
		if d.Schema || d.Table != t.Name || t.Key != "" && keytext.Format(d.Key) != t.Key {
			return nil
		}
		if d.Kind == repo.Added {
			deletions = append(deletions, []table.Spec{{Code: table.Del, Table: t.Name, Key: d.Key}})
			return nil
		}
		spec := table.Spec{Code: table.Put, Table: t.Name, Key: d.Key, Literal: d.Kind == repo.Removed}
		older := slices.DeleteFunc(slices.Clone(d.Fields), func(f repo.FieldDifference) bool { return isNewer(f.Name) })
		for _, f := range older {
			spec.SetField(f.Name, f.Old)
		}
		if d.Kind == repo.Removed || len(older) > 0 {
			puts = append(puts, []table.Spec{spec})
		}
		return nil
	}))
	if err != nil || len(deletions)+len(puts) == 0 {
		return err
	}
	_, err = api.Apply(ctx, "restore", append(deletions, puts...)) // deletions may free unique values
	return err
}
