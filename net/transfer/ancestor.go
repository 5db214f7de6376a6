package transfer

import (
	"context"
	"math"

	"aergo/repo"
	"aergo/repo/object"
)

// maxDescent limits the number of parent links that a server follows for one ancestor request.
const maxDescent = 1 << 16

// ancestor is the message that requests the ancestor of Block at Height. The server answers with another
// ancestor message for the block that it has reached, which is higher if it stopped at maxDescent.
type ancestor struct {
	Block  object.Hash
	Height uint64
}

func (m *ancestor) fields(c *coder) {
	c.begin(numberAncestor, 3)
	c.Hash(&m.Block)
	c.Uint(&m.Height)
}

// Ancestor returns the ancestor of block at the given height, following parent links. The server's answer is
// not verified.
func (c *Client) Ancestor(ctx context.Context, block object.Hash, height uint64) (object.Hash, error) {
	at := ancestor{Block: block, Height: math.MaxUint64}
	err := c.withStream(ctx, func(w *wire) error {
		for at.Height > height {
			next, err := call[*ancestor](w, &ancestor{at.Block, height})
			if err != nil {
				return err
			}
			if next.Height > height && next.Height > at.Height-min(at.Height, maxDescent) {
				return unexpected(next)
			}
			at = *next
		}
		return nil
	})
	return at.Block, err
}

// ancestor answers an ancestor request by following parent links down to the requested height.
func (s *Server) ancestor(ctx context.Context, w *wire, from repo.Source, m *ancestor) error {
	for id, steps := m.Block, 0; ; steps++ {
		h, err := object.GetHeader(ctx, from, id)
		if err != nil {
			return err
		}
		if h.Height <= m.Height || steps == maxDescent {
			return w.send(&ancestor{id, h.Height})
		}
		id = h.Parent
	}
}
