package statemachine_test

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/contract/templates"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/admin"
	"aergo/ops/governance"
	"aergo/ops/mempool"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// setTreasury installs the contract templates that charge fees, and mints a million tokens for each holder.
// Each change executes all uncommitted changes again, so it keeps them few.
func setTreasury(t testing.TB, r *repo.Repo, holders ...string) {
	for _, name := range []string{"treasury", "stake", "governor"} {
		source, _ := templates.Source(name, name)
		_, err := r.SetContract(t.Context(), name, []byte(source))
		must.Do(t, err)
		repotest.Commit(t, r, "Set "+name)
	}

	var mints []string
	for _, name := range holders {
		mints = append(mints, fmt.Sprintf(`{"call":"treasury.mint","args":[%q,1000000]}`, name))
	}
	repotest.Apply(t, r, mints...)
}

// newPaidNetwork returns a test network that charges fees by the templates. In it ada and bob have a million
// tokens each, and mallory has none.
func newPaidNetwork(t *testing.T) *testNetwork {
	return newNetworkWithContracts(t, func(r *repo.Repo) { setTreasury(t, r, "ada", "bob") })
}

func (x *testNetwork) balance(holder string) uint64 {
	x.t.Helper()
	n, _ := strconv.ParseUint(repotest.Field(x.t, x.node, "treasury_balances", holder, "balance"), 10, 64) // 0 without a row
	return n
}

// paidBy finalizes a turn, and returns the amount by which a holder's balance has fallen.
func (x *testNetwork) paidBy(holder string, next *directorytree.Tree) uint64 {
	x.t.Helper()
	before := x.balance(holder)
	x.finalize(next)
	return before - x.balance(holder)
}

// sign returns a batch for master that author has signed, without submitting it.
func (x *testNetwork) sign(author string, offer repo.Offer, lines ...string) repo.Submission {
	x.t.Helper()
	out, err := x.ada.SubmitLines(x.t.Context(), repotest.Lines(lines...), repo.SubmitRequest{As: author, Offer: offer, Hold: true})
	must.Do(x.t, err)
	return *out.Signed
}

func (x *testNetwork) price(s repo.Submission) repo.Price {
	x.t.Helper()
	q, err := x.ada.Price(x.t.Context(), repo.PriceRequest{Signed: &s})
	must.Do(x.t, err)
	return q
}

// execute runs op for a caller in one turn, and returns the proposed tree and the error with which op was
// refused, if any. If isPeer is set, the caller is a remote peer, whose name the node knows but whose key it
// cannot sign with.
func (x *testNetwork) execute(caller string, isPeer bool, op func(r *repo.Repo) error) (*directorytree.Tree, error) {
	x.t.Helper()
	ctx, opts := x.t.Context(), x.w.Options(caller, "ada")
	if isPeer {
		opts.Identity = "ada"
	}
	by, err := x.ada.As(ctx, opts)
	must.Do(x.t, err)

	sandbox := x.sandbox()
	refusal, err := sandbox.Execute(ctx, by, op)
	must.Do(x.t, err)
	next, err := sandbox.PrepareProposal(ctx, nil, time.Minute)
	must.Do(x.t, err)
	return next, refusal
}

// charged runs op as bob, a local user of the node, and returns the fee that bob pays. It checks that the
// delegate pays nothing.
func (x *testNetwork) charged(op func(r *repo.Repo) error) uint64 {
	x.t.Helper()
	next, err := x.execute("bob", false, op)
	must.Do(x.t, err)
	before := x.balance("ada")
	paid := x.paidBy("bob", next)
	if after := x.balance("ada"); after != before {
		x.t.Errorf("the delegate has paid %d", before-after)
	}
	return paid
}

// batchesIn returns the batches in the last block of master, without the system batches.
func (x *testNetwork) batchesIn(t *directorytree.Tree) (ids []object.Hash) {
	x.t.Helper()
	ctx, chain := x.t.Context(), repotest.Chain(x.ada)
	b, err := chain.Block(ctx, x.head(t, "master"))
	must.Do(x.t, err)
	body, err := chain.Body(ctx, b)
	must.Do(x.t, err)
	for _, e := range body.Entries {
		if batch, err := chain.Batch(ctx, e.Batch); err != nil || !batch.IsSystem() {
			ids = append(ids, e.Batch)
		}
	}
	return ids
}

func transferLine(to string, amount int) string {
	return fmt.Sprintf(`{"call":"treasury.transfer","args":[%q,%d]}`, to, amount)
}

