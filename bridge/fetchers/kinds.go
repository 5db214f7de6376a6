// Package fetchers builds a links.Client that can fetch the proofs of every kind of link.
package fetchers

import (
	"context"
	"errors"
	"fmt"

	"aergo/bridge/bitcoinnode"
	"aergo/bridge/links"
	"aergo/contract/link"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/ethereum"
	"aergo/contract/link/via"
	"aergo/contract/link/witness"
	"aergo/internal/problem"
	"aergo/repo"
)

// Client returns a client that supports every kind of link. The caller must close it.
func Client(api repo.API, opts repo.Options) *links.Client {
	return &links.Client{API: api, Options: opts, Kinds: map[string]links.Opener{
		link.Aergo:           links.OpenLedger,
		witness.DatabaseKind: openWitnessed,
		bitcoin.Name:         bitcoinnode.Open,
		ethereum.Name:        openWitnessed,
		via.Name:             links.OpenVia,
	}}
}

// ErrWitnessed is returned for a link that has no proofs to fetch, because only witnesses can add its rows.
// The returned error also wraps errors.ErrUnsupported.
var ErrWitnessed = problem.New("witness.needed", "only its witnesses can add rows")

func openWitnessed(_ context.Context, _ *links.Client, l *link.Link) (links.Source, error) {
	target := "a database"
	if l.Kind == ethereum.Name {
		target = "Ethereum"
	}
	return nil, fmt.Errorf("link %s points to %s: %w%.0w", l.Name, target, ErrWitnessed, errors.ErrUnsupported) // %.0w prints nothing
}
