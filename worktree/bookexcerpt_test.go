package worktree_test

import (
	"archive/zip"
	"bytes"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/xuri/excelize/v2"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/derived"
	"aergo/table/value"
	"aergo/worktree"
)

const bookRows = 400

// largeWorkbook creates and edits a workbook with shared strings, styles, hyperlinks, and formulas on a
// second sheet.
type largeWorkbook struct {
	t        *testing.T
	isFilled bool // the table has a column of formulas, of which some are shared and one reads other rows
}

func (b largeWorkbook) bytesOf(f *excelize.File) []byte {
	out, err := f.WriteToBuffer()
	must.Do(b.t, err)
	return out.Bytes()
}

func (b largeWorkbook) file(r *rand.Rand) []byte {
	f := excelize.NewFile()
	bold, err := f.NewStyle(&excelize.Style{Font: &excelize.Font{Bold: true}})
	must.Do(b.t, err)
	must.Do(b.t, f.SetSheetRow("Sheet1", "A1", &[]any{"id", "name", "amount"}))
	for i, n := range r.Perm(bookRows) {
		must.Do(b.t, f.SetSheetRow("Sheet1", fmt.Sprint("A", i+2), &[]any{n + 1, fmt.Sprint("name", n), float64(n) + 0.25}))
	}
	must.Do(b.t, f.SetCellStyle("Sheet1", "B2", "B160", bold)) // a majority within an excerpt, but not in the table
	for row := 210; row < 340; row += 10 {
		name, err := f.GetCellValue("Sheet1", fmt.Sprint("B", row))
		must.Do(b.t, err)
		must.Do(b.t, f.SetCellHyperLink("Sheet1", fmt.Sprint("B", row), "https://example.org/"+name, "External"))
	}
	if b.isFilled {
		b.fillColumn(f)
	}
	_, err = f.NewSheet("Sums")
	must.Do(b.t, err)
	must.Do(b.t, f.SetCellStr("Sums", "A1", "Total"))
	must.Do(b.t, f.SetCellFormula("Sums", "B1", "SUM(Sheet1!C:C)"))
	must.Do(b.t, f.SetCellFormula("Sums", "B2", "Sheet1!C250"))
	return b.bytesOf(f)
}

func (b largeWorkbook) fillColumn(f *excelize.File) {
	must.Do(b.t, f.SetCellStr("Sheet1", "D1", "twice"))
	for row := 2; row <= bookRows+1; row++ {
		must.Do(b.t, f.SetCellValue("Sheet1", fmt.Sprint("D", row), row))
		must.Do(b.t, f.SetCellFormula("Sheet1", fmt.Sprint("D", row), fmt.Sprintf("C%d*2", row)))
	}
	kind, area := excelize.STCellFormulaTypeShared, "D230:D320"
	must.Do(b.t, f.SetCellFormula("Sheet1", "D230", "C230*2", excelize.FormulaOpts{Type: &kind, Ref: &area}))
	must.Do(b.t, f.SetCellFormula("Sheet1", "D350", "SUM(C2:C350)"))
}

func (b largeWorkbook) edit(r *rand.Rand, data []byte, isMild bool) (edited []byte, how string) {
	f, err := excelize.OpenReader(bytes.NewReader(data))
	must.Do(b.t, err)
	row := 2 + r.IntN(bookRows)
	at := func(column string) string { return fmt.Sprint(column, row) }
	edits := []func() error{
		func() error { return f.SetCellStr("Sheet1", at("B"), fmt.Sprint("v", r.IntN(1000))) },
		func() error { return f.SetCellValue("Sheet1", at("C"), float64(r.IntN(1000))+0.75) },
		func() error { return f.SetCellValue("Sheet1", at("C"), []any{nil, "n/a", 7, true}[r.IntN(4)]) },

		func() error {
			return f.SetCellValue("Sheet1", at("A"), []any{1 + r.IntN(bookRows), 9999, nil}[r.IntN(3)])
		},
		func() error { return f.SetCellStyle("Sheet1", at("B"), at("B"), r.IntN(2)) },
		func() error { return f.SetCellFormula("Sheet1", at("C"), at("A")+"*2") },
		func() error { return f.SetCellFormula("Sums", "B2", "Sheet1!"+at("C")) },
		func() error { return f.SetCellStr("Sums", "A1", at("Total")) },
		func() error { return f.SetCellStr("Sheet1", at("E"), "beside") },
		func() error { return f.SetCellHyperLink("Sheet1", at("B"), "https://example.org/other", "External") },
		func() error {
			return f.SetCellRichText("Sheet1", at("B"), []excelize.RichTextRun{{Text: "a", Font: &excelize.Font{Bold: true}}})
		},
		func() error { return f.RemoveRow("Sheet1", row) },
		func() error { return f.SetRowVisible("Sheet1", row, false) },
	}
	kind := r.IntN(len(edits))
	if isMild {
		kind = r.IntN(3)
	}
	must.Do(b.t, edits[kind]())
	edited = b.bytesOf(f)
	if r.IntN(2) == 0 {
		edited = b.withTextsReversed(edited)
	}
	return edited, fmt.Sprintf("edit %d of row %d", kind, row)
}

