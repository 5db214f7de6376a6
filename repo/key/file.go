package key

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/problem"
	"aergo/repo/crypt"
	"aergo/repo/durable"
)

var (
	// ErrNoKey is wrapped when a key file does not exist.
	ErrNoKey = problem.New("key.missing", "no such key")
	// ErrExists is wrapped when a key file to be created already exists.
	ErrExists = problem.New("key.exists", "key already exists")
	// ErrPermissions is wrapped when a key file is readable or writable by the group or
	// by others.
	ErrPermissions = problem.New("key.permissions", "key file is accessible to other users")
	// ErrBadKeyFile is wrapped when a file is not a key file, or a damaged one. The
	// message names file and line, and never shows its content.
	ErrBadKeyFile = problem.New("key.bad-key-file", "invalid key file")
	// ErrLater is wrapped when a later version of the program has written a key file.
	ErrLater = problem.New("key.later", "key file was created by a newer version of aergo")
)

// A key file is four lines of text, each ended by a line feed:
//
//	aergo-key 1
//	name NAME
//	public HEX
//	seed HEX
//
// HEX is 64 lower-case digits: the RFC 8032 public key and seed. The public key is redundant: it detects a
// damaged seed, and shows people which key this is. There is exactly one encoding of a key, and the parser
// accepts no other.

const (
	fileKind     = "aergo-key "
	fileHeader   = fileKind + "1"
	fileMaxBytes = 1 << 10
)

var keyFiles = durable.KeyFiles{
	Name: "key file", ErrMissing: ErrNoKey, ErrExists: ErrExists, ErrNotFile: ErrBadKeyFile, ErrPermissions: ErrPermissions,
}

// ReadFile reads the key file at path and returns the name in it and the key. The error wraps ErrNoKey,
// ErrPermissions or ErrBadKeyFile. Permissions are checked where the filesystem reports them, which is
// everywhere but on Windows. An encrypted key can be read only through a [Keyring].
func ReadFile(fs billy.Filesystem, path string) (name string, priv Private, err error) {
	return readFileWith(fs, path, (*Keyring)(nil).Identities)
}

func readFileWith(fs billy.Filesystem, path string, identities func() (*crypt.Identities, error)) (name string, priv Private, err error) {
	text, err := keyFiles.Read(fs, path, sealedMaxBytes)
	if err != nil {
		return "", Private{}, err
	}

	if isSealed(text) {
		var sealed sealedKey
		if sealed, err = decodeSealed(text); err == nil {
			name = sealed.name
			priv, err = sealed.unseal(identities)
		}
	} else {
		name, priv, err = decodeFile(text)
	}
	if err != nil {
		return "", Private{}, fmt.Errorf("%s:%w", path, err)
	}
	return name, priv, nil
}

func encodeFile(name string, priv Private) []byte {
	return fmt.Appendf(nil, "%s\nname %s\npublic %s\nseed %x\n",
		fileHeader, name, priv.Public(), priv.secret()[:SeedSize])
}

// decodeFile is the inverse of encodeFile. Its errors begin with the line's number.
func decodeFile(text []byte) (name string, priv Private, err error) {
	fail := func(line int, reason string) (string, Private, error) {
		return "", Private{}, fmt.Errorf("%d: %w: %s", line, ErrBadKeyFile, reason)
	}
	if len(text) > fileMaxBytes {
		return fail(1, "file is too long")
	}
	lines := strings.SplitAfter(string(text), "\n")
	if version, ok := strings.CutPrefix(lines[0], fileKind); ok {
		if n, err := strconv.ParseUint(strings.TrimSuffix(version, "\n"), 10, 32); err == nil && n > 2 {
			return "", Private{}, fmt.Errorf("1: %w: version %d, this program reads up to version 2", ErrLater, n)
		}
	}
	var values [4]string
	for i, key := range [...]string{fileHeader, "name ", "public ", "seed "} {
		if i >= len(lines) {
			return fail(i+1, "a line is missing")
		}
		line, ended := strings.CutSuffix(lines[i], "\n")
		value, ok := strings.CutPrefix(line, key)
		if !ok || (i == 0 && value != "") {
			return fail(i+1, fmt.Sprintf("want %q", strings.TrimSpace(key)))
		}
		if !ended {
			return fail(i+1, "the line has no final newline")
		}
		values[i] = value
	}
	if len(lines) != 5 || lines[4] != "" {
		return fail(5, "text after the last line")
	}

	if err := CheckName(values[1]); err != nil {
		return fail(2, err.Error())
	}
	public, err := ParsePublic(values[2])
	if err != nil {
		return fail(3, err.Error())
	}
	// The seed is secret, so error messages must not include it.
	seed, err := hex.DecodeString(values[3])
	if err != nil || len(seed) != SeedSize || strings.ToLower(values[3]) != values[3] {
		return fail(4, "seed is not 64 lower-case hex digits")
	}
	priv = FromSeed([SeedSize]byte(seed))
	if priv.Public() != public {
		return fail(4, "the seed does not match the public key")
	}
	return values[1], priv, nil
}
