package local

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"time"

	"aergo/internal/hint"
	"aergo/net/rpc"
	"aergo/repo"
	"aergo/repo/key"
)

// Names in a user's configuration.
const (
	HomeFolder     = "aergo"       // the usual home, in the folder for the user's configuration
	IdentityFile   = "identity"    // in the home; it holds the name of the usual identity
	knownPeersFile = "known_peers" // in the home; it holds the keys of the hosts that were met
	storesFolder   = "stores"      // in the home; it holds what was read from object stores
)

// User is the person or program that opens a repository. The zero value is the user who runs the program,
// with the identity and the keys that the command line uses unless environment variables say otherwise.
type User struct {
	// Home is the folder of the user's keys and known peers, AERGO_HOME for the command line.
	// If it is empty, it is the folder aergo where the system keeps the user's configuration.
	Home string
	// Identity is the name of the key that signs, AERGO_IDENTITY for the command line. If it is
	// empty, it is what the file identity in Home says, or the user's name.
	Identity string
	// Folder is where relative paths begin; if it is empty, the working folder.
	Folder string

	// Program is the program's name, and its version if there is one; if it is empty, the name of its file.
	// Verb is the command that it runs, if it has several. Others who wait for the repository see both.
	Program, Verb string
	// Args are recorded in the operation log; without them, the name of the operation is.
	Args []string
	// Whole makes all changes until Close one operation, which Undo takes back as a whole.
	Whole bool
	// Daemon marks the changes as the work of a daemon, which Undo refuses to take back.
	Daemon bool
	// Process is the ID of the process that holds the locks; 0 is this process.
	Process int
	// Wait is how long to wait for others who change the repository; nil is until they are done.
	Wait *time.Duration

	// Waiting is called when somebody else is changing the repository, with a description of them. Progress
	// is called now and then during long work. Note is called with a line that the user should see, and
	// Detail with one for verbose output. Each may be nil.
	Waiting  func(holder string)
	Progress func(repo.Progress)
	Note     func(line string)
	Detail   func(line string)

	// Getenv gives AERGO_TOKENS and AERGO_AUTHORITIES, for addresses with https://, AERGO_MDNS,
	// AERGO_ENCRYPTION_KEY and AERGO_PASSPHRASE_FILE, as os.Getenv does; nil gives none.
	Getenv func(name string) string
	// Passphrase is called for the passphrase of protected keys, unless a file has it. It may be nil, and may
	// be called several times.
	Passphrase func() (string, error)
	// Encrypt makes Init and Clone encrypt the new repository.
	Encrypt bool

	// Clock, Random and Edition are those of repo.Options. A daemon has its own.
	Clock   func() time.Time
	Random  io.Reader
	Edition *uint64
}

// withDefaults fills in what was left out.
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
	if u.Process == 0 {
		u.Process = os.Getpid()
	}
	return u, key.CheckName(u.Identity)
}

// ConfigHome returns the folder where the system keeps a user's configuration. A relative path in
// XDG_CONFIG_HOME is ignored, as its specification says. Where no variable names the user's home, as in many
// jobs, the system's list of users does.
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

// UsualIdentity returns the name of the identity that signs if none is given: what the file
// identity in a home says, else the user's name, else owner.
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
	name, err := userName()
	if err != nil || key.CheckName(name) != nil {
		return "owner", nil
	}
	return name, nil
}

// Options returns the options with which a repository acts for a user whose fields are all set, in the
// repository whose folder is at an absolute path.
func (u User) Options(path string) repo.Options {
	opts := u.options(path)
	opts.OpenPath = func(_ context.Context, typed string) (*repo.Repo, error) {
		other := u
		other.Progress = nil // which is about this repository
		return u.caller().OpenPath(typed, other.options)
	}
	opts.Dial = (&connector{user: u, repository: path, keys: opts.Keys}).dial
	return opts
}

func (u User) options(path string) repo.Options {
	opts := u.caller().Options(path, u.notes())
	opts.Clock, opts.Random, opts.Edition = u.Clock, u.Random, u.Edition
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

// Key returns the key of the user's identity. If it has none, one is made, and the user is notified.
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
		return keys.Load(ctx, u.Identity) // another command was faster
	}
	if err == nil && u.Note != nil {
		u.Note(fmt.Sprintf("created identity %s (key %s) in %s", u.Identity, made.Public().Short(), folder))
	}
	return made, err
}
