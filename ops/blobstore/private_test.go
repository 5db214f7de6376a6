package blobstore_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/repo/object"
	"aergo/repo/store"
)

func gateOf(name string) blobstore.Gate {
	return func(_ context.Context, f blobstore.PrivateFile) error {
		if !slices.Contains(strings.Split(f.Readers, ","), name) {
			return blobstore.ErrPrivate
		}
		return nil
	}
}

func readerFor(t *testing.T, r *plumbing.Repository, name string) *blobstore.Reader {
	t.Helper()
	rd, err := blobstore.NewReader(r, gateOf(name))
	must.Do(t, err)
	return rd
}

// newPrivateSource stores data as a private file that only ada may read. It returns a source that serves the
// file's objects to anyone, and the file's head.
func newPrivateSource(t *testing.T, data []byte) (*source, *object.PrivateHead) {
	s := &source{objects: map[object.Hash][]byte{}}
	ref, err := object.NewFileCutter().CutPrivate(bytes.NewReader(data), object.Label{Readers: "ada"}, func(h object.Hash, data []byte) error {
		s.objects[h], s.order = data, append(s.order, h)
		return nil
	})
	must.Do(t, err)
	head, err := object.DecodePrivateHead(s.objects[ref.Hash])
	must.Do(t, err)
	return s, head
}

// fetchFor fetches the file ref into r on behalf of the named person, and returns the number of contents that
// are still missing.
func fetchFor(t *testing.T, r *plumbing.Repository, from *source, ref object.FileRef, name string) int {
	t.Helper()
	missing, err := blobstore.Fetch(t.Context(), r, from, blobstore.SetOf(ref))
	must.Do(t, err)
	private, err := blobstore.FetchPrivate(t.Context(), r, from, blobstore.SetOf(ref), gateOf(name))
	must.Do(t, err)
	return len(missing) + len(private)
}

func TestOnlyReadersGetPieces(t *testing.T) {
	ctx, data := t.Context(), noise(1, severalPieces)
	from, head := newPrivateSource(t, data)
	r := create(t, faultfs.New())
	must.Do(t, r.Update(ctx, "store", func(c *plumbing.Change) error {
		next := r.Config()
		next.Values, c.Config = plumbing.InVolumes, &next
		return nil
	}))
	fetchFor(t, r, from, head.Ref(), "ada")

	// Mallory tries to read Ada's content through a forged head that lists Mallory as its reader, and by
	// referring to the content as a public file.
	forged := &object.PrivateHead{Readers: "mallory", Content: head.Content}
	from.objects[forged.Ref().Hash] = forged.Encode()
	fetchFor(t, r, from, forged.Ref(), "ada")
	mallory := readerFor(t, r, "mallory")
	for _, ref := range []object.FileRef{head.Ref(), forged.Ref(), head.Content} {
		var got bytes.Buffer
		if err := mallory.Copy(ctx, &got, ref, 0, ref.SizeBytes); err == nil || got.Len() > 0 {
			t.Errorf("Mallory reads %d bytes of %s: %v", got.Len(), ref.Hash.Short(), err)
		}
		if p, err := mallory.Describe(ctx, ref); err != nil || p.IsHere {
			t.Errorf("Mallory learns the salt of %s: %v", ref.Hash.Short(), err)
		}
	}

	_, err := r.Ledger(ctx)
	must.Do(t, err)
	for _, h := range from.order[:len(from.order)-1] {
		if _, err := mallory.Get(ctx, h); !errors.Is(err, blobstore.ErrPrivate) {
			t.Errorf("Mallory gets a piece: %v", err)
		}
		_, err := r.Store.Get(ctx, h)
		if packed, _ := r.Store.(store.StoredReader).Stored(ctx, h); !errors.Is(err, store.ErrNotFound) || packed != nil {
			t.Errorf("a piece passes for a long value: %v", err)
		}
	}
	must.Do(t, r.Store.Frames(ctx, func(object.Hash) bool { return true }, func(frame []byte) error {
		if bytes.Contains(frame, data[:32]) {
			t.Error("a piece is sent in a frame")
		}
		return nil
	}))

	must.Do(t, blobstore.Collect(ctx, r, blobstore.SetOf(head.Ref(), forged.Ref()), func(object.Hash) bool { return false }))
	var got bytes.Buffer
	if err := readerFor(t, r, "ada").Copy(ctx, &got, head.Ref(), 5, severalPieces); err != nil || !bytes.Equal(got.Bytes(), data[5:]) {
		t.Errorf("Ada reads %d bytes: %v", got.Len(), err)
	}
	must.Do(t, blobstore.Collect(ctx, r, blobstore.SetOf(forged.Ref()), func(object.Hash) bool { return false }))
	if _, err := readerFor(t, r, "ada").Get(ctx, head.Content.Hash); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("the content outlives its file: %v", err)
	}
}

func TestANodeStoresNoPiecesOfOthers(t *testing.T) {
	from, head := newPrivateSource(t, noise(1, 2*severalPieces))
	forged := &object.PrivateHead{Readers: "ben", Content: head.Content}
	from.objects[forged.Ref().Hash] = forged.Encode()

	opts := options()
	opts.Room = func(moreBytes int64) error {
		if moreBytes > severalPieces {
			return plumbing.ErrQuota
		}
		return nil
	}
	small, err := plumbing.Init(t.Context(), faultfs.New(), opts)
	must.Do(t, err)
	defer small.Close()
	if missing := fetchFor(t, small, from, head.Ref(), "ben"); missing != 0 || slices.Contains(from.asked, head.Content.Hash) {
		t.Errorf("Ben's node wants the content, and misses %d", missing)
	}

	r := create(t, faultfs.New())
	for _, ref := range []object.FileRef{forged.Ref(), head.Content} {
		if missing := fetchFor(t, r, from, ref, "ben"); missing != 1 {
			t.Errorf("Ben's node takes Ada's content as %s", ref.Hash.Short())
		}
	}
	fetchFor(t, r, from, head.Ref(), "ben")
	if err := readerFor(t, r, "ada").Copy(t.Context(), io.Discard, head.Ref(), 0, 1); !errors.Is(err, blobstore.ErrNotHere) {
		t.Errorf("reading there: %v", err)
	}
}

// A person from whom one file is withheld forges a new top piece above that file's content, so that the
// content gets another hash. Reading it must still fail.
func TestAWithheldContentCannotBeReadUnderAnotherHash(t *testing.T) {
	ctx, data := t.Context(), noise(1, severalPieces)
	from, head := newPrivateSource(t, data)
	r := create(t, faultfs.New())
	fetchFor(t, r, from, head.Ref(), "ada")

	top := bytes.Clone(from.objects[head.Content.Hash])
	piece, err := object.DecodePrivatePiece(top)
	must.Do(t, err)
	top[len(top)-len(piece.Blob)-1]++ // change the salt
	forged := &object.PrivateHead{Readers: "ada", Content: object.FileRef{Hash: object.Sum(top), SizeBytes: head.Content.SizeBytes}}
	from.objects[forged.Content.Hash], from.objects[forged.Ref().Hash] = top, forged.Encode()
	fetchFor(t, r, from, forged.Ref(), "ada")

	var got bytes.Buffer
	if err := readerFor(t, r, "ada").Copy(ctx, &got, forged.Ref(), 0, severalPieces); !errors.Is(err, object.ErrMalformed) || got.Len() > 0 {
		t.Errorf("it yields %d bytes: %v", got.Len(), err)
	}
}
