package branch

import (
	"errors"
	"testing"

	"aergo/internal/parallel"
	"aergo/internal/test/memstore"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/store"
)

// wireObject is an object as a peer sends it.
type wireObject struct {
	kind       object.Kind
	data, seal []byte
}

// recordingWriter keeps a copy of every object that is written through it, except state nodes.
type recordingWriter struct {
	store.Writer
	objects []wireObject
}

func (r *recordingWriter) Put(kind object.Kind, h object.Hash, data []byte) error {
	return r.PutSealed(kind, h, data, nil)
}

func (r *recordingWriter) PutSealed(kind object.Kind, h object.Hash, data, seal []byte) error {
	if kind != object.KindStateNode {
		r.objects = append(r.objects, wireObject{kind, append([]byte(nil), data...), append([]byte(nil), seal...)})
	}
	return r.Writer.PutSealed(kind, h, data, seal)
}

// TestAcceptAllAcceptsBlocksInOrderUntilForgedSeal gives the later blocks of a chain to a ledger that has
// only the first block and its state. The blocks must be accepted in order, up to the first one with a forged
// seal.
func TestAcceptAllAcceptsBlocksInOrderUntilForgedSeal(t *testing.T) {
	author := newTestLedger(t, 2)
	rng := random.New(t)
	people := &txGenerator{rng: rng, rows: 40, hotTenths: 2}
	base := author.commit(author.root, put("first", num("n", 1)))
	fork := memstore.New()
	copyObjects(t, author.mem, fork)

	var objects []wireObject
	var chain []Block
	head := base
	for range 9 {
		author.write(func(inner store.Writer) {
			w := &recordingWriter{Writer: inner}
			p := NewPendingBatch(head)
			people.fill(author, w, p, head, 1+rng.IntN(60))
			must.Do(t, p.CloseChunk(w, true))
			batch, err := PutBatch(w, &object.Batch{
				Lineage: author.Directory.Lineage, Mark: object.Mark{Block: head.ID, Height: head.Height}, Count: p.Count(), Chunks: p.Closed,
			}, author.ada)
			must.Do(t, err)
			x := author.NewExecutor(w, After(head, author.tick()))
			must.Do(t, x.Propose(t.Context(), []Span{{Batch: batch, Count: batch.Count}}))
			head, err = author.Seal(t.Context(), w, Draft{Branch: author.branch, Run: x}, author.ada)
			must.Do(t, err)
			objects = append(objects, w.objects...)
		})
		chain = append(chain, head)
	}

	for _, nodes := range []int{0, 1 << 20} {
		for bad := -1; bad < len(chain); bad += 3 {
			host := memstore.New()
			copyObjects(t, fork, host)
			w, err := host.Begin(t.Context())
			must.Do(t, err)
			for _, p := range objects {
				id := object.Sum(p.data)
				if bad >= 0 && id == chain[bad].ID {
					p.seal[7] ^= 1
				}
				must.Do(t, w.PutSealed(p.kind, id, p.data, p.seal))
				if bad >= 0 && id == chain[bad].ID {
					p.seal[7] ^= 1
				}
			}
			l := *author.Ledger
			l.Chain, l.Nodes = Chain{Objects: w}, nil
			if nodes > 0 {
				l.Nodes = state.NewCache(w, nodes)
			}
			left, accepted := chain, 0
			err = l.AcceptAll(t.Context(), w, func() (Block, bool, error) {
				if len(left) == 0 {
					return Block{}, false, nil
				}
				next := left[0]
				left = left[1:]
				return next, true, nil
			}, func(b Block) error {
				if b.ID != chain[accepted].ID {
					t.Errorf("block %d is accepted out of turn", b.Height)
				}
				accepted++
				return nil
			})
			if bad >= 0 {
				if !errors.Is(err, key.ErrBadSignature) || !errors.Is(err, ErrInvalid) || accepted != bad {
					t.Errorf("block %d is forged: %d are accepted, then %v", bad, accepted, err)
				}
				continue
			}
			must.Do(t, err)
			must.Do(t, w.Commit(t.Context()))
			want, err := author.State(head).Count(t.Context())
			must.Do(t, err)
			if got, err := state.New(host, head.Header.State).Count(t.Context()); err != nil || got != want || accepted != len(chain) {
				t.Errorf("%d of %d rows after %d blocks, %v", got, want, accepted, err)
			}
		}
	}
}

func copyObjects(t *testing.T, from, to store.Store) {
	t.Helper()
	w, err := to.Begin(t.Context())
	must.Do(t, err)
	must.Do(t, from.Each(t.Context(), func(i store.Info) error {
		data, err := from.Get(t.Context(), i.Hash)
		if err != nil {
			return err
		}
		seal, err := from.Seal(t.Context(), i.Hash)
		if err != nil {
			return err
		}
		return w.PutSealed(i.Kind, i.Hash, data, seal)
	}))
	must.Do(t, w.Commit(t.Context()))
}

// parallel.Each returns an error if any call fails, and skips no index below the first that fails.
func TestEachSkipsNoIndexBelowFirstError(t *testing.T) {
	rng := random.New(t)
	for range 200 {
		n, bad := rng.IntN(1000), rng.IntN(1200)
		called := make([]bool, n)
		fault := errors.New("fault")
		err := parallel.Each(t.Context(), 1+rng.IntN(4), n, func(i int) error {
			called[i] = true
			if i >= bad {
				return fault
			}
			return nil
		})
		if errors.Is(err, fault) != (bad < n) {
			t.Fatalf("%d calls, bad from %d on: %v", n, bad, err)
		}
		for i := range min(n, bad) {
			if !called[i] {
				t.Fatalf("%d calls, bad from %d on: %d is left out", n, bad, i)
			}
		}
	}
}
