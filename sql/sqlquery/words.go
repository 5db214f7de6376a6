package sqlquery

import (
	"errors"
	"math"
	"slices"
	"sync"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/columnar"
	"aergo/ops/fulltext"
	"aergo/ops/index"
	"aergo/sql/dialect"
)

const patternHelp = `a pattern has words, prefixes (fox*), phrases ("red fox") and OR; to exclude a word, add AND NOT text MATCH 'wolf'`

// registerWords gives SQLite the functions that look for words.
func (s *Session) registerWords() error {
	return errors.Join(
		s.conn.CreateFunction("matches", -1, pure, s.rankFunction(func(to sqlite3.Context, rank float64) { to.ResultBool(rank > 0) })),
		s.conn.CreateFunction("match_rank", -1, pure, s.rankFunction(func(to sqlite3.Context, rank float64) {
			to.ResultFloat(math.Ceil(rank*1e6) / 1e6)
		})),
	)
}

// rankFunction makes a function of texts and a pattern, which gives what answer makes of their rank. NULL has
// no words.
func (s *Session) rankFunction(answer func(to sqlite3.Context, rank float64)) sqlite3.ScalarFunction {
	var written string
	var pattern *fulltext.Pattern
	var texts [][]byte
	return func(to sqlite3.Context, args ...sqlite3.Value) {
		last := len(args) - 1
		if last < 1 {
			to.ResultError(s.fail(s.query.ErrorAt(0, "write matches(text, 'words')", "a search needs a text and a pattern")))
			return
		}
		if args[last].Type() == sqlite3.NULL {
			return
		}

		if now := args[last].RawText(); pattern == nil || string(now) != written {
			var err error
			written = string(now)
			if pattern, err = fulltext.Parse(written); err != nil {
				to.ResultError(s.fail(s.query.ErrorAt(0, patternHelp, "%v", err)))
				return
			}
		}
		texts = texts[:0]
		for _, a := range args[:last] {
			texts = append(texts, a.RawText())
		}
		answer(to, pattern.Rank(texts...))
	}
}

// An index of words is made for tables of some size, and used unless it finds more than a share of their
// rows.
const (
	leastWordRows = 256
	wordRowsShare = 16
)

// wordSearch returns a function that finds the rows which may contain some words, or nil if all rows have
// to be read. There is one index per column and one for all columns together, so queries cannot create more
// than these.
func (t *rowsTable) wordSearch(want *dialect.WordSearch) func() ([][]byte, bool, error) {
	pattern, err := fulltext.Parse(want.Pattern)
	if err != nil || t.isShown || t.part || t.count < leastWordRows || !index.IsSupported(t.rows.Repository()) {
		return nil
	}

	var fields []columnar.Field
	for _, c := range t.columns {
		if c.kind.HasWords() && (len(want.Columns) > 1 || slices.Contains(want.Columns, c.name)) {
			fields = append(fields, c.read)
		}
	}

	s := t.session
	var tuples [][]byte
	find := sync.OnceValues(func() (ok bool, err error) {
		tuples, ok, err = s.indexes.In(t.rows, index.OfWords(t.ref.name, fields)).FindWords(s.ctx,
			pattern, int(fewIndexedRows+t.count/wordRowsShare))
		if errors.Is(err, index.ErrUnavailable) {
			return false, s.ctx.Err()
		}
		return ok, err
	})
	return func() ([][]byte, bool, error) {
		ok, err := find()
		return tuples, ok, err
	}
}
