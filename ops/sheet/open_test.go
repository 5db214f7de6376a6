package sheet

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
)

// newDisputedShop merges two branches that have given each of some rows another name.
func newDisputedShop(t *testing.T, rows int) *shop {
	s, file := &shop{t: t, r: repotest.New(t)}, "id,name,note\n"
	for id := range rows {
		file += fmt.Sprintf("%d,old,none\n", id)
	}
	s.add("prices", file, "id")
	rename := func(name string) {
		for id := range rows {
			repotest.Apply(t, s.r, fmt.Sprintf(`{"op":"put","table":"prices","key":%d,"fields":{"name":"%s %[1]d"}}`, id, name))
		}
		repotest.Commit(t, s.r, "Rename")
	}
	repotest.CheckoutNew(t, s.r, "other")
	rename("secret")
	repotest.Checkout(t, s.r, "master")
	rename("ours")
	_, err := s.r.Merge(t.Context(), repo.MergeRequest{Source: "other"})
	must.Do(t, err)
	return s
}

func TestAnEditDoesNotTryTheChoicesOfConflictsAgain(t *testing.T) {
	const rows = 20
	s := newDisputedShop(t, rows)
	s.edit("Bo", s.set("1", "note", "late"))
	if n := testing.AllocsPerRun(2, func() { s.window("Bo", Request{}) }); n > 200*rows {
		t.Errorf("showing %d conflicts again makes %.0f allocations", rows, n)
	}

	for _, req := range []Request{{}, {From: 3}, {View: View{Sort: "name", Descending: true}}, {Only: "conflicts"}} {
		s.window("Bo", req)
		cached, _ := json.Marshal(s.window("Bo", req))
		fresh, _ := json.Marshal((&shop{t: t, r: s.r}).window("Bo", req))
		if string(cached) != string(fresh) {
			t.Errorf("%+v shows\n%s, want\n%s", req, cached, fresh)
		}
	}
}

func TestConflictsForgetAnErasedValue(t *testing.T) {
	s := newDisputedShop(t, 2)
	merged := repotest.Head(t, s.r)
	show := func() string {
		d, err := Open(t.Context(), s.r.Inside(), &s.cache, Viewer{Branch: "master", At: merged})
		must.Do(t, err)
		w, err := d.Window(t.Context(), Request{Table: "prices", Count: 9})
		must.Do(t, err)
		text, _ := json.Marshal(w)
		return string(text)
	}
	if !strings.Contains(show(), "secret 1") {
		t.Fatalf("the conflict is not shown: %s", show())
	}
	_, err := s.r.Erase(t.Context(), repo.EraseRequest{Table: "prices", Key: "1", Reason: "asked to"})
	must.Do(t, err)
	if strings.Contains(show(), "secret 1") {
		t.Errorf("the erased value is shown: %s", show())
	}
}
