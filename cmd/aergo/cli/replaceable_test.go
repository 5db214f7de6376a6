package cli

import "testing"

// TestSharedMemoryHoldsOrdinaryFiles distinguishes files in /dev/shm, which are created and replaced like any
// other, from paths that name open file descriptors, which are appended to.
func TestSharedMemoryHoldsOrdinaryFiles(t *testing.T) {
	for path, want := range map[string]bool{
		"/dev/shm/prices.csv": false, "/tmp/prices.csv": false,
		"/dev/stdout": true, "/dev/fd/3": true, "/proc/self/fd/1": true,
	} {
		if got := isDescriptor(path); got != want {
			t.Errorf("%s names an open file: %t, want %t", path, got, want)
		}
	}
}
