package edit_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/ops/merging"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/keytext"
	"aergo/table/value"
)

// newPeopleRepo returns a repository with a table of three people, keyed by id. The new branch pr is checked
// out.
func newPeopleRepo(t *testing.T) *repo.Repo {
	t.Helper()
	r := repotest.New(t)
	_, err := r.Import(t.Context(), strings.NewReader("id,name,qty,pay\n1,Ada,5,50\n2,Bo,6,60\n3,Cy,7,70\n"),
		repo.ImportRequest{Table: "people", Format: "csv", Key: []string{"id"}})
	must.Do(t, err)
	repotest.Commit(t, r, "base")
	repotest.CheckoutNew(t, r, "pr")
	return r
}

func setKey(t *testing.T, r *repo.Repo, columns ...string) {
	t.Helper()
	_, err := r.ChangeSchema(t.Context(), repo.SchemaChange{Table: "people", Key: columns})
	must.Do(t, err)
	repotest.Commit(t, r, "key")
}

// dumpPeople returns the rows of the table people, one per line.
func dumpPeople(t *testing.T, r *repo.Repo) string {
	t.Helper()
	var out strings.Builder
	must.Do(t, r.Rows(t.Context(), "people", "", func(row repo.Row) error {
		key, err := rowkey.Decode(row.Tuple)
		must.Do(t, err)
		out.WriteString(keytext.Format(key))
		for _, f := range table.FieldList(row.Data) {
			fmt.Fprintf(&out, " %s=%s", f.Name, value.AppendPlain(nil, f.Enc))
		}
		return out.WriteByte('\n')
	}))
	return out.String()
}

// One side changes the key of a table and the other its rows. Both changes arrive, in either direction of the
// merge.
func TestRowsMoveToAChangedKey(t *testing.T) {
	const edits = `{"op":"del","table":"people","key":2}
{"op":"put","table":"people","key":1,"fields":{"qty":9}}
{"op":"put","table":"people","key":4,"fields":{"name":"Di","qty":8,"pay":80}}`
	for _, keyOn := range []ref.Name{"master", "pr"} {
		for _, mode := range []object.Mode{object.ModeExclude, object.ModeOurs, object.ModeTheirs} {
			t.Run(fmt.Sprintf("key on %s, mode %d", keyOn, mode), func(t *testing.T) {
				r := newPeopleRepo(t)
				for _, side := range []ref.Name{"master", "pr"} {
					repotest.Checkout(t, r, side)
					if side == keyOn {
						setKey(t, r, "name")
						repotest.Apply(t, r, `{"op":"put","table":"people","key":"Cy","fields":{"pay":71}}`)
					} else {
						repotest.Apply(t, r, strings.Split(edits, "\n")...)
					}
					repotest.Commit(t, r, "edits")
				}
				repotest.Checkout(t, r, "master")
				m, err := r.Merge(t.Context(), repo.MergeRequest{Source: "pr", Mode: mode})
				must.Do(t, err)
				want := "Ada id=1 pay=50 qty=9\nCy id=3 pay=71 qty=7\nDi id=4 pay=80 qty=8\n"
				if got := dumpPeople(t, r); got != want || len(m.Excluded) > 0 {
					t.Errorf("%d excluded, and the rows are\n%s", len(m.Excluded), got)
				}
				repotest.Apply(t, r, `{"op":"put","table":"people","key":"Ada","fields":{"qty":10}}`)
				repotest.Commit(t, r, "later")
				repotest.Checkout(t, r, "pr") // the result must also merge back into pr
				_, err = r.Merge(t.Context(), repo.MergeRequest{Source: "master"})
				must.Do(t, err)
				if got := dumpPeople(t, r); got != strings.Replace(want, "qty=9", "qty=10", 1) {
					t.Errorf("on the branch the rows are\n%s", got)
				}
				repotest.Verify(t, r)
			})
		}
	}
}

// A conflict beside a new key fails a strict merge, and choosing a side resolves it.
func TestAChangedKeyAndADispute(t *testing.T) {
	r := newPeopleRepo(t)
	setKey(t, r, "name")
	repotest.Apply(t, r, `{"op":"put","table":"people","key":"Bo","fields":{"qty":1}}`)
	repotest.Commit(t, r, "one")
	repotest.Checkout(t, r, "master")
	repotest.Apply(t, r, `{"op":"put","table":"people","key":2,"fields":{"qty":2}}`)
	repotest.Commit(t, r, "two")
	before := dumpPeople(t, r)
	_, err := r.Merge(t.Context(), repo.MergeRequest{Source: "pr", Strict: true})
	if !errors.Is(err, repo.ErrConflict) || dumpPeople(t, r) != before {
		t.Fatalf("%v, and the rows are\n%s", err, dumpPeople(t, r))
	}
	_, err = r.Merge(t.Context(), repo.MergeRequest{Source: "pr", Mode: object.ModeTheirs})
	must.Do(t, err)
	if got := dumpPeople(t, r); got != "Ada id=1 pay=50 qty=5\nBo id=2 pay=60 qty=1\nCy id=3 pay=70 qty=7\n" {
		t.Errorf("the rows are\n%s", got)
	}
	repotest.Verify(t, r)
}

