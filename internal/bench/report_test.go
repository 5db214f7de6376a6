package bench

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
)

const (
	opImport    = "import"
	limitColumn = "limit"
	changesFile = "changes.jsonl"
)

// report gathers medians and prints them as one table for each size of the table.
type report struct {
	start cost // cost of a process that does nothing
	lines []*reportLine
	load  string // load average at the start of the run
	dolt  tool   // its binary is empty if Dolt was not measured
}

// reportLine holds the costs of one operation on a table of one size, by column, such as "aergo", "git" or
// "limit".
type reportLine struct {
	rows      int
	operation string
	took      map[string]cost
}

func newReport() *report { return &report{load: LoadAverage()} }

func (r *report) add(rows int, column, operation string, took cost) {
	for _, l := range r.lines {
		if l.rows == rows && l.operation == operation {
			l.took[column] = took
			return
		}
	}
	r.lines = append(r.lines, &reportLine{rows: rows, operation: operation, took: map[string]cost{column: took}})
}

// reference holds Dolt's cost for an operation on a million rows, as measured on another machine, and aergo's
// targets. A zero field is unknown.
type reference struct {
	doltMillis, doltMiB float64
	targetMillis        float64
	targetBytes         int64
}

// references returns the references by operation.
func references() map[string]reference {
	const mb = 1_000_000
	return map[string]reference{
		"init":                         {doltMillis: 114, doltMiB: 72},
		opImport:                       {doltMillis: 9960, doltMiB: 344, targetMillis: 10_000. / 3, targetBytes: 59.2 * mb},
		"status":                       {doltMillis: 99, doltMiB: 85, targetMillis: 99. / 5},
		"branch":                       {doltMillis: 132, doltMiB: 85, targetMillis: 132. / 5},
		"tag":                          {doltMillis: 124, doltMiB: 85, targetMillis: 124. / 5},
		"checkout -b":                  {doltMillis: 134, doltMiB: 89, targetMillis: 134. / 5},
		"checkout":                     {targetMillis: 134. / 5},
		"get":                          {doltMillis: 96, doltMiB: 83},
		"apply 1":                      {doltMillis: 106, doltMiB: 85},
		"apply 1k":                     {doltMillis: 242, doltMiB: 116, targetMillis: 242. / 3},
		"apply 100k":                   {doltMillis: 3550, doltMiB: 438},
		"commit of 1":                  {doltMillis: 130, doltMiB: 90, targetMillis: 130. / 3},
		"commit of 1k":                 {doltMillis: 130, doltMiB: 90, targetMillis: 130. / 3},
		"commit of 100k":               {doltMillis: 130, doltMiB: 90, targetMillis: 130. / 3},
		"diff of 1k":                   {doltMillis: 190, doltMiB: 111, targetMillis: 190. / 3},
		"diff of 100k":                 {doltMillis: 1060, doltMiB: 301},
		"merge 1k+1k, scattered":       {doltMillis: 376, doltMiB: 143, targetMillis: 376. / 3},
		"merge 10k+10k, scattered":     {doltMillis: 1220, doltMiB: 404, targetMillis: 1220. / 3},
		"merge 100k+100k, scattered":   {doltMillis: 2330, doltMiB: 624, targetMillis: 2330. / 3},
		"merge 1k+1k, contiguous":      {doltMillis: 133, doltMiB: 90},
		"merge 10k+10k, contiguous":    {doltMillis: 136, doltMiB: 100},
		"merge 100k+100k, contiguous":  {doltMillis: 288, doltMiB: 110},
		"merge 1k+1k, all in conflict": {doltMillis: 245, doltMiB: 117},
		"log of 1k commits":            {doltMillis: 2530, doltMiB: 132, targetMillis: 2530. / 10},
	}
}

// reference returns the reference for the line's operation. Time targets hold for every table size. Dolt's
// figures and the disk target apply only to the largest table, and to the log, whose cost depends on the
// history.
func (l *reportLine) reference() reference {
	a := references()[l.operation]
	if l.rows < 1_000_000 && !strings.HasPrefix(l.operation, "log") {
		a.doltMillis, a.doltMiB, a.targetBytes = 0, 0, 0
	}
	return a
}

