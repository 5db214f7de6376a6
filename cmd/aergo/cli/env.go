package cli

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/go-git/go-billy/v5"

	"aergo/cmd/aergo/ui"
	"aergo/internal/problem"
	"aergo/net/rpc"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/local"
	"aergo/repo/personname"
	"aergo/repo/store/backend"
	"aergo/repo/store/bucket"
)

// RepositoryFolder is the name of the folder that holds a repository, next to its working files.
const RepositoryFolder = rpc.RepositoryFolder

// App is the state that the commands of one process share.
type App struct {
	UI          *ui.Streams
	Env         Environment
	Args        []string // the command line, as typed
	CommandName string   // the command, such as "op log"

	// For undo, a command normally counts as one operation. Interactive is set by commands that run until the
	// user ends them; these commands record each change as a separate operation. Daemon is set by commands
	// that run unattended.
	Interactive, Daemon bool

	Folder string        // -C
	Wait   time.Duration // --wait

	DirectoryOf string // --of, for commands about a Directory
	Encrypt     bool   // --encrypt, for commands that make a repository
	Decrypt     bool   // --decrypt, for commands that give a repository to a host
	Source      string // the address that aergo clone copies

	Files FileRule
	After func(ctx context.Context, a *App, r repo.API) error // runs after each successful WithRepository callback
}

// WithRepository opens the current repository, runs fn on it, and closes it.
func (a *App) WithRepository(ctx context.Context, fn func(r repo.API) error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	path, err := a.Find()
	if err != nil {
		return err
	}
	user, done, err := a.User()
	if err != nil {
		return err
	}
	defer done()
	r, err := a.Open(ctx, path, user)
	if err != nil {
		return err
	}
	defer a.nameRowsIn(ctx, r)()
	err = fn(r)
	if err == nil && a.After != nil {
		err = a.After(ctx, a, r)
	}
	if err != nil {
		if lost := user.CheckToken(path); lost != nil && (LacksKey(err) || errors.Is(err, repo.ErrNotPermitted)) {
			err = WithHint(problem.HintOf(lost), err)
		}
		err = WithCompleted(ctx, r, withRowNames(ctx, r, explainMissingKey(ctx, r, user, err)))
	}
	return cmp.Or(err, r.Close())
}

// WithFolder is like WithRepository, but opens the repository's folder directly, even if a daemon serves it
// or it is damaged. The folder's locks keep other processes out.
func (a *App) WithFolder(ctx context.Context, fn func(r *repo.Repo) error) error {
	return a.WithStorage(func(_ string, files billy.Filesystem, opts repo.Options) error {
		r, err := repo.OpenDamaged(files, opts)
		if err != nil {
			return err
		}
		if err = fn(r); err != nil {
			err = WithCompleted(ctx, r, err)
		}
		return errors.Join(err, r.Close())
	})
}

// WithStorage runs fn with the path, the file system and the options of the current repository. It leaves
// closing the file system to fn.
func (a *App) WithStorage(fn func(path string, files billy.Filesystem, opts repo.Options) error) error {
	path, err := a.Find()
	if err != nil {
		return err
	}
	opts, done, err := a.Options(path)
	if err != nil {
		return err
	}
	defer done()

	files, err := a.RepositoryFiles(path)
	if err != nil {
		return err
	}
	return fn(path, files, opts)
}

// RememberRights follows a change of the Directory at an address. If the command runs in a clone of that
// repository, the clone learns of the change; see [repo.Repo.RememberRights].
func (a *App) RememberRights(ctx context.Context, address string) {
	_ = a.WithFolder(ctx, func(r *repo.Repo) error { // there may be no clone
		r.RememberRights(ctx, address)
		return nil
	})
}

// RepositoryFiles returns the file system of the repository whose folder is at path.
func (a *App) RepositoryFiles(path string) (billy.Filesystem, error) {
	return backend.Open(path, func(line string) { a.UI.Detail("%s", line) })
}

// Stat is os.Stat for a path that the user typed.
func (a *App) Stat(typed string) (os.FileInfo, error) {
	path, err := a.Path(typed)
	if err != nil {
		return nil, err
	}
	return os.Stat(path)
}

// Open opens the repository whose folder is at path, on behalf of the given user.
func (a *App) Open(ctx context.Context, path string, by local.User) (repo.API, error) {
	if a.Env.Open != nil {
		return a.Env.Open(ctx, path, by)
	}
	return local.Open(ctx, path, by)
}

