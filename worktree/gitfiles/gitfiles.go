// Package gitfiles knows which files a clone leaves to git.
//
// A repository may lie at the top of the git work tree whose history it imports. Then git pull changes a
// file, and import-git brings the same change to its table. If aergo took the file for a working file too,
// a new row without a key would count twice. So git is the only writer of such a file: the clone keeps no
// record of it, and neither reads nor writes it.
//
// That follows from the two histories, and needs no run of import-git in the folder. So it holds for the
// folders of release 0.6, and for those that pull what a job has imported.
package gitfiles

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"aergo/internal/gitcmd"
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/worktree/disk"
	"aergo/worktree/filename"
	"aergo/worktree/owner"
	"aergo/worktree/record"
	"aergo/worktree/tracking"
)

// Followed are the files that one clone leaves to git.
type Followed struct {
	api      repo.API
	disk     *disk.Folder
	record   *record.Record
	tracking *tracking.Files
	update   Update
}

// An Update calls fn with the record locked and read again, and then saves it.
type Update func(ctx context.Context, fn func() error) error

// New returns the files that a clone leaves to git.
func New(api repo.API, folder *disk.Folder, r *record.Record, files *tracking.Files, update Update) *Followed {
	return &Followed{api, folder, r, files, update}
}

// maxCommits is how many imported commits are looked up in git, which may not have fetched the newest.
const maxCommits = 64

// Refresh brings the record up to date with the checked-out branch, and gives up the working files that have
// become git's.
func (g *Followed) Refresh(ctx context.Context) error {
	if g.record.IsUnderRepair {
		return nil
	}
	if !gitcmd.IsTop(g.disk.Root.Name()) {
		g.record.Git = nil
		return nil
	}
	head, err := g.api.Resolve(ctx, "HEAD")
	if err != nil {
		return err
	}
	if g.record.Git == nil || head.Height == 0 { // an import may have been undone
		g.record.Git = &record.Git{}
	}
	r := g.record.Git
	heads := []object.Hash{head.ID}
	if r.Head.IsZero() && head.Height > 0 { // the running command may have just renamed or deleted a file
		heads = append(g.shownBlocks(ctx), head.ID)
	}
	for _, id := range heads {
		if err := g.findImports(ctx, id); err != nil {
			return err
		}
	}
	if len(r.Commits) > 0 && g.hasAnyCommit(ctx) {
		r.IsShared, r.Commits = true, nil
	}

	for name, w := range g.record.AllFiles() {
		if !filename.IsOtherTable(name) && (r.Has(name) || r.Has(w.RenamedFrom)) {
			g.release(name)
		}
	}
	return nil
}

