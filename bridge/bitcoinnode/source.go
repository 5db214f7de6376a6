package bitcoinnode

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"aergo/bridge/links"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/bitcoin/block"
	"aergo/contract/link/witness"
	"aergo/internal/hint"
	"aergo/internal/problem"
)

// ErrNoTransaction says that something else is to be quoted than transactions by their ids.
var ErrNoTransaction = problem.New("witness.transaction", "a Bitcoin link can quote only outputs, by transaction ID")

// ErrNoScript says that a word is neither an address nor a script.
var ErrNoScript = problem.New("witness.script", "not a Bitcoin address, or a script in small hexadecimal digits")

// Discover fills in the kind, the lineage and the trust of a link, trusting the node. The link starts at the
// last block that is deep enough and begins a difficulty period.
func (n *Node) Discover(ctx context.Context, l *link.Link, t *witness.Trust) error {
	genesis, err := n.Header(ctx, 0)
	if err != nil {
		return err
	}
	height, err := n.Height(ctx)
	if err != nil {
		return err
	}

	height = (height - min(height, l.Depth)) / block.Period * block.Period
	start, err := n.Header(ctx, height)
	l.Kind, l.Lineage = bitcoin.Name, genesis.Hash().Reversed()
	l.Trust = t.WithChain(bitcoin.Chain{Start: hex.EncodeToString(start[:]), Height: height})
	return err
}

// Source is a node, and what a link has of its chain. It implements links.Source.
type Source struct {
	*Node
	client *links.Client
	link   *link.Link

	found   map[string]*transaction // by id
	headers []byte                  // that proofs bring
	block   link.Block              // the last of those, or else one that the link can confirm by now
}

// Dial returns the source of a link, which brings no headers yet.
func Dial(ctx context.Context, c *links.Client, l *link.Link) (*Source, error) {
	node, err := New(c.Address(l))
	if err != nil {
		return nil, err
	}
	genesis, err := node.Header(ctx, 0)
	if err == nil && genesis.Hash().Reversed() != l.Lineage {
		err = hint.With(fmt.Errorf("the node follows a different chain than link %s: %w", l.Name, links.ErrUntrusted),
			hintOtherNode(l))
	}
	return &Source{Node: node, client: c, link: l, block: l.Block, found: map[string]*transaction{}}, err
}

// Open is the links.Opener of the kind. Its proofs bring no headers if the link has witnesses for that.
func Open(ctx context.Context, c *links.Client, l *link.Link) (links.Source, error) {
	t, _, err := bitcoin.ChainOf(l)
	if err != nil {
		return nil, err
	}
	s, err := Dial(ctx, c, l)
	if err != nil {
		return nil, err
	}
	if err := s.advanceIfConfirmable(ctx); err != nil || t.NeedsWitnesses() {
		return s, err
	}

	headers, last, err := s.NewHeaders(ctx)
	if last != nil {
		s.headers, s.block = headers, last.Block()
		s.block.Height = max(last.Height, l.Height) // a heavier chain can be shorter
	}
	return s, err
}

// Entry returns what the link has of a header, nil if nothing.
func (s *Source) Entry(ctx context.Context, hash string) (*bitcoin.Entry, error) {
	r, err := s.client.Record(ctx, bitcoin.Headers, link.Text(s.link.Name), link.Text(hash))
	return bitcoin.EntryOf(r), err
}

// advanceIfConfirmable moves the source to the block after the link's, if the link has that header and would
// confirm it now.
func (s *Source) advanceIfConfirmable(ctx context.Context) error {
	_, chain, err := bitcoin.ChainOf(s.link)
	if err != nil {
		return err
	}

	e, err := s.Entry(ctx, chain.Tip)
	if e == nil || e.Height <= s.link.Height+s.link.Depth {
		return err
	}
	for err == nil && e.Height > s.link.Height+1 {
		e, err = s.Entry(ctx, e.Parent().String())
	}
	if err == nil && e.IsOldEnough(s.link, s.client.NowMillis()) {
		s.block = e.Block()
	}
	return err
}

