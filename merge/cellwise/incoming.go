package cellwise

import (
	"fmt"
	"slices"
	"sort"

	"aergo/branch"
	"aergo/branch/chain"
	"aergo/branch/runset"
	"aergo/consensus/directory"
	"aergo/repo/object"
	"aergo/repo/state"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/cellmerge"
	"aergo/table/operation"
)

// incomingTx is a transaction that has a verdict on the merge's source, and that on the target has no verdict
// yet or is waiting.
type incomingTx struct {
	cellmerge.Tx
	span *branch.Span // holds the source's verdict, and the block that excluded the transaction there
	tx   *object.Transaction
	dict any
	rows []*touchedRow // row of each operation

	// isOmitted is set if the merge omits the transaction, whatever it would change. That is the case if the
	// transaction is not in effect on the source either, if it was dropped, or if its author's key is
	// revoked.
	isOmitted bool
	ops       []operation.Op   // nil unless the transaction's rows are contested
	byRow     map[string][]int // cache of opsOn
	// isCall is set for a call, and for a revert that merges like a call; see callreverts.go.
	isCall bool
	// followsCall is set, from edition 3 on, if the merge runs a call before this transaction.
	followsCall bool
	// needsNoTrial is set if no rule can refuse the transaction, and no other one reads what it changes.
	needsNoTrial bool
	mustWait     bool // rows were spared on the guess that it waits
}

// isApplied reports whether the source has applied t, and the merge may do so too.
func (t *incomingTx) isApplied() bool { return !t.isOmitted && t.span.Verdict == object.VerdictApplied }

// isAlone reports whether the source has applied t, which is the only incoming operation on a table's row.
func (t *incomingTx) isAlone() bool {
	return t.isApplied() && len(t.rows) == 1 && t.rows[0].opCount == 1 && !isSchemaKey(t.rows[0].key)
}

// rowKeys returns the distinct state keys of the transaction's rows, in the order of its operations. It
// leaves out those that are spared.
func (t *incomingTx) rowKeys() []string {
	keys, seen := make([]string, 0, len(t.rows)), map[*touchedRow]bool{}
	for _, row := range t.rows {
		if !seen[row] && !row.isSpared {
			keys, seen[row] = append(keys, row.key), true
		}
	}
	return keys
}

// opsOn returns the indexes of the transaction's operations on a row. An UPDATE can have thousands of rows,
// so it does not search them for each.
func (t *incomingTx) opsOn(row string) []int {
	if len(t.ops) == 1 && string(t.ops[0].Key) == row { // the usual case needs no map
		return []int{0}
	}
	if t.byRow == nil && t.ops != nil {
		t.byRow = map[string][]int{}
		for i := range t.ops {
			k := string(t.ops[i].Key)
			t.byRow[k] = append(t.byRow[k], i)
		}
	}
	return t.byRow[row]
}

// overwritesInGroup reports whether t has several operations, and may overwrite row, which is one of its own.
func (t *incomingTx) overwritesInGroup(row *touchedRow) bool {
	return len(t.rows) > 1 && row.isWritten && row.onTarget != nil && !isSchemaKey(row.key)
}

// touchedRow is a row that incoming transactions operate on.
type touchedRow struct {
	key      string
	onTarget []byte // value on the target
	current  []byte // value after the operations so far, while the row is plain
	opsLeft  int    // number of operations still to be examined
	opCount  int    // number of operations in all
	// needsBase is set if one of the row's transactions was made before the source had the merge base, or
	// deletes the row. Such a row can skip the cell-by-cell merge only if the target has not changed it.
	needsBase bool
	// isWritten is set if an incoming operation on the row is not an incr, append or remove.
	isWritten bool
	isDeleted bool        // deleted by a plain deletion
	added     []string    // fields that the operations increment
	isUnread  bool        // classified without onTarget and current; see join.go
	isSpared  bool        // see spared.go
	ours      *targetEdit // nil if the target has not named the row, or before planner.readTarget
}

