// Package bitcoinnode fetches the proofs for a link to Bitcoin from a node, by the JSON-RPC of Bitcoin Core
// and btcd. It sends no transactions.
package bitcoinnode

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"

	"aergo/bridge/links"
	"aergo/bridge/noderpc"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/bitcoin/block"
	"aergo/internal/hint"
	"aergo/internal/problem"
)

// ErrNode says that a node cannot be asked, or has no answer.
var ErrNode = problem.New("witness.node", "the Bitcoin node")

// Node is a node at an address. It is safe for concurrent use.
type Node struct{ rpc *noderpc.Client }

// Prefix stands before the URL in the address of a node.
const Prefix = "bitcoin:"

// New returns the node at bitcoin:http://USER:PASSWORD@HOST:PORT, or at such an address with https. It does
// not connect yet.
func New(address string) (*Node, error) {
	rpc, err := noderpc.New(address, Prefix, "1.0", ErrNode)
	if err != nil {
		return nil, err
	}
	return &Node{rpc}, nil
}

// Height returns the height of the node's best block.
func (n *Node) Height(ctx context.Context) (height uint64, err error) {
	err = n.rpc.Call(ctx, &height, "getblockcount")
	return height, err
}

// Header returns the header at a height of the node's best chain.
func (n *Node) Header(ctx context.Context, height uint64) (block.Header, error) {
	var hash string
	if err := n.rpc.Call(ctx, &hash, "getblockhash", height); err != nil {
		return block.Header{}, err
	}

	var b hexBytes
	if err := n.rpc.Call(ctx, &b, "getblockheader", hash, false); err != nil {
		return block.Header{}, err
	}
	if len(b) != block.HeaderBytes {
		return block.Header{}, n.rpc.Errorf("returned an invalid header of %d bytes", len(b))
	}
	return block.Header(b), nil
}

// transaction is the block that has a transaction, with the proof of that.
type transaction struct {
	bitcoin.Entry
	inclusion block.Inclusion
	outputs   int
}

// find looks for a transaction in the node's index.
func (n *Node) find(ctx context.Context, id block.Hash) (*transaction, error) {
	var where struct {
		BlockHash string
		Height    uint64
	}
	if err := n.rpc.Call(ctx, &where, "getrawtransaction", id.String(), 1); err != nil {
		return nil, err
	}
	if where.BlockHash == "" {
		return nil, hint.With(fmt.Errorf("transaction %s is not mined yet: %w", id, links.ErrTooEarly),
			"try again once Bitcoin has mined more blocks")
	}
	if err := n.rpc.Call(ctx, &where, "getblockheader", where.BlockHash, true); err != nil {
		return nil, err
	}

	var b hexBytes
	if err := n.rpc.Call(ctx, &b, "getblock", where.BlockHash, 0); err != nil {
		return nil, err
	}
	header, all, err := block.Parse(b)
	at := slices.IndexFunc(all, func(t block.Transaction) bool { return t.ID() == id })
	if err != nil || at < 0 {
		return nil, n.rpc.Errorf("returned no block with transaction %s", id)
	}
	return &transaction{bitcoin.Entry{Header: header, Height: where.Height}, block.Include(all, at), len(all[at].Outputs)}, nil
}

type hexBytes []byte

func (h *hexBytes) UnmarshalText(digits []byte) (err error) {
	*h, err = hex.AppendDecode(nil, digits)
	return err
}
