package rpc

import (
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"

	"aergo/repo/durable"
)

// On Windows, anyone who may write to a folder can connect to the sockets in it, and creating a link requires
// a privilege. So sockets live in the user's cache folder, and a file in the repository's folder holds the
// socket's path.

// besideRepository is true if the socket may be placed in the repository's folder.
const besideRepository = false

// socketsFolder returns the folder that holds this user's sockets.
func socketsFolder() (string, error) {
	own, err := os.UserCacheDir()
	return filepath.Join(own, "aergo-sockets"), err
}

// newFolder creates a folder for a socket that only this user can enter.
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

// resolveSocket returns the socket path stored in the file at path. It fails unless that socket is in this
// user's socketsFolder.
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

// maxLeadBytes is the maximum size of a file that holds a socket's path.
const maxLeadBytes = 1 << 10

// isSocketOrLink reports whether a file could have been created by Listen: a socket, or a small file with a
// socket's path.
func isSocketOrLink(info fs.FileInfo) bool {
	return info.Mode()&fs.ModeSocket != 0 || durable.IsFile(info) && info.Size() <= maxLeadBytes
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
