package daemon

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/consensus/directory"
	"aergo/internal/wake"
	"aergo/net/gossip"
	"aergo/net/peer"
	"aergo/ops/governance"
	"aergo/repo/key"
)

// peerLocation is the address at which a server of the network has the repository.
type peerLocation struct {
	address    peer.Address
	endpoints  []string // where the server is dialed; see peer.Address.Place
	identity   string
	key        key.Public // the identity's key
	repository string
}

// loadMembers reads the members of the network and the node's own keys from the Directory. The members are
// the valid servers that the governor allows to receive blocks, and all whose votes are still needed.
func (m *membership) loadMembers(ctx context.Context) error {
	d, err := m.repo.Inside().CurrentDirectory(ctx)
	if err != nil {
		return err
	}
	var voting []key.Public
	if m.node != nil {
		voting = m.node.Voters()
	}
	if err := m.loadKeys(ctx, d, voting); err != nil {
		return err
	}
	voters := d.NamesOf(voting)

	members, owners := map[peer.ID]peerLocation{}, map[key.Public]peer.ID{}
	for _, s := range d.Identities() {
		isMember := slices.Contains(voters, s.Name) && d.Holder(s.Key, m.repo.Inside().Now()) == nil
		if s.Kind == directory.Server && d.Holder(s.Key, m.repo.Inside().Now()) != nil {
			if isMember, err = governance.MayReceiveBlocks(ctx, m.repo.Inside(), d, s.Key); err != nil {
				return err
			}
		}
		if !isMember {
			continue
		}
		for _, typed := range s.Addresses {
			at, err := peer.ParseAddress(typed)
			if err != nil || at.Peer == "" {
				continue // not a peer address; it is meant for other readers
			}
			name := cmp.Or(at.Repository, m.name)
			places := members[at.Peer].endpoints
			if places == nil {
				places = m.d.topology.placesOf(at.Peer)
			}
			if at.HostPort != "" {
				places = append(places, at.Place())
			}
			members[at.Peer] = peerLocation{address: at, endpoints: places, identity: s.Name, key: s.Key, repository: name}
			for _, k := range d.Keys(s.Name) {
				owners[k.Key] = at.Peer
			}
		}
	}
	m.mu.Lock()
	m.members, m.peerByKey = members, owners
	m.mu.Unlock()
	if m.net != nil {
		m.net.SetMembers(m.gossipMembers())
	}
	wake.Ring(m.changed)
	return nil
}

func (m *membership) gossipMembers() []gossip.Member {
	m.mu.Lock()
	defer m.mu.Unlock()
	var all []gossip.Member
	for id, at := range m.members {
		all = append(all, gossip.Member{ID: id, Addresses: at.endpoints})
	}
	return all
}

// locate returns where a peer has the repository, and reports whether it is a node of the network. m may be
// nil.
func (m *membership) locate(id peer.ID) (peerLocation, bool) {
	if m == nil {
		return peerLocation{}, false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	at, known := m.members[id]
	return at, known
}

// isMember reports whether a peer is a node of the network.
func (m *membership) isMember(id peer.ID) bool {
	_, known := m.locate(id)
	return known
}

func (m *membership) peerIDOf(k key.Public) (peer.ID, bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	id, known := m.peerByKey[k]
	return id, known
}

func (m *membership) otherPeers() []peer.ID {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.DeleteFunc(slices.Collect(maps.Keys(m.members)), func(id peer.ID) bool { return id == m.d.peers.ID() })
}

// peersOf returns the daemons that an identity's addresses name.
func peersOf(who *directory.Identity) (ids []peer.ID) {
	for _, typed := range who.Addresses {
		if at, err := peer.ParseAddress(typed); err == nil && at.Peer != "" && !slices.Contains(ids, at.Peer) {
			ids = append(ids, at.Peer)
		}
	}
	return ids
}

// findUnlisted checks that the Directory names this daemon for the node's identity. If it names another, it
// returns the identity's name, and the address that it would need.
func (m *membership) findUnlisted() (name, address string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, isListed := m.members[m.d.peers.ID()]; isListed || len(m.signers) == 0 {
		return "", ""
	}
	listed, exists := m.members[m.peerByKey[m.signers[0].Public()]]
	if !exists || listed.key != m.signers[0].Public() { // a machine that was replaced must not claim the address
		return "", ""
	}
	listed.address.Peer = m.d.peers.ID()
	return listed.identity, listed.address.String()
}
