package merges_test

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// A keyStep is one commit in the history of a key. The key's first row is Cedar, and each new row has a name
// of its own, which stands for its identity.
type keyStep string

const (
	deletesRow   keyStep = "delete"
	addsAnew     keyStep = "add anew"
	addsAgain    keyStep = "add with the first values"
	replacesRow  keyStep = "delete and add in one transaction"
	reusesKey    keyStep = "delete and add in one commit"
	editsRow     keyStep = "edit another column"
	revertsLast  keyStep = "revert the last step"
	revertsPrior keyStep = "revert the last step but one"
	revertsTwo   keyStep = "revert the last two steps"
)

const (
	firstName   = "Cedar"
	insertCedar = "INSERT INTO members VALUES (3, 'Cedar', 'Rome', '555-0103', 'due', 0)"
	deleteThree = "DELETE FROM members WHERE id = 3"
)

// keyRepo has the table members, whose row 3 an edit means and a history changes.
type keyRepo struct {
	t *testing.T
	r *repo.Repo
}

func newKeyRepo(t *testing.T) keyRepo {
	k := keyRepo{t, repotest.New(t)}
	k.commit("CREATE TABLE members (id INTEGER PRIMARY KEY, name TEXT, city TEXT, phone TEXT, fee TEXT, visits INTEGER); " +
		"INSERT INTO members VALUES (1, 'Ash', 'Oslo', '555-0101', 'due', 0), (2, 'Birch', 'Bern', '555-0102', 'due', 0); " + insertCedar)
	return k
}

func (k keyRepo) execute(sql string) {
	_, err := k.r.Execute(k.t.Context(), repo.ExecuteRequest{SQL: sql}, nil)
	must.Do(k.t, err)
}

func (k keyRepo) commit(sql string) {
	k.execute(sql)
	repotest.Commit(k.t, k.r, "work")
}

func (k keyRepo) field(name string) string {
	return strings.Trim(repotest.Field(k.t, k.r, "members", "3", name), `"`)
}

// play commits a history, and reports whether each of its steps is possible.
func (k keyRepo) play(history []keyStep) bool {
	heads := []object.Hash{repotest.Head(k.t, k.r)}
	for n, step := range history {
		insert := fmt.Sprintf("INSERT INTO members VALUES (3, 'Dove%[1]d', 'Graz%[1]d', '777-%[1]d', 'due', 0)", n)
		var err error
		switch hasRow := k.field("name") != ""; {
		case step == deletesRow && hasRow:
			k.commit(deleteThree)
		case step == addsAnew && !hasRow:
			k.commit(insert)
		case step == addsAgain && !hasRow:
			k.commit(insertCedar)
		case step == replacesRow && hasRow:
			k.commit("BEGIN; " + deleteThree + "; " + insert + "; COMMIT")
		case step == reusesKey && hasRow:
			k.execute(deleteThree)
			k.commit(insert)
		case step == editsRow && hasRow:
			k.commit(fmt.Sprintf("UPDATE members SET city = 'Lyon%d' WHERE id = 3", n))
		case step == revertsLast && n > 0:
			_, err = k.r.Revert(k.t.Context(), heads[n].String(), "")
		case step == revertsPrior && n > 1:
			_, err = k.r.Revert(k.t.Context(), heads[n-1].String(), "")
		case step == revertsTwo && n > 1:
			_, err = k.r.Revert(k.t.Context(), heads[n-2].String()+".."+heads[n].String(), "")
		default:
			return false
		}
		if k.isRefusal(err) {
			return false
		}
		heads = append(heads, repotest.Head(k.t, k.r))
	}
	return true
}

// isRefusal reports whether err refuses a change that does not fit the rows. Any other error ends the test.
func (k keyRepo) isRefusal(err error) bool {
	kinds := []error{repo.ErrConflict, repo.ErrRefused, repo.ErrNothing, branch.ErrStale}
	if slices.ContainsFunc(kinds, func(kind error) bool { return errors.Is(err, kind) }) {
		return true
	}
	must.Do(k.t, err)
	return false
}

// A keyEdit is a change of Cedar's row.
type keyEdit struct {
	name, sql string
	isShown   func(keyRepo) bool
}

func keyEdits() []keyEdit {
	return []keyEdit{
		{"put", "UPDATE members SET fee = 'paid' WHERE id = 3", func(k keyRepo) bool { return k.field("fee") == "paid" }},
		{"incr", "UPDATE members SET visits = visits + 1 WHERE id = 3", func(k keyRepo) bool { return k.field("visits") == "1" }},
		{"del", deleteThree, func(k keyRepo) bool { return k.field("name") == "" }},
	}
}

