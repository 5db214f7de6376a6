package remote_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/blobstore"
	"aergo/ops/exchange"
	"aergo/ops/plumbing"
	"aergo/ops/remote"
	"aergo/repo/object"
)

// pieceSource serves the objects of a private file. If cancel is set, it calls cancel instead of sending a
// piece of the content.
type pieceSource struct {
	objects map[object.Hash][]byte
	cancel  context.CancelFunc
}

func (s pieceSource) Get(ctx context.Context, h object.Hash) ([]byte, error) {
	if s.cancel != nil && object.IsPrivatePiece(s.objects[h]) {
		s.cancel()
	}
	return s.objects[h], ctx.Err()
}

func (pieceSource) Seal(context.Context, object.Hash) ([]byte, error) { return nil, nil }

// cutPrivate returns the objects of a private file, and its reference.
func cutPrivate(t *testing.T, readers string) (map[object.Hash][]byte, object.FileRef) {
	t.Helper()
	objects := map[object.Hash][]byte{}
	ref, err := object.NewFileCutter().CutPrivate(strings.NewReader("the plan"), object.Label{Readers: readers},
		func(h object.Hash, data []byte) error {
			objects[h] = data
			return nil
		})
	must.Do(t, err)
	return objects, ref
}

// newNode returns a repository that counts as Ada's node of a network.
func newNode(t *testing.T) *plumbing.Repository {
	t.Helper()
	node := repotest.New(t).Inside()
	must.Do(t, node.Update(t.Context(), "join", func(c *plumbing.Change) error {
		next := node.Config()
		next.Network, next.Values, c.Config = true, plumbing.InVolumes, &next
		return nil
	}))
	return node
}

// A node asks several peers for a block, and cancels the other transfers when the first has succeeded.
func TestNodeCompletesAPrivateFileAfterACancelledTransfer(t *testing.T) {
	for readers, isReader := range map[string]bool{"ada": true, "ben": false} {
		t.Run(readers, func(t *testing.T) {
			objects, ref := cutPrivate(t, readers)
			node := newNode(t)

			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			err := remote.Local(node).(exchange.FileTaker).TakeFiles(ctx, pieceSource{objects, cancel}, "", []object.FileRef{ref})
			if errors.Is(err, context.Canceled) != isReader || blobstore.IsIncomplete(node) != isReader {
				t.Fatalf("the transfer ends with %v, and the node lacks files: %v", err, blobstore.IsIncomplete(node))
			}

			_, err = remote.CompleteFiles(t.Context(), node, pieceSource{objects: objects})
			must.Do(t, err)
			reader, err := blobstore.NewReader(node, func(context.Context, blobstore.PrivateFile) error { return nil })
			must.Do(t, err)
			privacy, err := reader.Describe(t.Context(), ref)
			must.Do(t, err)
			if privacy.IsHere != isReader || blobstore.IsIncomplete(node) {
				t.Errorf("the node has the content: %v, and lacks files: %v", privacy.IsHere, blobstore.IsIncomplete(node))
			}
		})
	}
}

// A crash can leave the head of a private file stored, without its content and without any mark.
func TestNodeNoticesThatABlockNamesOnlyTheHeadOfAPrivateFile(t *testing.T) {
	for readers, isReader := range map[string]bool{"ada": true, "ben": false} {
		t.Run(readers, func(t *testing.T) {
			objects, ref := cutPrivate(t, readers)
			node := newNode(t)
			_, err := blobstore.Fetch(t.Context(), node, pieceSource{objects: objects}, blobstore.SetOf(ref))
			must.Do(t, err)

			must.Do(t, remote.ReceiverOfFiles(ref).CheckFiles(t.Context(), node))
			if blobstore.IsIncomplete(node) != isReader {
				t.Errorf("the node lacks files: %v, want %v", !isReader, isReader)
			}
		})
	}
}