// OpenFolder returns a file system rooted at path that supports syncing to disk.
func OpenFolder(path string) billy.Filesystem { return rpc.Folder(path) }

// Find returns the path of the nearest repository folder, searching upwards from the working directory or
// from -C.
func (a *App) Find() (string, error) {
	start, err := a.Path(".")
	if err != nil {
		return "", err
	}
	return local.Find(start)
}

// Path makes a path that the user typed absolute. A relative path is resolved against -C. It refuses an
// address, so that no command makes a folder such as s3: or git+https:.
func (a *App) Path(typed string) (string, error) {
	if filepath.IsAbs(typed) {
		return filepath.Clean(typed), nil
	}
	base := a.Folder
	if !filepath.IsAbs(base) {
		here, err := a.Env.WorkFolder()
		if err != nil {
			return "", err
		}
		if base, err = resolveTyped(here, base); err != nil {
			return "", err
		}
	}
	return resolveTyped(base, typed)
}

// Options returns the options for a repository that the caller opens itself. The caller calls
// done at the end.
func (a *App) Options(repository string) (opts repo.Options, done func(), err error) {
	user, done, err := a.User()
	if err != nil {
		return opts, nil, err
	}

	opts = user.Options(repository)
	if open := a.Env.OpenPath; open != nil {
		opts.OpenPath = func(ctx context.Context, typed string) (*repo.Repo, error) { return open(ctx, typed, user) }
	}
	return opts, done, nil
}

// User returns the person who runs the command, with notes and progress going to the terminal. The
// caller calls done at the end.
func (a *App) User() (u local.User, done func(), err error) {
	home, err := a.Home()
	if err != nil {
		return u, nil, err
	}
	identity, err := a.identity(home)
	if err != nil {
		return u, nil, err
	}
	folder, err := a.Path(".")
	if err != nil {
		return u, nil, err
	}
	bars := a.UI.Bars()
	u = a.Env.User(local.User{
		Home: home, Identity: identity, Folder: folder, Program: "aergo " + Version(), Verb: a.CommandName, Args: a.Args,
		Whole: !a.Interactive && !a.Daemon, Daemon: a.Daemon, Encrypt: a.Encrypt, Decrypts: a.Decrypt, Source: a.Source,
		Waiting:  func(holder string) { a.UI.Note("waiting for %s", holder) },
		Progress: func(p repo.Progress) { bars.Show(p.Phase, p.Done, p.Total) },
		Note:     func(line string) { a.UI.Note("%s", line) },
		Detail:   func(line string) { a.UI.Detail("%s", line) },
	})
	if a.Wait >= 0 {
		u.Wait = &a.Wait
	}
	return u, bars.Done, nil
}

// OwnKey returns the user, with the named identity, and its private key. An empty name means the signing
// identity. The key is created if there is none.
func (a *App) OwnKey(ctx context.Context, name string) (local.User, key.Private, error) {
	user, done, err := a.User()
	if err != nil {
		return user, key.Private{}, err
	}
	defer done()

	user.Identity = cmp.Or(name, user.Identity)
	private, err := user.Key(ctx)
	return user, private, err
}

// SilentUser is like User but prints no notes or progress, for work that does not own the terminal. Each
// change is logged as a separate operation.
func (a *App) SilentUser() (local.User, error) {
	u, done, err := a.User()
	if err != nil {
		return u, err
	}
	done()
	u.Waiting, u.Progress, u.Note, u.Detail = nil, nil, nil, nil
	u.Whole = false
	return u, nil
}

// User returns u with the environment variables, clock, source of randomness and passphrase prompt
// of e.
func (e Environment) User(u local.User) local.User {
	u.Getenv, u.Clock, u.Random = e.Getenv, e.Clock, e.Random
	u.Passphrase = e.Passphrase
	return u
}

// Options returns the options with which a daemon opens the repository at path on behalf of caller.
func (e Environment) Options(caller rpc.Caller, path string, notes rpc.Notes) repo.Options {
	return e.User(local.UserOf(caller, notes)).Options(path)
}

