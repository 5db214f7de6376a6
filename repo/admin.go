package repo

import (
	"context"

	"github.com/go-git/go-billy/v5"

	"aergo/consensus"
	"aergo/consensus/directory"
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

// Directory describes the present Directory.
func (r *Repo) Directory(ctx context.Context) (DirectoryInfo, error) {
	return admin.Directory(ctx, r.in)
}

// ChangeDirectory makes a new block of the Directory that applies the changes in req.
func (r *Repo) ChangeDirectory(ctx context.Context, req DirectoryChange) (DirectoryChangeResult, error) {
	return admin.ChangeDirectoryAndFound(ctx, r.in, req)
}

// MayRead returns nil if the holder of a key may read the repository.
func (r *Repo) MayRead(ctx context.Context, k directory.Key) error {
	return admin.CheckCanRead(ctx, r.in, k)
}

// MayPush returns nil if the holder of a key may push to a branch.
func (r *Repo) MayPush(ctx context.Context, k directory.Key, branchName string) error {
	return admin.CheckCanPush(ctx, r.in, k, branchName)
}

// Upgrade brings the repository to the newest edition, and a shared or hosted origin of which the caller is
// in charge. If a network runs the repository, Upgrade instead
// votes for that edition, as the candidate for delegate that this node represents.
func (r *Repo) Upgrade(ctx context.Context, req UpgradeRequest) (UpgradeResult, error) {
	return remote.Upgrade(ctx, r.in, req)
}

// EditionToAnnounce returns the Directory change by which this node, as a candidate for delegate, announces
// the edition that it is ready for. The announcement needs no explicit vote. needed is false if that edition
// is already announced, or if this node's identity is not a candidate.
func (r *Repo) EditionToAnnounce(ctx context.Context) (req DirectoryChange, needed bool, err error) {
	return admin.EditionAnnouncement(ctx, r.in)
}

// Evidence returns the stored evidence against delegates, by their keys, after verifying it again.
func (r *Repo) Evidence(ctx context.Context) ([]Contradiction, error) {
	return admin.Evidence(ctx, r.in)
}

// ParseTicket reads the text form of a ticket.
func ParseTicket(s string) (Ticket, error) { return admin.ParseTicket(s) }

// TicketOf returns the [Ticket] with which signer applies to become a delegate. The ticket is valid for any
// network that runs this repository or one of its clones.
func (r *Repo) TicketOf(ctx context.Context, name string, signer consensus.Signer, address string) (Ticket, error) {
	return admin.TicketOf(ctx, r.in, name, signer, address)
}

// NewTicket returns the [Ticket] with which signer applies to become a delegate. The ticket is valid for any
// network that runs a repository of the given lineage.
func NewTicket(lineage object.Hash, name string, signer consensus.Signer, address string) Ticket {
	return admin.NewTicket(lineage, name, signer, address)
}

// FoundNetwork hands a repository over to a network of delegates, with the owner as one of them.
func (r *Repo) FoundNetwork(ctx context.Context, req FoundRequest) (DirectoryChangeResult, error) {
	return admin.FoundNetwork(ctx, r.in, req)
}

// SignDirectory signs a change on top of the newest known Directory, without applying it. The result is to be
// sent to the producer of the Directory's next block.
func (r *Repo) SignDirectory(ctx context.Context, req DirectoryChange) (Submission, error) {
	return admin.SignDirectory(ctx, r.in, req)
}

// DirectoryDecided returns the final Directory block that holds the signed change s. It returns false if
// there is no such block yet.
func (r *Repo) DirectoryDecided(ctx context.Context, s Submission) (DirectoryChangeResult, bool, error) {
	return admin.DirectoryDecided(ctx, r.in, s)
}

// Govern applies a signed change to the Directory of a repository that its owner runs without a network.
func (r *Repo) Govern(ctx context.Context, s Submission) (DirectoryChangeResult, error) {
	return admin.Govern(ctx, r.in, s)
}

// HandOver signs the pending transactions of the checked out branch, as Commit does, and submits them to the
// repository's delegates.
func (r *Repo) HandOver(ctx context.Context, req CommitRequest) (SubmitResult, uint64, error) {
	return admin.HandOver(ctx, r.in, req)
}

// NetworkFolder returns the folder for the files of the repository's network node.
func (r *Repo) NetworkFolder() (billy.Filesystem, error) {
	return admin.NetworkFolder(r.in)
}

// IsDelegated reports whether the delegates of a network run the repository.
func (r *Repo) IsDelegated() bool { return admin.IsDelegated(r.in) }

// IsDelegatedAt is IsDelegated for the repository in a folder, without opening it.
func IsDelegatedAt(fs billy.Filesystem) (bool, error) { return admin.IsDelegatedAt(fs) }

// Protocol returns the consensus protocol of the repository's network.
func (r *Repo) Protocol(ctx context.Context) (consensus.Protocol, error) {
	return admin.Protocol(ctx, r.in)
}

// CheckUpgraded fails if the repository has an edition that is no longer written; see [Repo.Upgrade].
func (r *Repo) CheckUpgraded(ctx context.Context) error { return r.in.CheckUpgraded(ctx) }

// Network returns the state of the repository's network as recorded in the repository's files.
func (r *Repo) Network(ctx context.Context) (NetworkInfo, error) {
	return admin.Network(ctx, r.in)
}
