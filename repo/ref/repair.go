package ref

import (
	"context"
	"errors"
	"fmt"
	"os"

	"aergo/repo/crypt"
	"aergo/repo/object"
)

// Repair corrects ref files in which one bit has flipped, and removes ref files with other damage. It returns
// the paths of the corrected files and of the removed files. The caller holds the repository's lock.
func (s *Store) Repair(ctx context.Context) (repaired, removed []string, err error) {
	s.change.Lock()
	defer s.change.Unlock()
	files, err := s.allFiles(ctx)
	if err != nil {
		return nil, nil, err
	}

	for _, file := range files {
		text, err := s.read(file)
		if errors.Is(err, os.ErrNotExist) {
			continue
		}
		if err != nil && !errors.Is(err, crypt.ErrSegment) { // such a file counts as empty
			return repaired, removed, err
		}
		switch fault := check(file, text); {
		case fault == nil:
			continue
		case errors.Is(fault, object.ErrLater):
			return repaired, removed, fmt.Errorf("ref file %s: %w", file, fault)
		case repairBit(file, text):
			repaired, err = append(repaired, file), s.replace(file, text, Durable)
		default:
			removed, err = append(removed, file), s.unlink(file)
		}
		if err != nil {
			return repaired, removed, err
		}
	}
	return repaired, removed, nil
}

// allFiles returns the files of HEAD and of all refs.
func (s *Store) allFiles(ctx context.Context) ([]string, error) {
	files := []string{headFile}
	folders, err := s.folders(ctx)
	for _, folder := range folders {
		names, listErr := s.entries(ctx, folder)
		err = errors.Join(err, listErr)
		for _, name := range names {
			files = append(files, folder+"/"+name)
		}
	}
	return files, err
}

// repairBit flips the one bit that makes a file valid, and reports whether there is such a bit.
func repairBit(file string, text []byte) bool {
	for bit := range len(text) * 8 {
		text[bit/8] ^= 1 << (bit % 8)
		if check(file, text) == nil {
			return true
		}
		text[bit/8] ^= 1 << (bit % 8)
	}
	return false
}

// check returns an error unless text is a valid record for the ref file at the path file.
func check(file string, text []byte) error {
	switch folderOf(file) {
	case ".":
		return checkRecord[Head](file, text)
	case branchesFolder:
		return checkRecord[Branch](file, text)
	case tagsFolder:
		return checkRecord[Tag](file, text)
	}
	return checkRecord[RemoteBranch](file, text)
}

func checkRecord[R Record[R]](file string, text []byte) error {
	r, err := decode[R](text)
	if err == nil && r.path() != unescape(file) {
		return ErrDamaged
	}
	return err
}
