package edit_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

func describeIncoming(m repo.MergeResult) string {
	var parts []string
	for _, run := range m.Incoming {
		parts = append(parts, fmt.Sprintf("%s.%d+%d %s", run.Message, run.First.Index, run.Count, run.Verdict))
	}
	return strings.Join(parts, ", ")
}

// The list follows from the two heads alone, so a merge after a restart has the same list as its dry run.
func TestMergeListsIncoming(t *testing.T) {
	fs, opts := faultfs.New(), repotest.Options(t)
	r := repotest.Init(t, fs, opts)
	repotest.Put(t, r, "a", "n", 1)
	repotest.CheckoutNew(t, r, "feature")
	repotest.Apply(t, r, repotest.PutLine("b", 1), repotest.PutLine("c", 1),
		`{"tx":[`+repotest.PutLine("a", 2)+`,`+repotest.PutLine("d", 2)+`]}`)
	repotest.Commit(t, r, "first")
	repotest.Apply(t, r, repotest.PutLine("e", 1))
	repotest.Commit(t, r, "second")
	repotest.Checkout(t, r, "master")

	req := repo.MergeRequest{Source: "feature", DryRun: true, List: true}
	forward, err := r.Merge(t.Context(), req)
	must.Do(t, err)
	if got := describeIncoming(forward); !forward.FastForward || got != "first.0+3 applied, second.0+1 applied" {
		t.Errorf("a fast-forward lists %s", got)
	}

	repotest.Put(t, r, "a", "n", 3)
	planned, err := r.Merge(t.Context(), req)
	must.Do(t, err)
	if got := describeIncoming(planned); got != "first.0+2 applied, first.2+1 excluded, second.0+1 applied" {
		t.Errorf("a dry run lists %s", got)
	}
	unasked, err := r.Merge(t.Context(), repo.MergeRequest{Source: "feature", DryRun: true})
	if err != nil || unasked.Incoming != nil {
		t.Errorf("a merge without List lists %v, %v", unasked.Incoming, err)
	}

	must.Do(t, r.Close())
	r, err = repo.Open(fs, opts)
	must.Do(t, err)
	defer r.Close()
	req.DryRun = false
	merged, err := r.Merge(t.Context(), req)
	if err != nil || !reflect.DeepEqual(merged.Incoming, planned.Incoming) {
		t.Errorf("the merge lists %s, %v", describeIncoming(merged), err)
	}
}

func TestMergeListIsBounded(t *testing.T) {
	const rows, listed = 1004, 1000
	r := repotest.New(t)
	var before, ours, theirs []string
	for i := range rows {
		key := fmt.Sprint(i)
		before, theirs = append(before, repotest.PutLine(key, 0)), append(theirs, repotest.PutLine(key, 1))
		if i%2 == 0 { // every second transaction conflicts, so each is a run
			ours = append(ours, repotest.PutLine(key, 2))
		}
	}
	repotest.Apply(t, r, before...)
	repotest.Commit(t, r, "before")
	repotest.CheckoutNew(t, r, "feature")
	repotest.Apply(t, r, theirs...)
	repotest.Commit(t, r, "theirs")
	repotest.Apply(t, r, repotest.PutLine("last", 1))
	repotest.Commit(t, r, "last")
	repotest.Checkout(t, r, "master")
	repotest.Apply(t, r, ours...)
	repotest.Commit(t, r, "ours")

	m, err := r.Merge(t.Context(), repo.MergeRequest{Source: "feature", DryRun: true, List: true})
	if err != nil || len(m.Incoming) != listed || m.Unlisted != rows+1-listed {
		t.Errorf("%d runs are listed, and %d transactions are not: %v", len(m.Incoming), m.Unlisted, err)
	}
}
