package merging

import (
	"context"

	"aergo/branch"
	"aergo/merge"
	"aergo/ops/edit"
	"aergo/ops/plumbing"
)

// Stage is a point at which new blocks are checked. Stages combine into sets with |.
type Stage uint

// The stages.
const (
	mergeBlock Stage = 1 << iota // each merge block, of which a merge may make several
	mergedHead                   // the target's head after a whole merge or a fast-forward
	Pick                         // the block of a cherry-pick
	Replay                       // a block that applies waiting transactions
	Decision                     // the head after all blocks of one command that picks, replays or resolves
)

// checks lists, in order, the faults that an edition's rules allow in a valid block, and that no command may
// cause. A pick or a replay is refused for them. In a merge, a check names all causes with hold.Blame, and
// they wait as conflicts.
//
// Some faults keep a block from being made at all, and are blamed where that shows:
//   - dependents, clashes, unasked retries and flaws of rows, in package hold;
//   - deleted rows that others refer to, and lost reverts of calls, in package merge;
//   - deleted rows that live on in a copy of their table (copies.go);
//   - schemas that do not fit together (schemas.go), rows that do not fit a new key (keyfaults.go), and lost
//     edits of the rows that calls create (steps.go).
var checks = [...]struct {
	on    Stage
	check func(*Review, context.Context) error
}{
	{on: Pick, check: (*Review).checkUnseenWork},
	{on: mergeBlock | Pick | Replay, check: (*Review).checkRowsOfCalls},
	{on: Pick, check: (*Review).checkPickedRows},
	{on: mergeBlock, check: (*Review).checkErased},
	{on: mergeBlock | Pick | Decision, check: (*Review).checkUnrecorded},
	{on: Pick | Decision, check: (*Review).checkMissedMigrations},
	{on: mergeBlock, check: (*Review).checkMigrations},
	{on: mergeBlock, check: (*Review).checkUpdates},
	{on: mergedHead, check: (*Review).checkUpdatesOfDetours},
	{on: Pick, check: (*Review).checkPickedUpdates},
	{on: mergeBlock, check: (*Review).checkDrops},
	{on: mergeBlock, check: (*Review).checkReverts},
	{on: mergeBlock, check: (*Review).checkEmptyTexts},
	{on: mergedHead, check: (*Review).enforceConstraints},
	{on: mergedHead, check: (*Review).listWorkbookConflicts},
	{on: Replay, check: (*Review).checkReplayedCalls},
	{on: Decision, check: (*Review).checkReplayedDrops},
	{on: Decision, check: (*Review).checkReplayedKeys},
	{on: Decision, check: (*Review).checkReplayedReverts},
}

// Review holds new blocks that are to be checked.
type Review struct {
	Repo          *plumbing.Repository
	Ledger        *branch.Ledger // reads the new blocks too
	Before, After branch.Block
	Made          *merge.Result // the verdicts of After; needed for a Pick and a merge block

	merge *job // nil outside a merge
}

// Check returns the error of the first check of a stage that fails.
func (v *Review) Check(ctx context.Context, stage Stage) error {
	for _, c := range checks {
		if c.on&stage == 0 {
			continue
		}
		if err := c.check(v, ctx); err != nil {
			return err
		}
	}
	return nil
}

// newReview returns the review of a block that the merge has made. made may be nil.
func (m *job) newReview(after branch.Block, made *merge.Result) *Review {
	return &Review{Repo: m.repo, Ledger: edit.WithWriter(m.ledger, m.writer), Before: m.plan.Target, After: after, Made: made, merge: m}
}
