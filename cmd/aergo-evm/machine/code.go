package machine

import (
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/crypto"
)

// maxCodes bounds each map of a codeCache.
const maxCodes = 1024

// codeMap maps code hashes to contract code.
type codeMap map[common.Hash][]byte

// codeCache keeps contract code, and the analysis of its valid jump destinations, from one EVM execution to
// the next. Both are found by the code's hash, so no result depends on earlier executions. It implements
// vm.JumpDestCache.
type codeCache struct {
	codes      codeMap
	analyses   map[common.Hash]vm.BitVec // which bytes are instructions, and so may be jumped to
	bridge     []byte
	bridgeHash common.Hash
}

func newCodeCache() *codeCache {
	bridge := bridgeCode()
	return &codeCache{codeMap{}, map[common.Hash]vm.BitVec{}, bridge, crypto.Keccak256Hash(bridge)}
}

func (c *codeCache) Load(hash common.Hash) (vm.BitVec, bool) {
	analysis, ok := c.analyses[hash]
	return analysis, ok
}

func (c *codeCache) Store(hash common.Hash, analysis vm.BitVec) {
	addToCache(c.analyses, hash, analysis)
}

// addToCache adds an entry to a map of the cache, and empties the map first if it is full.
func addToCache[V any](m map[common.Hash]V, hash common.Hash, v V) {
	if len(m) == maxCodes {
		clear(m)
	}
	m[hash] = v
}
