package spill

import (
	"bytes"
	"errors"
	"os"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/crypt"
	"aergo/repo/object"
	"aergo/repo/store"
)

var secret = []byte("a secret that does not compress")

func newFile(t *testing.T, cipher *crypt.Cipher) *File {
	f := NewFile(cipher)
	t.Cleanup(f.Close)
	return f
}

func readAll(t *testing.T, f *File) []byte {
	stored := make([]byte, f.end)
	_, err := f.file.ReadAt(stored, 0)
	must.Do(t, err)
	return stored
}

func TestFileIsEncryptedIfTheRepositoryIs(t *testing.T) {
	for _, cipher := range []*crypt.Cipher{nil, crypt.New()} {
		f := newFile(t, cipher)
		at, err := f.Write(secret)
		must.Do(t, err)
		got, err := f.Read(at)
		must.Do(t, err)
		if stored := readAll(t, f); !bytes.Equal(got, secret) || bytes.Contains(stored, secret) != (cipher == nil) {
			t.Errorf("encrypted %t: read %q from %q", cipher != nil, got, stored)
		}
	}
}

func TestEveryChangedByteIsNoticed(t *testing.T) {
	for _, cipher := range []*crypt.Cipher{nil, crypt.New()} {
		f := newFile(t, cipher)
		at, err := f.Write(secret)
		must.Do(t, err)
		for i := range f.end {
			stored := readAll(t, f)[i]
			_, err := f.file.WriteAt([]byte{stored ^ 1}, i)
			must.Do(t, err)
			if _, err := f.Read(at); !errors.Is(err, errDamaged) {
				t.Errorf("encrypted %t, byte %d: %v", cipher != nil, i, err)
			}
			_, err = f.file.WriteAt([]byte{stored}, i)
			must.Do(t, err)
		}

		must.Do(t, f.file.Truncate(f.end-1))
		if _, err := f.Read(at); err == nil || !strings.Contains(err.Error(), "temporary file") {
			t.Errorf("a shortened file gives %v", err)
		}
	}
}

func TestFileLeavesNothing(t *testing.T) {
	folder := t.TempDir()
	t.Setenv("TMPDIR", folder)
	f := NewFile(nil)
	_, err := f.Write(secret)
	must.Do(t, err)
	f.Close()
	left, err := os.ReadDir(folder)
	must.Do(t, err)
	if len(left) > 0 {
		t.Errorf("%s is left", left[0].Name())
	}
}

func TestStoreHoldsOnlyItsFirstObjects(t *testing.T) {
	newScratch := func() *store.Scratch {
		s, err := store.NewScratch(t.Context(), nil)
		must.Do(t, err)
		return s
	}
	base, copied := newScratch(), newScratch()
	s, err := NewStore(t.Context(), base, newFile(t, nil), 250)
	must.Do(t, err)
	kinds := []object.Kind{object.KindStateNode, object.KindStateNode, object.KindStateNode, object.KindBlob}
	dataOf := func(i int) []byte { return bytes.Repeat([]byte{byte(i)}, 100) }
	for i, kind := range kinds {
		must.Do(t, s.Put(kind, object.Sum(dataOf(i)), dataOf(i)))
	}
	must.Do(t, base.Put(object.KindBlob, object.Sum(dataOf(len(kinds))), dataOf(len(kinds))))

	for i := range len(kinds) + 1 {
		got, errGet := s.Get(t.Context(), object.Sum(dataOf(i)))
		has, errHas := s.Has(t.Context(), object.Sum(dataOf(i)))
		must.Do(t, errors.Join(errGet, errHas))
		if !has || !bytes.Equal(got, dataOf(i)) {
			t.Errorf("object %d: %t, %x", i, has, got)
		}
	}
	must.Do(t, s.CopyBlobs(copied))
	if _, ok := copied.Held(object.Sum(dataOf(3))); !ok || copied.Len() != 1 || s.Len() != 2 || base.Len() != 1 {
		t.Errorf("%d objects are in memory, %d in the base, and %d were copied", s.Len(), base.Len(), copied.Len())
	}
}
