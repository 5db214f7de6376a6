package vm

import (
	"strings"
	"testing"

	"aergo/contract/lang"
	"aergo/contract/languages"
	"aergo/internal/test/must"
	"aergo/repo/editions"
)

func TestFunctionsReachOnlyTheirUses(t *testing.T) {
	compile := func(edition uint64, uses, body string) error {
		language, _ := languages.Of(edition).ByNumber(2)
		_, err := language.Compile(`CREATE FUNCTION f(c TEXT) USES (` + uses + `) AS CALL g(c); END;
			CREATE PRIVATE FUNCTION g(c TEXT) AS IF c = '' THEN ` + body + `; CALL g(c); END IF; END;`)
		return err
	}
	const others = "READ u, WRITE u, CALL d"
	for _, c := range [][2]string{
		{"TIME", "RETURN block_time()"}, {"TIME", "EMIT e([signed_at()])"}, {"TIME", "DELETE FROM u WHERE id = block_height()"},
		{"CALLER", "RETURN (SELECT 1 FROM u ORDER BY caller())"}, {"MEMBERS", "REQUIRE TRUE ELSE roles_of(c)"},
		{"MEMBERS", "RETURN (SELECT count(key_of(c)) FROM u)"},
		{"READ t", "RETURN (SELECT 1 FROM u UNION SELECT 1 FROM u LIMIT (SELECT 1 FROM t))"},
		{"READ t", "INSERT INTO u (id) SELECT id FROM t"}, {"READ t", "FOR r IN (SELECT 1 FROM u JOIN t ON TRUE) LOOP END LOOP"},
		{"WRITE t", "UPDATE t SET n = (SELECT 1 FROM t)"}, {"WRITE t", "DELETE FROM t"}, {"WRITE t", "INSERT INTO t (id) VALUES (1)"},
		{"CALL e", "LET x = CALL e.f()"}, {"CALL *", "CALL c.f(); CALL e.f()"}, {"CALL *", `CALL "aergo.calls".call_by_name(c, c, [])`},
		{`CALL "aergo.links"`, "SEND l.e.f() WITHIN 1 BLOCKS"},
	} {
		must.Do(t, compile(editions.Latest, others+", "+c[0], c[1]))
		if err := compile(editions.Latest, others, c[1]); err == nil || !strings.Contains(err.Error(), "f does not declare "+c[0]) {
			t.Errorf("%s without %s: %v", c[1], c[0], err)
		}
	}

	must.Do(t, compile(editions.Latest, "", "EMIT e(self())"))
	for uses, want := range map[string]string{
		"READ t": "does not declare WRITE t", "t": "TIME, CALLER", "WRITE t TIME": "where , is wanted",
		"WRITE": "a table", "CALL": "a contract",
	} {
		if err := compile(editions.Latest, uses, "DELETE FROM t"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("USES (%s): %v, want %q", uses, err, want)
		}
	}
	if err := compile(editions.Edition2, "", "RETURN 1"); err == nil || !strings.Contains(err.Error(), "needs edition 3") {
		t.Errorf("USES in edition 2: %v", err)
	}
}

func TestCallsByName(t *testing.T) {
	const account = `CREATE FUNCTION run(c TEXT, f TEXT, args LIST) AS
		LET answer = CALL "aergo.calls".call_by_name(c, f, args); RETURN answer; END;`
	w := newWorld(t)
	w.set("account", 2, account)
	w.set("vault", 2, account, closed)
	w.set("c", 2, `CREATE FUNCTION who(n INTEGER) AS RETURN caller() || n; END; CREATE PRIVATE FUNCTION hidden() AS END;`)
	one, err := lang.OfList([]lang.Value{lang.OfInt(1)})
	must.Do(t, err)
	c, who := lang.OfText("c"), lang.OfText("who")

	w.answers(`"contract:account1"`, "account.run", c, who, one)
	w.refuses("no function hidden", "account.run", c, lang.OfText("hidden"), one)
	w.refuses("cannot call itself", "account.run", lang.OfText("contract:account"), lang.OfText("run"), one)
	w.refuses("needs a contract, a function and a list", "account.run", c, who, lang.Value{})
	w.refuses(CallsOpen, "vault.run", c, who, one)

	relay, err := w.rt.builtin(languages.Calls)
	must.Do(t, err)
	state := newCallState(w.rt, w, nil)
	state.begin(relay, "ada", &Call{})
	_, _, err = state.run(relay.Functions[0], []lang.Value{c, who, one}, 1000)
	if err == nil || !strings.Contains(err.Error(), "only a contract") {
		t.Errorf("a person calls by name: %v", err)
	}

	inputs, err := w.rt.Inputs(w, "vault", []string{"run"})
	if err != nil || len(inputs) < 2 || inputs[1] != (Input{IsOpen: true}) {
		t.Errorf("a call by name has the inputs %v, want any contract: %v", inputs, err)
	}
	if Of(editions.Edition2).IsBuiltin(languages.Calls) {
		t.Error("edition 2 has calls by name")
	}
}
