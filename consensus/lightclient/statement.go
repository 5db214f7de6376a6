package lightclient

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"aergo/consensus"
	"aergo/repo/key"
	"aergo/repo/object"
	rowkey "aergo/repo/state/key"
)

// KeyRange selects the rows of a table whose encoded keys are at least From and below To. The bounds need not
// be valid keys.
type KeyRange struct{ From, To []byte }

// RangeBelow returns the range of the keys that begin with the encoded components in prefix. An empty prefix
// selects the whole table. The upper bound relies on no component beginning with the byte 0xff.
func RangeBelow(prefix []byte) KeyRange {
	return KeyRange{From: prefix, To: append(slices.Clip(prefix), 0xff)}
}

// RangeOfKey returns the range that contains only the encoded key tuple.
func RangeOfKey(tuple []byte) KeyRange {
	return KeyRange{From: tuple, To: append(slices.Clip(tuple), 0)}
}

// IsEmpty reports whether no key lies in r.
func (r KeyRange) IsEmpty() bool { return bytes.Compare(r.From, r.To) >= 0 }

// Has reports whether an encoded key lies in r.
func (r KeyRange) Has(tuple []byte) bool {
	return bytes.Compare(r.From, tuple) <= 0 && bytes.Compare(tuple, r.To) < 0
}

// Covers reports whether other lies within r.
func (r KeyRange) Covers(other KeyRange) bool {
	return bytes.Compare(r.From, other.From) <= 0 && bytes.Compare(other.To, r.To) <= 0
}

// StateKeys returns the two bounds of the key range r as state keys of the given table.
func (r KeyRange) StateKeys(table string) (from, to []byte) {
	return rowkey.RowFromEncoded(table, r.From), rowkey.RowFromEncoded(table, r.To)
}

// Append appends the encoding of r.
func (r KeyRange) Append(b []byte) []byte {
	return object.AppendBytes(object.AppendBytes(object.AppendArray(b, 2), r.From), r.To)
}

// ReadKeyRange decodes a range. An empty range is malformed.
func ReadKeyRange(r *object.Reader) KeyRange {
	r.ArrayOf(2)
	keys := KeyRange{From: r.Bytes(object.MaxStateKeyBytes), To: r.Bytes(object.MaxStateKeyBytes)}
	if keys.IsEmpty() {
		r.Fail("the range of keys is empty")
	}
	return keys
}

// DomainStatement is the signing domain of statements.
const DomainStatement key.Domain = "aergo/rows/v1"

// ErrUnsigned is wrapped if a statement has too few signatures.
var ErrUnsigned = errors.New("the statement has too few signatures")

// Statement is a range of rows signed by an owner or by delegates. It keeps other rows private: a node of the
// state tree also holds neighbouring rows, which a Merkle proof would reveal. The signers instead copy the
// range and its table's schema into a separate tree, and sign its root. Rows are then proven in that tree, as
// they would be in the state.
type Statement struct {
	KeyRange
	Signed []consensus.DelegateSignature // sorted by key
}

// Subject names the rows that a statement is about.
type Subject struct {
	Lineage, Block object.Hash
	Table          string
	Root           object.Hash // root of the tree that holds only the signed rows
}

func (s *Statement) hash(of Subject) object.Hash {
	b := object.AppendText(object.AppendHash(object.AppendArray(nil, 4), of.Block), of.Table)
	return object.Sum(object.AppendHash(s.KeyRange.Append(b), of.Root))
}

// Sign adds the signature of signer, unless the statement already has it.
func (s *Statement) Sign(of Subject, signer key.Private) {
	at, isSigned := slices.BinarySearchFunc(s.Signed, signer.Public(), func(d consensus.DelegateSignature, k key.Public) int {
		return consensus.CompareKeys(d.Key, k)
	})
	if !isSigned {
		signature := signer.Sign(DomainStatement, of.Lineage, s.hash(of))
		s.Signed = slices.Insert(s.Signed, at, consensus.DelegateSignature{Key: signer.Public(), Signature: signature})
	}
}

