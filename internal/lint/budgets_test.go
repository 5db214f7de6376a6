package lint

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// maxProductLines is the budget of release 0.8. Stay below it by deleting one of two things that do the same
// job, and never by packing lines or dropping comments.
const maxProductLines = 555_000

func TestProductKeepsItsBudget(t *testing.T) {
	lines := 0
	for _, s := range sources(t) {
		if !s.isTest() && !isIn(s.folder(), "internal/test", "internal/e2e") {
			lines += s.lines
		}
	}
	if lines > maxProductLines {
		t.Errorf("the product has %d lines, and may have %d", lines, maxProductLines)
	}
}

// A part is some pages of the documentation, with a limit on their words that only falls.
type part struct {
	name     string
	maxWords int
	pages    []string // prefixes of paths in docs
}

// parts covers docs. A page belongs to the first part that lists it. All parts but the last are the manual.
var parts = [...]part{
	{"upgrading", 700, []string{"operating/upgrading"}},
	{"hosting", 5_900, []string{"operating/clusters", "operating/daemon", "operating/hosting", "operating/storage"}},
	{"networks and contracts", 16_000, []string{
		"operating/", "reference/aergosql", "reference/contracts", "reference/languages", "reference/templates",
	}},
	{"reference", 18_000, []string{"reference/"}},
	{"start and guides", 14_900, []string{"start/", "guides/"}},
	{"specifications and other pages", 24_700, []string{""}},
}

// The budgets of release 0.8. They also hold if a part's limit is raised at the cost of another part.
const (
	maxManualWords = 56_000
	maxDocsWords   = 80_000
)

// wordsStep is the unit of a part's limit, so that mending a sentence need not change it.
const wordsStep = 100

func TestManualOnlyShrinks(t *testing.T) {
	var words [len(parts)]int
	for name, text := range pages(t, ".md") {
		page, inManual := strings.CutPrefix(name, "docs/")
		if !inManual {
			continue
		}
		i := slices.IndexFunc(parts[:], func(p part) bool {
			return slices.ContainsFunc(p.pages, func(prefix string) bool { return strings.HasPrefix(page, prefix) })
		})
		words[i] += len(strings.Fields(text))
	}

	for i, p := range parts {
		switch n := words[i]; {
		case n > p.maxWords:
			t.Errorf("%q has %d words, and may have %d; rewrite what your change outdates, and tell each topic once", p.name, n, p.maxWords)
		case n <= p.maxWords-2*wordsStep:
			t.Errorf("%q has shrunk: set its limit to %d in internal/lint/budgets_test.go", p.name, (n/wordsStep+1)*wordsStep)
		}
	}

	all := 0
	for _, n := range words {
		all += n
	}
	if all > maxDocsWords {
		t.Errorf("docs has %d words, and may have %d", all, maxDocsWords)
	}
	if manual := all - words[len(words)-1]; manual > maxManualWords {
		t.Errorf("the manual has %d words, and may have %d", manual, maxManualWords)
	}
}

// maxReleaseWords limits a release's section of the changelog, without its upgrade steps.
const maxReleaseWords = 500

var upgradeSteps = regexp.MustCompile(`(?s)\n### Upgrade steps\n.*?(\n### |$)`)

// countReleaseWords returns the words of each release in a changelog, by its heading.
func countReleaseWords(changelog string) map[string]int {
	words := map[string]int{}
	for _, section := range strings.Split(changelog, "\n## ")[1:] {
		heading, text, _ := strings.Cut(upgradeSteps.ReplaceAllString(section, "\n"), "\n")
		words[heading] = len(strings.Fields(text))
	}
	return words
}

func TestChangelogIsShort(t *testing.T) {
	const sample = "# Changes\n\n## 2\n\none two\n\n### Upgrade steps\n\n- a step\n\n### Mended\n\nthree\n\n## 1\n\none\n\n### Upgrade steps\n\n- a step\n"
	if got := countReleaseWords(sample); len(got) != 2 || got["2"] != 4 || got["1"] != 1 {
		t.Fatalf("the sample has %v words", got)
	}

	releases := countReleaseWords(pages(t, ".md")["CHANGELOG.md"])
	if len(releases) == 0 {
		t.Error("CHANGELOG.md has no release")
	}
	for release, n := range releases {
		if n > maxReleaseWords {
			t.Errorf("CHANGELOG.md has %d words for %s besides its upgrade steps, and may have %d", n, release, maxReleaseWords)
		}
	}
}
