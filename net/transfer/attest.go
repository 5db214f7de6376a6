package transfer

import (
	"context"
	"fmt"

	"aergo/consensus/lightclient"
	"aergo/repo"
)

// attest is the message that requests the finality proof of the network that runs a repository. It is
// answered by an attestReply.
type attest struct{ repo.AttestRequest }

// attestReply is the answer to an [attest] message, which asks for the proof that a network's blocks are
// final.
type attestReply struct {
	Finality []byte // an encoded lightclient.Finality; empty if there is no proof
	Then     lightclient.Consistency
}

func (m *attest) fields(c *coder) {
	c.begin(numberAttest, 3)
	c.Uint(&m.Changes)
	c.Uint(&m.Size)
}

func (m *attestReply) fields(c *coder) {
	c.begin(numberAttested, 3)
	c.copiedBytes(&m.Finality, lightclient.MaxFinalityBytes)
	m.Then.Layout(c.Coder)
}

// Attest implements repo.Attester.
func (c *Client) Attest(ctx context.Context, known repo.AttestRequest) (repo.Attestation, error) {
	var out repo.Attestation
	err := c.withStream(ctx, func(w *wire) error {
		a, err := call[*attestReply](w, &attest{known})
		if err != nil {
			return err
		}
		out = repo.Attestation{Then: a.Then}
		if len(a.Finality) == 0 {
			return nil
		}
		if out.Finality, err = lightclient.DecodeFinality(a.Finality); err != nil {
			return fmt.Errorf("%w: %w", ErrProtocol, err)
		}
		return nil
	})
	return out, err
}

// attest answers an attest request. The answer is empty unless a network runs the repository.
func (s *Server) attest(ctx context.Context, w *wire, r Repository, m *attest) error {
	answer := &attestReply{}
	if by, ok := r.(repo.Attester); ok {
		a, err := by.Attest(ctx, m.AttestRequest)
		if err != nil {
			return err
		}
		answer.Then = a.Then
		if a.Finality != nil {
			answer.Finality = a.Finality.Encode()
		}
	}
	return w.send(answer)
}
