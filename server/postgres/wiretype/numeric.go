package wiretype

import (
	"encoding/binary"
	"math/big"
	"strconv"
	"strings"

	"aergo/table/value"
)

// The binary form of a numeric is a list of 16-bit numbers: how many digits follow, the power of 10,000 that
// the first stands for, the sign, the decimal digits after the decimal point, and the digits to the base
// 10,000.

const (
	numericNegative = 0x4000
	// maxNumericDigits is more digits to the base 10,000 than a value has.
	maxNumericDigits = 64
)

// appendNumeric appends the binary form of a number in decimal digits.
func appendNumeric(dst []byte, number string) []byte {
	number, negative := strings.CutPrefix(number, "-")
	whole, fraction, _ := strings.Cut(number, ".")
	padded := "000"[:(4-len(whole)%4)%4] + whole + fraction + "000"[:(4-len(fraction)%4)%4]

	weight := (len(whole)+3)/4 - 1
	for strings.HasPrefix(padded, "0000") {
		padded, weight = padded[4:], weight-1
	}
	for strings.HasSuffix(padded, "0000") {
		padded = padded[:len(padded)-4]
	}
	sign := 0
	if padded == "" {
		weight = 0
	} else if negative {
		sign = numericNegative
	}

	for _, n := range [...]int{len(padded) / 4, weight, sign, len(fraction)} {
		dst = binary.BigEndian.AppendUint16(dst, uint16(n))
	}
	for ; padded != ""; padded = padded[4:] {
		digit, _ := strconv.Atoi(padded[:4])
		dst = binary.BigEndian.AppendUint16(dst, uint16(digit))
	}
	return dst
}

// parseNumeric reads the binary form of a number. NaN and infinities are none.
func parseNumeric(data []byte) ([]byte, bool) {
	if len(data) < 8 {
		return nil, false
	}
	word := func(i int) int { return int(int16(binary.BigEndian.Uint16(data[2*i:]))) }
	count, weight, sign, scale := word(0), word(1), word(2), word(3)
	if len(data) != 8+2*count || count > maxNumericDigits || max(weight, -weight) > maxNumericDigits ||
		sign != 0 && sign != numericNegative || scale < 0 || scale > value.MaxScale {
		return nil, false
	}

	n := new(big.Int)
	for i := range count {
		digit := word(4 + i)
		if digit < 0 || digit > 9999 {
			return nil, false
		}
		n.Add(n.Mul(n, big.NewInt(10_000)), big.NewInt(int64(digit)))
	}
	if sign == numericNegative {
		n.Neg(n)
	}

	shift := 4*(weight+1-count) + scale
	power := new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(max(shift, -shift))), nil)
	if shift >= 0 {
		n.Mul(n, power)
	} else {
		n.Quo(n, power) // as Postgres does, it cuts what the scale hides
	}
	enc, err := value.AppendDecimal(nil, n, scale)
	return enc, err == nil
}
