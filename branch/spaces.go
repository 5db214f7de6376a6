package branch

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/dtt"
	"aergo/internal/problem"
	"aergo/table/execution"
)

// Cuts let validators run a chain of dependent transactions in parallel. A cut splits the chain in two, and
// states in advance (claims) the values that the rows used by both halves have after the first half. The
// second half starts at once, on its own copies of these rows, which are called its space. When both halves
// are done, the claimed values are compared with the first half's results, and the copies replace the rows.
// The block's producer has to run the chain serially anyway, and records the values to claim while doing so.

// space holds private copies of rows for the second half of a chain of transactions that was split at a
// [dtt.Cut]. That half runs in parallel with the first, starting from row values that the transaction tree
// states in advance. See [dtt.Space].
type space struct {
	outer  dtt.Space
	copies []rowCopy
}

type rowCopy struct {
	slot uint32
	cell
}

// find returns the private copy that this [space] holds of the row in slot id, or nil.
func (in *space) find(id uint32) *cell {
	for i := range in.copies {
		if in.copies[i].slot == id {
			return &in.copies[i].cell
		}
	}
	return nil
}

// cell returns the [cell] of the row in slot id, as seen from the given [dtt.Space]: the private copy in the
// innermost space that has a copy, or else the slot's own cell.
func (s *stage) cell(at dtt.Space, id uint32) *cell {
	sl := s.slot(id)
	if sl.claimed {
		for at != 0 {
			in := &s.spaces[at]
			c := in.find(id)
			if c != nil {
				return c
			}
			at = in.outer
		}
	}
	return &sl.cell
}

// A block's transaction tree can contain claims: the values that rows have at a point where a chain of
// dependent transactions is cut in two. A claim identifies its row, or part of a row, by the first access to
// it that a transaction declares. The identifier is that transaction's index in its group ([stage]), shifted
// left by claimBits, plus the index of the access among the transaction's accesses in key order. Unlike the
// [dtt.Unit] numbers that the executor assigns, this identifier does not depend on how the producer split the
// group over calls of Propose.
const (
	claimBits    = 9
	maxClaimedAt = 1<<claimBits - 1
)

// accessesOf returns the accesses of transaction tx in key order.
func (s *stage) accessesOf(tx int) []slotAccess {
	list := slices.Clone(s.accesses[s.starts[tx]:s.starts[tx+1]])
	slices.SortFunc(list, func(a, b slotAccess) int {
		return cmp.Or(bytes.Compare(s.slot(a.slot).key, s.slot(b.slot).key), compareAccess(a, b))
	})
	return list
}

// nameOfUnit returns the number by which the block's transaction tree refers to u, a row or a part of a row.
// The number is made of the position of a transaction that accesses u, and of the index of that access.
// offset is the number of transactions of the current group ([stage]) that earlier calls of Propose have run.
func (s *stage) nameOfUnit(u dtt.Unit, offset int) (dtt.Unit, error) {
	tx := int(s.unitInfo[u].tx)
	for i, r := range s.accessesOf(tx) {
		if number, ok := s.units[r.unit()]; ok && number == u && i <= maxClaimedAt {
			return dtt.Unit((offset+tx)<<claimBits | i), nil
		}
	}
	return 0, problem.Explain(fmt.Errorf("transaction %d declares too many rows", tx),
		"a transaction touches more rows than aergo allows", "split it into several transactions")
}

// unitOfName converts the name by which a published transaction tree identifies a row, or a part of a row, to
// the number that s uses for it. It is the inverse of nameOfUnit for a stage that is not split over several
// calls of Propose. It fails if a tree is not allowed to state a value for that row.
func (s *stage) unitOfName(name dtt.Unit) (dtt.Unit, error) {
	r, ok := s.accessNamed(name)
	if !ok {
		return 0, fmt.Errorf("%w: no transaction declares that row", FaultTreeCut)
	}
	u, ok := s.units[r.unit()]
	if !ok || !s.claimable(u) {
		return 0, fmt.Errorf("%w: that row may not be claimed", FaultTreeCut)
	}
	return u, nil
}

// accessNamed returns the access that name identifies, and whether that access exists. name is the number by
// which a block refers to the access: it combines the index of a transaction with a position among that
// transaction's accesses.
func (s *stage) accessNamed(name dtt.Unit) (slotAccess, bool) {
	tx, i := int(name>>claimBits), int(name&maxClaimedAt)
	if tx >= len(s.txs) || i >= int(s.starts[tx+1]-s.starts[tx]) {
		return slotAccess{}, false
	}
	return s.accessesOf(tx)[i], true
}

// claimable reports whether a cut of the transaction tree may state the value of u in advance, so that the
// second half of the cut can start before the first half is done (see package dtt). classifyChanges must have
// been called.
func (s *stage) claimable(u dtt.Unit) bool {
	info := s.unitInfo[u]
	if info.slot == noSlot {
		return false
	}
	c := &s.changes[info.slot]
	return !c.shared || s.cutsWholeRows && !c.isPartial && info.part != execution.PartField
}

// rowChanges summarizes how transactions change one row.
type rowChanges struct {
	field     string
	shared    bool // two transactions may change the row in parallel, as far as its fields show
	isPartial bool // a transaction changes the row without writing it as a whole
}

