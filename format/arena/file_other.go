//go:build !linux

package arena

// file is none: what this system lacks is a way to know that a mapped page can be written.
type file struct{}

func newFile(*spill) *file { return &file{} }

func (*file) grow(int) []byte { return nil }

func (*file) releasePages() {}
