package catalogexec

import (
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"aergo/internal/hint"
	"aergo/sql/lexer"
	"aergo/sql/pgparse"
)

// functions returns those that need no catalog, by their names.
func functions() map[string]Function {
	all := textFunctions()
	maps.Copy(all, arrayFunctions())

	all["to_json"] = Func(JSON, toJSON, inJSON)
	all["row_to_json"], all["array_to_json"] = all["to_json"], all["to_json"]
	all["json_build_object"] = Func(JSON, buildObject, inJSON).variadic()
	all["json_build_array"] = Func(JSON, func(v []any) any { return bracket("[", v, "]") }, inJSON).variadic()
	all["abs"] = Func(Int8, func(v []any) any { return max(v[0].(int64), calculateInteger("-", 0, v[0].(int64))) }, Int8)
	return all
}

func toJSON(v []any) any {
	if v[0] == "null" {
		return nil
	}
	return v[0]
}

// textOr returns an optional argument, or what stands for it.
func textOr(args []any, at int, otherwise string) string {
	if at < len(args) {
		return args[at].(string)
	}
	return otherwise
}

func textFunctions() map[string]Function {
	mapping := func(fn func(string) string) Function {
		return Func(Text, func(v []any) any { return fn(v[0].(string)) }, Text)
	}
	trimming := func(fn func(text, characters string) string) Function {
		return Func(Text, func(v []any) any { return fn(v[0].(string), textOr(v, 1, " ")) }, Text, Text).WithOptional(1)
	}
	length := Func(Int4, func(v []any) any { return runes(v[0].(string)) }, Text)
	part := Func(Text, substringOf, Text, Any, Int4).WithOptional(1)
	place := Func(Int4, stringPosition, Text, Text)

	return map[string]Function{
		"lower": mapping(strings.ToLower), "upper": mapping(strings.ToUpper),
		"quote_ident": mapping(pgparse.Identifier), "quote_literal": mapping(lexer.Literal),
		"btrim": trimming(strings.Trim), "ltrim": trimming(strings.TrimLeft), "rtrim": trimming(strings.TrimRight),
		"length": length, "char_length": length, "substring": part, "substr": part, "position": place, "strpos": place,

		"left":           Func(Text, func(v []any) any { return substring(v[0].(string), 1, keptLength(v)) }, Text, Int4),
		"right":          Func(Text, rightOf, Text, Int4),
		"chr":            Func(Text, func(v []any) any { return string(rune(v[0].(int64))) }, Int4),
		"starts_with":    Func(Bool, func(v []any) any { return strings.HasPrefix(v[0].(string), v[1].(string)) }, Text, Text),
		"split_part":     Func(Text, splitPart, Text, Text, Int4),
		"replace":        Func(Text, replace, Text, Text, Text),
		"regexp_replace": Func(Text, replaceMatches, Text, Text, Text, Text).WithOptional(1),
		"concat":         Func(Text, func(v []any) any { return join(v, "") }, shown).variadic(),
		"concat_ws":      Func(Text, joinWith, Text, shown).variadic(),
		"format":         Func(Text, format, Text, shown).variadic(),
		"parse_ident":    Func(TextArray, parseName, Text),
	}
}

func runes(text string) int64 { return int64(utf8.RuneCountInString(text)) }

// substring returns n characters of a text from a place on, which counts from 1 and may lie before the text.
func substring(text string, from, n int64) string {
	all := []rune(text)
	clamp := func(place int64) int64 { return min(max(place-1, 0), int64(len(all))) }
	return string(all[clamp(from):clamp(from+max(n, 0))])
}

func substringOf(v []any) any {
	text := v[0].(string)
	if pattern, ok := v[1].(string); ok && len(v) == 2 {
		if found := compileRegexp(pattern, "").FindStringSubmatch(text); found != nil {
			return found[min(1, len(found)-1)]
		}
		return nil
	}

	from, ok := v[1].(int64)
	switch {
	case !ok:
		return pgparse.Unsupported("substring with these arguments")
	case len(v) == 2:
		return substring(text, max(checkRange(from, Int4), 1), runes(text))
	case v[2].(int64) < 0:
		return hint.With(errors.New("the length of a substring is negative"),
			"give substring a length of 0 or more, or leave it out to get the rest of the text")
	}
	return substring(text, checkRange(from, Int4), v[2].(int64))
}

// keptLength returns how many characters left or right keeps. A negative count says how many it leaves out.
func keptLength(v []any) int64 {
	if n := v[1].(int64); n >= 0 {
		return n
	}
	return runes(v[0].(string)) + v[1].(int64)
}

