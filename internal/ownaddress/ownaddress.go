// Package ownaddress guesses the address at which other machines reach this one.
package ownaddress

import "net"

// Find returns an IPv4 address of this machine other than loopback, a private one if it has any.
func Find() (ip net.IP, ok bool) {
	all, _ := net.InterfaceAddrs() // a machine that cannot list them has none to offer
	for _, at := range all {
		own, isIP := at.(*net.IPNet)
		if isIP && own.IP.To4() != nil && own.IP.IsGlobalUnicast() && (ip == nil || own.IP.IsPrivate() && !ip.IsPrivate()) {
			ip = own.IP
		}
	}
	return ip, ip != nil
}
