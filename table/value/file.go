package value

import (
	"bytes"
	"encoding/hex"
	"fmt"
	"strconv"

	"aergo/repo/object"
)

// A file value is only a reference, which the file's content determines:
//
//	[8, size, hash]
//
// Block execution never reads the content. In plain form a file is HASH/SIZE, and in JSON
// {"$bytes":{"hash":HASH,"size":SIZE}}.

const fileHead = 0x83 // header of an array of three items

// AppendFile appends a value that refers to a file.
func AppendFile(dst []byte, ref object.FileRef) []byte {
	return object.AppendFileRef(append(dst, fileHead, tagFile), ref)
}

// AsFile returns the reference in a file value, and reports whether enc is a file value.
func AsFile(enc []byte) (object.FileRef, bool) {
	if len(enc) < 3 || enc[0] != fileHead || enc[1] != tagFile {
		return object.FileRef{}, false
	}
	r := object.ReaderOf(enc[2:])
	ref := r.FileRef()
	return ref, r.End() == nil
}

// MayHoldFile reports whether a sequence of encoded values may contain a file. It is a fast byte search,
// which can give false positives but no false negatives.
func MayHoldFile(values []byte) bool { return bytes.Contains(values, []byte{fileHead, tagFile}) }

// appendFilePlain appends a file reference as it is written in a CSV cell or on a terminal: HASH/SIZE.
func appendFilePlain(dst []byte, ref object.FileRef) []byte {
	dst = append(hex.AppendEncode(dst, ref.Hash[:]), '/')
	return strconv.AppendUint(dst, ref.SizeBytes, 10)
}

// parseFilePlain parses the text form of a reference to a stored file, HASH/SIZE, and reports whether cell
// has exactly that form.
func parseFilePlain(cell []byte) (object.FileRef, bool) {
	digits, size, _ := bytes.Cut(cell, []byte{'/'})
	hash, err := object.ParseHash(string(digits))
	if err != nil {
		return object.FileRef{}, false
	}
	n, err := strconv.ParseUint(string(size), 10, 64)
	ref := object.FileRef{SizeBytes: n, Hash: hash}
	return ref, err == nil && n <= object.MaxFileBytes && bytes.Equal(appendFilePlain(nil, ref), cell)
}

func appendFileJSON(dst []byte, ref object.FileRef) []byte {
	return fmt.Appendf(dst, `{"%s":{"hash":"%s","size":%d}}`, bytesMember, ref.Hash, ref.SizeBytes)
}

// file reads the object {"hash":...,"size":...} that is the value of a file's "$bytes" member, and returns
// the encoded file.
func (r *JSONReader) file() ([]byte, error) {
	at := r.At()
	var hash []byte
	var size []byte
	err := r.Members(func(name []byte, _ int) (err error) {
		switch string(name) {
		case "hash":
			var ok bool
			if hash, ok, err = r.Text(); err == nil && !ok {
				err = &JSONError{r.last, syntaxError("the hash of a file is a text")}
			}
			hash = bytes.Clone(hash)
		case "size":
			size, err = r.value(nil, 1)
		default:
			err = &JSONError{at, syntaxError("a file has a hash and a size")}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	ref, ok := parseFilePlain(append(append(hash, '/'), AppendPlain(nil, size)...))
	if !ok {
		return nil, &JSONError{at, syntaxError("bad hash or size of a file")}
	}
	return AppendFile(nil, ref), nil
}
