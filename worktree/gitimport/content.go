package gitimport

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"aergo/format/pointer"
	"aergo/internal/hint"
	"aergo/internal/lists"
)

// Reasons why a revision of a file has no content.
var (
	errLFS = hint.With(errors.New("its content is in Git LFS and has not been fetched; run git lfs fetch --all in a clone"),
		"run git lfs fetch --all in a clone of the git repository, and import from that clone")
	errAnnex = hint.With(errors.New("its content is in git-annex and is not here; run git annex get --all in a clone"),
		"run git annex get --all in a clone of the git repository, and import from that clone")
	errPointer = hint.With(errors.New("its pointer is damaged, or needs an extension of Git LFS"),
		"check the file out with git, and read it with aergo import FILE --table TABLE")
	errLink = hint.With(errors.New("it is a symbolic link"),
		"import the file that the link points to instead: aergo import-git PATH FILE")
	errMissing = hint.With(errors.New("git does not have its content; run git fsck for details"),
		"if the git repository is a partial or damaged clone, clone it again, and import from the new clone")
)

// isUnfetched reports whether err says that a revision's content is elsewhere. A later run may have it.
func isUnfetched(err error) bool {
	return errors.Is(err, errLFS) || errors.Is(err, errAnnex) || errors.Is(err, errMissing)
}

// lacksContent reports whether err is one of the reasons why a revision has no content.
func lacksContent(err error) bool {
	return isUnfetched(err) || errors.Is(err, errLink) || errors.Is(err, errPointer)
}

// content returns the bytes of a revision of a file, following a pointer of Git LFS or git-annex. An error
// that does not wrap ErrGit affects only that revision.
func (s *source) content(b blob) ([]byte, error) {
	id, data, err := s.object(b.id)
	if err != nil {
		return nil, err
	}
	if id == "" {
		return nil, errMissing
	}
	p, isPointer := pointer.Parse(data)
	switch {
	case b.link && p.Store != pointer.Annex:
		return nil, errLink
	case !isPointer:
		return data, nil
	case p.Name == "":
		return nil, errPointer
	case p.Store == pointer.Annex:
		return readStored(p, errAnnex, s.annexed()[p.Name])
	}

	paths := lists.Map(s.lfsFolders(), func(in string) string { return filepath.Join(in, "objects", p.Name[:2], p.Name[2:4], p.Name) })
	return readStored(p, errLFS, paths...)
}

// readStored returns the first of the files that has the content of p, or else the error absent.
func readStored(p pointer.Pointer, absent error, paths ...string) ([]byte, error) {
	for _, path := range paths {
		if data, err := os.ReadFile(path); err == nil && p.StandsFor(data) {
			return data, nil
		}
	}
	return nil, absent
}

// findLFSFolders returns the folders in which Git LFS looks: its own, and those of the repositories whose
// objects git borrows.
func (s *source) findLFSFolders() []string {
	setting, _ := s.run(nil, "config", "--get", "lfs.storage") // fails if there is none
	folders := []string{inFolder(s.gitDir, cmp.Or(strings.TrimRight(string(setting), "\r\n"), "lfs"))}

	objects := filepath.Join(s.gitDir, "objects")
	borrowed, _ := os.ReadFile(filepath.Join(objects, "info", "alternates")) // most repositories have none
	for line := range strings.Lines(string(borrowed)) {
		folders = append(folders, filepath.Join(inFolder(objects, strings.TrimSpace(line)), "..", "lfs"))
	}
	return folders
}

// findAnnexed returns the paths of the contents that git-annex has here, by their names. The folders between
// depend on the kind of repository and on its settings, so they are listed.
func (s *source) findAnnexed() map[string]string {
	paths := map[string]string{}
	top := filepath.Join(s.gitDir, "annex", "objects") + string(filepath.Separator) // it may be a link
	_ = filepath.WalkDir(top, func(path string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() { // a content that cannot be listed is not here
			paths[entry.Name()] = path
		}
		return nil
	})
	return paths
}

// inFolder resolves a path that may be relative to a folder.
func inFolder(folder, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(folder, path)
}
