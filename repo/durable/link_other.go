//go:build !unix

package durable

import "os"

// isOwn reports whether a file belongs to the user of this process. Where that is not known it says no.
func isOwn(os.FileInfo) bool { return false }

// namesOf returns how many names a file has, as far as that is known.
func namesOf(os.FileInfo) int { return 1 }

// GroupOf returns the number of a file's group, and KeepGroup where files have none.
func GroupOf(os.FileInfo) int { return KeepGroup }
