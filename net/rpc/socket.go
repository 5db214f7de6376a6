package rpc

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"time"

	"aergo/internal/hint"
)

// SocketFile is the name of the socket in the folder of a served repository. On Windows, and where the path
// is too long for a socket, the file only points to the socket.
const SocketFile = "daemon.sock"

// maxSocketPathBytes is the longest socket path that every operating system accepts.
const maxSocketPathBytes = 96

// ErrServed is returned when another process already serves the repository.
var ErrServed = hint.With(errors.New("another process already serves the repository"), "use the running daemon, or stop it first")

// ErrNoServer is returned when no server of this user answers for the repository.
var ErrNoServer = hint.With(errors.New("no daemon serves the repository"), "start one with aergo daemon")

// IsServed reports whether a process listens on the socket of the repository whose folder is at a path.
func IsServed(repository string) bool {
	conn, err := connect(context.Background(), filepath.Join(repository, SocketFile))
	if err == nil {
		_ = conn.Close() // nothing was sent
	}
	return err == nil
}

// Listen creates the socket of the repository whose folder is at an absolute path. Only this user can connect
// to it. A stale socket is replaced; if another process is listening on it, the error wraps ErrServed.
// Closing the listener removes the socket.
func Listen(repository string) (net.Listener, error) {
	path := filepath.Join(repository, SocketFile)
	if conn, err := connect(context.Background(), path); err == nil {
		return nil, errors.Join(fmt.Errorf("%s: %w", repository, ErrServed), conn.Close())
	}
	if err := removeSocket(path); err != nil {
		return nil, err
	}
	if besideRepository && len(path) <= maxSocketPathBytes {
		l, err := listenAt(path)
		if err != nil {
			return nil, err
		}
		return newListener(l, path, "")
	}
	folder, err := newFolder()
	if err != nil {
		return nil, err
	}
	at := filepath.Join(folder, "rpc")
	l, err := listenAt(at)
	if err == nil {
		if err = linkSocket(path, at); err != nil {
			err = errors.Join(err, l.Close())
		}
	}
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(folder))
	}
	return newListener(l, path, folder)
}

// removeSocket removes a stale socket or link that a killed server left at path.
func removeSocket(path string) error {
	info, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	if !isSocketOrLink(info) {
		return hint.With(fmt.Errorf("%s: %w and is not a socket", path, fs.ErrExist),
			"remove or rename that file, and start aergo daemon again")
	}
	return os.Remove(path)
}

// listener is a net.Listener that removes its socket file and folder when it is closed.
type listener struct {
	net.Listener
	path   string
	info   fs.FileInfo // identifies the file that Listen created at path
	folder string      // the socket's temporary folder; empty if the socket is at path
}

func newListener(l net.Listener, path, folder string) (net.Listener, error) {
	made, err := os.Lstat(path)
	if err != nil {
		return nil, errors.Join(err, l.Close())
	}
	return &listener{Listener: l, path: path, info: made, folder: folder}, nil
}

// Listens reports whether a socket made by Listen is still where callers look for it. It is not if, for
// example, the repository has been moved.
func Listens(l net.Listener) bool {
	own, ok := l.(*listener)
	if !ok {
		return false
	}
	now, err := os.Lstat(own.path)
	return err == nil && os.SameFile(now, own.info)
}

// Close implements net.Listener.
func (l *listener) Close() error {
	// Remove the name first, so that callers never find a socket without a listener.
	var err error
	if Listens(l) {
		err = os.Remove(l.path)
	}
	if l.folder != "" {
		err = errors.Join(err, os.RemoveAll(l.folder))
	}
	return errors.Join(err, l.Listener.Close())
}

// connectTimeout limits both dialling and the handshake. A suspended or stuck server counts as absent.
const connectTimeout = 5 * time.Second

// connect connects to the socket at path, following a link there. It refuses the sockets of other users.
func connect(ctx context.Context, path string) (net.Conn, error) {
	socket, err := resolveSocket(path)
	if err != nil {
		return nil, err
	}
	var d net.Dialer
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	return d.DialContext(ctx, "unix", socket)
}
