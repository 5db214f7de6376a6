package ui

import (
	"io"
	"strings"

	"github.com/charmbracelet/lipgloss"
	"github.com/charmbracelet/x/ansi"
	"github.com/muesli/termenv"
)

// Style is a colour or an emphasis. Colours are numbers in the terminal's own palette, so that they fit its
// theme.
type Style string

// The styles.
const (
	Plain  Style = ""
	Bold   Style = "bold"
	Red    Style = "1"
	Green  Style = "2"
	Yellow Style = "3"
	Cyan   Style = "6"
	Faint  Style = "8"
)

// Styled is text that is safe to print: its only control characters are those of its styles.
type Styled string

// Paint cleans text, and gives it a style if Out may have colours.
func (s *Streams) Paint(style Style, text string) Styled {
	return Styled(paint(s.Color, style, Clean(text)))
}

// Strong returns clean text in bold, if Out may have colours.
func (s *Streams) Strong(text string) string { return paint(s.Color, Bold, text) }

func paint(hasColor bool, style Style, text string) string {
	if !hasColor || style == Plain || text == "" {
		return text
	}

	r := lipgloss.NewRenderer(io.Discard)
	// Set the profile and background explicitly, or the library would query the terminal and wait for its
	// reply.
	r.SetColorProfile(termenv.ANSI)
	r.SetHasDarkBackground(true)

	if style == Bold {
		return r.NewStyle().Inline(true).Bold(true).Render(text)
	}
	return r.NewStyle().Inline(true).Foreground(lipgloss.Color(style)).Render(text)
}

// Columns returns the width that results have to fit, or 0 if they do not go to a terminal of known width.
func (s *Streams) Columns() int {
	if !s.IsTerminal {
		return 0
	}
	return s.Width
}

// Advise prints a fact, and the command that deals with it: "2 commits behind origin/master; run aergo pull".
// If that is too wide for the terminal, the advice gets a line of its own.
func (s *Streams) Advise(style Style, fact, advice string) {
	if width := s.Columns(); width > 0 && displayWidth(fact+"; "+advice) > width {
		s.PrintWrapped("", style, fact)
		s.PrintWrapped("  ", Faint, advice)
		return
	}
	s.Printf("%s%s\n", s.Paint(style, fact), s.Paint(Faint, "; "+advice))
}

// PrintWrapped prints a prefix and a text. On a terminal, a long text is wrapped, with further lines indented
// by the prefix's width.
func (s *Streams) PrintWrapped(prefix Styled, style Style, text string) {
	indent := displayWidth(string(prefix))
	for _, line := range wrap(Clean(text), s.Columns()-indent) {
		s.Printf("%s%s\n", prefix, paint(s.Color, style, line))
		prefix = Styled(strings.Repeat(" ", indent))
	}
}

// PrintCut prints a line, cut to the width of the terminal if there is one.
func (s *Streams) PrintCut(line Styled) {
	if width := s.Columns(); width > 0 {
		line = Styled(ansi.Truncate(string(line), width, "…"))
	}
	s.Printf("%s\n", line)
}

// Hang wraps a prefix and a text to the given width, with a hanging indent as wide as the prefix.
func Hang(prefix, text string, width int) string {
	indent := displayWidth(prefix)
	return prefix + strings.Join(wrap(text, width-indent), "\n"+strings.Repeat(" ", indent))
}

// wrapMinWidth is the least width for which wrapping makes a text easier to read.
const wrapMinWidth = 10

// wrap breaks a clean text into lines of a width. It breaks only at spaces, so that options stay whole,
// unless a word is wider than a line.
func wrap(text string, width int) (lines []string) {
	for width >= wrapMinWidth && displayWidth(text) > width {
		line := ansi.Truncate(text, width, "")
		rest := text[len(line):]
		if space := strings.LastIndexByte(line, ' '); space > 0 && rest[0] != ' ' {
			line, rest = text[:space], text[space:]
		}
		lines = append(lines, line)
		text = strings.TrimPrefix(rest, " ")
	}
	return append(lines, text)
}

// Pad appends spaces to text until it has the given display width.
func Pad(text string, width int) string {
	return text + strings.Repeat(" ", max(0, width-displayWidth(text)))
}

// Width returns the columns that a text takes on a terminal, once it is cleaned.
func Width(text string) int { return displayWidth(Clean(text)) }
