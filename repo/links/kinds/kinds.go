// Package kinds registers how the proofs of each kind of link are fetched. It fetches none itself.
package kinds

import (
	"aergo/contract/link"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/via"
	"aergo/repo"
	"aergo/repo/links"
	"aergo/repo/links/bitcoinnode"
)

// Client returns a client that knows all kinds. The caller closes it.
func Client(door repo.Door, opts repo.Options) *links.Client {
	return &links.Client{Door: door, Options: opts, Kinds: map[string]links.Opener{
		link.Aergo:   links.OpenLedger,
		bitcoin.Name: bitcoinnode.Open,
		via.Name:     links.OpenVia,
	}}
}
