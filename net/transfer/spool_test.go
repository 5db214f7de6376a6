package transfer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/osfs"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/repo/object"
	"aergo/repo/store"
	"aergo/repo/store/compress"
)

const gigabyte = 1 << 30

func openTestSpool(t testing.TB, fs billy.Filesystem, maxBytes int64) *spool {
	t.Helper()
	c, err := newCodec()
	must.Do(t, err)
	s, err := openSpool(fs, maxBytes, 1<<15, c)
	must.Do(t, err)
	return s
}

// item returns the hash, the data and the seal of the ith test object. Only every third object has a seal.
func item(i int) (h object.Hash, data, seal []byte) {
	data = bytes.Repeat(fmt.Appendf(nil, "object %d;", i), 1+i*37%2000)
	if i%3 == 0 {
		seal = fmt.Appendf(nil, "seal %d", i)
	}
	return object.Sum(data), data, seal
}

func wantItems(t *testing.T, s *spool, from, to int) {
	t.Helper()
	for i := from; i < to; i++ {
		h, data, seal := item(i)
		gotData, gotSeal, err := s.get(t.Context(), h)
		if err != nil || !s.has(h) || !bytes.Equal(gotData, data) || !bytes.Equal(gotSeal, seal) {
			t.Fatalf("item %d: %v", i, err)
		}
	}
}

func onEveryFS(t *testing.T, test func(t *testing.T, fs billy.Filesystem)) {
	t.Run("memory", func(t *testing.T) { test(t, faultfs.New()) })
	t.Run("disk", func(t *testing.T) { test(t, osfs.New(t.TempDir(), osfs.WithBoundOS())) })
}

