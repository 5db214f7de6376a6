package merges

import (
	"encoding/json"
	"fmt"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
)

// NeedJSON is a transaction that another one builds on.
type NeedJSON struct {
	Transaction string          `json:"tx"`
	On          string          `json:"on"`
	Author      string          `json:"author"`
	Batch       object.Hash     `json:"batch"` // of On
	Message     string          `json:"message"`
	Table       string          `json:"table"`
	Key         json.RawMessage `json:"key"`
	Field       string          `json:"field"` // empty if it is about the row
}

func needShapes(list []repo.Need) []NeedJSON {
	out := make([]NeedJSON, 0, len(list))
	for _, n := range list {
		out = append(out, NeedJSON{
			Transaction: shape.TxID(n.Transaction), On: shape.TxID(n.On), Author: n.Author.Name, Batch: n.On.Batch, Message: n.Message,
			Table: n.Table, Key: shape.Key(n.Key), Field: n.Field,
		})
	}
	return out
}

// replayCommand is the command that tries excluded transactions again.
func replayCommand(list []repo.Exclusion) string {
	if len(list) == 1 {
		return "aergo excluded replay " + list[0].Transaction.String()
	}
	return "aergo excluded replay --all"
}

// decideCommands are the commands that decide what was left out, one way or the other.
func decideCommands(list []repo.Exclusion, into string) string {
	what, first := "--all", "TX"
	if len(list) == 1 {
		first = list[0].Transaction.String()
		what = first
	}
	before := ""
	if into != "" {
		before = "aergo checkout " + into + ", then "
	}
	return fmt.Sprintf("%saergo excluded drop %s keeps the current value; aergo excluded replay %s --set FIELD=VALUE sets another",
		before, what, first)
}

// showCommand is the command that shows what was left out, and how to decide it.
func showCommand(list []repo.Exclusion, into string) string {
	switch {
	case len(list) == 1:
		return "aergo excluded show " + list[0].Transaction.String()
	case into != "":
		return "aergo excluded list " + into
	}
	return "aergo excluded"
}

// overruledPart says in mergedLine what stays excluded on the target; empty if nothing does.
func overruledPart(m repo.MergeResult, about mergeReport) string {
	n := cli.Number(len(m.Overruled))
	switch {
	case len(m.Overruled) == 0:
		return ""
	case about.action == pushWords():
		return n + " still in conflict on the remote"
	}
	return fmt.Sprintf("%s still in conflict; run %s", n, showCommand(m.Overruled, about.into))
}

// printOverruled lists what stays excluded on the target although the source applied it.
func (a Commands) printOverruled(m repo.MergeResult, about mergeReport) {
	if len(m.Overruled) == 0 {
		return
	}
	why := fmt.Sprintf("%s has these changes, but they conflicted on %s earlier:", ui.Clean(about.what), m.Target)
	switch about.action {
	case pickWords():
		why = fmt.Sprintf("These changes conflicted on %s earlier:", m.Target)
	case pushWords():
		why = fmt.Sprintf("You have these changes, but they conflicted on the remote's %s earlier:", m.Target)
	}
	a.UI.Printf("%s\n", why)
	cli.PrintExclusions(a.UI, m.Overruled, cli.ExclusionRowsMax)
}

// printNeeds names the transactions that those of a pick build on.
func (a Commands) printNeeds(list []repo.Need) {
	for _, n := range list {
		what := cli.RowName(n.Table, n.Key)
		if n.Field != "" {
			what += " field " + n.Field
		}
		a.UI.Printf("%s depends on %s by %s, which wrote %s: %s\n",
			n.Transaction, n.On, ui.Clean(n.Author.Name), ui.Clean(what), ui.Clean(cli.FirstLine(n.Message)))
	}
}

// orderHint is the next command after an order that came to nothing.
func orderHint(m repo.MergeResult) string {
	switch {
	case len(m.Overruled) > 0:
		return replayCommand(m.Overruled) + " retries the excluded changes"
	case len(m.Needs) > 0:
		return fmt.Sprintf("pick the change that it depends on first: aergo cherry-pick %s", m.Needs[0].On)
	case len(m.Excluded) > 0 && m.Excluded[0].Reason == object.ReasonRevoked:
		return fmt.Sprintf("to apply it in your own name, run aergo excluded replay %s --set FIELD=VALUE", m.Excluded[0].Transaction)
	case len(m.Excluded) > 0 && m.Excluded[0].Reason == object.ReasonContract:
		return fmt.Sprintf("aergo why %s shows the call, and aergo call --dry-run shows why it is refused", m.Excluded[0].Transaction)
	}
	return "aergo get TABLE KEY shows the current row"
}

// withStrictMergeHint gives a strict merge that was refused for what earlier decisions left out the
// next command to type.
func withStrictMergeHint(m repo.MergeResult, into string, err error) error {
	switch {
	case len(m.Excluded) > 0:
	case len(m.Cells) > 0 && (m.UpToDate || len(m.Overruled) > 0) && into == "":
		return cli.WithHint("resolve the conflict first: "+resolveChoices(m.Cells[0]), err)
	case len(m.Overruled) > 0:
		return cli.WithHint(decideCommands(m.Overruled, into), err)
	case m.Inherited > 0:
		return cli.WithHint("to accept the other side's unresolved conflicts, merge without --strict", err)
	}
	return err
}
