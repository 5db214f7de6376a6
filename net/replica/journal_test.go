package replica

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/go-git/go-billy/v5"
	"github.com/go-git/go-billy/v5/util"

	"aergo/consensus"
	"aergo/consensus/directorytree"
	"aergo/internal/test/faultfs"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/repo/object"
	"aergo/repo/ref"
)

func someBase() *journalBase {
	return &journalBase{tree: directorytree.NewTree(object.Hash{1}, "master", []ref.Branch{{Name: "master"}}, nil)}
}

func entryNamed(s string) journalEntry {
	return journalEntry{Record: consensus.Record{Kind: consensus.RecordBlock, Data: []byte(s)}, content: []byte("content of " + s)}
}

// journalNames opens the journal in fs and returns the names of its entries, separated by spaces.
func journalNames(t *testing.T, fs billy.Filesystem) (string, error) {
	t.Helper()
	j, _, entries, err := openJournal(fs)
	if err != nil {
		return "", err
	}
	must.Do(t, j.close())
	var names []string
	for _, e := range entries {
		if string(e.content) != "content of "+string(e.Data) {
			t.Errorf("%q comes back with %q", e.Data, e.content)
		}
		names = append(names, string(e.Data))
	}
	return strings.Join(names, " "), nil
}

// TestJournalKeepsConfirmedEntriesAfterCrash crashes at every write of a journal. All entries that append has
// confirmed survive in order, and the journal can be continued.
func TestJournalKeepsConfirmedEntriesAfterCrash(t *testing.T) {
	rng := random.New(t)
	for n, done := 0, false; !done; n++ {
		for range 20 {
			fs := faultfs.New()
			j, _, _, err := openJournal(fs)
			must.Do(t, err)
			must.Do(t, j.replace(someBase(), []journalEntry{entryNamed("a")}, someBase().tree))
			start := fs.Ops()
			fs.SetPlan(faultfs.CrashAt(start + n))
			kept, all := "a", "a"
			for i := range 6 {
				name := fmt.Sprintf("b%d", i)
				all += " " + name
				more := []journalEntry{entryNamed(name)}
				if i%2 == 0 {
					all += " " + name + "+"
					more = append(more, entryNamed(name+"+"))
				}
				if i == 3 {
					var before []journalEntry
					for name := range strings.FieldsSeq(kept) {
						before = append(before, entryNamed(name))
					}
					err = j.replace(someBase(), append(before, more...), someBase().tree)
				} else {
					err = j.append(more, someBase().tree)
				}
				if err != nil {
					break
				}
				kept = all
			}
			done = err == nil
			after := fs.CrashClone(rng)
			got, err := journalNames(t, after)
			if err != nil || !strings.HasPrefix(got, kept) || !strings.HasPrefix(all, got) {
				t.Fatalf("crash at %d: %q, %v, want %q to %q", n, got, err, kept, all)
			}
			j, _, _, err = openJournal(after)
			must.Do(t, err)
			must.Do(t, j.append([]journalEntry{entryNamed("more")}, someBase().tree))
			if now, err := journalNames(t, after.SyncedClone()); err != nil || now != got+" more" {
				t.Fatalf("crash at %d: %q, %v, want %q and more", n, now, err, got)
			}
		}
	}
}

// TestJournalReportsDamageExceptInItsLastFrame corrupts each byte of a journal in turn. A damaged last frame
// is dropped as an interrupted write, and any other damage must be reported.
func TestJournalReportsDamageExceptInItsLastFrame(t *testing.T) {
	fs := faultfs.New()
	j, _, _, err := openJournal(fs)
	must.Do(t, err)
	must.Do(t, j.replace(someBase(), nil, someBase().tree))
	var ends []int64
	for _, name := range []string{"a", "b", "c"} {
		ends = append(ends, j.sizeBytes)
		must.Do(t, j.append([]journalEntry{entryNamed(name)}, someBase().tree))
	}
	must.Do(t, j.close())
	whole, err := util.ReadFile(fs, journalFile)
	must.Do(t, err)
	for at := range whole {
		bent := append([]byte(nil), whole...)
		bent[at] ^= 0x55
		must.Do(t, util.WriteFile(fs, journalFile, bent, 0o600))
		got, err := journalNames(t, fs)
		last := int64(at) >= ends[len(ends)-1]
		switch {
		case last && (err != nil || got != "a b"):
			t.Errorf("byte %d, in what was written last: %q, %v", at, got, err)
		case !last && (!errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "/"+journalFile) ||
			!strings.Contains(err.Error(), "at byte")):
			t.Errorf("byte %d: %q, %v", at, got, err)
		}
	}
	for _, tail := range [][]byte{make([]byte, 4096), whole[:5], whole[len(whole)-9:]} { // possible remains of an interrupted write
		must.Do(t, util.WriteFile(fs, journalFile, append(append([]byte(nil), whole...), tail...), 0o600))
		if got, err := journalNames(t, fs); err != nil || got != "a b c" {
			t.Errorf("with a tail of %d bytes: %q, %v", len(tail), got, err)
		}

		// A torn tail must not hide earlier damage: the node would forget its votes.
		bent := slices.Concat(whole, tail)
		bent[ends[1]-1] ^= 0x55
		must.Do(t, util.WriteFile(fs, journalFile, bent, 0o600))
		if got, err := journalNames(t, fs); !errors.Is(err, ErrDamaged) {
			t.Errorf("with damage before a tail of %d bytes: %q, %v", len(tail), got, err)
		}
	}
}
