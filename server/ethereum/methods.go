package ethereum

import (
	"strconv"
	"strings"

	"aergo/contract/evm/wire"
	"aergo/server/ethereum/jsonrpc"
)

// method handles a JSON-RPC request, and returns a result to encode as JSON.
type method func(v *visit, p jsonrpc.Params) (any, error)

// methods returns the methods that every branch has.
func methods() map[string]method {
	return map[string]method{
		"web3_clientVersion": (*visit).clientVersion,
		"net_listening":      constantMethod(true),
		"net_peerCount":      constantMethod(wire.Uint(0)),
		"net_version":        headMethod(func(s *state) any { return strconv.FormatUint(uint64(s.chainID), 10) }),
		"eth_chainId":        headMethod(func(s *state) any { return s.chainID }),
		"eth_blockNumber":    headMethod(func(s *state) any { return wire.Uint(s.block.Height) }),
		"eth_coinbase":       headMethod(func(s *state) any { return s.coinbase }),
		"eth_syncing":        constantMethod(false),
		"eth_accounts":       constantMethod([]wire.Address{}),

		"eth_gasPrice":             headMethod(func(s *state) any { return s.baseFee }),
		"eth_baseFee":              headMethod(func(s *state) any { return s.baseFee }),
		"eth_maxPriorityFeePerGas": constantMethod(wire.Uint(0)),
		"eth_blobBaseFee":          constantMethod(wire.Uint(1)),
		"eth_feeHistory":           (*visit).feeHistory,

		"eth_getBalance":          accountMethod(func(_ *state, a account) (any, error) { return a.balance, nil }),
		"eth_getTransactionCount": accountMethod(func(_ *state, a account) (any, error) { return a.nonce, nil }),
		"eth_getCode":             accountMethod((*state).code),
		"eth_getStorageAt":        (*visit).getStorageAt,
		"eth_call":                (*visit).call,
		"eth_estimateGas":         (*visit).estimateGas,
		"eth_sendRawTransaction":  (*visit).sendRawTransaction,

		"eth_getBlockByNumber":                    (*visit).getBlock,
		"eth_getBlockByHash":                      (*visit).getBlock,
		"eth_getBlockReceipts":                    blockMethod(receiptsOf),
		"eth_getBlockTransactionCountByNumber":    blockMethod(countOf),
		"eth_getBlockTransactionCountByHash":      blockMethod(countOf),
		"eth_getTransactionByBlockNumberAndIndex": (*visit).getTransactionByIndex,
		"eth_getTransactionByBlockHashAndIndex":   (*visit).getTransactionByIndex,
		"eth_getTransactionByHash":                transactionMethod(transactionOf),
		"eth_getRawTransactionByHash":             transactionMethod(rawOf),
		"eth_getTransactionReceipt":               transactionMethod(receiptOf),

		"eth_getLogs":                     (*visit).getLogs,
		"eth_newFilter":                   newFilter(newLogs),
		"eth_newBlockFilter":              newFilter(newHashes),
		"eth_newPendingTransactionFilter": newFilter(newTransactions),
		"eth_getFilterChanges":            withFilter(filterChanges),
		"eth_getFilterLogs":               withFilter(filterLogs),
		"eth_uninstallFilter":             (*visit).uninstallFilter,
		"eth_subscribe":                   (*visit).subscribe,
		"eth_unsubscribe":                 (*visit).unsubscribe,
	}
}

