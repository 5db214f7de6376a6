package api_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/branch"
	"aergo/contract/vm"
	"aergo/dtt"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/execution"
)

// workSource has functions whose cost depends on nothing, on a row, on an argument, and on many rows.
const workSource = `CREATE TABLE totals (id INTEGER PRIMARY KEY, total INTEGER);
CREATE TABLE parts (owner INTEGER, n INTEGER, PRIMARY KEY (owner, n));
CREATE FUNCTION fixed(who INTEGER, size INTEGER) AS
  UPDATE totals SET total = total + size WHERE id = who;
END;
CREATE FUNCTION branching(who INTEGER, size INTEGER) AS
  IF (SELECT total FROM totals WHERE id = who) > size THEN
    UPDATE totals SET total = 0 WHERE id = who;
  ELSE
    UPDATE totals SET total = total + size WHERE id = who;
  END IF;
END;
CREATE FUNCTION looping(who INTEGER, size INTEGER) AS
  LET x = 0;
  FOR i IN 1..size * 10 LOOP LET x = x + i; END LOOP;
  UPDATE totals SET total = x WHERE id = who;
END;
CREATE FUNCTION searching(who INTEGER, size INTEGER) AS
  UPDATE totals SET total = (SELECT sum(n) FROM parts WHERE owner = who) WHERE id = who;
END;`

// skewedSizes returns 120 sizes from 1 to 200 by Zipf's law: few calls have most of the work.
func skewedSizes() (sizes []int) {
	zipf := rand.NewZipf(rand.New(rand.NewPCG(1, 1)), 1.2, 1, 199)
	for range 120 {
		sizes = append(sizes, 1+int(zipf.Uint64()))
	}
	return sizes
}

func newWorkLedger(t *testing.T, sizes []int) *repo.Repo {
	r := repotest.New(t)
	_, err := r.SetContract(t.Context(), "work", []byte(workSource))
	must.Do(t, err)
	var rows []string
	for who, size := range sizes {
		rows = append(rows, fmt.Sprintf(`{"op":"insert","table":"totals","key":%d,"fields":{"total":5}}`, who))
		for n := range size {
			rows = append(rows, fmt.Sprintf(`{"op":"insert","table":"parts","key":[%d,%d]}`, who, n))
		}
	}
	repotest.Apply(t, r, rows...)
	repotest.Commit(t, r, "Work")
	return r
}

// runWork commits one call of function for each size. It returns the block's transaction tree, and the
// predicted and counted steps of each call.
func runWork(t *testing.T, r *repo.Repo, function string, sizes []int) (tree dtt.Tree, predicted, counted []uint32) {
	ctx, chain, runtime := t.Context(), repotest.Chain(r), vm.New()
	head, err := r.Resolve(ctx, "HEAD")
	must.Do(t, err)
	view := branch.NewOverlay(ctx, runtime, chain.State(head))
	declarer := runtime.Declarer(view).(execution.CallDeclarer)

	var lines []string
	for who, size := range sizes {
		lines = append(lines, fmt.Sprintf(`{"call":"work.%s","args":[%d,%d]}`, function, who, size))
		call, builder := &table.Call{Contract: "work", Function: function, Args: [][]byte{number(who), number(size)}}, object.NewChunkBuilder()
		tx, err := runtime.Draft(view, call, repotest.Key("ada").Public(), head.TimeMillis, builder)
		must.Do(t, err)
		builder.Add(&tx)
		chunk, err := object.DecodeChunk(builder.Encode())
		must.Do(t, err)
		steps, err := declarer.DeclareCall(&chunk.Transactions[0], runtime.Prepare(chunk.Names), func(execution.Access) {})
		must.Do(t, err)
		predicted = append(predicted, steps)
	}
	repotest.Apply(t, r, strings.Join(lines, "\n"))
	repotest.Commit(t, r, function)

	head, err = r.Resolve(ctx, "HEAD")
	must.Do(t, err)
	receipts, err := chain.Receipts(ctx, head)
	must.Do(t, err)
	for _, run := range receipts.Runs {
		counted = append(counted, slices.Repeat([]uint32{uint32(run.Receipt.Cost)}, int(run.Count))...)
	}
	tree, err = chain.Tree(ctx, head)
	must.Do(t, err)
	return tree, predicted, counted
}

// TestPredictedCostsStayWithinErrorBounds bounds the error of the steps that are predicted for a call.
func TestPredictedCostsStayWithinErrorBounds(t *testing.T) {
	t.Parallel()
	sizes := skewedSizes()
	r := newWorkLedger(t, sizes)
	for _, c := range []struct {
		function             string
		maxError, minSpeedup float64
	}{{"fixed", 0.1, 1}, {"branching", 1, 1}, {"looping", 0.1, 3}, {"searching", 1, 1}} {
		tree, predicted, counted := runWork(t, r, c.function, sizes)
		var relative []float64
		for i := range counted {
			relative = append(relative, math.Abs(float64(predicted[i])/float64(counted[i])-1))
		}
		slices.Sort(relative)
		worst, speedup := slices.Max(relative), float64(tree.Work(counted))/float64(tree.Makespan(counted, 8))
		t.Logf("%s: %d steps, median error %.2f, worst %.2f, speedup with 8 workers %.2f",
			c.function, tree.Work(counted), relative[len(relative)/2], worst, speedup)
		if worst > c.maxError || speedup < c.minSpeedup {
			t.Errorf("%s: want an error of at most %.1f and a speedup of at least %.0f", c.function, c.maxError, c.minSpeedup)
		}
	}
	repotest.Verify(t, r)
}
