package workbook

import (
	"strings"
	"testing"

	"aergo/format"
	"aergo/table/value"
)

// cellsOf returns the cells of a row, which | separates. A formula begins with =.
func cellsOf(row string) (cells []Cell) {
	for text := range strings.SplitSeq(row, "|") {
		c := Cell{SheetCell: format.SheetCell{Text: text, IsText: !value.IsDecimal([]byte(text))}}
		if formula, ok := strings.CutPrefix(text, "="); ok {
			c.Formula, c.IsFormula = formula, true
		}
		cells = append(cells, c)
	}
	return cells
}

func TestTotalsAreFoundByTheirFormulas(t *testing.T) {
	for rows, want := range map[string]int{ // the first of them is row 2
		"a|1 b|2 Due|=SUM(B2:B3)":                           4,
		"a|1 Mean|=AVERAGE($B$2:$B$2)":                      3,
		"a|1 b|2 Net|=SUM(B2:B3) Tax|=B4/5 Gross|=B4+B5 ok": 4,
		"a|1 Group|=SUM(B2:B2) b|2 Group|=SUM(B4:B4)":       0,
		"a|1 Group|=SUM(B2:B2) b|=Prices!B3":                0,
		"a|1 b|=MAX(B$2:B2)+1":                              0,
		"a|=COUNTIF(A2:A2,A2) b|=COUNTIF(A2:A2,A3)":         0,
		"a|1|1 b|=SUM(B2:B2)|5":                             0,
		"a|1 b|2 c|=SUM(B2:B4)":                             0,
		"a|1 b":                                             0,
	} {
		var f totalsFinder
		for i, row := range strings.Fields(rows) {
			f.add(i+2, cellsOf(row))
		}
		if f.start != want {
			t.Errorf("%s: the totals begin in row %d, want %d", rows, f.start, want)
		}
	}
}

func TestOnlyAHeaderOfTwoRowsIsJoined(t *testing.T) {
	for _, c := range []struct {
		upper, lower string
		header       int
		known, want  string
	}{
		{"Name|Score", "|Math|Art", 1, "", "Name|Math|Art"},
		{"Name|Score", "|Math|Art", 2, "", "Name|Math|Art"},
		{"Name|Score", "|Math", 1, "Name Math", "Name|Math"},
		{"Name|Score", "|Math|Art", 1, "Name Score", "Name|Score"},
		{"Name|Score", "|Math|Art", 2, "index Math Art", "|Math|Art"},
		{"Title", "|Math|Art", 2, "", "|Math|Art"},
		{"Title|||Today", "Name|Math|Art", 2, "", "Name|Math|Art"},
		{"Name|Math|Art", "|1|2|remark", 1, "", "Name|Math|Art"},
	} {
		rows := map[int][]string{1: strings.Split(c.upper, "|"), 2: strings.Split(c.lower, "|")}
		p := Location{Header: c.header, Names: rows[c.header]}
		p.joinHeaderRows(rows, format.Options{Key: strings.Fields(c.known)})
		if got := strings.Join(p.Names, "|"); got != c.want {
			t.Errorf("%+v: the names are %s", c, got)
		}
	}
}
