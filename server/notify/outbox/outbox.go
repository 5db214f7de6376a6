// Package outbox stores, for each repository of a host, the subscribers to its events, and the events that
// each subscriber has yet to receive.
//
// A repository has a folder with a file for each event, and one state file, which is replaced as a whole
// under a lock. The state holds both the heads up to which events were found and the queues of these events,
// so a crash neither loses an event nor gives it a second ID. Commands and the daemon may change the state
// concurrently.
//
// The package sends nothing and checks no rights.
package outbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"aergo/internal/atomicfile"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/object"
	"aergo/server/hostcrypt"
	"aergo/server/notify"
)

// Folder is the name of the outbox's folder inside the daemon's folder.
const Folder = "news"

const (
	version      = 1
	stateFile    = "state.json"
	signalFolder = "knocks" // has an empty file for each repository whose state a command has changed
)

// Box stores the outbox states of all repositories of a host. It is safe for concurrent use.
type Box struct {
	folder string
	cipher *crypt.Cipher // may be nil
}

// OpenOn returns the [Box] that stores the repositories' outboxes in the given folder, which need not exist.
// If the host at root is encrypted, it needs keys.
func OpenOn(root, folder string, keys *key.Keyring) (*Box, error) {
	cipher, err := hostcrypt.Load(root, keys)
	return &Box{folder, cipher}, err
}

// folderName returns the name of a repository's folder. It is a hash, because the repository's name may be
// too long for a file name.
func folderName(repository string) string { return object.Sum([]byte(repository)).String()[:32] }

func eventFile(number uint64) string { return strconv.FormatUint(number, 10) + ".json" }

// Read returns the state of a repository, which is empty if it has none.
func (b *Box) Read(repository string) (*State, error) {
	s, err := b.read(folderName(repository))
	if errors.Is(err, fs.ErrNotExist) {
		return &State{Version: version, Repository: repository}, nil
	}
	return s, err
}

func (b *Box) read(name string) (*State, error) {
	s, path := new(State), filepath.Join(b.folder, name, stateFile)
	if err := b.readJSON(path, s); err != nil {
		return nil, err
	}
	if s.Version != version {
		return nil, fmt.Errorf("%s: %w: it has version %d", path, object.ErrLater, s.Version)
	}
	return s, nil
}

// Event returns the event with the given number. An event is stored only as long as a queue refers to it.
func (b *Box) Event(repository string, number uint64) (e notify.Event, err error) {
	err = b.readJSON(filepath.Join(b.folder, folderName(repository), eventFile(number)), &e)
	return e, err
}

func (b *Box) readJSON(path string, into any) error {
	text, err := os.ReadFile(path)
	if err == nil {
		text, err = b.cipher.Decrypt(text)
	}
	if errors.Is(err, crypt.ErrSegment) {
		return fmt.Errorf("%s: %w: %w", path, object.ErrMalformed, err)
	}
	if err != nil {
		return err
	}
	if err := json.Unmarshal(text, into); err != nil {
		return fmt.Errorf("%s: %w: %w", path, object.ErrMalformed, err)
	}
	return nil
}

// Change calls fn to change the state of a repository, and returns the new state once it is durable. If it
// fails, nothing has changed.
func (b *Box) Change(ctx context.Context, repository string, fn func(*State) error) (*State, error) {
	folder := filepath.Join(b.folder, folderName(repository))
	unlock, err := lock.AcquireFile(ctx, filepath.Join(folder, "lock"), "aergo hooks", 0o700)
	if err != nil {
		return nil, err
	}
	defer unlock()

	s, err := b.Read(repository)
	if err != nil {
		return nil, err
	}
	isNew, before := s.Heads == nil, s.referencedEvents()
	if err := fn(s); err != nil {
		return nil, err
	}

	// Write the event files first. Until the state refers to them, they are ignored and can be overwritten.
	after := s.referencedEvents()
	for number, e := range s.unsaved {
		if after[number] {
			err = errors.Join(err, b.writeJSON(folder, eventFile(number), e))
		}
	}
	if err == nil && isNew {
		err = durable.Folder(durable.Disk(b.folder), ".")
	}
	if err == nil {
		err = b.writeJSON(folder, stateFile, s)
	}
	if err != nil {
		return nil, err
	}

	for number := range before {
		if !after[number] {
			_ = os.Remove(filepath.Join(folder, eventFile(number))) // a leftover file only wastes space
		}
	}
	return s, nil
}

// Move renames a repository's state, or removes it if newName is empty. It replaces any state left by an
// earlier repository named newName.
func (b *Box) Move(ctx context.Context, repository, newName string) error {
	from, to := filepath.Join(b.folder, folderName(repository)), filepath.Join(b.folder, folderName(newName))
	if _, err := os.Stat(from); err != nil || newName == "" {
		return os.RemoveAll(from)
	}

	_, err := b.Change(ctx, repository, func(s *State) error {
		s.Repository = newName
		return os.RemoveAll(to)
	})
	if err == nil {
		err = atomicfile.Rename(atomicfile.OS{}, from, to)
	}
	if err != nil {
		return err
	}
	return durable.Folder(durable.Disk(b.folder), ".")
}

func (b *Box) writeJSON(folder, name string, v any) error {
	text, err := json.Marshal(v)
	if err != nil {
		return err
	}
	return durable.Replace(durable.Disk(folder), name, b.cipher.Encrypt(text), 0o600)
}

// Signal notifies the daemon that another process has changed the state of a repository.
func (b *Box) Signal(repository string) error {
	folder := filepath.Join(b.folder, signalFolder)
	if err := os.MkdirAll(folder, 0o700); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(folder, folderName(repository)), nil, 0o600)
}

// Signaled returns the repositories that were signaled since its last call. If some signals cannot be read,
// it returns the other repositories along with the error.
func (b *Box) Signaled() (repositories []string, err error) {
	signals, err := os.ReadDir(filepath.Join(b.folder, signalFolder))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}

	for _, signal := range signals {
		removeErr := os.Remove(filepath.Join(b.folder, signalFolder, signal.Name()))
		s, read := b.read(signal.Name())
		if err = errors.Join(err, removeErr, read); read == nil {
			repositories = append(repositories, s.Repository)
		}
	}
	return repositories, err
}
