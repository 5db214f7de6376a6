// Package cells prepares values, texts and differences of rows for display: cut to a bounded length, and
// without control characters. It writes no HTML: templates escape what it returns.
package cells

import (
	"strings"

	"aergo/ops/recalc"
	"aergo/repo/words"
	"aergo/table/value"
)

// Cell is a value prepared for display. Kind names the kind of the value, and is "none" if the value is
// absent.
type Cell struct {
	Text string
	Kind string

	Exact     string // with all digits, if Text is rounded
	IsChecked bool   // the value is the boolean true

	Formula recalc.State // set for the result of a formula
}

// Of returns the cell of an encoded value, on one line.
func Of(enc []byte) Cell {
	if enc == nil {
		return Cell{Kind: "none"}
	}
	kind := value.KindOf(enc)
	switch kind {
	case value.KindNull:
		return Cell{Text: "null", Kind: "null"}
	case value.KindAbsent:
		return Cell{Kind: "none"}
	}
	isTrue, _ := value.AsBool(enc)
	return Cell{Text: Line(string(value.AppendPlain(nil, enc))), Kind: kind.String(), IsChecked: isTrue}
}

// Full is like Of, but keeps line breaks. The text is truncated at MaxTextBytes.
func Full(enc []byte) Cell {
	c := Of(enc)
	if c.Kind == "null" || c.Kind == "none" {
		return c
	}
	c.Text = Lines(string(value.AppendPlain(nil, enc)))
	return c
}

// Limits of a text on a page.
const (
	MaxRunes     = 400
	MaxTextBytes = 64 << 10
)

// Line returns an untrusted text as one bounded line without control characters.
func Line(text string) string {
	if len(text) > 4*MaxRunes {
		text = strings.ToValidUTF8(text[:4*MaxRunes], "")
	}
	if runes := []rune(text); len(runes) > MaxRunes {
		text = string(runes[:MaxRunes]) + "…"
	}
	return words.Clean(text)
}

// Lines is like Line, but keeps line breaks.
func Lines(text string) string {
	if len(text) > MaxTextBytes {
		text = strings.ToValidUTF8(text[:MaxTextBytes], "") + "…"
	}
	var out strings.Builder
	for line := range strings.Lines(text) {
		out.WriteString(words.Clean(strings.ReplaceAll(strings.TrimRight(line, "\r\n"), "\t", "    ")) + "\n")
	}
	return strings.TrimSuffix(out.String(), "\n")
}
