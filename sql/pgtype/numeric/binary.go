package numeric

import (
	"encoding/binary"
	"fmt"
	"math/big"

	"aergo/table/decimal"
)

// The binary format is a list of 16-bit numbers: the number of digits, the weight of the first digit as a
// power of 10,000, the sign, the scale, and the digits in base 10,000.
const (
	signNegative         = 0x4000
	signNaN              = 0xc000
	signInfinity         = 0xd000
	signNegativeInfinity = 0xf000
)

// AppendBinary appends a number in the binary format of the protocol.
func AppendBinary(dst []byte, a Number) []byte {
	sign := 0
	switch {
	case a.form == notANumber:
		sign = signNaN
	case a.form == infinity:
		sign = signInfinity
	case a.form == negativeInfinity:
		sign = signNegativeInfinity
	case a.Sign() < 0:
		sign = signNegative
	}

	scale := a.Scale()
	if sign == signInfinity || sign == signNegativeInfinity {
		scale = 32 // as Postgres sends it
	}
	groups, weight := a.groups()
	for _, n := range append([]int{len(groups), weight, sign, scale}, groups...) {
		dst = binary.BigEndian.AppendUint16(dst, uint16(n))
	}
	return dst
}

// ParseBinary reads the binary format, and reports whether it is valid.
func ParseBinary(data []byte) (Number, bool) {
	word := func(i int) int { return int(binary.BigEndian.Uint16(data[2*i:])) }
	if len(data) < 8 || len(data) != 8+2*word(0) || word(3) > maxScale {
		return Number{}, false
	}

	count, weight := word(0), int(int16(word(1)))
	digits := []byte("+0")
	switch word(2) {
	case 0:
	case signNegative:
		digits[0] = '-'
	case signNaN:
		return NaN(), true
	case signInfinity:
		return Inf(1), true
	case signNegativeInfinity:
		return Inf(-1), true
	default:
		return Number{}, false
	}

	for i := range count {
		if word(4+i) > 9999 {
			return Number{}, false
		}
		digits = fmt.Appendf(digits, "%04d", word(4+i))
	}
	coefficient, _ := new(big.Int).SetString(string(digits), 10)
	shift := 4*(weight+1-count) + word(3)
	if shift < 0 { // drop the digits beyond the scale
		return NewFromBig(coefficient.Quo(coefficient, decimal.PowerOfTen(-shift)), word(3)), true
	}
	return NewFromBig(coefficient.Mul(coefficient, decimal.PowerOfTen(shift)), word(3)), true
}
