// Package ethereumnode reads an Ethereum chain for the witnesses of a link, and sends their votes to its
// gateway. It uses only the standard eth_ methods, and needs no archive node.
// contract/link/ethereum/FORMAT.md specifies the routing of messages and the votes.
package ethereumnode

import (
	"context"
	"errors"
	"fmt"
	"math"
	"math/big"
	"strings"

	"aergo/bridge/noderpc"
	"aergo/contract/evm/wire"
	"aergo/contract/link"
	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/object"
)

// ErrNode is returned when an Ethereum node is unreachable or gives no valid response.
var ErrNode = problem.New("witness.ethereum", "the Ethereum node")

// Prefix precedes the URL in the address of an Ethereum node.
const Prefix = "ethereum:"

// Node is a client of an Ethereum node. It is safe for concurrent use.
type Node struct{ rpc *noderpc.Client }

// New returns the node at ethereum:http://HOST:PORT, or at such an address with https. It does not connect
// yet.
func New(address string) (*Node, error) {
	rpc, err := noderpc.New(address, Prefix, "2.0", ErrNode)
	if err != nil {
		return nil, err
	}
	return &Node{rpc}, nil
}

// callNumber calls a JSON-RPC method whose result is a quantity.
func (n *Node) callNumber(ctx context.Context, method string, params ...any) (uint64, error) {
	number := wire.Uint(math.MaxUint64)
	if err := n.rpc.Call(ctx, &number, method, params...); err != nil {
		return 0, err
	}
	if number > math.MaxInt64 {
		return 0, n.rpc.Errorf("answered %s without a usable number", method)
	}
	return uint64(number), nil
}

// ChainID returns the id of the node's chain.
func (n *Node) ChainID(ctx context.Context) (uint64, error) { return n.callNumber(ctx, "eth_chainId") }

// Height returns the height of the node's newest block.
func (n *Node) Height(ctx context.Context) (uint64, error) {
	return n.callNumber(ctx, "eth_blockNumber")
}

// Transaction holds the fields of an Ethereum transaction that are needed to derive a message.
type Transaction struct {
	Hash  wire.Hash
	From  wire.Address
	To    *wire.Address // nil for a contract creation
	Nonce wire.Uint
	Input wire.Bytes
}

// Header returns the block at a height of the node's chain.
func (n *Node) Header(ctx context.Context, height uint64) (link.Block, error) {
	b, _, err := readBlock[wire.Hash](ctx, n, height, false)
	return b, err
}

// Block returns the block at a height of the node's chain, with its transactions.
func (n *Node) Block(ctx context.Context, height uint64) (link.Block, []Transaction, error) {
	return readBlock[Transaction](ctx, n, height, true)
}

func readBlock[T any](ctx context.Context, n *Node, height uint64, isFull bool) (link.Block, []T, error) {
	var b struct {
		Number, Timestamp wire.Uint
		Hash, StateRoot   wire.Hash
		Transactions      []T
	}
	if err := n.rpc.Call(ctx, &b, "eth_getBlockByNumber", wire.Uint(height), isFull); err != nil {
		return link.Block{}, nil, err
	}
	if b.Hash == (wire.Hash{}) || uint64(b.Number) != height || b.Timestamp > math.MaxInt64/1000 {
		return link.Block{}, nil, n.rpc.Errorf("returned no block at height %d", height)
	}
	block := link.Block{Height: height, ID: object.Hash(b.Hash), TimeMillis: uint64(b.Timestamp) * 1000, State: object.Hash(b.StateRoot)}
	return block, b.Transactions, nil
}

// Log is an event that a contract has emitted.
type Log struct {
	Address         wire.Address
	Topics          []wire.Hash
	Data            wire.Bytes
	TransactionHash wire.Hash
}

// Receipt is the result of a transaction.
type Receipt struct {
	BlockHash   wire.Hash
	BlockNumber wire.Uint
	Status      wire.Uint // 1 for success, 0 if the transaction reverted
	Logs        []Log
}

// Receipt returns the receipt of a transaction, or nil if no block of the node's chain has it.
func (n *Node) Receipt(ctx context.Context, tx wire.Hash) (r *Receipt, err error) {
	err = n.rpc.Call(ctx, &r, "eth_getTransactionReceipt", tx)
	return r, err
}