// classifyChanges finds the rows that a cut may not claim within the transactions [first, first+count). A cut
// runs two ordered halves concurrently, by stating in advance (claiming) the value that a row has between
// them. A claim covers a whole row, so the row's changes must be totally ordered: only one field is written,
// and neither a field nor the row's existence changes by deltas.
//
// They are also ordered if each writes the whole row and its existence, as under a rule. The claim must then
// name one of these two units, so that it conflicts with every change beside the cut.
func (s *stage) classifyChanges(first, count int) {
	s.changes = append(s.changes[:0], make([]rowChanges, s.table.count)...)
	for _, r := range s.accesses[s.starts[first]:s.starts[first+count]] {
		c := &s.changes[r.slot]
		switch {
		case r.mode == execution.Read || r.part == execution.PartRow:
		case r.mode == execution.Delta:
			c.shared = true
		case r.part == execution.PartField:
			c.shared = c.shared || c.field != "" && c.field != r.field
			c.field = r.field
		}
	}

	reserved := s.reservedWithin(first, count)
	for id, sl := range s.table.all() {
		if isBelowAny(reserved, sl.key) { // a call may change the row without declaring it
			s.changes[id] = rowChanges{shared: true, isPartial: true}
		}
	}
	for i := first; i < first+count; i++ {
		v := view{declared: s.accesses[s.starts[i]:s.starts[i+1]]}
		for _, r := range v.declared {
			if c := &s.changes[r.slot]; r.mode != execution.Read && c.shared && !c.isPartial {
				c.isPartial = !v.writesWhole(r.slot)
			}
		}
	}
}

// resolveClaims prepares a transaction tree that was stored in a block. Such a tree may state intermediate
// values in advance ([dtt.Claim]), so that later transactions can start early. resolveClaims replaces the
// stored name of each claimed piece of state by the number ([dtt.Unit]) that s uses for it. It rejects claims
// whose value could depend on scheduling. If the root is a series, its children run one after another, so
// each child is checked separately.
func (s *stage) resolveClaims(published dtt.Tree) (dtt.Tree, error) {
	if published.Cuts() == 0 {
		return published, nil
	}
	if n := published.Len(); n != len(s.txs) {
		return dtt.Tree{}, fmt.Errorf("%w: it covers %d transactions, not %d", dtt.ErrLength, n, len(s.txs))
	}
	var parts []dtt.Tree
	for _, n := range seriesOf(published) {
		part := n.Tree()
		if part.Cuts() > 0 {
			s.classifyChanges(n.First(), n.Len())
			var err error
			if part, err = part.Rename(s.unitOfName); err != nil {
				return dtt.Tree{}, err
			}
		}
		parts = append(parts, part)
	}
	return dtt.Seq(parts...), nil
}

// checkpointer implements [dtt.Checkpointer] for one transaction tree. The field from is the index in the
// stage of the tree's first transaction.
type checkpointer struct {
	*stage
	spans []Span
	from  int
}

// newCheckpointer prepares s for running the transaction tree t. It marks the rows whose intermediate values
// t states in advance (see [dtt.Tree.Claims]). t identifies such a row, or a part of it, by its [dtt.Unit]
// number.
func (s *stage) newCheckpointer(spans []Span, t dtt.Tree, from int) checkpointer {
	s.spaces = append(s.spaces[:0], make([]space, t.Cuts()+1)...)
	for _, sl := range s.table.all() {
		sl.claimed = false
	}
	for claim := range t.Claims() {
		s.slot(s.unitInfo[claim.Unit].slot).claimed = true
	}
	return checkpointer{s, spans, from}
}

// RunLeaf implements dtt.Checkpointer.
func (c checkpointer) RunLeaf(ctx context.Context, worker int, at dtt.Space, first, count int) error {
	return c.runLeaf(ctx, c.spans, worker, at, c.from+first, count)
}

// Install implements dtt.Checkpointer.
func (c checkpointer) Install(at, outer dtt.Space, claims []dtt.Claim) error {
	in := &c.spaces[at]
	in.outer = outer
	in.copies = make([]rowCopy, 0, len(claims))
	for _, claim := range claims {
		id := c.unitInfo[claim.Unit].slot
		existing := in.find(id)
		if existing == nil {
			in.copies = append(in.copies, rowCopy{slot: id})
			fresh := in.find(id)
			fresh.exists = len(claim.Value) > 0
			if fresh.exists {
				fresh.row = claim.Value
			}
		} else if !bytes.Equal(existing.row, claim.Value) {
			return fmt.Errorf("two different values are claimed for row %x", c.slot(id).key)
		}
	}
	return nil
}

// Snapshot implements dtt.Checkpointer. It appends the whole row that u is a part of, or nothing if the row
// is absent.
func (c checkpointer) Snapshot(b []byte, at dtt.Space, u dtt.Unit) ([]byte, error) {
	row, exists := c.cell(at, c.unitInfo[u].slot).read()
	if !exists {
		return b, nil
	}
	return append(b, row...), nil
}

// Adopt implements dtt.Checkpointer.
func (c checkpointer) Adopt(at, outer dtt.Space, _ []dtt.Claim) error {
	for i := range c.spaces[at].copies {
		from := &c.spaces[at].copies[i]
		to := c.cell(outer, from.slot)
		to.row, to.exists = from.row, from.exists
	}
	return nil
}
