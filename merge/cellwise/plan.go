package cellwise

import (
	"bytes"
	"cmp"
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/branch/conflicts"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/derived"
	"aergo/table/execution"
	"aergo/table/operation"
)

// Merger computes the merges and replays of one edition.
type Merger struct {
	Rules editions.Rules
	// MayInterrupt lets Try return a partial Outcome; see interrupt.go. Reconcile must not have it.
	MayInterrupt bool
	// ListsFailures lets Try go on where merge logic fails; see [Outcome.LogicFailures]. Reconcile must not
	// have it.
	ListsFailures bool

	hasNoShortPath bool // for tests: nothing is adopted, and cellmerge merges the clashes too
	window         int  // for tests: replaces windowOperations
}

// planner computes one merge. The target is called ours and the source theirs. It works in five steps:
//
//  1. Find the incoming transactions, which the source has and the target lacks (incoming.go). If
//     the sides have worked on separate spans of keys, that is all (adoption.go).
//  2. Classify their rows. On a plain row each transaction finds the values that its author saw, and needs no
//     special treatment. All other rows are contested (plain.go). From edition 3 on, so are the rows
//     that a change of a schema conflicts with (schemareview.go). The simplest conflicts are recorded at
//     once (clashes.go). A large merge first sets most plain transactions aside (sieve.go), and classifies
//     most rows without reading them (join.go). Most rows of a statement that waits are spared (spared.go).
//  3. Have package cellmerge merge the contested rows cell by cell, and divide each row's change among its
//     transactions as rulings (rulings.go).
//  4. Run the result in memory, since a rule or contract may reject a transaction (trial.go). A rejected
//     transaction waits, and its rows are merged again without it.
//  5. List the transactions in order, and write the conflict records (result.go).
//
// The invariant is that executing the block leaves each row as cellmerge has merged it, although the block
// has only the authors' own transactions. For a contested row that holds because the rulings, together with
// the remainder that no transaction accounts for, add up to the row's change. A trial can invalidate its own
// input, by finding another contested row or a change that a rule forbids. Steps 3 and 4 then start over;
// they end because the sets contested, kept and trial.frozen only grow.
//
// For example:
//
//	base:   ada {balance: 100, city: Oslo}, bob {city: Rome}
//	ours:   t1: put ada city=Bergen
//	theirs: t2: put bob city=Milan
//	        t3: incr ada balance 5
//	        t4: put ada city=Paris
//
// t2, t3 and t4 are incoming. Row bob is plain, since t2 finds Rome, so t2 runs without a ruling. Row ada is
// contested, since t4 expects Oslo and finds Bergen. It is merged to a balance of 105 and an open city, which
// shows Bergen and lists Paris. The ruling of t3 adds 5. The ruling of t4 has no effect, and an exclusion
// that names the cell. The cell stays open until an edit or a choice resolves it.
type planner struct {
	*history
	branch.Sides
	ours, theirs *blockView
	common       []ancestry.Block               // merge bases
	sourceOnly   map[object.Hash]ancestry.Block // blocks that only the source has
	conflicts    *conflicts.Set                 // conflict records: initially the target's, finally the result's
	found        *branch.Reconciliation

	sieve          *sieve          // nil if txs has all incoming transactions
	txs            []incomingTx    // those that have not passed the sieve
	undecidedCount uint64          // number of incoming transactions without a verdict on the target
	tables         map[string]bool // those of the operations of txs
	hasCalls       bool
	callable       *callableTables // computed on demand
	revertedTables map[string]bool // tables that incoming reverts of calls write
	revertedCalls  map[cellmerge.Tx]bool
	sortedRows     []*touchedRow
	unsorted       map[string]*touchedRow // the same by key, if they have not come in order
	nearRow        int                    // where findRow has ended
	rowSlab        []touchedRow
	editSlab       []targetEdit
	listSlab       []*touchedRow
	contested      map[string]bool
	spared         map[string]bool
	clashes        map[branch.TxID]*execution.Ruling
	clashCells     []conflicts.OpenCell // not in conflicts, which has no records of these rows
	openCells      []conflicts.OpenCell // finally, clashCells and those that conflicts knows
	hasNoShortPath bool
	targetPieces   []piece // the target's new transactions, once readTarget has read them
	targetHasCalls bool
	hasReadTarget  bool // even if the sieve has dropped targetPieces
	hasMarks       bool // a transaction of either side that has been read is not ordinary

	changesContractTwice bool // txs have several operations on one contract

	decided   []cellmerge.DecidedTx
	decisions map[cellmerge.Tx]cellmerge.Decision
	undone    map[cellmerge.Tx][]string // given-up transactions that are in effect on the target, with their rows
	kept      map[cellmerge.Tx]bool     // given-up transactions that cannot be undone

	held       map[cellmerge.Tx]*heldTx
	takenBack  []cellmerge.Tx                 // the held transactions that are in effect on the target
	sharedHeld map[string][]*cellmerge.CellOp // their operations by row, if the source has them too
	overridden []Claim                        // the values that the signer's choices replace

	reviews    map[string]*tableReview  // by table; nil before edition 3
	ourSchemas map[string]cellmerge.Row // cache of mergedSchema

	mayInterrupt, isInterrupted, isPartial bool
	logicFailures                          map[Claim]error // nil unless they are listed

	merge    *cellmerge.Merge
	resolver *resolver
	waiting  map[cellmerge.Tx]*cellmerge.Obstacle
}

