package cli

import (
	"aergo/internal/lists"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/repo/shape"
)

// The JSON results that several commands share. They are a public interface, documented in
// cmd/aergo/commands/JSON.md, so fields may only be added.

// InitialisedJSON describes the repository that init or clone has created.
type InitialisedJSON struct {
	Path   string      `json:"path"`
	Branch string      `json:"branch"`
	Block  object.Hash `json:"block"`
}

// CommittedJSON is a block that a command has made.
type CommittedJSON struct {
	Block        object.Hash `json:"block"`
	Batch        object.Hash `json:"batch"`
	Transactions uint64      `json:"transactions"`
	Branch       string      `json:"branch"`
	Height       uint64      `json:"height"`

	Excluded []shape.Exclusion `json:"excluded,omitempty"`
}

// CommittedShape returns the JSON form of a commit.
func CommittedShape(done repo.CommitResult) CommittedJSON {
	return CommittedJSON{done.Block, done.Batch, done.Transactions, string(done.Branch), done.Height, shape.OfExclusions(done.Excluded)}
}

// ClonedJSON is a new clone.
type ClonedJSON struct {
	InitialisedJSON
	Height   uint64       `json:"height"`
	Branches []shape.Name `json:"branches"`
	Tags     []shape.Name `json:"tags"`
	Transfer TransferJSON `json:"transfer"`
	From     string       `json:"from"` // the source of the clone
	// Lacking describes the data that a partial clone omits. It is nil for a full clone.
	Lacking *shape.PartialClone `json:"lacking,omitempty"`
	// Unexecuted is set if the execution of the blocks was deferred.
	Unexecuted *shape.UnexecutedBlocks `json:"unexecuted,omitempty"`
}

// ClonedShape returns the JSON form of a new clone in the folder at path.
func ClonedShape(path string, made repo.CloneResult) ClonedJSON {
	out := ClonedJSON{
		InitialisedJSON: InitialisedJSON{Path: path, Branch: string(made.Branch), Block: made.Head},
		Height:          made.Height, Branches: []shape.Name{}, Tags: TagShapes(made.Tags), Transfer: TransferShape(made.Transfer),
		From: made.From, Lacking: shape.OfPartialClone(made.Lacking), Unexecuted: shape.OfUnexecutedBlocks(made.Unexecuted),
	}
	for _, b := range made.Branches {
		out.Branches = append(out.Branches, shape.Name{Name: string(b.Name), Block: b.Head, Current: b.Name == made.Branch})
	}
	return out
}

// TransferJSON is the size of a transfer between two repositories.
type TransferJSON struct {
	Objects uint64 `json:"objects"`
	Bytes   uint64 `json:"bytes"`
	Blocks  uint64 `json:"blocks"`
}

// TagShapes returns the JSON form of tags.
func TagShapes(list []ref.Tag) []shape.Name {
	return lists.Map(list, func(t ref.Tag) shape.Name { return shape.Name{Name: string(t.Name), Block: t.Block} })
}

// TransferShape returns the JSON form of the size of a transfer.
func TransferShape(t repo.Transfer) TransferJSON { return TransferJSON{t.Objects, t.Bytes, t.Blocks} }
