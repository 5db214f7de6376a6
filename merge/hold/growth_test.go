package hold_test

import (
	"context"
	"flag"
	"fmt"
	"runtime"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/merge/cellwise"
	"aergo/merge/hold"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table"
)

var dependents = flag.Int("dependents", 80, "the smaller number of dependents whose cost is measured")

// A chain is a long line of transactions that begins with one which cannot be merged.
type chain struct {
	rival      []table.Spec
	link       func(i int64) []table.Spec
	waitsWhole bool
}

func chains() map[string]chain {
	soldOut := sale("k0", 99, 1)
	return map[string]chain{
		"transfers after a clash": {transfer("a", 70, "d", 130), func(i int64) []table.Spec {
			if i == 0 {
				return transfer("a", 50, "b", 150)
			}
			return transfer("b", 150-i%7-1, "c", 100+i%7+1)
		}, true},
		"transfers that all clash": {transfer("a", 70, "d", 130), func(i int64) []table.Spec {
			return transfer("a", 50-i%7, "b", 150+i%7)
		}, true},
		"sales that save the stock": {transfer("a", 70, "d", 130), func(i int64) []table.Spec {
			return append(sale(fmt.Sprint("k", i), 1, i)[:1], put("account/a", "n", 1000+i)...)
		}, true},
		"puts that a check refuses": {soldOut, func(i int64) []table.Spec { return put("account/a", "n", i%90) }, false},
		"sales that save too little stock": {soldOut, func(i int64) []table.Spec {
			return append(sale(fmt.Sprint("s", i), 1, i)[:1], put("account/a", "n", i%90)...)
		}, false},
		"edits of a refused sale": {soldOut, func(i int64) []table.Spec {
			if i == 0 {
				return sale("k1", 60, 2)
			}
			return put("sale/k1", "paid", i)
		}, true},
		"refused sales that are paid": {soldOut, func(i int64) []table.Spec {
			k := fmt.Sprint("k", i/3+1)
			return [][]table.Spec{sale(k, 60, i), put("sale/"+k, "paid", 1), append(put("sale/"+k, "paid", -1), add("a", 60))}[i%3]
		}, false},
	}
}

// countAllocations is a measure of work that does not depend on the machine's load.
func countAllocations(t *testing.T, what string, fn func() (bool, error)) float64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	start := time.Now()
	_, err := fn()
	must.Do(t, err)
	runtime.ReadMemStats(&after)
	t.Logf("%s: %v, %d MB", what, time.Since(start).Round(time.Millisecond), (after.TotalAlloc-before.TotalAlloc)>>20)
	return float64(after.TotalAlloc - before.TotalAlloc)
}

// measure returns the cost of merging n transactions of a chain, of merging them again, and of taking them.
func (c chain) measure(t *testing.T, n, perCommit int) (costs [3]float64) {
	w := newWorld(t, editions.Latest, accounts())
	w.commit(0, c.rival)
	txs := make([][]table.Spec, n-n%3+1)
	for i := range txs {
		txs[i] = c.link(int64(i))
	}
	for batch := range slices.Chunk(txs, perCommit) {
		w.commit(1, batch...)
	}
	mergeAll := func() (bool, error) { return w.merge(0, 1, object.ModeExclude, hold.Policy{}) }
	costs[0] = countAllocations(t, "merge", mergeAll)
	if got := len(slices.Concat(w.waiting(0)...)); got == 0 || c.waitsWhole && got != len(txs) {
		t.Fatalf("%d of %d transactions wait", got, len(txs))
	}
	w.commit(1, put("account/d", "who", 1))
	costs[1] = countAllocations(t, "again", mergeAll)
	costs[2] = countAllocations(t, "take", func() (bool, error) { return w.decide(0, object.OrderReplay) })
	return costs
}

func TestDependentsCostLinearWork(t *testing.T) {
	for name, c := range chains() {
		for _, perCommit := range []int{1, 1 << 20} {
			t.Run(fmt.Sprint(name, "/", perCommit), func(t *testing.T) {
				small, large := c.measure(t, *dependents, perCommit), c.measure(t, 4**dependents, perCommit)
				for i, step := range []string{"merge", "second merge", "replay"} {
					if ratio := large[i] / small[i]; ratio > 7 {
						t.Errorf("the %s of 4 times as many costs %.1f times as much", step, ratio)
					}
				}
			})
		}
	}
}

// counted counts the reads of objects, and the dictionaries that are prepared to decode transactions.
type counted struct {
	store.Reader
	branch.Runtime
	reads, decodes atomic.Int64
}

func (c *counted) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	c.reads.Add(1)
	return c.Reader.Get(ctx, h)
}

func (c *counted) Prepare(names []string) any {
	c.decodes.Add(1)
	return c.Runtime.Prepare(names)
}

func TestWaitingTransactionsAreNotReadAgainAndAgain(t *testing.T) {
	const n = 600
	w := newWorld(t, editions.Latest, accounts())
	var rows []table.Spec
	for i := range n {
		rows = append(rows, put(fmt.Sprint("sale/k", i), "paid", 9)...)
	}
	w.commit(0, rows)
	w.heads[1] = w.heads[0]
	for person := range 2 {
		var txs [][]table.Spec
		for i := range n {
			txs = append(txs, append(put(fmt.Sprint("sale/k", i), "paid", int64(person)), put(fmt.Sprint("sale/", person, "k", i), "paid", 1)...))
		}
		w.commit(person, txs...)
	}
	_, err := w.merge(0, 1, object.ModeExclude, hold.Policy{})
	must.Do(t, err)
	before, c := w.heads[0], &counted{Reader: w.Objects, Runtime: w.Runtime}
	w.Runtime = c
	_, err = w.order(0, object.OrderReplay, slices.Concat(w.waiting(0)...)...)
	must.Do(t, err)
	if got := c.decodes.Load(); got > 6*n {
		t.Errorf("the replay of %d transactions decodes %d one by one", n, got)
	}

	w.Objects = c
	c.decodes.Store(0)
	sides, err := cellwise.TryForward(t.Context(), w.Ledger, before, w.heads[0])
	must.Do(t, err)
	lacked := sides.LackedBy(before.ID, w.heads[0].ID)
	if len(lacked) != n || c.reads.Load() > n || c.decodes.Load() > 0 {
		t.Errorf("listing %d of %d transactions takes %d reads, and decodes %d", len(lacked), n, c.reads.Load(), c.decodes.Load())
	}
}
