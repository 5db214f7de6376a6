package worktree_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"aergo/format/docversion"
	"aergo/internal/test/must"
	"aergo/ops/importer/copies"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/worktree"
	"aergo/worktree/tracking"
)

const workbook, sheet = "stock.xlsx", "Sheet1"

// editWorkbook opens the workbook as a spreadsheet does, and saves it.
func (c *clone) editWorkbook(fn func(book *excelize.File) error) {
	c.t.Helper()
	book, err := excelize.OpenFile(filepath.Join(c.folder, workbook))
	must.Do(c.t, err)
	must.Do(c.t, errors.Join(fn(book), book.Save(), book.Close()))
}

// wantCells checks cells of a sheet. It compares a cell's formula if it has one, and otherwise its value.
func (c *clone) wantCells(sheet string, cells map[string]string) {
	c.t.Helper()
	book, err := excelize.OpenFile(filepath.Join(c.folder, workbook))
	must.Do(c.t, err)
	defer book.Close()
	for at, want := range cells {
		got, err := book.GetCellFormula(sheet, at)
		if got == "" && err == nil {
			got, err = book.GetCellValue(sheet, at)
		}
		if got != want || err != nil {
			c.t.Errorf("%s has %q in %s!%s, want %q: %v", filepath.Base(c.folder), got, sheet, at, want, err)
		}
	}
}

// commitWorkbook stages and commits the workbook, and reports whether its form has changed.
func (c *clone) commitWorkbook(side tracking.Side) (form bool, err error) {
	c.t.Helper()
	err = c.tree(func(w *worktree.Tree) error {
		w.Sharing.Share = worktree.ShareWorkbook
		taken, err := w.Stage(c.t.Context(), []string{workbook}, worktree.Request{Form: side})
		form = err == nil && taken[0].Form
		return err
	})
	if err == nil {
		_, err = c.api.Commit(c.t.Context(), repo.CommitRequest{Message: "edit"})
		c.writeWorkbook()
	}
	return form, err
}

func (c *clone) writeWorkbook() {
	c.t.Helper()
	must.Do(c.t, c.tree(func(w *worktree.Tree) error {
		done, err := w.Write(c.t.Context())
		for i := range done {
			err = errors.Join(err, done[i].Left)
		}
		return err
	}))
}

func (c *clone) pullWorkbook(from *clone) {
	c.t.Helper()
	pulled, err := c.api.Pull(c.t.Context(), repo.PullRequest{Remote: filepath.Join(from.folder, ".aergo")})
	if err != nil || len(pulled.Excluded) > 0 {
		c.t.Fatalf("the pull leaves out %v: %v", pulled.Excluded, err)
	}
	c.writeWorkbook()
}

// twoWithWorkbook returns two clones that share a workbook. Its first sheet has the given rows below a title,
// and its second sheet has a formula that sums them.
func twoWithWorkbook(t *testing.T, rows ...[]any) (ada, ben *clone) {
	t.Helper()
	user := func(name string) local.User { return local.User{Home: t.TempDir(), Identity: name} }
	ada, ben = &clone{t: t, folder: filepath.Join(t.TempDir(), "ada")}, &clone{t: t, folder: filepath.Join(t.TempDir(), "ben")}
	var err error
	ada.api, err = local.Init(t.Context(), ada.folder, user("ada"))
	must.Do(t, err)
	book := excelize.NewFile()
	_, err = book.NewSheet("Sums")
	must.Do(t, errors.Join(err, book.SetCellStr(sheet, "A1", "Our stock"), book.SetCellFormula("Sums", "A1", "SUM(Sheet1!C:C)")))
	for i := range rows {
		must.Do(t, book.SetSheetRow(sheet, "A"+string(rune('2'+i)), &rows[i]))
	}
	must.Do(t, errors.Join(book.SaveAs(filepath.Join(ada.folder, workbook)), book.Close()))
	_, err = ada.commitWorkbook("")
	must.Do(t, err)

	ben.api, _, err = local.Clone(t.Context(), ben.folder, user("ben"), repo.CloneRequest{From: filepath.Join(ada.folder, ".aergo")})
	must.Do(t, err)
	t.Cleanup(func() { must.Do(t, errors.Join(ada.api.Close(), ben.api.Close())) })
	ben.writeWorkbook()
	return ada, ben
}

