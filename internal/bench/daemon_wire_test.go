package bench

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/go-git/go-billy/v5/osfs"
	"github.com/klauspost/compress/zstd"

	"aergo/repo/object"
	"aergo/repo/store"
)

// startAergo starts aergo's daemon and returns its HOST:PORT. It ends with the benchmark.
func (d *daemonBench) startAergo(root string) string {
	cmd := exec.Command(d.aergo.binary, "daemon", "--json", "--root", root, "--listen", "127.0.0.1:0",
		"--log-level", "error", "--gateway", "127.0.0.1:0", "--readable", servedName)
	cmd.Env = d.aergo.env
	out, err := cmd.StdoutPipe()
	d.check(err)
	d.check(cmd.Start())
	d.b.Cleanup(func() {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
	})
	line, err := bufio.NewReader(out).ReadBytes('\n')
	d.check(err)
	var said struct {
		Addresses []string `json:"addresses"`
		Gateway   string   `json:"gateway"`
	}
	d.check(json.Unmarshal(line, &said))
	d.gateway, d.daemon = said.Gateway, cmd.Process.Pid
	return hostPort(said.Addresses[0])
}

// daemonMemory returns the largest resident set of aergo's daemon so far.
func (d *daemonBench) daemonMemory() string {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", d.daemon))
	if err != nil {
		return "unknown"
	}
	_, rest, _ := strings.Cut(string(text), "VmHWM:")
	line, _, _ := strings.Cut(rest, "\n")
	return strings.TrimSpace(line)
}

// startGit starts git's daemon and returns its HOST:PORT.
func (d *daemonBench) startGit(root string) string {
	free, err := net.Listen("tcp", "127.0.0.1:0")
	d.check(err)
	at := free.Addr().String()
	d.check(free.Close())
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

// objects returns the set of the hashes of a repository's objects.
func (d *daemonBench) objects(folder string) map[object.Hash]bool {
	all := map[object.Hash]bool{}
	d.eachObject(folder, func(_ *store.Disk, i store.Info) { all[i.Hash] = true })
	return all
}

func (d *daemonBench) eachObject(folder string, fn func(*store.Disk, store.Info)) {
	packs, err := store.Open(osfs.New(filepath.Join(folder, ".aergo", "packs")), store.Options{ReadOnly: true, CacheBytes: 4 << 20})
	d.check(err)
	defer packs.Close()
	d.check(packs.Each(d.b.Context(), func(i store.Info) error {
		fn(packs, i)
		return nil
	}))
}

// objectSizes is the size in bytes of a set of objects.
type objectSizes struct {
	plain       int64 // all objects, uncompressed
	transferred int64 // objects other than tree nodes, with their seals
	compressed  int64 // the transferred bytes as one zstd stream
}

// sizesOf returns the sizes of the repository's objects that are not in before.
func (d *daemonBench) sizesOf(folder string, before map[object.Hash]bool) (out objectSizes) {
	var stream counter
	encoder, err := zstd.NewWriter(&stream)
	d.check(err)
	d.eachObject(folder, func(packs *store.Disk, i store.Info) {
		if before[i.Hash] {
			return
		}
		out.plain += int64(i.SizeBytes)
		if i.Kind == object.KindStateNode {
			return
		}
		data, err := packs.Get(d.b.Context(), i.Hash)
		d.check(err)
		seal, err := packs.Seal(d.b.Context(), i.Hash)
		d.check(err)
		n, err := encoder.Write(append(append([]byte{}, data...), seal...))
		d.check(err)
		out.transferred += int64(n)
	})
	d.check(encoder.Close())
	debug.FreeOSMemory() // the benchmark's memory counts towards its children's peak
	out.compressed = (*atomic.Int64)(&stream).Load()
	return out
}

// fileSizes returns the plain and the compressed size of a file.
func (d *daemonBench) fileSizes(path string) objectSizes {
	in, err := os.Open(path)
	d.check(err)
	defer in.Close()
	var stream counter
	encoder, err := zstd.NewWriter(&stream)
	d.check(err)
	n, err := io.Copy(encoder, in)
	d.check(err)
	d.check(encoder.Close())
	return objectSizes{plain: n, transferred: n, compressed: (*atomic.Int64)(&stream).Load()}
}
