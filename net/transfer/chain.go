package transfer

import (
	"context"
	"fmt"
	"maps"

	"aergo/internal/lists"
	"aergo/repo/object"
)

// firstHistory is the limit of the first history request. Each further request has four times the limit, so
// that a peer that lacks few blocks gets a short list, and a long chain takes few requests.
const firstHistory = 16

// advance fetches the headers of some blocks of the frontier g.edge, and of as many of their ancestors as the
// other side lists. It then replaces these blocks in the frontier with the missing blocks that come next.
func (g *gatherer) advance(ctx context.Context) error {
	at := max(0, len(g.edge)-maxHeads)
	part := g.edge[at:]
	next, err := g.fetchSegment(ctx, part, max(1, g.limit>>(2*g.shrink)))
	if err != nil {
		return err
	}
	g.edge = append(g.edge[:at], next...)
	g.limit = min(4*g.limit, maxHistory)
	return nil
}

// fetchSegment fetches the headers of the blocks in edge and of some of their ancestors, and returns the
// missing blocks whose headers must be fetched next. It may be called again after a lost connection.
func (g *gatherer) fetchSegment(ctx context.Context, edge []object.Hash, limit int) ([]object.Hash, error) {
	lacking := lists.Filter(edge, func(h object.Hash) bool { return !g.spool.has(h) })
	if len(lacking) > 0 {
		listed, err := g.ask.history(lacking, limit)
		if err != nil {
			return nil, err
		}
		if err := g.fetchHeaders(ctx, lacking, listed); err != nil {
			return nil, err
		}
	}
	return g.findMissing(ctx, edge) // sends no request, so a lost connection cannot interrupt it
}

// fetchHeaders fetches the headers of the blocks in lacking, and of the blocks that the other side listed as
// their history. It rejects a listed block that no earlier block links to.
func (g *gatherer) fetchHeaders(ctx context.Context, lacking, listed []object.Hash) error {
	linked := map[object.Hash]bool{}
	link := func(data []byte) {
		if b, err := object.DecodeHeader(data); err == nil {
			for _, to := range blockLinks(b) {
				linked[to] = true
			}
		}
	}
	order := append([]object.Hash(nil), lacking...)
	for _, h := range lacking {
		linked[h] = true
	}
	asked := maps.Clone(linked)
	for _, h := range listed {
		if data, ok := g.readSpooled(ctx, h); ok {
			link(data) // already spooled, so its link was checked when it arrived
			continue
		}
		known, err := g.walk.Known(ctx, h)
		if err != nil {
			return err
		}
		if !known && !asked[h] {
			asked[h] = true
			order = append(order, h)
		}
	}
	for len(order) > 0 {
		part := order[:min(len(order), g.requestSize())]
		order = order[len(part):]
		if err := g.ask.want(part); err != nil {
			return err
		}
		for len(part) > 0 {
			err := g.ask.receive(func(r reply) error {
				h := part[0]
				part = part[1:]
				if len(r.data) > 0 && !linked[h] {
					return fmt.Errorf("block %s: %w: it was listed, but is not in the history", h.Short(), ErrProtocol)
				}
				link(r.data)
				return g.store(h, r)
			})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// findMissing follows the block headers that have been received so far (see [spool]), starting from the
// blocks in the argument edge. It returns the reachable blocks whose headers have not been received. It omits
// the blocks in edge themselves: if such a block is still missing, the other side does not have it, and the
// repository reports that when it needs the block.
func (g *gatherer) findMissing(ctx context.Context, edge []object.Hash) (next []object.Hash, err error) {
	queue := append([]object.Hash(nil), edge...)
	for i := 0; i < len(queue); i++ {
		h := queue[i]
		data, ok := g.readSpooled(ctx, h)
		if !ok {
			if i >= len(edge) {
				next = append(next, h)
			}
			continue
		}
		b, err := object.DecodeHeader(data)
		if err != nil {
			if err := g.expand(ctx, link{h, roleAny}, data); err != nil {
				return nil, err
			}
			continue
		}
		g.chain = append(g.chain, h)
		for _, to := range blockLinks(b) {
			fresh, err := g.isNewlyMissing(ctx, to)
			if err != nil {
				return nil, err
			}
			if fresh {
				queue = append(queue, to)
			}
		}
	}
	return next, nil
}
