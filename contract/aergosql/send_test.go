package aergosql_test

import (
	"fmt"
	"strings"
	"testing"

	"aergo/contract/aergosql"
	"aergo/contract/lang"
	"aergo/internal/test/must"
)

// callRecorder is a ledger that records the last call of another contract.
type callRecorder struct {
	lang.Ledger
	text string
}

func (*callRecorder) Reach(int, int) {}

func (c *callRecorder) Call(contract, function string, args []lang.Value, _ int) (lang.Value, int, error) {
	c.text = fmt.Sprint(contract, " ", function, " ", args)
	return lang.Value{}, 0, nil
}

func programWithSend(statement string) string {
	return `CREATE PRIVATE FUNCTION done(_n INTEGER, _answer ANY) AS END; CREATE PRIVATE FUNCTION back(_words TEXT) AS END;
		CREATE FUNCTION f(place TEXT) AS ` + statement + `; END;`
}

func TestSendCallsTheBuiltinContract(t *testing.T) {
	for statement, want := range map[string]string{
		`SEND acme.orders.take(1, 'a') WITHIN 100 BLOCKS`:                               `['acme' 'orders' 'take' [1,"a"] 100 'blocks' false 0 NULL NULL NULL]`,
		`SEND place.place.take() WITHIN 1 day IN ORDER FEE 2 + 3 ON REFUSAL back()`:     `['hub/acme' 'hub/acme' 'take' [] 1 'days' true 5 NULL ["back"] NULL]`,
		`SEND "place".c.f() WITHIN 2 * 3 SECONDS ON TIMEOUT back() ON ANSWER done(1+1)`: `['place' 'c' 'f' [] 6 'seconds' false 0 ["done",2] NULL ["back"]]`,
	} {
		p, err := aergosql.Edition(2).Compile(programWithSend(statement))
		must.Do(t, err)

		l := &callRecorder{}
		_, _, err = p.Run(l, lang.Invocation{Function: p.Describe().Function("f"), Args: []lang.Value{lang.OfText("hub/acme")}, Steps: 1000})
		want = "aergo.links send " + want
		if err != nil || l.text != want {
			t.Errorf("%s\ncalls %s, %v\n want %s", statement, l.text, err, want)
		}
	}
}

func TestSendIsChecked(t *testing.T) {
	const send = "SEND a.b.c() WITHIN 1 BLOCK "
	for statement, want := range map[string]string{
		"SEND a.b() WITHIN 1 BLOCK":                  "must name a link, a contract and a function",
		"SEND a.b.c()":                               "needs a deadline",
		"SEND a.b.c() WITHIN 3 WEEKS":                "BLOCKS, SECONDS",
		send + "ON ERROR back()":                     "ANSWER, REFUSAL or TIMEOUT",
		send + "ON TIMEOUT back() ON TIMEOUT back()": "is given twice",
		send + "ON TIMEOUT none()":                   "there is no function none",
		send + "ON TIMEOUT f()":                      "anybody could call f",
		send + "ON ANSWER done()":                    "done takes 2 arguments, but gets 1",
	} {
		if _, err := aergosql.Edition(2).Compile(programWithSend(statement)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", statement, err, want)
		}
	}
	if _, err := aergosql.Edition(1).Compile(programWithSend(send)); err == nil {
		t.Error("the first edition sends")
	}
}