func (b largeWorkbook) parts(data []byte) (names []string, parts map[string]string) {
	z, err := zip.NewReader(bytes.NewReader(data), int64(len(data)))
	must.Do(b.t, err)
	parts = map[string]string{}
	for _, f := range z.File {
		r, err := f.Open()
		must.Do(b.t, err)
		text, err := io.ReadAll(r)
		must.Do(b.t, err)
		names, parts[f.Name] = append(names, f.Name), string(text)
	}
	slices.Sort(names)
	return names, parts
}

// withTextsReversed reverses the order of the workbook's shared strings, as spreadsheet programs may renumber
// them when they save.
func (b largeWorkbook) withTextsReversed(data []byte) []byte {
	names, parts := b.parts(data)
	item, reference := regexp.MustCompile(`<si>.*?</si>`), regexp.MustCompile(`t="s"><v>\d+`)
	items := item.FindAllString(parts["xl/sharedStrings.xml"], -1)
	left := len(items)
	parts["xl/sharedStrings.xml"] = item.ReplaceAllStringFunc(parts["xl/sharedStrings.xml"], func(string) string {
		left--
		return items[left]
	})

	var out bytes.Buffer
	w := zip.NewWriter(&out)
	for _, name := range names {
		f, err := w.CreateHeader(&zip.FileHeader{Name: name})
		must.Do(b.t, err)
		_, err = io.WriteString(f, reference.ReplaceAllStringFunc(parts[name], func(match string) string {
			n, _ := strconv.Atoi(strings.TrimPrefix(match, `t="s"><v>`))
			return fmt.Sprint(`t="s"><v>`, len(items)-1-n)
		}))
		must.Do(b.t, err)
	}
	must.Do(b.t, w.Close())
	return out.Bytes()
}

func (b largeWorkbook) change(r *rand.Rand) table.Spec {
	spec := putName(key.Int(int64(1+r.IntN(bookRows+20))), fmt.Sprint("put", r.IntN(1000)))
	switch r.IntN(10) {
	case 0:
		spec.Code, spec.Fields = table.Del, nil
	case 1, 2, 3:
		amount, _ := value.ParsePlain(nil, value.TypeDecimal, []byte("3.25"))
		spec.Fields = []value.Field{{Name: "amount", Enc: amount}}
	}
	return spec
}

// show returns the parts of a workbook for comparison. It omits the custom properties, which hold the
// workbook's version hash.
func (b largeWorkbook) show(data []byte) string {
	_, parts := b.parts(data)
	delete(parts, "docProps/custom.xml")
	return fmt.Sprint(parts)
}

func TestExcerptsOfWorkbooksGiveTheResultsOfWholeFiles(t *testing.T) {
	excerpts, rounds := 0, tier.Rounds(t, 7)
	random.Each(t, rounds, func(t *testing.T, seed uint64) {
		r, b := rand.New(rand.NewPCG(seed, 0)), largeWorkbook{t: t}
		data, p := b.file(r), &ledgerPair{t: t}
		p.excerpted = newLedger(t, "t.xlsx", smallPieces, data, worktree.Request{})
		p.whole = newLedger(t, "t.xlsx", noPieces, data, worktree.Request{})
		p.runRandomSteps(r, b)
		excerpts += p.excerpted.excerpts
		t.Logf("%d comparisons of excerpts", p.excerpted.excerpts)
	})
	if excerpts < rounds {
		t.Errorf("only %d comparisons in %d rounds have read excerpts", excerpts, rounds)
	}
}

