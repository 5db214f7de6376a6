package ref

import (
	"context"
	"fmt"
	"path"
	"slices"
)

// TwinError reports that a ref does not exist and cannot be created, because the file system treats its name
// as equal to another ref's. On macOS and Windows this applies to names that differ only in case, such as Dev
// and dev. It matches ErrNotFound.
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

// isTwin reports whether a file can be opened although its folder lists it under a different name, such as a
// name in different case.
func (s *Store) isTwin(ctx context.Context, file string) bool {
	names, err := s.entries(ctx, folderOf(file))
	return err == nil && !slices.Contains(names, path.Base(file))
}
