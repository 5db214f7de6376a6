// Package service is the interface between a daemon and the parts of it that are separate packages. Such a
// package implements Service, and is listed in server/daemon/services.go.
//
// A service does not import the daemon: it reaches it only through a Host.
package service

import (
	"context"
	"log/slog"

	"github.com/go-git/go-billy/v5"

	"aergo/net/monitor"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/daemon/setting"
	"aergo/server/gateway"
)

// Service is a part of a daemon. Creating one must be cheap and have no effects: every run of aergo creates
// all services, to list the options of aergo daemon. A service may also be Configurable, a TroubleListener,
// or Measured.
type Service interface {
	// Start is called once, before the daemon answers requests, and must not wait for other machines. An
	// error ends the daemon.
	Start(host Host) error
}

// Configurable is a service with settings. A new instance holds their defaults.
type Configurable interface {
	// Settings lists the settings, whose Into fields point into the service. Their names share a prefix that
	// is unique to the service.
	Settings() []setting.Setting
	// Check returns an error that wraps setting.ErrBad if the settings are invalid. It reads no file and
	// contacts no server.
	Check() error
}

// Measured is a service that adds to the daemon's metrics.
type Measured interface{ Measure(monitor.Scrape) }

// Repositories gives access to a host's repositories, for code that iterates over all of them.
type Repositories interface {
	// Names returns the names of all repositories, sorted.
	Names() ([]string, error)
	// Peek is like Host.Use, but does not push other repositories out of the daemon's limited set of open
	// repositories.
	Peek(ctx context.Context, repository string, fn func(*repo.Repo) error) error
}

// Host is a daemon as its services see it. It is safe for concurrent use.
type Host interface {
	Repositories

	// Log returns the daemon's log.
	Log() *slog.Logger
	// Root returns the absolute path of the folder that contains the repositories.
	Root() string
	// Folder returns the path of a service's folder within the daemon's own folder, creating it if necessary.
	Folder(name string) (string, error)
	// Services returns all services of the daemon, in the order in which they start.
	Services() []Service
	// Keys returns the keys of the daemon's user.
	Keys() (*key.Keyring, error)

	// Use runs fn with a repository that signs as the repository's owner. It checks no rights. The error
	// wraps repo.ErrNoRepository if there is no repository of this name.
	Use(ctx context.Context, repository string, fn func(*repo.Repo) error) error
	// MayRead reports whether an identity may read all of a repository that Use or Peek has opened. The zero
	// identity is an anonymous caller.
	MayRead(ctx context.Context, who object.Identity, repository string, r *repo.Repo) (bool, error)
	// Govern changes a repository's Directory, through its delegates if it has any. The change is signed by
	// who, as with UseAs. The zero identity means the owner or, in a network, the daemon's own identity.
	Govern(ctx context.Context, who object.Identity, repository string, req repo.DirectoryChange) (repo.DirectoryChangeResult, error)
	// UseAs is like Use, but the repository signs as who, and records operation in its operation log. It
	// checks no rights. The error wraps repo.ErrNotPermitted if the daemon does not hold that identity's key.
	UseAs(ctx context.Context, who object.Identity, repository, operation string, fn func(*repo.Repo) error) error

	// Owner returns the daemon's own identity, which owns the repositories that it makes. The error wraps
	// key.ErrNoKey if it has no key yet.
	Owner(ctx context.Context) (object.Identity, error)
	// Create calls fill to make a repository in an empty folder and close it, and then serves it under a
	// name. It checks no rights. If it fails, nothing is left. The error wraps transfer.ErrTaken if the name
	// is not available.
	Create(ctx context.Context, repository string, fill func(billy.Filesystem, repo.Options) error) error
	// Replace is like Create, for a name that is in use. It calls vacate, which has to free the name, only
	// once the new repository is complete.
	Replace(ctx context.Context, repository string, fill func(billy.Filesystem, repo.Options) error, vacate func() error) error
	// Move renames a repository, or deletes it if newName is empty, once it is no longer in use. It checks no
	// rights. announce is called immediately before the change, and cancels it by returning an error.
	Move(ctx context.Context, repository, newName string, announce func() error) error
	// EditBranch deletes or renames a branch, if who has the right to. It goes through the delegates if the
	// repository has any.
	EditBranch(ctx context.Context, who object.Identity, repository string, req repo.BranchEdit) (ref.Branch, error)
	// UseAPIAs is like UseAs, and also passes an API that can move branches even if delegates run the
	// repository.
	UseAPIAs(ctx context.Context, who object.Identity, repository, operation string, fn func(*repo.Repo, repo.API) error) error

	// Show adds routes and pages to the gateway, if the daemon has one. It is called from Start.
	Show(part gateway.Part)
	// Go runs work in the background, as soon as the daemon is ready. When the daemon stops, it ends ctx and
	// waits for work to return. A panic is logged.
	Go(work func(ctx context.Context))
	// OnChange calls onChange, in the background and for one repository at a time, after the daemon has
	// changed a repository's refs, pending transactions or Directory. Changes that happen while onChange is
	// busy are coalesced into one call; Repo.Operations lists them, with numbers that survive a restart.
	// Changes that other processes make in the folder, or in an object store, are not reported.
	OnChange(onChange func(ctx context.Context, repository string))
}

// Nodes is a Host that can be a node of networks.
type Nodes interface {
	// Node returns a repository as its peers see it, or nil unless the daemon is a node of its network. The
	// result checks no rights, and is also an exchange.Watcher and a repo.Attester.
	Node(repository string) repo.Remote
}

// Find returns the first service of a type, or the zero value if there is none.
func Find[T any](all []Service) T {
	for _, each := range all {
		if found, ok := each.(T); ok {
			return found
		}
	}
	var none T
	return none
}
