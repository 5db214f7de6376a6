package gateway

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"aergo/ops/fulltext"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo"
	"aergo/repo/shape"
	rowkey "aergo/repo/state/key"
	"aergo/repo/words"
	"aergo/server/gateway/cells"
	"aergo/table/hiddenkey"
	"aergo/table/keytext"
	"aergo/table/value"
)

// searchHit is one result of a search.
type searchHit struct {
	What, Name, Link, Note string
}

type searchView struct {
	Query string
	Found []searchHit
	More  bool // there are more hits than are listed
	// Unfinished lists the tables that were not searched to the end, because of the limits on time or hits.
	Unfinished []string

	limit int
}

// maxSearchBytes is the maximum length of a search text.
const maxSearchBytes = 1 << 10

// searchPage finds commits and transactions by the start of their hashes, and branches, tags, tables, keys
// and cells that contain a text.
func (v *Visit) searchPage() (Answer, error) {
	q := strings.TrimSpace(v.query["q"])
	if len(q) > maxSearchBytes {
		return Answer{}, UsageError("the search text is too long")
	}
	m := searchView{Query: q, limit: v.g.opts.limits.found}
	if q != "" {
		if err := v.searchNames(&m); err != nil {
			return Answer{}, err
		}
		if err := v.searchRows(&m); err != nil {
			return Answer{}, err
		}
	}
	return v.render(Answer{transient: len(m.Unfinished) > 0}, "search", pageFrame{Title: "Search", At: v.query["at"], Query: q, Main: m})
}

func (m *searchView) add(f searchHit) {
	if slices.Contains(m.Found, f) {
		return
	}
	if len(m.Found) == m.limit {
		m.More = true
		return
	}
	m.Found = append(m.Found, f)
}

func (v *Visit) searchNames(m *searchView) error {
	lower := strings.ToLower(m.Query)
	if s, err := v.visibleStory(lower); err == nil {
		m.add(searchHit{"transaction", s.Transaction.String(), Link(v.name, "tx", "tx", shape.TxID(s.Transaction)), words.FirstLine(s.Message)})
	} else if isUnexpected(err) {
		return err
	}
	if len(lower) >= 4 && strings.Trim(lower, "0123456789abcdef") == "" {
		b, err := v.Block(lower)
		if err == nil {
			shownBlock, err := v.repo.Show(v.ctx, b.ID.String())
			if err != nil {
				return err
			}
			m.add(searchHit{"commit", b.ID.Short(), Link(v.name, "block", "rev", b.ID.String()), words.FirstLine(messageOf(shownBlock))})
		} else if isUnexpected(err) {
			return err
		}
	}
	for _, b := range v.ListedBranches() {
		if strings.Contains(strings.ToLower(string(b.Name)), lower) {
			m.add(searchHit{"branch", string(b.Name), Link(v.name, "", "at", b.Name), ""})
		}
	}
	for _, t := range v.tags {
		if strings.Contains(strings.ToLower(string(t.Name)), lower) {
			m.add(searchHit{"tag", string(t.Name), Link(v.name, "block", "rev", string(t.Name)), ""})
		}
	}
	return nil
}

// isUnexpected reports whether err means something other than that a revision was not found or is ambiguous.
func isUnexpected(err error) bool {
	return !errors.Is(err, repo.ErrNoRevision) && !errors.Is(err, repo.ErrAmbiguous) && !errors.Is(err, repo.ErrNothing)
}

func (v *Visit) searchRows(m *searchView) error {
	_, at, err := v.resolveAt("at")
	if err != nil {
		return err
	}
	tables, err := v.repo.Tables(v.ctx, at)
	if err != nil {
		return err
	}
	tables = listedTables(tables)
	if len(tables) > v.g.opts.limits.foundTables {
		tables, m.More = tables[:v.g.opts.limits.foundTables], true
	}

	tableName, key, both := strings.Cut(m.Query, "/")
	for _, t := range tables {
		if strings.Contains(strings.ToLower(t.Name), strings.ToLower(m.Query)) {
			link := Link(v.name, "table", "table", t.Name, "at", v.query["at"])
			m.add(searchHit{"table", t.Name, link, words.Count(int64(min(t.Rows, 1<<62)), "row", "")})
		}
		keys := caseVariants(m.Query)
		if both && t.Name == tableName {
			keys = append(keys, key)
		}
		for _, k := range keys {
			if err := v.searchTable(v.ctx, m, t.Name, k, at); err != nil {
				return err
			}
		}
	}
	return v.searchCells(m, tables, at)
}

