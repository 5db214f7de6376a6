package value

import (
	"math/big"
	"strings"
	"testing"
)

// TestDigitsOfDecimals formats coefficients below and above the limit of 64 bits, including at scales that
// exceed their number of digits.
func TestDigitsOfDecimals(t *testing.T) {
	for _, digits := range []string{"0", "5", "10", "123", "99999999999999999", "18446744073709551615", "18446744073709551616"} {
		for scale := range 25 {
			for _, sign := range []string{"", "-"} {
				coefficient, _ := new(big.Int).SetString(sign+digits, 10)
				enc, err := AppendDecimal(nil, coefficient, scale)
				if err != nil {
					t.Fatal(err)
				}
				want := strings.Repeat("0", max(0, scale+1-len(digits))) + digits
				if scale > 0 {
					want = want[:len(want)-scale] + "." + want[len(want)-scale:]
				}
				if coefficient.Sign() < 0 {
					want = "-" + want
				}
				if got := string(AppendPlain(nil, enc)); got != want {
					t.Errorf("%s%s at scale %d: %s, want %s", sign, digits, scale, got, want)
				}
			}
		}
	}
}
