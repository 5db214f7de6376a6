package cellwise

import (
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/branch/conflicts"
	"aergo/branch/runset"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/table/cellmerge"
)

// history reads and caches the past of two heads. Together with planner it implements cellmerge.History.
//
// Its methods return no errors. The first error is kept in err, and all later answers are meaningless.
type history struct {
	ctx    context.Context
	ledger *branch.Ledger
	rules  editions.Rules // rules of the block that is being made or validated
	nodes  state.NodeReader
	err    error
	// horizonMillis is the time of the oldest block that the merge has had to read, or 0; see branch.Horizon.
	horizonMillis uint64

	blocks         map[object.Hash]*blockView
	batches        map[object.Hash]branch.Batch
	bases          map[[2]cellmerge.Block][]cellmerge.Block
	chunks         branch.ChunkReader
	origins        originIndex
	plainTables    map[string]plainTable            // cache of planner.readPlainTable
	lines          map[cellmerge.Block]line         // cache of planner.lineOf
	reverts        map[object.Hash][]revertTx       // by batch; see loadReverts
	marks          map[cellmerge.Tx]object.Revert   // marks of the reverts whose cell operations have been loaded
	givenUpReverts map[object.Revert][]cellmerge.Tx // cache of planner.findGivenUpReverts
	// wanted holds the rows whose cell operations are loaded. The caches opsByBatch and diffs depend on it.
	wanted     map[string]bool
	opsByBatch map[object.Hash]*batchOps
	diffs      map[[2]cellmerge.Block]*difference
}

// blockView is a block with caches of its state and its verdicts.
type blockView struct {
	branch.Block
	state        state.Tree
	verdictTree  branch.VerdictTree
	verdicts     map[object.Hash][]object.Run
	rows         map[string][]byte                 // cache of shownRow
	statuses     map[cellmerge.Tx]conflicts.Status // all statuses, unless hasIndex is set; see status
	hasIndex     bool
	convertedTxs []cellmerge.Tx // transactions whose statuses convertEdition1 has set
	anyOpen      bool
	converted    map[string]cellmerge.Row // open conflicts of edition 1; see convertEdition1
}

// hasDecisions reports whether a transaction waits or has waited at b, or edition 1 has left a conflict.
func (b *blockView) hasDecisions() bool { return b.hasIndex || len(b.statuses)+len(b.converted) > 0 }

// isClean reports whether b has no record of any conflict.
func (b *blockView) isClean() bool { return !b.anyOpen && !b.hasDecisions() }

// difference describes the history that one block has and another block lacks: its cell operations, by row,
// and its latest contract call.
type difference struct {
	ops  map[string][]*cellmerge.CellOp
	call cellmerge.Tx
}

func newHistory(ctx context.Context, l *branch.Ledger, rules editions.Rules, m branch.Sides) *history {
	h := &history{
		ctx: ctx, ledger: l, rules: rules, nodes: m.Nodes, chunks: branch.ChunkReader{Chain: l.Chain},
		blocks: map[object.Hash]*blockView{}, batches: map[object.Hash]branch.Batch{}, bases: map[[2]cellmerge.Block][]cellmerge.Block{},
		reverts: map[object.Hash][]revertTx{}, marks: map[cellmerge.Tx]object.Revert{}, lines: map[cellmerge.Block]line{},
		plainTables: map[string]plainTable{},
	}
	h.setWantedRows(nil)
	h.origins.init([]branch.Block{m.Target, m.Source})
	return h
}

// setWantedRows sets the rows that cellmerge will ask about, and clears the dependent caches.
func (h *history) setWantedRows(rows map[string]bool) {
	h.wanted, h.opsByBatch, h.diffs = rows, map[object.Hash]*batchOps{}, map[[2]cellmerge.Block]*difference{}
}

// fail records err if it is the first error, and reports whether any error has occurred.
func (h *history) fail(err error) bool {
	if h.err == nil {
		h.err = err
	}
	return h.err != nil
}

// extendHorizon records that the merge needs the history back to the given time.
func (h *history) extendHorizon(millis uint64) {
	if h.horizonMillis == 0 || millis < h.horizonMillis {
		h.horizonMillis = max(millis, 1)
	}
}

// header returns the block with the given id, without reading its state.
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