// sizes returns the table sizes, in the order in which they were measured.
func (r *report) sizes() []int {
	var sizes []int
	for _, l := range r.lines {
		if !slices.Contains(sizes, l.rows) {
			sizes = append(sizes, l.rows)
		}
	}
	return sizes
}

func (r *report) print(b *testing.B) {
	var out bytes.Buffer
	r.head(&out)
	if r.hasBulk() {
		r.writeBulk(&out)
	}
	for _, n := range r.sizes() {
		fmt.Fprintf(&out, "\n## A table of %d rows\n\n", n)
		out.WriteString("| operation | aergo ms | cpu ms | MiB | disk kB | git ms | aergo/git | limit ms | aergo/limit | Dolt ms | MiB | Dolt/aergo | target ms | met |\n")
		out.WriteString("|---|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|--:|---|\n")
		for _, l := range r.lines {
			if l.rows == n {
				l.write(&out, r.dolt.binary != "")
			}
		}
	}
	r.writeSizeIndependence(&out)
	for _, l := range r.lines {
		if a := l.reference(); a.targetMillis > 0 {
			b.ReportMetric(millis(l.took["aergo"].wall),
				strings.ReplaceAll(strings.ReplaceAll(l.operation, ",", ""), " ", "-")+"-"+formatCount(l.rows)+"-ms")
		}
	}
	fmt.Printf("\n%s\n", out.Bytes())
	path := os.Getenv("AERGO_BENCH_REPORT")
	if path == "" {
		return
	}
	if err := os.WriteFile(path, out.Bytes(), 0o644); err != nil {
		b.Fatal(err)
	}
	if r.hasBulk() {
		must.Do(b, os.WriteFile(filepath.Join(filepath.Dir(path), bulkChart), r.drawBulk(), 0o644))
	}
}

func (r *report) head(out *bytes.Buffer) {
	fmt.Fprintf(out, `# Commands beside git and Dolt

Written by `+"`make bench`"+` (`+"`go test -run '^$' -bench Whole ./internal/bench`"+`).

Whole processes, from start to exit, with what they print thrown away; medians of %d runs, of
%d where one takes seconds. git does the same in the same run, with the same rows as lines of a
sorted file: "import" and "apply" are its "add", and writing the file is left out. The limit starts a process,
reads the input, and hashes, writes and syncs the bytes: for an import those of the CSV, otherwise as many as
aergo kept. git reads a file again that is as young as its index, which its "status" can show. Disk is what the command added to the repository's folder. MiB is the largest resident set; nothing
below %.0f MiB can be told, since the kernel counts the benchmark's own process in.

%s

- Machine: %s
- System: %s, %s, %s
- Load when the run began: %s; when it ended: %s
`,
		shortRuns, longRuns, mebi(r.start.rssBytes), r.aboutDolt(), DescribeMachine(),
		FirstLine("/proc/sys/kernel/osrelease"), runtime.Version(), gitVersion(), r.load, LoadAverage())
}

// aboutDolt says where the figures of Dolt come from.
func (r *report) aboutDolt() string {
	if r.dolt.binary == "" {
		return `No program dolt was found, neither in AERGO_DOLT nor in PATH. The columns of Dolt 2.3.1 were measured at
another time on another machine, and give an orientation only. The targets are derived from them.`
	}
	return fmt.Sprintf(`Dolt does the same in the same run (%s): "import" and "apply" are its "table import", "get" and
"count the rows" its "sql -q", and its clone is one from a remote in a folder. It copies that, as git is told to; aergo shares
the files of a folder on the same disk, and compares their checksums. Above 1, the column Dolt/aergo says how many
times as fast aergo is. The targets are derived from what Dolt 2.3.1 took on another machine.`, r.dolt.version())
}

