package lint

import (
	"fmt"
	"go/ast"
	"go/token"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const glossaryPage = "docs/reference/glossary.md"

// otherWords are the paths whose texts need not follow the glossary.
var otherWords = []string{
	"contract/", "table/", "format/", "branch/", "merge/", "consensus/", // their messages may be stored in blocks; their pages are checked
	"cmd/aergo/suggest/", "server/postgres/", "server/ethereum/", // these use the vocabulary of other programs
	"internal/", "testdata/",
}

var (
	fencedCode   = regexp.MustCompile("(?ms)^```.*?^```")
	indentedCode = regexp.MustCompile(`\n(\n {4}.*)+`)
	inlineCode   = regexp.MustCompile("`[^`]*`|\\]\\([^)]*\\)") // also matches link targets
	markup       = regexp.MustCompile(`(?s)\{\{.*?\}\}|<[^>]*>`)
)

// pages returns the text of every file outside testdata that has the given extension, by path.
func pages(t *testing.T, extension string) map[string]string {
	t.Helper()
	all := map[string]string{}
	walkModule(t, func(name string) {
		if path.Ext(name) != extension || strings.Contains(name, "testdata/") {
			return
		}
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		all[name] = string(text)
	})
	return all
}

// userTexts returns the texts that users read, by location: the prose of documents and web pages, and the
// program's string literals that have several words.
func userTexts(t *testing.T) map[string]string {
	t.Helper()
	texts := map[string]string{}
	for name, text := range pages(t, ".md") {
		text = indentedCode.ReplaceAllString(fencedCode.ReplaceAllString(text, ""), "")
		texts[name] = inlineCode.ReplaceAllString(text, "]")
	}
	delete(texts, glossaryPage)

	for name, text := range pages(t, ".html") {
		texts[name] = markup.ReplaceAllString(text, " ")
	}

	for _, s := range sources(t) {
		if s.isTest() || slices.ContainsFunc(otherWords, func(p string) bool { return strings.HasPrefix(s.path, p) }) {
			continue
		}
		ast.Inspect(s.file, func(n ast.Node) bool {
			if l, ok := n.(*ast.BasicLit); ok && l.Kind == token.STRING && strings.Contains(l.Value, " ") {
				text, _ := strconv.Unquote(l.Value)
				texts[s.at(l.Pos())] += text + "\n"
			}
			return true
		})
	}
	return texts
}

// glossary returns the terms that the glossary defines, and a map from each word to avoid to its replacement.
func glossary(t *testing.T) (terms []string, instead map[string]string) {
	t.Helper()
	text, err := os.ReadFile(glossaryPage)
	if err != nil {
		t.Fatal(err)
	}

	row := regexp.MustCompile(`(?m)^\| (.+?) \| (.+) \|$`)
	defined, avoided, _ := strings.Cut(string(text), "## Words to avoid")
	for _, m := range row.FindAllStringSubmatch(defined, -1) {
		if m[1] != "word" {
			terms = append(terms, strings.Split(m[1], ", ")...)
		}
	}

	instead = map[string]string{}
	for _, m := range row.FindAllStringSubmatch(avoided, -1) {
		for word := range strings.SplitSeq(m[2], ", ") {
			instead[word] = m[1]
		}
	}
	delete(instead, "and not") // the table's heading

	if len(terms) < 50 || len(instead) < 10 {
		t.Fatalf("found %d terms and %d words to avoid only", len(terms), len(instead))
	}
	return terms, instead
}

// normalizeWords returns the words of a text in lower case, each between single spaces. Names such as
// ops/edit and repo.API are one word.
func normalizeWords(text string) string {
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool {
		return (r < 'a' || r > 'z') && !strings.ContainsRune("/._", r)
	})
	for i, word := range words {
		words[i] = strings.Trim(word, ".")
	}
	return " " + strings.Join(words, " ") + " "
}

func TestTermsAreDefinedOnceAndUsed(t *testing.T) {
	var used strings.Builder
	for name, text := range pages(t, ".md") {
		if name != glossaryPage {
			used.WriteString(normalizeWords(text))
		}
	}
	for _, s := range sources(t) {
		for _, comment := range s.file.Comments {
			used.WriteString(normalizeWords(comment.Text()))
		}
	}

	terms, _ := glossary(t)
	for i, term := range terms {
		if slices.Contains(terms[:i], term) {
			t.Errorf("%s defines %q twice", glossaryPage, term)
		}
		word := strings.TrimSuffix(normalizeWords(strings.TrimPrefix(term, "to ")), " ")
		if !strings.Contains(used.String(), word+" ") && !strings.Contains(used.String(), word+"s ") {
			t.Errorf("%s defines %q, which no page or comment uses", glossaryPage, term)
		}
	}
}

func TestTextsFollowTheGlossary(t *testing.T) {
	_, instead := glossary(t)
	for at, text := range userTexts(t) {
		words := normalizeWords(text)
		for word, better := range instead {
			if strings.Contains(words, " "+word+" ") || strings.Contains(words, " "+word+"s ") {
				t.Errorf("%s: has %q; %s says to write %q", at, word, glossaryPage, better)
			}
		}
	}
}

// anchors returns the names by which links reach the headings of a page, as GitHub makes them.
func anchors(page string) map[string]bool {
	heading := regexp.MustCompile(`(?m)^#+ (.+)$`)
	dropped := regexp.MustCompile(`[^\pL\pN _-]`)

	names := map[string]bool{}
	for _, m := range heading.FindAllStringSubmatch(fencedCode.ReplaceAllString(page, ""), -1) {
		first := strings.ReplaceAll(dropped.ReplaceAllString(strings.ToLower(m[1]), ""), " ", "-")
		name := first
		for n := 1; names[name]; n++ {
			name = fmt.Sprintf("%s-%d", first, n)
		}
		names[name] = true
	}
	return names
}

// TestLinksReachHeadings checks that the anchor of each link names a heading. TestDocumentsNameWhatExists
// checks the linked files.
func TestLinksReachHeadings(t *testing.T) {
	all := pages(t, ".md")
	headings := map[string]map[string]bool{}
	for name, text := range all {
		headings[name] = anchors(text)
	}

	link := regexp.MustCompile(`\]\(([^)#: ]*)#([^)]+)\)`)
	found := 0
	for name, text := range all {
		for _, m := range link.FindAllStringSubmatch(text, -1) {
			found++
			target := name
			if m[1] != "" {
				target = path.Join(path.Dir(name), m[1])
			}
			if !headings[target][m[2]] {
				t.Errorf("%s: links to #%s of %s, which has no such heading", name, m[2], target)
			}
		}
	}
	if found < 100 {
		t.Errorf("found %d links only", found)
	}
}

func TestIndexListsEveryPage(t *testing.T) {
	all := pages(t, ".md")
	for name := range all {
		page, inManual := strings.CutPrefix(name, "docs/")
		if !inManual || page == "README.md" || path.Dir(page) == "benchmarks" {
			continue
		}
		if !strings.Contains(all["docs/README.md"], "]("+page+")") {
			t.Errorf("docs/README.md does not list %s", page)
		}
	}
}
