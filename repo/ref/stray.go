package ref

import (
	"bytes"
	"errors"
	"os"
	"path"
	"slices"
	"strings"
	"unicode"

	"aergo/repo/object"
)

// isStray reports whether an entry among the refs was put there by another program, such as a file manager or
// a sync client.
//
// A ref that is mistaken for a stray file would lose its blocks to the next garbage collection, so an entry
// that could be a damaged ref is never stray. The file is read only if its name contains a dot, a dash or an
// underscore.
func (s *Store) isStray(folder, file string) bool {
	if _, err := OfFile(file); err != nil {
		return true
	}
	if folder == remotesFolder {
		s.files.RLock()
		defer s.files.RUnlock()
		info, err := s.fs.Lstat(folder + "/" + file)
		return err == nil && !info.IsDir()
	}
	if !strings.ContainsAny(file, ".-_") {
		return false
	}

	text, err := s.read(folder + "/" + file)
	if err != nil {
		return false
	}
	if hasValidChecksum(text) {
		return isCopy(folder, file, text)
	}
	return isDocument(file, text)
}

// isCopy reports whether a file is a copy of an intact ref of its folder, under an extended form of that
// ref's name: master-LAPTOP for master, or v1.sync-conflict-20260302-093612-ABCDEFG.0 for v1.0.
func isCopy(folder, file string, text []byte) bool {
	_, rest, _ := bytes.Cut(text, []byte("\nname "))
	name, _, _ := bytes.Cut(rest, []byte("\n"))
	original := Name(name).File()
	isLonger := len(file) > len(original) && strings.HasPrefix(file, strings.TrimSuffix(original, path.Ext(original)))
	return isLonger && check(folder+"/"+original, text) == nil
}

// isDocument reports whether a file has a name like desktop.ini, and no trace of a ref in its content. A
// failing disk can leave a ref file empty or full of zeros. So a file with such content counts as a document
// only if its suffix is typical of other programs.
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

// FindOriginal reads a file such as branches/master-LAPTOP. If it is another program's copy of a branch or
// tag, FindOriginal returns that ref's name, and the block that the copy names. Otherwise the name is empty.
func (s *Store) FindOriginal(file string) (name Name, block object.Hash, _ error) {
	text, err := s.read(file)
	if errors.Is(err, os.ErrNotExist) || errors.Is(err, ErrDamaged) {
		return "", block, nil
	}
	if err != nil {
		return "", block, err
	}
	if _, err := OfFile(path.Base(file)); err == nil && !isCopy(folderOf(file), path.Base(file), text) {
		return "", block, nil
	}
	if b, err := decode[Branch](text); err == nil {
		return b.Name, b.Head, nil
	}
	if t, err := decode[Tag](text); err == nil {
		return t.Name, t.Block, nil
	}
	return "", block, nil
}
