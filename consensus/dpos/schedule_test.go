package dpos

import (
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"aergo/repo/key"
	"aergo/repo/object"
)

// inValueSource is a random stream of in-values. A schedule accepts any value; only state.reveal validates
// them.
type inValueSource struct{ *rand.ChaCha8 }

func newInValueSource(n int) inValueSource { return inValueSource{rand.NewChaCha8([32]byte{byte(n)})} }

func (v inValueSource) next() (h object.Hash) {
	_, _ = v.Read(h[:])
	return h
}

func scheduleOf(n int, v inValueSource) schedule {
	var members []Delegate
	for i := range n {
		members = append(members, Delegate{Key: key.Public{byte(i + 1)}, Anchor: v.next()})
	}
	return newSchedule(&Genesis{Lineage: object.Sum([]byte("lineage"))}, NewSet(members))
}

// revealValue records in as the in-value of delegate i for the current round.
func (r *schedule) revealValue(i int, in object.Hash) {
	s := &r.seats[i]
	s.in, s.revealed = in, true
}

// nextRound ends the round and begins the next one with all delegates.
func (r *schedule) nextRound() {
	r.endRound()
	r.arrange(allSeats(len(r.seats)), r.order)
}

// checkUniform applies Anderson's test to a table to which each trial adds one permutation: the table's
// statistic times (n-1)/n has a chi-square distribution with (n-1)^2 degrees of freedom.
func checkUniform(t *testing.T, what string, table [][]int, trials int) {
	t.Helper()
	n := len(table)
	sum := 0.0
	expect := float64(trials) / float64(n)
	for _, row := range table {
		for _, got := range row {
			sum += (float64(got) - expect) * (float64(got) - expect) / expect
		}
	}
	checkChiSquare(t, what, sum*float64(n-1)/float64(n), (n-1)*(n-1))
}

// checkChiSquare fails the test if statistic is above the value that chance exceeds once in a thousand times.
func checkChiSquare(t *testing.T, what string, statistic float64, freedom int) {
	t.Helper()
	k := float64(freedom)
	limit := k * math.Pow(1-2/(9*k)+3.0902*math.Sqrt(2/(9*k)), 3) // the Wilson-Hilferty approximation
	t.Logf("%s: chi-square %.1f with %d degrees of freedom; 0.1%% of samples exceed %.1f", what, statistic, freedom, limit)
	if statistic > limit {
		t.Errorf("%s: not uniform", what)
	}
}

func newSquareTable(n int) [][]int {
	table := make([][]int, n)
	for i := range table {
		table[i] = make([]int, n)
	}
	return table
}

// TestOrderIsUniform checks over 40,000 rounds that three distributions are uniform: the delegates' places,
// their places given the previous place, and the producer of the extra block.
func TestOrderIsUniform(t *testing.T) {
	const rounds = 40_000
	for _, n := range []int{4, 7, 21} {
		v := newInValueSource(n)
		r := scheduleOf(n, v)
		places, moves, extras := newSquareTable(n), newSquareTable(n), make([]int, n)
		before := make([]int, n)
		for round := range rounds + 1 {
			for i := range n {
				r.revealValue(i, v.next())
			}
			r.nextRound()
			for place, i := range r.order {
				if round > 0 {
					places[i][place]++
					moves[before[i]][place]++
				}
			}
			for place, i := range r.order {
				before[i] = place
			}
			if round > 0 {
				extras[r.extra]++
			}
		}
		checkUniform(t, fmt.Sprintf("n=%d, places of delegates over %d rounds", n, rounds), places, rounds)
		checkUniform(t, fmt.Sprintf("n=%d, places after places", n), moves, rounds)
		statistic, expect := 0.0, float64(rounds)/float64(n)
		for _, got := range extras {
			statistic += (float64(got) - expect) * (float64(got) - expect) / expect
		}
		checkChiSquare(t, fmt.Sprintf("n=%d, extra blocks", n), statistic, n-1)
	}
}

// TestOrderStaysUniformWithMissedTurns lets delegates miss a third of their slots at random, so that old
// in-values are reused.
func TestOrderStaysUniformWithMissedTurns(t *testing.T) {
	const n, rounds = 7, 100_000
	v := newInValueSource(n)
	r := scheduleOf(n, v)
	places := newSquareTable(n)
	for range rounds {
		for i := range n {
			if v.Uint64()%3 > 0 {
				r.revealValue(i, v.next())
			}
		}
		r.nextRound()
		for place, i := range r.order {
			places[i][place]++
		}
	}
	checkUniform(t, fmt.Sprintf("n=%d, a third of the turns missed, places over %d rounds", n, rounds), places, rounds)
}

var biasRounds = flag.Int("bias-rounds", 1000, "rounds that TestWithholdingAtMostAboutDoublesShareOfFirstPlaces plays for each cluster")

// TestWithholdingAtMostAboutDoublesShareOfFirstPlaces measures how much colluding delegates gain by
// withholding in-values. In its slot a delegate knows its next place both if it reveals and if it withholds,
// and it withholds if only that puts it first. In this way f delegates can at most about double their share
// of first places, and each withheld value costs them a slot.
func TestWithholdingAtMostAboutDoublesShareOfFirstPlaces(t *testing.T) {
	rounds := *biasRounds
	t.Logf("%2s %2s  %10s %12s %15s %21s", "n", "f", "fair share", "withholding", "slots per round", "never twice in a row")
	for _, c := range [][2]int{{4, 1}, {7, 1}, {7, 2}, {10, 1}, {10, 3}, {13, 1}, {13, 4}, {21, 1}, {21, 6}} {
		n, f := c[0], c[1]
		all, lost := simulateWithholding(n, f, rounds, false)
		careful, _ := simulateWithholding(n, f, rounds, true)
		fair := float64(f) / float64(n)
		t.Logf("%2d %2d  %10.4f %12.4f %15.4f %21.4f", n, f, fair, all, lost, careful)
		if most := 1 - math.Pow(1-1/float64(n), float64(2*f)); all > most+0.03 && all > 2*fair {
			t.Errorf("n=%d f=%d: first in %.4f of the rounds, more than two draws each give: %.4f", n, f, all, most)
		}
		if all < fair+0.5*fair*(1-2*fair) || careful > all+0.03 {
			t.Errorf("n=%d f=%d: withholding gains too little: the measure is wrong", n, f)
		}
	}
}

// simulateWithholding simulates rounds in which the first f of n delegates collude. It returns their share of
// first places and the mean number of slots that they lose per round. If careful is set, they never miss two
// slots in a row, which would get them excluded.
func simulateWithholding(n, f, rounds int, careful bool) (first, lost float64) {
	v := newInValueSource(n)
	r := scheduleOf(n, v)
	missed := make([]bool, n) // whether each delegate missed its last turn
	for range rounds {
		for _, i := range r.order {
			silent := r.clone()
			r.revealValue(i, v.next())
			if i >= f || careful && missed[i] {
				missed[i] = false
				continue
			}
			missed[i] = !r.wouldPlace(i, 0) && silent.wouldPlace(i, 0)
			if missed[i] {
				r = silent
				lost++
			}
		}
		r.nextRound()
		if r.order[0] < f {
			first++
		}
	}
	return first / float64(rounds), lost / float64(rounds)
}

func (r *schedule) clone() schedule {
	c := *r
	c.seats = append([]seat(nil), r.seats...)
	return c
}

// wouldPlace reports whether delegate i would get the given place if the round ended now.
func (r *schedule) wouldPlace(i, place int) bool {
	c := r.clone()
	c.nextRound()
	return c.order[place] == i
}
