package repo

import (
	"aergo/ops/exchange"
)

// ErrTakesNoFiles says that a FileTaker is of an earlier version, which cannot receive files in advance.
var ErrTakesNoFiles = exchange.ErrTakesNoFiles

type (
	// Operation is one operation of a transaction, decoded.
	Operation = exchange.Operation

	// MergeResult is the result of a merge.
	MergeResult = exchange.MergeResult

	// Exclusion is a transaction that a merge excluded, and the reason.
	Exclusion = exchange.Exclusion

	// TxID names a transaction by its batch and its place in the batch.
	TxID = exchange.TxID

	// IncomingRun is a run of consecutive transactions that a merge brings with the same verdict.
	IncomingRun = exchange.IncomingRun

	// Need is a transaction that another one builds on: it wrote a row or a field that the other saw.
	Need = exchange.Need

	// Remote is the interface through which a repository talks to another one.
	Remote = exchange.Remote

	// FileTaker is a Remote that accepts the contents of files before the transactions that refer to them.
	FileTaker = exchange.FileTaker

	// Source returns objects by hash.
	Source = exchange.Source

	// FrameSource is a Source that can send a large history as it is stored in its packs.
	FrameSource = exchange.FrameSource
	// PackedSource is a Source that may have objects already compressed, to spare the receiver that work.
	PackedSource = exchange.PackedSource
	// StoredSource is a Source that supplies objects in their stored, compressed form.
	StoredSource = exchange.StoredSource

	// Gatherer is a Source with a high cost per request, which is notified in advance which objects are
	// needed.
	Gatherer = exchange.Gatherer

	// Walk describes the objects that will be needed: the unknown ones that some objects lead to.
	Walk = exchange.Walk

	// Home identifies a repository by the newest block of its Directory, and by its lineage.
	Home = exchange.Home

	// RemoteRefs are the branches and tags of another repository.
	RemoteRefs = exchange.RemoteRefs

	// RemoteMerge asks another repository to merge a head into one of its branches.
	RemoteMerge = exchange.RemoteMerge

	// RemoteMergeResult is the answer to a RemoteMerge.
	RemoteMergeResult = exchange.RemoteMergeResult

	// Transfer counts the objects that one repository sent to another.
	Transfer = exchange.Transfer

	// TagConflict is a tag that was not copied, since its name means another block at the receiver.
	TagConflict = exchange.TagConflict
)
