package contention

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"aergo/dtt"
	"aergo/table/execution"
)

// Counter counts, for one stage after another, where transactions meet.
type Counter struct {
	found Hotness
	stage *Stage
	nodes []dtt.Node
	top   int
	from  int // transactions of the stages before
	next  int // the first node that has not been counted

	ids    map[string]int // index in Rows by key; that of the whole state is ""
	totals map[int]int    // of the root, by index in Rows

	// Of the stage: the rows at which each transaction meets others, by their places in it. The
	// whole state has the place behind the last row.
	slots   []uint32
	ends    []uint32
	numbers map[Unit]dtt.Unit
	units   []meeting  // by number of the unit
	reach   []dtt.Unit // what each transaction touches of those, and the ends
	upTo    []uint32
	count   []int // by slot, of the node that is being counted
	named   map[uint32]int
}

// meeting is what the transactions of a stage do to a unit.
type meeting struct {
	Unit
	transactions         int
	read, delta, written bool
}

// contested says whether two of them do not commute.
func (m meeting) contested() bool {
	return m.transactions > 1 && (m.written || m.read && m.delta)
}

// NewCounter returns a counter for the transactions of a tree, which keeps top rows for each node.
func NewCounter(tree dtt.Tree, top int) *Counter {
	h := &Counter{numbers: map[Unit]dtt.Unit{}, ids: map[string]int{}, totals: map[int]int{}, named: map[uint32]int{}}
	h.found.Claims = map[int][]int{}
	if tree.Len() > 0 {
		h.nodes = make([]dtt.Node, 0, tree.Nodes())
		h.walk(tree.Root())
	}
	h.found.Counts = make([][]HotCount, len(h.nodes))
	h.top = max(1, min(top, hotRowsMax/max(len(h.nodes), 1)))
	return h
}

func (h *Counter) walk(n dtt.Node) {
	h.nodes = append(h.nodes, n)
	for child := range n.Children() {
		h.walk(child)
	}
}

// Add counts the next stage. It fails if a node of the tree but its root goes on behind the stage, or with
// ErrClaim.
func (h *Counter) Add(s *Stage) error {
	if len(s.Transactions) == 0 {
		return nil
	}
	h.stage = s
	h.meet()
	h.gather()
	h.count = append(h.count[:0], make([]int, len(s.Rows)+1)...)
	clear(h.named)
	to := h.from + len(s.Transactions)
	for _, c := range h.hottest(h.from, to, hotStageRows) {
		h.totals[c.Row] += c.Transactions
	}
	for ; h.next < len(h.nodes) && h.nodes[h.next].First() < to; h.next++ {
		n := h.nodes[h.next]
		if n.Kind() == dtt.Cut {
			if err := h.claims(n); err != nil {
				return err
			}
		}
		if h.next == 0 {
			continue // by totals
		}
		if n.First()+n.Len() > to {
			return fmt.Errorf("transactions %d to %d cross a stage", n.First(), n.First()+n.Len()-1)
		}
		h.found.Counts[h.next] = h.hottest(n.First(), n.First()+n.Len(), h.top)
	}
	h.nameFields()
	h.from = to
	return nil
}

// meet finds what the transactions of the stage do to each unit that could be contested.
func (h *Counter) meet() {
	s := h.stage
	h.units = h.units[:0]
	clear(h.numbers)
	h.reach, h.upTo = h.reach[:0], append(h.upTo[:0], 0)
	for i := range s.Transactions {
		run := s.Transactions[i].Accesses
		for len(run) > 0 {
			// What one transaction does to one unit stands together.
			r, same := run[0], 1
			var does meeting
			for ; ; same++ {
				mode := run[same-1].Mode
				does.read = does.read || mode == execution.Read
				does.delta = does.delta || mode == execution.Delta
				does.written = does.written || mode == execution.Write
				if same == len(run) || run[same].Unit != r.Unit {
					break
				}
			}
			run = run[same:]
			if !s.Rows[r.Row].IsContended {
				continue
			}
			u, ok := h.numbers[r.Unit]
			if !ok {
				u = dtt.Unit(len(h.units))
				h.numbers[r.Unit], h.units = u, append(h.units, meeting{Unit: r.Unit})
			}
			m := &h.units[u]
			m.transactions++
			m.read, m.delta = m.read || does.read, m.delta || does.delta
			// Both by one transaction are a write.
			m.written = m.written || does.written || does.read && does.delta
			h.reach = append(h.reach, u)
		}
		h.upTo = append(h.upTo, uint32(len(h.reach)))
	}
}