// HasSucceeded reports whether a transaction of a block did not revert.
func (n *Node) HasSucceeded(ctx context.Context, tx wire.Hash, b link.Block) (bool, error) {
	r, err := n.Receipt(ctx, tx)
	if err == nil && (r == nil || r.BlockHash != wire.Hash(b.ID)) {
		err = n.rpc.Errorf("has no receipt for transaction %s in block %d", tx, b.Height)
	}
	return err == nil && r.Status == 1, err
}

// Logs returns the logs of some contracts in a range of heights, including both ends.
func (n *Node) Logs(ctx context.Context, contracts []wire.Address, from, to uint64) (all []Log, err error) {
	const blocksPerRequest = 2000 // nodes refuse wide ranges
	for ; from <= to; from += blocksPerRequest {
		var some []Log
		filter := map[string]any{"address": contracts, "fromBlock": wire.Uint(from), "toBlock": wire.Uint(min(to, from+blocksPerRequest-1))}
		if err := n.rpc.Call(ctx, &some, "eth_getLogs", filter); err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	return all, nil
}

// ErrReverts is returned when a contract would revert a transaction.
var ErrReverts = errors.New("the transaction would revert")

// Sender sends the transactions of an account to a contract.
type Sender struct {
	node    *Node
	account wire.Account
	next    wire.Transaction
	pending uint64 // lower nonces are mined or pending at the node
}

// NewSender returns a sender that starts at the nonce of the account's oldest unmined transaction. A stuck
// transaction is therefore replaced once the gas price has risen, and no transaction is sent twice.
func (n *Node) NewSender(ctx context.Context, chainID uint64, from wire.Account, to wire.Address) (*Sender, error) {
	mined, err := n.callNumber(ctx, "eth_getTransactionCount", from.Address, "latest")
	if err != nil {
		return nil, err
	}
	pending, err := n.callNumber(ctx, "eth_getTransactionCount", from.Address, "pending")
	if err != nil {
		return nil, err
	}
	price, err := n.callNumber(ctx, "eth_gasPrice")

	// The base fee can rise by an eighth with each block.
	next := wire.Transaction{ChainID: wire.Uint(chainID), Nonce: wire.Uint(mined), To: &to, Price: wire.BigOf(price + price/8)}
	return &Sender{node: n, account: from, next: next, pending: pending}, err
}

// Estimate returns the gas of a transaction. The error wraps ErrReverts if the contract refuses it.
func (s *Sender) Estimate(ctx context.Context, input []byte) (uint64, error) {
	gas, err := s.node.callNumber(ctx, "eth_estimateGas", map[string]any{"to": s.next.To, "data": wire.Bytes(input)})
	if refusal, ok := errors.AsType[*noderpc.Refusal](err); ok && strings.Contains(strings.ToLower(refusal.Message), "revert") {
		return 0, fmt.Errorf("%w: %.200q", ErrReverts, refusal.Message)
	}
	return gas, err
}

// Send sends a transaction unless it would revert on the current state, and does not wait for it to be mined.
// It returns the transaction's hash, or the zero hash if the node keeps an earlier transaction with the same
// nonce.
func (s *Sender) Send(ctx context.Context, input []byte) (hash wire.Hash, err error) {
	gas, err := s.Estimate(ctx, input)
	if err != nil {
		return hash, err
	}
	tx := s.next
	s.next.Nonce++
	tx.Data, tx.Gas = input, wire.Uint(gas+gas/4)
	tx.SetSignature(s.account.Sign(tx.Digest()))

	err = s.node.rpc.Call(ctx, &hash, "eth_sendRawTransaction", wire.Bytes(tx.Encode()))
	switch isRefused := errors.As(err, new(*noderpc.Refusal)); {
	case isRefused && uint64(tx.Nonce) < s.pending:
		return wire.Hash{}, nil
	case isRefused:
		cost := new(big.Int).Mul(tx.Price.Int(), new(big.Int).SetUint64(uint64(tx.Gas)))
		return hash, hint.With(err, fmt.Sprintf("check that the witness's account %s has %s wei for gas", s.account.Address, cost))
	}
	return hash, err
}
