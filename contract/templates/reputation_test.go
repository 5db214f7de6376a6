package templates_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"

	"aergo/internal/test/memledger"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
)

// TestTrustAgreesWithFloatingPointModel compares the contract's trust and centrality with a floating-point
// computation, on random ratings. Only some of the nodes make blocks. Some others form a ring that no node
// outside it rates, and their scores must be zero.
func TestTrustAgreesWithFloatingPointModel(t *testing.T) {
	empty := memledger.New()
	must.Do(t, empty.Install("ada", "reputation"))
	random.Each(t, tier.Rounds(t, 20), func(t *testing.T, seed uint64) {
		rng, l := rand.New(rand.NewPCG(seed, 0)), empty.Clone()
		producers := 1 + rng.IntN(5)
		outsiders := producers + rng.IntN(6) // the first node of the ring
		scores := make([][]float64, outsiders+2+rng.IntN(4))
		must.Do(t, recordNodes(l, producers, len(scores)))

		for rater := range scores {
			scores[rater] = make([]float64, len(scores))
			for range rng.IntN(8) {
				peer, score := rng.IntN(outsiders), rng.IntN(101)
				if rater >= outsiders {
					peer = rng.IntN(len(scores))
				}
				if peer != rater {
					_, err := l.Call(nodeName(rater), "reputation.rate", nodeName(peer), score)
					must.Do(t, err)
					scores[rater][peer] = float64(score)
				}
			}
		}
		for due := "?"; due != "0"; {
			result, err := l.Call("ada", "reputation.refresh")
			must.Do(t, err)
			due = result.Value.Plain()
		}

		trust, centrality := eigenTrust(scores, producers)
		rows, err := l.Rows("reputation_nodes", "trust", "centrality")
		must.Do(t, err)
		if len(rows) != len(scores) {
			t.Fatalf("%d nodes, want %d", len(rows), len(scores))
		}
		for i, row := range rows {
			for column, want := range []float64{trust[i], centrality[i]} {
				got, _ := row[column].Int(0, 1_000_000)
				if math.Abs(float64(got)-1e6*want) > 200 || i >= outsiders && got != 0 {
					t.Errorf("node %d has %v, want %.0f in column %d", i, row, 1e6*want, column)
				}
			}
		}
	})
}

func nodeName(i int) string { return fmt.Sprintf("n%03d", i) }

// recordNodes reports a term with the given number of ranked nodes. The nodes with an index below producers
// have each made a block.
func recordNodes(l *memledger.Ledger, producers, nodes int) error {
	var report, stakes []any
	for i := range nodes {
		stakes = append(stakes, []any{nodeName(i), 1})
		if i < producers {
			report = append(report, []any{nodeName(i), 1, 0, false, 0})
		}
	}
	_, err := l.Call("contract:governor", "reputation.record", 1, report, stakes)
	return err
}

// eigenTrust returns the trust and the centrality of each node, given the scores by rater and peer.
func eigenTrust(scores [][]float64, producers int) (trust, centrality []float64) {
	trust = make([]float64, len(scores))
	for range 200 {
		next, rest := make([]float64, len(scores)), 1.0
		for rater, row := range scores {
			given := 0.0
			for _, score := range row {
				given += score
			}
			for peer, score := range row {
				flow := 0.8 * trust[rater] * score / max(given, 1)
				next[peer] += flow
				rest -= flow
			}
		}
		for i := range producers {
			next[i] += rest / float64(producers)
		}
		trust = next
	}

	centrality = make([]float64, len(scores))
	for i := range scores {
		for j := range scores {
			if scores[i][j] > 0 && scores[j][i] > 0 {
				centrality[i] += trust[j]
			}
		}
	}
	return trust, centrality
}

// TestReputationOfLargestNetwork checks that recording a term stays within a call's default step limit, even
// with the maximum number of nodes and ratings.
func TestReputationOfLargestNetwork(t *testing.T) {
	const nodes = 128
	l := memledger.New()
	must.Do(t, l.Install("ada", "reputation"))
	must.Do(t, recordNodes(l, 100, nodes))
	for rater := range nodes {
		for _, distance := range []int{1, 2, 3, 4, nodes - 1, nodes - 2, nodes - 3, nodes - 4} {
			_, err := l.Call(nodeName(rater), "reputation.rate", nodeName((rater+distance)%nodes), 50)
			must.Do(t, err)
		}
	}

	l.Steps = 400_000
	must.Do(t, recordNodes(l, 100, nodes))
}
