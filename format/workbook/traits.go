package workbook

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/url"
	"strconv"
	"strings"
)

// Trait describes how a table's cell stores its value, where the value itself does not show that. Traits are
// stored in a form, so they must not contain any part of the value, which may be erased later.
type Trait struct {
	Number bool   `json:"number,omitempty"` // stored as a number, even in a text column
	Bool   bool   `json:"bool,omitempty"`   // stored as a boolean, even in a text column
	Text   bool   `json:"text,omitempty"`   // stored as text in a column of another type
	Error  string `json:"error,omitempty"`  // such as #N/A, for which the table has no value
	Runs   []Run  `json:"runs,omitempty"`   // the pieces of a text with several fonts
	Link   string `json:"link,omitempty"`   // a link that is part of the cell's text, masked by MaskLink
	// Constant says that a truth value or an error is written as a formula, such as =TRUE().
	Constant bool `json:"constant,omitempty"`
	// Check is the [Checksum] of the cell's text, which the field Runs divides into pieces with their own
	// fonts. These fonts are applied only to a text with this checksum.
	Check string `json:"check,omitempty"`
}

// Run is a piece of a text with a font of its own.
type Run struct {
	Bytes int    `json:"bytes"`
	Font  string `json:"font,omitempty"`
}

// Traits records how each cell of a table stores its value (see [Trait]), by row and column.
type Traits map[int]map[int]Trait

// Set records the [Trait] of a cell, which describes how the cell stores its value.
func (t Traits) Set(column, row int, trait Trait) {
	if t[row] == nil {
		t[row] = map[int]Trait{}
	}
	t[row][column] = trait
}

// Checksum returns a hash of text that is long enough to detect a change, but too short to reveal the text.
func Checksum(text string) string {
	sum := sha256.Sum256([]byte(text))
	return hex.EncodeToString(sum[:2])
}

// IsPlainNumber reports whether a text is read back unchanged from a cell that holds it as a number.
func IsPlainNumber(text string) bool {
	plain, err := Number(text)
	n, _ := strconv.ParseFloat(text, 64)
	return err == nil && plain == text && IsExact(text) && strconv.FormatFloat(n, 'f', -1, 64) == text
}

// minMaskedBytes is the minimum length of a row's value that is replaced by a placeholder where it occurs in
// a hyperlink. Shorter values occur in hyperlinks by chance.
const minMaskedBytes = 4

const (
	maskStart = "{aergo "
	maskEnd   = "}"
)

// spellings returns the forms in which text may appear in a hyperlink's URL: unchanged, escaped, or in lower
// case.
func spellings(text string) []string {
	return []string{text, url.PathEscape(text), url.QueryEscape(text), strings.ToLower(text)}
}

// MaskLink replaces the values of a row, given by column, with placeholders in a link's address. For example,
// mailto:ada@example.org becomes mailto:{aergo 3 0 5b1c}: column 3, in spelling 0 (verbatim), with the
// value's checksum.
func MaskLink(address string, values map[int]string) string {
	column, spelling, found := 0, 0, ""
	for at, text := range values {
		for i, s := range spellings(text) {
			isBetter := len(s) > len(found) || len(s) == len(found) && at < column
			if len(text) >= minMaskedBytes && isBetter && strings.Contains(address, s) {
				column, spelling, found = at, i, s
			}
		}
	}
	if found == "" {
		return address
	}
	before, after, _ := strings.Cut(address, found)
	mask := fmt.Sprintf("%s%d %d %s%s", maskStart, column, spelling, Checksum(values[column]), maskEnd)
	return MaskLink(before, values) + mask + MaskLink(after, values)
}

// UnmaskLink is the reverse of MaskLink. It returns false if one of the values has changed.
func UnmaskLink(address string, values map[int]string) (string, bool) {
	before, rest, isMasked := strings.Cut(address, maskStart)
	if !isMasked {
		return address, true
	}
	mask, after, _ := strings.Cut(rest, maskEnd)
	var column, spelling uint16
	var check string
	_, err := fmt.Sscanf(mask, "%d %d %s", &column, &spelling, &check)
	text := values[int(column)]
	all := spellings(text)
	if err != nil || int(spelling) >= len(all) || Checksum(text) != check {
		return "", false
	}
	after, ok := UnmaskLink(after, values)
	return before + all[spelling] + after, ok
}
