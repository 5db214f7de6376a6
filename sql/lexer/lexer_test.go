package lexer

import (
	"fmt"
	"strings"
	"testing"
)

// formatTokens formats each token of source as a letter for its kind, a colon and its unquoted text.
func formatTokens(x Syntax, source string) string {
	var all []string
	for t := range x.Tokens(source) {
		all = append(all, fmt.Sprintf("%c:%s", "ewnsb#ps?QC"[t.Kind], t.Unquoted()))
	}
	return strings.Join(all, " ")
}

func TestTokensFollowSQLiteOrPostgresSyntax(t *testing.T) {
	const same = ""
	for _, c := range []struct{ source, sqlite, postgres string }{
		{"a$1 Ä_b;", "w:a$1 w:Ä_b s:;", same},
		{"'it''s' \"a\"\"b\" `c``` x'0a'", "s:it's n:a\"b n:c` b:x'0a'", same},
		{"1.5e-3 .5 5s 0x1e+2 t.a", "#:1.5e-3 #:.5 #:5s #:0x1e s:+ #:2 w:t s:. w:a", same},
		{"a<-1 b->>2", "w:a s:< s:- #:1 w:b s:->> #:2", same},
		{"a+/*;*/b*--;\nc", "w:a s:+ w:b s:* w:c", same},
		{`a 'b\' c`, `w:a s:b\ w:c`, same},
		{"a 'b;", "w:a Q:'b;", same},
		{"a /* b */ /* c", "w:a C:/* c", same},
		{"a { b", "w:a ?:{ w:b", same},

		{"/* /* */ a */ b", "w:a s:* s:/ w:b", "w:b"},
		{"-- a\rb\nc", "w:c", "w:b w:c"},
		{"[a b]", "n:a b", "s:[ w:a w:b s:]"},
		{"a !~* b", "w:a ?:! s:~ s:* w:b", "w:a s:!~* w:b"},
		{"a::b", "w:a ?:: p::b", "w:a s::: w:b"},
		{"$1 ?2 @a $b", "p:$1 p:?2 p:@a p:$b", "p:$1 s:? #:2 s:@ w:a ?:$ w:b"},
		{"$a$ $$ $a$", "p:$a$ p:$$ p:$a$", "s: $$ "},
		{"N'a'", "w:N s:a", "s:a"},
		{`E'\'' b'`, `w:E s:\' b`, "s:' w:b Q:'"},
	} {
		if c.postgres == same {
			c.postgres = c.sqlite
		}
		if got := formatTokens(SQLite, c.source); got != c.sqlite {
			t.Errorf("SQLite reads %q as %s", c.source, got)
		}
		if got := formatTokens(Postgres, c.source); got != c.postgres {
			t.Errorf("Postgres reads %q as %s", c.source, got)
		}
	}
}

func TestUnquotedDecodesPostgresEscapeStrings(t *testing.T) {
	for source, want := range map[string]string{
		`E'\t\q\\'''`: "\tq\\'", `e'\xc3\xa4\303\244'`: "ää", `E'\u00e4\U0001F600'`: "ä😀", `E'\u12'`: "\xff", `E'\ud800'`: "\xff",
	} {
		if got := Postgres.Scan(source, 0).Unquoted(); got != want {
			t.Errorf("%s is %q", source, got)
		}
	}
}

func TestCursorAcceptsAllWordsOrNoneAndStopsAtEnd(t *testing.T) {
	c, _ := SQLite.Cursor(`Order /* so */ BY a, "by" `)
	if c.Accept("order", "a") || !c.Is("by", "order") || !c.Accept("order", "by") {
		t.Fatal("words are accepted all together or not at all")
	}
	if all := List(&c, c.Take); len(all) != 2 || all[1].Word != "" {
		t.Errorf("the list is %v", all)
	}
	if c.Take().Kind != End || c.Peek(9).Kind != End || c.Since(1) != `BY a, "by"` {
		t.Errorf("the cursor has not stopped at the end of %q", c.Since(1))
	}
}

// FuzzScan checks that the tokens of any source are nonempty, ordered substrings that do not overlap, and
// that any text survives quoting and unquoting.
func FuzzScan(f *testing.F) {
	f.Add(`SELECT E'\u00e4\'', $a$'$a$, [b], 1e+ /* "c`)
	f.Fuzz(func(t *testing.T, source string) {
		for _, x := range []Syntax{SQLite, Postgres} {
			after := 0
			for token := range x.Tokens(source) {
				if token.At < after || token.Text == "" || source[token.At:token.After()] != token.Text {
					t.Fatalf("%+v follows offset %d", token, after)
				}
				after, _ = token.After(), token.Unquoted()
			}
			if x.Scan(Quote(source), 0).Unquoted() != source || x.Scan(Literal(source), 0).Unquoted() != source {
				t.Error("the text does not survive quoting")
			}
		}
	})
}
