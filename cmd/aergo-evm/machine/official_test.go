//go:build ethereum

package machine_test

import (
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/common/math"
	"github.com/ethereum/go-ethereum/core"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/params"
	"github.com/ethereum/go-ethereum/rlp"

	program "aergo/contract/vm"
	"aergo/internal/test/must"
	"aergo/table/execution"
)

var (
	official = flag.String("official", "", "the folder GeneralStateTests of github.com/ethereum/tests")
	fork     = flag.String("fork", "cancun", "the tests expect results of cancun; for later forks go-ethereum's core says what is right")
)

// stateTest is a test of github.com/ethereum/tests.
type stateTest struct {
	Env struct {
		CurrentCoinbase                                                  common.Address
		CurrentRandom                                                    common.Hash
		CurrentGasLimit, CurrentNumber, CurrentTimestamp, CurrentBaseFee math.HexOrDecimal64
	}
	Pre         types.GenesisAlloc
	Transaction struct{ SecretKey hexutil.Bytes }
	Post        struct{ Cancun []expectation }
}

type expectation struct {
	TxBytes         hexutil.Bytes
	Hash, Logs      common.Hash
	ExpectException string
}

// maxGasLimit is the highest gas limit that can be configured.
const maxGasLimit = 3_000_000_000

// TestOfficialStateTestsPassExceptForKnownDifferences sets up the accounts of each test as an administrator
// would, and sends its signed transaction. Deliberate differences from Ethereum are counted by reason, and
// any other difference fails the test.
func TestOfficialStateTestsPassExceptForKnownDifferences(t *testing.T) {
	counts, empty := map[string]int{}, &world{t: t, runtime: program.New(), rows: map[string][]byte{}}
	must.Do(t, filepath.WalkDir(*official, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".json") {
			return err
		}
		text, err := os.ReadFile(path)
		must.Do(t, err)
		var tests map[string]*stateTest
		must.Do(t, json.Unmarshal(text, &tests))

		for name, test := range tests {
			before := test.fill(empty.copy())
			for i, want := range test.Post.Cancun {
				verdict, err := test.run(t, before, want)
				if err != nil {
					t.Errorf("%s %d: %v", name, i, err)
				}
				counts[verdict]++
			}
		}
		return nil
	}))

	for _, verdict := range slices.Sorted(maps.Keys(counts)) {
		t.Logf("%6d %s", counts[verdict], verdict)
	}
}

func (s *stateTest) gasLimit() uint64 { return min(uint64(s.Env.CurrentGasLimit), maxGasLimit) }

// fill sets up w with the test's block and initial accounts.
func (s *stateTest) fill(w *world) *world {
	w.block = execution.Block{
		Height: uint64(s.Env.CurrentNumber), TimeMillis: 1000 * uint64(s.Env.CurrentTimestamp), Parent: [32]byte(s.Env.CurrentRandom),
	}
	for name, v := range map[string]any{
		"fork": *fork, "chain_id": 1, "gas_limit": s.gasLimit(), "base_fee": uint64(s.Env.CurrentBaseFee), "coinbase": s.Env.CurrentCoinbase,
	} {
		w.do("configure", name, v)
	}
	for address, a := range s.Pre {
		w.do("set_balance", address, a.Balance)
		w.do("set_nonce", address, a.Nonce)
		w.do("set_code", address, a.Code)
		for slot, v := range a.Storage {
			w.do("set_storage", address, slot, v)
		}
	}
	return w
}

func isEmpty(a types.Account) bool { return a.Nonce == 0 && a.Balance.Sign() == 0 && len(a.Code) == 0 }

func hashOf(logs []*types.Log) common.Hash {
	encoded, _ := rlp.EncodeToBytes(logs)
	return crypto.Keccak256Hash(encoded)
}

func (s *stateTest) check(w *world, want expectation) error {
	out := w.call("send", []byte(want.TxBytes))
	switch isRefused := out.Exclusion != nil; {
	case isRefused && want.ExpectException != "":
		return nil
	case isRefused:
		return errors.New(string(out.Exclusion.Found))
	case want.ExpectException != "":
		return fmt.Errorf("it runs, and has to be refused: %s", want.ExpectException)
	case hashOf(w.logs(out)) != want.Logs:
		return errors.New("other logs")
	}

	// Ethereum's state root distinguishes an empty account from a missing one, although no instruction does.
	// Any of the test's empty accounts may have remained, so try every subset.
	after := w.accounts()
	var empty []common.Address
	for address, a := range s.Pre {
		if _, isThere := after[address]; isEmpty(a) && !isThere {
			empty = append(empty, address)
		}
	}
	for staying := range 1 << len(empty) {
		for i, address := range empty {
			delete(after, address)
			if staying>>i&1 == 1 {
				after[address] = s.Pre[address]
			}
		}
		if stateOf(after).IntermediateRoot(params.Rules{}) == want.Hash {
			return nil
		}
	}
	return errors.New("another state")
}

