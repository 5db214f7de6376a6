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

// rowHistory reads the versions of tables.
type rowHistory interface {
	Schema(ctx context.Context, tableName, at string) (*table.Schema, error)
	Get(ctx context.Context, tableName, key, at string) (repo.Row, error)
	Diff(ctx context.Context, from, to, tableName string, fn func(repo.Difference) error) error
}

// restorePlan leads from the present rows of a table to those of an earlier version, in the present columns.
type restorePlan struct {
	restoreTarget
	history         rowHistory
	then, now       string
	newColumns      []string // those that the version lacks
	hasOtherColumns bool
	dropped         []repo.ColumnRename // the columns of the version that come back
}

func (t restoreTarget) plan(ctx context.Context, history rowHistory, then, now object.Hash) (*restorePlan, error) {
	p := &restorePlan{restoreTarget: t, history: history, then: then.String(), now: now.String()}
	if row, err := history.Get(ctx, t.Table, t.Key, p.then); t.Key != "" && err == nil {
		p.Key = keytext.Format(row.Key) // the key may have another spelling
	}
	present, err := history.Schema(ctx, t.Table, p.now)
	if err != nil || present == nil {
		return p, err
	}
	old, err := history.Schema(ctx, t.Table, p.then)
	if err != nil && !errors.Is(err, repo.ErrNoTable) {
		return nil, err
	}
	if old == nil || !slices.Equal(old.KeyFields(), present.KeyFields()) {
		return nil, gateway.NewError(http.StatusConflict, "changed", t.Table+" had another key or name in that version, or did not exist",
			"choose a later version, or revert the commit that changed the table on the History tab")
	}

	if t.Key == "" {
		p.dropped = findDropped(old, present)
	}
	p.hasOtherColumns = len(old.Columns) != len(present.Columns)+len(p.dropped)
	for _, c := range present.Columns {
		i := slices.IndexFunc(old.Columns, func(other table.Column) bool { return other.Field() == c.Field() })
		if i < 0 {
			p.newColumns = append(p.newColumns, c.Name)
		}
		p.hasOtherColumns = p.hasOtherColumns || i < 0 || old.Columns[i].Name != c.Name
	}
	return p, nil
}

// findDropped returns the fields of the columns that a table has dropped since it had the schema old, with
// names that are free.
func findDropped(old, present *table.Schema) (dropped []repo.ColumnRename) {
	isTaken := func(name string) bool {
		_, ok := present.Column(name)
		return ok || slices.ContainsFunc(dropped, func(c repo.ColumnRename) bool { return c.To == name })
	}
	for _, c := range old.Columns {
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

// each calls fn with the change of each row.
func (p *restorePlan) each(ctx context.Context, fn func(repo.Difference) error) error {
	// A diff names columns as its later revision does, so it is read forwards and turned round.
	return p.history.Diff(ctx, p.then, p.now, p.Table, func(d repo.Difference) error {
		if d.Schema || d.Table != p.Table || p.Key != "" && keytext.Format(d.Key) != p.Key {
			return nil
		}
		switch d.Kind {
		case repo.Added:
			d.Kind = repo.Removed
		case repo.Removed:
			d.Kind = repo.Added
		}
		var fields []repo.FieldDifference
		for _, f := range d.Fields {
			if d.Kind == repo.Removed || !slices.Contains(p.newColumns, f.Name) {
				fields = append(fields, repo.FieldDifference{Name: f.Name, Old: f.New, New: f.Old})
			}
		}
		if d.Kind == repo.Changed && len(fields) == 0 {
			return nil
		}
		d.Fields = fields
		return fn(d)
	})
}

// stage makes the uncommitted changes that restore a version. RestoreFrom also restores the order of the
// file, but refuses a table whose columns have changed. The page has said what happens to these.
func (t restoreTarget) stage(ctx context.Context, api repo.API, then object.Hash) error {
	now, err := api.Position(ctx)
	if err != nil {
		return err
	}
	p, err := t.plan(ctx, api, then, now.Head)
	if err != nil {
		return err
	}
	if len(p.dropped) > 0 {
		if _, err := api.ChangeSchema(ctx, repo.SchemaChange{Table: t.Table, Undrop: p.dropped}); err != nil {
			return err
		}
		p.now = "" // the uncommitted state shows these columns
	}
	if _, err := api.RestoreFrom(ctx, p.then, []string{t.Table}, t.Key); !errors.Is(err, edit.ErrColumns) {
		return err
	}

	var deletions, puts [][]table.Spec
	err = p.each(ctx, query.ExpandDifferences(ctx, api, func(d repo.Difference) error {
		spec := table.Spec{Code: table.Put, Table: t.Table, Key: d.Key, Literal: d.Kind == repo.Added}
		if d.Kind == repo.Removed {
			spec.Code = table.Del
			deletions = append(deletions, []table.Spec{spec})
			return nil
		}
		for _, f := range d.Fields {
			spec.SetField(f.Name, f.New)
		}
		puts = append(puts, []table.Spec{spec})
		return nil
	}))
	if err != nil || len(deletions)+len(puts) == 0 {
		return err
	}
	_, err = api.Apply(ctx, "restore", append(deletions, puts...)) // deletions may free unique values
	return err
}
