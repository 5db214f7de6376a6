//go:build proxies

package processes_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
)

// nginxSettings runs nginx as one process in the foreground. Its first location uses only nginx's defaults:
// buffered bodies of at most 1 MiB, and HTTP/1.0 to the daemon.
const nginxSettings = `daemon off; master_process off; pid nginx.pid; error_log error.log;
events {}
http {
	access_log access.log;
	client_body_temp_path body; proxy_temp_path proxy; fastcgi_temp_path f; uwsgi_temp_path u; scgi_temp_path s;
	server {
		listen %[1]s ssl;
		ssl_certificate host.pem; ssl_certificate_key host.key;
		location /data/ { proxy_pass http://%[2]s/; }
		location /tight/ { proxy_pass http://%[2]s/; client_max_body_size 32k; proxy_read_timeout 1s; }
		location /twice/ { proxy_pass https://%[1]s/data/; }
		location /down/ { return 502; }
		location /login/ { return 302 /signin; }
		location /named/ { proxy_pass http://%[2]s/; proxy_set_header Host tables.invalid; }
	}
}
`

const tinyproxySettings = "Listen 127.0.0.1\nPort %s\nConnectPort %s\nBasicAuth ada secret\nLogFile \"%s\"\n"

// TestCloneAndPushWorkThroughProxies clones and pushes through Debian's nginx and tinyproxy-bin, which must
// be in PATH.
func TestCloneAndPushWorkThroughProxies(t *testing.T) {
	dir := t.TempDir()
	in := func(name string) string { return filepath.Join(dir, name) }
	ada := program{t, []string{"PATH=" + os.Getenv("PATH"), "AERGO_HOME=" + in("home"), "AERGO_IDENTITY=ada"}}
	with := func(p program, variables ...string) program { return program{t, append(variables, p.env...)} }

	ada.run(dir, "init", "srv/prices")
	gateway, front, forward := loopback.FreePort(t), loopback.FreePort(t), loopback.FreePort(t)
	_, frontPort, _ := net.SplitHostPort(front)
	_, forwardPort, _ := net.SplitHostPort(forward)
	ada.daemon(in("srv"), "--listen", "127.0.0.1:0", "--gateway", gateway)

	writeCertificates(t, dir)
	must.Do(t, os.WriteFile(in("nginx.conf"), fmt.Appendf(nil, nginxSettings, front, gateway), 0o600))
	must.Do(t, os.WriteFile(in("tinyproxy.conf"), fmt.Appendf(nil, tinyproxySettings, forwardPort, frontPort, in("tinyproxy.log")), 0o600))
	startProxy(t, front, "nginx", "-p", dir, "-c", in("nginx.conf"), "-e", in("error.log"))
	startProxy(t, forward, "tinyproxy", "-d", "-c", in("tinyproxy.conf"))

	// Go bypasses the proxy for "localhost", but only in lower case.
	host := "https://Localhost:" + frontPort
	trusting := with(ada, "AERGO_AUTHORITIES="+in("authority.pem"))
	inside := with(trusting, "HTTPS_PROXY=http://ada:secret@"+forward)

	for i, way := range []struct {
		by   program
		path string
	}{{trusting, "/data/prices"}, {inside, "/data/r/prices"}, {inside, "/tight/prices"}, {inside, "/twice/prices"}} {
		clone, other, name := in(fmt.Sprint("clone", i)), in(fmt.Sprint("other", i)), fmt.Sprint("scan", i)
		content := make([]byte, 6<<20)
		rand.Read(content)

		way.by.run(dir, "clone", host+way.path, clone, "--files", "none")
		must.Do(t, os.WriteFile(filepath.Join(clone, name), content, 0o600))
		way.by.run(clone, "file", "put", name)
		way.by.run(clone, "put", "t", name, "n=1")
		way.by.run(clone, "commit", "-m", "A scan")
		way.by.run(clone, "push")

		way.by.run(dir, "clone", host+way.path, other, "--depth", "1", "--files", "none")
		way.by.run(other, "file", "get", name)
		if got, err := os.ReadFile(filepath.Join(other, name)); err != nil || !bytes.Equal(got, content) {
			t.Errorf("%s: another file has come: %v", way.path, err)
		}
	}

	for file, want := range map[string]string{"tinyproxy.log": "CONNECT Localhost", "access.log": `/tight/prices/-/transfer HTTP/1.1" 413`} {
		if log, err := os.ReadFile(in(file)); err != nil || !bytes.Contains(log, []byte(want)) {
			t.Errorf("%s lacks %q: %v", file, want, err)
		}
	}

	for _, c := range []struct {
		by            program
		address, want string
	}{
		{ada, host + "/data/prices", `it is signed by the unknown authority "CN=Example Ltd"`},
		{trusting, "https://" + front + "/data/prices", "the server's certificate was rejected"},
		{trusting, host + "/down/prices", "returned 502 Bad Gateway"},
		{trusting, host + "/login/prices", "/signin"},
		{trusting, host + "/named/prices", "gateway_names"},
		{trusting, host + "/data/none", `repository "none" not found`},
		{with(trusting, "HTTPS_PROXY=http://"+forward), host + "/data/prices", "returned 407 Proxy Authentication Required"},
		{inside, "https://Localhost:" + forwardPort + "/prices", "the proxy " + forward + " returned 403 Forbidden"},
	} {
		_, err := c.by.try(dir, "clone", c.address, "refused")
		t.Log(err)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: want %q", c.address, c.want)
		}
	}
}

// startProxy runs a program until the test ends, and waits until it listens.
func startProxy(t *testing.T, at, name string, args ...string) {
	cmd := exec.Command(name, args...)
	cmd.Stderr = os.Stderr
	must.Do(t, cmd.Start())
	t.Cleanup(func() {
		cmd.Process.Signal(syscall.SIGKILL)
		cmd.Wait()
	})

	must.Become(t, name+" listens", func() bool {
		c, err := net.Dial("tcp", at)
		return err == nil && c.Close() == nil
	})
}

// writeCertificates writes a private certificate authority, and a certificate for localhost that it has
// signed.
func writeCertificates(t *testing.T, dir string) {
	write := func(name, kind string, der []byte, err error) {
		must.Do(t, err)
		must.Do(t, os.WriteFile(filepath.Join(dir, name), pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
	}
	theirs, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must.Do(t, err)
	hosts, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	must.Do(t, err)

	until := time.Now().Add(time.Hour)
	authority := &x509.Certificate{Subject: pkix.Name{CommonName: "Example Ltd"}, NotAfter: until, IsCA: true, BasicConstraintsValid: true}
	der, err := x509.CreateCertificate(rand.Reader, authority, authority, theirs.Public(), theirs)
	write("authority.pem", "CERTIFICATE", der, err)
	der, err = x509.CreateCertificate(rand.Reader, &x509.Certificate{DNSNames: []string{"localhost"}, NotAfter: until},
		authority, hosts.Public(), theirs)
	write("host.pem", "CERTIFICATE", der, err)
	der, err = x509.MarshalPKCS8PrivateKey(hosts)
	write("host.key", "PRIVATE KEY", der, err)
}
