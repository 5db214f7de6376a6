//go:build !unix

package durable

import "os"

// isOwn reports whether a file belongs to the user of this process. The owner is unknown on this platform, so
// it returns false.
func isOwn(os.FileInfo) bool { return false }

// linkCount returns the number of hard links to a file. The number is unknown on this platform, so it returns
// 1.
func linkCount(os.FileInfo) int { return 1 }

// GroupOf returns the ID of a file's group, or KeepGroup on systems where files have no group.
func GroupOf(os.FileInfo) int { return KeepGroup }
