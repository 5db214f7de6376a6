package bench

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"text/template"
)

var updateReadme = flag.Bool("update-readme", false, "rewrite the figures of README.md and docs/benchmarks/README.md")

// TestBenchmarkSummary checks that docs/benchmarks/README.md has the same figures as the detailed pages in
// its folder.
func TestBenchmarkSummary(t *testing.T) {
	folder := filepath.Join("..", "..", "docs", "benchmarks")
	page := func(name string) (string, error) {
		text, err := os.ReadFile(filepath.Join(folder, name))
		return string(text), err
	}
	summary := template.New("README.tmpl").Funcs(template.FuncMap{
		"figure": func(name, section, row, column string) (string, error) {
			text, err := page(name)
			if err != nil {
				return "", err
			}
			return figure(text, section, row, column)
		},
		"line": func(name, begins string) (string, error) {
			text, err := page(name)
			_, rest, found := strings.Cut(text, "\n"+begins)
			if err == nil && !found {
				err = fmt.Errorf("%s: no line begins with %q", name, begins)
			}
			line, _, _ := strings.Cut(rest, "\n")
			return line, err
		},
	})
	summary, err := summary.ParseFiles(filepath.Join(folder, "README.tmpl"))
	if err != nil {
		t.Fatal(err)
	}
	var want bytes.Buffer
	if err := summary.Execute(&want, nil); err != nil {
		t.Fatal(err)
	}
	if *updateReadme {
		if err := os.WriteFile(filepath.Join(folder, "README.md"), want.Bytes(), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := page("README.md"); err != nil || got != want.String() {
		t.Errorf("docs/benchmarks/README.md is not what README.tmpl makes (%v): go test ./internal/bench -run %s -update-readme writes it anew",
			err, t.Name())
	}
}

// TestReadmeFigures checks that the figures in README.md match the pages in docs/benchmarks.
func TestReadmeFigures(t *testing.T) {
	const file, large, merge = "../../README.md", "A table of 1000000 rows", "merge 1k+1k, scattered"
	got, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	want := string(got)
	for _, f := range []struct{ page, section, row, column, before, after string }{
		{"commands.md", large, merge, "aergo ms", "takes ", " ms, and git"},
		{"commands.md", large, merge, "git ms", "and git ", " ms for the same lines"},
		{"commands.md", large, "import", "aergo ms", "takes aergo ", " ms, and Dolt"},
		{"commands.md", large, "import", "Dolt ms", "and Dolt ", " ms."},
		{"commands.md", large, "import", "git ms", "stores the file in ", " ms."},
		{"networks.md", "Like for like", "aergo, instant", "times CometBFT, defaults", "carry ", " times as many signed rows"},
	} {
		text, err := os.ReadFile("../../docs/benchmarks/" + f.page)
		if err != nil {
			t.Fatal(err)
		}
		value, err := figure(string(text), f.section, f.row, f.column)
		if err != nil {
			t.Fatal(err)
		}
		place := regexp.MustCompile(regexp.QuoteMeta(f.before) + `[0-9.]+` + regexp.QuoteMeta(f.after))
		if !place.MatchString(want) {
			t.Errorf("README.md has no figure between %q and %q", f.before, f.after)
		}
		want = place.ReplaceAllLiteralString(want, f.before+value+f.after)
	}
	if want == string(got) {
		return
	}
	if !*updateReadme {
		t.Fatalf("README.md has other figures than docs/benchmarks: go test ./internal/bench -run %s -update-readme takes them over", t.Name())
	}
	if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
		t.Fatal(err)
	}
}

// figure returns a table cell of a Markdown page. The cell is in the given section and column, in the first
// row whose leading cells are row.
func figure(page, section, row, column string) (string, error) {
	_, below, found := strings.Cut("\n## \n"+page, "\n## "+section+"\n")
	if !found {
		return "", fmt.Errorf("no section %q", section)
	}
	below, _, _ = strings.Cut(below, "\n## ")
	at := -1
	for line := range strings.Lines(below) {
		cells := strings.Split(strings.TrimSpace(line), " | ")
		if i := slices.IndexFunc(cells, func(cell string) bool { return strings.Trim(cell, "| ") == column }); i >= 0 {
			at = i
		}
		if at >= 0 && at < len(cells) && strings.HasPrefix(line, "| "+row+" | ") {
			return strings.Trim(cells[at], "| "), nil
		}
	}
	return "", fmt.Errorf("no column %q, or no row %q in it", column, row)
}
