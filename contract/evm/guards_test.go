package evm

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/decred/dcrd/dcrec/secp256k1/v4"
	"github.com/decred/dcrd/dcrec/secp256k1/v4/ecdsa"

	"aergo/contract/aergosql/crypt"
	"aergo/contract/builtin"
	"aergo/contract/evm/abi"
	"aergo/contract/evm/ipc"
	"aergo/contract/lang"
	"aergo/internal/test/contracttest"
	"aergo/internal/test/evmtest"
	"aergo/internal/test/must"
)

func TestMain(m *testing.M) {
	evmtest.Main(m, func(in io.Reader, out io.Writer) error { return ipc.Serve(in, out, runStub) })
}

// runStub replaces the virtual machine. The first byte of a signed transaction is its nonce, and its sender
// is the zero address. A job reverts if its input contains "fail", and is refused if its input contains
// "invalid".
func runStub(job *ipc.Job, h ipc.Host) (*ipc.Result, error) {
	admission := ipc.Admission{Route: job.Route, Gas: job.Gas}
	if len(job.Signed) > 0 {
		admission.Nonce = uint64(job.Signed[0])
	}
	if _, err := h.Admit(&admission); err != nil {
		return nil, err
	}

	result := &ipc.Result{}
	switch input := string(job.Signed) + string(job.Data); {
	case strings.Contains(input, "fail"):
		result.Failure = ipc.Reverted
		result.Output = abi.Revert("sold out")
	case strings.Contains(input, "invalid"):
		result.Refusal = "the message is invalid"
	}
	return result, nil
}

// sharedContract is used by all tests, so that they share one machine process.
var sharedContract = New(Name)

var zeroAddress, tokenAddress = addressValue(ipc.Address{}), addressValue(ipc.Address{1})

// newLedger returns a ledger with code at tokenAddress, in which the next nonce of zeroAddress is 1.
func newLedger(t *testing.T) *contracttest.Ledger {
	l := contracttest.New(t, sharedContract)
	l.Do("set_code", tokenAddress, "0x00")
	l.Do("set_nonce", zeroAddress, 1)
	return l
}

func TestFunctionsForAdministratorsRefuseOthers(t *testing.T) {
	for function, args := range map[string][]any{
		"configure": {"fork", "osaka"}, "warp": {1}, "send_as": {zeroAddress, tokenAddress}, "fund": {zeroAddress, 1},
		"set_balance": {zeroAddress, 1}, "set_nonce": {zeroAddress, 1}, "set_code": {zeroAddress}, "set_storage": {zeroAddress},
	} {
		t.Run(function, func(t *testing.T) {
			check := contracttest.Refusals(t, newLedger, func(l *contracttest.Ledger) error { return l.Run(function, args...) })
			check("no administrator", "only an administrator", func(l *contracttest.Ledger) { l.SignIn("ben") })
		})
	}
}

func TestFunctionsRefuseArguments(t *testing.T) {
	const badAddress = "is not a valid address"
	for i, c := range []struct {
		function string
		args     []any
		want     string
	}{
		{"setting", []any{"colour"}, "is not one of the settings"},
		{"configure", []any{"colour", 1}, "is not one of the settings"},
		{"configure", []any{"fork", "london"}, "valid fork"},
		{"configure", []any{"chain_id", 0}, "valid chain id"},
		{"configure", []any{"chain_id", int64(maxChainID)}, ""},
		{"configure", []any{"chain_id", int64(maxChainID + 1)}, "valid chain id"},
		{"configure", []any{"gas_limit", minGasLimit - 1}, "valid gas limit"},
		{"configure", []any{"gas_limit", int64(maxGasLimit + 1)}, "valid gas limit"},
		{"configure", []any{"base_fee", -1}, "valid number from 0"},
		{"configure", []any{"coinbase", "0x12"}, badAddress},
		{"configure", []any{"time_offset", int64(maxSeconds + 1)}, "valid number of seconds"},
		{"warp", []any{-1}, "valid time in seconds"},
		{"name", []any{"0x12"}, badAddress},
		{"address", []any{"evm:0x12"}, badAddress},
		{"fund", []any{"0x12", 1}, badAddress},
		{"set_balance", []any{zeroAddress, -1}, "valid amount of wei"},
		{"set_nonce", []any{zeroAddress, -1}, "valid number from 0"},
		{"set_storage", []any{zeroAddress, "7"}, "valid word"},
		{"set_code", []any{zeroAddress, make([]byte, maxCodeSize)}, ""},
		{"set_code", []any{zeroAddress, make([]byte, maxCodeSize+1)}, "code has at most"},
		{"send", nil, "valid transaction"},
		{"simulate", []any{"0x12"}, badAddress},
		{"simulate", []any{zeroAddress, tokenAddress, nil, 0, DefaultGasLimit}, ""},
		{"simulate", []any{zeroAddress, tokenAddress, nil, 0, DefaultGasLimit + 1}, "and may have 30000000"},
		{"simulate", []any{zeroAddress, tokenAddress, []byte("invalid")}, "the message is invalid"},
		{"deploy", nil, "valid code"},
		{"deploy", []any{[]byte("code"), nil, []any{}}, ""},
		{"deploy", []any{[]byte("fail"), nil, []any{}}, ipc.Reverted + ": sold out"},
		{"call", []any{tokenAddress, "f()", []any{}}, ""},
		{"call", []any{zeroAddress, "f()", []any{}}, "there is no contract at"},
		{"pay", []any{zeroAddress, nil, []any{}, 1}, ""},
		{"pay", []any{zeroAddress, nil, []any{}, -1}, "valid amount of wei"},
	} {
		t.Run(fmt.Sprint(i, c.function), func(t *testing.T) { contracttest.Expect(t, newLedger(t).Run(c.function, c.args...), c.want) })
	}
}

