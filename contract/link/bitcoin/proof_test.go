package bitcoin_test

import (
	"bytes"
	"testing"

	"aergo/contract/link/bitcoin"
	"aergo/contract/link/bitcoin/block"
)

// Tests that follow chains use whole repositories, and are in bridge/attestor.

func FuzzDecodeProof(f *testing.F) {
	branch := block.Branch{Transaction: []byte{1}, Beside: []block.Hash{{2}}}
	f.Add((&bitcoin.Proof{}).Encode())
	f.Add((&bitcoin.Proof{Headers: make([]byte, 80), Inclusion: &block.Inclusion{Position: 1, Wanted: branch, Coinbase: branch}}).Encode())

	f.Fuzz(func(t *testing.T, data []byte) {
		p, err := bitcoin.DecodeProof(data)
		if err != nil {
			return
		}
		if !bytes.Equal(p.Encode(), data) {
			t.Error("a proof has two encodings")
		}
		if p.Inclusion != nil {
			_, _ = p.Inclusion.Check(p.Block)
		}
	})
}
