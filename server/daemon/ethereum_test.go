package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/contract/evm/wire"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/rpc"
	"aergo/server/ethereum/wallet"
)

// callEthereum sends a JSON-RPC request and returns its result or its error message.
func callEthereum(t *testing.T, url, method, params string) string {
	body := fmt.Sprintf(`{"id":1,"method":%q,"params":[%s]}`, method, params)
	got, err := http.Post(url, "application/json", strings.NewReader(body))
	must.Do(t, err)
	defer got.Body.Close()

	var answer struct {
		Result json.RawMessage
		Error  struct{ Message string }
	}
	must.Do(t, json.NewDecoder(got.Body).Decode(&answer))
	return string(answer.Result) + answer.Error.Message
}

// A delegate accepts an Ethereum transaction only if the Directory lets the sender write. The other delegate
// then returns the same receipt.
func TestEthereumInANetwork(t *testing.T) {
	t.Parallel()
	l := newCluster(t, 2)
	urls := map[string]string{}
	for name, d := range l.daemons {
		d.opts.Settings.Ethereum = "127.0.0.1:0"
		must.Do(t, d.startEthereum())
		token, err := TokensOf(l.roots[name]).Add(repotest.Identity("bob"))
		must.Do(t, err)
		urls[name] = d.EthereumURL() + "/stock?token=" + token
	}

	tx := wire.Transaction{Gas: 21_000, To: &wire.Address{0xab}}
	must.Do(t, json.Unmarshal([]byte(callEthereum(t, urls["d0"], "eth_chainId", "")), &tx.ChainID)) // reading needs no grant
	tx.SetSignature(wallet.Accounts(1)[0].Sign(tx.Digest()))
	send := func() string {
		return callEthereum(t, urls["d0"], "eth_sendRawTransaction", fmt.Sprintf(`"%#x"`, tx.Encode()))
	}
	if got := send(); !strings.HasPrefix(got, "bob has no write access to branch master") {
		t.Errorf("before bob is let in: %s", got)
	}

	api, err := l.daemons["d0"].openForSocket(t.Context(), "stock", l.folder("d0"), rpc.Caller{Identity: "d0"}, rpc.Notes{})
	must.Do(t, err)
	defer api.Close()
	_, err = api.ChangeDirectory(t.Context(), addWithGrant("bob", directory.Write))
	must.Do(t, err)

	hash := send()
	receipt := callEthereum(t, urls["d0"], "eth_getTransactionReceipt", fmt.Sprintf("%q", wire.Keccak(tx.Encode())))
	if !strings.Contains(receipt, `"status":"0x1"`) {
		t.Fatalf("%s has the receipt %s", hash, receipt)
	}
	must.Become(t, "the same receipt at the other delegate", func() bool {
		return callEthereum(t, urls["d1"], "eth_getTransactionReceipt", hash) == receipt
	})
}

func TestEthereumDevelopmentIsForThisMachine(t *testing.T) {
	t.Parallel()
	const both = "ethereum = '127.0.0.1:0'\nethereum_dev = 'shop'\n"
	for _, file := range []string{
		"ethereum_dev = 'shop'", both + "public = true", both + "gateway_names = ['a.example']", both + "proxies = ['127.0.0.1']",
	} {
		if _, _, err := Load(Sources{File: file, Environment: func(string) string { return "" }}); !errors.Is(err, ErrBadSetting) {
			t.Errorf("%q: %v", file, err)
		}
	}
}
