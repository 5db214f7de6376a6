package blobstore_test

import (
	"bytes"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/ops/access"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/table/value"
)

// severalPieces is a file size that needs more than one piece, and so a node above the pieces, because a
// piece has at most 1 MiB.
const severalPieces = 1<<20 + 1

func options() plumbing.Options {
	keys := key.NewKeyring(memfs.New()).With("ada", key.FromSeed(object.Sum([]byte("ada"))))
	return plumbing.Options{Actor: access.LocalUser(), Keys: keys, Identity: "ada", Workers: 1, Objects: blobstore.OpenObjects}
}

func create(t *testing.T, fs billy.Filesystem) *plumbing.Repository {
	t.Helper()
	r, err := plumbing.Init(t.Context(), fs, options())
	must.Do(t, err)
	t.Cleanup(func() { _ = r.Close() })
	return r
}

func open(t *testing.T, fs billy.Filesystem) *plumbing.Repository {
	t.Helper()
	r, err := plumbing.Open(fs, options())
	must.Do(t, err)
	t.Cleanup(func() { _ = r.Close() })
	return r
}

// noise returns the same incompressible bytes for the same seed.
func noise(seed byte, sizeBytes int) []byte {
	data := make([]byte, sizeBytes)
	_, _ = rand.NewChaCha8([32]byte{seed}).Read(data)
	return data
}

func put(t *testing.T, r *plumbing.Repository, data []byte) object.FileRef {
	t.Helper()
	w, err := blobstore.NewWriter(t.Context(), r)
	must.Do(t, err)
	defer w.Close()
	ref, err := w.Store(bytes.NewReader(data))
	must.Do(t, errors.Join(err, w.Flush()))
	return ref
}

func read(t *testing.T, r *plumbing.Repository, ref object.FileRef) ([]byte, error) {
	var out bytes.Buffer
	err := readerFor(t, r, "").Copy(t.Context(), &out, ref, 0, ref.SizeBytes)
	return out.Bytes(), err
}

func wantContent(t *testing.T, r *plumbing.Repository, ref object.FileRef, want []byte) {
	t.Helper()
	if got, err := read(t, r, ref); err != nil || !bytes.Equal(got, want) {
		t.Errorf("read %d bytes, want the %d that were stored: %v", len(got), len(want), err)
	}
}

func wantAbsent(t *testing.T, r *plumbing.Repository, ref object.FileRef) {
	t.Helper()
	if _, err := read(t, r, ref); !errors.Is(err, blobstore.ErrNotHere) {
		t.Errorf("reading a file that should be absent: %v", err)
	}
}

func nothingElse(object.Hash) bool { return false }

func TestFlushedFilesSurviveAPowerLoss(t *testing.T) {
	disk := faultfs.New()
	r := create(t, disk)
	files := map[object.FileRef][]byte{}
	for _, sizeBytes := range []int{0, 1, severalPieces} {
		data := noise(1, sizeBytes)
		files[put(t, r, data)] = data
	}

	after := open(t, disk.SyncedClone())
	for ref, data := range files {
		wantContent(t, after, ref, data)
	}
}

func TestRangesEndWithTheFile(t *testing.T) {
	r, data := create(t, faultfs.New()), noise(1, severalPieces)
	ref := put(t, r, data)
	for _, c := range [][2]uint64{{0, 1}, {5, severalPieces - 10}, {severalPieces - 3, 100}, {severalPieces, 1}} {
		var got bytes.Buffer
		must.Do(t, readerFor(t, r, "").Copy(t.Context(), &got, ref, c[0], c[1]))
		if want := data[c[0]:min(c[0]+c[1], severalPieces)]; !bytes.Equal(got.Bytes(), want) {
			t.Errorf("%d bytes from %d on: got %d, want %d", c[1], c[0], got.Len(), len(want))
		}
	}
}

func TestRowsMayNameOnlyFilesThatAreHere(t *testing.T) {
	r := create(t, faultfs.New())
	here := put(t, r, []byte("here"))
	absent, err := object.CutFile(bytes.NewReader([]byte("absent")), nil)
	must.Do(t, err)

	must.Do(t, blobstore.CheckPresent(t.Context(), r, value.AppendFile(nil, here)))
	if err := blobstore.CheckPresent(t.Context(), r, value.AppendFile(nil, absent)); !errors.Is(err, blobstore.ErrNotHere) {
		t.Errorf("a file that is absent: %v", err)
	}

	without := r.Config()
	without.Files = plumbing.NoFiles
	r.SetConfig(without)
	must.Do(t, blobstore.CheckPresent(t.Context(), r, value.AppendFile(nil, absent)))
}

