package ref

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"math/bits"
	"strconv"
	"strings"

	"aergo/internal/hint"
	"aergo/repo/object"
)

// Branch is the ref of a branch: a named, growing chain of blocks.
type Branch struct {
	Name   Name        `json:"name"`
	ID     object.Hash `json:"id"`     // identifies the branch; never changes
	Root   object.Hash `json:"root"`   // first block
	Head   object.Hash `json:"head"`   // newest block
	Nonce  uint64      `json:"nonce"`  // an input to the hash that is ID
	Parent Name        `json:"parent"` // the branch that this one was created from; empty for none
	Logic  object.Hash `json:"logic"`  // resolver; zero for none
}

// Tag is a named block.
type Tag struct {
	Name   Name        `json:"name"`
	Object object.Hash `json:"object"` // the tag record; zero for none
	Block  object.Hash `json:"block"`
}

// RemoteBranch is a branch of another repository as it was last seen.
type RemoteBranch struct {
	Remote Name        `json:"remote"`
	Name   Name        `json:"name"`
	Head   object.Hash `json:"head"`
	ID     object.Hash `json:"id"`
	Root   object.Hash `json:"root"`
}

// Head names the checked-out branch or tag. Exactly one of the two fields is set. The branch need not exist
// yet. Nothing can be committed while a tag is checked out.
type Head struct {
	Branch Name `json:"branch,omitempty"`
	Tag    Name `json:"tag,omitempty"`
}

// Record is the content of one ref file. The zero value of each type means that the ref does not exist.
type Record[R any] interface {
	comparable
	// kind is the word on the file's second line.
	kind() string
	// check returns an error for a record that may not be stored.
	check() error
	// path returns the file in which the record is stored. The record must have passed check.
	path() string
	// label names the ref in a message, as in "branch master".
	label() string
	// fields passes the record's fields to c, one for each line. It returns the record that c has read.
	fields(c *coder) R
}

func (Branch) kind() string       { return "branch" }
func (Tag) kind() string          { return "tag" }
func (RemoteBranch) kind() string { return "remote" }
func (Head) kind() string         { return "head" }

func (b Branch) label() string       { return fmt.Sprintf("branch %s", b.Name) }
func (t Tag) label() string          { return fmt.Sprintf("tag %s", t.Name) }
func (r RemoteBranch) label() string { return fmt.Sprintf("remote branch %s/%s", r.Remote, r.Name) }
func (Head) label() string           { return headFile }

const (
	headFile       = "HEAD"
	branchesFolder = "branches"
	tagsFolder     = "tags"
	remotesFolder  = "remotes"
)

func (b Branch) path() string { return branchesFolder + "/" + b.Name.File() }
func (t Tag) path() string    { return tagsFolder + "/" + t.Name.File() }
func (r RemoteBranch) path() string {
	return remotesFolder + "/" + string(r.Remote) + "/" + r.Name.File()
}
func (Head) path() string { return headFile }

func (b Branch) check() error {
	if b.Parent == "" {
		return b.Name.Check()
	}
	return errors.Join(b.Name.Check(), b.Parent.Check())
}

func (t Tag) check() error { return t.Name.Check() }

func (r RemoteBranch) check() error { return errors.Join(r.Remote.CheckPart(), r.Name.Check()) }

func (h Head) check() error {
	switch {
	case h.Branch != "" && h.Tag != "":
		return hint.With(fmt.Errorf("HEAD: %w: both a branch and a tag", ErrBadName),
			"HEAD must name either a branch or a tag; run aergo fsck to check the repository")
	case h.Tag != "":
		return h.Tag.Check()
	}
	return h.Branch.Check()
}

// recordMaxBytes bounds a file; the largest record takes about 700 bytes.
const recordMaxBytes = 4 << 10

const fileHeader = "aergo-ref 1"

const version = 1

func (b Branch) fields(c *coder) Branch {
	return Branch{
		Name: c.name("name", b.Name), ID: c.hash("id", b.ID), Root: c.hash("root", b.Root), Head: c.hash("head", b.Head),
		Nonce: c.number("nonce", b.Nonce), Parent: c.name("parent", b.Parent), Logic: c.hash("logic", b.Logic),
	}
}

func (t Tag) fields(c *coder) Tag {
	return Tag{Name: c.name("name", t.Name), Object: c.hash("object", t.Object), Block: c.hash("block", t.Block)}
}

func (r RemoteBranch) fields(c *coder) RemoteBranch {
	return RemoteBranch{
		Remote: c.name("remote", r.Remote), Name: c.name("name", r.Name),
		Head: c.hash("head", r.Head), ID: c.hash("id", r.ID), Root: c.hash("root", r.Root),
	}
}

func (h Head) fields(c *coder) Head {
	return Head{Branch: c.name("branch", h.Branch), Tag: c.name("tag", h.Tag)}
}

