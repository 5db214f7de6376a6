package remote

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"aergo/branch"
	"aergo/internal/problem"
	"aergo/ops/blobstore"
	"aergo/ops/exchange"
	"aergo/ops/filetable"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/table"
	"aergo/table/value"
)

// Blocks do not lead to the contents of files. Contents are fetched before the refs that name them move, so
// that a visible row always has its files. Only a clone is created first, and fetches them afterwards.

// ErrNetworkFiles says that too many delegates run versions that do not support files.
var ErrNetworkFiles = problem.New("remote.network-files", "the network takes no files yet")

// FilesRequest asks for the contents of files.
type FilesRequest struct {
	Remote string           // a remote's name, or a path; empty for all remotes
	Files  []object.FileRef // empty for those that this clone is to have
}

// FilesFetched counts the files of a fetch.
type FilesFetched struct {
	Files   uint64 // that were not here
	Missing uint64 // of them, those that no remote has
}

// Filing keeps files as rows of tables, and fetches their contents.
type Filing interface {
	filetable.Door
	FetchFiles(ctx context.Context, req FilesRequest) (FilesFetched, error)
}

// FileVerbs are the verbs about files, of this package and filetable, on one repository.
type FileVerbs struct {
	filetable.Verbs
	in *plumbing.Repository
}

// FilesOf returns the verbs on a repository.
func FilesOf(r *plumbing.Repository) FileVerbs { return FileVerbs{filetable.Of(r), r} }

// FetchFiles fetches the contents of files from remotes.
func (v FileVerbs) FetchFiles(ctx context.Context, req FilesRequest) (FilesFetched, error) {
	var out FilesFetched
	wanted := blobstore.SetOf(req.Files...)
	if len(req.Files) == 0 {
		var err error
		if wanted, err = filesToHave(ctx, v.in); err != nil {
			return out, err
		}
	}
	lacking, err := blobstore.Lacking(ctx, v.in, wanted)
	if err != nil {
		return out, err
	}
	left := blobstore.SetOf(slices.Collect(maps.Keys(lacking))...)
	out.Files = uint64(len(left))
	remotes := []string{req.Remote}
	if req.Remote == "" {
		remotes = nil
		for name := range v.in.Config().Remotes {
			remotes = append(remotes, string(name))
		}
		slices.Sort(remotes)
	}
	var failed error
	for _, name := range remotes {
		if len(left) == 0 {
			break
		}
		missing, err := v.from(ctx, name, left)
		if err != nil {
			if ctx.Err() != nil {
				return out, err
			}
			failed = errors.Join(failed, err) // another remote may have them
			continue
		}
		left = blobstore.SetOf(missing...)
	}
	out.Missing = uint64(len(left))
	if len(left) > 0 && failed != nil {
		return out, failed
	}
	if len(req.Files) == 0 && len(left) == 0 {
		return out, blobstore.SetIncomplete(v.in, false)
	}
	return out, nil
}

// from takes files from one remote.
func (v FileVerbs) from(ctx context.Context, name string, files blobstore.Set) ([]object.FileRef, error) {
	other, _, err := dial(ctx, v.in, name)
	if err != nil {
		return nil, err
	}
	defer other.Close()
	return blobstore.Fetch(ctx, v.in, other.Objects(), files)
}

// filesToHave returns the files whose contents a repository is to have.
func filesToHave(ctx context.Context, r *plumbing.Repository) (blobstore.Set, error) {
	pattern := r.Config().Files
	switch pattern {
	case plumbing.NoFiles:
		return blobstore.Set{}, nil
	case "":
		return walk.Files(ctx, r)
	}
	out := blobstore.Set{}
	heads, err := r.BranchHeads(ctx)
	if err != nil {
		return nil, err
	}
	slices.SortFunc(heads, object.Hash.Compare)
	for _, head := range slices.Compact(heads) {
		at := head.String()
		tables, err := query.Tables(ctx, r, at)
		if err != nil {
			return nil, err
		}
		for _, t := range tables {
			schema, err := query.Schema(ctx, r, t.Name, at)
			if err != nil {
				return nil, err
			}
			if schema == nil || !slices.ContainsFunc(schema.Columns, isFile) || len(schema.Key) != 1 {
				continue
			}
			err = filetable.List(ctx, r, filetable.ListRequest{Table: t.Name, At: at}, func(f filetable.File) error {
				if filetable.Matches(pattern, f.Path) {
					return out.Add(f.Ref())
				}
				return nil
			})
			if err != nil {
				return nil, err
			}
		}
	}
	return out, nil
}

func isFile(c table.Column) bool { return c.Type == value.TypeFile }

// filesOfClone fetches the contents of the files that a new clone's blocks name. The clone is valid without
// them: the next fetch gets what is left.
func filesOfClone(ctx context.Context, r *plumbing.Repository, from exchange.Source, files blobstore.Set) {
	var err error
	if r.Config().Files != "" {
		files, err = filesToHave(ctx, r)
	}
	if err == nil {
		_, err = completeFiles(ctx, r, from, files)
	}
	if err != nil {
		r.Opts.Note(fmt.Sprintf("the clone is ready, but some of its files have not arrived; aergo fetch gets the rest: %v", err))
	}
}

// homeOf returns the repository below its overlays.
func homeOf(r *plumbing.Repository) *plumbing.Repository {
	for r.Lower != nil {
		r = r.Lower.Repository
	}
	return r
}

