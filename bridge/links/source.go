package links

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/relation"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/table"
)

var (
	// ErrFrozen says that a link takes no proofs until it is resumed.
	ErrFrozen = problem.New("links.frozen", "link is frozen")
	// ErrContradicted is wrapped by every *Contradiction.
	ErrContradicted = problem.New("links.contradicted", "contradicts the history that the link has followed")
	// ErrNoAddress says that nobody has said where the ledger of a link is.
	ErrNoAddress = problem.New("links.no-address", "the link has no address")
	// ErrTooEarly says that the other ledger has no block yet that the link may follow.
	ErrTooEarly = problem.New("links.too-early", "no block can be followed yet")
	// ErrTooLarge says that a proof does not fit into a call.
	ErrTooLarge = problem.New("links.too-large", "the proof is too large")
)

// Opener opens the other ledger of a link of one kind, at the newest block that the link's policy lets it
// follow. The error is a *Contradiction if the ledger does not continue from the link's block.
type Opener func(ctx context.Context, c *Client, l *link.Link) (Source, error)

// Source is another ledger at one block. The caller closes it.
type Source interface {
	Block() link.Block
	// Keys returns the keys of a table that words name, as the command line takes them; without words, those
	// of all rows.
	Keys(ctx context.Context, table string, words ...string) ([][]lang.Value, error)
	// Prove returns a proof of the block and of rows, or of their absence; without a table, of the block
	// alone. The error wraps ErrTooLarge if fewer keys are to be asked for, and repo.ErrNoTable if there is
	// no such table.
	Prove(ctx context.Context, table string, keys ...[]lang.Value) ([]byte, error)
	Close() error
}

// Contradiction is the error about a ledger that does not continue from the block that its link has followed.
type Contradiction struct {
	Link, Why string
	Evidence  []byte // a proof by which follow freezes the link; nil if there is none, as when blocks have only gone
}

func (c *Contradiction) Error() string {
	return fmt.Sprintf("%s %v: %s", c.Link, ErrContradicted, c.Why)
}

// Unwrap returns ErrContradicted.
func (c *Contradiction) Unwrap() error { return ErrContradicted }

// Open opens the other ledger of a link, by its kind. The error wraps ErrFrozen if the link is frozen.
func (c *Client) Open(ctx context.Context, l *link.Link) (Source, error) {
	if l.Frozen != "" {
		return nil, hint.With(fmt.Errorf("%s: %w: %s", l.Name, ErrFrozen, l.Frozen), "ask an administrator to run aergo link resume "+l.Name)
	}
	open := c.Kinds[l.Kind]
	if open == nil {
		return nil, hint.With(
			fmt.Errorf("link %s: %w: aergo cannot fetch proofs from a ledger of kind %s", l.Name, errors.ErrUnsupported, l.Kind),
			"get a proof from the other ledger, and run aergo quote LINK --proof FILE")
	}
	return open(ctx, c, l)
}

// Prove returns a proof of rows of a link's ledger at the newest block that it may follow, and that block.
func (c *Client) Prove(ctx context.Context, l *link.Link, table string, keys ...[]lang.Value) (_ []byte, _ link.Block, err error) {
	s, err := c.Open(ctx, l)
	if err != nil {
		return nil, link.Block{}, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()

	proof, err := s.Prove(ctx, table, keys...)
	return proof, s.Block(), err
}

// Address returns where the proofs of a link are fetched.
func (c *Client) Address(l *link.Link) string {
	if c.Getenv == nil {
		return cmp.Or(c.From[l.Name], l.Address)
	}
	return cmp.Or(c.From[l.Name], c.Getenv("AERGO_LINK_"+strings.ToUpper(l.Name)), l.Address)
}

// Dial opens a repository by its path or its address. The caller calls done, and does not close it:
// connections over the network are kept until the client is closed.
func (c *Client) Dial(ctx context.Context, address string) (_ repo.Remote, done func() error, err error) {
	if address == Forwarded {
		return nil, nil, ErrNotForwarded
	}
	if scheme, _, ok := strings.Cut(address, "://"); !ok || scheme == "file" {
		if c.Options.OpenPath == nil {
			return nil, nil, fmt.Errorf("%q: %w", address, repo.ErrNoRemote)
		}
		r, err := c.Options.OpenPath(ctx, address)
		if err != nil {
			return nil, nil, fmt.Errorf("%q: %w", address, err)
		}
		return repo.AsRemote(r), r.Close, nil
	}

	if c.remotes[address] == nil {
		if c.Options.Dial == nil {
			return nil, nil, fmt.Errorf("%q: %w", address, repo.ErrNoRemote)
		}
		r, err := c.Options.Dial(ctx, address)
		if err != nil {
			return nil, nil, err // which names the host; the address may have a password
		}
		if c.remotes == nil {
			c.remotes = map[string]repo.Remote{}
		}
		c.remotes[address] = r
	}
	return c.remotes[address], func() error { return nil }, nil
}

// recordOf returns a stored row of a table. Values that are stored by themselves are NULL.
func recordOf(name string, schema *table.Schema, tuple, data []byte) (link.Record, error) {
	t := relation.Of(name, schema)
	if t == nil {
		return nil, fmt.Errorf("table %s: %w", name, ErrNoKey)
	}

	r, row := link.Record{}, &relation.Row{Table: t, Tuple: tuple, Data: data, HasFiles: true}
	for i, c := range t.Columns {
		v, err := row.Value(i)
		if err != nil && !errors.As(err, new(*lang.Refusal)) {
			return nil, err
		}
		r[c.Name] = v
	}
	return r, nil
}
