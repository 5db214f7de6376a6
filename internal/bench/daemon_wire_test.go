package bench

import (
	"encoding/json"
	"io"
	"net"
	"os/exec"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
)

// serverAddresses is the first line that a daemon or a Postgres server prints.
type serverAddresses struct {
	Addresses []string `json:"addresses"`
	Gateway   string   `json:"gateway"`
	URL       string   `json:"url"`
	pid       int
}

// serve runs a command of aergo until the benchmark ends.
func (w *benchEnv) serve(args ...string) (s serverAddresses) {
	cmd := exec.Command(w.aergo.binary, append(args, "--json")...)
	cmd.Env = w.aergo.env
	out, err := cmd.StdoutPipe()
	must.Do(w.b, err)
	must.Do(w.b, cmd.Start())
	w.b.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	})
	must.Do(w.b, json.NewDecoder(out).Decode(&s))
	s.pid = cmd.Process.Pid
	return s
}

// startGit starts git's daemon and returns its HOST:PORT.
func (d *daemonBench) startGit(root string) string {
	at := loopback.FreePort(d.b)
	_, port, err := net.SplitHostPort(at)
	d.check(err)
	cmd := exec.Command(d.git.binary, "daemon", "--export-all", "--enable=receive-pack", "--reuseaddr", "--listen=127.0.0.1",
		"--port="+port, "--base-path="+root, root)
	cmd.Env = d.git.env
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	d.check(cmd.Start())
	d.b.Cleanup(func() {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) // the whole group, since git forks
		_ = cmd.Wait()
	})
	for deadline := time.Now().Add(10 * time.Second); ; {
		conn, err := net.Dial("tcp", at)
		if err == nil {
			conn.Close()
			return at
		}
		if time.Now().After(deadline) {
			d.check(err)
		}
	}
}

// proxy forwards TCP connections and counts their bytes.
type proxy struct {
	at    string
	bytes atomic.Int64
	open  sync.WaitGroup
}

// proxy starts a proxy in front of HOST:PORT.
func (d *daemonBench) proxy(to string) *proxy {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	d.check(err)
	d.b.Cleanup(func() { l.Close() })
	p := &proxy{at: l.Addr().String()}
	go func() {
		for {
			in, err := l.Accept()
			if err != nil {
				return
			}
			out, err := net.Dial("tcp", to)
			if err != nil {
				in.Close()
				continue
			}
			p.pass(in, out)
			p.pass(out, in)
		}
	}()
	return p
}

func (p *proxy) pass(from, to net.Conn) {
	p.open.Go(func() {
		defer to.Close()
		_, _ = io.Copy(to, io.TeeReader(from, (*counter)(&p.bytes)))
	})
}

// countBytes returns the number of TCP payload bytes that pass in both directions while fn runs.
func (p *proxy) countBytes(fn func()) int64 {
	before := p.bytes.Load()
	fn()
	p.open.Wait()
	return p.bytes.Load() - before
}

type counter atomic.Int64

// Write implements io.Writer.
func (c *counter) Write(b []byte) (int, error) {
	(*atomic.Int64)(c).Add(int64(len(b)))
	return len(b), nil
}