// The next write cuts a torn tail off, so the row would lose its file.
func TestRowsMayNotNameAFileInATornTail(t *testing.T) {
	disk := faultfs.New()
	r := create(t, disk)
	put(t, r, []byte("first"))
	crashed := disk.Clone()
	torn := put(t, r, []byte("torn"))
	const name = "contents/pack-00000001.aergo"
	pack, err := util.ReadFile(disk, name)
	must.Do(t, err)
	must.Do(t, util.WriteFile(crashed, name, pack[:len(pack)-1], 0o644))

	after := open(t, crashed)
	wantContent(t, after, torn, []byte("torn"))
	if err := blobstore.CheckPresent(t.Context(), after, value.AppendFile(nil, torn)); !errors.Is(err, blobstore.ErrNotHere) {
		t.Errorf("got %v, want ErrNotHere", err)
	}
	put(t, after, []byte("torn"))
	must.Do(t, blobstore.CheckPresent(t.Context(), after, value.AppendFile(nil, torn)))
}

func TestCollectKeepsWhatIsNeeded(t *testing.T) {
	r, data := create(t, faultfs.New()), noise(1, severalPieces)
	live, dead, long := put(t, r, data), put(t, r, []byte("dead")), put(t, r, []byte("a long value"))

	must.Do(t, blobstore.Collect(t.Context(), r, blobstore.SetOf(live), func(h object.Hash) bool { return h == long.Hash }))
	wantContent(t, r, live, data)
	wantContent(t, r, long, []byte("a long value"))
	wantAbsent(t, r, dead)
}

// Nothing refers to a file while it is being stored, so garbage collection may remove it. The file's writer
// must detect that.
func TestWritersNoticeACollection(t *testing.T) {
	r := create(t, faultfs.New())
	w, err := blobstore.NewWriter(t.Context(), r)
	must.Do(t, err)
	defer w.Close()
	ref, err := w.Store(bytes.NewReader([]byte("under way")))
	must.Do(t, errors.Join(err, w.Flush()))

	must.Do(t, blobstore.Collect(t.Context(), r, blobstore.SetOf(ref), nothingElse))
	must.Do(t, w.Check()) // nothing was removed

	must.Do(t, blobstore.Collect(t.Context(), r, nil, nothingElse))
	if err := w.Check(); !errors.Is(err, blobstore.ErrCollected) {
		t.Errorf("after its file was removed: %v", err)
	}
}

// source is a fake remote repository that serves the objects of some files.
type source struct {
	objects map[object.Hash][]byte
	order   []object.Hash // children before parents
	asked   []object.Hash
	failAt  object.Hash // a request for this object breaks the connection
}

var errCut = errors.New("the connection is cut")

func newSource(t *testing.T, data []byte) (*source, object.FileRef) {
	s := &source{objects: map[object.Hash][]byte{}}
	ref, err := object.CutFile(bytes.NewReader(data), func(h object.Hash, data []byte) error {
		s.objects[h], s.order = data, append(s.order, h)
		return nil
	})
	must.Do(t, err)
	return s, ref
}

func (s *source) Get(_ context.Context, h object.Hash) ([]byte, error) {
	s.asked = append(s.asked, h)
	switch data, ok := s.objects[h]; {
	case h == s.failAt:
		return nil, errCut
	case ok:
		return data, nil
	}
	return nil, store.ErrNotFound
}

func (*source) Seal(context.Context, object.Hash) ([]byte, error) { return nil, nil }

