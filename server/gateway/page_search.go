package gateway

import (
	"context"
	"errors"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"aergo/repo"
	"aergo/repo/shape"
	rowkey "aergo/repo/state/key"
	"aergo/repo/words"
	"aergo/table/keytext"
)

// searchHit is one result of a search.
type searchHit struct {
	What, Name, Link, Note string
}

type searchView struct {
	Query string
	Found []searchHit
	More  bool // there is more than is listed
	most  int
}

// maxSearchBytes bounds what is looked for.
const maxSearchBytes = 1 << 10

// searchPage looks for the beginning of a hash, a transaction, a branch, a tag or a table by
// name, and rows by the beginning of their keys.
func (v *visit) searchPage() (answer, error) {
	q := strings.TrimSpace(v.query["q"])
	if len(q) > maxSearchBytes {
		return answer{}, usageError("the search text is too long")
	}
	m := searchView{Query: q, most: v.g.opts.limits.found}
	if q != "" {
		if err := v.searchNames(&m); err != nil {
			return answer{}, err
		}
		if err := v.searchRows(&m); err != nil {
			return answer{}, err
		}
	}
	return v.render(answer{}, "search", pageFrame{Title: "Search", Query: q, Main: m})
}

func (m *searchView) add(f searchHit) {
	if len(m.Found) == m.most {
		m.More = true
		return
	}
	m.Found = append(m.Found, f)
}

func (v *visit) searchNames(m *searchView) error {
	lower := strings.ToLower(m.Query)
	if s, err := v.visibleStory(lower); err == nil {
		m.add(searchHit{"transaction", s.Transaction.String(), Link(v.name, "tx", "tx", shape.TxID(s.Transaction)), words.FirstLine(s.Message)})
	} else if isBroken(err) {
		return err
	}
	if len(lower) >= 4 && strings.Trim(lower, "0123456789abcdef") == "" {
		b, err := v.resolveBlock(lower)
		if err == nil {
			shownBlock, err := v.repo.Show(v.ctx, b.ID.String())
			if err != nil {
				return err
			}
			m.add(searchHit{"block", b.ID.Short(), Link(v.name, "block", "rev", b.ID.String()), words.FirstLine(messageOf(shownBlock))})
		} else if isBroken(err) {
			return err
		}
	}
	for _, b := range v.listedBranches() {
		if strings.Contains(strings.ToLower(string(b.Name)), lower) {
			m.add(searchHit{"branch", string(b.Name), Link(v.name, "history", "rev", string(b.Name)), ""})
		}
	}
	for _, t := range v.tags {
		if strings.Contains(strings.ToLower(string(t.Name)), lower) {
			m.add(searchHit{"tag", string(t.Name), Link(v.name, "block", "rev", string(t.Name)), ""})
		}
	}
	return nil
}

// isBroken reports whether an error is more than that something is not there.
func isBroken(err error) bool {
	return !errors.Is(err, repo.ErrNoRevision) && !errors.Is(err, repo.ErrAmbiguous) && !errors.Is(err, repo.ErrNothing)
}

func (v *visit) searchRows(m *searchView) error {
	head, err := v.resolveBlock(v.homeRevision())
	if err != nil {
		return err
	}
	at := head.ID.String()
	tables, err := v.repo.Tables(v.ctx, at)
	if err != nil {
		return err
	}
	tableName, key, both := strings.Cut(m.Query, "/")
	for i, t := range listedTables(tables) {
		if i == v.g.opts.limits.foundTables {
			m.More = true
			break
		}
		if strings.Contains(strings.ToLower(t.Name), strings.ToLower(m.Query)) {
			m.add(searchHit{"table", t.Name, Link(v.name, "table", "table", t.Name), words.Count(int64(min(t.Rows, 1<<62)), "row", "")})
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
	return nil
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

// searchTable adds rows whose key, or its first column, begins with a text.
func (v *visit) searchTable(ctx context.Context, m *searchView, tableName, key, at string) error {
	schema, err := v.repo.Schema(ctx, tableName, at)
	if err != nil {
		return err
	}
	comps, err := keytext.Parse(key, keyTypes(schema))
	if err != nil {
		return nil // no key of this table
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
		m.add(searchHit{"row", tableName + "/" + text, Link(v.name, "row", "table", tableName, "key", text), ""})
		return nil
	})
	if errors.Is(err, errFull) {
		return nil
	}
	return err
}
