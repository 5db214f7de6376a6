package machine_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/contract/evm/ipc"
	"aergo/internal/problem"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table"
)

// wantExclusions checks that a merge has excluded one transaction for each element of why, with a reason that
// contains that element.
func (c *chain) wantExclusions(merged repo.MergeResult, why ...string) {
	c.t.Helper()
	for i, x := range merged.Excluded {
		if i >= len(why) || !strings.Contains(x.Words, why[i]) {
			c.t.Errorf("exclusion %d: %+v", i, x)
		}
	}
	if len(merged.Excluded) < len(why) {
		c.t.Errorf("%d exclusions, want %q", len(merged.Excluded), why)
	}
}

func TestBranchesUseTheSameNonces(t *testing.T) {
	c, ann, ben, cay := newChain(t), walletOf("ann"), walletOf("ben"), walletOf("cay")
	token := c.send(c.signed(ann, 0, "", probeCode(t, 100))).created
	onBoth := c.signed(ann, 1, token, callData(t, transfer, ben, 1))

	repotest.CheckoutNew(t, c, "side")
	c.send(onBoth)
	c.send(c.signed(ann, 2, token, callData(t, transfer, cay, 30)))
	c.send(c.signed(ann, 3, token, callData(t, transfer, cay, 40)))
	created := c.send(c.signed(ann, 4, "", probeCode(t, 5))).created
	c.send(c.signed(ben, 0, "", probeCode(t, 6)))
	deployed := c.do("aergo.evm.deploy", probeCode(t, 8), nil, nil)

	repotest.Checkout(t, c, "master")
	c.send(onBoth)
	c.send(c.signed(ann, 2, token, callData(t, transfer, ben, 50)))
	c.send(c.signed(ben, 0, "", probeCode(t, 7)))
	c.do("aergo.evm.deploy", probeCode(t, 8), nil, nil)

	c.wantExclusions(c.merge("side"), "already known", "execution reverted: too little", "contract address collision")
	c.hasBalance("19", token, ann)
	c.hasBalance("51", token, ben)
	c.hasBalance("30", token, cay)
	c.hasBalance("5", created, ann)
	c.hasBalance("8", deployed, c.do("aergo.evm.address", "ada"))
	c.wantRows("5", "SELECT nonce FROM evm_accounts WHERE address = '%s'", ann)
	c.wantRefusal("nonce too low", "aergo.evm.send", c.signed(ann, 3, token, nil))
	repotest.Sound(t, c)
}

func TestCallsDoNotReachAnotherContractWithTheirContractsAddress(t *testing.T) {
	c, ann, ben := newChain(t), walletOf("ann"), walletOf("ben")
	c.send(c.signed(ben, 0, "", probeCode(t, 1)))
	repotest.CheckoutNew(t, c, "side")
	token := c.send(c.signed(ann, 0, "", probeCode(t, 100))).created
	c.send(c.signed(ann, 1, token, callData(t, transfer, ben, 30)))
	repotest.Checkout(t, c, "master")
	c.send(c.signed(ann, 0, "", probeCode(t, 50)))

	if merged := c.merge("side"); len(merged.Excluded) != 2 {
		t.Errorf("the merge has left out %+v", merged.Excluded)
	}
	c.hasBalance("50", token, ann)
}

func TestARevertedTransactionStaysRevertedInAMerge(t *testing.T) {
	const till, slotZeroOrRevert = "0x00000000000000000000000000000000000000c1", "0x5f546008575f5ffd5b00"
	c, ann, ben := newChain(t), walletOf("ann"), walletOf("ben")
	c.do("aergo.evm.set_code", till, slotZeroOrRevert)
	c.do("aergo.evm.fund", ben, 100)
	early := c.signed(ann, 0, till, nil)

	repotest.CheckoutNew(t, c, "phone")
	c.send(early)
	c.do("aergo.evm.send_as", ben, till, nil, 5, nil)
	repotest.Checkout(t, c, "master")
	c.do("aergo.evm.set_storage", till, "0x00", "0x01")
	c.do("aergo.evm.send_as", ben, ann, nil, 1, nil)
	repotest.CheckoutNew(t, c, "third")
	c.do("aergo.evm.fund", ann, 1)

	for _, merge := range [][2]ref.Name{{"master", "phone"}, {"third", "master"}} {
		repotest.Checkout(t, c, merge[0])
		c.wantExclusions(c.merge(string(merge[1])))
		c.wantRows("0 2, 1 1", "SELECT status, count(*) FROM evm_transactions GROUP BY status")
		c.wantRows("99 2", "SELECT balance, nonce FROM evm_accounts WHERE address = '%s'", ben)
		c.wantRows("1", "SELECT nonce FROM evm_accounts WHERE address = '%s'", ann)
		c.wantRefusal("already known", "aergo.evm.send", early)
	}
	repotest.Sound(t, c)
}

