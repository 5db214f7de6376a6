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

// storedView is a row of ViewTable.
type storedView struct{ name, definition string }

// viewsAt returns the views at a revision, sorted by name.
func (s *Session) viewsAt(revision string) (all []storedView, err error) {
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
			all = append(all, storedView{name[0].String(), string(text)})
		}
	}
	return all, rows.Err()
}

// viewAt returns the view of a name, ignoring case, or the zero view if there is none.
func (s *Session) viewAt(name, revision string) (storedView, error) {
	all, err := s.viewsAt(revision)
	at := slices.IndexFunc(all, func(v storedView) bool { return v.name == name })
	if at < 0 {
		at = slices.IndexFunc(all, func(v storedView) bool { return strings.EqualFold(v.name, name) })
	}
	if at < 0 {
		return storedView{}, err
	}
	return all[at], nil
}

// ViewName returns the stored name of the view that a statement names, or "" if there is none.
func (s *Session) ViewName(name string) (string, error) {
	v, err := s.viewAt(name, "")
	return v.name, err
}

// fallBackToView is called for a table that does not exist. It returns the view with the same name. If there
// is no such view, it returns the error that the caller has passed as missing.
func (s *Session) fallBackToView(ref tableRef, missing error) (*dialect.Table, error) {
	v, err := s.viewAt(ref.name, ref.revision)
	switch {
	case err != nil:
		return nil, err
	case v.name == "":
		return nil, missing
	}

	if _, names, err := dialect.Parse(v.definition); err == nil {
		maps.Copy(s.words, names)
	}
	fallback := func() (string, error) { return s.declarePostgresView(v.name, ref.revision) }
	return &dialect.Table{Name: v.name, View: v.definition, Takes: ref.revisionVaries, Fallback: fallback}, nil
}

// declarePostgresView declares a table for a view evaluated in Postgres' dialect, and returns a query for its
// rows. It returns "" if the view is not valid in that dialect.
func (s *Session) declarePostgresView(name, revision string) (string, error) {
	b, err := s.source.PostgresView(s.ctx, ViewRequest{Source: s.source, Name: name, Revision: revision, MemoryBytes: s.memoryBytes})
	if b == nil {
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
		if err := yield(v.name, v.definition); err != nil {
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
		script, _, err := dialect.Parse("SELECT * FROM " + lexer.Quote(v.name))
		if err != nil {
			return err
		}
		columns, err := other.Describe(script[0])
		if err != nil && !errors.As(err, new(*dialect.Error)) {
			return err
		}
		for _, c := range columns {
			if err := yield(v.name, c.Name, c.Type.String(), false); err != nil {
				return err
			}
		}
	}
	return nil
}