// findIncoming returns the transactions that the merge brings to the target. They are in the order in which
// the source branch's blocks gave them their latest verdicts.
func (p *planner) findIncoming() []branch.Span {
	needed := map[object.Hash][]object.Run{}
	p.fail(branch.EachMissing(p.ctx, p.ours.verdictTree, p.theirs.verdictTree, func(e branch.BatchVerdicts) error {
		needed[e.Batch] = e.Runs
		p.undecidedCount += runset.Count(e.Runs)
		return nil
	}))
	for _, tx := range p.lackedBy(p.ours, p.theirs) {
		p.origin(tx)
		needed[tx.Batch] = append(needed[tx.Batch], object.Run{First: tx.Index, Count: 1})
	}

	var spans []branch.Span // in reverse order
	for b := p.theirs.Block; len(needed) > 0 && p.err == nil; b = p.header(b.Parent) {
		if _, isOwn := p.sourceOnly[b.ID]; !isOwn {
			p.extendHorizon(b.TimeMillis)
		}
		body, err := p.ledger.Body(p.ctx, b)
		if p.fail(err) {
			break
		}
		for _, e := range slices.Backward(body.Entries) {
			if wanted := needed[e.Batch]; wanted != nil {
				spans = append(spans, DecidedBy(b, p.batch(e.Batch), &e, runset.Sorted(wanted))...)
				needed[e.Batch] = runset.Subtract(wanted, e.Runs)
				if len(needed[e.Batch]) == 0 {
					delete(needed, e.Batch)
				}
			}
		}
		if len(needed) > 0 && b.Parent.IsZero() {
			p.fail(fmt.Errorf("block %s: %w: its verdict tree lists a batch that is in none of its blocks",
				p.theirs.ID.Short(), branch.FaultAccountRoot))
		}
		if len(needed) == 0 {
			break
		}
	}
	slices.Reverse(spans)
	return spans
}