// view returns the [blockView] of the block with the given ID. It loads the block's conflict records on first
// use.
func (h *history) view(id object.Hash) *blockView {
	header := h.header(id)
	b := h.blocks[id]
	if b == nil {
		b = &blockView{Block: header}
	}
	if b.verdicts != nil {
		return b
	}
	b.state, b.verdictTree = state.New(h.nodes, b.Header.State), branch.VerdictTree{Tree: state.New(h.nodes, b.Header.Account)}
	b.verdicts, b.rows = map[object.Hash][]object.Run{}, map[string][]byte{}
	var err error
	h.loadStatuses(b)
	b.anyOpen, err = conflicts.AnyOpen(h.ctx, b.state)
	h.fail(err)
	h.convertEdition1(b)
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

// verdict returns the verdict of tx at b, and whether it has one.
func (h *history) verdict(b *blockView, tx cellmerge.Tx) (object.Verdict, bool) {
	runs, known := b.verdicts[tx.Batch]
	if !known {
		var err error
		runs, err = b.verdictTree.Runs(h.ctx, h.batch(tx.Batch).Mark.Height, tx.Batch)
		h.fail(err)
		b.verdicts[tx.Batch] = runs
	}
	return runset.VerdictOf(runs, tx.Index)
}

// prefetch loads the given ascending rows of a block in one pass.
func (h *history) prefetch(at cellmerge.Block, rows []string) {
	b := h.view(at)
	var keys [][]byte
	for _, row := range rows {
		if _, known := b.rows[row]; !known {
			keys = append(keys, []byte(row))
		}
	}
	for i, row := range h.valuesAt(b.state, keys) {
		b.rows[string(keys[i])] = row
	}
}

// shownRow returns the row as its table shows it at b, or nil if it is absent.
func (h *history) shownRow(b *blockView, row string) []byte {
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
	b := h.view(at)
	if r, is := b.converted[row]; is {
		return r
	}
	r, err := conflicts.RowOf(h.ctx, b.state, row, h.shownRow(b, row), h.Open(at, row))
	h.fail(err)
	return r
}

// Open implements cellmerge.History.
func (h *history) Open(at cellmerge.Block, row string) map[string]cellmerge.Cell {
	b := h.view(at)
	if r, is := b.converted[row]; is || !b.anyOpen {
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
	b := h.view(at)
	_, decided := h.verdict(b, tx)
	return decided && !h.status(b, tx).IsAbsent
}

// Lacks implements cellmerge.History.
func (h *history) Lacks(at cellmerge.Block, tx cellmerge.Tx) bool {
	return h.status(h.view(at), tx).IsAbsent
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
		h.extendHorizon(base.TimeMillis)
	}
	h.bases[[2]cellmerge.Block{a, b}] = bases
	return bases
}

// difference returns the operations of the transactions that the first block (in) has and the second block
// (notIn) lacks. The cost is proportional to their number. A transaction that edition 1 dropped counts as
// seen, but has no operations.
func (h *history) difference(in, notIn cellmerge.Block) *difference {
	if d := h.diffs[[2]cellmerge.Block{in, notIn}]; d != nil {
		return d
	}
	d := &difference{ops: map[string][]*cellmerge.CellOp{}}
	h.diffs[[2]cellmerge.Block{in, notIn}] = d
	a, b := h.view(in), h.view(notIn)
	var last cellmerge.Position
	h.eachRunOnlyIn(a, b, func(batch object.Hash, run object.Run) {
		for _, t := range h.loadBatchOps(batch).within(run) {
			if h.status(a, t.Tx).IsAbsent {
				continue
			}
			for row, acts := range t.byRow {
				d.ops[row] = append(d.ops[row], acts...)
			}
			if t.byRow == nil && t.position.Compare(last) > 0 {
				d.call, last = t.Tx, t.position
			}
		}
	})
	return d
}

// eachRunOnlyIn calls add for the ranges of transactions that have a verdict at block a and that block b
// lacks, except for dropped transactions. The ranges may include transactions that are still waiting,
// unapplied, at block a.
func (h *history) eachRunOnlyIn(a, b *blockView, add func(batch object.Hash, run object.Run)) {
	h.fail(branch.EachMissing(h.ctx, b.verdictTree, a.verdictTree, func(e branch.BatchVerdicts) error {
		for _, run := range e.Runs {
			if run.Verdict != object.VerdictDropped {
				add(e.Batch, run)
			}
		}
		return h.err
	}))
	for _, tx := range h.lackedBy(b, a) {
		add(tx.Batch, object.Run{First: tx.Index, Count: 1})
	}
}

func sortedTxs[T any](set map[cellmerge.Tx]T) []cellmerge.Tx {
	return slices.SortedFunc(maps.Keys(set), cellmerge.Tx.Compare)
}
