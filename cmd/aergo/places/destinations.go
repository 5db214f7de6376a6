package places

import (
	"context"
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"aergo/cmd/aergo/cli"
	"aergo/consensus/directory"
	"aergo/net/transfer"
	"aergo/ops/access"
	"aergo/ops/backup"
	"aergo/ops/blobstore"
	"aergo/ops/plumbing"
	"aergo/repo"
	"aergo/repo/durable"
	"aergo/repo/local"
	"aergo/repo/lock"
	"aergo/repo/store/backend"
	"aergo/repo/store/bucket"
)

// Result describes a copy. Of one on a host, only Place and Made are known.
type Result struct {
	backup.Result
	Place string // the address of the copy; for a folder, the repository's own folder in it
}

// CopyTo copies the repository to a host, an object store, a git remote or a folder. group is the Unix group
// for the copy of a shared folder.
func (s Source) CopyTo(ctx context.Context, address string, group int) (out Result, err error) {
	switch {
	case group != durable.KeepGroup && (backend.IsStore(address) || IsHost(address)):
		return Result{}, cli.Usagef("leave out --group", "only the files in a folder have a group")
	case s.archive != nil:
		return s.restoreTo(ctx, address, group)
	case IsHost(address):
		out, err = s.copyToHost(ctx, address)
	default:
		out, err = s.copyExactly(ctx, address, group)
	}
	if err != nil {
		return out, err
	}
	return out, s.tellRights(ctx, address)
}

// copyExactly is CopyTo for a place that holds files.
func (s Source) copyExactly(ctx context.Context, address string, group int) (Result, error) {
	if backend.IsStore(address) {
		return s.copyToStore(ctx, address)
	}

	folder, err := s.app.Path(address) // refuses any other address
	if err != nil {
		return Result{}, err
	}
	if err := CheckOutside(folder); err != nil {
		return Result{}, err
	}
	if numbers, _ := backup.SeriesNumbers(durable.Disk(folder)); len(numbers) > 0 && folder != s.address {
		return Result{}, cli.WithHint("choose another folder; to add a backup there, run aergo backup DIR/",
			fmt.Errorf("%s: %w: the folder holds backups", folder, repo.ErrExists))
	}
	own := filepath.Join(folder, cli.RepositoryFolder)
	made, err := backup.Copy(ctx, s.files(), backup.ToFolder(own, group))
	if err != nil {
		return Result{}, err
	}
	local.HideFromGit(own)
	if made.IsNode {
		s.app.UI.Note("this is a node of a network: %s", backup.DelegateWarning)
	}
	return Result{made, own}, nil
}

func (s Source) files() backup.Source {
	switch {
	case s.archive != nil:
		return backup.FromArchive(s.archive)
	case s.succeeds != nil:
		return backup.FromSuccessor(s.inside(), s.succeeds.Genesis, s.address, s.backedUp)
	}
	return backup.FromRepository(s.inside())
}

// CheckOutside refuses a path for a backup that is inside a repository.
func CheckOutside(path string) error {
	if !slices.Contains(strings.Split(filepath.ToSlash(path), "/"), cli.RepositoryFolder) {
		return nil
	}
	return cli.Usagef("choose a place outside it, as in aergo backup /media/usb/ledger.backup",
		"%s is inside the repository, and would be lost with it", path)
}

// BackUpToFile copies the repository to a backup file, which replaces an earlier one.
func (s Source) BackUpToFile(ctx context.Context, path string) (Result, error) {
	if err := CheckOutside(path); err != nil {
		return Result{}, err
	}
	made, err := backup.Copy(ctx, s.files(), backup.ToFile(cli.OpenFolder(filepath.Dir(path)), filepath.Base(path)))
	s.noteNodeKeys(made, err)
	return Result{made, path}, err
}

// noteNodeKeys warns that the backup of a node's repository does not bring its machine back.
func (s Source) noteNodeKeys(made backup.Result, err error) {
	if err == nil && made.IsNode {
		s.app.UI.Note("this backup lacks the keys of the delegate and of its daemon; aergo daemon backup saves a whole node")
	}
}

