//go:build !linux

package arena

// file is a stub. On this system there is no way to ensure that a memory-mapped page can be written, so rows
// always stay in memory and never go to a temporary file.
type file struct{}

func newFile(*spill) *file { return &file{} }

func (*file) grow(int) []byte { return nil }

func (*file) releasePages() {}

func (*file) close() {}
