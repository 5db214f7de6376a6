//go:build !windows

package durable

import (
	"os"
	"path/filepath"
)

func rename(_, from, to string) error { return os.Rename(from, to) }

func remove(_, at string) error { return os.Remove(at) }

// sync makes a file, or the names in a folder, durable.
func sync(f *os.File) error { return f.Sync() }

func join(folder, name string) string { return filepath.Join(folder, name) }

func isJunction(os.FileInfo) bool { return false }