// findReachedRows brings an edit and a history together in each way. It returns the name of the row that the
// edit has then changed without a conflict, or "none", by way. It returns nil if the history is not possible.
func findReachedRows(t *testing.T, edit keyEdit, history []keyStep) map[string]string {
	k, ctx := newKeyRepo(t), t.Context()
	repotest.CheckoutNew(t, k.r, "edit")
	k.commit(edit.sql)
	repotest.Checkout(t, k.r, "master")
	k.execute(edit.sql)
	_, err := k.r.StashPending(ctx)
	must.Do(t, err)
	if !k.play(history) {
		return nil
	}

	standing, reached := k.field("name"), map[string]string{}
	try := func(way string, start ref.Name, bring func() error) {
		repotest.Checkout(t, k.r, start)
		repotest.CheckoutNew(t, k.r, ref.Name(fmt.Sprint("way", len(reached))))
		waits := k.isRefusal(bring())
		must.Do(t, k.r.OpenCells(ctx, repo.OpenCellsRequest{}, func(repo.OpenCell) error {
			waits = true
			return nil
		}))

		isNeedless := edit.sql == deleteThree && standing != firstName // the row is gone already
		reached[way] = "none"
		switch isShown := edit.isShown(k); {
		case isShown && standing != "" && !waits:
			reached[way] = standing
		case isShown && k.field("name") != firstName && k.field("name") != "":
			t.Errorf("%q: a %s shows the edit on %s", history, way, k.field("name"))
		case isShown && !waits && edit.sql != deleteThree:
			t.Errorf("%q: a %s brings the row back without a word", history, way)
		case !isShown && !waits && !isNeedless:
			t.Errorf("%q: a %s drops the edit without a word", history, way)
		}
	}
	merge := func(source string) func() error {
		return func() error {
			_, err := k.r.Merge(ctx, repo.MergeRequest{Source: source})
			must.Do(t, err) // no conflict stops a merge
			return nil
		}
	}

	try("merge of the edit", "master", merge("edit"))
	try("merge into the edit", "edit", merge("master"))
	try("cherry-pick", "master", func() error {
		_, err := k.r.CherryPick(ctx, "edit", "")
		return err
	})
	try("stash pop", "master", func() error {
		stashes, err := k.r.Stashes(ctx)
		must.Do(t, err)
		_, err = k.r.PopStash(ctx, stashes[0].N)
		return err
	})
	return reached
}

// hasNeedlessConflict reports a known failure: a merge into the edit lists a conflict, although Cedar is back
// and the other ways reach her. The edition lets an incoming transaction of two operations wait there.
func hasNeedlessConflict(edit keyEdit, history []keyStep) bool {
	known := map[string][][]keyStep{
		"put": {
			{deletesRow, addsAgain, replacesRow, revertsLast},
			{deletesRow, revertsLast, replacesRow, revertsLast},
			{reusesKey, revertsLast, replacesRow, revertsLast},
			{editsRow, replacesRow, deletesRow, addsAgain},
		},
		"del": {{editsRow, replacesRow, deletesRow, addsAgain}},
	}
	return slices.ContainsFunc(known[edit.name], func(h []keyStep) bool { return slices.Equal(h, history) })
}

// checkReachedRows reports whether a history is possible, and checks the row that an edit then reaches.
func checkReachedRows(t *testing.T, edit keyEdit, history []keyStep) bool {
	reached := findReachedRows(t, edit, history)
	if reached == nil {
		return false
	}
	if hasNeedlessConflict(edit, history) {
		want := map[string]string{
			"merge of the edit": firstName, "merge into the edit": "none", "cherry-pick": firstName, "stash pop": firstName,
		}
		if !maps.Equal(reached, want) {
			t.Errorf("%q: the edit reaches %v, and the known failure is %v", history, reached, want)
		}
		return true
	}
	rows := slices.Compact(slices.Collect(maps.Values(reached)))
	if len(rows) > 1 || rows[0] != firstName && rows[0] != "none" || history == nil && rows[0] != firstName {
		t.Errorf("%q: the edit reaches %v", history, reached)
	}
	return true
}

// Whatever has happened to a key meanwhile, an edit reaches the row that its author saw, or none. And it is
// the same by a merge in either direction, a cherry-pick and a stash.
func TestEditReachesTheSameRowInEveryWay(t *testing.T) {
	length := 3
	if tier.Stride(t) == 1 {
		length = 4
	}
	steps := []keyStep{deletesRow, addsAnew, addsAgain, replacesRow, reusesKey, editsRow, revertsLast, revertsPrior, revertsTwo}
	for _, edit := range keyEdits() {
		t.Run(edit.name, func(t *testing.T) {
			t.Parallel()
			for queue := [][]keyStep{nil}; len(queue) > 0; queue = queue[1:] {
				history := queue[0]
				if !checkReachedRows(t, edit, history) {
					continue
				}
				for i := 0; i < len(steps) && len(history) < length; i++ {
					queue = append(queue, append(slices.Clip(history), steps[i]))
				}
			}
		})
	}
}

// A revert of two commits puts several rows under the key in one block, and is itself reverted.
func TestEditReachesTheSameRowAfterLongerHistories(t *testing.T) {
	for _, history := range [][]keyStep{
		{replacesRow, deletesRow, revertsTwo, revertsLast},
		{replacesRow, replacesRow, revertsTwo, revertsTwo},
		{replacesRow, editsRow, revertsTwo, revertsLast},
		{editsRow, reusesKey, deletesRow, addsAgain},
	} {
		for _, edit := range keyEdits() {
			if !checkReachedRows(t, edit, history) {
				t.Errorf("%q is not possible", history)
			}
		}
	}
}
