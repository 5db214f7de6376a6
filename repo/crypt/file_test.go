package crypt

import (
	"bytes"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/tier"
	"aergo/repo/durable"
)

// noise returns n random bytes. None is zero, because damaged data is salvaged as zeros.
func noise(rng *rand.Rand, n int) []byte {
	data := make([]byte, n)
	for i := range data {
		data[i] = byte(1 + rng.IntN(255))
	}
	return data
}

// randomWriteSize returns a random size for a write: tiny, around a page, or occasionally larger than a batch
// of pages.
func randomWriteSize(rng *rand.Rand) int {
	limits := []int{3, 3, 100, 100, 100, 100, pageBytes, pageBytes, 3 * pageBytes}
	if rng.IntN(40) == 0 {
		return batchPages*pageBytes + rng.IntN(pageBytes)
	}
	return 1 + rng.IntN(limits[rng.IntN(len(limits))])
}

func read(t *testing.T, fs billy.Filesystem, name string) []byte {
	t.Helper()
	data, err := util.ReadFile(fs, name)
	must.Do(t, err)
	return data
}

func salvage(t *testing.T, fs billy.Filesystem, name string) []byte {
	t.Helper()
	data, err := SalvageFile(fs, name)
	must.Do(t, err)
	return data
}

func openFile(t *testing.T, fs billy.Filesystem, name string) billy.File {
	t.Helper()
	f, err := fs.OpenFile(name, os.O_RDWR|os.O_CREATE, 0o644)
	must.Do(t, err)
	return f
}

func writeAt(f billy.File, data []byte, offset int) error {
	if _, err := f.Seek(int64(offset), io.SeekStart); err != nil {
		return err
	}
	_, err := f.Write(data)
	return err
}

func TestFileBehavesLikeAPlainOne(t *testing.T) {
	rng := random.New(t)
	for round := range tier.Rounds(t, 100) {
		stored := billy.Filesystem(faultfs.New())
		if round == 0 {
			stored = durable.Disk(t.TempDir())
		}
		fs := New().Wrap(stored)
		f, want := openFile(t, fs, "f"), []byte{}
		for range 150 {
			switch n := rng.IntN(20); n {
			case 0:
				size := rng.IntN(len(want) + 50)
				must.Do(t, f.Truncate(int64(size)))
				want = append(want, make([]byte, 50)...)[:size]
			case 1:
				must.Do(t, durable.Close(f, nil))
				f = openFile(t, fs, "f")
			default:
				data, offset := noise(rng, randomWriteSize(rng)), len(want)
				if n == 2 { // overwrite the end of the file
					offset -= rng.IntN(min(len(data), len(want)) + 1)
				}
				must.Do(t, writeAt(f, data, offset))
				want = append(want[:offset], data...)
			}

			offset, got := rng.IntN(len(want)+10), make([]byte, randomWriteSize(rng))
			n, err := f.ReadAt(got, int64(offset))
			part := want[min(offset, len(want)):min(offset+len(got), len(want))]
			if !bytes.Equal(got[:n], part) || (n < len(got)) != (err == io.EOF) {
				t.Fatalf("ReadAt(%d bytes, %d) of %d gives %d bytes and %v", len(got), offset, len(want), n, err)
			}
		}

		info, err := fs.Stat("f")
		must.Do(t, err)
		whole, err := Of(fs).Decrypt(read(t, stored, "f"))
		must.Do(t, errors.Join(err, f.Close()))
		if info.Size() != int64(len(want)) || !bytes.Equal(read(t, fs, "f"), want) || !bytes.Equal(whole, want) {
			t.Fatalf("the file has %d bytes, want %d, or they differ", info.Size(), len(want))
		}
	}
}

// Synced data survives a power failure at any write. The test appends to a file and truncates it, as is done
// to packs and pools.
func TestCrashKeepsWhatWasSynced(t *testing.T) {
	rng, cipher := random.New(t), New()
	for range tier.Rounds(t, 200) {
		disk, durablePart := faultfs.New(), []byte{}
		must.Do(t, durable.Touch(disk, "log"))
		for range 6 {
			f := openFile(t, cipher.Wrap(disk), "log")
			disk.SetPlan(faultfs.CrashAt(disk.Ops() + rng.IntN(25)))
			for err := f.Truncate(int64(len(durablePart))); err == nil; {
				if rng.IntN(5) == 0 {
					durablePart = durablePart[:len(durablePart)-rng.IntN(min(len(durablePart), 5000)+1)]
					err = f.Truncate(int64(len(durablePart)))
					err = errors.Join(err, durable.File(f))
					continue
				}
				first, second := noise(rng, randomWriteSize(rng)), noise(rng, randomWriteSize(rng))
				err = errors.Join(writeAt(f, first, len(durablePart)), writeAt(f, second, len(durablePart)+len(first)), durable.File(f))
				if err == nil {
					durablePart = slices.Concat(durablePart, first, second)
				}
			}

			disk = disk.CrashClone(rng)
			if got := salvage(t, cipher.Wrap(disk), "log"); !bytes.HasPrefix(got, durablePart) {
				t.Fatalf("%d bytes were durable, and the %d after the crash do not begin with them", len(durablePart), len(got))
			}
		}
	}
}