func rightOf(v []any) any {
	return substring(v[0].(string), runes(v[0].(string))-keptLength(v)+1, keptLength(v))
}

func stringPosition(v []any) any {
	if before, _, found := strings.Cut(v[0].(string), v[1].(string)); found {
		return runes(before) + 1
	}
	return int64(0)
}

// split cuts a text at a separator. The empty one cuts nowhere.
func split(text, separator string) []string {
	if separator == "" {
		return []string{text}
	}
	check(pgparse.CheckArray(strings.Count(text, separator) + 1))
	return strings.Split(text, separator)
}

func splitPart(v []any) any {
	parts, n := split(v[0].(string), v[1].(string)), int(v[2].(int64))
	if n == 0 {
		return hint.With(errors.New("the position in split_part must not be 0"), "use 1 for the first part, or -1 for the last")
	} else if n < 0 {
		n += len(parts) + 1
	}
	if n < 1 || n > len(parts) {
		return ""
	}
	return parts[n-1]
}

// join returns the texts that are not NULL, with a separator between them.
func join(all []any, separator string) string {
	if int64(len(all))*int64(len(separator)) > maxTextBytes {
		panic(tooLarge())
	}
	var parts []string
	for _, v := range all {
		if v != nil {
			parts = append(parts, v.(string))
		}
	}
	return strings.Join(parts, separator)
}

func joinWith(v []any) any {
	if v[0] == nil {
		return nil
	}
	return join(v[1:], v[0].(string))
}

func bracket(open string, all []any, closing string) string { return open + join(all, ", ") + closing }

func replace(v []any) any {
	return join(ArrayOf(split(v[0].(string), v[1].(string))...).Elements, v[2].(string))
}

func replaceMatches(v []any) any {
	text, with, flags := v[0].(string), v[2].(string), textOr(v, 3, "")
	if strings.Trim(flags, "gi") != "" {
		return pgparse.Unsupported("the flags %s of regexp_replace", flags)
	}
	if int64(len(text))*int64(len(with)) > maxTextBytes {
		return tooLarge()
	}
	with = strings.NewReplacer("$", "$$", `\&`, "${0}").Replace(with)
	with = regexp.MustCompile(`\\(\d)`).ReplaceAllString(with, "$${$1}")

	pattern := compileRegexp(v[1].(string), strings.ReplaceAll(flags, "g", ""))
	if strings.Contains(flags, "g") {
		return pattern.ReplaceAllString(text, with)
	}
	if found := pattern.FindStringSubmatchIndex(text); found != nil {
		return text[:found[0]] + string(pattern.ExpandString(nil, with, text, found)) + text[found[1]:]
	}
	return text
}

// format knows %s, %I and %L.
func format(v []any) any {
	rest, ok := v[0].(string)
	if !ok {
		return nil
	}

	var b strings.Builder
	for args := v[1:]; ; rest = rest[1:] {
		var before string
		before, rest, ok = strings.Cut(rest, "%")
		b.WriteString(before)
		switch {
		case !ok:
			return b.String()
		case strings.HasPrefix(rest, "%"):
			b.WriteByte('%')
			continue
		case rest == "" || !strings.Contains("sIL", rest[:1]):
			return pgparse.Unsupported("%%%.1s in format", rest)
		case len(args) == 0 || args[0] == nil && rest[0] == 'I':
			return hint.With(errors.New("too few arguments for format"),
				"give format one argument for each %s, %I and %L; that of %I must not be NULL")
		}

		switch text, isText := args[0].(string); {
		case rest[0] == 'I':
			b.WriteString(pgparse.Identifier(text))
		case rest[0] == 's':
			b.WriteString(text)
		case isText:
			b.WriteString(lexer.Literal(text))
		default:
			b.WriteString("NULL")
		}
		args = args[1:]
	}
}

func parseName(v []any) any {
	names, err := pgparse.ParseName(v[0].(string))
	if err != nil {
		return err
	}
	return ArrayOf(names...)
}

func buildObject(v []any) any {
	var members []any
	for pair := range slices.Chunk(v, 2) {
		name := pair[0].(string)
		if len(pair) < 2 || name == "null" {
			return hint.With(errors.New("json_build_object takes names and values in pairs"),
				"write json_build_object('name', value, ...), with no NULL as a name")
		} else if !strings.HasPrefix(name, `"`) {
			name = quoteJSON(name)
		}
		members = append(members, name+" : "+pair[1].(string))
	}
	return bracket("{", members, "}")
}