func TestAuthorsPayTheQuotedFee(t *testing.T) {
	t.Parallel()
	x := newPaidNetwork(t)
	for i, offer := range []repo.Offer{{}, {Tip: 7}, {MaxFee: 900_000, Tip: 7}} {
		s := x.sign("bob", offer, repotest.PutLine("a", i), transferLine("bob", 1))
		q := x.price(s)
		if u := q.Usage; q.Fee != (10*u.Steps+999)/1000+2*u.Stored+u.Sent+offer.Tip || u.Sent != uint64(s.SizeBytes()+len(s.Seal)) {
			t.Errorf("the quote is %+v", q)
		}
		repotest.Submit(t, x.ada, s)
		if paid := x.paidBy("bob", x.prepare()); paid != q.Fee {
			t.Errorf("%+v: bob has paid %d, want %d", offer, paid, q.Fee)
		}
	}
	repotest.Verify(t, x.node)
}

func TestCallsPayForWhatTheyStoreAndAlsoIfRefused(t *testing.T) {
	t.Parallel()
	x := newPaidNetwork(t)
	if q := x.price(x.sign("ada", repo.Offer{}, transferLine(strings.Repeat("n", 150), 1))); q.Usage.Stored < 150 {
		t.Errorf("a new row with a long key: %+v", q)
	}

	refused := repotest.DraftCalls(t, x.ada, "master", transferLine("bob", 2_000_000))
	q := x.price(refused)
	if out := repotest.Submit(t, x.ada, refused); len(out.Exclusions()) != 1 || q.Usage.Steps == 0 || q.Usage.Stored != 0 {
		t.Fatalf("%+v, %+v", out, q)
	}
	if paid := x.paidBy("ada", x.prepare()); paid != q.Fee || x.balance("bob") != 1_000_000 {
		t.Errorf("ada has paid %d, want %d", paid, q.Fee)
	}
}

// TestUnpaidBatchesEnterNoBlock checks that a batch whose fee cannot be paid is refused when it is submitted,
// and enters no block even if another node relays it unchecked.
func TestUnpaidBatchesEnterNoBlock(t *testing.T) {
	t.Parallel()
	x := newPaidNetwork(t)
	x.charged(func(r *repo.Repo) error { return errorOf(r.CreateBranch(t.Context(), "side", "")) })
	line := repotest.PutLine("a", 1)
	onSide := x.sign("mallory", repo.Offer{}, line)
	onSide.Branch = "side"
	malformed := repotest.Resign(t, "bob", x.sign("bob", repo.Offer{}, line), func(b *object.Batch) {
		b.Extensions = []object.Extension{{ID: object.ExtensionOffer}}
	})

	for name, c := range map[string]struct {
		batch repo.Submission
		want  error
	}{
		"no funds":              {x.sign("mallory", repo.Offer{}, line), governance.ErrFunds},
		"on another branch":     {onSide, governance.ErrFunds},
		"a maximum above funds": {x.sign("bob", repo.Offer{MaxFee: 1_000_000}, line), governance.ErrFunds},
		"it spends all funds":   {x.sign("bob", repo.Offer{}, transferLine("mallory", int(x.balance("bob")))), governance.ErrFunds},
		"a low maximum":         {x.sign("bob", repo.Offer{MaxFee: 1}, line), governance.ErrFeeLimit},
		"few steps":             {x.sign("bob", repo.Offer{MaxSteps: 1}, transferLine("ada", 1)), governance.ErrFeeLimit},
		"a malformed offer":     {malformed, governance.ErrFeeLimit},
	} {
		if _, err := x.ada.Submit(t.Context(), c.batch); !errors.Is(err, c.want) {
			t.Errorf("%s: %v", name, err)
		}
		mempool.RelayedTo(x.ada.Inside()).Add([]repo.Submission{c.batch})
		if x.prepare() != x.at {
			t.Errorf("%s: it has made a block", name)
		}
	}
}

func errorOf[T any](_ T, err error) error { return err }

func TestAMaximumIsHeldWhileTheBatchRuns(t *testing.T) {
	t.Parallel()
	x := newPaidNetwork(t)
	repotest.Submit(t, x.ada, x.sign("bob", repo.Offer{MaxFee: 5000}, transferLine("mallory", 1_000_000)))
	if paid := x.paidBy("bob", x.prepare()); paid == 0 || paid >= 5000 || x.balance("mallory") != 0 {
		t.Errorf("bob has paid %d, and mallory has %d", paid, x.balance("mallory"))
	}
}

