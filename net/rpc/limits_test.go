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

// Both the server and the client drop a connection on which the other side sends no greeting.
func TestSilenceEndsConnections(t *testing.T) {
	for name, speak := range map[string]func(t *testing.T, conn net.Conn) error{
		"caller": func(t *testing.T, conn net.Conn) error {
			s := &Server{Open: func(context.Context, Caller, Notes) (repo.API, error) { return &fakeAPI{}, nil }}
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

// pipeListener is a listener that accepts connections from a channel.
type pipeListener struct {
	waiting chan net.Conn
	taken   atomic.Int64
	end     context.Context
}

func (p *pipeListener) Accept() (net.Conn, error) {
	select {
	case conn := <-p.waiting:
		p.taken.Add(1)
		return conn, nil
	case <-p.end.Done():
		return nil, net.ErrClosed
	}
}
func (p *pipeListener) Addr() net.Addr { return &net.UnixAddr{} }
func (p *pipeListener) Close() error   { return nil }

// The server accepts only a limited number of callers at a time, and accepts another when one disconnects.
func TestCallersWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		p := &pipeListener{waiting: make(chan net.Conn, 3), end: ctx}
		var callers []net.Conn
		for range 3 {
			here, there := net.Pipe()
			callers = append(callers, here)
			p.waiting <- there
		}
		served := make(chan error, 1)
		go func() { served <- (&Server{Callers: 2}).Serve(ctx, p) }()
		for left, want := range []int64{2, 3} {
			synctest.Wait()
			if p.taken.Load() != want {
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

// An oversized result fails its call, but the connection stays usable.
func TestLargeResultsAreRefused(t *testing.T) {
	api := &fakeAPI{merge: func(context.Context) (repo.MergeResult, error) {
		return repo.MergeResult{Target: "master", Excluded: []repo.Exclusion{{Table: strings.Repeat("t", 10000)}}}, nil
	}}
	folder, _, _ := start(t, api, func(s *Server) { s.maxValueBytes = 10000 })
	c := dial(t, folder, Notes{})
	if _, err := c.Merge(t.Context(), repo.MergeRequest{}); !errors.Is(err, repo.ErrTooLarge) {
		t.Errorf("%v", err)
	}
	wantUsable(t, c)
}

// A cancellation that arrives before the server has begun to handle the call must still cancel the call's
// context.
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
	n.handleMessage(message{kindCall, 1, []byte(`{"verb":"Status"}`)})
	n.handleMessage(message{kind: kindCancel, call: 1})
	n.answerOne(<-n.calls)

	if !errors.Is(seen, context.Canceled) {
		t.Errorf("the call's context says %v", seen)
	}
}
