package local

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"aergo/internal/hint"
	"aergo/internal/problem"
	"aergo/net/transfer"
	"aergo/net/tunnel"
	"aergo/repo/key"
)

// The environment variables, and the files in the user's home, that hold tokens and root certificates for
// HTTPS hosts.
const (
	tokensVariable, tokensFile           = "AERGO_TOKENS", "tokens"
	authoritiesVariable, authoritiesFile = "AERGO_AUTHORITIES", "authorities.pem"
)

// webTransport connects over HTTP, through any proxies.
type webTransport struct {
	*tunnel.Client
	to    tunnel.Address
	token string // empty if the user signs in with their key
}

func (u User) newWebTransport(typed string, private key.Private) (transport, error) {
	to, err := tunnel.ParseAddress(typed)
	if err != nil {
		return nil, err
	}

	opts := tunnel.ClientOptions{Key: private}
	if opts.Token, err = u.tokenFor(to.Host()); err != nil {
		return nil, err
	}
	if opts.Authorities, err = u.certPool(); err != nil {
		return nil, err
	}
	return webTransport{tunnel.NewClient(to, opts), to, opts.Token}, nil
}

func (w webTransport) open(ctx context.Context, protocol string) (transfer.Stream, string, error) {
	s, err := w.Open(ctx, protocol)
	if err != nil {
		return nil, "", err
	}
	if s.Repository == "" {
		_ = s.Close()
		return nil, "", noRepositoryError(w.to)
	}
	return s, s.Repository, nil
}

func (u User) getenv(name string) string {
	if u.Getenv == nil {
		return ""
	}
	return u.Getenv(name)
}

// tokenFor returns the user's token for HOST or HOST:PORT, or "" if there is none. Each token names its host,
// so that it is never sent to another host.
func (u User) tokenFor(host string) (string, error) {
	path := filepath.Join(u.Home, tokensFile)
	kept, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}

	for _, source := range [...]struct{ name, text string }{{tokensVariable, u.getenv(tokensVariable)}, {path, string(kept)}} {
		for i, entry := range strings.Fields(strings.ReplaceAll(source.text, ",", " ")) {
			token, at, _ := strings.Cut(entry, "@")
			if token == "" || at == "" { // the message omits the entry, which may be a secret
				return "", problem.Usagef("write each entry as TOKEN@HOST, such as aergo-...@"+host,
					"%s: entry %d is not of the form TOKEN@HOST", source.name, i+1)
			}
			if strings.EqualFold(at, host) {
				return token, nil
			}
		}
	}
	return "", nil
}

// certPool returns the system's root certificates together with the user's own, or nil if the user has none.
func (u User) certPool() (*x509.CertPool, error) {
	path, named := filepath.Join(u.Home, authoritiesFile), u.getenv(authoritiesVariable)
	if named != "" {
		path = u.absPath(named)
	}
	text, err := os.ReadFile(path)
	if named == "" && errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, hint.With(fmt.Errorf("cannot read the root certificates: %w", err),
			"install your system's CA certificates, or set SSL_CERT_FILE to a file that has them")
	}

	pool, err := x509.SystemCertPool()
	if err != nil {
		pool = x509.NewCertPool() // the system has no root certificates
	}
	if !pool.AppendCertsFromPEM(text) {
		return nil, problem.Usagef("to convert a certificate to PEM, run openssl x509 -inform der -in FILE", "%s contains no PEM certificate", path)
	}
	return pool, nil
}
