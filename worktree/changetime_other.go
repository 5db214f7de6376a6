//go:build !linux && !darwin

package worktree

import "io/fs"

// changeTimeOf returns 0, since package os gives no such time on these systems.
func changeTimeOf(fs.FileInfo) int64 { return 0 }
