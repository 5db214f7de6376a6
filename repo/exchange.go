package repo

import (
	"aergo/repo/exchange"
)

// ErrTakesNoFiles says that a FileTaker is of an earlier version, which cannot receive files in advance.
var ErrTakesNoFiles = exchange.ErrTakesNoFiles

type (
	// Operation is one operation of a transaction, decoded.
	Operation = exchange.Operation

	// Merged is the result of a merge.
	Merged = exchange.Merged

	// Exclusion is a transaction that a merge excluded, and the reason.
	Exclusion = exchange.Exclusion

	// TxID names a transaction by its batch and its place in the batch.
	TxID = exchange.TxID

	// Need is a transaction on which another one builds: it created the row, or wrote the field, that the author of the other one had seen.
	Need = exchange.Need

	// Remote is the interface through which a repository talks to another one.
	Remote = exchange.Remote

	// FileTaker is a Remote that accepts the contents of files before the transactions that refer to them.
	FileTaker = exchange.FileTaker

	// Source returns objects by hash.
	Source = exchange.Source

	// FrameSource is a Source that can send a large history as it is stored in its packs.
	FrameSource = exchange.FrameSource
	// PackedSource is a Source that may have objects in compressed form, so that the receiver need not compress them again.
	PackedSource = exchange.PackedSource
	StoredSource = exchange.StoredSource // gives objects however they are compressed

	// Gatherer is a Source with a high cost for each request, which is told ahead which objects will be needed.
	Gatherer = exchange.Gatherer

	// Walk describes the objects that will be needed: those that some objects lead to and that are not known.
	Walk = exchange.Walk

	// Home identifies a repository by the newest block of its Directory, and by its lineage.
	Home = exchange.Home

	// RemoteRefs are the branches and tags of another repository.
	RemoteRefs = exchange.RemoteRefs

	// RemoteMerge asks another repository to merge a head into one of its branches.
	RemoteMerge = exchange.RemoteMerge

	// RemoteMerged is the answer to a RemoteMerge.
	RemoteMerged = exchange.RemoteMerged

	// Transfer counts the objects that one repository sent to another.
	Transfer = exchange.Transfer

	// TagConflict is a tag that was not copied, since the receiver has a tag or branch of the same name at another block.
	TagConflict = exchange.TagConflict
)
