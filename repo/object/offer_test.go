package object

import (
	"errors"
	"reflect"
	"testing"
)

func TestOfferRoundTripsAndTooHighTipIsRejected(t *testing.T) {
	want := Offer{MaxFee: MaxAmount, Tip: 1, MaxSteps: 2, MaxStored: 3, MaxSent: 4}
	b := Batch{Extensions: want.AddTo([]Extension{{ID: ExtensionOffer + 1}})}
	if got, err := b.Offer(); err != nil || got != want || b.Extensions[0].ID != ExtensionOffer {
		t.Errorf("got %+v in %+v: %v", got, b.Extensions, err)
	}
	if added := (Offer{}).AddTo(nil); added != nil {
		t.Errorf("no offer adds %+v", added)
	}

	b.Extensions = Offer{Tip: MaxAmount + 1}.AddTo(nil)
	if _, err := b.Offer(); !errors.Is(err, ErrMalformed) {
		t.Errorf("a tip that is too high: %v", err)
	}
}

func TestReceiptsWithWrittenBytes(t *testing.T) {
	want := &Receipts{}
	want.Add(2, Receipt{Cost: 1})
	want.Add(1, Receipt{Cost: 1, Written: 9})
	data := want.Encode()
	if got, err := DecodeReceipts(data); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v: %v", got, err)
	}

	data[len(data)-1] = 0
	if _, err := DecodeReceipts(data); !errors.Is(err, ErrMalformed) {
		t.Errorf("a second encoding of no bytes: %v", err)
	}
}
