package ethereumnode

import (
	"bytes"
	"slices"

	"aergo/contract/evm/abi"
	"aergo/contract/lang"
	"aergo/repo/object"
)

// RoutingSignature is the call that carries a message in the data of a transaction. Its selector and its
// first argument, the lineage of a ledger, are the message's tag.
const RoutingSignature = "aergo(bytes32,string,string)"

const (
	selectorBytes = 4
	wordBytes     = 32
)

// Routing says which function a transaction calls in a ledger.
type Routing struct {
	Function  string // CONTRACT.FUNCTION, or ROUTE:CONTRACT.FUNCTION
	Arguments string // a JSON array
}

// ParseRouting returns the routing for a ledger in the data of a transaction, and reports whether there is
// one. The routing is the whole data, or it is appended to the call of a contract.
//
// A sender often passes on bytes that others have chosen, and those must not become the sender's message.
// They cannot: the arguments of a call fill whole words, and the routing has a selector besides, so it must
// end where no call does.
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
