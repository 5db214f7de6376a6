package eval

import (
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"aergo/format/numfmt"
	"aergo/internal/lists"
)

func addTexts(all map[string]function) {
	all["CONCATENATE"] = ofValues(1, many, func(values []Value) (joined Value, err error) {
		for _, v := range values {
			if joined, err = operate("&", joined, v); err != nil {
				return Value{}, err
			}
		}
		return joined, nil
	})
	all["CONCAT"] = all["CONCATENATE"]

	trim := func(text string) string {
		return strings.Join(strings.FieldsFunc(text, func(r rune) bool { return r == ' ' }), " ")
	}
	for name, fn := range map[string]func(string) string{"UPPER": strings.ToUpper, "LOWER": strings.ToLower, "TRIM": trim} {
		all[name] = ofTexts(1, 1, func(t []string, _ []int) (Value, error) { return textOf(fn(t[0])), nil })
	}
	all["LEN"] = ofTexts(1, 1, func(t []string, _ []int) (Value, error) { return numberOf(float64(utf8.RuneCountInString(t[0]))), nil })
	all["EXACT"] = ofTexts(2, 2, func(t []string, _ []int) (Value, error) { return truthOf(t[0] == t[1]), nil })
	all["LEFT"] = ofTexts(1, 1, func(t []string, n []int) (Value, error) { return cut(t[0], 0, n[0]) }, 1)
	all["RIGHT"] = ofTexts(1, 1, func(t []string, n []int) (Value, error) {
		return cut(t[0], max(utf8.RuneCountInString(t[0])-n[0], 0), n[0])
	}, 1)
	all["MID"] = ofTexts(3, 1, func(t []string, n []int) (Value, error) { return cut(t[0], n[0]-1, n[1]) })
	all["FIND"] = ofTexts(2, 2, func(t []string, n []int) (Value, error) { return find(t[0], t[1], n[0]) }, 1)
	all["SEARCH"] = ofTexts(2, 2, func(t []string, n []int) (Value, error) {
		if hasWildcards(t[0]) {
			return Value{}, errArguments()
		}
		return find(strings.ToLower(t[0]), strings.ToLower(t[1]), n[0])
	}, 1)
	all["SUBSTITUTE"] = ofTexts(3, 3, func(t []string, _ []int) (Value, error) {
		switch {
		case t[1] == "":
			return textOf(t[0]), nil
		case len(t[0])+strings.Count(t[0], t[1])*len(t[2]) > maxTextBytes:
			return Value{}, unsupported("such a long text")
		}
		return textOf(strings.ReplaceAll(t[0], t[1], t[2])), nil
	})
	all["VALUE"] = ofNumbers(1, func(n []float64) (Value, error) { return numberOf(n[0]), nil })
	all["TEXT"] = ofValues(2, 2, formatValue)
}

// ofTexts returns a function whose first arguments are texts, and whose others are counts of characters.
// defaults has the values of the optional counts.
func ofTexts(least, texts int, fn func(t []string, n []int) (Value, error), defaults ...int) function {
	return ofValues(least, least+len(defaults), func(values []Value) (Value, error) {
		if slices.ContainsFunc(values, func(v Value) bool { return v.Kind == Truth }) {
			return Value{}, errTruthAsNumber()
		}
		t := lists.Map(values[:texts], Value.String)
		counts := append(make([]int, least-texts), defaults...)
		for i, v := range values[texts:] {
			n, err := v.toNumber()
			if err != nil {
				return Value{}, err
			}
			if n < 0 {
				return Value{}, errValue
			}
			counts[i] = int(min(n, maxTextBytes))
		}
		return fn(t, counts)
	})
}

func cut(text string, skip, length int) (Value, error) {
	if skip < 0 {
		return Value{}, errValue
	}
	runes := []rune(text)
	return textOf(string(runes[min(skip, len(runes)):min(skip+length, len(runes))])), nil
}

func find(wanted, text string, start int) (Value, error) {
	if wanted == "" {
		return Value{}, errArguments()
	}
	rest, err := cut(text, start-1, len(text))
	before, _, found := strings.Cut(rest.Text, wanted)
	if err != nil || !found {
		return Value{}, errValue
	}
	return numberOf(float64(start + utf8.RuneCountInString(before))), nil
}

// formatValue is TEXT. Its codes are in the language of the workbook's author, so only the English ones for
// digits and dates are taken.
func formatValue(v []Value) (Value, error) {
	code := v[1].Text
	f := numfmt.Parse(code)
	if v[0].Kind != Number || v[0].Number < 0 || f == nil || strings.Trim(strings.ToLower(code), "0#,.ymd-/ ") != "" {
		return Value{}, unsupported("TEXT with these arguments")
	}
	if !f.IsDate() {
		return textOf(string(f.AppendNumber(nil, []byte(v[0].String())))), nil
	}
	at, err := dayOf(v[0].Number)
	return textOf(string(f.AppendDate(nil, []byte(at.Format(time.DateOnly))))), err
}
