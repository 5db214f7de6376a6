package message

import (
	"encoding/hex"
	"testing"

	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/internal/test/must"
	"aergo/table/value"
)

func sample(t *testing.T) *Envelope {
	passed, err := lang.OfList([]lang.Value{text("cc")})
	must.Do(t, err)
	args, err := lang.OfList([]lang.Value{integer(7), lang.OfBytes("\x00\xff")})
	must.Do(t, err)
	return &Envelope{
		Source: "aa", Target: "bb", Number: 3, Origin: "shop", Sender: "orders", Passed: passed, Route: "acme",
		Contract: "stock", Function: "take", Arguments: args, Fee: 5, Blocks: 100, LastHeight: 120, LastTime: 1_800_000_000_000,
		InOrder: true, After: "dd",
	}
}

// TestEncodingIsFixed pins the encoding of an envelope. It must not change, because blocks contain the IDs
// that are derived from it.
func TestEncodingIsFixed(t *testing.T) {
	e := sample(t)
	list, err := e.Encode()
	must.Do(t, err)
	id, err := e.ID()
	must.Do(t, err)

	const (
		wantBytes = "92056f616572676f2f6d6573736167652f31626161626262036473686f70666f726465727382056263636461636d65" +
			"6573746f636b6474616b658305074200ff05186418781b000001a3185c5000820101626464"
		wantID = "e0158bc285b93eab5980501a0b3dc8819f955125347dbd87121b6c0f09f0314e"
	)
	if got := hex.EncodeToString([]byte(list.Text())); got != wantBytes || id != wantID {
		t.Errorf("the envelope is %s, and its id %s", got, id)
	}
	if caller := e.Caller("hub"); caller != "hub/shop:orders" {
		t.Errorf("the caller is %s", caller)
	}
}

// TestFlippedBitChangesIDOrIsRejected flips each bit of an encoded envelope, and checks that the result is
// either refused or has another ID.
func TestFlippedBitChangesIDOrIsRejected(t *testing.T) {
	list, err := sample(t).Encode()
	must.Do(t, err)
	same, err := decode(list)
	must.Do(t, err)
	id, err := same.ID()
	must.Do(t, err)

	for bit := range 8 * len(list.Text()) {
		flipped := []byte(list.Text())
		flipped[bit/8] ^= 1 << (bit % 8)
		if value.Check(flipped) != nil {
			continue // an invalid value cannot be a call's argument
		}
		v, err := lang.Of(flipped)
		if err != nil {
			continue
		}
		if e, err := decode(v); err == nil {
			if other, _ := e.ID(); other == id {
				t.Errorf("bit %d makes no difference", bit)
			}
		}
	}
}

func TestEnvelopeIsLateAfterItsLastHeightOrTime(t *testing.T) {
	e := &Envelope{LastHeight: 10, LastTime: 1000}
	for _, c := range []struct {
		height, time   int64
		isLate, isOver bool
	}{{9, 1000, false, false}, {10, 1000, false, true}, {11, 5, true, true}, {1, 1001, true, true}} {
		b := link.Block{Height: uint64(c.height), TimeMillis: uint64(c.time)}
		if e.IsLate(c.height, c.time) != c.isLate || e.IsOver(b) != c.isOver {
			t.Errorf("wrong at height %d and time %d", c.height, c.time)
		}
	}
}
