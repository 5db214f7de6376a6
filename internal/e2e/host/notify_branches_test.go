package host_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/server/notify"
)

// TestBranchChangesEmitEvents commits, branches, merges, resets and deletes a branch, and checks the
// notification events after each step.
func TestBranchChangesEmitEvents(t *testing.T) {
	r := repotest.New(t)
	ctx := t.Context()
	commit := func(sql string) {
		_, err := r.Execute(ctx, repo.ExecuteRequest{SQL: sql}, func(repo.QueryRow) error { return nil })
		must.Do(t, err)
		repotest.Commit(t, r, sql)
	}
	expectEvents := func(do func(), want ...notify.Type) []notify.Event {
		t.Helper()
		before, err := notify.HeadsOf(ctx, r)
		must.Do(t, err)
		do()
		after, err := notify.HeadsOf(ctx, r)
		must.Do(t, err)
		events, err := notify.EventsBetween(ctx, r, before, after, time.Time{})
		must.Do(t, err)
		if !slices.EqualFunc(events, want, func(e notify.Event, want notify.Type) bool { return e.Type == want }) {
			t.Fatalf("want %v, got %+v", want, events)
		}
		return events
	}

	moved := expectEvents(func() {
		commit("CREATE TABLE shelves (id TEXT PRIMARY KEY, nuts INTEGER, bolts INTEGER, CHECK (nuts + bolts <= 10))")
		commit("INSERT INTO shelves VALUES ('full', 1, 1), ('disputed', 1, 1)")
	}, notify.BranchMoved)[0]
	if moved.Data.Blocks != 2 || len(moved.Data.Commits) != 2 || moved.Data.After != repotest.Head(t, r) {
		t.Errorf("two commits are told as %+v", moved.Data)
	}

	expectEvents(func() { repotest.CheckoutNew(t, r, "other") }, notify.BranchCreated)
	commit("UPDATE shelves SET nuts = 8 WHERE id = 'full'")
	commit("UPDATE shelves SET nuts = 2 WHERE id = 'disputed'")
	repotest.Checkout(t, r, "master")
	commit("UPDATE shelves SET bolts = 8 WHERE id = 'full'")
	commit("UPDATE shelves SET nuts = 3 WHERE id = 'disputed'")
	merged := expectEvents(func() {
		_, err := r.Merge(ctx, repo.MergeRequest{Source: "other"})
		must.Do(t, err)
	}, notify.BranchMoved, notify.RuleBroken, notify.MergeConflicts)
	if d := merged[0].Data; d.Commits[0].Block != d.After || len(d.Commits) != 3 || !strings.Contains(d.Summary, ": Merge other") {
		t.Errorf("a merge is told as %+v", d)
	}
	for i, key := range []string{"full", "disputed"} {
		if d := merged[i+1].Data; d.Count != 1 || len(d.LeftOut) != 1 || d.LeftOut[0].Key != key {
			t.Errorf("%s is told as %+v", key, d)
		}
	}

	reset := expectEvents(func() {
		_, err := r.Reset(ctx, repo.ResetRequest{To: "HEAD~1", Hard: true})
		must.Do(t, err)
	}, notify.BranchMoved)[0]
	if !reset.Data.Rewound {
		t.Errorf("a reset is told as %+v", reset.Data)
	}

	expectEvents(func() {
		_, err := r.DeleteBranch(ctx, "other", true)
		must.Do(t, err)
	}, notify.BranchDeleted)
}

// TestEventsNameCommitsAsTheLogDoes makes the merge that a host makes of a push, which the log skips.
func TestEventsNameCommitsAsTheLogDoes(t *testing.T) {
	r := repotest.New(t)
	ctx := t.Context()
	before, err := notify.HeadsOf(ctx, r)
	must.Do(t, err)
	repotest.CheckoutNew(t, r, "ben/master")
	var pushed []object.Hash
	for _, sql := range []string{"CREATE TABLE a (id TEXT PRIMARY KEY)", "INSERT INTO a VALUES ('x')"} {
		_, err := r.Execute(ctx, repo.ExecuteRequest{SQL: sql}, func(repo.QueryRow) error { return nil })
		must.Do(t, err)
		repotest.Commit(t, r, sql)
		pushed = append(pushed, repotest.Head(t, r))
	}
	repotest.Checkout(t, r, "master")
	merged, err := r.Merge(ctx, repo.MergeRequest{Source: "ben/master", Forward: repo.Forwarding{Never: true}})
	must.Do(t, err)

	events, err := notify.EventsBetween(ctx, r, before, notify.Heads{"master": merged.Block}, time.Time{})
	must.Do(t, err)
	d := events[0].Data
	if d.After != pushed[1] || len(d.Commits) != 2 || d.Commits[0].Block != pushed[1] || d.Commits[1].Block != pushed[0] {
		t.Errorf("the commits %v are told as %+v", pushed, d)
	}
}
