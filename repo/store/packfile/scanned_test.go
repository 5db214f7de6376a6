package packfile

import (
	"encoding/binary"
	"testing"

	"aergo/repo/object"
)

// A LazyIndex gives the same results before and after it builds its map. For a hash that occurs twice, it
// returns the first occurrence.
func TestLazyIndexAnswersSameBeforeAndAfterBuild(t *testing.T) {
	hash := func(i int) object.Hash { return object.Sum(binary.BigEndian.AppendUint32(nil, uint32(i))) }
	directory := func(from, n int) Directory {
		var entries []DirEntry
		for i := range n {
			entries = append(entries, DirEntry{Hash: hash(from + i), Kind: object.KindBlob, Size: uint32(from + i + 1), SealBytes: 7})
		}
		plain := 0
		for _, e := range entries {
			plain += int(e.Size) + int(e.SealBytes)
		}
		b := AppendFrame(nil, CodecRaw, entries, plain, make([]byte, plain))
		f, err := DecodeFrameHeader(b)
		if err != nil {
			t.Fatal(err)
		}
		d, err := DirectoryOf(f, b[:f.HeadBytes()])
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	s := &LazyIndex{}
	s.Add(0, directory(0, 10))
	s.Add(1, directory(5, 10))
	check := func(objects int) {
		t.Helper()
		for i := range objects + 5 {
			want := Entry{Frame: uint32(i / 10), Pos: uint16(i % 10), Kind: object.KindBlob, Size: uint32(i + 1), SealBytes: 7}
			if i >= 10 {
				want.Pos += 5
			}
			if i >= 15 {
				want.Frame, want.Pos = 2, uint16(i-15)
			}
			if e, ok := s.Find(hash(i)); ok != (i < objects) || ok && e != want {
				t.Fatalf("object %d: %+v, %t", i, e, ok)
			}
		}
	}
	check(15)
	if s.all.Load() != nil {
		t.Error("a map was made for who looks for little")
	}
	for range scannedFinds / 15 {
		check(15)
	}
	if s.all.Load() == nil {
		t.Error("no map was made for who looks for much")
	}
	s.Add(2, directory(15, 5))
	check(20)
	if s.Count() != 20 {
		t.Errorf("%d objects", s.Count())
	}
}
