package sheet

import (
	"archive/zip"
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/format/zipedit"
	"aergo/internal/test/must"
	"aergo/internal/test/office"
	"aergo/internal/test/repotest"
	"aergo/ops/recalc"
	"aergo/repo"
	"aergo/worktree"
)

// newOrderShop adds a workbook that LibreOffice has saved. Its sheet Orders is the table prices:
//
//	No  Product  Qty  Day  Status  Price      Total      Running     Due       Interest
//	                       a list  a VLOOKUP  Qty*Price  SUM(G$2:G)  Day+term  FV(...), which aergo lacks
//
// Products has Name, Price, Sold (a SUMIF over Orders) and Gross, which reads the tax on a third sheet.
func newOrderShop(t *testing.T, kind string) *shop {
	t.Helper()
	data, err := os.ReadFile("testdata/orders." + kind)
	must.Do(t, err)
	folder, name := t.TempDir(), "orders."+kind
	must.Do(t, os.WriteFile(filepath.Join(folder, name), data, 0o600))
	must.Do(t, os.Mkdir(filepath.Join(folder, ".aergo"), 0o700))

	s := &shop{t: t, r: repotest.New(t)}
	s.cache.resultsWait = time.Minute
	tree, err := worktree.Open(s.r, filepath.Join(folder, ".aergo"), "test")
	must.Do(t, err)
	defer tree.Close()
	for _, sheet := range [][3]string{{"Orders", "prices", "No"}, {"Products", "products", "Name"}} {
		req := worktree.Request{Table: sheet[1], Key: sheet[2:], Reading: &worktree.ReadSettings{Sheet: sheet[0]}}
		tree.Sharing.Share = worktree.ShareWorkbook
		_, err = tree.Stage(t.Context(), []string{name}, req)
		must.Do(t, err)
	}
	repotest.Commit(t, s.r, "Add the orders")
	return s
}

// wantColumn checks the cells of a column. A computed result has a = before it, and an outdated one a ?.
func (s *shop) wantColumn(name string, req Request, column, want string) {
	s.t.Helper()
	w := s.window(name, req)
	i := slices.IndexFunc(w.Columns, func(c *Column) bool { return c.Name == column })
	var got []string
	for _, r := range w.Rows {
		got = append(got, map[recalc.State]string{recalc.Computed: "=", recalc.Outdated: "?"}[r.mark(i).Formula]+r.Cells[i])
	}
	if strings.Join(got, " ") != want {
		s.t.Errorf("%s sees %s as %q, want %q: %s", name, column, got, want, w.Rows[0].mark(i).Why)
	}
}

func TestFormulasAreComputedForDisplay(t *testing.T) {
	for _, kind := range []string{"xlsx", "ods"} {
		t.Run(kind, func(t *testing.T) {
			s, all, products := newOrderShop(t, kind), Request{}, Request{Table: "products"}
			s.wantColumn("Bo", all, "Total", "9 15 4.5")
			s.wantColumn("Bo", all, "Interest", "2.21 3.31 1.1")
			s.wantColumn("Bo", products, "Sold", "3 3 0")

			s.edit("Bo", s.set("1", "Qty", "10"), s.set("new-1", "Product", "Salt"), s.set("new-1", "Qty", "5"),
				s.set("new-1", "Day", "2024-02-20"), Edit{Do: Number, Row: "new-1"})
			s.wantColumn("Cy", all, "Total", "9 15 4.5")
			for range 2 { // in the draft, and committed
				s.wantColumn("Bo", all, "Total", "=45 15 4.5 =4")
				s.wantColumn("Bo", all, "Running", "=45 =60 =64.5 =68.5")
				s.wantColumn("Bo", all, "Due", "2024-02-19 2024-02-23 2024-03-05 =2024-03-05")
				s.wantColumn("Bo", all, "Interest", "?2.21 3.31 1.1 ?")
				s.wantColumn("Bo", products, "Sold", "=11 =3 =5")
				_ = s.commit("Bo") // the second time there is nothing to commit
			}
			if got := repotest.Field(t, s.r, "prices", "1", "Total"); got != "9" {
				t.Errorf("the total %s was signed", got)
			}

			// A change in another table counts too.
			repotest.Apply(t, s.r, `{"op":"put","table":"products","key":"Rye","fields":{"Price":20}}`)
			repotest.Commit(t, s.r, "Dearer rye")
			s.wantColumn("Cy", all, "Total", "=45 =60 =4.5 =4")
			s.wantColumn("Cy", products, "Gross", "5.4 =24 0.96")
		})
	}
}

