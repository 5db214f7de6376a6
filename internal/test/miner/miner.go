// Package miner builds chains in the format of Bitcoin's regtest, and serves them as a node does. It shares
// no code with the product's Bitcoin reader, and deliberately validates nothing.
package miner

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"net/http"
	"slices"
	"sync"
)

// Easy is the difficulty target of regtest, which about half of all hashes meet.
const Easy = 0x207fffff

const genesis = "0100000000000000000000000000000000000000000000000000000000000000000000003ba3edfd7a7b12b27ac72c3e" +
	"67768f617fc81bc3888a51323a9fb8aa4b1e5e4adae5494dffff7f2002000000"

// Block is a header and its transactions, the coinbase first.
type Block struct {
	Header       []byte
	Transactions [][]byte
}

// Bytes returns the block as nodes send it.
func (b Block) Bytes() []byte {
	return slices.Concat(b.Header, []byte{byte(len(b.Transactions))}, slices.Concat(b.Transactions...))
}

// Sum returns the hash of a header or a transaction.
func Sum(b []byte) []byte {
	once := sha256.Sum256(b)
	twice := sha256.Sum256(once[:])
	return twice[:]
}

// ID returns the hash of a header or transaction as nodes display it: in hexadecimal, with the bytes
// reversed.
func ID(b []byte) string {
	h := Sum(b)
	slices.Reverse(h)
	return hex.EncodeToString(h)
}

// Pay returns a transaction with one output. Its input refers to a transaction whose ID begins with the byte
// from; if from is zero, it is a coinbase.
func Pay(from byte, satoshis uint64, script []byte) []byte {
	input := append([]byte{from}, make([]byte, 36+1+4-1)...)
	amount := binary.LittleEndian.AppendUint64(nil, satoshis)
	return slices.Concat([]byte{1, 0, 0, 0, 1}, input, []byte{1}, amount, []byte{byte(len(script))}, script, make([]byte, 4))
}

// Spend is like Pay, but the transaction spends the output of previous, which must come from Pay or Spend.
func Spend(previous []byte, satoshis uint64, script []byte) []byte {
	t := Pay(1, satoshis, script)
	copy(t[5:], Sum(previous))
	return t
}

// Root returns the Merkle root of transactions.
func Root(transactions [][]byte) []byte {
	var node func(level, at int) []byte
	node = func(level, at int) []byte {
		if level == 0 {
			return Sum(transactions[at])
		}
		right := 2*at + 1
		if right<<(level-1) >= len(transactions) {
			right--
		}
		return Sum(slices.Concat(node(level-1, 2*at), node(level-1, right)))
	}

	levels := 0
	for 1<<levels < len(transactions) {
		levels++
	}
	return node(levels, 0)
}

// Header returns a header whose hash meets the target Easy.
func Header(parent, root []byte, time, bits uint32) []byte {
	h := slices.Concat([]byte{4, 0, 0, 0}, Sum(parent), root, make([]byte, 12))
	binary.LittleEndian.PutUint32(h[68:], time)
	binary.LittleEndian.PutUint32(h[72:], bits)
	for Sum(h)[31] >= 0x7f {
		h[76]++
	}
	return h
}

// Node is a mock Bitcoin node with a single chain. It is safe for concurrent use.
type Node struct {
	mu    sync.Mutex
	chain []Block
	mined uint64
}

// New returns a node that has the first block of regtest.
func New() *Node {
	header, _ := hex.DecodeString(genesis)
	return &Node{chain: []Block{{Header: header}}}
}

// Chain returns the blocks by their heights.
func (n *Node) Chain() []Block {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.Clone(n.chain)
}

// Mine adds blocks, a second apart. The first one has the transactions.
func (n *Node) Mine(blocks int, transactions ...[]byte) {
	n.mu.Lock()
	defer n.mu.Unlock()

	for range blocks {
		n.mined++
		all := append([][]byte{Pay(0, n.mined, []byte{0x51})}, transactions...)
		parent := n.chain[len(n.chain)-1].Header
		header := Header(parent, Root(all), binary.LittleEndian.Uint32(parent[68:])+1, Easy)
		n.chain, transactions = append(n.chain, Block{header, all}), nil
	}
}

// Drop removes the last blocks, to simulate a reorganization.
func (n *Node) Drop(blocks int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.chain = n.chain[:len(n.chain)-blocks]
}

// ServeHTTP serves the few JSON-RPC methods that read blocks and outputs.
func (n *Node) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var call struct {
		Method string
		Params []any
	}
	_ = json.NewDecoder(r.Body).Decode(&call)

	reply := map[string]any{"result": n.answer(call.Method, append(call.Params, nil, nil))}
	if reply["result"] == nil {
		reply["error"] = map[string]any{"code": -5, "message": "not found"}
	}
	_ = json.NewEncoder(w).Encode(reply)
}

func (n *Node) answer(method string, params []any) any {
	chain, first := n.Chain(), params[0]
	switch method {
	case "getblockcount":
		return len(chain) - 1
	case "scantxoutset":
		return scan(chain, params[1].([]any))
	case "validateaddress":
		return describeAddress(first.(string))
	}

	for height, b := range chain {
		switch id := ID(b.Header); {
		case method == "getblockhash" && first == float64(height):
			return id
		case method == "getblockheader" && first == id && params[1] == true:
			return map[string]int{"height": height}
		case method == "getblockheader" && first == id:
			return hex.EncodeToString(b.Header)
		case method == "getblock" && first == id && params[1] == 3.0:
			return describeInputs(chain, height)
		case method == "getblock" && first == id:
			return hex.EncodeToString(b.Bytes())
		case method == "getrawtransaction" && slices.ContainsFunc(b.Transactions, func(t []byte) bool { return ID(t) == first }):
			return map[string]string{"blockhash": id}
		}
	}
	return nil
}
