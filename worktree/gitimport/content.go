package gitimport

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"aergo/internal/hint"
)

// Reasons why a revision of a file has no content. Such a revision is skipped, and the import continues.
var (
	errLFS = hint.With(errors.New("its content is in Git LFS and has not been fetched; run git lfs fetch --all in a clone"),
		"run git lfs fetch --all in a clone of the git repository, and import from that clone")
	errLink = hint.With(errors.New("it is a symbolic link"),
		"import the file that the link points to instead: aergo import-git PATH FILE")
	errMissing = hint.With(errors.New("git does not have its content; run git fsck for details"),
		"if the git repository is a partial or damaged clone, clone it again, and import from the new clone")
)

// lacksContent reports whether err wraps errLFS, errLink or errMissing.
func lacksContent(err error) bool {
	return errors.Is(err, errLFS) || errors.Is(err, errLink) || errors.Is(err, errMissing)
}

// content returns the bytes of a revision of a file, following a Git LFS pointer. An error that does not wrap
// ErrGit affects only that revision.
func (s *source) content(b blob) ([]byte, error) {
	if b.link {
		return nil, errLink
	}
	id, data, err := s.object(b.id)
	if err != nil {
		return nil, err
	}
	if id == "" {
		return nil, errMissing
	}
	hash, isPointer := lfsHash(data)
	if !isPointer {
		return data, nil
	}
	if raw, err := hex.DecodeString(hash); err == nil && len(raw) == sha256.Size {
		data, err = os.ReadFile(filepath.Join(s.gitDir, "lfs", "objects", hash[:2], hash[2:4], hash))
		if sum := sha256.Sum256(data); err == nil && bytes.Equal(sum[:], raw) {
			return data, nil
		}
	}
	return nil, errLFS
}

// lfsPointerBytes is the maximum size of a Git LFS pointer file.
const lfsPointerBytes = 1024

// lfsHash reports whether data is a Git LFS pointer file, and returns the SHA-256 in it without validating
// it.
func lfsHash(data []byte) (hash string, isPointer bool) {
	if len(data) > lfsPointerBytes || !bytes.HasPrefix(data, []byte("version https://git-lfs.github.com/spec/")) {
		return "", false
	}
	_, rest, _ := strings.Cut(string(data), "\noid sha256:")
	hash, _, _ = strings.Cut(rest, "\n")
	return strings.TrimSpace(hash), true
}
