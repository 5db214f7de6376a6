package admin

import (
	"context"
	"encoding/hex"
	"fmt"
	"strings"

	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/consensus/hashchain"
	"aergo/internal/problem"
	"aergo/repo/key"
	"aergo/repo/object"
)

// ErrBadTicket is returned if a delegate's ticket, the text that aergo network ticket prints, cannot be
// parsed.
var ErrBadTicket = problem.New("repo.bad-ticket", "invalid delegate ticket")

// Ticket holds the details that a future delegate gives to the founder of a network. Nothing in it is secret.
type Ticket struct {
	Name    string
	Key     key.Public
	Anchor  object.Hash // anchor of the key's first hash chain
	Address string      // address of the delegate's daemon: aergo://PEER@HOST:PORT/REPOSITORY
	More    []string    // the daemon's other addresses
}

// Addresses returns all addresses of the delegate's daemon.
func (t Ticket) Addresses() []string { return append([]string{t.Address}, t.More...) }

// String returns the ticket as a single word, which ParseTicket accepts.
func (t Ticket) String() string {
	return strings.Join(append([]string{t.Name, hex.EncodeToString(t.Key[:]), hex.EncodeToString(t.Anchor[:])}, t.Addresses()...), ",")
}

// ParseTicket reads the text form of a ticket.
func ParseTicket(s string) (Ticket, error) {
	parts := strings.Split(strings.TrimSpace(s), ",")
	if len(parts) < 4 {
		return Ticket{}, fmt.Errorf("%w: expected NAME,KEY,ANCHOR,ADDRESS", ErrBadTicket)
	}
	t := Ticket{Name: parts[0], Address: parts[3]}
	t.More = append(t.More, parts[4:]...)
	var err error
	if t.Key, err = key.ParsePublic(parts[1]); err != nil {
		return Ticket{}, fmt.Errorf("%w: %w", ErrBadTicket, err)
	}
	anchor, err := hex.DecodeString(parts[2])
	if err != nil || len(anchor) != object.HashSize {
		return Ticket{}, fmt.Errorf("%w: its third part, the anchor, is not a complete hash", ErrBadTicket)
	}
	t.Anchor = object.Hash(anchor)
	return t, nil
}

// TicketOf returns the [Ticket] of a key: the details that a future delegate gives to a network's founder. It
// is valid for any network that is founded from this repository or its clones.
func (v Service) TicketOf(ctx context.Context, name string, signer consensus.Signer, address string) (Ticket, error) {
	d, err := v.repo.CurrentDirectory(ctx)
	if err != nil {
		return Ticket{}, err
	}
	return NewTicket(d.Lineage, name, signer, address), nil
}

// NewTicket returns the [Ticket] with which the holder of signer's key can be added to a network as a
// delegate. The ticket is valid for the networks of the given lineage, which is the identifier that a
// repository shares with its clones. If lineage is zero, the ticket is valid for any network.
func NewTicket(lineage object.Hash, name string, signer consensus.Signer, address string) Ticket {
	return Ticket{Name: name, Key: signer.Public(), Anchor: hashchain.AnchorOf(signer, lineage, 0), Address: address}
}

// FoundRequest has the settings and the first delegates of a new network.
type FoundRequest struct {
	directory.Network          // settings; Founded is ignored
	Tokens            uint64   // tokens that every delegate gets, and stakes for itself
	Addresses         []string // addresses of the owner's daemon
	Delegates         []Ticket // first delegates besides the owner
	Message           string
}

// OwnerOf returns the identity of a repository's owner, for FoundRequest.Change.
func OwnerOf(d *directory.Directory) directory.Identity {
	owner := directory.Identity{Name: d.Owner.Name, Key: d.Owner.Key}
	if known := d.Identity(owner.Name); known != nil {
		owner.Roles = known.Roles
	}
	return owner
}

// Change returns the change of the Directory that founds the network. owner is the present identity of the
// repository's owner.
func (req FoundRequest) Change(owner directory.Identity) DirectoryChange {
	owner.Kind, owner.Addresses = directory.Server, req.Addresses
	changes := []directory.Change{{Add: &owner}, {Found: &directory.NetworkSpec{Network: req.Network, Tokens: req.Tokens}}}
	for _, t := range req.Delegates {
		changes = append(changes,
			directory.Change{Add: &directory.Identity{Name: t.Name, Kind: directory.Server, Key: directory.Key(t.Key), Addresses: t.Addresses()}},
			// Without read access a delegate could neither copy the repository nor change its own vote.
			directory.Change{Grant: &directory.Grant{Subject: t.Name, Pattern: "*", May: directory.Read}},
			directory.Change{Allot: &directory.Allotment{Name: t.Name, Amount: req.Tokens}},
			directory.Change{Candidate: &directory.Candidate{Name: t.Name, Anchor: t.Anchor}},
			directory.Change{Vote: &directory.Vote{Name: t.Name, Stake: req.Tokens, For: t.Name}},
		)
	}
	return DirectoryChange{Changes: changes, Message: req.Message}
}