func TestABatchThatCannotBePaidAnyMoreIsRefused(t *testing.T) {
	t.Parallel()
	x := newPaidNetwork(t)
	offer := repo.Offer{Tip: 600_000}
	first, second := x.sign("bob", offer, repotest.PutLine("a", 1)), x.sign("bob", offer, repotest.PutLine("b", 1))
	repotest.Submit(t, x.ada, first)
	accepted := repotest.Submit(t, x.ada, second)
	x.finalize(x.prepare())
	repotest.WantField(t, x.node, "a", "n", "1")

	// The other node must drop its copy of the batch before the author learns of the refusal, because the
	// author may then sign the change again.
	mempool.RelayedTo(x.node.Inside()).Add([]repo.Submission{second})
	for want := 1; want >= 0; want-- {
		open, err := mempool.OpenSubmissions(t.Context(), x.ada.Inside())
		mempool.RelayedTo(x.node.Inside()).Add(open)
		if err != nil || len(open) != want || !mempool.RelayedTo(x.node.Inside()).IsEmpty() {
			t.Errorf("%d batches still wait, or the other node has its copy: %v", len(open), err)
		}
	}
	status, err := x.ada.Submission(t.Context(), "master", accepted.Batch, repo.UntilNow)
	if err != nil || status.State != repo.SubmissionRefused || !strings.Contains(status.Refusal, "not enough funds") {
		t.Errorf("%+v, %v", status, err)
	}
	if again, err := x.ada.Submit(t.Context(), first); err != nil || !again.Held() {
		t.Errorf("the paid batch is submitted again: %+v, %v", again, err)
	}
}

func TestHigherTipsGoFirst(t *testing.T) {
	t.Parallel()
	x := newPaidNetwork(t)
	var ids []object.Hash
	for i, c := range []struct {
		author string
		tip    uint64
	}{{"ada", 1}, {"ada", 9}, {"bob", 5}} {
		ids = append(ids, repotest.Submit(t, x.ada, x.sign(c.author, repo.Offer{Tip: c.tip}, repotest.PutLine(fmt.Sprint(i), 1))).Batch)
	}
	if got := x.batchesIn(x.prepare()); !slices.Equal(got, []object.Hash{ids[2], ids[0], ids[1]}) {
		t.Errorf("the block has %v of %v", got, ids)
	}
}

func TestSerialCallsWaitUnlessTheyTip(t *testing.T) {
	t.Parallel()
	const relay = `CREATE TABLE relay_to (id INTEGER PRIMARY KEY, name TEXT);
CREATE FUNCTION ask() AS LET target = (SELECT name FROM relay_to WHERE id = 1); CALL target.setting('seats'); END;`
	for _, tip := range []uint64{0, 1} {
		x := newNetworkWithContracts(t, func(r *repo.Repo) {
			setTreasury(t, r, "ada", "bob")
			must.Do(t, errorOf(r.SetContract(t.Context(), "relay", []byte(relay))))
		})
		ask := repotest.Resign(t, "ada", repotest.DraftCalls(t, x.ada, "master", `{"call":"relay.ask","args":[]}`),
			func(b *object.Batch) { b.Extensions = repo.Offer{Tip: tip}.AddTo(nil) })
		serial := repotest.Submit(t, x.ada, ask).Batch
		repotest.Submit(t, x.ada, x.sign("bob", repo.Offer{}, transferLine("mallory", 1)))
		if got := x.batchesIn(x.prepare()); len(got) != 2 || got[1-tip] != serial {
			t.Errorf("with a tip of %d, the block has %v, and the serial call is %v", tip, got, serial)
		}
	}
}

