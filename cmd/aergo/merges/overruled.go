package merges

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/ops/choices"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// NeedJSON says that the transaction Transaction depends on the transaction On.
type NeedJSON struct {
	Transaction string          `json:"tx"`
	On          string          `json:"on"`
	Author      string          `json:"author"`
	Batch       object.Hash     `json:"batch"` // the batch of On
	Message     string          `json:"message"`
	Table       string          `json:"table"`
	Key         json.RawMessage `json:"key"`
	Field       string          `json:"field"` // empty for a dependency on the whole row
}

func needShapes(list []repo.Need) (out []NeedJSON) {
	for _, n := range list {
		out = append(out, NeedJSON{
			Transaction: shape.TxID(n.Transaction), On: shape.TxID(n.On), Author: n.Author.Name, Batch: n.On.Batch, Message: n.Message,
			Table: n.Table, Key: shape.Key(n.Key), Field: n.Field,
		})
	}
	return out
}

// changeChoices returns the commands that discard a change, or apply it with other values.
func changeChoices(name string) string {
	return "aergo resolve " + name + " --keep-local to discard it, or aergo resolve " + name + " FIELD=VALUE to make it in your own name"
}

// overruledPart returns the part of mergedLine that counts the transactions that remain excluded on the
// target, or "" if there are none.
func overruledPart(m repo.MergeResult, about mergeReport) string {
	n := cli.Number(len(m.Overruled))
	switch {
	case len(m.Overruled) == 0:
		return ""
	case about.action == pushWords():
		return n + " still in conflict on the remote"
	}
	return n + " still in conflict; run " + strings.TrimSuffix("aergo conflicts --at "+about.into, " --at ")
}

// printOverruled lists the transactions that remain excluded on the target although the source applied them.
func (a Commands) printOverruled(m repo.MergeResult, about mergeReport) {
	if len(m.Overruled) == 0 {
		return
	}
	why := fmt.Sprintf("%s has these changes, but they conflicted on %s earlier:", ui.Clean(about.source), m.Target)
	switch {
	case !slices.ContainsFunc(m.Overruled, func(x repo.Exclusion) bool { return !isRevoked(x) }):
		why = fmt.Sprintf("An earlier merge into %s left out these changes:", m.Target)
	case about.action == pickWords():
		why = fmt.Sprintf("These changes conflicted on %s earlier:", m.Target)
	case about.action == pushWords():
		why = fmt.Sprintf("You have these changes, but they conflicted on the remote's %s earlier:", m.Target)
	}
	a.UI.Printf("%s\n", why)
	cli.PrintExclusions(a.UI, about.names, m.Overruled, cli.ExclusionRowsMax)
}

// printNeeds prints the transactions on which the cherry-picked transactions depend.
func (a Commands) printNeeds(list []repo.Need, names cli.ChangeNames) {
	for _, n := range list {
		what := cli.RowName(n.Table, n.Key)
		if n.Field != "" {
			what += " field " + n.Field
		}
		a.UI.Tell("%s depends on %s by %s, which wrote %s: %s\n",
			names.Of(n.Transaction), names.Of(n.On), ui.Clean(n.Author.Name), ui.Clean(what), ui.Clean(cli.FirstLine(n.Message)))
	}
}

func isHeld(x repo.Exclusion) bool {
	return x.Reason == object.ReasonDependent || x.Reason == object.ReasonHeld
}

// orderHint suggests the command to run after a cherry-pick, replay or drop that changed nothing.
func orderHint(m repo.MergeResult, names cli.ChangeNames) string {
	switch {
	case len(m.Overruled) > 0:
		return "to apply it all the same, run aergo resolve " + names.Of(m.Overruled[0].Transaction) + " --take-other"
	case len(m.Needs) > 0:
		return "pick the change that it depends on first: aergo cherry-pick " + names.Of(m.Needs[0].On)
	case slices.ContainsFunc(m.Excluded, isHeld):
		return "fix the cause first, or discard the change: aergo resolve " + names.Of(m.Excluded[0].Transaction) + " --keep-local"
	case len(m.Excluded) > 0 && m.Excluded[0].Reason == object.ReasonRevoked:
		return "to apply it in your own name, run aergo resolve " + names.Of(m.Excluded[0].Transaction) + " FIELD=VALUE"
	case len(m.Excluded) > 0 && m.Excluded[0].Reason == object.ReasonContract:
		return "aergo why " + names.Of(m.Excluded[0].Transaction) + " shows the call, and aergo call --dry-run shows why it is refused"
	}
	return "aergo get TABLE KEY shows the current row"
}

// withStrictMergeHint adds a hint to the error of a strict merge that was refused because of earlier
// conflicts rather than new ones.
func withStrictMergeHint(m repo.MergeResult, about mergeReport, err error) error {
	switch {
	case err == nil, len(m.Excluded) > 0:
	case len(m.Cells) > 0 && (m.UpToDate || len(m.Overruled) > 0) && about.into == "":
		return cli.WithHint("resolve the conflict first: "+choices.Of(m.Cells[0]).Hint(), err)
	case len(m.Overruled) > 0:
		return cli.WithHint("run "+about.checkoutFirst()+changeChoices(about.names.Of(m.Overruled[0].Transaction)), err)
	case m.Inherited > 0:
		return cli.WithHint("to accept the other side's unresolved conflicts, merge without --strict", err)
	}
	return err
}
