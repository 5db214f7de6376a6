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

// domain is what a client signs for, and the label under which TLS exports what it signs.
const domain key.Domain = "aergo/tunnel/v1"

// greetingWait bounds the handshake and the greeting together.
const greetingWait = 30 * time.Second

// greeting is what a client says first: what it wants to speak, and who it is.
type greeting struct {
	Protocol  string `json:"protocol"`
	Key       string `json:"key,omitempty"`
	Signature []byte `json:"signature,omitempty"`
	Token     string `json:"token,omitempty"`
}

// reply answers a greeting.
type reply struct {
	Refusal    string `json:"refusal,omitempty"`
	Repository string `json:"repository"` // that the path of the request names
}

// Why a greeting is refused.
const (
	refusedProtocol  = "protocol"
	refusedSignature = "signature"
	refusedToken     = "token"
	refusedInternal  = "internal"
)

// Stream is a two-way stream of bytes that nobody between its ends can read or change.
type Stream struct {
	*tls.Conn
	// Repository is the name that the address has at the server, which may be empty, or of no repository.
	Repository string

	raw   *conn
	leave func(orderly bool) // ends the requests that carry it
}

// Close ends the stream, behind what has been written.
func (s *Stream) Close() error {
	_ = s.Conn.Close() // it fails if the other end has gone already
	s.leave(true)
	return nil
}

// Reset ends the stream at once.
func (s *Stream) Reset() error {
	_ = s.raw.Close()
	s.leave(false)
	return nil
}

// Binding returns what a client signs. Both ends of one handshake have the same, and no other handshake has:
// a signature is of no use to an eavesdropper, or to a host that passes it on to another one.
func (s *Stream) Binding() (object.Hash, error) {
	state := s.ConnectionState()
	secret, err := state.ExportKeyingMaterial(string(domain), nil, object.HashSize)
	if err != nil {
		return object.Hash{}, err
	}
	return object.Hash(secret), nil
}

// writeMessage writes a greeting or a reply.
func (s *Stream) writeMessage(what any) error {
	text, err := json.Marshal(what)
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

// innerClient returns the settings of the TLS inside a stream. It is there to tie the client's proof to the
// stream. The TLS of the requests has already identified the server, so its certificate says nothing.
func innerClient() *tls.Config {
	return &tls.Config{MinVersion: tls.VersionTLS13, InsecureSkipVerify: true, DynamicRecordSizingDisabled: true}
}

// innerServer returns the server's settings, with a certificate that is made up.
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
