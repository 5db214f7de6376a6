package ethereum

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/gorilla/websocket"

	"aergo/contract/evm/wire"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/server/ethereum/jsonrpc"
	"aergo/table/value"
)

func TestRPCEnforcesAccess(t *testing.T) {
	w := newWorld(t, "team/shop")
	for _, c := range []struct {
		status int
		path   string
		header []string
	}{
		{http.StatusOK, master, nil},
		{http.StatusOK, "/team/shop", []string{"Authorization", "Bearer bob"}},
		{http.StatusOK, "/team/shop/master", []string{"Authorization", "Basic OmJvYg=="}},
		{http.StatusOK, "/team/shop/dev", nil},
		{http.StatusOK, dev, []string{"Origin", "https://app.example"}},
		{http.StatusOK, dev, []string{"Origin", "chrome-extension://wallet"}},
		{http.StatusNotFound, "/team/shop", nil},
		{http.StatusNotFound, "/team/shop/master", nil},
		{http.StatusNotFound, "/team/shop/devious", nil},
		{http.StatusNotFound, "/team/other?token=ada", nil},
		{http.StatusUnauthorized, "/team/shop?token=eve", nil},
		{http.StatusUnauthorized, "/team/shop", []string{"Authorization", "Digest ada"}},
		{http.StatusForbidden, dev, []string{"Origin", "https://other.example"}},
		{http.StatusForbidden, master, []string{"Origin", "null"}},
		{http.StatusMisdirectedRequest, dev, []string{"Host", "other.example"}},
		{http.StatusUnsupportedMediaType, dev, []string{"Content-Type", "text/plain"}},
	} {
		answer, text := w.post(c.path, request("eth_blockNumber"), c.header...)
		if answer.StatusCode != c.status || strings.Contains(text, `"result"`) != (c.status == http.StatusOK) {
			t.Errorf("%s with %q: %d %s, want %d", c.path, c.header, answer.StatusCode, text, c.status)
		}
		if isShown := answer.Header.Get("Access-Control-Allow-Origin") != ""; isShown != slices.Contains(c.header, "https://app.example") {
			t.Errorf("%s with %q: a page may read the answer: %v", c.path, c.header, isShown)
		}
	}

	answer, _ := w.post(dev, strings.Repeat(" ", jsonrpc.MaxRequestBytes+1))
	w.want(answer.StatusCode, http.StatusRequestEntityTooLarge)

	// The development chain gives no access to other branches.
	w.want(w.call("/team/shop/dev/../master", "eth_blockNumber"), `error -32000: team/shop has no branch "dev/../master"`)
	later := wire.Hash(repotest.Put(t, w.repo, "secret", "n", 1))
	w.want(w.call(dev, "eth_getBlockByHash", pick(w.call(master, "eth_getBlockByHash", later, false), "hash"), false), nil)
	w.want(w.call(dev, "eth_getBalance", wire.Address{}, later), "error -32000: header not found")

	w.isOpen.Store(true)
	raw := w.sign("/team/shop", 0, wire.Transaction{})
	w.want(w.call("/team/shop", "eth_sendRawTransaction", raw), "error -32000: sending a transaction needs a token")
	w.want(w.call("/team/shop?token=bob", "eth_sendRawTransaction", raw), "error -32000: bob has no write access to branch master")
	w.want(w.call(master, "eth_accounts"), "[]")
	for _, method := range []string{"evm_snapshot", "hardhat_setBalance", "eth_sendTransaction", "eth_getProof", "mine"} {
		w.want(w.call(master, method), "error -32601")
	}
}

