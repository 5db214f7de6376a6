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

// registerWords registers the functions for full-text search.
func (s *Session) registerWords() error {
	return errors.Join(
		s.conn.CreateFunction("matches", -1, pure, s.rankFunction(func(to sqlite3.Context, rank float64) { to.ResultBool(rank > 0) })),
		s.conn.CreateFunction("match_rank", -1, pure, s.rankFunction(func(to sqlite3.Context, rank float64) {
			to.ResultFloat(math.Ceil(rank*1e6) / 1e6)
		})),
	)
}

// rankFunction returns a full-text search function, which takes texts followed by a pattern, and passes the
// rank of the match to setResult. A NULL text has no words.
func (s *Session) rankFunction(setResult func(to sqlite3.Context, rank float64)) sqlite3.ScalarFunction {
	var lastText string
	var pattern *fulltext.Pattern
	var texts [][]byte
	return func(to sqlite3.Context, args ...sqlite3.Value) {
		last := len(args) - 1
		if last < 1 {
			s.reject(to, badArgument(dialect.OtherMistake, "write matches(text, 'words')", "a search needs a text and a pattern"))
			return
		}
		if args[last].Type() == sqlite3.NULL {
			return
		}

		if patternText := args[last].RawText(); pattern == nil || string(patternText) != lastText {
			var err error
			lastText = string(patternText)
			if pattern, err = fulltext.Parse(lastText); err != nil {
				refusal := s.query.ErrorAt(0, patternHelp, "%v", err)
				if errors.Is(err, fulltext.ErrLongPattern) {
					refusal.Mistake = dialect.TooComplex
				}
				to.ResultError(s.fail(refusal))
				return
			}
		}
		texts = texts[:0]
		for _, a := range args[:last] {
			texts = append(texts, a.RawText())
		}
		setResult(to, pattern.Rank(texts...))
	}
}

// wordSearch returns a function that finds the keys of the rows that may match a full-text search, or nil if
// the table must be scanned. There is one index per column and one for all columns together, which limits how
// many indexes queries can create.
func (t *rowsTable) wordSearch(want *dialect.WordSearch) func() ([][]byte, bool, error) {
	pattern, err := fulltext.Parse(want.Pattern)
	if err != nil || t.readsByName || t.isPartial || t.count < index.MinWordRows || !index.IsSupported(t.rows.Repository()) {
		return nil
	}

	var fields []columnar.Field
	for _, c := range t.columns {
		if c.kind.HasWords() && (len(want.Columns) > 1 || slices.Contains(want.Columns, c.Name)) {
			fields = append(fields, c.read)
		}
	}

	s := t.session
	var tuples [][]byte
	find := sync.OnceValues(func() (ok bool, err error) {
		tuples, ok, err = s.indexes.In(t.rows, index.OfWords(t.ref.name, fields)).FindWords(s.ctx, pattern, t.count)
		return ok, err
	})
	return func() ([][]byte, bool, error) {
		ok, err := find()
		return tuples, ok, err
	}
}
