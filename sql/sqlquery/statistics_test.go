package sqlquery_test

import (
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/sql/sqlquery"
)

func TestStatisticsComputeMedianVarianceAndStandardDeviation(t *testing.T) {
	r := repotest.New(t)
	of := func(values string) string { return " FROM (SELECT column1 AS x FROM (VALUES " + values + "))" }
	const all = "SELECT median(x), var_pop(x), stddev_pop(x), variance(x), var_samp(x), stddev(x), stddev_samp(x)"
	cases{
		{all + of("(2), (4), (4), (4), (5), (5), (7), (9), (NULL)"), "4.5|4|2|4.571429|4.571429|2.13809|2.13809"},
		{all + of("(1.50)"), "1.50|0.0000|0.00|null|null|null|null"},
		{all + of("(NULL)"), "null|null|null|null|null|null|null"},
		{"SELECT median(x), variance(x), stddev(x)" + of("(1e30 + 1), (1e30 + 2), (1e30 + 3)"), "1000000000000000000000000000002|1|1"},
		{"SELECT median(DISTINCT x), median(x) FILTER (WHERE x > 1), median(x) > 10" + of("(1), (1), (1), (9), (100)"), "9|54.5|false"},
		{"SELECT median('many')", "error: line 1, column 1: 'many' is not a number"},
		{"SELECT stddev('many')", "error: line 1, column 1: 'many' is not a number"},
	}.check(t, r, "")

	err := sqlquery.QueryWithin(t.Context(), 4<<20, 1<<20, endless+"median(x) FROM c", func(sqlquery.Row) error { return nil })
	if !errors.Is(err, sqlquery.ErrLimit) {
		t.Errorf("a median of numbers without end: %v", err)
	}
}

// TestStatisticsInWindows compares the median, variance and standard deviation over a moving window with
// exact values computed from their definitions.
func TestStatisticsInWindows(t *testing.T) {
	rng := random.New(t)
	numbers, rows := make([]*big.Rat, 60), make([]string, 60)
	for i := range numbers {
		numbers[i] = big.NewRat(rng.Int64N(40)-20, 4)
		rows[i] = fmt.Sprintf("(%d, %s)", i, numbers[i].FloatString(2))
	}
	got := strings.Split(answer(t, repotest.New(t), "", "WITH t(i, x) AS (VALUES "+strings.Join(rows, ", ")+") "+
		"SELECT median(x) OVER w, var_pop(x) OVER w, stddev_pop(x) OVER w FROM t WINDOW w AS (ORDER BY i ROWS BETWEEN 4 PRECEDING AND 1 FOLLOWING)"), "\n")
	if len(got) != len(rows) {
		t.Fatal(got)
	}

	for i, line := range got {
		frame := slices.SortedFunc(slices.Values(numbers[max(i-4, 0):min(i+2, len(numbers))]), (*big.Rat).Cmp)
		share := big.NewRat(1, int64(len(frame)))
		median, mean, variance := new(big.Rat).Add(frame[len(frame)/2], frame[(len(frame)-1)/2]), new(big.Rat), new(big.Rat)
		for _, x := range frame {
			mean.Add(mean, new(big.Rat).Mul(x, share))
		}
		for _, x := range frame {
			d := new(big.Rat).Sub(x, mean)
			variance.Add(variance, d.Mul(d.Mul(d, d), share))
		}
		root, _ := new(big.Float).Sqrt(new(big.Float).SetPrec(200).SetRat(variance)).Rat(nil)

		for j, want := range []string{median.Quo(median, big.NewRat(2, 1)).FloatString(8), variance.FloatString(10), root.FloatString(8)} {
			exactly, _ := new(big.Rat).SetString(want)
			if n, ok := new(big.Rat).SetString(strings.Split(line, "|")[j]); !ok || n.Cmp(exactly) != 0 {
				t.Errorf("frame %v: got %s, want %s in column %d", frame, line, want, j)
			}
		}
	}
}
