//go:build unix

package main

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/cmd/aergo/network"
	"aergo/internal/test/gitserver"
	"aergo/internal/test/must"
	"aergo/internal/test/tier"
	"aergo/ops/choices"
	"aergo/ops/plumbing"
	"aergo/repo/shape"
)

// TestStoredRepositoriesUpgradeWithoutLoss upgrades each stored repository, and finishes the work in it. The
// short tier takes one repository of each edition, the usual tier the releases too, and the long tier all.
func TestStoredRepositoriesUpgradeWithoutLoss(t *testing.T) {
	t.Parallel()
	for _, r := range storedRepositories(t) {
		isSample := r.stateName == "starts/unfinished" && filepath.Base(r.folder) == "hub"
		isRelease := !strings.Contains(r.stateName, "/")
		isTaken := isSample || isRelease && !testing.Short() || tier.Stride(t) == 1
		if !isTaken {
			continue
		}
		t.Run(r.name(), func(t *testing.T) {
			t.Parallel()
			before := r.open(t).describeWork() // in a copy, since it checks out each branch
			d := r.open(t)
			var node string
			if r.config.Network {
				node = d.startNode(filepath.Join(d.folder, r.folder))
			}
			d.upgradeStored(r)
			d.wantWork(before)
			d.must("verify", "--all")

			if r.name() == "eighth/job" {
				return // its token has ended, so it only reads
			}
			if r.config.Partial != nil {
				if len(r.config.Partial.Tables) > 0 {
					return // a filtered clone only reads
				}
				d.run(t.Context(), "fetch", "--unshallow") // some states lack the origin, or its history
			}
			d.repairSchemas(node)
			d.finishWork()
		})
	}
}

// TestStoredGitRemotesUpgradeWithoutLoss upgrades each stored git remote from its owner's clone.
func TestStoredGitRemotesUpgradeWithoutLoss(t *testing.T) {
	t.Parallel()
	if !gitserver.HasGit(t) {
		return
	}
	states, err := storedStates()
	must.Do(t, err)
	for name, state := range states {
		if !slices.ContainsFunc(state, func(f storedFile) bool { return f.name == "hub.git/HEAD" }) {
			continue
		}
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := storedRepository{state: state}.open(t)
			cloneTo := func(folder string) {
				folder = filepath.Join(d.folder, folder)
				d.must("clone", "git+"+filepath.Join(d.folder, "hub.git"), folder)
				d.env.WorkFolder = func() (string, error) { return folder, nil }
				d.must("verify", "--all")
			}

			cloneTo("first")
			before := d.describeWork()
			d.must("upgrade")
			d.wantWork(before)
			d.must("put", "later", "master", "n=1")
			d.must("sync")

			after := d.describeWork()
			cloneTo("second")
			d.wantWork(after)
			d.wantNewestEdition()
		})
	}
}

// linesOf runs a command with --json, and returns its lines.
func linesOf[T any](d *runner, args ...string) []T {
	d.t.Helper()
	return decodeLines[T](d.t, d.must(append(args, "--json")...))
}

// workStatus is the part of aergo status that tells of unfinished work.
type workStatus struct {
	Branch        string
	Pending, Open int
	Others        map[string]int
	Files, Tables json.RawMessage
	Upgrade       *struct {
		VotesMissing []string `json:"votes_missing"`
	}
}

func (d *runner) workStatus() workStatus {
	d.t.Helper()
	return linesOf[workStatus](d, "status")[0]
}

// workBranches returns the names of the branches that people work on.
func (d *runner) workBranches() (names []string) {
	for _, b := range linesOf[struct{ Name string }](d, "branch") {
		if b.Name != string(plumbing.ProposalsBranch) {
			names = append(names, b.Name)
		}
	}
	return names
}

// drawn matches what differs in each run: the random end of a hidden key that a file's new row would get, and
// the time that an uncommitted call sees.
var drawn = regexp.MustCompile(`-[0-9a-z]{6}","kind":"added"|\b1\d{12}\b`)

