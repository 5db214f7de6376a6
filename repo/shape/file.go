package shape

import (
	"aergo/ops/filetable"
	"aergo/repo/object"
)

// File is a file in a repository.
type File struct {
	Path       string      `json:"path"`
	Bytes      uint64      `json:"bytes"`
	Hash       object.Hash `json:"hash"`
	Type       string      `json:"type"`
	Executable bool        `json:"executable"`
	Readers    string      `json:"readers,omitempty"` // comma-separated readers of a private file
}

// OfFile returns the JSON form of a file.
func OfFile(f *filetable.File) File {
	return File{f.Path, f.SizeBytes, f.Hash, f.Type, f.Executable, f.Readers}
}
