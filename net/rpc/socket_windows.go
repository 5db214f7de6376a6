package rpc

import (
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
)

// On Windows anyone who may write in a folder can connect to the sockets in it, and it takes a privilege to
// make a link. So sockets are in a folder of the user's own data, and a file in the repository's folder says
// where.

// besideRepository says that a socket may stand in the repository's folder.
const besideRepository = false

// socketsFolder is where this user's sockets are.
func socketsFolder() (string, error) {
	own, err := os.UserCacheDir()
	return filepath.Join(own, "aergo-sockets"), err
}

// newFolder makes a folder for a socket, which nobody else can enter.
func newFolder() (string, error) {
	parent, err := socketsFolder()
	if err == nil {
		err = os.MkdirAll(parent, 0o700)
	}
	if err != nil {
		return "", err
	}
	return os.MkdirTemp(parent, "*")
}

// linkSocket makes a path point to a socket.
func linkSocket(path, socket string) error { return os.WriteFile(path, []byte(socket), 0o600) }

// resolveSocket returns the socket to which a path leads, if it is one of this user's.
func resolveSocket(path string) (string, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return "", err
	}
	if !isSocketOrLink(info) {
		return "", ErrNoServer
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	own, err := socketsFolder()
	if err != nil {
		return "", err
	}
	socket := filepath.Clean(string(text))
	if !strings.EqualFold(filepath.Dir(filepath.Dir(socket)), own) {
		return "", fmt.Errorf("%s: %w", path, ErrNoServer)
	}
	return socket, nil
}

// maxLeadBytes bounds a file that says where a socket is.
const maxLeadBytes = 1 << 10

// isSocketOrLink reports whether a file may be what Listen has left: a socket, or what leads to one.
func isSocketOrLink(info fs.FileInfo) bool {
	return info.Mode()&fs.ModeSocket != 0 || info.Mode().IsRegular() && info.Size() <= maxLeadBytes
}

// listenAt listens on a socket in a folder that nobody else can enter.
func listenAt(path string) (net.Listener, error) {
	l, err := net.ListenUnix("unix", &net.UnixAddr{Name: path, Net: "unix"})
	if err != nil {
		return nil, err
	}
	l.SetUnlinkOnClose(false)
	return l, nil
}
