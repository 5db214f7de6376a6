package sheet

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/xuri/excelize/v2"

	"aergo/format/locale"
	"aergo/format/numfmt"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/ops/display"
	"aergo/repo"
	"aergo/table"
	"aergo/table/value"
)

// newBookShop returns a shop whose prices come from a workbook. The ODS file is the XLSX file after
// LibreOffice has converted it.
func newBookShop(t *testing.T, kind string) *shop {
	t.Helper()
	data, err := os.ReadFile("testdata/prices." + kind)
	must.Do(t, err)
	s := &shop{t: t, r: repotest.New(t)}
	req := repo.ImportRequest{Table: "prices", Format: kind, Key: []string{"sku"}, Sheet: "Prices", File: "prices." + kind}
	_, err = s.r.Import(t.Context(), bytes.NewReader(data), req)
	must.Do(t, err)
	repotest.Commit(t, s.r, "Add prices")
	return s
}

func (s *shop) typed(key, column, text string) Edit {
	e := s.set(key, column, text)
	e.Formatted = true
	return e
}

func wantCells(t *testing.T, got []string, want string) {
	t.Helper()
	if text := strings.Join(got, "|"); text != want {
		t.Errorf("got  %s\nwant %s", text, want)
	}
}

func TestValuesLookAsInTheWorkbook(t *testing.T) {
	for _, kind := range []string{"xlsx", "ods"} {
		s := newBookShop(t, kind)
		wantCells(t, s.row("Bo", "A2").Cells, "A2|Éclair|1200.5|0.337524264596088|2024-02-14|false|2.5|-1234.5")
		wantCells(t, s.row("Bo", "A2").Shown, "A2|Éclair|$1,200.50|33.8%|14 Feb 2024|false|2.5 kg|€ (1,234.50)")
		wantCells(t, s.row("Bo", "A2").Exact, "A2|Éclair|$1,200.50|33.7524264596088%|14 Feb 2024|false|2.5 kg|-€ 1,234.50")
		wantCells(t, s.row("Bo", "A1").Shown[6:], "1.3 kg|€ -")
		wantCells(t, s.row("Bo", "A4").Shown[2:3], "£24") // the cell has a format of its own
		wantCells(t, s.window("Bo", Request{}).Columns[5].Checkbox, "false|true")

		found := s.window("Bo", Request{View: View{Search: "$1,2", Formatted: true, Filters: []Filter{{"margin", ">", "33"}}}})
		if found.Total != 1 || found.Rows[0].Key != "A2" {
			t.Errorf("%s: the search finds %s", kind, asJSON(t, found.Rows))
		}
	}
}

func TestFormatsFollowRenamesAndDetails(t *testing.T) {
	s := newBookShop(t, "xlsx")
	repotest.Apply(t, s.r, `{"op":"put","table":"aergo-files","key":"prices.xlsx","fields":{"Prices!C[A1] format":"<numFmt numFmtId=\"9\"/>"}}`)
	_, err := s.r.Execute(t.Context(), repo.ExecuteRequest{SQL: "ALTER TABLE prices RENAME COLUMN margin TO gain"}, nil)
	must.Do(t, err)
	repotest.Commit(t, s.r, "Rename and format")
	wantCells(t, s.row("Bo", "A1").Shown[2:4], "935%|31.0%")

	repotest.Apply(t, s.r, `{"op":"put","table":"aergo-files","key":"prices.xlsx","fields":{"workbook":"damaged"}}`)
	repotest.Commit(t, s.r, "Damage the form")
	if row := s.row("Bo", "A1"); row.Shown != nil || row.Cells[2] != "9.35" {
		t.Errorf("without a form the row is %+v", row)
	}
}

func TestFormatsFollowARenamedTable(t *testing.T) {
	s := newBookShop(t, "xlsx")
	_, err := s.r.Execute(t.Context(), repo.ExecuteRequest{SQL: "ALTER TABLE prices RENAME TO goods"}, nil)
	must.Do(t, err)
	repotest.Commit(t, s.r, "Rename the table")
	wantCells(t, s.window("Bo", Request{Table: "goods"}).Rows[0].Shown[2:4], "$9.35|31.0%")
}

