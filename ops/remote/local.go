package remote

import (
	"context"
	"errors"
	"slices"

	"aergo/ops/admin"
	"aergo/ops/blobstore"
	"aergo/ops/exchange"
	"aergo/ops/finality"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/ops/walk"
	"aergo/repo/crypt"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/store"
	"aergo/repo/store/bucket"
)

// Local returns an open repository as an exchange.Remote. Closing the result closes r. The remote does not
// serve the contents of private files; see PrivateSource.
func Local(r *plumbing.Repository) exchange.Remote { return localRemote{repo: r} }

// FolderOf returns the underlying repository of a remote that [Local] has created, and nil for any other
// remote.
func FolderOf(other exchange.Remote) *plumbing.Repository {
	l, _ := other.(localRemote)
	return l.repo
}

// localRemote implements exchange.Remote for a repository on this machine.
type localRemote localSource

var (
	_ mempool.Submitter   = localRemote{}
	_ admin.Governor      = localRemote{}
	_ finality.Attester   = localRemote{}
	_ exchange.FileTaker  = localRemote{}
	_ exchange.Reinstater = localRemote{}
	_ exchange.Linkable   = localRemote{}
)

// Home implements Remote.
func (l localRemote) Home(ctx context.Context) (exchange.Home, error) {
	return readAnew(l.repo, func() (exchange.Home, error) { return Of(l.repo).Home(ctx) })
}

// readAnew calls read, and once more without the cache if it has found damage in a repository that has one.
func readAnew[T any](r *plumbing.Repository, read func() (T, error)) (T, error) {
	out, err := read()
	if errors.Is(err, store.ErrCorrupt) && r.DiscardCache() {
		return read()
	}
	return out, err
}

// change calls fn as one change of the remote, and returns its result; see plumbing.Repository.Batch.
func change[T any](ctx context.Context, l localRemote, fn func(*plumbing.Repository) (T, error)) (T, error) {
	var out, none T
	var failure error
	err := l.repo.Batch(ctx, func(r *plumbing.Repository) error {
		out, failure = fn(r)
		return failure
	})
	if failure == nil && err != nil && !errors.Is(err, bucket.ErrPurgeOwed) { // the result has not arrived
		return none, err
	}
	return out, err
}

// Refs implements Remote.
func (l localRemote) Refs(ctx context.Context) (exchange.RemoteRefs, error) {
	return readAnew(l.repo, func() (exchange.RemoteRefs, error) { return Of(l.repo).Offer(ctx) })
}

// Objects implements Remote.
func (l localRemote) Objects() exchange.Source { return localSource(l) }

// Merge implements Remote.
func (l localRemote) Merge(ctx context.Context, from exchange.Source, req exchange.RemoteMerge) (exchange.RemoteMergeResult, error) {
	from = l.bindRecipient(ctx, from)
	return change(ctx, l, func(r *plumbing.Repository) (exchange.RemoteMergeResult, error) {
		own := req
		own.Tags = slices.Clone(req.Tags) // Receive filters them in place
		return Of(r).Receive(ctx, from, own)
	})
}

// TakeFiles implements FileTaker.
func (l localRemote) TakeFiles(ctx context.Context, from exchange.Source, _ ref.Name, files []object.FileRef) error {
	from = l.bindRecipient(ctx, from)
	missing, err := change(ctx, l, func(r *plumbing.Repository) ([]object.FileRef, error) {
		missing, _, err := fetchContents(ctx, r, from, blobstore.SetOf(files...))
		return missing, err
	})
	if err != nil {
		return err
	}
	if len(missing) > 0 {
		return missingError(missing)
	}
	for _, ref := range files {
		blobstore.Hold(l.repo, ref)
	}
	return nil
}

// Close implements Remote.
func (l localRemote) Close() error { return l.repo.Close() }

// Attest implements Attester.
func (l localRemote) Attest(ctx context.Context, known finality.AttestRequest) (finality.Attestation, error) {
	return finality.Attest(ctx, l.repo, known)
}

// NoteLink implements Linkable.
func (l localRemote) NoteLink(ctx context.Context, name ref.Name) (exchange.Role, error) {
	ledger, err := l.repo.Ledger(ctx)
	if err != nil {
		return 0, err
	}
	can := l.repo.Capabilities()
	if can.DecidesAlone && !can.ManyUsers && ledger.Directory.Upstream != nil && len(l.repo.Config().Remotes) > 0 {
		return exchange.RoleClone, nil
	}

	b, err := l.repo.Refs.Branch(ctx, name)
	if err == nil {
		err = l.repo.MarkLinked(ctx, b)
	}
	if can.ManyUsers {
		return exchange.RoleShared, err
	}
	return exchange.RoleOrigin, err
}

