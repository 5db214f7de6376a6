package ethereum

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"aergo/cmd/aergo-evm/machine"
	"aergo/contract/evm/wire"
	"aergo/internal/test/evmtest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/ethereum/jsonrpc"
	"aergo/server/ethereum/wallet"
	"aergo/server/gateway"
)

func TestMain(m *testing.M) { evmtest.Main(m, machine.Serve) }

// world is a server with one repository, team/shop, which ada may write and bob may read.
type world struct {
	t        *testing.T
	repo     *repo.Repo
	url      string
	accounts []wire.Account

	isOpen, isRevoked atomic.Bool // anonymous reads are allowed; all tokens are invalid
}

// The URL paths of two chains. The first includes a token.
const (
	master = "/team/shop/master?token=ada"
	dev    = "/"
)

func newWorld(t *testing.T, development string) *world {
	t.Parallel()
	w := &world{t: t, repo: repotest.New(t), accounts: wallet.Accounts(3)}
	s, err := New(t.Context(), Options{
		UseAs: w.useAs, Repositories: w, Access: w, Hosts: []string{"127.0.0.1"}, Origins: gateway.Origins{"https://app.example"},
		Development: development, Index: t.TempDir(), Program: "aergo 1", Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
	})
	must.Do(t, err)

	web := httptest.NewServer(s)
	t.Cleanup(func() {
		must.Do(t, s.Close())
		web.Close()
	})
	w.url = web.URL
	return w
}

func (w *world) useAs(_ context.Context, who object.Identity, _, _ string, fn func(*repo.Repo) error) error {
	if who.Name != "ada" {
		return repo.ErrNotPermitted
	}
	return fn(w.repo)
}

func (*world) Names(context.Context) ([]string, error) { return []string{"team/shop"}, nil }

func (w *world) Open(context.Context, object.Identity, string) (gateway.Repository, func(), error) {
	return w.repo, func() {}, nil
}

func (w *world) Authenticate(_ context.Context, token string) (object.Identity, error) {
	if w.isRevoked.Load() || token != "ada" && token != "bob" {
		return object.Identity{}, gateway.ErrBadToken
	}
	return repotest.Identity(token), nil
}

func (w *world) Allow(_ context.Context, who object.Identity, name string, verb gateway.Action, _ ref.Name) error {
	if name == "team/shop" && (who.Name == "ada" || verb == gateway.Read && (who.Name == "bob" || w.isOpen.Load())) {
		return nil
	}
	return gateway.ErrDenied
}

// post sends body to path and returns the response and its body. header holds alternating names and values.
func (w *world) post(path, body string, header ...string) (*http.Response, string) {
	req, err := http.NewRequestWithContext(w.t.Context(), http.MethodPost, w.url+path, strings.NewReader(body))
	must.Do(w.t, err)
	req.Header.Set("Content-Type", "application/json")
	for i := 0; i < len(header); i += 2 {
		req.Header.Set(header[i], header[i+1])
	}
	req.Host = req.Header.Get("Host")

	answer, err := http.DefaultClient.Do(req)
	must.Do(w.t, err)
	defer answer.Body.Close()
	text, err := io.ReadAll(answer.Body)
	must.Do(w.t, err)
	return answer, string(text)
}

func request(method string, params ...any) string {
	text, _ := json.Marshal(jsonObject{"jsonrpc": "2.0", "id": 1, "method": method, "params": params})
	return string(text)
}

// call sends a JSON-RPC request and returns its result, or its error formatted as a string.
func (w *world) call(path, method string, params ...any) any {
	var answer struct {
		Result any
		Error  *jsonrpc.Error
	}
	_, text := w.post(path, request(method, params...))
	must.Do(w.t, json.Unmarshal([]byte(text), &answer))
	if answer.Error != nil {
		return fmt.Sprintf("error %d: %s %v", answer.Error.Code, answer.Error.Message, answer.Error.Data)
	}
	return answer.Result
}

// want checks that got prints the same as want. If want starts with "error", it need only be a prefix.
func (w *world) want(got, want any) {
	w.t.Helper()
	if text, start := fmt.Sprint(got), fmt.Sprint(want); text != start &&
		(!strings.HasPrefix(start, "error") || !strings.HasPrefix(text, start)) {
		w.t.Errorf("got  %.600s\nwant %s", text, start)
	}
}

// pick returns the part of a JSON value that a path of names and indexes selects. A "*" selects every element
// of a list.
func pick(answer any, path ...any) any {
	if len(path) == 0 {
		return answer
	}
	switch part := answer.(type) {
	case jsonObject:
		return pick(part[fmt.Sprint(path[0])], path[1:]...)
	case []any:
		if i, is := path[0].(int); is && i < len(part) {
			return pick(part[i], path[1:]...)
		}
		all := []any{}
		for _, each := range part {
			all = append(all, pick(each, path[1:]...))
		}
		return all
	}
	return answer
}

// sign signs tx with the given account for the chain at path, and returns its encoding.
func (w *world) sign(path string, account int, tx wire.Transaction) wire.Bytes {
	must.Do(w.t, tx.ChainID.UnmarshalJSON(fmt.Append(nil, w.call(path, "eth_chainId"))))
	tx.Type, tx.Gas = wire.DynamicFee, 200_000
	tx.SetSignature(w.accounts[account].Sign(tx.Digest()))
	return tx.Encode()
}

// send signs and sends tx, and returns its receipt.
func (w *world) send(path string, account int, tx wire.Transaction) any {
	return w.call(path, "eth_getTransactionReceipt", w.call(path, "eth_sendRawTransaction", w.sign(path, account, tx)))
}

// registerCode returns the code that deploys a register: a contract that stores one word.
func registerCode() wire.Bytes {
	code, _ := hex.DecodeString("60268060095f395ff3" + // returns the code below
		"365f5f37" + "3615601357" + "36602014601c57" + // branches on the size of the data
		"365ffd" + // any other size: reverts with the data
		"5b5f545f5260205ff3" + // no data: returns the stored word
		"5b5f35805f5560205fa1") // one word: stores it, and logs it as a topic and as data
	return code
}

// deploy deploys a register as the first transaction of the first account.
func (w *world) deploy(path string) *wire.Address {
	var at wire.Address
	must.Do(w.t, at.UnmarshalText(fmt.Append(nil, pick(w.send(path, 0, wire.Transaction{Data: registerCode()}), "contractAddress"))))
	return &at
}

func word(n uint64) wire.Bytes { return new(wire.BigOf(n))[:] }
