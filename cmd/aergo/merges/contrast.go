package merges

import (
	"strconv"
	"strings"
	"unicode/utf8"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/table"
	"aergo/table/value"
)

// contextRunes is the number of characters that an excerpt shows before the first difference.
const contextRunes = 20

// contrastText formats x, one of the conflicting values of the cell c, in about the given number of terminal
// columns, so that x is distinguishable from the cell's other values. It returns false if x is not the value
// of a field, or is of type bytes.
//
// Truncating two long values at the end would often leave the same beginning twice, so the excerpt starts
// near their first difference. A text is quoted if it has white space at an end, or reads like another value,
// as the text "7" does beside the number 7.
func contrastText(c repo.OpenCell, x repo.Claim, columns int) (string, bool) {
	if x.Words != "" {
		return ui.Truncate(x.Words, walkTextMax), true
	}
	if !isFieldValue(c, x) {
		return "", false
	}
	text, shared, hasTwin := cli.Plain(x.Value), 0, false
	for _, other := range append([]repo.Claim{{Version: c.Ours}}, c.Others...) {
		if !isFieldValue(c, other) || value.Equal(other.Value, x.Value) {
			continue
		}
		otherText := cli.Plain(other.Value)
		hasTwin = hasTwin || otherText == text
		shared = max(shared, commonPrefixLen(text, otherText))
	}

	_, isText := value.AsText(x.Value)
	isQuoted := isText && (hasTwin || text == "" || text != strings.TrimSpace(text))
	if head := text[:shared] + "  "; ui.Truncate(head, columns) != head {
		for range contextRunes {
			_, size := utf8.DecodeLastRuneInString(text[:shared])
			shared -= size
		}
		text = "..." + text[shared:]
	}
	text = ui.Truncate(text, columns)
	if isQuoted {
		text = strconv.Quote(text)
	}
	return text, true
}

func isFieldValue(c repo.OpenCell, x repo.Claim) bool {
	_, isBytes := value.AsBytes(x.Value)
	return c.Field != "" && !x.Waits && x.Known && x.Exists && len(x.Edited) == 0 && x.Delta == table.Put && !isBytes
}

// commonPrefixLen returns the length in bytes of the common prefix of a and b, rounded down to a character
// boundary.
func commonPrefixLen(a, b string) int {
	n := 0
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	for n > 0 && n < len(a) && !utf8.RuneStart(a[n]) {
		n--
	}
	return n
}