// NewHeaders returns the headers of the node's best chain that the link lacks, as many as fit a proof, and
// the last of them, which is nil if there are none.
func (s *Source) NewHeaders(ctx context.Context) (headers []byte, last *bitcoin.Entry, err error) {
	best, err := s.Height(ctx)
	if err != nil {
		return nil, nil, err
	}
	known, err := s.lastKnown(ctx, best)
	if err != nil {
		return nil, nil, err
	}

	for height := known + 1; height <= min(best, known+bitcoin.MaxHeaders); height++ {
		h, err := s.Header(ctx, height)
		if err != nil {
			return nil, nil, err
		}
		if last != nil && h.Parent() != last.Hash() { // the node has changed to another chain meanwhile
			break
		}
		headers, last = append(headers, h[:]...), &bitcoin.Entry{Header: h, Height: height}
	}
	return headers, last, nil
}

// lastKnown returns the height up to which the link has the node's chain. It has the parent of each header
// that it has, so halving finds that.
func (s *Source) lastKnown(ctx context.Context, best uint64) (uint64, error) {
	_, chain, err := bitcoin.ChainOf(s.link)
	if err != nil {
		return 0, err
	}

	known, unknown := chain.Height, best+1 // the first height that may be unknown, and the first that is
	for known < unknown {
		middle := known + (unknown-known)/2
		h, err := s.Header(ctx, middle)
		if err != nil {
			return 0, err
		}
		if e, err := s.Entry(ctx, h.Hash().String()); err != nil {
			return 0, err
		} else if e == nil {
			unknown = middle
		} else {
			known = middle + 1
		}
	}
	if known == chain.Height {
		return 0, hint.With(
			fmt.Errorf("the node lacks block %d, at which link %s starts: %w", chain.Height, s.link.Name, links.ErrUntrusted),
			hintOtherNode(s.link))
	}
	return known - 1, nil
}

// Block implements links.Source. The link confirms no later one by a proof, and often only an earlier one.
// Once Keys has found transactions, it is the block of the last one.
func (s *Source) Block() link.Block { return s.block }

// Keys implements links.Source. A word is the id of a transaction or the key of an output, and stands for all
// outputs.
func (s *Source) Keys(ctx context.Context, table string, words ...string) (keys [][]lang.Value, err error) {
	if table == bitcoin.Unspent {
		return nil, hint.With(fmt.Errorf("%w%.0w", ErrNoTransaction, errors.ErrUnsupported), // which prints nothing
			"its witnesses must run aergo link witness "+s.link.Name+" unspent")
	}
	if table != bitcoin.Outputs || len(words) == 0 {
		return nil, ErrNoTransaction
	}

	var last *bitcoin.Entry
	for _, word := range words {
		digits, _, _ := strings.Cut(strings.TrimPrefix(word, `["`), `"`)
		id, ok := block.ParseHash(digits)
		if !ok {
			return nil, fmt.Errorf("%.70q: %w", word, ErrNoTransaction)
		}
		found, err := s.find(ctx, id)
		if err != nil {
			return nil, err
		}

		for n := range found.outputs {
			keys = append(keys, []lang.Value{lang.OfText(id.String()), lang.OfInt(int64(n))})
		}
		if s.found[id.String()] = found; last == nil || found.Height > last.Height {
			last = &found.Entry
		}
	}

	best, err := s.Height(ctx)
	if err == nil && best < last.Height+s.link.Depth {
		err = hint.With(fmt.Errorf("the transaction is at height %d, and is not confirmed until height %d: %w",
			last.Height, last.Height+s.link.Depth, links.ErrTooEarly), "try again once Bitcoin has mined more blocks")
	}
	s.block = last.Block()
	return keys, err
}

// Prove implements links.Source. A proof is of one transaction, which Keys has found.
func (s *Source) Prove(_ context.Context, _ string, keys ...[]lang.Value) ([]byte, error) {
	p := &bitcoin.Proof{Headers: s.headers}
	for _, key := range keys {
		found := s.found[key[0].Text()]
		if found == nil {
			return nil, ErrNoTransaction
		}
		if p.Inclusion != nil && p.Inclusion != &found.inclusion {
			return nil, links.ErrTooLarge
		}
		p.Block, p.Inclusion = found.Hash(), &found.inclusion
	}

	proof := p.Encode()
	if len(proof) > link.MaxProofBytes {
		return nil, fmt.Errorf("transaction %s: %w", keys[0][0].Text(), links.ErrTooLarge)
	}
	return proof, nil
}

// Close implements links.Source.
func (s *Source) Close() error { return nil }

// hintOtherNode is the advice for a node that cannot serve l.
func hintOtherNode(l *link.Link) string {
	return "set AERGO_LINK_" + strings.ToUpper(l.Name) + " to a Bitcoin node that has the whole chain of this link"
}
