package remote

import (
	"context"
	"errors"
	"io"
	"maps"
	"os"
	"slices"

	"aergo/ops/blobstore"
	"aergo/ops/exchange"
	"aergo/ops/explain"
	"aergo/ops/filetable"
	"aergo/ops/governance"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/words"
)

// A transfer can succeed without the content of a private file. The receiver requests the content if the
// receiver is one of the file's readers, and the sender answers only if the receiver has proved its identity.
// A sender that does not know who the receiver is withholds all private contents.

// PrivateSource is a Source that serves the contents of private files to their readers.
type PrivateSource interface {
	exchange.Source
	// HasFiles reports whether the source may have any files. If not, the recipient's identity does not
	// matter.
	HasFiles() bool
	// For returns a source for a recipient who has proved possession of the given key.
	For(recipient key.Public) exchange.Source
}

var _ PrivateSource = localSource{}

// HasFiles implements PrivateSource.
func (o localSource) HasFiles() bool {
	_, err := o.repo.FS.Stat(plumbing.ContentsFolder)
	return !errors.Is(err, os.ErrNotExist) || len(o.repo.Config().Volumes) > 0
}

// For implements PrivateSource.
func (o localSource) For(recipient key.Public) exchange.Source {
	return localSource{o.repo, governance.GateFor(o.repo, recipient)}
}

// recipientGate returns the function that decides which private files the recipient of the objects may read.
func (o localSource) recipientGate() blobstore.Gate {
	if o.gate == nil {
		return governance.GateFor(o.repo, key.Public{})
	}
	return o.gate
}

// bindRecipient wraps from, a source of objects, so that it serves private files to the person who runs l's
// repository (see governance.NodeKey). It returns the source unchanged unless the source is a PrivateSource
// that has files.
func (l localRemote) bindRecipient(ctx context.Context, from exchange.Source) exchange.Source {
	source, ok := from.(PrivateSource)
	if !ok || !source.HasFiles() {
		return from
	}
	node, err := governance.NodeKey(ctx, l.repo)
	if err != nil {
		return from // the transfer itself reports why the repository cannot be read
	}
	return source.For(node)
}

// fetchContents fetches files, including the contents of the private files that r may hold. It returns the
// files that the source lacks, and the private files for which the source has sent only the public part (the
// head), and withheld the content.
//
// A clone fetches withheld content later, when a user reads the file. For a node of a network, see
// deferPrivate.
func fetchContents(
	ctx context.Context, r *plumbing.Repository, from exchange.Source, files blobstore.Set,
) (missing, private []object.FileRef, err error) {
	missing, err = blobstore.Fetch(ctx, r, from, files)
	if err == nil {
		private, err = blobstore.FetchPrivate(ctx, r, from, files, governance.NodeGate(ctx, r))
	}
	if err != nil || len(private) > 0 {
		err = errors.Join(err, deferPrivate(context.WithoutCancel(ctx), r, files))
	}
	return missing, private, err
}

// deferPrivate marks a node of a network as incomplete if it lacks the content of a private file that it may
// hold. No user reads files on a node, so the node itself must keep asking the other nodes.
//
// A file counts as present once its head is stored, so after a cancelled transfer or a crash the node accepts
// the file's block without asking for the content. It must therefore call deferPrivate for each block too.
func deferPrivate(ctx context.Context, r *plumbing.Repository, files blobstore.Set) error {
	if !r.Capabilities().OwesContents {
		return nil
	}
	lacking, err := blobstore.FindLackingPrivate(ctx, r, files, governance.NodeGate(ctx, r))
	if err != nil || len(lacking) == 0 {
		return err
	}
	return blobstore.Defer(r, slices.Collect(maps.Keys(lacking)))
}

// noteUnsentFiles asks a remote after a push which private contents it has taken, and names the others.
func noteUnsentFiles(ctx context.Context, r *plumbing.Repository, remote exchange.Source, pushed object.Hash) {
	sent := map[object.FileRef]bool{}
	var left []string
	for _, u := range explain.UnsentFiles(ctx, r, pushed.String()) {
		if u.IsAt(ctx, r, remote) {
			sent[u.File] = true
		} else {
			left = append(left, u.Path)
		}
	}
	if len(left) > 0 {
		r.Opts.Note("the private content of " + NameFiles(left) + " stays in this clone, because the remote is no reader's; " +
			"to send it, add the remote's owner with aergo file cp PATH PATH --readers NAMES")
	}
	if len(sent) == 0 {
		return
	}

	unlock, err := r.Acquire(ctx)
	if err != nil {
		return // the next push asks again
	}
	defer unlock()
	_ = r.Atomically(ctx, func() error {
		return blobstore.WriteUnsent(r, slices.DeleteFunc(blobstore.ReadUnsent(r), func(u blobstore.Unsent) bool { return sent[u.File] }))
	})
}

// NameFiles lists the first few paths for a message, and counts the rest.
func NameFiles(paths []string) string {
	const maxNamed = 5
	return words.Some(paths, maxNamed)
}

// PutFiles is filetable's PutFiles, which asks the origin for the readers of files that were not downloaded.
func (v Files) PutFiles(ctx context.Context, in io.Reader, req filetable.PutRequest) (filetable.ChangeResult, error) {
	var origin exchange.Remote
	defer func() {
		if origin != nil {
			origin.Close()
		}
	}()
	fetchRoot := func(h object.Hash) ([]byte, error) {
		if origin == nil {
			other, _, err := dial(ctx, v.repo, "")
			if err != nil {
				return nil, err
			}
			origin = other
		}
		return origin.Objects().Get(ctx, h)
	}
	return filetable.PutFetching(ctx, v.Verbs, in, req, fetchRoot)
}
