package peer

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/multiformats/go-multiaddr"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/ref"
)

// Scheme is the prefix of every address.
const Scheme = "aergo://"

// ErrBadAddress is returned for a string that is not a valid address.
var ErrBadAddress = problem.New("peer.bad-address", "invalid address")

// Address is the location of a repository, in one of four forms:
//
//	aergo://HOST:PORT/REPOSITORY             any peer that answers at HOST:PORT
//	aergo://PEER@HOST:PORT/REPOSITORY        the peer with this key, at HOST:PORT
//	aergo://PEER@RELAY@HOST:PORT/REPOSITORY  the peer with this key, through the relay at HOST:PORT
//	aergo://PEER/REPOSITORY                  the peer with this key, at a saved address or on the LAN
//
// An address without a repository names a host.
type Address struct {
	Peer       ID     // empty if the key is not stated
	Relay      ID     // the relay at HostPort; empty for a direct address
	HostPort   string // in the format of net.JoinHostPort; empty if not stated
	Repository string
}

// Place returns the network location of the peer, in the form that Host.OpenTo accepts: HOST:PORT or
// RELAY@HOST:PORT. It is empty if the address has no host.
func (a Address) Place() string {
	if a.Relay == "" {
		return a.HostPort
	}
	return string(a.Relay) + "@" + a.HostPort
}

// String formats the address in the syntax that ParseAddress accepts.
func (a Address) String() string {
	s := Scheme + string(a.Peer)
	if a.Peer != "" && a.HostPort != "" {
		s += "@"
	}
	s += a.Place()
	if a.Repository != "" {
		s += "/" + a.Repository
	}
	return s
}

// maxAddressBytes bounds an address.
const maxAddressBytes = 2 << 10

// ParseAddress parses an address. String reproduces any accepted input, except that it lower-cases HOST and
// writes an IP address in canonical form. The error wraps ErrBadAddress.
func ParseAddress(s string) (Address, error) {
	a, err := parseAddress(s)
	if err != nil {
		shown := s
		if len(shown) > 200 {
			shown = shown[:200] + "..."
		}
		return Address{}, fmt.Errorf("%q: %w: %w", shown, ErrBadAddress, err)
	}
	return a, nil
}

func parseAddress(s string) (a Address, err error) {
	rest, ok := strings.CutPrefix(s, Scheme)
	if !ok || len(s) > maxAddressBytes {
		return a, fmt.Errorf("expected %sHOST:PORT/REPOSITORY", Scheme)
	}
	where, repository, named := strings.Cut(rest, "/")
	a.Repository = repository
	if named {
		for part := range strings.SplitSeq(repository, "/") {
			if err := ref.Name(part).Check(); err != nil {
				return a, fmt.Errorf("repository: %w", err)
			}
		}
	}
	id, hostPort, both := strings.Cut(where, "@")
	if !both && !strings.Contains(where, ":") {
		hostPort = ""
	} else if !both {
		id, hostPort = "", where
	}
	if id != "" || both || hostPort == "" {
		if a.Peer, err = ParseID(id); err != nil {
			return a, fmt.Errorf("expected HOST:PORT, PEER@HOST:PORT or a peer ID: %w", err)
		}
	}
	if hostPort == "" && !both {
		return a, nil
	}
	if relay, behind, ok := strings.Cut(hostPort, "@"); ok {
		if a.Relay, err = ParseID(relay); err != nil {
			return a, fmt.Errorf("expected PEER@RELAY@HOST:PORT: %w", err)
		}
		if a.Relay == a.Peer {
			return a, errors.New("a peer cannot be its own relay")
		}
		hostPort = behind
	}
	a.HostPort, err = cleanHostPort(hostPort)
	return a, err
}

// ParseHost reads the address of a host that is dialled directly and whose key is stated, as a daemon prints
// it. The error wraps ErrBadAddress.
func ParseHost(s string) (Address, error) {
	a, err := ParseAddress(s)
	if err == nil && (a.Peer == "" || a.HostPort == "" || a.Relay != "" || a.Repository != "") {
		return Address{}, fmt.Errorf("%q: %w: expected %sPEER@HOST:PORT", s, ErrBadAddress, Scheme)
	}
	return a, err
}

// cleanHostPort validates a HOST:PORT string and returns its canonical form.
func cleanHostPort(s string) (string, error) {
	host, port, err := net.SplitHostPort(s)
	if err != nil {
		return "", errors.New("expected HOST:PORT")
	}
	n, err := strconv.ParseUint(port, 10, 16)
	if err != nil || strconv.FormatUint(n, 10) != port {
		return "", hint.With(fmt.Errorf("%q is not a valid port", port),
			"the port is a number from 1 to 65535, as in aergo://HOST:7846/REPOSITORY")
	}
	if ip, err := netip.ParseAddr(host); err == nil {
		if ip.Zone() != "" {
			return "", hint.With(errors.New("IP addresses with a zone are not supported"),
				"remove the % and what follows it from the IP address, or use a host name")
		}
		return netip.AddrPortFrom(ip.Unmap(), uint16(n)).String(), nil
	}
	host = strings.ToLower(host)
	if !isHostName(host) {
		return "", hint.With(fmt.Errorf("%q is not a valid host name", host),
			"check the spelling of HOST in aergo://HOST:PORT/REPOSITORY; it is a name such as db.example.org, or an IP address")
	}
	return net.JoinHostPort(host, port), nil
}

// isHostName reports whether s is a lower-case RFC 1123 host name with at least one letter.
func isHostName(s string) bool {
	if s == "" || len(s) > 253 {
		return false
	}
	letter := false
	for label := range strings.SplitSeq(s, ".") {
		if label == "" || len(label) > 63 || label[0] == '-' || label[len(label)-1] == '-' {
			return false
		}
		for _, c := range []byte(label) {
			switch {
			case 'a' <= c && c <= 'z':
				letter = true
			case '0' <= c && c <= '9', c == '-':
			default:
				return false
			}
		}
	}
	return letter
}

// multiaddrs returns the TCP and QUIC multiaddresses of a HOST:PORT.
func multiaddrs(hostPort string) (tcp, quic multiaddr.Multiaddr, err error) {
	host, port, err := net.SplitHostPort(hostPort)
	if err != nil {
		return nil, nil, fmt.Errorf("%q: %w", hostPort, ErrBadAddress)
	}
	kind := "dns"
	if ip, err := netip.ParseAddr(host); err == nil {
		kind = "ip6"
		if ip.Is4() {
			kind = "ip4"
		}
	}
	if tcp, err = multiaddr.NewMultiaddr(fmt.Sprintf("/%s/%s/tcp/%s", kind, host, port)); err != nil {
		return nil, nil, fmt.Errorf("%q: %w: %w", hostPort, ErrBadAddress, err)
	}
	if quic, err = multiaddr.NewMultiaddr(fmt.Sprintf("/%s/%s/udp/%s/quic-v1", kind, host, port)); err != nil {
		return nil, nil, fmt.Errorf("%q: %w: %w", hostPort, ErrBadAddress, err)
	}
	return tcp, quic, nil
}
