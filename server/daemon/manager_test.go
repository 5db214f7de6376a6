package daemon

import (
	"context"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"aergo/internal/test/must"
)

// TestDaemonNotifiesSystemdWhenReadyAndStopping listens on the notification socket, as systemd does, and
// expects the daemon to report that it is ready and that it is stopping.
func TestDaemonNotifiesSystemdWhenReadyAndStopping(t *testing.T) {
	w := newWorld(t)
	w.init("a")
	socket := filepath.Join(t.TempDir(), "notify")
	l, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
	must.Do(t, err)
	defer l.Close()
	d := w.start(func(o *Options) { o.NotifySocket = socket })
	must.Do(t, d.Stop(context.Background()))
	must.Do(t, l.SetReadDeadline(time.Now().Add(10*time.Minute)))
	for _, want := range []string{"READY=1", "STOPPING=1"} {
		var b [64]byte
		n, err := l.Read(b[:])
		must.Do(t, err)
		if got := string(b[:n]); got != want {
			t.Errorf("told %q, want %q", got, want)
		}
	}
}

// TestProxyInFront sends requests as a reverse proxy does, with its own Host and an X-Forwarded-For header.
// The gateway must accept only configured names, and trust the header only from configured proxies.
func TestProxyInFront(t *testing.T) {
	w := newWorld(t)
	w.init("a")
	ask := func(d *Daemon, host string) int {
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, d.GatewayURL()+"/api/v1/repositories", nil)
		must.Do(t, err)
		req.Host = host
		req.Header.Set("X-Forwarded-For", "198.51.100.9, 192.0.2.7")
		resp, err := http.DefaultClient.Do(req)
		must.Do(t, err)
		must.Do(t, resp.Body.Close())
		return resp.StatusCode
	}
	d := w.start(func(o *Options) {
		o.Settings.Gateway, o.Settings.GatewayNames, o.Settings.Proxies = "127.0.0.1:0", []string{"Ledger.example"}, []string{"127.0.0.0/8"}
	})
	if got := ask(d, "ledger.example"); got != http.StatusOK {
		t.Errorf("by its name: %d", got)
	}
	if got := ask(d, "other.example"); got != http.StatusMisdirectedRequest {
		t.Errorf("by another name: %d", got)
	}
	must.Do(t, d.Stop(context.Background()))
	if log := w.log.String(); !strings.Contains(log, "client=192.0.2.7") || strings.Contains(log, "198.51.100.9") {
		t.Error("the log does not have the client's address")
	}
	d = w.start(func(o *Options) { o.Settings.Gateway = "127.0.0.1:0" })
	ask(d, "localhost")
	must.Do(t, d.Stop(context.Background()))
	if !strings.Contains(w.log.String(), "client=127.0.0.1") {
		t.Error("whoever asks chooses the address in the log")
	}
}