func TestAMergeComparesOtherEditsByCell(t *testing.T) {
	c, ann, ben := newChain(t), walletOf("ann"), walletOf("ben")
	c.set("notes", notes)
	token := c.send(c.signed(ann, 0, "", probeCode(t, 100))).created
	for _, field := range []string{"a", "b", "c"} {
		repotest.Put(t, c, "row", field, 0)
	}

	repotest.CheckoutNew(t, c, "side")
	repotest.Put(t, c, "row", "a", 1)
	c.send(c.signed(ann, 1, token, callData(t, transfer, ben, 1)))
	repotest.Put(t, c, "row", "b", 1)
	c.send(c.signed(ann, 2, token, callData(t, "around(string,bytes)", "notes.note(uint8)", word(1))))
	repotest.Put(t, c, "other", "a", 1)
	repotest.Checkout(t, c, "master")
	repotest.Put(t, c, "row", "b", 2)
	c.send(c.signed(ann, 1, token, callData(t, transfer, ben, 2)))
	repotest.Put(t, c, "row", "c", 2)

	if left := c.merge("side").Excluded; len(left) != 1 || left[0].Field != "b" {
		t.Errorf("left out: %+v", left)
	}
	for field, want := range map[string]string{"a": "1", "b": "2", "c": "2"} {
		repotest.WantField(t, c, "row", field, want)
	}
	repotest.WantField(t, c, "other", "a", "1")
	c.hasBalance("3", token, ben)
	c.wantRows("1", "SELECT seen FROM notes")
	repotest.Sound(t, c)
}

// commitAll makes a block of calls, and returns it.
func (c *chain) commitAll(calls []table.Call) branch.Block {
	c.t.Helper()
	var transactions [][]table.Spec
	for i := range calls {
		transactions = append(transactions, []table.Spec{{Call: &calls[i]}})
	}
	_, err := c.Apply(c.t.Context(), "call", transactions)
	must.Do(c.t, err)
	repotest.Commit(c.t, c, "Many")
	block, err := c.Resolve(c.t.Context(), "HEAD")
	must.Do(c.t, err)
	return block
}

func TestStrangersRunSideBySide(t *testing.T) {
	const strangers = 130 // enough for the block to publish access lists
	c, ann := newChain(t), walletOf("ann")
	token := c.send(c.signed(ann, 0, "", probeCode(t, 10*strangers))).created
	var gifts, payments []table.Call
	for i := range strangers {
		stranger, payee := walletOf(fmt.Sprint("stranger", i)), walletOf(fmt.Sprint("payee", i))
		gifts = append(gifts, callOf(t, "aergo.evm.send", c.signed(ann, uint64(i+1), token, callData(t, transfer, stranger, 10))))
		payments = append(payments, callOf(t, "aergo.evm.send", c.signed(stranger, 0, token, callData(t, transfer, payee, 3))))
	}
	c.commitAll(gifts)
	block := c.commitAll(payments)

	data, err := repotest.Chain(c.Repo).Objects.Get(t.Context(), block.Header.Access)
	must.Do(t, err)
	access, err := object.DecodeAccess(data)
	must.Do(t, err)
	touched := map[uint64]int{}
	for _, l := range access.Lists {
		for _, k := range slices.Concat(l.Read, l.Written, l.Below) {
			touched[k]++
		}
	}
	for _, l := range access.Lists {
		if len(l.Written) != 4 || len(l.Below) != 0 || slices.ContainsFunc(l.Written, func(k uint64) bool { return touched[k] > 1 }) {
			t.Errorf("a transfer writes more than its nonce, two balances and its receipt: %+v", l)
		}
	}
	if len(access.Lists) != strangers {
		t.Errorf("%d lists", len(access.Lists))
	}
	c.wantRows("130 0x3, 130 0x7", "SELECT count(*), value FROM evm_storage GROUP BY value ORDER BY value")
	repotest.Sound(t, c)
}

func TestWithoutTheMachineThereIsNoVerdict(t *testing.T) {
	c, ann := newChain(t), walletOf("ann")
	repotest.Put(t, c, "row", "a", 0)
	clone := &chain{c.world.Clone("origin", "clone", "ada"), t, c.world, c.id}
	repotest.CheckoutNew(t, c, "side")
	c.send(c.signed(ann, 0, ann.String(), nil))
	repotest.Checkout(t, c, "master")
	c.send(c.signed(ann, 0, ann.String(), []byte{1}))

	c = c.openAs("ada") // a new handle, with no EVM process yet
	verbs := map[string]func() error{
		"call":   func() error { return failureOf(c.try("aergo.evm.send", c.signed(ann, 1, ann.String(), nil))) },
		"verify": func() error { return failureOf(c.Verify(t.Context(), repo.VerifyRequest{All: true})) },
		"merge":  func() error { return failureOf(c.Merge(t.Context(), repo.MergeRequest{Source: "side"})) },
		"pull":   func() error { return failureOf(clone.Pull(t.Context(), repo.PullRequest{})) },
		"clone": func() error {
			_, _, err := c.world.TryClone("new", "ada", repo.CloneRequest{From: "origin"})
			return err
		},
	}
	for program, want := range map[string]error{
		"": ipc.ErrMissing, "echo aergo-evm 0": ipc.ErrVersion, "echo aergo-evm 1": ipc.ErrEnded, "exit 1": ipc.ErrEnded,
	} {
		t.Run(want.Error(), func(t *testing.T) {
			folder := t.TempDir()
			t.Setenv("PATH", folder)
			if program != "" {
				must.Do(t, os.WriteFile(filepath.Join(folder, ipc.Program), []byte("#!/bin/sh\n"+program), 0o755))
			}

			for name, verb := range verbs {
				err := verb()
				if !errors.Is(err, want) || errors.Is(err, branch.ErrInvalid) || problem.Of(t.Context(), err).Code != "no-program" {
					t.Errorf("%s: %v", name, err)
				}
			}
		})
	}

	for _, name := range []string{"verify", "pull", "clone", "call", "merge"} {
		must.Do(t, verbs[name]())
	}
	c.wantRows("3", "SELECT count(*) FROM evm_transactions")
}

func failureOf[T any](_ T, err error) error { return err }
