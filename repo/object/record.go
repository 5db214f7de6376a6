package object

import (
	"fmt"
	"slices"
)

// PublicSize and SealSize are the lengths of an Ed25519 public key and signature.
const (
	PublicSize = 32
	SealSize   = 64
)

// Identity names the maker of a record: the key that must have sealed it, and a display name. Only the key
// carries authority.
type Identity struct {
	Key  [PublicSize]byte
	Name string
}

// Extension is an optional field of a record. A reader ignores an extension with an unknown ID, unless it is
// critical; then it must reject the record.
type Extension struct {
	ID       uint64
	Critical bool
	Data     []byte
}

// KindOf returns the kind of an encoded record. It reads no further than the kind.
func KindOf(data []byte) (Kind, error) {
	kind, _, err := recordHead(data)
	return kind, err
}

// recordHead reads the kind of a record and the number of elements of its array.
func recordHead(data []byte) (kind Kind, elements int, err error) {
	r := ReaderOf(data)
	elements = r.Array(MaxLargeBytes)
	if r.err == nil && elements < 2 {
		r.Fail("array of %d elements has no version and kind", elements)
	}
	known := uint64(Version)
	if isBlobNode(data) {
		known = blobNodeVersion
	}
	r.Version(known)
	k := r.Uint()
	if r.err == nil && (k > 255 || !Kind(k).Valid()) {
		r.Fail("kind %d", k)
	}
	if r.err != nil {
		return 0, 0, fmt.Errorf("record: %w", r.err)
	}
	return Kind(k), elements, nil
}

func appendRecord(b []byte, kind Kind, fields int) []byte {
	b = AppendArray(b, 2+fields)
	b = AppendUint(b, Version)
	return AppendUint(b, uint64(kind))
}

// recordHeader reads the header that appendRecord writes, and checks the size limit of the kind.
func (r *Reader) recordHeader(kind Kind, fields int) {
	if len(r.buf) > kind.maxBytes() {
		r.Fail("%d bytes are above the limit of %d", len(r.buf), kind.maxBytes())
	}
	r.ArrayOf(2 + fields)
	r.Version(Version)
	if k := r.Uint(); r.err == nil && k != uint64(kind) {
		r.Fail("kind %d, want %s", k, kind)
	}
}

// finish is like End, but adds the kind of record to the error.
func (r *Reader) finish(kind Kind) error {
	if err := r.End(); err != nil {
		return fmt.Errorf("%s: %w", kind, err)
	}
	return nil
}

// decodeRecord decodes a record of the given kind, whose fields layout describes.
func decodeRecord[T any](data []byte, kind Kind, fields int, layout func(*T, *Coder)) (*T, error) {
	r := NewReader(data)
	r.recordHeader(kind, fields)
	v := r.Record(layout)
	if err := r.finish(kind); err != nil {
		return nil, err
	}
	return &v, nil
}

func appendIdentity(b []byte, id Identity) []byte {
	b = AppendArray(b, 2)
	b = AppendBytes(b, id.Key[:])
	return AppendText(b, id.Name)
}

func (r *Reader) identity() Identity {
	var id Identity
	r.ArrayOf(2)
	key := r.Bytes(PublicSize)
	if r.err == nil && len(key) != PublicSize {
		r.Fail("key of %d bytes", len(key))
	}
	copy(id.Key[:], key)
	id.Name = r.Text(MaxNameBytes)
	return id
}

func appendExtensions(b []byte, exts []Extension) []byte {
	b = AppendArray(b, len(exts))
	for _, e := range exts {
		b = AppendArray(b, 3)
		b = AppendUint(b, e.ID)
		b = AppendBool(b, e.Critical)
		b = AppendBytes(b, e.Data)
	}
	return b
}

// extensions reads an array of extensions, whose ids must be strictly ascending.
func (r *Reader) extensions() []Extension {
	n := r.sizedArray(MaxExtensions, 4)
	if n == 0 || r.err != nil {
		return nil
	}
	exts := make([]Extension, 0, n)
	for i := 0; i < n && r.err == nil; i++ {
		r.ArrayOf(3)
		e := Extension{ID: r.Uint(), Critical: r.bool(), Data: r.Bytes(MaxExtensionBytes)}
		if i > 0 && e.ID <= exts[i-1].ID {
			r.Fail("extension %d out of order", e.ID)
		}
		exts = append(exts, e)
	}
	return exts
}

