package ethereumnode

import (
	"bytes"
	"slices"

	"aergo/contract/evm/abi"
	"aergo/contract/lang"
	"aergo/repo/object"
)

// RoutingSignature is the ABI signature of the call that carries a message in the data of a transaction. Its
// selector and its first argument, the lineage (ID) of a ledger, mark the transaction as a message for that
// ledger.
const RoutingSignature = "aergo(bytes32,string,string)"

const (
	selectorBytes = 4
	wordBytes     = 32
)

// Routing names the contract function in an aergo ledger that an Ethereum transaction calls, with the
// arguments.
type Routing struct {
	Function  string // CONTRACT.FUNCTION, or ROUTE:CONTRACT.FUNCTION
	Arguments string // a JSON array
}

// ParseRouting finds the [Routing], a message addressed to the given ledger, in the data of an Ethereum
// transaction, and reports whether there is one. The routing is either the whole data or appended to a
// contract call.
//
// A sender often passes bytes chosen by others as call arguments, and these bytes must not be taken for the
// sender's message. That cannot happen: a call's arguments fill whole 32-byte words, and an appended routing
// adds a second function selector, so the data has a length that no plain call has.
func ParseRouting(data []byte, ledger object.Hash) (Routing, bool) {
	signature := mustParse(RoutingSignature)
	tag := slices.Concat(signature.Selector(), ledger[:])

	at := 0
	if len(data)%wordBytes == 2*selectorBytes {
		at = len(data) - selectorBytes - wordBytes
		for at > 0 && !bytes.HasPrefix(data[at:], tag) {
			at -= wordBytes
		}
	}
	if at < 0 || !bytes.HasPrefix(data[at:], tag) {
		return Routing{}, false
	}

	encoded := data[at+selectorBytes:]
	values, err := signature.Takes.Decode(encoded)
	if err != nil {
		return Routing{}, false
	}
	again, err := signature.Takes.Encode(values)
	return Routing{Function: values[1].Text(), Arguments: values[2].Text()}, err == nil && bytes.Equal(again, encoded)
}

// mustParse reads a signature that is a constant of this package.
func mustParse(signature string) *abi.Signature {
	s, err := abi.Parse(signature)
	if err != nil {
		panic(err)
	}
	return s
}

// encodeCall returns the input of a call. Without a name in the signature, it returns only the arguments.
func encodeCall(signature string, args ...lang.Value) ([]byte, error) {
	s := mustParse(signature)
	encoded, err := s.Takes.Encode(args)
	if s.Name == "" {
		return encoded, err
	}
	return append(s.Selector(), encoded...), err
}
