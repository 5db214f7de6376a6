// Package bitrot locates a single flipped bit in data whose CRC-32C is known. Failing disks and memory flip
// single bits, whereas interrupted writes do not. Errors of several bits are not corrected.
package bitrot

import "hash/crc32"

// Flip is a changed bit: the byte at offset At has to be xored with Mask.
type Flip struct {
	At   int
	Mask byte
}

// Undo corrects the bit; a second call flips it back.
func (f Flip) Undo(data []byte) { data[f.At] ^= f.Mask }

// Find returns the bit of data that must be flipped for its CRC-32C to equal sum. ok is false if no single
// bit does that, or if the checksum already matches. Find takes about as long as a few checksums.
func Find(data []byte, sum uint32) (f Flip, ok bool) {
	table := crc32.MakeTable(crc32.Castagnoli)
	wanted := crc32.Checksum(data, table) ^ sum
	if wanted == 0 {
		return Flip{}, false
	}
	// The checksum is linear: flipping a bit changes it by an amount that depends only on the bit's distance
	// from the end of the data.
	var change [8]uint32
	for bit := range change {
		change[bit] = table[1<<bit]
	}
	for at := len(data) - 1; at >= 0; at-- {
		for bit, c := range change {
			if c == wanted {
				return Flip{at, 1 << bit}, true
			}
			change[bit] = table[byte(c)] ^ c>>8
		}
	}
	return Flip{}, false
}
