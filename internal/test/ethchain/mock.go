package ethchain

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"sync"
	"time"

	"aergo/contract/evm/wire"
)

// mock is an in-memory Ethereum node that serves the JSON-RPC requests of witnesses and of Chain.
type mock struct {
	mu     sync.Mutex
	blocks []block
	mined  int       // counts dropped blocks too, so that no hash repeats
	ahead  wire.Uint // seconds to add to the next block's timestamp
	funded map[wire.Address]bool
}

type block struct {
	Number    wire.Uint `json:"number"`
	Timestamp wire.Uint `json:"timestamp"`
	Hash      wire.Hash `json:"hash"`
	StateRoot wire.Hash `json:"stateRoot"`

	tx    *transaction // nil in an empty block
	state *state
}

// transaction combines the JSON fields of an Ethereum call request, a transaction and a receipt, so that one
// type serves for all three.
type transaction struct {
	From            wire.Address  `json:"from"`
	To              *wire.Address `json:"to"`
	Data            wire.Bytes    `json:"data"`
	Input           wire.Bytes    `json:"input"`
	Nonce           wire.Uint     `json:"nonce"`
	Hash            wire.Hash     `json:"hash"`
	TransactionHash wire.Hash     `json:"transactionHash"`
	BlockHash       wire.Hash     `json:"blockHash"`
	BlockNumber     wire.Uint     `json:"blockNumber"`
	Status          wire.Uint     `json:"status"`
	ContractAddress wire.Address  `json:"contractAddress"`
	Logs            []log         `json:"logs"`
}

type log struct {
	Address         wire.Address `json:"address"`
	Topics          []wire.Hash  `json:"topics"`
	Data            wire.Bytes   `json:"data"`
	TransactionHash wire.Hash    `json:"transactionHash"`
}

func newMock(start time.Time) *mock {
	first := block{Timestamp: wire.Uint(start.Unix()), Hash: wire.Hash{1}, state: newState()}
	return &mock{blocks: []block{first}, funded: map[wire.Address]bool{}}
}

func (m *mock) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var call struct {
		Method string
		Params []json.RawMessage
	}
	_ = json.NewDecoder(r.Body).Decode(&call)
	m.mu.Lock()
	defer m.mu.Unlock()

	result, err := m.answer(call.Method, append(call.Params, nil, nil))
	if err != nil {
		_ = json.NewEncoder(w).Encode(map[string]any{"error": map[string]any{"code": 3, "message": err.Error()}})
		return
	}
	_ = json.NewEncoder(w).Encode(map[string]any{"result": result})
}

// decode unmarshals a JSON-RPC parameter. It returns the zero value if the parameter is not a T.
func decode[T any](param json.RawMessage) (v T) {
	_ = json.Unmarshal(param, &v)
	return v
}

func (m *mock) head() block { return m.blocks[len(m.blocks)-1] }

func (m *mock) answer(method string, params []json.RawMessage) (any, error) {
	number := decode[wire.Uint](params[0])
	switch method {
	case "eth_chainId":
		return wire.Uint(ID), nil
	case "eth_gasPrice":
		return wire.Uint(1e9), nil
	case "eth_blockNumber", "evm_snapshot":
		return m.head().Number, nil
	case "eth_getTransactionCount":
		return m.head().state.nonces[decode[wire.Address](params[0])], nil
	case "eth_getBlockByNumber":
		return m.describeBlock(number, decode[bool](params[1])), nil
	case "eth_getTransactionReceipt":
		hash := decode[wire.Hash](params[0])
		if at := slices.IndexFunc(m.blocks, func(b block) bool { return b.tx != nil && b.tx.Hash == hash }); at >= 0 {
			return m.blocks[at].tx, nil
		}
	case "eth_getLogs":
		return m.findLogs(params[0]), nil
	case "eth_call", "eth_estimateGas":
		return m.simulate(method, decode[transaction](params[0]), params[1])
	case "eth_sendTransaction":
		return m.mine(new(decode[transaction](params[0]))), nil
	case "eth_sendRawTransaction":
		return m.sendRaw(decode[wire.Bytes](params[0]))
	case "anvil_mine":
		for range number {
			m.mine(nil)
		}
	case "anvil_setBalance":
		m.funded[decode[wire.Address](params[0])] = true
	case "evm_increaseTime":
		m.ahead += number
	case "evm_revert":
		m.blocks = m.blocks[:number+1]
	default:
		return nil, errors.New("method not found")
	}
	return nil, nil
}

