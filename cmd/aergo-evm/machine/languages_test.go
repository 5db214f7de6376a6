package machine_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common/hexutil"

	"aergo/contract/evm"
	"aergo/internal/test/modules"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

const front = `CREATE TABLE visits (id INTEGER PRIMARY KEY) CLOSED;
CREATE FUNCTION visit(message TEXT) AS
  LET id = (SELECT count(*) FROM visits) + 1;
  INSERT INTO visits (id) VALUES (id);
  CALL "outer".execute(message);
END;`

// One transaction calls from AERGOSQL into a module, then Solidity, another module, and AERGOSQL again. Each
// of them increments a counter.
func TestAllThreeLanguagesInOneTransaction(t *testing.T) {
	p := newProbe(t)
	p.set("outer", modules.Puppet)
	p.set("inner", modules.Puppet)
	p.set("front", front)

	// message returns the message for the outer module. It names the Solidity function to call, and the call
	// that finally reaches the contract notes.
	message := func(outerReply, solidity, innerReply, last string) string {
		inner := hexutil.Encode(callData(t, "(string)", "inc n;"+modules.Send(modules.Execute("notes", last, innerReply, ""))))
		call := fmt.Sprintf(`{"call":{"address":%q,"signature":"%s(string,bytes)","arguments":["inner.execute(string)",%q]}}`,
			p.address, solidity, inner)
		return "inc n;" + modules.Send(modules.Execute(evm.Name, call, outerReply, ""))
	}
	has := func(visits, outer, solidity, inner, notes string) {
		t.Helper()
		p.wantRows(visits, "SELECT count(*) FROM visits")
		p.wantResult(outer, "outer.query", "get n")
		p.wantResult(inner, "inner.query", "get n")
		p.wantState(solidity, notes)
	}
	const note = `{"note":{"seen":5}}`
	refusing := fmt.Sprintf(`{"refuse":{"probe":%q}}`, p.address) // counts and notes before it fails

	p.do("front.visit", message("never", "around", "never", note))
	has("1", "x", "2", "x", "5")
	p.wantRows("contract:inner", "SELECT who FROM notes")

	p.wantRefusal("no way", "front.visit", message("never", "around", "never", refusing))
	has("1", "x", "2", "x", "5")
	p.do("front.visit", message("never", "around", "error", refusing))
	has("2", "xx", "4", "xx", "5")
	p.do("front.visit", message("never", "catchRefusal", "never", refusing))
	has("3", "xxx", "6", "xx", "5")
	p.do("front.visit", message("error", "regret", "never", note))
	has("4", "xxxx", "6", "xx", "5")
	if reply := p.do("outer.query", "get reply"); !strings.Contains(reply, "execution reverted: regret") {
		t.Errorf("the outer module is told %s", reply)
	}

	// Extra work in the innermost call adds exactly its own steps to the whole call.
	steps := func(function string, argument any) int {
		called, err := p.Call(t.Context(), repo.CallRequest{Call: callOf(t, function, argument), DryRun: true})
		must.Do(t, err)
		return int(called.Steps)
	}
	working := func(rounds int) string {
		return message("never", "around", "never", fmt.Sprintf(`{"work":{"rounds":%d}}`, rounds))
	}
	alone, through := steps("notes.work", 9000)-steps("notes.work",
		1000), steps("front.visit", working(9000))-steps("front.visit", working(1000))
	if alone < 8000 || max(alone-through, through-alone) > 10 { // the modules parse different digits
		t.Errorf("work of %d steps takes %d through all languages", alone, through)
	}
	p.wantRefusal("steps", "front.visit", message("never", "around", "always", `{"work":{"rounds":9000000}}`))
	has("4", "xxxx", "6", "xx", "5")
	repotest.Sound(t, p)
}
