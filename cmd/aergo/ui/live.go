package ui

import (
	"fmt"
	"strings"
)

// Live shows a text that changes. On a terminal each version replaces the one before; elsewhere it follows
// it.
type Live struct {
	streams *Streams
	shown   string
}

// Live returns one that writes to Out.
func (s *Streams) Live() *Live { return &Live{streams: s} }

// Show shows a text, unless it is the one that was shown last. Its lines have to fit the
// terminal, and end with a line feed each.
func (l *Live) Show(text string) error {
	if text == l.shown {
		return nil
	}
	before := ""
	switch lines := strings.Count(l.shown, "\n"); {
	case lines == 0:
	case l.streams.JSON: // one object on each line
	case l.streams.IsTerminal:
		before = fmt.Sprintf("\x1b[%dA\x1b[J", lines) // up to the first line, and clear what is below
	default:
		before = "\n"
	}
	l.shown = text
	l.streams.Printf("%s%s", before, text)
	return l.streams.Flush()
}
