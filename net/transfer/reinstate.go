package transfer

import (
	"context"

	"aergo/ops/exchange"
	"aergo/repo"
)

// maxReinstatedHeads is two for each branch that a Directory can protect.
const maxReinstatedHeads = 2048

// reinstate is the message that offers a server the blocks that its Directory has lost. The server requests
// their objects as in a merge, and answers with a bringReply.
type reinstate struct{ exchange.Reinstatement }

func (m *reinstate) fields(c *coder) {
	c.begin(numberReinstate, 3)
	c.Hash(&m.Directory)
	c.hashes(&m.Heads, maxReinstatedHeads)
}

// Reinstate implements exchange.Reinstater.
func (c *Client) Reinstate(ctx context.Context, from repo.Source, req exchange.Reinstatement) error {
	var out *bringReply
	err := c.withStream(ctx, func(w *wire) error {
		if err := w.send(&reinstate{req}); err != nil {
			return err
		}
		sent := w.meter.sent.Load()
		answer, err := c.serveObjects(ctx, w, from, from)
		if err == nil && w.meter.sent.Load() == sent { // the server has asked for nothing
			err = checkKnown(answer)
		}
		out, err = expect[*bringReply](answer, err)
		return err
	})
	if err != nil {
		return err
	}
	return out.Failed.failure()
}

// reinstate handles a reinstate request. The repository checks the peer's rights before it requests anything.
func (s *Server) reinstate(ctx context.Context, w *wire, r Repository, peer, name string, m *reinstate) error {
	to, ok := r.(exchange.Reinstater)
	if !ok {
		return unexpected(m)
	}

	failed, err := s.takeFromClient(ctx, w, peer, name, func(ctx context.Context, from *pushedSource) error {
		return to.Reinstate(ctx, from, m.Reinstatement)
	})
	if err != nil {
		return err
	}

	return w.send(&bringReply{failed})
}

var _ exchange.Reinstater = (*Client)(nil)
