package pattern

import (
	"iter"
	"regexp/syntax"
	"slices"

	"aergo/sql/pgparse"
)

// AllGroups is like All, but adds the offsets of the groups to each match.
//
// Postgres and package regexp find the same match, but may divide it differently among the groups where
// alternatives or repetitions vary in length. (a|ab)(b?) divides "ab" into "ab" and "" in Postgres, and into
// "a" and "b" here. So such an expression is also compiled with the opposite preferences. If the two versions
// disagree, the division is ambiguous, and the match is rejected as unsupported.
func (re *Regexp) AllGroups(text string, from int) iter.Seq[[]int] {
	if !re.hasAnalyzedGroups {
		re.analyzeGroups()
	}
	return func(yield func([]int) bool) {
		for match := range re.matches(text, from) {
			if re.hasEmptyRepeat || re.reversed != nil && !slices.Equal(match, re.reversed.find(text, match[0])) {
				panic(pgparse.Unsupported("a regular expression whose groups can divide its match in several ways").
					WithHint("do not repeat a group whose length varies, and let no alternative be the start of another"))
			}
			if !yield(match) {
				return
			}
		}
	}
}

// analyzeGroups sets hasEmptyRepeat. If a match could be divided among the capture groups in several ways, it
// also compiles re.reversed, the same expression with the opposite preferences (see [Regexp.AllGroups]).
func (re *Regexp) analyzeGroups() {
	re.hasAnalyzedGroups = true
	tree, err := syntax.Parse(string(re.source), syntax.Perl)
	if err != nil || re.Groups() == 0 {
		return
	}
	re.hasEmptyRepeat = repeatsEmptyGroup(tree)
	if reverseChoices(tree, false) {
		re.reversed = &Regexp{translation: re.translation}
		re.reversed.source = []byte(tree.String())
		re.reversed.first = re.compile(string(re.reversed.source))
	}
}

// reverseChoices reverses the order of the alternatives in each alternation that varies in length. It also
// switches each quantifier inside a repetition between greedy and non-greedy. It reports whether it found
// such an alternation or quantifier.
func reverseChoices(node *syntax.Regexp, isRepeated bool) (found bool) {
	switch {
	case node.Op == syntax.OpAlternate:
		_, found = measureLength(node)
		if found {
			slices.Reverse(node.Sub)
		}
	case isQuantifier(node) && isRepeated:
		node.Flags ^= syntax.NonGreedy
		found = true
	}
	isRepeated = isRepeated || isQuantifier(node) && node.Op != syntax.OpQuest
	for _, sub := range node.Sub {
		found = reverseChoices(sub, isRepeated) || found
	}
	return found
}

func isQuantifier(node *syntax.Regexp) bool {
	return node.Op == syntax.OpStar || node.Op == syntax.OpPlus || node.Op == syntax.OpQuest || node.Op == syntax.OpRepeat
}

// repeatsEmptyGroup reports whether a repeated group may match the empty string, as in (a*)+. Postgres then
// adds a final, empty repetition.
func repeatsEmptyGroup(node *syntax.Regexp) bool {
	if isQuantifier(node) && node.Op != syntax.OpQuest && node.MaxCap() > 0 {
		if least, _ := measureLength(node.Sub[0]); least == 0 {
			return true
		}
	}
	return slices.ContainsFunc(node.Sub, repeatsEmptyGroup)
}

// measureLength returns the least number of characters that a node matches, and whether it may match more.
func measureLength(node *syntax.Regexp) (least int, varies bool) {
	for i, sub := range node.Sub {
		n, subVaries := measureLength(sub)
		varies = varies || subVaries
		if node.Op == syntax.OpAlternate && i > 0 {
			least, varies = min(least, n), varies || n != least
		} else {
			least += n
		}
	}
	switch node.Op {
	case syntax.OpLiteral:
		return len(node.Rune), false
	case syntax.OpCharClass, syntax.OpAnyChar, syntax.OpAnyCharNotNL:
		return 1, false
	case syntax.OpStar, syntax.OpQuest:
		return 0, true
	case syntax.OpPlus:
		return least, true
	case syntax.OpRepeat:
		return least * node.Min, varies || node.Min != node.Max
	}
	return least, varies
}
