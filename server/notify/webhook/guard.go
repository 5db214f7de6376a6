package webhook

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"aergo/internal/hint"
)

// ErrPrivate is wrapped if a receiver's address is neither public nor allowed.
var ErrPrivate = hint.With(errors.New("the webhook's address is not public, and the daemon's setting hook_allow does not list it"),
	"use a public address, or ask the host's operator to add this one to hook_allow")

// ParseRanges parses IP addresses, and ranges such as 10.1.0.0/16.
func ParseRanges(typed []string) (ranges []netip.Prefix, err error) {
	for _, each := range typed {
		p, err := netip.ParsePrefix(each)
		if a, notOne := netip.ParseAddr(each); notOne == nil {
			p, err = a.Prefix(a.BitLen())
		}
		if err != nil || p.Addr().Is4In6() {
			return nil, fmt.Errorf("%q is neither an IP address nor a range such as 10.1.0.0/16", each)
		}
		ranges = append(ranges, p)
	}
	return ranges, nil
}

// MayReach reports whether an address is public, or in one of the allowed ranges.
func MayReach(a netip.Addr, allowed []netip.Prefix) bool {
	a = a.Unmap().WithZone("")
	return isPublic(a) || slices.ContainsFunc(allowed, func(p netip.Prefix) bool { return p.Contains(a) })
}

// isPublic reports whether an address is globally reachable, according to IANA's special-purpose address
// registries.
func isPublic(a netip.Addr) bool {
	in := func(ranges ...string) bool {
		return slices.ContainsFunc(ranges, func(r string) bool { return netip.MustParsePrefix(r).Contains(a) })
	}

	switch {
	case a.Is4():
		return a.IsGlobalUnicast() && !a.IsPrivate() && !in(
			"0.0.0.0/8", "100.64.0.0/10", "192.0.0.0/24", "192.0.2.0/24", "192.88.99.0/24",
			"198.18.0.0/15", "198.51.100.0/24", "203.0.113.0/24", "240.0.0.0/4",
		)
	case in("64:ff9b::/96"): // NAT64 embeds an IPv4 address in the last four bytes
		return isPublic(netip.AddrFrom4([4]byte(a.AsSlice()[12:])))
	}
	return in("2000::/3") && !in("2001::/23", "2001:db8::/32", "2002::/16", "3fff::/20")
}
