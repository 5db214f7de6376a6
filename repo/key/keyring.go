package key

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"sort"
	"strings"

	"github.com/go-git/go-billy/v5"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/repo/crypt"
	"aergo/repo/durable"
)

// ErrBadName is wrapped when a text is not a valid identity name; the message says which rule it
// breaks.
var ErrBadName = problem.New("key.bad-name", "invalid identity name")

const nameMaxBytes = 64

// CheckName returns an error unless name is a valid identity name: 1 to 64 ASCII letters, digits and . _ - @
// +, not beginning with a dot or a dash, and without "..". Such a name is also a plain file name. The error
// wraps ErrBadName.
func CheckName(name string) error {
	rule := ""
	switch {
	case name == "":
		rule = "is empty"
	case len(name) > nameMaxBytes:
		return fmt.Errorf("%q...: %w: is longer than %d characters", name[:nameMaxBytes], ErrBadName, nameMaxBytes)
	case name[0] == '.' || name[0] == '-':
		rule = "begins with a dot or a dash"
	case strings.Contains(name, ".."):
		rule = `contains ".."`
	}
	for _, c := range name {
		if !isNameRune(c) && rule == "" {
			rule = fmt.Sprintf("contains %q; only letters, digits and . _ - @ + are allowed", c)
		}
	}
	if rule != "" {
		return fmt.Errorf("%q: %w: %s", name, ErrBadName, rule)
	}
	return nil
}

func isNameRune(c rune) bool {
	return c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || strings.ContainsRune("._-@+", c)
}

const keySuffix = ".key"

// Keyring is a folder of key files, NAME.key for the identity NAME. It caches nothing, so several keyrings,
// in several processes, may use one folder.
type Keyring struct {
	fs      billy.Filesystem
	secrets *Secrets // see WithSecrets; may be nil

	guest    string   // see With
	guestKey *Private // a pointer keeps Keyring comparable
}

// NewKeyring returns the keyring in the root of fs. The folder need not exist yet. On disk, fs must be
// osfs.New(dir, osfs.WithBoundOS()): the files of other osfs variants have no Sync method, so nothing would
// be durable.
func NewKeyring(fs billy.Filesystem) *Keyring { return &Keyring{fs: fs} }

// With returns a keyring whose Load returns priv for name, regardless of the folder's content. It writes
// nothing.
func (k *Keyring) With(name string, priv Private) *Keyring {
	return &Keyring{fs: k.fs, secrets: k.secrets, guest: name, guestKey: &priv}
}

// Create makes a key for a new identity and returns it when its file is durable. random
// is as in Generate. The error wraps ErrBadName or ErrExists.
func (k *Keyring) Create(ctx context.Context, name string, random io.Reader) (Private, error) {
	if err := CheckName(name); err != nil {
		return Private{}, err
	}
	priv, err := Generate(random)
	if err != nil {
		return Private{}, err
	}
	return priv, k.Add(ctx, name, priv)
}

// Add stores an existing key under a new name. The key is stored encrypted if the keyring's encryption key
// has a passphrase. The error wraps ErrBadName or ErrExists.
func (k *Keyring) Add(ctx context.Context, name string, priv Private) error {
	if err := CheckName(name); err != nil {
		return err
	}
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("key %s: %w", name, err)
	}
	// A newly created folder is private too.
	if err := k.fs.MkdirAll(".", 0o700); err != nil {
		return fmt.Errorf("create keyring: %w", err)
	}

	var recipients []string
	if k.IsProtected() {
		ids, err := k.Identities()
		if err != nil {
			return err
		}
		recipients = []string{ids.Recipient()}
	}
	if priv.IsZero() {
		return fmt.Errorf("%s: %w: no private key given", name+keySuffix, ErrBadKeyFile)
	}
	text, err := encodeFor(name, priv, recipients)
	if err != nil {
		return err
	}
	return keyFiles.Create(k.fs, name+keySuffix, text)
}

// Load returns the key of an identity. The error wraps ErrBadName, ErrNoKey,
// ErrPermissions or ErrBadKeyFile.
func (k *Keyring) Load(ctx context.Context, name string) (Private, error) {
	if err := CheckName(name); err != nil {
		return Private{}, err
	}
	if err := ctx.Err(); err != nil {
		return Private{}, fmt.Errorf("key %s: %w", name, err)
	}
	if name == k.guest {
		return *k.guestKey, nil
	}
	return k.load(name, k.Identities)
}

// Public is like Load, but returns only the public key, and so needs no passphrase.
func (k *Keyring) Public(ctx context.Context, name string) (Public, error) {
	if CheckName(name) == nil && name != k.guest {
		text, _ := keyFiles.Read(k.fs, name+keySuffix, sealedMaxBytes) // Load reports a failure
		if sealed, err := decodeSealed(text); err == nil && sealed.name == name {
			return sealed.public, nil
		}
	}
	priv, err := k.Load(ctx, name)
	if err != nil {
		return Public{}, err
	}
	return priv.Public(), nil
}

func (k *Keyring) load(name string, identities func() (*crypt.Identities, error)) (Private, error) {
	path := name + keySuffix
	inside, priv, err := readFileWith(k.fs, path, identities)
	if err != nil {
		return Private{}, err
	}
	if inside != name {
		return Private{}, hint.With(fmt.Errorf("%s:2: %w: it is the key of %s", path, ErrBadKeyFile, inside),
			"if the file was renamed, give it its old name back; otherwise restore it from a backup")
	}
	return priv, nil
}

// List returns the names of the identities that have a key file, sorted. It reads no key, and skips files
// that are not named like key files.
func (k *Keyring) List(ctx context.Context) ([]string, error) {
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("list keys: %w", err)
	}
	infos, err := durable.List(k.fs, ".")
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list keys: %w", err)
	}
	var names []string
	for _, info := range infos {
		name, ok := strings.CutSuffix(info.Name(), keySuffix)
		if ok && !info.IsDir() && CheckName(name) == nil {
			names = append(names, name)
		}
	}
	sort.Strings(names)
	return names, nil
}
