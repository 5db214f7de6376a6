//go:build !linux || !amd64

package native

// IsSupported reports whether there is a compiler for this system.
const IsSupported = false

func enter(*registers) uint32     { panic("native: there is no compiler for this system") }
func mapExecutable([]byte) []byte { return nil }
func unmap([]byte)                {}
