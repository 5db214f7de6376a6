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

// settingsFile is the name of the daemon's settings file in a node's home.
const settingsFile = "daemon.toml"

// Names in the folder of a local network. Each node has a daemon root such as nodes/d1, which holds its log,
// the repository, and a folder .home with its keys and settings.
const (
	// Repository is the name of the repository that a local network runs.
	Repository = "sample"

	nodesFolder    = "nodes"
	newNodesFolder = ".nodes" // temporary name of nodesFolder until all nodes are created
	nodeHome       = ".home"
	nodeLog        = "daemon.log"
	sampleTable    = "codecs"
)

// Node is a daemon of a local network, and its folder.
type Node struct {
	Name string
	Root string // the daemon's root folder

	listen  string
	peer    peer.ID
	daemon  *daemon.Daemon // nil unless the daemon is running
	logFile *os.File
}

func (n *Node) home() string { return filepath.Join(n.Root, nodeHome) }

func (n *Node) keys() *key.Keyring {
	return key.NewKeyring(rpc.Folder(filepath.Join(n.home(), rpc.KeysFolder)))
}

// Path returns the folder that holds the node's repository.
func (n *Node) Path() string { return filepath.Join(n.Root, Repository) }

// Log returns the path of the daemon's log.
func (n *Node) Log() string { return filepath.Join(n.Root, nodeLog) }

// Address returns the address at which peers reach the node's repository.
func (n *Node) Address() string {
	return peer.Address{Peer: n.peer, HostPort: n.listen, Repository: Repository}.String()
}

// User returns the user who owns the node.
func (n *Node) User(program Program) local.User {
	return program.User(local.User{Home: n.home(), Identity: n.Name, Folder: n.Root})
}

// options returns the options for opening the node's repository at path.
func (n *Node) options(program Program, path string) repo.Options {
	return n.User(program).Options(path)
}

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

// freePorts returns n unused loopback addresses. Their ports are below the ephemeral range, so that no
// outgoing connection takes one before the daemons listen.
func freePorts(n int) ([]string, error) {
	var free []string
	for range 100 * n {
		l, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", 10000+rand.IntN(20000)))
		if err != nil {
			continue
		}
		defer func() { _ = l.Close() }() // kept open until the end, so that no port is chosen twice
		free = append(free, l.Addr().String())
		if len(free) == n {
			return free, nil
		}
	}
	return nil, hint.With(errors.New("no ports are free on this machine"), "stop other programs that listen on many ports, and try again")
}

// Read returns the nodes of the local network in dir, in the order of their creation.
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

// settings loads the settings that aergo daemon would use in the node's folder.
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
func Start(ctx context.Context, program Program, nodes []*Node) error {
	for _, n := range nodes {
		settings, err := n.settings()
		if err != nil {
			return err
		}
		if n.logFile, err = os.OpenFile(n.Log(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o666); err != nil {
			return err
		}
		n.daemon, err = daemon.Start(ctx, daemon.Options{
			Settings: settings, Program: program.Name, Log: n.logFile, Caller: program.Caller,
			Repository: func(folder string) (repo.Options, error) { return n.options(program, folder), nil },
		})
		if err != nil {
			return fmt.Errorf("node %s: %w", n.Name, err)
		}
	}
	return nil
}

// Stop stops all running daemons.
func Stop(ctx context.Context, nodes []*Node) error {
	var all sync.WaitGroup
	errs := make([]error, len(nodes))
	for i, n := range nodes {
		all.Go(func() {
			if n.daemon != nil {
				errs[i] = n.daemon.Stop(ctx)
			}
			if n.logFile != nil {
				errs[i] = errors.Join(errs[i], n.logFile.Close())
			}
			n.daemon = nil
			n.logFile = nil
		})
	}
	all.Wait()
	return errors.Join(errs...)
}
