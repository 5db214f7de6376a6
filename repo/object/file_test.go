package object_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"testing"
	"testing/iotest"

	"aergo/internal/test/random"
	"aergo/repo/object"
)

// pieceStore is an in-memory store for the objects of a file.
type pieceStore map[object.Hash][]byte

func (p pieceStore) Get(_ context.Context, h object.Hash) ([]byte, error) {
	data, ok := p[h]
	if !ok {
		return nil, errors.New("missing")
	}
	return data, nil
}

func (p pieceStore) put(h object.Hash, data []byte) error {
	parts, err := object.FileParts(data)
	for _, c := range parts {
		if _, ok := p[c.Hash]; !ok {
			err = errors.New("a node came before what it names")
		}
	}
	p[h] = bytes.Clone(data)
	return err
}

func noise(t *testing.T, n int) []byte {
	rng := random.New(t)
	out := make([]byte, n)
	for i := range out {
		out[i] = byte(rng.Uint32())
	}
	return out
}

// TestFilesRoundTripAtEverySize cuts files of many sizes into objects, and reads back whole files and ranges.
// The result of cutting must not depend on the sizes of the reads.
func TestFilesRoundTripAtEverySize(t *testing.T) {
	all := noise(t, 40<<20)
	for _, size := range []int{0, 1, 128 << 10, 128<<10 + 1, 1 << 20, 5 << 20, len(all)} {
		stored := pieceStore{}
		ref, err := object.CutFile(bytes.NewReader(all[:size]), stored.put)
		if err != nil || ref.SizeBytes != uint64(size) {
			t.Fatalf("%d bytes: %v, %v", size, ref, err)
		}
		again, err := object.CutFile(iotest.HalfReader(bytes.NewReader(all[:size])), nil)
		if err != nil || again != ref {
			t.Errorf("%d bytes, read otherwise: %v, %v, want %v", size, again, err, ref)
		}
		for _, r := range [][2]int{{0, size}, {size / 3, size / 2}, {size, 10}, {max(size-5, 0), 100}, {size / 2, 0}} {
			var out bytes.Buffer
			if err := object.CopyFile(context.Background(), &out, stored, ref, uint64(r[0]), uint64(r[1])); err != nil {
				t.Fatal(err)
			}
			if want := all[r[0]:min(r[0]+r[1], size)]; !bytes.Equal(out.Bytes(), want) {
				t.Errorf("%d bytes from %d of %d: %d came", r[1], r[0], size, out.Len())
			}
		}
	}
}

// TestEditOfFileIsCheap checks that inserting a byte in the middle of a file creates only a few new objects.
func TestEditOfFileIsCheap(t *testing.T) {
	all := noise(t, 32<<20)
	stored := pieceStore{}
	if _, err := object.CutFile(bytes.NewReader(all), stored.put); err != nil {
		t.Fatal(err)
	}
	before := len(stored)
	edited := io.MultiReader(bytes.NewReader(all[:16<<20]), bytes.NewReader([]byte{1}), bytes.NewReader(all[16<<20:]))
	if _, err := object.CutFile(edited, stored.put); err != nil {
		t.Fatal(err)
	}
	if fresh := len(stored) - before; before < 32 || fresh > 8 {
		t.Errorf("%d objects, %d more after an edit of one byte", before, fresh)
	}
}

// TestFileThatLies checks that reading a file fails if its reference states the wrong size.
func TestFileThatLies(t *testing.T) {
	stored := pieceStore{}
	ref, err := object.CutFile(bytes.NewReader(noise(t, 3<<20)), stored.put)
	if err != nil {
		t.Fatal(err)
	}
	for _, wrong := range []object.FileRef{{SizeBytes: ref.SizeBytes + 1, Hash: ref.Hash}, {SizeBytes: 100, Hash: ref.Hash}} {
		err := object.CopyFile(context.Background(), io.Discard, stored, wrong, 0, wrong.SizeBytes)
		if !errors.Is(err, object.ErrMalformed) {
			t.Errorf("%d bytes instead of %d: %v", wrong.SizeBytes, ref.SizeBytes, err)
		}
	}
}
