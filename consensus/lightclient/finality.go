package lightclient

import (
	"context"
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/internal/hint"
	"aergo/repo/key"
	"aergo/repo/object"
)

const version = 1

// Bounds of a Finality.
const (
	MaxFinalityBytes = 63 << 20 // bounds the encoding, which must fit into a message
	MaxChanges       = 1 << 16  // bounds the changes of delegates
)

// Finality proves that a block of the delegates' chain is final, and which branches and tags the repository
// had after that block.
type Finality struct {
	// Genesis is the encoded first header of the repository's Directory. A verifier that only trusts
	// the lineage finds the founder in it. May be empty.
	Genesis []byte
	Changes []CertifiedHeader      // all blocks before Last that changed the delegates, oldest first
	Last    CertifiedHeader        // newest certified block with content
	Content *directorytree.Content // content of Last
	History directorytree.History  // history before Last
	Tree    *directorytree.Tree    // tree after Last; nil if it is left out
}

// CertifiedHeader is a header of the delegates' chain with its certificate.
type CertifiedHeader struct {
	Raw         []byte // encoded consensus.Header
	Certificate *consensus.Certificate
	Keys        []key.Public // keys of the set that the certificate names, ascending
}

// Final holds the facts that a Finality proves.
type Final struct {
	Lineage    object.Hash
	Chain      object.Hash // branch id of the delegates' chain
	ID         object.Hash // id of the block
	Height     uint64
	TimeMillis uint64
	Delegates  []key.Public        // delegates that made the block final, ascending
	Signers    int                 // number of delegates that have signed the certificate
	Tree       *directorytree.Tree // nil if the Finality has none
	Log        LogHead             // log of all blocks up to and including the final block
}

// Verify verifies f and returns the facts that it proves. It skips changes of delegates up to
// t.Height. The error wraps ErrUnproven.
func (f *Finality) Verify(t Trust) (Final, error) {
	out, err := f.verify(t)
	if err != nil {
		return Final{}, fmt.Errorf("finality: %w: %w", ErrUnproven, err)
	}
	return out, nil
}

func (f *Finality) verify(t Trust) (Final, error) {
	h, err := consensus.DecodeHeader(f.Last.Raw)
	if err != nil {
		return Final{}, err
	}
	keys := newBatchVerifier()
	light, err := f.applyChanges(t, h, keys)
	if err != nil {
		return Final{}, err
	}
	if _, err = light.Accept(f.Last.Raw, f.Last.Certificate, f.Last.Keys, keys); err != nil {
		return Final{}, err
	}
	if err := keys.check(); err != nil {
		return Final{}, err
	}
	if err := f.checkContent(h); err != nil {
		return Final{}, err
	}
	return Final{
		Lineage: h.Lineage, Chain: h.Branch, ID: f.Last.Certificate.ID, Height: h.Height, TimeMillis: h.TimeMillis,
		Delegates: f.Last.Keys, Signers: len(f.Last.Certificate.Signed), Tree: f.Tree, Log: f.Log(),
	}, nil
}

// Handover verifies only the changes of delegates in f, starting from t, and returns a [Trust] in the
// delegates after these changes. The error wraps ErrUnproven.
func (f *Finality) Handover(t Trust) (Trust, error) {
	var light consensus.LightClient
	keys := newBatchVerifier()
	h, err := consensus.DecodeHeader(f.Last.Raw)
	if err == nil {
		light, err = f.applyChanges(t, h, keys)
	}
	if err == nil {
		err = keys.check()
	}
	if err != nil {
		return Trust{}, fmt.Errorf("changes of delegates: %w: %w", ErrUnproven, err)
	}
	return Trust{Lineage: light.Lineage, Delegates: light.Delegates, Chain: light.Branch, Height: light.Height}, nil
}

// batchVerifier is a consensus.Verifier that collects signatures, because verifying them together is cheaper.
// No signature is verified until check is called.
type batchVerifier struct{ all *key.Verifier }

func newBatchVerifier() batchVerifier {
	return batchVerifier{key.NewVerifier(key.NewCache(2 * consensus.MaxDelegates))}
}

func (b batchVerifier) Verify(pub key.Public, d key.Domain, lineage, id object.Hash, sig key.Signature) error {
	b.all.Add(pub, d, lineage, id, sig)
	return nil
}

func (b batchVerifier) check() error { return b.all.VerifyAll(context.Background(), 1) }

// applyChanges returns a light client that has accepted the changes of delegates in f. h is the decoded
// header of f.Last.
func (f *Finality) applyChanges(t Trust, h *consensus.Header, keys consensus.Verifier) (light consensus.LightClient, err error) {
	switch {
	case !t.Lineage.IsZero() && t.Lineage != h.Lineage:
		return light, hint.With(fmt.Errorf("block %s belongs to lineage %s, not %s",
			object.Sum(f.Last.Raw).Short(), h.Lineage.Short(), t.Lineage.Short()),
			"check the --lineage (the repository's ID) that you gave with the repository's owner; "+
				"if it is right, the proof is about another repository: ask for a new one")
	case !t.Chain.IsZero() && t.Chain != h.Branch:
		return light, fmt.Errorf("block %s belongs to chain %s, not %s", object.Sum(f.Last.Raw).Short(), h.Branch.Short(), t.Chain.Short())
	}
	if t.Delegates, err = f.firstDelegates(t, h.Lineage); err != nil {
		return light, err
	}
	light = consensus.LightClient{Lineage: h.Lineage, Branch: h.Branch, Delegates: t.Delegates, Height: t.Height}
	for _, c := range f.Changes {
		if c.Certificate.Height <= t.Height {
			continue
		}
		before := light.Delegates
		if light, err = light.Accept(c.Raw, c.Certificate, c.Keys, keys); err != nil {
			return light, err
		}
		if light.Delegates == before {
			return light, fmt.Errorf("block %s does not change the delegates", c.Certificate.ID.Short())
		}
	}
	return light, nil
}

