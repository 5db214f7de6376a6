package durable

import (
	"io/fs"
	"testing"
	"testing/fstest"
)

func TestIsFileAcceptsPlaceholders(t *testing.T) {
	for mode, want := range map[fs.FileMode]bool{
		0o644: true, fs.ModeIrregular | 0o666: true, fs.ModeIrregular | fs.ModeDir: false, fs.ModeSymlink: false, fs.ModeNamedPipe: false,
	} {
		info, err := fstest.MapFS{"f": {Mode: mode}}.Lstat("f")
		if err != nil || IsFile(info) != want || IsFileEntry(fs.FileInfoToDirEntry(info)) != want {
			t.Errorf("%v: want %v; %v", mode, want, err)
		}
	}
}
