package repo

import (
	"context"

	"github.com/go-git/go-billy/v5"

	"aergo/consensus"
	"aergo/ops/admin"
	"aergo/ops/remote"
	"aergo/repo/object"
)

type (
	// DirectoryInfo describes a repository's Directory.
	DirectoryInfo = admin.DirectoryInfo
	// DirectoryChange asks for changes of the Directory.
	DirectoryChange = admin.DirectoryChange
	// DirectoryChangeResult identifies the block and the batch of a change of the Directory.
	DirectoryChangeResult = admin.DirectoryChangeResult
	// Contradiction is evidence against a delegate: two contradictory headers that it has sealed.
	Contradiction = admin.Contradiction
	// SealedHeader is a header of the delegates' chain with the seal of its producer.
	SealedHeader = admin.SealedHeader
	// Ticket holds the details that a future delegate gives to the founder of a network in order to take
	// part.
	Ticket = admin.Ticket
	// FoundRequest has the settings and the first delegates of a new network.
	FoundRequest = admin.FoundRequest
	// Governor is a repository, local or remote, that accepts signed changes to its Directory.
	Governor = admin.Governor
	// NetworkInfo is the state of a repository's network, as one of its nodes sees it.
	NetworkInfo = admin.NetworkInfo
	// NetworkBranch holds two heads of a branch: the newest block that the delegates have accepted, and the
	// newest block that is final.
	NetworkBranch = admin.NetworkBranch
	// NetworkElection describes the current term, the period between two elections of delegates. It applies
	// to networks that count such terms for their governing contract.
	NetworkElection = admin.NetworkElection
	// NetworkDelegate is a delegate, or a candidate who can be elected.
	NetworkDelegate = admin.NetworkDelegate
	// NetworkPeer describes a node of the network other than this node.
	NetworkPeer = admin.NetworkPeer
	// UpgradeRequest has the settings of an upgrade.
	UpgradeRequest = admin.UpgradeRequest
	// UpgradeResult describes an upgrade, or a vote for one.
	UpgradeResult = admin.UpgradeResult
)

// ErrBadTicket says that a delegate ticket, the details that a future delegate gives to the founder of a
// network, cannot be parsed.
var ErrBadTicket = admin.ErrBadTicket

// ChangeDirectory makes a new block of the Directory that applies the changes in req.
func (r *Repo) ChangeDirectory(ctx context.Context, req DirectoryChange) (DirectoryChangeResult, error) {
	return admin.ChangeDirectoryAndFound(ctx, r.in, req)
}

// Upgrade brings the repository to the newest edition, and a shared or hosted origin of which the caller is
// in charge. If a network runs the repository, Upgrade instead
// votes for that edition, as the candidate for delegate that this node represents.
func (r *Repo) Upgrade(ctx context.Context, req UpgradeRequest) (UpgradeResult, error) {
	return remote.Upgrade(ctx, r.in, req)
}

// ParseTicket reads the text form of a ticket.
func ParseTicket(s string) (Ticket, error) { return admin.ParseTicket(s) }

// NewTicket returns the [Ticket] with which signer applies to become a delegate. The ticket is valid for any
// network that runs a repository of the given lineage.
func NewTicket(lineage object.Hash, name string, signer consensus.Signer, address string) Ticket {
	return admin.NewTicket(lineage, name, signer, address)
}

// IsDelegatedAt is IsDelegated for the repository in a folder, without opening it.
func IsDelegatedAt(fs billy.Filesystem) (bool, error) { return admin.IsDelegatedAt(fs) }

// CheckUpgraded fails if the repository has an edition that is no longer written; see [Repo.Upgrade].
func (r *Repo) CheckUpgraded(ctx context.Context) error { return r.in.CheckUpgraded(ctx) }
