// Package certificate makes the self-signed certificates with which aergo's servers speak TLS, and decides
// which HTTP listeners need them.
package certificate

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/hex"
	"encoding/pem"
	"net"
	"time"
)

// validYears is the validity period of a self-signed certificate.
const validYears = 20

// NewPEM returns a self-signed certificate and its new key. It is valid for localhost and for hosts, which
// are names or IP addresses.
func NewPEM(hosts ...string) (certificate, key []byte, err error) {
	private, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader) // all clients support P-256, unlike Ed25519
	if err != nil {
		return nil, nil, err
	}

	now := time.Now()
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "aergo"}, NotBefore: now.AddDate(0, 0, -1), NotAfter: now.AddDate(validYears, 0, 0),
		DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1), net.IPv6loopback},
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
	}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, host)
		}
	}

	signed, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	if err != nil {
		return nil, nil, err
	}
	encoded, err := x509.MarshalPKCS8PrivateKey(private)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: signed}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: encoded}), err
}

// New is like NewPEM, for a certificate that is not stored.
func New(hosts ...string) (tls.Certificate, error) {
	certificate, key, err := NewPEM(hosts...)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(certificate, key)
}

// Config returns the configuration of a server that presents c, and speaks one application protocol.
func Config(c tls.Certificate, protocol string) *tls.Config {
	return &tls.Config{Certificates: []tls.Certificate{c}, MinVersion: tls.VersionTLS12, NextProtos: []string{protocol}}
}

// Fingerprint returns the SHA-256 of c, which a browser shows when it asks whether to trust c.
func Fingerprint(c tls.Certificate) string {
	sum := sha256.Sum256(c.Certificate[0])
	return hex.EncodeToString(sum[:])
}

// IsNeeded reports whether other machines can reach l.
func IsNeeded(l net.Listener) bool {
	at, isTCP := l.Addr().(*net.TCPAddr)
	return !isTCP || !at.IP.IsLoopback()
}

// HTTPS returns a listener that speaks TLS on l. It offers only HTTP/1.1, like a plain listener, so that
// limits and deadlines apply to both alike.
func HTTPS(l net.Listener, c tls.Certificate) net.Listener {
	return tls.NewListener(l, Config(c, "http/1.1"))
}
