package ref

import (
	"context"
	"fmt"
)

// Mend calls Repair.
//
// Deprecated: use Repair.
func (s *Store) Mend(ctx context.Context) (repaired, removed []string, err error) {
	return s.Repair(ctx)
}

// TwinError reported that the file system treats a ref's name as equal to another ref's.
//
// Deprecated: such refs can coexist, and nothing returns this error.
type TwinError struct {
	Wanted, There string // "branch Dev", "branch dev"
}

func (e *TwinError) Error() string {
	return fmt.Sprintf("%s: %v: %s exists, and this file system treats the two names as the same", e.Wanted, ErrNotFound, e.There)
}

// Is makes errors.Is(err, ErrNotFound) true.
func (e *TwinError) Is(target error) bool { return target == ErrNotFound }

// Taken returns the error for an attempt to create the ref, whose name clashes with another ref's. It wraps
// ErrExists.
func (e *TwinError) Taken() error {
	return fmt.Errorf("%s: %w as %s, and this file system treats the two names as the same", e.Wanted, ErrExists, e.There)
}