// Reconcile implements branch.Merger.
func (merger Merger) Reconcile(ctx context.Context, l *branch.Ledger, m branch.Sides) (*branch.Reconciliation, error) {
	p, err := merger.plan(ctx, l, m)
	if err != nil {
		return nil, err
	}
	return p.found, nil
}

// plan takes the steps of a planner.
func (merger Merger) plan(ctx context.Context, l *branch.Ledger, m branch.Sides) (*planner, error) {
	sifting := &mesh{window: cmp.Or(merger.window, windowOperations), kept: map[string]bool{}, shared: map[string]bool{}}
	if merger.hasNoShortPath {
		sifting = &mesh{}
	}
	for {
		p, err := merger.classify(ctx, l, m, sifting)
		if err != nil {
			return nil, err
		}
		if p.found.Adoption != nil {
			p.found.HorizonMillis = p.horizonMillis
			return p, p.err
		}
		if p.err == nil && p.sieve != nil && p.contestsPassedRow() {
			p.sieve.isTooCoarse = true
		}
		if (p.err == nil || sifting.window == 0) && !p.sieve.isVoid() {
			if done, err := p.complete(); !p.sieve.isVoid() && !p.hasSparedWrongly() {
				return done, err
			}
		}
		sifting.refine(p)
	}
}

// classify takes the first two steps of a planner, which keeps the error of these steps.
func (merger Merger) classify(ctx context.Context, l *branch.Ledger, m branch.Sides, sifting *mesh) (*planner, error) {
	p, err := newPlanner(ctx, l, merger.Rules, m)
	if err != nil {
		return nil, err
	}
	if err := l.CheckForeign(ctx, p.common, p.sourceOnly); err != nil {
		return nil, err
	}
	p.hasNoShortPath, p.mayInterrupt = merger.hasNoShortPath, merger.MayInterrupt
	if merger.ListsFailures {
		p.logicFailures = map[Claim]error{}
	}
	if p.IsReplay {
		p.readIncoming(slices.Clone(m.Spans))
		p.contestWaiting()
		p.readHolds()
		return p, nil
	}

	spans := p.findIncoming()
	if p.adopt(spans) {
		return p, nil
	}
	p.sieve = p.sift(spans, sifting)
	p.readIncoming(spans)
	if p.mayJoin(len(p.txs), sifting.window) {
		p.joinSides(nil)
	}
	p.findContested()
	p.findDecided()
	p.readHolds()
	if p.rules.SchemaCells {
		p.contestRowsOfCalls()
		p.reviewSchemas()
	}
	if sifting.window > 0 && !sifting.sparesNothing {
		p.spareRows(sifting.window * smallStatement / windowOperations)
	}
	p.findClashes()
	return p, nil
}

