package worktree

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"aergo/internal/gitcmd"
	"aergo/repo"
	"aergo/repo/object"
)

// GitFiles are the files that a clone leaves to git.
//
// A repository may lie at the top of the git work tree whose history it imports. Then git pull changes a
// file, and import-git brings the same change to its table. If aergo took the file for a working file too,
// a new row without a key would count twice. So git is the only writer of such a file: the clone keeps no
// record of it, and neither reads nor writes it.
//
// That follows from the two histories, and needs no run of import-git in the folder. So it holds for the
// folders of release 0.6, and for those that pull what a job has imported.
type GitFiles struct{ tree *Tree }

// GitFilesOf returns the files that a tree leaves to git.
func GitFilesOf(t *Tree) GitFiles { return GitFiles{t} }

// gitRecord says which files are git's. A clone has one only if it lies at the top of a git work tree.
type gitRecord struct {
	Head    object.Hash `json:"head"`              // how far the history has been searched for imports
	Paths   []string    `json:"paths,omitempty"`   // the files that these have brought, sorted
	Commits []string    `json:"commits,omitempty"` // some of their git commits, until IsShared is set
	// IsShared is set if the work tree has one of the imported commits. Otherwise it is an unrelated one.
	IsShared    bool     `json:"shared,omitempty"`
	IsSelection bool     `json:"selection,omitempty"` // see object.Imported
	TakenOver   []string `json:"taken_over,omitempty"`
}

// maxCommits is how many imported commits are looked up in git, which may not have fetched the newest.
const maxCommits = 64

func (r *gitRecord) has(name string) bool {
	if r == nil || !r.IsShared {
		return false
	}
	_, isImported := slices.BinarySearch(r.Paths, pathOf(name))
	return isImported && !slices.Contains(r.TakenOver, pathOf(name))
}

func leftToGitError(name string) error {
	const reason = "it is followed through git, so its edits would count twice"
	return fmt.Errorf("%s: %w", name, &OwnerError{Path: name, Reason: reason, Problem: LeftToGit})
}

// refresh brings the record up to date with the checked-out branch, and gives up the working files that have
// become git's.
func (g GitFiles) refresh(ctx context.Context) error {
	t := g.tree
	if t.isRepairing {
		return nil
	}
	if !gitcmd.IsTop(t.root.Name()) {
		t.record.Git = nil
		return nil
	}
	head, err := t.api.Resolve(ctx, "HEAD")
	if err != nil {
		return err
	}
	if t.record.Git == nil || head.Height == 0 { // an import may have been undone
		t.record.Git = &gitRecord{}
	}
	r := t.record.Git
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

	for name, w := range t.record.allFiles() {
		if !isOtherTable(name) && (r.has(name) || r.has(w.RenamedFrom)) {
			g.release(name)
		}
	}
	return nil
}

// shownBlocks returns the blocks that the working files show, as far as they still exist.
func (g GitFiles) shownBlocks(ctx context.Context) (ids []object.Hash) {
	shown := map[string]bool{}
	for _, w := range g.tree.record.allFiles() {
		shown[w.Shows.Block] = true
	}
	for _, id := range sortedPaths(shown) {
		if b, err := g.tree.api.Resolve(ctx, id); err == nil {
			ids = append(ids, b.ID)
		}
	}
	return ids
}

// release gives up a working file. It may show changes that were made here, just like an exported file.
func (g GitFiles) release(name string) {
	t := g.tree
	if w := t.record.Files[name]; w != nil {
		t.record.addExport(t.absolute(name), export{Table: w.Table, Block: w.Shows.Block})
	}
	t.forget(name)
}

var errSearched = errors.New("searched")

