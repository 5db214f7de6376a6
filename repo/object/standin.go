package object

import (
	"cmp"
	"slices"
)

// ExtensionStandIn says that the one transaction of a batch is a call that was signed anew, and stands in for
// others. It is not critical.
const ExtensionStandIn = 3

// MaxOriginals bounds the transactions that one stands in for.
const MaxOriginals = 256

// Original names a transaction that another one stands in for, as an account finds it.
type Original struct {
	MarkHeight uint64 // of its batch
	Batch      Hash
	Index      uint64
}

// WithOriginals adds to the extensions of a batch that it stands in for transactions, each of which stands in
// for those before it:
//
//	[[mark height, batch, index]*]
func WithOriginals(extensions []Extension, originals []Original) []Extension {
	data := AppendArray(nil, len(originals))
	for _, o := range originals {
		data = AppendUint(AppendArray(data, 3), o.MarkHeight)
		data = AppendUint(AppendBytes(data, o.Batch[:]), o.Index)
	}

	all := append(slices.Clone(extensions), Extension{ID: ExtensionStandIn, Data: data})
	slices.SortFunc(all, func(a, b Extension) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

// Originals returns the transactions that a batch stands in for. It returns none if the batch has more than
// one transaction or its extension cannot be read.
func (b *Batch) Originals() []Original {
	data, found := FindExtension(b.Extensions, ExtensionStandIn)
	if !found || b.Count != 1 {
		return nil
	}

	var all []Original
	r := NewReader(data)
	for n := r.Array(MaxOriginals); n > 0 && r.Err() == nil; n-- {
		r.ArrayOf(3)
		all = append(all, Original{MarkHeight: r.Uint(), Batch: r.Hash(), Index: r.Uint()})
	}
	if r.End() != nil {
		return nil
	}
	return all
}
