// Package crypt encrypts the files of a folder, as a go-billy filesystem on top of another one. FORMAT.md
// specifies the stored bytes.
//
// Files are encrypted with XChaCha20-Poly1305 under a random data key. The data keys lie in the folder's key
// file, encrypted with age to the public keys of its readers, the recipients.
//
// A write only ever adds stored bytes, so a crash cannot harm what was synced before, and the layers above
// need no other recovery than on a plain disk. Reading bytes that fail authentication gives ErrSegment.
// Only code that recovers a torn tail or repairs a file passes over them, with [SalvageAt].
//
// Names, sizes and times of files are not hidden. Nor does the package notice that a file was replaced by
// another file, or by an older version of itself. Files can be appended to, truncated and replaced, but not
// overwritten in the middle.
package crypt

import "aergo/internal/problem"

var (
	// ErrNoKey means that none of the caller's identities can decrypt the data.
	ErrNoKey = problem.New("crypt.no-key", "you have no key that decrypts it")
	// ErrPassphrase means that a passphrase is missing or wrong.
	ErrPassphrase = problem.New("crypt.passphrase", "cannot unlock your keys")
	// ErrRecipient means that a text is not a usable public key of age.
	ErrRecipient = problem.New("crypt.recipient", "invalid recipient")
	// ErrDamaged means that a file with keys cannot be parsed.
	ErrDamaged = problem.New("crypt.damaged", "damaged encryption keys")
	// ErrSegment means that a part of a file is missing or fails authentication.
	ErrSegment = problem.New("crypt.segment", "encrypted data is damaged or was altered")
	// ErrChanged means that a folder was encrypted, or its key rotated, after it had been opened.
	ErrChanged = problem.New("crypt.changed", "the repository's encryption has changed since it was opened")
)