func TestSumsAndViewsUseTheShownResults(t *testing.T) {
	s := newOrderShop(t, "xlsx")
	s.edit("Bo", s.set("3", "Qty", "10"))
	must.Do(t, s.commit("Bo"))

	s.wantColumn("Bo", Request{View: View{Sort: "Total", Descending: true}}, "Total", "=45 15 9")
	s.wantColumn("Bo", Request{View: View{Filters: []Filter{{"Total", ">", "40"}}}}, "No", "3")
	s.wantColumn("Bo", Request{View: View{Filters: []Filter{{"Interest", "<", "3"}}}}, "No", "1")
	for column, want := range map[int]Summary{6: {Numbers: 3, Sum: "69"}, 9: {Numbers: 2, Sum: "5.52", Outdated: 1}} {
		got, err := s.session("Bo").Summarize(t.Context(), Request{Table: "prices", Count: 9}, column, column)
		if err != nil || got.Numbers != want.Numbers || strings.TrimSuffix(got.Sum, ".0") != want.Sum || got.Outdated != want.Outdated {
			t.Errorf("the sum of column %d is %+v, %v; want %+v", column, got, err, want)
		}
	}
}

func TestResultsAreOutdatedUntilTheyAreComputed(t *testing.T) {
	s := newOrderShop(t, "xlsx")
	s.edit("Bo", s.set("1", "Qty", "10"))
	s.cache.resultsWait = time.Nanosecond
	w := s.window("Bo", Request{})
	if mark := w.Rows[0].Marks[6]; w.IsCalculating != (mark.Formula == recalc.Outdated) || !w.IsCalculating && w.Rows[0].Cells[6] != "45" {
		t.Errorf("the total is %s, %+v", w.Rows[0].Cells[6], mark)
	}
}

func TestAnImportedWorkbookShowsNoOutdatedResult(t *testing.T) {
	file, err := os.Open("testdata/orders.xlsx")
	must.Do(t, err)
	defer file.Close()
	s := &shop{t: t, r: repotest.New(t)}
	s.cache.resultsWait = time.Minute
	req := repo.ImportRequest{Table: "prices", Format: "xlsx", Key: []string{"No"}, Sheet: "Orders", File: "o.xlsx"}
	_, err = s.r.Import(t.Context(), file, req)
	must.Do(t, err)
	repotest.Commit(t, s.r, "Import")

	s.edit("Bo", s.set("1", "Qty", "10"))
	s.wantColumn("Bo", Request{}, "Total", "=45 =15 =4.5")
}

