package evm

import (
	"strings"
	"testing"

	"aergo/contract/evm/abi"
	"aergo/contract/evm/ipc"
	"aergo/contract/lang"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
)

// Tests that need the real virtual machine are in cmd/aergo-evm/machine.

func TestChainIDsSuitWallets(t *testing.T) {
	const mostOfMetaMask = 4503599627370476
	seen := map[uint64]bool{}
	for i := range 256 {
		id := ChainID([32]byte{byte(i)})
		if id < 1<<50 || id > mostOfMetaMask || seen[id] {
			t.Fatalf("chain id %d", id)
		}
		seen[id] = true
	}
}

func TestWordsComeBackFromRows(t *testing.T) {
	rng := random.New(t)
	for size := range 33 {
		var w ipc.Word
		for i := range size {
			w[len(w)-1-i] = byte(rng.Uint32())
		}

		var r valueReader
		text := quantityValue(w)
		if r.word(text) != w || r.wei(weiValue(w)) != w || r.err != nil || strings.HasPrefix(text.Text(), "0x0") && text.Text() != "0x0" {
			t.Errorf("%x is written as %s: %v", w, text, r.err)
		}
	}
}

func TestArgumentsThatAreRefused(t *testing.T) {
	for name, read := range map[string]func(*valueReader){
		"an odd number of digits": func(r *valueReader) { r.bytes(lang.OfText("0x123")) },
		"digits without 0x":       func(r *valueReader) { r.bytes(lang.OfText("12")) },
		"a short address":         func(r *valueReader) { r.address(lang.OfText("0x12")) },
		"no address":              func(r *valueReader) { r.address(lang.Value{}) },
		"a long word":             func(r *valueReader) { r.word(lang.OfText("0x1" + strings.Repeat("0", 64))) },
		"less than no wei":        func(r *valueReader) { r.wei(lang.OfInt(-1)) },
		"a nonce of 65 bits":      func(r *valueReader) { r.uint(weiValue(ipc.Word{23: 1})) },
	} {
		var r valueReader
		read(&r)
		if r.err == nil {
			t.Errorf("%s is taken", name)
		}
	}
}

func TestTheBridgeKnowsItsFunctions(t *testing.T) {
	for name, selector := range map[string]string{"run": ipc.RunSelector, "read": ipc.ReadSelector} {
		s, err := abi.Parse(name + "(string,bytes)")
		must.Do(t, err)
		input, err := s.Takes.Encode([]lang.Value{lang.OfText("aergo.evm.statement()"), lang.OfBytes("")})
		must.Do(t, err)

		r, err := readRequest(append(s.Selector(), input...))
		must.Do(t, err)
		if string(s.Selector()) != selector || r.contract != Name || r.function != "statement" || r.onlyReads != (name == "read") {
			t.Errorf("%s is read as %+v", name, r)
		}
	}
}
