package query

import (
	"context"
	"fmt"

	"aergo/branch/contention"
	"aergo/dtt"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
)

// Schedule is a block's Deterministic Transaction Tree: the order of its transactions, and which of them can
// run in parallel.
type Schedule struct {
	Block        object.Hash
	Height       uint64
	Transactions int
	Meeting      int // transactions that conflict with others; see HotRow
	Leaves       int
	Depth        int
	Cuts         int
	Work         uint64         // cost units of all transactions
	CriticalPath uint64         // cost units of the longest chain of transactions that wait for each other
	Makespan     map[int]uint64 // cost units until the block is done, by number of workers
	Hot          []HotRow       // hot rows of the whole block, most transactions first
	Root         ScheduleNode
}

// Bound returns the greatest possible speed-up over one worker.
func (s *Schedule) Bound() float64 { return float64(max(s.Work, 1)) / float64(max(s.CriticalPath, 1)) }

// ScheduleNode is a node of a block's transaction tree.
type ScheduleNode struct {
	Kind     string // "leaf", "series", "parallel" or "cut"
	First    int    // position of its first transaction in the block
	Count    int
	Cost     uint64         // cost units of all its transactions
	Span     uint64         // cost units until it is done, given unlimited workers
	Critical bool           // on the critical path
	Hot      []HotRow       // most transactions first
	Claims   []*ScheduleRow // for a cut: the rows whose content the block claims at the start of the second half
	Children []ScheduleNode
}

// ScheduleRow is a row on which transactions conflict. An empty Table means the whole state, and an empty Key
// means the table's schema.
type ScheduleRow struct {
	Table string
	Key   []rowkey.Component
	// Fields holds the names of the conflicting fields in ascending order, cut off after the first few. It is
	// empty if the conflict is on the whole row.
	Fields []string
	// IsOfRule is true if Table is empty because the row is a rule's bookkeeping: an entry for a unique
	// value, or a count of the references to a row.
	IsOfRule bool `json:",omitempty"`
}

// HotRow is a row on which transactions conflict: one transaction writes a value that another reads or
// writes, so their order matters.
type HotRow struct {
	*ScheduleRow
	Transactions int
}

// maxNodeHotRows is the maximum number of rows with conflicting transactions ([HotRow]) that are listed for
// one node of the transaction tree.
const maxNodeHotRows = 3

// Schedule returns the transaction tree of the block that a revision names, annotated with the
// transactions' costs as the block's receipts record them.
func (v Service) Schedule(ctx context.Context, rev string) (Schedule, error) {
	b, err := v.repo.Resolve(ctx, plumbing.RevisionOrHead(rev))
	if err != nil {
		return Schedule{}, err
	}
	tree, err := v.repo.Loaded().TreeToRun(ctx, b)
	if err != nil {
		return Schedule{}, err
	}
	receipts, err := v.repo.Loaded().Receipts(ctx, b)
	if err != nil {
		return Schedule{}, err
	}
	costs := make([]uint32, 0, tree.Len())
	for _, run := range receipts.Runs {
		if uint64(len(costs))+run.Count > uint64(tree.Len()) {
			return Schedule{}, fmt.Errorf("block %s: %w: more receipts than transactions", b.ID.Short(), object.ErrMalformed)
		}
		for range run.Count {
			costs = append(costs, uint32(min(max(run.Receipt.Cost, 1), 1<<31)))
		}
	}
	hot, err := v.repo.Loaded().Contention(ctx, b, tree, maxNodeHotRows)
	if err != nil {
		return Schedule{}, err
	}
	p := nodeBuilder{costs: costs, hot: hot, rows: scheduleRows(hot.Rows)}
	s := Schedule{
		Block: b.ID, Height: b.Height, Transactions: tree.Len(), Meeting: hot.Meeting, Leaves: tree.Leaves(), Depth: tree.Depth(),
		Cuts: tree.Cuts(), Work: tree.Work(costs), CriticalPath: tree.CriticalPath(costs), Makespan: map[int]uint64{},
		Root: p.node(tree.Root()),
	}
	s.Hot = s.Root.Hot
	s.Root.Hot = s.Hot[:min(len(s.Hot), maxNodeHotRows)]
	s.Root.markCritical()
	for _, workers := range []int{1, 2, 4, 8, 16} {
		s.Makespan[workers] = tree.Makespan(costs, workers)
	}
	return s, nil
}

// scheduleRows converts the rows on which a block's transactions conflict to ScheduleRows, and decodes their
// keys.
func scheduleRows(rows []contention.HotRow) []ScheduleRow {
	out := make([]ScheduleRow, len(rows))
	for i, row := range rows {
		out[i].Fields = row.Fields
		out[i].IsOfRule = len(row.Key) > 0 && rowkey.Kind(row.Key[0]) == rowkey.KindSystem
		// A key without a table stands for the whole state.
		out[i].Table, out[i].Key, _ = rowkey.Parse(row.Key)
	}
	return out
}

// nodeBuilder makes the nodes that describe a block's transaction tree, in depth-first order.
type nodeBuilder struct {
	costs []uint32
	hot   *contention.Report
	rows  []ScheduleRow
	count int // number of nodes so far
}

func (p *nodeBuilder) node(n dtt.Node) ScheduleNode {
	out := ScheduleNode{Kind: n.Kind().String(), First: n.First(), Count: n.Len()}
	if p.count < len(p.hot.Counts) {
		for _, c := range p.hot.Counts[p.count] {
			out.Hot = append(out.Hot, HotRow{&p.rows[c.Row], c.Transactions})
		}
	}
	for _, row := range p.hot.Claims[p.count] {
		out.Claims = append(out.Claims, &p.rows[row])
	}
	p.count++
	for _, c := range p.costs[min(n.First(), len(p.costs)):min(n.First()+n.Len(), len(p.costs))] {
		out.Cost += uint64(c)
	}
	for child := range n.Children() {
		c := p.node(child)
		if n.Kind() == dtt.Series {
			out.Span += c.Span
		} else {
			out.Span = max(out.Span, c.Span)
		}
		out.Children = append(out.Children, c)
	}
	if n.Kind() == dtt.Leaf {
		out.Span = out.Cost
	}
	return out
}

// markCritical sets Critical on the nodes of the longest path through the tree at n. If several paths are
// equally long, it marks the first.
func (n *ScheduleNode) markCritical() {
	n.Critical = true
	for i := range n.Children {
		c := &n.Children[i]
		if n.Kind == dtt.Series.String() {
			c.markCritical()
		} else if c.Span == n.Span {
			c.markCritical()
			return
		}
	}
}
