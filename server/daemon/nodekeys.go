package daemon

import (
	"context"
	"errors"
	"slices"

	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/consensus/hashchain"
	"aergo/internal/lists"
	"aergo/net/replica"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// loadKeys finds the keys with which the node signs. It takes a new key of its delegate only if the Directory
// still names this daemon: after aergo network replace, that key belongs to another machine.
func (m *membership) loadKeys(ctx context.Context, d *directory.Directory, voters []key.Public) error {
	own, err := admin.NodeKeys(ctx, m.repo.Inside(), d, voters, func(who *directory.Identity) bool {
		at := peersOf(who)
		return len(at) == 0 || slices.Contains(at, m.d.peers.ID())
	})
	if err != nil {
		return err
	}

	signers := lists.Map(own, func(k key.Private) consensus.Signer { return k })
	m.mu.Lock()
	defer m.mu.Unlock()
	m.signers = signers
	return nil
}

// currentSigners implements replica.Options.Signers.
func (m *membership) currentSigners() []consensus.Signer {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.signers
}

// findSigner returns the private key of k and the repository's lineage, or nil if the node could not sign
// with k. A key that the Directory does not know yet counts if the keyring has it.
func (m *membership) findSigner(ctx context.Context, k key.Public) (consensus.Signer, object.Hash) {
	d, err := m.repo.Inside().CurrentDirectory(ctx)
	if err != nil {
		return nil, object.Hash{}
	}

	own := m.currentSigners()
	if i := slices.IndexFunc(own, func(s consensus.Signer) bool { return s.Public() == k }); i >= 0 {
		return own[i], d.Lineage
	}
	if len(own) > 0 && d.KeyState(k) == directory.Unknown {
		if _, private, err := admin.FindKey(ctx, m.repo.Inside(), k); err == nil {
			return private, d.Lineage
		}
	}
	return nil, d.Lineage
}

// hasKey implements replica.Options.HasKey.
func (m *membership) hasKey(ctx context.Context, k key.Public, anchor object.Hash) bool {
	signer, lineage := m.findSigner(ctx, k)
	return signer != nil && (anchor.IsZero() || hashchain.IsFirst(signer, lineage, anchor))
}

// anchorOf implements replica.Options.AnchorOf.
func (m *membership) anchorOf(ctx context.Context, k key.Public) object.Hash {
	signer, lineage := m.findSigner(ctx, k)
	if signer == nil {
		return object.Hash{}
	}
	return hashchain.AnchorOf(signer, lineage, 0)
}

// askKey asks the nodes of an identity, which may include this one, whether they have a key. It returns the
// best answer.
func (m *membership) askKey(ctx context.Context, who *directory.Identity, k key.Public, anchor object.Hash) (best replica.KeyAnswer) {
	for _, id := range peersOf(who) {
		answer := replica.LacksKey
		if id != m.d.peers.ID() {
			answer = m.node.AskKey(ctx, id, k, anchor)
		} else if m.hasKey(ctx, k, anchor) {
			answer = replica.HasKey
		}
		best = max(best, answer)
	}
	return best
}

// renewHashChain registers the anchor of a new hash chain for a delegate whose current chain is nearly used
// up.
func (m *membership) renewHashChain(ctx context.Context, anchor object.Hash) error {
	_, err := m.node.Govern(ctx, m.repo, repo.DirectoryChange{
		As: admin.Sealer(m.repo.Inside()), Message: "Another hash chain",
		Changes: []directory.Change{{Candidate: &directory.Candidate{Anchor: anchor}}},
	})
	return err
}

// matchHashChain registers a hash chain of the delegate's new key, if an administrator has rotated the key
// without one. That ends the candidacy's suspension, and prepares it for a change to dpos.
func (m *membership) matchHashChain(ctx context.Context) error {
	d, err := m.repo.Inside().CurrentDirectory(ctx)
	own := m.currentSigners()
	if err != nil || len(own) == 0 || m.matched == own[0].Public() {
		return err
	}
	who := d.Holder(own[0].Public(), m.repo.Inside().Now())
	if who == nil {
		return nil
	}

	c := d.Candidate(who.Name)
	if c != nil && (c.IsSuspended() || !c.Resigned && len(own) > 1 && hashchain.FindOwner(own, d.Lineage, c.Anchor) != 0) {
		if err := m.renewHashChain(ctx, hashchain.AnchorOf(own[0], d.Lineage, 0)); err != nil && !errors.Is(err, repo.ErrNothing) {
			return err
		}
	}
	m.matched = own[0].Public()
	return nil
}
