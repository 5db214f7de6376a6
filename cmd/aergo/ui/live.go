package ui

import (
	"fmt"
	"strings"
)

// Live shows a text that changes. On a terminal each version replaces the previous one; elsewhere it is
// appended.
type Live struct {
	streams *Streams
	shown   string
}

// Live returns a [Live], which displays a text that keeps changing, on the stream s.Out.
func (s *Streams) Live() *Live { return &Live{streams: s} }

// Show displays text, unless it is unchanged. Each of its lines must fit the terminal's width and end with a
// line feed.
func (l *Live) Show(text string) error {
	if text == l.shown {
		return nil
	}
	before := ""
	switch lines := strings.Count(l.shown, "\n"); {
	case lines == 0:
	case l.streams.JSON: // one object on each line
	case l.streams.IsTerminal:
		before = fmt.Sprintf("\x1b[%dA\x1b[J", lines) // move up to the first line, and clear below
	default:
		before = "\n"
	}
	l.shown = text
	l.streams.PrintRaw(before + text)
	return l.streams.Flush()
}
