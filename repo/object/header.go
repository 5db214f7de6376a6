package object

// Header is the header of a block; its hash is the block's id. The producer's seal is stored separately.
//
// A header with a zero Parent begins a branch. A header with a zero Branch belongs to the Directory. The hash
// of the Directory's first header is the lineage, which identifies the repository and all its clones.
type Header struct {
	Lineage       Hash // zero in the Directory's own first header
	Branch        Hash // id of the branch that the block was made on
	Height        uint64
	Slot          uint64 // time slot of the consensus engine; 0 with a single delegate
	TimeMillis    uint64 // later than the parent's and the absorbed head's
	Parent        Hash
	Absorbed      Hash // head of the merged source; zero if the block is not a merge
	Directory     Hash // the Directory block whose rights apply to this block
	State         Hash // root of the state after the block
	Account       Hash // root of the verdict tree after the block
	Entries       Hash // the body
	Tree          Hash // the transaction tree; see package dtt
	Access        Hash // the access lists of calls; zero if the block publishes none
	Receipts      Hash
	Delegates     Hash // hash of the current set of delegates
	NextDelegates Hash
	MergeMode     Mode
	Resolver      Hash // the merge logic that a merge ran; zero if none
	Producer      Identity
	Consensus     []byte // engine-specific data; empty with one delegate
	Extensions    []Extension
}

// Records returns the hashes of the block's execution records: its transaction tree, its receipts and, if it
// has any, its access lists.
func (h *Header) Records() []Hash {
	if h.Access.IsZero() {
		return []Hash{h.Tree, h.Receipts}
	}
	return []Hash{h.Tree, h.Receipts, h.Access}
}

// Encode returns the canonical encoding of h.
func (h *Header) Encode() []byte {
	out := appendRecord(make([]byte, 0, 640), KindHeader, 21)
	out = AppendOptionalHash(out, h.Lineage)
	out = AppendOptionalHash(out, h.Branch)
	out = AppendUint(out, h.Height)
	out = AppendUint(out, h.Slot)
	out = AppendUint(out, h.TimeMillis)
	out = AppendOptionalHash(out, h.Parent)
	out = AppendOptionalHash(out, h.Absorbed)
	out = AppendOptionalHash(out, h.Directory)
	for _, root := range [...]Hash{h.State, h.Account, h.Entries, h.Tree} {
		out = AppendHash(out, root)
	}
	out = AppendOptionalHash(out, h.Access)
	out = AppendHash(out, h.Receipts)
	out = AppendHash(out, h.Delegates)
	out = AppendHash(out, h.NextDelegates)
	out = AppendUint(out, uint64(h.MergeMode))
	out = AppendOptionalHash(out, h.Resolver)
	out = appendIdentity(out, h.Producer)
	out = AppendBytes(out, h.Consensus)
	return appendExtensions(out, h.Extensions)
}

// DecodeHeader reads a header.
func DecodeHeader(data []byte) (*Header, error) {
	r := NewReader(data)
	r.recordHeader(KindHeader, 21)
	h := &Header{
		Lineage:       r.OptionalHash(),
		Branch:        r.OptionalHash(),
		Height:        r.Uint(),
		Slot:          r.Uint(),
		TimeMillis:    r.Uint(),
		Parent:        r.OptionalHash(),
		Absorbed:      r.OptionalHash(),
		Directory:     r.OptionalHash(),
		State:         r.Hash(),
		Account:       r.Hash(),
		Entries:       r.Hash(),
		Tree:          r.Hash(),
		Access:        r.OptionalHash(),
		Receipts:      r.Hash(),
		Delegates:     r.Hash(),
		NextDelegates: r.Hash(),
		MergeMode:     Mode(r.UintMax(modeCount - 1)),
		Resolver:      r.OptionalHash(),
		Producer:      r.identity(),
		Consensus:     r.Bytes(MaxConsensusBytes),
		Extensions:    r.extensions(),
	}
	if r.err == nil && h.Parent.IsZero() != (h.Height == 0) {
		r.Fail("height %d with parent %q", h.Height, h.Parent.Short())
	}
	if r.err == nil && h.Lineage.IsZero() && !(h.Branch.IsZero() && h.Parent.IsZero()) {
		r.Fail("no lineage, but branch %q and parent %q", h.Branch.Short(), h.Parent.Short())
	}
	if err := r.finish(KindHeader); err != nil {
		return nil, err
	}
	return h, nil
}
