package contention

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"aergo/dtt"
	"aergo/table/execution"
)

// Counter builds a Report from one group of consecutive transactions ([Stage]) at a time.
type Counter struct {
	report Report
	stage  *Stage
	nodes  []dtt.Node
	top    int
	from   int // number of transactions in earlier stages
	next   int // first node that has not been counted

	ids    map[string]int // index in Report.Rows by key; "" is the whole state
	totals map[int]int    // counts for the root, by index in Report.Rows

	// The rows on which transaction i of the current [Stage] conflicts with others are
	// slots[ends[i]:ends[i+1]], given as indices in Stage.Rows. The index after the last row stands for the
	// whole state.
	slots   []uint32
	ends    []uint32
	numbers map[Unit]dtt.Unit
	units   []unitUsage // by unit number
	touched []dtt.Unit  // transaction i touches the units touched[upTo[i]:upTo[i+1]]
	upTo    []uint32
	count   []int // by slot, for the node being counted
	named   map[uint32]int
}

// unitUsage summarizes how the transactions of a [Stage] access one [Unit], such as a field of a row.
type unitUsage struct {
	Unit
	transactions         int
	read, delta, written bool
}

// contested reports whether two of the accesses do not commute.
func (m unitUsage) contested() bool {
	return m.transactions > 1 && (m.written || m.read && m.delta)
}

// NewCounter returns a Counter for the transactions of tree. For each node of the tree, it keeps the most
// contended rows, at most as many as the parameter top says.
func NewCounter(tree dtt.Tree, top int) *Counter {
	h := &Counter{numbers: map[Unit]dtt.Unit{}, ids: map[string]int{}, totals: map[int]int{}, named: map[uint32]int{}}
	h.report.Claims = map[int][]int{}
	if tree.Len() > 0 {
		h.nodes = make([]dtt.Node, 0, tree.Nodes())
		h.collectNodes(tree.Root())
	}
	h.report.Counts = make([][]HotCount, len(h.nodes))
	h.top = max(1, min(top, hotRowsMax/max(len(h.nodes), 1)))
	return h
}

func (h *Counter) collectNodes(n dtt.Node) {
	h.nodes = append(h.nodes, n)
	for child := range n.Children() {
		h.collectNodes(child)
	}
}

// Add counts the conflicts in s, the next group of the block's transactions. It fails if a node of the
// transaction tree other than the root extends beyond that group. It fails with ErrClaim if the tree does not
// belong to the transactions.
func (h *Counter) Add(s *Stage) error {
	if len(s.Transactions) == 0 {
		return nil
	}
	h.stage = s
	h.summarizeUnits()
	h.findConflicts()
	h.count = append(h.count[:0], make([]int, len(s.Rows)+1)...)
	clear(h.named)
	to := h.from + len(s.Transactions)
	for _, c := range h.hottest(h.from, to, hotStageRows) {
		h.totals[c.Row] += c.Transactions
	}
	for ; h.next < len(h.nodes) && h.nodes[h.next].First() < to; h.next++ {
		n := h.nodes[h.next]
		if n.Kind() == dtt.Cut {
			if err := h.recordClaims(n); err != nil {
				return err
			}
		}
		if h.next == 0 {
			continue // the root is counted in totals
		}
		if n.First()+n.Len() > to {
			return fmt.Errorf("transactions %d to %d cross a stage", n.First(), n.First()+n.Len()-1)
		}
		h.report.Counts[h.next] = h.hottest(n.First(), n.First()+n.Len(), h.top)
	}
	h.nameFields()
	h.from = to
	return nil
}

// summarizeUnits examines the rows on which the current group of transactions ([Stage]) conflicts. It records
// in h.units how each accessed part of such a row (a unit) is used, and in h.touched which units each
// transaction accesses.
func (h *Counter) summarizeUnits() {
	s := h.stage
	h.units = h.units[:0]
	clear(h.numbers)
	h.touched, h.upTo = h.touched[:0], append(h.upTo[:0], 0)
	for i := range s.Transactions {
		run := s.Transactions[i].Accesses
		for len(run) > 0 {
			// A transaction's accesses to the same row, or part of a row, are adjacent in the list.
			r, same := run[0], 1
			var usage unitUsage
			for ; ; same++ {
				mode := run[same-1].Mode
				usage.read = usage.read || mode == execution.Read
				usage.delta = usage.delta || mode == execution.Delta
				usage.written = usage.written || mode == execution.Write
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
				h.numbers[r.Unit], h.units = u, append(h.units, unitUsage{Unit: r.Unit})
			}
			m := &h.units[u]
			m.transactions++
			m.read, m.delta = m.read || usage.read, m.delta || usage.delta
			// A read and a delta by the same transaction amount to a write.
			m.written = m.written || usage.written || usage.read && usage.delta
			h.touched = append(h.touched, u)
		}
		h.upTo = append(h.upTo, uint32(len(h.touched)))
	}
}

