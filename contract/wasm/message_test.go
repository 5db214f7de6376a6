package wasm_test

import (
	"fmt"
	"strings"
	"testing"

	"aergo/contract/vm"
	"aergo/internal/test/modules"
	"aergo/repo/editions"
)

func smart(contract, message string) string {
	return fmt.Sprintf(`ask {"wasm":{"smart":{"contract_addr":"contract:%s","msg":%q}}}`, contract, modules.Base64(message))
}

func answered(data string) string { return `{"ok":{"ok":"` + modules.Base64(data) + `"}}` }

func TestReplyOnDecidesWhichOutcomesGetAReply(t *testing.T) {
	const works, fails = `put k new;say {"ok":{"attributes":[{"key":"a","value":"b"}]}}`, `put k new;say {"error":"no"}`
	for _, c := range []struct {
		on, message  string
		reply        string
		isAllRefused bool
	}{
		{"never", works, "", false}, {"never", fails, "", true}, {"success", works, `"ok"`, false}, {"success", fails, "", true},
		{"error", works, "", false}, {"error", fails, `"error":"no"`, false},
		{"always", works, `"ok"`, false}, {"always", fails, `"error":"no"`, false},
	} {
		w := withPuppets(t, "a", "b")
		out := w.call("a.execute", "put k own;"+modules.Send(modules.Execute("b", c.message, c.on, "")))
		a, b, reply := answerText(w.call("a.query", "get k")), answerText(w.call("b.query", "get k")), answerText(w.call("a.query", "get reply"))
		if out.Exclusion != nil != c.isAllRefused || a == "" != c.isAllRefused || b == "new" != (c.message == works) ||
			len(out.Events) == 1 != (c.message == works) || reply == "" != (c.reply == "") || !strings.Contains(reply, c.reply) {
			t.Errorf("%+v comes to %s, leaves %q and %q, and the reply %s", c, answerText(out), a, b, reply)
		}
	}
}

func TestReplyReceivesResultAndPayload(t *testing.T) {
	w := withPuppets(t, "a", "b")
	const says = `say {"ok":{"data":"aGk=","attributes":[{"key":"a","value":"b"}]}}`
	w.answers("hi", "b.execute", says)
	w.answers("null", "a.execute", modules.Send(modules.Execute("b", says, "success", `,"payload":"AQI="`)))
	w.answers(`{"gas_used":2480,"id":7,"payload":"AQI=","result":{"ok":{"data":"CgJoaQ==","events":[{"type":"wasm","attributes":[`+
		`{"key":"_contract_address","value":"contract:b"},{"key":"a","value":"b"}]}],`+
		`"msg_responses":[{"type_url":"/cosmwasm.wasm.v1.MsgExecuteContractResponse","value":"CgJoaQ=="}]}}}`, "a.query", "get reply")

	// The data that reply returns replaces the data that execute returns.
	w.answers("own", "a.execute", "put k own;put then get k;"+modules.Send(modules.Execute("b", "", "always", "")))
}

// The bytes that a module is given count for its steps, so they must not change with the version of Go.
func TestTheJSONOfAReplyIsFixed(t *testing.T) {
	w := withPuppets(t, "a", "b")
	w.answers("null", "a.execute", modules.Send(modules.Execute("b", "fail <\b\x01\"\xffé\u2028", "error", "")))
	w.says(`"result":{"error":"\u003c\b\u0001\"?é\u2028"}`, "a.query", "get reply")
	w.refuses(`"\u00e9" is not a valid reply_on`, "a.execute", modules.Send(modules.Execute("b", "", "é", "")))
}

func TestMessagesRunInOrderAndDepthFirst(t *testing.T) {
	w := withPuppets(t, "a", "b")
	noting := func(word string) string {
		return modules.Execute("a", "put w "+word+";get log;get w;keep log", "never", "")
	}
	w.answers("null", "a.execute", modules.Send(modules.Execute("b", modules.Send(noting("1"), noting("2")), "never", ""), noting("3")))
	w.answers("123", "a.query", "get log")

	w.answers("null", "a.execute", modules.Send(modules.Execute("b", "who;keep k", "never", "")))
	w.answers(`{"funds":[],"sender":"contract:a"}`, "b.query", "get k")
}

