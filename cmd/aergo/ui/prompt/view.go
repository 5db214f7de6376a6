package prompt

import (
	"cmp"
	"strings"

	tea "charm.land/bubbletea/v2"
	"github.com/charmbracelet/lipgloss"

	"aergo/cmd/aergo/ui"
)

type styles struct{ plain, strong, faint, chosen, problem lipgloss.Style }

func newStyles(color bool) styles {
	plain := ui.NewStyle(color)
	return styles{
		plain: plain, strong: plain.Bold(true), faint: plain.Faint(true),
		chosen: plain.Foreground(lipgloss.Color("6")), problem: plain.Foreground(lipgloss.Color("1")),
	}
}

// minTextWidth is the least width to which the text of an option is wrapped.
const minTextWidth = 10

// View implements tea.Model. An ended menu leaves nothing on the screen.
func (m *menu) View() tea.View {
	q := m.question
	if q == nil {
		return tea.NewView("")
	}
	width := cmp.Or(m.width, defaultWidth)
	labelWidth := 0
	for _, o := range q.Options {
		labelWidth = max(labelWidth, lipgloss.Width(ui.Clean(o.Label)))
	}

	lines := []string{m.styles.faint.Render(ui.Clean(q.Progress)), m.styles.strong.Width(width).Render(ui.Clean(q.Title)), ""}
	for i := range q.Options {
		lines = append(lines, m.renderOption(i, labelWidth, width))
	}
	lines = append(lines, "")
	if m.problem != "" {
		lines = append(lines, m.styles.problem.Width(width).Render("error: "+ui.Clean(m.problem)))
	}
	if m.problem != "" && m.hint != "" {
		lines = append(lines, m.styles.plain.Width(width).Render("hint: "+ui.Clean(m.hint)))
	}
	help := "shortcut, or arrows and enter: choose   s: skip   q: quit"
	if m.isTyping {
		help = "enter: set the value   esc: back"
	}
	return tea.NewView(strings.Join(append(lines, m.styles.faint.Render(help)), "\n"))
}

func (m *menu) renderOption(i, labelWidth, width int) string {
	o, style, pointer := m.question.Options[i], m.styles.plain, "  "
	text := ui.Clean(o.Text)
	if i == m.cursor {
		style, pointer = m.styles.chosen, "> "
		if m.isTyping {
			text = ui.Clean(m.text) + "_"
		}
	}

	label := style.Render(pointer+cmp.Or(o.Key, " ")+"  ") + style.Width(labelWidth+2).Render(ui.Clean(o.Label))
	width = max(width-lipgloss.Width(label), minTextWidth)
	text = style.Width(width).Render(text)
	if o.Note != "" {
		text += "\n" + m.styles.faint.Width(width).Render(ui.Clean(o.Note))
	}
	return lipgloss.JoinHorizontal(lipgloss.Top, label, text)
}
