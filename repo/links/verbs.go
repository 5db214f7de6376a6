package links

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"aergo/contract/engine"
	"aergo/contract/link"
	"aergo/contract/link/via"
	"aergo/repo"
)

// Meet asks the repository at a link's address who vouches for it, and fills in kind, lineage, branch and trust. What the
// link and wanted say of them has to be so, or the error wraps ErrUntrusted: wanted may have the key of the owner, or the
// founding delegates. What they do not say is taken on the repository's word.
func (c *Client) Meet(ctx context.Context, l *link.Link, wanted link.Trust) (err error) {
	s, err := dialLedger(ctx, c, l, link.Trust{})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()

	t, f := wanted, s.proof.Finality
	switch {
	case !t.Key.IsZero() || !t.Delegates.IsZero():
	case f != nil:
		t.Delegates = f.Claim().Delegates
	default:
		t.Key = s.head.Producer.Key
	}
	l.Kind, l.Lineage, t.Branch = link.Aergo, cmp.Or(l.Lineage, s.head.Lineage), s.head.Branch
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
	return Call{Function: "add", Args: []engine.Value{
		link.Text(l.Name), link.Text(l.Kind), link.Text(l.Address), link.Hex(l.Lineage), link.Text(l.Branch), link.Text(l.Trust),
		link.Number(l.Depth), link.Number(l.DelayMillis), link.Number(l.MaxAgeMillis),
	}}
}

// ApplyCall returns the call that asks an index to keep a link, which gets no policy.
func ApplyCall(index string, l *link.Link) Call {
	return Call{Contract: index, Function: "apply", Args: AddCall(l).Args[:6]}
}

// Add adds a link, and follows it at once if there is a block to follow. One without a kind is met first, on the word of the
// repository at its address. It returns the link as it is stored.
func (c *Client) Add(ctx context.Context, l *link.Link) (*link.Link, error) {
	if l.Kind == "" {
		if err := c.Meet(ctx, l, link.Trust{}); err != nil {
			return nil, err
		}
	}
	return c.start(ctx, "Link "+l.Name, AddCall(l), l)
}

// start submits a call that leaves a link as given, and follows that if it can.
func (c *Client) start(ctx context.Context, message string, call Call, l *link.Link) (*link.Link, error) {
	calls := []Call{call}
	if l.Kind == link.Aergo || l.Kind == via.Name {
		proof, _, err := c.Prove(ctx, l, "")
		if err != nil && !errors.Is(err, ErrTooEarly) {
			return nil, err
		}
		if err == nil {
			calls = append(calls, CallOf("follow", l.Name, proof))
		}
	}

	if err := c.Submit(ctx, message, calls...); err != nil {
		return nil, err
	}
	return c.Link(ctx, l.Name)
}

// Follow moves a link to the newest block that it may follow, and returns it as it is then. It makes no call if there is no
// later block. If the ledger contradicts itself, the link is frozen, and the error wraps ErrFrozen; where that takes an
// administrator and somebody else calls, it is a *Contradiction.
func (c *Client) Follow(ctx context.Context, l *link.Link) (*link.Link, error) {
	proof, b, err := c.Prove(ctx, l, "")
	if err != nil {
		return nil, c.Convict(ctx, err)
	}
	if b.Height < l.Height || b.ID == l.ID {
		return l, nil
	}

	if err := c.Submit(ctx, fmt.Sprintf("Follow %s to height %d", l.Name, b.Height), CallOf("follow", l.Name, proof)); err != nil {
		return nil, err
	}
	return c.Link(ctx, l.Name)
}

// Convict freezes a link if an error is a *Contradiction, and returns one that wraps ErrFrozen. It returns any other error,
// and one for which the caller may not freeze the link, as it is.
func (c *Client) Convict(ctx context.Context, err error) error {
	found, ok := errors.AsType[*Contradiction](err)
	if !ok {
		return err
	}

	call := CallOf("follow", found.Link, found.Evidence)
	if found.Evidence == nil {
		call = Call{Function: "freeze", Args: []engine.Value{link.Text(found.Link), link.Text(found.Why)}}
	}
	committing := *c
	committing.Pending = false
	if failed := committing.Submit(ctx, "Freeze "+found.Link, call); errors.Is(failed, repo.ErrRefused) {
		return err
	} else if failed != nil {
		return errors.Join(err, failed)
	}
	return fmt.Errorf("%s: %w: %s", found.Link, ErrFrozen, found.Why)
}

// Proofs returns proofs of rows of a source, in as few as it takes. Without keys there is one, of the table's columns.
func Proofs(ctx context.Context, s Source, table string, keys [][]engine.Value) ([][]byte, error) {
	proof, err := s.Prove(ctx, table, keys...)
	if !errors.Is(err, ErrTooLarge) || len(keys) < 2 {
		return [][]byte{proof}, err
	}

	first, err := Proofs(ctx, s, table, keys[:len(keys)/2])
	if err != nil {
		return nil, err
	}
	second, err := Proofs(ctx, s, table, keys[len(keys)/2:])
	return append(first, second...), err
}

// Quote quotes the rows of a table that words name, as Source.Keys takes them.
func (c *Client) Quote(ctx context.Context, name, table string, words ...string) (err error) {
	l, err := c.Link(ctx, name)
	if err != nil {
		return err
	}
	s, err := c.Open(ctx, l)
	if err != nil {
		return c.Convict(ctx, err)
	}
	defer func() { err = errors.Join(err, s.Close()) }()

	keys, err := s.Keys(ctx, table, words...)
	if err != nil {
		return err
	}
	proofs, err := Proofs(ctx, s, table, keys)
	if err != nil {
		return err
	}
	calls := make([]Call, len(proofs))
	for i, proof := range proofs {
		calls[i] = CallOf("quote", name, proof)
	}
	return c.Submit(ctx, "Quote "+name+"."+table, calls...)
}
