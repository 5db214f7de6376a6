package ethereum

import (
	"crypto/sha256"
	"encoding/binary"

	"aergo/branch"
	"aergo/contract/evm/wire"
	"aergo/internal/lists"
	"aergo/server/ethereum/receipts"
)

// jsonObject is a JSON object.
type jsonObject = map[string]any

// withBlock returns the result of fn for a block and its receipts, or nil if the branch has no such block.
func (v *visit) withBlock(n blockName, fn func(b branch.Block, all []*receipts.Receipt) (any, error)) (any, error) {
	return withChain(v, func(c *receipts.Chain, head branch.Block) (any, error) {
		b, err := v.findBlock(c, head, n)
		if b == nil || err != nil {
			return nil, err
		}
		all, err := c.Receipts(b.ID)
		if err != nil {
			return nil, err
		}
		return fn(*b, all)
	})
}

func (v *visit) getBlock(n blockName, isFull bool) (any, error) {
	return v.withBlock(n, func(b branch.Block, all []*receipts.Receipt) (any, error) {
		out, err := v.headerOf(b, all)
		if err != nil {
			return nil, err
		}
		transactions := make([]any, len(all))
		for i, r := range all {
			transactions[i] = r.Hash
			if isFull {
				transactions[i] = transactionOf(r)
			}
		}
		out["transactions"], out["uncles"], out["withdrawals"] = transactions, []any{}, []any{}
		return out, nil
	})
}

// blockMethod returns a method that takes a block as its only parameter, and applies fn to the block's
// receipts.
func blockMethod(fn func(all []*receipts.Receipt) any) method {
	return takes1(func(v *visit, n blockName) (any, error) {
		return v.withBlock(n, func(_ branch.Block, all []*receipts.Receipt) (any, error) { return fn(all), nil })
	})
}

func countOf(all []*receipts.Receipt) any { return wire.Uint(len(all)) }

func receiptsOf(all []*receipts.Receipt) any {
	return lists.Map(all, receiptOf)
}

func (v *visit) getTransactionByIndex(n blockName, index wire.Uint) (any, error) {
	return withChain(v, func(c *receipts.Chain, head branch.Block) (any, error) {
		b, err := v.findBlock(c, head, n)
		if b == nil || err != nil {
			return nil, err
		}
		r, err := c.Receipt(b.ID, uint64(index))
		if r == nil || err != nil {
			return nil, err
		}
		return transactionOf(r), nil
	})
}

// transactionMethod returns a method whose one parameter is the hash of a transaction. It answers with null
// if the branch does not have it.
func transactionMethod(fn func(r *receipts.Receipt) any) method {
	return takes1(func(v *visit, hash wire.Hash) (any, error) {
		r, err := withChain(v, func(c *receipts.Chain, _ branch.Block) (*receipts.Receipt, error) { return c.Find(hash) })
		if r == nil || err != nil {
			return nil, err
		}
		return fn(r), nil
	})
}

// headerOf returns a block's header in Ethereum's format. The hashes are aergo's, so Ethereum proofs cannot
// be checked against them.
func (v *visit) headerOf(b branch.Block, all []*receipts.Receipt) (jsonObject, error) {
	s, err := v.stateOf(b)
	if err != nil {
		return nil, err
	}

	var gas wire.Uint
	sizeBytes := len(b.Encode())
	for _, r := range all {
		gas, sizeBytes = r.GasSoFar, sizeBytes+len(r.Transaction.Encode())
	}
	return jsonObject{
		"number": wire.Uint(b.Height), "hash": wire.Hash(b.ID), "parentHash": wire.Hash(b.Parent), "timestamp": s.seconds(),
		"stateRoot": wire.Hash(b.State), "transactionsRoot": wire.Hash(b.Entries), "receiptsRoot": wire.Hash(b.Receipts),
		"gasLimit": s.gasLimit, "gasUsed": gas, "baseFeePerGas": s.baseFee, "miner": s.coinbase, "mixHash": wire.Hash(b.Parent),
		"logsBloom": bloomOf(all...), "size": wire.Uint(sizeBytes),

		// Placeholders for the fields that exist for mining, blobs and the beacon chain.
		"difficulty": wire.Uint(0), "nonce": make(wire.Bytes, 8), "extraData": wire.Bytes{}, "sha3Uncles": wire.Keccak([]byte{0xc0}),
		"withdrawalsRoot": wire.Keccak([]byte{0x80}), "blobGasUsed": wire.Uint(0), "excessBlobGas": wire.Uint(0),
		"parentBeaconBlockRoot": wire.Hash{}, "requestsHash": wire.Hash(sha256.Sum256(nil)),
	}, nil
}

func transactionOf(r *receipts.Receipt) any {
	tx := &r.Transaction
	out := jsonObject{
		"blockHash": r.Block, "blockNumber": r.Height, "blockTimestamp": r.Seconds, "transactionIndex": r.Index, "hash": r.Hash,
		"type": tx.Type, "from": r.From, "to": tx.To, "nonce": tx.Nonce, "gas": tx.Gas, "gasPrice": tx.Price, "value": tx.Value,
		"input": tx.Data, "v": tx.V, "r": tx.R, "s": tx.S,
	}
	if tx.ChainID != 0 {
		out["chainId"] = tx.ChainID
	}
	if tx.Type >= wire.AccessList {
		out["accessList"], out["yParity"] = append([]wire.Access{}, tx.Access...), tx.V
	}
	if tx.Type >= wire.DynamicFee {
		out["gasPrice"], out["maxFeePerGas"], out["maxPriorityFeePerGas"] = r.Price, tx.Price, tx.Tip
	}
	if tx.Type == wire.SetCode {
		out["authorizationList"] = tx.Grants
	}
	return out
}

// rawOf returns the encoded Ethereum transaction of a receipt, as the client sent it. It returns nil if the
// receipt comes from an aergo contract call rather than from such a transaction.
func rawOf(r *receipts.Receipt) any {
	if raw := r.Transaction.Encode(); wire.Keccak(raw) == r.Hash {
		return wire.Bytes(raw)
	}
	return nil
}

func receiptOf(r *receipts.Receipt) any {
	status := wire.Uint(1)
	if r.Failed {
		status = 0
	}
	return jsonObject{
		"blockHash": r.Block, "blockNumber": r.Height, "transactionIndex": r.Index, "transactionHash": r.Hash,
		"type": r.Transaction.Type, "from": r.From, "to": r.Transaction.To, "contractAddress": r.Created, "status": status,
		"gasUsed": r.GasUsed, "cumulativeGasUsed": r.GasSoFar, "effectiveGasPrice": r.Price,
		"logs": append([]receipts.Log{}, r.Logs...), "logsBloom": bloomOf(r),
	}
}

// bloomOf returns the Bloom filter of the logs of receipts: three of 2,048 bits for each address and topic.
func bloomOf(all ...*receipts.Receipt) wire.Bytes {
	bloom := make(wire.Bytes, 256)
	add := func(item []byte) {
		sum := wire.Keccak(item)
		for i := range 3 {
			bit := binary.BigEndian.Uint16(sum[2*i:]) % 2048
			bloom[len(bloom)-1-int(bit/8)] |= 1 << (bit % 8)
		}
	}

	for _, r := range all {
		for _, l := range r.Logs {
			add(l.Address[:])
			for _, topic := range l.Topics {
				add(topic[:])
			}
		}
	}
	return bloom
}