func TestTransactionsAndCalls(t *testing.T) {
	w := newWorld(t, "")
	from := w.accounts[0].Address
	w.want(w.call(dev, "eth_chainId"), "error -32000: the address must end with /REPOSITORY")
	w.want(w.call(master, "eth_getBalance", from), "0x0")
	w.want(w.call(master, "eth_estimateGas", jsonObject{"to": from}), "0x5208")

	at := w.deploy(master)
	before := w.call(master, "eth_blockNumber")
	raw := w.sign(master, 0, wire.Transaction{Nonce: 1, To: at, Data: word(7)})
	hash := w.call(master, "eth_sendRawTransaction", raw)
	w.want(hash, wire.Keccak(raw))
	w.want(w.call(master, "eth_getRawTransactionByHash", hash), raw)

	receipt, block := w.call(master, "eth_getTransactionReceipt", hash), w.call(master, "eth_getBlockByNumber", "latest", true)
	w.want([]any{pick(receipt, "status"), pick(receipt, "from"), pick(receipt, "effectiveGasPrice")}, []any{"0x1", from, "0x0"})
	w.want(pick(receipt, "logs", "*", "data"), []any{word(7)})
	w.want(pick(block, "hash"), wire.Hash(repotest.Head(t, w.repo)))
	w.want(pick(block, "transactions", 0), w.call(master, "eth_getTransactionByHash", hash))
	w.want(pick(block, "logsBloom"), pick(receipt, "logsBloom"))
	w.want(pick(w.call(master, "eth_feeHistory", 9, "latest", []int{50}), "reward"), "[[0x0] [0x0] [0x0]]")

	// A call can run on the state of any block.
	w.want(w.call(master, "eth_call", jsonObject{"to": at}), word(7))
	w.want(w.call(master, "eth_call", jsonObject{"to": at}, before), word(0))
	w.want(w.call(master, "eth_call", jsonObject{"to": at}, "earliest"), "0x")
	// This code returns the block's NUMBER.
	w.want(w.call(master, "eth_call", jsonObject{"data": "0x435f5260205ff3"}, jsonObject{"blockHash": pick(block, "parentHash")}), word(1))
	nested := jsonObject{"blockNumber": jsonObject{"blockNumber": "latest"}}
	w.want(w.call(master, "eth_getCode", at, nested), "error -32602: invalid argument 1: blockNumber and blockHash must not be objects")
	w.want(w.call(master, "eth_getStorageAt", at, "0x0"), word(7))
	w.want(w.call(master, "eth_getCode", at), registerCode()[9:])
	w.want(w.call(master, "eth_getTransactionCount", from, before), "0x1")
	w.want(w.call(master, "eth_estimateGas", jsonObject{"to": at, "input": word(7)}, before), pick(receipt, "gasUsed"))

	reason := slices.Concat([]byte("\x08\xc3\x79\xa0"), word(32), word(2), []byte("no"), make([]byte, 30))
	for _, method := range []string{"eth_call", "eth_estimateGas"} {
		w.want(w.call(master, method, jsonObject{"to": at, "data": reason}), "error 3: execution reverted: no "+reason.String())
		w.want(w.call(master, method, jsonObject{"to": at, "data": word(8), "gas": "0x5700"}), "error -32000: out of gas")
		w.want(w.call(master, method, jsonObject{"to": at}, "0x99"), "error -32000: header not found")
		w.want(w.call(master, method, jsonObject{"to": at}, "latest", jsonObject{at.String(): jsonObject{}}),
			"error -32602: state overrides")
	}
	w.want(pick(w.send(master, 0, wire.Transaction{Nonce: 2, To: at, Data: reason}), "status"), "0x0")

	head := repotest.Head(t, w.repo)
	for want, tx := range map[string]wire.Transaction{
		"nonce too low": {Nonce: 2}, "nonce too high": {Nonce: 4 + maxAuthenticated}, "insufficient funds": {Nonce: 3, Value: wire.BigOf(1)},
	} {
		w.want(w.call(master, "eth_sendRawTransaction", w.sign(master, 0, tx)), "error -32000: "+want)
	}
	w.want(w.call(master, "eth_sendRawTransaction", raw[1:]), "error -32000: malformed transaction")
	w.want(repotest.Head(t, w.repo), head)
	repotest.Verify(t, w.repo)
}

func TestTransactionsOvertakeEachOther(t *testing.T) {
	w := newWorld(t, "")
	at := w.deploy(master)
	var batch []string
	for n := range uint64(5) {
		raw := w.sign(master, 1, wire.Transaction{Nonce: wire.Uint(4 - n), To: at, Data: word(4 - n)})
		batch = append(batch, request("eth_sendRawTransaction", raw), request("eth_chainId"))
	}
	_, text := w.post(master, "["+strings.Join(batch, ",")+"]")
	w.want(strings.Count(text, `"result"`), len(batch))
	w.want(pick(w.call(master, "eth_getLogs", jsonObject{"fromBlock": "earliest"}), "*", "data"),
		[]any{word(0), word(1), word(2), word(3), word(4)})
}

