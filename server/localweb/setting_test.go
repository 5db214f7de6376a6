package localweb

import (
	"context"
	"os"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// A setting is a variant in which the browser's tests run again. AERGO_SETTING selects it, and .ci/full runs
// them all.
type setting string

const (
	onMaster        setting = ""          // a straight history
	onBranch        setting = "branch"    // the work is done on a second branch, and master must not change
	afterMerge      setting = "merged"    // the earlier work has arrived by a merge
	masterProtected setting = "protected" // like onBranch, and a host's master takes only proposals
)

func readSetting(t *testing.T) setting {
	s := setting(os.Getenv("AERGO_SETTING"))
	if s != onMaster && s != onBranch && s != afterMerge && s != masterProtected {
		t.Fatalf("AERGO_SETTING is %q: want branch, merged, protected, or nothing", s)
	}
	return s
}

// arrange brings a repository that is about to be served into the setting. One whose master is protected has
// a setting of its own, and an empty one has nothing to arrange.
func arrange(t *testing.T, r *repo.Repo) {
	t.Helper()
	s := readSetting(t)
	if s == onMaster {
		return
	}
	rules, err := r.Rules(t.Context(), "")
	must.Do(t, err)
	master, err := r.Resolve(t.Context(), "master")
	must.Do(t, err)
	if len(rules) > 0 || master.Parent.IsZero() {
		return
	}

	repotest.CheckoutNew(t, r, "winter")
	if s != afterMerge {
		t.Cleanup(func() {
			if now, err := r.Inside().Refs.Branch(context.Background(), "master"); err != nil || now.Head != master.ID {
				t.Errorf("the work on winter has moved master: %v", err)
			}
		})
		return
	}
	repotest.Checkout(t, r, "master")
	_, err = r.Reset(t.Context(), repo.ResetRequest{To: "master@0", Hard: true, Force: true})
	must.Do(t, err)
	_, err = r.Commit(t.Context(), repo.CommitRequest{Message: "Meanwhile", AllowEmpty: true})
	must.Do(t, err)
	_, err = r.Merge(t.Context(), repo.MergeRequest{Source: "winter"})
	must.Do(t, err)
}
