package hostcmd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/peoplecmd"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/server/daemon"
	"aergo/server/notify"
	"aergo/server/notify/outbox"
	"aergo/server/people"
)

// WatchJSON is a person's level of mail notifications for a repository.
type WatchJSON struct {
	Level  string `json:"level"`
	Person string `json:"person"`
}

// hookCommands holds the state that the subcommands of aergo hooks share.
type hookCommands struct {
	*cli.App
	findRoot     peoplecmd.RootFinder
	config, root string
}

// Hooks returns aergo hooks.
func Hooks(app *cli.App, findRoot peoplecmd.RootFinder) *cobra.Command {
	a := &hookCommands{App: app, findRoot: findRoot}
	c := &cobra.Command{
		Use:   "hooks REPOSITORY",
		Short: "Manage a hosted repository's webhooks and mail",
		Long: `List the webhooks of a repository that a daemon serves, with their last
deliveries. Run these commands on the daemon's machine, as its user; it can keep
running. The repository's administrators can do the same on its Webhooks page.

The daemon posts each event as JSON, in order and at least once, signed
according to Standard Webhooks. It posts to a private address only if its
setting hook_allow lists that address.`,
		Example: "  aergo hooks add prices https://ci.example.org/aergo --on proposal --root /srv/ledgers\n  aergo hooks test prices 1\n  aergo hooks prices",
		Args:    cli.ExpectArgs(1, 1),
		RunE:    func(c *cobra.Command, args []string) error { return a.list(c.Context(), args[0]) },
	}

	subcommands := []*cobra.Command{
		{Use: "list REPOSITORY", Short: "List webhooks with their last deliveries", Args: c.Args, RunE: c.RunE},
		a.add(),
		a.hookCommand(outbox.Remove, "remove REPOSITORY ID", "Remove a webhook and its queued deliveries", 2),
		a.hookCommand(outbox.Test, "test REPOSITORY ID", "Send a test event, and retry queued deliveries now", 2),
		a.hookCommand(outbox.Redeliver, "redeliver REPOSITORY ID EVENT", "Send a recent delivery again", 3),
		a.hookCommand(outbox.Rotate, "rotate REPOSITORY ID", "Give a webhook a new secret, and print it", 2),
		a.hookCommand(outbox.Enable, "enable REPOSITORY ID", "Resume the deliveries of a disabled webhook", 2),
		{
			Use: "watch REPOSITORY NAME LEVEL", Short: "Set a person's mail level: all, important, own or none", Args: cli.ExpectArgs(3, 3),
			RunE: func(c *cobra.Command, args []string) error {
				return a.watch(c.Context(), args[0], args[1], outbox.Level(args[2]))
			},
		},
	}
	cli.HostFlags(&a.config, &a.root, append(subcommands, c)...)
	c.AddCommand(subcommands...)
	return c
}

func (a *hookCommands) add() *cobra.Command {
	req := outbox.Request{Verb: outbox.Add}
	c := &cobra.Command{
		Use: "add REPOSITORY URL", Short: "Add a webhook, and print its secret", Args: cli.ExpectArgs(2, 2),
		RunE: func(c *cobra.Command, args []string) error {
			req.URL = args[1]
			return a.updateHook(c.Context(), args[0], req)
		},
	}
	c.Flags().StringSliceVar(&req.Events, "on", nil,
		"post only `EVENTS`: branch, proposal, rule, merge, schedule, or types such as proposal.merged")
	c.Flags().StringVar((*string)(&req.Branch), "branch", "", "post branch events only for the branch `NAME`")
	return c
}

// hookCommand returns the subcommand for an action on a webhook. Its arguments include the webhook's ID and,
// for a redelivery, the event.
func (a *hookCommands) hookCommand(action outbox.HookAction, use, short string, words int) *cobra.Command {
	return &cobra.Command{
		Use: use, Short: short, Args: cli.ExpectArgs(words, words),
		RunE: func(c *cobra.Command, args []string) error {
			id, err := outbox.ParseID(args[1])
			if err != nil {
				return err
			}
			req := outbox.Request{Verb: action, Hook: id}
			if action == outbox.Redeliver {
				req.Event = args[2]
			}
			return a.updateHook(c.Context(), args[0], req)
		},
	}
}

