package merge

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/merge/hold"
	"aergo/repo/state"
	"aergo/table/cellmerge"
)

// refuseFlaws returns a *RowConflictError, or nil if there are no flaws.
func refuseFlaws(ctx context.Context, sides branch.Sides, flaws []cellmerge.Flaw) error {
	if len(flaws) == 0 {
		return nil
	}

	slices.SortFunc(flaws, func(a, b cellmerge.Flaw) int { return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Row, b.Row)) })
	var found []RowConflict
	var faults []hold.Fault
	for _, flaw := range slices.Compact(flaws) {
		name, keyText, err := nameRow(ctx, state.New(sides.Nodes, sides.Target.State), []byte(flaw.Row))
		if err != nil {
			return err
		}
		found = append(found, RowConflict{name, describeFlaw(flaw, keyText)})
		faults = append(faults, hold.Fault{Rows: []string{flaw.Row}, Words: "it cannot be merged with an earlier conflict in its row"})
	}
	refusal := &RowConflictError{Kind: ErrFlaw, Conflicts: found}
	if sides.IsReplay {
		return hint.With(refusal, "discard the change with aergo resolve CHANGE --keep-local, and make it again")
	}
	return hold.Blame(refusal, faults...)
}

func describeFlaw(flaw cellmerge.Flaw, keyText string) (problem string) {
	switch flaw.Kind {
	case cellmerge.MixedRivals:
		problem = fmt.Sprintf("different rows that were added with the key %s would be mixed up", keyText)
	case cellmerge.LostCreation:
		problem = fmt.Sprintf("the change that added row %s has waited, and some of its values would be lost", keyText)
	case cellmerge.FlippedExistence:
		problem = fmt.Sprintf("the conflict about the deletion of row %s would change sides", keyText)
	case cellmerge.KeptAddition:
		problem = fmt.Sprintf("a value that was chosen in row %s includes a discarded change, which would not be fully undone", keyText)
	case cellmerge.LostConflict:
		problem = fmt.Sprintf("a change waits because row %s was deleted and added again, and that conflict would be lost", keyText)
	}
	return problem
}
