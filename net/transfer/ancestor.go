package transfer

import (
	"context"
	"errors"
	"fmt"
	"math"

	"aergo/internal/hint"
	"aergo/repo"
	"aergo/repo/object"
)

// maxDescent bounds how far a server goes down for one ancestor.
const maxDescent = 1 << 16

// ancestor asks for the block at a height on the way to a later one, and is answered by an ancestor with the
// block that the server has come to. There is none before versionWatch.
type ancestor struct {
	Block  object.Hash
	Height uint64
}

func (m *ancestor) size() int { return 3 }
func (m *ancestor) append(b []byte) []byte {
	return object.AppendUint(object.AppendHash(head(b, m, numberAncestor), m.Block), m.Height)
}
func (m *ancestor) read(r *object.Reader) { m.Block, m.Height = r.Hash(), r.Uint() }

// Ancestor returns the block at a height that the parents of a block lead to, on the server's word. The error
// wraps errors.ErrUnsupported if the server is of an earlier version.
func (c *Client) Ancestor(ctx context.Context, block object.Hash, height uint64) (object.Hash, error) {
	at, isKnown := ancestor{Block: block, Height: math.MaxUint64}, false
	err := c.withStream(ctx, func(w *wire) error {
		for isKnown = c.home.Version >= versionWatch; isKnown && at.Height > height; {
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
	if err == nil && !isKnown {
		err = hint.With(fmt.Errorf("the remote cannot look up ancestors: %w", errors.ErrUnsupported),
			"ask the remote's operator to install a newer version of aergo")
	}
	return at.Block, err
}

// ancestor goes down from a block towards a height.
func (s *Server) ancestor(ctx context.Context, w *wire, from repo.Source, m *ancestor) error {
	for id, steps := m.Block, 0; ; steps++ {
		raw, err := from.Get(ctx, id)
		if err != nil {
			return err
		}
		h, err := object.DecodeHeader(raw)
		if err != nil {
			return err
		}
		if h.Height <= m.Height || steps == maxDescent {
			return w.send(&ancestor{id, h.Height})
		}
		id = h.Parent
	}
}
