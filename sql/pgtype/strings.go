package pgtype

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"aergo/sql/pgparse"
	"aergo/sql/pgtype/numeric"
)

func countRunes(text string) int64 { return int64(utf8.RuneCountInString(text)) }

func (l library) addStrings() {
	for names, f := range map[string]func(string) string{
		"lower": strings.ToLower, "upper": strings.ToUpper, "initcap": capitalizeWords, "reverse": reverseText,
		"quote_ident": quoteName, "quote_literal": quoteLiteral,
	} {
		l.add(names, Text, unary(f), Text)
	}
	for name, trim := range map[string]func(text, characters string) string{
		"btrim": strings.Trim, "ltrim": strings.TrimLeft, "rtrim": strings.TrimRight,
	} {
		eval := general(func(_ *Call, v []Value) string {
			checkTextBytes(int64(len(v[0].(string))) * int64(len(optional(v, 1, ""))) >> 10) // bound the worst-case work
			return trim(v[0].(string), optional(v, 1, " "))
		})
		l.add(name, Text, eval, Text, Text).withOptional(1)
	}
	for _, t := range [...]Type{Text, BPChar} {
		l.add("length char_length character_length", Int4, unary(func(s string) int64 { return countRunes(t.significant(s)) }), t)
		l.add("octet_length", Int4, unary(func(s string) int64 { return int64(len(s)) }), t)
	}

	l.add("bit_length", Int4, unary(func(s string) int64 { return 8 * int64(len(s)) }), Text)
	l.add("ascii", Int4, unary(func(s string) int64 { return int64([]rune(s[:runeOffset(s, 1)] + "\x00")[0]) }), Text)
	l.add("chr", Text, unary(character), Int4)
	l.add("substr substring", Text, general(func(_ *Call, v []Value) string {
		text := v[0].(string)
		from, to := substringRange(v)
		return text[runeOffset(text, from):runeOffset(text, to)]
	}), Text, Int4, Int4).withOptional(1)
	l.add("overlay", Text, general(overlay), Text, Text, Int4, Int4).withOptional(1)
	l.add("left", Text, dyadic(leftOf), Text, Int4)
	l.add("right", Text, dyadic(rightOf), Text, Int4)
	l.add("position strpos", Int4, dyadic(textPosition), Text, Text)
	l.add("starts_with ^@", Bool, dyadic(strings.HasPrefix), Text, Text)
	l.add("split_part", Text, ternary(splitPart), Text, Text, Int4)
	l.add("replace", Text, ternary(replaceText), Text, Text, Text)
	l.add("translate", Text, ternary(translateText), Text, Text, Text)
	l.add("repeat", Text, dyadic(repeatText), Text, Int4)
	l.add("lpad", Text, padder(true), Text, Int4, Text).withOptional(1)
	l.add("rpad", Text, padder(false), Text, Int4, Text).withOptional(1)
	l.add("to_hex", Text, unary(func(n int64) string { return strconv.FormatUint(uint64(uint32(n)), 16) }), Int4)
	l.add("to_hex", Text, unary(func(n int64) string { return strconv.FormatUint(uint64(n), 16) }), Int8)
	l.add("parse_ident", TextArray, func(_ *Call, v []Value) (Value, error) {
		names, err := pgparse.ParseName(v[0].(string))
		return ArrayOf(names...), err
	}, Text)
	l.addFormatting()
}

// addFormatting adds the functions that format other values as text.
func (l library) addFormatting() {
	concatenate := general(func(c *Call, v []Value) string {
		return joinTexts([]string{c.castToText(v, 0), c.castToText(v, 1)}, "")
	})
	l.add("||", Text, concatenate, Text, Text)
	l.add("||", Text, concatenate, anyNonArray, Text)
	l.add("||", Text, concatenate, Text, anyNonArray)

	for _, t := range [...]Type{Text, AnyElement} {
		l.add("quote_nullable", Text, general(func(c *Call, v []Value) string {
			if v[0] == nil {
				return "NULL"
			}
			return quoteLiteral(c.castToText(v, 0))
		}), t).withNulls()
	}
	l.add("quote_literal", Text, general(func(c *Call, v []Value) string { return quoteLiteral(c.castToText(v, 0)) }), AnyElement)

	countNulls := func(v []Value) int64 { return int64(len(v) - len(withoutNulls(v))) }
	for _, f := range [...]*Function{
		l.add("concat", Text, general(func(c *Call, v []Value) string { return joinTexts(c.showArgs(v, 0), "") }), Any),
		l.add("concat_ws", Text, general(func(c *Call, v []Value) Value {
			return orNull(joinTexts(c.showArgs(v, 1), optional(v, 0, "")), v[0] != nil)
		}), Text, Any),
		l.add("format", Text, general(formatText), Text, Any).withOptional(1),
		l.add("num_nulls", Int4, general(func(_ *Call, v []Value) int64 { return countNulls(v) }), Any),
		l.add("num_nonnulls", Int4, general(func(_ *Call, v []Value) int64 { return int64(len(v)) - countNulls(v) }), Any),
	} {
		f.withNulls().IsVariadic = true
	}

	for _, t := range [...]Type{Int4, Int8, Numeric, Float4, Float8} {
		l.add("to_char", Text, general(formatNumber), t, Text)
	}
	l.add("pg_size_pretty", Text, unary(prettySize), Int8)
	l.add("pg_size_pretty", Text, unary(prettyNumericSize), Numeric)
}

