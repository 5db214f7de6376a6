package statemachine_test

import (
	"errors"
	"math"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/consensus/directorytree"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
)

// TestOnlyTheDelegatesVote checks that an amendment is refused if it lists a candidate without a seat as a
// voter.
func TestOnlyTheDelegatesVote(t *testing.T) {
	t.Parallel()
	x := newGovernedNetwork(t, clockSource)
	cyd := repotest.Key("cyd").Public()
	x.finalize(x.turn(x.at, func(r *repo.Repo) {
		x.w.Change(r, directory.Change{Add: &directory.Identity{Name: "cyd", Kind: directory.Server, Key: cyd}},
			directory.Change{Candidate: &directory.Candidate{Name: "cyd", Anchor: object.Hash{1}}})
	}))
	proposal := directory.Change{Propose: &directory.Amendment{
		Settings: []directory.Setting{{Name: directory.SettingSeats, Value: "2"}}, Until: math.MaxInt64, Voters: []string{"cyd"},
	}}
	signed, err := x.ada.SignDirectory(t.Context(), repo.DirectoryChange{Changes: []directory.Change{proposal}})
	must.Do(t, err)

	if err := machine(x.ada).CheckVoters(t.Context(), signed, nil); !errors.Is(err, directory.ErrBadChange) {
		t.Errorf("sent to a node: %v", err)
	}
	if next, err := x.sandbox().PrepareProposal(t.Context(), []repo.Submission{signed}, time.Minute); err != nil || next != x.at {
		t.Errorf("it gets into a block: %v", err)
	}

	seated := x.sandbox()
	seated.SetSeated([]key.Public{cyd})
	next, err := seated.PrepareProposal(t.Context(), []repo.Submission{signed}, time.Minute)
	must.Do(t, err)
	if err := x.validate(next); !errors.Is(err, directorytree.ErrInvalid) {
		t.Errorf("a node for which cyd has no seat: %v", err)
	}
}