// findImports adds the files of the imported blocks that head has. An imported block has only imported
// ancestors, and all the files of its git commit, so the search ends at such a block on every path.
func (g GitFiles) findImports(ctx context.Context, head object.Hash) error {
	api, r := g.tree.api, g.tree.record.Git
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
		files, err := TrackedWithPlain(ctx, api, newest[i].ID.String())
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
func (g GitFiles) hasAnyCommit(ctx context.Context) bool {
	cmd := gitcmd.CommandAt(ctx, g.tree.root.Name(), "cat-file", "--batch-check=%(objecttype)")
	ids := slices.DeleteFunc(slices.Clone(g.tree.record.Git.Commits), func(id string) bool { return !gitcmd.IsObjectID(id) })
	cmd.Stdin, cmd.Env = strings.NewReader(strings.Join(ids, "\n")+"\n"), append(cmd.Env, "GIT_NO_LAZY_FETCH=1")
	types, _ := gitcmd.Output(cmd) // a git that does not run writes no files
	return slices.Contains(strings.Split(string(types), "\n"), "commit")
}

// awaited returns a test for the untracked files that the next import will bring.
func (g GitFiles) awaited(ctx context.Context) func(name string) bool {
	var inGit map[string]bool
	return func(name string) bool {
		r := g.tree.record.Git
		if r == nil || !r.IsShared || r.IsSelection || !IsDataFile(name) || slices.Contains(r.TakenOver, name) {
			return false
		}
		if inGit == nil {
			inGit = map[string]bool{}
			names, _ := gitcmd.Output(gitcmd.CommandAt(ctx, g.tree.root.Name(), "ls-tree", "-r", "-z", "--name-only", "HEAD")) // as above
			for name := range strings.SplitSeq(string(names), "\x00") {
				inGit[name] = true
			}
		}
		return inGit[name]
	}
}

// admit fails if one of the files that the user wants to add is git's, unless they take it over.
func (g GitFiles) admit(ctx context.Context, names []string, req Request) error {
	r := g.tree.record.Git
	if r == nil || !r.IsShared {
		return nil
	}
	tracked, err := g.tree.allTracked(ctx)
	if err != nil {
		return err
	}
	isAwaited := g.awaited(ctx)
	for _, name := range names {
		if !r.has(name) && (tracked[name] != "" || !isAwaited(name)) {
			continue
		}
		if !req.TakeOver {
			return leftToGitError(name)
		}
		r.TakenOver = append(r.TakenOver, pathOf(name))
	}
	return nil
}

// A GitFile is a tracked file that a clone leaves to git.
type GitFile struct {
	Path  string `json:"file"`
	Table string `json:"table"`
}

// List returns the files that the branch tracks, sorted by path.
func (g GitFiles) List(ctx context.Context) (files []GitFile, _ error) {
	r := g.tree.record.Git
	if r == nil || !r.IsShared {
		return nil, nil
	}
	tracked, err := g.tree.allTracked(ctx)
	for _, name := range sortedPaths(tracked) {
		if r.has(name) {
			files = append(files, GitFile{name, tracked[name]})
		}
	}
	return files, err
}

// CheckImport fails if the file at an absolute path is git's, and the table is the one that follows it.
func (g GitFiles) CheckImport(ctx context.Context, absolute, tableName string) error {
	files, err := g.List(ctx)
	for _, f := range files {
		if f.Table == tableName && isSameFile(g.tree.absolute(f.Path), absolute) {
			return leftToGitError(f.Path)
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
func (g GitFiles) HandOver(ctx context.Context, files []GitFile, head object.Hash) (map[GitFile]Handover, error) {
	t, all := g.tree, map[GitFile]Handover{}
	if !t.HasFiles() && len(t.record.Exports) == 0 && t.record.Git == nil {
		return all, nil
	}
	return all, t.update(ctx, func() error {
		for _, f := range files {
			var done Handover
			if r := t.record.Git; r != nil {
				r.TakenOver = slices.DeleteFunc(r.TakenOver, func(name string) bool { return name == f.Path })
			}
			for name, w := range t.record.allFiles() {
				if name == f.Path && t.record.Git.has(name) || isExternal(name) && w.Table == f.Table && f.isAt(name) {
					done.WasWorkingFile = true
					g.release(name)
				}
			}
			for at, x := range t.record.Exports {
				if x.Table != f.Table || !f.isAt(at) {
					continue
				}
				if x.isDiscarded(ctx, at) {
					delete(t.record.Exports, at)
					if x.Before == nil {
						continue
					}
					x = *x.Before
				}
				if x.Block == "" { // its changes have been committed since
					x.Block = head.String()
				}
				t.record.Exports[at], done.Shown = x, append(done.Shown, x.Block)
			}
			all[f] = done
		}
		return nil
	})
}

// ForgetExports forgets that tables were exported into files, unless git has yet to commit such a file.
func (g GitFiles) ForgetExports(ctx context.Context, files []GitFile) error {
	t := g.tree
	return t.update(ctx, func() error {
		for _, f := range files {
			maps.DeleteFunc(t.record.Exports, func(at string, x export) bool { return x.Table == f.Table && f.isAt(at) && isCommitted(ctx, at) })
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
func (f GitFile) isAt(absolute string) bool {
	top, ok := strings.CutSuffix(absolute, filepath.FromSlash("/"+f.Path))
	return ok && gitcmd.IsTop(top+string(filepath.Separator))
}
