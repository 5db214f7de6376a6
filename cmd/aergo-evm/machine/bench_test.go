//go:build ethereum && linux

package machine_test

import (
	"bytes"
	"flag"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/consensus/beacon"
	"github.com/ethereum/go-ethereum/consensus/ethash"
	"github.com/ethereum/go-ethereum/core"
	"github.com/ethereum/go-ethereum/core/rawdb"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/params"
	"github.com/ethereum/go-ethereum/rlp"

	"aergo/dtt"
	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/table"
)

var (
	transfers = flag.Int("transfers", 10_000, "how many the block of BenchmarkTransfers has")
	benchRuns = flag.Int("runs", 3, "how often BenchmarkTransfers validates the block")
)

// BenchmarkTransfers validates a block in which unrelated accounts each send OpenZeppelin's ERC-20 token to a
// new account, and has go-ethereum validate a block of the same signed transactions. Both recover the
// senders, execute, and compute the roots of the state and of the receipts, in memory. The EVM runs in
// another process, so use taskset to limit the number of processors.
func BenchmarkTransfers(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(400))
	c, ann := newChain(b), walletOf("ann")
	creation := c.signed(ann, 0, "", compileContract(b, "Coin"))
	coin := c.send(creation).created
	gifts, payments := [][]byte{creation}, [][]byte{}
	for i := range *transfers {
		stranger, payee := walletOf(fmt.Sprint("stranger", i)), common.BigToAddress(big.NewInt(int64(1e9+i)))
		gifts = append(gifts, c.signed(ann, uint64(i+1), coin, callData(b, transfer, stranger, 10)))
		payments = append(payments, c.signed(stranger, 0, coin, callData(b, transfer, payee, 3)))
	}

	ours, theirs := c.validator(gifts[1:], payments), gethValidator(b, c.id, gifts, payments)
	var best, cheapest [2]time.Duration
	for run := range *benchRuns {
		for i, validate := range []func(){ours, theirs} {
			clock, processor := measure(b, validate)
			if run == 0 {
				best[i], cheapest[i] = clock, processor
			}
			best[i], cheapest[i] = min(best[i], clock), min(cheapest[i], processor)
		}
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(float64(best[0].Milliseconds()), "ms-aergo")
	b.ReportMetric(float64(best[1].Milliseconds()), "ms-geth")
	b.ReportMetric(best[0].Seconds()/best[1].Seconds(), "times")
	b.ReportMetric(float64(cheapest[0].Milliseconds()), "cpu-ms-aergo")
	b.ReportMetric(float64(cheapest[1].Milliseconds()), "cpu-ms-geth")
	b.ReportMetric(cheapest[0].Seconds()/cheapest[1].Seconds(), "cpu-times")
}

// measure returns the wall-clock time and the processor time of work, including the time of the EVM
// processes.
func measure(b *testing.B, work func()) (clock, processor time.Duration) {
	runtime.GC()
	before, start := processorTime(b), time.Now()
	work()
	return time.Since(start), processorTime(b) - before
}

// processorTime returns the processor time of this process and of its children, including children that are
// still running.
func processorTime(b *testing.B) (sum time.Duration) {
	all, err := filepath.Glob("/proc/[0-9]*")
	must.Do(b, err)
	self := strconv.Itoa(os.Getpid())
	for _, path := range all {
		line, _ := os.ReadFile(path + "/stat") // the process may have ended
		id, _, _ := strings.Cut(string(line), " ")
		fields := strings.Fields(string(line[bytes.LastIndexByte(line, ')')+1:])) // starts with field 3; see proc(5)
		if len(line) == 0 || id != self && fields[1] != self {
			continue
		}
		for _, field := range fields[11:15] {
			ticks, _ := strconv.Atoi(field)
			sum += time.Duration(ticks) * 10 * time.Millisecond
		}
	}
	return sum
}

// validator commits a block for each series of transactions, and returns a function that validates the last
// block.
func (c *chain) validator(series ...[][]byte) func() {
	for _, signed := range series {
		var calls []table.Call
		for _, raw := range signed {
			calls = append(calls, callOf(c.t, "aergo.evm.send", raw))
		}
		c.commitAll(calls)
	}
	c.wantRows(fmt.Sprint(*transfers*2+1), "SELECT sum(status) FROM evm_transactions")
	block, err := c.Resolve(c.t.Context(), "HEAD")
	must.Do(c.t, err)

	objects := memstore.New()
	w, err := objects.Begin(c.t.Context())
	must.Do(c.t, err)
	repotest.CopyObjects(c.t, c.world.Paths["origin"], w)
	must.Do(c.t, w.Commit(c.t.Context()))
	return func() {
		ledger := repotest.Ledger(c.t, c, objects)
		ledger.Workers = dtt.NewPool(runtime.GOMAXPROCS(0))
		defer ledger.Workers.Close()
		must.Do(c.t, ledger.Validate(c.t.Context(), block))
	}
}

// gethValidator is like chain.validator, but uses go-ethereum. Its senders are funded, because go-ethereum
// charges the fees that they offer.
func gethValidator(b *testing.B, id *big.Int, series ...[][]byte) func() {
	config, engine := *params.MergedTestChainConfig, beacon.New(ethash.NewFaker())
	config.ChainID, config.OsakaTime = id, nil
	genesis := &core.Genesis{Config: &config, GasLimit: 1 << 40, BaseFee: new(big.Int), Alloc: core.DeveloperGenesisBlock(0, nil).Alloc}
	genesis.Alloc[walletOf("ann").address] = types.Account{Balance: big.NewInt(9e18)}
	for i := range *transfers {
		genesis.Alloc[walletOf(fmt.Sprint("stranger", i)).address] = types.Account{Balance: big.NewInt(9e18)}
	}

	_, blocks, _ := core.GenerateChainWithGenesis(genesis, engine, len(series), func(i int, block *core.BlockGen) {
		block.SetParentBeaconRoot(common.Hash{})
		for _, raw := range series[i] {
			var tx types.Transaction
			must.Do(b, tx.UnmarshalBinary(raw))
			block.AddTx(&tx)
		}
	})
	chain, err := core.NewBlockChain(rawdb.NewMemoryDatabase(), genesis, engine, core.DefaultConfig())
	must.Do(b, err)
	b.Cleanup(chain.Stop)
	_, err = chain.InsertChain(blocks[:len(blocks)-1])
	must.Do(b, err)
	encoded, err := rlp.EncodeToBytes(blocks[len(blocks)-1])
	must.Do(b, err)

	return func() {
		var block types.Block // decoded again, so no sender is cached
		must.Do(b, rlp.DecodeBytes(encoded, &block))
		core.SenderCacher().RecoverFromBlocks(types.MakeSigner(&config, block.Number(), block.Time()), []*types.Block{&block})
		state, err := chain.State()
		must.Do(b, err)
		result, err := chain.Processor().Process(b.Context(), &block, state, nil, nil, vm.Config{}, nil, nil)
		must.Do(b, err)
		must.Do(b, chain.Validator().ValidateState(&block, state, result, false, nil))
	}
}
