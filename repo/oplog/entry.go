// Package oplog implements the operation log of a repository: the changes of each command, in order, so that
// they can be shown and undone.
//
// The log is an append-only file of lines. An entry is durable when Append returns. Appending, and reading
// the newest entries, take the same time however long the log is. The package does not interpret changes or
// undo them. It does not lock: writers hold the repository's lock, and readers need none.
//
// # File
//
// Each line is eight hex digits, a space, a JSON object and a line feed. The digits are the CRC-32C of the
// object. The object is an Entry as encoding/json writes it without HTML escaping, with First, Command and
// Daemon stored at the end of "args" (see command.go). Entries are numbered from 1 without gaps, and each has
// exactly one encoding. This is version 1. An entry of a later version begins with the member "version"; it
// ends reading, but is not damage.
//
// An incomplete last line is an append that was interrupted before it was acknowledged: readers skip it, and
// the next Append removes it. Any other invalid line, including a last line with one flipped bit, is damage,
// and is reported with its file and offset. A note beside the log names the newest entry, so that the loss of
// an acknowledged entry is not mistaken for an interrupted append.
package oplog

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"time"

	"aergo/internal/plainjson"
	"aergo/internal/problem"
	"aergo/repo/object"
)

var (
	// ErrNotFound is wrapped when the log has no entry with a given number, or is empty.
	ErrNotFound = problem.New("oplog.not-found", "no such operation")
	// ErrDamaged is wrapped when the file holds bytes that Append cannot have written. The message names the
	// file and the offset in bytes.
	ErrDamaged = problem.New("oplog.damaged", "operation log is damaged")
	// ErrBadEntry is wrapped when an entry cannot be stored: too large, or with a value
	// that is not JSON.
	ErrBadEntry = problem.New("oplog.bad-entry", "invalid operation")
)

// Entry records one operation that has changed the repository.
type Entry struct {
	N     uint64    `json:"n"`    // sequence number from 1, assigned by Append
	Time  time.Time `json:"time"` // UTC
	Who   string    `json:"who"`
	Verb  string    `json:"verb"`
	Args  []string  `json:"args,omitempty"`
	Refs  []Change  `json:"refs,omitempty"`  // changed refs, including HEAD
	Pools []Change  `json:"pools,omitempty"` // changed pool pointers

	// A command such as sync writes several entries. In all but the first, First is the number of the first
	// entry, and Command is the name of the command.
	First   uint64 `json:"first,omitempty"`
	Command string `json:"command,omitempty"`
	// Daemon marks the work of a daemon, as opposed to a command that a person ran.
	Daemon bool `json:"daemon,omitempty"`
}

// Change is the value of a ref, or of the pointer to a branch's uncommitted transactions, before and after an
// operation. The values are JSON that the log does not interpret. An absent value is nil.
type Change struct {
	Name   string          `json:"name"`
	Before json.RawMessage `json:"before,omitempty"`
	After  json.RawMessage `json:"after,omitempty"`
}

// version is the version of entries that this package reads and writes.
const version = 1

// CheckVersion returns an error that wraps object.ErrLater if text is the JSON of an entry of a later
// version, which this version might misinterpret.
func CheckVersion(text []byte) error {
	var e struct {
		Version uint64 `json:"version"`
	}
	if !bytes.HasPrefix(text, []byte(`{"version":`)) || json.Unmarshal(text, &e) != nil || e.Version <= version {
		return nil
	}
	return fmt.Errorf("%w: operation of version %d, this program reads version %d", object.ErrLater, e.Version, version)
}

// LineMaxBytes bounds one entry in the file: enough to record a change of 10,000 refs.
const LineMaxBytes = 16 << 20

const crcDigits = 8

// sanitized returns e with strings that JSON can hold: invalid UTF-8, as may occur in file names, becomes
// U+FFFD.
func (e Entry) sanitized() Entry {
	valid := func(s string) string { return strings.ToValidUTF8(s, "\ufffd") }
	changes := func(list []Change) []Change {
		list = slices.Clone(list)
		for i := range list {
			list[i].Name = valid(list[i].Name)
		}
		return list
	}
	e.Who, e.Verb, e.Args = valid(e.Who), valid(e.Verb), slices.Clone(e.Args)
	for i := range e.Args {
		e.Args[i] = strings.ReplaceAll(valid(e.Args[i]), tagPrefix, "\ufffd")
	}
	e.Command = valid(e.Command)
	e.Refs, e.Pools = changes(e.Refs), changes(e.Pools)
	return e
}

// clone returns a copy of e that shares no memory with it.
func (e Entry) clone() Entry {
	e.Args, e.Refs, e.Pools = slices.Clone(e.Args), slices.Clone(e.Refs), slices.Clone(e.Pools)
	for _, list := range [...][]Change{e.Refs, e.Pools} {
		for i, c := range list {
			list[i].Before, list[i].After = slices.Clone(c.Before), slices.Clone(c.After)
		}
	}
	return e
}

// encode returns the entry's line, or an error that wraps ErrBadEntry.
func encode(e Entry) ([]byte, error) {
	text, err := plainjson.Marshal(e.packTags())
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrBadEntry, err)
	}
	if len(text)+crcDigits+2 > LineMaxBytes {
		return nil, fmt.Errorf("%w: %d bytes are above the limit of %d", ErrBadEntry, len(text), LineMaxBytes)
	}
	return fmt.Appendf(make([]byte, 0, len(text)+crcDigits+2), "%08x %s\n", checksum(text), text), nil
}

// decode is the inverse of encode; line includes its line feed. It accepts nothing that
// encode would not write.
func decode(line []byte) (Entry, error) {
	var e Entry
	if len(line) < crcDigits+2 || line[crcDigits] != ' ' || line[len(line)-1] != '\n' {
		return Entry{}, errors.New("not a valid log entry")
	}
	text := line[crcDigits+1 : len(line)-1]
	if string(line[:crcDigits]) != fmt.Sprintf("%08x", checksum(text)) {
		return Entry{}, errors.New("checksum does not match")
	}
	if err := CheckVersion(text); err != nil {
		return Entry{}, err
	}
	if err := json.Unmarshal(text, &e); err != nil {
		return Entry{}, err
	}
	e = e.unpackTags()
	if again, err := encode(e); err != nil || !bytes.Equal(again, line) {
		return Entry{}, errors.New("not in canonical format")
	}
	return e, nil
}

// validPrefixLen checks whether an invalid line begins with a valid entry. It returns the length of that
// entry plus one byte for its line feed, or 0 if there is no such entry. An interrupted append never leaves
// such a line. It arises if the line feed of an acknowledged entry is damaged, so that the next entry appears
// on the same line.
func validPrefixLen(line []byte) int {
	if len(line) <= crcDigits+1 {
		return 0
	}

	var object json.RawMessage
	text := line[crcDigits+1:]
	err := json.NewDecoder(bytes.NewReader(text)).Decode(&object)
	if err != nil || len(text) <= len(object)+1 || string(line[:crcDigits]) != fmt.Sprintf("%08x", checksum(object)) {
		return 0
	}
	return crcDigits + 1 + len(object) + 1
}

func checksum(text []byte) uint32 {
	return crc32.Checksum(text, crc32.MakeTable(crc32.Castagnoli))
}
