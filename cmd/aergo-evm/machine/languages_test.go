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

// One transaction goes from AERGOSQL to a module, to Solidity, to another module, and to AERGOSQL again. Each
// counts.
func TestAllThreeLanguagesInOneTransaction(t *testing.T) {
	p := newProbe(t)
	p.set("outer", modules.Puppet)
	p.set("inner", modules.Puppet)
	p.set("front", front)

	// way returns the outer module's message: which function of Solidity it calls, and what comes to notes in
	// the end.
	way := func(outerReply, solidity, innerReply, last string) string {
		inner := hexutil.Encode(input(t, "(string)", "inc n;"+modules.Send(modules.Execute("notes", last, innerReply, ""))))
		call := fmt.Sprintf(`{"call":{"address":%q,"signature":"%s(string,bytes)","arguments":["inner.execute(string)",%q]}}`,
			p.address, solidity, inner)
		return "inc n;" + modules.Send(modules.Execute(evm.Name, call, outerReply, ""))
	}
	has := func(visits, outer, solidity, inner, notes string) {
		t.Helper()
		p.finds(visits, "SELECT count(*) FROM visits")
		p.answers(outer, "outer.query", "get n")
		p.answers(inner, "inner.query", "get n")
		p.has(solidity, notes)
	}
	const note = `{"note":{"seen":5}}`
	refusing := fmt.Sprintf(`{"refuse":{"probe":%q}}`, p.address) // which counts and notes before it refuses

	p.do("front.visit", way("never", "around", "never", note))
	has("1", "x", "2", "x", "5")
	p.finds("contract:inner", "SELECT who FROM notes")

	p.refuses("no way", "front.visit", way("never", "around", "never", refusing))
	has("1", "x", "2", "x", "5")
	p.do("front.visit", way("never", "around", "error", refusing))
	has("2", "xx", "4", "xx", "5")
	p.do("front.visit", way("never", "catchRefusal", "never", refusing))
	has("3", "xxx", "6", "xx", "5")
	p.do("front.visit", way("error", "regret", "never", note))
	has("4", "xxxx", "6", "xx", "5")
	if reply := p.do("outer.query", "get reply"); !strings.Contains(reply, "execution reverted: regret") {
		t.Errorf("the outer module is told %s", reply)
	}

	// More work at the end of the way costs the whole call just that.
	steps := func(function string, argument any) int {
		called, err := p.Call(t.Context(), repo.CallRequest{Call: callOf(t, function, argument), DryRun: true})
		must.Do(t, err)
		return int(called.Steps)
	}
	working := func(rounds int) string {
		return way("never", "around", "never", fmt.Sprintf(`{"work":{"rounds":%d}}`, rounds))
	}
	alone, through := steps("notes.work", 9000)-steps("notes.work",
		1000), steps("front.visit", working(9000))-steps("front.visit", working(1000))
	if alone < 8000 || max(alone-through, through-alone) > 10 { // modules read other digits
		t.Errorf("work of %d steps takes %d through all languages", alone, through)
	}
	p.refuses("steps", "front.visit", way("never", "around", "always", `{"work":{"rounds":9000000}}`))
	has("4", "xxxx", "6", "xx", "5")
	repotest.Sound(t, p)
}