func TestTheFormOfAWorkbookTravels(t *testing.T) {
	ada, ben := twoWithWorkbook(t, []any{"name", "sku", "price"}, []any{"tea", "T", 2}, []any{"rye", "R", 3})
	ben.wantCells(sheet, map[string]string{"A1": "Our stock", "A2": "name", "A3": "tea", "C4": "3"})
	ben.wantCells("Sums", map[string]string{"A1": "SUM(Sheet1!C:C)"})
	commit := func(c *clone, side tracking.Side, isForm bool) {
		t.Helper()
		if form, err := c.commitWorkbook(side); form != isForm || err != nil {
			t.Fatalf("the form has changed: %v, want %v: %v", form, isForm, err)
		}
	}

	// Edits of the table's cells and rows do not change the form. Nor do the cosmetic changes that another
	// program makes.
	ada.editWorkbook(func(b *excelize.File) error { return b.SetSheetRow(sheet, "A5", &[]any{"oat", "O", 4}) })
	ben.editWorkbook(func(b *excelize.File) error {
		return errors.Join(b.SetCellInt(sheet, "C3", 5), b.SetColWidth(sheet, "A", "C", 8.9),
			b.SetAppProps(&excelize.AppProperties{Application: "Other"}))
	})
	commit(ada, "", false)
	commit(ben, "", false)
	ada.pullWorkbook(ben)

	// A new formula changes the form. It is not written to a file with unstaged edits until they are
	// committed, and no edit is lost.
	ada.editWorkbook(func(b *excelize.File) error { return b.SetCellFormula("Sums", "A2", "MAX(Sheet1!C:C)") })
	commit(ada, "", true)
	ben.editWorkbook(func(b *excelize.File) error { return b.SetCellInt(sheet, "C4", 6) })
	ben.pullWorkbook(ada)
	ben.wantCells(sheet, map[string]string{"C4": "6", "A5": "oat"})
	commit(ben, "", false)
	ben.wantCells(sheet, map[string]string{"C3": "5", "C4": "6", "A5": "oat"})
	ben.wantCells("Sums", map[string]string{"A2": "MAX(Sheet1!C:C)"})

	// A conflicting edit of the form stays in the file until the user chooses a side. The choice does not
	// affect other cells.
	ada.editWorkbook(func(b *excelize.File) error {
		return errors.Join(b.SetCellStr(sheet, "A1", "Ada's"), b.SetCellStr("Sums", "B1", "checked"))
	})
	commit(ada, "", true)
	ben.editWorkbook(func(b *excelize.File) error { return b.SetCellStr(sheet, "A1", "Ben's") })
	ben.pullWorkbook(ada)
	if _, err := ben.commitWorkbook(""); !errors.Is(err, tracking.ErrForm) ||
		!strings.Contains(err.Error(), `Sheet1!A1 is "Ben's" in your file, but "Ada's" in the shared version`) {
		t.Fatalf("the error is %v", err)
	}
	commit(ben, tracking.Mine, true)
	ada.pullWorkbook(ben)
	ada.wantCells(sheet, map[string]string{"A1": "Ben's", "C4": "6"})
	for _, c := range []*clone{ada, ben} {
		c.wantCells("Sums", map[string]string{"B1": "checked"})
	}
}

func TestOtherSheetsMergeByCell(t *testing.T) {
	ada, ben := twoWithWorkbook(t, []any{"name", "sku", "price"}, []any{"tea", "T", 2}, []any{"rye", "R", 3})
	commit := func(c *clone, edit func(b *excelize.File) error) {
		t.Helper()
		c.editWorkbook(edit)
		_, err := c.commitWorkbook("")
		must.Do(t, err)
	}

	// As in a spreadsheet, Ben's range omits the row that Ada types below it. Ada's new sheet does not undo
	// Ben's cells.
	commit(ada, func(b *excelize.File) error {
		_, err := b.NewSheet("Plan")
		return errors.Join(err, b.SetSheetRow(sheet, "A5", &[]any{"oat", "O", 4}), b.SetCellStr("Sums", "B1", "=not a formula"))
	})
	commit(ben, func(b *excelize.File) error {
		return errors.Join(b.SetCellFormula("Sums", "B2", "SUM(Sheet1!C3:C4)+Sheet1!C4"), b.SetCellInt("Sums", "B3", 7))
	})
	ada.pullWorkbook(ben)
	ben.pullWorkbook(ada)
	for _, c := range []*clone{ada, ben} {
		c.wantCells("Sums", map[string]string{"B1": "=not a formula", "B2": "SUM(Sheet1!C3:C4)+Sheet1!C4", "B3": "7"})
		c.wantCells("Plan", map[string]string{"A1": ""})
	}

	// Saving a version from before a pull must not revert the pulled changes.
	old, err := os.ReadFile(filepath.Join(ada.folder, workbook))
	must.Do(t, err)
	commit(ben, func(b *excelize.File) error { return b.SetCellStr("Sums", "C1", "Ben's") })
	ada.pullWorkbook(ben)
	must.Do(t, os.WriteFile(filepath.Join(ada.folder, workbook), old, 0o644))
	commit(ada, func(b *excelize.File) error { return b.SetCellStr("Sums", "C2", "Ada's") })
	ada.wantCells("Sums", map[string]string{"C1": "Ben's", "C2": "Ada's"})

	// Two different values for one cell conflict in that cell only.
	commit(ada, func(b *excelize.File) error { return b.SetCellInt("Sums", "B3", 8) })
	commit(ben, func(b *excelize.File) error {
		return errors.Join(b.SetCellInt("Sums", "B3", 9), b.SetCellValue("Sums", "B1", nil))
	})
	pulled, err := ada.api.Pull(t.Context(), repo.PullRequest{Remote: filepath.Join(ben.folder, ".aergo")})
	if err != nil || len(pulled.Excluded) != 1 || pulled.Excluded[0].Field != "Sums!B3" {
		t.Fatalf("the pull leaves out %+v: %v", pulled.Excluded, err)
	}
	ada.writeWorkbook()
	ada.wantCells("Sums", map[string]string{"B1": "", "B3": "8"})
}

