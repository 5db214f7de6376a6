package pattern

import (
	"errors"
	"iter"
	"regexp"
	"regexp/syntax"
	"strings"
	"unicode/utf8"

	"aergo/sql/pgparse"
)

const (
	maxPatternBytes = 32 << 10
	// maxProgram limits the number of instructions in a compiled expression. maxSteps limits that number
	// times the length of the text, which is the worst-case cost of a match.
	maxProgram = 100_000
	maxSteps   = 1 << 31

	wordCharacters = `\p{L}\p{Nd}_`
)

// Regexp is a compiled regular expression.
type Regexp struct {
	first *regexp.Regexp
	// next finds matches after the start of the text. It first consumes the preceding character, so that ^
	// and \y see their context.
	next *regexp.Regexp
	translation
	instructions int

	hasAnalyzedGroups bool
	hasEmptyRepeat    bool
	reversed          *Regexp // the expression with opposite preferences; see AllGroups
}

// translation is an expression in the syntax of package regexp, with the features found while translating it.
type translation struct {
	source                             []byte
	hasGreedy, hasLazy, hasAlternation bool
	hasWordBoundary                    bool
	ignoresCase                        bool
	stopsAtNewline                     bool // . and [^x] match no newline
}

func invalid(reason string) error {
	return pgparse.Errorf(pgparse.CodeInvalidPattern, "invalid regular expression: %s", reason)
}

func tooComplex() error { return invalid("regular expression is too complex") }

// Compile compiles an expression with flags such as "i".
func Compile(pattern, flags string) *Regexp {
	if len(pattern) > maxPatternBytes {
		panic(tooComplex())
	}
	if rest, ok := strings.CutPrefix(pattern, "(?"); ok && rest != "" && rest[0] >= 'a' && rest[0] <= 'z' {
		embedded, after, _ := strings.Cut(rest, ")")
		flags, pattern = flags+embedded, after
	}

	re := &Regexp{}
	folding, lines := "", "s"
	for _, flag := range flags {
		switch flag {
		case 'i':
			folding = "i"
		case 'c':
			folding = ""
		case 'n', 'm', 'p', 'w', 's':
			lines = map[rune]string{'n': "m", 'm': "m", 'w': "ms", 's': "s"}[flag]
		case 'q':
			pattern = regexp.QuoteMeta(pattern)
		case 't':
		case 'b', 'e', 'x':
			panic(pgparse.Unsupported("the flag %c of regular expressions", flag))
		default:
			panic(pgparse.Errorf(pgparse.CodeInvalidArgument, "invalid regular expression option: %q", string(flag)))
		}
	}
	re.stopsAtNewline = !strings.Contains(lines, "s")
	re.ignoresCase = folding != ""
	re.translate(pattern)

	re.checkSize()
	re.source = []byte("(?" + folding + lines + ":" + string(re.source) + ")")
	re.first = re.compile(string(re.source))
	return re
}

// checkSize rejects an expression that is invalid or too large. It runs before the expression is wrapped in a
// group, which an unbalanced parenthesis could otherwise close.
func (re *Regexp) checkSize() {
	tree, err := syntax.Parse(string(re.source), syntax.Perl)
	if bad, ok := errors.AsType[*syntax.Error](err); ok {
		panic(invalid(string(bad.Code)))
	}
	var size func(*syntax.Regexp) int
	size = func(node *syntax.Regexp) int {
		sum := 1
		if node.Op == syntax.OpLiteral {
			sum = len(node.Rune)
		}
		for _, sub := range node.Sub {
			sum += size(sub) * max(node.Min, node.Max, 1)
		}
		return min(sum, maxProgram+1)
	}
	re.instructions = size(tree)
	if re.instructions > maxProgram {
		panic(tooComplex())
	}
}

func (re *Regexp) compile(source string) *regexp.Regexp {
	compiled, err := regexp.Compile(source)
	if err != nil {
		panic(tooComplex())
	}
	if !re.hasLazy {
		compiled.Longest()
	}
	return compiled
}

func (t *translation) write(text string) { t.source = append(t.source, text...) }

func (t *translation) translate(rest string) {
	for rest != "" {
		n := 1
		switch c := rest[0]; {
		case c == '\\':
			n = t.translateEscape(rest, false)
		case c == '[':
			n = t.translateClass(rest)
		case strings.HasPrefix(rest, "(?:"):
			n = 3
			t.write("(?:")
		case strings.HasPrefix(rest, "(?"), strings.HasPrefix(rest, "***"):
			panic(pgparse.Unsupported("%.3s in a regular expression", rest))
		case c == '*' || c == '+' || c == '?' || c == '{' && len(rest) > 1 && rest[1] >= '0' && rest[1] <= '9':
			n = t.translateQuantifier(rest)
		default:
			t.hasAlternation = t.hasAlternation || c == '|'
			t.write(rest[:1])
		}
		rest = rest[n:]
	}
}

func (t *translation) translateQuantifier(rest string) (n int) {
	n = 1
	if rest[0] == '{' {
		n = strings.IndexByte(rest, '}') + 1
		if n == 0 || strings.Trim(rest[1:n-1], "0123456789,") != "" {
			panic(invalid("invalid repetition count(s)"))
		}
	}
	isExact := rest[0] == '{' && !strings.Contains(rest[:n], ",")
	if strings.HasPrefix(rest[n:], "?") {
		t.hasLazy = t.hasLazy || !isExact
		n++
	} else if !isExact {
		t.hasGreedy = true
	}
	t.write(rest[:n])
	return n
}

