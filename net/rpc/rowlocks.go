package rpc

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"aergo/ops/plumbing"
	"aergo/repo/ref"
)

// Commands run beside aergo sql --serve, and ask it for the locks of their rows through a socket. Each server
// listens in the first free one of the numbered folders in rowLocksFolder. A connection carries a request,
// and the answer whether it is granted. The locks last until the command sends anything more, or dies.

const rowLocksFolder = "locks" // in derivedFolder

type lockRequest struct {
	Branch   ref.Name
	Keys     [][]byte
	Patience time.Duration
}

// ServeRowLocks lets the other writers of the repository at a path take locks, until stop is called.
func ServeRowLocks(ctx context.Context, repository string, locks plumbing.RowLocks) (stop func(), _ error) {
	for n := 0; ; n++ {
		folder := filepath.Join(repository, derivedFolder, rowLocksFolder, strconv.Itoa(n))
		if err := os.MkdirAll(folder, 0o777); err != nil {
			return nil, err
		}
		l, err := Listen(folder)
		if errors.Is(err, ErrServed) {
			continue
		}
		if err != nil {
			return nil, err
		}
		go acceptWriters(ctx, l, locks)
		return func() { _, _, _ = l.Close(), os.Remove(folder), os.Remove(filepath.Dir(folder)) }, nil // what stays holds up nobody
	}
}

func acceptWriters(ctx context.Context, l net.Listener, locks plumbing.RowLocks) {
	for {
		switch conn, err := l.Accept(); {
		case err == nil:
			go grantLocks(ctx, conn, locks)
		case errors.Is(err, net.ErrClosed):
			return
		default: // such as too many open files
			time.Sleep(100 * time.Millisecond)
		}
	}
}

func grantLocks(ctx context.Context, conn net.Conn, locks plumbing.RowLocks) {
	defer func() { _ = conn.Close() }()
	var req lockRequest
	from := json.NewDecoder(conn)
	if from.Decode(&req) != nil {
		return
	}
	release, err := locks(ctx, req.Branch, req.Keys, req.Patience)
	_ = json.NewEncoder(conn).Encode(err == nil) // it fails if the command is gone, and so does the next read
	if err == nil {
		_ = from.Decode(new(bool))
		release()
	}
}

// findRowLocks returns the locks of all processes that serve them for a repository, or nil if none does.
func findRowLocks(derivedPath string) plumbing.RowLocks {
	var sockets []string
	folders, _ := os.ReadDir(filepath.Join(derivedPath, rowLocksFolder)) // it is missing if no server runs
	for _, entry := range folders {
		if folder := filepath.Join(derivedPath, rowLocksFolder, entry.Name()); IsServed(folder) {
			sockets = append(sockets, filepath.Join(folder, SocketFile))
		}
	}
	if sockets == nil {
		return nil
	}
	return func(ctx context.Context, name ref.Name, keys [][]byte, patience time.Duration) (func(), error) {
		var held []net.Conn
		release := func() {
			for _, conn := range held {
				releaseLocks(conn)
			}
		}
		deadline := time.Now().Add(patience)
		for _, socket := range sockets {
			conn, err := requestLocks(ctx, socket, lockRequest{name, keys, max(time.Until(deadline), 0)})
			if err != nil {
				release()
				return nil, err
			}
			if conn != nil {
				held = append(held, conn)
			}
		}
		return release, nil
	}
}

// requestLocks returns the connection that holds the locks. It is nil if the server does not answer, which
// stops no command: COMMITs check their rows anyway.
func requestLocks(ctx context.Context, socket string, req lockRequest) (net.Conn, error) {
	conn, err := connect(ctx, socket)
	if err != nil {
		return nil, ctx.Err()
	}
	limited, cancel := context.WithTimeout(ctx, req.Patience+connectTimeout)
	defer cancel()
	defer context.AfterFunc(limited, func() { _ = conn.Close() })()

	var isGranted bool
	_ = json.NewEncoder(conn).Encode(req) // if it fails, so does the read
	err = json.NewDecoder(conn).Decode(&isGranted)
	if isGranted {
		return conn, nil
	}
	_ = conn.Close()
	if err != nil {
		return nil, ctx.Err()
	}
	return nil, plumbing.ErrRowLocked
}

// releaseLocks waits for the server, so that a client that comes after the command finds the rows free.
func releaseLocks(conn net.Conn) {
	defer func() { _ = conn.Close() }() // which releases them too, if a step fails
	_ = conn.SetDeadline(time.Now().Add(connectTimeout))
	_ = json.NewEncoder(conn).Encode(true)
	_, _ = io.Copy(io.Discard, conn)
}
