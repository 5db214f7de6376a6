package replica

import (
	"cmp"
	"slices"
	"time"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/consensus/lightclient"
	"aergo/repo/object"
)

// proofs collects the certificates that prove the last final tree.
type proofs struct {
	changes     []lightclient.Certified // changes of delegates, oldest first
	last        *position               // after the newest certified block with content
	proof       lightclient.Certified   // certificate of last
	content     []byte                  // content of last
	savedHeight uint64                  // height of the last saved finality
	unsaved     bool
	nextSave    time.Time // earliest time at which the next one is saved
	earlier     *snapshot // snapshot of an earlier run; nil when there is a newer one
}

// load restores the snapshot of an earlier run and the finality in the repository. Both may be nil.
func (p *proofs) load(s *snapshot, f *lightclient.Finality) {
	if f != nil {
		p.changes, p.savedHeight = f.Changed(), f.Height()
	}
	if s == nil || s.finality == nil {
		return
	}
	if p.earlier = s; s.finality.Height() > p.savedHeight { // the node has joined by it
		p.changes = s.finality.Changed()
	}
}

// restart forgets all but a snapshot from which the node goes on, and whose blocks are saved.
func (p *proofs) restart(s *snapshot) {
	*p = proofs{changes: s.finality.Changed(), savedHeight: s.history.Size(), earlier: s}
}

// add adds the certificate of a final block.
func (p *proofs) add(m *position, c lightclient.Certified, contents *contents) {
	h, err := consensus.DecodeHeader(c.Raw)
	if err != nil {
		return
	}
	if h.Delegates != h.NextDelegates { // certificates may be completed out of order
		i, known := slices.BinarySearchFunc(p.changes, m.height, func(c lightclient.Certified, height uint64) int {
			return cmp.Compare(c.Certificate.Height, height)
		})
		if !known {
			p.changes = slices.Insert(p.changes, i, c)
			p.unsaved = p.unsaved || p.last != nil && p.last.height > p.savedHeight // the proof of last may have lacked this change
		}
	}
	if m.idle || m.before == nil || p.last != nil && p.last.height >= m.height {
		return
	}
	// After a restart the last certificate may arrive again. It is saved again, since files beside the
	// repository may have been lost.
	p.last, p.proof, p.content, p.unsaved, p.earlier = m, c, contents.known[h.Content], m.height >= p.savedHeight, nil
}

// finality returns the proof of the last certified tree, and nil if there is none yet.
func (p *proofs) finality() *lightclient.Finality {
	if p.last == nil {
		return nil
	}
	c, err := directorytree.DecodeContent(p.content)
	if err != nil {
		return nil
	}
	f := &lightclient.Finality{Last: p.proof, Content: c, History: p.last.before.history, Tree: p.last.tree}
	for _, change := range p.changes {
		if change.Certificate.Height < p.last.height {
			f.Changes = append(f.Changes, change)
		}
	}
	return f
}

// takeUnsaved returns the snapshot and the ids of the final blocks since the last saved one, and
// nil if there is nothing to save.
func (p *proofs) takeUnsaved(past []*position) (*snapshot, []object.Hash) {
	if !p.unsaved {
		return nil, nil
	}
	p.unsaved = false
	var ids []object.Hash
	for _, m := range past {
		if m == p.last || m.height > p.savedHeight && m.height < p.last.height {
			ids = append(ids, m.id)
		}
	}
	return p.snapshot(nil), ids
}

// snapshot returns the snapshot for nodes that join. first is the base of a network without a
// certificate.
func (p *proofs) snapshot(first *base) *snapshot {
	f := p.finality()
	switch {
	case f == nil && p.earlier != nil:
		return p.earlier
	case f == nil:
		return &snapshot{base: *first}
	}
	s := *p.last.before
	s.finality = f
	return &s
}
