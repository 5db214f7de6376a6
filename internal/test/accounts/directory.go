package accounts

import (
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	ber "github.com/go-asn1-ber/asn1-ber"
	"github.com/go-ldap/ldap/v3"

	"aergo/internal/test/must"
)

// Entry holds the attributes of an LDAP entry, with its DN under "dn" and its password under "userPassword".
type Entry map[string][]string

// Certificate creates a self-signed certificate for 127.0.0.1, and returns the paths of the certificate and
// of its key.
func Certificate(t testing.TB) (certificate, key string) {
	t.Helper()
	private := newKey(t)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: "127.0.0.1"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, private.Public(), private)
	must.Do(t, err)
	return writePEM(t, "CERTIFICATE", der), writeKey(t, private)
}

func writeKey(t testing.TB, private *ecdsa.PrivateKey) string {
	t.Helper()
	der, err := x509.MarshalPKCS8PrivateKey(private)
	must.Do(t, err)
	return writePEM(t, "PRIVATE KEY", der)
}

func writePEM(t testing.TB, kind string, der []byte) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file.pem")
	must.Do(t, os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
	return path
}

// NewDirectory starts an LDAP server, and returns its URL and the path of its certificate. Like many real
// servers, it accepts a bind with an empty password. It refuses every bind before StartTLS.
func NewDirectory(t testing.TB, entries ...Entry) (url, certificate string) {
	t.Helper()
	certificate, key := Certificate(t)
	pair, err := tls.LoadX509KeyPair(certificate, key)
	must.Do(t, err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.Do(t, err)
	t.Cleanup(func() { _ = l.Close() })

	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go serve(conn, &tls.Config{Certificates: []tls.Certificate{pair}}, entries)
		}
	}()
	return "ldap://" + l.Addr().String(), certificate
}

func serve(conn net.Conn, config *tls.Config, entries []Entry) {
	defer func() { _ = conn.Close() }()
	for {
		message, err := ber.ReadPacket(conn)
		if err != nil {
			return
		}
		id, request := message.Children[0], message.Children[1]

		switch request.Tag {
		case ldap.ApplicationExtendedRequest:
			send(conn, id, result(ldap.ApplicationExtendedResponse, ldap.LDAPResultSuccess))
			conn = tls.Server(conn, config)
		case ldap.ApplicationBindRequest:
			_, secure := conn.(*tls.Conn)
			send(conn, id, result(ldap.ApplicationBindResponse, bind(entries, request, secure)))
		case ldap.ApplicationSearchRequest:
			for _, e := range entries {
				if e.matches(request.Children[6]) {
					send(conn, id, e.packet())
				}
			}
			send(conn, id, result(ldap.ApplicationSearchResultDone, ldap.LDAPResultSuccess))
		}
	}
}

func bind(entries []Entry, request *ber.Packet, secure bool) int {
	dn, password := request.Children[1].Data.String(), request.Children[2].Data.String()
	switch {
	case !secure:
		return ldap.LDAPResultConfidentialityRequired
	case password == "", slices.ContainsFunc(entries, func(e Entry) bool {
		return e["dn"][0] == dn && slices.Contains(e["userPassword"], password)
	}):
		return ldap.LDAPResultSuccess
	}
	return ldap.LDAPResultInvalidCredentials
}

// matches reports whether e matches an LDAP filter. It supports equality, presence, "and", "or", and prefix
// matches, which an unescaped user name can turn into.
func (e Entry) matches(filter *ber.Packet) bool {
	if filter.Tag == ldap.FilterOr {
		return slices.ContainsFunc(filter.Children, e.matches)
	}

	if filter.Tag == ldap.FilterAnd {
		return !slices.ContainsFunc(filter.Children, func(each *ber.Packet) bool { return !e.matches(each) })
	}
	if filter.Tag == ldap.FilterPresent {
		return e[filter.Data.String()] != nil
	}

	values := e[filter.Children[0].Data.String()]
	if filter.Tag == ldap.FilterSubstrings {
		return slices.ContainsFunc(values, func(v string) bool { return strings.HasPrefix(v, filter.Children[1].Children[0].Data.String()) })
	}
	return slices.ContainsFunc(values, func(v string) bool { return strings.EqualFold(v, filter.Children[1].Data.String()) })
}

func (e Entry) packet() *ber.Packet {
	attributes := sequence()
	for name, values := range e {
		set := ber.Encode(ber.ClassUniversal, ber.TypeConstructed, ber.TagSet, nil, "")
		for _, v := range values {
			set.AppendChild(text(v))
		}
		attributes.AppendChild(sequence(text(name), set))
	}
	return application(ldap.ApplicationSearchResultEntry, text(e["dn"][0]), attributes)
}

func send(conn net.Conn, id, answer *ber.Packet) { _, _ = conn.Write(sequence(id, answer).Bytes()) }

func result(kind ber.Tag, code int) *ber.Packet {
	return application(kind, ber.NewInteger(ber.ClassUniversal, ber.TypePrimitive, ber.TagEnumerated, code, ""), text(""), text(""))
}

func text(s string) *ber.Packet {
	return ber.NewString(ber.ClassUniversal, ber.TypePrimitive, ber.TagOctetString, s, "")
}

func sequence(children ...*ber.Packet) *ber.Packet {
	return withChildren(ber.NewSequence(""), children)
}

func application(kind ber.Tag, children ...*ber.Packet) *ber.Packet {
	return withChildren(ber.Encode(ber.ClassApplication, ber.TypeConstructed, kind, nil, ""), children)
}

func withChildren(p *ber.Packet, children []*ber.Packet) *ber.Packet {
	for _, child := range children {
		p.AppendChild(child)
	}
	return p
}