// describeWork returns the rows and the unfinished work of all branches, by the command that shows them.
func (d *runner) describeWork() map[string]string {
	work := map[string]string{}
	show := func(on string, args ...string) {
		code := d.run(d.t.Context(), append(args, "--json")...) // a damaged table must stay just as damaged
		work[on+": "+strings.Join(args, " ")] = fmt.Sprintf("%sexit code %d", drawn.ReplaceAllString(d.out.String(), "?"), code)
	}

	current := d.workStatus().Branch
	show(current, "stash", "list")
	for _, name := range d.workBranches() {
		d.must("checkout", name)
		s := d.workStatus()
		work[name+": status"] = fmt.Sprintf("%d uncommitted, %d open, others %v, %s, %s", s.Pending, s.Open, s.Others, s.Files, s.Tables)
		show(name, "diff")
		work[name+": conflicts"] = d.describeConflicts()
		show(name, "excluded", "list", "--all")
		for _, table := range linesOf[struct{ Table string }](d, "ls") {
			show(name, "ls", table.Table)
		}
	}
	d.must("checkout", current)
	return work
}

// describeConflicts returns the sides of each conflict. The choices depend on the edition, and so does which
// of the waiting transactions are listed as dependents of another.
func (d *runner) describeConflicts() string {
	var b strings.Builder
	for _, c := range linesOf[shape.OpenCell](d, "conflicts") {
		fmt.Fprintf(&b, "%s/%s %s: %s %s", c.Table, c.Key, c.Field, c.Ours.Is, c.Ours.Value)
		var waiting uint64
		for _, other := range c.Others {
			if other.Is == "transaction" {
				waiting += 1 + other.DependentCount
			} else {
				fmt.Fprintf(&b, ", %s %s of %s", other.Is, other.Value, other.Transaction)
			}
		}
		fmt.Fprintf(&b, ", %d waiting\n", waiting)
	}
	return b.String()
}

// wantWork checks that describeWork gives the same as before.
func (d *runner) wantWork(before map[string]string) {
	after := d.describeWork()
	for command := range after {
		if _, existed := before[command]; !existed {
			d.t.Errorf("on %s is new:\n%s", command, after[command])
		}
	}
	for command, want := range before {
		if after[command] != want {
			d.t.Errorf("on %s gives\n%s\nand gave\n%s", command, after[command], want)
		}
	}
}

// upgradeStored upgrades a repository as the manual says for its kind.
func (d *runner) upgradeStored(r storedRepository) {
	switch {
	case r.config.Network:
		must.Become(d.t, "the node can vote", func() bool {
			u := d.workStatus().Upgrade
			return u == nil || len(u.VotesMissing) > 0
		})
		d.must("upgrade")
	case strings.HasPrefix(r.config.Remotes["origin"], "aergo://"): // that daemon is gone
		d.must("upgrade", "--here")
	default:
		d.must("upgrade")
	}
	d.wantNewestEdition()
}

func (d *runner) wantNewestEdition() {
	if from := linesOf[struct{ From uint64 }](d, "upgrade", "--here", "--dry-run")[0].From; from != branch.Edition {
		d.t.Fatalf("the repository has edition %d", from)
	}
}

// startNode runs the daemon of a network's node until the test ends, and returns the repository's address.
func (d *runner) startNode(folder string) string {
	root := filepath.Dir(folder)
	serving, ended := &runner{t: d.t, folder: d.folder, env: d.env}, make(chan int, 1)
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		ended <- serving.run(ctx, "daemon", "--root", root, "--listen", "127.0.0.1:0", "--ready-file", root+".json")
	}()
	d.t.Cleanup(func() {
		cancel()
		if code := <-ended; code != 0 {
			d.t.Errorf("the daemon: exit code %d: %s", code, &serving.err)
		}
	})

	var ready network.DaemonJSON
	must.Become(d.t, "the daemon is ready", func() bool {
		text, err := os.ReadFile(root + ".json")
		return err == nil && json.Unmarshal(text, &ready) == nil || len(ended) > 0
	})
	if len(ready.Addresses) == 0 {
		d.t.Fatal("the daemon has ended")
	}
	return ready.Addresses[0] + "/" + filepath.Base(folder)
}

// repairSchemas repairs damaged schemas. In a network, whose node has the given address, it does so in a
// clone.
func (d *runner) repairSchemas(node string) {
	if d.run(d.t.Context(), "fsck") == 0 {
		return
	}
	if node == "" {
		d.must("fsck", "--repair")
		return
	}

	clone := filepath.Join(d.folder, "repairs")
	d.must("clone", node, clone)
	for _, name := range d.workBranches() {
		d.must("-C", clone, "checkout", name)
		d.must("-C", clone, "fsck", "--repair")
		d.must("-C", clone, "push")
	}
}

