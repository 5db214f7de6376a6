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

// proofStore collects the certificates that prove the last final Tree of Life to a client that trusts only
// the founding delegates.
type proofStore struct {
	changes     []lightclient.CertifiedHeader // changes of delegates, oldest first
	last        *blockState                   // newest certified block with content
	proof       lightclient.CertifiedHeader   // certificate of last
	content     []byte                        // content of last
	savedHeight uint64                        // height of the last saved finality
	unsaved     bool
	nextSave    time.Time // earliest time for the next save
	isRepairing bool      // fetchChanges is running
	restored    *snapshot // snapshot of an earlier run; nil once there is a newer snapshot
}

// load initializes the store from s, the snapshot of an earlier run, and f, the finality proof saved in the
// repository. Either may be nil.
func (p *proofStore) load(s *snapshot, f *lightclient.Finality) {
	if f != nil {
		p.changes = f.Changed()
		p.savedHeight = f.Height()
	}
	if s == nil || s.finality == nil {
		return
	}
	p.restored = s
	if s.finality.Height() > p.savedHeight { // the node joined from this snapshot
		p.changes = s.finality.Changed()
	}
}

// restart resets the store to the snapshot from which the node continues. The snapshot's block IDs must have
// been saved.
func (p *proofStore) restart(s *snapshot) {
	*p = proofStore{changes: s.finality.Changed(), savedHeight: s.history.Size(), restored: s}
}

// add adds the certificate of a final block.
func (p *proofStore) add(m *blockState, c lightclient.CertifiedHeader, contents *contentCache) {
	h, err := consensus.DecodeHeader(c.Raw)
	if err != nil {
		return
	}
	if h.Delegates != h.NextDelegates {
		p.addChange(c)
	}
	if m.idle || m.parentSnapshot == nil || p.last != nil && p.last.height >= m.height {
		return
	}
	// After a restart the last certificate may arrive again. Save it again, since the files in which it was
	// saved, beside the repository, may have been lost.
	p.last = m
	p.proof = c
	p.content = contents.known[h.Content]
	p.unsaved = m.height >= p.savedHeight
	p.restored = nil
}

// addChange adds the certificate of a change of delegates. Such certificates may come in any order.
func (p *proofStore) addChange(c lightclient.CertifiedHeader) {
	i, known := slices.BinarySearchFunc(p.changes, c.Certificate.Height, func(c lightclient.CertifiedHeader, height uint64) int {
		return cmp.Compare(c.Certificate.Height, height)
	})
	if !known {
		p.changes = slices.Insert(p.changes, i, c)
		p.unsaved = p.unsaved || p.last != nil && p.last.height > p.savedHeight // the proof of last may have lacked this change
	}
}

// covers reports whether the store has the certificate of the change of delegates at a height.
func (p *proofStore) covers(height uint64) bool {
	return height <= p.savedHeight || len(p.changes) > 0 && p.changes[len(p.changes)-1].Certificate.Height >= height
}

// finality returns the proof of the last certified tree, and nil if there is none yet.
func (p *proofStore) finality() *lightclient.Finality {
	if p.last == nil {
		return nil
	}
	c, err := directorytree.DecodeContent(p.content)
	if err != nil {
		return nil
	}
	f := &lightclient.Finality{Last: p.proof, Content: c, History: p.last.parentSnapshot.history, Tree: p.last.tree}
	for _, change := range p.changes {
		if change.Certificate.Height < p.last.height {
			f.Changes = append(f.Changes, change)
		}
	}
	return f
}

// takeUnsaved returns the newest snapshot and the IDs of the final blocks since the last save, or nil if
// there is nothing to save.
func (p *proofStore) takeUnsaved(past []*blockState) (*snapshot, []object.Hash) {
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

// snapshot returns the snapshot for joining nodes. Until a block has been certified as final, the snapshot
// holds only the argument first, which is the network's initial Tree of Life.
func (p *proofStore) snapshot(first *journalBase) *snapshot {
	f := p.finality()
	switch {
	case f == nil && p.restored != nil:
		return p.restored
	case f == nil:
		return &snapshot{journalBase: *first}
	}
	s := *p.last.parentSnapshot
	s.finality = f
	return &s
}
