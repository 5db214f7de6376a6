package ref

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path"

	"aergo/repo/crypt"
	"aergo/repo/durable"
)

// tempPrefix begins the names of temporary files. No ref's name can begin with it.
const tempPrefix = ".new-"

// read returns the content of a file. It reads at most one byte beyond recordMaxBytes, so that the decoder
// can detect a file that is too long.
func (s *Store) read(path string) ([]byte, error) {
	s.files.RLock()
	defer s.files.RUnlock()
	info, err := s.fs.Lstat(path)
	if err != nil {
		return nil, err
	}
	if !durable.IsFile(info) {
		return nil, fmt.Errorf("%s is %w: not a regular file", path, ErrDamaged)
	}
	text, err := durable.ReadFile(s.fs, path, recordMaxBytes+1)
	if errors.Is(err, crypt.ErrSegment) {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return text, err
}

func (s *Store) readDir(folder string) ([]os.FileInfo, error) {
	s.files.RLock()
	defer s.files.RUnlock()
	return durable.List(s.fs, folder)
}

// Syncing says what a power loss may leave of a new record.
type Syncing int

// The kinds of Syncing take two syncs, one, and none.
const (
	Durable  Syncing = iota // the record
	Intact                  // the record or an earlier one
	Unsynced                // also a damaged file, until Overwrite is called
)

// replace gives path a new content: readers see the old file or the new one.
func (s *Store) replace(path string, data []byte, how Syncing) error {
	folder := folderOf(path)
	if err := s.makeFolder(folder); err != nil {
		return err
	}
	temp := folder + "/" + tempPrefix + rand.Text()
	err := s.writeNew(temp, data, how)
	if err == nil {
		s.files.Lock()
		err = s.fs.Rename(temp, path)
		s.changes++
		s.files.Unlock()
	}
	if err != nil {
		s.files.Lock()
		removeErr := s.fs.Remove(temp)
		s.files.Unlock()
		if removeErr != nil && !errors.Is(removeErr, os.ErrNotExist) {
			err = errors.Join(err, removeErr)
		}
		return err
	}
	if how != Durable {
		return nil
	}
	return durable.Folder(s.fs, folder)
}

// makeFolder creates a folder and its parents, and makes their names durable before anything is written into
// them.
func (s *Store) makeFolder(folder string) error {
	s.files.Lock()
	defer s.files.Unlock()
	if _, err := s.fs.Stat(folder); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	if err := s.fs.MkdirAll(folder, 0o777); err != nil {
		return err
	}
	for folder != "." {
		folder = folderOf(folder)
		if err := durable.Folder(s.fs, folder); err != nil {
			return err
		}
	}
	return nil
}

// writeNew makes a file.
func (s *Store) writeNew(path string, data []byte, how Syncing) error {
	s.files.Lock() // listing an in-memory folder reads the sizes of its files
	f, err := s.fs.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o666)
	if err != nil {
		s.files.Unlock()
		return err
	}
	_, err = f.Write(data)
	s.files.Unlock()

	if how == Unsynced {
		return errors.Join(err, f.Close())
	}
	return durable.Close(f, err)
}

// unlink removes a file, durably.
func (s *Store) unlink(path string) error {
	s.files.Lock()
	err := s.fs.Remove(path)
	s.changes++
	s.files.Unlock()
	if err != nil {
		return err
	}
	return durable.Folder(s.fs, folderOf(path))
}

func folderOf(file string) string { return path.Dir(file) }
