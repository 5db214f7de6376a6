package edition2

import (
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/cellmerge"
)

// history reads the past of two heads, and keeps what it has read. With a planner it implements cellmerge.History:
// its first error sticks, and the answers after it mean nothing.
type history struct {
	ctx    context.Context
	ledger *branch.Ledger
	nodes  state.NodeReader
	err    error
	// horizonMillis is the time of the oldest block that the law has asked about, 0 for none.
	horizonMillis uint64

	blocks  map[object.Hash]*blockView
	batches map[object.Hash]branch.Batch
	bases   map[[2]cellmerge.Block][]cellmerge.Block
	chunks  branch.ChunkReader
	origins origins
	// wanted are the rows whose acts are kept. What follows from them is forgotten when they change.
	wanted map[string]bool
	read   map[object.Hash]*batchActs
	diffs  map[[2]cellmerge.Block]*difference
}

// blockView is a block with what has been read of its state and its account.
type blockView struct {
	branch.Block
	state     state.Tree
	account   branch.Account
	verdicts  map[object.Hash][]object.Run
	rows      map[string][]byte // as their tables have them
	standings map[cellmerge.Tx]conflicts.Standing
	anyOpen   bool
	earlier   map[string]cellmerge.Row // what edition 1 has left open, as edition 2 has it
}

// difference is what one block has and another has not.
type difference struct {
	acts map[string][]*cellmerge.Act
	call cellmerge.Tx
}

func newHistory(ctx context.Context, l *branch.Ledger, nodes state.NodeReader, heads ...branch.Block) *history {
	h := &history{
		ctx: ctx, ledger: l, nodes: nodes, chunks: branch.ChunkReader{Chain: l.Chain},
		blocks: map[object.Hash]*blockView{}, batches: map[object.Hash]branch.Batch{}, bases: map[[2]cellmerge.Block][]cellmerge.Block{},
	}
	h.want(nil)
	h.origins.begin(heads)
	return h
}

// want says which rows the law is going to ask about.
func (h *history) want(rows map[string]bool) {
	h.wanted, h.read, h.diffs = rows, map[object.Hash]*batchActs{}, map[[2]cellmerge.Block]*difference{}
}

// fail keeps the first error, and says whether there has been any.
func (h *history) fail(err error) bool {
	if h.err == nil {
		h.err = err
	}
	return h.err != nil
}

// reach notes that the law has needed what came after a time.
func (h *history) reach(millis uint64) {
	if h.horizonMillis == 0 || millis < h.horizonMillis {
		h.horizonMillis = max(millis, 1)
	}
}

// header returns a block without looking at its state.
func (h *history) header(id object.Hash) branch.Block {
	if b := h.blocks[id]; b != nil {
		return b.Block
	}
	b, err := h.ledger.Block(h.ctx, id)
	if h.fail(err) {
		return branch.Block{ID: id, Header: &object.Header{State: state.EmptyRoot(), Account: state.EmptyRoot()}}
	}
	h.blocks[id] = &blockView{Block: b}
	return b
}

// at returns a block with the standings of its transactions.
func (h *history) at(id object.Hash) *blockView {
	header := h.header(id)
	b := h.blocks[id]
	if b == nil {
		b = &blockView{Block: header}
	}
	if b.verdicts != nil {
		return b
	}
	b.state, b.account = state.New(h.nodes, b.Header.State), branch.Account{Tree: state.New(h.nodes, b.Header.Account)}
	b.verdicts, b.rows = map[object.Hash][]object.Run{}, map[string][]byte{}
	var err error
	b.standings, err = conflicts.Standings(h.ctx, b.state)
	h.fail(err)
	b.anyOpen, err = conflicts.AnyOpen(h.ctx, b.state)
	h.fail(err)
	h.takeOver(b)
	return b
}

func (h *history) batch(id object.Hash) branch.Batch {
	b, known := h.batches[id]
	if !known {
		var err error
		if b, err = h.ledger.Batch(h.ctx, id); h.fail(err) {
			b = branch.Batch{ID: id, Batch: &object.Batch{}}
		}
		h.batches[id] = b
	}
	return b
}

// verdict returns what a block's account says of a transaction, and false if it says nothing.
func (h *history) verdict(b *blockView, tx cellmerge.Tx) (object.Verdict, bool) {
	runs, known := b.verdicts[tx.Batch]
	if !known {
		var err error
		runs, err = b.account.Runs(h.ctx, h.batch(tx.Batch).Mark.Height, tx.Batch)
		h.fail(err)
		b.verdicts[tx.Batch] = runs
	}
	return runset.VerdictOf(runs, tx.Index)
}

