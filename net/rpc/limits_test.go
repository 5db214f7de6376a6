package rpc

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"aergo/repo"
)

// Whoever connects and says nothing is let go, be it a caller or what it takes for a server.
func TestSilenceEndsConnections(t *testing.T) {
	for name, speak := range map[string]func(t *testing.T, conn net.Conn) error{
		"caller": func(t *testing.T, conn net.Conn) error {
			s := &Server{Open: func(context.Context, Caller, Notes) (repo.API, error) { return &fake{}, nil }}
			s.serve(t.Context(), conn)
			return nil
		},
		"server": func(_ *testing.T, conn net.Conn) error {
			if err := newConnection(conn).greet(Caller{}); err == nil {
				return errors.New("nobody has answered")
			}
			return conn.Close()
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				here, there := net.Pipe()
				began := time.Now()
				heard := make(chan error, 1)
				go func() {
					_, err := io.Copy(io.Discard, here)
					heard <- err
				}()
				if err := speak(t, there); err != nil {
					t.Error(err)
				}
				if err := <-heard; err != nil || time.Since(began) > time.Minute {
					t.Errorf("let go after %v, %v", time.Since(began), err)
				}
			})
		})
	}
}

// pipes is a listener to which connections are handed.
type pipes struct {
	waiting chan net.Conn
	taken   atomic.Int64
	end     context.Context
}

func (p *pipes) Accept() (net.Conn, error) {
	select {
	case conn := <-p.waiting:
		p.taken.Add(1)
		return conn, nil
	case <-p.end.Done():
		return nil, net.ErrClosed
	}
}
func (p *pipes) Addr() net.Addr { return &net.UnixAddr{} }
func (p *pipes) Close() error   { return nil }

// So many callers are served at once, and another one when one of them has left.
func TestCallersWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		p := &pipes{waiting: make(chan net.Conn, 3), end: ctx}
		var callers []net.Conn
		for range 3 {
			here, there := net.Pipe()
			callers = append(callers, here)
			p.waiting <- there
		}
		served := make(chan error, 1)
		go func() { served <- (&Server{Callers: 2}).Serve(ctx, p) }()
		for left, want := range []int64{2, 3} {
			if synctest.Wait(); p.taken.Load() != want {
				t.Errorf("%d callers are taken when %d have left, want %d", p.taken.Load(), left, want)
			}
			callers[left].Close()
		}
		callers[2].Close()
		stop()
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
}

// A result that is too large is an error of its call, and the connection goes on.
func TestLargeResultsAreRefused(t *testing.T) {
	api := &fake{merge: func(context.Context) (repo.MergeResult, error) {
		return repo.MergeResult{Target: "master", Excluded: []repo.Exclusion{{Table: strings.Repeat("t", 10000)}}}, nil
	}}
	folder, _, _ := start(t, api, func(s *Server) { s.valueBytes = 10000 })
	c := dial(t, folder, Notes{})
	if _, err := c.Merge(t.Context(), repo.MergeRequest{}); !errors.Is(err, repo.ErrTooLarge) {
		t.Errorf("%v", err)
	}
	alive(t, c)
}

// A caller may give up right after its call, before the server has begun to answer it.
func TestAnEarlyCancellationIsNotLost(t *testing.T) {
	here, there := net.Pipe()
	defer here.Close()
	defer there.Close()
	go func() { _, _ = io.Copy(io.Discard, here) }()

	var seen error
	server := &Server{Open: func(ctx context.Context, _ Caller, _ Notes) (repo.API, error) {
		seen = ctx.Err()
		return nil, repo.ErrClosed
	}}
	n := &session{server: server, work: t.Context(), out: &sender{conn: there}, calls: make(chan message, 1)}
	n.take(message{kindCall, 1, []byte(`{"verb":"Status"}`)})
	n.take(message{kind: kindCancel, call: 1})
	n.answerOne(<-n.calls)

	if !errors.Is(seen, context.Canceled) {
		t.Errorf("the call's context says %v", seen)
	}
}