// Signers lists the keys that may sign a statement, and how many signatures are required.
type Signers struct {
	Keys   []key.Public
	Quorum int
}

// OwnerAlone returns the [Signers] for a repository that no network runs: the owner's signature alone is a
// quorum.
func OwnerAlone(owner key.Public) Signers { return Signers{Keys: []key.Public{owner}, Quorum: 1} }

// DelegatesOf returns the signers of a set of delegates, given its hash and its ascending keys. If the keys
// do not have that hash, nobody may sign.
func DelegatesOf(set object.Hash, keys []key.Public) Signers {
	if quorum, ok := consensus.QuorumOf(set, keys); ok {
		return Signers{Keys: keys, Quorum: quorum}
	}
	return Signers{Quorum: 1}
}

// Verify returns an error unless all signatures are valid, come from keys in by, and reach its quorum.
func (s *Statement) Verify(of Subject, by Signers) error {
	hash := s.hash(of)
	for _, one := range s.Signed {
		if !slices.Contains(by.Keys, one.Key) {
			return fmt.Errorf("the statement is signed by %s, who does not vouch for the block", one.Key.Short())
		}
		if err := key.Verify(one.Key, DomainStatement, of.Lineage, hash, one.Signature); err != nil {
			return err
		}
	}
	if len(s.Signed) < by.Quorum {
		return fmt.Errorf("%w: %d of the %d that it needs", ErrUnsigned, len(s.Signed), by.Quorum)
	}
	return nil
}

// Append appends the encoding of s.
func (s *Statement) Append(b []byte) []byte {
	return consensus.AppendSigned(s.KeyRange.Append(object.AppendArray(b, 2)), s.Signed)
}

// ReadStatement reads a statement without verifying it.
func ReadStatement(r *object.Reader) *Statement {
	r.ArrayOf(2)
	return &Statement{KeyRange: ReadKeyRange(r), Signed: consensus.ReadSigned(r)}
}

// Selection holds the optional parts of a proof of rows: a range instead of single keys, and a statement that
// vouches for the rows.
type Selection struct {
	Range     *KeyRange  // range whose rows are all proven; may be nil
	Statement *Statement // nil if the rows are proven in the block's state
}

// IsZero reports whether s has neither a range nor a statement.
func (s Selection) IsZero() bool { return s.Range == nil && s.Statement == nil }

// Append appends the encodings of s.Range and s.Statement to b. If either is nil, an empty byte string takes
// its place.
func (s Selection) Append(b []byte) []byte {
	if s.Range == nil {
		b = object.AppendBytes(b, nil)
	} else {
		b = s.Range.Append(b)
	}
	if s.Statement == nil {
		return object.AppendBytes(b, nil)
	}
	return s.Statement.Append(b)
}

// ReadSelection decodes the output of Selection.Append. tuples are the encoded keys that the proof is about.
// A proof may have either such keys or a key range, but not both. If it has a signed [Statement], the
// statement must cover the keys or the range, because rows outside the statement are missing from the tree
// that it signs.
func ReadSelection(r *object.Reader, tuples ...[]byte) (s Selection) {
	if r.Peek() == object.ItemArray {
		s.Range = new(ReadKeyRange(r))
	} else {
		r.Bytes(0)
	}
	if r.Peek() == object.ItemArray {
		s.Statement = ReadStatement(r)
	} else {
		r.Bytes(0)
	}

	if s.Range != nil && len(tuples) > 0 {
		r.Fail("it has both keys and a range")
	}
	if s.Statement == nil {
		return s
	}
	isOutside := func(tuple []byte) bool { return !s.Statement.Has(tuple) }
	if s.Range != nil && !s.Statement.Covers(*s.Range) || slices.ContainsFunc(tuples, isOutside) {
		r.Fail("the statement is about other rows")
	}
	return s
}
