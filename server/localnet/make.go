package localnet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"aergo/consensus/directory"
	"aergo/internal/atomicfile"
	"aergo/internal/hint"
	"aergo/net/rpc"
	"aergo/ops/admin"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/key"
	"aergo/repo/local"
	"aergo/testdata/multicodec"
)

// ErrNotEmpty is wrapped if a folder has contents other than a local network.
var ErrNotEmpty = hint.With(errors.New("the folder is not empty, and contains no network"), "name a new or empty folder")

// Program describes the program that runs the daemons.
type Program struct {
	Name   string                                                             // name and version
	User   func(local.User) local.User                                        // adds clock and randomness
	Caller func(caller rpc.Caller, path string, notes rpc.Notes) repo.Options // see daemon.Options
}

// Request describes the network to create.
type Request struct {
	Nodes    int
	Network  directory.Network
	Tokens   uint64 // initial tokens of each delegate
	Sample   bool   // begin with a table of 400 codes
	Owner    string // identity that gets all rights
	OwnerKey key.Private
	File     *admin.FoundingFile // may be nil; the owner sets the file's contracts and makes its calls
}

// Make atomically creates the folders of a local network in dir, unless they already exist. The error wraps
// ErrNotEmpty if dir has other contents.
func Make(ctx context.Context, program Program, dir string, req Request) error {
	if _, err := os.Stat(filepath.Join(dir, nodesFolder)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	tempDir := filepath.Join(dir, newNodesFolder)
	if err := os.RemoveAll(tempDir); err != nil { // remains of an interrupted call
		return err
	}
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if len(entries) > 0 {
		return fmt.Errorf("%s: %w", dir, ErrNotEmpty)
	}
	if err := durable.MakeOwnFolder(tempDir); err != nil {
		return err
	}
	err = createNodes(ctx, program, tempDir, req)
	if err == nil {
		err = atomicfile.Rename(atomicfile.OS{}, tempDir, filepath.Join(dir, nodesFolder))
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(tempDir))
	}
	return nil
}

func createNodes(ctx context.Context, program Program, folder string, req Request) error {
	ports, err := freePorts(req.Nodes)
	if err != nil {
		return err
	}
	var nodes []*Node
	for i, listen := range ports {
		name := fmt.Sprintf("d%d", i+1)
		n := &Node{Name: name, Root: filepath.Join(folder, name), listen: listen}
		if err := n.initialize(ctx); err != nil {
			return err
		}
		nodes = append(nodes, n)
	}
	if err := createRepository(ctx, program, nodes, req); err != nil {
		return err
	}
	for _, n := range nodes[1:] {
		path := filepath.Join(n.Path(), rpc.RepositoryFolder)
		if err := os.MkdirAll(path, 0o777); err != nil {
			return err
		}
		r, _, err := repo.Replicate(ctx, rpc.Folder(path), n.options(program, path), nodes[0].Path(), 0)
		if err != nil {
			return fmt.Errorf("node %s: %w", n.Name, err)
		}
		if err := r.Close(); err != nil {
			return err
		}
	}
	return nil
}

// createRepository creates the repository at the first node, makes req.Owner an administrator, and founds a
// network with all nodes as delegates.
func createRepository(ctx context.Context, program Program, nodes []*Node, req Request) error {
	first := nodes[0]
	path := filepath.Join(first.Path(), rpc.RepositoryFolder)
	if err := os.MkdirAll(path, 0o777); err != nil {
		return err
	}
	asOwner := first.options(program, path)
	asOwner.Keys = asOwner.Keys.With(req.Owner, req.OwnerKey)
	asOwner.Identity = req.Owner

	var r *repo.Repo
	var err error
	if req.File != nil {
		r, err = repo.InitFrom(ctx, rpc.Folder(path), asOwner, admin.LedgerRequest{File: req.File, Owner: first.Name})
	} else {
		r, err = repo.Init(ctx, rpc.Folder(path), first.options(program, path))
	}
	if err != nil {
		return err
	}
	defer r.Close()
	if req.Sample {
		if _, err := r.Import(ctx, bytes.NewReader(multicodec.Before),
			repo.ImportRequest{Table: sampleTable, Format: "csv", Key: []string{"code"}}); err != nil {
			return err
		}
		if _, err := r.Commit(ctx, repo.CommitRequest{Message: "The table on 9 June 2019"}); err != nil {
			return err
		}
	}
	if req.File == nil { // otherwise the founding has made the owner an administrator
		if _, err := r.ChangeDirectory(ctx, repo.DirectoryChange{Message: "Who tries it", Changes: []directory.Change{
			{Add: &directory.Identity{Name: req.Owner, Kind: directory.Client, Key: req.OwnerKey.Public()}},
			{Grant: &directory.Grant{Subject: req.Owner, Pattern: "*", May: directory.Admin}},
		}}); err != nil {
			return err
		}
	}
	network := repo.FoundRequest{
		Network: req.Network, Tokens: req.Tokens, Addresses: []string{first.Address()}, Message: "A network to try",
	}
	for _, n := range nodes[1:] {
		private, err := n.options(program, path).Keys.Load(ctx, n.Name)
		if err != nil {
			return err
		}
		t, err := r.TicketOf(ctx, n.Name, private, n.Address())
		if err != nil {
			return err
		}
		network.Delegates = append(network.Delegates, t)
	}
	founder, err := r.As(ctx, asOwner)
	if err != nil {
		return err
	}
	defer founder.Close()
	_, err = founder.FoundNetwork(ctx, network)
	return err
}