func TestDamageIsAnErrorAndStaysLocal(t *testing.T) {
	rng, cipher := random.New(t), New()
	disk := faultfs.New()
	f, want := openFile(t, cipher.Wrap(disk), "f"), []byte{}
	for _, size := range []int{10, 500, 3 * pageBytes, 70, 70} {
		data := noise(rng, size)
		must.Do(t, writeAt(f, data, len(want)))
		want = append(want, data...)
	}
	stored := read(t, disk, "f")

	for at := 0; at < len(stored); at += 1 + rng.IntN(20) {
		corrupted := slices.Clone(stored)
		corrupted[at] ^= 1 << rng.IntN(8)
		must.Do(t, util.WriteFile(disk, "f", corrupted, 0o644))
		got := salvage(t, cipher.Wrap(disk), "f")
		_, err := cipher.copyFile(openFile(t, disk, "copy"), openFile(t, cipher.Wrap(disk), "f"))
		if err != nil || !bytes.Equal(salvage(t, cipher.Wrap(disk), "copy"), got) {
			t.Fatalf("damage at %d: the copy differs: %v", at, err)
		}
		for _, name := range []string{"f", "copy"} {
			if start, err := io.ReadAll(openFile(t, cipher.Wrap(disk), name)); !errors.Is(err, ErrSegment) || !bytes.HasPrefix(want, start) {
				t.Fatalf("damage at %d: reading %s gives %d bytes and %v", at, name, len(start), err)
			}
		}
		must.Do(t, disk.Remove("copy"))
		if len(got) != len(want) {
			t.Fatalf("damage at %d: %d bytes, want %d", at, len(got), len(want))
		}
		lost := 0
		for i, b := range got {
			if b == 0 {
				lost++
			} else if b != want[i] {
				t.Fatalf("damage at %d: byte %d is forged", at, i)
			}
		}
		if lost == 0 || lost > pageDataBytes {
			t.Fatalf("damage at %d: %d bytes are lost", at, lost)
		}
	}
}

func TestMovedSegmentIsNotAuthentic(t *testing.T) {
	cipher := New()
	first, second := cipher.Encrypt([]byte("0123456789")), cipher.appendSegments(nil, []byte("abcdefghij"), position{72, 10})
	forged := slices.Concat(first, second[:headerBytes], first[headerBytes:])
	if got, err := cipher.Decrypt(forged); !errors.Is(err, ErrSegment) || got != nil {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestWriteRefusesToAuthenticateATornTail(t *testing.T) {
	disk, cipher := faultfs.New(), New()
	must.Do(t, util.WriteFile(disk, "f", cipher.Encrypt(make([]byte, 100))[:overheadBytes+50], 0o644))
	if err := writeAt(openFile(t, cipher.Wrap(disk), "f"), []byte("x"), 50); !errors.Is(err, ErrSegment) {
		t.Errorf("error is %v", err)
	}
}

func TestNoncesAreNotReusedAfterTruncation(t *testing.T) {
	disk := faultfs.New()
	f, seen := openFile(t, New().Wrap(disk), "f"), map[string]bool{}
	for range 100 {
		must.Do(t, errors.Join(f.Truncate(0), writeAt(f, []byte("same"), 0)))
		seen[string(read(t, disk, "f")[NonceOffset:][:nonceBytes])] = true
	}
	if len(seen) != 100 {
		t.Errorf("100 writes have %d nonces", len(seen))
	}
}

func TestFileRefusesOverwritesBadOffsetsAndWrongKeys(t *testing.T) {
	disk, cipher := faultfs.New(), New()
	must.Do(t, util.WriteFile(cipher.Wrap(disk), "f", []byte("0123456789"), 0o644))
	f := openFile(t, cipher.Wrap(disk), "f")
	if err := writeAt(f, []byte("x"), 3); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("a write in the middle: %v", err)
	}
	if err := cipher.WrapFile(openFile(t, disk, "f")).Truncate(3); !errors.Is(err, errors.ErrUnsupported) {
		t.Errorf("splitting a segment of a file without a folder: %v", err)
	}
	_, readErr := f.ReadAt(make([]byte, 1), -1)
	_, seekErr := f.Seek(-1, io.SeekStart)
	if readErr == nil || seekErr == nil || f.Truncate(-1) == nil {
		t.Error("a negative offset is accepted")
	}
	if _, err := util.ReadFile(New().Wrap(disk), "f"); !errors.Is(err, ErrChanged) {
		t.Errorf("reading with another key: %v", err)
	}
	if _, err := (*Cipher)(nil).Decrypt(read(t, disk, "f")); !errors.Is(err, ErrChanged) {
		t.Errorf("reading without a key: %v", err)
	}
}

func TestOnlyMixedFoldersReadPlainFiles(t *testing.T) {
	disk, cipher := faultfs.New(), New()
	text := bytes.Repeat([]byte("plain"), 100)
	must.Do(t, util.WriteFile(disk, "f", text, 0o644))
	if !bytes.Equal(read(t, cipher.WrapMixed(disk), "f"), text) || bytes.Contains(salvage(t, cipher.Wrap(disk), "f"), []byte("plain")) {
		t.Error("a plain file is read wrongly")
	}
}

func FuzzDecrypt(f *testing.F) {
	cipher := New()
	f.Add(cipher.Encrypt(make([]byte, 5000)))
	f.Fuzz(func(t *testing.T, stored []byte) {
		if got, _ := cipher.Decrypt(stored); len(got) > len(stored) {
			t.Errorf("%d stored bytes give %d", len(stored), len(got))
		}
	})
}
