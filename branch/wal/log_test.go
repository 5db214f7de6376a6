package wal_test

import (
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/util"

	"aergo/branch/wal"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
)

// hookFS is a filesystem that calls do before the next Open. It lets a test act between the listing of a
// folder and the opening of a file.
type hookFS struct {
	billy.Filesystem
	do func()
}

func (r *hookFS) Open(name string) (billy.File, error) {
	if do := r.do; do != nil {
		r.do = nil
		do()
	}
	return r.Filesystem.Open(name)
}

// TestNewestFileIsReplaced reads the newest file while a writer begins another file and removes the first.
func TestNewestFileIsReplaced(t *testing.T) {
	fs := memfs.New()
	writer := wal.NewLog(fs, "pool")
	first, err := writer.Begin([]byte("first"))
	must.Do(t, err)
	reader := wal.NewLog(&hookFS{fs, func() {
		_, err := writer.Begin([]byte("second"))
		must.Do(t, err)
		must.Do(t, writer.Remove(first.File))
	}}, "pool")
	if n, data, err := reader.Newest(); n != first.File+1 || string(data) != "second" || err != nil {
		t.Errorf("file %d, %q, %v", n, data, err)
	}
	if n, data, err := wal.NewLog(fs, "none").Newest(); n != 0 || data != nil || err != nil {
		t.Errorf("no folder: file %d, %q, %v", n, data, err)
	}
}

func TestBeginSyncsEmptyFileOnlyOverLeftover(t *testing.T) {
	for _, hasLeftover := range []bool{false, true} {
		fs, isSynced := faultfs.New(), false
		if hasLeftover {
			must.Do(t, util.WriteFile(fs, "pool/00000001.new", []byte("old"), 0o644))
		}
		fs.SetPlan(func(_ int, op faultfs.Op, name string) faultfs.Fault {
			isSynced = isSynced || op == faultfs.OpSync && strings.HasSuffix(name, ".new")
			return faultfs.Fault{}
		})
		log := wal.NewLog(fs, "pool")
		at, err := log.Begin(nil)
		must.Do(t, err)
		if isSynced != hasLeftover || !log.EndsAt(at) {
			t.Errorf("leftover %t: synced %t, empty %t", hasLeftover, isSynced, log.EndsAt(at))
		}
	}
}
