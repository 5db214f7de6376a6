package pgquery

import (
	"cmp"
	"strings"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype"
)

// isBuiltinName reports whether an item of FROM may be one of aergo's own tables.
func isBuiltinName(s *pgparse.Source) bool {
	return strings.HasPrefix(s.Name, "aergo_") && (s.Schema == "" || s.Schema == "public" || s.Schema == "aergo")
}

// history compiles the diff or the history of a table. It returns nil if s is none, or if the user has a
// table or a view of that name.
func (c *compiler) history(s *pgparse.Source, at fromContext) *relation {
	isHistory := strings.HasPrefix(s.Name, "aergo_diff_") || strings.HasPrefix(s.Name, "aergo_history_")
	if c.Store == nil || !isHistory || !isBuiltinName(s) {
		return nil
	}
	var given []*pgparse.Expr
	if s.Call != nil {
		given = s.Call.Args
	} else if s.Revision != nil {
		given = []*pgparse.Expr{s.Revision}
	}
	literals := make([]string, len(given))
	for i, e := range given {
		if e.Op == pgparse.String {
			literals[i] = e.Text
		}
	}
	if s.Call == nil {
		revision := c.revision
		if given != nil {
			revision = cmp.Or(literals[0], revision)
		}
		if c.findRelation(s, revision) != nil {
			return nil
		}
	}

	h := must(c.Store.History(s.Name, literals, c.revision))
	if h == nil {
		return nil
	}
	if s.Revision != nil && (s.Call != nil || !h.TakesAsOf) {
		panic(errNoAsOf(s))
	}
	args := c.exprs(given, at.lateral("functions in FROM"))
	for i, x := range args {
		args[i] = c.convert(x, pgtype.Text, pgtype.NoMod, pgtype.Explicit)
	}

	all := derive(0, nil, args...)
	r := &relation{columns: h.Columns, uses: all.uses, isVolatile: all.isVolatile}
	r.run = c.runOf(func(yield func([]value) bool) error {
		revisions := make([]string, len(args))
		for i, x := range args {
			revisions[i], _ = x.eval().(string) // NULL is the default
		}
		return h.Rows(revisions, yield)
	})
	if s.Ordinality {
		return numberRows(r)
	}
	return r
}

func errNoAsOf(s *pgparse.Source) error {
	return pgparse.Unsupported("this AS OF after %s", s.Name).WithHint("give the revision as an argument, in brackets")
}
