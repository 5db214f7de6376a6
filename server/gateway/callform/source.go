package callform

import (
	"errors"
	"strings"

	"aergo/server/gateway/cells"
)

// SourceLine is a line of a contract's source.
type SourceLine struct {
	Contract string
	Number   int // from 1
	Text     string
}

// Source splits a contract's source into numbered lines that are safe to display.
func Source(contract string, source []byte) []SourceLine {
	var lines []SourceLine
	for text := range strings.Lines(string(source)) {
		lines = append(lines, SourceLine{contract, len(lines) + 1, cells.Lines(text)})
	}
	return lines
}

// FailedLine returns the source line of the statement that refused a call, or nil if err names no line. The
// source function looks up a contract's source by name, and may return nil.
func FailedLine(err error, source func(contract string) []byte) *SourceLine {
	var refusal interface{ Statement() (string, int) }
	if !errors.As(err, &refusal) {
		return nil
	}

	contract, number := refusal.Statement()
	if lines := Source(contract, source(contract)); number > 0 && number <= len(lines) {
		return &lines[number-1]
	}
	return nil
}
