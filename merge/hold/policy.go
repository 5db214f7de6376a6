package hold

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"aergo/branch"
	"aergo/merge/cellwise"
	"aergo/merge/lineage"
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/cellmerge"
)

// Policy says who asks for a merge or replay, and what is known about its result.
type Policy struct {
	Retry Retry
	// KeepsTarget is set if others rely on the target, as in a push. Its transactions are then taken back
	// only in consequence of a person's decision.
	KeepsTarget bool
	// Displaced lists writes of the target that a person is about to replace by choosing other values.
	Displaced []cellwise.Claim
	// KeepsBothRows is set for a replay after which one of two new rows gets another key. Rows that both
	// sides have created then do not clash.
	KeepsBothRows bool
	// HoldsFailed makes a transaction wait if merge logic calls fail on it. That would stop the merge.
	HoldsFailed bool
	// HasFile lists the tables that have a working file, in which a row may have been typed over.
	HasFile map[string]bool
	// IsAmount, if not nil, selects the columns in which an equal change of a number waits.
	IsAmount func(tableID string, schema *table.Schema, field string) bool
	// Corrected lists the keys whose rows the signer will write after the merge, so that nothing clashes
	// there.
	Corrected map[string]bool
	// IsReplaced, if not nil, reports whether the other side has run a discarded migration itself, so that
	// nothing depends on the discarded one. It takes the first transaction.
	IsReplaced func(sides *cellwise.Outcome, tx cellmerge.Tx) bool
	// ListTies, if not nil, returns the state keys by which the rules of a schema tie a row to others: the
	// rows that it refers to, and the entries of its unique values.
	ListTies func(schema []byte, row string, fields []byte) (parents, unique []string)
	// Restated is a batch of the signer that only repeats values of the source. Nothing of it may wait.
	Restated object.Hash
	// Known lists holds that an earlier attempt at this merge has found, with their true causes.
	Known []object.Hold
	// Reports holds the faults of each earlier attempt at this merge, in order.
	Reports [][]Fault
	// LastResort, if not empty, says why everything incoming must wait, and the target stay as it is.
	LastResort string
}

// Result is a merge or replay with the holds that its order must list.
type Result struct {
	*branch.Reconciliation
	Sides *cellwise.Outcome
	Holds []object.Hold
	// Flaws are those that no hold mends. The block must not be made if there are any.
	Flaws []cellmerge.Flaw
}

// job is one run of a Policy.
type job struct {
	Policy
	sides        branch.Sides
	list         *list
	stays        map[cellmerge.Tx]bool // transactions of the target that must not be taken back
	rounds       int
	reportsDone  int
	mayInterrupt bool
	guard        cellwise.LoopGuard                  // watches the list since the last addition to stays
	tracer       lineage.Tracer                      // keeps what the rounds have found out
	outlines     map[object.Hash]map[string]*outline // by batch and group
	decoded      map[cellmerge.Tx]*change            // by readAll, which most checks of a replay call
	missing      *rowIndex                           // what the authors of a replay had, and the target lacks; built on demand

	ctx    context.Context
	ledger *branch.Ledger
}

func (p Policy) newJob(ctx context.Context, l *branch.Ledger, sides branch.Sides) *job {
	return &job{
		Policy: p, sides: sides, list: newList(), stays: map[cellmerge.Tx]bool{}, outlines: map[object.Hash]map[string]*outline{},
		decoded: map[cellmerge.Tx]*change{}, tracer: lineage.NewBlankTracer(ctx), ctx: ctx, ledger: l,
	}
}

// newRound returns the round that examines an attempt.
func (j *job) newRound(a *cellwise.Attempt) *round {
	return &round{job: j, Attempt: a, past: a.History(), lives: j.tracer.With(a.Outcome)}
}

