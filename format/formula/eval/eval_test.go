package eval

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"
)

// testBook holds numbers, texts and truths, and formulas as texts that begin with an equals sign.
type testBook struct {
	sheets        []string
	cells         map[Place]any
	columns, rows int
}

func (b *testBook) put(at Place, content any) {
	if b.cells == nil {
		b.cells = map[Place]any{}
	}
	b.cells[at], b.columns, b.rows = content, max(b.columns, at.Column), max(b.rows, at.Row)
}

func (b *testBook) Sheet(name string) int            { return slices.Index(b.sheets, name) }
func (b *testBook) Extent(int) (int, int)            { return b.columns, b.rows }
func (b *testBook) Formula(at Place) (string, error) { return fmt.Sprint(b.cells[at]), nil }

func (b *testBook) Cell(at Place) (Value, bool) {
	switch v := b.cells[at].(type) {
	case float64:
		return numberOf(v), false
	case bool:
		return truthOf(v), false
	case string:
		return textOf(v), strings.HasPrefix(v, "=")
	}
	return Value{}, false
}

func smallBook() *testBook {
	b := &testBook{sheets: []string{"Orders", "Ann's list"}}
	for i, v := range []any{10.0, 4.5, "Tea", "1,5", nil, "=1/0", "=WEBSERVICE(C1)"} {
		b.put(Place{0, i + 1, 1}, v)
		b.put(Place{1, i + 1, 1}, v)
	}
	return b
}

func TestFormulasAreComputedOrRefused(t *testing.T) {
	for text, want := range map[string]string{
		`A1*B1`:                               "45",
		`IF(E1="";"a;b";1)`:                   "a;b",
		"IF(A1>1,\n\t2,\r\n3)":                "2",
		`0.1*3-0.3`:                           "0",
		`ROUND(2.675,2)+ROUNDDOWN(1,2)`:       "3.68",
		`VLOOKUP(10,'Ann''s list'!A:C,3,0)`:   "Tea",
		`_xlfn.XLOOKUP("tea",A1:C1,B1:D1)`:    "1,5",
		`_xlfn.XLOOKUP("t*",A1:C1,B1:D1,"-")`: "-",
		`COUNTIF(A:A,"")`:                     "1048575",
		`TODAY()`:                             "45351",
		`F1+1`:                                "#DIV/0!",
		`IFERROR(F1,0)`:                       "0",
		`IFERROR(G1,0)`:                       "aergo cannot compute the function WEBSERVICE",
		`IFERROR(D1*2,0)`:                     "aergo cannot compute with a number or date that is stored as text",
		`SUM((A1:B1>5)*A1:B1)`:                "aergo cannot compute with whole ranges",
		`SUMIF(A1:B1,1,A1:C1)`:                "aergo cannot compute with ranges of different sizes",
		`MATCH(5,A1:B1)`:                      "aergo cannot compute an approximate search in values that are not sorted",
		`I1+1`:                                "aergo cannot compute a formula that depends on its own result",
		`Other!A1`:                            "aergo cannot compute the reference Other!A1",
		`rate*2`:                              "aergo cannot compute the reference rate",
		`ABS()`:                               "aergo cannot compute ABS with these arguments",
		`(1+`:                                 "aergo cannot compute this formula",
		`1))`:                                 "aergo cannot compute this formula",
		strings.Repeat("(", maxFormulaBytes):  "aergo cannot compute such a long formula",
	} {
		b, at := smallBook(), Place{0, 9, 1}
		b.put(at, "="+text)
		v, err := New(t.Context(), b, time.Date(2024, 2, 29, 23, 0, 0, 0, time.UTC)).Cell(at)
		got := v.String()
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%.60s gives %s, want %s", text, got, want)
		}
	}
}

func TestTextsCannotGrowWithoutBound(t *testing.T) {
	for _, pattern := range []string{"=A%[1]d&A%[1]d", `=SUBSTITUTE(A%d,"x","xx")`} {
		b := &testBook{}
		b.put(Place{0, 1, 1}, "x")
		for row := 1; row < 60; row++ {
			b.put(Place{0, 1, row + 1}, fmt.Sprintf(pattern, row))
		}
		if _, err := New(t.Context(), b, time.Time{}).Cell(Place{0, 1, 60}); err == nil {
			t.Errorf("%s has a result", pattern)
		}
	}
}

func TestAChainOfFormulasCannotExhaustTheStack(t *testing.T) {
	b := &testBook{}
	for row := 1; row <= maxDepth; row++ {
		b.put(Place{0, 1, row}, fmt.Sprintf("=A%d+1", row+1))
	}
	if _, err := New(t.Context(), b, time.Time{}).Cell(Place{0, 1, 1}); err == nil {
		t.Error("the chain has a result")
	}
}

// cancellingBook ends a context when a formula reads its second column.
type cancellingBook struct {
	*testBook
	cancel func()
}

func (b cancellingBook) Cell(at Place) (Value, bool) {
	if at.Column == 2 {
		b.cancel()
	}
	return b.testBook.Cell(at)
}

func TestAnEndedContextStopsAFormula(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	b := cancellingBook{&testBook{columns: 16_000, rows: 1_000_000}, cancel}
	b.put(Place{0, 1, 1}, "=IFERROR(SUM(B:XFD),0)")
	if _, err := New(ctx, b, time.Time{}).Cell(Place{0, 1, 1}); !errors.Is(err, context.Canceled) {
		t.Errorf("the formula ends with %v", err)
	}
}

func FuzzFormula(f *testing.F) {
	for _, seed := range []string{
		`IF(A1>1,MID(C1,2,9),-B1%)`, `SUMPRODUCT((A1:B1>5)*A1:B1)`, `COUNTIFS(A1:C1,"<>t*")`, `INDEX(A1:C1,2)&TEXT(A1,"0.0")`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		b, at := smallBook(), Place{0, 9, 1}
		b.put(at, "="+text)
		if v, err := New(t.Context(), b, time.Time{}).Cell(at); err == nil && v.Kind == Empty {
			t.Errorf("%s has neither a result nor an error", text)
		}
	})
}
