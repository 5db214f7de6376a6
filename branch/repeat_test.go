package branch

import (
	"reflect"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/repo/store"
)

// repeatAll rehearses batches on head, reusing the results of earlier where it can. It returns the rehearsal
// and the number of batches that had to be run.
func repeatAll(t *testing.T, b *testLedger, head Block, earlier *Rehearsal, all []*AcceptedBatch) (re *Rehearsal, runs int) {
	t.Helper()
	re = b.Rehearse(t.Context(), b.branch, head)

	for _, a := range all {
		whole := []object.Run{{Count: a.Batch.Count}}
		repeated, err := re.Repeat(earlier, a.Batch, whole)
		must.Do(t, err)
		if !repeated {
			_, _, err := re.Run(a.Batch, a.Chunks, whole, 0)
			must.Do(t, err)
			runs++
		}
	}
	return re, runs
}

// Only a batch that reads a changed row is run again.
func TestRepeatRunsWhatABlockHasTouched(t *testing.T) {
	b := newTestLedger(t, 1)
	head := b.commit(b.root, put("a", num("n", 1)), put("b", num("n", 1)))
	var all []*AcceptedBatch
	for _, key := range []string{"a", "b", "c"} {
		all = append(all, b.readAccepted(b.newBatch(b.ada, head, nil, put(key, num("m", 2)))))
	}

	re, first := repeatAll(t, b, head, nil, all)
	head = b.commit(head, put("other", num("n", 1)))
	re, untouched := repeatAll(t, b, head, re, all)
	head = b.commit(head, put("b", num("n", 5)))
	_, touched := repeatAll(t, b, head, re, all)

	if first != 3 || untouched != 0 || touched != 1 {
		t.Errorf("%d batches were run, then %d, then %d", first, untouched, touched)
	}
}

// While other blocks are added, a repeated rehearsal must always leave the same rows as running every batch
// again.
func TestRepeatedRehearsalMatchesFullRun(t *testing.T) {
	rng := random.New(t)
	b, head := newSeededLedger(t, rng)
	c := &txGenerator{rng: rng, rows: 40, hotTenths: 4, changesSchema: true}
	var all []*AcceptedBatch
	for range 40 {
		p := NewPendingBatch(head)
		b.write(func(w store.Writer) { c.fill(b, w, p, head, 1+rng.IntN(2)) })
		all = append(all, b.readAccepted(b.signPending(b.ada, head, p, nil)))
	}

	re, _ := repeatAll(t, b, head, nil, all)
	for len(all) > 1 {
		at := rng.IntN(len(all))
		b.write(func(w store.Writer) {
			x := b.NewExecutor(w, After(head, b.tick()))
			must.Do(t, x.Propose(t.Context(), []Span{{Batch: all[at].Batch, Count: all[at].Batch.Count}}))
			var err error
			head, err = b.Seal(t.Context(), w, Draft{Branch: b.branch, Run: x}, b.ada)
			must.Do(t, err)
		})
		all = append(all[:at], all[at+1:]...)

		re, _ = repeatAll(t, b, head, re, all)
		if anew, _ := repeatAll(t, b, head, nil, all); !reflect.DeepEqual(re.Changes().Edits(), anew.Changes().Edits()) {
			t.Fatalf("with %d batches the rows differ", len(all))
		}
	}
}
