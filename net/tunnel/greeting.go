package tunnel

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"time"

	"aergo/repo/key"
	"aergo/repo/object"
)

// domain is the signing domain of a client's greeting, and the label for the TLS keying material that the
// client signs.
const domain key.Domain = "aergo/tunnel/v1"

// greetingWait limits the total time for the handshake and for the client's first message (the [greeting]).
const greetingWait = 30 * time.Second

// greeting is a client's first message. It names the protocol of the stream, and authenticates the client.
type greeting struct {
	Protocol  string `json:"protocol"`
	Key       string `json:"key,omitempty"`
	Signature []byte `json:"signature,omitempty"`
	Token     string `json:"token,omitempty"`
}

// reply answers a greeting.
type reply struct {
	Refusal    string `json:"refusal,omitempty"`
	Repository string `json:"repository"` // the repository that the request's path names
}

// Values of reply.Refusal.
const (
	refusedProtocol  = "protocol"
	refusedSignature = "signature"
	refusedToken     = "token"
	refusedInternal  = "internal"
)

// Stream is a two-way byte stream that no intermediary can read or modify.
type Stream struct {
	*tls.Conn
	// Repository is the name to which the server resolves the address. It may be empty, or name a repository
	// that does not exist.
	Repository string

	raw     *conn
	release func(orderly bool) // ends the HTTP requests that carry the stream
}

// Close ends the stream after the data already written.
func (s *Stream) Close() error {
	_ = s.Conn.Close() // fails only if the other end is already gone
	s.release(true)
	return nil
}

// Reset aborts the stream.
func (s *Stream) Reset() error {
	_ = s.raw.Close()
	s.release(false)
	return nil
}

// Binding returns the channel binding that a client signs. It is the same at both ends of a TLS handshake,
// and unique to that handshake. So the signature is useless to an eavesdropper, or to a host that forwards it
// to another host.
func (s *Stream) Binding() (object.Hash, error) {
	state := s.ConnectionState()
	secret, err := state.ExportKeyingMaterial(string(domain), nil, object.HashSize)
	if err != nil {
		return object.Hash{}, err
	}
	return object.Hash(secret), nil
}

// writeMessage writes a greeting or a reply.
func (s *Stream) writeMessage(message any) error {
	text, err := json.Marshal(message)
	if err != nil {
		return err
	}
	if len(text) > math.MaxUint16 {
		return fmt.Errorf("the handshake is too large: %d bytes", len(text))
	}
	_, err = s.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(text))), text...))
	return err
}

// readMessage reads a greeting or a reply.
func (s *Stream) readMessage(into any) error {
	var size [2]byte
	if _, err := io.ReadFull(s, size[:]); err != nil {
		return err
	}
	text := make([]byte, binary.BigEndian.Uint16(size[:]))
	if _, err := io.ReadFull(s, text); err != nil {
		return err
	}
	return json.Unmarshal(text, into)
}

// innerClient returns the client's configuration for the TLS session inside a stream. That session only binds
// the client's proof to the stream. The outer TLS of the requests has already authenticated the server, so
// the inner certificate is not verified.
func innerClient() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS13, InsecureSkipVerify: true, DynamicRecordSizingDisabled: true}
}

// innerServer returns the server's configuration for the TLS session inside a stream, with a throwaway
// self-signed certificate.
func innerServer() (*tls.Config, error) {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, err
	}
	certificate, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	if err != nil {
		return nil, err
	}
	return &tls.Config{
		MinVersion: tls.VersionTLS13, SessionTicketsDisabled: true, DynamicRecordSizingDisabled: true,
		Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: private}},
	}, nil
}
