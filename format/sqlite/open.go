package sqlite

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/ncruces/go-sqlite3"

	"aergo/format"
)

// patience is how long a lock of another program is waited for.
const patience = 5 * time.Second

// uri names a file to SQLite. With modeof its journals get its permissions and owner, as those of SQLite's C
// library do: else they might show the rows to others, or shut its own program out.
func uri(path string) string {
	escaped := func(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }
	return "file:" + escaped(path) + "?modeof=" + escaped(path)
}

// connect opens a database that is there, which may be in use.
func connect(ctx context.Context, path string, wait time.Duration, flags sqlite3.OpenFlag) (*sqlite3.Conn, error) {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return nil, err
	}
	info, err := os.Stat(path)
	if err != nil {
		return nil, err
	}
	db, err := sqlite3.OpenFlags(uri(path), flags|sqlite3.OPEN_URI)
	if err != nil {
		return nil, err
	}
	db.SetInterrupt(ctx)
	err = db.BusyTimeout(wait)
	_, shared := os.Stat(path + "-shm")
	if err == nil && shared != nil && hasOtherNames(info) && flags == sqlite3.OPEN_READWRITE {
		// A program that has the file open by another name has a log of its own, and two logs destroy a
		// database. This mode fails unless nobody else has it open with a log.
		err = db.Exec("PRAGMA locking_mode = EXCLUSIVE")
	}
	if err == nil {
		err = db.Exec("PRAGMA schema_version") // the first read, which takes back what a crash has left
	}
	if err != nil {
		_ = db.Close()
		return nil, err
	}
	if shared != nil { // modeof does not cover this file, if it has just been made
		_ = os.Chmod(path+"-shm", info.Mode().Perm())
		giveToOwner(path+"-shm", info)
	}
	return db, nil
}

// Snapshot copies what is committed in a database with a log beside it into a temporary file, which the
// caller removes, and returns its path. That is empty if there is no log, so that the file says all.
func (Format) Snapshot(ctx context.Context, path string) (copied string, err error) {
	if !hasLog(path) {
		return "", nil
	}
	db, err := connect(ctx, path, patience, sqlite3.OPEN_READWRITE) // a hot journal has to be played back
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
		db, err = connect(ctx, path, patience, sqlite3.OPEN_READONLY)
	}
	if err != nil {
		return "", explainError(ctx, path, err)
	}
	defer func() { _ = db.Close() }() // nothing was written
	f, err := createScratch()
	if err != nil {
		return "", err
	}
	if err = explainError(ctx, path, db.Backup("main", uri(f.Name())+"&_pragma=synchronous(off)")); err == nil {
		_, err = f.WriteAt([]byte{1, 1}, 18) // the head says that no log is beside the copy
	}
	if err = errors.Join(err, f.Close()); err != nil {
		_ = os.Remove(f.Name())
		return "", err
	}
	return f.Name(), nil
}

// hasLog reports whether a database has changes beside it, or a journal with what it was before some.
func hasLog(path string) bool {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return false
	}
	wal, _ := headOf(path + "-wal")
	journal, _ := headOf(path + "-journal")
	return strings.HasPrefix(wal, walMagic) || strings.HasPrefix(journal, journalMagic)
}

// How a write-ahead log begins, and a journal once its database may have been written to.
const walMagic, journalMagic = "\x37\x7f\x06", "\xd9\xd5\x05\xf9\x20\xa1\x63\xd7"

// headOf returns as much of a file as shows its kind.
func headOf(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	head, err := io.ReadAll(io.LimitReader(f, 16))
	return string(head), err
}

// createScratch returns an empty file for a database that nobody else sees.
func createScratch() (*os.File, error) { return os.CreateTemp("", "aergo-*.sqlite") }

// checkKind refuses a file that is no database. SQLite would take a very short one for an empty database.
func checkKind(path string) error {
	head, err := headOf(path)
	if err == nil && head != "" && !(Format{}).Begins([]byte(head)) && !hasLog(path) {
		return errNoDatabase
	}
	return err
}

var errNoDatabase = hintError{
	format.NewError(format.ErrFormat, "the existing file is not a database"),
	"choose another file: aergo export TABLE -o NEW.sqlite",
}

// hintError is an error with advice of its own.
type hintError struct {
	error
	hint string
}

func (e hintError) Unwrap() error { return e.error }

// Hint says what to type.
func (e hintError) Hint() string { return e.hint }

// besideHint is for rows that do not fit into the table that is there.
const besideHint = "nothing was changed; to write the rows into a different table, run aergo export TABLE -o FILE --sheet NAME"

// roomHint is for a disk that does not take what is written.
const diskFullHint = "free some disk space, both next to the database and in the temporary folder; df FILE ${TMPDIR:-/tmp} shows how much is left"

// refusalError says why the table that is there cannot have the rows.
func refusalError(table, why string, args ...any) error {
	return hintError{format.NewError(format.ErrRefused, "table %s: %s", table, fmt.Sprintf(why, args...)), besideHint}
}

// statementMessage returns what SQLite says in an error that is about a statement or its values, not about
// the file.
func statementMessage(err error) (said string, ok bool) {
	for _, code := range []sqlite3.ErrorCode{sqlite3.CONSTRAINT, sqlite3.MISMATCH, sqlite3.TOOBIG, sqlite3.ERROR} {
		if errors.Is(err, code) {
			return strings.TrimPrefix(strings.TrimPrefix(err.Error(), code.Error()+": "), "sqlite3: "), true
		}
	}
	return "", false
}

// explainError returns what an error of SQLite's about a file means. Other errors stay as they are.
func explainError(ctx context.Context, path string, err error) error {
	var code sqlite3.ErrorCode
	if !errors.As(err, &code) {
		return err
	}
	var system syscall.Errno
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case code == sqlite3.BUSY, code == sqlite3.LOCKED, code == sqlite3.PROTOCOL:
		return fmt.Errorf("%s: %w: nothing was changed", path, ErrLocked)
	case code == sqlite3.NOTADB:
		return errNoDatabase
	case code == sqlite3.CORRUPT:
		return hintError{damagedError(err), "run sqlite3 FILE 'PRAGMA integrity_check' to see the damage"}
	case errors.Is(err, sqlite3.READONLY_DIRECTORY):
		return &fs.PathError{Op: "write", Path: path + "-journal", Err: syscall.EACCES}
	case code == sqlite3.FULL:
		return hintError{&fs.PathError{Op: "write", Path: path, Err: syscall.ENOSPC}, diskFullHint}
	case errors.As(err, &system):
		return &fs.PathError{Op: "write", Path: path, Err: system}
	case code == sqlite3.IOERR: // whose cause the library has not kept
		return hintError{&fs.PathError{Op: "write", Path: path, Err: syscall.EIO}, diskFullHint}
	case code == sqlite3.READONLY, code == sqlite3.PERM:
		return &fs.PathError{Op: "write", Path: path, Err: syscall.EACCES}
	}
	return &fs.PathError{Op: "write", Path: path, Err: err}
}

// recoverOutOfMemory turns the panic by which the library says that its memory is used up into an error. It
// is deferred.
func recoverOutOfMemory(err *error) {
	cause := recover()
	if cause == nil {
		return
	}
	if !strings.Contains(fmt.Sprint(cause), "sqlite3: out of memory") {
		panic(cause)
	}
	*err = hintError{format.NewError(format.ErrLimit, "a row is too large for SQLite's memory limit"), besideHint}
}
