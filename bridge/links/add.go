package links

import (
	"cmp"
	"context"
	"errors"

	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/repo/object"
)

// Discover asks the repository at a link's address who vouches for it, and fills in kind, lineage, branch and
// trust. Any of these that the link or wanted already states must match, or the error wraps ErrUntrusted;
// wanted may have the key of the owner, or the founding delegates. The rest is trusted on first use.
func (c *Client) Discover(ctx context.Context, l *link.Link, wanted link.Trust) (err error) {
	s, err := dialLedger(ctx, c, l, link.Trust{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()

	if s.proof.Finality == nil && wanted.Delegates.IsZero() {
		if wanted, err = s.trustOwner(ctx, c, l, wanted); err != nil {
			return err
		}
	}
	if err := s.discover(l, wanted); err != nil {
		return err
	}
	t, err := link.ParseTrust(l.Trust)
	if err == nil {
		err = s.checkSealer(ctx, c, l, t)
	}
	return err
}

// Founders returns the hash of the founding delegates that the repository at a link's address names, zero if
// it has none. This proves nothing.
func (c *Client) Founders(ctx context.Context, l *link.Link) (founders object.Hash, err error) {
	s, err := dialLedger(ctx, c, l, link.Trust{})
	if err != nil {
		return founders, err
	}
	if f := s.proof.Finality; f != nil {
		founders = f.Claim().Delegates
	}
	return founders, s.Close()
}

func (s *Ledger) discover(l *link.Link, wanted link.Trust) error {
	t, f := wanted, s.proof.Finality
	switch {
	case !t.Key.IsZero() || !t.Delegates.IsZero():
	case f != nil:
		t.Delegates = f.Claim().Delegates
	default:
		t.Key = s.sealer
	}
	l.Kind, l.Lineage, t.Branch = link.Aergo, cmp.Or(l.Lineage, s.head.Lineage), s.branch()
	if err := s.check(l, t); err != nil {
		return err
	}

	if f != nil {
		t = t.After(f)
	}
	t.SinceMillis, t.Start = max(t.SinceMillis, s.head.TimeMillis), s.head.id
	l.Trust = t.String()
	return nil
}

// AddCall returns the call that adds a link.
func AddCall(l *link.Link) Call {
	return Call{Function: "add", Args: []lang.Value{
		link.Text(l.Name), link.Text(l.Kind), link.Text(l.Address), link.Hex(l.Lineage), link.Text(l.Branch), link.Text(l.Trust),
		link.Number(l.Depth), link.Number(l.DelayMillis), link.Number(l.MaxAgeMillis),
	}}
}

// ApplyCall returns the call that asks an index to keep a link, which gets no policy.
func ApplyCall(index string, l *link.Link) Call {
	return Call{Contract: index, Function: "apply", Args: AddCall(l).Args[:6]}
}

// Add adds a link, and follows it at once if there is a block to follow. For a link without a kind it calls
// Discover first. It returns the link as it is stored.
func (c *Client) Add(ctx context.Context, l *link.Link) (*link.Link, error) {
	if l.Kind == "" {
		if err := c.Discover(ctx, l, link.Trust{}); err != nil {
			return nil, err
		}
	}
	return c.start(ctx, "Link "+l.Name, l, AddCall(l))
}

// start submits calls that leave a link as given, and follows that if it can. The link may have
// carried messages before, so the same block records the deliveries that came from dropped blocks.
func (c *Client) start(ctx context.Context, message string, l *link.Link, calls ...Call) (*link.Link, error) {
	if HasHistory(l) {
		proof, _, err := c.Prove(ctx, l, "")
		if err != nil && !errors.Is(err, ErrTooEarly) && !errors.Is(err, ErrNoAddress) {
			return nil, err
		}
		if err == nil {
			calls = append(calls, CallOf("follow", l.Name, proof))
		}
	}

	return c.store(ctx, message, calls, l)
}

// store submits the calls that make a link equal l, and returns the stored link. The same block records the
// messages that were delivered from blocks which the other ledger has dropped.
func (c *Client) store(ctx context.Context, message string, calls []Call, l *link.Link) (*link.Link, error) {
	edits, err := c.recordDropped(ctx, l)
	if err != nil {
		return nil, err
	}
	if err := adviseUpgrade(c.submitAfter(ctx, message, edits, calls), calls); err != nil {
		return nil, err
	}
	return c.Link(ctx, l.Name)
}
