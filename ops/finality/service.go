package finality

import (
	"context"

	"aergo/consensus/lightclient"
	"aergo/ops/plumbing"
)

// Service provides the operations of this package for one repository.
type Service struct{ in *plumbing.Repository }

// Of returns a [Service] that runs this package's operations on r.
func Of(r *plumbing.Repository) Service { return Service{r} }

// Finality returns the proof that SetFinality has stored last, nil if there is none.
func (v Service) Finality(ctx context.Context) (*lightclient.Finality, error) {
	return Newest(ctx, v.in)
}

// Attest returns the newest proof of finality, without the parts that the caller already has from an earlier
// proof.
func (v Service) Attest(ctx context.Context, known AttestRequest) (Attestation, error) {
	return Attest(ctx, v.in, known)
}
