// Package backup copies a whole repository, while it is in use, from one place to another. A place is a
// folder, an object store, a git remote or an archive, so a backup, a restore and a move are all [Copy]. A
// copy holds the history, the Directory, proposals, pending and accepted transactions, drafts, settings and
// the undo log. A bundle holds only history, for transport as a file.
//
// Copying a damaged repository fails, and a copy never overwrites a repository. Private keys are not copied.
// Neither is a delegate's record of its votes: the copy would lack votes that other nodes have already
// received.
//
// Files are copied as they are stored, so the copy of an encrypted repository is encrypted with the
// repository's keys. No key is needed to verify a backup's checksums, to prune the backup or to restore it.
package backup

import (
	"context"
	"io"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/repo/key"
)

// Source is a repository to copy; see [FromRepository] and [FromArchive].
type Source interface {
	describe() (description, error)
	// each calls put for every file of one state of the repository.
	each(ctx context.Context, put putFunc) error
	// check reads a copy back. written names the packs that the destination did not have before.
	check(ctx context.Context, copied billy.Filesystem, written []string) error
}

// Destination is a place for a copy; see [ToFile], [ToSeries], [ToFolder] and [ToStore].
type Destination interface {
	// receive stores the files of j.from, calls j.check, and only then lets the copy count as one.
	receive(ctx context.Context, j *copyJob) error
}

// description is what a destination needs to know of a repository, and could not read without its key.
type description struct {
	Manifest              // without the files
	backedUp    time.Time // zero unless the copy is a restore
	isEncrypted bool
	keys        *key.Keyring // may be nil
	note        func(line string)
}

// storedFile is a file of a repository, as it is stored.
type storedFile struct {
	name    string
	content content
	bytes   int64
	isPack  bool   // the file is large, and grows only at its end
	sha256  string // empty unless it is known before the file is read
}

type content interface {
	io.Reader
	io.ReaderAt
}

// putFunc stores a file, and returns the SHA-256 of the bytes that the destination now has for it.
type putFunc func(f storedFile) (sha256 string, err error)

// Result describes a copy.
type Result struct {
	Archive     string // file name of the archive, if the copy is one
	Files       int
	Bytes       int64     // total size of the files
	CopiedBytes int64     // size of the files that the destination lacked
	Removed     int       // number of older backups that were removed
	Made        time.Time // the time of the state that was copied
	IsNode      bool      // the repository is a node of a network; see DelegateWarning
}

// Copy copies a repository. If it fails or is killed, the destination has no repository or backup that it did
// not have before.
func Copy(ctx context.Context, from Source, to Destination) (Result, error) {
	d, err := from.describe()
	if err != nil {
		return Result{}, err
	}
	j := &copyJob{from: from, description: d}
	j.out.Made, j.out.IsNode = j.Made, j.IsNode
	err = to.receive(ctx, j)
	return j.out, err
}

// copyJob is a copy that is being made.
type copyJob struct {
	description
	from    Source
	written []string // the packs that the destination lacked
	out     Result
}

// transfer calls store for each file. That reports whether it has written the file, or had it already.
func (j *copyJob) transfer(ctx context.Context, store func(f storedFile) (sha256 string, isNew bool, err error)) error {
	return j.from.each(ctx, func(f storedFile) (string, error) {
		if err := ctx.Err(); err != nil {
			return "", err
		}
		sum, isNew, err := store(f)
		if err != nil {
			return "", err
		}

		j.out.Files++
		j.out.Bytes += f.bytes
		if isNew {
			j.out.CopiedBytes += f.bytes
		}
		if isNew && f.isPack {
			j.written = append(j.written, f.name)
		}
		return sum, nil
	})
}

func (j *copyJob) check(ctx context.Context, copied billy.Filesystem) error {
	return j.from.check(ctx, copied, j.written)
}
