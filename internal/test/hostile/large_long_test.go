//go:build long

package hostile

import (
	"errors"
	"testing"

	"aergo/branch"
	"aergo/internal/test/must"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/object"
)

// A batch or an order is refused if its mark is further back than the window allows. The chain in between is
// valid.
func TestLongReplaysOutsideTheWindow(t *testing.T) {
	const window = 4096
	v := newVictims(t)
	early := v.f.batch(v.f.ada, v.h.merged, nil, set("early", 1))
	order := v.f.order(v.h.merged, object.OrderPick, v.f.ada, items(object.Selection{Batch: v.h.pickBatch.ID, Count: 1}))
	head := v.h.merged
	for range window - 1 {
		head = v.f.make(plan{parent: head})
	}
	last := v.f.make(plan{
		parent: head, spans: append(wholeBatch(early, 0), branch.Span{Batch: v.h.pickBatch, Order: 1, Count: 1}), orders: []object.Hash{order},
	})
	must.Do(t, v.push(last.ID, nil)) // both marks are just inside the window
	must.Do(t, v.fetch(last.ID, nil))
	head = v.f.make(plan{parent: head})
	v.run(t, withoutTags([]forgery{
		{"batch", transfer.CodeInvalid, branch.FaultBatchWindow, func(f *forger, _ *history) object.Hash {
			return f.make(plan{parent: head, spans: wholeBatch(early, 0)}).ID
		}},
		{"order", transfer.CodeInvalid, branch.FaultOrderWindow, func(f *forger, h *history) object.Hash {
			return f.make(plan{parent: head, spans: []branch.Span{{Batch: h.pickBatch, Order: 1, Count: 1}}, orders: []object.Hash{order}}).ID
		}},
	}))
}

// A flood of large invalid objects is streamed: neither the receiver nor the sender, which share this
// process, may hold it in memory. Afterwards no repository and no spool contains any of it.
func TestLongFloodsOfBytes(t *testing.T) {
	const chunks, bound = 80, 40 << 20
	w := newWorld(t)
	w.OnDisk = true
	v := newVictimsIn(w)
	head, out := v.f.floodBlock(v.h, chunks)
	for way, attempt := range map[string]func() error{
		"push": func() error {
			c, err := v.open(t.Context(), "mallory", "up")
			must.Do(t, err)
			_, err = c.Merge(t.Context(), out, repo.RemoteMerge{Branch: "master", Head: head})
			must.Do(t, c.Close())
			return err
		},
		"fetch": func() error {
			v.impostors["up"] = flooder{offer{repo.AsRemote(v.up), v.f, head, nil}, out}
			defer delete(v.impostors, "up")
			_, err := v.bobs.Fetch(t.Context(), "", "")
			return err
		},
	} {
		up, bobs := takeSnapshot(t, v.up), takeSnapshot(t, v.bobs)
		out.served, out.peak = 0, 0
		before := heap()
		err := attempt()
		v.serving.Wait()
		grown := max(out.peak, before) - before
		t.Logf("%s: %d MiB in use while %d MiB went by", way, grown>>20, chunks*floodChunkBytes>>20)
		if out.served < chunks || !errors.Is(err, object.ErrMalformed) || branch.FaultOf(err) != branch.FaultChunkRecord {
			t.Errorf("%s: asked for %d chunks: %v", way, out.served, err)
		}
		if grown > bound {
			t.Errorf("%s: %d MiB in use", way, grown>>20)
		}
		if got := takeSnapshot(t, v.up); got != up {
			t.Errorf("%s: the repository stands as %+v, before %+v", way, got, up)
		}
		if got := takeSnapshot(t, v.bobs); got != bobs {
			t.Errorf("%s: bob's stands as %+v, before %+v", way, got, bobs)
		}
	}
	if left, err := v.spools["up"].ReadDir(""); err == nil && len(left) > 0 {
		t.Errorf("%d files are left in the spool", len(left))
	}
	v.checkStillWorking(t)
}
