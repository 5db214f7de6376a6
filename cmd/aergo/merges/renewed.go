package merges

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/shape"
	"aergo/table/value"
)

// ReplayedJSON is the report of a replay.
type ReplayedJSON struct {
	MergedJSON
	Calls []RenewalJSON `json:"calls,omitempty"`
}

// RenewalJSON describes an excluded contract call that could not be replayed in its originally signed form,
// and so has to be signed again.
type RenewalJSON struct {
	Original string            `json:"original"`
	Author   shape.Person      `json:"author"`
	Call     string            `json:"call"`
	Args     []json.RawMessage `json:"args"`
	Why      string            `json:"why,omitempty"` // why the call stays excluded
	*SignedAnewJSON
}

// SignedAnewJSON is the outcome of a newly signed call that replaces an excluded call.
type SignedAnewJSON struct {
	Transaction string             `json:"tx"`
	Result      json.RawMessage    `json:"result"`
	Events      []shape.Event      `json:"events"`
	Steps       uint64             `json:"steps"`
	Changes     []shape.Difference `json:"changes"`
}

func replayedShape(done repo.ReplayResult) ReplayedJSON {
	out := ReplayedJSON{MergedJSON: mergedShape(done.MergeResult)}
	for _, c := range done.Calls {
		one := RenewalJSON{
			Original: shape.TxID(c.Original), Author: shape.Person{Name: c.Author.Name, Key: shape.PublicKey(c.Author)},
			Call: c.Call.Contract + "." + c.Call.Function, Args: lists.Map(c.Call.Args, shape.Value), Why: c.Why,
		}
		if c.Why == "" {
			did := shape.OfCallResult(c.Did)
			one.SignedAnewJSON = &SignedAnewJSON{shape.TxID(c.Transaction), did.Result, did.Events, did.Steps, did.Changes}
		}
		out.Calls = append(out.Calls, one)
	}
	return out
}

// replay tries excluded transactions again, and prints the report.
func (a Commands) replay(ctx context.Context, req repo.ReplayRequest) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		done, err := r.Replay(ctx, req)
		if err != nil && !errors.Is(err, repo.ErrConflict) {
			return err
		}
		about := mergeReport{source: cmp.Or(req.Name, "the excluded changes"), action: replayWords(), refused: err != nil}
		about.names = cli.NewChangeNames(ctx, r)
		return cmp.Or(a.printReplayed(done, about), cli.WithHint(replayHint(done, about.names), err))
	})
}

func (a Commands) printReplayed(done repo.ReplayResult, about mergeReport) error {
	if a.UI.JSON {
		return a.UI.PrintJSON(replayedShape(done))
	}
	if err := a.printMerged(done.MergeResult, about); err != nil {
		return err
	}
	for i := range done.Calls {
		if err := a.printRenewal(&done.Calls[i], about.names, done.DryRun); err != nil {
			return err
		}
	}
	return nil
}

// printRenewal reports on an excluded call that could not run as it was signed. If the call was signed again,
// it prints the new call's result, events and changes. Otherwise it prints that the call was not signed
// again, or the name of the person who must sign it.
func (a Commands) printRenewal(c *repo.Renewal, names cli.ChangeNames, dryRun bool) error {
	call, who, original := formatCall(c), ui.Clean(c.Author.Name), names.Of(c.Original)
	switch {
	case c.IsOthers:
		a.UI.Printf("%s must be signed again by %s, with aergo resolve %[1]s --take-other: %[3]s\n", original, who, call)
		return nil
	case c.Why != "":
		a.UI.Printf("%s was not signed again: %s\n", original, call)
		return nil
	}

	is, returns := "is", ""
	if dryRun {
		is = "would be"
	}
	if value.KindOf(c.Did.Result) != value.KindNull {
		returns = ", which returns " + ui.Clean(cli.Plain(c.Did.Result))
	}
	a.UI.Printf("%s %s signed again as %s: %s%s\n", original, is, names.Of(c.Transaction), call, returns)
	for _, e := range c.Did.Events {
		a.UI.Printf("%s\n", cli.EventLine(e))
	}
	for _, d := range c.Did.Changes {
		if err := tables.New(a.App).PrintDifference(d); err != nil {
			return err
		}
	}
	return nil
}

// formatCall returns a call as it is typed.
func formatCall(c *repo.Renewal) string {
	return ui.Clean((&repo.Operation{Call: &c.Call}).CallText())
}

// replayHint suggests the command to run after a replay that applied nothing.
func replayHint(done repo.ReplayResult, names cli.ChangeNames) string {
	at := slices.IndexFunc(done.Calls, func(c repo.Renewal) bool { return c.Why != "" })
	isStale := len(done.Excluded) > 0 && done.Excluded[0].Reason == object.ReasonFieldChanged
	if at < 0 && isStale && len(done.Overruled)+len(done.Needs) == 0 {
		return "to apply it in your own name, run aergo resolve " + names.Of(done.Excluded[0].Transaction) + " FIELD=VALUE"
	}
	if at < 0 {
		return orderHint(done.MergeResult, names)
	}

	c := &done.Calls[at]
	if c.IsOthers {
		return "ask " + ui.Clean(c.Author.Name) + " to pull and run aergo resolve " + names.Of(c.Original) + " --take-other"
	}
	return "aergo contract show " + ui.Clean(c.Call.Contract) +
		" shows the current function; call it again, then run aergo resolve " + names.Of(c.Original) + " --keep-local"
}
