package pgtype

import (
	"cmp"
	"net/netip"
	"regexp"
	"strings"

	"aergo/sql/pgparse"
)

// An inet is a netip.Prefix whose address keeps the bits after the mask.

func parseInet(text string) netip.Prefix {
	if address, err := netip.ParseAddr(text); err == nil && address.Zone() == "" {
		return netip.PrefixFrom(address, address.BitLen())
	}
	if p, err := netip.ParsePrefix(text); err == nil {
		return p
	}
	if isLoose, _ := regexp.MatchString(`^\d+(\.\d+){0,2}/\d+$|^\d+(\.\d+){3}\.$|(^|[.:])0\d+(\.|$)`, text); isLoose {
		panic(pgparse.Unsupported("the address %.80q", text).WithHint("write all four numbers, without leading zeros"))
	}
	panic(Inet.invalidText(text))
}

// showAddress formats an address. As in Postgres, the last 32 bits of an IPv6 address are written in dotted
// form if only zeros precede them.
func showAddress(a netip.Addr) string {
	if b := a.As16(); a.Is6() && [12]byte(b[:12]) == [12]byte{} && (b[12] != 0 || b[13] != 0) {
		return "::" + netip.AddrFrom4([4]byte(b[12:])).String()
	}
	return a.String()
}

func showInet(p netip.Prefix) string {
	if p.IsSingleIP() {
		return showAddress(p.Addr())
	}
	return showWithMask(p)
}

func showWithMask(p netip.Prefix) string {
	_, bits, _ := strings.Cut(p.String(), "/")
	return showAddress(p.Addr()) + "/" + bits
}

// compareInets orders by family, by the bits that both masks cover, by mask, and by address.
func compareInets(a, b netip.Prefix) int {
	common := min(a.Bits(), b.Bits())
	networkOf := func(p netip.Prefix) netip.Addr { return netip.PrefixFrom(p.Addr(), common).Masked().Addr() }
	return cmp.Or(networkOf(a).Compare(networkOf(b)), cmp.Compare(a.Bits(), b.Bits()), a.Addr().Compare(b.Addr()))
}

// inetFamily is the first byte of an IPv4 address in binary format. IPv6 uses inetFamily+1.
const inetFamily = 2

// appendBinaryInet appends the family, the length of the mask, a zero, the length of the address, and the
// address.
func appendBinaryInet(dst []byte, p netip.Prefix) []byte {
	address := p.Addr().AsSlice()
	return append(append(dst, inetFamily+byte(boolToInt(p.Addr().Is6())), byte(p.Bits()), 0, byte(len(address))), address...)
}

func parseBinaryInet(data []byte) netip.Prefix {
	Inet.requireBinary(len(data) > 4)
	address, _ := netip.AddrFromSlice(data[4:])
	p := netip.PrefixFrom(address, int(data[1]))
	Inet.requireBinary(p.IsValid() && int(data[3]) == len(data)-4 && data[0] == inetFamily+byte(boolToInt(address.Is6())))
	return p
}

func (l library) addInets() {
	covers := func(outer, inner netip.Prefix) bool {
		return outer.Bits() <= inner.Bits() && outer.Contains(inner.Addr())
	}
	exceeds := func(outer, inner netip.Prefix) bool { return outer.Bits() < inner.Bits() && covers(outer, inner) }
	l.add(">>=", Bool, dyadic(covers), Inet, Inet)
	l.add("<<=", Bool, swapped(dyadic(covers)), Inet, Inet)
	l.add(">>", Bool, dyadic(exceeds), Inet, Inet)
	l.add("<<", Bool, swapped(dyadic(exceeds)), Inet, Inet)
	l.add("&&", Bool, dyadic(netip.Prefix.Overlaps), Inet, Inet)
	l.add("host", Text, unary(func(p netip.Prefix) string { return showAddress(p.Addr()) }), Inet)
	l.add("masklen", Int4, unary(func(p netip.Prefix) int64 { return int64(p.Bits()) }), Inet)
	l.add("family", Int4, unary(func(p netip.Prefix) int64 { return 4 + 2*boolToInt(p.Addr().Is6()) }), Inet)
}
