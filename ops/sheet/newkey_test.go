package sheet

import (
	"errors"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/table/value"
)

func TestCorrectedKeyKeepsCellsAndPlace(t *testing.T) {
	s := &shop{t: t, r: repotest.New(t)}
	s.add("prices", "month,n,note\nJanuary,1,a\nFebx,2,b\nMarch,3,c\nApril,4,d\n", "month")
	s.edit("Bo", s.set("Febx", "month", "February"), s.set("Febx", "n", "5"))
	s.edit("Cy", s.set("Febx", "note", "new"))
	must.Do(t, s.commit("Cy"))
	s.edit("Cy", s.set("Febx", "month", "Feb"))
	must.Do(t, s.commit("Bo"))
	s.shows("Bo", Request{}, "January|1|a", "February|5|new", "March|3|c", "April|4|d")
	if got := s.row("Cy", "Febx").Problem; got != Gone {
		t.Errorf("Cy's row has the problem %q", got)
	}

	s.edit("Bo", s.set("January", "month", "April"), Edit{Do: Delete, Row: s.row("Bo", "April").ID})
	must.Do(t, s.commit("Bo"))
	s.shows("Bo", Request{}, "April|1|a", "February|5|new", "March|3|c")
	repotest.Sound(t, s.r)
}

func TestCorrectedKeyKeepsLongAndMissingValues(t *testing.T) {
	s := newShop(t)
	name := `"` + strings.Repeat("x", 100_000) + `"`
	repotest.Apply(t, s.r, `{"op":"put","table":"prices","key":"c3","fields":{"name":`+name+`},"unset":["left"]}`)
	seven, _ := value.ParsePlain(nil, value.TypeInteger, []byte("7"))
	_, err := s.r.ChangeSchema(t.Context(), repo.SchemaChange{
		Table: "prices", Rename: []repo.ColumnRename{{From: "left", To: "stock"}},
		Rules: []repo.Rule{{Kind: "default", Columns: []string{"stock"}, Default: seven}},
	})
	must.Do(t, err)
	repotest.Commit(t, s.r, "Long")

	s.edit("Bo", s.set("c3", "sku", "c4"))
	must.Do(t, s.commit("Bo"))
	if got := s.row("Bo", "c4").Cells; got[3] != "" || repotest.Field(t, s.r, "prices", "c4", "name") != name {
		t.Errorf("the row is %.20q", got)
	}
}

func TestCommitRefusesCorrectedKey(t *testing.T) {
	s := newShop(t)
	refuses := func(from, to, why string) {
		t.Helper()
		s.edit("Bo", s.set(from, "sku", to))
		if err := s.commit("Bo"); !errors.Is(err, repo.ErrConflict) || !strings.Contains(err.Error(), why) {
			t.Errorf("%s to %q: %v, want %q", from, to, err, why)
		}
		must.Do(t, s.session("Bo").Drop(t.Context()))
	}
	refuses("a1", "b2", string(KeyTaken))
	refuses("a1", "", string(NoKey))

	repotest.CheckoutNew(t, s.r, "other")
	for _, price := range []string{"1", "2"} {
		repotest.Apply(t, s.r, `{"op":"put","table":"prices","key":"a1","fields":{"price":`+price+`}}`)
		repotest.Commit(t, s.r, "Price")
		repotest.Checkout(t, s.r, "master")
	}
	_, err := s.r.Merge(t.Context(), repo.MergeRequest{Source: "other"})
	must.Do(t, err)
	refuses("a1", "a2", "has a conflict")

	repotest.Apply(t, s.r, `{"op":"put","table":"prices","key":"b2","fields":{"left":1}}`,
		`{"op":"put","table":"prices","key":"d4","fields":{"left":1}}`)
	refuses("b2", "b3", "on the command line")
	refuses("c3", "d4", "on the command line")
}

func TestBranchForNamesBranchAfterTitle(t *testing.T) {
	s := newShop(t)
	for _, c := range [][2]string{
		{"Dearer éclairs!", "ada+dearer-eclairs"}, {"dearer eclairs", "ada+dearer-eclairs-2"}, {"../値", "ada+edits"},
	} {
		got, err := s.session("ada").branchFor(t.Context(), s.r, c[0])
		if err != nil || string(got) != c[1] {
			t.Errorf("%q gets the branch %q, %v; want %s", c[0], got, err, c[1])
		}
	}
}
