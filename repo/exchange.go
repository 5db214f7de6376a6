package repo

import (
	"aergo/ops/exchange"
)

type (
	// Operation is one operation of a transaction, decoded.
	Operation = exchange.Operation

	// MergeResult is the result of a merge.
	MergeResult = exchange.MergeResult

	// Exclusion is a transaction that a merge excluded, and the reason.
	Exclusion = exchange.Exclusion

	// TxID identifies a transaction by its batch and its index in the batch.
	TxID = exchange.TxID

	// IncomingRun is a run of consecutive transactions that a merge brings with the same verdict.
	IncomingRun = exchange.IncomingRun

	// Need is a dependency of a transaction: an earlier transaction that wrote a row or field which its
	// author saw.
	Need = exchange.Need

	// Remote is the interface through which a repository talks to another one.
	Remote = exchange.Remote

	// FileTaker is a Remote that accepts the contents of files before the transactions that refer to them.
	FileTaker = exchange.FileTaker

	// Source returns objects by hash.
	Source = exchange.Source

	// StoredSource is a Source that supplies objects in their stored, compressed form.
	StoredSource = exchange.StoredSource

	// Walk describes the objects that a transfer will need: all that are reachable from some roots and are
	// not already known.
	Walk = exchange.Walk

	// Home identifies a repository by the newest block of its Directory, and by its lineage, the identifier
	// that it shares with all its clones.
	Home = exchange.Home

	// RemoteRefs are the branches and tags of another repository.
	RemoteRefs = exchange.RemoteRefs

	// RemoteMerge asks another repository to merge a head into one of its branches.
	RemoteMerge = exchange.RemoteMerge

	// RemoteMergeResult is the answer to a RemoteMerge.
	RemoteMergeResult = exchange.RemoteMergeResult

	// Transfer counts the objects that one repository sent to another.
	Transfer = exchange.Transfer

	// TagConflict is a tag that was not copied, because the receiver has a tag of that name for another
	// block.
	TagConflict = exchange.TagConflict
)