func TestTypingFollowsTheNumberFormat(t *testing.T) {
	s := newBookShop(t, "xlsx")
	for _, c := range []struct{ column, typed, want string }{
		{"margin", "31.1%", "0.311"}, {"margin", "12", "0.12"}, {"margin", "12.3456789%", "0.123456789"}, {"margin", "$5", "refused"},
		{"price", "$1,200.50", "1200.50"}, {"price", "1,200", "1200"}, {"price", "0.125", "0.125"}, {"price", "-$3", "-3"},
		{"price", "€5", "refused"}, {"price", "9,35", "refused"}, {"weight", "7.25 kg", "7.25"}, {"weight", "7 lb", "7 lb"},
		{"balance", "€ (12.50)", "-12.50"}, {"balance", "€ -", "0"}, {"active", "FALSE", "false"},
		{"since", "2 Mar 2025", "2025-03-02"}, {"since", "2025-12-31", "2025-12-31"}, {"since", "1/2/2025", "refused"},
	} {
		got := "refused"
		if _, err := s.session("Bo").Edit(t.Context(), "prices", []Edit{s.typed("A3", c.column, c.typed)}); err == nil {
			at := slices.IndexFunc(s.window("Bo", Request{}).Columns, func(column *Column) bool { return column.Name == c.column })
			got = s.row("Bo", "A3").Cells[at]
		}
		if got != c.want {
			t.Errorf("%q in %s is %s, want %s", c.typed, c.column, got, c.want)
		}
	}

	s.edit("Cy", s.set("A3", "margin", "12")) // programs write plain values
	wantCells(t, s.row("Cy", "A3").Shown[3:4], "1200.0%")
}

func TestEditingNeverRounds(t *testing.T) {
	s := newBookShop(t, "xlsx")
	w := s.window("Bo", Request{})
	for _, row := range w.Rows {
		for i, text := range row.Exact {
			s.edit("Bo", Edit{Do: Set, Row: row.ID, Column: w.Columns[i].Name, Text: text + strings.Repeat(" ", i/2), Formatted: true})
		}
	}
	if pending := s.window("Bo", Request{}).Pending; len(pending) > 0 {
		t.Errorf("typing the exact texts has changed %+v", pending)
	}

	// The old and the new value are both displayed as 31.0%, so the history must show all digits.
	s.edit("Bo", s.typed("A1", "margin", "31%"))
	must.Do(t, s.commit("Bo"))
	h, err := s.session("Cy").History(t.Context(), "prices", w.Rows[0].ID, "margin")
	must.Do(t, err)
	var got []string
	for _, c := range h.Commits {
		got = append(got, c.Author, c.Message, c.Cells[0].WasShown, c.Cells[0].NowShown)
	}
	wantCells(t, append(got, h.Title), "Bo|By Bo|31.0497237569061%|31.0%|ada|Add prices||31.0%|Glue")
}

// The fuzzer seldom builds a format of several sections, so these are put together from whole tokens.
func TestExactTextsReadBackInRandomFormats(t *testing.T) {
	tokens := [][]string{
		strings.Fields(`0 0 0.00 #,##0 00 #.# General ; ; ; - ( ) % "%" "g" "5" "-1" "." "," , $ € + "e" [Red] _) "Rs." ?/? /8 E+00 [<5]`),
		strings.Fields(`d dd ddd m mm mmm mmmm yy yyyy yyyy h mm ss AM/PM .0 / - - . : "T" "n/a" ; [h]`),
	}
	texts := []string{
		"0", "5", "(1)", "-15", "-0.5", "1,234", "-1234567.125", "15%", "1e-62", "1e76", "1e78%", "1e152", "1e155%",
		"2025-02-03", "1950-11-12", "2001-01-11", "0001-12-31", "n/a",
	}
	rng := random.New(t)
	for range tier.Rounds(t, 20_000) {
		var code strings.Builder
		from := append([]string{" ", "\t"}, tokens[rng.IntN(2)]...)
		for range 1 + rng.IntN(7) {
			code.WriteString(from[rng.IntN(len(from))])
		}
		checkTyping(t, texts[rng.IntN(len(texts))], code.String())
	}
}

