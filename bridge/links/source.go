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
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/table"
)

var (
	// ErrFrozen is returned for a frozen link, which accepts no proofs until it is resumed.
	ErrFrozen = problem.New("links.frozen", "link is frozen")
	// ErrContradicted is wrapped by every *Contradiction.
	ErrContradicted = problem.New("links.contradicted", "contradicts the history that the link has followed")
	// ErrNoAddress is returned when no address is known for a link's ledger.
	ErrNoAddress = problem.New("links.no-address", "the link has no address")
	// ErrTooEarly is returned when the other ledger has no block yet that the link may follow.
	ErrTooEarly = problem.New("links.too-early", "no block can be followed yet")
	// ErrTooLarge is returned when a proof does not fit in a call.
	ErrTooLarge = problem.New("links.too-large", "the proof is too large")
)

// Opener opens the other ledger of a link of one kind, at the newest block that the link's policy lets it
// follow. The error is a *Contradiction if the ledger does not continue from the link's block.
type Opener func(ctx context.Context, c *Client, l *link.Link) (Source, error)

// Source is another ledger at one block. The caller closes it.
type Source interface {
	Block() link.Block
	// Keys parses keys of a table from their command-line syntax. Without words, it returns the keys of all
	// rows.
	Keys(ctx context.Context, table string, words ...string) ([][]lang.Value, error)
	// Prove returns a proof of the block and of the rows with the given keys, or of their absence. If table
	// is empty, it proves only the block. The error wraps ErrTooLarge if the caller should ask for fewer
	// keys, and repo.ErrNoTable if there is no such table.
	Prove(ctx context.Context, table string, keys ...[]lang.Value) ([]byte, error)
	Close() error
}

// Contradiction is the error about a ledger that does not continue from the block that its link has followed.
type Contradiction struct {
	Link, Why string
	Evidence  []byte // a proof with which follow freezes the link; nil if blocks were only dropped
}

func (c *Contradiction) Error() string {
	return fmt.Sprintf("%s %v: %s", c.Link, ErrContradicted, c.Why)
}

// Unwrap returns ErrContradicted.
func (c *Contradiction) Unwrap() error { return ErrContradicted }

// Open opens the other ledger of a link, with the function that c.Kinds has for the link's kind. The error
// wraps ErrFrozen if the link is frozen, which lasts until an administrator resumes it.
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

// Prove returns a proof of rows of the linked ledger, and the block at which the rows are proven. That is the
// newest block that the link l may accept.
func (c *Client) Prove(ctx context.Context, l *link.Link, table string, keys ...[]lang.Value) (_ []byte, _ link.Block, err error) {
	s, err := c.Open(ctx, l)
	if err != nil {
		return nil, link.Block{}, err
	}
	defer func() { err = errors.Join(err, s.Close()) }()

	proof, err := s.Prove(ctx, table, keys...)
	return proof, s.Block(), err
}

// Address returns the address from which a link's proofs are fetched: its entry in c.From, the variable
// AERGO_LINK_NAME, or the link's own address, in that order.
func (c *Client) Address(l *link.Link) string {
	if c.Getenv == nil {
		return cmp.Or(c.From[l.Name], l.Address)
	}
	return cmp.Or(c.From[l.Name], c.Getenv("AERGO_LINK_"+strings.ToUpper(l.Name)), l.Address)
}

// Dial opens a repository by its path or network address. The caller must call done instead of closing the
// remote, because network connections are reused until the client is closed.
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
			return nil, nil, err // err names the host; the address may contain a password
		}
		lists.Put(&c.remotes, address, r)
	}
	return c.remotes[address], func() error { return nil }, nil
}

// recordOf decodes a stored row of a table. Long values, which are stored outside the row, become NULL.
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