// encode returns the file content for a record that has passed its check method.
func encode[R Record[R]](r R) []byte {
	c := coder{written: fmt.Appendf(make([]byte, 0, 512), "%s\nkind %s\n", fileHeader, r.kind())}
	r.fields(&c)
	return fmt.Appendf(c.written, "crc %08x\n", checksum(c.written))
}

// checksum returns the CRC-32C of text. It detects damage, but not forgery: a forger can write to the folder
// anyway.
func checksum(text []byte) uint32 {
	return crc32.Checksum(text, crc32.MakeTable(crc32.Castagnoli))
}

// coder writes or parses the lines of a record one by one. Each method takes the value to write, and returns
// the value that was read. The first error is sticky.
type coder struct {
	written []byte // nil while reading
	rest    string
	line    int
	err     error
}

func (c *coder) fail(format string, args ...any) {
	if c.err == nil {
		c.err = fmt.Errorf("line %d: %s", c.line, fmt.Sprintf(format, args...))
	}
}

func (c *coder) value(key, toWrite string) string {
	if c.written != nil {
		c.written = append(c.written, key+" "+cmp.Or(toWrite, "-")+"\n"...)
		return "-"
	}

	c.line++
	if c.err != nil {
		return ""
	}
	line, rest, ok := strings.Cut(c.rest, "\n")
	if !ok {
		c.fail("the file is truncated")
		return ""
	}
	value, ok := strings.CutPrefix(line, key+" ")
	if !ok || value == "" {
		c.fail("want %q and a value", key)
		return ""
	}
	c.rest = rest
	return value
}

func (c *coder) name(key string, toWrite Name) Name {
	value := c.value(key, string(toWrite))
	if c.err != nil || value == "-" {
		return ""
	}
	name, err := ParseName(value)
	if err != nil {
		c.fail("%v", err)
	}
	return name
}

func (c *coder) hash(key string, toWrite object.Hash) object.Hash {
	var digits string
	if !toWrite.IsZero() {
		digits = toWrite.String()
	}
	value := c.value(key, digits)
	if c.err != nil || value == "-" {
		return object.Hash{}
	}
	h, err := object.ParseHash(value)
	if err != nil {
		c.fail("%v", err)
	}
	return h
}

func (c *coder) number(key string, toWrite uint64) uint64 {
	value := c.value(key, strconv.FormatUint(toWrite, 10))
	if c.err != nil || c.written != nil {
		return 0
	}
	n, err := strconv.ParseUint(value, 10, 64)
	if err != nil || strconv.FormatUint(n, 10) != value {
		c.fail("%q is not a decimal number", value)
	}
	return n
}

// decode is the inverse of encode. It accepts nothing that encode would not write.
func decode[R Record[R]](text []byte) (R, error) {
	var none R
	if len(text) > recordMaxBytes {
		return none, errors.New("file is too long")
	}
	r := coder{rest: string(text)}
	if got := r.number("aergo-ref", 0); r.err == nil && got != version {
		if got > version && (hasValidChecksum(text) || !hasFlippedVersion(text, got)) {
			return none, fmt.Errorf("%w: version %d, this program reads version %d", object.ErrLater, got, version)
		}
		r.fail("version %d is not known", got)
	}
	if got := r.value("kind", ""); r.err == nil && got != none.kind() {
		r.fail("kind %q, want %q", got, none.kind())
	}
	rec := none.fields(&r)
	covered := text[:len(text)-len(r.rest)]
	if got := r.value("crc", ""); r.err == nil && got != fmt.Sprintf("%08x", checksum(covered)) {
		r.fail("checksum does not match")
	}
	if r.err == nil && r.rest != "" {
		r.line++
		r.fail("text after the last line")
	}
	if r.err == nil {
		r.err = rec.check()
	}
	// A line with a hash of 64 zeros is not canonical, since the zero hash is written as "-".
	if r.err == nil && string(encode(rec)) != string(text) {
		r.err = errors.New("not in canonical format")
	}
	if r.err != nil {
		return none, r.err
	}
	return rec, nil
}

// hasValidChecksum reports whether a file ends with the checksum of the preceding text, as ref files of every
// version do.
func hasValidChecksum(text []byte) bool {
	at := bytes.LastIndex(text, []byte("crc "))
	return at >= 0 && string(text[at:]) == fmt.Sprintf("crc %08x\n", checksum(text[:at]))
}

// hasFlippedVersion reports whether a file that claims another version is really a version 1 file with one
// flipped bit, which can turn "1" into "3", "5" or "9".
func hasFlippedVersion(text []byte, claimed uint64) bool {
	return claimed < 10 && bits.OnesCount64(claimed^version) == 1 &&
		hasValidChecksum(bytes.Replace(text, fmt.Appendf(nil, "aergo-ref %d", claimed), []byte(fileHeader), 1))
}
