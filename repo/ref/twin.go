package ref

import (
	"context"
	"fmt"
	"path"
	"slices"
)

// TwinError says that a ref is not there, and cannot be made: another one has a name that is the same to the
// file system. On macOS and Windows these are names that differ in case only, Dev and dev. It is ErrNotFound.
type TwinError struct {
	Wanted, There string // "branch Dev", "branch dev"
}

func (e *TwinError) Error() string {
	return fmt.Sprintf("%s: %v: %s exists, and this file system treats the two names as the same", e.Wanted, ErrNotFound, e.There)
}

// Is makes errors.Is(err, ErrNotFound) true.
func (e *TwinError) Is(target error) bool { return target == ErrNotFound }

// Taken is the error for an attempt to create the ref.
func (e *TwinError) Taken() error {
	return fmt.Errorf("%s: %w as %s, and this file system treats the two names as the same", e.Wanted, ErrExists, e.There)
}

// isTwin reports whether a file that can be opened is listed under another name.
func (s *Store) isTwin(ctx context.Context, file string) bool {
	names, err := s.entries(ctx, folderOf(file))
	return err == nil && !slices.Contains(names, path.Base(file))
}