func withoutNulls(values []Value) []Value {
	return slices.DeleteFunc(slices.Clone(values), func(v Value) bool { return v == nil })
}

// castToText casts an argument to text. The result differs from Show for booleans and char(n).
func (c *Call) castToText(v []Value, at int) string {
	if truth, ok := v[at].(bool); ok {
		return strconv.FormatBool(truth)
	}
	return c.Args[at].significant(Show(c.Env, c.Args[at], v[at]))
}

// showArgs returns the text format of each argument in v[from:] that is not NULL.
func (c *Call) showArgs(v []Value, from int) (texts []string) {
	for i := from; i < len(v); i++ {
		if v[i] != nil {
			texts = append(texts, Show(c.Env, c.Args[i], v[i]))
		}
	}
	return texts
}

func joinTexts(texts []string, separator string) string {
	size := -len(separator)
	for _, text := range texts {
		size += len(separator) + len(text)
		checkTextBytes(size)
	}
	return strings.Join(texts, separator)
}

func capitalizeWords(text string) string {
	isInWord := false
	return strings.Map(func(r rune) rune {
		wasInWord := isInWord
		isInWord = unicode.IsLetter(r) || unicode.IsDigit(r)
		if wasInWord {
			return unicode.ToLower(r)
		}
		return unicode.ToUpper(r)
	}, text)
}

func reverseText(text string) string {
	runes := []rune(text)
	slices.Reverse(runes)
	return string(runes)
}

// columnKeywords lists the keywords that may name a column, but not a function or a type. Postgres quotes
// them as identifiers, as it does reserved words.
const columnKeywords = " between bigint bit boolean char character coalesce dec decimal exists extract float greatest grouping inout " +
	"int integer interval least national nchar none normalize nullif numeric out overlay position precision real row setof smallint " +
	"substring time timestamp treat trim values varchar xmlattributes xmlconcat xmlelement xmlexists xmlforest xmlnamespaces " +
	"xmlparse xmlpi xmlroot xmlserialize xmltable "

func quoteName(name string) string {
	if pgparse.Identifier(name) == name && strings.Contains(columnKeywords, " "+name+" ") {
		return `"` + name + `"`
	}
	return pgparse.Identifier(name)
}