func TestMessagesHaveBounds(t *testing.T) {
	w := withPuppets(t, "a", "b")
	w.steps = 50_000
	w.refuses("more than 50000 steps", "a.execute", modules.Send(modules.Execute("b", "loop", "always", "")))
	w.refuses("more than 50000 steps", "a.execute", smart("b", "loop"))
	w.answers("null", "a.execute", modules.Send(modules.Execute("b", "put k v;loop", "always", `,"gas_limit":9000`)))
	w.says(`"gas_used":9000,"id":7,"result":{"error":"a message takes more than its gas limit`, "a.query", "get reply")
	w.answers("", "b.query", "get k")

	w.steps = 5_000_000
	w.refuses("more than 32 deep", "a.execute", strings.ReplaceAll("put then M;M", "M", modules.Send(modules.Execute("b", "", "success", ""))))
	nested := ""
	for range 16 {
		nested = modules.Send(modules.Execute("b", nested, "never", ""))
	}
	w.refuses("more than 16 deep", "b.execute", nested)

	w.refuses("no contract at the address", "b.execute", modules.Send(modules.Execute("c", "", "never", "")))
	w.refuses(`"later" is not a valid reply_on`, "b.execute", modules.Send(modules.Execute("a", "", "later", "")))
	for kind, message := range map[string]string{
		"staking.delegate": `{"staking":{"delegate":{}}}`, "wasm.instantiate": `{"wasm":{"instantiate":{}}}`, "custom": `{"custom":1}`,
	} {
		w.refuses(`"`+kind+`" is not supported`, "b.execute", modules.Send(`{"reply_on":"never","msg":`+message+`}`))
	}
}

// The ways in which encoding/json goes beyond RFC 8259 are part of a block's meaning, so they must not change
// with the version of Go.
func TestTheReadingOfJSONIsFixed(t *testing.T) {
	w := withPuppets(t, "a")
	for result, want := range map[string]string{
		`{"OK":{"Attribute\u017f":[{"\u212aey":"k"}]}}`:                    `a.wasm["k",""] `,
		`{"ok":{"attributes":[{"key":"k","key":"l","value":null}]}}`:       `a.wasm["l",""] `,
		`{"ok":{"attributes":[{"key":"k"}],"attributes":[{"value":"v"}]}}`: `a.wasm["k","v"] `,
		`{"ok":{"attributes":[{"key":"\ud800k"}]}}`:                        "a.wasm[\"\ufffdk\",\"\"] ",
	} {
		if got := eventsOf(w.answers("null", "a.execute", "say "+result)); got != want {
			t.Errorf("%s emits %s", result, got)
		}
	}
	w.answers("hi", "a.execute", `say {"ok":{"data":"aG\nk="}}`)
	w.answers("hi", "a.execute", `say {"ok":{"data":[104,105]}}`)

	nested := func(n int) string { return `say {"ok":{},"x":` + strings.Repeat("[", n) + strings.Repeat("]", n) + `}` }
	w.answers("null", "a.execute", nested(9999))
	w.refuses("valid CosmWasm result", "a.execute", nested(10_000))
}

func TestMalformedRequestsAreRejected(t *testing.T) {
	w := withPuppets(t, "a", "b")
	for _, message := range []string{
		`{"wasm.execute":{"x":{"contract_addr":"contract:b","funds":1}}}`, `{"bank.send":1}`, `{"bank":{"send":{"amount":1}}}`, `{}`,
	} {
		w.refuses("not in CosmWasm's format", "a.execute", modules.Send(`{"reply_on":"never","msg":`+message+`}`))
	}
	w.says("invalid_request", "a.query", `ask {"wasm.raw":{"x":{"contract_addr":"contract:b","key":1}}}`)
}

func TestAnAnswerIsPaidAsJSON(t *testing.T) {
	w := withPuppets(t, "a")
	w.set("b", `CREATE FUNCTION execute(msg TEXT) AS RETURN CASE msg WHEN 'y' THEN [100000000000000] ELSE [1] END; END;`)
	steps := func(message string) uint64 {
		return w.answers("null", "a.execute", modules.Send(modules.Execute("b", message, "never", ""))).CostUnits
	}
	if long, short := steps("y"), steps("n"); long < short+12 {
		t.Errorf("15 digits take %d steps, and one takes %d", long, short)
	}
}

