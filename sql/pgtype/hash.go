package pgtype

import (
	"encoding/binary"
	"math/bits"
)

// hashText implements hashtext, which applications use to turn names into keys for advisory locks. It is Bob
// Jenkins' lookup3 with Postgres' initial value, as computed on a little-endian machine.
func hashText(text string) int64 {
	start := 0x9e3779b9 + uint32(len(text)) + 3923095
	s := [3]uint32{start, start, start}
	word := func(block []byte, i int) uint32 { return binary.LittleEndian.Uint32(block[4*i:]) }

	const blockBytes = 12
	data := []byte(text)
	for ; len(data) >= blockBytes; data = data[blockBytes:] {
		for i := range s {
			s[i] += word(data, i)
		}
		for i, shift := range [...]int{4, 6, 8, 16, 19, 4} {
			a, b, c := &s[i%3], &s[(i+1)%3], &s[(i+2)%3]
			*a = (*a - *c) ^ bits.RotateLeft32(*c, shift)
			*c += *b
		}
	}

	last := append(data, make([]byte, blockBytes)...)
	s[0] += word(last, 0)
	s[1] += word(last, 1)
	s[2] += word(last, 2) << 8
	for i, shift := range [...]int{14, 11, 25, 16, 4, 14, 24} {
		to, from := &s[(i+2)%3], s[(i+1)%3]
		*to = (*to ^ from) - bits.RotateLeft32(from, shift)
	}
	return int64(int32(s[2]))
}
