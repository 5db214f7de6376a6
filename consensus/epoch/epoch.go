// Package epoch hands the delegates' chain over from one consensus engine to the next, and creates the
// protocol for a network's settings.
//
// An epoch is a stretch of the chain with one set of parameters. It ends with the block that enacts an
// amendment of them, or with the newest backup after a disaster. Once that block is final, every node
// computes the same OpeningBlock on top of it, and the delegates that finalized it certify the opening. To a
// light client an opening is an ordinary change of delegates; to the next engine it is the genesis. Engines
// therefore need not know of each other, and any engine can follow any other. PROTOCOL.md specifies the
// rules.
//
// The package does not decide when an epoch ends, and sends no messages; net/replica does both.
package epoch

import (
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/repo/key"
	"aergo/repo/object"
)

// maxBarredKeys bounds each of the lists Convicted and Denied, so that both fit in the body of an opening
// block.
const maxBarredKeys = 900

// OpeningBlock is the first block of an epoch. It has no producer and no signature, and changes no branch or
// tag.
type OpeningBlock struct {
	*consensus.Block
	Terms
}

// Terms are the settings and the restrictions on delegates with which an epoch begins.
type Terms struct {
	Directory object.Hash  // Directory block with the epoch's parameters
	Convicted []key.Public // convicted in earlier epochs; never elected again
	Denied    []key.Public // denied by the governing contract; not among the first delegates
	// Seated lists the epoch's first delegates if package term has elected them. The list then overrides the
	// votes in the Directory, and the fields Convicted and Denied.
	Seated []key.Public
}

// NewOpening returns the first block of the next epoch. last is the header of the last block of the current
// epoch, and id is that block's ID. content is the hash of the new block's content, and d is the Directory
// that t names.
func NewOpening(last *consensus.Header, id, content object.Hash, d *directory.Directory, t Terms) (*OpeningBlock, error) {
	t.Convicted, t.Denied = sortedKeySet(t.Convicted), sortedKeySet(t.Denied)
	body := t.encode()
	h := consensus.Header{
		Lineage: last.Lineage, Branch: last.Branch, Height: last.Height + 1, TimeMillis: last.TimeMillis, Parent: id,
		Content: content, Operations: consensus.HashBody(body), Delegates: last.Delegates,
	}

	// The block's ID depends on the first delegates, but not the other way round, so they can be computed
	// without the ID.
	p, err := (&OpeningBlock{&consensus.Block{Header: h}, t}).Protocol(d)
	if err != nil {
		return nil, err
	}
	h.NextDelegates = p.Genesis().Delegates

	b, err := consensus.NewBlock(h.Encode(), key.Signature{}, body)
	if err != nil {
		return nil, err
	}
	return &OpeningBlock{b, t}, nil
}

func sortedKeySet(keys []key.Public) []key.Public {
	keys = slices.Compact(slices.SortedFunc(slices.Values(keys), consensus.CompareKeys))
	return keys[:min(len(keys), maxBarredKeys)]
}

// Protocol returns the consensus protocol of the epoch that o opens. d must be the Directory at the block
// o.Directory.
func (o *OpeningBlock) Protocol(d *directory.Directory) (consensus.Protocol, error) {
	n := d.Network()
	if n == nil || d.ID != o.Directory {
		return nil, fmt.Errorf("opening at height %d: %w: it names another Directory block", o.Height, consensus.ErrInvalid)
	}
	g := consensus.Genesis{Lineage: o.Lineage, Branch: o.Branch, ID: o.ID, Height: o.Height, TimeMillis: o.TimeMillis}
	electorate := ExcludeCandidates(ExcludeCandidates(d.Electorate(), o.Denied), o.Convicted)
	return NewProtocol(*n, g, electorate.Only(o.Seated), d.Owner.Key)
}

// ExcludeCandidates returns e with the barred candidates marked as resigned. If no candidate could then be
// elected, it returns e unchanged.
func ExcludeCandidates(e consensus.Electorate, barred []key.Public) consensus.Electorate {
	if len(barred) == 0 {
		return e
	}

	rest := consensus.Electorate{Candidates: slices.Clone(e.Candidates), Accounts: e.Accounts}
	for i, c := range rest.Candidates {
		rest.Candidates[i].Resigned = c.Resigned || slices.Contains(barred, c.Key)
	}
	if len(rest.Elect(1)) == 0 {
		return e
	}
	return rest
}

func (t *Terms) encode() []byte {
	lists := [][]key.Public{t.Convicted, t.Denied}
	if len(t.Seated) > 0 {
		lists = append(lists, t.Seated)
	}

	b := object.AppendUint(object.AppendArray(nil, 2+len(lists)), consensus.Version)
	b = object.AppendHash(b, t.Directory)
	for _, keys := range lists {
		b = consensus.AppendKeys(b, keys)
	}
	return b
}

// DecodeOpening decodes the output of OpeningBlock.Encode. The error wraps object.ErrMalformed.
func DecodeOpening(data []byte) (*OpeningBlock, error) {
	b, err := consensus.DecodeBlock(data)
	if err != nil {
		return nil, err
	}

	r := object.NewReader(b.Body)
	items := r.Array(5)
	consensus.ReadVersion(r)
	t := Terms{Directory: r.Hash(), Convicted: consensus.ReadKeys(r, maxBarredKeys), Denied: consensus.ReadKeys(r, maxBarredKeys)}
	if items == 5 {
		t.Seated = consensus.ReadKeys(r, consensus.MaxDelegates)
	}
	if items < 4 || items == 5 && len(t.Seated) == 0 || !b.Producer.IsZero() || b.Height == 0 {
		r.Fail("block %s does not start an epoch", b.ID.Short())
	}
	if err := r.End(); err != nil {
		return nil, err
	}
	return &OpeningBlock{b, t}, nil
}
