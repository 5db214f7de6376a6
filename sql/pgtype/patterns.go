package pgtype

import (
	"strings"

	"aergo/sql/pgtype/pattern"
)

func (l library) addPatterns() {
	for symbol, matches := range map[string]func(c *Call, text, source string) bool{
		"~~": func(_ *Call, text, source string) bool { return pattern.Like(text, source) },
		"~~*": func(_ *Call, text, source string) bool {
			return pattern.Like(strings.ToLower(text), strings.ToLower(source))
		},
		"~":  func(c *Call, text, source string) bool { return c.compile(source, "").Matches(text) },
		"~*": func(c *Call, text, source string) bool { return c.compile(source, "i").Matches(text) },
	} {
		for _, t := range [...]Type{Text, BPChar, Name} {
			l.add(symbol, Bool, general(func(c *Call, v []Value) bool { return matches(c, v[0].(string), v[1].(string)) }), t, Text)
			l.add("!"+symbol, Bool, general(func(c *Call, v []Value) bool { return !matches(c, v[0].(string), v[1].(string)) }), t, Text)
		}
	}
	l.add("like_escape", Text, dyadic(pattern.LikeEscape), Text, Text)
	l.add("similar_to_escape", Text, general(func(_ *Call, v []Value) string {
		return pattern.SimilarToRegexp(v[0].(string), optional(v, 1, `\`))
	}), Text, Text).withOptional(1)

	l.add("regexp_like", Bool, general(func(c *Call, v []Value) bool {
		return c.compile(v[1].(string), optional(v, 2, "")).Matches(v[0].(string))
	}), Text, Text, Text).withOptional(1)
	l.add("substring", Text, general(func(c *Call, v []Value) Value {
		return matchGroups(c, v, "").At(1)
	}), Text, Text)
	l.add("regexp_match", TextArray, general(func(c *Call, v []Value) Value {
		groups := matchGroups(c, v, optional(v, 2, ""))
		return orNull(groups, groups.Elements != nil)
	}), Text, Text, Text).withOptional(1)
	l.add("regexp_replace", Text, general(func(c *Call, v []Value) string {
		return replaceMatches(c, v, optional(v, 3, ""), 0, -1)
	}), Text, Text, Text, Text).withOptional(1)
	l.add("regexp_replace", Text, general(func(c *Call, v []Value) string {
		start, occurrence := searchStart([]Value{v[0], v[1], v[3]}), int64(-1)
		if len(v) > 4 {
			occurrence = intArgAtLeast(v, 4, 0)
		}
		return replaceMatches(c, v, optional(v, 5, ""), start, occurrence)
	}), Text, Text, Text, Int4, Int4, Text).withOptional(2)
	l.add("regexp_count", Int4, general(countMatches), Text, Text, Int4, Text).withOptional(2)
	l.add("regexp_substr", Text, general(matchedText), Text, Text, Int4, Int4, Text, Int4).withOptional(4)
	l.add("regexp_instr", Int4, general(matchPosition), Text, Text, Int4, Int4, Int4, Text, Int4).withOptional(5)
	l.add("regexp_split_to_array", TextArray, general(splitAtMatches), Text, Text, Text).withOptional(1)
	l.addElements("regexp_split_to_table", Text, splitAtMatches, Text, Text, Text).withOptional(1)
	l.addElements("regexp_matches", TextArray, allMatchGroups, Text, Text, Text).withOptional(1)
}

// compiledPattern caches the regular expression that a call of an SQL function has used last, since it is
// usually the same for all rows.
type compiledPattern struct {
	source, flags string
	regexp        *pattern.Regexp
}

func (c *Call) compile(source, flags string) *pattern.Regexp {
	last, _ := c.cache.(*compiledPattern)
	if last == nil || last.source != source || last.flags != flags {
		last = &compiledPattern{source, flags, pattern.Compile(source, flags)}
		c.cache = last
	}
	return last.regexp
}

// groupsOf returns the groups of a match, or the whole match if the expression has none.
func groupsOf(text string, match []int) Array {
	if len(match) > 2 {
		match = match[2:]
	}
	groups := Array{Lower: 1, Elements: make([]Value, len(match)/2)}
	for i := range groups.Elements {
		if match[2*i] >= 0 {
			groups.Elements[i] = text[match[2*i]:match[2*i+1]]
		}
	}
	return groups
}

func matchGroups(c *Call, v []Value, flags string) Array {
	for match := range c.compile(v[1].(string), flags).AllGroups(v[0].(string), 0) {
		return groupsOf(v[0].(string), match)
	}
	return Array{}
}

func cutGlobalFlag(flags string) (rest string, isGlobal bool) {
	return strings.ReplaceAll(flags, "g", ""), strings.Contains(flags, "g")
}

func allMatchGroups(c *Call, v []Value) (all Array) {
	flags, isGlobal := cutGlobalFlag(optional(v, 2, ""))
	for match := range c.compile(v[1].(string), flags).AllGroups(v[0].(string), 0) {
		checkElements((len(all.Elements) + 1) * len(match) / 2)
		all.Elements = append(all.Elements, groupsOf(v[0].(string), match))
		if !isGlobal {
			break
		}
	}
	return all
}

// replaceMatches replaces matches from the byte offset start onward. A positive occurrence selects one match,
// 0 selects all, and -1 leaves the choice to the g flag.
func replaceMatches(c *Call, v []Value, flags string, start int, occurrence int64) string {
	text, with := v[0].(string), v[2].(string)
	flags, isGlobal := cutGlobalFlag(flags)
	isGlobal = occurrence == 0 || isGlobal && occurrence < 0

	re := c.compile(v[1].(string), flags)
	matches := re.All
	if strings.Contains(with, `\`) && strings.ContainsAny(with, "123456789") {
		matches = re.AllGroups
	}

	var out []byte
	end, work := 0, 0
	for match := range matches(text, start) {
		occurrence--
		if occurrence > 0 {
			continue
		}
		out = expandGroups(append(out, text[end:match[0]]...), with, text, match)
		work += len(with)
		checkTextBytes(max(len(out), work))
		end = match[1]
		if !isGlobal {
			break
		}
	}
	return string(out) + text[end:]
}

// expandGroups appends a replacement, in which \1 to \9 stand for groups and \& for the whole match.
func expandGroups(dst []byte, with, text string, match []int) []byte {
	for i := 0; i < len(with); i++ {
		group := -1
		if with[i] == '\\' && i+1 < len(with) {
			group = strings.IndexByte(`&123456789\`, with[i+1])
		}
		switch {
		case group < 0:
			dst = append(dst, with[i])
			continue
		case group == 10:
			dst = append(dst, '\\')
		case 2*group < len(match) && match[2*group] >= 0:
			dst = append(dst, text[match[2*group]:match[2*group+1]]...)
			checkTextBytes(len(dst))
		}
		i++
	}
	return dst
}

func splitAtMatches(c *Call, v []Value) Array {
	text, parts, end := v[0].(string), Array{Lower: 1}, 0
	for match := range c.compile(v[1].(string), optional(v, 2, "")).All(text, 0) {
		if match[0] < len(text) && match[1] > end { // skip an empty match at either end or after a match
			checkElements(len(parts.Elements) + 2)
			parts.Elements, end = append(parts.Elements, text[end:match[0]]), match[1]
		}
	}
	parts.Elements = append(parts.Elements, text[end:])
	return parts
}

// intArgAtLeast returns the optional integer argument v[at]. least is both its default and its minimum.
func intArgAtLeast(v []Value, at int, least int64) int64 {
	n := optional(v, at, least)
	if n < least {
		panic(invalidArgument("invalid value for argument %d: %d", at+1, n))
	}
	return n
}

// searchStart converts the character position in the third argument to a byte offset, which may lie past the
// end of the text.
func searchStart(v []Value) int {
	text, from := v[0].(string), intArgAtLeast(v, 2, 1)-1
	return runeOffset(text, from) + int(boolToInt(from > countRunes(text)))
}

func countMatches(c *Call, v []Value) (count int64) {
	for range c.compile(v[1].(string), optional(v, 3, "")).All(v[0].(string), searchStart(v)) {
		count++
	}
	return count
}

// findOccurrence returns the byte offsets of a capture group in the nth match of a regular expression, or -1,
// -1 if there is no such match. v holds the arguments of the SQL function: n is v[3], the flags are
// v[flagsAt], and the number of the group is v[flagsAt+1].
func findOccurrence(c *Call, v []Value, flagsAt int) (start, end int) {
	left, group := intArgAtLeast(v, 3, 1), int(intArgAtLeast(v, flagsAt+1, 0))
	re := c.compile(v[1].(string), optional(v, flagsAt, ""))
	if re.Groups() == 0 && group == 1 {
		group = 0
	}
	matches := re.All
	if group > 0 {
		matches = re.AllGroups
	}
	for match := range matches(v[0].(string), searchStart(v)) {
		left--
		if left == 0 && group <= re.Groups() {
			return match[2*group], match[2*group+1]
		}
	}
	return -1, -1
}

func matchedText(c *Call, v []Value) Value {
	start, end := findOccurrence(c, v, 4)
	if start < 0 {
		return nil
	}
	return v[0].(string)[start:end]
}

func matchPosition(c *Call, v []Value) int64 {
	side := intArgAtLeast(v, 4, 0)
	if side > 1 {
		panic(invalidArgument("invalid value for argument 5: %d", side))
	}
	start, end := findOccurrence(c, v, 5)
	if start < 0 {
		return 0
	}
	return countRunes(v[0].(string)[:[...]int{start, end}[side]]) + 1
}
