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

// ErrNode is returned when a Bitcoin node is unreachable or gives no valid response.
var ErrNode = problem.New("witness.node", "the Bitcoin node")

// Node is a client of a Bitcoin node. It is safe for concurrent use.
type Node struct{ rpc *noderpc.Client }

// Prefix precedes the URL in the address of a Bitcoin node.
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

// minedTransaction holds the header of the block that contains a transaction, and the transaction's inclusion
// proof.
type minedTransaction struct {
	bitcoin.Entry
	inclusion block.Inclusion
	outputs   int
}

// findTransaction looks up a transaction in the node's index, and builds its inclusion proof.
func (n *Node) findTransaction(ctx context.Context, id block.Hash) (*minedTransaction, error) {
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
	return &minedTransaction{bitcoin.Entry{Header: header, Height: where.Height}, block.Include(all, at), len(all[at].Outputs)}, nil
}

type hexBytes []byte

func (h *hexBytes) UnmarshalText(digits []byte) (err error) {
	*h, err = hex.AppendDecode(nil, digits)
	return err
}
