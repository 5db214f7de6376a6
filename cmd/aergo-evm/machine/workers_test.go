package machine_test

import (
	"fmt"
	"testing"

	"github.com/ethereum/go-ethereum/common/hexutil"

	"aergo/contract/evm"
	"aergo/internal/test/modules"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/workertest"
	"aergo/repo/object"
)

// playAllLanguages calls contracts in Solidity and WebAssembly, directly and from each other, on two branches
// that it then merges. It returns the head, whose hash covers all rows, verdicts and receipts. The function
// before is called ahead of each step.
func playAllLanguages(t *testing.T, w *repotest.World, before func()) object.Hash {
	c, ann := newChainIn(t, w), walletOf("ann")
	c.set("notes", notes)
	c.set("module", modules.Puppet)
	token := c.send(c.signed(ann, 0, "", probeCode(t, 10))).created
	toSolidity := fmt.Sprintf(`{"call":{"address":%q,"signature":"around(string,bytes)","arguments":["notes.note(uint8)",%q]}}`,
		token, hexutil.Encode(word(5)))

	branch := func(payee string) {
		before()
		c.send(c.signed(ann, 1, token, callData(t, "transfer(address,uint256)", walletOf(payee), 7)))
		before()
		c.do("module.execute", "inc n;"+modules.Send(modules.Execute(evm.Name, toSolidity, "always", "")))
		before()
		c.do("aergo.evm.call", token, "around(string,bytes)", list{"module.execute(string)", hexutil.Bytes(callData(t, "(string)", "inc n"))})
		before()
		c.wantRefusal("no way", "notes.refuse", token)
	}
	repotest.CheckoutNew(t, c, "side")
	branch("bob")
	repotest.Checkout(t, c, "master")
	branch("cyd")

	before()
	c.wantExclusions(c.merge("side"), "execution reverted") // Ann cannot pay both
	c.wantResult("xxxx", "module.query", "get n")
	before()
	repotest.Sound(t, c)
	return repotest.Head(t, c)
}

func TestWorkersRunAllLanguages(t *testing.T) {
	want := playAllLanguages(t, repotest.NewWorld(t), func() {})
	for name, maxWrites := range map[string]int64{"they live": 0, "they die": 300} {
		t.Run(name, func(t *testing.T) {
			workers, err := workertest.Start(t.Context(), workertest.Options{Folder: t.TempDir(), MaxWrites: maxWrites})
			must.Do(t, err)
			defer workers.Close()
			w := repotest.NewWorld(t)
			w.Opts.Offloader = workers.Pool

			if got := playAllLanguages(t, w, func() { workers.Pool.Refresh(t.Context()) }); got != want {
				t.Errorf("the head is %s, and without workers %s", got, want)
			}
			jobs := workers.Jobs()
			if jobs["call done"] == 0 || jobs["call failed"] > 0 || maxWrites == 0 && len(jobs) > 1 {
				t.Errorf("the jobs are %v", jobs)
			}
		})
	}
}
