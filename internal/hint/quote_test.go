package hint

import "testing"

func TestQuoteForEachShell(t *testing.T) {
	for _, c := range [][3]string{
		{"käse.csv", "käse.csv", "käse.csv"},
		{"", "''", `""`},
		{"a,b", "a,b", `"a,b"`},
		{"Ada's R&D", `'Ada'\''s R&D'`, `"Ada's R&D"`},
		{`S:\team\`, `'S:\team\'`, `"S:\team\\"`},
		{`["R&D"]`, `'["R&D"]'`, `"[\"R^&D\"]"`},
		{"a%OS%b", "a%OS%b", `"a"^%"OS"^%"b"`},
	} {
		if got := [3]string{c[0], QuoteFor("linux", c[0]), QuoteFor("windows", c[0])}; got != c {
			t.Errorf("got %s, want %s", got, c)
		}
	}
}
