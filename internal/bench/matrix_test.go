package bench

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"aergo/internal/test/benchrun"
	"aergo/internal/test/must"
)

var matrixRows = flag.Int("matrix-rows", 5000, "the large size of BenchmarkMatrix; the small one is a twentieth")

// A feature is one way in which a team's table differs from the plain case, a CSV file with a key.
type feature struct {
	name       string
	init       []string // options of aergo init
	key        string   // id by default
	isWorkbook bool
	isComputed bool                  // a column of the workbook has formulas
	prepare    func(team *matrixDay) // runs after the first commit
}

var features = []feature{
	{name: "plain"},
	{name: "rules", prepare: func(d *matrixDay) {
		d.aergo("ada", "schema", "orders", "--required", "customer", "--unique", "code", "--check", "quantity > 0")
		d.aergo("ada", "commit", "-m", "Add rules")
	}},
	{name: "indexes", prepare: func(d *matrixDay) {
		d.aergo("ada", "sql", "CREATE INDEX by_customer ON orders (customer, day); CREATE INDEX by_city ON orders (city)")
		d.aergo("ada", "commit", "-m", "Add indexes")
	}},
	{name: "no key", key: "aergo_row"},
	{name: "workbook", isWorkbook: true},
	{name: "formulas", isWorkbook: true, isComputed: true},
	{name: "encryption", init: []string{"--encrypt"}},
	{name: "conflicts", prepare: (*matrixDay).leaveConflicts},
}

// A matrixCell is the processor time of a job with a feature, and that of the plain case.
type matrixCell struct {
	job, feature string
	rows         int
	took, plain  time.Duration
}

// ratio ignores the part of a very short time that is noise.
func (c matrixCell) ratio() float64 {
	const noise = 10 * time.Millisecond
	return float64(max(c.took, noise)) / float64(max(c.plain, noise))
}

// BenchmarkMatrix runs a day's jobs through each interface, with each feature, at two sizes. It prints each
// job's processor time over that of the plain case, and then the worst. AERGO_PROGRAM names a program to
// measure instead of this source's.
func BenchmarkMatrix(b *testing.B) {
	program := os.Getenv("AERGO_PROGRAM")
	if program == "" {
		var err error
		program, err = benchrun.Build(b.TempDir())
		must.Do(b, err)
	}

	var all []matrixCell
	for _, rows := range []int{*matrixRows / 20, *matrixRows} {
		var days []*matrixDay
		for _, f := range features {
			days = append(days, measureMatrixDay(b, program, f, rows))
		}
		all = append(all, printMatrix(b, days)...)
	}

	slices.SortStableFunc(all, func(x, y matrixCell) int { return cmp.Compare(y.ratio(), x.ratio()) })
	fmt.Println("\nThe worst:")
	for _, c := range all[:10] {
		fmt.Printf("%6.1fx  %-34s %-10s %7d rows  %6d ms, plain %d ms\n",
			c.ratio(), c.job, c.feature, c.rows, c.took.Milliseconds(), c.plain.Milliseconds())
	}
}

// printMatrix prints the days of one size side by side, and returns their cells. The first is plain.
func printMatrix(b *testing.B, days []*matrixDay) (cells []matrixCell) {
	plain, w := days[0], tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	head := []string{fmt.Sprintf("\n%d rows", plain.rows)}
	for _, d := range days {
		head = append(head, d.name)
	}
	fmt.Fprintln(w, strings.Join(head, "\t"))
	for _, job := range plain.jobs {
		fmt.Fprintf(w, "%s\t%d ms", job, plain.took[job].Milliseconds())
		for _, d := range days[1:] {
			c := matrixCell{job, d.name, d.rows, d.took[job], plain.took[job]}
			fmt.Fprintf(w, "\t%.1fx", c.ratio())
			cells = append(cells, c)
		}
		fmt.Fprintln(w)
	}
	must.Do(b, w.Flush())
	return cells
}