// shownBlocks returns the blocks that the working files show, as far as they still exist.
func (g *Followed) shownBlocks(ctx context.Context) (ids []object.Hash) {
	shown := lists.Set(slices.Collect(maps.Values(g.record.AllFiles())), func(w *record.File) string { return w.Shows.Block })
	for _, id := range slices.Sorted(maps.Keys(shown)) {
		if b, err := g.api.Resolve(ctx, id); err == nil {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// release gives up a working file. It may show changes that were made here, just like an exported file.
func (g *Followed) release(name string) {
	if w := g.record.Files[name]; w != nil {
		g.record.AddExport(g.disk.Absolute(name), record.Export{Table: w.Table, Block: w.Shows.Block})
	}
	g.record.Forget(name)
}

var errSearched = errors.New("searched")

// findImports adds the files of the imported blocks that head has. An imported block has only imported
// ancestors, and all the files of its git commit, so the search ends at such a block on every path.
func (g *Followed) findImports(ctx context.Context, head object.Hash) error {
	api, r := g.api, g.record.Git
	if head == r.Head {
		return nil
	}
	req, wantsOne := repo.LogRequest{Rev: head.String(), Merged: true}, false
	if common, err := api.Resolve(ctx, r.Head.String()+"..."+head.String()); err == nil { // r.Head may be zero, or gone
		wantsOne = common.ID != r.Head && len(r.Paths) > 0 // an older commit may have other names
		if !wantsOne {
			req.Without = r.Head.String()
		}
	}

	var newest []repo.Block
	var commits []string
	open := map[object.Hash]bool{head: true}
	err := api.SearchLog(ctx, req, func(b repo.Block) error {
		if b.Imported.Commit == "" {
			for _, parent := range b.Parents {
				open[parent] = true
			}
		} else {
			commits = append(commits, b.Imported.Commit)
			if open[b.ID] {
				newest = append(newest, b)
			}
		}
		delete(open, b.ID)
		if wantsOne && len(newest) > 0 || len(open) == 0 && (r.IsShared || len(commits) >= maxCommits) {
			return errSearched
		}
		return nil
	})
	if err != nil && !errors.Is(err, errSearched) && !errors.Is(err, repo.ErrBeyond) {
		return err
	}

	for i := range newest {
		files, err := tracking.WithPlainAt(ctx, api, newest[i].ID.String())
		if err != nil && !errors.Is(err, repo.ErrBeyond) {
			return err
		}
		r.Paths = slices.Compact(slices.Sorted(slices.Values(slices.AppendSeq(r.Paths, maps.Keys(files)))))
		r.IsSelection = r.IsSelection || newest[i].Imported.IsSelection
	}
	if !r.IsShared {
		commits = append(commits, r.Commits...)
		r.Commits = commits[:min(len(commits), maxCommits)]
	}
	r.Head = head
	return nil
}

// hasAnyCommit reports whether git has one of the imported commits.
func (g *Followed) hasAnyCommit(ctx context.Context) bool {
	cmd := gitcmd.CommandAt(ctx, g.disk.Root.Name(), "cat-file", "--batch-check=%(objecttype)")
	ids := slices.DeleteFunc(slices.Clone(g.record.Git.Commits), func(id string) bool { return !gitcmd.IsObjectID(id) })
	cmd.Stdin, cmd.Env = strings.NewReader(strings.Join(ids, "\n")+"\n"), append(cmd.Env, "GIT_NO_LAZY_FETCH=1")
	types, _ := gitcmd.Output(cmd) // a git that does not run writes no files
	return slices.Contains(strings.Split(string(types), "\n"), "commit")
}

// Awaited returns a test for the untracked files that the next import will bring.
func (g *Followed) Awaited(ctx context.Context) func(name string) bool {
	var inGit map[string]bool
	return func(name string) bool {
		r := g.record.Git
		if r == nil || !r.IsShared || r.IsSelection || !filename.IsData(name) || slices.Contains(r.TakenOver, name) {
			return false
		}
		if inGit == nil {
			inGit = map[string]bool{}
			names, _ := gitcmd.Output(gitcmd.CommandAt(ctx, g.disk.Root.Name(), "ls-tree", "-r", "-z", "--name-only", "HEAD")) // as above
			for name := range strings.SplitSeq(string(names), "\x00") {
				inGit[name] = true
			}
		}
		return inGit[name]
	}
}

// Admit fails if one of the files that the user wants to add is git's, unless they take it over.
func (g *Followed) Admit(ctx context.Context, names []string, takesOver bool) error {
	r := g.record.Git
	if r == nil || !r.IsShared {
		return nil
	}
	tracked, err := g.tracking.ReadAll(ctx)
	if err != nil {
		return err
	}
	isAwaited := g.Awaited(ctx)
	for _, name := range names {
		if !r.Has(name) && (tracked[name] != "" || !isAwaited(name)) {
			continue
		}
		if !takesOver {
			return owner.LeftToGitError(name)
		}
		r.TakenOver = append(r.TakenOver, filename.Path(name))
	}
	return nil
}

// A File is a tracked file that a clone leaves to git.
type File struct {
	Path  string `json:"file"`
	Table string `json:"table"`
}

// List returns the files that the branch tracks, sorted by path.
func (g *Followed) List(ctx context.Context) (files []File, _ error) {
	r := g.record.Git
	if r == nil || !r.IsShared {
		return nil, nil
	}
	tracked, err := g.tracking.ReadAll(ctx)
	for _, name := range slices.Sorted(maps.Keys(tracked)) {
		if r.Has(name) {
			files = append(files, File{name, tracked[name]})
		}
	}
	return files, err
}

// CheckImport fails if the file at an absolute path is git's, and the table is the one that follows it.
func (g *Followed) CheckImport(ctx context.Context, absolute, tableName string) error {
	files, err := g.List(ctx)
	for _, f := range files {
		if f.Table == tableName && disk.IsSameFile(g.disk.Absolute(f.Path), absolute) {
			return owner.LeftToGitError(f.Path)
		}
	}
	return err
}

// A Handover says how aergo has used a file that git's history is about to change.
type Handover struct {
	WasWorkingFile bool
	// Shown are the blocks whose rows aergo has written into the file, or has read from it, in any work tree.
	Shown []string
}

// HandOver is called before an import, and leaves the given files to git: also those that were taken over, or
// that are working files in a work tree outside the clone's folder. Their paths are git's. head is the
// branch's, which has no uncommitted changes.
func (g *Followed) HandOver(ctx context.Context, files []File, head object.Hash) (map[File]Handover, error) {
	all := map[File]Handover{}
	if !g.record.HasFiles() && len(g.record.Exports) == 0 && g.record.Git == nil {
		return all, nil
	}
	return all, g.update(ctx, func() error {
		for _, f := range files {
			var done Handover
			if r := g.record.Git; r != nil {
				r.TakenOver = slices.DeleteFunc(r.TakenOver, func(name string) bool { return name == f.Path })
			}
			for name, w := range g.record.AllFiles() {
				if name == f.Path && g.record.Git.Has(name) || filename.IsExternal(name) && w.Table == f.Table && f.isAt(name) {
					done.WasWorkingFile = true
					g.release(name)
				}
			}
			for at, x := range g.record.Exports {
				if x.Table != f.Table || !f.isAt(at) {
					continue
				}
				if isDiscarded(ctx, x, at) {
					delete(g.record.Exports, at)
					if x.Before == nil {
						continue
					}
					x = *x.Before
				}
				if x.Block == "" { // its changes have been committed since
					x.Block = head.String()
				}
				g.record.Exports[at], done.Shown = x, append(done.Shown, x.Block)
			}
			all[f] = done
		}
		return nil
	})
}

// ForgetExports forgets that tables were exported into files, unless git has yet to commit such a file.
func (g *Followed) ForgetExports(ctx context.Context, files []File) error {
	return g.update(ctx, func() error {
		for _, f := range files {
			maps.DeleteFunc(g.record.Exports, func(at string, x record.Export) bool {
				return x.Table == f.Table && f.isAt(at) && isCommitted(ctx, at)
			})
		}
		return nil
	})
}

// isCommitted reports whether a file in a work tree of git is known to have no uncommitted changes.
func isCommitted(ctx context.Context, absolute string) bool {
	args := []string{"--no-optional-locks", "--literal-pathspecs", "status", "--porcelain", "--", filepath.Base(absolute)}
	changes, err := gitcmd.Output(gitcmd.CommandAt(ctx, filepath.Dir(absolute), args...))
	return err == nil && len(changes) == 0
}

// isAt reports whether an absolute path is that of f in some work tree.
func (f File) isAt(absolute string) bool {
	top, ok := strings.CutSuffix(absolute, filepath.FromSlash("/"+f.Path))
	return ok && gitcmd.IsTop(top+string(filepath.Separator))
}
