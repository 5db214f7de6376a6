package dialect

import (
	"errors"
	"slices"
	"strings"
)

// Limits on views.
const (
	maxViewBytes = 64 << 10
	maxViewDepth = 16   // nesting of views that read other views
	maxViewUses  = 1000 // uses of views in one statement, including nested uses
)

// resolveView resolves a source that is a view. The view's query is parsed again for each use, and cannot see
// names of the enclosing statement. Its tables without AS OF are read at the view's revision.
func (r *resolver) resolveView(s *source, revision string) {
	name, text := s.table.Name, s.table.View
	r.viewUses++
	isCycle := slices.ContainsFunc(r.views, func(outer string) bool { return strings.EqualFold(outer, name) })
	r.exceedsViews = isCycle || len(r.views) == maxViewDepth || r.viewUses > maxViewUses
	switch {
	case isCycle:
		r.refuse(s.name, "for a recursive query, use WITH RECURSIVE", "view %s would refer to itself", name)
	case len(r.views) == maxViewDepth:
		r.refuse(s.name, "make some of them read tables directly", "more than %d views are nested", maxViewDepth)
	case r.viewUses > maxViewUses:
		r.refuse(s.name, "read a view once in WITH, and use that name", "the statement refers to views more than %d times", maxViewUses)
	case s.table.Takes:
		r.refuse(s.name, "write "+name+" AS OF 'REVISION'", "view %s needs the same revision for all rows", name)
	}

	err := r.resolveViewQuery(s, text, revision)
	if errors.As(err, new(*Error)) && s.table.Fallback != nil && !r.exceedsViews {
		other, failure := s.table.Fallback()
		check(failure)
		if other != "" {
			err = r.resolveViewQuery(s, other, revision)
		}
	}
	check(err)
}

// resolveViewQuery parses and resolves text, and makes it the query of the view s.
func (r *resolver) resolveViewQuery(s *source, text, revision string) (err error) {
	defer catch(&err)
	name := s.table.Name
	script, _, err := Parse(text[:min(len(text), maxViewBytes)])
	if err != nil || len(text) > maxViewBytes || len(script) != 1 {
		r.refuse(s.name, "give it a valid query with CREATE OR REPLACE VIEW", "view %s has an invalid query", name)
	}

	r.chargeMemory(s.name.At, tokenBytes*script[0].tokens)

	outer := r.sourceText
	r.sourceText = sourceText{source: text, revision: revision, views: append(slices.Clip(r.views), name)}
	err = r.resolve(script[0].query)
	r.sourceText = outer
	if inner := new(Error); errors.As(err, &inner) {
		e := ErrorAt(r.source, s.name.At, inner.Help, "in view %s: %s", name, inner.Detail).Because(inner.Mistake)
		e.Err, err = inner.Err, e
	}
	check(err)
	s.table, s.view, s.columns = nil, script[0].query, script[0].query.columns
	return nil
}

// findTable returns the table or view with the given name. Inside a view it also finds a renamed table by its
// original name, since the view may be older than the rename.
func (r *resolver) findTable(name, revision string, each bool) (*Table, error) {
	t, err := r.catalogue.Table(name, revision, each)
	var renamed interface{ NewName() string }
	if len(r.views) > 0 && errors.As(err, &renamed) {
		return r.catalogue.Table(renamed.NewName(), revision, each)
	}
	return t, err
}

// writeView writes the query of a view. SQLite's errors in any part of it are reported at the view's name.
func (w *writer) writeView(s *source) {
	w.writeToken(s.name, "(")
	marks := len(w.marks)
	w.writeQuery(s.view)
	w.marks = w.marks[:marks]
	w.put(")")
}