// findMethod returns the method with the given name, or an error that explains why it is unavailable.
func (v *visit) findMethod(name string) (method, error) {
	// The development tools Hardhat and anvil offer the same methods under different prefixes, so look these
	// methods up without the prefix.
	own := name
	if family, rest, _ := strings.Cut(name, "_"); family == "evm" || family == "hardhat" || family == "anvil" {
		own = rest
	}
	if v.isDeveloper && v.dev.methods[own] != nil {
		return v.dev.methods[own], nil
	}
	if m := v.methods[name]; m != nil {
		return m, nil
	}

	why := "docs/reference/languages.md lists the supported methods"
	switch {
	case name == "eth_getProof":
		why = "the state is not an Ethereum trie; use aergo prove on rows of evm_accounts and evm_storage"
	case developmentMethods()[own] != nil:
		why = "it works only on the branch dev, which aergo daemon --ethereum-dev REPOSITORY creates"
	}
	return nil, jsonrpc.Errorf(jsonrpc.CodeNoMethod, "the method %.60s does not exist/is not available: %s", name, why)
}

func constantMethod(answer any) method {
	return func(_ *visit, p jsonrpc.Params) (any, error) { return answer, p.Read(0) }
}

func headMethod(fn func(s *state) any) method {
	return func(v *visit, p jsonrpc.Params) (any, error) {
		s, err := v.stateAt(blockName{})
		if err != nil {
			return nil, err
		}
		return fn(s), p.Read(0)
	}
}

func (v *visit) clientVersion(jsonrpc.Params) (any, error) {
	version := strings.Replace(v.opts.Program, " ", "/", 1)
	if v.isDeveloper { // Hardhat's helpers change a chain only if its name has a known prefix
		return "anvil-compatible " + version, nil
	}
	return version, nil
}

// accountMethod returns a method whose parameters are an address and a block.
func accountMethod(fn func(s *state, a account) (any, error)) method {
	return func(v *visit, p jsonrpc.Params) (any, error) {
		var address wire.Address
		var n blockName
		if err := p.Read(1, &address, &n); err != nil {
			return nil, err
		}

		s, err := v.stateAt(n)
		if n.isPending && err == nil {
			s, err = v.pendingState()
		}
		if err != nil {
			return nil, err
		}
		a, err := s.account(address)
		if err != nil {
			return nil, err
		}
		return fn(s, a)
	}
}

func (v *visit) getStorageAt(p jsonrpc.Params) (any, error) {
	var address wire.Address
	var slot wire.Big
	var n blockName
	if err := p.Read(2, &address, &slot, &n); err != nil {
		return nil, err
	}

	s, err := v.stateAt(n)
	if err != nil {
		return nil, err
	}
	return s.storage(address, slot)
}

// The limits of eth_feeHistory, as in go-ethereum.
const maxFeeBlocks, maxPercentiles = 1024, 100

// feeHistory implements eth_feeHistory. All rewards are zero, since transactions do not compete for block
// space.
func (v *visit) feeHistory(p jsonrpc.Params) (any, error) {
	var count wire.Uint
	var n blockName
	var percentiles []float64
	if err := p.Read(2, &count, &n, &percentiles); err != nil {
		return nil, err
	}
	if len(percentiles) > maxPercentiles {
		return nil, errInvalidParams("at most %d percentiles are allowed", maxPercentiles)
	}
	s, err := v.stateAt(n)
	if err != nil {
		return nil, err
	}

	blocks := min(uint64(count), maxFeeBlocks, s.block.Height+1)
	oldest := s.block.Height + 1 - blocks
	fees, rewards := make([]wire.Big, blocks+1), make([][]wire.Uint, blocks)
	fees[blocks] = s.baseFee
	for i := len(rewards) - 1; i >= 0; i-- {
		fees[i], rewards[i] = s.baseFee, make([]wire.Uint, len(percentiles))
		if i > 0 {
			if s, err = s.parentState(); err != nil {
				return nil, err
			}
		}
	}

	out := jsonObject{
		"oldestBlock": wire.Uint(oldest), "baseFeePerGas": fees, "gasUsedRatio": make([]float64, blocks),
		"baseFeePerBlobGas": make([]wire.Uint, blocks+1), "blobGasUsedRatio": make([]float64, blocks),
	}
	if len(percentiles) > 0 {
		out["reward"] = rewards
	}
	return out, nil
}