// DecidedBy returns the ranges of a batch's transactions that are in wanted and that get their verdict from
// e, an entry of block b. The ranges are in reverse order.
func DecidedBy(b branch.Block, batch branch.Batch, e *object.Entry, wanted []object.Run) (spans []branch.Span) {
	reasons := e.Excluded
	for _, run := range e.Runs {
		for _, part := range runset.Clip(wanted, run) {
			s := branch.Span{Batch: batch, First: part.First, Count: part.Count, Merged: true, Verdict: run.Verdict}
			if run.Verdict != object.VerdictExcluded {
				spans = append(spans, s)
				continue
			}
			for _, x := range reasons[part.First-run.First:][:part.Count] {
				s.First, s.Count, s.Block = x.Index, 1, b.ID
				if x.Reason == object.ReasonInherited {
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

// readIncoming loads the transactions of spans into p.txs, and their rows into p.sortedRows. It leaves out
// those that have passed p.sieve. If the merge may have to skip an incr, append or remove operation, it adds
// the operation's row to p.contested, since comparing the row's values would not reveal that need.
func (p *planner) readIncoming(spans []branch.Span) {
	chunks := &branch.ChunkReader{Chain: p.ledger.Chain}
	if p.sieve == nil {
		p.reserve(min(branch.CountTransactions(spans), branch.StageTransactions))
		p.found.Chunks = map[chain.ChunkID]*object.Chunk{}
		chunks.Kept = p.found.Chunks
		for i := range spans {
			s := &spans[i]
			p.readPiece(chunks, &piece{span: s, batch: s.Batch, first: s.First, count: s.Count})
		}
	} else {
		p.reserve(0)
		for i := range p.sieve.pieces {
			if c := &p.sieve.pieces[i]; c.hasKept() {
				p.readPiece(chunks, c)
			}
		}
	}
	if !p.IsReplay {
		p.contestReplacedRows()
		p.findRepeatedReverts()
	}
}

func (p *planner) reserve(count int) {
	p.txs, p.sortedRows, p.tables = make([]incomingTx, 0, count), make([]*touchedRow, 0, count), map[string]bool{}
}

func (p *planner) readPiece(chunks *branch.ChunkReader, c *piece) {
	s, isSifted := c.span, slices.ContainsFunc(c.marks, mark.hasPassed)
	isRevoked := p.Directory.KeyState(s.Batch.Actor()) == directory.Revoked
	var t incomingTx
	add := func(ops []operation.Op) { p.addIncoming(&t, ops, state.Span{}) }
	p.eachTransaction(chunks, s.Batch, c.first, c.count, func(id cellmerge.Tx, tx *object.Transaction, dict any) {
		if isSifted && c.markOf(id).hasPassed() {
			return
		}
		if isSifted {
			tx = detach(tx)
		}
		p.hasMarks = p.hasMarks || !tx.IsOrdinary()
		t = incomingTx{Tx: id, span: s, tx: tx, dict: dict, isCall: p.runsAgain(tx)}
		t.isOmitted = isRevoked || s.Merged && (s.Verdict == object.VerdictDropped || p.status(p.theirs, id).IsAbsent)
		t.followsCall = p.hasCalls && p.rules.WritesAfterCalls
		p.hasCalls = p.hasCalls || t.isCall && !t.isOmitted
		if p.revertsCall(tx) {
			p.recordRevert(&t)
		}
		p.withOperations(tx, dict, add)
	})
}

// addIncoming appends a copy of t to p.txs, with the rows of its operations that are among keys.
func (p *planner) addIncoming(t *incomingTx, ops []operation.Op, keys state.Span) {
	t.rows = allocate(&p.listSlab, len(ops))
	for j := range ops {
		if !isWithin(ops[j].Key, keys) {
			continue
		}
		row := p.touch(ops[j].Key)
		row.opsLeft++
		row.opCount++
		row.noteAdditions(&ops[j])
		t.rows[j], p.tables[ops[j].Table] = row, true
		if row.opCount > 1 && ops[j].Table == table.ContractTable && key.Kind(row.key[0]) == key.KindRow {
			p.changesContractTwice = true
		}
	}
	p.txs = append(p.txs, *t)
}

// touch returns the row with the key k, and adds it to p.sortedRows if it is new.
func (p *planner) touch(k []byte) *touchedRow {
	if row := p.findRow(string(k)); row != nil {
		return row
	}
	if p.unsorted == nil && p.nearRow < len(p.sortedRows) {
		p.unsorted = make(map[string]*touchedRow, cap(p.sortedRows))
		for _, row := range p.sortedRows {
			p.unsorted[row.key] = row
		}
	}
	row := &allocate(&p.rowSlab, 1)[0]
	row.key, p.sortedRows = string(k), append(p.sortedRows, row)
	if p.unsorted != nil {
		p.unsorted[row.key] = row
	}
	return row
}

// findRow returns the row with the key k, or nil if no incoming transaction touches it. Bulk edits mostly
// come in key order on both sides. They need no map: each search gallops on from the end of the last.
func (p *planner) findRow(k string) *touchedRow {
	if p.unsorted != nil {
		return p.unsorted[k]
	}
	rows, at, step := p.sortedRows, p.nearRow, 1
	if at > len(rows) || at > 0 && rows[at-1].key >= k {
		at = 0
	}
	for ; at+step <= len(rows) && rows[at+step-1].key < k; step *= 2 {
		at += step
	}
	p.nearRow = at + sort.Search(min(step-1, len(rows)-at), func(i int) bool { return rows[at+i].key >= k })
	if p.nearRow == len(rows) || rows[p.nearRow].key != k {
		return nil
	}
	return rows[p.nearRow]
}

// allocate returns n zero values from a slab. All values live as long as the merge, so allocating in bulk
// wastes nothing.
func allocate[T any](slab *[]T, n int) []T {
	if len(*slab) < n {
		*slab = make([]T, max(n, 256))
	}
	out := (*slab)[:n:n]
	*slab = (*slab)[n:]
	return out
}
