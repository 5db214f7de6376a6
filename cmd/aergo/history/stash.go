package history

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/internal/lists"
	"aergo/internal/problem"
	"aergo/repo"
	"aergo/repo/object"
)

// StashJSON describes a stash: a set of uncommitted transactions that were set aside.
type StashJSON struct {
	N            uint64      `json:"n"`
	Transactions uint64      `json:"transactions"`
	Base         object.Hash `json:"base"`           // the block on which they were made
	Left         uint64      `json:"left,omitempty"` // transactions that stay in the stash, since they do not apply
}

func stashShape(s repo.Stash) StashJSON { return StashJSON{s.N, s.Transactions, s.Base, s.Left} }

// Stash returns the command aergo stash.
func (a Commands) Stash() *cobra.Command {
	c := cli.NewGroup("stash", "Set uncommitted changes aside",
		`Set your uncommitted changes and your edits to working files aside, so that the
branch matches its last commit. aergo stash pop applies them again, to whichever
branch is current. Stashes are never pushed.`,
		a.stashCommand("pop [N]", "Apply and remove the newest stash, or stash N", "Applied", popStash),
		a.stashCommand("apply [N]", "Apply the newest stash, or stash N, and keep it", "Applied", a.applyStash),
		a.stashCommand("drop [N]", "Discard the newest stash, or stash N", "Dropped", repo.API.DropStash),
		&cobra.Command{
			Use:   "list",
			Short: "List the stashes, newest first",
			Args:  cli.ExpectArgs(0, 0),
			RunE:  a.InRepository(a.listStashes),
		})
	c.Example = "  aergo stash\n  aergo stash pop"
	c.Annotations = cli.RestoresFiles.Annotations()
	c.RunE = func(c *cobra.Command, _ []string) error {
		return a.changeStash(c.Context(), "Saved your changes as", func(ctx context.Context, r repo.API) (repo.Stash, error) {
			// If the pending transactions no longer apply (ErrStale), stash only these transactions. The
			// edits in working files stay in the files.
			if err := tables.New(a.App).StageAll(ctx, r); err != nil && !errors.Is(err, repo.ErrStale) {
				return repo.Stash{}, err
			}
			return r.StashPending(ctx)
		})
	}
	c.AddCommand(&cobra.Command{
		Use: "push", Aliases: []string{"save"}, Short: c.Short, Hidden: true, Args: cli.ExpectArgs(0, 0), RunE: c.RunE,
		Annotations: c.Annotations,
	})
	return c
}

// popStash calls PopStash. If the stash no longer applies, the error has a hint on how to merge it.
func popStash(r repo.API, ctx context.Context, n uint64) (repo.Stash, error) {
	s, err := r.PopStash(ctx, n)
	if !errors.Is(err, repo.ErrStale) {
		return s, err
	}
	all, listErr := r.Stashes(ctx)
	at := slices.IndexFunc(all, func(s repo.Stash) bool { return n == 0 || s.N == n })
	if listErr != nil || at < 0 {
		return s, err
	}
	return s, cli.WithHint(mergeStashHint(all[at]), fmt.Errorf("stash %d: %w", all[at].N, err))
}

// applyStash calls ApplyStash. If the stash no longer applies, the error has a hint.
func (a Commands) applyStash(r repo.API, ctx context.Context, n uint64) (repo.Stash, error) {
	s, err := r.ApplyStash(ctx, n)
	if errors.Is(err, repo.ErrStale) {
		hint := fmt.Sprintf("nothing has changed; aergo stash pop %d applies any changes that fit, and says how to merge the others", s.N)
		return s, cli.WithHint(hint, fmt.Errorf("stash %d: %w", s.N, err))
	}
	if err == nil && s.HasEvents {
		a.UI.Note("stash %d has additions or calls, which count again each time that you apply or pop it", s.N)
	}
	return s, err
}

// mergeStashHint says how to merge a stash that no longer applies, by way of a branch. A checkout -b would
// bring the uncommitted changes along, which may be what the stash conflicts with.
func mergeStashHint(s repo.Stash) string {
	return fmt.Sprintf("to merge it, run aergo branch stashed %s && aergo checkout stashed && aergo stash pop %d && aergo commit -m Stash, "+
		"switch back, and run aergo merge stashed; to discard it, run aergo stash drop %[2]d", s.Base.Short(), s.N)
}

// stashCommand returns a subcommand that applies call to one stash. done is the verb of its report.
func (a Commands) stashCommand(use, short, done string, call func(repo.API, context.Context, uint64) (repo.Stash, error)) *cobra.Command {
	return &cobra.Command{
		Use:   use,
		Short: short,
		Args:  cli.ExpectArgs(0, 1),

		ValidArgsFunction: a.Complete(stashNumbers),
		RunE: func(c *cobra.Command, args []string) (err error) {
			n := uint64(0)
			if len(args) == 1 && args[0] != "stash@{0}" { // git's name for the newest
				if n, err = strconv.ParseUint(strings.TrimSuffix(strings.TrimPrefix(args[0], "stash@{"), "}"), 10, 32); err != nil || n == 0 {
					return cli.Usagef("aergo stash list shows the numbers", "%q is not the number of a stash", args[0])
				}
			}
			return a.changeStash(c.Context(), done, func(ctx context.Context, r repo.API) (repo.Stash, error) { return call(r, ctx, n) })
		},
	}
}

func stashNumbers(ctx context.Context, r repo.API) []string {
	all, _ := r.Stashes(ctx) // completion cannot report errors
	return lists.Map(all, func(s repo.Stash) string { return strconv.FormatUint(s.N, 10) })
}

func (a Commands) changeStash(ctx context.Context, done string, call func(context.Context, repo.API) (repo.Stash, error)) error {
	return a.WithRepository(ctx, func(r repo.API) error {
		s, err := call(ctx, r)
		if err != nil {
			return err
		}
		err = a.UI.Result(stashShape(s), "%s stash %d\n", done, s.N)
		if err != nil || s.Left == 0 {
			return err
		}
		// The files must show the changes that did apply, although the command fails. With --json, the error
		// stays alone on standard error.
		a.UI.Quiet = a.UI.Quiet || a.UI.JSON
		if err := tables.New(a.App).WriteFiles(ctx, r); err != nil {
			return err
		}
		err = fmt.Errorf("stash %d still holds %s that could not be applied: %s", s.N, cli.Changes(s.Left), s.InTheWay)
		return cli.WithHint(mergeStashHint(s), problem.Mark(err, repo.ErrStale))
	})
}

func (a Commands) listStashes(ctx context.Context, r repo.API, _ []string) error {
	all, err := r.Stashes(ctx)
	if err != nil {
		return err
	}
	t := a.UI.Table(ui.Column{Title: "N", Right: true}, ui.Column{Title: "CHANGES", Right: true}, ui.Column{Title: "BASED ON"})
	for _, s := range all {
		t.Item(stashShape(s), strconv.FormatUint(s.N, 10), cli.Number(s.Transactions), s.Base.Short())
	}
	t.Close()
	return nil
}
