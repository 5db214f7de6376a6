package attestor

import (
	"context"
	"fmt"

	"aergo/bridge/bitcoinnode"
	"aergo/bridge/links"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/bitcoin/block"
	"aergo/contract/link/witness"
	"aergo/internal/problem"
)

// ErrOnlyHeaders says that a witness of Bitcoin is asked for rows or messages.
var ErrOnlyHeaders = problem.New("witness.headers", "witnesses of Bitcoin can sign only block headers")

// chain is a node of Bitcoin as a subject. A statement says that some headers are of its best chain.
type chain struct {
	*round
	node *bitcoinnode.Source
}

func openChain(ctx context.Context, r *round, req Request) (subject, error) {
	if req.Table != "" || req.Messages {
		return nil, fmt.Errorf("link %s: %w", req.Link, ErrOnlyHeaders)
	}
	node, err := bitcoinnode.Dial(ctx, r.client, r.link)
	return chain{r, node}, err
}

// verify checks the last header, whose hash covers all before it. The contract checks that they form a chain.
func (c chain) verify(ctx context.Context, body []byte) (witness.VoteKind, error) {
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

func (c chain) newStatements(ctx context.Context, _ Request) ([][]byte, error) {
	headers, last, err := c.node.NewHeaders(ctx)
	if last == nil {
		return nil, err
	}
	return [][]byte{headers}, err
}

func (c chain) callsFor(_ context.Context, s *witness.Statement) ([]links.Call, error) {
	return []links.Call{links.CallOf("follow", s.Link, (&bitcoin.Proof{Headers: s.Encode()}).Encode())}, nil
}

func (chain) describe(body []byte) string { return plural(len(body)/block.HeaderBytes, "header") }

// finish makes the link confirm what has become old enough, and reports if the headers have frozen it.
func (c chain) finish(ctx context.Context, _ Request) error {
	l, err := c.client.Link(ctx, c.link.Name)
	if err == nil {
		_, err = c.client.Follow(ctx, l)
	}
	return err
}

func (c chain) Close() error { return c.node.Close() }

func plural(n int, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return fmt.Sprintf("%d %ss", n, thing)
}
