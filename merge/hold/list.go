package hold

import (
	"cmp"
	"slices"
	"strings"

	"aergo/branch/runset"
	"aergo/internal/lists"
	"aergo/repo/object"
	"aergo/table/cellmerge"
)

// list holds the transactions that are held so far.
type list struct {
	entries map[cellmerge.Tx]entry
	order   []cellmerge.Tx
}

type entry struct {
	object.HoldCause
	leader cellmerge.Tx // zero unless the transaction is held for the sake of another
}

func newList() *list { return &list{entries: map[cellmerge.Tx]entry{}} }

// set adds a transaction, or discards one that waits. It reports whether it has changed the list.
func (l *list) set(tx cellmerge.Tx, e entry) bool {
	old, isListed := l.entries[tx]
	switch {
	case !isListed:
		l.order = append(l.order, tx)
	case e.Fate != object.FateDiscarded || old.Fate == object.FateDiscarded || old.Fate == object.FateStays:
		return false
	}
	l.entries[tx] = e
	return true
}

// addHolds adds the transactions of an order's holds, apart from those that stay.
func (l *list) addHolds(holds []object.Hold) {
	for _, h := range holds {
		for _, item := range h.Items {
			for i := uint64(0); i < item.Count && h.Fate != object.FateStays; i++ {
				l.set(cellmerge.Tx{Batch: item.Batch, Index: item.First + i}, entry{HoldCause: h.HoldCause})
			}
		}
	}
}

// countEntries returns a number that grows whenever set changes the list.
func (l *list) countEntries() int {
	n := len(l.entries)
	for _, e := range l.entries {
		if e.Fate == object.FateDiscarded {
			n++
		}
	}
	return n
}

// countRuns returns the number of runs of transactions that an order lists for l.
func (l *list) countRuns() (n int) {
	return lists.Sum(l.holds(), func(h object.Hold) int { return len(h.Items) })
}

func (l *list) leaderOf(tx cellmerge.Tx) cellmerge.Tx { return cmp.Or(l.entries[tx].leader, tx) }

// maxListBytes leaves room for the rest of an order.
const maxListBytes = object.MaxSizeBytes - 2*object.MaxMessageBytes

// holds returns the list for an order. If the causes would not fit, it leaves out their details. If the list
// is still too long, it sorts the transactions, so that they join into fewer runs.
func (l *list) holds() []object.Hold {
	holds := l.groupBy(l.order, func(c object.HoldCause) object.HoldCause { return c })
	briefly := func(c object.HoldCause) object.HoldCause { return object.HoldCause{Fate: c.Fate, Reason: c.Reason} }
	if !fitsOrder(holds) {
		holds = l.groupBy(l.order, briefly)
	}
	if !fitsOrder(holds) {
		holds = l.groupBy(slices.SortedFunc(slices.Values(l.order), cellmerge.Tx.Compare), briefly)
	}
	return holds
}

func fitsOrder(holds []object.Hold) bool {
	var encoded []byte
	for i := range holds {
		encoded = object.AppendHold(encoded, &holds[i])
	}
	return len(holds) <= object.MaxOrderItems/2 && len(encoded) <= maxListBytes
}

func (l *list) groupBy(order []cellmerge.Tx, simplify func(object.HoldCause) object.HoldCause) (holds []object.Hold) {
	index := map[object.HoldCause]int{}
	for _, tx := range order {
		cause := simplify(l.entries[tx].HoldCause)
		at, ok := index[cause]
		if !ok {
			at, index[cause] = len(holds), len(holds)
			holds = append(holds, object.Hold{HoldCause: cause})
		}
		holds[at].Items = runset.Extend(holds[at].Items, object.Selection{Batch: tx.Batch, First: tx.Index, Count: 1})
	}
	return holds
}

// shorten cuts the words of a hold to the length that an order allows.
func shorten(words string) string {
	return strings.ToValidUTF8(words[:min(len(words), object.MaxReasonBytes)], "")
}
