package admin

import (
	"context"
	"fmt"

	"github.com/go-git/go-billy/v5"

	"aergo/branch"
	"aergo/consensus"
	"aergo/consensus/directory"
	"aergo/consensus/epoch"
	"aergo/ops/plumbing"
)

// NetworkFolder returns the folder for the files of the repository's network node.
func (v Service) NetworkFolder() (billy.Filesystem, error) {
	if err := v.repo.FS.MkdirAll(plumbing.NetworkFolder, 0o700); err != nil {
		return nil, err
	}
	return v.repo.FS.Chroot(plumbing.NetworkFolder)
}

// IsDelegated reports whether the delegates of a network run the repository. Then only their blocks change
// its branches, tags and Directory.
func (v Service) IsDelegated() bool { return !v.repo.Capabilities().DecidesAlone }

// IsDelegatedAt is IsDelegated for the repository in a folder, without opening it.
func IsDelegatedAt(fs billy.Filesystem) (bool, error) {
	c, err := plumbing.ReadConfig(fs)
	return c.Network, err
}

// Protocol returns the consensus protocol with which the repository's network was founded. The error wraps
// directory.ErrNoNetwork if the owner runs the repository alone.
func (v Service) Protocol(ctx context.Context) (consensus.Protocol, error) {
	l, err := v.repo.Ledger(ctx)
	if err != nil {
		return nil, err
	}
	return ProtocolOf(ctx, l, l.Directory)
}

// ProtocolOf returns the consensus protocol with which the network in a Directory was founded.
func ProtocolOf(ctx context.Context, l *branch.Ledger, d *directory.Directory) (consensus.Protocol, error) {
	n := d.Network()
	if n == nil {
		return nil, directory.ErrNoNetwork
	}
	head, err := l.Block(ctx, d.ID)
	if err != nil {
		return nil, err
	}
	at, err := l.AtHeight(ctx, head, n.Founded)
	if err != nil {
		return nil, fmt.Errorf("founding block: %w", err)
	}
	founded, err := l.Directories.At(ctx, l.Objects, at.ID)
	if err != nil {
		return nil, err
	}
	return epoch.FoundingProtocol(founded, at.TimeMillis)
}

// SealAs makes the named identity in the keyring the sealer of new blocks. This turns a copy of a repository
// into the node of another delegate.
func SealAs(ctx context.Context, r *plumbing.Repository, name string) error {
	if _, err := r.Signer(ctx, name); err != nil {
		return err
	}
	return r.Update(ctx, "network", func(c *plumbing.Change) error {
		next, err := r.FreshConfig()
		if err != nil || next.Owner == name {
			return err
		}
		next.Owner = name
		c.Config = &next
		return nil
	})
}

// Sealer returns the name of the identity that seals new blocks.
func Sealer(r *plumbing.Repository) string { return r.Config().Owner }

// ThisDelegate returns the identity that makes this node's blocks if it is elected. The error wraps
// key.ErrNoKey if its key is not in the keyring.
func ThisDelegate(ctx context.Context, r *plumbing.Repository) (branch.Signer, error) {
	return r.Signer(ctx, r.Config().Owner)
}
