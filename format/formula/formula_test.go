package formula

import (
	"regexp"
	"strings"
	"testing"
)

func TestRewriteVisitsOnlyReferences(t *testing.T) {
	for text, want := range map[string]string{
		`SUM($B$2:B9)*c7`:                    `SUM(<$B$2:B9>)*<C7>`,
		`A:C+$2:$5`:                          `<A:C>+<$2:$5>`,
		`'Bo''s list'!A1+Größe!B2`:           `'Bo''s list'!<Bo's list A1>+Größe!<Größe B2>`,
		`"A1"&"say ""B2"""&LOG10(1E5)+Q1x`:   `"A1"&"say ""B2"""&LOG10(1E5)+Q1x`,
		`Tab1[[#This Row],[Q1 '[B2']]]+A1`:   `Tab1[[#This Row],[Q1 '[B2']]]+<A1>`,
		`[1]sales!A1+'[2]a b'!A1+Jan:Dec!A1`: `[1]sales!A1+'[2]a b'!A1+Jan:Dec!A1`,
		`#REF!+#DIV/0!+XFE1+A1048577+A0`:     `#REF!+#DIV/0!+XFE1+A1048577+A0`,
		`A1:INDEX(B:B,3)`:                    `<A1>:INDEX(<B:B>,3)`,
	} {
		got := Rewrite(text, func(r Ref) string { return "<" + strings.TrimSpace(r.Sheet+" "+r.String()) + ">" })
		if got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestCopyShiftsRelativeReferences(t *testing.T) {
	if got := Copy("SUM($A$1:B2)+C$3+$D4+A:A+A1", 1, -1); got != "SUM($A$1:C1)+D$3+$D3+B:B+#REF!" {
		t.Error(got)
	}
	if Shape("B2*$C$1", 2) != Shape("B9*$C$1", 9) || Shape("B2", 2) == Shape("B2", 3) {
		t.Error("a shape is not that of copies alone")
	}
}

func TestReferencesFollowRows(t *testing.T) {
	m := Move{Sheet: "S", Header: 1, Last: 6, Gone: []int{3}, Added: 3}
	for _, c := range []struct {
		text string
		row  int
		want string
	}{
		{"A1+A2+A4+A7", 0, "A1+A2+A3+A9"},
		{"B2:B6+B2:B5+B2:B100+B:B+B2:B1048576", 0, "B2:B8+B2:B4+B2:B102+B:B+B2:B1048576"},
		{"A6:C6+other!B2:B6+s!B3:B4", 0, "A5:C5+other!B2:B6+s!B3:B3"},
		{"B3", 0, "#REF!"},
		{"B3+C4", 4, "B2+C3"},
		{"B$2:B6+B$2:B$6", 6, "B$2:B5+B$2:B$8"},
	} {
		if got := Rewrite(c.text, func(r Ref) string { return m.Ref(r, "S", c.row).String() }); got != c.want {
			t.Errorf("%s is %s, want %s", c.text, got, c.want)
		}
	}

	m.Left, m.Right = 1, 2
	if got := Rewrite("B7+C7+B7:C7", func(r Ref) string { return m.Ref(r, "S", 0).String() }); got != "B9+C7+B7:C7" {
		t.Errorf("beside the table: %s", got)
	}
}

// FuzzScan checks that copying a formula by a zero offset keeps its length and is idempotent, and that
// renaming columns does not panic.
func FuzzScan(f *testing.F) {
	f.Add(`IF('a b'!A1="x",T[[#All],[c]],SUM(2:5,$A:B))`)
	f.Add(`'[`)
	f.Fuzz(func(t *testing.T, text string) {
		if once := Copy(text, 0, 0); len(once) != len(text) || Copy(once, 0, 0) != once {
			t.Errorf("%q has become %q", text, once)
		}
		RenameColumns(text, "T", true, map[string]string{"c": "d"})
	})
}

func TestReplaceSparesTextsAndOtherWorkbooks(t *testing.T) {
	pattern := regexp.MustCompile(`^[A-Z]\d(:[A-Z]\d)?`)
	rename := func(name string) string { return strings.Replace(name, "Old", "New one", 1) }
	const spared = `&"Old!A1"&SUM(Old:Last!A1:B2)&[1]Old!A1&F1(2)`
	got := Replace(`Old!A1+B2:C3`+spared, pattern, rename, func(sheet, ref string) string { return "<" + sheet + " " + ref + ">" })
	if want := `'New one'!<Old A1>+< B2:C3>` + spared; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
