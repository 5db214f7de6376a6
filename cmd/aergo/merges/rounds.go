package merges

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/ui"
	"aergo/internal/backoff"
	"aergo/repo"
	"aergo/worktree"
)

// SyncedJSON is what one round of aergo sync did.
type SyncedJSON struct {
	Taken     []worktree.StageResult `json:"taken,omitempty"`
	Committed *cli.CommittedJSON     `json:"committed,omitempty"`
	Pulled    *MergedJSON            `json:"pulled,omitempty"`
	Pushed    *MergedJSON            `json:"pushed,omitempty"`
	Written   []string               `json:"written,omitempty"` // working files
	Open      uint64                 `json:"open"`              // changes that wait for a decision
	// Untracked are new files and conflicted copies, which sync does not take in.
	Untracked []worktree.UntrackedFile `json:"untracked,omitempty"`
}

// syncer runs the rounds of aergo sync, and remembers which problems it has reported.
type syncer struct {
	Commands
	args    []string
	message string

	done     SyncedJSON // in this round
	busy     bool       // this round has done something
	troubles []error    // of this round
	reported []string   // the troubles of the last one
}

// Sync returns the command aergo sync.
func (a Commands) Sync() *cobra.Command {
	s := &syncer{Commands: a}
	var watch bool
	var every time.Duration
	c := &cobra.Command{
		Use:   "sync [REPOSITORY[:BRANCH]]",
		Short: "Commit your edits, pull and push",
		Long: `Commit your saved edits to working files and all other uncommitted changes, then
pull, push, and write other people's changes into the files. The remote is
origin unless you name another. Without -m, the commit message says which rows
changed.

If a file cannot be read or is open in a spreadsheet, or if the remote is
unreachable, sync reports that and does the rest. Conflicts are reported and
stay unresolved until you run aergo resolve. With --watch, sync repeats until
you stop it, and retries the steps that it skipped.`,
		Example:           "  aergo sync -m \"Count the stock\"\n  aergo sync --watch",
		Args:              cli.ExpectArgs(0, 1),
		ValidArgsFunction: a.Complete(share.RemoteNames),
		RunE: func(c *cobra.Command, args []string) error {
			s.args = args
			if every <= 0 || c.Flags().Changed("every") && !watch {
				return cli.Usagef("for example: aergo sync --watch --every 30s", "sync: --every needs --watch and a positive duration")
			}
			if watch {
				return s.watch(c.Context(), every)
			}
			return s.runOnce(c.Context())
		},
	}
	f := c.Flags()
	f.StringVarP(&s.message, "message", "m", "", "use `MESSAGE` as the commit message (default: a summary)")
	f.BoolVarP(&watch, "watch", "w", false, "repeat until you stop it")
	f.DurationVar(&every, "every", 5*time.Second, "with --watch, wait `DURATION` between rounds")
	return c
}

// runOnce makes one round. It ends with the last of its troubles, and says the others before.
func (s *syncer) runOnce(ctx context.Context) error {
	if err := s.runRound(ctx); err != nil {
		return err
	}
	if len(s.troubles) == 0 && !s.busy && !s.UI.JSON {
		s.UI.Printf("Already up to date\n")
	}
	if err := s.printRound(true, 0); err != nil {
		return err
	}
	// That a colleague has a file open is the usual thing, and no failure.
	failed := slices.DeleteFunc(slices.Clone(s.troubles), func(err error) bool { return errors.Is(err, worktree.ErrOpen) })
	var last error
	if len(failed) > 0 {
		last = failed[len(failed)-1]
		s.troubles = slices.DeleteFunc(s.troubles, func(err error) bool { return err.Error() == last.Error() })
	}
	s.reportNewProblems(ctx)
	return last
}

// saveTime is how long files have to stay as they are before a watch takes them for saved.
const saveTime = time.Second

// watch makes rounds until it is interrupted, or cannot print any more.
func (s *syncer) watch(ctx context.Context, every time.Duration) error {
	if _, err := s.Find(); err != nil {
		return err
	}
	s.UI.Note("syncing every %s; Ctrl-C stops it", every)
	for {
		if s.isQuiet(ctx, min(every, saveTime)) {
			open := s.done.Open
			if err := s.runRound(ctx); err != nil {
				s.troubles = append(s.troubles, err)
			}
			if ctx.Err() != nil {
				return nil
			}
			if err := errors.Join(s.printRound(s.busy || s.done.Open != open, open), s.UI.Flush()); err != nil {
				return err
			}
			s.reportNewProblems(ctx)
		}
		if backoff.Sleep(ctx, every) != nil {
			return nil
		}
	}
}

// isQuiet reports whether nobody is saving a working file: half of one would look as if rows were deleted.
func (s *syncer) isQuiet(ctx context.Context, d time.Duration) bool {
	before, err := tables.New(s.App).TouchedFiles()
	if err != nil || len(before) == 0 {
		return true // the round says what is wrong
	}
	if backoff.Sleep(ctx, d) != nil {
		return false
	}
	after, err := tables.New(s.App).TouchedFiles()
	return err != nil || maps.Equal(before, after)
}

