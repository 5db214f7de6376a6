package durable

import "io/fs"

// IsFile reports whether info describes a file, and not a folder, link, pipe or device. Unlike IsRegular, it
// accepts the placeholders of OneDrive and similar programs, which are downloaded when they are read.
func IsFile(info fs.FileInfo) bool {
	return info.Mode().IsRegular() || info.Mode().Type() == fs.ModeIrregular && !isJunction(info)
}

// IsFileEntry is IsFile for an entry of a folder.
func IsFileEntry(e fs.DirEntry) bool {
	if e.Type() != fs.ModeIrregular {
		return e.Type().IsRegular()
	}
	info, err := e.Info()
	return err == nil && IsFile(info)
}
