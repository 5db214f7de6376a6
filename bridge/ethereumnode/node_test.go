package ethereumnode_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"aergo/bridge/ethereumnode"
	"aergo/contract/evm/wire"
	"aergo/contract/link"
	"aergo/internal/test/must"
)

func newAccounts(n int) (all []wire.Account) {
	for i := range n {
		all = append(all, wire.NewAccount(wire.Keccak([]byte{byte(i)})))
	}
	return all
}

// signersOf gives each account the weight 1.
func signersOf(accounts []wire.Account) ethereumnode.Signers {
	s := ethereumnode.Signers{Weights: map[wire.Address]*big.Int{}, Quorum: big.NewInt(int64(2*len(accounts)/3 + 1))}
	for _, a := range accounts {
		s.Weights[a.Address] = big.NewInt(1)
	}
	return s
}

func TestCertifyTakesAQuorumOfValidVotes(t *testing.T) {
	accounts, digest, votes := newAccounts(4), wire.Hash{1}, map[wire.Address][]byte{}
	for _, a := range accounts {
		signature := a.Sign(digest)
		votes[a.Address] = signature[:]
	}
	count := func() int {
		return len(signersOf(accounts).Certify(digest, func(a wire.Address) []byte { return votes[a] })) / len(wire.Signature{})
	}

	all := count()
	votes[accounts[0].Address] = votes[accounts[1].Address]
	three := count()
	votes[accounts[2].Address][64] -= 27 // still recoverable locally, but invalid on Ethereum
	if got := fmt.Sprint(all, three, count()); got != "3 3 0" {
		t.Errorf("got %s votes", got)
	}
}

// serve returns a client of a fake Ethereum node that gives a fixed answer for each method. An answer that
// begins with ! is sent as an error.
func serve(t *testing.T, answers map[string]string) *ethereumnode.Node {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var call struct {
			Method string
			Params []any
		}
		json.NewDecoder(r.Body).Decode(&call)
		if call.Method == "eth_getTransactionCount" {
			call.Method = call.Params[1].(string)
		}
		if words, isError := strings.CutPrefix(answers[call.Method], "!"); isError {
			fmt.Fprintf(w, `{"error":{"message":%q}}`, words)
			return
		}
		fmt.Fprintf(w, `{"result":%s}`, answers[call.Method])
	}))
	t.Cleanup(server.Close)
	node, err := ethereumnode.New(ethereumnode.Prefix + server.URL + "/secret")
	must.Do(t, err)
	return node
}

func TestBadAnswersAreErrors(t *testing.T) {
	ctx, hash := t.Context(), `"`+wire.Hash{1}.String()+`"`
	height := func(n *ethereumnode.Node) (any, error) { return n.Height(ctx) }
	header := func(n *ethereumnode.Node) (any, error) { return n.Header(ctx, 0) }
	status := func(n *ethereumnode.Node) (any, error) { return n.HasSucceeded(ctx, wire.Hash{}, link.Block{}) }
	gateway := func(n *ethereumnode.Node) (any, error) { return n.OpenGateway(ctx, 1, wire.Address{}, 1) }
	for _, c := range []struct {
		method, answer, want string
		ask                  func(*ethereumnode.Node) (any, error)
	}{
		{"eth_blockNumber", "null", "without a usable number", height},
		{"eth_blockNumber", `"many"`, "invalid response", height},
		{"eth_blockNumber", "!too busy", `with the error "too busy"`, height},
		{"eth_getBlockByNumber", "null", "no block at height 0", header},
		{"eth_getBlockByNumber", `{"number":"0x1","hash":` + hash + `}`, "no block at height 0", header},
		{"eth_getBlockByNumber", `{"timestamp":"0xffffffffffffffff","hash":` + hash + `}`, "no block at height 0", header},
		{"eth_getTransactionReceipt", "null", "has no receipt", status},
		{"eth_getTransactionReceipt", `{"status":"0x1","blockHash":` + hash + `}`, "has no receipt", status},
		{"eth_call", `"0x"`, "has no gateway", gateway},
	} {
		_, err := c.ask(serve(t, map[string]string{c.method: c.answer}))
		if !errors.Is(err, ethereumnode.ErrNode) || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s %s: got %v, want %q", c.method, c.answer, err, c.want)
		}
	}

	for _, address := range []string{"http://127.0.0.1", "ethereum:ws://127.0.0.1", "ethereum:http://a:secret@[", "ethereum:"} {
		if _, err := ethereumnode.New(address); !errors.Is(err, ethereumnode.ErrNode) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: got %v", address, err)
		}
	}
}

func TestSendWaitsBehindAPendingTransaction(t *testing.T) {
	node := serve(t, map[string]string{
		"latest": `"0x4"`, "pending": `"0x5"`, "eth_gasPrice": `"0x8"`, "eth_estimateGas": `"0x8"`, "eth_sendRawTransaction": "!refused",
	})
	sender, err := node.NewSender(t.Context(), 1, newAccounts(1)[0], wire.Address{1})
	must.Do(t, err)
	if hash, err := sender.Send(t.Context(), nil); err != nil || hash != (wire.Hash{}) {
		t.Errorf("with the nonce of a pending transaction: got %s, %v", hash, err)
	}
	if _, err := sender.Send(t.Context(), nil); !errors.Is(err, ethereumnode.ErrNode) {
		t.Errorf("with a new nonce: got %v", err)
	}
}