// complete takes the other steps. It stops early if they need something that has passed the sieve.
func (p *planner) complete() (*planner, error) {
	t := &trial{planner: p, includesPlain: p.mayBeRefused() || p.mayNeedMisfits(), frozen: map[string]bool{}, mustRestart: true}
	for guard := new(LoopGuard); t.mustRestart && !p.sieve.isVoid() && !p.fail(guard.Check(t.countMarks())); {
		p.mergeContested(t)
	}
	if p.sieve.isVoid() {
		return nil, p.err
	}
	if p.isInterrupted {
		p.recordWaiting(t)
		return p, p.err
	}
	if p.err == nil {
		p.buildResult(t)
	}
	if p.rules.SchemaCells {
		p.found.Carried = orderChoices(p.found.Carried)
	}
	if p.fail(p.conflicts.Err()) {
		return nil, p.err
	}
	p.found.HorizonMillis = p.horizonMillis
	return p, p.err
}

func newPlanner(ctx context.Context, l *branch.Ledger, rules editions.Rules, m branch.Sides) (*planner, error) {
	p := &planner{
		history: newHistory(ctx, l, rules, m), Sides: m, contested: map[string]bool{}, kept: map[cellmerge.Tx]bool{},
		found:   &branch.Reconciliation{Source: m.Source, Rulings: map[branch.TxID]*execution.Ruling{}},
		clashes: map[branch.TxID]*execution.Ruling{}, revertedTables: map[string]bool{}, revertedCalls: map[cellmerge.Tx]bool{},
	}
	p.ours, p.theirs = p.view(m.Target.ID), p.view(m.Source.ID)
	if rules.KeepsEthereumFailures {
		source := p.theirs.state
		p.found.SourceRow = func(k []byte) ([]byte, bool, error) { return source.Get(ctx, k) }
	}
	var err error
	p.common, p.sourceOnly, err = ancestry.Common(ctx, l.Node, ancestry.Head{Block: m.Target.Node()}, ancestry.Head{Block: m.Source.Node()})
	if p.fail(err) {
		return nil, p.err
	}
	p.conflicts, err = conflicts.Open(ctx, p.ours.state)
	return p, err
}

// choosesSide reports whether the merge was ordered with --ours or --theirs.
func (p *planner) choosesSide() bool { return p.Mode == object.ModeOurs || p.Mode == object.ModeTheirs }

// needsRuling reports whether package cellmerge computes the changes that t makes to the target. In a replay,
// that is the case only if t is waiting and has been applied on some branch. Any other replayed transaction
// simply runs, subject to its preconditions.
func (p *planner) needsRuling(t *incomingTx) bool {
	return t.ops != nil && (!p.IsReplay || p.merge.Forced[t.Tx])
}

// contest adds the rows of ops to p.contested, and returns them.
func (p *planner) contest(ops []operation.Op) (rows []string) {
	for i := range ops {
		rows = append(rows, string(ops[i].Key))
		p.contested[rows[i]] = true
	}
	return rows
}

// contestWaiting finds the waiting transactions that a replay names, and adds their rows to p.contested.
func (p *planner) contestWaiting() {
	for i := range p.txs {
		if t := &p.txs[i]; p.hasWaited(t) {
			for _, row := range t.rows {
				p.contested[row.key] = true
			}
		}
	}
}

func (p *planner) hasWaited(t *incomingTx) bool {
	_, wasApplied := p.origin(t.Tx)
	return wasApplied && !t.isOmitted && p.Lacks(p.ours.ID, t.Tx)
}

