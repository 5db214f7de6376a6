package crypt

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/durable"
)

// The key file has the name of a repository's configuration file, and replaces it. This has three benefits.
// Opening an unencrypted repository reads no extra file. Releases that do not support encryption find a
// version number in the file that they refuse. And a single rename turns an unencrypted repository into an
// encrypted one.
const (
	// KeyFile holds the data keys, encrypted to the recipients.
	KeyFile = "config.json"
	// KeyFileCopy is a second copy of KeyFile, because losing the keys loses all data.
	KeyFileCopy = "keys.json"
	// SealedConfig holds the repository's encrypted configuration. The decrypting filesystem shows it under
	// the name KeyFile.
	SealedConfig = "config.sealed"
)

const (
	folderVersion   = 5 // higher than any that a release without encryption reads
	keyFileFormat   = 1
	maxKeyFileBytes = 1 << 20
)

// ErrPlain means that a folder has no key file.
var ErrPlain = errors.New("not encrypted")

// State says whether all files of a folder are encrypted with its newest key.
type State string

// The states of a folder's encryption.
const (
	Complete State = ""
	Adding   State = "adding"   // some files may be plain, so the folder cannot be used
	Rotating State = "rotating" // some files may have an older key
)

type keyFile struct {
	Version    int         `json:"version"`
	Encryption *sealedKeys `json:"encryption"`
}

type sealedKeys struct {
	Format int    `json:"format"`
	Key    string `json:"key"`
	State  State  `json:"state,omitempty"`
	Keys   []byte `json:"keys"`
}

// Encode returns the content of a key file. The error wraps ErrRecipient.
func (c *Cipher) Encode(state State) ([]byte, error) {
	sealed, err := Seal(c.Export(), c.set.Recipients...)
	if err != nil {
		return nil, err
	}
	data, err := json.MarshalIndent(keyFile{folderVersion, &sealedKeys{keyFileFormat, c.KeyID(), state, sealed}}, "", "  ")
	if err == nil && len(data) >= maxKeyFileBytes {
		err = fmt.Errorf("%w: %d recipients are too many", ErrRecipient, len(c.set.Recipients))
	}
	return append(data, '\n'), err
}

// Save writes the key file of a folder and its copy, durably.
func (c *Cipher) Save(stored billy.Filesystem, state State) error {
	data, err := c.Encode(state)
	if err != nil {
		return err
	}
	if err := durable.Replace(stored, KeyFile, data, 0o644); err != nil {
		return err
	}
	return durable.Replace(stored, KeyFileCopy, data, 0o644)
}

// ErrLater means that a later version of aergo has written a key file.
var ErrLater = errors.New("unknown format of encryption")

func readKeyFile(stored billy.Filesystem, name string) (*sealedKeys, error) {
	data, err := durable.ReadFile(stored, name, maxKeyFileBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %w", ErrPlain, err)
	}
	if err != nil {
		return nil, err
	}

	var parsed keyFile
	switch {
	case json.Unmarshal(data, &parsed) != nil:
		return nil, fmt.Errorf("%s: %w", name, ErrDamaged)
	case parsed.Encryption == nil:
		return nil, ErrPlain
	case parsed.Encryption.Format > keyFileFormat:
		return nil, fmt.Errorf("%s: %w", name, ErrLater)
	}
	return parsed.Encryption, nil
}

// Load reads the key file called name, which is KeyFile or KeyFileCopy. If there is no such key file, it
// fails with ErrPlain without calling identities.
func Load(stored billy.Filesystem, name string, identities func() (*Identities, error)) (*Cipher, State, error) {
	sealed, err := readKeyFile(stored, name)
	if err != nil {
		return nil, "", err
	}
	ids, err := identities()
	if err != nil {
		return nil, "", fmt.Errorf("the data is encrypted: %w", err)
	}
	data, err := ids.Unseal(sealed.Keys)
	if err != nil {
		return nil, "", fmt.Errorf("the data is encrypted: %w", err)
	}

	c, err := Import(data)
	isKnown := sealed.State == Complete || sealed.State == Adding || sealed.State == Rotating
	if err == nil && (c.KeyID() != sealed.Key || !isKnown) {
		return nil, "", fmt.Errorf("%s: %w", name, ErrDamaged)
	}
	return c, sealed.State, err
}

// WrapFolder is like Wrap, for the top folder that contains the key file. The view hides the key file.
// Opening the configuration fails with ErrChanged once the folder has a newer key. A repository opens its
// configuration before each change, and therefore never writes with an old key, or to files that a rotation
// has replaced.
func (c *Cipher) WrapFolder(stored billy.Filesystem) billy.Filesystem {
	if c == nil {
		return stored
	}
	return &filesystem{Filesystem: stored, cipher: c, hasKeyFile: true}
}

func (s *filesystem) checkKeyFile() error {
	sealed, err := readKeyFile(s.Filesystem, KeyFile)
	switch {
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, ErrPlain): // encryption is just being added
		return nil
	case err == nil && sealed.Key != s.cipher.KeyID():
		return ErrChanged
	}
	return err
}

func isTop(folder string) bool { return path.Clean("/"+folder) == "/" }

func (s *filesystem) storedName(name string) string {
	if s.hasKeyFile && path.Clean("/"+name) == "/"+KeyFile {
		return SealedConfig
	}
	return name
}

func (s *filesystem) plainName(folder, name string) (plain string, isVisible bool) {
	switch {
	case !s.hasKeyFile || !isTop(folder):
		return name, true
	case name == SealedConfig:
		return KeyFile, true
	}
	return name, name != KeyFile && name != KeyFileCopy
}
