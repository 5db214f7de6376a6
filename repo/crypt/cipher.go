package crypt

import (
	"bytes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"sync/atomic"

	"golang.org/x/crypto/chacha20poly1305"

	"aergo/internal/cache"
)

const keyBytes = chacha20poly1305.KeySize

// A Cipher holds the data keys of a folder. It encrypts with the newest key and decrypts with any of them. It
// is immutable, and safe for concurrent use. A nil Cipher means no encryption.
type Cipher struct {
	set     keySet
	keys    []dataKey
	current *Cipher // the cipher without its retired keys

	// sizes remembers the decrypted sizes of files, so that listing the packs again does not open them all.
	sizes cache.Bounded[fileVersion, int64]
}

// keySet is the secret part of a key file.
type keySet struct {
	Keys    [][]byte `json:"keys"`              // newest first
	Retired [][]byte `json:"retired,omitempty"` // see Retire

	// Recipients are the public keys for which the key file is encrypted. They are stored in its encrypted
	// part. Otherwise an attacker with only write access to the folder could add a public key, and the next
	// key rotation would encrypt to it.
	Recipients []string `json:"recipients"`
}

type dataKey struct {
	id   uint32
	aead cipher.AEAD
}

// inUse holds the result of [InUse]: whether this process has ever held the keys of an encrypted folder. It
// is global because the code that writes rows to temporary files knows nothing of repositories.
var inUse = atomic.Bool{}

// InUse reports whether this process has ever held the keys of an encrypted folder. If so, code that cannot
// encrypt its temporary files must not write any.
func InUse() bool { return inUse.Load() }

func newCipher(set keySet) *Cipher {
	c := &Cipher{set: set, sizes: cache.NewBounded[fileVersion, int64](maxCachedSizes)}
	c.current = c
	if len(set.Retired) > 0 {
		c.current = newCipher(keySet{Keys: set.Keys})
	}
	for _, secret := range slices.Concat(set.Keys, set.Retired) {
		aead, _ := chacha20poly1305.NewX(secret) // callers have checked the length
		c.keys = append(c.keys, dataKey{idOf(secret), aead})
	}
	return c
}

func idOf(secret []byte) uint32 {
	sum := sha256.Sum256(append([]byte("aergo/crypt/key-id/v1"), secret...))
	return binary.BigEndian.Uint32(sum[:])
}

// New returns a cipher with a new data key. The recipients are not validated until Encode is called.
func New(recipients ...string) *Cipher {
	inUse.Store(true)
	return new(Cipher).Rotate().WithRecipients(recipients)
}

// Rotate returns a cipher with a new data key. It keeps the older keys until Retire.
func (c *Cipher) Rotate() *Cipher {
	secret := make([]byte, keyBytes)
	for {
		_, _ = rand.Read(secret) // never fails
		if c.find(idOf(secret)) == nil {
			return newCipher(keySet{append([][]byte{secret}, c.set.Keys...), c.set.Retired, c.set.Recipients})
		}
	}
}

// Retire returns a cipher with only the newest key. If the folder is shared by machines that have local files
// too, the older keys are kept for these files, but Wrap and WrapFolder no longer accept them.
func (c *Cipher) Retire(isShared bool) *Cipher {
	set := keySet{Keys: c.set.Keys[:1], Recipients: c.set.Recipients}
	if isShared {
		set.Retired = slices.Concat(c.set.Keys[1:], c.set.Retired)
	}
	return newCipher(set)
}

// WithRecipients returns a cipher with the same keys for other recipients.
func (c *Cipher) WithRecipients(recipients []string) *Cipher {
	return newCipher(keySet{c.set.Keys, c.set.Retired, slices.Compact(slices.Sorted(slices.Values(recipients)))})
}

// Recipients returns the public keys that can decrypt the key file, sorted.
func (c *Cipher) Recipients() []string {
	if c == nil {
		return nil
	}
	return slices.Clone(c.set.Recipients)
}

// KeyID returns the name of the newest data key, which is no secret.
func (c *Cipher) KeyID() string { return fmt.Sprintf("%08x", c.keys[0].id) }

func (c *Cipher) find(id uint32) cipher.AEAD {
	for _, k := range c.keys {
		if k.id == id {
			return k.aead
		}
	}
	return nil
}

// Export returns the keys in clear, for another process of the same user. It returns nil for a nil cipher.
func (c *Cipher) Export() []byte {
	if c == nil {
		return nil
	}
	data, _ := json.Marshal(c.set) // cannot fail: the set has only strings and bytes
	return data
}

// Import reverses Export. The error wraps ErrDamaged.
func Import(data []byte) (*Cipher, error) {
	var set keySet
	isBad := func(secret []byte) bool { return len(secret) != keyBytes }
	if json.Unmarshal(data, &set) != nil || len(set.Keys) == 0 || slices.ContainsFunc(slices.Concat(set.Keys, set.Retired), isBad) {
		return nil, fmt.Errorf("%w: invalid list of data keys", ErrDamaged)
	}
	inUse.Store(true)
	return newCipher(set), nil
}

// Encrypt returns the stored form of a whole file. A nil cipher returns data itself.
func (c *Cipher) Encrypt(data []byte) []byte {
	if c == nil {
		return data
	}
	return c.appendSegments(make([]byte, 0, len(data)+(len(data)/pageDataBytes+1)*overheadBytes), data, position{})
}

// IsEncrypted reports whether the stored bytes of a file begin as an encrypted file does.
func IsEncrypted(stored []byte) bool {
	_, ok := parseHeader(stored)
	return ok
}

// Decrypt reverses Encrypt. A file that is not encrypted is returned as it is.
func (c *Cipher) Decrypt(stored []byte) ([]byte, error) {
	if !IsEncrypted(stored) {
		return stored, nil
	}
	if c == nil {
		return nil, ErrChanged
	}

	from := bytes.NewReader(stored)
	end, err := findEnd(from, int64(len(stored)))
	if err != nil {
		return nil, err
	}
	data := make([]byte, end.size())
	if _, err := c.readAt(from, data, 0); err != nil {
		return nil, err
	}
	return data, nil
}