// gather finds the rows at which each transaction of the stage meets others.
func (h *Counter) gather() {
	s := h.stage
	hasAlone := slices.ContainsFunc(s.Transactions, func(t Transaction) bool { return t.IsAlone })
	h.slots, h.ends = h.slots[:0], append(h.ends[:0], 0)
	for i := range s.Transactions {
		from := len(h.slots)
		for _, u := range h.reach[h.upTo[i]:h.upTo[i+1]] {
			slot := h.units[u].Row
			if n := len(h.slots); h.units[u].contested() && (n == from || h.slots[n-1] != slot) {
				h.slots = append(h.slots, slot)
			}
		}
		if s.Transactions[i].IsAlone {
			h.slots = append(h.slots, uint32(len(s.Rows)))
		}
		if len(h.slots) > from || hasAlone && len(s.Transactions) > 1 {
			h.found.Meeting++
		}
		h.ends = append(h.ends, uint32(len(h.slots)))
	}
}

// hottest returns the rows at which most of some transactions of the stage meet others.
func (h *Counter) hottest(from, to, top int) []HotCount {
	var seen []uint32
	for _, slot := range h.slots[h.ends[from-h.from]:h.ends[to-h.from]] {
		if h.count[slot] == 0 {
			seen = append(seen, slot)
		}
		h.count[slot]++
	}
	slices.SortFunc(seen, func(a, b uint32) int { return cmp.Or(cmp.Compare(h.count[b], h.count[a]), cmp.Compare(a, b)) })
	out := make([]HotCount, 0, min(len(seen), top))
	for i, slot := range seen {
		if i < top {
			out = append(out, HotCount{Row: h.row(slot), Transactions: h.count[slot]})
		}
		h.count[slot] = 0
	}
	return out
}

// row returns the index of a slot's row in Rows.
func (h *Counter) row(slot uint32) int {
	if id, ok := h.named[slot]; ok {
		return id
	}
	var k []byte
	if int(slot) < len(h.stage.Rows) {
		k = h.stage.Rows[slot].Key
	}
	id, ok := h.ids[string(k)]
	if !ok {
		id = len(h.found.Rows)
		h.ids[string(k)] = id
		h.found.Rows = append(h.found.Rows, HotRow{Key: slices.Clone(k)})
	}
	h.named[slot] = id
	return id
}

// claims notes the rows that a cut claims.
func (h *Counter) claims(n dtt.Node) error {
	for _, c := range n.Claims() {
		slot, ok := h.stage.Claimed(c.Unit)
		if !ok {
			return ErrClaim
		}
		if row := h.row(slot); !slices.Contains(h.found.Claims[h.next], row) {
			h.found.Claims[h.next] = append(h.found.Claims[h.next], row)
		}
	}
	return nil
}

// nameFields adds, to the rows of the stage, the fields that are contested.
func (h *Counter) nameFields() {
	for _, m := range h.units {
		id, ok := h.named[m.Row]
		if !ok || m.Part != execution.PartField || !m.contested() {
			continue
		}
		// Behind a byte below a space is a sub-unit: see execution.Access.
		name := m.Field
		if end := strings.IndexFunc(name, func(r rune) bool { return r < ' ' }); end >= 0 {
			name = name[:end]
		}
		row := &h.found.Rows[id]
		if at, has := slices.BinarySearch(row.Fields, name); !has {
			row.Fields = slices.Insert(row.Fields, at, name)
			row.Fields = row.Fields[:min(len(row.Fields), MaxFields)]
		}
	}
}

// Result returns what has been found.
func (h *Counter) Result() *Hotness {
	if len(h.nodes) == 0 {
		return &h.found
	}
	var total []HotCount
	for row, n := range h.totals {
		total = append(total, HotCount{Row: row, Transactions: n})
	}
	slices.SortFunc(total, func(a, b HotCount) int {
		return cmp.Or(cmp.Compare(b.Transactions, a.Transactions), cmp.Compare(a.Row, b.Row))
	})
	h.found.Counts[0] = total[:min(len(total), RootRows)]
	return &h.found
}
