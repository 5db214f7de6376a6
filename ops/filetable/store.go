package filetable

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"aergo/internal/hint"
	"aergo/ops/blobstore"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/ops/query"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
	"aergo/table"
	"aergo/table/value"
)

// contentWriter stores the contents of the files that are added to a table, and restricts each private file
// to its readers.
type contentWriter struct {
	*blobstore.Writer
	repo    *plumbing.Repository
	stored  *blobstore.Reader // reads with the caller's permissions
	state   query.Snapshot    // contains the files being replaced
	tableID string
	column  string

	committed  query.Snapshot // state without the uncommitted changes
	wasStored  func(object.Hash) bool
	newPrivate []File                            // the private files that this writer has made
	fetchRoot  func(object.Hash) ([]byte, error) // may be nil

	keepsReaders bool   // a file gets the readers of the file that it replaces
	readers      string // readers of all files unless keepsReaders is set; empty for everybody

	inheritance *inheritance // if nil, keepsReaders makes a file at a new path public
}

// newContentWriter returns a writer that stores the contents of files for a table as of the revision at.
// readerList says who may read the files, in the syntax of [governance.ResolveReaders]. If it is empty, each
// path keeps its current readers. The caller must flush and close the writer.
func newContentWriter(ctx context.Context, r *plumbing.Repository, tableName, at, readerList string) (*contentWriter, error) {
	name, columns, err := tableAt(ctx, r, tableName, at)
	if err != nil {
		return nil, err
	}
	w := &contentWriter{repo: r, column: columns.storedContent, keepsReaders: readerList == ""}
	if w.readers, err = governance.ResolveReaders(ctx, r, cmp.Or(readerList, governance.Everybody)); err != nil {
		return nil, err
	}
	if w.state, err = query.StateAt(ctx, r, at); err != nil {
		return nil, err
	}
	if w.committed, err = query.StateAt(ctx, r, cmp.Or(at, "HEAD")); err != nil {
		return nil, err
	}
	if w.tableID, err = w.state.TableID(ctx, name); err != nil {
		return nil, err
	}
	if w.stored, err = blobstore.NewReader(r, governance.CallerGate(ctx, r)); err != nil {
		return nil, err
	}
	if w.wasStored, err = blobstore.PresenceFunc(r); err != nil {
		return nil, err
	}
	w.Writer, err = blobstore.NewWriter(ctx, r)
	return w, err
}

// store stores the content for the path of f, and sets the hash, size and readers of f.
//
// A private file gets a new salt whenever it changes: someone who could read an earlier version must not be
// able to confirm guesses of the next. The content is first stored with the old salt, though, since only that
// shows whether it has changed.
func (w *contentWriter) store(ctx context.Context, f *File, from io.Reader) (err error) {
	oldRef, old, err := w.findReplaced(ctx, f.Path)
	if errors.Is(err, errReadersUnknown) { // only the same public content has the same hash, as when a lost file is stored again
		ref, storeErr := w.Store(from)
		f.Hash, f.SizeBytes = ref.Hash, ref.SizeBytes
		if storeErr != nil || ref == oldRef {
			return storeErr
		}
	}
	if err != nil {
		return err
	}
	f.Readers = w.readers
	if w.keepsReaders {
		f.Readers = old.Readers
		if w.inheritance != nil {
			if f.Readers, from, err = w.inheritance.chooseReaders(ctx, f, from, oldRef, old.Readers); err != nil {
				return err
			}
		}
		if err := w.checkMayInherit(ctx, f.Readers); err != nil {
			return err
		}
	}

	var ref object.FileRef
	switch {
	case f.Readers == "":
		ref, err = w.Store(from)
	case old.IsHere && old.Readers == f.Readers:
		ref, err = w.StorePrivate(from, old.Label)
		if err == nil && ref != oldRef {
			ref, err = w.resalt(ctx, ref, f.Readers)
		}
	default:
		ref, err = w.storeSalted(from, f.Readers)
	}
	f.Hash, f.SizeBytes = ref.Hash, ref.SizeBytes
	if f.Readers != "" && ref != oldRef {
		w.newPrivate = append(w.newPrivate, *f)
	}
	return err
}

// finish is called with the lock held, before rows name the stored files.
func (w *contentWriter) finish(ctx context.Context, tableName string) error {
	if err := w.Check(); err != nil {
		return err
	}
	return recordUnsent(ctx, w.repo, tableName, w.column, w.newPrivate)
}

