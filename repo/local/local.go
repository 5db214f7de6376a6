package local

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"

	"aergo/net/rpc"
	"aergo/ops/admin"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/crypt"
	"aergo/repo/durable"
	"aergo/repo/lock"
	"aergo/repo/store/backend"
	"aergo/repo/store/bucket"
)

// Open opens the repository that contains dir: the repository in dir itself, or else in the nearest parent
// folder. The error wraps repo.ErrNoRepository if there is none.
func Open(ctx context.Context, dir string, by User) (repo.API, error) {
	by, err := by.withDefaults()
	if err != nil {
		return nil, err
	}
	path, err := Find(by.absPath(dir))
	if err != nil {
		return nil, err
	}
	served, err := rpc.Dial(ctx, path, by.caller(), by.notes())
	if err == nil {
		return served, nil
	}
	if !errors.Is(err, rpc.ErrNoServer) {
		return nil, err
	}
	files, err := backend.Open(path, by.Detail)
	if err != nil {
		return nil, err
	}
	if folder, ok := files.(*bucket.FS); ok && by.Whole { // a single command
		folder.PromiseOneWriter()
	}
	r, err := repo.Open(files, by.Options(path))
	if err != nil {
		return nil, err
	}
	return r, nil
}

// Find returns the path of the nearest .aergo folder, in the absolute path given or in one of its parents.
// The error wraps repo.ErrNoRepository if there is none.
func Find(path string) (string, error) {
	if filepath.Base(path) == rpc.RepositoryFolder {
		path = filepath.Dir(path)
	}
	for at := path; ; at = filepath.Dir(at) {
		found := filepath.Join(at, rpc.RepositoryFolder)
		info, err := os.Stat(found)
		if err == nil && info.IsDir() {
			return found, nil
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return "", err
		}
		if at == filepath.Dir(at) {
			return "", fmt.Errorf("%s: %w, nor in any parent folder", path, repo.ErrNoRepository)
		}
	}
}

// Init creates an empty repository in folder, creating the folder if necessary. The user's identity owns the
// repository, and gets a key if it has none.
func Init(ctx context.Context, folder string, by User) (repo.API, error) {
	var made *repo.Repo
	_, err := Make(ctx, folder, by, func(path string, opts repo.Options) (err error) {
		made, err = repo.Init(ctx, durable.Disk(path), opts)
		return err
	})
	if err != nil {
		return nil, err
	}
	return made, nil
}

// InitFrom is like Init, but takes the new ledger's initial settings from a founding file.
func InitFrom(ctx context.Context, folder string, by User, file *admin.FoundingFile) (repo.API, error) {
	var made *repo.Repo
	_, err := Make(ctx, folder, by, func(path string, opts repo.Options) (err error) {
		made, err = repo.InitFrom(ctx, durable.Disk(path), opts, admin.LedgerRequest{File: file})
		return err
	})
	if err != nil {
		return nil, err
	}
	return made, nil
}

// Join connects a folder to an existing repository in an object store. It checks the server before writing
// anything.
func Join(ctx context.Context, at bucket.Address, dir string, by User) (repo.API, error) {
	r, _, err := join(ctx, at, dir, by, false)
	return r, err
}

// InitIn is like Join, but creates the repository as Init does if there is none yet; made is then true.
func InitIn(ctx context.Context, at bucket.Address, dir string, by User) (r repo.API, made bool, err error) {
	return join(ctx, at, dir, by, true)
}

func join(ctx context.Context, at bucket.Address, dir string, by User, mayMake bool) (r repo.API, made bool, err error) {
	_, err = Make(ctx, dir, by, func(path string, opts repo.Options) error {
		there, err := backend.StoreOf(path)
		if err != nil {
			return err
		}
		if own, err := repo.OpenDamaged(durable.Disk(path), opts); err == nil {
			return errors.Join(repo.ErrExists, own.Close())
		} else if there != nil || !errors.Is(err, repo.ErrNoRepository) {
			return repo.ErrExists
		}
		if err := backend.CheckServer(ctx, at); err != nil {
			return err
		}
		if err := backend.SetStore(path, at); err != nil {
			return err
		}
		files, err := backend.Open(path, by.Detail)
		if err != nil {
			return err
		}
		opened, err := repo.Open(files, opts)
		if mayMake && errors.Is(err, repo.ErrNoRepository) {
			made = true
			opened, err = repo.Init(ctx, files, opts)
		}
		if err != nil {
			return errors.Join(err, backend.UnsetStore(path))
		}
		r = opened
		return nil
	})
	return r, made, err
}

