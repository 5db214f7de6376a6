package api_test

import (
	"errors"
	"fmt"
	"testing"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/store"
)

// commitOneRing commits the contract bell and one call of it, and returns the steps that the call took.
func commitOneRing(t *testing.T, r *repo.Repo) uint64 {
	t.Helper()
	setBell(t, r, 1)
	ring(t, r, 1)
	repotest.Commit(t, r, "One")
	shown, err := r.Show(t.Context(), "")
	must.Do(t, err)
	if shown.Steps == 0 {
		t.Fatal("the call has taken no steps")
	}
	return shown.Steps
}

func limitBlocks(t *testing.T, r *repo.Repo, steps uint64) object.Hash {
	t.Helper()
	changed, err := r.ChangeDirectory(t.Context(),
		repo.DirectoryChange{Changes: []directory.Change{{Limit: &directory.Limit{Name: directory.BlockSteps, Steps: steps}}}})
	must.Do(t, err)
	return changed.Block
}

func TestABlockWithTooManyStepsIsInvalid(t *testing.T) {
	t.Parallel()
	fs := repotest.NewWorld(t).Folder()
	r := repotest.Init(t, fs, repotest.Options(t))
	steps := commitOneRing(t, r)
	head, err := r.Resolve(t.Context(), "master")
	must.Do(t, err)

	for cited, want := range map[object.Hash]branch.Fault{limitBlocks(t, r, steps): "", limitBlocks(t, r, steps-1): branch.FaultSteps} {
		scratch, err := store.NewScratch(t.Context(), repotest.Chain(r).Objects)
		must.Do(t, err)
		h := *head.Header
		h.Directory = cited
		id := object.Sum(h.Encode())
		seal := repotest.Key("ada").Sign(key.DomainBlock, h.Lineage, id)
		must.Do(t, scratch.PutSealed(object.KindHeader, id, h.Encode(), seal[:]))

		err = repotest.Ledger(t, r, scratch).Validate(t.Context(), branch.Block{ID: id, Header: &h})
		if branch.FaultOf(err) != want || (err == nil) != (want == "") {
			t.Errorf("error is %v, want the fault %q", err, want)
		}
	}
}

func TestSubmissionsTakeAsManyBlocksAsTheirStepsNeed(t *testing.T) {
	t.Parallel()
	r, n := repotest.New(t), 1
	steps := commitOneRing(t, r)
	submit := func(calls int) error {
		var lines []string
		for range calls {
			n++
			lines = append(lines, fmt.Sprintf(`{"call":"bell.ring","args":[%d]}`, n))
		}
		_, err := r.Submit(t.Context(), repotest.DraftCalls(t, r, "master", lines...))
		return err
	}

	must.Do(t, submit(3)) // accepted, since no limit is set yet
	limitBlocks(t, r, 2*steps)
	if err := submit(3); !errors.Is(err, branch.ErrSteps) {
		t.Errorf("a batch that fits no block: error is %v", err)
	}
	must.Do(t, errors.Join(submit(1), submit(1), submit(2), submit(1)))

	for _, want := range [][3]uint64{{2, 1, 2}, {1, 0, 1}, {1, 0, 0}} {
		sealed, err := r.SealSubmissions(t.Context(), "master")
		must.Do(t, err)
		if got := [3]uint64{sealed.Batches, sealed.Refused, sealed.Postponed}; got != want {
			t.Errorf("sealed, refused and postponed are %v, want %v", got, want)
		}
	}
	repotest.Verify(t, r)
}
