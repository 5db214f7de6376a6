package bench

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// results is a table with a line for each job. Lines and columns are in the order of their first use.
type results struct {
	jobs, columns []string
	cells         map[[2]string]cell // by job and column

	hasPeersMemory bool // otherwise only aergo's is shown
}

type cell struct {
	text string
	took time.Duration // zero unless the cell competes for the shortest time of its line
}

func newResults() *results { return &results{cells: map[[2]string]cell{}} }

func (r *results) set(column, job string, c cell) {
	if !slices.Contains(r.jobs, job) {
		r.jobs = append(r.jobs, job)
	}
	if !slices.Contains(r.columns, column) {
		r.columns = append(r.columns, column)
	}
	r.cells[[2]string{job, column}] = c
}

func (r *results) addFigure(column, job string, v float64) {
	r.set(column, job, cell{text: formatFigure(v)})
}

// add records a program's median cost for a job.
func (r *results) add(program, job string, took []cost) {
	c := median(took)
	r.addTimes(program, job, c)
	if program == "aergo" {
		r.addFigure("MiB", job, mebi(c.rssBytes))
	} else if r.hasPeersMemory {
		r.addFigure(program+"'s MiB", job, mebi(c.rssBytes))
	}
}

func (r *results) addTimes(program, job string, c cost) {
	r.set(program, job, cell{fmt.Sprintf("%s (%s)", formatFigure(millis(c.wall)), formatFigure(millis(c.cpu))), c.wall})
}

// addServed records only the elapsed time, because a client's processor time and memory omit its server's.
func (r *results) addServed(program, job string, took []cost) {
	wall := median(took).wall
	r.set(program, job, cell{formatFigure(millis(wall)), wall})
}

// markdown formats the lines of the given jobs.
func (r *results) markdown(jobs []string) string {
	if len(jobs) == 0 {
		return ""
	}
	var out strings.Builder
	fmt.Fprintf(&out, "| | %s |\n|---|%s\n", strings.Join(r.columns, " | "), strings.Repeat("--:|", len(r.columns)))
	for _, job := range jobs {
		var times []time.Duration
		for at, c := range r.cells {
			if at[0] == job && c.took > 0 {
				times = append(times, c.took)
			}
		}

		fmt.Fprintf(&out, "| %s |", job)
		for _, column := range r.columns {
			c, format := r.cells[[2]string{job, column}], " %s |"
			if len(times) > 1 && c.took == slices.Min(times) {
				format = " **%s** |"
			}
			fmt.Fprintf(&out, format, c.text)
		}
		out.WriteString("\n")
	}
	return out.String()
}

func millis(d time.Duration) float64 { return float64(d) / float64(time.Millisecond) }

func mebi(bytes int64) float64 { return float64(bytes) / (1 << 20) }

// formatFigure formats v with at least two significant digits.
func formatFigure(v float64) string {
	if v < 9.95 {
		return fmt.Sprintf("%#.2g", v)
	}
	return formatCount(int(v + 0.5))
}

func formatCount(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return fmt.Sprintf("%s,%03d", formatCount(n/1000), n%1000)
}

func TestResultsMarkFastestOfSeveralPrograms(t *testing.T) {
	r := newResults()
	r.addServed("ours", "lost", []cost{{wall: time.Hour}, {wall: time.Second}, {wall: 1}})
	r.addServed("theirs", "lost", []cost{{wall: 2 * time.Millisecond}})
	r.addServed("ours", "alone", []cost{{wall: time.Second / 4}})
	want := "| | ours | theirs |\n|---|--:|--:|\n| lost | 1,000 | **2.0** |\n| alone | 250 |  |\n"
	if got := r.markdown(r.jobs); got != want {
		t.Errorf("got\n%swant\n%s", got, want)
	}
}
