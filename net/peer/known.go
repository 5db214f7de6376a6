package peer

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/problem"
	"aergo/repo/durable"
)

// KnownPeers is the file of pinned peer keys. Each line has a HOST:PORT, a space and a peer ID, in order of
// first contact. Empty lines and lines that begin with # are ignored. If a HOST:PORT has several lines, the
// first wins. Several processes may share the file.
type KnownPeers struct {
	fs   billy.Filesystem
	name string
	mu   sync.Mutex
}

var (
	// ErrBadKnown is returned when the file of known peers is malformed.
	ErrBadKnown = problem.New("peer.bad-known", "invalid file of known peers")
	// ErrChangedKey is matched by every ChangedKeyError.
	ErrChangedKey = problem.New("peer.changed-key", "an unexpected key")
)

// ChangedKeyError reports that a host presented a key that differs from its key in the file of known peers,
// or from the key in its address.
type ChangedKeyError struct {
	HostPort     string
	Known, Found ID
	File         string // the file of known peers; empty if the address states the key
	Line         int    // the line in File, from 1
}

// Error states both keys.
func (e *ChangedKeyError) Error() string {
	known := "the address names"
	if e.File != "" {
		known = "the saved key is"
	}
	return fmt.Sprintf("%s presented %v: %s %s, but the host has %s", e.HostPort, ErrChangedKey, known, e.Known, e.Found)
}

// Is makes errors.Is(err, ErrChangedKey) true.
func (e *ChangedKeyError) Is(target error) bool { return target == ErrChangedKey }

// Hint returns advice for the user.
func (e *ChangedKeyError) Hint() string {
	if e.File == "" {
		return "someone may be intercepting the connection; ask the host's operator for its key"
	}
	return fmt.Sprintf("someone may be intercepting the connection; if the host's operator confirms the new key, remove line %d of %s",
		e.Line, e.File)
}

// OpenKnownPeers returns the file of known peers with the given name in fs. The file need not exist yet.
func OpenKnownPeers(fs billy.Filesystem, name string) *KnownPeers {
	return &KnownPeers{fs: fs, name: name}
}

// knownEntry is a line of the file of known peers.
type knownEntry struct {
	hostPort string
	id       ID
	line     int
}

const maxKnownBytes = 4 << 20

// read returns the first entry for each HOST:PORT, and the total length of the complete lines. It ignores a
// last line without a line feed, which is still being written or was interrupted.
func (k *KnownPeers) read() (all []knownEntry, validBytes int64, err error) {
	text, err := durable.ReadFile(k.fs, k.name, maxKnownBytes+1)
	if errors.Is(err, os.ErrNotExist) {
		return nil, 0, nil
	}
	if err != nil {
		return nil, 0, fmt.Errorf("known peers: %w", err)
	}
	if len(text) > maxKnownBytes {
		return nil, 0, fmt.Errorf("%s: %w: more than %d bytes", k.name, ErrBadKnown, maxKnownBytes)
	}
	return parseKnown(k.name, string(text))
}

func parseKnown(name, text string) (all []knownEntry, validBytes int64, err error) {
	validBytes = int64(strings.LastIndexByte(text, '\n') + 1)
	seen := map[string]bool{}
	number := 0
	for line := range strings.Lines(text[:validBytes]) {
		number++
		line = strings.TrimRight(line, "\r\n")
		if line == "" || line[0] == '#' {
			continue
		}
		hostPort, id, _ := strings.Cut(line, " ")
		clean, err := cleanHostPort(hostPort)
		if err != nil || clean != hostPort {
			return nil, 0, fmt.Errorf("%s:%d: %w: expected HOST:PORT PEER", name, number, ErrBadKnown)
		}
		parsed, err := ParseID(id)
		if err != nil {
			return nil, 0, fmt.Errorf("%s:%d: %w: %w", name, number, ErrBadKnown, err)
		}
		if !seen[hostPort] {
			seen[hostPort] = true
			all = append(all, knownEntry{hostPort, parsed, number})
		}
	}
	return all, validBytes, nil
}

// lookup returns the entry for a HOST:PORT, or the zero entry if there is none.
func (k *KnownPeers) lookup(hostPort string) (knownEntry, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	all, _, err := k.read()
	if err != nil {
		return knownEntry{}, err
	}
	if i := slices.IndexFunc(all, func(e knownEntry) bool { return e.hostPort == hostPort }); i >= 0 {
		return all[i], nil
	}
	return knownEntry{}, nil
}

// Addresses returns the endpoints at which a peer was met, most recent first.
func (k *KnownPeers) Addresses(id ID) ([]string, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	all, _, err := k.read()
	var found []string
	for _, e := range slices.Backward(all) {
		if e.id == id {
			found = append(found, e.hostPort)
		}
	}
	return found, err
}

// Pin durably records id as the peer at a HOST:PORT. If another peer is pinned there, that pin stays and the
// error is a *ChangedKeyError.
func (k *KnownPeers) Pin(hostPort string, id ID) error {
	if clean, err := cleanHostPort(hostPort); err != nil || clean != hostPort {
		return fmt.Errorf("%q: %w", hostPort, ErrBadAddress)
	}
	if _, err := ParseID(string(id)); err != nil {
		return err
	}
	if done, err := k.pin(hostPort, id); done || err != nil {
		return err
	}
	// Another process may have just pinned a different peer. The first line in the file wins.
	e, err := k.lookup(hostPort)
	if err != nil {
		return err
	}
	return k.changedKeyError(e, id)
}

// pin appends a line for hostPort. If the file already has one, it appends nothing and returns true, with an
// error if that line names another peer.
func (k *KnownPeers) pin(hostPort string, id ID) (done bool, err error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	all, validBytes, err := k.read()
	if err != nil {
		return false, err
	}
	for _, e := range all {
		if e.hostPort == hostPort {
			return true, k.changedKeyError(e, id)
		}
	}
	if err := k.append(validBytes, hostPort+" "+string(id)+"\n"); err != nil {
		return false, fmt.Errorf("known peers: %w", err)
	}
	return false, nil
}

// append appends a line in a single write, so that the lines of several processes do not interleave.
func (k *KnownPeers) append(validBytes int64, line string) error {
	if err := k.truncateTornLine(validBytes); err != nil {
		return err
	}
	f, err := k.fs.OpenFile(k.name, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write([]byte(line))
	if err := durable.Close(f, err); err != nil {
		return err
	}
	return durable.Folder(k.fs, path.Dir(k.name))
}

// truncateTornLine removes a partial line that an interrupted process left after the first validBytes bytes.
// If the file ends in a line feed, another process has appended to it meanwhile, and it is left alone.
func (k *KnownPeers) truncateTornLine(validBytes int64) error {
	f, err := k.fs.OpenFile(k.name, os.O_RDWR, 0o600)
	if errors.Is(err, os.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	end, err := f.Seek(0, io.SeekEnd)
	var last [1]byte
	if err == nil && end > validBytes {
		if _, err = f.ReadAt(last[:], end-1); err == nil && last[0] != '\n' {
			err = f.Truncate(validBytes)
		}
	}
	return errors.Join(err, f.Close())
}

// changedKeyError returns a *ChangedKeyError if found differs from the ID that e pins, and nil otherwise.
func (k *KnownPeers) changedKeyError(e knownEntry, found ID) error {
	if e.id == found {
		return nil
	}
	return &ChangedKeyError{HostPort: e.hostPort, Known: e.id, Found: found, File: k.name, Line: e.line}
}