func quoteLiteral(text string) string {
	checkTextBytes(len(text))
	quoted := "'" + strings.ReplaceAll(text, "'", "''") + "'"
	if strings.Contains(text, `\`) {
		return "E" + strings.ReplaceAll(quoted, `\`, `\\`)
	}
	return quoted
}

func character(code int64) string {
	if code < 0 {
		panic(invalidArgument("character number must be positive"))
	} else if code == 0 || !utf8.ValidRune(rune(code)) {
		panic(pgparse.Errorf(pgparse.CodeLimit, "requested character not valid for encoding: %d", code))
	}
	return string(rune(code))
}

func negativeLength() error { return pgparse.Errorf("22011", "negative substring length not allowed") }

// substringRange returns the offsets that the arguments of substring ask for. They may lie past the end.
func substringRange(v []Value) (from, to int64) {
	from, length := v[1].(int64)-1, optional[int64](v, 2, 4*math.MaxInt32)
	if length < 0 {
		panic(negativeLength())
	}
	return max(from, 0), max(from+length, 0)
}

func overlay(_ *Call, v []Value) string {
	text, with, from := v[0].(string), v[1].(string), v[2].(int64)
	if from <= 0 {
		panic(negativeLength())
	}
	end := Int4.checkInteger(from + optional(v, 3, countRunes(with)))
	return joinTexts([]string{text[:runeOffset(text, from-1)], with, text[runeOffset(text, end-1):]}, "")
}

func leftOf(text string, n int64) string {
	if n < 0 {
		n += countRunes(text)
	}
	return text[:runeOffset(text, n)]
}

func rightOf(text string, n int64) string {
	if n == math.MinInt32 { // negating n overflows in Postgres
		return text
	} else if n >= 0 {
		n -= countRunes(text)
	}
	return text[runeOffset(text, -n):]
}

func textPosition(text, part string) int64 {
	if before, _, ok := strings.Cut(text, part); ok {
		return countRunes(before) + 1
	}
	return 0
}

// splitText splits text at each separator. An empty separator does not split it.
func splitText(text, separator string) []string {
	if separator == "" {
		return []string{text}
	}
	checkElements(strings.Count(text, separator) + 1)
	return strings.Split(text, separator)
}

func splitPart(text, separator string, n int64) string {
	parts := splitText(text, separator)
	if n == 0 {
		panic(invalidArgument("field position must not be zero"))
	} else if n < 0 {
		n += int64(len(parts)) + 1
	}
	if n < 1 || n > int64(len(parts)) {
		return ""
	}
	return parts[n-1]
}

func replaceText(text, old, with string) string {
	if old == "" {
		return text
	}
	checkTextBytes(int64(len(text)) + int64(strings.Count(text, old))*int64(len(with)-len(old)))
	return strings.ReplaceAll(text, old, with)
}

func translateText(text, from, to string) string {
	replacements, targets := map[rune]rune{}, []rune(to)
	for i, r := range slices.Backward([]rune(from)) {
		replacements[r] = -1
		if i < len(targets) {
			replacements[r] = targets[i]
		}
	}
	return strings.Map(func(r rune) rune { return cmp.Or(replacements[r], r) }, text)
}

func repeatText(text string, n int64) string {
	checkTextBytes(int64(len(text)) * n)
	return strings.Repeat(text, int(max(n, 0)))
}

func padder(isLeft bool) evaluator {
	return general(func(_ *Call, v []Value) string {
		text, length, fill := v[0].(string), v[1].(int64), optional(v, 2, " ")
		missing := length - countRunes(text)
		if missing <= 0 || fill == "" {
			return text[:runeOffset(text, length)]
		}
		padding := repeatText(fill, missing/countRunes(fill)) + leftOf(fill, missing%countRunes(fill))
		if isLeft {
			return padding + text
		}
		return text + padding
	})
}

// formatText implements the function format. A specifier is %[position$][-][width] followed by s, I or L.
func formatText(c *Call, v []Value) Value {
	rest, ok := v[0].(string)
	if !ok {
		return nil
	}
	number := func() int64 {
		digits := rest[:len(rest)-len(strings.TrimLeft(rest, "0123456789"))]
		rest = rest[len(digits):]
		return Int4.parseInteger("0" + digits)
	}

	var b strings.Builder
	for next := int64(1); ; rest = rest[1:] {
		var before string
		before, rest, ok = strings.Cut(rest, "%")
		b.WriteString(before)
		if !ok {
			return b.String()
		} else if strings.HasPrefix(rest, "%") {
			b.WriteByte('%')
			continue
		}

		width := number()
		if rest, ok = strings.CutPrefix(rest, "$"); ok {
			next, width = width, number()
		}
		if rest, ok = strings.CutPrefix(rest, "-"); ok {
			width = -number()
		}
		switch {
		case strings.HasPrefix(rest, "*"):
			panic(pgparse.Unsupported("* as a width in format()"))
		case rest == "" || !strings.Contains("sIL", rest[:1]):
			panic(invalidArgument("unrecognized format() type specifier %.1q", rest))
		case next < 1 || next >= int64(len(v)):
			panic(invalidArgument("too few arguments for format()"))
		}

		text := formatArgument(rest[0], Show(c.Env, c.Args[next], v[next]), v[next] == nil)
		padding := repeatText(" ", max(width, -width)-countRunes(text))
		if width < 0 {
			text, padding = padding, text
		}
		b.WriteString(padding + text)
		checkTextBytes(b.Len())
		next++
	}
}

func formatArgument(verb byte, text string, isNull bool) string {
	switch {
	case verb == 'I' && isNull:
		panic(pgparse.Errorf(codeNullNotAllowed, "null values cannot be formatted as an SQL identifier"))
	case verb == 'I':
		return quoteName(text)
	case verb == 'L' && isNull:
		return "NULL"
	case verb == 'L':
		return quoteLiteral(text)
	}
	return text
}

// maxTemplateBytes bounds a template of to_char.
const maxTemplateBytes = 64 << 10

func checkTemplate(template string) string {
	if len(template) > maxTemplateBytes {
		panic(pgparse.Errorf(pgparse.CodeLimit, "a template has more than %d bytes", maxTemplateBytes))
	}
	return template
}

func formatNumber(c *Call, v []Value) string {
	template := checkTemplate(v[1].(string))
	switch n := v[0].(type) {
	case int64:
		return numeric.Int(n).Format(template, 0)
	case float64:
		if n == 0 && math.Signbit(n) { // negative zero keeps its sign
			n = -1e-300
		}
		return numeric.FromFloat(n, 60, 64).Format(template, map[Type]int{Float4: 6, Float8: 15}[c.Args[0]])
	}
	return v[0].(numeric.Number).Format(template, 0)
}

// prettySize implements pg_size_pretty. It uses the largest unit in which the size is at least 10.
func prettySize(size int64) string {
	if size > -10<<10 && size < 10<<10 {
		return fmt.Sprintf("%d bytes", size)
	}
	units := []string{"kB", "MB", "GB", "TB", "PB"}
	halves := size / 512
	for ; len(units) > 1 && max(halves, -halves) >= 20<<10-1; units = units[1:] {
		halves /= 1024
	}
	return fmt.Sprintf("%d %s", (halves+int64(cmp.Compare(halves, 0)))/2, units[0])
}

func prettyNumericSize(n numeric.Number) string {
	size, ok := n.Int64()
	if !ok || n.Scale() > 0 {
		panic(pgparse.Unsupported("a size that is not a number of bytes"))
	}
	return prettySize(size)
}
