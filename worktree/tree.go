package worktree

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"aergo/internal/problem"
	"aergo/ops/importer"
	"aergo/ops/importer/change"
	"aergo/repo"
	"aergo/repo/lock"
	"aergo/repo/state/key"
	"aergo/table"
	"aergo/table/normalize"
	"aergo/table/value"
)

var (
	// ErrPath says that a file cannot be tied to a table because of where it is.
	ErrPath = problem.New("files.path", "file cannot be a working file")
	// ErrUntied says that no table is tied to a file.
	ErrUntied = problem.New("files.untied", "file is not a working file")
)

// Errors about files that come from package importer.
var (
	ErrDisputed = change.ErrDisputed
	ErrMostRows = importer.ErrMostRows
	ErrZeros    = normalize.ErrZeros
	ErrKey      = importer.ErrKey
)

// Reading holds the settings for reading a file.
type Reading = importer.Reading

// Tree is the working files of one repository. It is not safe for concurrent use; several processes
// wait for each other.
type Tree struct {
	door   repo.Door
	root   *os.Root // the folder that holds the repository
	own    *os.Root // what is remembered of the files
	lock   lock.Lock
	record record
	text   []byte // of the record, as it was read or written last
	// Own says that the tables changed because the user discarded their own edits, which they may make again.
	Own   bool
	found map[string]*edits // what has been compared already, by path

	seen      map[string]Stamp    // what files were like when they were read, by path
	tieRows   map[string][]byte   // of the table of ties, by path, as they were read last
	elsewhere map[string]*os.Root // folders of files that do not lie below root
}

// Open returns the working files beside a repository, given its open door and its folder. command is shown to
// processes that wait for the lock.
func Open(door repo.Door, repository, command string) (*Tree, error) {
	root, err := os.OpenRoot(filepath.Dir(repository))
	if err != nil {
		return nil, err
	}
	t := &Tree{door: door, root: root, record: record{Version: version, Files: map[string]*written{}}, found: map[string]*edits{}, elsewhere: map[string]*os.Root{}}
	t.seen = map[string]Stamp{}
	own := filepath.Join(repository, ownFolder)
	t.lock = lock.NewFile(filepath.Join(own, lockFile), command)
	if t.own, err = os.OpenRoot(own); err == nil {
		err = t.load()
	} else if errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	if err != nil {
		return nil, errors.Join(err, t.Close())
	}
	return t, nil
}

// Close closes the folders, and leaves the door open.
func (t *Tree) Close() error {
	err := t.root.Close()
	for _, folder := range t.elsewhere {
		err = errors.Join(err, folder.Close())
	}
	if t.own != nil {
		err = errors.Join(err, t.own.Close())
	}
	return err
}

// Known says whether the clone remembers any files.
func (t *Tree) Known() bool { return len(t.record.Files) > 0 }

// update runs fn behind the lock, with which nobody else changes the record. It reads that again before, and
// saves it afterwards unless fn fails.
func (t *Tree) update(ctx context.Context, fn func() error) error {
	if err := t.begin(); err != nil {
		return err
	}
	release, err := t.lock.Acquire(ctx, nil)
	if err != nil {
		return err
	}
	defer release()

	if err := t.load(); err != nil {
		return err
	}
	if err := t.settle(ctx); err != nil {
		return err
	}
	if err := fn(); err != nil {
		return errors.Join(err, t.releaseAfterFailure())
	}
	if err := t.releaseUnused(); err != nil {
		return err
	}
	return t.save()
}

// releaseAfterFailure removes the markers of files that a failed command has not added after all.
func (t *Tree) releaseAfterFailure() error {
	if len(t.record.Claims) == 0 {
		return nil
	}
	if err := t.load(); err != nil {
		return err
	}
	if err := t.releaseUnused(); err != nil {
		return err
	}
	return t.writeRecord()
}

const (
	// steadyTries is how often what seems to be edited is looked at again.
	steadyTries = 5
	// steadyPatience bounds how long a reader waits for a process that writes files.
	steadyPatience = time.Second
)

// steady calls read, which compares files with the record and says whether all are unchanged. Another process
// may rewrite a file and then the record meanwhile, which looks like an edit or a missing copy. In that case
// read is called again.
func (t *Tree) steady(ctx context.Context, read func() (same bool, err error)) error {
	for tries := 1; ; tries++ {
		if err := t.settle(ctx); err != nil {
			return err
		}
		same, err := read()
		if same && err == nil || ctx.Err() != nil || tries == steadyTries || !t.isReplaced(ctx) {
			return err
		}
		if err := t.load(); err != nil {
			return err
		}
	}
}

// isReplaced says whether the record is another one than was read, once nobody is writing it.
func (t *Tree) isReplaced(ctx context.Context) bool {
	if t.own == nil {
		return false
	}
	patient, done := context.WithTimeout(ctx, steadyPatience)
	defer done()
	release, err := t.lock.Acquire(patient, nil)
	if err == nil { // else the caller has no right to the lock, or whoever has it does more than write files
		defer release()
	}
	now, err := t.own.ReadFile(recordFile)
	return (err == nil || errors.Is(err, fs.ErrNotExist)) && !bytes.Equal(now, t.text)
}

// ties returns the tables of the working files, by path.
func (t *Tree) ties(ctx context.Context) (map[string]string, error) {
	ties := map[string]string{}
	t.tieRows = map[string][]byte{}
	err := t.door.Rows(ctx, repo.TiesTable, "", func(row repo.Row) error {
		shows, _ := table.Lookup(row.Data, repo.TieField)
		path, err := key.Decode(row.Tuple)
		if name, ok := value.AsText(shows); ok && err == nil && len(path) == 1 {
			ties[path[0].String()], t.tieRows[path[0].String()] = string(name), slices.Clone(row.Data)
		}
		return err
	})
	if errors.Is(err, repo.ErrNoTable) || errors.Is(err, repo.ErrOtherTable) {
		err = nil
	}
	for name, w := range t.record.Files {
		if isElsewhere(name) {
			ties[name] = w.Table
		}
	}
	return ties, err
}

// paths returns the paths of ties in order.
func paths[T any](of map[string]T) []string { return slices.Sorted(maps.Keys(of)) }

// table returns a table with what is pending.
func (t *Tree) table(ctx context.Context, name string) (*importer.Table, error) {
	return importer.Open(ctx, t.door, name, "")
}

// place says when a table was as the copy of its file has it. It makes the cost of writing a file follow
// what has changed since, and not the table's size.
type place struct {
	Operation uint64 `json:"operation"`       // the last in the operation log
	Height    uint64 `json:"height"`          // of the head
	Block     string `json:"block,omitempty"` // the head, if nothing was pending
}

// place returns where the repository stands.
func (t *Tree) place(ctx context.Context) (p place, err error) {
	for entry, err := range t.door.Operations(ctx) {
		if err != nil {
			return p, err
		}
		p.Operation = entry.N
		break
	}
	st, err := t.door.Status(ctx)
	if p.Height = st.Height; st.Pending == 0 {
		p.Block = st.Head.String()
	}
	return p, err
}

// isCurrent says whether nothing but commits of what was pending has happened since a place. They leave
// the rows as they are.
func (t *Tree) isCurrent(ctx context.Context, since, now place) (bool, error) {
	commits := uint64(0)
	for entry, err := range t.door.Operations(ctx) {
		switch {
		case err != nil:
			return false, err
		case entry.N <= since.Operation:
			return entry.N == since.Operation && now.Height == since.Height+commits, nil
		case entry.Verb != "commit":
			return false, nil
		}
		commits++
	}
	return false, nil
}
