package remote

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"

	"aergo/branch"
	"aergo/internal/hint"
	"aergo/ops/blobstore"
	"aergo/ops/exchange"
	"aergo/ops/filetable"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/ops/walk"
	"aergo/repo/object"
	"aergo/repo/words"
	"aergo/table"
	"aergo/table/value"
)

// File contents are stored apart from the blocks, which hold only their hashes. Contents are normally fetched
// before the refs move, so that every visible row has its files. A new clone, a partial clone and a clone of
// only some files fetch them afterwards.
//
// Contents are fetched without the lock, and nothing refers to them until the refs move. A garbage collection
// in between removes them, and so does the cleanup after an interrupted transfer. So every transfer looks for
// them again while it holds the lock, with Receiver.CheckFiles or Receiver.DeferFiles.

// FilesRequest selects the file contents to fetch.
type FilesRequest struct {
	Remote string           // a remote's name, or a path; empty for all remotes
	Files  []object.FileRef // empty for all that the configuration selects
	// Volumes fetches from the volumes that the Directory lists, instead of from remotes. Other people write
	// that list, so these volumes are contacted only if the user asks.
	Volumes bool `json:",omitempty"`
}

// FilesResult counts the files of a fetch.
type FilesResult struct {
	Files   uint64 // files that were absent
	Missing uint64 // absent files that no remote has
}

// FileAPI stores files as rows of tables, and fetches their contents.
type FileAPI interface {
	filetable.API
	FetchFiles(ctx context.Context, req FilesRequest) (FilesResult, error)
}

// Files implements FileAPI for one repository.
type Files struct {
	filetable.Verbs
	repo *plumbing.Repository
}

// FilesOf returns the file operations of r.
func FilesOf(r *plumbing.Repository) Files { return Files{filetable.Of(r), r} }

// FetchFiles fetches the contents of files from remotes.
func (v Files) FetchFiles(ctx context.Context, req FilesRequest) (FilesResult, error) {
	var out FilesResult
	wanted := blobstore.SetOf(req.Files...)
	if len(req.Files) == 0 {
		var err error
		wanted, err = wantedFiles(ctx, v.repo)
		if err != nil {
			return out, err
		}
	}
	lacking, err := blobstore.FindIncomplete(ctx, v.repo, wanted)
	if err != nil {
		return out, err
	}
	private, err := blobstore.FindLackingPrivate(ctx, v.repo, wanted, governance.NodeGate(ctx, v.repo))
	if err != nil {
		return out, err
	}
	left := blobstore.SetOf(slices.AppendSeq(slices.Collect(maps.Keys(lacking)), maps.Keys(private))...)
	out.Files = uint64(len(left))

	sources, fetch := []string{req.Remote}, v.fetchFrom
	switch {
	case req.Volumes:
		if sources, fetch, err = v.listedVolumes(ctx); err != nil {
			return out, err
		}
	case req.Remote == "":
		sources = nil
		for name := range v.repo.Config().Remotes {
			sources = append(sources, string(name))
		}
		slices.Sort(sources)
	}

	var failed error
	for _, name := range sources {
		if len(left) == 0 {
			break
		}
		missing, err := fetch(ctx, name, left)
		if err != nil {
			if ctx.Err() != nil {
				return out, err
			}
			failed = errors.Join(failed, err) // another remote may have the files
			continue
		}
		left = blobstore.SetOf(missing...)
	}

	out.Missing = uint64(len(left))
	if len(left) > 0 && failed != nil {
		return out, failed
	}
	if len(req.Files) == 0 && len(left) == 0 {
		return out, blobstore.SetIncomplete(v.repo, false)
	}
	return out, nil
}

// fetchFunc fetches files from one source, and returns the files that it lacks.
type fetchFunc = func(ctx context.Context, source string, files blobstore.Set) ([]object.FileRef, error)

// listedVolumes returns the locations of the volumes that the Directory lists, and the function that fetches
// from them.
func (v Files) listedVolumes(ctx context.Context) ([]string, fetchFunc, error) {
	l, err := v.repo.Ledger(ctx)
	if err != nil {
		return nil, nil, err
	}
	lister := l.Directory.VolumeLister()
	if len(lister.Volumes()) == 0 {
		return nil, nil, hint.With(fmt.Errorf("%w: the Directory lists none", blobstore.ErrVolume),
			"leave out --volumes, or ask an administrator to run aergo directory volume PLACE")
	}
	return lister.Volumes(), func(ctx context.Context, place string, files blobstore.Set) ([]object.FileRef, error) {
		return blobstore.FetchListed(ctx, v.repo, place, lister.Genesis, files)
	}, nil
}

