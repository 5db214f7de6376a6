package machine_test

import (
	"crypto/ecdsa"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"os"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"

	"aergo/cmd/aergo-evm/machine"
	"aergo/contract/evm"
	"aergo/contract/evm/abi"
	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/internal/test/evmtest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table"
	"aergo/table/value"
)

// The tests of aergo.evm that need the EVM are also in this package, so that go-ethereum is linked only once.

func TestMain(m *testing.M) { evmtest.Main(m, machine.Serve) }

// chain is a repository with helpers for calling aergo.evm.
type chain struct {
	*repo.Repo
	t     testing.TB
	world *repotest.World
	id    *big.Int
}

func newChain(t testing.TB) *chain { return newChainIn(t, repotest.NewWorld(t)) }

func newChainIn(t testing.TB, w *repotest.World) *chain {
	c := &chain{Repo: w.Init("origin", "ada"), t: t, world: w}
	c.id, _ = new(big.Int).SetString(c.do("aergo.evm.setting", "chain_id"), 10)
	return c
}

// encodeArg encodes a Go value as the argument of a call. A []byte becomes bytes, and any other value is
// converted through JSON, so that addresses become text.
func encodeArg(t testing.TB, v any) []byte {
	t.Helper()
	if b, ok := v.([]byte); ok {
		return value.AppendBytes(nil, b)
	}
	text, err := json.Marshal(v)
	must.Do(t, err)
	enc, err := value.ParseJSON(text)
	must.Do(t, err)
	return enc
}

func callOf(t testing.TB, function string, args ...any) table.Call {
	t.Helper()
	var c table.Call
	c.Contract, c.Function, _ = languages.CutName(function)
	for _, a := range args {
		c.Args = append(c.Args, encodeArg(t, a))
	}
	return c
}

type list = []any

// try makes a call, and commits it unless it is refused or only returns a result.
func (c *chain) try(function string, args ...any) (repo.CallResult, error) {
	c.t.Helper()
	called, err := c.Call(c.t.Context(), repo.CallRequest{Call: callOf(c.t, function, args...)})
	if err == nil && !called.IsAnswer {
		repotest.Commit(c.t, c, function)
	}
	return called, err
}

// do makes a call that must succeed, and returns its result as text.
func (c *chain) do(function string, args ...any) string {
	c.t.Helper()
	called, err := c.try(function, args...)
	must.Do(c.t, err)
	return string(value.AppendPlain(nil, called.Result))
}

func (c *chain) wantResult(want, function string, args ...any) {
	c.t.Helper()
	if got := c.do(function, args...); got != want {
		c.t.Errorf("%s%.200v answers %s, want %s", function, args, got, want)
	}
}

func (c *chain) wantRefusal(words, function string, args ...any) {
	c.t.Helper()
	if _, err := c.try(function, args...); !errors.Is(err, repo.ErrRefused) || !strings.Contains(err.Error(), words) {
		c.t.Errorf("%s is not refused with %q: %v", function, words, err)
	}
}

// wantRows checks the result of a query. In want, spaces separate values and commas separate rows.
func (c *chain) wantRows(want, query string, args ...any) {
	c.t.Helper()
	var rows []string
	must.Do(c.t, c.Query(c.t.Context(), repo.QueryRequest{SQL: fmt.Sprintf(query, args...)}, func(row repo.QueryRow) error {
		var words []string
		for _, v := range row.Values {
			words = append(words, string(value.AppendPlain(nil, v)))
		}
		if row.Values != nil {
			rows = append(rows, strings.Join(words, " "))
		}
		return nil
	}))
	if got := strings.Join(rows, ", "); got != want {
		c.t.Errorf("%s finds %q, want %q", query, got, want)
	}
}

func (c *chain) set(name, source string) {
	c.t.Helper()
	_, err := c.SetContract(c.t.Context(), name, []byte(source))
	must.Do(c.t, err)
	repotest.Commit(c.t, c, name)
}

func (c *chain) merge(source string) repo.MergeResult {
	c.t.Helper()
	merged, err := c.Merge(c.t.Context(), repo.MergeRequest{Source: source})
	must.Do(c.t, err)
	return merged
}

// wallet is an Ethereum key with its address.
type wallet struct {
	key     *ecdsa.PrivateKey
	address common.Address
}

func walletOf(name string) wallet {
	key := crypto.ToECDSAUnsafe(crypto.Keccak256([]byte(name)))
	return wallet{key, crypto.PubkeyToAddress(key.PublicKey)}
}

// String returns the address in the form in which rows store it.
func (w wallet) String() string { return hexutil.Encode(w.address[:]) }

// MarshalText lets a wallet be passed as an argument, in the form of its address.
func (w wallet) MarshalText() ([]byte, error) { return w.address.MarshalText() }

func (c *chain) sign(w wallet, tx types.TxData) []byte {
	c.t.Helper()
	raw, err := types.MustSignNewTx(w.key, types.NewPragueSigner(c.id), tx).MarshalBinary()
	must.Do(c.t, err)
	return raw
}

// signed returns a signed transaction that offers a fee, as real wallets do. If to is empty, the transaction
// creates a contract.
func (c *chain) signed(w wallet, nonce uint64, to string, data []byte) []byte {
	tx := &types.DynamicFeeTx{ChainID: c.id, Nonce: nonce, Gas: 3_000_000, GasFeeCap: big.NewInt(1e9), GasTipCap: big.NewInt(1), Data: data}
	if to != "" {
		tx.To = new(common.HexToAddress(to))
	}
	return c.sign(w, tx)
}

// receipt is the result of aergo.evm.send.
type receipt struct {
	status, gas, created, output, failure string
	called                                repo.CallResult
}

func (c *chain) send(raw []byte) receipt {
	c.t.Helper()
	called, err := c.try(evm.Name+".send", raw)
	must.Do(c.t, err)
	v := elements(c.t, called.Result)
	return receipt{v[4].Plain(), v[5].Plain(), v[6].Text(), abi.Reason([]byte(v[7].Text())), v[8].Text(), called}
}

func elements(t testing.TB, enc []byte) []lang.Value {
	t.Helper()
	v, err := lang.Of(enc)
	must.Do(t, err)
	all, err := abi.Elements(v)
	must.Do(t, err)
	return all
}

// callData returns the ABI-encoded data of a call. If the signature has no function name, it returns only the
// arguments.
func callData(t testing.TB, signature string, args ...any) []byte {
	t.Helper()
	s, err := abi.Parse(signature)
	must.Do(t, err)
	data, err := s.Takes.Encode(elements(t, encodeArg(t, args)))
	must.Do(t, err)
	if s.Name == "" {
		return data
	}
	return append(s.Selector(), data...)
}

// probeCode returns the code that creates testdata/Probe.sol with a supply.
func probeCode(t testing.TB, supply int) []byte {
	t.Helper()
	digits, err := os.ReadFile("testdata/Probe.hex")
	must.Do(t, err)
	return append(common.FromHex(strings.TrimSpace(string(digits))), callData(t, "(uint256)", supply)...)
}

func (c *chain) hasBalance(want, token string, holder any) {
	c.t.Helper()
	c.wantResult(want, "aergo.evm.read", token, "balanceOf(address)(uint256)", list{holder})
}
