package derived

import (
	"errors"
	"io"

	"github.com/syndtr/goleveldb/leveldb/storage"

	"aergo/repo/crypt"
)

// encryptedStorage encrypts the files of a LevelDB database: its tables, journals and manifests.
type encryptedStorage struct {
	storage.Storage
	cipher *crypt.Cipher
}

// diskFile is the set of methods that goleveldb's files on disk have.
type diskFile interface {
	io.ReadWriteSeeker
	io.ReaderAt
	io.Closer
	Name() string
	Truncate(size int64) error
}

// billyFile adapts a diskFile to billy.File by adding the missing methods.
type billyFile struct{ diskFile }

func (billyFile) Lock() error   { return errors.ErrUnsupported }
func (billyFile) Unlock() error { return errors.ErrUnsupported }

func (s encryptedStorage) Open(fd storage.FileDesc) (storage.Reader, error) {
	f, err := s.Storage.Open(fd)
	if err != nil {
		return nil, err
	}
	return s.cipher.WrapFile(billyFile{f.(diskFile)}), nil
}

func (s encryptedStorage) Create(fd storage.FileDesc) (storage.Writer, error) {
	f, err := s.Storage.Create(fd)
	if err != nil {
		return nil, err
	}
	return struct {
		io.WriteCloser
		storage.Syncer
	}{s.cipher.WrapFile(billyFile{f.(diskFile)}), f}, nil
}

// Log discards goleveldb's log messages, because they contain keys of the database.
func (encryptedStorage) Log(string) {}