const notes = `CREATE TABLE notes (id INTEGER PRIMARY KEY, about BYTES, tags LIST, who TEXT) CLOSED;
CREATE FUNCTION note(id INTEGER, about BYTES, tags LIST) AS
  INSERT INTO notes (id, about, tags, who) VALUES (id, about, tags, caller());
  EMIT Noted(id);
  RETURN [id, about, tags, caller()];
END;
CREATE FUNCTION total() AS RETURN (SELECT count(*) FROM notes); END;
CREATE FUNCTION relay(message TEXT) AS
  TRY
    LET answer = CALL a.execute(message);
    RETURN answer;
  CATCH (why)
    RETURN 'caught ' || why;
  END TRY;
END;`

func TestModulesAndAERGOSQLCallEachOther(t *testing.T) {
	w := withPuppets(t, "a")
	w.set("notes", notes)
	noting := func(arguments string) string {
		return modules.Send(modules.Execute("notes", `{"note":`+arguments+`}`, "success", ""))
	}

	w.answers("null", "a.execute", noting(`{"id":"5","about":"AQ==","tags":["x",2.5]}`))
	const answer = `[5,"AQ==",["x",2.5],"contract:a"]`
	w.says(`"data":"`+modules.Base64("\x0a"+modules.Sized(answer))+`","events":[{"type":"wasm-Noted","attributes":[`+
		`{"key":"_contract_address","value":"contract:notes"},{"key":"1","value":"5"}]}]`, "a.query", "get reply")
	w.refuses("a row with this key", "a.execute", noting(`{"id":5}`))
	w.refuses("id of notes.note is not a value of type INTEGER", "a.execute", noting(`{"id":"five"}`))
	w.refuses("names a parameter", "a.execute", noting(`{"id":6,"other":1}`))
	w.refuses("has the form", "a.execute", noting(`6`))

	// The changes that a query makes are rolled back.
	if out := w.says(`{"ok":{"ok":"`, "a.execute", smart("notes", `{"note":{"id":6}}`)); len(out.Effects)+len(out.Events) > 0 {
		t.Errorf("a query leaves %+v", out)
	}
	w.answers(answered("1"), "a.query", smart("notes", `{"total":{}}`))

	w.answers(`{"funds":[],"sender":"contract:notes"}`, "notes.relay", "who")
	w.answers("caught no", "notes.relay", "put k v;fail no")
	w.answers("", "a.query", "get k")
	w.says("is not REENTRANT", "notes.relay", noting(`{"id":7}`))
	w.steps = 20_000
	w.refuses("more than 20000 steps", "notes.relay", "loop")
}

func TestQueriesReadContractsOrReturnCosmWasmErrors(t *testing.T) {
	w := withPuppets(t, "a", "b")
	w.answers("null", "b.execute", "put k v")
	raw := func(contract, key string) string {
		return fmt.Sprintf(`ask {"wasm":{"raw":{"contract_addr":%q,"key":%q}}}`, contract, modules.Base64(key))
	}
	for message, want := range map[string]string{
		smart("b", "get k"):                   answered("v"),
		smart("b", "fail no"):                 `{"ok":{"error":"no"}}`,
		"put k own;" + smart("a", "get k"):    answered("own"),
		raw("contract:b", "k"):                answered("v"),
		raw("contract:b", "other"):            answered(""),
		raw("b", "k"):                         `{"error":{"no_such_contract":{"addr":"b"}}}`,
		`ask {"staking":{"bonded_denom":{}}}`: `{"error":{"unsupported_request":{"kind":"staking.bonded_denom"}}}`,
		`ask {"wasm":{"smart":{}}}`:           `{"error":{"unsupported_request":{"kind":"wasm.smart"}}}`,
		"ask 1":                               `{"error":{"invalid_request":{"error":"it is not in CosmWasm's format","request":"MQ=="}}}`,
	} {
		w.answers(want, "a.execute", message)
	}
}

