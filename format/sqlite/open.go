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
	"aergo/internal/hint"
)

// busyTimeout is how long to wait for another program's lock.
const busyTimeout = 5 * time.Second

// uri returns the SQLite URI of a file. The modeof parameter gives journals the file's permissions and owner,
// as SQLite's C library does. Otherwise they might expose the rows to other users, or lock out the database's
// own program.
func uri(path string) string {
	escaped := func(s string) string { return strings.ReplaceAll(url.QueryEscape(s), "+", "%20") }
	return "file:" + escaped(path) + "?modeof=" + escaped(path)
}

// connect opens an existing database, which may be in use.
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
		// A program that has opened the file through another hard link has its own write-ahead log, and two
		// logs corrupt a database. Exclusive mode fails if any other program has the file open with a log.
		err = db.Exec("PRAGMA locking_mode = EXCLUSIVE")
	}
	if err == nil {
		err = db.Exec("PRAGMA schema_version") // the first read recovers from a crash
	}
	if err != nil {
		_ = db.Close()
		return nil, err
	}
	if shared != nil { // modeof does not apply to a newly created -shm file
		_ = os.Chmod(path+"-shm", info.Mode().Perm())
		giveToOwner(path+"-shm", info)
	}
	return db, nil
}

func connectToRead(ctx context.Context, path string) (*sqlite3.Conn, error) {
	db, err := connect(ctx, path, busyTimeout, sqlite3.OPEN_READWRITE) // a hot journal has to be played back
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS) {
		db, err = connect(ctx, path, busyTimeout, sqlite3.OPEN_READONLY)
	}
	return db, explainError(ctx, path, err)
}

// Snapshot copies the committed content of a database that has a write-ahead log or a journal into a
// temporary file, and returns its path. The caller must remove the file. The path is empty if there is no
// log, so that the database file is complete.
func (Format) Snapshot(ctx context.Context, path string) (copied string, err error) {
	if !hasLog(path) {
		return "", nil
	}
	db, err := connectToRead(ctx, path)
	if err != nil {
		return "", err
	}
	defer func() { _ = db.Close() }() // nothing was written
	f, err := createScratch()
	if err != nil {
		return "", err
	}
	if err = explainError(ctx, path, db.Backup("main", uri(f.Name())+"&_pragma=synchronous(off)")); err == nil {
		_, err = f.WriteAt([]byte{1, 1}, 18) // mark the copy as having no write-ahead log
	}
	if err = errors.Join(err, f.Close()); err != nil {
		_ = os.Remove(f.Name())
		return "", err
	}
	return f.Name(), nil
}

// hasLog reports whether a database has a write-ahead log or a rollback journal with content.
func hasLog(path string) bool {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return false
	}
	wal, _ := headOf(path + "-wal")
	journal, _ := headOf(path + "-journal")
	return strings.HasPrefix(wal, walMagic) || strings.HasPrefix(journal, journalMagic)
}

// The first bytes of a write-ahead log, and of a journal whose database may have been written to.
const walMagic, journalMagic = "\x37\x7f\x06", "\xd9\xd5\x05\xf9\x20\xa1\x63\xd7"

// headOf returns the first 16 bytes of a file, which identify its kind.
func headOf(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	head, err := io.ReadAll(io.LimitReader(f, 16))
	return string(head), err
}

// createScratch creates an empty temporary file for a private database.
func createScratch() (*os.File, error) { return os.CreateTemp("", "aergo-*.sqlite") }

// checkKind refuses a file that is not a database. SQLite would treat a very short file as an empty database.
func checkKind(path string) error {
	head, err := headOf(path)
	if err == nil && head != "" && !(Format{}).Begins([]byte(head)) && !hasLog(path) {
		return ErrNoDatabase
	}
	return err
}

// ErrNoDatabase is returned for an existing file of another kind.
var ErrNoDatabase = hint.With(format.NewError(format.ErrFormat, "the existing file is not a database"),
	"choose another file: aergo export TABLE -o NEW.sqlite")

// otherTableHint is the hint for rows that do not fit the existing table.
const otherTableHint = "nothing was changed; to write the rows into a different table, run aergo export TABLE -o FILE --sheet NAME"

// diskFullHint is the hint for a write that may have failed for lack of space.
const diskFullHint = "free some disk space, both next to the database and in the temporary folder; df FILE ${TMPDIR:-/tmp} shows how much is left"

// refusalError returns an error that explains why the existing table cannot take the rows.
func refusalError(table, why string, args ...any) error {
	return hint.With(format.NewError(format.ErrRefused, "table %s: %s", table, fmt.Sprintf(why, args...)), otherTableHint)
}

// statementMessage returns the message of an SQLite error about a statement or its values. It returns false
// for other errors, such as errors about the file.
func statementMessage(err error) (said string, ok bool) {
	for _, code := range []sqlite3.ErrorCode{sqlite3.CONSTRAINT, sqlite3.MISMATCH, sqlite3.TOOBIG, sqlite3.ERROR} {
		if errors.Is(err, code) {
			return strings.TrimPrefix(strings.TrimPrefix(err.Error(), code.Error()+": "), "sqlite3: "), true
		}
	}
	return "", false
}

// explainError translates an SQLite error about a file into a clearer error. Other errors are returned
// unchanged.
func explainError(ctx context.Context, path string, err error) error {
	code, ok := errors.AsType[sqlite3.ErrorCode](err)
	if !ok {
		return err
	}
	var system syscall.Errno
	switch {
	case ctx.Err() != nil:
		return ctx.Err()
	case code == sqlite3.BUSY, code == sqlite3.LOCKED, code == sqlite3.PROTOCOL:
		return fmt.Errorf("%s: %w: nothing was changed", path, ErrLocked)
	case code == sqlite3.NOTADB:
		return ErrNoDatabase
	case code == sqlite3.CORRUPT:
		return hint.With(damagedError(err), "run sqlite3 FILE 'PRAGMA integrity_check' to see the damage")
	case errors.Is(err, sqlite3.READONLY_DIRECTORY):
		return &fs.PathError{Op: "write", Path: path + "-journal", Err: syscall.EACCES}
	case code == sqlite3.FULL:
		return hint.With(&fs.PathError{Op: "write", Path: path, Err: syscall.ENOSPC}, diskFullHint)
	case errors.As(err, &system):
		return &fs.PathError{Op: "write", Path: path, Err: system}
	case code == sqlite3.IOERR: // the library drops the cause
		return hint.With(&fs.PathError{Op: "write", Path: path, Err: syscall.EIO}, diskFullHint)
	case code == sqlite3.READONLY, code == sqlite3.PERM:
		return &fs.PathError{Op: "write", Path: path, Err: syscall.EACCES}
	}
	return &fs.PathError{Op: "write", Path: path, Err: err}
}

// recoverOutOfMemory turns the library's out-of-memory panic into an error. It must be deferred.
func recoverOutOfMemory(err *error) {
	cause := recover()
	if cause == nil {
		return
	}
	if !strings.Contains(fmt.Sprint(cause), "sqlite3: out of memory") {
		panic(cause)
	}
	*err = hint.With(format.NewError(format.ErrLimit, "a row is too large for SQLite's memory limit"), otherTableHint)
}
