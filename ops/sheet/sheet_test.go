package sheet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/ops/draft"
	"aergo/ops/mempool"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

const prices = "sku;name;price;left;since\n" +
	"a1;Glue;9,35;10;13.01.2024\n" +
	"b2;Éclair;1.200,50;3;01.02.2024\n" +
	"c3;007;0,99;;24.12.2023\n"

// shop is a repository with a table that was imported from a file.
type shop struct {
	t     *testing.T
	r     *repo.Repo
	cache Cache
}

func newShop(t *testing.T) *shop {
	t.Helper()
	s := &shop{t: t, r: repotest.New(t)}
	s.add("prices", prices, "sku")
	return s
}

func (s *shop) add(name, file string, key ...string) {
	s.t.Helper()
	_, err := s.r.Import(s.t.Context(), strings.NewReader(file), repo.ImportRequest{Table: name, Format: "csv", Key: key, File: name + ".csv"})
	must.Do(s.t, err)
	repotest.Commit(s.t, s.r, "Add "+name)
}

func (s *shop) session(name string) *Session {
	s.t.Helper()
	d, err := Open(s.t.Context(), s.r.Inside(), &s.cache, Viewer{Branch: "master", Who: repotest.Identity(name), Local: true})
	must.Do(s.t, err)
	return d
}

func (s *shop) window(name string, req Request) Window {
	s.t.Helper()
	if req.Table == "" {
		req.Table = "prices"
	}
	req.Count = 100
	w, err := s.session(name).Window(s.t.Context(), req)
	must.Do(s.t, err)
	return w
}

func (s *shop) row(name, key string) *Row {
	s.t.Helper()
	rows := s.window(name, Request{}).Rows
	return rows[slices.IndexFunc(rows, func(r *Row) bool { return r.Key == key || r.ID == key })]
}

func (s *shop) set(key, column, text string) Edit {
	if !strings.HasPrefix(key, draft.NewPrefix) {
		key = s.row("nobody", key).ID
	}
	return Edit{Do: Set, Row: key, Column: column, Text: text}
}

func (s *shop) edit(name string, edits ...Edit) (undo []Edit) {
	s.t.Helper()
	undo, err := s.session(name).Edit(s.t.Context(), "prices", edits)
	must.Do(s.t, err)
	return undo
}

func (s *shop) commit(name string) error {
	_, err := s.session(name).Commit(s.t.Context(), s.r, "By "+name)
	return err
}

