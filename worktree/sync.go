package worktree

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/erase"
	"aergo/ops/importer/copies"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

// SyncRound commits the edits in working files and all other uncommitted changes, pulls, pushes, and updates
// the files. It is the work of aergo sync and of the browser's Sync button.
type SyncRound struct {
	API        repo.API
	Repository string   // the repository's own folder
	Remote     string   // empty for origin
	Branch     ref.Name // the remote's branch; empty for the name of the current branch
	// Message is the commit message. If it is empty, Describe writes one.
	Message  string
	Describe func(ctx context.Context, api repo.API, staged []StageResult) string
	Listener SyncListener
	// Ask, if set, is called for a file that may be outdated.
	Ask Asker
	// IsOffline leaves out the pull and the push.
	IsOffline bool
	// SkipsPush leaves out the push, for a branch whose commits go into a proposal.
	SkipsPush bool
	// HoldsFailed makes a transaction wait if merge logic calls fail on it, instead of stopping the sync.
	HoldsFailed bool

	problems []error
	rights   *repo.RightsReport // the newest report of this round
}

// SyncListener is notified of each step of a sync that had an effect. If one of its methods returns an error,
// the step counts as failed.
type SyncListener interface {
	// Staged is called when a file's edits have been turned into uncommitted transactions. It is also called
	// for a file that yields no transactions, but only notes for the user.
	Staged(file *StageResult) error
	Committed(done repo.CommitResult)
	Pulled(done repo.PullResult) error
	// Pushed is also called if the pushed commits wait in a shared folder until an authorized user merges
	// them; see PushResult.Left.
	Pushed(done repo.PushResult) error
	// TagDiffers is called for a tag that the remote has refused, or has for another commit.
	TagDiffers(tag repo.TagConflict)
	// RightsChecked is called if the remote had lost changes of its people, grants or protections.
	RightsChecked(report *repo.RightsReport)
	Written(file *WriteResult)
}

// Run performs as many steps of one sync (add, commit, pull, push, and update the files) as it can. It fails
// if no branch is checked out. Other failures are returned as problems, and do not stop the remaining files
// and steps.
func (s *SyncRound) Run(ctx context.Context) (problems []error, err error) {
	st, err := s.API.Status(ctx)
	if err == nil && st.Branch == "" {
		err = repo.ErrDetached
	}
	if err != nil {
		return nil, err
	}

	// If a file was added before there were ownership markers, another clone may already have recorded its
	// edits, which only a pull reveals. So pull first if such a file may have been edited. The steps below
	// report any errors.
	s.problems, s.rights = nil, nil
	mustPull := false
	_ = s.withTree(func(t *Tree) error {
		mustPull = t.hasUnclaimedEdits()
		return nil
	})
	if mustPull {
		_ = s.exchange(ctx)
	}

	err = s.commit(ctx, st.Pending > 0)
	if err == nil {
		err = s.exchange(ctx)
	}
	s.report(s.withTree(func(t *Tree) error { return s.writeEach(ctx, t) }))
	s.report(s.rights.Err())
	s.report(err)
	return s.problems, nil
}

// reportRights tells the listener of lost rights. Each further pull or push of a round would repeat them.
func (s *SyncRound) reportRights(report *repo.RightsReport) {
	if report == nil {
		return
	}
	if s.rights == nil || len(report.Restored) > 0 {
		s.Listener.RightsChecked(report)
	}
	s.rights = report
}

func (s *SyncRound) report(problem error) {
	if problem != nil {
		s.problems = append(s.problems, problem)
	}
}

const syncCommand = "aergo sync"

// withTree calls fn with a newly opened [Tree] of the working files. Each step of a sync needs a new Tree,
// since a Tree caches the results of comparing the files with their tables.
func (s *SyncRound) withTree(fn func(t *Tree) error) error {
	return With(s.API, s.Repository, syncCommand, fn)
}

// commit commits the edits of the files that have no fault, with the changes that are pending already.
func (s *SyncRound) commit(ctx context.Context, hasPending bool) error {
	req := CommitRequest{Repository: s.Repository, Command: syncCommand, Report: s.report}
	req.Edits = &Request{Unasked: true, Unattended: true, Ask: s.Ask}
	req.Message, req.Squashes = s.Message, true
	req.Staged = func(staged []StageResult, req *repo.TableCommitRequest) error {
		for i := range staged {
			s.report(s.Listener.Staged(&staged[i]))
		}
		staged = slices.DeleteFunc(staged, func(file StageResult) bool { return file.Transactions == 0 })
		if !hasPending && len(staged) == 0 {
			return repo.ErrNothing
		}
		if req.Message == "" {
			req.Message = s.Describe(ctx, s.API, staged)
		}
		return nil
	}

	done, err := Commit(ctx, s.API, req)
	if err == nil {
		s.Listener.Committed(done.CommitResult)
	}
	return plumbing.Ignore(err, repo.ErrNothing) // another command may have been faster
}

