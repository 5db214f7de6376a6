package mergebench

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"
)

// mergeReport is the environment variable that names the report file. Each benchmark writes its table to its
// own section.
const mergeReport = "AERGO_MERGE_REPORT"

const reportTitle = `# How fast merges are

Written by ` + "`make bench`" + `.
`

// writeSection replaces one section of the report, or appends it. It does nothing if no report file is set.
func writeSection(b *testing.B, heading, text string) {
	b.Helper()
	path := os.Getenv(mergeReport)
	if path == "" {
		return
	}
	old, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		old, err = []byte(reportTitle), nil
	}
	if err == nil {
		err = os.WriteFile(path, []byte(withSection(string(old), heading, text)), 0o644)
	}
	if err != nil {
		b.Error(err)
	}
}

// withSection returns document with the section under heading replaced by text. A missing section is
// appended.
func withSection(document, heading, text string) string {
	const mark = "\n## "
	sections := strings.Split(strings.TrimRight(document, "\n"), mark)
	i := slices.IndexFunc(sections, func(s string) bool { return strings.HasPrefix(s, heading+"\n") })
	if i < 0 {
		i, sections = len(sections), append(sections, "")
	}
	sections[i] = heading + "\n\n" + text
	for i := range sections {
		sections[i] = strings.Trim(sections[i], "\n") + "\n"
	}
	return strings.Join(sections, mark)
}

func TestSectionsAreReplacedOneByOne(t *testing.T) {
	document := ""
	for _, s := range [][2]string{{"Two", "old"}, {"Three", "3"}, {"Two", "2"}} {
		if document == "" {
			document = reportTitle
		}
		document = withSection(document, s[0], s[1])
	}
	if want := reportTitle + "\n## Two\n\n2\n\n## Three\n\n3\n"; document != want {
		t.Errorf("the document is\n%s\nwant\n%s", document, want)
	}
}

// reportLimits writes the results of BenchmarkMerge, for a table with the given number of rows, to the
// report.
func reportLimits(b *testing.B, rows int, lines []string) {
	writeSection(b, "Beside their limits",
		fmt.Sprintf(`Two branches of a table of %d rows, each with so many rows changed: scattered, next to each other, or all of
them changed by both sides. All end in the same state, or the measurement fails; times are medians of some
runs in turns, in milliseconds. *Raw* is a three-way merge of the two state trees in this process, with its new nodes in
memory: it knows no transactions, no signatures, no account and no reasons. *Kept* is the same with the nodes synced to disk. *Merge* is aergo's
own, signed and durable, which accounts for every transaction. All three begin on repositories just opened; *warm*
ones have in memory what they read. [commands.md](commands.md) has whole processes that merge, beside git.

| rows | a side | raw | kept | merge | merge/raw | warm raw | warm merge | warm merge/raw |
|---|--:|--:|--:|--:|--:|--:|--:|--:|
%s`, rows, strings.Join(lines, "\n")))
}

// reportEditions writes the results of BenchmarkMergeEditions, for a table with the given number of rows, to
// the report.
func reportEditions(b *testing.B, rows, count int, lines []string) {
	writeSection(b, "By edition",
		fmt.Sprintf(`Merges of edition 0 look at each transaction by itself. Later ones compare both sides with what they have in
common. Here two branches of a table of %d rows have each changed %d scattered ones, and nothing is in dispute. One of them
has been updated from the other one before: never, ten times before all these changes, or ten times between them. Times are
medians of runs in turns, on repositories just opened, in milliseconds of processor time, user and system.

| updated | edition 0 | edition 1 | edition 2 | edition 3 |
|---|--:|--:|--:|--:|
%s`, rows, count, strings.Join(lines, "\n")))
}
