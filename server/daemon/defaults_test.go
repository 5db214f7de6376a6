package daemon

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/test/accounts"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/server/certificate"
	"aergo/server/daemon/service"
	"aergo/server/quota"
	"aergo/server/relayer"
)

const statusToken = "token-of-the-status-port"

// namedStatusURL returns the URL of the status port with its token.
func namedStatusURL(d *Daemon) string {
	return strings.Replace(d.StatusURL(), "://", "://any:"+statusToken+"@", 1)
}

// publicListener listens on loopback, and claims an address that other machines could reach.
type publicListener struct {
	net.Listener
	ip net.IP
}

func (l publicListener) Addr() net.Addr {
	return &net.TCPAddr{IP: l.ip, Port: l.Listener.Addr().(*net.TCPAddr).Port}
}

// startInPublic starts a daemon whose HTTP ports seem to be at ip.
func (w *world) startInPublic(ip string, change func(*Settings)) *Daemon {
	return w.start(func(o *Options) {
		s := &o.Settings
		s.Public, s.Status, s.Gateway, s.Ethereum = true, ip+":0", ip+":0", ip+":0"
		o.listenTCP = func(string) (net.Listener, error) {
			l, err := net.Listen("tcp", "127.0.0.1:0")
			return publicListener{l, net.ParseIP(ip)}, err
		}
		change(s)
	})
}

// publicVisitor returns a client of startInPublic's daemon, which trusts only the certificate in a file.
func publicVisitor(t *testing.T, d *Daemon, file string) *hosttest.Visitor {
	text, err := os.ReadFile(file)
	must.Do(t, err)
	trusted := x509.NewCertPool()
	trusted.AppendCertsFromPEM(text)

	v := hosttest.NewVisitor(t, d.GatewayURL)
	transport := v.Client.Transport.(*http.Transport)
	transport.TLSClientConfig = &tls.Config{RootCAs: trusted}
	transport.DialContext = func(ctx context.Context, network, at string) (net.Conn, error) {
		_, port, _ := net.SplitHostPort(at)
		return new(net.Dialer).DialContext(ctx, network, "127.0.0.1:"+port)
	}
	return v
}

func TestHTTPBeyondLoopbackUsesTLS(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	own := filepath.Join(w.root, ownFolder, "http.crt")
	serve := func(ip, trusted string, change func(*Settings)) (fingerprint string) {
		d := w.startInPublic(ip, change)
		v := publicVisitor(t, d, trusted)
		for _, at := range []string{d.StatusURL(), d.GatewayURL(), d.EthereumURL(), d.pagesOrigin()} {
			if !strings.HasPrefix(at, "https://"+ip) {
				t.Errorf("the address is %s", at)
			}
			v.Send(http.MethodGet, at, "", "") // fails unless the certificate is valid
		}
		v.Wants(200, "ok", d.StatusURL()+"/healthz", nil)
		v.Wants(200, "", "/signin", nil)
		must.Do(t, d.Stop(t.Context()))
		return d.Fingerprint()
	}

	first := serve("192.0.2.1", own, func(*Settings) {})
	if again := serve("192.0.2.1", own, func(s *Settings) { s.Encrypt = true }); again != first || first == "" {
		t.Errorf("a restart changes the certificate from %q to %q", first, again)
	}
	if key, err := os.ReadFile(filepath.Join(w.root, ownFolder, "http.key")); err != nil || strings.Contains(string(key), "PRIVATE") {
		t.Errorf("an encrypted host has its key in clear (%v)", err)
	}
	serve("192.0.2.2", own, func(*Settings) {}) // another address needs another certificate

	text, key, err := certificate.NewPEM("192.0.2.3")
	must.Do(t, err)
	file := hosttest.SecretFile(t, string(text))
	serve("192.0.2.3", file, func(s *Settings) { s.HTTPCertificate, s.HTTPKey = file, hosttest.SecretFile(t, string(key)) })

	d := w.startInPublic("192.0.2.1", func(s *Settings) { s.HTTPClear = true })
	publicVisitor(t, d, own).Wants(200, "", "/signin", nil)
	if !strings.HasPrefix(d.GatewayURL(), "http://") {
		t.Errorf("with http_clear the address is %s", d.GatewayURL())
	}
}

func TestHTTPSettingsThatContradictEachOther(t *testing.T) {
	t.Parallel()
	for _, file := range []string{"http_key = 'k'", "http_certificate = 'c'", "http_certificate = 'c'\nhttp_key = 'k'\nhttp_clear = true"} {
		if _, _, err := Load(Sources{File: file, Environment: func(string) string { return "" }}); !errors.Is(err, ErrBadSetting) {
			t.Errorf("%s: error is %v", file, err)
		}
	}
}

func TestStatusPortShowsNamesOnlyWithItsToken(t *testing.T) {
	t.Parallel()
	w := newWorld(t)
	w.initWithStuckLink("takeover")
	d := w.start(func(o *Options) {
		service.Find[*quota.Service](o.Settings.Services).Repository = []string{"1GB"}
		service.Find[*relayer.Service](o.Settings.Services).Repositories = []string{"takeover"}
	})
	must.Become(t, "the link is diagnosed", func() bool {
		_, body := get(t, namedStatusURL(d)+"/metrics")
		return strings.Contains(body, "aergo_link_trouble")
	})

	v := hosttest.NewVisitor(t, d.StatusURL)
	body := v.Wants(200, `aergo_link_stuck{link="`, "/metrics", nil)
	for _, name := range []string{"takeover", "master", `"gone"`, w.root} {
		if strings.Contains(body, name) {
			t.Errorf("the metrics have %s", name)
		}
	}
	v.Wants(401, "status_token", "/readyz?repository=takeover", nil)
	v.Token = "wrong"
	v.Wants(401, "status_token", "/metrics", nil)
	v.Token = statusToken
	v.Wants(200, `aergo_branch_height{branch="master",repository="takeover"}`, "/metrics", nil)

	// Without the setting, no token is right.
	must.Do(t, d.Stop(t.Context()))
	d = w.start(func(o *Options) { o.Settings.StatusTokenFile = "" })
	v.Wants(401, "status_token", d.StatusURL()+"/metrics", nil)
	v.Token = ""
	v.Wants(401, "status_token", d.StatusURL()+"/readyz?repository=takeover", nil)
}

func TestSigningOutEndsCopiesOfTheCookie(t *testing.T) {
	t.Parallel()
	provider := accounts.NewProvider(t)
	provider.Say(accounts.Claims{"sub": "id of ben", "preferred_username": "ben"}, nil)
	c := newCompany(t, withProvider(t, provider))
	desk, phone, copied := c.visitor(), c.visitor(), c.visitor()
	desk.Wants(200, "", "/signin-oidc", nil)
	phone.Wants(200, "", "/signin-oidc", nil)
	copied.Client.Jar.SetCookies(desk.At, desk.Client.Jar.Cookies(desk.At))
	copied.Wants(200, `"name":"ben"`, accountAPI, nil)

	desk.Wants(200, "Sign in", "/signout", url.Values{})
	copied.Wants(401, "", accountAPI, nil)
	must.Do(t, c.d.Stop(t.Context()))
	c.open(withProvider(t, provider))
	copied.Wants(401, "", accountAPI, nil)
	phone.Wants(200, `"name":"ben"`, accountAPI, nil)
	desk.Wants(200, `"name":"ben"`, "/signin-oidc?next="+accountAPI, nil)
}
