package main

import (
	"aergo/cmd/aergo/network"

	"bufio"
	"encoding/json"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"

	"github.com/rogpeppe/go-internal/testscript"
)

// service is a daemon or worker that a story has started.
type service struct {
	cmd *exec.Cmd
	log *os.File
}

func (s *service) end(signal os.Signal) error {
	_ = s.cmd.Process.Signal(signal)
	err := s.cmd.Wait()
	s.log.Close()
	return err
}

// cmdServe starts a daemon, and waits until it is ready: serve NAME ARGS... It sets NAME_AT to the daemon's
// HOST:PORT, NAME_PEER to its key, and NAME_STATUS and NAME_GATEWAY to the URLs of its status page and
// gateway. The log goes to the file NAME.log.
func cmdServe(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 1 {
		ts.Fatalf("usage: serve NAME ARGS...")
	}
	name := args[0]
	line := startService(ts, name, append([]string{"daemon", "--json"}, args[1:]...))
	var said network.DaemonJSON
	ts.Check(json.Unmarshal([]byte(line), &said))
	_, at, _ := strings.Cut(said.Addresses[0], "@")
	ts.Setenv(name+"_AT", at)
	ts.Setenv(name+"_PEER", said.Peer)
	ts.Setenv(name+"_STATUS", said.Status)
	ts.Setenv(name+"_GATEWAY", said.Gateway)
	ts.Setenv(name+"_WEB", strings.TrimPrefix(said.Gateway, "http://"))
}

// cmdWork starts a worker, and waits until it is ready: work NAME ARGS... It sets NAME_AT to the worker's
// HOST:PORT. The command unserve stops it.
func cmdWork(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 1 {
		ts.Fatalf("usage: work NAME ARGS...")
	}
	line := startService(ts, args[0], append([]string{"worker", "--listen", "127.0.0.1:0"}, args[1:]...))
	ts.Setenv(args[0]+"_AT", strings.TrimSpace(line))
}

// startService starts aergo in the background, and returns the first line of its output.
func startService(ts *testscript.TestScript, name string, args []string) string {
	cmd := exec.Command("aergo", args...)
	cmd.Dir = ts.MkAbs(".")
	cmd.Env = storyEnviron(ts)
	log, err := os.Create(ts.MkAbs(name + ".log"))
	ts.Check(err)
	cmd.Stderr = log
	out, err := cmd.StdoutPipe()
	ts.Check(err)
	ts.Check(cmd.Start())
	s := &service{cmd: cmd, log: log}
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		_ = s.end(os.Kill)
		ts.Fatalf("daemon %s: no line on stdout: %v\n%s", name, err, ts.ReadFile(name+".log"))
	}
	storyOf(ts).services[name] = s
	return line
}

// cmdUnserve signals a daemon to stop, and waits for it to exit: unserve [-KILL] NAME
func cmdUnserve(ts *testscript.TestScript, neg bool, args []string) {
	var signal os.Signal = syscall.SIGTERM
	if len(args) == 2 && args[0] == "-KILL" {
		signal, args = os.Kill, args[1:]
	}
	if neg || len(args) != 1 {
		ts.Fatalf("usage: unserve [-KILL] NAME")
	}
	s := storyOf(ts).services[args[0]]
	delete(storyOf(ts).services, args[0])
	if s == nil {
		ts.Fatalf("no daemon %s", args[0])
	}
	if err := s.end(signal); err != nil && signal != os.Kill {
		ts.Fatalf("daemon %s: %v\n%s", args[0], err, ts.ReadFile(args[0]+".log"))
	}
}

// cmdThrottle starts a proxy to an address, which shuts down permanently once BYTES bytes have come from that
// address: throttle NAME HOST:PORT BYTES. It sets NAME_AT to the proxy's HOST:PORT.
func cmdThrottle(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: throttle NAME HOST:PORT BYTES")
	}
	var limit int64
	ts.Check(json.Unmarshal([]byte(args[2]), &limit))
	l, err := net.Listen("tcp", reservePort(ts)) // no other test takes this port after the shutdown
	ts.Check(err)
	ts.Defer(func() { _ = l.Close() })
	ts.Setenv(args[0]+"_AT", l.Addr().String())
	left := &byteBudget{left: limit, onExhausted: func() { _ = l.Close() }}
	go func() {
		for {
			here, err := l.Accept()
			if err != nil {
				return
			}
			there, err := net.Dial("tcp", args[1])
			if err != nil {
				here.Close()
				return
			}
			go func() { _, _ = io.Copy(there, here); there.Close() }()
			go func() { _, _ = io.Copy(here, &limitedReader{there, left}); here.Close(); there.Close() }()
		}
	}()
}

// byteBudget is the number of bytes that all connections together may still receive.
type byteBudget struct {
	mu          sync.Mutex
	left        int64
	onExhausted func()
}

type limitedReader struct {
	io.Reader
	budget *byteBudget
}

// Read implements io.Reader.
func (l *limitedReader) Read(b []byte) (int, error) {
	n, err := l.Reader.Read(b)
	l.budget.mu.Lock()
	defer l.budget.mu.Unlock()
	l.budget.left -= int64(n)
	if l.budget.left < 0 {
		l.budget.onExhausted()
		return 0, io.EOF
	}
	return n, err
}
