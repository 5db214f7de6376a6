package invite

import (
	"crypto/rand"
	"net/netip"
	"net/url"
	"strings"
)

// Path is the page of a host that accepts links.
const Path = "/join"

// secretLength is the length of a result of rand.Text.
const secretLength = 26

// Link is an address such as https://tables.example.org/join#SECRET. The secret is in the fragment, which a
// browser never sends. So no server or proxy logs it, and a program that fetches a preview cannot use it.
type Link struct {
	Origin string // the scheme and the host
	Secret string
}

// NewSecret returns the secret of a new link.
func NewSecret() string { return rand.Text() }

// String returns the address.
func (l Link) String() string { return l.Origin + Path + "#" + l.Secret }

// ParseLink reads an address, and reports whether it has the form of a link. The secret may be incomplete.
func ParseLink(typed string) (Link, bool) {
	u, err := url.Parse(strings.TrimSpace(typed))
	if err != nil || u.Scheme != "https" && u.Scheme != "http" || u.Host == "" || u.Path != Path || u.Fragment == "" {
		return Link{}, false
	}
	return Link{u.Scheme + "://" + u.Host, u.Fragment}, true
}

// IsComplete reports whether the secret has its full length. Mail programs sometimes break a long line.
func (l Link) IsComplete() bool { return len(l.Secret) == secretLength }

// IsLocal reports whether the link works only on the host's own machine.
func (l Link) IsLocal() bool {
	u, err := url.Parse(l.Origin)
	if err != nil {
		return false
	}
	ip, err := netip.ParseAddr(u.Hostname())
	return u.Hostname() == "localhost" || err == nil && ip.IsLoopback()
}

// Warning says what to know before passing the link on, or is empty.
func (l Link) Warning() string {
	switch {
	case l.IsLocal():
		return "this link works only on the host's own computer"
	case !strings.HasPrefix(l.Origin, "https:"):
		return "this host does not use HTTPS, so others on the network can read the link and take over the sign-in"
	}
	return ""
}
