package builtin

import (
	"context"
	"errors"
	"strings"

	"aergo/internal/lists"
	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// A view is a row of ViewTable, keyed by its name, so it is signed, merged and cloned like all data. Blocks
// never run its query. The query runs only when the view is read, with the reader's rights.
const (
	ViewTable = "aergo.views"
	ViewField = "definition"
)

// StoredView is a row of ViewTable.
type StoredView struct {
	Name, Query string
	// Dialect is empty for a view from aergo 0.4 or earlier. Each reader tries such a view in its own dialect
	// first, and then in the other.
	Dialect string
}

// Definition returns the text for ViewField. The dialect is a comment before the query and not a field of its
// own, so that neither a merge nor an earlier release can pair a query with another query's dialect.
func (v StoredView) Definition() string {
	if v.Dialect == "" {
		return v.Query
	}
	return "/* dialect: " + v.Dialect + " */ " + v.Query
}

// ParseView reverses Definition.
func ParseView(name, definition string) StoredView {
	for _, each := range [...]string{AergoDialect, PostgresDialect} {
		if text, ok := strings.CutPrefix(definition, StoredView{Dialect: each}.Definition()); ok && text != "" {
			return StoredView{name, text, each}
		}
	}
	return StoredView{Name: name, Query: definition}
}

// EachRecord calls fn with the key and the definition of each row of an internal table such as ViewTable. It
// skips malformed rows, which any writer can create.
func EachRecord(ctx context.Context, reader *query.Reader, revision, tableName string, fn func(k []key.Component, text string)) error {
	if reader.Repository().CheckCanRead(tableName) != nil {
		return nil //nolint:nilerr // a filtered clone lacks the table
	}
	state, err := reader.State(ctx, revision)
	if err != nil {
		return err
	}
	prefix := key.TablePrefix(tableName)
	count, err := state.Tree.CountRange(ctx, prefix, key.PrefixEnd(prefix))
	if err != nil {
		return err
	}
	if count == 0 { // looking for a missing table would read all schemas
		return nil
	}
	stored, err := reader.Table(ctx, tableName, revision)
	if errors.Is(err, query.ErrNoTable) {
		return nil
	}
	if err != nil {
		return err
	}

	rows := stored.Rows(ctx)
	for ok := rows.Seek(nil, nil); ok; ok = rows.Next() {
		k, err := key.Decode(rows.Tuple())
		enc, found := table.Lookup(rows.Data(), ViewField)
		if err != nil || len(k) == 0 || !found {
			continue
		}
		if enc, err = reader.ReadValue(ctx, enc); err != nil {
			return err
		}
		text, _ := value.AsText(enc)
		fn(k, string(text))
	}
	return rows.Err()
}

// views returns the valid views at a revision, sorted by name.
func (cat *Catalog) views(revision string) (all []StoredView, err error) {
	err = EachRecord(cat.ctx, cat.reader, revision, ViewTable, func(name []key.Component, definition string) {
		if definition != "" && len(name) == 1 && name[0].Type() == key.TypeText {
			all = append(all, ParseView(name[0].String(), definition))
		}
	})
	return all, err
}

// View returns the view of a name, ignoring case, or the zero view if there is none.
func (cat *Catalog) View(name, revision string) (StoredView, error) {
	all, err := cat.views(revision)
	at := indexFold(name, lists.Map(all, func(v StoredView) string { return v.Name }))
	if at < 0 {
		return StoredView{}, err
	}
	return all[at], nil
}

// viewRows yields the rows of aergo_views.
func (cat *Catalog) viewRows(arguments []string, yield Yield) error {
	all, err := cat.views(arguments[0])
	for _, v := range all {
		if err := yield(text(v.Name), text(v.Query)); err != nil {
			return err
		}
	}
	return err
}

// viewColumnRows yields the rows of aergo_columns for views.
func (cat *Catalog) viewColumnRows(revision string, yield Yield) error {
	all, err := cat.views(revision)
	for _, v := range all {
		columns, err := cat.describe(cat.ctx, v.Name, revision)
		if err != nil {
			return err
		}
		for _, c := range columns {
			if err := yield(text(v.Name), text(c.Name), printed(c.Type), truth(false)); err != nil {
				return err
			}
		}
	}
	return err
}