func TestValidatorsRefuseUnpaidTurns(t *testing.T) {
	t.Parallel()
	x := newPaidNetwork(t)
	ctx := t.Context()
	for name, change := range map[string]func(r *repo.Repo){
		"a commit":    func(r *repo.Repo) { repotest.Put(t, r, "a", "n", 1) },
		"a branch":    func(r *repo.Repo) { must.Do(t, errorOf(r.CreateBranch(ctx, "side", ""))) },
		"a tag":       func(r *repo.Repo) { must.Do(t, errorOf(r.CreateTag(ctx, "v1", "", ""))) },
		"a new user":  func(r *repo.Repo) { x.w.Change(r, repotest.Added("carol")) },
		"a side line": func(r *repo.Repo) { x.onBranch(r, "side", func() { repotest.Put(t, r, "a", "n", 1) }) },
	} {
		if err := x.validate(x.turn(x.at, change)); !errors.Is(err, directorytree.ErrInvalid) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestADelegateCannotForgeABill has a delegate tamper with the system batches that charge fees and seal the
// block again. Validators must refuse each forgery.
func TestADelegateCannotForgeABill(t *testing.T) {
	t.Parallel()
	x := newPaidNetwork(t)
	honest, err := x.execute("bob", false, func(r *repo.Repo) error { return errorOf(r.CreateBranch(t.Context(), "side", "")) })
	must.Do(t, err)

	forge := func(change func(opening *object.Batch), entries int) *directorytree.Tree {
		ctx, moved := t.Context(), object.Hash{}
		x.write(func(l *branch.Ledger, w store.Writer) {
			b, err := l.Block(ctx, x.head(honest, "master"))
			must.Do(t, err)
			parent, err := l.Block(ctx, b.Parent)
			must.Do(t, err)
			body, err := l.Body(ctx, b)
			must.Do(t, err)

			var spans []branch.Span
			for i, e := range body.Entries[:entries] {
				batch, err := l.Batch(ctx, e.Batch)
				must.Do(t, err)
				if i == 0 {
					change(batch.Batch)
					batch, err = branch.PutBatch(w, batch.Batch, repotest.Signer("ada"))
					must.Do(t, err)
				}
				spans = append(spans, branch.Span{Batch: batch, Count: batch.Count})
			}
			run := l.NewExecutor(w, branch.After(parent, b.TimeMillis))
			must.Do(t, run.Propose(ctx, spans))
			b, err = l.Seal(ctx, w, branch.Draft{Branch: b.Branch, Run: run}, repotest.Signer("ada"))
			must.Do(t, err)
			moved = b.ID
		})
		master, _ := honest.Branch("master")
		master.Head = moved
		moves := directorytree.Change{}
		moves.Branches = append(moves.Branches, master)
		return honest.With(moves)
	}
	for want, next := range map[string]*directorytree.Tree{
		"bad signature": forge(func(b *object.Batch) { b.Extensions[0].Data[len(b.Extensions[0].Data)-1]++ }, 2),
		"lacks the":     forge(func(b *object.Batch) { b.Extensions[0].Data = nil }, 2),
		"that are due":  forge(func(*object.Batch) {}, 1),
	} {
		if err := x.validate(next); !errors.Is(err, directorytree.ErrInvalid) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	must.Do(t, x.validate(forge(func(*object.Batch) {}, 2)))
}

func TestBranchesTagsAndMergesAreCharged(t *testing.T) {
	t.Parallel()
	x := newPaidNetwork(t)
	ctx := t.Context()
	createSide := func(r *repo.Repo) error { return errorOf(r.CreateBranch(ctx, "side", "")) }
	if next, err := x.execute("mallory", false, createSide); !errors.Is(err, governance.ErrFunds) || next != x.at {
		t.Errorf("a branch without funds: %v", err)
	}
	if next, err := x.execute("bob", true, createSide); !errors.Is(err, governance.ErrUnsigned) || next != x.at {
		t.Errorf("a branch of a peer: %v", err)
	}
	if x.charged(createSide) == 0 || x.charged(func(r *repo.Repo) error { return errorOf(r.CreateTag(ctx, "v1", "", "One")) }) == 0 {
		t.Error("a branch or a tag is free")
	}

	// Tokens that ada mints on a side branch do not count for the network. Her fee is paid from her balance
	// on master.
	s := x.sign("ada", repo.Offer{}, `{"call":"treasury.mint","args":["mallory",5]}`)
	s = repotest.Resign(t, "ada", s, func(b *object.Batch) {
		root, err := x.ada.Resolve(ctx, "side")
		must.Do(t, err)
		b.Mark = object.Mark{Block: root.ID, Height: root.Height}
	})
	s.Branch = "side"
	repotest.Submit(t, x.ada, s)
	if x.paidBy("ada", x.prepare()) == 0 || x.balance("mallory") != 0 {
		t.Error("the batch is free, or has minted on master")
	}

	// Submitting or relaying the batch to master must not charge ada again. The identity that merges the
	// branch pays for the merge.
	s.Branch = "master"
	if _, err := x.ada.Submit(ctx, s); !errors.Is(err, governance.ErrUnsigned) {
		t.Errorf("the batch is submitted to another branch: %v", err)
	}
	mempool.RelayedTo(x.ada.Inside()).Add([]repo.Submission{s})
	if x.prepare() != x.at {
		t.Error("the batch is relayed to another branch, and enters it")
	}
	if x.charged(func(r *repo.Repo) error { return errorOf(r.Merge(ctx, repo.MergeRequest{Source: "side"})) }) == 0 {
		t.Error("the merge is free")
	}
	repotest.Verify(t, x.node)
}

func TestPushesAreCharged(t *testing.T) {
	t.Parallel()
	x := newPaidNetwork(t)
	ctx := t.Context()
	push := func(who string, from *repo.Repo, to repo.RemoteMerge) (*directorytree.Tree, error) {
		to.Head = repotest.Head(t, from)
		return x.execute(who, true, func(r *repo.Repo) error { return errorOf(r.Receive(ctx, repo.AsRemote(from).Objects(), to)) })
	}
	poor, rich := x.w.Clone("ada", "mallory", "mallory"), x.w.Clone("ada", "bob", "bob")
	repotest.Put(t, poor, "a", "n", 1)
	if next, err := push("mallory", poor, repo.RemoteMerge{Branch: "master"}); !errors.Is(err, governance.ErrFunds) || next != x.at {
		t.Errorf("a push without funds: %v", err)
	}

	repotest.Apply(t, rich, fmt.Sprintf(`{"op":"put","table":"t","key":"b","fields":{"text":%q}}`, strings.Repeat("long ", 20_000)))
	q, err := rich.Price(ctx, repo.PriceRequest{})
	if err != nil || q.Usage.Stored < 100_000 || q.Funds != 1_000_000 {
		t.Fatalf("the quote in a clone is %+v: %v", q, err)
	}
	repotest.Commit(t, rich, "Long")
	next, err := push("bob", rich, repo.RemoteMerge{Branch: "new"})
	must.Do(t, err)
	if paid := x.paidBy("bob", next); paid <= q.Fee || paid > q.Fee+3000 || x.balance("ada") != 1_000_000 {
		t.Errorf("bob has paid %d for a quote of %d, and ada has %d", paid, q.Fee, x.balance("ada"))
	}
	if _, err := push("mallory", rich, repo.RemoteMerge{Branch: "other"}); !errors.Is(err, governance.ErrUnsigned) {
		t.Errorf("a stranger pushes bob's commit again: %v", err)
	}

	repotest.Apply(t, rich, repotest.PutLine("c", 1))
	must.Do(t, errorOf(rich.Commit(ctx, repo.CommitRequest{Message: "Cheap", Offer: repo.Offer{MaxFee: 500}})))
	if _, err := push("bob", rich, repo.RemoteMerge{Branch: "new"}); !errors.Is(err, governance.ErrFeeLimit) {
		t.Errorf("a push above the commit's maximum: %v", err)
	}
}

// TestNewBranchesOfClonesArePaidFor pushes new branches with an empty commit, and with a commit that the
// delegate's key has sealed.
func TestNewBranchesOfClonesArePaidFor(t *testing.T) {
	t.Parallel()
	x := newPaidNetwork(t)
	ctx := t.Context()
	for i, c := range []struct {
		who  string
		work func(r *repo.Repo)
	}{
		{"bob", func(r *repo.Repo) { must.Do(t, errorOf(r.Commit(ctx, repo.CommitRequest{AllowEmpty: true}))) }},
		{"ada", func(r *repo.Repo) { repotest.Put(t, r, "a", "n", 1) }},
	} {
		clone := x.w.Clone("ada", fmt.Sprint("clone", i), c.who)
		c.work(clone)
		to := repo.RemoteMerge{Branch: ref.Name(c.who), Head: repotest.Head(t, clone)}
		next, err := x.execute(c.who, true, func(r *repo.Repo) error { return errorOf(r.Receive(ctx, repo.AsRemote(clone).Objects(), to)) })
		if err != nil || x.paidBy(c.who, next) == 0 {
			t.Errorf("the branch of %s is free: %v", c.who, err)
		}
	}
}

// TestPushesAndSubmissionsShareATurn has mallory push on top of bob's push to a new branch, to which a batch
// is relayed as well. The delegate has no funds.
func TestPushesAndSubmissionsShareATurn(t *testing.T) {
	t.Parallel()
	x := newNetworkWithContracts(t, func(r *repo.Repo) { setTreasury(t, r, "bob", "mallory") })
	ctx, sandbox := t.Context(), x.sandbox()
	first := x.w.Clone("ada", "bob", "bob")
	repotest.Put(t, first, "a", "n", 1)
	second := x.w.Clone("bob", "mallory", "mallory")
	repotest.Put(t, second, "b", "n", 1)

	peer := x.w.Options("ada", "ada")
	peer.Who = "a peer"
	by, err := x.ada.As(ctx, peer)
	must.Do(t, err)
	for _, from := range []*repo.Repo{first, second} {
		refusal, err := sandbox.Execute(ctx, by, func(r *repo.Repo) error {
			return errorOf(r.Receive(ctx, repo.AsRemote(from).Objects(), repo.RemoteMerge{Branch: "new", Head: repotest.Head(t, from)}))
		})
		must.Do(t, errors.Join(refusal, err))
	}
	relayed := x.sign("bob", repo.Offer{}, repotest.PutLine("c", 1))
	relayed.Branch = "new"
	mempool.RelayedTo(x.ada.Inside()).Add([]repo.Submission{relayed})

	next, err := sandbox.PrepareProposal(ctx, nil, time.Minute)
	must.Do(t, err)
	if x.paidBy("mallory", next) == 0 {
		t.Error("the second push is free")
	}
	must.Do(t, errorOf(x.node.Get(ctx, "t", "c", "new")))
}

// govern returns the tree proposed for a Directory change by author, and the result of the node's early check
// of that change.
func (x *testNetwork) govern(author string, c directory.Change) (*directorytree.Tree, error) {
	x.t.Helper()
	ctx := x.t.Context()
	s, err := admin.Of(x.ada.Inside()).SignDirectory(ctx, admin.DirectoryChange{As: author, Changes: []directory.Change{c}})
	must.Do(x.t, err)
	next, err := x.sandbox().PrepareProposal(ctx, []repo.Submission{s}, time.Minute)
	must.Do(x.t, err)
	return next, machine(x.ada).CheckDirectoryChange(ctx, s)
}

func TestDirectoryChangesAreCharged(t *testing.T) {
	t.Parallel()
	x := newPaidNetwork(t)
	name := directory.Change{Name: &directory.Name{Name: "stock", Addresses: []string{"host:1"}}}
	if next, err := x.govern("mallory", name); !errors.Is(err, governance.ErrFunds) || next != x.at {
		t.Errorf("a change without funds: %v", err)
	}
	next, err := x.govern("bob", name)
	if err != nil || x.paidBy("bob", next) == 0 {
		t.Errorf("the change is free: %v", err)
	}

	rule, err := proposal.RuleChange(t.Context(), x.ada.Inside(), proposal.RuleRequest{Branch: "master", Approvals: 1})
	must.Do(t, err)
	repotest.Submit(t, x.ada, x.sign("bob", repo.Offer{}, repotest.PutLine("a", 1)))
	for range 2 { // the second bill follows a bill made before the rule applied
		next, err = x.govern("ada", rule.Changes[0])
		if err != nil || x.paidBy("ada", next) == 0 {
			t.Errorf("the change is free: %v", err)
		}
		rule.Changes[0] = repotest.Added("carol")
	}
	repotest.Verify(t, x.node)
}

// feeHooks returns the source of a governor with the given bodies for the functions price and reserve. It
// reports funds of 1,000 for every identity.
func feeHooks(price, reserve string) string {
	return `CREATE TABLE charges (author TEXT PRIMARY KEY) CLOSED;
CREATE FUNCTION price(steps INTEGER, stored INTEGER, sent INTEGER) RETURNS INTEGER AS ` + price + ` END;
CREATE FUNCTION funds(who TEXT) RETURNS INTEGER AS RETURN 1000; END;
CREATE FUNCTION reserve(bill LIST) AS ` + reserve + ` END;
CREATE FUNCTION charge(bill LIST) AS
  REQUIRE bill[1][3] > 0 ELSE 'nothing is reserved';
  INSERT INTO charges (author) VALUES (bill[1][1]);
END;`
}

func TestABrokenGovernorChargesNothing(t *testing.T) {
	t.Parallel()
	const fails = "REQUIRE FALSE ELSE 'broken';"
	private := strings.Replace(feeHooks("RETURN 1;", fails), "FUNCTION reserve", "PRIVATE FUNCTION reserve", 1)
	for _, source := range []string{
		feeHooks(fails+" RETURN 1;", fails), feeHooks("RETURN -1;", fails), feeHooks("RETURN 1;", fails), private,
	} {
		x := newGovernedNetwork(t, source)
		repotest.Submit(t, x.ada, x.sign("bob", repo.Offer{}, repotest.PutLine("a", 1)))
		repotest.Submit(t, x.ada, x.sign("mallory", repo.Offer{MaxFee: 9}, repotest.PutLine("b", 1)))
		x.finalize(x.prepare())
		repotest.WantField(t, x.node, "a", "n", "1")
		repotest.WantField(t, x.node, "b", "n", "1")
		x.charged(func(r *repo.Repo) error { return errorOf(r.CreateBranch(t.Context(), "side", "")) })
		must.Do(t, x.node.Rows(t.Context(), "charges", "master", func(repo.Row) error { return errors.New("a charge without a reserve") }))
	}
}

func TestAGovernorCannotPriceItsRemoval(t *testing.T) {
	t.Parallel()
	x := newGovernedNetwork(t, feeHooks("RETURN 100000000000000000000000;", "REQUIRE bill[1][2] <= 1000 ELSE 'too much';"))
	if _, err := x.ada.Submit(t.Context(), x.sign("ada", repo.Offer{}, repotest.PutLine("a", 1))); !errors.Is(err, governance.ErrFunds) {
		t.Errorf("a price above 63 bits: %v", err)
	}

	settings := []directory.Setting{{Name: directory.SettingGovernor}}
	next, err := x.govern("ada", directory.Change{Propose: &directory.Amendment{Settings: settings, Until: math.MaxInt64}})
	must.Do(t, err)
	x.finalize(next)
	next, err = x.sandbox().Enact(t.Context(), 2)
	must.Do(t, err)
	x.finalize(next)
	repotest.Submit(t, x.ada, x.sign("ada", repo.Offer{}, repotest.PutLine("a", 1)))
}

// TestFreeChangesAreBounded checks that a delegate without funds can propose amendments and vote for free,
// but only within limits on size and number.
func TestFreeChangesAreBounded(t *testing.T) {
	t.Parallel()
	x := newGovernedNetwork(t, feeHooks("RETURN 2000;", "REQUIRE bill[1][2] <= 1000 ELSE 'too much';"))
	ctx := t.Context()
	try := func(what string, isFree bool, all ...repo.Submission) {
		t.Helper()
		early := machine(x.ada).CheckDirectoryChange(ctx, all[0])
		next, err := x.sandbox().PrepareProposal(ctx, all, time.Minute)
		must.Do(t, err)
		if isFree != (early == nil) || isFree != (next != x.at) || !isFree && !errors.Is(early, governance.ErrFunds) {
			t.Fatalf("%s: the early answer is %v, and it has made a block: %t", what, early, next != x.at)
		}
		x.finalize(next)
	}
	sign := func(message string, changes ...directory.Change) repo.Submission {
		s, err := admin.Of(x.ada.Inside()).SignDirectory(ctx, admin.DirectoryChange{Changes: changes, Message: message})
		must.Do(t, err)
		return s
	}
	settings := []directory.Setting{{Name: "seats", Value: "2"}}
	propose := directory.Change{Propose: &directory.Amendment{Settings: settings, At: 1000, Until: math.MaxInt64}}

	try("a long message", false, sign(strings.Repeat("m", 40_000), propose))
	try("with another change", false, sign("", propose, repotest.Added("carol")))
	for range 8 {
		try("a proposal", true, sign("", propose))
	}
	try("the ninth proposal", false, sign("", propose))

	reject := directory.Change{Ballot: &directory.Ballot{Name: "ada", Number: 2}}
	first, second := sign("first", reject), sign("second", reject)
	try("a ballot", true, first, second)
	if _, done, err := x.ada.DirectoryDecided(ctx, second); err != nil || done {
		t.Errorf("the same ballot has entered the block twice: %v", err)
	}
}

// TestReviewersPayToOpenCommentOnAndMergeProposals has peers, whose keys are not on the node, open and merge
// a proposal.
func TestReviewersPayToOpenCommentOnAndMergeProposals(t *testing.T) {
	t.Parallel()
	x := newNetworkWithContracts(t, func(r *repo.Repo) { setTreasury(t, r, "bob") })
	ctx := t.Context()
	x.charged(func(r *repo.Repo) error { return errorOf(r.CheckoutNew(ctx, "side", "master")) })
	onSide := x.sign("bob", repo.Offer{}, repotest.PutLine("a", 1))
	onSide = repotest.Resign(t, "bob", onSide, func(b *object.Batch) {
		root, err := x.ada.Resolve(ctx, "side")
		must.Do(t, err)
		b.Mark = object.Mark{Block: root.ID, Height: root.Height}
	})
	onSide.Branch = "side"
	repotest.Submit(t, x.ada, onSide)
	x.finalize(x.prepare())

	review := func(req proposal.Request) (*directorytree.Tree, error) {
		return x.execute(req.As, true, func(r *repo.Repo) error { return errorOf(r.Review(ctx, req)) })
	}
	if _, err := review(proposal.Request{As: "mallory", Kind: proposal.Open, From: "side"}); !errors.Is(err, governance.ErrFunds) {
		t.Errorf("a proposal without funds: %v", err)
	}
	for _, req := range []proposal.Request{
		{As: "bob", Kind: proposal.Open, From: "side"},
		{As: "bob", Kind: proposal.Comment, Number: 1, Text: strings.Repeat("t", proposal.MaxTextBytes)},
		{As: "bob", Kind: proposal.Merge, Number: 1},
	} {
		next, err := review(req)
		if err != nil || x.paidBy("bob", next) <= uint64(len(req.Text)) {
			t.Fatalf("%s is free: %v", req.Kind, err)
		}
	}
	repotest.WantField(t, x.node, "a", "n", "1")
}

func TestTurnsBeforeAnErasureAreAcceptedAfterIt(t *testing.T) {
	t.Parallel()
	x := newPaidNetwork(t)
	repotest.Submit(t, x.ada, x.sign("bob", repo.Offer{}, `{"op":"put","table":"t","key":"a","fields":{"n":"a secret of some length"}}`))
	before, written := x.at, x.prepare()
	x.finalize(written)
	repotest.Submit(t, x.ada, x.sign("bob", repo.Offer{}, repotest.PutLine("a", 1)))
	x.finalize(x.prepare())

	next, err := x.execute("ada", false, func(r *repo.Repo) error {
		return errorOf(r.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "a", Reason: "law"}))
	})
	must.Do(t, err)
	if paid := x.paidBy("ada", next); paid != 0 {
		t.Errorf("the erasure has cost %d", paid)
	}
	again := func(r *repo.Repo) error {
		return errorOf(r.Erase(t.Context(), repo.EraseRequest{Table: "t", Key: "a", Reason: "law"}))
	}
	if next, err := x.execute("ada", false, again); err == nil || next != x.at {
		t.Errorf("the same value is erased twice for free: %v", err)
	}
	x.at = before
	must.Do(t, x.validate(written))
}

// TestTransfersOfStrangersRunInParallel has many unrelated authors each pay a fee and send tokens to a new
// holder. Charging the fees must not force their calls to run serially.
func TestTransfersOfStrangersRunInParallel(t *testing.T) {
	t.Parallel()
	const count = 256
	ctx := t.Context()
	var names, holders []string
	for i := range count {
		names = append(names, fmt.Sprint("user", i))
		holders = append(holders, fmt.Sprintf("key:%x", repotest.Identity(names[i]).Key))
	}
	x := newNetworkWithContracts(t, func(r *repo.Repo) { setTreasury(t, r, append(holders, "ada")...) })
	next, err := x.govern("ada", repotest.Granted(directory.Anyone, "*", directory.Write))
	must.Do(t, err)
	x.finalize(next)

	opts := x.w.Options("ada", "ada")
	opts.Keys = repotest.Keyring(t, names...)
	users, err := x.ada.As(ctx, opts)
	must.Do(t, err)
	for i, name := range names {
		req := repo.SubmitRequest{As: name, Offer: repo.Offer{MaxFee: uint64(i%2) * 5000}, Wait: repo.UntilNow}
		must.Do(t, errorOf(users.SubmitLines(ctx, repotest.Lines(transferLine(fmt.Sprint("to ", i), 1)), req)))
	}
	next = x.prepare()
	x.finalize(next)

	b, err := repotest.Chain(x.node).Block(ctx, x.head(next, "master"))
	must.Do(t, err)
	tree, err := repotest.Chain(x.node).Tree(ctx, b)
	must.Do(t, err)
	if path := tree.CriticalPath(nil); tree.Len() != count+3 || path > count/2 {
		t.Errorf("%d of the block's %d calls run one after another: %v", path, tree.Len(), tree)
	}
}