// Some programs drop the document property that holds the version. The base version must then be inferred
// from the cells.
func TestAWorkbookWithoutItsVersion(t *testing.T) {
	ada, ben := twoWithWorkbook(t, []any{"name", "sku", "price"}, []any{"tea", "T", 2})
	set := func(c *clone, cell, text string) error {
		t.Helper()
		c.editWorkbook(func(b *excelize.File) error {
			return errors.Join(b.SetCellStr("Sums", cell, text), b.SetCustomProps(excelize.CustomProperty{Name: docversion.Property}))
		})
		_, err := c.commitWorkbook("")
		return err
	}

	must.Do(t, set(ben, "B1", "Ben's"))
	ada.pullWorkbook(ben)
	must.Do(t, set(ada, "B2", "Ada's")) // next to Ben's cell, which Ada has seen
	ben.pullWorkbook(ada)
	if err := set(ben, "B2", "Ben's"); !errors.Is(err, copies.ErrQuestion) {
		t.Errorf("a cell is replaced with no sign that it was seen: %v", err)
	}
}

func TestAWorkbookWithoutAKeyHasAForm(t *testing.T) {
	ada, ben := twoWithWorkbook(t, []any{"day", "text", "amount"}, []any{"Mon", "tea", 2}, []any{"Mon", "tea", 2})
	ben.wantCells(sheet, map[string]string{"A1": "Our stock", "A2": "day", "B4": "tea", "D2": "", "D3": ""})
	for amount, c := range []*clone{ada, ben} {
		c.editWorkbook(func(b *excelize.File) error { return b.SetSheetRow(sheet, "A5", &[]any{"Tue", "rye", 3 + amount}) })
		if form, err := c.commitWorkbook(""); form || err != nil {
			t.Fatalf("the form has changed: %v: %v", form, err)
		}
	}
	ben.pullWorkbook(ada)
	ben.wantCells(sheet, map[string]string{"B5": "rye", "B6": "rye", "B7": ""})
}

func TestRowsWithoutAKeyKeepTheirLinks(t *testing.T) {
	ada, ben := twoWithWorkbook(t, []any{"day", "text", "amount"}, []any{"Mon", "oat", 1}, []any{"Mon", "tea", 2}, []any{"Mon", "tea", 2})
	const link = "https://example.org/receipt"
	for _, edit := range []func(b *excelize.File) error{
		func(b *excelize.File) error {
			return errors.Join(b.SetCellHyperLink(sheet, "B4", link, "External"),
				b.SetDefinedName(&excelize.DefinedName{Name: "title", RefersTo: "Sheet1!$A$1"}))
		},
		func(b *excelize.File) error { return b.RemoveRow(sheet, 3) },
	} {
		ada.editWorkbook(edit)
		_, err := ada.commitWorkbook("")
		must.Do(t, err)
	}
	ben.pullWorkbook(ada)
	ben.editWorkbook(func(b *excelize.File) error {
		for at, want := range map[string]string{"B3": link, "B4": ""} {
			if _, got, err := b.GetCellHyperLink(sheet, at); err != nil || got != want {
				t.Errorf("%s leads to %q, want %q: %v", at, got, want, err)
			}
		}
		return nil
	})
}