// firstDelegates returns the hash of the delegates that must have signed the first certificate.
func (f *Finality) firstDelegates(t Trust, lineage object.Hash) (object.Hash, error) {
	switch {
	case !t.Delegates.IsZero():
		return t.Delegates, nil
	case !t.Owner.IsZero():
		return hashOf([]key.Public{t.Owner}), nil
	case t.Lineage.IsZero():
		return object.Hash{}, hint.With(fmt.Errorf("no trusted signer was given"),
			"say whom you trust: give aergo verify-proof the option --lineage HASH, --key KEY or --delegates HASH")
	case object.Sum(f.Genesis) != t.Lineage:
		return object.Hash{}, fmt.Errorf("%w: lineage %s", ErrFounders, lineage.Short())
	}
	g, err := object.DecodeHeader(f.Genesis)
	if err != nil {
		return object.Hash{}, err
	}
	if t.Height == 0 && f.Claim().Delegates != g.Delegates {
		return object.Hash{}, fmt.Errorf("%w: the proof starts with the delegates %s, not with the founder of %s alone",
			ErrFounders, f.Claim().Delegates, lineage.Short())
	}
	return g.Delegates, nil
}

// checkContent checks f.Content, f.History and f.Tree against the header h. The header's height must be one
// more than the number of blocks in f.History, so that the header also proves the size of the log of final
// blocks.
func (f *Finality) checkContent(h *consensus.Header) error {
	switch {
	case object.Sum(f.Content.Encode()) != h.Content:
		return fmt.Errorf("the content does not match block %d", h.Height)
	case f.History.Root() != f.Content.History || f.History.Size()+1 != h.Height:
		return fmt.Errorf("the history does not match block %d", h.Height)
	case f.Tree != nil && f.Tree.Hash() != f.Content.Tree:
		return fmt.Errorf("the tree does not match block %d", h.Height)
	}
	return nil
}

// ID returns the id of the final block.
func (f *Finality) ID() object.Hash { return object.Sum(f.Last.Raw) }

// Height returns the height of the final block.
func (f *Finality) Height() uint64 { return f.History.Size() + 1 }

// Log returns the number of all blocks up to and including the final block, and the root of the Merkle tree
// over their IDs.
func (f *Finality) Log() LogHead {
	all := f.History.Append(f.ID())
	return LogHead{Size: all.Size(), Root: all.Root()}
}

// HasHistory reports whether ids, which must reach f's height, begin with the blocks before f's.
func (f *Finality) HasHistory(ids []object.Hash) bool {
	var h directorytree.History
	for _, id := range ids[:f.History.Size()] {
		h = h.Append(id)
	}
	return h.Root() == f.History.Root()
}

// Claim returns the lineage and delegates that a verifier would have to trust to accept f. The result comes
// from f itself, so it proves nothing.
func (f *Finality) Claim() Trust {
	first := f.Last
	if len(f.Changes) > 0 {
		first = f.Changes[0]
	}
	t := Trust{Delegates: first.Certificate.Delegates, Chain: first.Certificate.Branch}
	if h, err := consensus.DecodeHeader(f.Last.Raw); err == nil {
		t.Lineage = h.Lineage
	}
	return t
}

// Changed returns all changes of delegates up to and including the last block. The Changes of the next
// Finality begin with them. The result shares its elements with f.
func (f *Finality) Changed() []CertifiedHeader {
	all := slices.Clone(f.Changes)
	if h, err := consensus.DecodeHeader(f.Last.Raw); err == nil && h.Delegates != h.NextDelegates {
		all = append(all, f.Last)
	}
	return all
}

// Follow returns the [Trust] with which to verify later proofs. It names the delegates that certified f's
// last block. f must have been verified, and must include all changes of delegates; see After.
func (f *Finality) Follow() Trust {
	t := f.Claim()
	t.Delegates, t.Chain = f.Last.Certificate.Delegates, f.Last.Certificate.Branch // the first change may not have been verified
	if n := len(f.Changes); n > 0 {
		t.Height = f.Changes[n-1].Certificate.Height
	}
	return t
}

// Since returns f without the changes of delegates up to a height, for a verifier that knows them.
// It shares everything else with f.
func (f *Finality) Since(height uint64) *Finality {
	out := *f
	for len(out.Changes) > 0 && out.Changes[0].Certificate.Height <= height {
		out.Changes = out.Changes[1:]
	}
	return &out
}

// After returns a copy of f that also lists the older changes of delegates, which it takes from the proof
// earlier. Both proofs must have been verified, and f must have been verified with the [Trust] that results
// from earlier.
func (f *Finality) After(earlier *Finality) *Finality {
	out := *f
	first := f.Last.Certificate.Height
	if len(f.Changes) > 0 {
		first = f.Changes[0].Certificate.Height
	}
	older := slices.DeleteFunc(slices.Clone(earlier.Changes), func(c CertifiedHeader) bool { return c.Certificate.Height >= first })
	out.Changes = slices.Concat(older, f.Changes)
	if len(out.Genesis) == 0 {
		out.Genesis = earlier.Genesis
	}
	return &out
}

// WithoutTree returns a copy of f whose field Tree is nil.
func (f *Finality) WithoutTree() *Finality {
	out := *f
	out.Tree = nil
	return &out
}
