package peer_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/hyperledger/fabric-protos-go-apiv2/gateway"
	"github.com/hyperledger/fabric-protos-go-apiv2/orderer"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"
	"google.golang.org/grpc/codes"

	"aergo/internal/test/modules"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

func TestChaincodeInGo(t *testing.T) {
	runSuite(t, goProgram)
}

// runSuite tests the test chaincode, in any language.
func runSuite(t *testing.T, chaincode program) {
	first := chaincode.start(t, "first", newSocket(t))
	for name, test := range map[string]func(*testing.T, *ledger, *client){
		"state": testState, "ranges": testRanges, "large rows": testLargeRows, "history": testHistory, "events": testEvents,
		"batches": testBatches, "queries": testQueries,
		"refusals": testRefusals, "conflicts": testConflicts, "merge": testMerge, "AERGOSQL": testAERGOSQL, "WebAssembly": testWebAssembly,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			l := newLedger(t, first)
			test(t, l, l.start())
		})
	}
	t.Run("two endorsers", func(t *testing.T) {
		testTwoEndorsers(t, newLedger(t, first), chaincode.start(t, "second", newSocket(t)))
	})
	t.Run("crash", func(t *testing.T) { testCrash(t, chaincode) })
}

func testState(t *testing.T, l *ledger, c *client) {
	c.want("creator", "Org1")
	c.want("put a 1", "")
	l.wantValue("a", "")

	if got := c.commit("put a 1", "put b é'\"", "putHex c ff00", "get a"); got != "\n\n\n" {
		t.Errorf("a transaction sees its own writes: %q", got)
	}
	l.wantValue("a", `"1"`)
	c.want("get b", "é'\"")
	c.want("get c", "\xff\x00")
	c.want("getPrivate a", "")

	tx := c.endorse("delete a", "put b _")
	if height := c.submit(tx, pb.TxValidationCode_VALID); height != 4 {
		t.Errorf("the height is %d, want 4", height)
	}
	c.want("range _ _", "c=\xff\x00")
	if got := repotest.Field(t, l.Repo, "assets_transactions", tx.channel.TxId, "creator"); got != `"Org1/eve"` {
		t.Errorf("the creator is %s", got)
	}
}

func testRanges(_ *testing.T, _ *ledger, c *client) {
	c.want("page 2 _", " (0, next )")
	commands := []string{"index colour red a", "index colour red b", "index colour redder c"}
	var rows []string
	for i := range 200 { // these rows fill exactly two replies
		commands = append(commands, fmt.Sprintf("put k%03d %d", i, i))
		rows = append(rows, fmt.Sprintf("k%03d=%d", i, i))
	}
	c.commit(commands...)

	c.want("range _ _", strings.Join(rows, " "))
	c.want("range k001 k003", "k001=1 k002=2")
	c.want("range k003 k001", "")
	c.want("range k199 k"+strings.Repeat("9", 1000), "k199=199")
	c.want("lookup colour red", "/colour/red/a/=x /colour/red/b/=x")
	c.want("page 150 _", strings.Join(rows[:150], " ")+" (150, next k150)")
	c.want("page 50 k150", strings.Join(rows[150:], " ")+" (50, next )")
	c.want("page 0 k198", "k198=198 k199=199 (2, next )")
}

// testBatches uses more keys than fit into one batch of reads or writes.
func testBatches(t *testing.T, _ *ledger, c *client) {
	commands := []string{"batch", "put a 1", "delete a", "delete b", "put b 2"}
	for i := range 500 {
		commands = append(commands, fmt.Sprintf("put k%d %d", i%3, i))
	}
	c.commit(commands...)
	c.want("range _ _", "b=2 k0=498 k1=499 k2=497")
	c.want("getMany a b _ k0"+strings.Repeat(" _", 500), ",2,,498"+strings.Repeat(",", 500))

	stale := c.endorse("getMany a b", "put c 3")
	c.commit("put a 1")
	c.submit(stale, pb.TxValidationCode_MVCC_READ_CONFLICT)

	for command, want := range map[string]string{"put _ 1": "invalid key", "putPrivate a": "private data", "restrict a": "single keys"} {
		_, err := c.tryEndorse("batch", "put c 3", command)
		wantError(t, err, codes.Aborted, want)
	}
}

