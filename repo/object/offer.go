package object

import "math"

// ExtensionOffer holds the Offer of a batch. Readers that do not know it may ignore it, since only a network
// with fees reads it.
const ExtensionOffer = 5

// MaxAmount is the largest number in an Offer.
const MaxAmount = math.MaxInt64

// Offer holds the terms on which the author of a batch pays a network for it. A limit of 0 is no limit.
type Offer struct {
	MaxFee    uint64 `json:",omitempty"` // includes the tip
	Tip       uint64 `json:",omitempty"` // paid on top of the price, for priority over other batches
	MaxSteps  uint64 `json:",omitempty"`
	MaxStored uint64 `json:",omitempty"` // in bytes
	MaxSent   uint64 `json:",omitempty"` // in bytes
}

// AddTo returns a copy of a batch's extensions with the offer, or the extensions themselves if the offer is
// zero. The data of the extension is
//
//	[max fee, tip, max steps, max stored, max sent]
func (o Offer) AddTo(extensions []Extension) []Extension {
	if o == (Offer{}) {
		return extensions
	}
	data := AppendArray(nil, 5)
	for _, n := range [...]uint64{o.MaxFee, o.Tip, o.MaxSteps, o.MaxStored, o.MaxSent} {
		data = AppendUint(data, n)
	}

	return WithExtension(extensions, Extension{ID: ExtensionOffer, Data: data})
}

// Offer returns the terms on which the author of b pays a network for the batch, or the zero Offer if b
// states no terms. The error wraps ErrMalformed.
func (b *Batch) Offer() (Offer, error) {
	data, found := FindExtension(b.Extensions, ExtensionOffer)
	if !found {
		return Offer{}, nil
	}

	var o Offer
	r := NewReader(data)
	r.ArrayOf(5)
	for _, n := range [...]*uint64{&o.MaxFee, &o.Tip, &o.MaxSteps, &o.MaxStored, &o.MaxSent} {
		*n = r.UintMax(MaxAmount)
	}
	if err := r.End(); err != nil {
		return Offer{}, err
	}
	return o, nil
}
