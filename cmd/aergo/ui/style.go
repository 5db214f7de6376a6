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

// Strong cleans text, and makes it bold if Out may have colours.
func (s *Streams) Strong(text string) Styled { return s.Paint(Bold, text) }

func paint(hasColor bool, style Style, text string) string {
	if !hasColor || style == Plain || text == "" {
		return text
	}

	look := NewStyle(true).Inline(true)
	if style == Bold {
		return look.Bold(true).Render(text)
	}
	return look.Foreground(lipgloss.Color(style)).Render(text)
}

// NewStyle returns an empty style of lipgloss. Unlike the library's default, it never queries the terminal.
func NewStyle(hasColor bool) lipgloss.Style { return newRenderer(hasColor).NewStyle() }

func newRenderer(hasColor bool) *lipgloss.Renderer {
	r := lipgloss.NewRenderer(io.Discard, termenv.WithProfile(termenv.Ascii))
	r.SetHasDarkBackground(true)
	r.SetColorProfile(termenv.Ascii)
	if hasColor {
		r.SetColorProfile(termenv.ANSI)
	}
	return r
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
	if width := s.Columns(); width > 0 && lipgloss.Width(fact+"; "+advice) > width {
		s.PrintWrapped("", style, fact)
		s.PrintWrapped("  ", Faint, advice)
		return
	}
	s.Printf("%s%s\n", s.Paint(style, fact), s.Paint(Faint, "; "+advice))
}

// PrintWrapped prints a prefix and a text. On a terminal, a long text is wrapped, with further lines indented
// by the prefix's width.
func (s *Streams) PrintWrapped(prefix Styled, style Style, text string) {
	indent := lipgloss.Width(string(prefix))
	for _, line := range wrap(Clean(text), s.Columns()-indent) {
		s.Printf("%s%s\n", prefix, Styled(paint(s.Color, style, line)))
		prefix = Styled(Pad("", indent))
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
	indent := lipgloss.Width(prefix)
	return prefix + strings.Join(wrap(text, width-indent), "\n"+Pad("", indent))
}

// wrapMinWidth is the least width for which wrapping makes a text easier to read.
const wrapMinWidth = 10

// wrap breaks a clean text into lines of a width. It breaks only at spaces, so that options stay whole,
// unless a word is wider than a line.
func wrap(text string, width int) []string {
	if width < wrapMinWidth || lipgloss.Width(text) <= width {
		return []string{text}
	}

	// lipgloss also breaks at hyphens. This stand-in is as wide, and occurs in no clean text.
	const hyphen = "_\x1f"
	lines := strings.Split(NewStyle(false).Width(width).Render(strings.ReplaceAll(text, "-", hyphen)), "\n")
	for i, line := range lines {
		lines[i] = strings.ReplaceAll(strings.TrimRight(line, " "), hyphen, "-")
	}
	return lines
}

// Pad appends spaces to text until it has the given display width.
func Pad(text string, width int) string {
	return newRenderer(false).PlaceHorizontal(width, lipgloss.Left, text)
}

// Width returns the columns that a text takes on a terminal, once it is cleaned.
func Width(text string) int { return lipgloss.Width(Clean(text)) }