// findConflicts records in h.slots and h.ends the rows at which each transaction in h.stage conflicts with
// other transactions.
func (h *Counter) findConflicts() {
	s := h.stage
	hasAlone := slices.ContainsFunc(s.Transactions, func(t Transaction) bool { return t.IsAlone })
	h.slots, h.ends = h.slots[:0], append(h.ends[:0], 0)
	for i := range s.Transactions {
		from := len(h.slots)
		for _, u := range h.touched[h.upTo[i]:h.upTo[i+1]] {
			slot := h.units[u].Row
			if n := len(h.slots); h.units[u].contested() && (n == from || h.slots[n-1] != slot) {
				h.slots = append(h.slots, slot)
			}
		}
		if s.Transactions[i].IsAlone {
			h.slots = append(h.slots, uint32(len(s.Rows)))
		}
		if len(h.slots) > from || hasAlone && len(s.Transactions) > 1 {
			h.report.Meeting++
		}
		h.ends = append(h.ends, uint32(len(h.slots)))
	}
}

// hottest returns the rows with the most conflicts among the block's transactions in [from, to). It returns
// at most top rows.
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
			out = append(out, HotCount{Row: h.rowIndex(slot), Transactions: h.count[slot]})
		}
		h.count[slot] = 0
	}
	return out
}

// rowIndex returns the index in Report.Rows of the row h.stage.Rows[slot], adding the row to the report if
// necessary. The slot after the last row stands for the whole state.
func (h *Counter) rowIndex(slot uint32) int {
	if id, ok := h.named[slot]; ok {
		return id
	}
	var k []byte
	if int(slot) < len(h.stage.Rows) {
		k = h.stage.Rows[slot].Key
	}
	id, ok := h.ids[string(k)]
	if !ok {
		id = len(h.report.Rows)
		h.ids[string(k)] = id
		h.report.Rows = append(h.report.Rows, HotRow{Key: slices.Clone(k)})
	}
	h.named[slot] = id
	return id
}

// recordClaims records the rows whose values the node n of a transaction tree states in advance; see
// [dtt.Halves].
func (h *Counter) recordClaims(n dtt.Node) error {
	for _, c := range n.Claims() {
		slot, ok := h.stage.Claimed(c.Unit)
		if !ok {
			return ErrClaim
		}
		if row := h.rowIndex(slot); !slices.Contains(h.report.Claims[h.next], row) {
			h.report.Claims[h.next] = append(h.report.Claims[h.next], row)
		}
	}
	return nil
}

// nameFields adds to each reported row the names of the fields on which the current group of transactions
// ([Stage]) conflicts.
func (h *Counter) nameFields() {
	for _, m := range h.units {
		id, ok := h.named[m.Row]
		if !ok || m.Part != execution.PartField || !m.contested() {
			continue
		}
		// A control character separates the field's name from a suffix that names one aspect of the field,
		// such as its type; see execution.Access. Keep only the field's name.
		name := m.Field
		if end := strings.IndexFunc(name, func(r rune) bool { return r < ' ' }); end >= 0 {
			name = name[:end]
		}
		row := &h.report.Rows[id]
		if at, has := slices.BinarySearch(row.Fields, name); !has {
			row.Fields = slices.Insert(row.Fields, at, name)
			row.Fields = row.Fields[:min(len(row.Fields), MaxFields)]
		}
	}
}

// Result returns the report for all groups of transactions ([Stage]) that were added.
func (h *Counter) Result() *Report {
	if len(h.nodes) == 0 {
		return &h.report
	}
	var total []HotCount
	for row, n := range h.totals {
		total = append(total, HotCount{Row: row, Transactions: n})
	}
	slices.SortFunc(total, func(a, b HotCount) int {
		return cmp.Or(cmp.Compare(b.Transactions, a.Transactions), cmp.Compare(a.Row, b.Row))
	})
	h.report.Counts[0] = total[:min(len(total), RootRows)]
	return &h.report
}
