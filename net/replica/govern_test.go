package replica

import (
	"errors"
	"testing"
	"time"

	"aergo/branch"
	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/repo"
)

// tokens returns a Directory change that sets the tokens of d1 to n.
func tokens(n uint64) repo.DirectoryChange {
	return repo.DirectoryChange{As: "d0", Changes: []directory.Change{{Allot: &directory.Allotment{Name: "d1", Amount: n}}}}
}

// TestContradictingChangesBecomeFinalInSeparateBlocks makes conflicting changes to the Directory at several
// nodes concurrently. All must become final, each in its own block.
func TestContradictingChangesBecomeFinalInSeparateBlocks(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 3)
		const callers = 6
		type answer struct {
			tokens uint64
			repo.DirectoryChangeResult
			error
		}
		answers := make(chan answer)
		for _, name := range w.names {
			w.member(name).start()
		}
		for i := range uint64(callers) {
			m := w.member(w.names[i%3])
			w.spawn(func() {
				done, err := m.node.Govern(t.Context(), m.repo, tokens(200+i))
				answers <- answer{200 + i, done, err}
			})
		}
		at := map[uint64]bool{}
		var last answer
		for range callers {
			a := <-answers
			must.Do(t, a.error)
			if at[a.Height] {
				t.Errorf("block %d has two changes of the same", a.Height)
			}
			at[a.Height] = true
			if a.Height > last.Height {
				last = a
			}
		}
		var info repo.DirectoryInfo
		must.Become(t, "all of it is final", func() bool {
			var err error
			info, err = w.member("d0").repo.Directory(t.Context())
			return err == nil && info.Height >= last.Height
		})
		if info.Tokens[1] != (directory.Allotment{Name: "d1", Amount: last.tokens}) {
			t.Errorf("after %d tokens the Directory says %+v", last.tokens, info.Tokens)
		}
	})
}

// TestChangeIsMadeOnce spuriously wakes a caller of Govern whose change is not final yet, as a node's start
// or an unrelated change does. The caller must not sign the change again, which would put it into a second
// block.
func TestChangeIsMadeOnce(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 3)
		d0 := w.member("d0")
		d0.start() // without a quorum, nothing becomes final
		before, err := d0.repo.Directory(t.Context())
		must.Do(t, err)

		governed := make(chan error)
		w.spawn(func() {
			_, err := d0.node.Govern(t.Context(), d0.repo, tokens(200))
			governed <- err
		})
		advanceTime(t, time.Second)
		d0.node.directoryChanged.Raise()
		advanceTime(t, time.Second)

		w.member("d1").start()
		w.member("d2").start()
		must.Do(t, <-governed)
		advanceTime(t, 3*time.Second)
		after, err := d0.repo.Directory(t.Context())
		must.Do(t, err)
		if after.Height != before.Height+1 {
			t.Errorf("one change took the Directory from height %d to %d", before.Height, after.Height)
		}
	})
}

// TestGovernSignedAppliesOnceAndRefusesBadChanges submits Directory changes that were signed in advance.
// Submitting a change twice applies it once, and a conflicting change or a wrong signature is refused.
func TestGovernSignedAppliesOnceAndRefusesBadChanges(t *testing.T) {
	withSimulatedTime(t, func(t *testing.T) {
		w := newWorld(t, 2)
		for _, name := range w.names {
			w.member(name).start()
		}
		d0, d1 := w.member("d0"), w.member("d1")
		one, err := d0.repo.SignDirectory(t.Context(), tokens(201))
		must.Do(t, err)
		other, err := d0.repo.SignDirectory(t.Context(), tokens(202))
		must.Do(t, err)
		done, err := d0.node.GovernSigned(t.Context(), one)
		must.Do(t, err)
		must.Become(t, "the other node has it", func() bool {
			info, err := d1.repo.Directory(t.Context())
			return err == nil && info.Height == done.Height
		})
		if again, err := d1.node.GovernSigned(t.Context(), one); err != nil || again != done {
			t.Errorf("asked again: %+v, %v, not %+v", again, err, done)
		}
		if _, err := d1.node.GovernSigned(t.Context(), other); branch.FaultOf(err) != branch.FaultDirectoryConflict {
			t.Errorf("a change that contradicts another: %v", err)
		}
		other.Seal = one.Seal
		if _, err := d1.node.GovernSigned(t.Context(), other); !errors.Is(err, branch.ErrInvalid) {
			t.Errorf("a change that nobody has signed: %v", err)
		}
	})
}
