//go:build !unix && !windows

package rpc

import "io/fs"

// isOwnedByUser reports whether a file belongs to the user of this process. On systems without Unix file
// owners it returns false, so that no socket is trusted.
func isOwnedByUser(fs.FileInfo) bool { return false }
