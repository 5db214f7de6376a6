package ui

import "github.com/charmbracelet/lipgloss"

// Truncate cuts text that takes more than the given columns on a terminal, and marks the cut with "...". A
// character without a width counts as one column, so that the result is always short.
func Truncate(text string, columns int) string {
	for at, r := range text {
		columns -= max(1, lipgloss.Width(string(r)))
		if columns < 0 {
			return text[:at] + "..."
		}
	}
	return text
}
