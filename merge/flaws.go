package merge

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/repo/state"
	"aergo/table/cellmerge"
)

const discardAndRedo = "discard the change with aergo resolve CHANGE --keep-local, and make it again"

// refuseFlaws returns a *RowConflictError, or nil if there are no flaws.
func refuseFlaws(ctx context.Context, sides branch.Sides, flaws []cellmerge.Flaw) error {
	if len(flaws) == 0 {
		return nil
	}

	slices.SortFunc(flaws, func(a, b cellmerge.Flaw) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Row, b.Row)) })
	var found []RowConflict
	for _, flaw := range slices.Compact(flaws) {
		name, keyText, err := nameRow(ctx, state.New(sides.Nodes, sides.Target.State), []byte(flaw.Row))
		if err != nil {
			return err
		}
		c := RowConflict{Table: name}
		c.Problem, c.Advice = describeFlaw(flaw, keyText)
		if sides.Source.ID == sides.Target.ID {
			c.Advice = discardAndRedo
		}
		found = append(found, c)
	}
	return &RowConflictError{Kind: ErrFlaw, Conflicts: found}
}

func describeFlaw(flaw cellmerge.Flaw, keyText string) (problem, advice string) {
	switch flaw.Kind {
	case cellmerge.MixedRivals:
		problem = fmt.Sprintf("different rows that were added with the key %s would be mixed up", keyText)
		advice = "on both sides, resolve the row's conflicts, and remove it with aergo del if it is still there; then merge, and enter it again"
	case cellmerge.LostCreation:
		problem = fmt.Sprintf("the change that added row %s has waited, and some of its values would be lost", keyText)
		advice = "on the branch where aergo conflicts lists it, " + discardAndRedo + " after the merge"
	case cellmerge.FlippedExistence:
		problem = fmt.Sprintf("the conflict about the deletion of row %s would change sides", keyText)
		advice = "on the branch that you merge into, resolve that conflict with aergo resolve; then merge again"
	case cellmerge.KeptAddition:
		problem = fmt.Sprintf("a value that was chosen in row %s includes a discarded change, which would not be fully undone", keyText)
		advice = "aergo show " + flaw.Block.Short() + " shows the change: on the branch that you merge into, take it out of the row " +
			"with aergo put, commit, and merge again; to push, run aergo pull and aergo resolve instead"
	case cellmerge.LostConflict:
		problem = fmt.Sprintf("a change waits because row %s was deleted and added again, and that conflict would be lost", keyText)
		advice = "run aergo resolve on the branch where aergo conflicts lists the row, or merge with the side of that change, " +
			"--keep-local or --take-other"
	}
	return problem, advice
}
