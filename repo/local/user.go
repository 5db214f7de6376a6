package local

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"aergo/internal/hint"
	"aergo/net/rpc"
	"aergo/ops/synced"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/store/backend"
)

// Names of the files and folders that hold a user's configuration.
const (
	HomeFolder     = "aergo"       // the default home, in the user's configuration folder
	IdentityFile   = "identity"    // in the home; holds the name of the default identity
	knownPeersFile = "known_peers" // in the home; holds the keys of previously contacted hosts
	storesFolder   = "stores"      // in the home; caches data read from object stores
)

// User is the person or program that opens a repository. The zero value is the user who runs the program,
// with the identity and the keys that the command line uses unless environment variables say otherwise.
type User struct {
	// Home is the folder of the user's keys and known peers; the command line sets it from AERGO_HOME. If it
	// is empty, it is the folder aergo in the user's configuration folder.
	Home string
	// Identity is the name of the key that signs; the command line sets it from AERGO_IDENTITY. If it is
	// empty, it is read from IdentityFile in Home, or else is the user's login name.
	Identity string
	// Folder is the base of relative paths. If it is empty, the current directory is used.
	Folder string

	// Program is the program's name, optionally with its version; the default is the name of its executable.
	// Verb is the subcommand that it runs, if any. Processes that wait for the repository's lock are shown
	// both.
	Program, Verb string
	// Args are recorded in the operation log. If they are empty, the name of the operation is recorded
	// instead.
	Args []string
	// Whole makes all changes until Close one operation, which Undo takes back as a whole.
	Whole bool
	// Daemon marks the changes as the work of a daemon, which Undo refuses to take back.
	Daemon bool
	// Process is the ID of the process that holds the locks; 0 is this process.
	Process int
	// Wait is how long to wait for other processes that are changing the repository; nil means no limit.
	Wait *time.Duration

	// Waiting is called with a description of the lock's holder when another process is changing the
	// repository. Progress is called periodically during long operations. Note is called with a line that the
	// user should see, and Detail with a line of verbose output. Each may be nil.
	Waiting  func(holder string)
	Progress func(repo.Progress)
	Note     func(line string)
	Detail   func(line string)

	// Getenv looks up environment variables, like os.Getenv: AERGO_TOKENS and AERGO_AUTHORITIES for https://
	// addresses, AERGO_MDNS, AERGO_KEY, AERGO_ENCRYPTION_KEY and AERGO_PASSPHRASE_FILE. If it is nil, all are
	// treated as unset.
	Getenv func(name string) string
	// Passphrase is called for the passphrase of protected keys, unless AERGO_PASSPHRASE_FILE is set. It may
	// be nil, and may be called several times.
	Passphrase func() (string, error)
	// Encrypt makes Init and Clone encrypt the new repository.
	Encrypt bool
	// Decrypts lets CreateFrom give an encrypted repository to a host.
	Decrypts bool
	// Source is the address that Make is to clone, if any. A token for it takes the place of a key file.
	Source string

	// Clock and Random are as in repo.Options. A daemon uses its own values.
	Clock  func() time.Time
	Random io.Reader

	tokenIdentity string      // the name under which the keyring has tokenKey
	tokenKey      key.Private // zero unless the user signs with a token
}

// withDefaults returns u with defaults in its unset fields.
func (u User) withDefaults() (User, error) {
	var err error
	if u.Home == "" {
		config, err := ConfigHome()
		if err != nil {
			return u, hint.With(fmt.Errorf("cannot find a folder for your keys: %w", err), "set AERGO_HOME to a folder that you can write")
		}
		u.Home = filepath.Join(config, HomeFolder)
	}
	if u.Home, err = filepath.Abs(u.Home); err != nil {
		return u, err
	}
	given, _, err := KeyFromEnvironment(u.getenv)
	if err != nil {
		return u, err
	}
	u.Identity = cmp.Or(u.Identity, given)
	if u.Identity == "" {
		if u.Identity, err = UsualIdentity(u.Home, userName); err != nil {
			return u, err
		}
	}
	if u.Folder, err = filepath.Abs(u.Folder); err != nil {
		return u, err
	}
	if u.Program == "" {
		program, err := os.Executable()
		if err != nil {
			return u, err
		}
		u.Program = filepath.Base(program)
	}
	u.Process = cmp.Or(u.Process, os.Getpid())
	return u, key.CheckName(u.Identity)
}

// ConfigHome returns the folder where the system keeps a user's configuration. A relative path in
// XDG_CONFIG_HOME is ignored, as its specification says. If no variable names the user's home, as in many
// scheduled jobs, the home is looked up in the system's user database.
func ConfigHome() (string, error) {
	config, err := os.UserConfigDir()
	if err == nil {
		return config, nil
	}
	home, homeErr := os.UserHomeDir()
	if homeErr != nil {
		u, userErr := user.Current()
		if userErr != nil || !filepath.IsAbs(u.HomeDir) {
			return "", err
		}
		home = u.HomeDir
	}
	return filepath.Join(home, ".config"), nil
}

func userName() (string, error) {
	u, err := user.Current()
	if err != nil {
		return "", err
	}
	return u.Username, nil
}

