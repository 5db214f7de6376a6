package operation

import (
	"aergo/repo/editions"
	"aergo/repo/object"
	"aergo/table/rowcodec"
	"aergo/table/value"
)

// Rules holds the limits on operations that differ between editions: see package editions.
type Rules struct {
	Edition  uint64
	RowBytes int  // maximum size of an encoded row
	Fields   int  // maximum number of fields in an operation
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

// HasFile reports whether d, the list of names and references that a chunk of transactions uses, includes a
// stored file. A listed file is stored and fetched with the chunk.
func (d *Dict) HasFile(ref object.FileRef) bool { return d.files[ref] }

// checkLong sets an error in r if enc refers to a long value or a file that is not listed in d, the
// dictionary of the chunk that stores the transaction. Fetching and garbage collection find such objects only
// through these dictionaries.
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
