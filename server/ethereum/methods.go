package ethereum

import (
	"strconv"
	"strings"

	"aergo/contract/evm/wire"
	"aergo/server/ethereum/jsonrpc"
)

// method handles a JSON-RPC request, and returns a result to encode as JSON.
type method func(v *visit, p jsonrpc.Params) (any, error)

// takes1 returns the method that decodes one parameter, and calls fn with it.
func takes1[A any](fn func(*visit, A) (any, error)) method {
	return func(v *visit, p jsonrpc.Params) (any, error) {
		var a A
		if err := p.Read(1, &a); err != nil {
			return nil, err
		}
		return fn(v, a)
	}
}

// takes2 is takes1 for two parameters. Those after the required ones may be left out, and are then zero.
func takes2[A, B any](required int, fn func(*visit, A, B) (any, error)) method {
	return func(v *visit, p jsonrpc.Params) (any, error) {
		var a A
		var b B
		if err := p.Read(required, &a, &b); err != nil {
			return nil, err
		}
		return fn(v, a, b)
	}
}

// takes3 is takes2 for three parameters.
func takes3[A, B, C any](required int, fn func(*visit, A, B, C) (any, error)) method {
	return func(v *visit, p jsonrpc.Params) (any, error) {
		var a A
		var b B
		var c C
		if err := p.Read(required, &a, &b, &c); err != nil {
			return nil, err
		}
		return fn(v, a, b, c)
	}
}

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
		"eth_feeHistory":           takes3(2, (*visit).feeHistory),

		"eth_getBalance":          accountMethod(func(_ *state, a account) (any, error) { return a.balance, nil }),
		"eth_getTransactionCount": accountMethod(func(_ *state, a account) (any, error) { return a.nonce, nil }),
		"eth_getCode":             accountMethod((*state).code),
		"eth_getStorageAt":        takes3(2, (*visit).getStorageAt),
		"eth_call":                (*visit).call,
		"eth_estimateGas":         (*visit).estimateGas,
		"eth_sendRawTransaction":  takes1((*visit).sendRawTransaction),

		"eth_getBlockByNumber":                    takes2(1, (*visit).getBlock),
		"eth_getBlockByHash":                      takes2(1, (*visit).getBlock),
		"eth_getBlockReceipts":                    blockMethod(receiptsOf),
		"eth_getBlockTransactionCountByNumber":    blockMethod(countOf),
		"eth_getBlockTransactionCountByHash":      blockMethod(countOf),
		"eth_getTransactionByBlockNumberAndIndex": takes2(2, (*visit).getTransactionByIndex),
		"eth_getTransactionByBlockHashAndIndex":   takes2(2, (*visit).getTransactionByIndex),
		"eth_getTransactionByHash":                transactionMethod(transactionOf),
		"eth_getRawTransactionByHash":             transactionMethod(rawOf),
		"eth_getTransactionReceipt":               transactionMethod(receiptOf),

		"eth_getLogs":                     takes1((*visit).getLogs),
		"eth_newFilter":                   newFilter(newLogs),
		"eth_newBlockFilter":              newFilter(newHashes),
		"eth_newPendingTransactionFilter": newFilter(newTransactions),
		"eth_getFilterChanges":            withFilter(filterChanges),
		"eth_getFilterLogs":               withFilter(filterLogs),
		"eth_uninstallFilter":             takes1((*visit).uninstallFilter),
		"eth_subscribe":                   takes2(1, (*visit).subscribe),
		"eth_unsubscribe":                 takes1((*visit).unsubscribe),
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
	return takes2(1, func(v *visit, address wire.Address, n blockName) (any, error) {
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
	})
}

func (v *visit) getStorageAt(address wire.Address, slot wire.Big, n blockName) (any, error) {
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
func (v *visit) feeHistory(count wire.Uint, n blockName, percentiles []float64) (any, error) {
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
