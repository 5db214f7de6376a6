package worker

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"aergo/internal/codec"
	"aergo/internal/problem"
	"aergo/internal/test/must"
)

func TestUnfitWorkersAreNotUsed(t *testing.T) {
	otherVersion := serverOptions(testSecret)
	otherVersion.Version = "aergo 2"
	impostor := serverOptions("another secret")
	impostor.Secret.tls.VerifyConnection = nil // the impostor accepts any client

	for reason, opts := range map[error]ServerOptions{errOtherVersion: otherVersion, errOtherSecret: impostor} {
		address, _ := serve(t, "127.0.0.1:0", opts)
		p, log := newPool(t, address), new(bytes.Buffer)
		p.opts.Log = slog.New(slog.NewTextHandler(log, nil))
		p.Refresh(t.Context())
		p.Refresh(t.Context())
		wantUp(t, p, 0)
		if strings.Count(log.String(), reason.Error()) != 1 {
			t.Errorf("the log should say once that %v:\n%s", reason, log)
		}
	}
}

func TestWorkerRefusesStrangers(t *testing.T) {
	address := startWorker(t)
	for name, change := range map[string]func(*tls.Config){
		"another secret": func(c *tls.Config) { c.Certificates = secretOf("another secret").tls.Certificates },
		"no certificate": func(c *tls.Config) { c.Certificates = nil },
	} {
		p := newPool(t, address)
		change(p.opts.Secret.tls)
		p.Refresh(t.Context())
		if p.countUp() > 0 {
			t.Errorf("a daemon with %s was served", name)
		}
	}
}

func TestShortSecretIsRefused(t *testing.T) {
	path := filepath.Join(t.TempDir(), "secret")
	if _, err := ReadSecret(path); !errors.Is(err, problem.ErrUsage) {
		t.Errorf("no file: %v", err)
	}
	for text, want := range map[string]error{testSecret[1:] + "\n": problem.ErrUsage, testSecret: nil} {
		must.Do(t, os.WriteFile(path, []byte(text), 0o600))
		if _, err := ReadSecret(path); !errors.Is(err, want) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestCheckAddress(t *testing.T) {
	for address, isValid := range map[string]bool{
		"workers:7850": true, "[::1]:1": true, "workers": false, ":7850": false, "workers:0": false, "workers:70000": false,
	} {
		if err := CheckAddress(address); (err == nil) != isValid {
			t.Errorf("%s: %v", address, err)
		}
	}
}

// The pool uses every address that a host name resolves to, as is needed for a headless Kubernetes service.
func TestPoolFollowsAName(t *testing.T) {
	first, stop := serve(t, "127.0.0.1:0", serverOptions(testSecret))
	_, port, _ := net.SplitHostPort(first)
	p := newPool(t, "workers.test:"+port)
	refresh := func(err error, found ...string) {
		p.opts.lookup = func(context.Context, string) ([]string, error) { return found, err }
		p.Refresh(t.Context())
	}

	refresh(nil, "127.0.0.1", "::ffff:127.0.0.1") // two spellings, since some systems have one loopback address
	wantUp(t, p, 2)
	used := map[*worker]bool{}
	for i := range 100 {
		used[p.pick(fmt.Append(nil, i))] = true
	}
	if len(used) != 2 {
		t.Errorf("jobs go to %d workers", len(used))
	}

	refresh(nil, "127.0.0.1")
	wantUp(t, p, 1)
	refresh(&net.DNSError{IsTimeout: true})
	wantUp(t, p, 1)
	refresh(&net.DNSError{IsNotFound: true})
	wantUp(t, p, 0)
	refresh(nil, "127.0.0.1")
	wantUp(t, p, 1)
	stop()
	refresh(nil, "127.0.0.1")
	wantUp(t, p, 0)
}

func TestWorkerSurvivesBadJobs(t *testing.T) {
	p := startPool(t, startWorker(t))
	for name, job := range map[string]struct {
		kind kind
		body []byte
	}{
		"an unknown kind":     {kindHello, nil},
		"a malformed call":    {kindCall, []byte{1}},
		"an unknown edition":  {kindCall, codec.Encode((&callJob{edition: 99}).layout)},
		"a malformed summary": {kindSummary, []byte{9}},
		"a large job":         {kindSummary, make([]byte, maxBodyBytes+1)},
	} {
		err := p.use(t.Context(), p.pick(nil), func(s *session) error {
			_, err := s.run(job.kind, job.body, nil)
			return err
		})
		if !errors.Is(err, errFailed) {
			t.Errorf("%s: %v", name, err)
		}
		wantUp(t, p, 1)
	}
}

func TestCanceledJobLeavesItsWorkerUp(t *testing.T) {
	p := startPool(t, startWorker(t))
	ctx, cancel := context.WithCancel(t.Context())
	err := p.send(ctx, "aggregate", nil, func(s *session) error {
		cancel()
		_, _, s.broken = s.wire.receive()
		return s.broken
	})
	if !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	wantUp(t, p, 1)
}

func TestLongMessageIsRefused(t *testing.T) {
	here, there := net.Pipe()
	defer here.Close()
	go there.Write([]byte{byte(kindDone), 0xff, 0xff, 0xff, 0xff})
	if _, _, err := (&wire{Conn: here}).receive(); !errors.Is(err, codec.ErrMalformed) {
		t.Error(err)
	}
}

func TestCacheIsBounded(t *testing.T) {
	c := newCache(100 << 10)
	for i := range 1000 {
		c.put(fmt.Sprint(i), entry{data: make([]byte, 1<<10)})
		c.put("used", entry{data: make([]byte, 1<<10)})
	}
	if _, ok := c.get("used"); !ok || c.entries.Len() > 100 || c.entries.Len() < 75 {
		t.Errorf("%d entries; the one in use is there: %v", c.entries.Len(), ok)
	}
}
