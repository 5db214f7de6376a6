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
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/server/certificate"
)

// ErrGuests is wrapped if a guest's name, or the address for guests, is invalid.
var ErrGuests = errors.New("cannot invite guests")

// Guest is a person whom the owner has invited to read the repository and edit its sheets.
type Guest struct {
	Name string `json:"name"`
	URL  string `json:"url"` // signs in any browser that opens it, until the server stops
}

// guest is an invited person. The secret is both the last part of the guest's URL and the value of the
// session cookie.
type guest struct {
	user     object.Identity // its key signs nothing, but names the guest's draft across restarts
	identity string          // name of the key in the owner's keyring, and in the Directory
	secret   string
}

// maxGuestBytes bounds a guest's name.
const maxGuestBytes = 64

// newGuests validates the guests' names, and generates a secret for each guest.
func newGuests(names []string, owner string) ([]guest, error) {
	var out []guest
	for _, name := range names {
		isTaken := func(g guest) bool { return strings.EqualFold(g.user.Name, name) }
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

// identityOf returns the name of a guest's identity. The result depends only on name, so a guest keeps the
// same key from one run to the next. It is in lower case, because identities cannot differ in case alone.
func identityOf(name string) string {
	const prefix = "guest."
	name = strings.ToLower(name)
	if directory.CheckIdentity(prefix+name) != nil {
		name = object.Sum([]byte(name)).String()[:16]
	}
	return prefix + name
}

// admitGuests gives each guest a key, stored in the owner's keyring, and write access. A guest's changes
// therefore never carry the owner's signature or an administrator's rights.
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

		// Leave a known guest alone: an administrator may have limited or revoked the guest's rights.
		if l.Directory.KeyState(private.Public()) == directory.Unknown {
			who := &directory.Identity{Name: g.identity, Kind: directory.Client, Key: private.Public()}
			changes = append(changes,
				directory.Change{Add: who, Kept: true},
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
	if at := slices.IndexFunc(s.guests, func(g guest) bool { return g.user == who }); at >= 0 {
		return s.guests[at].identity
	}
	return s.opts.Owner.Name
}

func isUnprintable(r rune) bool { return !unicode.IsPrint(r) || r == unicode.ReplacementChar }

// listenForGuests listens at a specific address of this machine, given as IP:PORT, or as IP for any free
// port.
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

// secureGuests makes the guests' listener speak TLS if other machines can reach it. The certificate lasts as
// long as the guests' addresses.
func (s *Server) secureGuests() error {
	if !certificate.IsNeeded(s.guestListener) || s.opts.GuestsClear {
		return nil
	}
	ip, _, _ := net.SplitHostPort(s.guestListener.Addr().String()) // a listener's address has a port
	pair, err := certificate.New(ip)
	if err != nil {
		return err
	}
	s.guestListener, s.fingerprint = certificate.HTTPS(s.guestListener, pair), certificate.Fingerprint(pair)
	return nil
}

// Fingerprint returns the fingerprint of the certificate that guests see, or "" if they connect without TLS.
func (s *Server) Fingerprint() string { return s.fingerprint }

// guestScheme returns how the guests' URLs begin, and the port that browsers leave out then.
func (s *Server) guestScheme() (scheme, port string) {
	if s.fingerprint != "" {
		return "https://", ":443"
	}
	return "http://", ":80"
}

// guestHost returns the Host header that guests' browsers send, or "" if there are no guests.
func (s *Server) guestHost() string {
	if s.guestListener == nil {
		return ""
	}
	_, port := s.guestScheme()
	return strings.TrimSuffix(s.guestListener.Addr().String(), port)
}

// Guests returns each guest's name and sign-in URL, for the owner to pass on.
func (s *Server) Guests() []Guest {
	scheme, _ := s.guestScheme()
	return lists.Map(s.guests, func(g guest) Guest { return Guest{g.user.Name, scheme + s.guestHost() + openPath + g.secret} })
}

func (s *Server) findGuestBySecret(secret string) (object.Identity, bool) {
	for _, g := range s.guests {
		if equalSecrets(secret, g.secret) {
			return g.user, true
		}
	}
	return object.Identity{}, false
}
