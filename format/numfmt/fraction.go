package numfmt

import (
	"fmt"
	"math"
	"strconv"
	"strings"
)

// maxDenominatorDigits bounds the search for the nearest fraction.
const maxDenominatorDigits = 4

// appendFraction appends a number as the nearest fraction whose denominator the section allows.
func (s *section) appendFraction(dst, unsigned []byte) []byte {
	n, _ := strconv.ParseFloat(string(unsigned), 64)
	miss := func(below float64) float64 { return math.Abs(n - math.Round(n*below)/below) }
	below, _ := strconv.ParseFloat(s.denominator, 64)
	if below == 0 { // the section has places for its digits, and not the number itself
		below = 1
		for d := 2.0; d < math.Pow10(len(s.denominator)) && miss(below) > 0; d++ {
			if miss(d) < miss(below) {
				below = d
			}
		}
	}

	above, hasWhole := math.Round(n*below), s.between != nil
	switch rest := math.Mod(above, below); {
	case hasWhole && rest == 0:
		return fmt.Appendf(dst, "%.0f", above/below)
	case hasWhole && above > below:
		dst, above = fmt.Appendf(dst, "%.0f ", (above-rest)/below), rest
	}
	return fmt.Appendf(dst, "%.0f/%.0f", above, below)
}

// readFraction converts a text such as 1 1/2 to a decimal number. Any other text stays as it is.
func readFraction(text string) string {
	mixed := strings.TrimPrefix(text, "-")
	sign := text[:len(text)-len(mixed)]
	if !strings.Contains(mixed, " ") {
		mixed = "0 " + mixed
	}
	var whole, above, below uint32
	_, _ = fmt.Sscanf(mixed, "%d %d/%d", &whole, &above, &below) // the comparison below finds any mismatch
	if below == 0 || mixed != fmt.Sprintf("%d %d/%d", whole, above, below) {
		return text
	}
	return fmt.Sprintf("%s%.15g", sign, float64(whole)+float64(above)/float64(below))
}