// Clone creates a repository in folder, as Init does, by copying the repository whose path or address is in
// req.
func Clone(ctx context.Context, folder string, by User, req repo.CloneRequest) (repo.API, repo.CloneResult, error) {
	var made *repo.Repo
	var cloned repo.CloneResult
	by.Source = req.From
	_, err := Make(ctx, folder, by, func(path string, opts repo.Options) (err error) {
		made, cloned, err = repo.Clone(ctx, durable.Disk(path), opts, req)
		return err
	})
	if err != nil {
		return nil, repo.CloneResult{}, err
	}
	return made, cloned, nil
}

// Make prepares a new repository in folder. It gives the user's identity a key if it has none, and calls fn
// with the path of the .aergo folder and the user's options. If fn fails, the folders that Make created are
// removed, except for the data that an interrupted transfer has saved for the next attempt.
func Make(ctx context.Context, folder string, by User, fn func(path string, opts repo.Options) error) (string, error) {
	by, err := by.withDefaults()
	if err != nil {
		return "", err
	}
	if by.getenv(keyVariable) == "" {
		by = by.withTokenKey(by.Identity, by.Source)
	}
	path := filepath.Join(by.absPath(folder), rpc.RepositoryFolder)

	// Two commands that create one folder take turns, or the one that fails would remove the other's work.
	// The lock lies in the home, since the folder comes and goes. An account need not have a home.
	turn := filepath.Join(by.Home, fmt.Sprintf("creating-%08x.lock", crc32.ChecksumIEEE([]byte(path))))
	_ = os.MkdirAll(by.Home, 0o700)
	if release, err := lock.NewFile(turn, "a command that creates this repository").Acquire(ctx, by.Waiting); err == nil {
		defer os.Remove(turn)
		defer release()
	}
	return path, inNewFolder(path, func() error {
		_, missing := by.Keys().Public(ctx, by.Identity)
		if _, err := by.Key(ctx); err != nil {
			return err
		}
		opts := by.Options(path)
		if root := crypt.HostAbove(path); root != "" {
			host, _, err := crypt.Load(durable.Disk(root), crypt.HostKeyFile, opts.Keys.Identities)
			if err != nil {
				return fmt.Errorf("host %s: %w", root, err)
			}
			opts.Encrypt, opts.Recipients = true, host.Recipients()
		}
		if by.Encrypt { // create the encryption key first, so that a clone encrypts its spool
			if _, err := plumbing.EnsureIdentities(opts.Keys, by.Note); err != nil {
				return err
			}
		}
		if err := fn(path, opts); err != nil {
			if missing != nil {
				return by.explainStranger(err)
			}
			return err
		}
		HideFromGit(path)
		if !by.tokenKey.IsZero() {
			return durable.Replace(durable.Disk(path), signerFile, fmt.Appendln(nil, by.Identity, by.tokenKey.Public(), by.Source), 0o666)
		}
		return nil
	})
}

// HideFromGit makes git ignore the new .aergo folder at path. The repository works without that, so a failure
// is ignored.
func HideFromGit(path string) {
	_ = os.WriteFile(filepath.Join(path, plumbing.GitIgnoreFile), []byte("*\n"), 0o666)
}

// absPath resolves a path against u.Folder, unless it is absolute.
func (u User) absPath(typed string) string {
	if filepath.IsAbs(typed) {
		return filepath.Clean(typed)
	}
	return filepath.Join(u.Folder, typed)
}

// inNewFolder creates the private folder path and its missing parents, and calls fn. If fn fails, it removes
// the folders that it created, and the content of path if that was new. The data that an interrupted transfer
// has saved (repo.SpoolFolder) is kept for the next attempt.
func inNewFolder(path string, fn func() error) error {
	var made []string // deepest first
	for at := path; ; at = filepath.Dir(at) {
		if _, err := os.Lstat(at); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		made = append(made, at)
	}
	err := durable.MakeOwnFolder(path)
	if err == nil {
		err = fn()
	}
	if err != nil && len(made) > 0 && !errors.Is(err, plumbing.ErrExists) { // another account may have been faster
		_ = removeAllExcept(path, repo.SpoolFolder)
		for _, at := range made[1:] {
			_ = os.Remove(at) // fails if another process has put files there
		}
	}
	return err
}

// removeAllExcept removes the folder path and its content, except for the subfolder kept if that is not
// empty.
func removeAllExcept(path, kept string) error {
	entries, err := os.ReadDir(path)
	for _, e := range entries {
		if e.Name() == kept {
			_ = os.Remove(filepath.Join(path, kept)) // succeeds only if it is empty
			continue
		}
		err = errors.Join(err, os.RemoveAll(filepath.Join(path, e.Name())))
	}
	return errors.Join(err, os.Remove(path))
}