func TestExcerptsOfFilledColumnsGiveTheResultsOfWholeFiles(t *testing.T) {
	excerpts, rounds := 0, tier.Rounds(t, 7)
	random.Each(t, rounds, func(t *testing.T, seed uint64) {
		r, b := rand.New(rand.NewPCG(seed, 0)), largeWorkbook{t: t, isFilled: true}
		data, p := b.file(r), &ledgerPair{t: t}
		p.excerpted = newLedger(t, "t.xlsx", smallPieces, data, worktree.Request{})
		p.whole = newLedger(t, "t.xlsx", noPieces, data, worktree.Request{})
		p.runRandomSteps(r, b)
		excerpts += p.excerpted.excerpts
	})
	if excerpts < rounds {
		t.Errorf("only %d comparisons in %d rounds have read excerpts", excerpts, rounds)
	}
}

func TestAnEditInExcerptsRecordsTheResultsOfAllRows(t *testing.T) {
	b, p := largeWorkbook{t: t, isFilled: true}, &ledgerPair{t: t}
	data := b.file(rand.New(rand.NewPCG(1, 0)))
	p.excerpted = newLedger(t, "t.xlsx", smallPieces, data, worktree.Request{})
	p.whole = newLedger(t, "t.xlsx", noPieces, data, worktree.Request{})
	p.wantSame("add", func(l *ledger) string {
		f, err := excelize.OpenReader(bytes.NewReader(l.read()))
		must.Do(t, err)
		must.Do(t, f.SetCellValue("Sheet1", "C205", 7.75))
		l.save(b.bytesOf(f))
		status := l.status()
		result, err := l.stage()
		must.Do(t, err)
		facts := 0
		must.Do(t, l.api.Rows(t.Context(), derived.Table, "", func(row repo.Row) error {
			facts += len(row.Data)
			return nil
		}))
		return fmt.Sprint(status, result, facts, l.contents())
	})
	if p.excerpted.excerpts == 0 {
		t.Error("the whole workbook was compared")
	}
}

func TestANewWorkbookMayBeRefusedBeforeItIsRead(t *testing.T) {
	l := newPlainLedger(t, noPieces)
	path := filepath.Join(l.folder, "huge.xlsx")
	must.Do(t, os.WriteFile(path, []byte("reading this would fail"), 0o644))
	err := l.tree(func(w *worktree.Tree) error {
		w.CheckWorkbook = func(at string) error { return fmt.Errorf("%s: %w", at, syscall.ENOMEM) }
		_, err := w.Stage(t.Context(), []string{"huge.xlsx"}, worktree.Request{})
		return err
	})
	if !errors.Is(err, syscall.ENOMEM) || !strings.Contains(err.Error(), path) {
		t.Errorf("staging ends with %v", err)
	}
}

func TestTheFormOfAnEditedWorkbookIsComparedInExcerpts(t *testing.T) {
	b := largeWorkbook{t: t}
	l := newLedger(t, "t.xlsx", smallPieces, b.file(rand.New(rand.NewPCG(1, 0))), worktree.Request{})
	f, err := excelize.OpenReader(bytes.NewReader(l.read()))
	must.Do(t, err)
	must.Do(t, f.SetCellValue("Sheet1", "C205", 7.75))
	l.save(b.bytesOf(f))
	must.Do(t, l.tree(func(w *worktree.Tree) error {
		_, err := w.Status(l.context()) // as aergo diff does
		must.Do(t, err)
		changes, err := w.FormChanges(l.context(), l.name)
		if len(changes) > 0 || !w.HasExcerpts(l.name) {
			t.Errorf("the form has the changes %v, or the whole workbook was read", changes)
		}
		return err
	}))
}
