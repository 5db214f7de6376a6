package branch

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"

	"aergo/branch/dirtyrows"
	"aergo/dtt"
	"aergo/repo/state"
	"aergo/table/execution"
)

// Reserved tables. A call that cannot name its rows may still know their tables (see
// execution.Access.IsReserved). It then runs alone in these tables, and in parallel with all others. Each
// reserved table is a [dtt.Unit], which the call writes, and which every transaction reads that declares a
// row or a scan in the table.
//
// The slots cannot grow while transactions run in parallel. So the call writes the rows that have no slot to
// the state below the slots. Concurrent calls change different tables there, and a state's root does not
// depend on the order of its edits.

// baseState is the state below the slots of a [stage].
type baseState struct {
	mu     sync.RWMutex
	tree   state.Tree
	writer state.NodeWriter
}

func (b *baseState) current() state.Tree {
	b.mu.RLock()
	defer b.mu.RUnlock()
	return b.tree
}

func (b *baseState) update(ctx context.Context, edits []state.Edit) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	tree, err := b.tree.Update(ctx, b.writer, edits, 1)
	if err != nil {
		return err
	}
	b.tree = tree
	return nil
}

// isBelowAny reports whether k begins with one of the prefixes.
func isBelowAny(prefixes []string, k []byte) bool {
	return slices.ContainsFunc(prefixes, func(p string) bool { return len(k) >= len(p) && string(k[:len(p)]) == p })
}

func addDistinct(list, more []string) []string {
	for _, s := range more {
		if !slices.Contains(list, s) {
			list = append(list, s)
		}
	}
	return list
}

// reservedWithin returns the tables that the transactions [first, first+count) reserve.
func (s *stage) reservedWithin(first, count int) (tables []string) {
	for i := first; i < first+count; i++ {
		tables = addDistinct(tables, s.txs[i].reserved)
	}
	return tables
}

// addReservedAccesses orders transaction i relative to the calls that reserve tables.
func (s *stage) addReservedAccesses(i int) {
	it := &s.txs[i]
	for at, table := range s.reserved {
		isInside := func(r slotAccess) bool { return isBelowAny(s.reserved[at:at+1], s.slot(r.slot).key) }
		overlaps := func(p string) bool { return strings.HasPrefix(p, table) || strings.HasPrefix(table, p) }
		whole := slotAccess{slot: noSlot, part: execution.PartAll, field: table}
		switch {
		case slices.Contains(it.reserved, table):
			s.builder.Add(s.unitOf(whole, i), dtt.Write)
		case slices.ContainsFunc(s.accesses[s.starts[i]:s.starts[i+1]], isInside), slices.ContainsFunc(it.prefixes, overlaps):
			s.builder.Add(s.unitOf(whole, i), dtt.Read)
		}
	}
}

// applyReserved is like apply, for a call that changes only the tables that it has reserved.
func (s *stage) applyReserved(h *workerState) error {
	v := &h.view
	edits := make([]state.Edit, len(h.out.Effects))
	for i := range h.out.Effects {
		e := &h.out.Effects[i]
		if !isBelowAny(v.reserved, e.Key) {
			return undeclared(e.Key, "row")
		}
		row, exists, err := v.Row(e.Key)
		if err != nil {
			return err
		}
		row, exists, err = applyEffect(s.runtime, nil, row, exists, e)
		if errors.Is(err, execution.ErrEffect) {
			h.out.Exclude(tooLarge(e))
			return nil
		}
		if err != nil {
			return err
		}
		edits[i] = state.Edit{Key: e.Key, Value: row, Delete: !exists}
	}

	var below []state.Edit
	for _, e := range edits {
		id, hasSlot := s.table.find(e.Key)
		if !hasSlot {
			below = append(below, e)
			continue
		}
		c := s.cell(v.space, id)
		c.mu.Lock()
		c.row, c.exists = e.Value, !e.Delete
		c.mu.Unlock()
		s.indexes.Add(e.Key, dirtyrows.Row{Data: e.Value, Exists: !e.Delete})
	}
	slices.SortFunc(below, func(a, b state.Edit) int { return bytes.Compare(a.Key, b.Key) })
	return s.base.update(v.ctx, below)
}
