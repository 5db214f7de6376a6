package repo

import (
	"context"
	"errors"

	"github.com/go-git/go-billy/v5"

	"aergo/ops/access"
	"aergo/ops/admin"
	"aergo/ops/blobstore"
	"aergo/ops/contracts"
	"aergo/ops/display"
	"aergo/ops/edit"
	"aergo/ops/explain"
	"aergo/ops/finality"
	"aergo/ops/index"
	"aergo/ops/maintenance"
	"aergo/ops/mempool"
	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/ops/prover"
	"aergo/ops/query"
	"aergo/ops/refedit"
	"aergo/ops/remote"
	"aergo/ops/resolve"
	"aergo/ops/rewrite"
	"aergo/ops/sharing"
	"aergo/repo/key"
	"aergo/sql/pgcheck"
	"aergo/sql/pgscript"
)

// Repo is an open repository as one caller sees it. It is safe for concurrent use; changes are serialized.
type Repo struct {
	in *plumbing.Repository
	queryService
	explainService
	refService
	adminService
	maintenanceService
	rewriteService
	resolveService
	contractService
	finalityService
	fileService
	proofService
	proposalService
	remoteService
	editService
}

type (
	queryService       = query.Service
	explainService     = explain.Service
	refService         = refedit.Service
	adminService       = admin.Service
	maintenanceService = maintenance.Service
	fileService        = remote.Files
	proofService       = prover.Proofs
	proposalService    = proposal.Service
	remoteService      = remote.Service
	editService        = edit.Service
)

// Over returns a Repo for a repository that was opened through package plumbing.
func Over(in *plumbing.Repository) *Repo {
	mempool.Of(in) // create the mempool now, so that Close shuts it down
	return &Repo{
		in, query.Of(in), explain.Of(in), refedit.Of(in), admin.Of(in), maintenance.Of(in),
		rewrite.Of(in), resolve.Of(in), contracts.Of(in), finality.Of(in), remote.FilesOf(in), prover.ProofsOf(in), proposal.Of(in),
		remote.Of(in), edit.Of(in),
	}
}

// Inside returns the underlying repository, for packages that build on this one and need more than its API.
func (r *Repo) Inside() *plumbing.Repository { return r.in }

func wrap(in *plumbing.Repository, err error) (*Repo, error) {
	if err != nil {
		return nil, err
	}
	return Over(in), nil
}

// Options are the keys, clock, locks and callbacks with which a repository is opened. This package sets the
// fields Actor, Indexes, Constraints, Repeater, Forms and Objects itself.
type Options struct {
	plumbing.Options

	// OpenPath takes the place of the embedded field, and opens a Repo.
	OpenPath func(ctx context.Context, path string) (*Repo, error)
}

// Limits bound the storage and work that other parties can demand of a repository.
type Limits = plumbing.Limits

func (o Options) plumbingOptions() plumbing.Options {
	in := o.Options
	in.Actor, in.Objects, in.Indexes = access.LocalUser(), blobstore.OpenObjects, index.ForContracts
	in.Constraints, in.Repeater, in.Forms = pgcheck.Constraints{}, pgscript.Repeater{}, display.DescribeFormConflict
	if o.OpenPath != nil {
		in.OpenPath = func(ctx context.Context, path string) (*plumbing.Repository, error) {
			r, err := o.OpenPath(ctx, path)
			if err != nil {
				return nil, err
			}
			return r.in, nil
		}
	}
	return in
}

// Open opens the repository whose folder is fs. It reads only the configuration, unless it must first roll
// back an interrupted operation.
func Open(fs billy.Filesystem, opts Options) (*Repo, error) {
	r, err := plumbing.Open(fs, opts.plumbingOptions())
	if errors.Is(err, plumbing.ErrHalfEncrypted) {
		if fs, err = Unlock(fs, opts); err == nil {
			r, err = plumbing.Open(fs, opts.plumbingOptions())
		}
	}
	return wrap(r, err)
}

// OpenDamaged is Open for repairing or copying a repository: it leaves an interrupted operation as it is.
func OpenDamaged(fs billy.Filesystem, opts Options) (*Repo, error) {
	fs, c, err := unlock(fs, opts)
	if err != nil {
		return nil, err
	}
	return wrap(plumbing.OpenConfigured(fs, opts.plumbingOptions(), c))
}

// Init makes a new repository in fs: a Directory owned by the identity, and the branch
// master with an empty root block.
func Init(ctx context.Context, fs billy.Filesystem, opts Options) (*Repo, error) {
	return wrap(plumbing.Init(ctx, fs, opts.plumbingOptions()))
}

// InitFrom is like Init, but takes the new ledger's initial settings from a founding file.
func InitFrom(ctx context.Context, fs billy.Filesystem, opts Options, req admin.LedgerRequest) (*Repo, error) {
	return wrap(admin.InitFromFile(ctx, fs, opts.plumbingOptions(), req))
}

// Clone copies another repository into an empty folder, and gives the copy a Directory of its own.
func Clone(ctx context.Context, fs billy.Filesystem, opts Options, req CloneRequest) (*Repo, CloneResult, error) {
	in, out, err := remote.Clone(ctx, fs, opts.plumbingOptions(), req)
	r, err := wrap(in, err)
	return r, out, err
}

// Succession says what differs between a repository and the successor that Succeed makes.
type Succession = sharing.Succession

// Succeed copies another repository into an empty folder, to take its place. Unlike a clone, the copy has its
// branches, proposals, people, grants and protections. The caller discards the folder if Succeed fails.
func Succeed(ctx context.Context, fs billy.Filesystem, opts Options, from Remote, s Succession) (*Repo, error) {
	return wrap(sharing.Succeed(ctx, fs, opts.plumbingOptions(), from, s))
}

// Replicate copies a repository that a network of delegates runs, for use by a new node of that network.
func Replicate(ctx context.Context, fs billy.Filesystem, opts Options, from string, depth uint64) (*Repo, CloneResult, error) {
	in, out, err := remote.Replicate(ctx, fs, opts.plumbingOptions(), from, depth)
	r, err := wrap(in, err)
	return r, out, err
}

// AsRemote returns r as a Remote for other repositories to use. Closing the Remote closes r.
func AsRemote(r *Repo) Remote { return remote.Local(r.in) }

// As returns a handle on the same repository for another caller, with its own options. It costs no more than
// reading the configuration: objects, caches and workers are shared, so opts.Workers and opts.Packs have no
// effect. Like Open, it rolls back an interrupted operation, and sees the changes of other processes. It
// fails with ErrReplaced or ErrNoRepository if the folder no longer holds the repository that was opened; the
// caller must then close r.
//
// The handle does not inherit the Lock of r. Callers that must exclude each other need the same Lock, or
// locks on the same file. Closing the handle leaves r open. Close r only after all handles that As has
// returned.
func (r *Repo) As(ctx context.Context, opts Options) (*Repo, error) {
	return wrap(r.in.As(ctx, opts.plumbingOptions()))
}

// For returns a handle that works for the holder of a key, whom a server has authenticated. It takes only the
// pushes, and reads only the private files, that the Directory allows that key. Before other calls, the
// server asks [Repo.MayRead] or [Repo.MayPush]. Closing the handle leaves r open.
func (r *Repo) For(who key.Public) *Repo { return Over(r.in.For(access.HolderOf(who))) }

// Close releases the repository.
func (r *Repo) Close() error { return r.in.Close() }