// compare returns a round that merges nothing, and only reads the history of two blocks.
func (p Policy) compare(ctx context.Context, l *branch.Ledger, target, source branch.Block) (*round, error) {
	outcome, err := cellwise.TryForward(ctx, l, target, source)
	if err != nil {
		return nil, err
	}
	return p.newJob(ctx, l, branch.Sides{Target: target, Source: source}).newRound(&cellwise.Attempt{Outcome: outcome}), nil
}

// checks lists what a round asks, in order. The target comes first, so that nothing waits for a transaction
// that is taken back.
var checks = [...]func(*round){
	(*round).holdEverything,
	(*round).holdLogicFailures,
	(*round).followDisplacements,
	(*round).holdTargetDependents,
	(*round).holdUnasked,
	(*round).discardPassingRows,
	(*round).holdRivalRequests,
	(*round).holdUnfounded,
	(*round).holdRepeated,
	(*round).holdClashes,
	(*round).holdTornParts,
	(*round).holdEqualChanges,
	(*round).holdOverridden,
	(*round).holdHalving,
	(*round).holdAroundRevived,
	(*round).holdSourceDependents,
	(*round).holdReplacementsOfReverted,
	(*round).holdOverdrawn,
	(*round).audit,
}

// Reconcile is like branch.Ledger.Reconcile, but chooses the holds. It returns a *cellwise.UndoError if a
// replay must take back a transaction and cannot, and the error of merge logic that stops the merge.
func (p Policy) Reconcile(ctx context.Context, l *branch.Ledger, sides branch.Sides) (Result, error) {
	j := p.newJob(ctx, l, sides)
	j.mayInterrupt = true
	j.list.addHolds(p.Known)
	for {
		if err := j.guard.Check(j.list.countEntries() + j.reportsDone); err != nil {
			return Result{}, err
		}
		r, err := j.merge(ctx, l)
		if stuck, ok := errors.AsType[*cellwise.UndoError](err); ok && !sides.IsReplay {
			j.keep(j.list.leaderOf(stuck.Tx), stuck.Tx)
			continue
		}
		if err != nil {
			return Result{}, err
		}

		for i := 0; i < len(checks) && !r.hasChanged; i++ {
			checks[i](r)
		}
		if r.hasChanged && len(j.list.order) > len(j.stays) { // no merge should rebuild rows from dependents
			r.holdNewDependents()
		}
		if r.IsPartial() && !r.hasChanged {
			j.mayInterrupt, r.hasChanged = false, true
		}
		r.holdFaults()
		var flaws []cellmerge.Flaw
		if !r.hasChanged {
			flaws = slices.DeleteFunc(r.Flaws(), r.isHarmless)
			r.holdFlaws(flaws)
		}
		if err := cmp.Or(r.Err(), r.refusal, ctx.Err()); err != nil {
			return Result{}, err
		}
		if !r.hasChanged {
			return Result{r.Reconciliation, r.Finish(), j.sides.Holds, flaws}, nil
		}
	}
}

// merge merges with the holds so far.
func (j *job) merge(ctx context.Context, l *branch.Ledger) (*round, error) {
	j.rounds++
	j.sides.Holds = j.list.holds()
	attempt, err := cellwise.Merger{Rules: editions.Of(l.Edition), MayInterrupt: j.mayInterrupt, ListsFailures: true}.Try(ctx, l, j.sides)
	if err != nil {
		return nil, err
	}
	return j.newRound(attempt), nil
}

// keep makes transactions of the target stay applied. It empties the list, since some holds may have been for
// their sake.
func (j *job) keep(txs ...cellmerge.Tx) {
	for _, tx := range txs {
		if !j.stays[tx] {
			j.stays[tx], j.guard = true, cellwise.LoopGuard{}
		}
	}
	j.list, j.reportsDone = newList(), 0
	for _, tx := range slices.SortedFunc(maps.Keys(j.stays), cellmerge.Tx.Compare) {
		j.list.set(tx, entry{HoldCause: object.HoldCause{Fate: object.FateStays, Reason: object.ReasonHeld}})
	}
}
