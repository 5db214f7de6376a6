package repo

import "aergo/ops/finality"

type (
	finalityService = finality.Service
	// AttestRequest asks a repository for its newest Finality, without the parts that the caller knows.
	AttestRequest = finality.AttestRequest
	// Attestation proves the newest final block of a repository's network.
	Attestation = finality.Attestation
	// Attester is a Remote that a network may run.
	Attester = finality.Attester
)

// ErrNoFinality says that no network runs the repository, or that the block is not certified.
var ErrNoFinality = finality.ErrNoFinality
