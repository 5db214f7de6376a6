//go:build !linux || (!amd64 && !arm64)

package cli

// WatchMemory bounds the memory of the process.
func WatchMemory() *Memory {
	boundMemory()
	return &Memory{tuneForLarge: func() {}}
}
