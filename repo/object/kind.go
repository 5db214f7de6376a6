package object

import "fmt"

// Kind is the type of a record. It follows the version in every record, so that a record of one kind can
// never be read as another.
type Kind uint8

// The kinds of record. Their numeric values are part of the storage format, and are never reused.
const (
	KindBatch     Kind = 1
	KindChunk     Kind = 2
	KindHeader    Kind = 3
	KindBody      Kind = 4
	KindTag       Kind = 5
	KindStateNode Kind = 6
	KindBlob      Kind = 7
	KindOrder     Kind = 8
	KindTree      Kind = 9
	KindReceipts  Kind = 10

	KindPoolReceipt Kind = 11 // sent to submitters and held in pools, never in an object store

	KindAccess Kind = 12

	KindPrivate Kind = 13 // stored with the contents of files, never in a block
)

var kindNames = [...]string{
	KindBatch: "batch", KindChunk: "chunk", KindHeader: "header", KindBody: "body", KindTag: "tag",
	KindStateNode: "state node", KindBlob: "blob", KindOrder: "order", KindTree: "tree", KindReceipts: "receipts",
	KindPoolReceipt: "pool receipt", KindAccess: "access lists", KindPrivate: "private file",
}

// Valid reports whether k is a known kind.
func (k Kind) Valid() bool { return k >= KindBatch && int(k) < len(kindNames) }

// Large reports whether a record of kind k may exceed MaxSizeBytes, and then be stored as several objects;
// see Split.
func (k Kind) Large() bool {
	switch k {
	case KindBody, KindBlob, KindTree, KindReceipts, KindAccess:
		return true
	}
	return false
}

// maxBytes is the largest size of a record of kind k.
func (k Kind) maxBytes() int {
	switch {
	case k == KindAccess:
		return MaxAccessBytes
	case k.Large():
		return MaxLargeBytes
	}
	return MaxSizeBytes
}

func (k Kind) String() string {
	if k.Valid() {
		return kindNames[k]
	}
	return fmt.Sprintf("kind %d", uint8(k))
}