// searchCells adds the cells and keys that contain the search text to the results. It has to scan the tables,
// so it is subject to the limits on SQL queries. It reads the small tables first, since a large table may use
// up the time limit.
func (v *Visit) searchCells(m *searchView, tables []repo.Table, at string) error {
	ctx, err := v.admitQuery()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, v.g.opts.limits.searchTime)
	defer cancel()

	finder := fulltext.NewFinder(m.Query)
	slices.SortStableFunc(tables, func(a, b repo.Table) int { return cmp.Compare(a.Rows, b.Rows) })
	for _, t := range tables {
		count := 0
		findInRow := query.GrepCells(finder, func(_, key string, field value.Field) error {
			if count == v.g.opts.limits.foundCells || len(m.Found) == m.limit {
				return errFull
			}
			count++
			m.add(v.rowHit(t.Name, key, at, field))
			return nil
		})

		err := ctx.Err()
		if err == nil {
			err = v.repo.Rows(ctx, t.Name, at, repo.WholeRows(ctx, v.repo, findInRow))
		}
		switch {
		case err == nil:
		case errors.Is(err, errFull) || ctx.Err() != nil || v.explainError(err).Status < http.StatusInternalServerError:
			m.Unfinished = append(m.Unfinished, t.Name)
		default:
			return err
		}
	}
	return nil
}

// rowHit returns the hit for a cell, or for the row's key if the field has no name.
func (v *Visit) rowHit(tableName, key, at string, field value.Field) searchHit {
	hit := searchHit{What: "row", Name: tableName + "/" + key, Link: Link(v.name, "row", "table", tableName, "key", key, "at", v.query["at"])}
	if formats, err := v.Formats(at).Table(v.ctx, tableName); err == nil && hiddenkey.Is(formats.Schema.Copy().Key) {
		if row, err := v.repo.Get(v.ctx, tableName, key, at); err == nil {
			hit.Name = tableName + " / " + formats.RowName(row.Key, row.Fields).Title
		}
	}
	if field.Name != "" {
		hit.What, hit.Note = "cell", field.Name+": "+cells.Of(field.Enc).Text
	}
	return hit
}

// caseVariants returns a text as it is, and with the case of its first letter switched.
func caseVariants(text string) []string {
	first, size := utf8.DecodeRuneInString(text)
	other := unicode.ToUpper(first)
	if other == first {
		other = unicode.ToLower(first)
	}
	if other == first {
		return []string{text}
	}
	return []string{text, string(other) + text[size:]}
}

// searchTable adds to the search results m the rows whose key, or the first column of whose key, begins with
// the text key.
func (v *Visit) searchTable(ctx context.Context, m *searchView, tableName, key, at string) error {
	schema, err := v.repo.Schema(ctx, tableName, at)
	if err != nil {
		return err
	}
	comps, err := keytext.Parse(key, query.KeyTypesOf(schema))
	if err != nil {
		return nil // the text is not a valid key of this table
	}
	from, err := rowkey.Encode(comps...)
	if err != nil {
		return nil
	}
	n := 0
	err = v.repo.RowsFrom(ctx, tableName, at, from, func(row repo.Row) error {
		comps, err := rowkey.Decode(row.Tuple)
		if err != nil {
			return err
		}
		text := keytext.Format(comps)
		begins := strings.HasPrefix(text, key) || strings.HasPrefix(comps[0].String(), key)
		if !begins && !slices.Equal(row.Tuple, from) || n == v.g.opts.limits.foundRows {
			return errFull
		}
		n++
		m.add(v.rowHit(tableName, text, at, value.Field{}))
		return nil
	})
	return plumbing.Ignore(err, errFull)
}
