package host_test

import (
	"net/http"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/server/sheets"
)

const addPen = `{"edits":[{"do":"set","row":"new-1","column":"key","text":"pen"},{"do":"set","row":"new-1","column":"n","text":"4711"}]}`

// TestSheetRoutesEnforcePermissions checks the sheet routes for three permissions: bob may write, dan may
// read, and ben may propose.
func TestSheetRoutesEnforcePermissions(t *testing.T) {
	t.Parallel()
	h := hosttest.NewShop(t, sheets.Service{})
	h.Grant("shop", "role:readers", directory.Read)
	h.Grant("shop", "role:temps", directory.Propose)
	bob, dan, ben := h.Hire("bob", "finance"), h.Hire("dan", "readers"), h.Hire("ben", "temps")

	for _, step := range []struct {
		who        *hosttest.Visitor
		route      string
		body       any
		status     int
		has, lacks string
	}{
		{bob, "draft?table=t", addPen, http.StatusOK, `"undo"`, "error"},
		{bob, "sheet?table=t", nil, http.StatusOK, `"4711"`, "read_only"},
		{dan, "sheet?table=t", nil, http.StatusOK, "may not edit sheets", "bob"},
		{dan, "drafts", nil, http.StatusForbidden, "not-permitted", "bob"},
		{dan, "draft?table=t", addPen, http.StatusForbidden, "not-permitted", "undo"},
		{dan, "decide?table=t", "{}", http.StatusForbidden, "not-permitted", "block"},
		{bob, "draft-commit", `{"message":"Pens"}`, http.StatusOK, `"rows":1`, "error"},
		{dan, "sheet?table=t&search=4711", nil, http.StatusOK, `"pen"`, "kind"},
		{ben, "draft?table=t", strings.ReplaceAll(addPen, "pen", "ink"), http.StatusOK, `"undo"`, "error"},
		{ben, "sheet?table=t", nil, http.StatusOK, `"proposes":true`, "read_only"},
		{ben, "decide?table=t", "{}", http.StatusForbidden, "not-permitted", "block"},
		{ben, "draft-commit", `{"message":" "}`, http.StatusConflict, "title", "block"},
		{ben, "draft-commit", `{"message":"Ink"}`, http.StatusOK, `"proposal":1`, "error"},
		{ben, "sheet?table=t", nil, http.StatusOK, `"pending":[]`, `"ink"`},
		{bob, "draft?table=t&branch=aergo.proposals", addPen, http.StatusForbidden, "not-permitted", "undo"},
	} {
		if answer := step.who.Wants(step.status, step.has, hosttest.ShopAPI+step.route, step.body); strings.Contains(answer, step.lacks) {
			t.Errorf("the answer to %s has %q: %s", step.route, step.lacks, answer)
		}
	}

	b, err := h.Repository("shop").Show(t.Context(), "HEAD")
	must.Do(t, err)
	if author := b.Batches[0].Author; author.Name != "bob" {
		t.Errorf("the commit is signed by %v", author)
	}
}

func TestBadRequestsForAWindow(t *testing.T) {
	t.Parallel()
	bob := hosttest.NewShop(t, sheets.Service{}).Hire("bob", "finance")
	for _, bad := range []string{"", "table=t&order=up", "table=t&filter=%7B", "table=t&from=-1", "table=t&limit=many"} {
		bob.Wants(http.StatusBadRequest, `"usage"`, hosttest.ShopAPI+"sheet?"+bad, nil)
	}
	bob.Wants(http.StatusNotFound, "no-revision", hosttest.ShopAPI+"sheet?table=t&branch=none", nil)
}

func TestADraftOutlastsTheRightToWrite(t *testing.T) {
	t.Parallel()
	h := hosttest.NewShop(t, sheets.Service{})
	h.Grant("shop", "role:temps", directory.Write)
	bob, tim := h.Hire("bob", "finance"), h.Hire("tim", "temps")
	bob.Wants(http.StatusOK, `"undo"`, hosttest.ShopAPI+"draft?table=t", strings.ReplaceAll(addPen, "4711", "815"))
	tim.Wants(http.StatusOK, `"undo"`, hosttest.ShopAPI+"draft?table=t", addPen)
	h.Grant("shop", "role:temps", directory.Read)

	for _, route := range []string{"sheet?table=t", "drafts"} {
		if answer := tim.Wants(http.StatusOK, `"4711"`, hosttest.ShopAPI+route, nil); strings.Contains(answer, "bob") {
			t.Errorf("%s shows another draft to a reader: %s", route, answer)
		}
	}
	tim.Wants(http.StatusForbidden, "not-permitted", hosttest.ShopAPI+"draft-commit", `{"message":"Pens"}`)
}

func TestBadCellsAreNamedOnAHost(t *testing.T) {
	t.Parallel()
	h := hosttest.NewShop(t, sheets.Service{})
	r := h.Repository("shop")
	h.OnMaster(r, func() {
		_, err := r.Execute(t.Context(), repo.ExecuteRequest{SQL: `CREATE TABLE u ("key" TEXT PRIMARY KEY, n INTEGER UNIQUE)`}, nil)
		must.Do(t, err)
		repotest.Commit(t, r, "A rule")
	})
	h.Grant("shop", "role:temps", directory.Propose)
	for _, who := range []*hosttest.Visitor{h.Hire("bob", "finance"), h.Hire("ben", "temps")} {
		who.Wants(http.StatusOK, `"undo"`, hosttest.ShopAPI+"draft?table=u", addPen)
		who.Wants(http.StatusOK, `"undo"`, hosttest.ShopAPI+"draft?table=u", strings.NewReplacer("pen", "ink", "new-1", "new-2").Replace(addPen))
		who.Wants(http.StatusConflict, `"row":"new-2","column":"n"`, hosttest.ShopAPI+"draft-commit", `{"message":"Pens"}`)
	}
}
