package history

import (
	"context"
	"errors"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/repo"
	"aergo/repo/object"
)

// RestoredJSON is the result of aergo restore.
type RestoredJSON struct {
	Branch  string `json:"branch"`
	Dropped uint64 `json:"dropped"`
	Pending uint64 `json:"pending"`
}

// Restore returns the command aergo restore.
func (a Commands) Restore() *cobra.Command {
	return &cobra.Command{
		Use:   "restore [TABLE|FILE [KEY]]",
		Short: "Discard uncommitted changes",
		Long: `Discard uncommitted changes: all of them, those to a table, or those to one row.

Without a key, your edits to working files are discarded too, and missing files
are written again. With a key, your edits to that row stay in its working file
for a later commit.

aergo undo brings the changes back, except for edits to cells that others have
changed too.`,
		Example:           "  aergo restore\n  aergo restore accounts\n  aergo restore accounts.csv\n  aergo restore accounts ada",
		Args:              cli.ExpectArgs(0, 2),
		ValidArgsFunction: a.CompleteRow(0, ""),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			req := repo.RestoreRequest{Table: cli.Arg(args, 0), Key: cli.Arg(args, 1)}
			if req.Table == "." { // "." means all tables, as in git
				req.Table = ""
			}
			return a.restore(ctx, r, req)
		}),
	}
}

func (a Commands) restore(ctx context.Context, r repo.API, req repo.RestoreRequest) error {
	done, err := a.dropEditedInFile(ctx, r, req)
	if err != nil {
		return err
	}
	return a.UI.Result(RestoredJSON{string(done.Branch), done.Dropped, done.Pending},
		"Discarded %s on %s (%s)\n", cli.Changes(done.Dropped), done.Branch, cli.UncommittedTotal(done.Pending))
}

// dropEditedInFile calls dropEdited for each table that req.Table refers to, since it may name a workbook
// with several tables.
func (a Commands) dropEditedInFile(ctx context.Context, r repo.API, req repo.RestoreRequest) (repo.RestoreResult, error) {
	others, err := tables.New(a.App).OtherTablesOf(ctx, r, req.Table)
	if err != nil {
		return repo.RestoreResult{}, err
	}
	all, allErr := a.dropEdited(ctx, r, req)
	for _, req.Table = range others {
		if req.Key != "" || allErr != nil && !errors.Is(allErr, repo.ErrNothing) {
			break
		}
		done, err := a.dropEdited(ctx, r, req)
		if !errors.Is(err, repo.ErrNothing) {
			done.Dropped += all.Dropped
			all, allErr = done, err
		}
	}
	return all, allErr
}

// dropEdited discards pending transactions, along with the edits in the working files of the same tables. It
// stages those edits first, so that aergo undo can bring them back.
func (a Commands) dropEdited(ctx context.Context, r repo.API, req repo.RestoreRequest) (repo.RestoreResult, error) {
	files := tables.New(a.App)
	wasRenamed, err := files.RestoreName(ctx, r, req.Table)
	if err != nil {
		return repo.RestoreResult{}, err
	}
	if req.Table, err = files.TableOf(ctx, r, req.Table); err != nil {
		return repo.RestoreResult{}, err
	}
	if req.Key != "" {
		return files.LeaveOut(ctx, r, req)
	}
	edits, err := files.StageToDrop(ctx, r, req.Table)
	if err != nil && !errors.Is(err, repo.ErrStale) {
		return repo.RestoreResult{}, err
	}
	done, err := r.Restore(ctx, req)
	switch {
	case err == nil:
	case edits.Taken: // not undone: the next command would overwrite the files' edits
		a.UI.Note("nothing was discarded; your edits to files are now uncommitted changes")
	case (edits.Anew || wasRenamed) && errors.Is(err, repo.ErrNothing):
		st, err := r.Status(ctx)
		return repo.RestoreResult{Branch: st.Branch, Pending: st.Pending}, err
	case edits.InTheWay != "" && errors.Is(err, repo.ErrNothing):
		err = cli.WithHint(tables.InTheWayAdvice(edits.InTheWay), err)
	}
	return done, err
}

// ResetJSON is the result of aergo reset.
type ResetJSON struct {
	Branch  string      `json:"branch"`
	Block   object.Hash `json:"block"`
	Height  uint64      `json:"height"`
	Dropped uint64      `json:"dropped"` // the number of blocks removed
	Pending uint64      `json:"pending"`
}

// Reset returns the command aergo reset.
func (a Commands) Reset() *cobra.Command {
	var req repo.ResetRequest
	c := &cobra.Command{
		Use:   "reset [REV]",
		Short: "Move the branch back, keeping its changes uncommitted",
		Long: `Move the current branch back to an earlier commit, or to a remote's branch such
as origin/master. The changes of your other commits become uncommitted again.
With --hard they are discarded, along with all other uncommitted changes. aergo
undo reverses a reset.

Without --force, reset refuses to remove a published commit, because its changes
would count twice if it came back; use aergo revert instead. A commit is
published once it has been pushed, cloned or followed by a linked ledger, or if
it sends a message to another ledger. Only --hard removes a commit that another
branch has.`,
		Example:           "  aergo reset HEAD~1\n  aergo reset --hard v1",
		Args:              cli.ExpectArgs(0, 1),
		ValidArgsFunction: a.Complete(cli.RevisionNames),
		RunE: a.InRepository(func(ctx context.Context, r repo.API, args []string) error {
			req.To = cli.Arg(args, 0)
			return a.reset(ctx, r, req)
		}),
	}
	c.Flags().BoolVar(&req.Hard, "hard", false, "discard the later commits and all uncommitted changes")
	c.Flags().BoolVar(&req.Force, "force", false, "also remove published commits")
	return c
}

func (a Commands) reset(ctx context.Context, r repo.API, req repo.ResetRequest) error {
	var files tables.FileReport
	if req.Hard {
		files, _ = tables.New(a.App).ReportFiles(ctx, r) // only for a note; reset is a way out of many errors
	}
	done, err := r.Reset(ctx, req)
	if err != nil {
		return cli.SuggestName(ctx, r, req.To, cli.RevisionNames, err)
	}

	for i := range files.Edited { // git would discard these edits
		if e := &files.Edited[i]; e.IsUsable() && e.IsEdited() {
			a.UI.Note("%s keeps the edits that you have not added; aergo restore discards them", ui.Clean(e.Path))
		}
	}
	return a.UI.Result(ResetJSON{string(done.Branch), done.Block, done.Height, done.Dropped, done.Pending},
		"Reset %s to %s, commit #%s: %s removed (%s)\n", done.Branch, done.Block.Short(), cli.Number(done.Height),
		cli.Count(done.Dropped, "commit", ""), cli.UncommittedTotal(done.Pending))
}
