package links

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"aergo/consensus/directory"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Ticket holds everything that another ledger needs to link to this ledger, and to grant this ledger the
// access that a link in the opposite direction needs. The holder need not be able to read this ledger yet, so
// two administrators can accept each other's tickets in any order. A ticket is public and unsigned: accepting
// it means trusting the channel by which it arrived.
type Ticket struct {
	Address string      `json:"address"`
	Lineage object.Hash `json:"lineage"`
	Branch  string      `json:"branch"`
	Trust   link.Trust  `json:"trust"`
	Readers []Reader    `json:"readers"` // the identities that fetch proofs for this ledger
}

// Reader is a person or daemon that a [Ticket] lists as needing read access to the other ledger, to fetch
// proofs from it.
type Reader struct {
	Name string     `json:"name"`
	Key  key.Public `json:"key"`
}

const (
	ticketPrefix = "aergo-link:"
	maxReaders   = 2 // the ticket's issuer and the network node
)

// IsTicket reports whether text has the prefix of a ticket.
func IsTicket(text string) bool { return strings.HasPrefix(text, ticketPrefix) }

// String encodes the ticket as a text without spaces: a prefix, followed by the ticket's JSON in base64.
func (t *Ticket) String() string {
	data, _ := json.Marshal(t) // cannot fail for these types
	return ticketPrefix + base64.RawURLEncoding.EncodeToString(data)
}

// ParseTicket is the inverse of Ticket.String. It reports whether the text is a valid ticket.
func ParseTicket(text string) (*Ticket, bool) {
	t := &Ticket{}
	data, err := base64.RawURLEncoding.DecodeString(strings.TrimPrefix(text, ticketPrefix))
	if err != nil || json.Unmarshal(data, t) != nil || t.String() != text {
		return nil, false
	}
	_, err = link.ParseTrust(t.Trust.String())
	isBad := func(r Reader) bool { return r.Key.IsZero() || directory.CheckIdentity(r.Name) != nil }
	return t, err == nil && t.Address != "" && len(t.Readers) <= maxReaders && !slices.ContainsFunc(t.Readers, isBad)
}

// self returns the identity with which the client signs and connects.
func (c *Client) self(ctx context.Context) (Reader, error) {
	if c.Options.Keys == nil {
		return Reader{}, key.ErrNoKey
	}
	private, err := c.Options.Keys.Load(ctx, c.Options.Identity)
	if err != nil {
		return Reader{}, err
	}
	return Reader{c.Options.Identity, private.Public()}, nil
}

// FindNode returns the identity of the node whose daemon serves the repository, or nil if no network runs it.
func (c *Client) FindNode(ctx context.Context) (*directory.Identity, error) {
	d, err := c.API.Directory(ctx)
	if err != nil || d.Network == nil {
		return nil, err
	}
	network, err := c.API.Network(ctx)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(d.Identities, func(i directory.Identity) bool { return i.Name == network.Self })
	if at < 0 {
		return nil, hint.With(fmt.Errorf("%w: no node of the network runs in this folder", repo.ErrDelegated),
			"start its daemon; aergo network status shows the command")
	}
	if !slices.ContainsFunc(d.Candidates, func(c directory.Candidate) bool { return c.Name == network.Self }) {
		return nil, hint.With(fmt.Errorf("%w: the node of %s cannot relay, because it is no candidate", repo.ErrNotPermitted, network.Self),
			"run the command in a delegate's folder, or have this node stand for election: aergo directory candidate")
	}
	return &d.Identities[at], nil
}

// IssueTicket returns a ticket for the client's repository, which is stored in folder and which others reach
// at address.
func (c *Client) IssueTicket(ctx context.Context, folder, address string) (*Ticket, error) {
	self, err := c.self(ctx)
	if err != nil {
		return nil, err
	}
	node, err := c.FindNode(ctx)
	if err != nil {
		return nil, err
	}

	t := &Ticket{Address: address, Readers: []Reader{self}}
	if node == nil {
		return t, c.describeOwner(ctx, t, folder)
	}
	if node.Key != self.Key {
		t.Readers = append(t.Readers, Reader{node.Name, node.Key})
	}
	return t, c.describeNetwork(ctx, t)
}

// describeOwner fills in the lineage, the branch and the [link.Trust] of a ticket. It uses the values that
// Discover finds for a link to the repository in folder.
func (c *Client) describeOwner(ctx context.Context, t *Ticket, folder string) (err error) {
	l := &link.Link{Name: "this repository", Address: folder}
	if err := c.Discover(ctx, l, link.Trust{}); err != nil {
		return err
	}
	t.Lineage, t.Branch = l.Lineage, l.Branch
	t.Trust, err = link.ParseTrust(l.Trust)
	return err
}

