package object_test

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
)

// valueStore is an in-memory store for the objects of long values.
type valueStore map[object.Hash][]byte

func (s valueStore) Get(_ context.Context, h object.Hash) ([]byte, error) {
	data, ok := s[h]
	if !ok {
		return nil, errors.New("no such object")
	}
	return data, nil
}

// cut stores a value, and returns its root and the total size of the objects that were new to the store.
func (s valueStore) cut(t *testing.T, data []byte) (root object.BlobRef, fresh int) {
	t.Helper()
	root, err := object.CutValue(data, func(h object.Hash, data []byte) error {
		if object.Sum(data) != h {
			t.Fatal("an object has another hash than it is stored by")
		}
		if kind, err := object.KindOf(data); err != nil || kind != object.KindBlob {
			t.Fatalf("a piece is a %v: %v", kind, err)
		}
		if _, there := s[h]; !there {
			fresh += len(data)
		}
		s[h] = bytes.Clone(data)
		return nil
	})
	must.Do(t, err)
	if root.SizeBytes != uint64(len(data)) {
		t.Fatalf("the root has %d bytes, the value %d", root.SizeBytes, len(data))
	}
	return root, fresh
}

func (s valueStore) read(t *testing.T, root object.BlobRef) []byte {
	t.Helper()
	var out bytes.Buffer
	must.Do(t, object.CopyValue(t.Context(), &out, s, root))
	return out.Bytes()
}

// randomEdit returns a copy of data in which a short random range is replaced by random bytes.
func randomEdit(r *rand.Rand, data []byte) []byte {
	at := r.IntN(len(data) + 1)
	gone := r.IntN(min(2000, len(data)-at) + 1)
	added := make([]byte, r.IntN(2000))
	for i := range added {
		added[i] = byte(r.Uint32())
	}
	return slices.Concat(data[:at], added, data[at+gone:])
}

// TestEditOfLongValueWritesFewPieces edits long values of several kinds in one place. Each edit must store
// only a few new pieces and the nodes above them, however long the value is.
func TestEditOfLongValueWritesFewPieces(t *testing.T) {
	r := random.New(t)
	noise := make([]byte, 2<<20)
	for i := range noise {
		noise[i] = byte(r.Uint32())
	}
	var prose bytes.Buffer
	for prose.Len() < 2<<20 {
		prose.WriteString([]string{"ledger ", "of ", "the ", "village, ", "kept ", "since ", "1871.\n"}[r.IntN(7)])
	}
	for name, data := range map[string][]byte{
		"noise": noise, "prose": prose.Bytes(), "zeros": make([]byte, 2<<20), "lines": bytes.Repeat([]byte("one line like all others\n"), 80_000),
	} {
		t.Run(name, func(t *testing.T) {
			s := valueStore{}
			root, _ := s.cut(t, data)
			if got := s.read(t, root); !bytes.Equal(got, data) {
				t.Fatal("the value is another one when it is read")
			}
			sum, worst := 0, 0
			const edits = 20
			for range edits {
				s, next := maps.Clone(s), randomEdit(r, data)
				root, fresh := s.cut(t, next)
				if got := s.read(t, root); !bytes.Equal(got, next) {
					t.Fatal("the edited value is another one when it is read")
				}
				sum, worst = sum+fresh, max(worst, fresh)
			}
			if worst > 300<<10 || sum/edits > 150<<10 {
				t.Errorf("an edit stored %d bytes, the worst one %d", sum/edits, worst)
			}
			t.Logf("an edit stores %d bytes, the worst one %d", sum/edits, worst)
		})
	}
}

func TestValueOfEverySizeIsReadBack(t *testing.T) {
	r := random.New(t)
	long := make([]byte, 300_000)
	for i := range long {
		long[i] = byte(r.Uint32())
	}
	for _, size := range []int{1, 2, 4095, 4096, 4097, 65536, 65537, 300_000} {
		s := valueStore{}
		root, _ := s.cut(t, long[:size])
		if got := s.read(t, root); !bytes.Equal(got, long[:size]) {
			t.Errorf("a value of %d bytes is another one when it is read", size)
		}
		same, err := object.CutValue(long[:size], nil)
		must.Do(t, err)
		if same != root {
			t.Errorf("a value of %d bytes has two roots", size)
		}
	}
	if _, err := object.CutValue(make([]byte, object.MaxValueBytes), nil); err != nil {
		t.Errorf("the longest value is refused: %v", err)
	}
	for _, size := range []int{0, object.MaxValueBytes + 1} {
		if _, err := object.CutValue(make([]byte, size), nil); !errors.Is(err, object.ErrMalformed) {
			t.Errorf("a value of %d bytes: %v", size, err)
		}
	}
}

// TestReadRejectsReferenceOfWrongSizeOrLevel checks that reading a value fails if the size or level in its
// reference does not match the stored objects.
func TestReadRejectsReferenceOfWrongSizeOrLevel(t *testing.T) {
	s := valueStore{}
	root, _ := s.cut(t, bytes.Repeat([]byte("0123456789abcdef!"), 20_000))
	leaf, _ := s.cut(t, []byte("short"))
	for name, ref := range map[string]object.BlobRef{
		"size":  {Level: root.Level, SizeBytes: root.SizeBytes + 1, Hash: root.Hash},
		"level": {Level: root.Level + 1, SizeBytes: root.SizeBytes, Hash: root.Hash},
		"node":  {Level: 0, SizeBytes: root.SizeBytes, Hash: root.Hash},
		"leaf":  {Level: 1, SizeBytes: leaf.SizeBytes, Hash: leaf.Hash},
		"bytes": {Level: 0, SizeBytes: 4, Hash: leaf.Hash},
	} {
		if err := object.CopyValue(t.Context(), &bytes.Buffer{}, s, ref); !errors.Is(err, object.ErrMalformed) {
			t.Errorf("%s: %v", name, err)
		}
	}
	delete(s, root.Hash)
	if err := object.CopyValue(t.Context(), &bytes.Buffer{}, s, root); err == nil || !strings.Contains(err.Error(), root.Hash.Short()) {
		t.Errorf("a missing piece is not named: %v", err)
	}
}

func TestChunkNamesItsLongValues(t *testing.T) {
	s := valueStore{}
	a, _ := s.cut(t, []byte("one"))
	b, _ := s.cut(t, bytes.Repeat([]byte("two"), 100_000))
	chunk := object.Chunk{Names: []string{"accounts", a.Name(), "note", b.Name()}, Transactions: []object.Transaction{{Payload: []byte("x")}}}
	refs, err := object.NamedValues(chunk.Encode())
	must.Do(t, err)
	if !slices.Equal(refs, []object.BlobRef{a, b}) {
		t.Errorf("named values: %v", refs)
	}
	for _, name := range []string{"", "accounts", "\x07", "\x07accounts", a.Name() + "A", a.Name()[1:]} {
		if _, ok := object.ParseBlobName(name); ok {
			t.Errorf("%q names a value", name)
		}
	}
}
