package maintenancecmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/ui"
	"aergo/contract/link"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/ref"
)

// ErasedJSON is the result of aergo erase.
type ErasedJSON struct {
	Tags   []string `json:"tags"` // the signed records of the erasure
	Values uint64   `json:"values"`
	Blocks uint64   `json:"blocks"`               // blocks that can no longer be executed
	Here   bool     `json:"here_alone,omitempty"` // erased only locally; the network still has the values

	Places []repo.Place `json:"places,omitempty"` // where a value remains, or what a dry run has found
}

// Erase returns the command aergo erase.
func (a Commands) Erase() *cobra.Command {
	var req repo.EraseRequest
	var extends bool
	c := &cobra.Command{
		Use:               "erase {TABLE KEY [FIELD...]|--matching TEXT}",
		ValidArgsFunction: a.CompleteRow(-1, ""),
		Short:             "Erase a row's earlier values from the whole history",
		Long: `Erase the earlier values of a row's fields, or of all its fields, from every
branch and from every clone that pulls. The current values on this branch stay,
so change or delete them first.

This cannot be undone. A signed tag records what was erased, when, by whom and
why, and each value is replaced by "erased: " and the reason. The value's hash
stays, and a short value can be guessed from it, so change a leaked password
anyway.

Copies go too, in calls, recorded statements, proposals and earlier workbooks.
Then the repository is searched, ignoring case. If a value remains, as in a key,
a commit message or another row, erase lists the places and exits with 1.`,
		Example: `  aergo put accounts ada note='call back' && aergo commit -m 'No password here'
  aergo erase accounts ada note --reason 'a password was pasted'
  aergo erase --matching ada@example.org --dry-run`,
		Args: func(c *cobra.Command, args []string) error {
			if extends || req.DryRun {
				c.Flags().Lookup("reason").Changed = true // they need none
			}
			if req.DryRun && req.Matching == "" {
				return cli.Usagef("name a text, as in aergo erase --matching TEXT --dry-run", "erase: --dry-run needs --matching")
			}
			if extends || req.Matching != "" {
				return cli.ExpectArgs(0, 0)(c, args)
			}
			return cli.ExpectArgs(2, -1)(c, args)
		},
		Annotations: cli.RefreshesFiles.Annotations(),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			if extends {
				return a.extendErasures(ctx, r)
			}
			if req.DryRun {
				return a.listMatches(ctx, r, req)
			}
			if req.Matching == "" {
				req.Table, req.Key, req.Fields = args[0], args[1], args[2:]
			}
			return a.erase(ctx, r, req)
		}),
	}
	c.Flags().StringVar(&req.Reason, "reason", "", "replace the values with the reason `TEXT`")
	c.Flags().StringVar(&req.Matching, "matching", "", "erase the earlier values of any row that contain `TEXT`")
	c.Flags().BoolVar(&req.DryRun, "dry-run", false, "with --matching, only list the places")
	c.Flags().BoolVar(&req.KeepsCalls, "keep-calls", false, "leave the values in calls that need them, and erase the rest")
	c.Flags().BoolVar(&extends, "extend", false, "only pull, and sign the tags that the origin's erasures need here")
	c.MarkFlagsMutuallyExclusive("extend", "matching")
	_ = c.MarkFlagRequired("reason")
	return c
}

func (a Commands) erase(ctx context.Context, r repo.API, req repo.EraseRequest) error {
	if err := a.pullBeforeErasing(ctx, r); err != nil {
		return err
	}
	e, remains := r.Erase(ctx, req)
	if remains != nil && !errors.Is(remains, repo.ErrRemains) {
		return remains
	}
	if name, _, hasDot := strings.Cut(req.Table, "."); hasDot {
		if _, err := r.Get(ctx, link.Table, name, ""); err == nil {
			a.UI.Note("the proofs with which the row was quoted still contain its values")
		}
	}
	if len(e.Calls) > 0 {
		a.UI.Note("an erased value stays in the arguments of %s: %s; see aergo why %s",
			cli.Count(uint64(len(e.Calls)), "call", ""), strings.Join(e.Calls[:min(len(e.Calls), maxNamedCalls)], ", "), e.Calls[0])
	}
	if err := a.printErased(e, req); err != nil {
		return err
	}
	remotes, err := r.Remotes(ctx)
	if err != nil {
		return err
	}
	for _, to := range remotes {
		if to.Name != repo.DefaultRemote && len(e.Tags) > 0 { // status reminds of the origin
			a.UI.Warn("the remote %s keeps the values until you run aergo push %[1]s", to.Name)
		}
	}
	if remains == nil {
		return nil
	}
	return cmp.Or(a.After(ctx, a.App, r), remains) // the working files must lose the values all the same
}