// findDecided finds the transactions on which the two sides of the merge have recorded different decisions.
// If such a transaction is in effect on only one side, its rows are added to p.contested, to be merged cell
// by cell.
func (p *planner) findDecided() {
	for _, tx := range p.statusesToMerge() {
		ours, theirs := p.status(p.ours, tx), p.status(p.theirs, tx)
		if ours.Round+theirs.Round == 0 || ours.Decision == theirs.Decision && ours.IsAbsent == theirs.IsAbsent {
			continue
		}
		d := cellmerge.DecidedTx{IncomingTx: cellmerge.IncomingTx{Tx: tx}, Ours: ours.Decision, Theirs: theirs.Decision}
		if has := p.Has(p.ours.ID, tx); has != p.Has(p.theirs.ID, tx) {
			ops, body := p.operations(tx)
			p.kept[tx] = has && p.runsAgain(body) // a call that has run cannot be undone
			d.Rows = p.contest(ops)
		}
		p.decided = append(p.decided, d)
	}
}

// mergeContested merges the rows in p.contested cell by cell, and finds the transactions that have to wait.
// It sets t.mustRestart if it has to be called again.
func (p *planner) mergeContested(t *trial) {
	t.mustRestart, t.late, t.refusals = false, nil, map[cellmerge.Tx]*object.Exclusion{}
	t.byRow, t.byTx = p.spreadContested(), map[cellmerge.Tx]*incomingTx{}
	p.resetMerge()
	p.merge.MaySum, p.merge.MayStandOff, p.merge.Interrupts = t.maySum, t.mayStandOff, t.interrupts
	var all []cellmerge.IncomingTx
	for i := range p.txs {
		in := &p.txs[i]
		switch {
		case in.isOmitted && (in.span.Verdict != object.VerdictDropped || p.Lacks(p.theirs.ID, in.Tx)):
			p.merge.Left[in.Tx] = true
		case in.isOmitted: // dropped by edition 1, so the transaction counts as seen
		case p.merge.Left[in.Tx] || p.isInherited(in) || p.hasOriginal(in):
		case in.ops != nil || t.includesPlain && !in.needsNoTrial:
			t.byTx[in.Tx] = in
			all = append(all, cellmerge.IncomingTx{Tx: in.Tx})
			if p.needsRuling(in) {
				all[len(all)-1].Rows = in.rowKeys()
			}
		}
	}
	if len(all)+len(p.contested) == 0 && (p.sieve == nil || !t.includesPlain) {
		return
	}

	p.waiting = p.merge.FindBlocked(all, t)
	// --theirs applies a transaction by force if only conflicts block it. That may unblock or block other
	// transactions.
	for p.Mode == object.ModeTheirs && !t.mustRestart && !p.isInterrupted && p.forceBlocked(t) {
		t.late = nil
		p.waiting = p.merge.FindBlocked(all, t)
	}
}

// isInherited reports whether an earlier edition has permanently excluded t on the source, so that it has no
// effect there and does not wait either.
func (p *planner) isInherited(t *incomingTx) bool {
	if !t.span.Merged || t.span.Verdict != object.VerdictExcluded {
		return false
	}
	_, wasApplied := p.origin(t.Tx)
	return !wasApplied || t.ops == nil
}

