package repo_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/table"
	"aergo/table/value"
)

// conflicts returns the conflicts at the head, keyed by transaction.
func conflicts(t testing.TB, r *repo.Repo) map[repo.TxID]repo.Conflict {
	t.Helper()
	out := map[repo.TxID]repo.Conflict{}
	err := r.Conflicts(t.Context(), "", func(c repo.Conflict) error {
		if _, twice := out[c.Transaction]; twice {
			t.Errorf("%s is told of twice", c.Transaction)
		}
		out[c.Transaction] = c
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

// formatSides formats each cell of c as "table/key field reason: base ours theirs". A value that ada did not
// write is followed by "@" and its author.
func formatSides(c repo.Conflict) string {
	var out []string
	for _, x := range c.Cells {
		key := ""
		for _, k := range x.Key {
			key += "/" + k.String()
		}
		out = append(out, fmt.Sprintf("%s%s %s %s: %s %s %s", x.Table, key, x.Field, x.Reason, formatSide(x.Base), formatSide(x.Ours),
			formatSide(x.Theirs)))
	}
	return strings.Join(out, "; ")
}

func formatSide(v repo.Version) string {
	text := "?"
	switch {
	case !v.Known:
	case !v.Exists:
		text = "-"
	case v.Value == nil:
		text = string(value.AppendJSONObject(nil, v.Fields))
	default:
		text = string(value.AppendJSON(nil, v.Value))
	}
	if v.Delta != table.Put {
		text = v.Delta.String() + text
	}
	if v.By != nil && v.By.Author.Name != "ada" {
		text += "@" + v.By.Author.Name
	}
	return text
}

// TestConflictReportsSidesForEachReason produces one conflict of each kind, and checks the base, ours and
// theirs that are reported for it. Theirs is the value that choosing it would produce, with additions
// applied. A deletion, or two new rows, conflict over the whole row. The reasons of a waiting transaction
// come from the preconditions of its operations.
func TestConflictReportsSidesForEachReason(t *testing.T) {
	const first = `{"op":"put","table":"t","key":"a","fields":{"n":1,"s":"x","l":["p"]}}`
	cases := map[string]struct{ theirs, ours, want string }{
		"a field that both set": {
			`{"op":"put","table":"t","key":"a","fields":{"n":2}}`, `{"op":"put","table":"t","key":"a","fields":{"n":9}}`,
			"t/a n field-changed: 1 9 2",
		},
		"two fields, of which one agrees": {
			`{"op":"put","table":"t","key":"a","fields":{"n":2,"s":"y"}}`, `{"op":"put","table":"t","key":"a","fields":{"n":9,"s":"y"}}`,
			"t/a n field-changed: 1 9 2",
		},
		"a field that one takes away": {
			`{"op":"put","table":"t","key":"a","unset":["s"]}`, `{"op":"put","table":"t","key":"a","fields":{"s":"z"}}`,
			`t/a s field-changed: "x" "z" -`,
		},
		"a new field on both sides": {
			`{"op":"put","table":"t","key":"a","fields":{"new":1}}`, `{"op":"put","table":"t","key":"a","fields":{"new":2}}`,
			"t/a new field-changed: - 2 1",
		},
		"a row that is gone": {
			`{"op":"put","table":"t","key":"a","fields":{"n":2}}`, `{"op":"del","table":"t","key":"a"}`,
			`t/a  row-gone: {"l":["p"],"n":1,"s":"x"} - {"l":["p"],"n":2,"s":"x"}`,
		},
		"a row that both make": {
			`{"op":"insert","table":"t","key":"b","fields":{"n":2,"s":"q"}}`, `{"op":"insert","table":"t","key":"b","fields":{"n":9,"s":"q"}}`,
			`t/b  row-changed: - {"n":9,"s":"q"} {"n":2,"s":"q"}`,
		},
		"a row that one deletes": {
			`{"op":"del","table":"t","key":"a"}`, `{"op":"put","table":"t","key":"a","fields":{"s":"z"}}`,
			`t/a  row-changed: {"l":["p"],"n":1,"s":"x"} {"l":["p"],"n":1,"s":"z"} -`,
		},
		"a row that one replaces": {
			`{"op":"replace","table":"t","key":"a","fields":{"n":5}}`, `{"op":"put","table":"t","key":"a","fields":{"n":9,"s":"z"}}`,
			`t/a n field-changed: 1 9 5; t/a s field-changed: "x" "z" -`,
		},
		"a sum where no row is": {
			`{"op":"incr","table":"t","key":"a","fields":{"n":5}}`, `{"op":"del","table":"t","key":"a"}`,
			`t/a  row-gone: {"l":["p"],"n":1,"s":"x"} - {"l":["p"],"n":6,"s":"x"}`,
		},
		"a sum where no number is": {
			`{"op":"incr","table":"t","key":"a","fields":{"n":5}}`, `{"op":"put","table":"t","key":"a","fields":{"n":"many"}}`,
			`t/a n field-changed: 1 "many" 6`,
		},
		"an element that is there": {
			`{"op":"append","table":"t","key":"a","fields":{"l":"q"},"exact":true}`, `{"op":"append","table":"t","key":"a","fields":{"l":"q"}}`,
			`t/a l field-changed: ["p"] ["p","q"] append"q"`,
		},
		"several operations, each in the way": {
			`{"tx":[{"op":"put","table":"t","key":"a","fields":{"n":2}},{"op":"put","table":"t","key":"b","fields":{"n":2}}]}`,
			`{"tx":[{"op":"put","table":"t","key":"a","fields":{"n":9}},{"op":"put","table":"t","key":"b","fields":{"n":9}}]}`,
			"t/a n field-changed: 1 9 2; t/b n row-exists: - 9 2",
		},
	}
	for name, c := range cases {
		t.Run(name, func(t *testing.T) { checkMergeSides(t, repotest.New(t), first, c.theirs, c.ours, c.want) })
	}
}

// checkMergeSides commits first, then theirs on a branch and ours on master. It checks that the merge
// excludes theirs, and that the conflict has the sides in want.
func checkMergeSides(t *testing.T, r *repo.Repo, first, theirs, ours, want string) {
	t.Helper()
	repotest.Apply(t, r, first)
	repotest.Commit(t, r, "first")
	repotest.CheckoutNew(t, r, "feature")
	repotest.Apply(t, r, theirs)
	tx := repo.TxID{Batch: repotest.Commit(t, r, "theirs").Batch, Index: 0}
	repotest.Checkout(t, r, "master")
	repotest.Apply(t, r, ours)
	mine := repotest.Commit(t, r, "ours")
	if m, err := r.Merge(t.Context(), repo.MergeRequest{Source: "feature"}); err != nil || len(m.Excluded) != 1 {
		t.Fatalf("merged %+v, %v", m, err)
	}
	got := conflicts(t, r)[tx]
	if formatSides(got) != want {
		t.Errorf("sides\n%s\nwant\n%s", formatSides(got), want)
	}
	for _, x := range got.Cells {
		if w := x.Ours.By; w == nil || w.Transaction != (repo.TxID{Batch: mine.Batch, Index: 0}) || w.Block != mine.Block {
			t.Errorf("%s: ours is by %+v", x.Field, w)
		}
		if w := x.Theirs.By; w == nil || w.Transaction != tx {
			t.Errorf("%s: theirs is by %+v", x.Field, w)
		}
	}
}

// Under the cell merge rules, a write does not conflict with a concurrent addition. The addition counts until
// an author who has seen it overwrites the number.
func TestAnUnseenAdditionOutlivesAWrite(t *testing.T) {
	r := repotest.New(t, "bob")
	if m := mergeAfterASum(t, r); m.Applied != 2 || len(m.Excluded) != 0 || m.Open != 0 {
		t.Errorf("merged %+v", m)
	}
	repotest.WantField(t, r, "a", "m", "107")
	repotest.WantField(t, r, "b", "n", "2")
	repotest.WantField(t, r, "z", "n", "0")
	repotest.Verify(t, r)
}

// mergeAfterASum merges feature into master after both have added to the same number. On feature, bob's
// transaction adds to the number and writes another row, and a later transaction overwrites the sum.
func mergeAfterASum(t *testing.T, r *repo.Repo) repo.MergeResult {
	t.Helper()
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":1,"m":1}}`)
	repotest.Commit(t, r, "first")
	repotest.CheckoutNew(t, r, "feature")
	repotest.Apply(t, r, `{"tx":[{"op":"incr","table":"t","key":"a","fields":{"m":5}},{"op":"put","table":"t","key":"z","fields":{"n":0}}]}`)
	_, err := r.Commit(t.Context(), repo.CommitRequest{Message: "theirs", As: "bob"})
	must.Do(t, err)
	repotest.Apply(t, r, `{"tx":[{"op":"put","table":"t","key":"a","fields":{"m":7}},{"op":"put","table":"t","key":"b","fields":{"n":2}}]}`)
	repotest.Commit(t, r, "late")
	repotest.Checkout(t, r, "master")
	repotest.Apply(t, r, `{"op":"incr","table":"t","key":"a","fields":{"m":100}}`)
	repotest.Commit(t, r, "ours")
	m, err := r.Merge(t.Context(), repo.MergeRequest{Source: "feature"})
	must.Do(t, err)
	return m
}

// TestDryRunExplainsConflicts checks that the conflicts of a dry run can be explained, although no block
// stores its verdicts.
func TestDryRunExplainsConflicts(t *testing.T) {
	r := repotest.New(t)
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":1}}`)
	repotest.Commit(t, r, "first")
	repotest.CheckoutNew(t, r, "feature")
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":2}}`)
	repotest.Commit(t, r, "theirs")
	repotest.Checkout(t, r, "master")
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":9}}`)
	ours := repotest.Commit(t, r, "ours")
	dry, err := r.Merge(t.Context(), repo.MergeRequest{Source: "feature", DryRun: true})
	if err != nil {
		t.Fatal(err)
	}
	for _, limit := range []int{1, 20} {
		list, err := r.InTheWay(t.Context(), dry, limit)
		if err != nil || len(list) != 1 || list[0].Cells[0].Ours.By.Block != ours.Block {
			t.Errorf("in the way is %+v, %v", list, err)
		}
	}
	if list, err := r.InTheWay(t.Context(), dry, -1); err != nil || len(list) != 0 {
		t.Errorf("of none: %v, %v", list, err)
	}
}

// TestConflictBaseIsStateThatAuthorSaw checks the base of a conflict when the branch moved while the
// transaction was uncommitted. The base is the state that the author saw, which is older than the block that
// the batch refers to.
func TestConflictBaseIsStateThatAuthorSaw(t *testing.T) {
	r := repotest.New(t)
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":"x","m":1}}`)
	first := repotest.Commit(t, r, "first")
	repotest.CheckoutNew(t, r, "other")
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":"y"}}`)
	repotest.Commit(t, r, "other")
	repotest.Checkout(t, r, "master")
	repotest.CheckoutNew(t, r, "feature")
	// This write of n agrees with the one that the merge brings, so the transaction still applies afterwards.
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":"y","m":3}}`)
	if m, err := r.Merge(t.Context(), repo.MergeRequest{Source: "other"}); err != nil || len(m.Excluded) > 0 {
		t.Fatalf("merged %+v, %v", m, err)
	}
	tx := repo.TxID{Batch: repotest.Commit(t, r, "late").Batch, Index: 0}
	repotest.Checkout(t, r, "master")
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":"z","m":7}}`)
	repotest.Commit(t, r, "ours")
	if m, err := r.Merge(t.Context(), repo.MergeRequest{Source: "feature"}); err != nil || len(m.Excluded) == 0 {
		t.Fatalf("merged %+v, %v", m, err)
	}
	c := conflicts(t, r)[tx]
	if want := `t/a m field-changed: 1 7 3; t/a n field-changed: "x" "z" "y"`; formatSides(c) != want {
		t.Errorf("sides %s, want %s", formatSides(c), want)
	}
	for _, x := range c.Cells {
		if x.Base.By == nil || x.Base.By.Transaction != (repo.TxID{Batch: first.Batch, Index: 0}) {
			t.Errorf("%s: base is by %+v", x.Field, x.Base.By)
		}
	}
}

// TestConflictsNamesFirstExcludingBlock checks that an exclusion inherited through a merge is explained
// by the block that first excluded the transaction.
func TestConflictsNamesFirstExcludingBlock(t *testing.T) {
	ctx := t.Context()
	r := repotest.New(t)
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":1}}`)
	repotest.Commit(t, r, "first")
	for _, branch := range []string{"feature", "side"} {
		if _, err := r.CreateBranch(ctx, ref.Name(branch), ""); err != nil {
			t.Fatal(err)
		}
	}
	repotest.Checkout(t, r, "feature")
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":2}}`)
	tx := repo.TxID{Batch: repotest.Commit(t, r, "theirs").Batch, Index: 0}
	repotest.Checkout(t, r, "side")
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":9}}`)
	repotest.Commit(t, r, "ours")
	decided, err := r.Merge(ctx, repo.MergeRequest{Source: "feature"})
	if err != nil {
		t.Fatal(err)
	}
	repotest.Checkout(t, r, "master")
	repotest.Apply(t, r, `{"op":"put","table":"t","key":"b","fields":{"n":0}}`)
	repotest.Commit(t, r, "elsewhere")
	if m, err := r.Merge(ctx, repo.MergeRequest{Source: "side"}); err != nil || m.Inherited != 1 {
		t.Fatalf("merged %+v, %v", m, err)
	}
	c := conflicts(t, r)[tx]
	if c.Block != decided.Block || c.Reason != object.ReasonFieldChanged || formatSides(c) != "t/a n field-changed: 1 9 2" {
		t.Errorf("the conflict is %+v", c)
	}
	s, err := r.Why(ctx, tx.String())
	if err != nil || len(s.Fates) != 3 || len(s.Operations) != 1 {
		t.Fatalf("the story is %+v, %v", s, err)
	}
	for _, f := range s.Fates {
		switch {
		case f.Time.IsZero():
			t.Errorf("on %s it has no time", f.Branch)
		case f.Branch == "feature" && (f.Conflict != nil || f.Order != nil):
			t.Errorf("on feature it was decided by %+v", f.Circumstances)
		case f.Branch != "feature" && (f.Conflict == nil || f.Conflict.Block != decided.Block || f.Order.Kind != object.OrderMerge):
			t.Errorf("on %s it was decided by %+v", f.Branch, f.Circumstances)
		}
	}
}

// TestConflictReportsPreconditionInEveryMergeMode checks that a conflict still reports the failed
// precondition when the block records the merge mode, ours or theirs, as the reason.
func TestConflictReportsPreconditionInEveryMergeMode(t *testing.T) {
	for mode, reason := range map[object.Mode]object.Reason{object.ModeOurs: object.ReasonOurs, object.ModeTheirs: object.ReasonSuperseded} {
		r := repotest.New(t)
		repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":1}}`)
		repotest.Commit(t, r, "first")
		repotest.CheckoutNew(t, r, "feature")
		repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":2}}`)
		tx := repo.TxID{Batch: repotest.Commit(t, r, "theirs").Batch, Index: 0}
		repotest.Checkout(t, r, "master")
		repotest.Apply(t, r, `{"op":"put","table":"t","key":"a","fields":{"n":9}}`)
		repotest.Commit(t, r, "ours")
		if _, err := r.Merge(t.Context(), repo.MergeRequest{Source: "feature", Mode: mode}); err != nil {
			t.Fatal(err)
		}
		c := conflicts(t, r)[tx]
		if c.Reason != reason || formatSides(c) != "t/a n field-changed: 1 9 2" {
			data, _ := json.Marshal(c)
			t.Errorf("%s: the conflict is %s: %s", mode, formatSides(c), data)
		}
	}
}

func TestConflictingPushKeepsEachSidesValue(t *testing.T) {
	w := repotest.NewWorld(t)
	ctx := t.Context()
	up := w.Init("up", "ada")
	repotest.Put(t, up, "a", "n", 1)
	bobs := w.Clone("up", "bobs", "bob")
	repotest.Put(t, up, "a", "n", 2)
	repotest.Put(t, bobs, "a", "n", 3)
	before := repotest.Head(t, up)
	p, err := bobs.Push(ctx, repo.PushRequest{Strict: true})
	if !errors.Is(err, repo.ErrConflict) || len(p.Excluded) != 1 || repotest.Head(t, up) != before {
		t.Errorf("strict push: %+v, %v", p, err)
	}
	p, err = bobs.Push(ctx, repo.PushRequest{})
	must.Do(t, err)
	if len(p.Excluded) != 1 || p.LocalMoved {
		t.Errorf("pushed %+v", p)
	}
	repotest.WantField(t, up, "a", "n", "2")

	// Each repository keeps showing its own value, and lists the other value as a conflict.
	repotest.WantField(t, bobs, "a", "n", "3")
	_, err = bobs.Pull(ctx, repo.PullRequest{})
	must.Do(t, err)
	for r, want := range map[*repo.Repo]string{up: "t/a n field-changed: 1 2 3@bob", bobs: "t/a n field-changed: 1 3@bob 2"} {
		if open := openExclusions(t, r); len(open) != 1 || formatSides(conflicts(t, r)[open[0].Transaction]) != want {
			t.Errorf("open is %+v, want %s", conflicts(t, r), want)
		}
	}
	repotest.Sound(t, up)
	repotest.Sound(t, bobs)
}
