package merge

import (
	"context"

	"aergo/branch"
	"aergo/branch/runset"
	"aergo/repo/object"
)

// disagreements describes where two branches have different verdicts for the same transaction. Applied and
// no-op count as the same.
type disagreements struct {
	any       bool
	overruled []branch.BatchVerdicts // applied by the source, excluded on the target; in key order
}

// findDisagreements compares the verdicts of the transactions that both trees have decided. The cost is
// proportional to the difference between the trees.
func findDisagreements(ctx context.Context, target, source branch.VerdictTree) (disagreements, error) {
	var d disagreements
	err := branch.EachDecidedInBoth(ctx, target, source, func(mark uint64, batch object.Hash, ours, theirs []object.Run) error {
		for _, run := range ours {
			for _, other := range runset.Clip(theirs, run) {
				if kindOf(run.Verdict) == kindOf(other.Verdict) {
					continue
				}
				d.any = true
				if run.Verdict == object.VerdictExcluded && other.Verdict.Applied() {
					d.add(mark, batch, other)
				}
			}
		}
		return nil
	})
	return d, err
}

func (d *disagreements) add(mark uint64, batch object.Hash, run object.Run) {
	n := len(d.overruled)
	if n == 0 || d.overruled[n-1].Batch != batch {
		d.overruled = append(d.overruled, branch.BatchVerdicts{MarkHeight: mark, Batch: batch})
	}
	last := &d.overruled[len(d.overruled)-1]
	last.Runs = append(last.Runs, run)
}

// kindOf maps all verdicts that count as applied to VerdictApplied.
func kindOf(v object.Verdict) object.Verdict {
	if v.Applied() {
		return object.VerdictApplied
	}
	return v
}