// fetchFrom fetches files from one remote, and returns the files that it lacks.
func (v Files) fetchFrom(ctx context.Context, name string, files blobstore.Set) ([]object.FileRef, error) {
	other, _, err := dial(ctx, v.repo, name)
	if err != nil {
		return nil, err
	}
	defer other.Close()
	missing, private, err := fetchContents(ctx, v.repo, other.Objects(), files)
	return append(missing, private...), err
}

// wantedFiles returns the files whose contents Config.Files selects.
func wantedFiles(ctx context.Context, r *plumbing.Repository) (blobstore.Set, error) {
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
			schema, err := query.Of(r).Schema(ctx, t.Name, at)
			if err != nil {
				return nil, err
			}
			if schema == nil || !slices.ContainsFunc(schema.Columns, isFile) || len(schema.Key) != 1 {
				continue
			}
			err = filetable.List(ctx, r, filetable.ListRequest{Table: t.Name, At: at}, func(f filetable.File) error {
				if filetable.Matches(pattern, f.Path) {
					out.Add(f.Ref())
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

// fetchFiles fetches the file contents of a new clone, and fails if one is missing. A bundle has none, and a
// replica is no worse off than its source, so they get only a note.
func (cl *cloneJob) fetchFiles(ctx context.Context, r *plumbing.Repository) (err error) {
	if r.Config().Files != "" {
		cl.files, err = wantedFiles(ctx, r)
		if err != nil {
			return err
		}
	}
	missing, err := completeFiles(ctx, r, cl.remote.Objects(), cl.files)
	if err != nil || missing == 0 {
		return err
	}

	lack := "the remote lacks the contents of " + words.Count(int64(missing), "stored file", "")
	source, isLocal := cl.remote.(localRemote)
	if can := r.Capabilities(); isLocal && localSource(source).isBundle() || can.OwesContents || can.ManyUsers {
		r.Opts.Note(lack + ", and so does this copy")
		return nil
	}
	return hint.With(fmt.Errorf("%w: %s", blobstore.ErrNotHere, lack), "to do without them, run aergo clone again with --files none")
}

// SpreadMerged sends the other delegates the file contents that merging source into the checked-out branch
// would bring. Like FetchPushedFiles, it runs before the delegate's turn to produce the merge block.
func SpreadMerged(ctx context.Context, r *plumbing.Repository, source object.Hash) error {
	l, err := r.Ledger(ctx)
	if err != nil {
		return err
	}
	b, err := r.CurrentBranch(ctx)
	if err != nil {
		return err
	}
	target, from, err := l.BlockPair(ctx, b.Head, source)
	if err != nil {
		return err
	}
	var batches []object.Hash
	err = branch.EachMissing(ctx, l.Verdicts(target), l.Verdicts(from), func(e branch.BatchVerdicts) error {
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
	absent, err := blobstore.FindAbsent(r, files)
	if err == nil && len(absent) > 0 {
		err = &AbsentFilesError{absent}
	}
	if err != nil {
		return err
	}
	return blobstore.Spread(ctx, r, files)
}

// CheckFiles fails with an *AbsentFilesError if the received blocks refer to file contents that are absent.
// If a node lacks only the content of a private file, CheckFiles marks it as incomplete instead.
func (rc *Receiver) CheckFiles(ctx context.Context, r *plumbing.Repository) error {
	for _, ref := range rc.unavailable {
		delete(rc.files, ref)
	}
	if deferPrivate(ctx, r.Base(), rc.files) != nil { // no fault of the blocks, so look again later
		if err := blobstore.SetIncomplete(r.Base(), true); err != nil {
			return err
		}
	}
	absent, err := blobstore.FindAbsent(r.Base(), rc.files)
	if err == nil && len(absent) > 0 {
		return &AbsentFilesError{absent}
	}
	return err
}

// DeferFiles marks the repository as incomplete if the received blocks refer to absent file contents, so that
// they are fetched later.
func (rc *Receiver) DeferFiles(ctx context.Context, r *plumbing.Repository) error {
	err := rc.CheckFiles(ctx, r)
	if absent, ok := errors.AsType[*AbsentFilesError](err); ok {
		err = blobstore.Defer(r.Base(), absent.Files)
	}
	return err
}

// CompleteFiles fetches the file contents that r lacks, and returns the number that the source lacks too.
func CompleteFiles(ctx context.Context, r *plumbing.Repository, from exchange.Source) (missing int, err error) {
	files, err := wantedFiles(ctx, r)
	if err != nil {
		return 0, err
	}
	return completeFiles(ctx, r, from, files)
}

// MarkLackingFiles records that r is incomplete if its rows refer to files, so that a later fetch gets their
// contents. It is a one-time migration for repositories from a version that stored no contents, and does
// nothing if plumbing.ContentsFolder exists.
func MarkLackingFiles(ctx context.Context, r *plumbing.Repository) error {
	if _, err := r.FS.Stat(plumbing.ContentsFolder); err == nil || !errors.Is(err, os.ErrNotExist) {
		return err
	}
	files, err := wantedFiles(ctx, r)
	if err == nil {
		err = blobstore.SetIncomplete(r, true)
	}
	if err == nil && len(files) == 0 {
		err = blobstore.SetIncomplete(r, false)
	}
	return err
}

// An AbsentFilesError means that blocks refer to file contents that are absent. It wraps
// blobstore.ErrNotHere.
type AbsentFilesError struct{ Files []object.FileRef }

// Error implements error.
func (a *AbsentFilesError) Error() string {
	return fmt.Sprintf("%d files: %v", len(a.Files), blobstore.ErrNotHere)
}

// Unwrap returns blobstore.ErrNotHere.
func (a *AbsentFilesError) Unwrap() error { return blobstore.ErrNotHere }

// keepsAllFiles reports whether r stores the files of all tables, rather than a selection.
func keepsAllFiles(r *plumbing.Repository) bool {
	return r.Base().Config().Files == "" && !r.IsFiltered()
}

// fetchNewFiles fetches the file contents that the new blocks under heads refer to, before the blocks are
// stored. It returns the set of all referenced files, and the files whose contents the source lacks too.
func fetchNewFiles(
	ctx context.Context, r *plumbing.Repository, from exchange.Source, heads ...object.Hash,
) (files blobstore.Set, missing []object.FileRef, err error) {
	if !keepsAllFiles(r) {
		return nil, nil, nil
	}
	l, err := r.Ledger(ctx)
	if err != nil {
		return nil, nil, err
	}
	files, err = walk.NewFiles(ctx, CheckedSource{From: from, Replacement: r.ReplacementOf}, storedIn(r, l), heads)
	if err != nil || len(files) == 0 {
		return nil, nil, err
	}
	missing, _, err = fetchContents(ctx, r.Base(), from, files)
	return files, missing, err
}

// prefetchFiles calls fetchNewFiles for a fetch, and reports whether contents are missing. Missing contents
// are left to later fetches.
func prefetchFiles(ctx context.Context, r *plumbing.Repository, from exchange.Source, heads ...object.Hash) (isIncomplete bool, err error) {
	_, missing, err := fetchNewFiles(ctx, r, from, heads...)
	if err != nil || len(missing) == 0 {
		return false, err
	}
	return true, blobstore.SetIncomplete(r.Base(), true)
}

// FetchPushedFiles fetches the contents of the stored files that a push adds (see fetchNewFiles), and fails
// if any content is missing. It then passes the contents on to the other delegates. It runs before the
// delegate's turn to produce the block that merges the head, because no other work can proceed during a turn.
func FetchPushedFiles(ctx context.Context, r *plumbing.Repository, from exchange.Source, head object.Hash) error {
	files, missing, err := fetchNewFiles(ctx, r, from, head)
	if err != nil || len(files) == 0 {
		return err
	}
	if len(missing) > 0 {
		return hint.With(missingError(missing), "run aergo fetch ADDRESS with a repository that has the content, then push again")
	}
	return blobstore.Spread(ctx, r.Base(), files)
}

// missingError returns the error for file contents that the other side lacks too.
func missingError(missing []object.FileRef) error {
	return hint.With(fmt.Errorf("file %s and %d more: %w, or on the remote", missing[0].Hash.Short(), len(missing)-1, blobstore.ErrNotHere),
		"run aergo fetch ADDRESS with a repository that has the content, or store the file again with aergo file put")
}

// fetchRemainingFiles runs after a fetch, and gets the contents that prefetchFiles skipped: in a partial
// clone, in a clone of only some files, or after an incomplete transfer.
func fetchRemainingFiles(ctx context.Context, r *plumbing.Repository, from exchange.Source) error {
	c := r.Config()
	if c.Files == plumbing.NoFiles || c.Files == "" && r.Capabilities().WholeHistory && !blobstore.IsIncomplete(r) {
		return nil
	}
	_, err := CompleteFiles(ctx, r, from)
	return err
}

// completeFiles fetches the contents of files, which must list every stored file that r should have. If no
// content is missing afterwards, it clears the mark that says that r is incomplete.
func completeFiles(ctx context.Context, r *plumbing.Repository, from exchange.Source, files blobstore.Set) (missing int, err error) {
	files = blobstore.WithDeferred(r, files)
	left, private, err := fetchContents(ctx, r, from, files)
	if r.Capabilities().OwesContents {
		left = append(left, private...)
	}
	if err == nil && len(left) == 0 {
		err = blobstore.Settle(r, files)
	}
	return len(left), err
}
