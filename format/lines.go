package format

import "bytes"

// EndsInCR reports whether the lines of a text end in CR alone. Cells in quotes may have line ends of another
// kind.
func EndsInCR(sample []byte) bool {
	found, quote := false, []byte{'"'}
	for len(sample) > 0 {
		bare, rest, _ := bytes.Cut(sample, quote)
		if bytes.IndexByte(bare, '\n') >= 0 {
			return false
		}
		found = found || bytes.IndexByte(bare, '\r') >= 0
		_, sample, _ = bytes.Cut(rest, quote)
	}
	return found
}
