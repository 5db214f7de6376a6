package normalize

// MaxSmallDigits is the number of digits that always fit an int64.
const MaxSmallDigits = 18

// SmallInt parses an integer of at most 18 digits in standard decimal notation, without allocating. Text that
// it refuses may still be an integer.
func SmallInt(c []byte) (int64, bool) {
	digits, sign := c, int64(1)
	if len(digits) > 0 && digits[0] == '-' {
		digits, sign = digits[1:], -1
	}
	if len(digits) == 0 || len(digits) > MaxSmallDigits || digits[0] == '0' && len(c) > 1 {
		return 0, false
	}
	n := int64(0)
	for _, d := range digits {
		if d < '0' || d > '9' {
			return 0, false
		}
		n = n*10 + int64(d-'0')
	}
	return sign * n, true
}
