package network

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/places"
	"aergo/cmd/aergo/ui"
	"aergo/consensus/directory"
	"aergo/net/invite"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/server/people"
)

// directoryAPI is a Directory that a command reads and changes: that of the local repository or of a remote
// one.
type directoryAPI interface {
	Directory(ctx context.Context) (repo.DirectoryInfo, error)
	ChangeDirectory(ctx context.Context, req repo.DirectoryChange) (repo.DirectoryChangeResult, error)
}

// addOfFlag adds the option --of, which selects the Directory of another repository, to the given commands.
func (a Commands) addOfFlag(all ...*cobra.Command) {
	for _, c := range all {
		c.Flags().StringVar(&a.DirectoryOf, "of", "", "act on the Directory of `REMOTE`, a remote's name or an address; . is this repository")
	}
}

// preferHost makes a command about rights act on origin in a clone of a host, unless --of is given. Nobody
// asks the Directory of such a clone, unless others use the clone too. If that may be so, or a change would
// open the host's repository to anyone, the user has to choose where to make it. A listing has no arguments.
func (a Commands) preferHost(c *cobra.Command, args []string) error {
	if a.DirectoryOf != "" || c.Flags().Changed("to") { // a key of one's own is for one's own repository
		return nil
	}
	path, err := a.Find()
	if err != nil {
		return err
	}
	if root, _ := HostAbove(path); root != "" {
		return nil
	}
	address, _, err := places.FindOrigin(c.Context(), a.App, "")
	if !places.IsHost(address) {
		return err
	}

	return a.withDirectoryInfo(c.Context(), func(_ directoryAPI, d repo.DirectoryInfo) error {
		if d.Network != nil { // all nodes share one Directory
			return nil
		}
		isListing, isUsed := len(args) == 0, len(d.Identities)+len(d.Grants) > 0
		if !isListing && (isUsed || args[0] == directory.Anyone && !slices.Contains(args, directory.None.String())) {
			return cli.Usagef("add --of origin for the host, or --of . for this clone", "%s: it is unclear whose Directory to change", c.Name())
		}
		a.DirectoryOf = string(repo.DefaultRemote)
		a.UI.Note("this acts on origin, which decides who has access; --of . is for this clone")
		return nil
	})
}

// withDirectory runs fn on the Directory of the current repository, or of the repository that --of names.
func (a Commands) withDirectory(ctx context.Context, fn func(d directoryAPI) error) error {
	if a.DirectoryOf == "" || a.DirectoryOf == "." {
		return a.WithRepository(ctx, func(r repo.API) error { return withCloneHint(ctx, r, fn(r)) })
	}
	address, err := a.remoteAddress(ctx, a.DirectoryOf)
	if err != nil {
		return err
	}
	if _, _, err := a.OwnKey(ctx, ""); err != nil {
		return err
	}
	var watched watchedDirectory
	err = a.withTempFolder(func(folder string, opts repo.Options) (err error) {
		d, err := repo.OpenRemoteDirectory(ctx, cli.OpenFolder(folder), opts, address)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, d.Close()) }()
		watched.directoryAPI, watched.address = d, address
		return fn(&watched)
	})
	if watched.isChanged {
		a.RememberRights(ctx, address)
	}
	return err
}

// withDirectoryInfo is like withDirectory, and reads the Directory for fn.
func (a Commands) withDirectoryInfo(ctx context.Context, fn func(r directoryAPI, d repo.DirectoryInfo) error) error {
	return a.withDirectory(ctx, func(r directoryAPI) error {
		d, err := r.Directory(ctx)
		if err != nil {
			return err
		}
		return fn(r, d)
	})
}

// withNetwork is like withDirectoryInfo, and fails with ErrNoNetwork unless a network runs the repository.
func (a Commands) withNetwork(ctx context.Context, fn func(r directoryAPI, d repo.DirectoryInfo) error) error {
	return a.withDirectoryInfo(ctx, func(r directoryAPI, d repo.DirectoryInfo) error {
		if d.Network == nil {
			return directory.ErrNoNetwork
		}
		return fn(r, d)
	})
}

