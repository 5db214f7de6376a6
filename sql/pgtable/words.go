package pgtable

import (
	"slices"

	"aergo/ops/columnar"
	"aergo/ops/fulltext"
	"aergo/ops/index"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
	"aergo/table/value"
)

// searchFunction returns a full-text search function, which takes texts followed by a pattern. fromRank
// converts the rank of the match to the function's result.
func searchFunction(name string, result pgtype.Type, fromRank func(rank float64) pgtype.Value) []*pgtype.Function {
	var lastText string
	var pattern *fulltext.Pattern
	f := &pgtype.Function{Name: name, Args: []pgtype.Type{pgtype.Any, pgtype.Any}, IsVariadic: true, TakesNull: true, Result: result}
	f.Eval = func(call *pgtype.Call, args []pgtype.Value) (pgtype.Value, error) {
		last := len(args) - 1
		patternText, ok := args[last].(string)
		if !ok {
			return nil, nil
		}
		if pattern == nil || patternText != lastText {
			parsed, err := fulltext.Parse(patternText)
			if err != nil {
				return nil, pgparse.Errorf(pgparse.CodeSyntax, "%v", err).WithHint(`a pattern has words, prefixes (fox*), phrases ("red fox") and OR`)
			}
			lastText, pattern = patternText, parsed
		}

		var texts [][]byte
		for i, v := range args[:last] {
			if r, ok := v.(pgtype.Record); ok { // a table name means all text columns of its row
				for _, field := range r.Values {
					if text, ok := field.(string); ok {
						texts = append(texts, []byte(text))
					}
				}
			} else if v != nil {
				texts = append(texts, pgtype.AppendText(nil, call.Env, call.Args[i], v))
			}
		}
		return fromRank(pattern.Rank(texts...)), nil
	}
	return []*pgtype.Function{f}
}

func isWordSearch(term pgquery.Term) bool {
	return term.Operator == "matches" || term.Operator == "any matches"
}

func (t *storedTable) canIndexWords() bool {
	count, _ := t.Count() // an error will recur when the rows are read
	return count >= index.MinWordRows && !t.hasInferredColumns && index.IsSupported(t.rows.Repository())
}

// searchWords uses a full-text index to return the keys of the rows that may match a pattern. ok is false if
// the table must be scanned instead. There is one index per column and one for all columns together, which
// limits how many indexes queries can create.
func (s *search) searchWords(patternValue pgtype.Value) (tuples [][]byte, ok bool, err error) {
	t, term := s.table, s.Terms[s.words]
	text, _ := patternValue.(string)
	pattern, invalid := fulltext.Parse(text)
	if invalid != nil { // the matches function reports the error
		return nil, false, nil
	}

	if s.lookup == nil {
		var fields []columnar.Field
		for i, c := range t.Columns {
			hasWords := slices.Contains([]value.Type{value.TypeText, value.TypeList, value.TypeAny, value.TypeFile}, c.Storage)
			if i == term.Column || term.Operator == "any matches" && hasWords {
				fields = append(fields, t.field(i, false))
			}
		}
		s.lookup = t.db.finder().In(t.rows, index.OfWords(t.Name, fields))
	}
	return s.lookup.FindWords(t.db.ctx, pattern, *t.count)
}