// shows checks that the named person's window has the rows want, in which "|" separates the cells.
func (s *shop) shows(name string, req Request, want ...string) {
	s.t.Helper()
	var got []string
	for _, r := range s.window(name, req).Rows {
		got = append(got, strings.Join(r.Cells, "|"))
	}
	if !slices.Equal(got, want) {
		s.t.Errorf("%s sees\n%s\nwant\n%s", name, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

const glue, eclair, bond = "a1|Glue|9,35|10|13.01.2024", "b2|Éclair|1.200,50|3|01.02.2024", "c3|007|0,99||24.12.2023"

func TestADraftIsPendingUntilItIsCommitted(t *testing.T) {
	s := newShop(t)
	head := repotest.Head(t, s.r)
	s.edit("Bo", s.set("a1", "price", "9,5"), s.set("new-1", "sku", "d4"),
		s.set("new-1", "name", "=1+1"), Edit{Do: Delete, Row: s.row("Bo", "c3").ID})

	s.shows("Bo", Request{}, "a1|Glue|9,50|10|13.01.2024", eclair, bond, "d4|=1+1|||")
	s.shows("Cy", Request{}, glue, eclair, bond)
	if others := s.row("Cy", "a1").Marks[2].Others; len(others) != 1 ||
		others[0] != (Other{Name: "Bo", Text: "9,50"}) || s.row("Cy", "c3").Deleter != "Bo" {
		t.Errorf("Cy sees %v of what Bo has pending", others)
	}
	if repotest.Head(t, s.r) != head {
		t.Error("the branch has moved")
	}

	must.Do(t, s.commit("Bo"))
	s.shows("Cy", Request{}, "a1|Glue|9,50|10|13.01.2024", eclair, "d4|=1+1|||")
	b, err := s.r.Show(t.Context(), "HEAD")
	must.Do(t, err)
	if got := b.Batches[0]; got.Author.Name != "Bo" || got.Message != "By Bo" || len(s.window("Bo", Request{}).Pending) != 0 {
		t.Errorf("the batch is %+v", got)
	}
	repotest.Sound(t, s.r)
}

func TestTypedValuesFollowFileNotation(t *testing.T) {
	s := newShop(t)
	for _, c := range []struct{ column, typed, want string }{
		{"price", "1.234,5", "1234.50"}, {"price", " 7 ", "7.00"}, {"price", "", "null"}, {"price", "n/a", `"n/a"`},
		{"price", "9.35", "refused"}, {"price", "cheap", `"cheap"`}, {"left", "1.234", "refused"}, {"left", "007", `"007"`},
		{"since", "2.3.2025", `"2025-03-02"`}, {"since", "2025-12-31", `"2025-12-31"`}, {"since", "31.02.2025", `"31.02.2025"`},
		{"name", "0815", `"0815"`}, {"name", " a\tb\n", `" a\tb\n"`}, {"name", strings.Repeat("x", MaxCellBytes+1), "refused"},
		{"nothing", "1", "refused"}, {"left", "2,5", "2.5"},
	} {
		got := "refused"
		if _, err := s.session("Bo").Edit(t.Context(), "prices", []Edit{s.set("a1", c.column, c.typed)}); !errors.Is(err, repo.ErrRefused) {
			must.Do(t, errors.Join(err, s.commit("Bo")))
			got = repotest.Field(t, s.r, "prices", "a1", c.column)
		}
		if got != c.want {
			t.Errorf("%.20q in %s is %s, want %s", c.typed, c.column, got, c.want)
		}
	}
}

func TestEditsAreTakenWholeOrNotAtAll(t *testing.T) {
	s := newShop(t)
	many := make([]Edit, MaxCells+1)
	for i := range many {
		many[i] = Edit{Do: Set, Row: fmt.Sprint(draft.NewPrefix, i)}
	}
	for _, edits := range [][]Edit{
		{s.set("a1", "name", "Paste"), s.set("b2", "price", "9.35")},
		{{Do: Set, Row: "zz", Column: "name"}}, {{Do: "burn", Row: "new-1"}}, {{Do: Set, Row: "new-" + strings.Repeat("1", maxIDBytes)}},
		many,
	} {
		if _, err := s.session("Bo").Edit(t.Context(), "prices", edits); err == nil {
			t.Errorf("%v is taken", edits[0])
		}
	}
	if _, err := s.session("Bo").Edit(t.Context(), repo.TrackedFilesTable, nil); !errors.Is(err, repo.ErrRefused) {
		t.Errorf("a table of aergo's own: %v", err)
	}
	s.shows("Bo", Request{}, glue, eclair, bond)
}

func TestUndoLeadsBackThroughEveryStep(t *testing.T) {
	s := newShop(t)
	look := func() string { return asJSON(t, s.window("Bo", Request{})) }
	a1 := s.row("Bo", "a1").ID

	var before []string
	var undos [][]Edit
	for _, step := range [][]Edit{
		{s.set("a1", "price", "1"), s.set("a1", "price", "2")}, {s.set("a1", "price", "9,35"), s.set("a1", "name", "")},
		{{Do: Delete, Row: a1}}, {{Do: Restore, Row: a1}}, {{Do: Revert, Row: a1}},
		{{Do: Set, Row: "new-1"}}, {s.set("new-1", "sku", "x"), s.set("new-2", "left", "4")}, {{Do: Delete, Row: "new-1"}},
	} {
		before, undos = append(before, look()), append(undos, s.edit("Bo", step...))
	}

	for i, undo := range slices.Backward(undos) {
		after := look()
		undo = s.edit("Bo", s.edit("Bo", undo...)...)
		if look() != after {
			t.Errorf("step %d is not done again", i)
		}
		s.edit("Bo", undo...)
		if look() != before[i] {
			t.Errorf("step %d is not taken back:\n%s\nwant\n%s", i, look(), before[i])
		}
	}
}

func TestDraftCannotOverwriteUnseenValue(t *testing.T) {
	s := newShop(t)
	seen := repotest.Head(t, s.r)
	s.edit("Cy", s.set("b2", "name", "Cake"), Edit{Do: Delete, Row: s.row("Cy", "c3").ID}, s.set("new-1", "sku", "d4"))
	late := s.set("a1", "price", "2")
	s.edit("Bo", s.set("a1", "price", "1"), Edit{Do: Delete, Row: s.row("Bo", "b2").ID}, s.set("c3", "left", "1"), s.set("new-1", "sku", "d4"))
	must.Do(t, s.commit("Bo"))

	// Cy's page has not seen Bo's commit yet.
	late.At = seen
	s.edit("Cy", late)
	w := s.window("Cy", Request{Only: "conflicts"})
	if w.Conflicts != 4 || len(w.Rows) != 4 || !w.Rows[0].Marks[2].Clash || *w.Rows[0].Marks[2].Was != "1,00" ||
		w.Rows[1].Problem != Gone || w.Rows[2].Problem != Overtaken || w.Rows[3].Problem != KeyTaken {
		t.Fatalf("Cy is shown %s", asJSON(t, w))
	}

	for _, choice := range []Edit{
		s.set("a1", "price", "2"), {Do: Revert, Row: w.Rows[1].ID}, {Do: Delete, Row: w.Rows[2].ID}, s.set("new-1", "sku", "e5"),
	} {
		if err := s.commit("Cy"); !errors.Is(err, repo.ErrConflict) {
			t.Fatalf("before %v: %v", choice, err)
		}
		s.edit("Cy", choice)
	}
	must.Do(t, s.commit("Cy"))
	s.shows("Bo", Request{}, "a1|Glue|2,00|10|13.01.2024", "d4||||", "e5||||")
}

func TestEqualChangesOfTwoDraftsAreAQuestion(t *testing.T) {
	for answer, want := range map[string]string{"once": "7,00", "both": "4,65"} {
		s := newShop(t)
		for _, who := range []string{"Bo", "Cy"} {
			s.edit(who, s.set("a1", "price", "7"), s.set("a1", "name", "Paste"))
		}
		must.Do(t, s.commit("Bo"))
		if err := s.commit("Cy"); !errors.Is(err, repo.ErrConflict) {
			t.Fatalf("Cy commits without an answer: %v", err)
		}

		row := s.row("Cy", "a1")
		if len(row.Marks) != 1 || !row.Marks[2].Clash {
			t.Fatalf("Cy is shown %s", asJSON(t, row))
		}
		choice := Edit{Do: Revert, Row: row.ID, Column: "price"}
		if answer == "both" {
			choice = s.set("a1", "price", row.Marks[2].Both)
		}
		s.edit("Cy", choice, s.set("b2", "name", "Cake"))
		must.Do(t, s.commit("Cy"))
		if got := s.row("Bo", "a1").Cells[2]; got != want {
			t.Errorf("%s gives %s, want %s", answer, got, want)
		}
	}
}

func TestAKeyIsTakenOverFromADeletedRow(t *testing.T) {
	s := newShop(t)
	s.edit("Bo", s.set("new-1", "name", "Paste"))
	if s.row("Bo", "new-1").Problem != NoKey {
		t.Error("a row without a key has no problem")
	}
	s.edit("Bo", s.set("new-1", "sku", "a1"), Edit{Do: Delete, Row: s.row("Bo", "a1").ID})
	must.Do(t, s.commit("Bo"))
	s.shows("Bo", Request{}, eclair, bond, "a1|Paste|||") // where it was typed
}

// lossy is an API that accepts a submitted batch, but whose response is lost.
type lossy struct{ API }

func (l lossy) Submit(ctx context.Context, s mempool.Submission) (mempool.SubmitResult, error) {
	_, err := l.API.Submit(ctx, s)
	return mempool.SubmitResult{}, errors.Join(err, context.Canceled)
}

func TestCountersAddUpAndCountOnce(t *testing.T) {
	s := newShop(t)
	_, err := s.r.ChangeSchema(t.Context(), repo.SchemaChange{Table: "prices", Counters: []string{"left"}})
	must.Do(t, err)
	repotest.Commit(t, s.r, "Count")

	s.edit("Bo", s.set("a1", "left", "7"))
	s.edit("Cy", s.set("a1", "left", "8"))
	must.Do(t, s.commit("Bo"))
	if got := s.row("Cy", "a1").Cells[3]; got != "5" {
		t.Errorf("Cy sees %s left", got)
	}

	if _, err := s.session("Cy").Commit(t.Context(), lossy{s.r}, "Sold"); !errors.Is(err, context.Canceled) {
		t.Fatal(err)
	}
	if err := s.commit("Cy"); !errors.Is(err, repo.ErrNothing) {
		t.Errorf("the second commit: %v", err)
	}
	_, err = s.r.SealSubmissions(t.Context(), "master")
	must.Do(t, err)
	if got := repotest.Field(t, s.r, "prices", "a1", "left"); got != "5" {
		t.Errorf("%s are left", got)
	}
}

func TestViewsSortSearchAndFilterRows(t *testing.T) {
	s := newShop(t)
	filter := func(column, is, text string) Request {
		return Request{View: View{Filters: []Filter{{column, is, text}}}}
	}
	s.shows("Bo", Request{View: View{Sort: "price"}}, bond, glue, eclair)
	s.shows("Bo", Request{View: View{Sort: "name"}}, bond, eclair, glue)
	s.shows("Bo", Request{View: View{Sort: "left", Descending: true}}, glue, eclair, bond)
	s.shows("Bo", Request{View: View{Sort: "since", Descending: true}, From: 1}, glue, bond)
	s.shows("Bo", Request{View: View{Search: "eCL"}}, eclair)
	s.shows("Bo", Request{View: View{Search: "9,3"}}, glue)
	s.shows("Bo", filter("price", ">=", "9,35"), glue, eclair)
	s.shows("Bo", filter("left", "<", "10"), eclair)
	s.shows("Bo", filter("left", "!=", "10"), eclair, bond)
	s.shows("Bo", filter("left", "empty", ""), bond)
	s.shows("Bo", filter("since", "<", "1.1.2024"), bond)
	s.shows("Bo", filter("name", "lacks", "L"), bond)

	s.edit("Bo", s.set("c3", "name", "Superglue"))
	s.shows("Bo", Request{View: View{Search: "glue"}}, glue, "c3|Superglue|0,99||24.12.2023")
	s.shows("Cy", Request{Only: "pending"}, bond)

	for _, req := range []Request{
		filter("price", "<", "low"), filter("price", "near", "1"), {View: View{Sort: "x"}}, {View: View{Filters: make([]Filter, maxFilters+1)}},
		{Count: MaxRows + 1}, {Only: "mine"},
	} {
		req.Table = "prices"
		if _, err := s.session("Bo").Window(t.Context(), req); err == nil {
			t.Errorf("%+v is shown", req)
		}
	}
}

// TestOrdersFollowCommits compares cached views, which are updated through random commits, with views that
// are computed from scratch.
func TestOrdersFollowCommits(t *testing.T) {
	s, rng := newShop(t), random.New(t)
	views := []View{{Sort: "left"}, {Sort: "name", Descending: true}, {Search: "1"}, {Sort: "left", Descending: true, Search: "long"}}
	for range 25 {
		for range 4 {
			line := fmt.Sprintf(`{"op":"put","table":"prices","key":"k%d","fields":{"left":%s,"name":"a long and common start %d"}}`,
				rng.IntN(12), []string{"null", "-1", "1", "10"}[rng.IntN(4)], rng.IntN(12))
			repotest.Apply(t, s.r, line)
		}
		rows := s.window("Bo", Request{}).Rows
		_, err := s.r.Commit(t.Context(), repo.CommitRequest{AllowEmpty: true})
		must.Do(t, err)
		s.edit("Bo", Edit{Do: Delete, Row: rows[rng.IntN(len(rows))].ID})
		must.Do(t, s.commit("Bo"))

		anew := &shop{t: t, r: s.r}
		for _, v := range views {
			if got, want := asJSON(t, s.window("Bo", Request{View: v})), asJSON(t, anew.window("Bo", Request{View: v})); got != want {
				t.Fatalf("%+v is\n%s\nwant\n%s", v, got, want)
			}
		}
	}
}

func TestEveryRowIsAtItsPlace(t *testing.T) {
	s := newShop(t)
	file := []byte("n,v\n")
	for i := range 5000 {
		file = fmt.Appendf(file, "%d,x\n", i)
	}
	s.add("many", string(file), "n")

	for from := 0; from < 5100; from += 83 {
		w := s.window("Bo", Request{Table: "many", From: from})
		if want := max(min(100, 5000-from), 0); w.Total != 5000 || len(w.Rows) != want || want > 0 && w.Rows[0].Key != fmt.Sprint(from) {
			t.Fatalf("from %d on: %d of %d rows", from, len(w.Rows), w.Total)
		}
	}
}

func TestTablesWithoutKeyOrSchema(t *testing.T) {
	s := newShop(t)
	s.add("bank", "text,amount\nRent,5\nRent,5\n", "aergo_row")
	repotest.Apply(t, s.r, `{"op":"put","table":"free","key":"a","fields":{"key":"007","n":1}}`)
	repotest.Commit(t, s.r, "Free")

	for name, edits := range map[string][]Edit{
		"bank": {s.set("new-1", "text", "Tea"), s.set("new-2", "text", "Bread"), {Do: Set, Row: "new-3"}},
		"free": {s.set("new-1", "(key)", "b"), s.set("new-1", "n", "2"), s.set("new-1", "key", "008")},
	} {
		_, err := s.session("Bo").Edit(t.Context(), name, edits)
		must.Do(t, err)
	}
	must.Do(t, s.commit("Bo"))
	s.shows("Cy", Request{Table: "bank"}, "Rent|5", "Rent|5", "Tea|", "Bread|")
	s.shows("Cy", Request{Table: "free"}, "a|007|1", "b|008|2")
}

func TestCommitWritesColumnWithEscapedName(t *testing.T) {
	s := newShop(t)
	s.add("parts", "id,No.,No\\.\na,x,y\n", "id")
	_, err := s.session("Bo").Edit(t.Context(), "parts", []Edit{s.set("new-1", "id", "b"), s.set("new-1", `No\.`, "z")})
	must.Do(t, err)
	must.Do(t, s.commit("Bo"))
	s.shows("Cy", Request{Table: "parts"}, "a|x|y", "b||z")
}

func TestColumnsStandAsInTheFile(t *testing.T) {
	s := newShop(t)
	s.add("stock", "count,shelf,hall\n5,2,east\n", "hall", "shelf")
	_, err := s.session("Bo").Edit(t.Context(), "stock", []Edit{s.set("new-1", "shelf", "1"), s.set("new-1", "hall", "west")})
	must.Do(t, err)

	// A draft's edit stays attached to its column when the column is renamed.
	_, err = s.session("Bo").Edit(t.Context(), "stock", []Edit{s.set("new-1", "count", "7")})
	must.Do(t, err)
	_, err = s.r.ChangeSchema(t.Context(), repo.SchemaChange{Table: "stock", Rename: []repo.ColumnRename{{From: "count", To: "left"}}})
	must.Do(t, err)
	repotest.Commit(t, s.r, "Rename")

	must.Do(t, s.commit("Bo"))
	s.shows("Cy", Request{Table: "stock"}, "5|2|east", "7|1|west")
}

func TestABrokenRuleNamesItsRowAndKeepsTheDraft(t *testing.T) {
	s := newShop(t)
	_, err := s.r.Execute(t.Context(), repo.ExecuteRequest{SQL: "CREATE TABLE stock (sku TEXT PRIMARY KEY, n INTEGER CHECK (n >= 0))"}, nil)
	must.Do(t, err)
	repotest.Commit(t, s.r, "Stock")

	_, err = s.session("Bo").Edit(t.Context(), "stock",
		[]Edit{s.set("new-1", "sku", "ink"), s.set("new-2", "sku", "pen"), s.set("new-2", "n", "-1")})
	must.Do(t, err)
	if err := s.commit("Bo"); !errors.Is(err, repo.ErrRefused) || !strings.Contains(err.Error(), "pen") ||
		!strings.Contains(err.Error(), "stock_n_check") {
		t.Errorf("the commit: %v", err)
	}
	s.shows("Bo", Request{Table: "stock"}, "ink|", "pen|-1")
	s.shows("Cy", Request{Table: "stock"})
}

func TestSheetShowsAndKeepsUncommittedChanges(t *testing.T) {
	s := newShop(t)
	repotest.Apply(t, s.r, `{"op":"put","table":"prices","key":"a1","fields":{"left":9}}`)
	if others := s.row("Bo", "a1").Marks[3].Others; others[0] != (Other{Name: CommandLine, Text: "9"}) {
		t.Errorf("Bo sees %v", others)
	}

	undo := s.edit("Bo", s.set("a1", "left", "8"))
	if err := s.commit("Bo"); !errors.Is(err, repo.ErrConflict) {
		t.Errorf("the same cell: %v", err)
	}
	s.edit("Bo", append(undo, s.set("a1", "name", "Paste"))...)
	must.Do(t, s.commit("Bo"))
	repotest.Commit(t, s.r, "Sold one")
	s.shows("Bo", Request{}, "a1|Paste|9,35|9|13.01.2024", eclair, bond)
}

func TestSheetResolvesMergeConflictInCell(t *testing.T) {
	s := newShop(t)
	put := func(key, price string) string {
		return `{"op":"put","table":"prices","key":"` + key + `","fields":{"price":` + price + `}}`
	}
	repotest.CheckoutNew(t, s.r, "other")
	repotest.Apply(t, s.r, put("a1", "1.10"), put("b2", "1.20"), put("c3", "1.30"))
	repotest.Commit(t, s.r, "Theirs")
	repotest.Checkout(t, s.r, "master")
	repotest.Apply(t, s.r, put("a1", "2.10"), put("b2", "2.20"), `{"op":"del","table":"prices","key":"c3"}`)
	repotest.Commit(t, s.r, "Ours")
	_, err := s.r.Merge(t.Context(), repo.MergeRequest{Source: "other"})
	must.Do(t, err)

	rows := s.window("Bo", Request{Only: "conflicts"}).Rows
	chosen := func(options []Option, text string) string {
		return options[slices.IndexFunc(options, func(o Option) bool { return o.Text == text })].Of
	}
	for _, x := range []Decision{
		{Row: rows[0].ID, Column: "price", Of: chosen(rows[0].Marks[2].Open, "1,10")},
		{Row: rows[1].ID, Column: "price", Text: "3,5"},
		{Row: rows[2].ID, Of: chosen(rows[2].Open, "Keep the row")},
	} {
		req, err := s.session("Bo").Request(t.Context(), "prices", x)
		must.Do(t, err)
		_, err = s.r.Decide(t.Context(), req)
		must.Do(t, err)
	}
	s.shows("Bo", Request{}, "a1|Glue|1,10|10|13.01.2024", "b2|Éclair|3,50|3|01.02.2024", "c3|007|1,30||24.12.2023")
	s.shows("Bo", Request{Only: "conflicts"})
}

func TestOnAProtectedBranchACommitIsAProposal(t *testing.T) {
	s := newShop(t)
	change, err := proposal.RuleChange(t.Context(), s.r.Inside(), proposal.RuleRequest{Branch: "master", Approvals: 1})
	must.Do(t, err)
	_, err = s.r.ChangeDirectory(t.Context(), change)
	must.Do(t, err)

	s.edit("Bo", s.set("a1", "name", "Paste"))
	out, err := s.session("Bo").Commit(t.Context(), s.r, "Another name")
	must.Do(t, err)
	s.shows("Bo", Request{}, glue, eclair, bond)

	p, err := s.r.Proposal(t.Context(), "", out.Proposal)
	if err != nil || p.Title != "Another name" || p.Head != out.Block || p.Into != "master" {
		t.Errorf("the proposal is %+v: %v", p, err)
	}
}

func TestACommitOnTheBranchOfAProposalUpdatesIt(t *testing.T) {
	ctx := t.Context()
	s := &shop{t: t, r: repotest.New(t, "bob")}
	s.add("prices", prices, "sku")
	changes := []directory.Change{repotest.Added("bob"), repotest.Granted("bob", "*", directory.Propose)}
	_, err := s.r.ChangeDirectory(ctx, repo.DirectoryChange{Changes: changes})
	must.Do(t, err)
	opts := s.r.Inside().Opts
	opts.Identity = "bob"
	bob := s.r.Inside().WithOptions(opts, s.r.Inside().Config())

	commit := func(branch ref.Name, key string) CommitResult {
		d, err := Open(ctx, bob, &s.cache, Viewer{Branch: branch, Who: repotest.Identity("bob")})
		must.Do(t, err)
		_, err = d.Edit(ctx, "prices", []Edit{s.set(key, "name", "Paste")})
		must.Do(t, err)
		out, err := d.Commit(ctx, repo.Over(bob), "Rename "+key)
		must.Do(t, err)
		return out
	}
	p, err := s.r.Proposal(ctx, "", commit("master", "a1").Proposal)
	must.Do(t, err)
	second := commit(p.From, "b2")

	all, err := s.r.Proposals(ctx, proposal.Query{})
	if err != nil || len(all) != 1 || all[0].Head != second.Block {
		t.Errorf("after the commit %+v, the proposals are %+v: %v", second, all, err)
	}
}

// crashingRepo simulates a process that is killed just before it opens a proposal, or just after if opens is
// set.
type crashingRepo struct {
	*repo.Repo
	opens bool
}

func (c crashingRepo) Review(ctx context.Context, req proposal.Request) (p proposal.Proposal, err error) {
	if c.opens {
		p, err = c.Repo.Review(ctx, req)
	}
	return p, errors.Join(err, errors.New("killed"))
}

func TestADraftStaysUntilItsProposalExists(t *testing.T) {
	s := newShop(t)
	change, err := proposal.RuleChange(t.Context(), s.r.Inside(), proposal.RuleRequest{Branch: "master", Approvals: 1})
	must.Do(t, err)
	_, err = s.r.ChangeDirectory(t.Context(), change)
	must.Do(t, err)
	s.edit("Bo", s.set("a1", "name", "Paste"))

	for proposals, opens := range []bool{false, true} {
		if _, err := s.session("Bo").Commit(t.Context(), crashingRepo{s.r, opens}, "Another name"); err == nil {
			t.Fatal("the commit has succeeded")
		}
		d := s.session("Bo")
		f, err := d.loadDraft(t.Context(), d.ownDraftName())
		must.Do(t, err)
		all, err := s.r.Proposals(t.Context(), proposal.Query{})
		if err != nil || len(all) != proposals || len(f.Rows) != 1-proposals {
			t.Errorf("%d proposals, and %d rows in the draft: %v", len(all), len(f.Rows), err)
		}
	}
}

func TestTheLargestDraftCanBeCommitted(t *testing.T) {
	s := newShop(t)
	for n := 0; ; n += 10 {
		var edits []Edit
		for i := n; i < n+10; i++ {
			row := fmt.Sprint(draft.NewPrefix, i)
			edits = append(edits, s.set(row, "sku", fmt.Sprint("s", i)), s.set(row, "name", strings.Repeat("n", 16<<10)))
		}
		_, err := s.session("Bo").Edit(t.Context(), "prices", edits)
		if errors.Is(err, repo.ErrTooLarge) {
			break
		}
		must.Do(t, err)
	}
	must.Do(t, s.commit("Bo"))
}

func TestDraftKeepsEditsOfDroppedTable(t *testing.T) {
	s := newShop(t)
	s.add("stock", "sku,n\nink,1\n", "sku")
	_, err := s.session("Bo").Edit(t.Context(), "stock", []Edit{s.set("new-1", "sku", "pen")})
	must.Do(t, err)
	s.edit("Bo", s.set("a1", "name", "Paste"))

	_, err = s.r.Execute(t.Context(), repo.ExecuteRequest{SQL: "DROP TABLE stock"}, nil)
	must.Do(t, err)
	repotest.Commit(t, s.r, "No stock")
	must.Do(t, s.commit("Bo"))
	drafts, err := s.session("Bo").Drafts(t.Context())
	if err != nil || len(drafts) != 1 || len(drafts[0].Changes) != 1 || drafts[0].Changes[0].Problem != NoTable {
		t.Errorf("pending is %s: %v", asJSON(t, drafts), err)
	}

	_, err = s.r.Revert(t.Context(), "HEAD~1", "")
	must.Do(t, err)
	must.Do(t, s.commit("Bo"))
	s.shows("Cy", Request{Table: "stock"}, "ink|1", "pen|")
}

func TestACommitNamesTheColumnsThatAreGone(t *testing.T) {
	s := newShop(t)
	s.edit("Bo", s.set("a1", "name", "Paste"), s.set("a1", "left", "7"))
	_, err := s.r.Execute(t.Context(), repo.ExecuteRequest{SQL: "ALTER TABLE prices DROP COLUMN name"}, nil)
	must.Do(t, err)
	repotest.Commit(t, s.r, "No names")

	out, err := s.session("Bo").Commit(t.Context(), s.r, "Counted")
	if err != nil || out.Rows != 1 || !slices.Equal(out.Columns, []string{"prices.name"}) {
		t.Errorf("the commit is %+v: %v", out, err)
	}
}

func TestAnErasureTakesItsValuesOutOfDrafts(t *testing.T) {
	s := newShop(t)
	s.edit("Bo", s.set("a1", "name", "Paste"))
	must.Do(t, s.commit("Bo"))
	s.edit("Bo", s.set("a1", "name", "Glue"), s.set("a1", "left", "7"), s.set("b2", "name", "Glue"))
	s.edit("Cy", s.set("new-1", "name", "Glue"), s.set("new-1", "sku", "a1"))

	_, err := s.r.Erase(t.Context(), repo.EraseRequest{Table: "prices", Key: "a1", Reason: "a secret"})
	if !errors.Is(err, repo.ErrRemains) {
		t.Errorf("the erasure passes over the draft of another row: %v", err)
	}
	const paste = "a1|Paste|9,35|10|13.01.2024"
	s.shows("Cy", Request{}, paste, eclair, bond, "a1||||")
	must.Do(t, s.commit("Bo"))
	s.shows("Bo", Request{}, "a1|Paste|9,35|7|13.01.2024", "b2|Glue|1.200,50|3|01.02.2024", bond)
}

func TestReadersSeeNoDrafts(t *testing.T) {
	s := newShop(t)
	s.edit("Bo", s.set("a1", "name", "Secret"))
	d := s.session("Cy")
	d.Who = object.Identity{}

	w, err := d.Window(t.Context(), Request{Table: "prices", Count: 10})
	if text := asJSON(t, w); err != nil || strings.Contains(text, "Secret") || strings.Contains(text, `"Bo"`) {
		t.Errorf("a reader sees %s: %v", text, err)
	}
}

func asJSON(t *testing.T, v any) string {
	t.Helper()
	text, err := json.Marshal(v)
	must.Do(t, err)
	return string(text)
}