// prefetch reads rows of a block in one pass. They ascend.
func (h *history) prefetch(at cellmerge.Block, rows []string) {
	b := h.at(at)
	var keys [][]byte
	for _, row := range rows {
		if _, known := b.rows[row]; !known {
			keys = append(keys, []byte(row))
		}
	}
	values, err := b.state.GetAll(h.ctx, keys, h.ledger.Workers.Workers())
	if h.fail(err) {
		return
	}
	for i, k := range keys {
		b.rows[string(k)] = values[i]
	}
}

// shown returns a row as its table has it at a block, nil for none.
func (h *history) shown(b *blockView, row string) []byte {
	v, known := b.rows[row]
	if !known {
		var err error
		v, _, err = b.state.Get(h.ctx, []byte(row))
		h.fail(err)
		b.rows[row] = v
	}
	return v
}

// Row implements cellmerge.History.
func (h *history) Row(at cellmerge.Block, row string) cellmerge.Row {
	b := h.at(at)
	if r, is := b.earlier[row]; is {
		return r
	}
	r, err := conflicts.RowOf(h.ctx, b.state, row, h.shown(b, row), h.Open(at, row))
	h.fail(err)
	return r
}

// Open implements cellmerge.History.
func (h *history) Open(at cellmerge.Block, row string) map[string]cellmerge.Cell {
	b := h.at(at)
	if r, is := b.earlier[row]; is || !b.anyOpen {
		return r.Open
	}
	open, err := conflicts.Cells(h.ctx, b.state, row)
	h.fail(err)
	return open
}

// Has implements cellmerge.History.
func (h *history) Has(at cellmerge.Block, tx cellmerge.Tx) bool {
	if tx == (cellmerge.Tx{}) {
		return true
	}
	b := h.at(at)
	_, decided := h.verdict(b, tx)
	return decided && !b.standings[tx].IsAbsent
}

// Lacks implements cellmerge.History.
func (h *history) Lacks(at cellmerge.Block, tx cellmerge.Tx) bool {
	return h.at(at).standings[tx].IsAbsent
}

// Bases implements cellmerge.History.
func (h *history) Bases(a, b cellmerge.Block) []cellmerge.Block {
	bases, known := h.bases[[2]cellmerge.Block{a, b}]
	if known {
		return bases
	}
	common, _, err := ancestry.Common(h.ctx, h.ledger.Node, ancestry.Head{Block: h.header(a).Node()}, ancestry.Head{Block: h.header(b).Node()})
	h.fail(err)
	for _, base := range common {
		bases = append(bases, base.ID)
		h.reach(base.TimeMillis)
	}
	h.bases[[2]cellmerge.Block{a, b}] = bases
	return bases
}

// Only implements cellmerge.History.
func (h *history) Only(in, notIn cellmerge.Block, row string) []*cellmerge.Act {
	return h.difference(in, notIn).acts[row]
}

// difference reads the transactions that one block has and another has not. It costs as much as they differ.
// What edition 1 has dropped was seen, and has done nothing.
func (h *history) difference(in, notIn cellmerge.Block) *difference {
	if d := h.diffs[[2]cellmerge.Block{in, notIn}]; d != nil {
		return d
	}
	d := &difference{acts: map[string][]*cellmerge.Act{}}
	h.diffs[[2]cellmerge.Block{in, notIn}] = d
	a, b := h.at(in), h.at(notIn)
	var last cellmerge.Place
	add := func(batch object.Hash, run object.Run) {
		for _, t := range h.actsOf(batch).within(run) {
			if a.standings[t.Tx].IsAbsent {
				continue
			}
			for row, acts := range t.byRow {
				d.acts[row] = append(d.acts[row], acts...)
			}
			if t.byRow == nil && t.place.Compare(last) > 0 {
				d.call, last = t.Tx, t.place
			}
		}
	}
	h.fail(branch.Missing(h.ctx, b.account, a.account, func(e branch.AccountEntry) error {
		for _, run := range e.Runs {
			if run.Verdict != object.VerdictDropped {
				add(e.Batch, run)
			}
		}
		return h.err
	}))
	for _, tx := range sortedTxs(b.standings) {
		if b.standings[tx].IsAbsent && !a.standings[tx].IsAbsent && h.Has(in, tx) {
			add(tx.Batch, object.Run{First: tx.Index, Count: 1})
		}
	}
	return d
}

func sortedTxs[T any](set map[cellmerge.Tx]T) []cellmerge.Tx {
	return slices.SortedFunc(maps.Keys(set), cellmerge.Tx.Compare)
}
