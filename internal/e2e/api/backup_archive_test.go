package api_test

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/util"

	"aergo/internal/test/must"
	"aergo/ops/backup"
	"aergo/repo/object"
)

// write creates an archive that contains a ref and refers to a pack in a separate shared file. It returns the
// archive's bytes.
func write(t *testing.T, folder billy.Filesystem, name, head string) []byte {
	t.Helper()
	pack, err := backup.WriteSharedFile(folder, "shared", strings.NewReader("objects"), 7)
	must.Do(t, err)
	pack.Name = "packs/1"

	w, err := backup.CreateArchive(folder, name, backup.Kind, time.Unix(0, 0))
	must.Do(t, err)
	w.AddReference(pack)
	must.Do(t, errors.Join(w.Add("refs/head", strings.NewReader(head), int64(len(head))), w.Close()))

	data, err := util.ReadFile(folder, name)
	must.Do(t, err)
	return data
}

func wantFile(t *testing.T, in billy.Filesystem, name, want string) {
	t.Helper()
	if got, err := util.ReadFile(in, name); err != nil || string(got) != want {
		t.Errorf("%s holds %q, want %q: %v", name, got, want, err)
	}
}

func TestAnArchiveIsAFolderThatCanOnlyBeRead(t *testing.T) {
	disk := memfs.New()
	write(t, disk, "a.tar", "master")
	folder, err := backup.OpenArchive(disk, "a.tar")
	must.Do(t, err)
	wantFile(t, folder, "refs/head", "master")
	wantFile(t, folder, "packs/1", "objects")

	all, err := folder.ReadDir(".")
	if err != nil || len(all) != 2 || all[0].Name() != "packs" || !all[1].IsDir() {
		t.Errorf("it lists %v, %v", all, err)
	}
	file, err := folder.Open("refs/head")
	must.Do(t, err)
	_, writeErr := file.Write([]byte("other"))
	_, createErr := folder.Create("new")
	_, tempErr := folder.TempFile("", "new")
	for _, err := range []error{
		writeErr, createErr, tempErr, file.Truncate(0), util.WriteFile(folder, "refs/head", nil, 0o600),
		folder.Remove("packs/1"), folder.Rename("packs/1", "packs/2"), folder.MkdirAll("pools", 0o700), folder.Symlink("packs", "link"),
	} {
		if !errors.Is(err, fs.ErrPermission) {
			t.Errorf("a change: %v", err)
		}
	}
}

func TestDamageIsToldFromInterruption(t *testing.T) {
	disk := memfs.New()
	whole := write(t, disk, "a.tar", "master")
	with := func(old, other string) []byte { return bytes.Replace(whole, []byte(old), []byte(other), 1) }

	for name, c := range map[string]struct {
		data []byte
		want error
	}{
		"whole":           {whole, nil},
		"no manifest":     {whole[:1024], backup.ErrIncomplete},
		"half a manifest": {whole[:1550], backup.ErrIncomplete},
		"other content":   {with("master", "mister"), backup.ErrDamaged},
		"another size":    {with(`"bytes":6`, `"bytes":5`), backup.ErrDamaged},
		"a pack is gone":  {with(`"shared"`, `"absent"`), backup.ErrDamaged},
		"a later version": {with(`"version":1`, `"version":9`), object.ErrLater},
	} {
		must.Do(t, util.WriteFile(disk, "b.tar", c.data, 0o600))
		folder, err := backup.OpenArchive(disk, "b.tar")
		for i := 0; err == nil && i < len(folder.Manifest.Files); i++ {
			err = folder.Copy(io.Discard, folder.Manifest.Files[i])
		}
		if !errors.Is(err, c.want) {
			t.Errorf("%s: %v, want %v", name, err, c.want)
		}
	}
}

func TestOnlyACompleteArchiveReplacesAnotherAndNothingElse(t *testing.T) {
	disk := memfs.New()
	must.Do(t, util.WriteFile(disk, "notes", []byte("mine"), 0o600))
	if _, err := backup.CreateArchive(disk, "notes", backup.Kind, time.Time{}); !errors.Is(err, backup.ErrTaken) {
		t.Errorf("in place of another file: %v", err)
	}
	wantFile(t, disk, "notes", "mine")

	write(t, disk, "a.tar", "first")
	second := write(t, disk, "a.tar", "second")
	w, err := backup.CreateArchive(disk, "a.tar", backup.Kind, time.Time{})
	must.Do(t, err)
	must.Do(t, w.Abort())
	wantFile(t, disk, "a.tar", string(second))
}

func TestASeriesEndsWithItsHighestNumber(t *testing.T) {
	disk := memfs.New()
	for _, name := range []string{backup.SeriesName(10), backup.SeriesName(9), "11.tar"} {
		write(t, disk, name, name)
	}
	if got, err := backup.SeriesNumbers(disk); err != nil || !slices.Equal(got, []uint64{9, 10}) {
		t.Errorf("the numbers are %v, %v", got, err)
	}

	newest, err := backup.OpenNewest(disk)
	must.Do(t, err)
	wantFile(t, newest, "refs/head", backup.SeriesName(10))
}

func TestNoArchiveReplacesTheTarFileOfAnotherProgram(t *testing.T) {
	disk := memfs.New()
	for _, head := range []tar.Header{{Name: "photo.jpg", Mode: 0o600}, {Name: "manifest.json", Mode: 0o644}} {
		var data bytes.Buffer
		w := tar.NewWriter(&data)
		must.Do(t, errors.Join(w.WriteHeader(&head), w.Close(), util.WriteFile(disk, "mine.tar", data.Bytes(), 0o600)))
		if _, err := backup.CreateArchive(disk, "mine.tar", backup.Kind, time.Time{}); !errors.Is(err, backup.ErrTaken) {
			t.Errorf("in place of a tar file with %s: %v", head.Name, err)
		}
	}

	cutOff := write(t, disk, "a.tar", "first")[:1550]
	must.Do(t, util.WriteFile(disk, "a.tar", cutOff, 0o600))
	write(t, disk, "a.tar", "second")
}