// hostedRepo is a repository on a host.
type hostedRepo struct {
	root, name string
	box        *outbox.Box
	follow     func(*outbox.State) // brings an outbox state up to date with the repository
}

func (a *hookCommands) find(ctx context.Context, name string) (*hostedRepo, error) {
	root, err := a.findRoot(a.config, a.root)
	if err != nil {
		return nil, err
	}
	folder := filepath.Join(root, filepath.FromSlash(name), ".aergo")
	if _, err := os.Stat(folder); err != nil || transfer.CheckRepository(name) != nil {
		return nil, cli.WithHint("use the name that the daemon uses, and give the daemon's root with --root DIR",
			fmt.Errorf("%q in %s: %w", name, root, repo.ErrNoRepository))
	}

	user, done, err := a.User()
	if err != nil {
		return nil, err
	}
	defer done()
	r, err := a.Open(ctx, folder, user)
	if err != nil {
		return nil, err
	}
	defer r.Close()

	d, err := r.Directory(ctx)
	if err != nil {
		return nil, err
	}
	box, err := outbox.OpenOn(root, daemon.FolderOf(root, outbox.Folder), user.Keys())
	if err != nil {
		return nil, err
	}
	heads, err := notify.HeadsOf(ctx, r)
	return &hostedRepo{root, name, box, func(s *outbox.State) {
		s.Follow(d.Genesis, heads)
	}}, err
}

// update applies fn to the repository's outbox state, and signals the daemon.
func (r *hostedRepo) update(ctx context.Context, fn func(*outbox.State) error) error {
	_, err := r.box.Change(ctx, r.name, func(s *outbox.State) error {
		r.follow(s)
		return fn(s)
	})
	if err != nil {
		return err
	}
	return r.box.Signal(r.name)
}

// updateHook applies req to a webhook, records the action in the audit log, and prints the result.
func (a *hookCommands) updateHook(ctx context.Context, repository string, req outbox.Request) error {
	at, err := a.find(ctx, repository)
	if err != nil {
		return err
	}
	users, by, err := peoplecmd.Open(a.App, at.root)
	if err != nil {
		return err
	}

	var h outbox.HookJSON
	err = at.update(ctx, func(s *outbox.State) error {
		if h, err = s.Do(req, by, a.Now().UTC()); err != nil {
			return err
		}
		return users.RecordRepository(ctx, by, repository, "", h.Describe(req.Verb))
	})
	switch {
	case err != nil:
		return err
	case a.UI.JSON:
		return a.UI.PrintJSON(h)
	case req.Verb == outbox.Add:
		a.UI.Note("%s now has webhook %d; its secret is shown only once", repository, h.ID)
		a.UI.Printf("%s\n", h.Secret)
	case req.Verb == outbox.Rotate:
		a.UI.Note("the new secret is shown only once; the old one signs too, for 24 hours")
		a.UI.Printf("%s\n", h.Secret)
	case req.Verb == outbox.Enable:
		a.UI.Printf("Enabled webhook %d\n", h.ID)
	case req.Verb == outbox.Remove:
		a.UI.Printf("Removed webhook %d\n", h.ID)
	default:
		a.UI.Printf("Queued for webhook %d; aergo hooks %s shows the result\n", h.ID, repository)
	}
	return nil
}

func (a *hookCommands) watch(ctx context.Context, repository, name string, level outbox.Level) error {
	at, err := a.find(ctx, repository)
	if err != nil {
		return err
	}
	users, _, err := peoplecmd.Open(a.App, at.root)
	if err != nil {
		return err
	}
	p, err := users.ByName(name)
	if err != nil {
		return err
	}
	if p == nil || p.Left {
		return people.UnknownError(name)
	}

	if err := at.update(ctx, func(s *outbox.State) error { return s.Watch(p.Name, level) }); err != nil {
		return err
	}
	if p.Email == "" {
		a.UI.Note("%s has no mail address yet; run aergo people mail %s ADDRESS", p.Name, p.Name)
	}
	return a.UI.Result(WatchJSON{Level: string(level), Person: p.Name}, "%s watches %s: %s\n", p.Name, repository, level)
}
