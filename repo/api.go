package repo

import (
	"context"
	"io"
	"iter"

	"aergo/branch"
	"aergo/ops/proposal"
	"aergo/ops/prover"
	"aergo/ops/remote"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/table"
)

// API has all operations of a repository. Repo implements it in this process, and a daemon's client over a
// socket, so a command need not know where its repository is open. Repo documents the methods, or the service
// that it embeds for them.
type API interface {
	Reader
	Editor
	remote.FileAPI
	Rewriter
	Brancher
	Merger
	proposal.API
	ContractCaller
	Administrator
	Prover
	Syncer
	BatchSubmitter
	Maintainer
	io.Closer
}

// Reader reads rows and history. It waits for no lock.
type Reader interface {
	Status(ctx context.Context) (Status, error)
	Position(ctx context.Context) (Position, error)
	Get(ctx context.Context, tableName, key, at string) (Row, error)
	Rows(ctx context.Context, tableName, at string, fn func(Row) error) error
	ReadValue(ctx context.Context, enc []byte) ([]byte, error)
	Tables(ctx context.Context, at string) ([]Table, error)
	Schema(ctx context.Context, tableName, at string) (*table.Schema, error)
	DoubledKeys(ctx context.Context, tableName, at string) ([][]rowkey.Component, error)
	StaleResults(ctx context.Context, tableName, at string) ([]StaleResults, error)
	ParseKey(ctx context.Context, tableName, key string) ([]rowkey.Component, error)
	Resolve(ctx context.Context, rev string) (branch.Block, error)
	Log(ctx context.Context, rev string, limit int, fn func(Block) error) error
	Distances(ctx context.Context) ([]Distance, error)
	SearchLog(ctx context.Context, req LogRequest, fn func(Block) error) error
	Show(ctx context.Context, rev string) (Block, error)
	FindCommit(ctx context.Context, block object.Hash) (object.Hash, error)
	CommitsOf(ctx context.Context, batches []object.Hash) ([]object.Hash, error)
	Diff(ctx context.Context, from, to, tableName string, fn func(Difference) error) error
	Statements(ctx context.Context, from, to string) ([]RecordedStatement, error)
	Blame(ctx context.Context, tableName, key, at string) ([]FieldBlame, error)
	BlameTable(ctx context.Context, tableName, at string, fn func(RowBlame) error) error
	Schedule(ctx context.Context, rev string) (Schedule, error)
	Query(ctx context.Context, req QueryRequest, fn func(QueryRow) error) error
	Operations(ctx context.Context) iter.Seq2[oplog.Entry, error]
}

// Editor prepares transactions and signs them.
type Editor interface {
	Apply(ctx context.Context, operation string, transactions [][]table.Spec) (PendingSummary, error)
	CheckApply(ctx context.Context, transactions [][]table.Spec) error
	ApplyLines(ctx context.Context, in io.Reader) (PendingSummary, error)
	Import(ctx context.Context, in io.Reader, req ImportRequest) (ImportResult, error)
	ChangeSchema(ctx context.Context, req SchemaChange) (SchemaChangeResult, error)
	Execute(ctx context.Context, req ExecuteRequest, fn func(QueryRow) error) (ExecuteResult, error)
	Commit(ctx context.Context, req CommitRequest) (CommitResult, error)
	Revert(ctx context.Context, name, message string) (CommitResult, error)
	Undo(ctx context.Context) (oplog.Entry, error)
}

// Rewriter undoes and rewrites unpublished work. Package rewrite documents the methods.
type Rewriter interface {
	UndoMany(ctx context.Context, req UndoRequest) ([]oplog.Entry, error)
	CommandOperations(ctx context.Context) ([]oplog.Entry, error)
	Restore(ctx context.Context, req RestoreRequest) (RestoreResult, error)
	RestoreFrom(ctx context.Context, source string, tables []string, key string) (PendingSummary, error)
	RevertUnchanged(ctx context.Context, name, message string) (RevertResult, error)
	Reset(ctx context.Context, req ResetRequest) (ResetResult, error)
	Amend(ctx context.Context, req CommitRequest, force bool) (CommitResult, error)
	CommitTables(ctx context.Context, req TableCommitRequest) (CommitResult, error)
	Stashes(ctx context.Context) ([]Stash, error)
	StashPending(ctx context.Context) (Stash, error)
	PopStash(ctx context.Context, n uint64) (Stash, error)
	ApplyStash(ctx context.Context, n uint64) (Stash, error)
	DropStash(ctx context.Context, n uint64) (Stash, error)
	RenameBranch(ctx context.Context, old, name ref.Name) (ref.Branch, error)
	ReplaceBranch(ctx context.Context, old, name ref.Name) (ref.Branch, error)
}

// Brancher makes, deletes and checks out branches and tags.
type Brancher interface {
	Branches(ctx context.Context) (all []ref.Branch, current ref.Name, err error)
	CreateBranch(ctx context.Context, name ref.Name, at string) (ref.Branch, error)
	FoundBranch(ctx context.Context, name ref.Name, at, logic string) (ref.Branch, error)
	MergeLogic(ctx context.Context, name ref.Name) (*MergeLogic, error)
	DeleteBranch(ctx context.Context, name ref.Name, force bool) (ref.Branch, error)
	Tags(ctx context.Context) ([]ref.Tag, error)
	CreateTag(ctx context.Context, name ref.Name, at, message string) (ref.Tag, error)
	DeleteTag(ctx context.Context, name ref.Name) (ref.Tag, error)
	Checkout(ctx context.Context, name ref.Name) (Checkout, error)
	CheckoutNew(ctx context.Context, name ref.Name, at string) (Checkout, error)
}

