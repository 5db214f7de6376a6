package fulltext

import (
	"strings"
	"testing"
)

func TestWordsAreFolded(t *testing.T) {
	for text, want := range map[string]string{
		"Crème BRÛLÉE, cre\u0300me!": "creme brulee creme",
		"Straße ŁÓDŹ Øre ﬁne":        "strasse lodz ore fine",
		"e-mail 3.50 don't":          "e mail 3 50 don t",
		"ΟΔΟΣ οδός İstanbul":         "οδοσ οδοσ istanbul",
		"東京abc がか":                   "東 京 abc か\u3099 か",
		"हिन्दी भाषा":                "हिन्दी भाषा",
		"a\xffb \x00":                "a b",
	} {
		var got []string
		for word := range Words([]byte(text)) {
			got = append(got, string(word))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

func TestPatternsMatchWordsPrefixesAndPhrases(t *testing.T) {
	texts := [][]byte{[]byte("The red red fox"), []byte("sends e-mail")}
	for text, want := range map[string]bool{
		"FOX mail": true, "fox wolf": false, "fox wolf OR sends": true, "fo": false, "fo*": true, "ox*": false, "e-mail": true, "mail-e": false,
		`"red fox"`: true, `"the red fox"`: false, `"red f"*`: true, `"red f*"`: true, `"re fox"*`: false, `"fox sends"`: false,
		"": false, "* OR -": false, "fox or": false,
	} {
		if p, err := Parse(text); err != nil || p.Rank(texts...) > 0 != want {
			t.Errorf("%s: want %t, %v", text, want, err)
		}
	}

	longest := strings.Repeat("a ", MaxWords)
	if p, err := Parse(`"` + longest + `"`); err != nil || p.Rank([]byte(longest)) == 0 {
		t.Errorf("the longest phrase: %v", err)
	}
	for _, text := range []string{`"open`, "a AND b", "a NOT b", "a -b", longest + "a"} {
		if _, err := Parse(text); err == nil {
			t.Errorf("%s is taken for a pattern", text)
		}
	}
}

func TestRankPrefersMoreHitsInFewerWords(t *testing.T) {
	p, _ := Parse("fox OR wolf")
	before := 100.0
	for _, text := range []string{"fox wolf", "fox fox", "fox den", "a fox in its den", "den"} {
		rank := p.Rank([]byte(text))
		if rank >= before {
			t.Errorf("%s has rank %v behind %v", text, rank, before)
		}
		before = rank
	}
}

// FuzzPatterns checks that each alternative of a parsed pattern matches the pattern's own text.
func FuzzPatterns(f *testing.F) {
	f.Add(`Crème "red fo"* OR 東京 e-mail`)
	f.Add("\xf2Ȏ ")
	f.Fuzz(func(t *testing.T, text string) {
		p, err := Parse(text)
		if err != nil {
			return
		}
		for _, phrases := range p.Alternatives {
			if (&Pattern{[][]Phrase{phrases}}).Rank([]byte(text)) == 0 {
				t.Errorf("%v is not found in %q", phrases, text)
			}
		}
	})
}

func TestFinderTakesEveryCharacterAsItIs(t *testing.T) {
	for _, c := range []struct {
		wanted, text string
		found        bool
	}{
		{"glue", "SuperGLUE 50 ml", true},
		{"creme", "Crème brûlée", true},
		{"STRASSE", "Hauptstraße", true},
		{"9.3", "19.35", true},
		{"9.3", "9,3", false},
		{"a* OR b", "a b", false},
		{"red fox", "red  fox", false},
	} {
		if found := NewFinder(c.wanted).In([]byte(c.text)); found != c.found {
			t.Errorf("%q in %q: %v", c.wanted, c.text, found)
		}
	}
}
