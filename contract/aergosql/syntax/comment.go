package syntax

import (
	"slices"
	"strings"
)

// commentAbove returns the comment that stands directly above a token, by its number.
func (p *parser) commentAbove(token int) string {
	all := p.paragraphsBefore(token)
	return all[len(all)-1]
}

// topComment returns the comments before the first statement, but for that of a function, and those of an
// included file.
func (p *parser) topComment() string {
	own, _, includes := strings.Cut(p.source[:p.tokens[0].from], IncludeMark)
	all := paragraphs(own)
	if !includes && !p.tokens[1].is("TABLE") {
		all = all[:len(all)-1]
	}
	return strings.Join(slices.DeleteFunc(all, func(text string) bool { return text == "" }), "\n\n")
}

// paragraphsBefore returns the comments between a token and the line of the one before it.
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

// paragraphs returns the texts of comments that have only space between them. An empty line begins another
// one, so the last is empty unless a comment stands directly before the end.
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

// isCaseLine reports whether the text of a comment is for contract test: it begins by a word in small letters
// and a colon.
func isCaseLine(text string) bool {
	word, rest, found := strings.Cut(text, ":")
	return found && word != "" && strings.Trim(word, "abcdefghijklmnopqrstuvwxyz") == "" && (rest == "" || rest[0] == ' ')
}
