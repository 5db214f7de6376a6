package remote

import (
	"context"
	"errors"
	"os"

	"aergo/ops/blobstore"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/readers"
	"aergo/repo/key"
	"aergo/repo/object"
)

// No transfer depends on the content of a private file. The receiver asks for a content if it is among the
// readers, and the sender answers only if the receiver has proved that. A source that has not been told who
// the receiver is withholds everything.

// PrivateSource is a Source that hands the contents of private files to their readers.
type PrivateSource interface {
	exchange.Source
	// HasFiles reports whether the source may have files at all, so that it matters who the recipient is.
	HasFiles() bool
	// For returns the source for a recipient who has proved to hold a key.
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
	return localSource{o.repo, readers.GateFor(o.repo, recipient)}
}

// recipient returns the gate for the recipient of the objects.
func (o localSource) recipient() blobstore.Gate {
	if o.gate == nil {
		return readers.GateFor(o.repo, key.Public{})
	}
	return o.gate
}

// address tells a source on this machine that its objects go to l.
func (l localRemote) address(ctx context.Context, from exchange.Source) exchange.Source {
	source, ok := from.(PrivateSource)
	if !ok || !source.HasFiles() {
		return from
	}
	node, err := readers.NodeKey(ctx, l.repo)
	if err != nil {
		return from // the transfer itself reports why the repository cannot be read
	}
	return source.For(node)
}

// fetchContents fetches files, with the contents of the private files that r may hold. It returns the files
// that the source lacks, and the private files of which it has sent only the head.
//
// A clone fetches such a content when somebody reads the file. Nobody does that on a node of a network, so
// the node is marked as incomplete, and keeps asking the other nodes.
func fetchContents(
	ctx context.Context, r *plumbing.Repository, from exchange.Source, files blobstore.Set,
) (missing, private []object.FileRef, err error) {
	if missing, err = blobstore.Fetch(ctx, r, from, files); err != nil {
		return nil, nil, err
	}

	private, err = blobstore.FetchPrivate(ctx, r, from, files, readers.NodeGate(ctx, r))
	if err == nil && len(private) > 0 && r.Config().Network {
		err = blobstore.Defer(r, private)
	}
	return missing, private, err
}
