package bridge_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/bridge/links"
	"aergo/bridge/split"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
)

func TestSplitOnSideBranchNeedsForce(t *testing.T) {
	r := repotest.New(t)
	addTable := func(name string) {
		_, err := r.SetContract(t.Context(), name, []byte("CREATE TABLE "+name+" (id INTEGER PRIMARY KEY);"))
		must.Do(t, err)
		repotest.Apply(t, r, `{"op":"put","table":"`+name+`","key":1,"fields":{}}`)
		repotest.Commit(t, r, name)
	}
	plan := func(table string, force bool) (split.Result, error) {
		into := []split.Target{{Name: "low", Address: "low", Rows: "..10"}}
		return split.Run(t.Context(), &links.Client{API: r}, split.Request{Table: table, Into: into, Force: force, DryRun: true})
	}
	addTable("orders")
	repotest.CheckoutNew(t, r, "side")
	addTable("drafts")

	if _, err := plan("orders", false); !errors.Is(err, split.ErrSplit) || !strings.Contains(err.Error(), "master would keep a second copy") {
		t.Errorf("a table that master has too: %v", err)
	}
	isWarning := func(note string) bool { return strings.HasPrefix(note, "warning: master keeps its copy") }
	if out, err := plan("orders", true); err != nil || !slices.ContainsFunc(out.Notes, isWarning) {
		t.Errorf("with Force: %q, %v", out.Notes, err)
	}
	if _, err := plan("drafts", false); err != nil {
		t.Errorf("a table that only the side branch has: %v", err)
	}

	repotest.Checkout(t, r, "master")
	if _, err := plan("orders", false); err != nil {
		t.Errorf("on master: %v", err)
	}
}
