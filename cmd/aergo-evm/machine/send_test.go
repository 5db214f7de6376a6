package machine_test

import (
	"fmt"
	"math/big"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"

	"aergo/consensus/directory"
	"aergo/contract/evm"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

const transfer = "transfer(address,uint256)"

func TestTransactionsBecomeRows(t *testing.T) {
	c, ann, ben := newChain(t), walletOf("ann"), walletOf("ben")
	token := c.send(c.signed(ann, 0, "", probeCode(t, 1000))).created
	if want := crypto.CreateAddress(ann.address, 0); common.HexToAddress(token) != want {
		t.Errorf("the contract is at %s, want %s", token, want)
	}

	raw := c.signed(ann, 1, token, callData(t, transfer, ben, 10))
	if sent := c.send(raw); sent.status != "1" || len(sent.called.Events) != 2 || sent.called.Events[0].Name != evm.LogEvent {
		t.Errorf("receipt %+v", sent)
	}
	c.wantRows("0x3de, 0xa", "SELECT value FROM evm_storage WHERE address = '%s' ORDER BY value", token)
	c.wantRows(ann.String()+" 1 1", "SELECT sender, nonce, status FROM evm_transactions WHERE hash = '%s'", crypto.Keccak256Hash(raw))
	c.wantRows("10", `SELECT "aergo.evm".read('%s', 'balanceOf(address)(uint256)', json_build_array('%s'))`, token, ben)

	// A transaction that reverts uses up its nonce, and changes nothing else.
	if sent := c.send(c.signed(ann, 2, token, callData(t, transfer, ben, 991))); sent.status != "0" || sent.output != "too little" {
		t.Errorf("receipt %+v", sent)
	}
	c.wantRows("3 0", "SELECT nonce, balance FROM evm_accounts WHERE address = '%s'", ann)
	c.hasBalance("990", token, ann)

	if _, err := c.ApplyLines(t.Context(), repotest.Lines(`{"op":"del","table":"evm_accounts","key":"`+token+`"}`)); err == nil {
		t.Error("an administrator has deleted an account by hand")
	}
	repotest.Sound(t, c)
}

func TestInvalidTransactionsAreRefused(t *testing.T) {
	c, ann := newChain(t), walletOf("ann")
	first := c.signed(ann, 0, ann.String(), nil)
	c.send(first)
	elsewhere := &chain{t: t, id: big.NewInt(1)}
	legacy := func(gas uint64, wei int64) []byte {
		return c.sign(ann, &types.LegacyTx{Nonce: 1, To: &ann.address, Gas: gas, Value: big.NewInt(wei)})
	}
	unsigned, err := types.NewTx(&types.DynamicFeeTx{ChainID: c.id, Nonce: 1, Gas: 60_000}).MarshalBinary()
	must.Do(t, err)

	for words, raw := range map[string][]byte{
		"already known":              first,
		"nonce too low":              c.signed(ann, 0, ann.String(), []byte{1}),
		"nonce too high":             c.signed(ann, 2, ann.String(), nil),
		"invalid chain id":           elsewhere.signed(ann, 1, ann.String(), nil),
		"invalid sender":             unsigned,
		"invalid transaction":        first[:len(first)-1],
		"is not a valid transaction": {},
		"intrinsic gas too low":      legacy(20_999, 0),
		"insufficient funds":         legacy(21_000, 1),
		"exceeds block gas limit":    legacy(evm.DefaultGasLimit+1, 0),
		"max initcode size exceeded": c.signed(ann, 1, "", make([]byte, 49_153)),
		"type not supported":         c.sign(ann, &types.BlobTx{ChainID: uint256.MustFromBig(c.id), Nonce: 1, Gas: 21_000}),
	} {
		c.wantRefusal(words, "aergo.evm.send", raw)
	}
	c.send(legacy(evm.DefaultGasLimit, 0))
}

func TestGasIsPaidInSteps(t *testing.T) {
	c, ann := newChain(t), walletOf("ann")
	probe := c.send(c.signed(ann, 0, "", probeCode(t, 0))).created

	spin := c.signed(ann, 1, probe, callData(t, "spin()"))
	few := callOf(t, "aergo.evm.send", spin)
	few.Steps = 50_000
	if _, err := c.Call(t.Context(), repo.CallRequest{Call: few}); err == nil ||
		!strings.Contains(err.Error(), "the steps of the call cover") {
		t.Errorf("more gas than steps: %v", err)
	}
	if sent := c.send(spin); sent.failure != "out of gas" || sent.called.Steps != 20+3_000_000/evm.GasPerStep {
		t.Errorf("%s after %d steps", sent.failure, sent.called.Steps)
	}

	c.send(c.signed(ann, 2, probe, callData(t, "shout(uint256)", 999)))
	c.wantRows("1", "SELECT status FROM evm_transactions WHERE nonce = 2")
	c.wantRefusal("at most 1000 events", "aergo.evm.send", c.signed(ann, 3, probe, callData(t, "shout(uint256)", 1000)))
}

func TestSettingsAndFees(t *testing.T) {
	c, ann, ben := newChain(t), walletOf("ann"), walletOf("ben")
	probe := c.do("aergo.evm.deploy", probeCode(t, 0), nil, nil)
	if c.id.BitLen() > 52 {
		t.Errorf("chain id %d", c.id)
	}
	c.wantRefusal("is not a valid fork", "aergo.evm.configure", "fork", "latest")
	c.wantRefusal("not one of the settings", "aergo.evm.configure", "colour", 1)
	c.wantRefusal("is not a valid gas limit", "aergo.evm.configure", "gas_limit", int64(3_000_000_001))

	c.do("aergo.evm.configure", "chain_id", 31337)
	c.do("aergo.evm.warp", int64(4_000_000_000))
	c.do("aergo.evm.fund", c.do("aergo.evm.address", "ada"), 5)
	seen := c.do("aergo.evm.pay", probe, "context()(address,uint256,uint256,uint256,uint256)", nil, 5)
	if !strings.Contains(seen, ",5,31337,") || !strings.Contains(seen, ",40000000") {
		t.Errorf("a contract sees %s", seen)
	}

	c.id = big.NewInt(31337)
	c.do("aergo.evm.configure", "base_fee", 7)
	c.do("aergo.evm.configure", "coinbase", ben)
	c.wantRefusal("insufficient funds", "aergo.evm.send", c.signed(ann, 0, ann.String(), nil))
	c.do("aergo.evm.set_balance", ann, 3e15)
	c.send(c.signed(ann, 0, ann.String(), nil))
	c.wantRows(fmt.Sprint("21000, ", int64(3e15-8*21000)), "SELECT balance FROM evm_accounts WHERE address IN ('%s', '%s') ORDER BY 1", ann, ben)
}

func TestAdministratorsAloneSetAccounts(t *testing.T) {
	c, ann, ben := newChain(t), walletOf("ann"), walletOf("ben")
	c.do("aergo.evm.set_code", ann, "0x5f545f5260205ff3") // returns slot 0
	c.do("aergo.evm.set_storage", ann, "0x0", "0x2a")
	c.do("aergo.evm.set_nonce", ben, 7)
	c.wantResult("42", "aergo.evm.read", ann, "any()(uint256)", nil)
	c.wantRefusal("sender not an eoa", "aergo.evm.send", c.signed(ann, 0, ben.String(), nil))
	c.do("aergo.evm.simulate", ben, ann, nil, nil, nil)
	c.do("aergo.evm.send_as", ben, ann, nil, nil, nil)
	c.wantRows("8", "SELECT nonce FROM evm_accounts WHERE address = '%s'", ben)

	// An administrator who sends another account's transaction does not give that transaction an
	// administrator's rights.
	funding := callData(t, "run(string,bytes)", "aergo.evm.fund(address,uint256)", hexutil.Bytes(callData(t, "(address,uint256)", ben, 1)))
	if sent := c.send(c.signed(ben, 8, bridge, funding)); !strings.Contains(sent.output, "only an administrator") {
		t.Errorf("receipt %+v", sent)
	}

	c.world.Change(c, repotest.Added("bob"), repotest.Granted("bob", "*", directory.Write))
	bob := c.openAs("bob")
	bob.wantRefusal("only an administrator", "aergo.evm.fund", ben, 1)
	bob.wantRefusal("only an administrator", "aergo.evm.send_as", ben, ann, nil, nil, nil)
	bob.send(c.signed(ben, 9, ann.String(), nil))
}

// openAs opens the repository again as the identity who.
func (c *chain) openAs(who string) *chain {
	r, err := repo.Open(c.world.Paths["origin"], c.world.Options(who, "origin"))
	must.Do(c.t, err)
	c.t.Cleanup(func() { _ = r.Close() })
	return &chain{r, c.t, c.world, c.id}
}

func TestAnAccountRefersToCodeFromPragueOn(t *testing.T) {
	c, ann, ben := newChain(t), walletOf("ann"), walletOf("ben")
	probe := c.do("aergo.evm.deploy", probeCode(t, 0), nil, nil)
	allowed, err := types.SignSetCode(ann.key, types.SetCodeAuthorization{Address: common.HexToAddress(probe)})
	must.Do(t, err)
	raw := c.sign(ben, &types.SetCodeTx{
		ChainID: uint256.MustFromBig(c.id), To: ann.address, Gas: 200_000,
		Data: callData(t, "bump()"), AuthList: []types.SetCodeAuthorization{allowed},
	})

	c.do("aergo.evm.configure", "fork", "cancun")
	c.wantRefusal("type not supported", "aergo.evm.send", raw)
	c.do("aergo.evm.configure", "fork", nil)
	c.send(raw)
	c.send(c.signed(ann, 1, ann.String(), callData(t, "bump()")))
	c.wantRows(ann.String()+" 0x2", "SELECT address, value FROM evm_storage")
}
