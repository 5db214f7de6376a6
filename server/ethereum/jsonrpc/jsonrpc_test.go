package jsonrpc

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
)

// repeat is a handler with one method, "repeat", which returns a string of n times "x".
func repeat(method string, p Params) (any, error) {
	var n int
	if method != "repeat" {
		return nil, errors.New("no")
	}
	err := p.Read(1, &n)
	return strings.Repeat("x", min(max(n, 0), MaxAnswerBytes)), err
}

func messages() map[string]string {
	const one = `{"id":1,"method":"repeat","params":[2]}`
	return map[string]string{
		one:                                 `{"jsonrpc":"2.0","id":1,"result":"xx"}`,
		`{"id":null,"method":"other"}`:      `{"jsonrpc":"2.0","id":null,"error":{"code":-32000,"message":"no"}}`,
		` [` + one + `,{"method":"m"},5]`:   `[{"jsonrpc":"2.0","id":1,"result":"xx"},{"jsonrpc":"2.0","id":null,"error":{"code":-32600`,
		`[{"method":"m"}]`:                  ``,
		``:                                  `-32700`,
		`{"id":1`:                           `-32700`,
		`[]`:                                `-32600`,
		`null`:                              `-32600`,
		strings.Replace(one, "2", "", 1):    `missing value for required argument 0`,
		strings.Replace(one, "2", "{}", 1):  `invalid argument 0`,
		strings.Replace(one, "]", ",3]", 1): `too many arguments`,
		`{"id":1,"method":"m","params":{}}`: `-32602`,

		"[" + strings.Repeat(one+",", MaxBatch) + one + "]": `a batch must have 1 to 1000 requests`,
	}
}

func TestAnswerGivesResultsOrErrorCodesForCallsAndBatches(t *testing.T) {
	for message, want := range messages() {
		if got := string(Answer([]byte(message), repeat)); !strings.Contains(got, want) || (got == "") != (want == "") {
			t.Errorf("%.80s is answered with %s, want %s", message, got, want)
		}
	}

	const large = `{"id":1,"method":"repeat","params":[100000000]}`
	if got := Answer([]byte("["+large+","+large+"]"), repeat); !strings.Contains(string(got[MaxAnswerBytes:]), "-32005") {
		t.Errorf("a batch is answered with %d bytes", len(got))
	}
}

func FuzzAnswer(f *testing.F) {
	for message := range messages() {
		f.Add([]byte(message))
	}
	f.Fuzz(func(t *testing.T, message []byte) {
		if got := Answer(message, repeat); got != nil && !json.Valid(got) {
			t.Errorf("%q is answered with %q", message, got)
		}
	})
}