// Govern implements Governor.
func (l localRemote) Govern(ctx context.Context, s mempool.Submission) (admin.DirectoryChangeResult, error) {
	return change(ctx, l, func(r *plumbing.Repository) (admin.DirectoryChangeResult, error) { return admin.Of(r).Govern(ctx, s) })
}

// Reinstate implements Reinstater.
func (l localRemote) Reinstate(ctx context.Context, from exchange.Source, req exchange.Reinstatement) error {
	_, err := change(ctx, l, func(r *plumbing.Repository) (struct{}, error) { return struct{}{}, Reinstate(ctx, r, from, req) })
	return err
}

// Submit implements Submitter. If no process is making blocks from the accepted batches, Submit makes the
// block itself.
func (l localRemote) Submit(ctx context.Context, s mempool.Submission) (mempool.SubmitResult, error) {
	return change(ctx, l, func(r *plumbing.Repository) (mempool.SubmitResult, error) { return submitAndSeal(ctx, r, s) })
}

func submitAndSeal(ctx context.Context, r *plumbing.Repository, s mempool.Submission) (mempool.SubmitResult, error) {
	out, err := mempool.SubmitLocked(ctx, r, s) // see signUnderLocks
	if err != nil || out.Settled() || mempool.Of(r).HasSealer() {
		return out, err
	}
	after, err := mempool.Await(ctx, r, s.Branch, out.Batch, mempool.UntilBlock)
	if err != nil {
		// Except in git or a site, the batch stays accepted, and the next block includes it.
		return out, err
	}
	return after, nil
}

// Submission implements Submitter.
func (l localRemote) Submission(ctx context.Context, name ref.Name, batch object.Hash, until mempool.Until) (mempool.SubmitResult, error) {
	return mempool.Await(ctx, l.repo, name, batch, until)
}

// localSource serves a repository's objects and file contents to another repository. It opens the store at
// the first request.
type localSource struct {
	repo *plumbing.Repository
	gate blobstore.Gate // the recipient's access to private files; nil if the recipient is unknown
}

// Get implements Source.
func (o localSource) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	l, err := o.repo.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	data, err := readAnew(o.repo, func() ([]byte, error) { return l.Objects.Get(ctx, h) })
	if !errors.Is(err, store.ErrNotFound) {
		return data, err
	}

	// A withheld piece of a private file counts as absent, so that the transfer continues without it. So does
	// one that a bundle cannot read: it names its author's volumes, but does not promise their contents.
	piece, failed := o.getPiece(ctx, h)
	if errors.Is(failed, store.ErrNotFound) || errors.Is(failed, blobstore.ErrPrivate) || failed != nil && o.isBundle() {
		return nil, err
	}
	return piece, failed
}

func (o localSource) getPiece(ctx context.Context, h object.Hash) ([]byte, error) {
	contents, err := blobstore.NewReader(o.repo, o.recipientGate())
	if err != nil {
		return nil, err
	}
	return contents.Get(ctx, h)
}

func (o localSource) isBundle() bool {
	archive, ok := crypt.Stored(o.repo.FS).(interface{ IsBundle() bool })
	return ok && archive.IsBundle()
}

// Stored implements StoredSource.
func (o localSource) Stored(ctx context.Context, h object.Hash) (packed []byte, sizeBytes int) {
	l, err := o.repo.Ledger(ctx)
	if err != nil {
		return nil, 0
	}
	if from, ok := l.Objects.(store.StoredReader); ok {
		return from.Stored(ctx, h)
	}
	return nil, 0
}

// Seal implements Source.
func (o localSource) Seal(ctx context.Context, h object.Hash) ([]byte, error) {
	l, err := o.repo.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	seal, err := l.Objects.Seal(ctx, h)
	if errors.Is(err, store.ErrNotFound) {
		if contents, openErr := blobstore.Open(o.repo); openErr == nil {
			if has, hasErr := contents.Has(ctx, h); has && hasErr == nil {
				return nil, nil // pieces of files have no seal
			}
		}
	}
	return seal, err
}

// packs returns the repository's store, from which the caller can copy whole compressed frames of the pack
// files. It returns nil if the repository is a partial clone or smaller than fromBytes.
func (o localSource) packs(ctx context.Context, fromBytes int64) (store.FrameReader, error) {
	if err := walk.EnsureExecuted(ctx, o.repo); err != nil {
		return nil, err
	}
	if _, err := o.repo.Ledger(ctx); err != nil {
		return nil, err
	}
	packs := o.repo.Store
	if !o.repo.Capabilities().WholeHistory {
		return nil, nil
	}
	if stored, err := packs.StoredBytes(); err != nil || stored < fromBytes {
		return nil, err
	}
	return packs, nil
}
