package packfile

import (
	"encoding/binary"
	"testing"

	"aergo/repo/object"
)

// A size of 2 GiB or more is negative where int has 32 bits, so it would pass a check of the upper limit.
func TestFrameSizesAreBounded(t *testing.T) {
	for _, test := range []struct {
		plainBytes, storedBytes uint32
		isValid                 bool
	}{
		{100, 99, true},
		{MaxFramePlainBytes, 99, true},
		{100, 100, false},
		{0, 0, false},
		{MaxFramePlainBytes + 1, 99, false},
		{1<<31 + 1, 1 << 31, false},
		{100, 1 << 31, false},
	} {
		entries := []DirEntry{{Kind: object.KindBlob, Size: 100}}
		frame := AppendFrame(nil, CodecColumns, entries, 100, make([]byte, 99))
		binary.BigEndian.PutUint32(frame[8:], test.plainBytes)
		binary.BigEndian.PutUint32(frame[12:], test.storedBytes)
		if _, err := DecodeFrameHeader(frame); (err == nil) != test.isValid {
			t.Errorf("%d plain bytes stored in %d: error is %v", test.plainBytes, test.storedBytes, err)
		}
	}
}
