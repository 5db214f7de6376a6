//go:build !windows

package rpc

import (
	"errors"
	"io/fs"
	"net"
	"os"
)

// besideRepository is true if the socket may be placed in the repository's folder.
const besideRepository = true

// newFolder creates a folder for a socket that only this user can enter.
func newFolder() (string, error) { return os.MkdirTemp("", "aergo-*") }

// linkSocket makes a path point to a socket.
func linkSocket(path, socket string) error { return os.Symlink(socket, path) }

// resolveSocket returns the socket that path is or links to. It fails unless the socket belongs to this user.
func resolveSocket(path string) (string, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return "", err
	}
	if info.Mode()&fs.ModeSymlink != 0 {
		if path, err = os.Readlink(path); err != nil {
			return "", err
		}
		if info, err = os.Lstat(path); err != nil {
			return "", err
		}
	}
	if info.Mode()&fs.ModeSocket == 0 || !isOwnedByUser(info) {
		return "", ErrNoServer
	}
	return path, nil
}

// isSocketOrLink reports whether a file could have been created by Listen: a socket, or a link to one.
func isSocketOrLink(info fs.FileInfo) bool { return info.Mode()&(fs.ModeSocket|fs.ModeSymlink) != 0 }

// listenAt listens on a socket at path. The socket is created under a temporary name, and renamed once only
// its owner can use it.
func listenAt(path string) (net.Listener, error) {
	temp := path + ".new"
	if err := removeSocket(temp); err != nil {
		return nil, err
	}
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: temp, Net: "unix"})
	if err != nil {
		return nil, err
	}
	l.SetUnlinkOnClose(false)
	err = os.Chmod(temp, 0o600)
	if err == nil {
		err = os.Rename(temp, path)
	}
	if err != nil {
		return nil, errors.Join(err, l.Close(), os.Remove(temp))
	}
	return l, nil
}