// Home returns the folder of the user's keys.
func (a *App) Home() (string, error) {
	if home := a.Env.Getenv("AERGO_HOME"); home != "" {
		if filepath.IsAbs(home) {
			return home, nil
		}
		here, err := a.Env.WorkFolder()
		return resolvePath(here, home), err
	}
	config, err := a.Env.ConfigHome()
	if err != nil {
		return "", Usagef("set AERGO_HOME to a folder for your keys", "cannot find a folder for your keys: %s", err)
	}
	return filepath.Join(config, local.HomeFolder), nil
}

// identity returns the name of the signing identity: AERGO_IDENTITY, the name in AERGO_KEY, the content of
// the identity file in home, or the operating system's user name, whichever exists first.
func (a *App) identity(home string) (string, error) {
	given, _, err := local.KeyFromEnvironment(a.Env.Getenv)
	if err != nil {
		return "", err
	}
	if name := cmp.Or(personname.Identity(a.Env.Getenv("AERGO_IDENTITY")), given); name != "" {
		return name, key.CheckName(name)
	}
	return local.UsualIdentity(home, a.Env.UserName)
}

// Environment is a command's access to its process and operating system.
type Environment struct {
	Getenv     func(name string) string
	WorkFolder func() (string, error)
	ConfigHome func() (string, error) // returns the user's configuration folder
	UserName   func() (string, error)
	Clock      func() time.Time // nil means the system clock
	NodeClock  func() time.Time // likewise, for the slots of networks, which must pass even if Clock stands still
	Random     io.Reader        // nil means the system's randomness
	Memory     *Memory          // nil disables memory tuning
	// Passphrase returns the passphrase of the user's keys, and AskSecret prompts for any other secret. Both
	// are nil without a terminal.
	Passphrase func() (string, error)
	AskSecret  func(prompt string) (string, error)
	// Open, if not nil, replaces local.Open. The aergo program leaves it nil.
	Open func(ctx context.Context, path string, by local.User) (repo.API, error)
	// OpenPath, if not nil, opens other repositories, such as linked ledgers, for App.Options. The aergo
	// program leaves it nil.
	OpenPath func(ctx context.Context, typed string, by local.User) (*repo.Repo, error)
}

// Address returns a repository's location in the form in which it is stored: an absolute path or a URL.
func (a *App) Address(typed string) (string, error) {
	if backend.IsStore(typed) {
		at, err := a.StoreAddress(typed)
		return at.String(), err
	}
	if strings.Contains(typed, "://") {
		return typed, backend.CheckNotGit(typed, "")
	}
	path, err := a.Path(typed)
	if err != nil {
		return "", cmp.Or(backend.CheckNotGit(typed, ""), err)
	}
	return path, backend.CheckNotGit(typed, path)
}

// Place returns the full form of a volume's location: an absolute path for a folder, or an address that
// includes the server for an object store.
func (a *App) Place(typed string) (string, error) {
	if !backend.IsStore(typed) {
		return a.Path(typed)
	}
	at, err := backend.ParseAddress(typed, a.Env.Getenv)
	return at.String(), err
}

// StoreAddress parses the address of an object store, a git remote or a site as the user typed it.
func (a *App) StoreAddress(typed string) (bucket.Address, error) {
	here, err := a.Path(".")
	if err != nil {
		return bucket.Address{}, err
	}
	return backend.ParseAddress(backend.Expand(typed, here), a.Env.Getenv)
}

// InNewRepository creates the folder for a new repository in dir, and runs fn with its path and the user's
// options. The user gets a key if they have none. It returns the folder's path, or removes the folder if fn
// fails.
func (a *App) InNewRepository(ctx context.Context, dir string, fn func(path string, opts repo.Options) error) (string, error) {
	user, done, err := a.User()
	if err != nil {
		return "", err
	}
	defer done()
	if dir, err = a.Path(dir); err != nil {
		return "", err
	}
	return local.Make(ctx, dir, user, fn)
}

// Input opens the named file, or standard input for "-".
func (a *App) Input(name string) (io.ReadCloser, error) {
	if name == "-" {
		return io.NopCloser(a.UI.In), nil
	}
	path, err := a.Path(name)
	if err != nil {
		return nil, err
	}
	return os.Open(path)
}

// ReadInput reads the named file, or standard input for "-". It stops one byte after maxBytes, so that the
// caller can detect an input that is too long.
func (a *App) ReadInput(name string, maxBytes int64) ([]byte, error) {
	in, err := a.Input(name)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	return io.ReadAll(io.LimitReader(in, maxBytes+1))
}