// FuzzTyping checks that the exact text of every accepted value parses back to the same value.
func FuzzTyping(f *testing.F) {
	for _, text := range []string{"9,35", "1.234,5", "15%", "(3)", "2.3.2025", "WAHR", "1e400", "€ 5", "0.00049", "1950-02-03"} {
		f.Add(text, "")
		for _, code := range []string{"0.0%", `#,##0" kg";(0);"-"`, "0.0,,\\M", `0"%"`, "yy/mm/dd", "mmm-yy", "00000", "#.##"} {
			f.Add(text, code)
		}
	}
	f.Add("(1)", `0"g";"-"`)
	f.Add("2025-02-03", "yyyy-dd-mm")
	f.Fuzz(checkTyping)
}

func checkTyping(t *testing.T, text, code string) {
	formats := []display.Format{
		{Number: numfmt.Parse(code)}, {Notation: locale.Style{After: "%"}},
		{Notation: locale.Style{Decimal: ",", Group: ".", After: " €", True: "WAHR", False: "FALSCH"}},
	}
	for _, kind := range []value.Type{value.TypeDecimal, value.TypeInteger, value.TypeBool, value.TypeText, value.TypeDate} {
		c := &Column{declared: table.Column{Type: kind, Found: true}}
		for _, format := range formats {
			if kind.IsDate() && format.Notation.Decimal != "" {
				format.Notation.Date = "%d.%m.%Y"
			}
			enc, err := c.parse(format, text, nil)
			if err != nil || kind == value.TypeText && format.Number != nil { // number formats do not apply to texts
				continue
			}
			format.Shown(enc)
			again, err := c.parse(format, format.Exact(enc), nil)
			if err != nil || !sameValue(again, enc) {
				t.Errorf("%s in %q: %q is edited as %q, which means %q: %v",
					kind, code, text, format.Exact(enc), cmp.Or(c.text(again), "nothing"), err)
			}
		}
	}
}

func TestNumbersAndDatesAmongTextsHaveTheirFormats(t *testing.T) {
	f := excelize.NewFile()
	for i, v := range []any{"strength", "1.0 M", 0.7, "Concentrated", 45000, "0.5", 3, "6.0 M"} {
		must.Do(t, f.SetSheetRow("Sheet1", fmt.Sprint("A", i+1), &[]any{fmt.Sprint("A", i), v}))
	}
	must.Do(t, f.SetCellStr("Sheet1", "A1", "sku"))
	for cell, code := range map[string]string{"B3": "0%", "B5": "d mmm yyyy", "B6": "0%"} {
		style, err := f.NewStyle(&excelize.Style{CustomNumFmt: &code})
		must.Do(t, errors.Join(err, f.SetCellStyle("Sheet1", cell, cell, style)))
	}
	data, err := f.WriteToBuffer()
	must.Do(t, errors.Join(err, f.Close()))
	s := &shop{t: t, r: repotest.New(t)}
	_, err = s.r.Import(t.Context(), data, repo.ImportRequest{Table: "prices", Format: "xlsx", Key: []string{"sku"}, File: "prices.xlsx"})
	must.Do(t, err)
	repotest.Commit(t, s.r, "Add acids")

	shown := func(key string) []string {
		row := s.row("Bo", key)
		if row.Shown == nil {
			return row.Cells[1:]
		}
		return row.Shown[1:]
	}
	wantCells(t, slices.Concat(shown("A1"), shown("A2"), shown("A4"), shown("A5"), shown("A6")), "1.0 M|70%|15 Mar 2023|0.5|3")
	for _, c := range [][4]string{
		{"A2", "2", "0.02", "2%"}, {"A2", "12.50%", "0.125", "13%"}, {"A2", "2 M", "2 M", "2 M"}, {"A1", "2", "2", "2"},
		{"A4", "2 Mar 2025", "2025-03-02", "2 Mar 2025"}, {"A4", "soon", "soon", "soon"}, {"A5", "2", "2", "2"},
	} {
		s.edit("Bo", s.typed(c[0], "strength", c[1]))
		wantCells(t, slices.Concat(s.row("Bo", c[0]).Cells[1:], shown(c[0])), c[2]+"|"+c[3])
	}
}
