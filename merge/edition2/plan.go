package edition2

import (
	"context"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/branch/ancestry"
	"aergo/branch/conflicts"
	"aergo/repo/object"
	"aergo/table/cellmerge"
	"aergo/table/execution"
	"aergo/table/operation"
)

// Merger makes merges and replays of edition 2.
type Merger struct{}

// planner works out the result of one merge.
type planner struct {
	*history
	branch.Sides
	ours, theirs *blockView
	common       []ancestry.Block               // the newest blocks that lead to both
	alone        map[object.Hash]ancestry.Block // that lead to the source alone
	book         *conflicts.Book                // of the target, and in the end of the merge
	found        *branch.Reconciled

	txs       []incoming
	fresh     uint64 // how many of them the target has no verdict on
	hasCalls  bool
	callable  *callable // nil until it is asked for
	touched   map[string]*touched
	order     []*touched
	contested map[string]bool

	decided   []cellmerge.Decided
	decisions map[cellmerge.Tx]cellmerge.Decision
	undone    map[cellmerge.Tx][]string // given up, and the target has them: with their rows
	kept      map[cellmerge.Tx]bool     // given up, and cannot be taken back

	merge    *cellmerge.Merge
	resolver *resolver
	waiting  map[cellmerge.Tx]*cellmerge.Obstacle
}

// Reconcile implements branch.Merger.
func (Merger) Reconcile(ctx context.Context, l *branch.Ledger, m branch.Sides) (*branch.Reconciled, error) {
	p, err := newPlanner(ctx, l, m)
	if err != nil {
		return nil, err
	}
	if err := l.CheckForeign(ctx, p.common, p.alone); err != nil {
		return nil, err
	}
	if p.isReplay() {
		p.readIncoming(slices.Clone(m.Spans))
		p.findWaiting()
	} else {
		p.readIncoming(p.gather())
		p.findContested()
		p.findDecided()
	}

	t := &trial{planner: p, isAll: p.mayBeRefused(), frozen: map[string]bool{}, isVoid: true}
	for t.isVoid && p.err == nil {
		p.follow(t)
	}
	if p.err == nil {
		p.conclude(t)
	}
	if p.err != nil {
		return nil, p.err
	}
	p.found.HorizonMillis = p.horizonMillis
	return p.found, nil
}

func newPlanner(ctx context.Context, l *branch.Ledger, m branch.Sides) (*planner, error) {
	p := &planner{
		history: newHistory(ctx, l, m.Nodes, m.Target, m.Source), Sides: m, contested: map[string]bool{}, kept: map[cellmerge.Tx]bool{},
		found: &branch.Reconciled{Source: m.Source, Rulings: map[branch.TxID]*execution.Ruling{}},
	}
	p.ours, p.theirs = p.at(m.Target.ID), p.at(m.Source.ID)
	var err error
	p.common, p.alone, err = ancestry.Common(ctx, l.Node, ancestry.Head{Block: m.Target.Node()}, ancestry.Head{Block: m.Source.Node()})
	if p.fail(err) {
		return nil, p.err
	}
	p.book, err = conflicts.Open(ctx, p.ours.state)
	return p, err
}

func (p *planner) isReplay() bool { return len(p.Spans) > 0 && p.Spans[0].Replayed }

// chooses says whether the merge decides for a side.
func (p *planner) chooses() bool { return p.Mode == object.ModeOurs || p.Mode == object.ModeTheirs }

// isRuled says whether the law says what a transaction does. A replay of one that has never been done
// anywhere, or does not wait, runs by its preconditions.
func (p *planner) isRuled(t *incoming) bool {
	return t.ops != nil && (!p.isReplay() || p.merge.Insisted[t.Tx])
}

// findWaiting makes the rows of the transactions contested that a replay does after they have waited.
func (p *planner) findWaiting() {
	for i := range p.txs {
		if t := &p.txs[i]; p.hasWaited(t) {
			for _, row := range t.rows {
				p.contested[row.key] = true
			}
		}
	}
}

func (p *planner) hasWaited(t *incoming) bool {
	_, isDone := p.origin(t.Tx)
	return isDone && !t.isOut && p.Lacks(p.ours.ID, t.Tx)
}

// findDecided finds the transactions about which the sides have other decisions. Their rows are contested if
// one side has them and the other has not.
func (p *planner) findDecided() {
	all := maps.Clone(p.ours.standings)
	maps.Copy(all, p.theirs.standings)
	for _, tx := range sortedTxs(all) {
		ours, theirs := p.ours.standings[tx], p.theirs.standings[tx]
		if ours.Round+theirs.Round == 0 || ours.Decision == theirs.Decision && ours.IsAbsent == theirs.IsAbsent {
			continue
		}
		d := cellmerge.Decided{Incoming: cellmerge.Incoming{Tx: tx}, Ours: ours.Decision, Theirs: theirs.Decision}
		if has := p.Has(p.ours.ID, tx); has != p.Has(p.theirs.ID, tx) {
			ops, isCall := p.operations(tx)
			p.kept[tx] = isCall && has // nothing says how a call is taken back
			for _, op := range ops {
				d.Rows, p.contested[string(op.Key)] = append(d.Rows, string(op.Key)), true
			}
		}
		p.decided = append(p.decided, d)
	}
}