func TestFetchResumesWithoutRequestingStoredPieces(t *testing.T) {
	r, data := create(t, faultfs.New()), noise(1, severalPieces)
	from, ref := newSource(t, data)
	first, files := from.order[0], blobstore.SetOf(ref)

	from.failAt = from.order[1]
	if _, err := blobstore.Fetch(t.Context(), r, from, files); !errors.Is(err, errCut) {
		t.Fatalf("a fetch that is cut: %v", err)
	}
	if absent, err := blobstore.FindAbsent(r, files); err != nil || len(absent) != 1 {
		t.Errorf("half a file counts as here: %v", err)
	}

	from.failAt, from.asked = object.Hash{}, nil
	missing, err := blobstore.Fetch(t.Context(), r, from, files)
	if err != nil || len(missing) > 0 || slices.Contains(from.asked, first) {
		t.Errorf("the second fetch misses %v, and asks for %v after %s came: %v", missing, from.asked, first, err)
	}
	wantContent(t, r, ref, data)

	from.asked = nil
	if _, err := blobstore.Fetch(t.Context(), r, from, files); err != nil || len(from.asked) > 0 {
		t.Errorf("a file that is here costs %d requests: %v", len(from.asked), err)
	}
}

func TestFetchReturnsWhatTheSourceLacks(t *testing.T) {
	r := create(t, faultfs.New())
	from, there := newSource(t, []byte("there"))
	_, nowhere := newSource(t, []byte("nowhere"))

	missing, err := blobstore.Fetch(t.Context(), r, from, blobstore.SetOf(there, nowhere))
	if err != nil || !slices.Equal(missing, []object.FileRef{nowhere}) {
		t.Errorf("missing are %v: %v", missing, err)
	}
	wantContent(t, r, there, []byte("there"))
}

func TestFetchStoresNoWrongBytes(t *testing.T) {
	r := create(t, faultfs.New())
	from, ref := newSource(t, []byte("right"))
	other, wrong := newSource(t, []byte("wrong"))
	from.objects[ref.Hash] = other.objects[wrong.Hash]

	if _, err := blobstore.Fetch(t.Context(), r, from, blobstore.SetOf(ref)); !errors.Is(err, store.ErrCorrupt) {
		t.Errorf("other bytes than were asked for: %v", err)
	}
	wantAbsent(t, r, ref)
}

func TestFetchAsksForRoomFirst(t *testing.T) {
	r := create(t, faultfs.New())
	from, small := newSource(t, []byte("small"))
	r.Opts.Room = func(moreBytes int64) error {
		if moreBytes > 100 {
			return plumbing.ErrQuota
		}
		return nil
	}

	// The sizes come from the remote side and are untrusted, so their sum must not overflow.
	files := blobstore.SetOf(small, object.FileRef{Hash: object.Hash{1}, SizeBytes: 1 << 63},
		object.FileRef{Hash: object.Hash{2}, SizeBytes: 1 << 63})
	_, err := blobstore.Fetch(t.Context(), r, from, files)

	// Only the root objects of the two large files are requested. They are needed to see whether a file is
	// private, in which case it would not count against the quota.
	if !errors.Is(err, plumbing.ErrQuota) || len(from.asked) != 2 || slices.Contains(from.asked, small.Hash) {
		t.Errorf("after %d requests: %v", len(from.asked), err)
	}
}

func TestFetchRestoresALostPiece(t *testing.T) {
	r, data := create(t, faultfs.New()), noise(1, severalPieces)
	from, ref := newSource(t, data)
	put(t, r, data)
	lost := from.order[0]
	must.Do(t, blobstore.Collect(t.Context(), r, nil, func(h object.Hash) bool { return h != lost }))

	lacking, err := blobstore.FindIncomplete(t.Context(), r, blobstore.SetOf(ref))
	if isAbsent, lacks := lacking[ref]; err != nil || !lacks || isAbsent {
		t.Errorf("a file that has lost a piece is %v: %v", lacking, err)
	}
	_, err = blobstore.Fetch(t.Context(), r, from, blobstore.SetOf(ref))
	must.Do(t, err)
	wantContent(t, r, ref, data)
}

func TestDeferredFilesKeepARepositoryIncomplete(t *testing.T) {
	r := create(t, faultfs.New())
	searched := blobstore.WithDeferred(r, nil)
	must.Do(t, blobstore.Defer(r, []object.FileRef{{SizeBytes: 1}}))
	must.Do(t, blobstore.Settle(r, searched))
	if !blobstore.IsIncomplete(r) {
		t.Error("a search that began before the file was deferred has completed the repository")
	}

	must.Do(t, blobstore.Settle(r, blobstore.WithDeferred(r, nil)))
	if blobstore.IsIncomplete(r) {
		t.Error("it is still incomplete")
	}
}