func TestABalanceCannotOverflow(t *testing.T) {
	l := newLedger(t)
	half := weiValue(ipc.Word{0x80})
	l.Do("fund", zeroAddress, half)
	contracttest.Expect(t, l.Run("fund", zeroAddress, half), "less than 2^256 wei")
}

func TestGasNeedsSteps(t *testing.T) {
	l := newLedger(t)
	l.Steps = 1000 + stepsPerCall
	l.Do("simulate", zeroAddress, tokenAddress, nil, 0, 1000*GasPerStep)
	contracttest.Expect(t, l.Run("simulate", zeroAddress, tokenAddress, nil, 0, 1000*GasPerStep+1), "the steps of the call cover")
}

func TestSendRefusesBadNonceRepeatOrCallFromContract(t *testing.T) {
	for _, c := range []struct{ transaction, want, wantAfterMerge string }{
		{"\x01", "", ""},
		{"\x00", "nonce too low", ""},
		{"\x02", "nonce too high", ""},
		{"\x01fail", "", ipc.Reverted},
	} {
		contracttest.Expect(t, newLedger(t).Run("send", []byte(c.transaction)), c.want)
		l := newLedger(t)
		l.Moved = true
		contracttest.Expect(t, l.Run("send", []byte(c.transaction)), c.wantAfterMerge)
	}

	check := contracttest.Refusals(t, newLedger, func(l *contracttest.Ledger) error { return l.Run("send", []byte{1}) })
	check("second time", "already known", func(l *contracttest.Ledger) { l.Do("send", []byte{1}) })
	check("from a contract", "only a transaction", func(l *contracttest.Ledger) { l.Depth = 1 })
}

// claimFixture holds an address and the signature with which the address's key assigns it to ada.
type claimFixture struct {
	*contracttest.Ledger
	address   lang.Value
	signature []byte
}

func newClaim(t *testing.T) *claimFixture {
	l := newLedger(t)
	l.Members = map[string]lang.Member{"ada": {Key: lang.OfBytes("first key")}}
	key := secp256k1.PrivKeyFromBytes([]byte{1})
	text := l.Do("statement").Text()
	hash := crypt.Keccak256(fmt.Appendf(nil, "\x19Ethereum Signed Message:\n%d%s", len(text), text))
	compact := ecdsa.SignCompact(key, hash[:], false)
	return &claimFixture{l, addressValue(hashToAddress(key.PubKey().SerializeUncompressed()[1:])), append(compact[1:], compact[0])}
}

func (f *claimFixture) claim() error { return f.Run("claim", f.address, f.signature) }

func TestClaimRefusesBadSignatureReplacedKeyOrContractCaller(t *testing.T) {
	const unsigned = "has not signed the text"
	check := contracttest.Refusals(t, newClaim, (*claimFixture).claim)
	check("from a contract", "only a transaction", func(f *claimFixture) { f.Depth = 1 })
	check("replaced key", "has been replaced", func(f *claimFixture) { f.KeyReplaced = true })
	check("no signature", unsigned, func(f *claimFixture) { f.signature = nil })
	check("another address", unsigned, func(f *claimFixture) { f.address = tokenAddress })
	check("another person", unsigned, func(f *claimFixture) { f.SignIn("ben") })
	check("second time", unsigned, func(f *claimFixture) { must.Do(f.T, f.claim()) })
}

func TestAClaimEndsWithItsKey(t *testing.T) {
	f := newClaim(t)
	must.Do(t, f.claim())
	contracttest.Equal(t, "the name", f.Do("name", f.address).Text(), "ada")
	f.Members["ada"] = lang.Member{Key: lang.OfBytes("second key")}
	contracttest.Equal(t, "the name", f.Do("name", f.address).Text(), namePrefix+f.address.Text())
}

func TestTheBridgeRefusesRequests(t *testing.T) {
	request, err := abi.Parse("(string,bytes)")
	must.Do(t, err)
	for _, c := range []struct {
		selector, signature string
		gas                 uint64
		want                string
	}{
		{ipc.RunSelector, "shop.order()", 1000, ""},
		{ipc.RunSelector, "shop.order()", 10, ipc.OutOfGas},
		{ipc.RunSelector, "order()", 1000, "does not name a function"},
		{"abcd", "shop.order()", 1000, "the bridge has the functions"},
	} {
		input, err := request.Takes.Encode([]lang.Value{lang.OfText(c.signature), lang.OfBytes("")})
		must.Do(t, err)
		r := &run{ledger: ledger{Call: &builtin.Call{Host: newLedger(t)}}}
		_, _, err = r.serveBridge(&ipc.Outcall{Input: append([]byte(c.selector), input...), Gas: c.gas})
		contracttest.Expect(t, err, c.want)
	}
}
