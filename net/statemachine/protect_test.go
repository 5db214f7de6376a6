package statemachine_test

import (
	"errors"
	"slices"
	"testing"

	"aergo/branch"
	"aergo/branch/chain"
	"aergo/consensus/directorytree"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
)

// protecting returns the tree after a turn in which ada calls before and then protects the named branch.
func (x *testNetwork) protecting(name string, before func(r *repo.Repo)) *directorytree.Tree {
	return x.turn(x.at, func(r *repo.Repo) {
		before(r)
		_, err := r.SetRule(x.t.Context(), proposal.RuleRequest{Branch: name, Approvals: 1})
		must.Do(x.t, err)
	})
}

// wantFault has the validating node process a tree, and checks that it is refused with the given fault. An
// empty fault means that the tree must be accepted.
func (x *testNetwork) wantFault(next *directorytree.Tree, want branch.Fault) {
	x.t.Helper()
	sandbox, err := machine(x.node).Sandbox(x.t.Context(), x.at)
	must.Do(x.t, err)

	ada, err := repo.Open(x.w.Paths["ada"], x.w.Options("ada")) // reopened to see forged objects
	must.Do(x.t, err)
	defer ada.Close()
	err = sandbox.ProcessProposal(x.t.Context(), next, repotest.Key("ada").Public(), repo.AsRemote(ada).Objects())
	if branch.FaultOf(err) != want || (want != "") != errors.Is(err, directorytree.ErrInvalid) || want == "" && err != nil {
		x.t.Fatalf("got %v, want fault %q", err, want)
	}
}

func TestDelegatesKeepProtectedBranches(t *testing.T) {
	t.Parallel()
	x := newTestNetwork(t)
	nothing := func(*repo.Repo) {}

	// A protection rule must start at the branch's head. Otherwise the branch could never move again.
	moved := x.protecting("master", func(r *repo.Repo) { repotest.Put(t, r, "a", "n", 4) })
	x.wantFault(moved, "")
	x.wantFault(x.edit(func(t *editableTree) { t.Service = moved.Service }), chain.FaultProtected)

	protected := x.protecting("merged", nothing)
	x.wantFault(protected, "")
	x.at = protected
	x.wantFault(x.edit(func(t *editableTree) {
		t.Branches = slices.DeleteFunc(t.Branches, func(b ref.Branch) bool { return b.Name == "merged" })
	}), chain.FaultProtected)

	// The delegate commits directly on the protected branch, bypassing its own checks.
	var made object.Hash
	x.write(func(l *branch.Ledger, w store.Writer) {
		b, _ := x.at.Branch("merged")
		head, err := l.Block(t.Context(), b.Head)
		must.Do(t, err)
		l.Directory, err = l.DirectoryAt(t.Context(), x.at.Service)
		must.Do(t, err)

		ada := repotest.Signer("ada")
		block, _, err := l.Commit(t.Context(), w, repotest.Pending(t, w, head, repotest.PutLine("m", 1)), branch.CommitRequest{
			Branch: b.ID, Head: head, Author: ada, Sealer: ada, Now: x.ada.Inside().Now(),
		})
		must.Do(t, err)
		made = block.ID
	})
	x.wantFault(x.withBranchChanged("merged", func(b *ref.Branch) { b.Head = made }), chain.FaultUnapproved)
}
