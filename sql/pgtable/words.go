package pgtable

import (
	"errors"
	"slices"

	"aergo/ops/columnar"
	"aergo/ops/fulltext"
	"aergo/ops/index"
	"aergo/sql/pgparse"
	"aergo/sql/pgquery"
	"aergo/sql/pgtype"
	"aergo/table/value"
)

// searchFunction returns a function of texts and a pattern, whose result depends on their rank.
func searchFunction(name string, result pgtype.Type, answer func(rank float64) (pgtype.Value, error)) []*pgtype.Function {
	var written string
	var pattern *fulltext.Pattern
	f := &pgtype.Function{Name: name, Args: []pgtype.Type{pgtype.Any, pgtype.Any}, IsVariadic: true, TakesNull: true, Result: result}
	f.Eval = func(call *pgtype.Call, args []pgtype.Value) (pgtype.Value, error) {
		last := len(args) - 1
		now, ok := args[last].(string)
		if !ok {
			return nil, nil
		}
		if pattern == nil || now != written {
			parsed, err := fulltext.Parse(now)
			if err != nil {
				return nil, pgparse.Errorf(pgparse.CodeSyntax, "%v", err).WithHint(`a pattern has words, prefixes (fox*), phrases ("red fox") and OR`)
			}
			written, pattern = now, parsed
		}

		var texts [][]byte
		for i, v := range args[:last] {
			if r, ok := v.(pgtype.Record); ok { // the name of a table stands for its texts
				for _, field := range r.Values {
					if text, ok := field.(string); ok {
						texts = append(texts, []byte(text))
					}
				}
			} else if v != nil {
				texts = append(texts, pgtype.AppendText(nil, call.Env, call.Args[i], v))
			}
		}
		return answer(pattern.Rank(texts...))
	}
	return []*pgtype.Function{f}
}

// An index of words is made for tables of some size, and used unless it finds more than a share of their
// rows.
const (
	leastWordRows = 256
	wordRowsShare = 16
)

func isWordSearch(term pgquery.Term) bool {
	return term.Operator == "matches" || term.Operator == "any matches"
}

func (t *storedTable) canIndexWords() bool {
	count, _ := t.Count() // reading the rows meets the error again
	return count >= leastWordRows && !t.isShown && index.IsSupported(t.rows.Repository())
}

// searchWords returns the keys of the rows that may match a pattern, and false if the table is to be read.
// There is one index for each column and one for all together, so queries cannot create more than these.
func (s *search) searchWords(written pgtype.Value) (tuples [][]byte, ok bool, err error) {
	t, term := s.table, s.Terms[s.words]
	text, _ := written.(string)
	pattern, invalid := fulltext.Parse(text)
	if invalid != nil { // the function reports it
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
		s.lookup = t.db.indexes.In(t.rows, index.OfWords(t.Name, fields))
	}
	tuples, ok, err = s.lookup.FindWords(t.db.ctx, pattern, int(fewIndexedRows+*t.count/wordRowsShare))
	if errors.Is(err, index.ErrUnavailable) {
		return nil, false, t.db.ctx.Err()
	}
	return tuples, ok, err
}