// write appends the line to a Markdown table. Dolt's figures come from this run if doltRan is set, and
// otherwise from the references.
func (l *reportLine) write(out *bytes.Buffer, doltRan bool) {
	dolt := l.took["dolt"]
	if !doltRan {
		dolt = cost{wall: time.Duration(l.reference().doltMillis * float64(time.Millisecond)), rssBytes: int64(l.reference().doltMiB) << 20}
	}
	against := ratio(dolt.wall, l.took["aergo"].wall)
	if !doltRan {
		against = ""
	}
	aergo, git, limit, a := l.took["aergo"], l.took["git"], l.took[limitColumn], l.reference()
	fmt.Fprintf(out, "| %s | %s | %s | %s | %s | %s | %s | %s | %s | %s | %s | %s | %s | %s |\n", l.operation,
		formatFigure(millis(aergo.wall)), formatFigure(millis(aergo.cpu)), formatFigure(mebi(aergo.rssBytes)), formatFigure(float64(aergo.diskBytes)/1000),
		formatFigure(millis(git.wall)), ratio(aergo.wall, git.wall), formatFigure(millis(limit.wall)), ratio(aergo.wall, limit.wall),
		formatFigure(millis(dolt.wall)), formatFigure(mebi(dolt.rssBytes)), against, formatFigure(a.targetMillis), a.verdict(aergo))
}

// verdict returns the report's cell for a cost: "yes" if it meets the targets, "no" with the targets that it
// misses, or "" if it misses none and has no time target.
func (a reference) verdict(took cost) string {
	var against []string
	if a.targetMillis > 0 && millis(took.wall) > a.targetMillis {
		against = append(against, "time")
	}
	if a.targetBytes > 0 && took.diskBytes > a.targetBytes {
		against = append(against, fmt.Sprintf("disk above %d kB", a.targetBytes/1000))
	}
	if a.targetBytes > 0 && mebi(took.rssBytes) > a.doltMiB {
		against = append(against, "memory")
	}
	if mebi(took.rssBytes) > MaxMiB {
		against = append(against, fmt.Sprintf("memory above %d MiB", MaxMiB))
	}
	switch {
	case len(against) > 0:
		return "**no**: " + strings.Join(against, ", ")
	case a.targetMillis == 0:
		return ""
	}
	return "yes"
}

// writeSizeIndependence compares the small and the large table for the operations whose cost should not
// depend on the table's size.
func (r *report) writeSizeIndependence(out *bytes.Buffer) {
	if len(r.sizes()) < 2 {
		return
	}
	follows := func(operation string) bool {
		return strings.Contains(operation, "import") || strings.Contains(operation, "CSV") || operation == "export"
	}
	out.WriteString("\n## The same at both sizes\n\n| operation | 1k rows, ms | 1M rows, ms | ratio |\n|---|--:|--:|--:|\n")
	for _, small := range r.lines {
		for _, large := range r.lines {
			if small.rows == 1_000 && large.rows == 1_000_000 && small.operation == large.operation &&
				small.took["aergo"].wall > 0 && !follows(small.operation) {
				s, l := small.took["aergo"].wall, large.took["aergo"].wall
				fmt.Fprintf(out, "| %s | %s | %s | %s |\n", small.operation, formatFigure(millis(s)), formatFigure(millis(l)), ratio(l, s))
			}
		}
	}
}

func millis(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

func mebi(bytes int64) float64 { return float64(bytes) / (1 << 20) }

// formatFigure formats v with one decimal below 10 and none above, and zero as "".
func formatFigure(v float64) string {
	switch {
	case v == 0:
		return ""
	case v < 9.95:
		return fmt.Sprintf("%.1f", v)
	}
	return fmt.Sprintf("%.0f", v)
}

func ratio(a, b time.Duration) string {
	if a == 0 || b == 0 {
		return ""
	}
	return fmt.Sprintf("%.2f", float64(a)/float64(b))
}

func gitVersion() string {
	out, err := exec.Command("git", "version").Output()
	if err != nil {
		return "git of unknown version"
	}
	return strings.TrimSpace(string(out))
}
