package durable

import (
	"math"

	"github.com/go-git/go-billy/v5"
)

// FreeBytes returns the space that this user has left on a folder's disk, or math.MaxInt64 if it is unknown.
func FreeBytes(folder billy.Filesystem) int64 {
	if sized, ok := folder.(interface{ FreeBytes() (int64, bool) }); ok {
		if n, isKnown := sized.FreeBytes(); isKnown {
			return n
		}
	}
	return math.MaxInt64
}