// findReplaced returns the file that is currently at path, and its privacy. It returns zero values if there
// is no file.
func (w *contentWriter) findReplaced(ctx context.Context, path string) (object.FileRef, blobstore.Privacy, error) {
	k, err := rowkey.Row(w.tableID, rowkey.Text(path))
	if err != nil {
		return object.FileRef{}, blobstore.Privacy{}, err
	}
	row, _, err := w.state.Tree.Get(ctx, k)
	if err == nil && row == nil { // to remove a file and store it again is to replace it
		row, _, err = w.committed.Tree.Get(ctx, k)
	}
	enc, _ := table.Lookup(row, w.column)
	ref, exists := value.AsFile(enc)
	if err != nil || !exists {
		return object.FileRef{}, blobstore.Privacy{}, err
	}

	privacy, err := w.findPrivacy(ctx, ref)
	return ref, privacy, err
}

// findPrivacy returns the privacy of a file of the table. It asks the origin if readers are to be kept, and
// the file is not stored here.
func (w *contentWriter) findPrivacy(ctx context.Context, ref object.FileRef) (blobstore.Privacy, error) {
	if w.keepsReaders && !w.wasStored(ref.Hash) {
		return w.fetchPrivacy(ref)
	}
	return w.stored.Describe(ctx, ref)
}

// fetchPrivacy returns the readers of a file that is not stored here.
func (w *contentWriter) fetchPrivacy(ref object.FileRef) (p blobstore.Privacy, err error) {
	var root []byte
	if w.fetchRoot != nil {
		root, err = w.fetchRoot(ref.Hash)
	}
	if err != nil || object.Sum(root) != ref.Hash {
		return p, errReadersUnknown
	}
	if head, err := object.DecodePrivateHead(root); err == nil {
		p.Readers = head.Readers
	}
	return p, nil
}

var errReadersUnknown = hint.With(fmt.Errorf("%w: the version that it replaces is not here, and may be private", governance.ErrInvalidReaders),
	"run aergo file put again with --readers NAMES, or with --readers anyone")

// recordUnsent adds files to the list of those that no remote has. The caller holds the lock.
func recordUnsent(ctx context.Context, r *plumbing.Repository, tableName, column string, files []File) error {
	if len(files) == 0 {
		return nil
	}
	s, err := query.StateAt(ctx, r, "")
	if err != nil {
		return err
	}
	id, err := s.TableID(ctx, tableName)
	if err != nil {
		return err
	}
	all := blobstore.ReadUnsent(r)
	for _, f := range files {
		k, err := rowkey.Row(id, rowkey.Text(f.Path))
		if err != nil {
			return err
		}
		all = append(all, blobstore.Unsent{Path: f.Path, Row: k, Column: column, File: f.Ref()})
	}
	order := func(a, b blobstore.Unsent) int {
		return cmp.Or(bytes.Compare(a.Row, b.Row), a.File.Hash.Compare(b.File.Hash))
	}
	slices.SortFunc(all, order)
	return blobstore.WriteUnsent(r, slices.CompactFunc(all, func(a, b blobstore.Unsent) bool { return order(a, b) == 0 }))
}

// checkMayInherit fails unless the caller and this node are among the readers that a file inherits.
func (w *contentWriter) checkMayInherit(ctx context.Context, readers string) error {
	if readers == "" {
		return nil
	}

	f := blobstore.PrivateFile{Readers: readers}
	for _, gate := range []blobstore.Gate{governance.CallerGate(ctx, w.repo), governance.NodeGate(ctx, w.repo)} {
		if err := gate(ctx, f); err != nil {
			return hint.With(fmt.Errorf("cannot keep its readers: %w", err), "name the readers of the new version with --readers")
		}
	}
	return nil
}

// storeSalted stores a private file with a new salt.
func (w *contentWriter) storeSalted(from io.Reader, readers string) (object.FileRef, error) {
	salt, err := w.repo.Nonce()
	if err != nil {
		return object.FileRef{}, err
	}
	return w.StorePrivate(from, object.Label{Readers: readers, Salt: salt})
}

// resalt stores the content of a private file again, with a new salt. It flushes w first, since the content
// may have been written only just now.
func (w *contentWriter) resalt(ctx context.Context, ref object.FileRef, readers string) (out object.FileRef, err error) {
	if err := w.Flush(); err != nil {
		return out, err
	}
	err = w.withContent(ctx, ref, func(from io.Reader) error {
		out, err = w.storeSalted(from, readers)
		return err
	})
	return out, err
}

// withContent calls fn with the content of a stored file.
func (w *contentWriter) withContent(ctx context.Context, ref object.FileRef, fn func(io.Reader) error) error {
	in, out := io.Pipe()
	var copier sync.WaitGroup
	copier.Go(func() { out.CloseWithError(w.stored.Copy(ctx, out, ref, 0, ref.SizeBytes)) })
	defer copier.Wait()
	defer in.Close()
	return fn(in)
}
