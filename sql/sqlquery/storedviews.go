package sqlquery

import (
	"errors"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"aergo/ops/query"
	"aergo/repo/state/key"
	"aergo/sql/dialect"
	"aergo/sql/lexer"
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

// viewsAt returns the views at a revision, sorted by name.
func (s *Session) viewsAt(revision string) (all []StoredView, err error) {
	t, err := s.reader.Table(s.ctx, ViewTable, revision)
	if errors.Is(err, query.ErrNoTable) || err != nil && s.reader.Repository().CheckCanRead(ViewTable) != nil {
		return nil, nil // a filtered clone may lack the table of views
	}
	if err != nil {
		return nil, err
	}

	rows := t.Rows(s.ctx)
	for ok := rows.Seek(nil, nil); ok; ok = rows.Next() {
		name, err := key.Decode(rows.Tuple())
		if err != nil {
			return nil, err
		}
		enc, _ := table.Lookup(rows.Data(), ViewField)
		if enc, err = s.loadLongValue(enc); err != nil {
			return nil, err
		}
		if text, _ := value.AsText(enc); len(text) > 0 && len(name) == 1 && name[0].Type() == key.TypeText {
			all = append(all, ParseView(name[0].String(), string(text)))
		}
	}
	return all, rows.Err()
}

// View returns the view of a name, ignoring case, or the zero view if there is none.
func (s *Session) View(name, revision string) (StoredView, error) {
	all, err := s.viewsAt(revision)
	at := slices.IndexFunc(all, func(v StoredView) bool { return v.Name == name })
	if at < 0 {
		at = slices.IndexFunc(all, func(v StoredView) bool { return strings.EqualFold(v.Name, name) })
	}
	if at < 0 {
		return StoredView{}, err
	}
	return all[at], nil
}

// findView is called for a table that does not exist. It returns the view with the same name. If there
// is no such view, it returns the error that the caller has passed as missing.
func (s *Session) findView(ref tableRef, missing error) (*dialect.Table, error) {
	v, err := s.View(ref.name, ref.revision)
	switch {
	case err != nil:
		return nil, err
	case v.Name == "":
		return nil, missing
	}

	t := &dialect.Table{Name: v.Name, View: v.Query, Takes: ref.revisionVaries}
	switch v.Dialect {
	case PostgresDialect:
		t.View, err = s.declarePostgresView(v, ref.revision)
		return t, err
	case "":
		t.Fallback = func() (string, error) {
			text, err := s.declarePostgresView(v, ref.revision)
			if errors.As(err, new(*dialect.Error)) { // the error in the reader's dialect says more
				return "", nil
			}
			return text, err
		}
	}
	if _, names, err := dialect.Parse(v.Query); err == nil {
		maps.Copy(s.words, names)
	}
	return t, nil
}

// declarePostgresView declares a table for a view evaluated in Postgres' dialect, and returns a query for its
// rows.
func (s *Session) declarePostgresView(v StoredView, revision string) (string, error) {
	req := ViewRequest{Source: s.source, View: v, Revision: revision, MemoryBytes: s.memoryBytes, Warnings: &s.inViews}
	b, err := s.source.PostgresView(s.ctx, req)
	if err != nil {
		return "", err
	}

	h := &historyTable{session: s, name: "aergo_view_" + strconv.Itoa(len(s.histories)), rows: b.Rows}
	for _, c := range b.Columns {
		h.columns = append(h.columns, dialect.Column{Name: c.Name, Kind: KindOf(c.Type)})
	}
	// With a LIMIT, SQLite materializes the rows for a join instead of reading them repeatedly.
	return "SELECT * FROM " + h.name + " LIMIT " + strconv.FormatInt(math.MaxInt64, 10), s.declareHistory(h)
}

// viewRows yields the rows of aergo_views.
func (s *Session) viewRows(arguments []string, yield func(...any) error) error {
	all, err := s.viewsAt(s.revision(arguments[0]))
	for _, v := range all {
		if err := yield(v.Name, v.Query); err != nil {
			return err
		}
	}
	return err
}

// viewColumnRows yields the rows of aergo_columns for views. It skips views whose query is invalid.
func (s *Session) viewColumnRows(revision string, yield func(...any) error) error {
	all, err := s.viewsAt(revision)
	if err != nil {
		return err
	}
	other := newSession(s.ctx, s.limits, s.source, revision, map[string]bool{}) // the connection of s is busy
	defer other.Close()

	for _, v := range all {
		script, _, err := dialect.Parse("SELECT * FROM " + lexer.Quote(v.Name))
		if err != nil {
			return err
		}
		columns, err := other.Describe(script[0])
		if err != nil && !errors.As(err, new(*dialect.Error)) {
			return err
		}
		for _, c := range columns {
			if err := yield(v.Name, c.Name, c.Type.String(), false); err != nil {
				return err
			}
		}
	}
	return nil
}
