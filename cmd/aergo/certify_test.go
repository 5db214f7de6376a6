package main

import (
	"context"
	"os"
	"path/filepath"

	"github.com/rogpeppe/go-internal/testscript"

	"aergo/consensus/directorytree"
	"aergo/internal/test/chains"
	"aergo/net/rpc"
	"aergo/repo"
	"aergo/repo/key"
)

// cmdCertify makes a repository's current heads final, as a network would whose only delegate is the owner:
// certify FOLDER [another-history]
func cmdCertify(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 1 || len(args) > 2 {
		ts.Fatalf("usage: certify FOLDER [another-history]")
	}
	ctx := context.Background()
	keys := key.NewKeyring(rpc.Folder(filepath.Join(ts.Getenv("AERGO_HOME"), rpc.KeysFolder)))
	r, err := repo.Open(rpc.Folder(filepath.Join(ts.MkAbs(args[0]), rpc.RepositoryFolder)), repo.Options{Keys: keys})
	ts.Check(err)
	defer r.Close()
	refs, err := r.Offer(ctx)
	ts.Check(err)
	owner, err := keys.Load(ctx, "ada")
	ts.Check(err)
	known := storyOf(ts).chains
	c := known[refs.Directory]
	switch {
	case len(args) == 2: // a longer chain that differs from its second block on
		idle := len(c.Blocks)
		c = chains.New(refs.Lineage, owner)
		for range idle {
			c.Idle()
		}
		ts.Check(os.RemoveAll(filepath.Join(ts.MkAbs(args[0]), rpc.RepositoryFolder, "network")))
	case c == nil:
		c = chains.New(refs.Lineage, owner)
		c.Idle()
		known[refs.Directory] = c
	}
	f := c.Add(directorytree.NewTree(refs.Directory, refs.Head.Branch, refs.Branches, refs.Tags))
	ts.Check(r.SetFinality(ctx, f, c.Blocks))
}
