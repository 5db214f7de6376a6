package wasm

import (
	"bytes"
	"encoding/hex"
	"unicode/utf8"
)

// An address names a caller, as it does in contracts of every language: ada, contract:bank, or key: and 64
// hex digits for a key without a name (a stranger). The canonical form of an address is its own bytes. A
// stranger's address is too long for that, so its canonical form is a zero byte followed by the key.
const (
	contractPrefix = "contract:"
	strangerPrefix = "key:"
	strangerBytes  = 32

	maxCanonicalBytes = 64  // the capacity that cosmwasm-std allocates for a canonical address
	maxAddressBytes   = 256 // the longest address that a module may pass to an import
)

const invalidAddressText = "an address is a name of 1 to 64 bytes without spaces, contract:NAME, or key: and 64 digits"

// canonicalize returns the canonical form of an address, and false if it is not valid.
func canonicalize(address []byte) ([]byte, bool) {
	if digits, isStranger := bytes.CutPrefix(address, []byte(strangerPrefix)); isStranger {
		canonical, err := hex.AppendDecode([]byte{0}, digits)
		return canonical, err == nil && len(digits) == 2*strangerBytes && !bytes.ContainsAny(digits, "ABCDEF")
	}

	isBlank := func(r rune) bool { return r <= ' ' || r == 0x7f }
	return address, len(address) > 0 && len(address) <= maxCanonicalBytes && utf8.Valid(address) && !bytes.ContainsFunc(address, isBlank)
}

// humanize converts an address from CosmWasm's canonical binary form to its text form, and reports whether
// the address is valid. It is the inverse of canonicalize.
func humanize(canonical []byte) ([]byte, bool) {
	if len(canonical) == 1+strangerBytes && canonical[0] == 0 {
		return hex.AppendEncode([]byte(strangerPrefix), canonical[1:]), true
	}
	_, ok := canonicalize(canonical)
	return canonical, ok
}

// addressImport returns a host function that converts an address. If the host function has a second argument,
// it writes the result to the buffer in the module's memory (a region) that this argument points to. The host
// function returns 0 on success, or a pointer to a region with an error message.
func addressImport(convert func([]byte) ([]byte, bool)) func(*instance, []uint64) (uint64, error) {
	return func(in *instance, args []uint64) (uint64, error) {
		from, err := in.readRegion(args[0], maxAddressBytes, "an address")
		if err != nil {
			return 0, err
		}

		to, ok := convert(from)
		switch {
		case !ok:
			return in.allocateRegion([]byte(invalidAddressText))
		case len(args) == 1:
			return 0, nil
		}
		return 0, in.writeRegion(args[1], to)
	}
}
