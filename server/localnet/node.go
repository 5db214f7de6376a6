package localnet

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"sync"

	"aergo/internal/hint"
	"aergo/net/peer"
	"aergo/net/rpc"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/local"
	"aergo/server/daemon"
)

// settingsFile, in a home, has the daemon's settings.
const settingsFile = "daemon.toml"

// A local network lies in a folder: nodes/d1 is the root of a daemon, with the home of its keys
// and settings in .home, its log, and the repository.
const (
	// Repository is the name of the repository that a local network runs.
	Repository = "sample"

	nodesFolder    = "nodes"
	newNodesFolder = ".nodes" // until all of them are made
	nodeHome       = ".home"
	nodeLog        = "daemon.log"
	sampleTable    = "codecs"
)

// Node is a daemon of a local network, and its folder.
type Node struct {
	Name string
	Root string // the daemon's

	listen string
	peer   peer.ID
	daemon *daemon.Daemon // nil if it does not run
	out    *os.File       // its log
}

func (n *Node) home() string { return filepath.Join(n.Root, nodeHome) }

func (n *Node) keys() *key.Keyring {
	return key.NewKeyring(rpc.Folder(filepath.Join(n.home(), rpc.KeysFolder)))
}

// Path returns the folder that holds the node's repository.
func (n *Node) Path() string { return filepath.Join(n.Root, Repository) }

// Log returns the path of the daemon's log.
func (n *Node) Log() string { return filepath.Join(n.Root, nodeLog) }

// Address returns where others find the repository at the node.
func (n *Node) Address() string {
	return peer.Address{Peer: n.peer, HostPort: n.listen, Repository: Repository}.String()
}

// User is who owns the node.
func (n *Node) User(by Program) local.User {
	return by.User(local.User{Home: n.home(), Identity: n.Name, Folder: n.Root})
}

// options returns what the node's repository, the folder at a path, has to know.
func (n *Node) options(by Program, path string) repo.Options { return n.User(by).Options(path) }

// initialize makes a node's folders, keys and settings.
func (n *Node) initialize(ctx context.Context) error {
	if err := os.MkdirAll(filepath.Join(n.home(), rpc.KeysFolder), 0o700); err != nil {
		return err
	}
	if _, err := n.keys().Create(ctx, n.Name, nil); err != nil {
		return err
	}
	for name, text := range map[string]string{local.IdentityFile: n.Name + "\n", settingsFile: fmt.Sprintf("listen = [%q]\n", n.listen)} {
		if err := os.WriteFile(filepath.Join(n.home(), name), []byte(text), 0o600); err != nil {
			return err
		}
	}
	var err error
	n.peer, err = daemon.IdentityOf(n.Root, n.keys())
	return err
}

// freePorts returns addresses of this machine at which nobody listens. They are below the ports
// that connections are given when they go out, so that none of those takes one.
func freePorts(n int) ([]string, error) {
	var free []string
	var held []net.Listener // until all are found, so that none is found twice
	defer func() {
		for _, l := range held {
			_ = l.Close()
		}
	}()
	for range 100 * n {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", 10000+rand.IntN(20000)))
		if err != nil {
			continue
		}
		held = append(held, l)
		if free = append(free, l.Addr().String()); len(free) == n {
			return free, nil
		}
	}
	return nil, hint.With(errors.New("no ports are free on this machine"), "stop other programs that listen on many ports, and try again")
}

// Read returns the nodes that are in a folder, in the order of their making.
func Read(dir string) ([]*Node, error) {
	var nodes []*Node
	for i := 1; ; i++ {
		n := &Node{Name: fmt.Sprintf("d%d", i)}
		n.Root = filepath.Join(dir, nodesFolder, n.Name)
		if _, err := os.Stat(n.Root); errors.Is(err, fs.ErrNotExist) {
			return nodes, nil
		}
		settings, err := n.settings()
		if err != nil {
			return nil, err
		}
		if len(settings.Listen) == 0 {
			return nil, hint.With(fmt.Errorf("%s: the setting listen has no address", filepath.Join(n.home(), settingsFile)),
				"add an address to that setting, or start again in a new folder")
		}
		n.listen = settings.Listen[0]
		if n.peer, err = daemon.IdentityOf(n.Root, n.keys()); err != nil {
			return nil, err
		}
		nodes = append(nodes, n)
	}
}

// settings are those that aergo daemon has in the node's folder.
func (n *Node) settings() (daemon.Settings, error) {
	name := filepath.Join(n.home(), settingsFile)
	text, err := os.ReadFile(name)
	if err != nil {
		return daemon.Settings{}, err
	}
	s, _, err := daemon.Load(daemon.Sources{File: string(text), FileName: name, Environment: func(string) string { return "" }})
	s.Root = n.Root
	return s, err
}

// Start starts all daemons.
func Start(ctx context.Context, by Program, nodes []*Node) error {
	for _, n := range nodes {
		settings, err := n.settings()
		if err != nil {
			return err
		}
		if n.out, err = os.OpenFile(filepath.Join(n.Root, nodeLog), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666); err != nil {
			return err
		}
		n.daemon, err = daemon.Start(ctx, daemon.Options{
			Settings: settings, Program: by.Name, Log: n.out, Caller: by.Caller,
			Repository: func(folder string) (repo.Options, error) { return n.options(by, folder), nil },
		})
		if err != nil {
			return fmt.Errorf("node %s: %w", n.Name, err)
		}
	}
	return nil
}

// Stop stops all daemons that run.
func Stop(ctx context.Context, nodes []*Node) error {
	var all sync.WaitGroup
	errs := make([]error, len(nodes))
	for i, n := range nodes {
		all.Go(func() {
			if n.daemon != nil {
				errs[i] = n.daemon.Stop(ctx)
			}
			if n.out != nil {
				errs[i] = errors.Join(errs[i], n.out.Close())
			}
			n.daemon = nil
			n.out = nil
		})
	}
	all.Wait()
	return errors.Join(errs...)
}
