package localweb

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"unicode"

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
	who    object.Identity
	secret string
}

// maxGuestBytes bounds a guest's name.
const maxGuestBytes = 64

// newGuests gives each name an identity. Its key signs nothing: it only names the guest's draft, which
// therefore survives a restart.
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
		out = append(out, guest{object.Identity{Name: name, Key: object.Sum([]byte("guest " + name))}, newSecret()})
	}
	return out, nil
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
