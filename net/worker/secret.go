package worker

import (
	"bytes"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math/big"
	"os"

	"aergo/internal/problem"
)

// minSecretBytes rules out short passwords. Anyone who can reach a worker receives its certificate, and can
// test guesses against it offline.
const minSecretBytes = 32

var errOtherSecret = errors.New("the other side has a different secret")

// Secret admits a process to a group of daemons and workers.
type Secret struct{ tls *tls.Config }

// ReadSecret reads a secret from a file. White space around it is ignored.
func ReadSecret(path string) (Secret, error) {
	const hint = "create a secret with openssl rand -hex 32, and give the same file to the daemon and its workers"
	text, err := os.ReadFile(path)
	if err != nil {
		return Secret{}, problem.Usagef(hint, "cannot read the workers' secret: %v", err)
	}
	text = bytes.TrimSpace(text)
	if len(text) < minSecretBytes {
		return Secret{}, problem.Usagef(hint, "%s: the workers' secret must have at least %d characters", path, minSecretBytes)
	}
	return newSecret(text)
}

// newSecret derives a key pair from the text. Both ends of a connection present that key, and accept no
// other, so there is no authority, host name or expiry to check.
func newSecret(text []byte) (Secret, error) {
	seed, err := hkdf.Key(sha256.New, text, nil, "aergo/worker/v1", ed25519.SeedSize)
	if err != nil {
		return Secret{}, err
	}
	private := ed25519.NewKeyFromSeed(seed)
	public := private.Public().(ed25519.PublicKey)
	template := &x509.Certificate{SerialNumber: big.NewInt(1)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		return Secret{}, fmt.Errorf("certificate: %w", err)
	}

	return Secret{&tls.Config{
		MinVersion:             tls.VersionTLS13,
		Certificates:           []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: private}},
		ClientAuth:             tls.RequireAnyClientCert,
		SessionTicketsDisabled: true,
		InsecureSkipVerify:     true, // VerifyConnection takes the place of a chain of certificates
		VerifyConnection: func(s tls.ConnectionState) error {
			if len(s.PeerCertificates) == 0 || !public.Equal(s.PeerCertificates[0].PublicKey) {
				return errOtherSecret
			}
			return nil
		},
	}}, nil
}
