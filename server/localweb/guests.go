package localweb

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"aergo/consensus/directory"
	"aergo/repo"
	"aergo/repo/editions"
	"aergo/repo/key"
	"aergo/repo/object"
)

// ErrGuests is wrapped if a guest's name, or the address for guests, is invalid.
var ErrGuests = errors.New("cannot invite guests")

// Guest is somebody whom the owner lets read the repository, and edit its sheets.
type Guest struct {
	Name string `json:"name"`
	URL  string `json:"url"` // signs in any browser that opens it, until the server stops
}

// guest has a secret, which is both the end of their address and their cookie.
type guest struct {
	who      object.Identity // its key signs nothing: it only names the draft, which so survives a restart
	identity string          // name of the key in the owner's keyring, and in the Directory
	secret   string
}

// maxGuestBytes bounds a guest's name.
const maxGuestBytes = 64

// newGuests checks the names, and gives each a secret.
func newGuests(names []string, owner string) ([]guest, error) {
	var out []guest
	for _, name := range names {
		isTaken := func(g guest) bool { return strings.EqualFold(g.who.Name, name) }
		switch {
		case name == "" || len(name) > maxGuestBytes || name != strings.TrimSpace(name) || strings.ContainsFunc(name, isUnprintable):
			return nil, fmt.Errorf("%w: %.80q is not a name of 1 to %d bytes, printable and without spaces at its ends",
				ErrGuests, name, maxGuestBytes)
		case strings.EqualFold(name, owner) || slices.ContainsFunc(out, isTaken):
			return nil, fmt.Errorf("%w: two people are called %s; you and each guest need different names", ErrGuests, name)
		}
		out = append(out, guest{object.Identity{Name: name, Key: object.Sum([]byte("guest " + name))}, identityOf(name), newSecret()})
	}
	return out, nil
}

// identityOf returns the name of a guest's identity. It depends on nothing else, so a guest keeps the key
// from one run to the next. Identities cannot differ in case alone.
func identityOf(name string) string {
	const prefix = "guest."
	name = strings.ToLower(name)
	if directory.CheckIdentity(prefix+name) != nil {
		name = object.Sum([]byte(name)).String()[:16]
	}
	return prefix + name
}

// admitGuests gives each guest a key, which the owner's keyring keeps, and the right to write. So a guest's
// changes never carry the owner's signature, or have an administrator's rights.
func (s *Server) admitGuests(ctx context.Context) error {
	r, err := s.opts.Open(ctx)
	if err != nil {
		return err
	}
	defer r.Close()
	l, err := r.Inside().Ledger(ctx)
	if err != nil {
		return err
	}

	var changes []directory.Change
	for _, g := range s.guests {
		private, err := r.Inside().Opts.Keys.Load(ctx, g.identity)
		if errors.Is(err, key.ErrNoKey) {
			private, err = r.Inside().Opts.Keys.Create(ctx, g.identity, nil)
		}
		if err != nil {
			return err
		}

		// An administrator may have limited or revoked a guest who is known.
		if l.Directory.KeyState(private.Public()) == directory.Unknown {
			who := &directory.Identity{Name: g.identity, Kind: directory.Client, Key: private.Public()}
			changes = append(changes,
				directory.Change{Add: who, Kept: editions.Of(l.Edition).AdditionalKeys},
				directory.Change{Grant: &directory.Grant{Subject: g.identity, Pattern: "*", May: directory.Write}})
		}
	}
	if len(changes) == 0 {
		return nil
	}

	return s.opts.Edit(ctx, s.opts.Owner.Name, "", func(api repo.API) error {
		if _, err := api.ChangeDirectory(ctx, repo.DirectoryChange{Changes: changes, Message: "Invite guests"}); err != nil {
			return fmt.Errorf("cannot add the guests to the Directory: %w", err)
		}
		return nil
	})
}

// signerOf returns the name of the identity that signs for a caller.
func (s *Server) signerOf(who object.Identity) string {
	if at := slices.IndexFunc(s.guests, func(g guest) bool { return g.who == who }); at >= 0 {
		return s.guests[at].identity
	}
	return s.opts.Owner.Name
}

func isUnprintable(r rune) bool { return !unicode.IsPrint(r) || r == unicode.ReplacementChar }

// listenForGuests listens at one address of this machine: IP:PORT, or IP for any free port.
func listenForGuests(at string) (net.Listener, error) {
	address, err := netip.ParseAddrPort(at)
	if ip, notIP := netip.ParseAddr(at); notIP == nil {
		address, err = netip.AddrPortFrom(ip, 0), nil
	}
	if err != nil || address.Addr().IsUnspecified() {
		return nil, fmt.Errorf("%w: %.80q is not one address of this machine, as IP or IP:PORT", ErrGuests, at)
	}

	l, err := net.Listen("tcp", address.String())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrGuests, err)
	}
	return l, nil
}

// guestHost is the name that guests know the server by, as browsers send it; empty if none come.
func (s *Server) guestHost() string {
	if s.outside == nil {
		return ""
	}
	return strings.TrimSuffix(s.outside.Addr().String(), ":80")
}

// Guests returns the addresses to pass on, one to each guest.
func (s *Server) Guests() []Guest {
	var out []Guest
	for _, g := range s.guests {
		out = append(out, Guest{g.who.Name, "http://" + s.guestHost() + openPath + g.secret})
	}
	return out
}

func (s *Server) guestWith(secret string) (object.Identity, bool) {
	for _, g := range s.guests {
		if equalSecrets(secret, g.secret) {
			return g.who, true
		}
	}
	return object.Identity{}, false
}
