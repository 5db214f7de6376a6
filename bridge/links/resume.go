package links

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/via"
	"aergo/internal/hint"
	"aergo/internal/problem"
)

// ErrDropped is returned when a link or its route would rely on a block that the other ledger has dropped.
var ErrDropped = problem.New("links.dropped", "the other ledger no longer has that block")

// Resume unfreezes a link and lets it continue from a height, marking the quotes from later blocks as
// dropped. wanted gives the expected trust settings, as for [Client.Discover]; its zero value keeps the
// link's settings. It returns the link as it is stored.
func (c *Client) Resume(ctx context.Context, l *link.Link, height uint64, wanted link.Trust) (*link.Link, error) {
	quotes, err := c.Quotes(ctx, l.Name)
	if err != nil {
		return nil, err
	}
	next := *l
	next.Frozen = ""
	if height < l.Height {
		next.Block = link.Block{Height: height}
	}

	call := Call{Function: "resume", Args: []lang.Value{link.Text(l.Name), link.Number(height), {}}, Steps: stepsFor(quotes)}
	var before []Call
	switch l.Kind {
	case link.Aergo:
		err = c.rediscover(ctx, l, &next, wanted)
	case via.Name:
		before, err = c.followFirstLinks(ctx, l), c.pinRoutes(ctx, &next)
	}
	if err != nil {
		return nil, err
	}
	if HasHistory(l) {
		call.Args[2] = link.Text(next.Trust)
		if err := c.checkIntact(ctx, l, height); err != nil {
			return nil, err
		}
	}
	return c.storeAndFollow(ctx, fmt.Sprintf("Resume link %s from height %d", l.Name, height), &next, append(before, call)...)
}

// HasHistory reports whether l leads to a repository, so that the followed blocks can be compared with that
// repository's history.
func HasHistory(l *link.Link) bool { return l.Kind == link.Aergo || l.Kind == via.Name }

// checkIntact refuses to resume a link at height if the link would then still trust blocks that the linked
// ledger has dropped from its history.
func (c *Client) checkIntact(ctx context.Context, l *link.Link, height uint64) error {
	kept, err := c.IntactHeight(ctx, l)
	switch {
	case errors.Is(err, ErrNoAddress):
		return nil
	case err != nil || height <= kept || height > l.Height:
		return err
	}
	return hint.With(
		fmt.Errorf("height %d of %s: %w; quotes up to height %d are still valid", height, l.Name, ErrDropped, kept),
		fmt.Sprintf("its history was rewritten; give a lower height: aergo link resume %s --height %d", l.Name, kept))
}

// rediscover sets next.Trust to the trust settings with which a resumed link continues.
func (c *Client) rediscover(ctx context.Context, l, next *link.Link, wanted link.Trust) error {
	was, err := link.ParseTrust(l.Trust)
	if err != nil {
		return err
	}
	if wanted.Key.IsZero() && wanted.Delegates.IsZero() {
		wanted = link.Trust{
			Key: was.Key, Directory: cmp.Or(wanted.Directory, was.Directory),
			Delegates: was.Delegates, Chain: was.Chain, Changed: was.Changed,
		}
	}
	if c.Address(l) == "" { // the ledger cannot be asked, so accept any proof made from now on
		if !wanted.Directory.IsZero() && wanted.Directory != was.Directory {
			return fmt.Errorf("%s: %w", l.Name, ErrNoAddress)
		}
		wanted.Branch, wanted.SinceMillis = was.Branch, c.NowMillis()
		next.Trust = wanted.String()
		return nil
	}
	if err := c.Discover(ctx, next, wanted); err != nil {
		return err
	}

	// A head older than the followed block means that the branch was reset, and an unknown number of later
	// blocks was dropped. So accept only blocks made from now on.
	t, err := link.ParseTrust(next.Trust)
	if t.SinceMillis <= l.TimeMillis && t.Start != l.ID {
		t.SinceMillis = max(c.NowMillis(), l.TimeMillis+1)
	}
	next.Trust = t.String()
	return err
}

// IntactHeight returns the greatest height up to which the repository of a link still has all blocks that
// were followed or quoted. HasHistory(l) must be true.
func (c *Client) IntactHeight(ctx context.Context, l *link.Link) (height uint64, err error) {
	quotes, err := c.Quotes(ctx, l.Name)
	if err != nil {
		return 0, err
	}
	var s *Ledger
	if l.Kind == via.Name {
		s, _, err = c.openBestRoute(ctx, l, false)
	} else {
		s, err = dialLedger(ctx, c, l, link.Trust{})
	}
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()

	blocks := []link.Block{l.Block}
	for _, q := range quotes {
		if !q.Dropped {
			blocks = append(blocks, q.Block)
		}
	}
	slices.SortFunc(blocks, func(a, b link.Block) int { return cmp.Compare(b.Height, a.Height) })

	at := s.head
	height = min(l.Height, at.Height)
	for _, b := range blocks {
		if b.Height > height || b.ID.IsZero() {
			continue
		}
		if at, err = s.ancestor(ctx, at, b.Height); err != nil {
			return 0, err
		}
		if at.id != b.ID {
			height = max(b.Height, 1) - 1
		}
	}
	return height, nil
}

// Change stores the address, depth, delay and maximum age of l in the link of the same name.
func (c *Client) Change(ctx context.Context, l *link.Link) error {
	return c.Submit(ctx, "Change link "+l.Name, Call{Function: "change", Args: []lang.Value{
		link.Text(l.Name), link.Text(l.Address), link.Number(l.Depth), link.Number(l.DelayMillis), link.Number(l.MaxAgeMillis),
	}})
}
