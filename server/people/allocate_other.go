//go:build !linux

package people

import "os"

// allocate sets no space aside on this system.
func allocate(*os.File, int64, int64) error { return nil }