// The extensions of headers. Numbers are part of the format and never reused.
const (
	// ExtensionFounding marks the first header of a branch with merge logic. It holds the values from which
	// the branch's id is derived, and the logic. See package branch.
	ExtensionFounding = 1
	// ExtensionResolverBases appears in a merge that uses a resolver. It lists the blocks whose states the
	// merge reads to find out which values its source branch had. See package branch.
	ExtensionResolverBases = 2
	// ExtensionEdition gives the edition of the rules under which the block was made. If it is absent, the
	// oldest edition applies. See package branch.
	ExtensionEdition = 3
	// ExtensionHorizon says how far back a merge or a replay has read history, from edition 2 on. See
	// package branch.
	ExtensionHorizon = 4
	// ExtensionOpaque marks a block that increments a value, deletes a row or resolves a conflict, from
	// edition 2 on. It has no data. Comparing values may not reveal such changes (+5 and -5 cancel), so a
	// merge reads the transactions of the target's opaque blocks, and can skip the others.
	ExtensionOpaque = 5
	// ExtensionShortcuts links every 16th block to earlier blocks of its chain, from edition 3 on. See
	// package ancestry.
	ExtensionShortcuts = 6
	// ExtensionOpaqueRows lists the rows on which the transactions of an opaque block (see ExtensionOpaque)
	// operate, so that a merge of other rows need not read the block. It exists from edition 3 on. See
	// package branch.
	ExtensionOpaqueRows = 7
	// ExtensionGenesisSettings appears in the first block of a ledger that was set up from a founding file.
	// It holds the hash of that file, and the file's permanent settings. See package directory.
	ExtensionGenesisSettings = 8
	// ExtensionFields holds the extra header fields of a ledger that was set up from a founding file, from
	// edition 3 on.
	ExtensionFields = 9
)

// The critical extensions of batches, which a reader must not ignore. They are only marks, and carry no data.
// Batches may also have ExtensionStandIn.
const (
	// ExtensionValues marks a batch whose chunks refer to long values or files.
	ExtensionValues = 1
	// ExtensionMerge marks a batch that a merge has generated to carry the results of its source branch. The
	// identity that signs the merge also signs the batch.
	ExtensionMerge = 2
)

// ExtensionTimed marks a [PoolReceipt] whose verdicts may depend on the time of the block, which is not known
// yet. The extension has no data, and readers that do not know it may ignore it.
const ExtensionTimed = 1

// ExtensionApprovals appears in the [Order] of a merge, and holds the approvals that were given for merging
// the source. Readers that do not know it may ignore it. See package branch/approval.
const ExtensionApprovals = 1

// FindExtension returns the data of the extension with the given id, and reports whether it is present.
func FindExtension(exts []Extension, id uint64) (data []byte, ok bool) {
	for _, e := range exts {
		if e.ID == id {
			return e.Data, true
		}
	}
	return nil, false
}

// UnknownCritical returns the id of the first critical extension that is not in known. If there is such an
// extension, the caller must reject the record.
func UnknownCritical(exts []Extension, known ...uint64) (id uint64, found bool) {
	for _, e := range exts {
		if e.Critical && !slices.Contains(known, e.ID) {
			return e.ID, true
		}
	}
	return 0, false
}

func (r *Reader) bool() bool { return r.UintMax(1) == 1 }

// AppendOptionalHash appends a hash, or an empty byte string if it is zero.
func AppendOptionalHash(b []byte, h Hash) []byte {
	if h.IsZero() {
		return AppendBytes(b, nil)
	}
	return AppendHash(b, h)
}

// OptionalHash reads a hash that is not zero, or an empty byte string, for which it returns zero.
func (r *Reader) OptionalHash() Hash {
	b := r.Bytes(HashSize)
	if r.err != nil || len(b) == 0 {
		return Hash{}
	}
	if len(b) != HashSize || Hash(b).IsZero() {
		r.Fail("optional hash is neither empty nor a hash")
		return Hash{}
	}
	return Hash(b)
}