func (t *translation) translateEscape(rest string, isInClass bool) (n int) {
	r, size := utf8.DecodeRuneInString(rest[1:])
	switch {
	case size == 0:
		panic(invalid(`invalid escape \ sequence`))
	case r == 'w' && isInClass:
		t.write(wordCharacters)
	case r == 'w':
		t.write("[" + wordCharacters + "]")
	case r == 'W' && !isInClass:
		t.write("[^" + wordCharacters + "]")
	case (r == 'y' || r == 'Y') && !isInClass:
		t.hasWordBoundary = true
		t.write(map[rune]string{'y': `\b`, 'Y': `\B`}[r])
	case r == 'Z':
		t.write(`\z`)
	case r == 'u' && len(rest) >= 6:
		t.write(`\x{` + rest[2:6] + "}")
		return 6
	case r >= utf8.RuneSelf:
		t.write(string(r))
	case strings.ContainsRune("dDsSAafnrtv", r), !(r >= '0' && r <= '9' || r|0x20 >= 'a' && r|0x20 <= 'z'):
		t.write(rest[:2])
	case strings.ContainsRune("0123456789bBcemMUWx", r):
		panic(pgparse.Unsupported(`\%c in a regular expression`, r))
	default:
		panic(invalid(`invalid escape \ sequence`))
	}
	return 1 + size
}

func (t *translation) translateClass(text string) (n int) {
	rest, isNegated := strings.CutPrefix(text[1:], "^")
	t.write(text[:len(text)-len(rest)])
	if isNegated && t.stopsAtNewline {
		t.write(`\n`)
	}

	for isFirst := true; rest != ""; isFirst = false {
		n = 1
		switch {
		case rest[0] == ']' && !isFirst:
			t.write("]")
			return len(text) - len(rest) + 1
		case rest[0] == '\\':
			n = t.translateEscape(rest, true)
		case strings.HasPrefix(rest, "[:") && strings.Contains(rest, ":]"):
			n = strings.Index(rest, ":]") + 2
			t.write(t.namedClass(rest[:n]))
		case strings.HasPrefix(rest, "[.") || strings.HasPrefix(rest, "[="):
			panic(pgparse.Unsupported("%.2s in a regular expression", rest))
		case rest[0] == '[' || rest[0] == ']' || rest[0] == '-' && isFirst:
			t.write(`\` + rest[:1])
		default:
			t.write(rest[:1])
		}
		rest = rest[n:]
	}
	panic(invalid("brackets [] not balanced"))
}

// namedClass translates a class such as [:alpha:] to Unicode classes if it matches non-ASCII characters in
// Postgres.
func (t *translation) namedClass(name string) string {
	if t.ignoresCase && (name == "[:upper:]" || name == "[:lower:]") {
		name = "[:alpha:]"
	}
	switch name {
	case "[:alpha:]":
		return `\p{L}`
	case "[:alnum:]":
		return `\p{L}\p{Nd}`
	case "[:word:]":
		return wordCharacters
	case "[:upper:]":
		return `\p{Lu}`
	case "[:lower:]":
		return `\p{Ll}`
	case "[:punct:]":
		return `\p{P}\p{S}`
	case "[:print:]":
		return `\P{Cc}`
	case "[:graph:]":
		return `\p{L}\p{M}\p{N}\p{P}\p{S}`
	case "[:<:]", "[:>:]":
		panic(pgparse.Unsupported("%s in a regular expression", name))
	}
	return name
}

func (re *Regexp) checkText(text string) {
	if int64(len(text))*int64(re.instructions) > maxSteps {
		panic(tooComplex())
	}
	if re.hasWordBoundary && utf8.RuneCountInString(text) != len(text) {
		panic(pgparse.Unsupported(`\y in a regular expression for a text beyond ASCII`))
	}
}

// Groups returns how many groups the expression captures.
func (re *Regexp) Groups() int { return re.first.NumSubexp() }

// Matches reports whether text contains a match.
func (re *Regexp) Matches(text string) bool {
	re.checkText(text)
	return re.first.MatchString(text)
}

// All returns an iterator over the start and end offsets of the matches, beginning at the byte offset from.
// Unlike in package regexp, an empty match may directly follow another match.
func (re *Regexp) All(text string, from int) iter.Seq[[]int] {
	return func(yield func([]int) bool) {
		re.matches(text, from)(func(match []int) bool { return yield(match[:2]) })
	}
}

func (re *Regexp) matches(text string, from int) iter.Seq[[]int] {
	// Postgres makes the whole expression greedy or lazy according to its first quantifier.
	re.checkText(text)
	if re.hasLazy && (re.hasGreedy || re.hasAlternation) {
		panic(pgparse.Unsupported("a regular expression that mixes lazy quantifiers with greedy ones or with |"))
	}
	return func(yield func([]int) bool) {
		for from <= len(text) {
			match := re.find(text, from)
			if match == nil || !yield(match) {
				return
			}
			from = match[1]
			if match[0] == match[1] {
				_, size := utf8.DecodeRuneInString(text[from:])
				from += max(size, 1)
			}
		}
	}
}

func (re *Regexp) find(text string, from int) []int {
	if from == 0 {
		return re.first.FindStringSubmatchIndex(text)
	}
	if re.next == nil {
		re.next = re.compile("(?s:.)(" + string(re.source) + ")")
	}

	_, size := utf8.DecodeLastRuneInString(text[:from])
	match := re.next.FindStringSubmatchIndex(text[from-size:])
	if match == nil {
		return nil
	}
	for i := range match {
		if match[i] >= 0 {
			match[i] += from - size
		}
	}
	return match[2:]
}
