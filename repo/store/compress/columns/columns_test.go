package columns

import (
	"bytes"
	"encoding/binary"
	"math/rand/v2"
	"testing"

	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

// TestJoinUndoesSplit checks that Join undoes Split for random payloads like the ones in packs: rows of
// one shape, irregular rows, and malformed data.
func TestJoinUndoesSplit(t *testing.T) {
	rng := random.New(t)
	inColumns := 0
	for range tier.Rounds(t, 500) {
		payload := randomRecords(rng)
		before := bytes.Clone(payload)
		split, cuts := Split([]byte("before"), payload)
		if !bytes.Equal(payload, before) {
			t.Fatalf("the payload %x has changed", before)
		}
		if split == nil {
			continue
		}
		inColumns++
		split = split[len("before"):]
		if len(split) > MaxBytes(len(payload)) {
			t.Fatalf("%d bytes became %d, more than %d", len(payload), len(split), MaxBytes(len(payload)))
		}
		last := 0
		for _, at := range cuts {
			if at < last || at > len(split) {
				t.Fatalf("cuts %v in %d bytes", cuts, len(split))
			}
			last = at
		}
		joined, err := Join([]byte("before"), bytes.Clone(split), len(payload))
		if err != nil || !bytes.Equal(joined[len("before"):], payload) {
			t.Fatalf("%v: %x became %x", err, payload, joined)
		}
		if _, err := Join(nil, split, len(payload)-1); err == nil {
			t.Fatalf("%x fits into %d bytes", payload, len(payload)-1)
		}
	}
	if inColumns < tier.Rounds(t, 250) {
		t.Errorf("only %d payloads had columns", inColumns)
	}
}

// randomRecords returns a few CBOR arrays, each with many items of mostly the same shape. The result may have
// trailing garbage, or be truncated.
func randomRecords(rng *rand.Rand) []byte {
	var b []byte
	for range 1 + rng.IntN(3) {
		shape := rng.Uint64()
		n := rng.IntN(400)
		b = appendHead(b, kindArray, uint64(n)+2)
		b = append(b, 1, 6)
		for range n {
			if rng.IntN(20) == 0 {
				b = appendRandomItem(b, rng, rng, 4)
				continue
			}
			b = appendRandomItem(b, rand.New(rand.NewPCG(shape, 0)), rng, 4)
		}
	}
	switch rng.IntN(4) {
	case 0:
		b = append(b, bytes.Repeat([]byte{0xff, 0x82}, rng.IntN(40))...)
	case 1:
		b = b[:len(b)-rng.IntN(min(len(b), 30))]
	}
	return b
}

// appendRandomItem appends a CBOR item whose structure is drawn from shape, and whose values are drawn from
// rng.
func appendRandomItem(b []byte, shape, rng *rand.Rand, depth int) []byte {
	if shape.IntN(200) == 0 {
		return append(b, byte(0xa0+shape.IntN(40)), byte(rng.IntN(256))) // an item that is not split, or is malformed
	}
	switch k := shape.IntN(8); {
	case k == 0:
		return appendHead(b, 0, rng.Uint64()>>(8*shape.IntN(8)))
	case k == 1:
		return append(b, byte(shape.IntN(24)))
	case k == 2:
		return append(binary.BigEndian.AppendUint32(append(b, 0x44), 1000), 0x40)[:len(b)+5]
	case k < 5:
		text := []string{"", "Rome", "Paris", "a bit longer than most", "x"}[rng.IntN(5)]
		return append(appendHead(b, byte(2+shape.IntN(2)), uint64(len(text))), text...)
	case depth == 0:
		return append(b, 0x80)
	}
	n := shape.IntN(12)
	inner := appendHead(nil, kindArray, uint64(n))
	for range n {
		inner = appendRandomItem(inner, shape, rng, depth-1)
	}
	if shape.IntN(2) == 0 {
		return append(b, inner...)
	}
	return append(appendHead(b, kindBytes, uint64(len(inner))), inner...)
}

// appendHead appends the shortest head.
func appendHead(b []byte, kind byte, arg uint64) []byte {
	kind <<= 5
	switch {
	case arg < 24:
		return append(b, kind|byte(arg))
	case arg < 1<<8:
		return append(b, kind|24, byte(arg))
	case arg < 1<<16:
		return binary.BigEndian.AppendUint16(append(b, kind|25), uint16(arg))
	case arg < 1<<32:
		return binary.BigEndian.AppendUint32(append(b, kind|26), uint32(arg))
	}
	return binary.BigEndian.AppendUint64(append(b, kind|27), arg)
}

func FuzzSplit(f *testing.F) {
	rng := rand.New(rand.NewPCG(1, 0))
	for range 20 {
		f.Add(randomRecords(rng))
	}
	f.Fuzz(func(t *testing.T, payload []byte) {
		split, _ := Split(nil, payload)
		if split == nil {
			return
		}
		if len(split) > MaxBytes(len(payload)) {
			t.Fatalf("%d bytes became %d", len(payload), len(split))
		}
		if joined, err := Join(nil, split, len(payload)); err != nil || !bytes.Equal(joined, payload) {
			t.Fatalf("%v: %x became %x", err, payload, joined)
		}
	})
}

func FuzzJoin(f *testing.F) {
	rng := rand.New(rand.NewPCG(1, 0))
	for range 20 {
		if split, _ := Split(nil, randomRecords(rng)); split != nil {
			f.Add(split)
		}
	}
	f.Fuzz(func(t *testing.T, split []byte) {
		const most = 1 << 12
		if payload, err := Join(nil, split, most); err == nil && len(payload) > most {
			t.Fatalf("%d bytes, want %d at most", len(payload), most)
		}
	})
}
