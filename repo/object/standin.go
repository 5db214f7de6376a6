package object

// ExtensionStandIn marks a batch whose only transaction is a stand-in: a call that was signed again to
// replace earlier transactions. Readers that do not know the extension may ignore it.
const ExtensionStandIn = 3

// MaxOriginals is the maximum number of transactions that one call with [ExtensionStandIn] may replace.
const MaxOriginals = 256

// Original identifies a transaction that a call with [ExtensionStandIn] replaces. Its fields are the parts of
// the key under which a branch stores the transaction's verdict.
type Original struct {
	MarkHeight uint64 // height of the mark of the transaction's batch
	Batch      Hash
	Index      uint64
}

// WithOriginals returns a copy of extensions with an [ExtensionStandIn] added, which lists the earlier
// transactions that a newly signed call replaces. Each transaction in originals must itself be a replacement
// for the transactions before it in the list. The data of the extension is
//
//	[[mark height, batch, index]*]
func WithOriginals(extensions []Extension, originals []Original) []Extension {
	data := AppendArray(nil, len(originals))
	for _, o := range originals {
		data = AppendUint(AppendArray(data, 3), o.MarkHeight)
		data = AppendUint(AppendBytes(data, o.Batch[:]), o.Index)
	}

	return WithExtension(extensions, Extension{ID: ExtensionStandIn, Data: data})
}

// Originals returns the transactions that b replaces. It returns nil unless b has exactly one transaction and
// a well-formed ExtensionStandIn.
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
