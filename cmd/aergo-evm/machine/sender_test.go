package machine

import (
	"math/big"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"

	"aergo/contract/evm/ipc"
)

// Blocks record whether a transaction has a valid sender, so every kind of signature must give the same
// result as in go-ethereum.
func TestSendersAreThoseOfGoEthereum(t *testing.T) {
	const chain = 1337
	id, order := big.NewInt(chain), crypto.S256().Params().N
	signer := types.NewPragueSigner(id)
	config := must(chainConfig(&ipc.Chain{Fork: "prague", ID: chain}))
	evm := vm.NewEVM(blockContext(&ipc.Chain{}, nil), nil, config, vm.Config{})

	kinds := func(v, r, s *big.Int) []types.TxData {
		word := uint256.MustFromBig
		return []types.TxData{
			&types.LegacyTx{V: v, R: r, S: s}, &types.AccessListTx{ChainID: id, V: v, R: r, S: s},
			&types.DynamicFeeTx{ChainID: id, V: v, R: r, S: s},
			&types.SetCodeTx{ChainID: word(id), AuthList: make([]types.SetCodeAuthorization, 1), V: word(v), R: word(r), S: word(s)},
		}
	}
	zero, half := new(big.Int), new(big.Int).Rsh(order, 1)
	scalars := []*big.Int{zero, big.NewInt(1), big.NewInt(5), half, new(big.Int).Add(half, big.NewInt(1)), order}
	parities := []*big.Int{new(big.Int).Lsh(big.NewInt(1), 64)}
	for _, v := range []int64{0, 1, 2, 26, 27, 28, 29, 35, 229, 256, 283, 2*chain + 34, 2*chain + 35, 2*chain + 36, 2*chain + 37} {
		parities = append(parities, big.NewInt(v))
	}

	valid := 0
	for _, v := range parities {
		for i := range len(scalars) * len(scalars) {
			r, s := scalars[i/len(scalars)], scalars[i%len(scalars)]
			for _, data := range kinds(v, r, s) {
				tx := types.NewTx(data)
				if checkForm(evm, tx) != nil {
					continue
				}
				want, err := types.Sender(signer, tx)
				if got, ok := recoverSender(tx); ok != (err == nil) || ok && got != want {
					t.Fatalf("type %d with v %d, r %x, s %x is from %s (%t), want %s (%v)", tx.Type(), v, r, s, got, ok, want, err)
				}
				if err == nil {
					valid++
				}
			}
		}
	}
	if valid < 30 {
		t.Errorf("only %d signatures are valid", valid)
	}
}

// oneContract is a host whose every account but the zero address has the same code.
type oneContract struct {
	ipc.Host
	code []byte
}

func (h oneContract) Admit(*ipc.Admission) ([2]ipc.Account, error) {
	return [2]ipc.Account{1: {CodeHash: crypto.Keccak256Hash(h.code)}}, nil
}

func (h oneContract) Code(ipc.Word) ([]byte, error) { return h.code, nil }

func TestAnalysedCodeIsKeptBetweenJobs(t *testing.T) {
	known := newCodeCache()
	call := func(code ...vm.OpCode) string {
		var h oneContract
		for _, op := range code {
			h.code = append(h.code, byte(op))
		}
		job := &ipc.Job{Chain: ipc.Chain{Fork: "prague", ID: 1}, Message: ipc.Message{Route: ipc.Route{To: ipc.Address{1}}, Gas: 50_000}}
		return must(run(job, newState(h, known))).Failure
	}

	// At the same address, the same byte is first an instruction, and then the operand of a push.
	jumps := []vm.OpCode{vm.PUSH1, 4, vm.JUMP, vm.STOP, vm.JUMPDEST}
	if good, bad := call(jumps...), call(vm.PUSH1, 4, vm.JUMP, vm.PUSH1, vm.JUMPDEST); good != "" || bad == "" || len(known.analyses) != 2 {
		t.Fatalf("the jumps give %q and %q, and leave %d analyses", good, bad, len(known.analyses))
	}

	for _, analysis := range known.analyses {
		analysis[0] = 0xff // marks every byte as push data
	}
	if call(jumps...) == "" {
		t.Error("the code was analysed again")
	}

	for i := range maxCodes {
		known.Store(common.BigToHash(big.NewInt(int64(i))), nil)
	}
	if len(known.analyses) > maxCodes {
		t.Errorf("it keeps %d analyses", len(known.analyses))
	}
}