// resetMerge creates a new p.merge for the rows in p.contested.
func (p *planner) resetMerge() {
	p.setWantedRows(maps.Clone(p.contested))
	p.resolver = &resolver{
		planner: p, answers: map[[2]string]logicAnswer{}, resolved: map[string][]string{}, results: map[*blockView]*derived.Records{},
	}
	p.merge = &cellmerge.Merge{
		History: p, Ours: p.ours.ID, Theirs: p.theirs.ID, Join: p.resolver.join, Left: map[cellmerge.Tx]bool{}, Forced: map[cellmerge.Tx]bool{},
	}
	p.mergeSchemasByCell()
	if rows := slices.Sorted(maps.Keys(p.contested)); len(rows) > 0 {
		for _, b := range append(p.Bases(p.ours.ID, p.theirs.ID), p.ours.ID, p.theirs.ID) {
			p.prefetch(b, rows)
		}
	}

	p.decisions, p.undone = p.merge.MergeDecisions(p.decided), map[cellmerge.Tx][]string{}
	for _, d := range p.decided {
		if p.kept[d.Tx] {
			p.merge.SetExcluded(d.Tx, d.Rows, false)
		} else if p.merge.Left[d.Tx] && p.Has(p.ours.ID, d.Tx) {
			p.undone[d.Tx] = d.Rows
		}
	}
	p.leaveOutHeld()
	if !p.IsReplay {
		return
	}
	p.merge.Done = map[string][]*cellmerge.CellOp{}
	for i := range p.txs {
		if t := &p.txs[i]; t.ops != nil && p.hasWaited(t) && p.held[t.Tx] == nil {
			p.merge.Forced[t.Tx] = true
			for _, done := range p.loadBatchOps(t.Batch).within(object.Run{First: t.Index, Count: 1}) {
				for row, cellOps := range done.byRow {
					p.merge.Done[row] = append(p.merge.Done[row], cellOps...)
				}
			}
		}
	}
}

// forceBlocked marks the transactions that wait because of a conflict, so that they are applied despite the
// conflict. It reports whether any of them was not marked before. If so, all waiting transactions get another
// try.
func (p *planner) forceBlocked(t *trial) (more bool) {
	for tx := range p.waiting {
		if p.isInConflict(t, tx) && !p.merge.Forced[tx] {
			p.merge.Forced[tx], more = true, true
		}
	}
	for tx := range p.waiting {
		if more {
			p.merge.SetExcluded(tx, t.byTx[tx].rowKeys(), false)
		}
	}
	return more
}

// isInConflict reports whether tx waits because of other changes to its cells, not because of a rule.
func (p *planner) isInConflict(t *trial, tx cellmerge.Tx) bool {
	isDefine := func(op operation.Op) bool { return op.Code == operation.Define }
	return p.waiting[tx] != nil || t.refusals[tx].Reason.Conflict() && slices.ContainsFunc(t.byTx[tx].ops, isDefine)
}

// MayForward reports whether target, an ancestor of source, can be fast-forwarded. It can if no transaction
// of the target waits on the source, and each open cell of the source shows the value that a merge would
// show. Of rows that were created independently under one key (rivals), it must show the same one.
func MayForward(ctx context.Context, l *branch.Ledger, target, source branch.Block) (bool, error) {
	sides := branch.Sides{Target: target, Source: source, Nodes: l.Objects, Directory: l.Directory}
	p, err := newPlanner(ctx, l, editions.Of(l.Edition), sides)
	if err != nil {
		return false, err
	}
	for _, tx := range p.lackedBy(p.theirs, p.ours) {
		if p.status(p.theirs, tx).Waits() {
			return false, p.err
		}
	}
	p.contestDifferingRecords()
	maps.DeleteFunc(p.contested, func(row string, _ bool) bool { return p.Open(source.ID, row) == nil })
	if len(p.contested) == 0 {
		return p.err == nil, p.err
	}
	p.findDecided()
	p.resetMerge()
	for row := range p.contested {
		merged := p.merge.Row(row)
		if p.rules.RivalRows && merged.Theirs.HasRivals() && !bytes.Equal(merged.Shown(), merged.Theirs.Shown()) {
			return false, p.err
		}
		for field, cell := range merged.Theirs.Open {
			if is := merged.Cells[field]; is != nil && !cell[:1].Has(is.Shown()) {
				return false, p.err
			}
		}
	}
	return p.err == nil, p.err
}
