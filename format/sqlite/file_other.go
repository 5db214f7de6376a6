//go:build !unix

package sqlite

import "io/fs"

func hasOtherNames(fs.FileInfo) bool { return false }

func giveToOwner(string, fs.FileInfo) {}
