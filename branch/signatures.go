package branch

import (
	"context"
	"errors"
	"fmt"

	"aergo/repo/key"
	"aergo/repo/object"
)

// signatureBatch collects the signatures of the blocks under validation. They are verified as a batch, which
// is several times faster than one by one.
type signatureBatch struct {
	verifier *key.Verifier
	lineage  object.Hash
	done     chan struct{}
	err      error // valid once done is closed
}

func (l *Ledger) newSignatureBatch() *signatureBatch {
	return &signatureBatch{verifier: key.NewVerifier(l.Keys), lineage: l.Directory.Lineage}
}

// add queues sig, signer's signature of the record with the given id, for verification.
func (s *signatureBatch) add(domain key.Domain, signer object.Identity, id object.Hash, sig key.Signature) {
	s.verifier.Add(key.Public(signer.Key), domain, s.lineage, id, sig)
}

// start begins verification in the background. No signature may be added afterwards.
func (s *signatureBatch) start(ctx context.Context, workers int) {
	s.done = make(chan struct{})
	go func() {
		defer close(s.done)
		s.err = s.verifier.VerifyAll(ctx, workers)
	}()
}

// wait waits for the verification. The error names the first bad signature, in the order of addition.
func (s *signatureBatch) wait() error {
	<-s.done
	if bad, ok := errors.AsType[*key.BatchError](s.err); ok {
		return fmt.Errorf("%w: %s: %w", SignatureFault(bad.Domain), bad.ID.Short(), s.err)
	}
	return s.err
}