func TestReceiptsFollowMergesAndResets(t *testing.T) {
	const side = "/team/shop/try/it?token=ada"
	w := newWorld(t, "")
	at := w.deploy(master)
	_, err := w.repo.CreateBranch(t.Context(), "try/it", "")
	must.Do(t, err)
	logs := w.call(master, "eth_newFilter", jsonObject{"address": at, "topics": []any{[]any{word(1), word(2)}}})
	blocks := w.call(master, "eth_newBlockFilter")
	w.want(w.call(side, "eth_getFilterChanges", logs), "error -32000: filter not found")

	hash := pick(w.send(side, 1, wire.Transaction{To: at, Data: word(1)}), "transactionHash")
	w.send(master, 2, wire.Transaction{To: at, Data: word(2)})
	w.want(w.call(master, "eth_getTransactionReceipt", hash), nil)

	_, err = w.repo.Merge(t.Context(), repo.MergeRequest{Source: "try/it"})
	must.Do(t, err)
	w.want(pick(w.call(master, "eth_getTransactionReceipt", hash), "blockHash"), wire.Hash(repotest.Head(t, w.repo)))
	w.want(pick(w.call(side, "eth_getTransactionReceipt", hash), "blockNumber"), "0x2")
	w.want(pick(w.call(master, "eth_getFilterChanges", logs), "*", "data"), []any{word(2), word(1)})
	w.want(pick(w.call(master, "eth_getFilterChanges", blocks), 1), wire.Hash(repotest.Head(t, w.repo)))

	_, err = w.repo.Reset(t.Context(), repo.ResetRequest{To: "master~1", Hard: true})
	must.Do(t, err)
	w.want(w.call(master, "eth_getTransactionByHash", hash), nil)
	gone := w.call(master, "eth_getFilterChanges", logs)
	w.want([]any{pick(gone, "*", "transactionHash"), pick(gone, "*", "removed")}, [][]any{{hash}, {true}})
	w.want(w.call(master, "eth_getFilterChanges", logs), "[]")

	// A call made through aergo's own API has logs too.
	nine := callOf("call", at, "(uint256)")
	nine.Args = append(nine.Args, value.AppendList(nil, value.AppendUint(nil, 9)))
	_, err = w.repo.Call(t.Context(), repo.CallRequest{Call: *nine})
	must.Do(t, err)
	repotest.Commit(t, w.repo, "Nine")
	hash = pick(w.call(master, "eth_getLogs", jsonObject{"topics": []any{word(9)}}), 0, "transactionHash")
	w.want(pick(w.call(master, "eth_getTransactionByHash", hash), "to"), at)

	for want, q := range map[string]jsonObject{
		"invalid block range": {"fromBlock": "0x2", "toBlock": "0x1"}, "block range extends": {"toBlock": "0x9"},
		"a filter can have at most 4": {"topics": make([]any, 5)}, "invalid argument 0": {"address": make([]wire.Address, maxChoices+1)},
	} {
		w.want(w.call(master, "eth_getLogs", q), "error -32602: "+want)
	}
	_, text := w.post(master, "["+strings.Repeat(request("eth_newBlockFilter")+",", maxFilters-2)+request("eth_newBlockFilter")+"]")
	w.want(strings.Count(text, "limit of 256 filters"), 1)
	w.want(w.call(master, "eth_uninstallFilter", logs), true)
}

func TestSubscriptionsDeliverLogsAndHeadsOverWebSocket(t *testing.T) {
	w := newWorld(t, "")
	at := w.deploy(master)
	w.want(w.call(master, "eth_subscribe", "newHeads"), "error -32601: notifications not supported over HTTP")
	address := "ws" + strings.TrimPrefix(w.url, "http") + master
	if _, answer, _ := websocket.DefaultDialer.Dial(address,
		http.Header{"Origin": {"https://other.example"}}); answer.StatusCode != http.StatusForbidden {
		t.Errorf("a page connects: %s", answer.Status)
	}

	conn, _, err := websocket.DefaultDialer.Dial(address, nil)
	must.Do(t, err)
	defer conn.Close()
	next := func(requests ...string) (message any) {
		for _, text := range requests {
			must.Do(t, conn.WriteMessage(websocket.TextMessage, []byte(text)))
		}
		if err := conn.ReadJSON(&message); err != nil {
			return "error: " + err.Error()
		}
		return message
	}

	id := pick(next(request("eth_subscribe", "logs", jsonObject{"topics": []any{word(2)}})), "result")
	w.send(master, 1, wire.Transaction{To: at, Data: word(1)})
	receipt := w.send(master, 2, wire.Transaction{To: at, Data: word(2)})
	w.want(pick(next(), "params"), jsonObject{"subscription": id, "result": pick(receipt, "logs", 0)})
	w.want(pick(next(request("eth_unsubscribe", id)), "result"), true)

	next(request("eth_subscribe", "newHeads"))
	receipt = w.send(master, 1, wire.Transaction{Nonce: 1, To: at})
	w.want(pick(next(), "params", "result", "hash"), pick(receipt, "blockHash"))

	w.isRevoked.Store(true)
	_ = conn.WriteMessage(websocket.TextMessage, []byte(request("eth_chainId"))) // may already be closed
	w.want(next(), "error: websocket: close 1001 (going away): unknown token")
}

