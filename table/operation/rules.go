package operation

import (
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Rules are what differs from one edition to the next in what operations mean: see branch.Edition.
type Rules struct {
	Edition  uint64
	RowBytes int  // of an encoded row
	Fields   int  // of an operation
	Long     bool // fields may hold long values and files
}

// Newest returns the rules of the newest edition.
func Newest() Rules {
	return Rules{Edition: editions.Latest, RowBytes: rowcodec.MaxBytes, Fields: MaxFields, Long: true}
}

// RulesOf returns the rules of an edition.
func RulesOf(edition uint64) Rules {
	if !editions.Of(edition).LongValues {
		return Rules{RowBytes: rowcodec.ShortBytes, Fields: 4096}
	}
	rules := Newest()
	rules.Edition = min(edition, rules.Edition)
	return rules
}

// HasFile says whether the dictionary names a file, so that it is kept and fetched with the chunk.
func (d *Dict) HasFile(ref object.FileRef) bool { return d.files[ref] }

// checkLong refuses a value that is the name of a long one or of a file, unless the chunk's dictionary names
// it, too: what no dictionary names nobody fetches.
func (d *Dict) checkLong(r *object.Reader, enc []byte) {
	if r.Err() != nil {
		return
	}
	if ref, ok := value.AsFile(enc); ok && !d.HasFile(ref) {
		r.Fail("file %s is not in the dictionary", ref.Hash.Short())
	}
	if !value.IsLong(enc) {
		return
	}
	_, ref, _ := value.AsLong(enc)
	if !d.long[ref] {
		r.Fail("long value %s is not in the dictionary", ref.Hash.Short())
	}
}
