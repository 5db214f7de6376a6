package worktree_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"aergo/internal/test/must"
	"aergo/repo/state/key"
	"aergo/worktree"
)

func (l *ledger) damagedCopies() (found []worktree.DamagedCopy) {
	l.t.Helper()
	must.Do(l.t, l.tree(func(w *worktree.Tree) (err error) {
		found, err = w.CheckCopies(l.context())
		return err
	}))
	return found
}

// mustRepair repairs the only working file, which must be damaged.
func (l *ledger) mustRepair(want worktree.CopyRepair) {
	l.t.Helper()
	if found := l.damagedCopies(); len(found) == 0 || found[0].Path != l.name {
		l.t.Fatalf("the damage is %v", found)
	}
	must.Do(l.t, l.tree(func(w *worktree.Tree) error {
		done, err := w.RepairCopies(l.context())
		if !slices.Equal(done, []worktree.CopyRepair{want}) {
			l.t.Errorf("the repair is %+v, want %+v", done, want)
		}
		return err
	}))
	if found := l.damagedCopies(); len(found) > 0 {
		l.t.Fatalf("%v is still damaged", found)
	}
}

func TestACopyIsRestoredFromItsFile(t *testing.T) {
	cut := func(path string) error { return os.Truncate(path, 20) }
	l := newPlainLedger(t, smallPieces)
	must.Do(t, cut(l.piecesWith("aergo-pieces")[0]))
	l.mustRepair(worktree.CopyRepair{Path: l.name})

	l.replace("n8000,", "edited,")
	for _, spoil := range []func(string) error{os.Remove, cut} {
		must.Do(t, spoil(l.piecesWith("n5000,")[0]))
		l.mustRepair(worktree.CopyRepair{Path: l.name})
		l.wantStatus("Added:0 Changed:1 Removed:0")
	}
}

func TestAFileWithoutItsCopyIsMovedAside(t *testing.T) {
	l := newPlainLedger(t, smallPieces)
	earlier := filepath.Join(l.folder, "t.csv.damaged")
	must.Do(t, os.WriteFile(earlier, nil, 0o644))
	l.replace("n8000,", "edited,")
	edited := l.read()
	must.Do(t, l.apply(putName(key.Int(5000), "theirs")))
	must.Do(t, os.Remove(l.piecesWith("n8000,")[0]))
	l.wantStatus("is damaged")
	rows := l.contents()

	l.mustRepair(worktree.CopyRepair{Path: l.name, IsLost: true, KeptAs: "t.csv.2.damaged"})
	l.commitAndWrite()
	kept, err := os.ReadFile(filepath.Join(l.folder, "t.csv.2.damaged"))
	must.Do(t, err)
	if now := l.read(); !bytes.Equal(kept, edited) || !bytes.Contains(now, []byte("theirs")) || l.contents() != rows {
		t.Error("the repair has lost an edit, or has changed the table")
	}
}

func TestADamagedPastCopyIsDropped(t *testing.T) {
	l := newPlainLedger(t, smallPieces)
	must.Do(t, l.apply(putName(key.Int(8000), "new")))
	l.commitAndWrite()
	l.replace("n5000,", "edited,")
	must.Do(t, os.Remove(l.pieceOnlyWith("8000,n8000,")))
	l.mustRepair(worktree.CopyRepair{Path: l.name})
	l.wantStatus("Added:0 Changed:1 Removed:0")
}

// pieceOnlyWith returns the path of the only piece that contains text, ignoring any other stored files that
// contain it.
func (l *ledger) pieceOnlyWith(text string) string {
	all := l.piecesWith(text)
	return all[len(all)-1]
}

// TestACrashBetweenPiecesLosesNothing interrupts the storing of a copy at each of its new pieces, and leaves
// a torn temporary file there. Staging again must give the same result as an uninterrupted run.
func TestACrashBetweenPiecesLosesNothing(t *testing.T) {
	piecesOf := func(l *ledger) (names []string) {
		for _, path := range l.ownFiles("pieces/*") {
			names = append(names, filepath.Base(path))
		}
		return names
	}
	edit := func() *ledger {
		l := newPlainLedger(t, smallPieces)
		for _, old := range []string{"n3000,", "n5000,", "n8000,"} {
			l.replace(old, "x"+old)
		}
		return l
	}
	whole := edit()
	before := piecesOf(whole)
	whole.mustStage()
	added := slices.DeleteFunc(piecesOf(whole), func(name string) bool { return slices.Contains(before, name) })
	whole.commitAndWrite()
	if len(added) < 3 {
		t.Fatalf("the edits have added only the pieces %v", added)
	}

	for _, piece := range added {
		l := edit()
		temporary := filepath.Join(l.folder, ".aergo", "files", "pieces", "."+piece+".new")
		must.Do(t, os.MkdirAll(filepath.Join(temporary, "in the way"), 0o755))
		if _, err := l.stage(); err == nil {
			t.Fatal("staging has not stopped")
		}
		must.Do(t, os.RemoveAll(temporary))
		must.Do(t, os.WriteFile(temporary, []byte("torn"), 0o644))
		if found := l.damagedCopies(); len(found) > 0 {
			t.Fatalf("the crash has damaged %v", found)
		}

		l.mustStage()
		l.commitAndWrite()
		isSame := l.contents() == whole.contents() && bytes.Equal(l.read(), whole.read()) && slices.Equal(piecesOf(l), piecesOf(whole))
		if !isSame || len(l.damagedCopies()) > 0 {
			t.Errorf("after a crash at %s, the rows, the file or the pieces differ", piece)
		}
	}
}
