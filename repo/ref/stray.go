package ref

import (
	"bytes"
	"os"
	"path"
	"slices"
	"strings"
	"unicode"
)

// isStray reports whether another program has put an entry among the refs: a file manager, or a sync client.
//
// A ref that is taken for a stray file would lose its blocks to the next collection, so an entry that could
// be a damaged ref never counts. Only a name with a dot or a dash is worth reading the file for.
func (s *Store) isStray(folder string, info os.FileInfo) bool {
	file := info.Name()
	if _, err := OfFile(file); err != nil {
		return true
	}
	if folder == remotesFolder {
		return !info.IsDir()
	}
	if !strings.ContainsAny(file, ".-_") {
		return false
	}

	text, err := s.read(folder + "/" + file)
	if err != nil {
		return false
	}
	if isWhole(text) {
		return isCopy(folder, file, text)
	}
	return isDocument(file, text)
}

// isCopy reports whether a file holds an intact ref of its folder, under that ref's name with something
// added: master-LAPTOP for master, or v1.sync-conflict-20260302-093612-ABCDEFG.0 for v1.0.
func isCopy(folder, file string, text []byte) bool {
	_, rest, _ := bytes.Cut(text, []byte("\nname "))
	name, _, _ := bytes.Cut(rest, []byte("\n"))
	original := Name(name).File()
	isLonger := len(file) > len(original) && strings.HasPrefix(file, strings.TrimSuffix(original, path.Ext(original)))
	return isLonger && check(folder+"/"+original, text) == nil
}

// isDocument reports whether a file is named like desktop.ini, and has no trace of a ref. A failing disk
// leaves files empty or full of zeros, so those count only under a suffix that other programs use.
func isDocument(file string, text []byte) bool {
	suffix := strings.ToLower(strings.TrimPrefix(path.Ext(file), "."))
	if suffix == "" || strings.TrimFunc(suffix, unicode.IsLetter) != "" {
		return false
	}
	if len(bytes.Trim(text, "\x00")) == 0 {
		return slices.Contains([]string{"ini", "db", "tmp", "txt"}, suffix)
	}
	return !bytes.HasPrefix(text, []byte("aergo")) && !strings.HasPrefix(fileHeader, string(text)) && !bytes.Contains(text, []byte("\ncrc "))
}
