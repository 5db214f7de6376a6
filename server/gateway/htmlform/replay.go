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

// Bounds of what a ReplayGuard holds.
const (
	sentForms  = 4096
	maxIDBytes = 64
)

// NewID returns a name for one showing of a form.
func NewID() string { return rand.Text() }

// Take notes a form, and says whether it comes for the first time. One without an id always does.
func (s *ReplayGuard) Take(id string) bool {
	if id == "" || len(id) > maxIDBytes {
		return id == ""
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if slices.Contains(s.ids, id) {
		return false
	}
	s.ids = append(s.ids[max(0, len(s.ids)+1-sentForms):], string([]byte(id))) // a copy, lest it keep the request
	return true
}

// Forget allows a form to be sent again, after an attempt that changed nothing.
func (s *ReplayGuard) Forget(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.ids = slices.DeleteFunc(s.ids, func(other string) bool { return other == id })
}
