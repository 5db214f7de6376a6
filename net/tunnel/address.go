package tunnel

import (
	"fmt"
	"net/netip"
	"net/url"
	"strings"

	"aergo/internal/problem"
)

// Address is the HTTP location of a repository: https://HOST[:PORT][/MOUNT][/r]/NAME. Only the server knows
// where NAME begins.
type Address struct{ url url.URL }

// IsAddress reports whether typed has the scheme http or https, and so is meant as an Address.
func IsAddress(typed string) bool {
	scheme, _, _ := strings.Cut(strings.ToLower(typed), "://")
	return scheme == "https" || scheme == "http"
}

// ParseAddress reads an address. The error wraps ErrAddress.
func ParseAddress(typed string) (Address, error) {
	u, err := url.Parse(typed)
	switch {
	case err != nil || !IsAddress(typed) || u.Hostname() == "":
		return Address{}, ErrAddress
	case u.User != nil:
		return Address{}, problem.WithHint(tokenHint(u.Host),
			fmt.Errorf("%w: it must not contain a user name or password, because it is stored and displayed", ErrAddress))
	case u.RawQuery != "" || u.Fragment != "" || strings.Contains(u.Path, "/-/"):
		path, _, _ := strings.Cut(u.Path, "/-/")
		repository := url.URL{Scheme: u.Scheme, Host: u.Host, Path: path}
		return Address{}, problem.WithHint("the repository is at "+repository.String(), fmt.Errorf("%w: it points to a web page", ErrAddress))
	}
	return Address{url.URL{Scheme: u.Scheme, Host: u.Host, Path: strings.TrimRight(u.Path, "/")}}, nil
}

// String returns the address.
func (a Address) String() string { return a.url.String() }

// Host returns HOST, or HOST:PORT, as it was written.
func (a Address) Host() string { return a.url.Host }

// isAuthenticated reports whether the server's identity is assured: by TLS, or by being on the loopback.
func (a Address) isAuthenticated() bool {
	ip, err := netip.ParseAddr(a.url.Hostname())
	return a.url.Scheme == "https" || a.url.Hostname() == "localhost" || err == nil && ip.IsLoopback()
}

// matchesName reports whether the address could refer to a repository with the given name.
func (a Address) matchesName(repository string) bool {
	return repository == "" || strings.HasSuffix(a.url.Path, "/"+repository)
}
