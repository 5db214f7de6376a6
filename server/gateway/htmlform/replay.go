package htmlform

import (
	"crypto/rand"
	"slices"
	"sync"
)

// ReplayGuard remembers the latest forms that were posted. A form that adds to a counter must not count
// twice, as it would after a double click or the browser's Back. The zero value is ready, and safe for
// concurrent use.
type ReplayGuard struct {
	mu  sync.Mutex
	ids []string
}

// Limits on the number and length of the IDs in a ReplayGuard.
const (
	maxRememberedForms = 4096
	maxIDBytes         = 64
)

// NewID returns a random ID for one rendering of a form.
func NewID() string { return rand.Text() }

// Take records a form's ID, and reports whether the ID is new. An empty ID is always accepted, and an
// overlong ID never is.
func (s *ReplayGuard) Take(id string) bool {
	if id == "" || len(id) > maxIDBytes {
		return id == ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(s.ids, id) {
		return false
	}
	s.ids = append(s.ids[max(0, len(s.ids)+1-maxRememberedForms):], string([]byte(id))) // copy, so as not to retain the request's memory
	return true
}

// Forget allows a form to be sent again, after an attempt that changed nothing.
func (s *ReplayGuard) Forget(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ids = slices.DeleteFunc(s.ids, func(other string) bool { return other == id })
}