// Merger brings transactions from one branch to another, and explains and decides their conflicts.
type Merger interface {
	Merge(ctx context.Context, req MergeRequest) (MergeResult, error)
	CherryPick(ctx context.Context, name, message string) (MergeResult, error)
	OpenCells(ctx context.Context, req OpenCellsRequest, fn func(OpenCell) error) error
	Excluded(ctx context.Context, rev string, fn func(Exclusion) error) error
	ReplayExcluded(ctx context.Context, name, message string) (MergeResult, error)
	Replay(ctx context.Context, req ReplayRequest) (ReplayResult, error)
	DropExcluded(ctx context.Context, name, message string) (MergeResult, error)
	Decide(ctx context.Context, req ResolveRequest) (Decision, error)
	DecideAll(ctx context.Context, req BulkRequest) (BulkDecision, error)
	CountConflicts(ctx context.Context, req OpenCellsRequest) ([]ConflictCount, error)
	Repair(ctx context.Context, req RepairRequest) (RepairResult, error)
	Conflicts(ctx context.Context, rev string, fn func(Conflict) error) error
	InTheWay(ctx context.Context, m MergeResult, limit int) ([]Conflict, error)
	Transaction(ctx context.Context, name string) (Story, error)
	Why(ctx context.Context, name string) (Story, error)
}

// ContractCaller stores contracts, and calls their functions.
type ContractCaller interface {
	SetContract(ctx context.Context, name string, source []byte) (PendingSummary, error)
	SetContractWith(ctx context.Context, name string, source []byte, message string) (PendingSummary, error)
	Contract(ctx context.Context, name, at string) (Contract, error)
	Contracts(ctx context.Context, at string, fn func(Contract) error) error
	Call(ctx context.Context, req CallRequest) (CallResult, error)
	Events(ctx context.Context, req EventsRequest, fn func(TracedEvent) error) error
}

// Administrator reads and changes the edition and the Directory: identities, rights and the network.
type Administrator interface {
	Directory(ctx context.Context) (DirectoryInfo, error)
	ChangeDirectory(ctx context.Context, req DirectoryChange) (DirectoryChangeResult, error)
	Network(ctx context.Context) (NetworkInfo, error)
	Evidence(ctx context.Context) ([]Contradiction, error)
	Upgrade(ctx context.Context, req UpgradeRequest) (UpgradeResult, error)
}

// ProofRequest asks for the proof of a row, of a range of rows or of a call.
type ProofRequest = prover.ProofRequest

// Prover makes proofs that others can verify without a repository.
type Prover interface {
	MakeProof(ctx context.Context, req ProofRequest) ([]byte, error)
	SignProof(ctx context.Context, proof []byte) ([]byte, error)
	Checkpoint(ctx context.Context, since uint64) ([]byte, error)
}

// Syncer manages remotes, and fetches from and pushes to them.
type Syncer interface {
	Remotes(ctx context.Context) ([]RemoteInfo, error)
	AddRemote(ctx context.Context, name ref.Name, url string) error
	RemoveRemote(ctx context.Context, name ref.Name) (RemoteInfo, error)
	SetRemoteURL(ctx context.Context, name ref.Name, url string) error
	SetUpstream(ctx context.Context, branch ref.Name, upstream string) (ref.Branch, error)
	Fetch(ctx context.Context, remote string, branch ref.Name) (FetchResult, error)
	PruneRemote(ctx context.Context, remote string) ([]ref.RemoteBranch, error)
	Deepen(ctx context.Context, req DeepenRequest) (FetchResult, error)
	Pull(ctx context.Context, req PullRequest) (PullResult, error)
	Push(ctx context.Context, req PushRequest) (PushResult, error)
	PushTags(ctx context.Context, remote string, only ref.Name) (TagPushResult, error)
	EditRemoteBranch(ctx context.Context, remote string, req BranchEdit) (ref.Branch, error)
	PreviewPush(ctx context.Context, req PushRequest) (PushResult, error)
}

// BatchSubmitter submits signed batches to branches, and accepts them.
type BatchSubmitter interface {
	SubmitLines(ctx context.Context, in io.Reader, req SubmitRequest) (SubmittedLines, error)
	Price(ctx context.Context, req PriceRequest) (Price, error)
	Followed(ctx context.Context, remote string, name ref.Name, batch object.Hash, until Until) (SubmitResult, error)
	Submitter
}

// Maintainer checks a repository, deletes unreachable objects, and erases values.
type Maintainer interface {
	Verify(ctx context.Context, req VerifyRequest) (VerifyResult, error)
	Fsck(ctx context.Context) (FsckReport, error)
	GC(ctx context.Context) (GCReport, error)
	Prune(ctx context.Context, req PruneRequest) (PruneReport, error)
	MoveValues(ctx context.Context, toVolumes bool) (GCReport, error)
	Erase(ctx context.Context, req EraseRequest) (EraseResult, error)
	DataKeys(ctx context.Context) ([]byte, error)
}
