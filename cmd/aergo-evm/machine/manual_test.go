package machine_test

import (
	"encoding/json"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common/hexutil"

	"aergo/internal/test/must"
)

// TestTheCallsOfTheManual makes the calls in docs/reference/languages.md, and compares their results with the
// page.
func TestTheCallsOfTheManual(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/languages.md")
	must.Do(t, err)
	code, err := os.ReadFile("testdata/Probe.hex")
	must.Do(t, err)

	c, ann := newChain(t), walletOf("ann")
	shell := map[string]string{"0x$(cat Token.bin)": strings.TrimSpace(string(code)), "$ADDRESS": ann.String()}
	words := regexp.MustCompile(`'[^']*'|(?:0x)?\$\([^)]*\)|\S+`)
	examples := regexp.MustCompile(`(?m)^    \$ aergo call (\S+)(.*)(?:\n    ([^$].*))?`).FindAllStringSubmatch(string(page), -1)
	if len(examples) < 5 {
		t.Fatalf("the page has %d calls", len(examples))
	}

	for _, example := range examples {
		var args list
		for _, w := range words.FindAllString(example[2], -1) {
			if meaning, ok := shell[w]; ok {
				w = meaning
			}
			w = strings.Trim(w, "'")
			if json.Valid([]byte(w)) {
				args = append(args, json.RawMessage(w))
			} else {
				args = append(args, w)
			}
		}

		switch answer := c.do(example[1], args...); {
		case example[3] != "" && answer != example[3]:
			t.Errorf("%s answers %s", example[0], answer)
		case example[1] == "aergo.evm.deploy":
			shell["$TOKEN"] = answer
		case example[1] == "aergo.evm.statement":
			shell["$SIGNATURE"] = hexutil.Encode(c.consent(ann))
		}
	}
	c.wantResult("ada", "aergo.evm.name", ann)
}