func TestCoinsAreTokens(t *testing.T) {
	w := withPuppets(t, "a", "b")
	w.mint("gold")
	balances := func(want ...int) {
		t.Helper()
		for i, holder := range []string{"ada", "contract:a", "contract:b", "ben"} {
			w.answers(fmt.Sprint(want[i]), "gold.balanceOf", holder)
		}
	}
	coins := func(amount string) string { return `[{"denom":"gold","amount":"` + amount + `"}]` }
	bank := func(kind, amount string) string {
		return modules.Send(`{"reply_on":"never","msg":{"bank":{"` + kind + `":{"to_address":"ben","amount":` + coins(amount) + `}}}}`)
	}

	w.refuses("refused", "a.pay", "who", "30gold")
	w.answers("true", "gold.approve", "contract:a", 30)
	for _, funds := range []string{"", "gold", "30", "-1gold", strings.Repeat("9", 39) + "gold"} {
		w.refuses("a coin is", "a.pay", "who", funds)
	}
	w.answers(`{"funds":`+coins("30")+`,"sender":"ada"}`, "a.pay", "who", "30gold")
	w.answers("null", "a.execute", bank("send", "5"))
	w.answers("null", "a.execute", bank("burn", "2"))
	w.refuses("has less than 24", "a.execute", bank("send", "24"))
	balances(70, 23, 0, 5)

	w.answers("null", "a.execute", strings.Replace(modules.Send(modules.Execute("b", "who;keep k", "never", "")), "[]", coins("3"), 1))
	w.answers(`{"funds":`+coins("3")+`,"sender":"contract:a"}`, "b.query", "get k")
	balances(70, 20, 3, 5)
	w.answers(answered(`{"amount":{"denom":"gold","amount":"5"}}`), "a.query", `ask {"bank":{"balance":{"address":"ben","denom":"gold"}}}`)
	w.answers(answered(`{"amount":{"denom":"gold","amount":"98"}}`), "a.query", `ask {"bank":{"supply":{"denom":"gold"}}}`)
}

func TestTheBankKnowsAllTokens(t *testing.T) {
	w := withPuppets(t, "a")
	for _, token := range []string{"tin", "gold", "silver"} {
		w.mint(token)
	}
	w.answers("true", "gold.transfer", "ben", 5)
	w.answers("true", "tin.transfer", "ben", 7)
	metadata := func(token string) string {
		return `{"base":"` + token + `","denom_units":[{"aliases":[],"denom":"` + token + `","exponent":0}],` +
			`"description":"","display":"` + token + `","name":"` + token + `","symbol":"` + strings.ToUpper(token) + `","uri":"","uri_hash":""}`
	}
	page := func(pagination string) string { return `{"all_denom_metadata":{"pagination":` + pagination + `}}` }
	all := metadata("gold") + "," + metadata("silver") + "," + metadata("tin")
	silver := `"` + modules.Base64("silver") + `"`
	for query, want := range map[string]string{
		`{"all_balances":{"address":"ben"}}`:           `{"amount":[{"denom":"gold","amount":"5"},{"denom":"tin","amount":"7"}]}`,
		`{"all_balances":{"address":"cy"}}`:            `{"amount":[]}`,
		`{"balance":{"address":"ben","denom":"atom"}}`: `{"amount":{"denom":"atom","amount":"0"}}`,
		`{"supply":{"denom":"atom"}}`:                  `{"amount":{"denom":"atom","amount":"0"}}`,
		`{"denom_metadata":{"denom":"gold"}}`:          `{"metadata":` + metadata("gold") + `}`,

		page("null"):                                  `{"metadata":[` + all + `],"next_key":null}`,
		page(`{"limit":1}`):                           `{"metadata":[` + metadata("gold") + `],"next_key":` + silver + `}`,
		page(`{"key":` + silver + `,"limit":9}`):      `{"metadata":[` + metadata("silver") + `,` + metadata("tin") + `],"next_key":null}`,
		page(`{"key":` + silver + `,"reverse":true}`): `{"metadata":[` + metadata("silver") + `,` + metadata("gold") + `],"next_key":null}`,
	} {
		w.answers(answered(want), "a.query", `ask {"bank":`+query+`}`)
	}
	w.answers(`{"ok":{"error":"there is no token a"}}`, "a.query", `ask {"bank":{"denom_metadata":{"denom":"a"}}}`)
	w.answers(`{"ok":{"error":"the pagination of the query is not in CosmWasm's format"}}`, "a.query", `ask {"bank":`+page("1")+`}`)

	w.rt = vm.Of(editions.Edition2)
	w.answers(`{"error":{"unsupported_request":{"kind":"bank.all_balances"}}}`, "a.query", `ask {"bank":{"all_balances":{"address":"ben"}}}`)
}
