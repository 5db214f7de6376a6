package shape

import (
	"context"
	"errors"
	"time"

	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

// Status describes the checked-out branch or tag, and its pending transactions.
type Status struct {
	Branch  string              `json:"branch"` // empty if a tag is checked out
	Tag     string              `json:"tag,omitempty"`
	Head    object.Hash         `json:"head"`
	Commit  object.Hash         `json:"commit,omitzero"` // set if aergo log lists Head by another hash
	Height  uint64              `json:"height"`
	Pending uint64              `json:"pending"`
	Others  map[ref.Name]uint64 `json:"others,omitempty"`
	Lacking *PartialClone       `json:"lacking,omitempty"` // set in a partial clone
	// Unexecuted is set while a clone has blocks that it took from its remote without executing them to check
	// their results.
	Unexecuted *UnexecutedBlocks `json:"unexecuted,omitempty"`
	Network    *FinalityStatus   `json:"network,omitempty"`    // set in a repository that delegates run
	Open       uint64            `json:"open,omitempty"`       // excluded transactions that are not decided yet
	Dependents uint64            `json:"dependents,omitempty"` // those of them that only wait with another
	Upgrade    *Upgrade          `json:"upgrade,omitempty"`    // set in a repository of an earlier edition
	// UnsentErasure is set if an erasure that was made here has not reached the origin.
	UnsentErasure bool `json:"unsent_erasure,omitempty"`
	// UnsentFiles are the paths of the private files whose content no remote is known to have.
	UnsentFiles []string `json:"unsent_files,omitempty"`
}

// Upgrade says that a repository can be upgraded to a later edition.
type Upgrade struct {
	From    uint64   `json:"from"`
	To      uint64   `json:"to"`
	Missing []string `json:"votes_missing,omitempty"` // in a network, the candidates whose votes are missing
}

// Name is a branch or tag.
type Name struct {
	Name    string      `json:"name"`
	Block   object.Hash `json:"block"`
	Commit  object.Hash `json:"commit,omitzero"` // set if aergo log lists Block by another hash
	Current bool        `json:"current"`
	Deleted bool        `json:"deleted,omitempty"`
	Logic   *Logic      `json:"merge_logic,omitempty"`
	// Upstream is the REMOTE/BRANCH that a branch tracks, unless that is the branch of its name on origin.
	Upstream string `json:"upstream,omitempty"`
}

// StandIn returns the value of a field Commit for a block: zero, unless aergo log lists it by another hash.
func StandIn(ctx context.Context, r repo.API, block object.Hash) object.Hash {
	if shown, err := r.FindCommit(ctx, block); err == nil && shown != block { // a shallow clone may lack its parents
		return shown
	}
	return object.Hash{}
}

// Logic is the merge logic of a branch.
type Logic struct {
	Name string      `json:"name"`
	Hash object.Hash `json:"hash"`
}

// OfLogic returns the JSON form of a merge logic, or nil if there is none.
func OfLogic(l *repo.MergeLogic) *Logic {
	if l == nil {
		return nil
	}
	return &Logic{l.Name, l.Hash}
}

// LogicOf returns the merge logic of a listed branch. It returns nil if the branch has no logic, or was
// deleted after it was listed.
func LogicOf(ctx context.Context, r repo.API, listed ref.Branch) (*Logic, error) {
	l, err := r.MergeLogic(ctx, listed.Name)
	if errors.Is(err, ref.ErrNotFound) {
		return nil, nil
	}
	return OfLogic(l), err
}

// Batch is a batch of transactions, as the commands log and show print it.
type Batch struct {
	ID           object.Hash `json:"id"`
	Author       string      `json:"author"`
	Key          string      `json:"key"` // the author's public key
	Message      string      `json:"message"`
	Time         time.Time   `json:"time"`
	Transactions uint64      `json:"transactions"`
	Excluded     uint64      `json:"excluded"`
}

// Order is a signed instruction to merge, cherry-pick, replay or drop, as the commands log and show print it.
type Order struct {
	ID      object.Hash  `json:"id"`
	Kind    string       `json:"kind"`
	Mode    string       `json:"mode"`
	Signer  string       `json:"signer"`
	Source  *object.Hash `json:"source,omitempty"`
	Message string       `json:"message"`
	Time    time.Time    `json:"time"`
}

// Block is a block as the log command prints it, on one line.
type Block struct {
	Block    object.Hash   `json:"block"`
	Commit   object.Hash   `json:"commit,omitzero"` // set if aergo log lists Block by another hash
	Height   uint64        `json:"height"`
	Parents  []object.Hash `json:"parents"`
	Time     time.Time     `json:"time"`
	Producer string        `json:"producer"`
	Orders   []Order       `json:"orders"`
	Batches  []Batch       `json:"batches"`
	Final    *bool         `json:"final,omitempty"` // set in a repository that delegates run
}

// OfBlock returns the JSON form of a block in a log.
func OfBlock(b repo.Block) Block {
	return Block{
		Block: b.ID, Commit: b.StandsFor, Height: b.Height, Parents: cloneNonNil(b.Parents), Time: b.Time, Producer: b.Producer.Name,
		Orders: mapSlice(b.Orders, OfOrder), Batches: mapSlice(b.Batches, ofBatch), Final: b.Final,
	}
}

func ofBatch(b repo.Batch) Batch {
	return Batch{
		ID: b.ID, Author: b.Author.Name, Key: PublicKey(b.Author), Message: b.Message, Time: b.Time,
		Transactions: b.Transactions, Excluded: b.Excluded,
	}
}

// OfOrder returns the JSON form of an order.
func OfOrder(o repo.Order) Order {
	return Order{
		ID: o.ID, Kind: o.Kind.String(), Mode: o.Mode.String(), Signer: o.Signer.Name,
		Source: Optional(o.Source), Message: o.Message, Time: o.Time,
	}
}

// BlockExclusions is a block with its excluded transactions, as "aergo log --excluded" prints it.
type BlockExclusions struct {
	Block
	Excluded []Exclusion `json:"excluded"`
}

// BlockDetails is a block with its state root and its verdicts.
type BlockDetails struct {
	Block
	Key      string      `json:"key"` // the producer's public key
	State    object.Hash `json:"state"`
	Applied  uint64      `json:"applied"`
	Excluded []Exclusion `json:"excluded"`
	Steps    uint64      `json:"steps,omitempty"` // total steps of the block's calls

	Statements []repo.RecordedStatement `json:"statements,omitempty"`
	Tag        *Tag                     `json:"tag,omitempty"` // by which the block was named
}

// Tag says who has tagged a block, and why.
type Tag struct {
	Name    string    `json:"name"`
	Author  string    `json:"author"`
	Time    time.Time `json:"time"`
	Message string    `json:"message"`
}

// OfStatus returns the JSON form of a status.
func OfStatus(st repo.Status) Status {
	out := Status{
		Branch: string(st.Branch), Tag: string(st.Tag), Head: st.Head, Height: st.Height, Pending: st.Pending, Others: st.Others,
		Lacking: OfPartialClone(st.Lacking), Unexecuted: OfUnexecutedBlocks(st.Unexecuted), Open: st.Open, UnsentErasure: st.HasUnsentErasure,
		Dependents:  st.Dependents,
		UnsentFiles: st.UnsentFiles,
	}
	if o := st.Outdated; o != nil {
		out.Upgrade = &Upgrade{From: o.Edition, To: repo.NewEdition, Missing: o.Missing}
	}
	return out
}

// UnexecutedBlocks describes the blocks that a clone has taken from its remote and has not executed yet.
type UnexecutedBlocks struct {
	Remote    string `json:"remote"`
	Certified bool   `json:"certified"` // the delegates of a network have signed the remote's heads
}

// OfUnexecutedBlocks returns the JSON form of u, or nil if u is nil.
func OfUnexecutedBlocks(u *repo.UnexecutedBlocks) *UnexecutedBlocks {
	if u == nil {
		return nil
	}
	return &UnexecutedBlocks{Remote: string(u.Remote), Certified: u.Certified}
}

// PartialClone describes the limits of a shallow or filtered clone.
type PartialClone struct {
	Boundary []object.Hash `json:"boundary"` // the oldest blocks with states; earlier blocks have only headers
	Tables   []string      `json:"tables"`   // the only tables whose rows are present; empty for all
	Pruned   bool          `json:"pruned,omitempty"`
}

// OfPartialClone returns the JSON form of p, or nil if p is nil.
func OfPartialClone(p *repo.Partial) *PartialClone {
	if p == nil {
		return nil
	}
	return &PartialClone{Boundary: cloneNonNil(p.Boundary), Tables: cloneNonNil(p.Tables), Pruned: p.Pruned}
}

// ReadBlockDetails returns the detailed JSON form of a block.
func ReadBlockDetails(ctx context.Context, r repo.API, b repo.Block) (out BlockDetails, err error) {
	out = BlockDetails{OfBlock(b), PublicKey(b.Producer), b.State, b.Applied, OfExclusions(b.Excluded), b.Steps, nil, nil}
	if t := b.Tag; t != nil {
		out.Tag = &Tag{Name: t.Name, Author: t.Tagger.Name, Time: t.Time, Message: t.Message}
	}
	if len(b.Parents) > 0 {
		out.Statements, err = r.Statements(ctx, b.Parents[0].String(), b.ID.String())
	}
	return out, err
}

// OfBlockExclusions returns the JSON form of a block with its excluded transactions.
func OfBlockExclusions(b repo.Block) BlockExclusions {
	return BlockExclusions{OfBlock(b), OfExclusions(b.Excluded)}
}
