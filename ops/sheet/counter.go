package sheet

import (
	"strings"

	"aergo/ops/columnar"
	"aergo/ops/display"
	"aergo/table/decimal"
	"aergo/table/value"
)

// splitTerms splits a sum such as 10+5-2 before each sign that follows a number.
func splitTerms(text string) (terms []string) {
	start := 0
	for i := 1; i < len(text); i++ {
		isSign := text[i] == '+' || text[i] == '-'
		isExponent := text[i-1] == 'e' || text[i-1] == 'E'
		if isSign && !isExponent && hasDigit(text[start:i]) && hasDigit(text[i:]) {
			terms, start = append(terms, text[start:i]), i
		}
	}
	return append(terms, text[start:])
}

func hasDigit(text string) bool { return strings.ContainsAny(text, "0123456789") }

// parseSum parses the input of a counter, which may add to and subtract from its first number. The page turns
// +5 into such a sum, which unlike an increment can be sent twice.
func (c *Column) parseSum(f display.Format, text string) ([]byte, error) {
	terms := splitTerms(text)
	if len(terms) == 1 {
		return c.parseNumber(f, text)
	}

	var sum decimal.Number
	for i, term := range terms {
		isSubtracted := i > 0 && term[0] == '-'
		if i > 0 {
			term = term[1:]
		}
		enc, err := c.parseNumber(f, strings.TrimSpace(term))
		if err != nil {
			return nil, err
		}
		n, _ := columnar.NumberOf(enc) // parseNumber returns only numbers
		if isSubtracted {
			n = n.Neg()
		}
		sum = sum.Add(n)
	}
	enc, err := value.ParsePlain(nil, value.TypeAny, sum.Append(nil))
	if err != nil || !value.IsNumber(enc) {
		return nil, userErrorf(c.example(f), "%.60q is too large for column %s", text, c.Name)
	}
	return enc, nil
}