func TestSpoolKeepsObjectsAcrossReopening(t *testing.T) {
	onEveryFS(t, func(t *testing.T, fs billy.Filesystem) {
		s := openTestSpool(t, fs, gigabyte)
		for i := range 300 {
			h, data, seal := item(i)
			must.Do(t, s.put(h, reply{data: data, seal: seal}))
			if i%50 == 0 {
				wantItems(t, s, 0, i+1)
			}
		}
		if _, _, err := s.get(t.Context(), object.Sum([]byte("absent"))); !errors.Is(err, store.ErrNotFound) {
			t.Errorf("absent: %v", err)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, _, err := s.get(ctx, object.Sum(nil)); !errors.Is(err, context.Canceled) {
			t.Errorf("cancelled: %v", err)
		}
		// Two later transfers can read the kept file and add objects concurrently.
		must.Do(t, s.close(true))
		one, two := openTestSpool(t, fs, gigabyte), openTestSpool(t, fs, gigabyte)
		for i := 300; i < 310; i++ {
			h, data, seal := item(i)
			must.Do(t, one.put(h, reply{data: data, seal: seal}))
			must.Do(t, two.put(h, reply{data: data, seal: seal}))
		}
		wantItems(t, one, 0, 310)
		wantItems(t, two, 0, 310)
		must.Do(t, one.close(true))
		wantItems(t, two, 0, 310)
		must.Do(t, two.close(false))
		last := openTestSpool(t, fs, gigabyte)
		wantItems(t, last, 300, 310) // from the file that was kept
		must.Do(t, last.close(false))
		if infos, err := fs.ReadDir(""); err == nil && len(infos) != 0 {
			t.Errorf("%d files are left", len(infos))
		}
	})
}

// An object that arrives as a zstd frame is stored compressed, and get returns it decompressed.
func TestSpoolKeepsFrames(t *testing.T) {
	onEveryFS(t, func(t *testing.T, fs billy.Filesystem) {
		c, err := newCodec()
		must.Do(t, err)
		s := openTestSpool(t, fs, gigabyte)
		packed := 0
		for i := range 100 {
			h, data, _ := item(i)
			r := reply{data: data, packed: c.encoder.EncodeAll(data, nil)}
			if i%2 == 0 {
				r.seal = []byte("seal") // an object with a seal is stored uncompressed
			}
			must.Do(t, s.put(h, r))
		}
		must.Do(t, s.close(true))
		s = openTestSpool(t, fs, gigabyte)
		for i := range 100 {
			h, data, _ := item(i)
			got, seal, err := s.get(t.Context(), h)
			if err != nil || !bytes.Equal(got, data) || (len(seal) > 0) != (i%2 == 0) {
				t.Fatalf("item %d: seal %q, %v", i, seal, err)
			}
			zipped, size := s.packed(t.Context(), h)
			if zipped == nil {
				continue
			}
			packed++
			plain, err := c.decoder.Decompress(nil, compress.Zstd, size, zipped)
			if err != nil || size != len(data) || !bytes.Equal(plain, data) || i%2 == 0 {
				t.Errorf("item %d: %d bytes, %v", i, size, err)
			}
		}
		if packed < 40 {
			t.Errorf("%d of 50 are packed", packed)
		}
		must.Do(t, s.close(false))
	})
}

func TestSpoolIsBounded(t *testing.T) {
	s := openTestSpool(t, faultfs.New(), 10<<10)
	stored := 0
	for i := range 300 {
		h, data, seal := item(i)
		err := s.put(h, reply{data: data, seal: seal})
		if err == nil {
			stored += len(data)
		} else if !errors.Is(err, ErrTooLarge) {
			t.Fatal(err)
		}
	}
	if stored == 0 || stored > 10<<10 {
		t.Errorf("%d bytes", stored)
	}
	must.Do(t, s.close(false))
}

// A spool uses the intact records of a truncated or corrupted file, and never returns wrong data.
func TestDamagedSpoolNeverReturnsWrongData(t *testing.T) {
	fs := faultfs.New()
	s := openTestSpool(t, fs, gigabyte)
	for i := range 20 {
		h, data, seal := item(i)
		must.Do(t, s.put(h, reply{data: data, seal: seal, packed: s.codec.encoder.EncodeAll(data, nil)}))
	}
	must.Do(t, s.close(true))
	infos, err := fs.ReadDir("")
	must.Do(t, err)
	name := infos[0].Name()
	good, err := util.ReadFile(fs, name)
	must.Do(t, err)
	must.Do(t, util.WriteFile(fs, "stranger", []byte("not a spool"), 0o600))
	for i, bad := range [][]byte{
		good[:len(good)-1], good[:spoolRecordBytes+3], good[:10], {}, append(bytes.Clone(good), 0xff),
		flipped(good, len(good)/2), bytes.Repeat([]byte{0xff}, 100),
	} {
		must.Do(t, util.WriteFile(fs, name, bad, 0o600))
		s := openTestSpool(t, fs, gigabyte)
		for j := range 20 {
			h, data, _ := item(j)
			got, _, err := s.get(t.Context(), h)
			if err == nil && !bytes.Equal(got, data) || err != nil && !errors.Is(err, store.ErrNotFound) {
				t.Errorf("case %d, item %d: %v", i, j, err)
			}
		}
		must.Do(t, s.close(true))
	}
	// The file is truncated while the spool has it open.
	must.Do(t, util.WriteFile(fs, name, good, 0o600))
	s = openTestSpool(t, fs, gigabyte)
	must.Do(t, util.WriteFile(fs, name, good[:40], 0o600))
	h, _, _ := item(5)
	if _, _, err := s.get(t.Context(), h); !errors.Is(err, store.ErrNotFound) {
		t.Errorf("cut while it is open: %v", err)
	}
	must.Do(t, s.close(false))
	if _, err := fs.Stat("stranger"); err != nil {
		t.Errorf("a stranger's file: %v", err)
	}
}

func flipped(b []byte, at int) []byte {
	b = bytes.Clone(b)
	b[at] ^= 1
	return b
}

// fullFS is a file system on which every write fails halfway, as on a full disk.
type fullFS struct{ billy.Filesystem }

type fullFile struct{ billy.File }

func (f fullFS) OpenFile(name string, flag int, mode os.FileMode) (billy.File, error) {
	file, err := f.Filesystem.OpenFile(name, flag, mode)
	return fullFile{file}, err
}

var errFull = errors.New("no space left")

func (f fullFile) Write(b []byte) (int, error) {
	n, _ := f.File.Write(b[:len(b)/2])
	return n, errFull
}

func TestSpoolOnFullDisk(t *testing.T) {
	s := openTestSpool(t, fullFS{faultfs.New()}, gigabyte)
	var err error
	for i := 0; i < 3000 && err == nil; i++ {
		h, data, seal := item(i)
		err = s.put(h, reply{data: data, seal: seal})
	}
	if !errors.Is(err, errFull) {
		t.Fatalf("full: %v", err)
	}
	h, data, _ := item(5000)
	if err := s.put(h, reply{data: data}); err == nil {
		t.Error("it goes on after that")
	}
	must.Do(t, s.close(true))
}

func FuzzSpool(f *testing.F) {
	h, data, seal := item(3)
	s := openTestSpool(f, faultfs.New(), gigabyte)
	must.Do(f, s.put(h, reply{data: data, seal: seal}))
	f.Add(bytes.Clone(s.buf))
	f.Add([]byte{})
	f.Add(append(append(bytes.Clone(s.buf[:object.HashSize]), 0, 0, 0, 9, 0x80, 0), "123456789"...))
	f.Fuzz(func(t *testing.T, file []byte) {
		offset := int64(0)
		for {
			r, err := readRecord(bytes.NewReader(file), offset)
			if err != nil {
				return
			}
			rec := &spool{buf: nil, index: map[uint64]uint64{}, maxBytes: gigabyte, own: nopFile{}, files: []billy.File{nopFile{}}}
			sealSize := len(r.seal)
			if r.packed {
				sealSize = packedFlag
			}
			must.Do(t, rec.add(r.hash, len(r.body)+len(r.seal), len(r.body), sealSize, r.body, r.seal))
			if end := offset + int64(len(rec.buf)); !bytes.Equal(file[offset:end], rec.buf) {
				t.Fatalf("record at %d encodes to other bytes", offset)
			}
			offset += int64(len(rec.buf))
		}
	})
}

type nopFile struct{ billy.File }

func (nopFile) Write(b []byte) (int, error) { return len(b), nil }
