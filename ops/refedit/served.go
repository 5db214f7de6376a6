package refedit

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"

	"aergo/ops/plumbing"
	"aergo/repo/lock"
	"aergo/repo/ref"
)

// A server marks a branch by locking a file, so that other processes see the mark, and it ends with a crash.
// Each server takes the first free one of the branch's numbered files. They are never removed, since another
// process may be about to lock them.

// servedBranches holds the marks of one open repository.
type servedBranches struct {
	mu      sync.Mutex
	clients map[ref.Name]int
	unlock  map[ref.Name]func()
}

// MarkServed records that a client relies on a branch's pending transactions, so that [Service.CheckoutNew]
// leaves them there. The mark lasts until unmark is called, or the repository is closed.
func MarkServed(r *plumbing.Repository, name ref.Name) (unmark func()) {
	s := plumbing.Shared(r, func(*plumbing.Repository) *servedBranches {
		return &servedBranches{clients: map[ref.Name]int{}, unlock: map[ref.Name]func(){}}
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.clients[name]++
	if s.clients[name] == 1 {
		s.unlock[name] = lockFreeMark(r, name)
	}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.clients[name]--
		if s.clients[name] == 0 {
			s.unlock[name]()
		}
	}
}

// Close ends all marks.
func (s *servedBranches) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, unlock := range s.unlock {
		unlock()
	}
	return nil
}

// lockFreeMark does nothing in a folder that cannot be written, since clients may still read there.
func lockFreeMark(r *plumbing.Repository, name ref.Name) (unlock func()) {
	if r.Opts.DerivedPath == "" || os.MkdirAll(filepath.Dir(markPath(r, name, 0)), 0o777) != nil {
		return func() {}
	}
	for n := 0; ; n++ {
		unlock, _, err := lock.NewFile(markPath(r, name, n), "a server").Try()
		if err == nil {
			return unlock
		}
		if !errors.Is(err, lock.ErrBusy) {
			return func() {}
		}
	}
}

func isServed(r *plumbing.Repository, name ref.Name) bool {
	for n := 0; r.Opts.DerivedPath != ""; n++ {
		path := markPath(r, name, n)
		if _, err := os.Stat(path); err != nil {
			break
		}
		unlock, _, err := lock.NewFile(path, "a checkout").Try()
		if err != nil {
			return true
		}
		unlock()
	}
	return false
}

func markPath(r *plumbing.Repository, name ref.Name, n int) string {
	sum := sha256.Sum256([]byte(name))
	return filepath.Join(r.Opts.DerivedPath, "served", fmt.Sprintf("%x.%d", sum[:16], n))
}

// MarkPinned records for good that a client has named a branch in its address. Such a client comes back after
// the server has stopped, so [Service.CheckoutNew] leaves acknowledged transactions on that branch.
func MarkPinned(r *plumbing.Repository, name ref.Name) {
	if r.Opts.DerivedPath != "" && !isPinned(r, name) {
		_ = os.WriteFile(pinPath(r, name), nil, 0o600) // clients may still read a folder that cannot be written
	}
}

func isPinned(r *plumbing.Repository, name ref.Name) bool {
	_, err := os.Stat(pinPath(r, name))
	return r.Opts.DerivedPath != "" && err == nil
}

func pinPath(r *plumbing.Repository, name ref.Name) string { return markPath(r, name, 0) + ".pinned" }
