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
	return fmt.Sprintf("%saergo excluded drop %s keeps what is there, aergo excluded replay %s --set FIELD=VALUE decides otherwise",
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
		return n + " excluded there before"
	}
	return fmt.Sprintf("%s excluded before: %s", n, showCommand(m.Overruled, about.into))
}

// printOverruled lists what stays excluded on the target although the source applied it.
func (a Commands) printOverruled(m repo.MergeResult, about mergeReport) {
	if len(m.Overruled) == 0 {
		return
	}
	why := fmt.Sprintf("Applied by %s, and excluded on %s before:", ui.Clean(about.what), m.Target)
	switch about.action {
	case pickWords():
		why = fmt.Sprintf("Excluded on %s before:", m.Target)
	case pushWords():
		why = fmt.Sprintf("Applied here, and excluded on %s there before:", m.Target)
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
		a.UI.Printf("%s builds on %s by %s, which made %s: %s\n",
			n.Transaction, n.On, ui.Clean(n.Author.Name), ui.Clean(what), ui.Clean(cli.FirstLine(n.Message)))
	}
}

// orderHint is the next command after an order that came to nothing.
func orderHint(m repo.MergeResult) string {
	switch {
	case len(m.Overruled) > 0:
		return replayCommand(m.Overruled) + " tries again what is excluded here"
	case len(m.Needs) > 0:
		return fmt.Sprintf("pick what it builds on first: aergo cherry-pick %s", m.Needs[0].On)
	case len(m.Excluded) > 0 && m.Excluded[0].Reason == object.ReasonRevoked:
		return fmt.Sprintf("do it in your own name: aergo excluded replay %s --set FIELD=VALUE", m.Excluded[0].Transaction)
	case len(m.Excluded) > 0 && m.Excluded[0].Reason == object.ReasonContract:
		return fmt.Sprintf("aergo why %s shows the call, and aergo call --dry-run where it is refused", m.Excluded[0].Transaction)
	}
	return "aergo get TABLE KEY shows what is there now"
}

// withStrictMergeHint gives a strict merge that was refused for what earlier decisions left out the
// next command to type.
func withStrictMergeHint(m repo.MergeResult, into string, err error) error {
	switch {
	case len(m.Excluded) > 0:
	case len(m.Cells) > 0 && (m.UpToDate || len(m.Overruled) > 0) && into == "":
		return cli.WithHint("decide it first: "+resolveChoices(m.Cells[0]), err)
	case len(m.Overruled) > 0:
		return cli.WithHint(decideCommands(m.Overruled, into), err)
	case m.Inherited > 0:
		return cli.WithHint("merge without --strict to leave out what the source has left out", err)
	}
	return err
}
