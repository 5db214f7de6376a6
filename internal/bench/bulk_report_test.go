package bench

import (
	"bytes"
	"fmt"
	"slices"
)

const (
	bulkRows  = 1_000_000
	bulkChart = "commands.svg"
)

// bulkJob is an operation, or a sequence of operations, whose processor time is compared with that of a peer
// program.
type bulkJob struct {
	name       string
	peer       string
	target     float64  // minimum for the peer's time divided by aergo's
	operations []string // nil if name is itself the operation
}

func bulkJobs() []bulkJob {
	return []bulkJob{
		{"import and commit", "dolt", 4, []string{opImport, "commit of the import"}},
		{opWideImport, "dolt", 3, nil},
		{"export", "dolt", 3, nil},
		{"diff of 1k", "dolt", 3, nil},
		{"diff of 10k", "dolt", 3, nil},
		{"diff of 100k", "dolt", 3, nil},
		{"change and commit 100k, scattered", "dolt", 2, []string{"apply 100k", "commit of 100k"}},
		{mergeName(contiguous, 100_000), "dolt", 3, nil},
		{mergeName(scattered, 100_000), "dolt", 2, nil},
		{mergeName(conflictingSides, 10_000), "dolt", 1.2, nil},
		{mergeName(conflictingSides, 100_000), "dolt", 1.2, nil},
		{opFileStatus, "git", 0.8, nil},
		{opFileSync, "git", 3, nil},
	}
}

// costOf returns the cost of a job for a program on the large table, or zero if it was not measured.
func (r *report) costOf(job bulkJob, program string) (sum cost) {
	for _, l := range r.lines {
		if l.rows == bulkRows && (l.operation == job.name || slices.Contains(job.operations, l.operation)) {
			sum = sum.plus(l.took[program])
		}
	}
	return sum
}

// hasBulk reports whether the bulk jobs were measured with both aergo and Dolt.
func (r *report) hasBulk() bool { return r.dolt.binary != "" && slices.Contains(r.sizes(), bulkRows) }

func (r *report) writeBulk(out *bytes.Buffer) {
	fmt.Fprintf(out, `
## Bulk jobs by processor time

User and system time on the table of %d rows. The ratio is the peer's time over aergo's, so aergo is faster above 1. DuckDB and SQLite keep
no versions and sign nothing. A wide row has twelve columns of about 600 bytes together, with prose and a text key in no order. git's "sync" is
"commit -a". Queries are in [sql.md](sql.md).

![Processor time of bulk jobs](%s)

| job | aergo ms | MiB | peer | peer ms | MiB | ratio | target | met | DuckDB ms | SQLite ms |
|---|--:|--:|---|--:|--:|--:|--:|---|--:|--:|
`, bulkRows, bulkChart)
	for _, job := range bulkJobs() {
		ours, theirs, met := r.costOf(job, "aergo"), r.costOf(job, job.peer), "yes"
		if millis(theirs.cpu) < job.target*millis(ours.cpu) {
			met = "**no**"
		}
		fmt.Fprintf(out, "| %s | %s | %s | %s | %s | %s | %s | %g | %s | %s | %s |\n", job.name,
			formatFigure(millis(ours.cpu)), formatFigure(mebi(ours.rssBytes)), job.peer, formatFigure(millis(theirs.cpu)), formatFigure(mebi(theirs.rssBytes)),
			ratio(theirs.cpu, ours.cpu), job.target, met,
			formatFigure(millis(r.costOf(job, "duckdb").cpu)), formatFigure(millis(r.costOf(job, "sqlite3").cpu)))
	}
}

// drawBulk returns a chart in SVG with two bars for each job. The slower program's bar has the full width.
func (r *report) drawBulk() []byte {
	const left, width, top, line, bar = 250, 380, 44, 34, 13
	var b bytes.Buffer
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 %d %d" font-family="sans-serif" font-size="12" fill="#333">
<rect width="100%%" height="100%%" fill="#fff"/>
<text x="10" y="24" font-size="14" font-weight="bold">Processor time on a table of a million rows; shorter is faster</text>
`, left+width+110, top+line*len(bulkJobs()))
	for i, job := range bulkJobs() {
		y := top + i*line
		fmt.Fprintf(&b, `<text x="%d" y="%d" text-anchor="end">%s</text>`+"\n", left-10, y+bar+4, job.name)
		longest := max(r.costOf(job, "aergo").cpu, r.costOf(job, job.peer).cpu)
		for k, side := range []struct{ program, color string }{{"aergo", "#0b6e4f"}, {job.peer, "#9aa5b1"}} {
			seconds := r.costOf(job, side.program).cpu.Seconds()
			length := width * seconds / longest.Seconds()
			fmt.Fprintf(&b, `<rect x="%d" y="%d" width="%.0f" height="%d" fill="%s"/><text x="%.0f" y="%d" font-size="11">%s %.2f s</text>`+"\n",
				left, y+k*bar, length, bar-1, side.color, left+length+5, y+k*bar+bar-3, side.program, seconds)
		}
	}
	b.WriteString("</svg>\n")
	return b.Bytes()
}
