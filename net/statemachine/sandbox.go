package statemachine

import (
	"context"
	"errors"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"

	"aergo/branch"
	"aergo/branch/erasure"
	"aergo/consensus/directorytree"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Sandbox is a view of the repository with the refs of a given Tree of Life, regardless of the repository's
// own refs. Changes in it move refs only in memory, and write new objects to the repository's store. So
// delegates make and check blocks with the same code as any other user, and nothing has to be undone if the
// other delegates reject a block.
//
// A Sandbox is not safe for concurrent use. After an error its state is undefined, and it must be replaced.
type Sandbox struct {
	home *plumbing.Repository
	repo *plumbing.Repository // home's objects, with refs in memory
	at   *directorytree.Tree
	uses int // calls of MoveTo since the files in memory were made

	erasing   []ref.Tag               // tags of erasures that may not be final here; see IsErasing
	due       []governance.SystemCall // see SetDue
	seated    []key.Public            // see SetSeated
	payments  []payment               // for the operations of this turn
	submitted []object.Hash           // the blocks of this turn that have no caller, and need no payment

	refs      *directorytree.Tree // the refs as current last read them
	edited    []ref.Name          // refs that may have changed since then
	headTimes map[object.Hash]uint64
	sizer     blockSizer
	isSerial  map[object.Hash]bool // by waiting batch; see sortByTips
}

// Sandbox returns a [Sandbox] that shows the repository with the branches, tags and Directory block of the
// given tree. The error wraps ErrAbsent if the tree names blocks that this node does not have.
func (m Machine) Sandbox(ctx context.Context, at *directorytree.Tree) (*Sandbox, error) {
	s := &Sandbox{home: m.Inside()}
	return s, s.MoveTo(ctx, at)
}

// MoveTo sets the sandbox's branches, tags and Directory to the given Tree of Life. It discards the calls set
// by [Sandbox.SetDue], and the payments collected for the delegate's current turn. The error wraps ErrAbsent
// if the tree names blocks that are not in the repository.
func (s *Sandbox) MoveTo(ctx context.Context, to *directorytree.Tree) error {
	// Start afresh periodically, because the in-memory operation log grows with each use.
	if s.repo == nil || s.uses == s.home.Opts.Limits.SandboxUses || s.repo.Config().Owner != s.home.Config().Owner {
		if err := s.clear(ctx, to); err != nil {
			return err
		}
	}
	s.uses++
	s.due, s.payments, s.submitted = nil, nil, nil
	if s.at == to {
		return nil
	}
	change := directorytree.Diff(s.at, to)
	if err := checkPresent(ctx, s.home, &change); err != nil {
		return err
	}
	if !change.Service.IsZero() {
		if err := s.setDirectory(to.Service); err != nil {
			return err
		}
	}
	if err := s.setRefs(ctx, to, &change); err != nil {
		return err
	}
	for _, t := range change.Tags {
		if strings.HasPrefix(string(t.Name), erasure.Prefix) {
			s.erasing = append(s.erasing, t)
		}
	}
	s.at = to
	return nil
}

// clear replaces the sandbox's in-memory files with fresh ones. Afterwards the sandbox has no branches or
// tags, and has the Directory that the given Tree of Life names.
func (s *Sandbox) clear(ctx context.Context, to *directorytree.Tree) error {
	var err error
	if s.repo, err = s.home.Overlay(ctx, &overlay{Filesystem: s.home.FS, memory: memfs.New()}, s.datedHeads); err != nil {
		return err
	}
	if err := s.setDirectory(to.Service); err != nil {
		return err
	}
	s.at, s.uses = directorytree.NewTree(to.Service, "", nil, nil), 0
	s.refs, s.edited = s.at, nil
	return nil
}

// setDirectory sets the newest block of the Directory.
func (s *Sandbox) setDirectory(head object.Hash) error {
	c := s.repo.Config()
	c.Head = head
	s.repo.SetConfig(c)
	return plumbing.WriteConfig(s.repo.FS, c)
}

func (s *Sandbox) setRefs(ctx context.Context, to *directorytree.Tree, change *directorytree.Change) error {
	refs := s.repo.Refs
	for _, name := range change.Removed {
		b, isBranch := s.at.Branch(name)
		t, isTag := s.at.Tag(name)
		if isBranch {
			if err := refs.DeleteBranch(ctx, b); err != nil {
				return err
			}
		}
		if isTag {
			if err := refs.DeleteTag(ctx, t); err != nil {
				return err
			}
		}
	}
	for _, b := range change.Branches {
		old, _ := s.at.Branch(b.Name)
		if err := refs.SetBranch(ctx, old, b); err != nil {
			return err
		}
	}
	for _, t := range change.Tags {
		old, _ := s.at.Tag(t.Name)
		if err := refs.SetTag(ctx, old, t); err != nil {
			return err
		}
	}
	now, err := refs.Head(ctx)
	if err = plumbing.Ignore(err, ref.ErrNotFound); err != nil || now.Branch == to.Default {
		return err
	}
	return refs.SetHead(ctx, now, ref.Head{Branch: to.Default})
}

// commit takes a snapshot (a [directorytree.Tree]) of the sandbox's current refs, records it as the sandbox's
// state, and returns it.
func (s *Sandbox) commit(ctx context.Context) (*directorytree.Tree, error) {
	next, err := s.current(ctx)
	if err != nil {
		return nil, err
	}
	if change := directorytree.Diff(s.at, next); !change.IsEmpty() {
		s.at, s.payments = next, nil
		walk.Retain(s.home, next)
		s.home.ForgetOverlayRefs()
	}
	return s.at, nil
}

// current returns the sandbox's current branches, tags and Directory as a Tree of Life. It rereads only the
// refs that have changed since the last call.
func (s *Sandbox) current(ctx context.Context) (*directorytree.Tree, error) {
	refs, c := s.repo.Refs, directorytree.Change{Service: s.repo.Config().DirectoryHead(), Default: s.at.Default}
	s.edited = append(s.edited, refs.Edited()...)
	slices.Sort(s.edited)
	for _, name := range slices.Compact(s.edited) {
		c.Removed = append(c.Removed, name) // a branch or tag below takes precedence
		b, err := refs.Branch(ctx, name)
		if err == nil {
			c.Branches = append(c.Branches, b)
		} else if !errors.Is(err, ref.ErrNotFound) {
			return nil, err
		}
		t, err := refs.Tag(ctx, name)
		if err == nil {
			c.Tags = append(c.Tags, t)
		} else if !errors.Is(err, ref.ErrNotFound) {
			return nil, err
		}
	}
	if len(c.Removed) > 0 || c.Service != s.refs.Service || c.Default != s.refs.Default {
		s.refs = s.refs.With(c)
	}
	s.edited = nil
	return s.refs, nil
}

// datedHeads returns the heads of all branches, each once, with the times that the blocks state.
func (s *Sandbox) datedHeads(ctx context.Context, l *branch.Ledger) ([]plumbing.DatedBlock, error) {
	now, err := s.current(ctx)
	if err != nil {
		return nil, err
	}
	times := map[object.Hash]uint64{}
	var out []plumbing.DatedBlock
	for b := range now.Branches() {
		if _, twice := times[b.Head]; twice {
			continue
		}
		at, known := s.headTimes[b.Head]
		if !known {
			head, err := l.Block(ctx, b.Head)
			if err != nil {
				return nil, err
			}
			at = head.TimeMillis
		}
		times[b.Head] = at
		out = append(out, plumbing.DatedBlock{ID: b.Head, TimeMillis: at})
	}
	s.headTimes = times
	return out, nil
}

// overlay is a repository's folder with an in-memory replacement for the files that change with every
// operation.
type overlay struct {
	billy.Filesystem
	memory billy.Filesystem
}

// inMemory lists the top-level files and folders that an overlay holds in memory.
var inMemory = [...]string{
	plumbing.RefsFolder, plumbing.PoolsFolder, plumbing.InboxesFolder, plumbing.OperationsFile,
	plumbing.OperationsNote, plumbing.IntentFile, plumbing.ConfigFile,
}

// fsFor returns the file system that holds the named file.
func (o *overlay) fsFor(name string) billy.Filesystem {
	first, _, _ := strings.Cut(strings.TrimPrefix(path.Clean("/"+name), "/"), "/")
	if slices.Contains(inMemory[:], strings.TrimSuffix(first, ".new")) {
		return o.memory
	}
	return o.Filesystem
}

// Create implements billy.Filesystem.
func (o *overlay) Create(name string) (billy.File, error) { return o.fsFor(name).Create(name) }

// Open implements billy.Filesystem.
func (o *overlay) Open(name string) (billy.File, error) { return o.fsFor(name).Open(name) }

// OpenFile implements billy.Filesystem.
func (o *overlay) OpenFile(name string, flag int, perm os.FileMode) (billy.File, error) {
	return o.fsFor(name).OpenFile(name, flag, perm)
}

// Stat implements billy.Filesystem.
func (o *overlay) Stat(name string) (os.FileInfo, error) { return o.fsFor(name).Stat(name) }

// Lstat implements billy.Filesystem.
func (o *overlay) Lstat(name string) (os.FileInfo, error) { return o.fsFor(name).Lstat(name) }

// Rename implements billy.Filesystem. No file moves between disk and memory.
func (o *overlay) Rename(from, to string) error { return o.fsFor(from).Rename(from, to) }

// Remove implements billy.Filesystem.
func (o *overlay) Remove(name string) error { return o.fsFor(name).Remove(name) }

// ReadDir implements billy.Filesystem.
func (o *overlay) ReadDir(name string) ([]os.FileInfo, error) { return o.fsFor(name).ReadDir(name) }

// MkdirAll implements billy.Filesystem.
func (o *overlay) MkdirAll(name string, perm os.FileMode) error {
	return o.fsFor(name).MkdirAll(name, perm)
}

// Chroot implements billy.Filesystem.
func (o *overlay) Chroot(name string) (billy.Filesystem, error) { return o.fsFor(name).Chroot(name) }