// runRound does all that can be done now. It fails if there is no branch to do it on; all else is a trouble.
func (s *syncer) runRound(ctx context.Context) error {
	s.done, s.busy, s.troubles = SyncedJSON{Open: s.done.Open}, false, nil
	folder, err := s.Find()
	if err != nil {
		return err
	}

	return s.WithRepository(ctx, func(r repo.API) (err error) {
		round := worktree.SyncRound{API: r, Repository: folder, Message: s.message, Describe: tables.DescribeUncommitted, Listener: s}
		round.Remote, round.Branch = share.New(s.App).RemoteAndBranch(s.args)
		if s.troubles, err = round.Run(ctx); err != nil {
			return err
		}
		s.done.Untracked, _ = tables.New(s.App).UntrackedFiles(ctx, r) // the round has reported the error
		for i, trouble := range s.troubles {
			s.troubles[i] = cli.WithCompleted(ctx, r, hintOrigin(round.Remote, tables.ExplainFile(trouble)))
		}

		st, err := r.Status(ctx)
		if err == nil {
			s.done.Open = st.Open
		}
		return err
	})
}

// Staged implements worktree.SyncListener.
func (s *syncer) Staged(file *worktree.StageResult) error {
	if file.Transactions == 0 {
		for _, note := range file.Notes { // such as that the file gets rows back
			s.UI.Note("%s: %s", ui.Clean(file.Path), note)
		}
		return nil
	}

	s.done.Taken, s.busy = append(s.done.Taken, *file), true
	if s.UI.JSON {
		return nil
	}
	return tables.New(s.App).PrintTaken(file)
}

// Committed implements worktree.SyncListener.
func (s *syncer) Committed(done repo.CommitResult) {
	committed := cli.CommittedShape(done)
	s.done.Committed, s.busy = &committed, true
	if !s.UI.JSON {
		s.UI.Printf("Committed %s to %s as %s\n", cli.Changes(done.Transactions), done.Branch, done.Block.Short())
		cli.PrintExclusions(s.UI, done.Excluded, cli.ExclusionRowsMax)
	}
}

// Pulled implements worktree.SyncListener.
func (s *syncer) Pulled(pulled repo.PullResult) error {
	merged := mergedShape(pulled.Merged)
	s.done.Pulled, s.busy = &merged, true
	if s.UI.JSON || s.UI.IsMuted() {
		return nil
	}
	pulled.Open = 0 // the round ends with that
	return s.printMerged(pulled.Merged, mergeReport{what: formatTarget(s.args), action: mergeWords()})
}

// Pushed implements worktree.SyncListener.
func (s *syncer) Pushed(pushed repo.PushResult) error {
	if pushed.Left != "" {
		return pushWaitingError(pushed, formatTarget(s.args))
	}
	merged := mergedShape(pushed.Merged)
	s.done.Pushed, s.busy = &merged, true
	if s.UI.JSON || s.UI.IsMuted() {
		return nil
	}

	reported := 0 // the pull has named its conflicts
	if s.done.Pulled != nil {
		reported = len(s.done.Pulled.Excluded)
	}
	if !pushed.Created && (pushed.FastForward || len(pushed.Excluded) <= reported) {
		s.UI.Printf("Pushed to %s\n", formatTarget(s.args))
		return nil
	}
	return s.printPushed(pushed, formatTarget(s.args), false)
}

// Written implements worktree.SyncListener.
func (s *syncer) Written(file *worktree.WriteResult) {
	s.done.Written, s.busy = append(s.done.Written, file.Path), true
	tables.New(s.App).NoteWritten(file)
}

// printRound ends a round that is worth a word. open is how many changes were known to be open before it.
func (s *syncer) printRound(worth bool, open uint64) error {
	switch {
	case worth && s.UI.JSON:
		return s.UI.PrintJSON(s.done)
	case worth && s.done.Open > 0 && s.done.Open != open:
		s.PrintUnresolved(s.done.Open)
		s.WarnIfMuted(s.done.Open)
	}
	return nil
}

// reportNewProblems says the troubles that the last round did not have.
func (s *syncer) reportNewProblems(ctx context.Context) {
	var now []string
	for _, err := range s.troubles {
		switch now = append(now, err.Error()); {
		case slices.Contains(s.reported, err.Error()):
		case errors.Is(err, worktree.ErrOpen):
			s.UI.Note("%v; aergo sync writes it once it is closed", err)
		default:
			s.UI.Error(cli.Classify(ctx, err).Problem)
		}
	}
	for _, paragraph := range tables.DescribeUntracked(s.done.Untracked) {
		now = append(now, paragraph)
		if slices.Contains(s.reported, paragraph) {
			continue
		}
		for line := range strings.SplitSeq(paragraph, "\n") {
			s.UI.Note("%s", line)
		}
	}
	s.reported = now
}
