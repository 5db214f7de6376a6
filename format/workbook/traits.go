package workbook

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"net/url"
	"strconv"
	"strings"
)

// Trait is how a cell of the table holds its value, as far as the value does not say so. It is stored in a
// form, and so contains no part of the value: that may be erased later.
type Trait struct {
	Number bool   `json:"number,omitempty"` // it is a number, though its column may be one of texts
	Bool   bool   `json:"bool,omitempty"`   // likewise
	Text   bool   `json:"text,omitempty"`   // it is a text, though its column is not one of texts
	Error  string `json:"error,omitempty"`  // such as #N/A, for which the table has no value
	Runs   []Run  `json:"runs,omitempty"`   // of a text in several fonts
	Link   string `json:"link,omitempty"`   // as MaskLink returns it, where a link is part of the cell's text
	// Constant says that a truth value or an error is written as a formula, such as =TRUE().
	Constant bool `json:"constant,omitempty"`
	// Check is the Checksum of the text that Runs divide. Another text gets none of them.
	Check string `json:"check,omitempty"`
}

// Run is a piece of a text with a font of its own.
type Run struct {
	Bytes int    `json:"bytes"`
	Font  string `json:"font,omitempty"`
}

// Traits are those of a table's cells, by row and column.
type Traits map[int]map[int]Trait

// Set gives a cell a trait.
func (t Traits) Set(column, row int, trait Trait) {
	if t[row] == nil {
		t[row] = map[int]Trait{}
	}
	t[row][column] = trait
}

// Checksum tells whether a cell still has a text, and is too short to tell which text that was.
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

// minMaskedBytes is the length from which a value that occurs in a link is taken to be part of it. Shorter
// ones occur there by chance.
const minMaskedBytes = 4

const (
	maskStart = "{aergo "
	maskEnd   = "}"
)

// spellings returns the ways in which a link may contain a text.
func spellings(text string) []string {
	return []string{text, url.PathEscape(text), url.QueryEscape(text), strings.ToLower(text)}
}

// MaskLink returns the address of a link without the values of its row, which are given by column. So
// mailto:ada@example.org becomes mailto:{aergo 3 0 5b1c}: column 3, as it is, with its checksum.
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