// describeNetwork fills in a ticket with the founding delegates, and the branch that is checked out.
func (c *Client) describeNetwork(ctx context.Context, t *Ticket) error {
	d, directoryErr := c.API.Directory(ctx)
	network, networkErr := c.API.Network(ctx)
	status, statusErr := c.API.Status(ctx)
	branches, _, branchesErr := c.API.Branches(ctx)
	if err := cmp.Or(directoryErr, networkErr, statusErr, branchesErr); err != nil {
		return err
	}

	at := slices.IndexFunc(branches, func(b ref.Branch) bool { return b.Name == status.Branch })
	if at < 0 {
		return hint.With(fmt.Errorf("the branch to link: %w", ref.ErrNotFound), "run aergo checkout BRANCH, and try again")
	}
	t.Lineage, t.Branch = d.Lineage, string(status.Branch)
	t.Trust = link.Trust{Delegates: network.Trust, Branch: branches[at].ID}
	return nil
}

// RelayCall returns the call that sets whether daemons relay a link's messages automatically.
func RelayCall(name string, always bool) Call {
	return Call{Function: message.Relay, Args: []lang.Value{lang.OfText(name), lang.OfBool(always)}}
}

// AcceptTicket links the ledger of a ticket under the name and policy of l, and makes daemons relay for the
// link. It grants read access to the ticket's readers, and write access to this node so that it can relay. It
// returns the grants that it added. Steps that are already done are skipped, so an interrupted call can be
// repeated.
func (c *Client) AcceptTicket(ctx context.Context, l *link.Link, t *Ticket) ([]directory.Grant, error) {
	l.Kind, l.Address, l.Lineage, l.Branch, l.Trust = link.Aergo, t.Address, t.Lineage, t.Branch, t.Trust.String()
	calls, err := c.planLink(ctx, l)
	if err != nil {
		return nil, err
	}
	changes, err := c.planGrants(ctx, l.Name, t.Readers)
	if err != nil {
		return nil, err
	}
	if err := c.Rehearse(ctx, calls...); err != nil { // grant no access for a link that would be refused
		return nil, err
	}

	var granted []directory.Grant
	for _, change := range changes {
		if change.Grant != nil {
			granted = append(granted, *change.Grant)
		}
	}
	if len(changes) > 0 {
		if _, err := c.API.ChangeDirectory(ctx, repo.DirectoryChange{Changes: changes, Message: "For the link " + l.Name}); err != nil {
			return nil, err
		}
	}
	_, err = c.storeLink(ctx, "Link "+l.Name, calls, l)
	return granted, err
}

// planLink returns the calls that add a link, mark it for relaying by daemons and, if the linked ledger can
// be read, advance the link to a block of that ledger.
func (c *Client) planLink(ctx context.Context, l *link.Link) ([]Call, error) {
	d, err := c.API.Directory(ctx)
	if err != nil {
		return nil, err
	}
	origin, err := c.FindOrigin(ctx)
	switch {
	case err != nil:
		return nil, err
	case origin != "":
		return nil, hint.With(fmt.Errorf("%w: a clone cannot grant access to its origin", repo.ErrRefused),
			"run the command in the origin; aergo remote shows its address")
	case d.Lineage == l.Lineage:
		return nil, hint.With(fmt.Errorf("%w: this is the ticket of this very ledger", repo.ErrRefused),
			"send it to the other ledger's administrator, and ask for their aergo link ticket")
	}

	if had, err := c.Link(ctx, l.Name); err == nil && had.Lineage == l.Lineage {
		return []Call{RelayCall(l.Name, true)}, nil
	}
	calls := []Call{AddCall(l), RelayCall(l.Name, true)}
	proof, _, err := c.Prove(ctx, l, "")
	if errors.Is(err, ErrUntrusted) {
		return nil, err
	}
	if err == nil {
		calls = append(calls, CallOf("follow", l.Name, proof))
	}
	return calls, nil
}

// planGrants returns the Directory changes that a link still needs. A reader with an unknown key is added as
// NAME@LINK, because its own name may already be in use here.
func (c *Client) planGrants(ctx context.Context, name string, readers []Reader) (changes []directory.Change, err error) {
	d, err := c.API.Directory(ctx)
	if err != nil {
		return nil, err
	}
	node, err := c.FindNode(ctx)
	if err != nil {
		return nil, err
	}
	grant := func(subject string, k key.Public, may directory.Permission) {
		suffices := func(g directory.Grant) bool { return g.Subject == subject && g.Pattern == "*" && g.May >= may }
		if k != d.Owner.Key && !slices.ContainsFunc(d.Grants, suffices) {
			changes = append(changes, directory.Change{Grant: &directory.Grant{Subject: subject, Pattern: "*", May: may}})
		}
	}

	for _, r := range readers {
		at := slices.IndexFunc(d.Keys, func(known directory.KeyRecord) bool { return known.Key == r.Key })
		switch {
		case r.Key == d.Owner.Key || node != nil && r.Key == node.Key:
		case at < 0:
			who := &directory.Identity{Name: r.Name + "@" + name, Kind: directory.Client, Key: r.Key}
			changes = append(changes, directory.Change{Add: who})
			grant(who.Name, r.Key, directory.Read)
		case d.Keys[at].State == directory.Current:
			grant(d.Keys[at].Identity, r.Key, directory.Read)
		default:
			return nil, hint.With(fmt.Errorf("%w: the key of %s in the ticket is %s here", repo.ErrRefused, r.Name, d.Keys[at].State),
				"ask for an aergo link ticket with another key")
		}
	}
	if node != nil {
		grant(node.Name, node.Key, directory.Write)
	}
	return changes, nil
}
