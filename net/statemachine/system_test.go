package statemachine_test

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/statemachine"
	"aergo/ops/governance"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
	"aergo/table/value"
)

// newGovernedNetwork returns a test network whose only delegate is ada, in which bob and mallory may write,
// and whose governor contract has the given source.
func newGovernedNetwork(t *testing.T, source string) *testNetwork {
	t.Helper()
	return newNetworkWithContracts(t, func(r *repo.Repo) {
		_, err := r.SetContract(t.Context(), "governor", []byte(source))
		must.Do(t, err)
	})
}

// newNetworkWithContracts is like newGovernedNetwork, but calls setContracts to install the contracts.
func newNetworkWithContracts(t *testing.T, setContracts func(r *repo.Repo)) *testNetwork {
	t.Helper()
	w := repotest.NewWorld(t)
	x := &testNetwork{t: t, w: w, ada: w.Init("ada", "ada")}
	setContracts(x.ada)
	repotest.Commit(t, x.ada, "A governor")
	w.Change(x.ada, repotest.Added("bob"), repotest.Added("mallory"),
		repotest.Granted("bob", "*", directory.Write), repotest.Granted("mallory", "*", directory.Write))
	n := directory.Network{SlotMillis: 1000, Seats: 1, TermRounds: 1, WindowRounds: 1, CertifyEvery: 1}
	w.Change(x.ada, founding(n, 1))

	first, err := machine(x.ada).Tree(t.Context())
	must.Do(t, err)
	x.at = x.turn(first, func(r *repo.Repo) {
		settings := []directory.Setting{{Name: directory.SettingGovernor, Value: "governor"}}
		w.Change(r, directory.Change{Propose: &directory.Amendment{Settings: settings, Until: math.MaxInt64}})
	})
	x.at, err = x.sandbox().Enact(t.Context(), 1)
	must.Do(t, err)
	must.Do(t, machine(x.ada).FinalizeBlock(t.Context(), x.at, x.at))
	t.Cleanup(machine(x.ada).SuspendSealing())

	x.disk = w.Paths["ada"].(*faultfs.FS).Clone()
	x.node, err = repo.Open(x.disk, w.Options("bob"))
	must.Do(t, err)
	t.Cleanup(func() { _ = x.node.Close() })
	return x
}

// sandbox returns the sandbox of ada's next turn.
func (x *testNetwork) sandbox() *statemachine.Sandbox {
	x.t.Helper()
	sandbox, err := machine(x.ada).Sandbox(x.t.Context(), x.at)
	must.Do(x.t, err)
	return sandbox
}

// prepare returns the tree that ada proposes when the given system calls are due.
func (x *testNetwork) prepare(due ...governance.SystemCall) *directorytree.Tree {
	x.t.Helper()
	sandbox := x.sandbox()
	sandbox.SetDue(due)
	next, err := sandbox.PrepareProposal(x.t.Context(), nil, time.Minute)
	must.Do(x.t, err)
	return next
}

// validate has the other node process ada's proposal when the given system calls are due, and returns the
// result.
func (x *testNetwork) validate(next *directorytree.Tree, due ...governance.SystemCall) error {
	x.t.Helper()
	sandbox, err := machine(x.node).Sandbox(x.t.Context(), x.at)
	must.Do(x.t, err)
	sandbox.SetDue(due)

	ada, err := repo.Open(x.w.Paths["ada"], x.w.Options("ada")) // reopened to see forged objects
	must.Do(x.t, err)
	defer ada.Close()
	return sandbox.ProcessProposal(x.t.Context(), next, repotest.Key("ada").Public(), repo.AsRemote(ada).Objects())
}

// finalize has the other node accept ada's proposal, and makes it final on both nodes.
func (x *testNetwork) finalize(next *directorytree.Tree, due ...governance.SystemCall) {
	x.t.Helper()
	must.Do(x.t, x.validate(next, due...))
	for _, r := range []*repo.Repo{x.ada, x.node} {
		must.Do(x.t, machine(r).FinalizeBlock(x.t.Context(), next, next))
	}
	x.at = next
}

const clockSource = `
CREATE TABLE ticks (id TEXT PRIMARY KEY, n INTEGER NOT NULL) CLOSED;
CREATE FUNCTION priority(who TEXT) RETURNS INTEGER AS RETURN 0; END;
CREATE FUNCTION tick(amount INTEGER) AS
  REQUIRE caller() = 'network:' ELSE 'only the network calls this';
  REQUIRE amount > 0 ELSE 'time goes forward';
  IF NOT EXISTS (SELECT 1 FROM ticks WHERE id = 'all') THEN
    INSERT INTO ticks (id, n) VALUES ('all', 0);
  END IF;
  FOR i IN 1..amount LOOP
    UPDATE ticks SET n = n + 1 WHERE id = 'all';
  END LOOP;
END;`

func tick(amount uint64) governance.SystemCall {
	return governance.SystemCall{Function: "tick", Args: [][]byte{value.AppendUint(nil, amount)}, Steps: 500_000}
}

func (x *testNetwork) wantTicks(r *repo.Repo, want string) {
	x.t.Helper()
	if got := repotest.Field(x.t, r, "ticks", "all", "n"); got != want {
		x.t.Errorf("%s ticks, want %s", got, want)
	}
}