// A workbook would keep the formula, and so lose an edit of its cell.
func TestAFormulaOfConstantsIsMarked(t *testing.T) {
	path := filepath.Join(t.TempDir(), "o.xlsx")
	must.Do(t, office.Edit(path, "Orders set A1 No|Qty 3|5 1|6 2|7"))
	z, err := zip.OpenReader(path)
	must.Do(t, err)
	defer z.Close()
	const part = "xl/worksheets/sheet1.xml"
	var file bytes.Buffer
	a := zipedit.New(z.File, func(err error) error { return err })
	a.Put(part, bytes.Replace(a.Part(part), []byte("<v>6</v>"), []byte("<f>2+4</f><v>6</v>"), 1))
	must.Do(t, a.Write(&file))

	s := &shop{t: t, r: repotest.New(t)}
	s.cache.resultsWait = time.Minute
	_, err = s.r.Import(t.Context(), &file, repo.ImportRequest{Table: "prices", Format: "xlsx", Key: []string{"No"}, File: "o.xlsx"})
	must.Do(t, err)
	repotest.Commit(t, s.r, "Import")
	for range 2 { // the second time from the cache
		for _, r := range s.window("Bo", Request{}).Rows {
			if isMarked := r.mark(1).Formula == recalc.Saved; isMarked != (r.Cells[1] == "6") {
				t.Errorf("the cell with %s has the mark %+v", r.Cells[1], r.mark(1))
			}
		}
	}
}

func TestDropDownListsAreOffered(t *testing.T) {
	for _, kind := range []string{"xlsx", "ods"} {
		s := newOrderShop(t, kind)
		_, err := s.session("Bo").Edit(t.Context(), "products", []Edit{{Do: Set, Row: "new-1", Column: "Name", Text: "Green tea"}})
		must.Do(t, err)
		if c := s.window("Bo", Request{}).Columns; c[1].List != "open" || c[4].List != "only" || c[2].List != "" || c[8].Formula != "=Day+term" {
			t.Errorf("%s: the columns are %+v, %+v and %+v", kind, c[1], c[4], c[8])
		}
		s.wantChoices("prices", "Status", "", "new paid sent")
		s.wantChoices("prices", "Status", "N", "new sent")
		s.wantChoices("prices", "Product", "tea", "Tea Green tea")
	}
}

func TestADraftRefusesValuesForFormulas(t *testing.T) {
	s := newOrderShop(t, "xlsx")
	first := s.window("Bo", Request{}).Block
	repotest.Apply(t, s.r, `{"op":"put","table":"prices","key":"1","fields":{"Qty":10,"Total":45}}`)
	repotest.Commit(t, s.r, "More")

	recall := Edit{Do: Recall, Row: s.row("Bo", "1").ID, Column: "Total", From: first}
	for _, e := range []Edit{s.set("1", "Total", "7"), s.set("new-1", "Total", "7"), recall} {
		_, err := s.session("Bo").Edit(t.Context(), "prices", []Edit{e})
		if err == nil || !strings.Contains(err.Error(), "Total is computed by a formula") {
			t.Errorf("%+v: %v", e, err)
		}
	}
	recall.Column = ""
	if undo := s.edit("Bo", recall); len(undo) != 1 || undo[0].Column != "Qty" {
		t.Errorf("the row's recall is undone by %+v", undo)
	}
}

func TestResultsForgetAnErasedValue(t *testing.T) {
	s := newOrderShop(t, "xlsx")
	repotest.Apply(t, s.r, `{"op":"put","table":"products","key":"Rye","fields":{"Price":777}}`)
	repotest.Commit(t, s.r, "A secret price")
	secret := repotest.Head(t, s.r)
	s.wantColumn("Bo", Request{}, "Price", "=4.5 =777 =4.5")
	repotest.Apply(t, s.r, `{"op":"put","table":"products","key":"Rye","fields":{"Price":6}}`)
	repotest.Commit(t, s.r, "Another price")
	_, err := s.r.Erase(t.Context(), repo.EraseRequest{Table: "products", Key: "Rye", Reason: "a secret"})
	must.Do(t, err)

	d, err := Open(t.Context(), s.r.Inside(), &s.cache, Viewer{Branch: "master", At: secret})
	must.Do(t, err)
	w, err := d.Window(t.Context(), Request{Table: "prices", Count: 9})
	must.Do(t, err)
	if shown := strings.Join(w.Rows[1].Cells, "|"); strings.Contains(shown, "777") {
		t.Errorf("the row is %s", shown)
	}
}