func testQueries(_ *testing.T, _ *ledger, c *client) {
	commands := []string{"index colour red a"}
	var rows []string
	for i := range 120 { // more than one reply
		commands = append(commands, fmt.Sprintf(`put k%03d {"n":%d,"odd":%t}`, i, i, i%2 == 1))
		rows = append(rows, fmt.Sprintf(`k%03d={"n":%d}`, i, i))
	}
	c.commit(commands...)

	const last = `{"selector":{"odd":true,"n":{"$gt":114}},"fields":["n"]`
	c.want(`query {"selector":{"n":{"$gte":0}},"fields":["n"]}`, strings.Join(rows, " "))
	c.want(`query {"selector":{"n":7}}`, `k007={"n":7,"odd":true}`)
	c.want(`queryPages `+last+`} 2`, rows[115]+" "+rows[117]+" | "+rows[119])
	c.want(`queryPages `+last+`,"sort":[{"n":"desc"}]} 1`, rows[119]+" | "+rows[117]+" | "+rows[115]+" | ")
	c.want(`queryPages {"selector":{"n":-1}} 2`, "")
	c.want(`queryPrivate {"selector":{}}`, "")

	// Only the rows that a query returns are preconditions.
	for meanwhile, want := range map[string]pb.TxValidationCode{
		`put k007 {"n":7}`: pb.TxValidationCode_MVCC_READ_CONFLICT,
		`put k008 {"n":8}`: pb.TxValidationCode_VALID,
		`put new {"n":7}`:  pb.TxValidationCode_VALID,
	} {
		tx := c.endorse(`query {"selector":{"n":7}}`, "put z 1")
		c.commit(meanwhile)
		c.submit(tx, want)
	}
}

// testCrash lets the chaincode's process end in the middle of a transaction.
func testCrash(t *testing.T, chaincode program) {
	l := newLedger(t, chaincode.start(t, "first", newSocket(t)))
	c := l.start()
	endorsed := c.endorse("put a 1")
	for range 2 { // during the call, and afterwards
		_, err := c.tryEndorse("put lost 1", "exit")
		wantError(t, err, codes.Unavailable, "chaincode assets at "+l.service+" is unavailable")
	}
	c.submit(endorsed, pb.TxValidationCode_VALID)

	must.Do(t, os.Remove(strings.TrimPrefix(l.service, "unix:")))
	chaincode.start(t, "again", l.service)
	c.commit("sign b")
	c.want("range _ _", "a=1 b=again")
}

// testLargeRows reads keys and values of the maximum size. Only a few such rows fit into one reply.
func testLargeRows(_ *testing.T, _ *ledger, c *client) {
	value := strings.Repeat("v", 120<<10)
	var rows []string
	for _, key := range []string{"a", "b", "c", "d"} {
		c.commit("put " + key + " " + value)
		rows = append(rows, key+"="+value)
	}
	c.want("range _ _", strings.Join(rows, " "))
	c.want(`query {"selector":{}}`, strings.Join(rows, " "))

	key := strings.Repeat("\x00", 400)
	c.commit("get "+key, "putHex "+key+" "+strings.Repeat("ff", len(value)))
	c.want("get "+key, strings.Repeat("\xff", len(value)))
	c.want("get "+key+key+key, "")
}

func testHistory(_ *testing.T, _ *ledger, c *client) {
	for _, command := range []string{"put a 1", "put b 9", "delete a", "put a 2"} {
		c.commit(command)
	}
	c.want("history a", "2 deleted 1")
	c.want("history c", "")
}