// UsualIdentity returns the name of the default signing identity. This is the content of IdentityFile in home
// if that file exists, otherwise it is made from the user's login name, and without that it is "owner".
func UsualIdentity(home string, userName func() (string, error)) (string, error) {
	data, err := os.ReadFile(filepath.Join(home, IdentityFile))
	if err == nil {
		name := strings.TrimSpace(string(data))
		if err := key.CheckName(name); err != nil {
			return "", fmt.Errorf("%s: %w", filepath.Join(home, IdentityFile), err)
		}
		return name, nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	login, err := userName()
	if err != nil || login == "" {
		return anonymous, nil
	}
	name := identityOfLogin(login)
	hasKey := func(name string) bool {
		_, err := os.Stat(filepath.Join(home, rpc.KeysFolder, name+".key"))
		return err == nil
	}
	if name != login && hasKey(anonymous) && !hasKey(name) { // aergo 0.4 gave such users that name
		return anonymous, nil
	}
	return name, nil
}

const anonymous = "owner"

// identityOfLogin makes a valid name from a login: OFFICE\José Ruiz becomes Jose-Ruiz. A login in another
// script gets a name from its hash, so that two people still differ.
func identityOfLogin(login string) string {
	login = login[strings.LastIndexByte(login, '\\')+1:]
	name := strings.Map(func(c rune) rune {
		switch {
		case c == ' ':
			return '-'
		case key.CheckName("a"+string(c)) != nil:
			return -1
		}
		return c
	}, norm.NFD.String(login))
	if key.CheckName(name) != nil {
		return fmt.Sprintf("user-%.3x", sha256.Sum256([]byte(login)))
	}
	return name
}

// Options returns the options for opening a repository as the user u. path is the absolute path of the
// repository's folder. All fields of u that have defaults must be set.
func (u User) Options(path string) repo.Options {
	identity, _, address := readSigner(path)
	u = u.withTokenKey(identity, address)
	opts := u.options(path)
	opts.OpenPath = func(ctx context.Context, typed string) (*repo.Repo, error) {
		other := u
		other.Progress = nil // progress is reported only for the repository at path
		r, err := u.caller().OpenPath(typed, other.options)
		if errors.Is(err, repo.ErrNoRepository) {
			return nil, cmp.Or(backend.CheckNotGit(typed, u.absPath(typed)), err)
		}
		if err == nil && u.Note != nil && len(synced.Glance(ctx, r.Inside())) > 0 {
			u.Note("commits may be hidden in a sync client's conflicted copies; run aergo -C " + hint.Quote(typed) + " fsck --repair")
		}
		return r, err
	}
	opts.Dial = (&connector{user: u, repository: path, keys: opts.Keys}).dial
	return opts
}

func (u User) options(path string) repo.Options {
	opts := u.caller().Options(path, u.notes())
	opts.Clock, opts.Random = u.Clock, u.Random
	opts.Keys = u.Keys()
	opts.Encrypt = u.Encrypt
	return opts
}

// UserOf returns the user who has called a daemon, with the callbacks that they asked for. It is only for
// daemons, and may change.
func UserOf(c rpc.Caller, notes rpc.Notes) User {
	u := User{
		Home: c.Home, Identity: c.Identity, Folder: c.Folder, Program: c.Program, Verb: c.Verb, Args: c.Args, Process: c.Process,
		Whole: c.Whole, Daemon: c.Daemon,
		Waiting: notes.Waiting, Progress: notes.Progress, Note: notes.Note, Detail: notes.Detail,
	}
	if c.Wait >= 0 {
		u.Wait = new(time.Duration(c.Wait))
	}
	return u
}

func (u User) caller() rpc.Caller {
	c := rpc.Caller{
		Home: u.Home, Identity: u.Identity, Folder: u.Folder, Program: u.Program, Verb: u.Verb, Args: u.Args, Process: u.Process, Wait: -1,
		Whole: u.Whole, Daemon: u.Daemon,
	}
	if u.Wait != nil {
		c.Wait = rpc.Timeout(max(0, *u.Wait))
	}
	return c
}

func (u User) notes() rpc.Notes {
	return rpc.Notes{Waiting: u.Waiting, Progress: u.Progress, Note: u.Note, Detail: u.Detail}
}

// Key returns the key of the user's identity. If the identity has no key, Key creates one and notifies the
// user.
func (u User) Key(ctx context.Context) (key.Private, error) {
	u, err := u.withDefaults()
	if err != nil {
		return key.Private{}, err
	}
	folder := filepath.Join(u.Home, rpc.KeysFolder)
	keys := u.Keys()
	found, err := keys.Load(ctx, u.Identity)
	if !errors.Is(err, key.ErrNoKey) {
		return found, err
	}
	made, err := keys.Create(ctx, u.Identity, u.Random)
	if errors.Is(err, key.ErrExists) {
		return keys.Load(ctx, u.Identity) // another command created the key first
	}
	if err == nil && u.Note != nil {
		u.Note(fmt.Sprintf("created identity %s (key %s) in %s", u.Identity, made.Public().Short(), folder))
	}
	return made, err
}
