package finality

import (
	"context"
	"fmt"

	"aergo/consensus/lightclient"
	"aergo/internal/hint"
	"aergo/ops/plumbing"
)

// AttestRequest asks a repository for its newest proof of finality, without the parts of the proof that the
// caller already has.
type AttestRequest struct {
	Changes uint64 // the height up to which the caller knows all changes of delegates
	Size    uint64 // the size of the log of final blocks that the caller knows; 0 for none
}

// Attestation proves the newest final block of a repository's network.
type Attestation struct {
	Finality *lightclient.Finality   // without the changes that the caller knows; nil if no network runs the repository
	Then     lightclient.Consistency // proves that the log extends the known log; empty if that is empty or longer
}

// Attester is a Remote that can prove the newest final block of its network, if it has one.
type Attester interface {
	Attest(ctx context.Context, known AttestRequest) (Attestation, error)
}

// Attest returns the newest proof of finality. known describes an earlier proof that the caller may have, so
// that the result can omit the parts that the caller has already.
func Attest(ctx context.Context, r *plumbing.Repository, known AttestRequest) (Attestation, error) {
	f, err := Newest(ctx, r)
	if f == nil || err != nil {
		return Attestation{}, err
	}
	out := Attestation{Finality: f.Since(known.Changes)}
	if known.Size > 0 && known.Size <= f.Height() {
		out.Then, err = ProveConsistency(ctx, r, known.Size, f.Height())
	}
	return out, err
}

// ProveConsistency proves that the log of final blocks at a later size extends the log at an earlier size.
// The parameter then is the earlier number of blocks, and the parameter now is the later number.
func ProveConsistency(ctx context.Context, r *plumbing.Repository, then, now uint64) (lightclient.Consistency, error) {
	ids, err := Blocks(ctx, r)
	if err != nil {
		return lightclient.Consistency{}, err
	}
	if uint64(len(ids)) < now {
		return lightclient.Consistency{}, hint.With(
			fmt.Errorf("log of %d blocks: %w: only the network's nodes have the complete log", now, ErrNoFinality),
			"use a node of the network instead of a clone; aergo network status lists their addresses")
	}
	return lightclient.ProveConsistency(ids[:now], then)
}
