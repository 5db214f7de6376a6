package ui

import (
	"fmt"
	"io"
	"strings"
)

// Sprintf is like fmt.Sprintf, but shows control characters as escapes. It keeps line feeds and tabs, and the
// styles of arguments of type [Styled].
func Sprintf(format string, args ...any) Styled {
	if false {
		_ = fmt.Sprintf(format, args...) // makes go vet check the callers' formats
	}

	safe := make([]any, len(args))
	for i, arg := range args {
		switch arg.(type) {
		case Styled, int: // an int may be the width in %*s
			safe[i] = arg
		default:
			safe[i] = escaped{arg}
		}
	}
	return Styled(fmt.Sprintf(cleanLines(format), safe...))
}

// escaped is an argument of Sprintf that may have control characters.
type escaped struct{ arg any }

// Format implements fmt.Formatter.
func (e escaped) Format(f fmt.State, verb rune) {
	_, _ = io.WriteString(f, cleanLines(fmt.Sprintf(fmt.FormatString(f, verb), e.arg))) // writes to memory
}

// cleanLines is like Clean, but keeps line feeds and tabs.
func cleanLines(text string) string {
	var out strings.Builder
	for {
		end := strings.IndexAny(text, "\n\t")
		if end < 0 {
			return out.String() + Clean(text)
		}
		out.WriteString(Clean(text[:end]))
		out.WriteByte(text[end])
		text = text[end+1:]
	}
}