func TestTurnHasExactlyTheSystemCallsThatAreDue(t *testing.T) {
	t.Parallel()
	x := newGovernedNetwork(t, clockSource)
	ticked := x.prepare(tick(1))
	plain := x.turn(x.at, func(r *repo.Repo) { repotest.Put(t, r, "a", "n", 1) })
	tagged := x.turn(x.at, func(r *repo.Repo) {
		_, err := r.CreateTag(t.Context(), "v1", "", "")
		must.Do(t, err)
	})
	for name, err := range map[string]error{
		"none is due":       x.validate(ticked),
		"another argument":  x.validate(ticked, tick(2)),
		"one is missing":    x.validate(ticked, tick(1), tick(1)),
		"a plain block":     x.validate(plain, tick(1)),
		"no block for them": x.validate(tagged, tick(1)),
	} {
		if !errors.Is(err, directorytree.ErrInvalid) {
			t.Errorf("%s: %v", name, err)
		}
	}

	x.finalize(ticked, tick(1))
	x.wantTicks(x.node, "1")
	repotest.Verify(t, x.node)
}

func TestFailedSystemCallsStopNothing(t *testing.T) {
	t.Parallel()
	x := newGovernedNetwork(t, clockSource)
	x.finalize(x.turn(x.at, func(r *repo.Repo) {
		x.w.Change(r, directory.Change{Limit: &directory.Limit{Name: directory.BlockSteps, Steps: 1000}})
		_, err := r.SetRule(t.Context(), proposal.RuleRequest{Branch: "master", Approvals: 1})
		must.Do(t, err)
	}))

	due := []governance.SystemCall{tick(0), {Function: "missing", Steps: 1}, tick(1 << 40), tick(2000)}
	x.finalize(x.prepare(due...), due...)
	x.wantTicks(x.node, "2000")
	must.Do(t, x.node.Excluded(t.Context(), "master", func(repo.Exclusion) error { return errors.New("a system call is excluded") }))
}

func TestSystemCallsShareTheBlockOfSubmissions(t *testing.T) {
	t.Parallel()
	x := newGovernedNetwork(t, clockSource)
	repotest.Submit(t, x.ada, repotest.Draft(t, x.ada, "master", repotest.PutLine("a", 1)))
	repotest.Submit(t, x.ada, repotest.DraftCalls(t, x.ada, "master", `{"call":"governor.tick","args":[5]}`))
	before := repotest.Head(t, x.ada)

	x.finalize(x.prepare(tick(1)), tick(1))
	x.wantTicks(x.node, "1")
	repotest.WantField(t, x.node, "a", "n", "1")
	if head, err := x.node.Resolve(t.Context(), "master"); err != nil || head.Parent != before {
		t.Errorf("the turn has more than one block: %v", err)
	}
}

func TestOnlyTheNetworkMakesSystemCalls(t *testing.T) {
	t.Parallel()
	x := newGovernedNetwork(t, clockSource)
	ctx := t.Context()
	x.finalize(x.turn(x.at, func(r *repo.Repo) { x.onBranch(r, "side", func() { repotest.Put(t, r, "side", "n", 1) }) }))

	submitted := repotest.Resign(t, "ada", repotest.DraftCalls(t, x.ada, "master", `{"call":"governor.tick","args":[5]}`),
		func(b *object.Batch) { b.Extensions = []object.Extension{{ID: object.ExtensionSystem, Critical: true}} })
	if _, err := x.ada.Submit(ctx, submitted); branch.FaultOf(err) != branch.FaultSystem {
		t.Errorf("a submitted system batch: %v", err)
	}

	// The delegate makes a system call on another branch.
	charter, err := machine(x.ada).CharterOf(ctx, x.at)
	must.Do(t, err)
	side, _ := x.at.Branch("side")
	var forged branch.Block
	x.write(func(l *branch.Ledger, w store.Writer) {
		head, err := l.Block(ctx, side.Head)
		must.Do(t, err)
		p, err := charter.DraftSystemCalls(ctx, w, l.State(head), head, []governance.SystemCall{tick(7)})
		must.Do(t, err)
		batch, err := l.PutSystemBatch(w, p, head, nil, repotest.Signer("ada"))
		must.Do(t, err)
		run := l.NewExecutor(w, branch.After(head, head.TimeMillis+1))
		must.Do(t, run.Propose(ctx, []branch.Span{{Batch: batch, Count: 1}}))
		forged, err = l.Seal(ctx, w, branch.Draft{Branch: side.ID, Run: run}, repotest.Signer("ada"))
		must.Do(t, err)
	})
	next := x.withBranchChanged("side", func(b *ref.Branch) { b.Head = forged.ID })
	if err := x.validate(next); !errors.Is(err, directorytree.ErrInvalid) || !strings.Contains(err.Error(), "has not made") {
		t.Errorf("a system call on a side branch: %v", err)
	}
}

func TestMergesRepeatSystemCallsOnlyAwayFromTheDefaultBranch(t *testing.T) {
	t.Parallel()
	x := newGovernedNetwork(t, clockSource)
	ctx := t.Context()
	x.finalize(x.turn(x.at, func(r *repo.Repo) { x.onBranch(r, "side", func() { repotest.Put(t, r, "side", "n", 1) }) }))
	x.finalize(x.prepare(tick(1)), tick(1))

	x.finalize(x.turn(x.at, func(r *repo.Repo) {
		x.onBranch(r, "side", func() {
			merged, err := r.Merge(ctx, repo.MergeRequest{Source: "master", Strict: true})
			if err != nil || len(merged.Excluded) > 0 {
				t.Fatalf("%+v, %v", merged, err)
			}
			x.wantTicks(r, "1")
		})
	}))
	x.finalize(x.prepare(tick(2)), tick(2))
	x.finalize(x.turn(x.at, func(r *repo.Repo) {
		_, err := r.Merge(ctx, repo.MergeRequest{Source: "side", Strict: true})
		must.Do(t, err)
	}))
	x.wantTicks(x.node, "3")
	repotest.Verify(t, x.node)
}
