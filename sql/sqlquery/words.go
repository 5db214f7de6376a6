package sqlquery

import (
	"errors"
	"math"

	"github.com/ncruces/go-sqlite3"

	"aergo/ops/fulltext"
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
