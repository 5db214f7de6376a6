package syntax

import (
	"slices"
	"strings"
)

// commentAbove returns the comment directly above the token with the given index.
func (p *parser) commentAbove(token int) string {
	all := p.paragraphsBefore(token)
	return all[len(all)-1]
}

// topComment returns the comments before the first statement, excluding the doc comment of a function and the
// comments of included files.
func (p *parser) topComment() string {
	own, _, includes := strings.Cut(p.source[:p.tokens[0].from], IncludeMark)
	all := paragraphs(own)
	if !includes && !p.tokens[1].is("TABLE") {
		all = all[:len(all)-1]
	}
	return strings.Join(slices.DeleteFunc(all, func(text string) bool { return text == "" }), "\n\n")
}

// paragraphsBefore returns the comments that precede a token, excluding a comment on the line of the previous
// token.
func (p *parser) paragraphsBefore(token int) []string {
	if token == 0 {
		return paragraphs(p.source[:p.tokens[0].from])
	}

	gap := p.source[p.tokens[token-1].to:p.tokens[token].from]
	if rest := strings.TrimLeft(gap, " \t"); strings.HasPrefix(rest, "--") {
		_, gap, _ = strings.Cut(rest, "\n")
	}
	return paragraphs(gap)
}

// paragraphs returns the text of the comments in gap, which consists of comments and white space. A blank
// line starts a new paragraph, so the last paragraph is empty unless a comment directly precedes the end of
// gap.
func paragraphs(gap string) []string {
	var all, lines []string
	end := func() { all, lines = append(all, strings.TrimSpace(strings.Join(lines, "\n"))), nil }
	for {
		rest := strings.TrimLeft(gap, " \t\r\n\f")
		if strings.Count(gap[:len(gap)-len(rest)], "\n") > 1 || strings.HasPrefix(rest, IncludeMark) {
			end()
		}

		switch {
		case strings.HasPrefix(rest, "/*"):
			var text string
			text, gap, _ = strings.Cut(rest[2:], "*/")
			for line := range strings.Lines(text) {
				lines = append(lines, strings.TrimSpace(strings.TrimLeft(line, " \t*")))
			}
		case strings.HasPrefix(rest, "--"):
			line, _, _ := strings.Cut(rest, "\n")
			gap = rest[len(line):]
			if text := strings.TrimSpace(line[2:]); !isCaseLine(text) && !strings.HasPrefix(line, IncludeMark) {
				lines = append(lines, text)
			}
		default:
			end()
			return all
		}
	}
}

// isCaseLine reports whether a line of a comment is a directive for "aergo contract test": it begins with a
// lower-case word and a colon.
func isCaseLine(text string) bool {
	word, rest, found := strings.Cut(text, ":")
	return found && word != "" && strings.Trim(word, "abcdefghijklmnopqrstuvwxyz") == "" && (rest == "" || rest[0] == ' ')
}