func testEvents(t *testing.T, _ *ledger, c *client) {
	c.commit("event first 1")
	second := c.endorse("event replaced 0", "event second 2")
	height := c.submit(second, pb.TxValidationCode_VALID)

	at := atHeight(height)
	oldest := c.openEvents(&gateway.ChaincodeEventsRequest{StartPosition: &orderer.SeekPosition{Type: &orderer.SeekPosition_Oldest{}}})
	newest := c.openEvents(&gateway.ChaincodeEventsRequest{StartPosition: &orderer.SeekPosition{Type: &orderer.SeekPosition_Newest{}}})
	specified := c.openEvents(&gateway.ChaincodeEventsRequest{StartPosition: at})
	resumed := c.openEvents(&gateway.ChaincodeEventsRequest{StartPosition: at, AfterTransactionId: second.channel.TxId})
	next := c.openEvents(&gateway.ChaincodeEventsRequest{})
	later := c.openEvents(&gateway.ChaincodeEventsRequest{StartPosition: atHeight(height + 2)})

	stale := c.endorse("get a", "event stale 0")
	c.commit("put a 1", "event third 3")
	c.submit(stale, pb.TxValidationCode_MVCC_READ_CONFLICT)
	c.commit("event fourth 4")

	wantEvents(t, oldest, "first 1", "second 2", "third 3", "fourth 4")
	wantEvents(t, newest, "second 2")
	wantEvents(t, specified, "second 2")
	wantEvents(t, resumed, "third 3")
	wantEvents(t, next, "third 3")
	wantEvents(t, later, "fourth 4")
}

func testRefusals(t *testing.T, _ *ledger, c *client) {
	large := strings.Repeat("v", 120<<10)
	for command, want := range map[string]string{
		"fail":                                   "chaincode response 500, no command fail",
		"query {}":                               "invalid query",
		"putPrivate a":                           "private data is not supported",
		"ignore putPrivate a":                    "private data is not supported",
		"restrict a":                             "policies of single keys are not supported",
		"put _ 1":                                "invalid key",
		"put \U0010FFFFa 1":                      "invalid key",
		"put " + strings.Repeat("k", 401) + " 1": "invalid key",
		"put a v" + large:                        "the limit is 122880",
		"event a v" + large:                      "the limit is 122880",
		"call coin/other balanceOf ada":          "other channels",
		"call coin":                              "a call needs a function's name",
	} {
		_, err := c.tryEndorse("put b 1", command)
		wantError(t, err, codes.Aborted, want)
	}
	_, err := c.tryEndorse("put a "+large, "put b "+large, "put c "+large, "put d "+large)
	wantError(t, err, codes.Aborted, "the limit is 409600")
}

func testConflicts(t *testing.T, l *ledger, c *client) {
	c.commit("put a 1", "put c 3", "put e 5")
	for i, test := range []struct {
		read, meanwhile string
		want            pb.TxValidationCode
	}{
		{"get a", "put a 1", pb.TxValidationCode_MVCC_READ_CONFLICT},
		{"get f", "put f 6", pb.TxValidationCode_MVCC_READ_CONFLICT},
		{"get f", "delete f", pb.TxValidationCode_MVCC_READ_CONFLICT},
		{"get a", "put c 4", pb.TxValidationCode_VALID},
		{"range a d", "put b 2", pb.TxValidationCode_PHANTOM_READ_CONFLICT},
		{"range a d", "put cc 2", pb.TxValidationCode_PHANTOM_READ_CONFLICT},
		{"range a d", "delete cc", pb.TxValidationCode_PHANTOM_READ_CONFLICT},
		{"range a d", "put c 5", pb.TxValidationCode_PHANTOM_READ_CONFLICT},
		{"range a d", "put d 4", pb.TxValidationCode_VALID},
		{"page 1 _", "put aa 1", pb.TxValidationCode_PHANTOM_READ_CONFLICT},
		{"page 1 _", "put e 6", pb.TxValidationCode_VALID},
	} {
		key := fmt.Sprint("z", i)
		tx := c.endorse(test.read, "put "+key+" done")
		c.commit(test.meanwhile)
		c.submit(tx, test.want)
		if got := repotest.Field(t, l.Repo, "assets_state", key, "value"); (got != "") != (test.want == pb.TxValidationCode_VALID) {
			t.Errorf("%s, and meanwhile %s: the written value is %q", test.read, test.meanwhile, got)
		}
	}
}