// follow merges the contested rows by the law, and finds what waits.
func (p *planner) follow(t *trial) {
	t.isVoid, t.late, t.refusals = false, nil, map[cellmerge.Tx]*object.Exclusion{}
	t.byRow, t.byTx = p.spread(), map[cellmerge.Tx]*incoming{}
	p.begin()
	var all []cellmerge.Incoming
	for i := range p.txs {
		in := &p.txs[i]
		switch {
		case in.isOut && (in.span.Verdict != object.VerdictDropped || p.Lacks(p.theirs.ID, in.Tx)):
			p.merge.Left[in.Tx] = true
		case in.isOut: // edition 1 has dropped it, and it counts as seen
		case p.merge.Left[in.Tx] || p.isInherited(in) || p.hasOriginal(in):
		case in.ops != nil || t.isAll:
			t.byTx[in.Tx] = in
			all = append(all, cellmerge.Incoming{Tx: in.Tx})
			if p.isRuled(in) {
				all[len(all)-1].Rows = in.rowKeys()
			}
		}
	}
	if len(all)+len(p.contested) == 0 {
		return
	}

	p.waiting = p.merge.Hold(all, t)
	// A merge by theirs does what only the target is in the way of. Then others may come, or have to wait.
	for p.Mode == object.ModeTheirs && !t.isVoid && p.insist(t) {
		t.late = nil
		p.waiting = p.merge.Hold(all, t)
	}
}

// isInherited says whether a transaction has done nothing on the source, though it does not wait there: an
// earlier edition has left it out for good.
func (p *planner) isInherited(t *incoming) bool {
	if !t.span.Merged || t.span.Verdict != object.VerdictExcluded {
		return false
	}
	_, isDone := p.origin(t.Tx)
	return !isDone || t.ops == nil
}

// begin readies the law for the rows that are contested by now.
func (p *planner) begin() {
	p.want(maps.Clone(p.contested))
	p.resolver = &resolver{planner: p, answers: map[[2]string]answer{}, resolved: map[string][]string{}}
	p.merge = &cellmerge.Merge{
		History: p, Ours: p.ours.ID, Theirs: p.theirs.ID, Join: p.resolver.join, Left: map[cellmerge.Tx]bool{}, Insisted: map[cellmerge.Tx]bool{},
		OnListJoin: p.OnListJoin,
	}
	if rows := slices.Sorted(maps.Keys(p.contested)); len(rows) > 0 {
		for _, b := range append(p.Bases(p.ours.ID, p.theirs.ID), p.ours.ID, p.theirs.ID) {
			p.prefetch(b, rows)
		}
	}

	p.decisions, p.undone = p.merge.Agree(p.decided), map[cellmerge.Tx][]string{}
	for _, d := range p.decided {
		if p.kept[d.Tx] {
			p.merge.Leave(d.Tx, d.Rows, false)
		} else if p.merge.Left[d.Tx] && p.Has(p.ours.ID, d.Tx) {
			p.undone[d.Tx] = d.Rows
		}
	}
	if !p.isReplay() {
		return
	}
	p.merge.Done = map[string][]*cellmerge.Act{}
	for i := range p.txs {
		if t := &p.txs[i]; t.ops != nil && p.hasWaited(t) {
			p.merge.Insisted[t.Tx] = true
			for _, done := range p.actsOf(t.Batch).within(object.Run{First: t.Index, Count: 1}) {
				for row, acts := range done.byRow {
					p.merge.Done[row] = append(p.merge.Done[row], acts...)
				}
			}
		}
	}
}

// insist insists on the transactions that wait because of a conflict, and lets all others try again. It says
// whether there are any.
func (p *planner) insist(t *trial) (more bool) {
	for tx := range p.waiting {
		if p.isInConflict(t, tx) && !p.merge.Insisted[tx] {
			p.merge.Insisted[tx], more = true, true
		}
	}
	for tx := range p.waiting {
		if more {
			p.merge.Leave(tx, t.byTx[tx].rowKeys(), false)
		}
	}
	return more
}

// isInConflict says whether a transaction waits for what others have done to its cells, and not for a rule.
func (p *planner) isInConflict(t *trial, tx cellmerge.Tx) bool {
	isDefine := func(op operation.Op) bool { return op.Code == operation.Define }
	return p.waiting[tx] != nil || t.refusals[tx].Reason.Conflict() && slices.ContainsFunc(t.byTx[tx].ops, isDefine)
}

// MayForward says whether a target that leads to a source can move to it: the source has all that the target
// has, but for what is given up, and shows of each open cell what the target would.
func MayForward(ctx context.Context, l *branch.Ledger, target, source branch.Block) (bool, error) {
	p, err := newPlanner(ctx, l, branch.Sides{Target: target, Source: source, Nodes: l.Objects, Directory: l.Directory})
	if err != nil {
		return false, err
	}
	for tx, s := range p.theirs.standings {
		if s.Waits() && p.Has(target.ID, tx) {
			return false, p.err
		}
	}
	p.findRecorded()
	maps.DeleteFunc(p.contested, func(row string, _ bool) bool { return p.Open(source.ID, row) == nil })
	if len(p.contested) == 0 {
		return p.err == nil, p.err
	}
	p.findDecided()
	p.begin()
	for row := range p.contested {
		merged := p.merge.Row(row)
		for field, cell := range merged.Theirs.Open {
			if is := merged.Cells[field]; is != nil && !cell[:1].Has(is.Shown()) {
				return false, p.err
			}
		}
	}
	return p.err == nil, p.err
}