// run runs one transaction of the test, and returns a description of the outcome.
func (s *stateTest) run(t *testing.T, before *world, want expectation) (verdict string, err error) {
	verdict = "passed"
	if lowered := s.withLowerGas(t, want.TxBytes); lowered != nil && want.ExpectException == "" {
		verdict, want.TxBytes = "passed when signed again with less gas", lowered
	}
	if *fork == "cancun" {
		err = s.check(before.copy(), want)
	}
	if *fork != "cancun" || err != nil && verdict != "passed" { // the result may depend on the gas
		verdict, err = verdict+", by go-ethereum's result", s.check(before.copy(), s.gethResult(want.TxBytes))
	}

	hasLostStorage := func(a types.Account) bool { return len(a.Storage) > 0 && a.Nonce == 0 && len(a.Code) == 0 }
	switch {
	case err == nil:
		return verdict, nil
	case strings.Contains(err.Error(), "type not supported: 3"):
		return "refused: it has blobs", nil
	case strings.Contains(err.Error(), "emits at most"):
		return "refused: it has more than 999 logs, or more than 512 KiB of them", nil
	case slices.ContainsFunc(slices.Collect(maps.Values(s.Pre)), hasLostStorage):
		return "differs: an account has storage, and neither code nor nonce, which no transaction brings about", nil
	}
	return "FAILED", err
}

// withLowerGas re-signs a transaction whose gas exceeds maxGasLimit with less gas. For any other transaction
// it returns nil.
func (s *stateTest) withLowerGas(t *testing.T, raw []byte) []byte {
	var tx types.Transaction
	if tx.UnmarshalBinary(raw) != nil || tx.Gas() <= maxGasLimit || tx.Type() > types.DynamicFeeTxType {
		return nil
	}

	const gas = maxGasLimit / 10
	less := &types.DynamicFeeTx{
		Nonce: tx.Nonce(), To: tx.To(), Value: tx.Value(), Data: tx.Data(), Gas: gas,
		GasFeeCap: tx.GasFeeCap(), GasTipCap: tx.GasTipCap(), AccessList: tx.AccessList(),
	}
	return (&chain{t: t, id: big.NewInt(1)}).sign(wallet{key: crypto.ToECDSAUnsafe(s.Transaction.SecretKey)}, less)
}

// gethResult returns go-ethereum's result for a transaction in the selected fork.
func (s *stateTest) gethResult(raw []byte) expectation {
	config := *params.MergedTestChainConfig
	switch *fork {
	case "cancun":
		config.PragueTime, config.OsakaTime = nil, nil
	case "prague":
		config.OsakaTime = nil
	}
	number := new(big.Int).SetUint64(uint64(s.Env.CurrentNumber))
	block := vm.BlockContext{
		CanTransfer: core.CanTransfer, Transfer: core.Transfer, Coinbase: s.Env.CurrentCoinbase, GasLimit: s.gasLimit(),
		BlockNumber: number, Time: uint64(s.Env.CurrentTimestamp), Random: &s.Env.CurrentRandom, Difficulty: new(big.Int),
		BaseFee: new(big.Int).SetUint64(uint64(s.Env.CurrentBaseFee)), BlobBaseFee: big.NewInt(1),
		GetHash: func(n uint64) (parent common.Hash) {
			if n+1 == number.Uint64() {
				parent = s.Env.CurrentRandom
			}
			return parent
		},
	}

	var tx types.Transaction
	var message *core.Message
	err := tx.UnmarshalBinary(raw)
	if err == nil {
		message, err = core.TransactionToMessage(&tx, types.NewPragueSigner(config.ChainID), block.BaseFee)
	}
	state := stateOf(s.Pre)
	state.IntermediateRoot(params.Rules{})
	machine := vm.NewEVM(block, state, &config, vm.Config{})
	defer machine.Release()
	if err == nil {
		_, err = core.ApplyMessage(machine, message, core.NewGasPool(block.GasLimit))
	}
	if err != nil {
		return expectation{TxBytes: raw, ExpectException: err.Error()}
	}
	return expectation{TxBytes: raw, Hash: state.IntermediateRoot(machine.GetRules()), Logs: hashOf(state.Logs())}
}