// watchedDirectory notes whether a command has changed a Directory.
type watchedDirectory struct {
	directoryAPI
	address   string
	isChanged bool
}

func (w *watchedDirectory) ChangeDirectory(ctx context.Context, req repo.DirectoryChange) (repo.DirectoryChangeResult, error) {
	out, err := w.directoryAPI.ChangeDirectory(ctx, req)
	w.isChanged = w.isChanged || err == nil
	return out, err
}

// prepareGrant has a host check a grant, and returns the change that adds its subject, if that is one of the
// host's people whom the Directory lacks. The host's own folder does both by itself.
func (a Commands) prepareGrant(ctx context.Context, r directoryAPI, g directory.Grant) ([]directory.Change, error) {
	remote, isRemote := r.(*watchedDirectory)
	if !isRemote || !places.IsHost(remote.address) || g.May == directory.None {
		return nil, nil
	}
	// Whoever gets another refusal, as from a host of an earlier release, learns more from the change itself.
	answer, err := a.AskHost(ctx, remote.address, invite.Request{Verb: invite.Prepare, Name: g.Subject, Branches: g.Pattern})
	if errors.Is(err, directory.ErrBadChange) {
		return nil, err
	}
	if answer.LacksTeam {
		a.UI.Warn("the host has no team @%s yet, so this gives nobody access", ui.Clean(strings.TrimPrefix(g.Subject, directory.RolePrefix)))
	}
	if answer.Key == "" {
		return nil, nil
	}
	k, err := key.ParsePublic(answer.Key)
	return []directory.Change{{Add: &directory.Identity{Name: g.Subject, Kind: directory.Client, Key: k}, Kept: answer.IsKept}}, err
}

// IdentityOf returns the identity of a person's name as the pages show it, and any other text as it is.
func IdentityOf(typed string) string {
	if name, err := people.NameFor(typed); err == nil && !strings.ContainsAny(typed, ":*?,") {
		return name
	}
	return typed
}

// subjectOf returns the Directory's name for the subject of a grant. @NAME is a role, unless an identity has
// exactly that name.
func subjectOf(ctx context.Context, r directoryAPI, typed string) (string, error) {
	team, isTeam := strings.CutPrefix(typed, "@")
	if !isTeam {
		return typed, nil
	}

	d, err := r.Directory(ctx)
	if slices.ContainsFunc(d.Identities, func(i directory.Identity) bool { return i.Name == typed }) {
		return typed, err
	}
	return directory.RolePrefix + team, err
}

// withCloneHint adds a hint to ErrNoNetwork if the repository has a remote, since a network may run that
// remote.
func withCloneHint(ctx context.Context, r repo.API, err error) error {
	if !errors.Is(err, directory.ErrNoNetwork) {
		return err
	}
	if all, failed := r.Remotes(ctx); failed == nil && len(all) > 0 {
		return cli.WithHint("a clone is not part of a network; to see its origin's Directory, run aergo directory show --of "+string(all[0].Name),
			err)
	}
	return err
}

// noteOwnDirectory warns that a change to the Directory of a clone gives nobody access to its remote.
func (a Commands) noteOwnDirectory(ctx context.Context, r repo.API) {
	if _, err := r.Network(ctx); !errors.Is(err, directory.ErrNoNetwork) { // all nodes share one Directory
		return
	}
	if all, err := r.Remotes(ctx); err == nil && len(all) > 0 {
		a.UI.Note("this changed only your own copy; to change the Directory of %s, add --of %s", all[0].Name, all[0].Name)
	}
}

// remoteAddress resolves typed to the location of a repository. typed may be the name of a remote, the name
// of a known network, an address or a path.
func (a Commands) remoteAddress(ctx context.Context, typed string) (string, error) {
	if _, err := a.Find(); err == nil && typed != "" {
		if found, _, err := places.FindOrigin(ctx, a.App, typed); !errors.Is(err, repo.ErrNoRemote) {
			return found, err
		}
	}
	at, err := a.networkAddress(typed)
	if err != nil {
		return "", fmt.Errorf("%w: %w", repo.ErrNoRemote, err)
	}
	return at, nil
}
