package main

import (
	"io"
	"net"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
)

// cmdDistant starts a proxy to an address, with a round trip of 40 ms: distant NAME HOST:PORT BYTES. The
// first connection stalls after BYTES bytes from the server, until the other connections have carried as
// many. A client that reconnects only after its timeout finds the port closed. It sets NAME_AT to the proxy's
// HOST:PORT.
func cmdDistant(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 3 {
		ts.Fatalf("usage: distant NAME HOST:PORT BYTES")
	}
	limit, err := strconv.ParseInt(args[2], 10, 64)
	ts.Check(err)
	l, err := net.Listen("tcp", "127.0.0.1:0")
	ts.Check(err)
	overtaken := make(chan struct{})
	release := sync.OnceFunc(func() { close(overtaken) })
	ts.Defer(func() {
		l.Close()
		release()
	})
	ts.Setenv(args[0]+"_AT", l.Addr().String())

	closeSoon := sync.OnceFunc(func() { time.AfterFunc(20*time.Second, func() { l.Close() }) })
	var first, others atomic.Int64
	count := func(n int) {
		if first.Add(int64(n)) > limit {
			closeSoon()
			<-overtaken
		}
	}
	go func() {
		for {
			here, err := l.Accept()
			if err != nil {
				return
			}
			go proxyConn(here, args[1], count)
			count = func(n int) {
				if others.Add(int64(n)) > limit {
					release()
				}
			}
		}
	}()
}

// proxyConn connects a client to address. It delays the client's bytes, and calls count before it forwards
// the server's.
func proxyConn(here net.Conn, address string, count func(n int)) {
	defer here.Close()
	there, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	go func() {
		defer there.Close()
		io.Copy(there, watchedReader{here, func(int) { <-time.After(40 * time.Millisecond) }})
	}()
	io.Copy(here, watchedReader{there, count})
}

type watchedReader struct {
	io.Reader
	after func(n int)
}

func (r watchedReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	r.after(n)
	return n, err
}
