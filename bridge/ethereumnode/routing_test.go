package ethereumnode_test

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	"aergo/bridge/ethereumnode"
	"aergo/contract/evm/wire"
	"aergo/internal/test/ethchain"
	"aergo/repo/object"
)

func TestParseRouting(t *testing.T) {
	ledger := object.Hash{7}
	want := ethereumnode.Routing{Function: "till.announce", Arguments: `["hello"]`}
	routingFor := func(ledger object.Hash, r ethereumnode.Routing) []byte {
		return ethchain.Input(t, ethereumnode.RoutingSignature, wire.Hash(ledger), r.Function, r.Arguments)
	}
	routing := routingFor(ledger, want)
	call := ethchain.Input(t, "transfer(address,uint256)", ethchain.Ben, 5)
	carry := func(data []byte) []byte { return ethchain.Input(t, "forward(bytes)", wire.Bytes(data)) }
	decoy := carry(routingFor(ledger, ethereumnode.Routing{Function: "till.rob", Arguments: "[]"}))

	for name, data := range map[string][]byte{
		"to an account":             routing,
		"behind a call":             slices.Concat(call, routing),
		"behind a bare selector":    slices.Concat(call[:4], routing),
		"behind a call with a copy": slices.Concat(decoy, routing),
	} {
		if got, ok := ethereumnode.ParseRouting(data, ledger); !ok || got != want {
			t.Errorf("%s: got %v, %v", name, got, ok)
		}
	}

	ignored := map[string][]byte{
		"no data":            nil,
		"eight bytes":        routing[:8],
		"a plain call":       call,
		"no tag":             slices.Concat(call, call),
		"another ledger":     routingFor(object.Hash{8}, want),
		"not at a word":      slices.Concat(call, []byte{0}, routing),
		"behind whole words": slices.Concat(call[4:], routing),
		"a word too many":    slices.Concat(routing, make([]byte, 32)),
		"bad padding":        append(bytes.Clone(routing[:len(routing)-1]), 1),
		"not UTF-8":          bytes.Replace(routing, []byte("hello"), []byte("hell\xff"), 1),
	}
	// Routing data inside the arguments of another call must be ignored, however an attacker pads it.
	for n := range 64 {
		ignored["in an argument"+strings.Repeat(".", n)] = carry(slices.Concat(make([]byte, n), routing))
	}
	for n := range routing {
		ignored["cut"+strings.Repeat(".", n)] = slices.Concat(call, routing[:n])
	}
	for name, data := range ignored {
		if got, ok := ethereumnode.ParseRouting(data, ledger); ok {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
