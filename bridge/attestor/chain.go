package attestor

import (
	"context"
	"fmt"

	"aergo/bridge/bitcoinnode"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/bitcoin/block"
	"aergo/contract/link/witness"
	"aergo/internal/problem"
	"aergo/repo/words"
)

// ErrOnlyHeaders is returned when a Bitcoin witness is asked for messages, or for a table other than unspent.
var ErrOnlyHeaders = problem.New("witness.headers", "witnesses of Bitcoin can sign only block headers and the table unspent")

// bitcoinChain implements subject for a Bitcoin node. Its statements assert that a run of headers is on the
// node's best chain, or list unspent outputs.
type bitcoinChain struct {
	*round
	node        *bitcoinnode.Source
	headersDone bool // the round has finished with headers; unspent outputs come next
}

func openBitcoin(ctx context.Context, r *round, req Request) (subject, error) {
	if req.Table != "" && req.Table != bitcoin.Unspent || req.Messages {
		return nil, fmt.Errorf("link %s: %w", req.Link, ErrOnlyHeaders)
	}
	node, err := bitcoinnode.Dial(ctx, r.client, r.link)
	return &bitcoinChain{round: r, node: node}, err
}

// verify returns this witness's vote on the body of a statement. If the body is a list of Bitcoin headers, it
// compares only the last header with the Bitcoin node's, since that header's hash covers all headers before
// it. The contract checks that the headers form a chain.
func (c *bitcoinChain) verify(ctx context.Context, body []byte) (witness.VoteKind, error) {
	if o, err := witness.DecodeObservation(body); err == nil {
		return c.verifyUnspent(ctx, o, body)
	}
	if len(body) == 0 || len(body)%block.HeaderBytes != 0 {
		return witness.No, nil
	}
	parent, err := c.node.Entry(ctx, block.Header(body).Parent().String())
	if err != nil || parent == nil {
		return witness.No, err
	}

	height := parent.Height + uint64(len(body)/block.HeaderBytes)
	if best, err := c.node.Height(ctx); err != nil || best < height {
		return "", err
	}
	last, err := c.node.Header(ctx, height)
	if err != nil || last != block.Header(body[len(body)-block.HeaderBytes:]) {
		return witness.No, err
	}
	return witness.Yes, nil
}

func (c *bitcoinChain) newStatements(ctx context.Context, req Request) ([][]byte, error) {
	if c.headersDone {
		return c.newUnspent(ctx, req.Keys)
	}
	headers, last, err := c.node.NewHeaders(ctx)
	if last == nil {
		return nil, err
	}
	return [][]byte{headers}, err
}

func (*bitcoinChain) rowsIn(body []byte) (*witness.Rows, string) {
	if o, err := witness.DecodeObservation(body); err == nil && o.Rows != nil {
		return o.Rows, ""
	}
	return nil, words.Count(int64(len(body)/block.HeaderBytes), "header", "")
}

// finish makes the link confirm the Bitcoin headers that have become old enough, and returns an error if
// these headers have made the link stop following the chain (freeze). It proposes statements about unspent
// outputs only after confirming the headers, so that the statements refer to the newest confirmed block.
func (c *bitcoinChain) finish(ctx context.Context, req Request) error {
	l, err := c.client.Link(ctx, c.link.Name)
	if err == nil {
		_, err = c.client.Follow(ctx, l)
	}
	if err != nil || req.Table == "" {
		return err
	}

	c.headersDone = true
	return c.propose(ctx, req)
}

func (c *bitcoinChain) Close() error { return c.node.Close() }