func (a Commands) listMatches(ctx context.Context, r repo.API, req repo.EraseRequest) error {
	found, err := r.Erase(ctx, req)
	switch {
	case err != nil:
		return err
	case a.UI.JSON:
		return a.UI.PrintJSON(ErasedJSON{Tags: []string{}, Places: found.Places})
	case len(found.Places) == 0:
		a.UI.Printf("No place has the text\n")
	}
	a.printPlaces(found.Places)
	return nil
}

func (a Commands) printPlaces(places []repo.Place) {
	if len(places) == 0 {
		return
	}
	t := a.UI.Table(ui.Column{Title: "IN"}, ui.Column{Title: "SINCE"}, ui.Column{Title: "WHERE"})
	for _, p := range places {
		since := ""
		if !p.Commit.IsZero() {
			since = p.Commit.Short()
		}
		t.Row(string(p.Kind), since, p.Address())
	}
	t.Close()
}

const maxNamedCalls = 10

func (a Commands) extendErasures(ctx context.Context, r repo.API) error {
	before, err := r.Tags(ctx)
	if err != nil {
		return err
	}
	pulled, err := r.Pull(ctx, repo.PullRequest{ExtendsErasures: true})
	if err != nil {
		return err
	}
	after, err := r.Tags(ctx)
	if err != nil {
		return err
	}

	out := ErasedJSON{Tags: []string{}}
	for _, t := range after {
		isNamed := func(other ref.Tag) bool { return other.Name == t.Name }
		if !slices.ContainsFunc(before, isNamed) && !slices.ContainsFunc(pulled.Fetched.Tags, isNamed) {
			out.Tags = append(out.Tags, string(t.Name))
		}
	}
	if len(pulled.Excluded) > 0 {
		a.UI.Note("the pull has left conflicts; see them with aergo conflicts")
	}
	return a.UI.Result(out, "Pulled from origin, and signed %s\n", cli.Count(uint64(len(out.Tags)), "tag", ""))
}

// pullBeforeErasing brings the origin's newest commits, so that the erasure covers them. If the origin cannot
// be reached, it extends the erasure when that is pushed.
func (a Commands) pullBeforeErasing(ctx context.Context, r repo.API) error {
	remotes, err := r.Remotes(ctx)
	if err != nil || !slices.ContainsFunc(remotes, func(to repo.RemoteInfo) bool { return to.Name == "origin" }) {
		return err
	}
	pulled, err := r.Pull(ctx, repo.PullRequest{ExtendsErasures: true})
	switch {
	case errors.Is(err, ref.ErrNotFound):
	case err != nil && len(pulled.Fetched.Branches) > 0: // the origin's current values would count as earlier ones
		return err
	case err != nil:
		a.UI.Note("could not pull first: %v", err)
	case !pulled.UpToDate:
		a.UI.Note("pulled from origin first")
		if err := a.After(ctx, a.App, r); err != nil {
			return err
		}
		if len(pulled.Excluded) > 0 {
			return cli.WithHint("see them with aergo conflicts, and then run aergo erase again",
				fmt.Errorf("nothing was erased, because the pull has left conflicts%.0w", repo.ErrConflict))
		}
	}
	if err == nil { // the other branches and the proposals may have copies
		_, err = r.Fetch(ctx, "origin", "")
		return err
	}
	return nil
}

func (a Commands) printErased(e repo.EraseResult, req repo.EraseRequest) error {
	out := ErasedJSON{lists.Map(e.Tags, ref.Name.String), e.Values, e.Blocks, e.Here, e.Places}
	values, commits := cli.Count(e.Values, "value", ""), cli.Count(e.Blocks, "commit", "")
	switch {
	case a.UI.JSON:
		return a.UI.PrintJSON(out)
	case e.Values == 0 && req.Matching != "":
		a.UI.Printf("No earlier value has the text now\n")
	case e.Values == 0:
		a.UI.Printf("Finished an interrupted erasure\n")
	case len(e.Tags) == 0:
		a.UI.Printf("Erased %s from %s, by committing the unpushed work again\n", values, commits)
	default:
		a.UI.Printf("Erased %s from %s, recorded in tag %s\n", values, commits, out.Tags[0])
	}
	if e.Here {
		a.UI.Printf("Only this clone is affected: to erase them in its network, run the command in the folder of a delegate\n")
	}
	a.printPlaces(e.Places)
	return nil
}
