package edition2

import (
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/consensus/directory"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/operation"
)

// incoming is a transaction that the source has decided, and that the target has not or lets wait.
type incoming struct {
	cellmerge.Tx
	span *branch.Span // that it is in, with the source's verdict and the block that has excluded it there
	tx   *object.Transaction
	dict any
	rows []*touched // that its operations are on, in their order

	// isOut says that the merge goes without it whatever it does: the source has not got it either, somebody
	// has given it up, or its author's key is revoked.
	isOut bool
	ops   []operation.Op // nil unless its rows are contested
}

func (t *incoming) isCall() bool { return t.tx.Kind == object.TransactionCall }

// rowKeys returns the state keys of the rows of a transaction in the order of its operations, each once.
func (t *incoming) rowKeys() []string {
	keys, seen := make([]string, 0, len(t.rows)), map[*touched]bool{}
	for _, row := range t.rows {
		if !seen[row] {
			keys, seen[row] = append(keys, row.key), true
		}
	}
	return keys
}

// touched is a row that incoming transactions are on.
type touched struct {
	key string
	was []byte // as the target has it
	now []byte // as they leave it, while they are plain
	ops int    // of those that have yet to be looked at
	// isOlder says that one of them was made before the source had all that the sides have in common.
	isOlder bool
	// isWritten says that one of them does more than add.
	isWritten bool
}

// gather finds the transactions that a merge brings, in the order in which the source's chain has decided
// them last.
func (p *planner) gather() []branch.Span {
	needed := map[object.Hash][]object.Run{}
	p.fail(branch.Missing(p.ctx, p.ours.account, p.theirs.account, func(e branch.AccountEntry) error {
		needed[e.Batch] = e.Runs
		p.fresh += runset.Count(e.Runs)
		return nil
	}))
	for _, tx := range sortedTxs(p.ours.standings) {
		if p.ours.standings[tx].IsAbsent && !p.theirs.standings[tx].IsAbsent && p.Has(p.theirs.ID, tx) {
			p.origin(tx)
			needed[tx.Batch] = append(needed[tx.Batch], object.Run{First: tx.Index, Count: 1})
		}
	}

	var spans []branch.Span // backwards
	for b := p.theirs.Block; len(needed) > 0 && p.err == nil; b = p.header(b.Parent) {
		if _, isOwn := p.alone[b.ID]; !isOwn {
			p.reach(b.TimeMillis)
		}
		body, err := p.ledger.Body(p.ctx, b)
		if p.fail(err) {
			break
		}
		for _, e := range slices.Backward(body.Entries) {
			if wanted := needed[e.Batch]; wanted != nil {
				spans = append(spans, p.decidedBy(b, &e, runset.Sorted(wanted))...)
				if needed[e.Batch] = runset.Subtract(wanted, e.Runs); len(needed[e.Batch]) == 0 {
					delete(needed, e.Batch)
				}
			}
		}
		if len(needed) > 0 && b.Parent.IsZero() {
			p.fail(fmt.Errorf("block %s: %w: its account decides a batch which none of its blocks took", p.theirs.ID.Short(), branch.FaultAccountRoot))
		}
		if len(needed) == 0 {
			break
		}
	}
	slices.Reverse(spans)
	return spans
}

// decidedBy returns those of some transactions that an entry of a block decides, backwards.
func (p *planner) decidedBy(b branch.Block, e *object.Entry, wanted []object.Run) (spans []branch.Span) {
	reasons := e.Excluded
	for _, run := range e.Runs {
		for _, took := range runset.Clip(wanted, run) {
			s := branch.Span{Batch: p.batch(e.Batch), First: took.First, Count: took.Count, Merged: true, Verdict: run.Verdict}
			if run.Verdict != object.VerdictExcluded {
				spans = append(spans, s)
				continue
			}
			for _, x := range reasons[took.First-run.First:][:took.Count] {
				if s.First, s.Count, s.Block = x.Index, 1, b.ID; x.Reason == object.ReasonInherited {
					s.Block = x.Block
				}
				spans = append(spans, s)
			}
		}
		if run.Verdict.Explained() {
			reasons = reasons[run.Count:]
		}
	}
	slices.Reverse(spans)
	return spans
}

// readIncoming reads the transactions of spans, and notes their rows.
func (p *planner) readIncoming(spans []branch.Span) {
	count := min(branch.CountOf(spans), branch.StageTransactions)
	p.txs, p.touched = make([]incoming, 0, count), make(map[string]*touched, count)
	var rows []touched
	var lists []*touched
	chunks := &branch.ChunkReader{Chain: p.ledger.Chain}
	for i := range spans {
		s := &spans[i]
		isRevoked := p.Directory.KeyState(s.Batch.Author.Key) == directory.Revoked
		p.eachTransaction(chunks, s.Batch, s.First, s.Count, func(id cellmerge.Tx, tx *object.Transaction, dict any) {
			t := incoming{Tx: id, span: s, tx: tx, dict: dict}
			t.isOut = isRevoked || s.Merged && (s.Verdict == object.VerdictDropped || p.theirs.standings[id].IsAbsent)
			p.hasCalls = p.hasCalls || t.isCall() && !t.isOut
			p.ledger.Runtime.Operations(tx, dict, func(ops []operation.Op) {
				t.rows = room(&lists, len(ops))
				for j := range ops {
					row := p.touched[string(ops[j].Key)]
					if row == nil {
						row = &room(&rows, 1)[0]
						row.key = string(ops[j].Key)
						p.touched[row.key], p.order = row, append(p.order, row)
					}
					row.ops++
					t.rows[j] = row
				}
			})
			p.txs = append(p.txs, t)
		})
	}
}

// room returns n items of a slab, which has many at a time since they all live as long as the merge.
func room[T any](slab *[]T, n int) []T {
	if len(*slab) < n {
		*slab = make([]T, max(n, 256))
	}
	out := (*slab)[:n:n]
	*slab = (*slab)[n:]
	return out
}
