package merging

import (
	"context"
	"errors"
	"fmt"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/edit"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// A call keeps an erased value if it cannot run without it, and always did up to aergo 0.4. A merge that
// brings such a call writes the value again, while the edit that replaced it now expects the erasure's text.

// checkErased refuses a merge that a call with an erased value would spoil.
func (v *Review) checkErased(ctx context.Context) error {
	m, l, res := v.merge, v.Ledger, v.Made
	if l.Erased.Now() == nil {
		return nil
	}
	if res.Forced+res.Resolved > 0 {
		// The call can recreate a state that the store replaces. Choices then build on the replacement, which
		// a validator never reads.
		if err := l.Validate(ctx, res.Block); !errors.Is(err, branch.FaultStateRoot) {
			return ctx.Err()
		}
		return hint.With(fmt.Errorf("merge: %w: it cannot choose a side, since one of its calls writes an erased value", edit.ErrConflict),
			"merge without choosing a side and without merge logic, and then choose with aergo resolve")
	}

	// Merging in the other direction runs no such call, and the target can then fast-forward. Where it never
	// does that, the value is listed as a conflict.
	if len(res.Excluded) == 0 || m.from == FromPush && m.plan.FastForward || m.isApproved || !m.decidesAlone {
		return nil
	}
	revives, err := revivesValue(ctx, l, res.Block, m.plan.Target, m.plan.Source)
	if err != nil || !revives {
		return err
	}
	advice := fmt.Sprintf("merge the other way first: aergo merge %s --into %s; then merge again", m.target.Name, m.Source)
	if _, err := m.repo.Refs.Branch(ctx, ref.Name(m.Source)); err != nil { // only a branch can take a merge
		advice = fmt.Sprintf("merge the other way first: aergo branch reversed %s, then aergo merge %s --into reversed, then aergo merge reversed",
			m.plan.Source.ID.Short(), m.target.Name)
	}
	switch {
	case m.from == FromPush:
		advice = fmt.Sprintf("merge here first with aergo pull origin:%s, then push again", m.target.Name)
	case m.from.isPull():
		advice = "run aergo sync, which has the remote merge your commits first"
	}
	return hint.With(fmt.Errorf("merge: a call would write an erased value again%.0w", branch.ErrErased), advice)
}

// revivesValue reports whether the state of merged has an erased value that is in neither side's state.
func revivesValue(ctx context.Context, l *branch.Ledger, merged, target, source branch.Block) (bool, error) {
	for v := range l.Erased.Now().Values() {
		var has [3]bool
		for i, b := range [...]branch.Block{merged, target, source} {
			row, _, err := l.State(b).Get(ctx, rowkey.RowFromEncoded(v.Table, []byte(v.Key)))
			if err != nil {
				return false, err
			}
			enc, exists := table.Lookup(row, v.Field)
			has[i] = exists && object.Sum(enc) == v.Hash && !value.IsNumber(enc) // a sum can equal one by chance
		}
		if has == [...]bool{true, false, false} {
			return true, nil
		}
	}
	return false, nil
}
