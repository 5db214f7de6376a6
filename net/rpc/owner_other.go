//go:build !unix && !windows

package rpc

import "io/fs"

// isOurs reports whether a file belongs to the user of this process. Where files have no owner
// in the sense of Unix, no socket is trusted.
func isOurs(fs.FileInfo) bool { return false }
