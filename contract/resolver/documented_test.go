package resolver

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"aergo/internal/test/must"
)

// TestDocumentedExamplesGiveTheirStatedAnswers runs the rules of RESOLVERS.md on the cases below them.
func TestDocumentedExamplesGiveTheirStatedAnswers(t *testing.T) {
	text, err := os.ReadFile("RESOLVERS.md")
	must.Do(t, err)
	blocks := regexp.MustCompile("(?ms)^```(sql|cases)\n(.*?)^```$").FindAllStringSubmatch(string(text), -1)
	source := ""
	ran := 0
	for _, block := range blocks {
		if block[1] == "sql" {
			source = block[2]
			continue
		}
		with := source
		for line := range strings.Lines(block[2]) {
			with += casePrefix + " " + line
		}
		r, err := CompileIn(LanguageExact, []byte(with))
		if err != nil {
			t.Fatalf("%s\n%v", with, err)
		}
		tried, err := r.Try(t.Context())
		must.Do(t, err)
		if want := strings.Count(block[2], "\n") + strings.Count(source, casePrefix); len(tried) != want {
			t.Errorf("%d of %d cases ran", len(tried), want)
		}
		for _, c := range tried {
			if !c.Holds() {
				t.Errorf("%s\ngot  %s\nwant %s", c.Case, c.Got, c.Want)
			}
			ran++
		}
	}
	if ran < 15 {
		t.Errorf("%d cases only", ran)
	}
}

// TestEveryRuleFunctionIsNamedInDocumentation checks that every function available to rules is named in
// RESOLVERS.md or in CHANGELOG.md.
func TestEveryRuleFunctionIsNamedInDocumentation(t *testing.T) {
	text, err := os.ReadFile("RESOLVERS.md")
	must.Do(t, err)
	changelog, err := os.ReadFile("../../CHANGELOG.md") // lists the functions of the SQLite language
	must.Do(t, err)
	text = append(text, changelog...)

	names := append([]string(nil), nativeFunctions[:]...)
	for _, f := range ownFunctions {
		names = append(names, f.name)
	}
	for _, name := range names {
		if !regexp.MustCompile("[` \n]" + regexp.QuoteMeta(name) + "[`( \n]").Match(text) {
			t.Errorf("%s is in neither RESOLVERS.md nor CHANGELOG.md", name)
		}
	}
}
