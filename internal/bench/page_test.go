package bench

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
)

var (
	tableRows = flag.Int("rows", 1_000_000, "the size of the measured tables, a multiple of 10,000")
	suiteName = flag.String("suite", "", "the suite that -write names below a single section")
	writePage = flag.Bool("write", false, "let BenchmarkPage rewrite docs/benchmarks.md and the table in README.md")
)

const (
	pageFile   = "../../docs/benchmarks.md"
	readmeFile = "../../README.md"
	readmeMark = "<!-- make bench -->\n" // stands before and after the README's table
)

const pageHead = `# Benchmarks

Unless a section says otherwise, its figures are from one run of this command, which also wrote the page:

    make bench ROWS=%d LOAD=%s

- Commit: %s, built with %s
- Machine: %s. Its load average was %s at the start.
- Compared with: %s

Other programs take part if they are in PATH, or if AERGO_DOLT or AERGO_COMETBFT names them. An empty cell was not measured.
Times are milliseconds from the start of a process to its exit, and **the shortest is bold**. Processor time follows in parentheses.
Each is the median of up to %d runs; a job is not repeated once it has taken %s. MiB is the peak memory of aergo's process.
`

// BenchmarkPage measures and prints the sections of docs/benchmarks.md. A single section runs like this:
//
//	go test -run '^$' -bench Page/Queries -benchtime 1x ./internal/bench -rows 100000
//
// It builds aergo, unless AERGO_PROGRAM names a program.
func BenchmarkPage(b *testing.B) {
	if *tableRows <= 0 || *tableRows%10_000 != 0 {
		b.Fatal("-rows must be a multiple of 10,000")
	}
	commit, err := exec.Command("git", "describe", "--always", "--dirty").Output()
	must.Do(b, err)
	load := loadAverage()
	w := newBenchEnv(b)
	page := fmt.Appendf(nil, pageHead, *tableRows, *networkTime, strings.TrimSpace(string(commit)), runtime.Version(),
		describeMachine(), load, w.peerVersions(), maxRuns, repeatFor)

	sections := []struct {
		title   string
		measure func(t *tableBench) (method string)
	}{
		{"Commands", (*tableBench).measureCommands},
		{"A large table", (*tableBench).measureLarge},
		{"Queries", (*tableBench).measureQueries},
		{"Transfers", (*tableBench).measureTransfers},
		{"Postgres clients", (*tableBench).measurePostgres},
		{"Transaction tree", (*tableBench).measureTree},
		{"Calls", (*tableBench).measureCalls},
		{"Networks", (*tableBench).measureNetworks},
		{"Transactions in a network", (*tableBench).measureCommits},
	}
	var measured []*results
	var last string
	for _, s := range sections {
		b.Run(s.title, func(b *testing.B) {
			t, began := w.newTable(b, *tableRows), time.Now()
			method := s.measure(t)
			text := fmt.Sprintf("\n## %s\n\n%s\n\n%s", s.title, method, t.markdown(t.jobs))
			fmt.Printf("%s\nmeasured in %.0f s\n", text, time.Since(began).Seconds())
			page, measured, last = append(page, text...), append(measured, t.results), text
		})
	}

	if !*writePage {
		return
	}
	switch {
	case !b.Failed() && len(measured) == 1 && len(measured[0].jobs) > 0:
		replaceSection(b, last+fmt.Sprintf("\nMeasured by `make bench SUITE=%s` at commit %s, on %s, at a load average of %s.\n",
			*suiteName, strings.TrimSpace(string(commit)), describeMachine(), load))
	case !b.Failed() && len(measured) == len(sections):
		must.Do(b, os.WriteFile(pageFile, page, 0o644))
	default:
		b.Fatal("the page needs exactly one run of every section")
	}
	if headline := headlineJobs(*tableRows); slices.Contains(measured[0].jobs, headline[len(headline)-1]) {
		writeReadmeTable(b, measured[0].markdown(headline))
	}
}

func writeReadmeTable(b *testing.B, table string) {
	parts := splitReadme(b)
	parts[1] = fmt.Sprintf("Milliseconds on a table of %s rows, on %d cores. The fastest is bold; an empty cell was not measured.\n\n%s\n",
		formatCount(*tableRows), runtime.NumCPU(), keepElapsedTimes(table))
	must.Do(b, os.WriteFile(readmeFile, []byte(strings.Join(parts, readmeMark)), 0o644))
}

// replaceSection replaces the section of the page that has the same heading as text.
func replaceSection(b *testing.B, text string) {
	page, err := os.ReadFile(pageFile)
	must.Do(b, err)
	const mark = "\n## "
	text = strings.TrimPrefix(text, mark)
	title, _, _ := strings.Cut(text, "\n")
	sections := strings.Split(string(page), mark)
	at := slices.IndexFunc(sections, func(s string) bool { return strings.HasPrefix(s, title+"\n") })
	if at < 0 {
		b.Fatalf("the page has no section %q", title)
	}
	sections[at] = text
	must.Do(b, os.WriteFile(pageFile, []byte(strings.Join(sections, mark)), 0o644))
}

// headlineJobs returns the commands that the README shows.
func headlineJobs(rows int) []string {
	return []string{
		opImport, "status", changeName(rows / 1000), mergeName(scattered, rows/1000),
		mergeName(scattered, rows/10) + withRules, mergeName(conflictingSides, rows/10) + withRules,
	}
}

// keepElapsedTimes removes the processor times from a table of commands, and its third column, the memory.
func keepElapsedTimes(table string) string {
	table = regexp.MustCompile(` \([\d,.]+\)`).ReplaceAllString(table, "")
	return regexp.MustCompile(`(?m)^((?:\|[^|\n]*){2})\|[^|\n]*`).ReplaceAllString(table, "$1")
}

// splitReadme returns the README's text before its table, the table, and the rest.
func splitReadme(t testing.TB) []string {
	text, err := os.ReadFile(readmeFile)
	must.Do(t, err)
	parts := strings.Split(string(text), readmeMark)
	if len(parts) != 3 {
		t.Fatalf("README.md must have %q twice", readmeMark)
	}
	return parts
}

func TestReadmeFiguresMatchBenchmarkPage(t *testing.T) {
	page, err := os.ReadFile(pageFile)
	must.Do(t, err)
	_, table, found := strings.Cut(splitReadme(t)[1], "\n|")
	if !found {
		t.Fatal("README.md has no figures")
	}
	for line := range strings.Lines(table) {
		if !strings.Contains(keepElapsedTimes(string(page)), line) {
			t.Errorf("docs/benchmarks.md lacks the README's line %q", line)
		}
	}
}