// If the two sides choose different keys, the user must decide.
func TestTwoChangedKeys(t *testing.T) {
	r := newPeopleRepo(t)
	setKey(t, r, "name")
	repotest.Checkout(t, r, "master")
	setKey(t, r, "qty")
	if _, err := r.Merge(t.Context(), repo.MergeRequest{Source: "pr"}); !errors.Is(err, merging.ErrKeyChanged) {
		t.Fatal(err)
	}
	_, err := r.Merge(t.Context(), repo.MergeRequest{Source: "pr", Mode: object.ModeTheirs})
	must.Do(t, err)
	if got := dumpPeople(t, r); got != "Ada id=1 pay=50 qty=5\nBo id=2 pay=60 qty=6\nCy id=3 pay=70 qty=7\n" {
		t.Errorf("the rows are\n%s", got)
	}
	repotest.Verify(t, r)
}

// Changing a table's key on one side before a merge gives the same rows as changing it after the merge, for
// random edits on both sides.
func TestAChangedKeyChangesNoMerge(t *testing.T) {
	merges := 0
	random.Each(t, tier.Rounds(t, 40), func(t *testing.T, seed uint64) {
		var ends [2][]string
		for i, changes := range []bool{false, true} {
			rng := rand.New(rand.NewPCG(seed, 5))
			keyOn := []ref.Name{"master", "pr"}[rng.IntN(2)]
			r := newPeopleRepo(t)
			for _, side := range []ref.Name{"master", "pr"} {
				repotest.Checkout(t, r, side)
				for n := range 3 {
					id := 1 + rng.IntN(3)
					line := fmt.Sprintf(`{"op":"put","table":"people","key":%d,"fields":{"%s":%d}}`, id, []string{"qty", "pay"}[rng.IntN(2)], rng.IntN(4))
					if n == 2 && rng.IntN(2) == 0 {
						line = fmt.Sprintf(`{"op":"del","table":"people","key":%d}`, id)
					}
					repotest.Apply(t, r, line)
				}
				repotest.Commit(t, r, "edits")
				if changes && side == keyOn {
					setKey(t, r, "name")
				}
			}
			repotest.Checkout(t, r, "master")
			m, err := r.Merge(t.Context(), repo.MergeRequest{Source: "pr"})
			if err == nil && len(m.Excluded) > 0 {
				ends[i] = []string{"disputed"}
				continue
			}
			must.Do(t, err)
			if !changes {
				setKey(t, r, "name")
			}
			ends[i] = strings.Split(dumpPeople(t, r), "\n")
		}
		if !slices.Equal(ends[0], ends[1]) {
			t.Errorf("without a change of the key\n%s\nand with one\n%s", ends[0], ends[1])
		}
		if len(ends[0]) > 1 {
			merges++
		}
	})
	if merges == 0 {
		t.Error("no merge was without a dispute")
	}
}

// Edited rows also move to a changed key when two repositories with different owners pull from each other.
func TestRowsMoveToAKeyChangedInAClone(t *testing.T) {
	w := repotest.NewWorld(t)
	up := w.Init("up", "ada")
	_, err := up.Import(t.Context(), strings.NewReader("id,name,qty\n1,Ada,5\n2,Bo,6\n"),
		repo.ImportRequest{Table: "people", Format: "csv", Key: []string{"id"}})
	must.Do(t, err)
	repotest.Commit(t, up, "base")
	r := w.Clone("up", "down", "bob")
	setKey(t, r, "name")
	repotest.Apply(t, up, `{"op":"put","table":"people","key":2,"fields":{"qty":9}}`)
	repotest.Commit(t, up, "nine")
	must.Do(t, up.AddRemote(t.Context(), "bob", "down"))
	_, err = up.Pull(t.Context(), repo.PullRequest{Remote: "bob"})
	must.Do(t, err)
	_, err = r.Pull(t.Context(), repo.PullRequest{})
	must.Do(t, err)
	for _, side := range []*repo.Repo{up, r} {
		if got := dumpPeople(t, side); got != "Ada id=1 qty=5\nBo id=2 qty=9\n" {
			t.Errorf("the rows are\n%s", got)
		}
		repotest.Verify(t, side)
	}
}
