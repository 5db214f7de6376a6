package tables

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/format"
	"aergo/ops/display"
	"aergo/ops/importer"
	"aergo/repo"
	"aergo/repo/shape"
	"aergo/table"
	"aergo/worktree"
)

// ignoredColumns are the columns that a diff leaves out, each named COLUMN or TABLE.COLUMN.
type ignoredColumns []string

func (all ignoredColumns) has(tableName, column string) bool {
	return tableName != repo.TrackedFilesTable && (slices.Contains(all, column) || slices.Contains(all, tableName+"."+column))
}

// strip removes the ignored columns from d, and reports whether a difference is left.
func (all ignoredColumns) strip(d repo.Difference) (_ repo.Difference, differs bool) {
	if len(all) == 0 {
		return d, true
	}
	d.Fields = slices.DeleteFunc(slices.Clone(d.Fields), func(f repo.FieldDifference) bool {
		if !d.Schema {
			return all.has(d.Table, f.Name)
		}
		return slices.ContainsFunc(display.ColumnNames(f), func(name string) bool { return all.has(d.Table, name) })
	})
	return d, len(d.Fields) > 0 || d.Kind != repo.Changed
}

// eachChange calls fn with what is left of each edit in a working file.
func (all ignoredColumns) eachChange(ctx context.Context, t *worktree.Tree, e *worktree.FileStatus, fn func(repo.Difference) error) error {
	return t.Changes(ctx, e.Path, func(c format.Change) error {
		if d, differs := all.strip(differenceOf(e.Table, &c)); differs {
			return fn(d)
		}
		return nil
	})
}

// without returns the names of a table's columns that are not ignored.
func (all ignoredColumns) without(tableName string, names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return all.has(tableName, name) })
}

// recount returns the files that have edits outside the ignored columns, with the counts of those.
func (all ignoredColumns) recount(
	ctx context.Context, t *worktree.Tree, edited []worktree.FileStatus,
) (left []worktree.FileStatus, _ error) {
	if len(all) == 0 {
		return edited, nil
	}
	for i := range edited {
		e := &edited[i]
		if e.IsPlain { // it has no columns
			left = append(left, *e)
			continue
		}
		counter := shape.DiffCounter{}
		if err := all.eachChange(ctx, t, e, counter.Add); err != nil {
			return nil, err
		}
		forms, err := t.FormChanges(ctx, e.Path)
		if err != nil {
			return nil, err
		}

		e.Added, e.Changed, e.Removed = 0, 0, 0
		if n := counter[e.Table]; n != nil {
			e.Added, e.Changed, e.Removed = n.Added, n.Changed, n.Removed
		}
		if len(counter)+len(forms)+len(all.without(e.Table, e.DeletedColumns))+len(e.Damage) > 0 {
			left = append(left, *e)
		}
	}
	return left, nil
}

// check refuses a name that no compared table can have as a column, and one that is only part of keys. edited
// holds the working files, which may have new columns.
func (all ignoredColumns) check(ctx context.Context, r repo.API, of Comparison, edited []worktree.FileStatus) error {
	isKey := map[string]bool{} // by the names of all columns
	note := func(tableName, column string, inKey bool) {
		for _, name := range []string{column, tableName + "." + column} {
			wasKey, isKnown := isKey[name]
			isKey[name] = inKey && (wasKey || !isKnown)
		}
	}
	for i := range edited {
		for _, name := range edited[i].Columns {
			note(edited[i].Table, name, false)
		}
		for _, rename := range edited[i].Renamed {
			note(edited[i].Table, rename.To, false)
		}
	}
	isOpen := false
	err := eachSchema(ctx, r, of, func(tableName string, schema *table.Schema) {
		isOpen = isOpen || !declaresColumns(schema)
		for i := 0; schema != nil && i < len(schema.Columns); i++ {
			note(tableName, schema.Columns[i].Name, slices.Contains(schema.Key, schema.Columns[i].Name))
		}
	})
	if err != nil {
		return err
	}

	for _, name := range all {
		inKey, isKnown := isKey[name]
		if inKey {
			return cli.Usagef("rows are compared by their keys; aergo schema TABLE shows them", "cannot ignore %q, which is part of the key", name)
		}
		if !isKnown && !isOpen {
			hint := "aergo schema TABLE lists the columns"
			if meant, ok := ui.Suggest(name, slices.Sorted(maps.Keys(isKey))); ok {
				hint = "did you mean " + ui.Clean(meant) + "?"
			}
			return cli.Usagef(hint, "cannot ignore %q: no compared table has this column", name)
		}
	}
	return nil
}

// eachSchema calls fn for the users' tables on both sides of a comparison.
func eachSchema(ctx context.Context, r repo.API, of Comparison, fn func(tableName string, schema *table.Schema)) error {
	for _, rev := range []string{cmp.Or(of.From, "HEAD"), of.To} {
		tables, err := r.Tables(ctx, rev)
		if err != nil {
			return err
		}
		for _, t := range tables {
			if t.Name == repo.TrackedFilesTable || of.Table != "" && t.Name != of.Table {
				continue
			}
			schema, err := r.Schema(ctx, t.Name, rev)
			if err := importer.IgnoreAbsentTable(err); err != nil {
				return err
			}
			fn(t.Name, schema)
		}
	}
	return nil
}