// TakePushed fetches the contents of the files that a pushed head names, and spreads them to the other
// delegates. It runs before the turn in which a delegate merges the head, since a turn holds up everything
// else.
func TakePushed(ctx context.Context, r *plumbing.Repository, from exchange.Source, head object.Hash) error {
	return filesAhead(ctx, r, from, true, head)
}

// SpreadMerged spreads to other delegates the files that a merge into the checked out branch would bring.
// Like TakePushed it runs before the turn.
func SpreadMerged(ctx context.Context, r *plumbing.Repository, source object.Hash) error {
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	b, err := r.CurrentBranch(ctx)
	if err != nil {
		return err
	}
	target, err := l.Block(ctx, b.Head)
	if err != nil {
		return err
	}
	from, err := l.Block(ctx, source)
	if err != nil {
		return err
	}
	var batches []object.Hash
	err = branch.Missing(ctx, l.Account(target), l.Account(from), func(e branch.AccountEntry) error {
		batches = append(batches, e.Batch)
		return nil
	})
	if err != nil {
		return err
	}
	files, err := walk.BatchFiles(ctx, l.Objects, batches)
	if err != nil {
		return err
	}
	absent, err := blobstore.Absent(r, files)
	if err == nil && len(absent) > 0 {
		err = &AbsentFilesError{absent}
	}
	if err != nil {
		return err
	}
	return blobstore.Spread(ctx, r, files)
}

// CheckFiles fails with an AbsentFilesError if the received blocks name files whose contents are not here.
func (rc *Receiver) CheckFiles(r *plumbing.Repository) error {
	absent, err := blobstore.Absent(homeOf(r), rc.files)
	if err == nil && len(absent) > 0 {
		return &AbsentFilesError{absent}
	}
	return err
}

// LeaveFiles notes that contents have to be fetched later, if the received blocks name files that are
// missing.
func (rc *Receiver) LeaveFiles(r *plumbing.Repository) error {
	err := rc.CheckFiles(r)
	if errors.Is(err, blobstore.ErrNotHere) {
		err = blobstore.SetIncomplete(homeOf(r), true)
	}
	return err
}

// CompleteFiles fetches the file contents that a repository lacks, and returns how many the source lacks,
// too.
func CompleteFiles(ctx context.Context, r *plumbing.Repository, from exchange.Source) (missing int, err error) {
	files, err := filesToHave(ctx, r)
	if err != nil {
		return 0, err
	}
	return completeFiles(ctx, r, from, files)
}

// FindLacking notes whether file contents have to be fetched. It does so once, for a repository that an
// earlier version kept without any.
func FindLacking(ctx context.Context, r *plumbing.Repository) error {
	if _, err := r.FS.Stat(plumbing.ContentsFolder); err == nil || !errors.Is(err, os.ErrNotExist) {
		return err
	}
	files, err := filesToHave(ctx, r)
	if err == nil {
		err = blobstore.SetIncomplete(r, true)
	}
	if err == nil && len(files) == 0 {
		err = blobstore.SetIncomplete(r, false)
	}
	return err
}

// AbsentFilesError says that blocks name files whose contents are not here. It wraps blobstore.ErrNotHere.
type AbsentFilesError struct{ Files []object.FileRef }

// Error implements error.
func (a *AbsentFilesError) Error() string {
	return fmt.Sprintf("%d files: %v", len(a.Files), blobstore.ErrNotHere)
}

// Unwrap returns blobstore.ErrNotHere.
func (a *AbsentFilesError) Unwrap() error { return blobstore.ErrNotHere }

// filesAhead fetches the contents of the files named by the blocks that a repository lacks of some heads,
// before those blocks are stored. Unless all is set, contents that the other side lacks are left to later
// fetches.
func filesAhead(ctx context.Context, r *plumbing.Repository, from exchange.Source, all bool, heads ...object.Hash) error {
	home := homeOf(r)
	if c := home.Config(); c.Files != "" || r.Lacking() != nil && !c.Network {
		return nil
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	files, err := walk.NewFiles(ctx, CheckedSource{From: from, InPlaceOf: r.Erasures().InPlaceOf}, l.Objects.Has, heads)
	if err != nil || len(files) == 0 {
		return err
	}
	missing, err := blobstore.Fetch(ctx, home, from, files)
	if err == nil && len(missing) > 0 && !all {
		return blobstore.SetIncomplete(home, true)
	}
	if err == nil && len(missing) > 0 {
		err = missingError(missing)
	}
	if err == nil && all {
		err = blobstore.Spread(ctx, home, files)
	}
	return err
}

// missingError says that another repository lacks files, too.
func missingError(missing []object.FileRef) error {
	return fmt.Errorf("file %s, and %d more: %w, nor on the other side", missing[0].Hash.Short(), len(missing)-1, blobstore.ErrNotHere)
}

// filesAfter fetches the contents of files of which a fetch has brought only the names: in a partial clone,
// or one with only some files.
func filesAfter(ctx context.Context, r *plumbing.Repository, from exchange.Source) error {
	c := r.Config()
	if c.Files == plumbing.NoFiles || c.Files == "" && r.Lacking() == nil && !blobstore.IsIncomplete(r) {
		return nil
	}
	_, err := CompleteFiles(ctx, r, from)
	return err
}

// completeFiles fetches files, which are all that a repository should have, and notes when none is missing.
func completeFiles(ctx context.Context, r *plumbing.Repository, from exchange.Source, files blobstore.Set) (missing int, err error) {
	left, err := blobstore.Fetch(ctx, r, from, files)
	if err == nil && len(left) == 0 {
		err = blobstore.SetIncomplete(r, false)
	}
	return len(left), err
}
