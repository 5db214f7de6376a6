package edition2

import (
	"bytes"
	"cmp"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// origins finds where transactions were first done, by no merge. Its author there had all that the block
// had before it. That is more than the batch's mark says: a submission runs behind others that were accepted.
//
// It walks back from the heads, the latest block first, and no further than it is asked to: no transaction is
// done before the block that its batch is marked with.
type origins struct {
	queue  []branch.Block // by time, the latest last
	queued map[object.Hash]bool
	done   map[object.Hash][]doneRun // by batch
	// choosing are the blocks that merge or replay: a batch of their own has the choices of their signer.
	choosing map[object.Hash]bool
}

// doneRun is transactions of a batch that a block has done by no merge.
type doneRun struct {
	object.Run
	place cellmerge.Place // of the first; its Number counts transactions
}

// actBits is how many bits of the number of a place count the acts of one transaction.
const actBits = 24

func (o *origins) begin(heads []branch.Block) {
	o.queued, o.done, o.choosing = map[object.Hash]bool{{}: true}, map[object.Hash][]doneRun{}, map[object.Hash]bool{}
	for _, b := range heads {
		o.push(b)
	}
}

func (o *origins) push(b branch.Block) {
	if o.queued[b.ID] {
		return
	}
	o.queued[b.ID] = true
	at, _ := slices.BinarySearchFunc(o.queue, b, func(x, y branch.Block) int {
		return cmp.Or(cmp.Compare(x.TimeMillis, y.TimeMillis), bytes.Compare(x.ID[:], y.ID[:]))
	})
	o.queue = slices.Insert(o.queue, at, b)
}

// walkTo reads the blocks that are later than a time.
func (h *history) walkTo(millis uint64) {
	o := &h.origins
	h.reach(millis)
	for h.err == nil && len(o.queue) > 0 && o.queue[len(o.queue)-1].TimeMillis > millis {
		b := o.queue[len(o.queue)-1]
		o.queue = o.queue[:len(o.queue)-1]
		h.fail(h.noteDone(b))
		for _, id := range [...]object.Hash{b.Parent, b.Absorbed} {
			if !o.queued[id] {
				o.push(h.header(id))
			}
		}
	}
}

// noteDone notes what a block has done by no merge.
func (h *history) noteDone(b branch.Block) error {
	body, err := h.ledger.Body(h.ctx, b)
	if err != nil {
		return err
	}
	merges := make([]bool, 1+len(body.Orders)) // by the number of the order in entries
	for i, id := range body.Orders {
		order, err := h.ledger.Order(h.ctx, id)
		if err != nil {
			return err
		}
		if merges[1+i] = order.Kind == object.OrderMerge; merges[1+i] || order.Kind == object.OrderReplay {
			h.origins.choosing[b.ID] = true
		}
	}
	place := cellmerge.Place{TimeMillis: b.TimeMillis, Block: b.ID}
	for _, e := range body.Entries {
		for _, run := range e.Runs {
			if !merges[e.Order] && run.Verdict.Applied() {
				h.origins.done[e.Batch] = append(h.origins.done[e.Batch], doneRun{run, place})
			}
			place.Number += run.Count
		}
	}
	return nil
}

// placeIn returns the place of a transaction in a run, and false if it is not in it.
func (r *doneRun) placeIn(index uint64) (cellmerge.Place, bool) {
	place := r.place
	place.Number = (place.Number + index - r.First) << actBits
	return place, index >= r.First && index < runset.End(r.Run)
}

// origin returns where a transaction was first done, and false if it has never been.
func (h *history) origin(tx cellmerge.Tx) (first cellmerge.Place, is bool) {
	h.walkTo(h.header(h.batch(tx.Batch).Mark.Block).TimeMillis)
	for _, run := range slices.Backward(h.origins.done[tx.Batch]) {
		if place, in := run.placeIn(tx.Index); in {
			return place, true
		}
	}
	return cellmerge.Place{}, false
}

// Before implements cellmerge.History.
func (h *history) Before(tx cellmerge.Tx) cellmerge.Block {
	if place, is := h.origin(tx); is && !h.header(place.Block).Parent.IsZero() {
		return h.header(place.Block).Parent
	}
	return h.batch(tx.Batch).Mark.Block
}

// Saw implements cellmerge.History.
func (h *history) Saw(by, tx cellmerge.Tx) bool {
	if by == (cellmerge.Tx{}) || by == tx {
		return false
	}
	at, is := h.origin(by)
	if !is {
		return h.Has(h.Before(by), tx)
	}
	for _, run := range h.origins.done[tx.Batch] {
		if place, in := run.placeIn(tx.Index); in && place.Block == at.Block {
			return place.Number < at.Number
		}
	}
	// A later transaction of the block may have given it up.
	return h.Has(at.Block, tx) || h.Lacks(at.Block, tx) && h.Has(h.Before(by), tx)
}
