package merges

import (
	"context"
	"slices"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/object"
)

// isRevoked reports whether a transaction is still excluded because its author's key is revoked.
func isRevoked(x repo.Exclusion) bool { return x.Reason == object.ReasonRevoked && !x.Decided }

// revokedIn returns the transactions that the merge m leaves out because their author's key is revoked.
func revokedIn(m repo.MergeResult) []repo.Exclusion {
	if !slices.ContainsFunc(m.Excluded, isRevoked) { // a copy of many conflicts takes long
		m.Excluded = nil
	}
	return slices.DeleteFunc(slices.Concat(m.Excluded, m.Overruled), func(x repo.Exclusion) bool { return !isRevoked(x) })
}

// printRevoked explains why a merge or push has left out the changes of a revoked key, and how to get them
// back.
func (a Commands) printRevoked(m repo.MergeResult, about mergeReport) {
	list := revokedIn(m)
	if len(list) == 0 || m.DryRun || about.refused || about.action != mergeWords() && about.action != pushWords() {
		return
	}

	text := cli.Count(len(list), "change was", "changes were") + " left out because the author's key is revoked."
	switch {
	case about.action == pushWords() && !about.followed:
		text += " Your branch still has the left-out values; run aergo pull to take the remote's rows."
	case about.into != "":
		text += " Run " + about.checkoutFirst() + changeChoices(about.names.Of(list[0].Transaction)) + "."
	default:
		text += " Your branch does not have these values; aergo conflicts lists them. Run " + changeChoices(about.names.Of(list[0].Transaction)) + "."
	}
	a.UI.PrintWrapped("", ui.Plain, text)
}

// revokedSet tells which waiting transactions of a revision were excluded because of a revoked key. It reads
// the exclusions at its first use.
type revokedSet struct {
	api repo.API
	at  string
	txs map[repo.TxID]bool
}

// has reports whether c is a transaction that waits because its author's key is revoked.
func (s *revokedSet) has(ctx context.Context, c repo.OpenCell) bool {
	if c.Table != "" || len(c.Others) == 0 || c.Others[0].By == nil {
		return false
	}
	if s.txs == nil {
		s.txs = map[repo.TxID]bool{}
		// A partial clone may lack the reasons. The conflict is then listed without one.
		_ = s.api.Excluded(ctx, s.at, func(x repo.Exclusion) error {
			s.txs[x.Transaction] = isRevoked(x)
			return nil
		})
	}
	return s.txs[c.Others[0].By.Transaction]
}