func TestDevelopmentChainSetsStateAndRevertsToSnapshots(t *testing.T) {
	w := newWorld(t, "team/shop")
	start, from, stranger := repotest.Head(t, w.repo), w.accounts[0].Address, wire.Address{0xab}
	w.want(w.call(dev, "eth_chainId"), "0x7a69")
	w.want(pick(w.call(dev, "eth_accounts"), 0), from)
	w.want(w.call(dev, "eth_getBalance", from), "0x21e19e0c9bab2400000")
	w.want(w.call(master, "eth_sendRawTransaction", w.sign(dev, 0, wire.Transaction{})), "error -32000: invalid chain id")

	at := w.deploy(dev)
	height, first := w.call(dev, "eth_blockNumber"), w.call(dev, "evm_snapshot")
	w.want(repotest.Branch(t, w.repo, "snapshot/dev/1").Head, repotest.Branch(t, w.repo, "dev").Head)

	// The next block gets the requested timestamp, even if the state is edited directly before that block.
	const then = wire.Uint(4_000_000_000)
	w.want(w.call(dev, "evm_setNextBlockTimestamp", 5), "error -32602: timestamp 5 must be after")
	w.call(dev, "evm_setNextBlockTimestamp", then)
	w.want(w.call(dev, "hardhat_setStorageAt", at, "0x0", word(3)), true)
	w.want(w.call(dev, "eth_call", jsonObject{"to": at}), word(3))
	w.want(w.call(dev, "eth_call", jsonObject{"data": "0x425f5260205ff3"}, "pending"), word(uint64(then))) // TIMESTAMP
	receipt := w.call(dev, "eth_getTransactionReceipt", w.call(dev, "eth_sendTransaction",
		jsonObject{"from": from, "to": at, "data": word(4)}))
	w.want(pick(receipt, "logs", 0, "blockTimestamp"), fmt.Sprintf("%#x", then))
	w.call(dev, "evm_setNextBlockTimestamp", then+100)
	w.call(dev, "anvil_mine", 3, 10)
	w.want(pick(w.call(dev, "eth_getBlockByNumber", "latest"), "timestamp"), fmt.Sprintf("%#x", then+120))
	w.want(w.call(dev, "hardhat_mine", maxMined+1), "error -32602: every block is stored")

	second, payment := w.call(dev, "evm_snapshot"), jsonObject{"from": stranger, "to": wire.Address{0xcd}, "value": "0x2"}
	w.want(w.call(dev, "eth_sendTransaction", payment), "error -32000: unknown account")
	w.call(dev, "hardhat_impersonateAccount", stranger)
	w.call(dev, "anvil_setBalance", stranger, "0x5")
	w.want(pick(w.call(dev, "eth_getTransactionByHash", w.call(dev, "eth_sendTransaction", payment)), "value"), "0x2")
	w.want(w.call(dev, "eth_getBalance", stranger), "0x3")

	w.want([]any{w.call(dev, "evm_revert", first), w.call(dev, "evm_revert", second), w.call(dev, "evm_revert", first)}, "[true false false]")
	w.want(w.call(dev, "eth_blockNumber"), height)
	w.want(w.call(dev, "eth_getTransactionReceipt", pick(receipt, "transactionHash")), nil)
	w.want(pick(w.send(dev, 0, wire.Transaction{Nonce: 1, To: at, Data: word(5)}), "status"), "0x1")
	w.want(repotest.Head(t, w.repo), start)
	repotest.Verify(t, w.repo)
}

func TestRevertKeepsPublishedBlocks(t *testing.T) {
	w := newWorld(t, "team/shop")
	id := w.call(dev, "evm_snapshot")
	w.call(dev, "evm_mine")
	b := repotest.Branch(t, w.repo, "dev")

	must.Do(t, w.repo.Inside().Update(t.Context(), "push", func(c *plumbing.Change) error {
		c.SetRemote(ref.RemoteBranch{}, ref.RemoteBranch{Remote: "origin", Name: b.Name, ID: b.ID, Head: b.Head})
		return nil
	}))
	if got := fmt.Sprint(w.call(dev, "evm_revert", id)); !strings.Contains(got, "it is published: origin/dev has it") {
		t.Errorf("evm_revert answers %s", got)
	}
	w.want(repotest.Branch(t, w.repo, "dev").Head, b.Head)
	repotest.Branch(t, w.repo, "snapshot/dev/1")
}