// exchange pulls, and then pushes if the remote lacks any commits or tags. It does nothing in a repository
// that has no remotes and only receives pushes from other clones.
func (s *SyncRound) exchange(ctx context.Context) error {
	if s.IsOffline {
		return nil
	}
	if remotes, err := s.API.Remotes(ctx); err != nil || s.Remote == "" && len(remotes) == 0 {
		return err
	}

	pulled, err := s.pull(ctx, false)
	// Only the remote can extend a local erasure to its newer commits.
	if !s.SkipsPush && (errors.Is(err, branch.ErrErased) || errors.Is(err, erase.ErrErased)) {
		_, pushErr := s.push(ctx, &pulled, true)
		isCrossed := errors.Is(pushErr, erase.ErrErased) // the push's hint would say to pull
		isDenied := errors.Is(pushErr, repo.ErrNotPermitted) || errors.Is(pushErr, plumbing.ErrProtected)
		if pushErr != nil && !isCrossed && !isDenied && !errors.Is(pushErr, plumbing.ErrBeyond) { // else the pull has the better hint
			return pushErr
		}
		if isCrossed {
			pulled, err = s.pullCrossed(ctx)
		} else {
			pulled, err = s.pull(ctx, false)
		}
	}
	if err != nil && !errors.Is(err, ref.ErrNotFound) { // otherwise the push creates the branch there
		return err
	}
	for _, c := range pulled.Fetched.Conflicts {
		s.Listener.TagDiffers(c)
	}
	hasCommits := err != nil || pulled.Block != pulled.Source
	if s.SkipsPush || !hasCommits && len(pulled.UnsentTags) == 0 && !pulled.Fetched.OwesPurge {
		return nil
	}

	isLevel, err := s.push(ctx, &pulled, hasCommits)
	if err != nil || isLevel {
		return err
	}
	if pulled, err = s.pull(ctx, false); err != nil || !pulled.IsApart {
		return err
	}
	remote, prepare := string(pulled.Fetched.Remote), ""
	if remote == "" {
		remote, prepare = "NAME", "aergo remote add NAME PATH && aergo fetch NAME && "
	}
	err = fmt.Errorf("%w: the remote has all your changes, but has other rows, and your branch cannot follow it", repo.ErrConflict)
	return hint.With(err, fmt.Sprintf("if you trust its commits, take them: %saergo reset --hard %s/%s", prepare, remote, pulled.Target))
}

// pull pulls, and tells the listener if that has changed anything.
func (s *SyncRound) pull(ctx context.Context, extendsErasures bool) (repo.PullResult, error) {
	pulled, err := s.API.Pull(ctx, repo.PullRequest{
		Remote: s.Remote, Branch: s.Branch, IsSync: true, ExtendsErasures: extendsErasures, HoldsFailed: s.HoldsFailed,
	})
	s.reportRights(pulled.Fetched.Rights)
	if err != nil || pulled.UpToDate && len(pulled.Fetched.Tags)+len(pulled.Fetched.Removed) == 0 {
		return pulled, err
	}
	shape.NameFields(ctx, s.API, pulled.Excluded)
	return pulled, s.Listener.Pulled(pulled)
}

// pullCrossed pulls from a remote that has refused a push for its own erasure. If the user is sending an
// erasure too, that cannot arrive until they have extended both.
func (s *SyncRound) pullCrossed(ctx context.Context) (repo.PullResult, error) {
	status, err := s.API.Status(ctx)
	if err != nil {
		return repo.PullResult{}, err
	}
	pulled, err := s.pull(ctx, status.HasUnsentErasure)
	if errors.Is(err, erase.ErrErased) && !errors.Is(err, erase.ErrNeedsSignature) {
		err = hint.With(err, "each side has work with a value that the other has erased: run aergo clone for a new "+
			"clone, and repeat your unpushed changes and the erasure there")
	}
	return pulled, err
}

// push sends the commits and tags that the remote lacked at the pull. It fails if the remote keeps values
// that were erased here. isLevel reports that another pull would have nothing to bring or to compare.
func (s *SyncRound) push(ctx context.Context, pulled *repo.PullResult, hasCommits bool) (isLevel bool, _ error) {
	pushed, err := s.API.Push(ctx, repo.PushRequest{Remote: s.Remote, Branch: s.Branch, HoldsFailed: s.HoldsFailed})
	s.reportRights(pushed.Rights)
	switch {
	case !hasCommits && errors.Is(err, repo.ErrNotPermitted): // a reader may have tags of their own
		for _, t := range pulled.UnsentTags {
			pushed.Conflicts = append(pushed.Conflicts, repo.TagConflict{Name: t.Name, Theirs: t.Block})
		}
	case pulled.HasAllWork && errors.Is(err, plumbing.ErrProtected): // there is nothing to propose
		return true, checkErasuresTaken(pulled, &pushed)
	case err != nil:
		return false, err
	case pushed.Created || !pushed.UpToDate || pushed.LocalMoved || len(pushed.Tags)+len(pushed.Proposals) > 0:
		if err := s.Listener.Pushed(pushed); err != nil {
			return false, err
		}
	}
	isLevel = pushed.LocalMoved || pushed.Block == pushed.Source || s.Branch != "" && s.Branch != pulled.Target
	for _, c := range pushed.Conflicts {
		if c.Ours.IsZero() {
			s.Listener.TagDiffers(c)
		} else { // a pull reports it, or takes the origin's tag
			isLevel = false
		}
	}
	if err := checkErasuresTaken(pulled, &pushed); err != nil {
		return false, err
	}
	return isLevel, pushed.Behind
}

func checkErasuresTaken(pulled *repo.PullResult, pushed *repo.PushResult) error {
	for _, t := range pulled.UnsentErasures {
		if !slices.Contains(pushed.Tags, t) {
			err := fmt.Errorf("%w: the remote has refused the erasure %s, and keeps its values", repo.ErrNotPermitted, t.Name)
			return hint.With(err,
				"ask an administrator to run aergo sync, if their clone has it; or else to run aergo erase there, and then run aergo clone again")
		}
	}
	return nil
}

func (s *SyncRound) writeEach(ctx context.Context, t *Tree) error {
	done, err := t.Update(ctx, Cause{HeadMoved: true})
	for i := range done {
		f := &done[i]
		switch {
		case f.Left == nil:
			s.Listener.Written(f)
		case !errors.Is(f.Left, copies.ErrQuestion): // stageEach has reported a question
			s.report(fmt.Errorf("%s was not updated: %w", f.Path, f.Left))
		}
	}
	return err
}
