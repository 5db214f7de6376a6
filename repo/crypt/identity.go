package crypt

import (
	"bytes"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"filippo.io/age"
	"filippo.io/age/armor"
)

// scryptLogN sets the cost of trying a passphrase to 128 MiB of memory. The default of age is twice that, but
// here every command pays it.
const scryptLogN = 17

// maxScryptLogN bounds the memory that a protected file can demand, to 1 GiB.
const maxScryptLogN = 20

// Identities are the private age keys of one person or daemon, the newest first. Older keys remain so that
// older backups still open.
type Identities struct {
	keys       []age.Identity
	secrets    []string
	recipients []string
}

// ParseIdentities parses an identity file as age-keygen writes it. The error wraps ErrDamaged, and never
// quotes the text.
func ParseIdentities(text []byte) (*Identities, error) {
	keys, err := age.ParseIdentities(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("%w: not an identity file of age", ErrDamaged)
	}

	ids := &Identities{keys: keys}
	for _, key := range keys {
		switch key := key.(type) {
		case *age.X25519Identity:
			ids.secrets = append(ids.secrets, key.String())
			ids.recipients = append(ids.recipients, key.Recipient().String())
		case *age.HybridIdentity:
			ids.secrets = append(ids.secrets, key.String())
			ids.recipients = append(ids.recipients, key.Recipient().String())
		default:
			return nil, fmt.Errorf("%w: unsupported kind of identity", ErrDamaged)
		}
	}
	return ids, nil
}

// GenerateIdentity generates an encryption key, and returns a list of that key followed by the keys in the
// argument older, which may be nil.
func GenerateIdentity(older *Identities) (*Identities, error) {
	key, err := age.GenerateX25519Identity() //nolint:staticcheck // a post-quantum recipient is too long to type
	if err != nil {
		return nil, err
	}
	text := []byte(key.String() + "\n")
	if older != nil {
		text = append(text, older.text()...)
	}
	return ParseIdentities(text)
}

func (ids *Identities) text() []byte {
	var text []byte
	for i, secret := range ids.secrets {
		text = fmt.Appendf(text, "# public key: %s\n%s\n", ids.recipients[i], secret)
	}
	return text
}

// Recipient returns the public key of the newest identity.
func (ids *Identities) Recipient() string { return ids.recipients[0] }

// Owns reports whether a recipient is the public key of any of the identities.
func (ids *Identities) Owns(recipient string) bool { return slices.Contains(ids.recipients, recipient) }

// Encode returns the identity file. With a passphrase, it is encrypted as by age --passphrase --armor.
func (ids *Identities) Encode(passphrase string) ([]byte, error) {
	if passphrase == "" {
		return ids.text(), nil
	}
	to, err := age.NewScryptRecipient(passphrase)
	if err != nil {
		return nil, err
	}
	to.SetWorkFactor(scryptLogN)
	sealed, err := encryptTo(ids.text(), to)
	if err != nil {
		return nil, err
	}

	var out bytes.Buffer
	w := armor.NewWriter(&out)
	_, err = w.Write(sealed)
	err = errors.Join(err, w.Close())
	return out.Bytes(), err
}

// IsProtected reports whether an identity file needs a passphrase.
func IsProtected(file []byte) bool {
	return isArmored(file) || bytes.HasPrefix(file, []byte("age-encryption.org/"))
}

func isArmored(file []byte) bool { return bytes.HasPrefix(bytes.TrimSpace(file), []byte(armor.Header)) }

// UnlockIdentities decrypts and parses a protected identity file. The error wraps ErrPassphrase or
// ErrDamaged.
func UnlockIdentities(file []byte, passphrase string) (*Identities, error) {
	key, err := age.NewScryptIdentity(passphrase)
	if err != nil {
		return nil, fmt.Errorf("%w: the passphrase is empty", ErrPassphrase)
	}
	key.SetMaxWorkFactor(maxScryptLogN)

	var from io.Reader = bytes.NewReader(file)
	if isArmored(file) {
		from = armor.NewReader(from)
	}
	text, err := decryptWith(from, key)
	if errors.Is(err, ErrNoKey) {
		return nil, fmt.Errorf("%w: wrong passphrase", ErrPassphrase)
	}
	if err != nil {
		return nil, err
	}
	return ParseIdentities(text)
}

// Seal encrypts a small secret to recipients, as an age file. The error wraps ErrRecipient.
func Seal(secret []byte, recipients ...string) ([]byte, error) {
	var all []age.Recipient
	for _, text := range recipients {
		parsed, err := age.ParseRecipients(strings.NewReader(text)) //nolint:staticcheck // both kinds are accepted
		if err != nil || len(parsed) != 1 || fmt.Sprint(parsed[0]) != text {
			// Only the start is shown, since the text may be a private key that was given by mistake.
			return nil, fmt.Errorf("%w: %.14q... is not a public key of age", ErrRecipient, text)
		}
		all = append(all, parsed[0])
	}

	sealed, err := encryptTo(secret, all...)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrRecipient, err)
	}
	return sealed, nil
}

// Unseal reverses Seal. The error wraps ErrNoKey or ErrDamaged.
func (ids *Identities) Unseal(sealed []byte) ([]byte, error) {
	return decryptWith(bytes.NewReader(sealed), ids.keys...)
}

// Cipher returns a cipher that needs no key file, because its keys are derived from the identities. It is for
// temporary files that only their writer reads.
func (ids *Identities) Cipher() *Cipher {
	var secrets [][]byte
	for _, secret := range ids.secrets {
		derived, _ := hkdf.Key(sha256.New, []byte(secret), nil, "aergo/crypt/temporary/v1", keyBytes) // the length is valid
		secrets = append(secrets, derived)
	}
	return newCipher(keySet{Keys: secrets})
}

func encryptTo(plain []byte, to ...age.Recipient) ([]byte, error) {
	r, err := age.EncryptReader(bytes.NewReader(plain), to...)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(r)
}

func decryptWith(sealed io.Reader, keys ...age.Identity) ([]byte, error) {
	r, err := age.Decrypt(sealed, keys...)
	if _, ok := errors.AsType[*age.NoIdentityMatchError](err); ok {
		return nil, ErrNoKey
	}
	var plain []byte
	if err == nil {
		plain, err = io.ReadAll(r)
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return plain, nil
}
