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

// ErrNoTransaction is returned for a request to quote anything other than outputs by transaction ID.
var ErrNoTransaction = problem.New("witness.transaction", "a Bitcoin link can quote only outputs, by transaction ID")

// ErrNoScript is returned for an argument that is neither a Bitcoin address nor a script.
var ErrNoScript = problem.New("witness.script", "not a Bitcoin address, or a script in small hexadecimal digits")

// Discover fills in the kind, the lineage and the trust settings of a link, relying on the Bitcoin node's
// answers. The link starts at the last block that begins a difficulty period and has at least l.Depth blocks
// after it.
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

// Source implements links.Source for a link to Bitcoin, by comparing a node's chain with the headers that the
// link has stored.
type Source struct {
	*Node
	client *links.Client
	link   *link.Link

	found   map[string]*minedTransaction // keyed by transaction ID
	headers []byte                       // new headers to include in proofs
	block   link.Block                   // the last new header, or a stored block that the link can confirm now
}

// Dial returns the Source of a link. Unlike Open, it fetches no new headers to include in proofs.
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
	return &Source{Node: node, client: c, link: l, block: l.Block, found: map[string]*minedTransaction{}}, err
}

// Open is the links.Opener for Bitcoin links. Its proofs include new headers, unless the link relies on
// witnesses to supply them.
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

// Entry returns the row of aergo.headers in which the link has stored the Bitcoin header with the given hash,
// or nil if there is none.
func (s *Source) Entry(ctx context.Context, hash string) (*bitcoin.Entry, error) {
	r, err := s.client.Record(ctx, bitcoin.Headers, link.Text(s.link.Name), link.Text(hash))
	return bitcoin.EntryOf(r), err
}

// advanceIfConfirmable moves s to the block that follows the link's confirmed block, if the link has stored
// that block's header and would confirm it now.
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

// NewHeaders returns the headers of the node's best chain that the link lacks, as many as fit in a proof.
// last describes the last header, and is nil if there are none.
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
		if last != nil && h.Parent() != last.Hash() { // the node switched chains during the loop
			break
		}
		headers, last = append(headers, h[:]...), &bitcoin.Entry{Header: h, Height: height}
	}
	return headers, last, nil
}

// lastKnown returns the height up to which the link has stored the node's chain. The link has the parent of
// every header that it stores, so a binary search finds that height.
func (s *Source) lastKnown(ctx context.Context, best uint64) (uint64, error) {
	_, chain, err := bitcoin.ChainOf(s.link)
	if err != nil {
		return 0, err
	}

	known, unknown := chain.Height, best+1 // the first missing height lies in [known, unknown]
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

// Block implements links.Source. The result is an upper bound: a proof from s never makes the link confirm a
// block beyond it, and often confirms only an earlier block. After Keys has found transactions, Block returns
// the highest of their blocks.
func (s *Source) Block() link.Block { return s.block }

// Keys implements links.Source. Each argument is a transaction ID or the key of one of its outputs, and
// selects all outputs of that transaction.
func (s *Source) Keys(ctx context.Context, table string, keyArgs ...string) (keys [][]lang.Value, err error) {
	if table == bitcoin.Unspent {
		return nil, hint.With(fmt.Errorf("%w%.0w", ErrNoTransaction, errors.ErrUnsupported), // %.0w wraps without printing
			"its witnesses must run aergo link witness "+s.link.Name+" unspent")
	}
	if table != bitcoin.Outputs || len(keyArgs) == 0 {
		return nil, ErrNoTransaction
	}

	var last *bitcoin.Entry
	for _, word := range keyArgs {
		digits, _, _ := strings.Cut(strings.TrimPrefix(word, `["`), `"`)
		id, ok := block.ParseHash(digits)
		if !ok {
			return nil, fmt.Errorf("%.70q: %w", word, ErrNoTransaction)
		}
		found, err := s.findTransaction(ctx, id)
		if err != nil {
			return nil, err
		}

		for n := range found.outputs {
			keys = append(keys, []lang.Value{lang.OfText(id.String()), lang.OfInt(int64(n))})
		}
		s.found[id.String()] = found
		if last == nil || found.Height > last.Height {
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

// Prove implements links.Source. A proof covers one transaction, which Keys must have found.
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

// hintOtherNode returns the hint for a node that cannot serve l.
func hintOtherNode(l *link.Link) string {
	return "set AERGO_LINK_" + strings.ToUpper(l.Name) + " to a Bitcoin node that has the whole chain of this link"
}