// BackUpToSeries adds a backup to a folder of backups, and keeps the newest keep of them, or all if that is
// 0. It holds the folder's lock, since two backups at once would take the same number and remove each other's
// new packs.
func (s Source) BackUpToSeries(ctx context.Context, path string, keep int) (Result, error) {
	if err := CheckOutside(path); err != nil {
		return Result{}, err
	}
	unlock, err := lock.AcquireFile(ctx, filepath.Join(path, "lock"), "aergo backup", 0o700)
	if err != nil {
		return Result{}, err
	}
	defer unlock()
	made, err := backup.Copy(ctx, s.files(), backup.ToSeries(cli.OpenFolder(path), keep))
	s.noteNodeKeys(made, err)
	return Result{made, filepath.Join(path, made.Archive)}, err
}

func (s Source) copyToStore(ctx context.Context, address string) (Result, error) {
	at, err := backend.ParseStored(address)
	if err != nil {
		return Result{}, err
	}
	if err := backend.CheckServer(ctx, at); err != nil {
		return Result{}, err
	}
	user, done, err := s.app.User()
	if err != nil {
		return Result{}, err
	}
	defer done()

	files := backend.OpenRemote(at, bucket.Options{GitFolder: user.Folder}, nil)
	opts := plumbing.Options{Actor: access.LocalUser(), Keys: user.Keys(), Objects: blobstore.OpenObjects, Note: user.Note}
	made, err := backup.Copy(ctx, s.files(), backup.ToStore(files, opts))
	if errors.Is(err, repo.ErrExists) {
		err = cli.WithHint("choose an empty place; aergo clone shows what this one holds", fmt.Errorf("%s: %w", address, err))
	}
	return Result{made, address}, errors.Join(err, files.Close())
}

func (s Source) copyToHost(ctx context.Context, address string) (out Result, err error) {
	user, done, err := s.app.User()
	if err != nil {
		return out, err
	}
	defer done()
	r := s.inside()
	out.Place, out.Made = address, r.Opts.Clock()
	err = local.CreateFrom(ctx, address, user, transfer.Origin{Remote: repo.AsRemote(s.repo), BackedUp: s.backedUp})
	if err != nil {
		return out, err
	}

	d, err := r.CurrentDirectory(ctx)
	if err != nil {
		return out, err
	}
	if slices.ContainsFunc(d.Grants(), func(g directory.Grant) bool { return strings.HasPrefix(g.Subject, directory.RolePrefix) }) {
		s.app.UI.Note("if the host has a team with the name of a role, the role's members have got its grants by name")
	}
	if s.succeeds != nil { // withSuccessor warns
		return out, nil
	}
	return out, warnOfPrivateFiles(ctx, s.app, s.repo)
}

// IsClone reports whether the repository is a clone, which lacks its origin's people and proposals.
func (s Source) IsClone() bool {
	return s.repo != nil && isCloneBy(s.inside().Config())
}

func isCloneBy(c plumbing.Config) bool {
	return !c.Shared && !c.Network && c.Remotes[repo.DefaultRemote] != ""
}

// HowToClose says how to make the repository's place refuse syncs, after a copy has taken over. It is empty
// for a backup or a clone.
func (s Source) HowToClose() string {
	url, isGit := strings.CutPrefix(s.address, "git+")
	switch {
	case s.archive != nil || s.IsClone():
		return ""
	case s.succeeds != nil:
		return "aergo host rename " + cli.ShellWord(s.address) + " " + cli.ShellWord(path.Base(s.address)+"-closed")
	case isGit && !strings.Contains(url, "#"):
		return "in a git clone, run git push " + cli.ShellWord(url) + " --delete aergo"
	case isGit:
		return "delete its branch in git"
	case strings.Contains(s.address, "://"):
		return "remove its files, or everybody's access to them"
	}
	return "rename or remove the folder " + s.address
}