// testMerge merges chaincode transactions and verifies the result in a clone that has no chaincode service.
func testMerge(t *testing.T, l *ledger, c *client) {
	c.commit("put a 1", "put b 1")
	_, err := l.CreateBranch(t.Context(), "side", "master")
	must.Do(t, err)
	config := l.config("ada")
	config.Branch = "side"
	side := l.connect(startPeer(t, config))

	c.commit("get a", "put a ours", "put m 1")
	side.commit("get a", "put a theirs", "put lost 1")
	side.commit("range m n", "put phantom 1")
	side.commit("get b", "put b theirs")

	clone := &ledger{Repo: l.world.Clone("ledger", "clone", "ada"), t: t}
	merged, err := clone.Merge(t.Context(), repo.MergeRequest{Source: "origin/side"})
	must.Do(t, err)
	if len(merged.Excluded) != 2 {
		t.Errorf("%d transactions are excluded, want 2", len(merged.Excluded))
	}
	clone.wantValue("a", `"ours"`)
	clone.wantValue("b", `"theirs"`)
	clone.wantValue("lost", "")
	clone.wantValue("phantom", "")
	repotest.Sound(t, clone.Repo)
}

func testAERGOSQL(t *testing.T, l *ledger, c *client) {
	l.install("coin", "token")
	l.call("coin.mint", "contract:assets", "10")
	got := c.commit("call coin transfer bob 4", "call coin/trade balanceOf bob", "put paid 4")
	if got != "200 true\n200 4\n" || l.call("coin.balanceOf", "bob") != "4" {
		t.Errorf("got %q, and bob has %s", got, l.call("coin.balanceOf", "bob"))
	}
	c.want("call coin burn 1", "500 the function route has no case for burn")

	// The transfer to carol leaves too few coins for this payment, so the payment's write is discarded too.
	second := c.endorse("call coin transfer bob 5", "put paid 9")
	c.commit("call coin transfer carol 2")
	c.submit(second, pb.TxValidationCode_MVCC_READ_CONFLICT)

	l.set("reader", "CREATE FUNCTION read(k TEXT) AS LET v = CALL assets.get(k); RETURN v; END;")
	if got := l.call("reader.read", "paid"); got != `"4"` {
		t.Errorf("the other contract reads %s", got)
	}
}

func testWebAssembly(t *testing.T, l *ledger, c *client) {
	l.set("puppet", modules.Puppet)
	c.commit("call puppet execute inc~k", "put a one")
	c.want("call puppet query get~k", "200 x")

	ask := `ask {"wasm":{"smart":{"contract_addr":"contract:assets","msg":"` + modules.Base64(`{"get":{"name":"a"}}`) + `"}}}`
	if got := l.call("puppet.query", ask); !strings.Contains(got, modules.Base64(`"one"`)) {
		t.Errorf("the module reads %s", got)
	}
}

func testTwoEndorsers(t *testing.T, l *ledger, secondService string) {
	l.configure("2", "ada", "bob")
	config := l.config("bob")
	config.Chaincode["assets"] = secondService
	c := l.start(startPeer(t, config))

	c.commit("range _ _", "get b", "put a 1")
	l.wantValue("a", `"1"`)
	for _, command := range []string{"service", "sign a"} {
		_, err := c.tryEndorse(command)
		wantError(t, err, codes.Aborted, "its result differs")
	}
}
