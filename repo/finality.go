package repo

import "aergo/ops/finality"

type (
	finalityService = finality.Service
	// AttestRequest asks a repository for the proof of its newest final block (a Finality), without the parts
	// of the proof that the caller already has.
	AttestRequest = finality.AttestRequest
	// Attestation proves the newest final block of a repository's network.
	Attestation = finality.Attestation
	// Attester is a Remote that can prove the newest final block of its network, if it has a network.
	Attester = finality.Attester
)

// ErrNoFinality says that no network runs the repository, or that no certificate proves the block final.
var ErrNoFinality = finality.ErrNoFinality
