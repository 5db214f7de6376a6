package postgres

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/go-git/go-billy/v5/memfs"
	"github.com/go-git/go-billy/v5/osfs"

	"aergo/internal/wake"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/server/postgres/command"
	"aergo/server/postgres/database"
)

const (
	codeDuplicateDatabase = "42P04"
	codeNoDatabase        = "3D000"
	codeDatabaseInUse     = "55006"
	codeTerminated        = "57P01"

	maxScratchDatabases = 64
	// dropPatience is how long DROP DATABASE waits for connections to end, as in Postgres. A client that has
	// just closed one does not wait for the server to notice.
	dropPatience = 5 * time.Second
)

// scratchDatabases are the databases that the clients of a local server have created, as test runners do.
// Each is a repository of its own in a temporary folder, with keys that exist only in memory. It is
// encrypted if the served repository is.
type scratchDatabases struct {
	own LocalRepository

	mu  sync.Mutex
	all map[string]*scratchDatabase
}

type scratchDatabase struct {
	repo   *repo.Repo
	folder string

	// users has the connections, with the functions that end them, and the open transactions.
	users map[*Login]bool
	left  wake.Signal // raised when a user leaves
}

// connect returns the database of a login, which is a scratch database or the served repository. ctx ends
// with the connection.
func (d *scratchDatabases) connect(ctx context.Context, login Login) (*database.Database, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	found := d.all[login.Database]
	if found == nil {
		db, err := d.own.database(login.Database)
		if err != nil {
			return nil, err
		}
		db.Others = d.list
		return db, nil
	}

	context.AfterFunc(ctx, d.use(found, &login))
	open := func(context.Context) (*repo.Repo, func(), error) {
		d.mu.Lock()
		defer d.mu.Unlock()
		if d.all[login.Database] != found {
			return nil, nil, errNoDatabase(login.Database)
		}
		return found.repo, d.use(found, new(login)), nil
	}
	return &database.Database{
		Name: database.Name{Repository: login.Database}, User: d.own.User, Open: open, Writer: database.PendingWriter{}, IsOwn: true,
		Others: d.list, MemoryBytes: ownMemoryBytes, WriteBytes: ownWriteBytes, Spills: true,
	}, nil
}

// use keeps a database from being dropped until release is called. The caller holds d.mu.
func (d *scratchDatabases) use(db *scratchDatabase, by *Login) (release func()) {
	db.users[by] = true
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		delete(db.users, by)
		db.left.Raise()
	}
}

func (d *scratchDatabases) list(context.Context) ([]string, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return append([]string{d.own.Name}, slices.Sorted(maps.Keys(d.all))...), nil
}

// isPermanent reports whether a name means the served repository, or a database that every Postgres has.
func (d *scratchDatabases) isPermanent(name string) bool {
	_, err := d.own.database(name)
	return err == nil || name == "template0" || name == "template1"
}

func (d *scratchDatabases) create(ctx context.Context, name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.all[name] != nil || d.isPermanent(name):
		return errorf(codeDuplicateDatabase, "choose another name", "database %.80q already exists", name)
	case len(d.all) == maxScratchDatabases:
		return errorf(codeLimit, "remove one with DROP DATABASE", "there are %d scratch databases already", len(d.all))
	}

	served, release, err := d.own.Open(ctx)
	if err != nil {
		return err
	}
	defer release()
	private, err := key.Generate(rand.Reader)
	if err != nil {
		return err
	}
	folder, err := os.MkdirTemp("", "aergo-scratch-")
	if err != nil {
		return err
	}
	const owner = "scratch"
	keys := key.NewKeyring(memfs.New()).With(owner, private)
	opts := repo.Options{Keys: keys, Identity: owner, DerivedPath: filepath.Join(folder, "derived"), Encrypt: served.Inside().Cipher() != nil}
	r, err := repo.Init(ctx, osfs.New(folder, osfs.WithBoundOS()), opts)
	if err != nil {
		return errors.Join(err, os.RemoveAll(folder))
	}
	d.all[name] = &scratchDatabase{repo: r, folder: folder, users: map[*Login]bool{}}
	return nil
}

// drop removes a database once it has no users, and reports whether it existed.
func (d *scratchDatabases) drop(ctx context.Context, c command.DropDatabase) (existed bool, err error) {
	patience := time.After(dropPatience)
	for {
		existed, left, err := d.tryDrop(c)
		if left == nil {
			return existed, err
		}
		select {
		case <-left: // look again
		case <-ctx.Done():
			return true, ctx.Err()
		case <-patience:
			return true, errorf(codeDatabaseInUse, "close its connections, or add WITH (FORCE)",
				"database %.80q is being accessed by other users", c.Name)
		}
	}
}

// tryDrop removes a database, unless it has users. Then it returns a channel that is closed when one leaves.
func (d *scratchDatabases) tryDrop(c command.DropDatabase) (existed bool, left <-chan struct{}, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	db := d.all[c.Name]
	switch {
	case db == nil:
		return false, nil, nil
	case len(db.users) == 0:
		delete(d.all, c.Name)
		return true, nil, db.remove()
	case c.Forces:
		for user := range db.users {
			user.End(errorf(codeTerminated, "connect to another database", "terminating connection due to administrator command"))
		}
	}
	return true, db.left.Next(), nil
}

func (db *scratchDatabase) remove() error {
	return errors.Join(db.repo.Close(), os.RemoveAll(db.folder))
}

// dropAll removes all databases, after the server's connections have ended.
func (d *scratchDatabases) dropAll() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, db := range d.all {
		_ = db.remove() // the folder is temporary, and nobody is left to tell
	}
	clear(d.all)
}

func errNoDatabase(name string) error {
	return errorf(codeNoDatabase, "SELECT datname FROM pg_database lists the databases", "database %.80q does not exist", name)
}

// checkMayDefineDatabase fails unless the session can run CREATE DATABASE or DROP DATABASE now.
func (s *session) checkMayDefineDatabase(verb string) error {
	switch {
	case s.server.scratch == nil:
		return errorf(codeUnsupported, "run tests against aergo sql --serve, which has scratch databases", "a daemon does not support %s", verb)
	case s.block.isExplicit || s.block.hasChanges():
		return errorf(codeInTransaction, "run COMMIT or ROLLBACK first", "%s cannot run inside a transaction block", verb)
	case s.settings.wantsReadOnly():
		return errReadOnlyTransaction()
	}
	return nil
}

func (s *session) createDatabase(ctx context.Context, c command.CreateDatabase) error {
	if err := s.checkMayDefineDatabase("CREATE DATABASE"); err != nil {
		return err
	}
	if err := s.server.scratch.create(ctx, c.Name); err != nil {
		return err
	}
	s.notice(levelNotice, errorf(codeDone, "", "%.80q is a scratch database: it is deleted when the server stops", c.Name))
	return nil
}

func (s *session) dropDatabase(ctx context.Context, c command.DropDatabase) error {
	if err := s.checkMayDefineDatabase("DROP DATABASE"); err != nil {
		return err
	}
	switch {
	case s.server.scratch.isPermanent(c.Name):
		return errorf(codeUnsupported, "use DROP TABLE for its tables", "only a database that CREATE DATABASE has made can be dropped")
	case c.Name == s.dbName:
		return errorf(codeDatabaseInUse, "connect to the database postgres", "cannot drop the currently open database")
	}

	existed, err := s.server.scratch.drop(ctx, c)
	switch {
	case existed:
		return err
	case !c.IfExists:
		return errNoDatabase(c.Name)
	}
	s.notice(levelNotice, errorf(codeDone, "", "database %.80q does not exist, skipping", c.Name))
	return nil
}
