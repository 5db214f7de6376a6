package split

import (
	"encoding/csv"
	"fmt"
	"slices"
	"strings"

	"aergo/contract/aergosql/syntax"
	"aergo/contract/lang"
	"aergo/internal/lists"
	"aergo/table/value"
)

// selection selects the rows that one ledger receives when a table is split. It tests one column against
// either a list of values or a range.
type selection struct {
	values   []lang.Value // empty for a range
	from, to lang.Value   // from is inclusive, to is exclusive; NULL means unbounded
}

// parseSelection parses VALUE,VALUE... or FROM..TO for a column of type typ. Double quotes work as in CSV.
func parseSelection(text string, typ value.Type) (s selection, err error) {
	if from, to, isRange := strings.Cut(text, ".."); isRange && !strings.HasPrefix(text, `"`) {
		if from != "" {
			s.from, err = parseValue(from, typ)
		}
		if to != "" && err == nil {
			s.to, err = parseValue(to, typ)
		}
		if err == nil && (from+to == "" || !isBelow(s.from, s.to)) {
			err = fmt.Errorf("%s is not a range from a lower to a higher value", text)
		}
		return s, err
	}

	records, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	if err != nil || len(records) != 1 {
		return s, fmt.Errorf("%q is not a list of values", text)
	}
	for _, word := range records[0] {
		v, err := parseValue(word, typ)
		if err != nil {
			return s, err
		}
		s.values = append(s.values, v)
	}
	return s, nil
}

func parseValue(word string, typ value.Type) (lang.Value, error) {
	if typ == value.TypeAny && value.IsInteger([]byte(word)) {
		typ = value.TypeInteger
	}
	if typ == value.TypeAny || typ == value.TypeText {
		return lang.OfText(word), nil
	}

	enc, err := value.ParsePlain(nil, typ, []byte(word))
	if err != nil || typ == value.TypeList || typ == value.TypeFile {
		return lang.Value{}, fmt.Errorf("%q is not a valid %s value to split by", word, typ)
	}
	return lang.Of(enc)
}

// isBelow reports whether the lower bound from is less than the upper bound to. NULL means unbounded.
func isBelow(from, to lang.Value) bool {
	return from.Kind() == lang.Null || to.Kind() == lang.Null || lang.Compare(from, to) < 0
}

func (s selection) has(v lang.Value) bool {
	if len(s.values) > 0 {
		return slices.ContainsFunc(s.values, func(o lang.Value) bool { return lang.Compare(o, v) == 0 })
	}
	return (s.from.Kind() == lang.Null || lang.Compare(s.from, v) <= 0) && isBelow(v, s.to)
}

// overlaps reports whether a row can be in both selections.
func (s selection) overlaps(o selection) bool {
	if len(s.values)+len(o.values) > 0 {
		return slices.ContainsFunc(s.values, o.has) || slices.ContainsFunc(o.values, s.has)
	}
	return isBelow(s.from, o.to) && isBelow(o.from, s.to)
}

// condition returns an AERGOSQL condition that holds if column has one of the values that s lists, or lies in
// the range of s.
func (s selection) condition(column string) string {
	column = syntax.QuoteName(column)
	terms := lists.Map(s.values, lang.Value.String)
	switch len(terms) {
	case 0:
	case 1:
		return column + " = " + terms[0]
	default:
		return column + " IN (" + strings.Join(terms, ", ") + ")"
	}

	if s.from.Kind() != lang.Null {
		terms = append(terms, column+" >= "+s.from.String())
	}
	if s.to.Kind() != lang.Null {
		terms = append(terms, column+" < "+s.to.String())
	}
	return strings.Join(terms, " AND ")
}
