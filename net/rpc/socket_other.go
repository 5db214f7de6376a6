//go:build !windows

package rpc

import (
	"errors"
	"io/fs"
	"net"
	"os"
)

// besideRepository says that a socket may stand in the repository's folder.
const besideRepository = true

// newFolder makes a folder for a socket, which nobody else can enter.
func newFolder() (string, error) { return os.MkdirTemp("", "aergo-*") }

// linkSocket makes a path point to a socket.
func linkSocket(path, socket string) error { return os.Symlink(socket, path) }

// resolveSocket returns the socket to which a path leads, if it is one of this user's.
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
	if info.Mode()&fs.ModeSocket == 0 || !isOurs(info) {
		return "", ErrNoServer
	}
	return path, nil
}

// isSocketOrLink reports whether a file may be what Listen has left: a socket, or what leads to one.
func isSocketOrLink(info fs.FileInfo) bool { return info.Mode()&(fs.ModeSocket|fs.ModeSymlink) != 0 }

// listenAt listens on a socket that appears at a path once nobody else may use it.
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