// finishWork commits what is uncommitted or stashed, resolves the conflicts of each branch either way, and
// merges all branches. It does the last two on new branches, which nothing protects.
func (d *runner) finishWork() {
	first := d.workStatus()
	if first.Pending > 0 || first.Files != nil {
		d.must("commit", "-a", "-m", "Unfinished work")
	}

	for i, name := range d.workBranches() {
		d.must("checkout", name)
		s := d.workStatus()
		if s.Pending > 0 {
			d.must("commit", "-m", "Unfinished work")
		}
		if s.Open == 0 {
			continue
		}
		for _, action := range []choices.Action{choices.Keep, choices.Take} {
			d.must("checkout", "-b", "resolved/"+string(action)+strconv.Itoa(i), name)
			d.resolveAll(action)
		}
	}

	// A stash may no longer apply to the head, so each gets a branch at the commit that it was made on.
	type stash struct {
		N, Transactions int
		Base            string
	}
	for _, s := range linesOf[stash](d, "stash", "list") {
		d.must("checkout", "-b", "stashed"+strconv.Itoa(s.N), s.Base)
		d.must("stash", "pop")
		if got := d.workStatus().Pending; got != s.Transactions {
			d.t.Errorf("a stash of %d transactions has brought %d", s.Transactions, got)
		}
		d.must("commit", "-m", "Stashed work")
	}

	branches := slices.DeleteFunc(d.workBranches(), func(name string) bool { return strings.HasPrefix(name, "resolved/") })
	d.must("checkout", "-b", "finished", first.Branch)
	d.must("put", "later", "work", "n=1")
	d.must("commit", "-m", "Later work")
	for _, name := range branches {
		d.must("merge", name)
	}
	d.resolveAll(choices.Keep)
	d.must("get", "later", "work")
	d.must("verify", "--all")
	d.must("fsck")
}

// resolveAll types the commands that aergo conflicts offers for an action, until no conflict is left. A
// conflict that lacks the action, or comes back, keeps the local side.
func (d *runner) resolveAll(action choices.Action) {
	const maxRounds = 20
	chosen := map[string]bool{}
	for range maxRounds {
		conflicts := linesOf[shape.ConflictWithChoices](d, "conflicts")
		if len(conflicts) == 0 {
			break
		}

		for i, c := range conflicts {
			cell := fmt.Sprintf("%s/%s %s", c.Table, c.Key, c.Field)
			choice := pickChoice(c.Choices, action, chosen[cell] && c.Table != "")
			if choice.Command == "" {
				d.t.Fatalf("the conflict in %s has only the choices %v", cell, c.Choices)
			}
			code := d.run(d.t.Context(), splitWords(choice.Command)[1:]...)
			if code != 0 && i == 0 {
				d.t.Fatalf("%s: exit code %d: %s", choice.Command, code, &d.err)
			}
			if code == 0 { // otherwise an earlier command has outdated the choice, and the next round has a new one
				chosen[cell] = true
				d.wantChosenValue(c.OpenCell, choice.Action)
			}
		}
	}
	if s := d.workStatus(); s.Open > 0 {
		d.t.Errorf("%d changes of %s are still in conflict:\n%s", s.Open, s.Branch, d.must("conflicts"))
	}
}

// pickChoice returns the first choice with an action, or else the one that keeps the local side.
func pickChoice(all []shape.Choice, action choices.Action, mustKeep bool) (picked shape.Choice) {
	for _, c := range all {
		if c.Action == action && !mustKeep {
			return c
		}
		if c.Action == choices.Keep || c.Action == choices.Answer && picked.Command == "" { // the first answer is "once"
			picked = c
		}
	}
	return picked
}

// wantChosenValue checks that a cell which had two values shows the chosen one, unless its row is deleted.
func (d *runner) wantChosenValue(c shape.OpenCell, action choices.Action) {
	if string(c.Key) == "null" || c.Ours.Is != "value" || len(c.Others) != 1 || c.Others[0].Is != "value" {
		return
	}
	want := c.Ours.Value
	if action == choices.Take {
		want = c.Others[0].Value
	}

	type row struct {
		Key    json.RawMessage
		Fields map[string]json.RawMessage
	}
	for _, r := range linesOf[row](d, "ls", c.Table) {
		if got := r.Fields[c.Field]; string(r.Key) == string(c.Key) && string(got) != string(want) {
			d.t.Errorf("%s/%s %s is %s after the choice %s, want %s", c.Table, c.Key, c.Field, got, action, want)
		}
	}
}