func (m *mock) describeBlock(height wire.Uint, isFull bool) any {
	if height > m.head().Number {
		return nil
	}
	described := struct {
		block
		Transactions []any `json:"transactions"`
	}{block: m.blocks[height]}
	if tx := described.tx; tx != nil && isFull {
		described.Transactions = []any{tx}
	} else if tx != nil {
		described.Transactions = []any{tx.Hash}
	}
	return described
}

func (m *mock) findLogs(param json.RawMessage) []log {
	filter := decode[struct {
		FromBlock, ToBlock wire.Uint
		BlockHash          *wire.Hash
		Address            json.RawMessage
		Topics             []wire.Hash
	}](param)
	contracts := append(decode[[]wire.Address](filter.Address), decode[wire.Address](filter.Address))

	found := []log{}
	for _, b := range m.blocks {
		isWanted := filter.FromBlock <= b.Number && b.Number <= filter.ToBlock
		if filter.BlockHash != nil {
			isWanted = b.Hash == *filter.BlockHash
		}
		if !isWanted || b.tx == nil {
			continue
		}
		for _, l := range b.tx.Logs {
			if slices.Contains(contracts, l.Address) && (filter.Topics == nil || filter.Topics[0] == l.Topics[0]) {
				found = append(found, l)
			}
		}
	}
	return found
}

func (m *mock) simulate(method string, tx transaction, at json.RawMessage) (any, error) {
	b := m.head()
	if height := decode[wire.Uint](at); height > b.Number {
		return nil, errors.New("header not found")
	} else if height > 0 {
		b = m.blocks[height]
	}

	b.state = b.state.clone()
	output, err := execute(&b, &tx)
	if method == "eth_estimateGas" {
		return wire.Uint(100_000), err
	}
	return wire.Bytes(output), err
}

func (m *mock) sendRaw(raw []byte) (any, error) {
	signed, err := wire.Decode(raw)
	if err != nil {
		return nil, err
	}
	from, err := signed.Sender()
	switch {
	case err != nil || signed.ChainID != ID || signed.Nonce != m.head().state.nonces[from]:
		return nil, errors.New("invalid sender, chain or nonce")
	case !m.funded[from]:
		return nil, errors.New("insufficient funds")
	}
	return m.mine(&transaction{From: from, To: signed.To, Data: signed.Data}), nil
}

// mine adds a block that contains tx, and returns the transaction's hash. If tx is nil, the block is empty
// and the hash is zero.
func (m *mock) mine(tx *transaction) wire.Hash {
	m.mined++
	parent := m.head()
	b := block{Number: parent.Number + 1, Timestamp: parent.Timestamp + 1 + m.ahead, tx: tx, state: parent.state.clone()}
	b.Hash = wire.Keccak(fmt.Append(nil, m.mined))
	b.StateRoot, m.ahead = wire.Keccak(b.Hash[:]), 0
	defer func() { m.blocks = append(m.blocks, b) }()
	if tx == nil {
		return wire.Hash{}
	}

	tx.Nonce, tx.Input, tx.Status = parent.state.nonces[tx.From], tx.Data, 1
	tx.Hash = wire.Keccak(fmt.Append(nil, tx.From, tx.Nonce), tx.Data)
	tx.TransactionHash, tx.BlockHash, tx.BlockNumber = tx.Hash, b.Hash, b.Number
	if _, err := execute(&b, tx); err != nil {
		tx.Status, tx.Logs, b.state = 0, nil, parent.state.clone()
	}
	b.state.nonces[tx.From]++
	return tx.Hash
}
