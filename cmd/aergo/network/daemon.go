package network

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/hostcmd"
	"aergo/cmd/aergo/peoplecmd"
	"aergo/internal/atomicfile"
	"aergo/internal/lists"
	"aergo/net/invite"
	"aergo/net/peer"
	"aergo/repo"
	"aergo/repo/local"
	"aergo/repo/store/backend"
	"aergo/server/daemon"
	"aergo/server/daemon/setting"
	"aergo/server/hostbackup"
	"aergo/server/people"
)

// daemonFile is the name of the daemon's default configuration file in AERGO_HOME.
const daemonFile = "daemon.toml"

// DaemonJSON is the announcement that a daemon prints when it is ready.
type DaemonJSON struct {
	Peer         string   `json:"peer"`
	Addresses    []string `json:"addresses"`
	Root         string   `json:"root"`
	Repositories []string `json:"repositories"`
	Status       string   `json:"status,omitempty"`   // URL of /healthz, /readyz and /metrics
	Gateway      string   `json:"gateway,omitempty"`  // URL of the HTTP gateway
	Postgres     string   `json:"postgres,omitempty"` // URL for clients of Postgres, without user and database
	Ethereum     string   `json:"ethereum,omitempty"` // URL for Ethereum's tools, without repository and branch
}

// PeerJSON holds a daemon's peer ID.
type PeerJSON struct {
	Peer string `json:"peer"`
}

// SettingJSON is a setting of a daemon.
type SettingJSON struct {
	Name  string `json:"name"`
	Value any    `json:"value"`
	From  string `json:"from"` // "default", "file", "environment" or "option"
}

// Daemon returns the command aergo daemon.
func (a Commands) Daemon() *cobra.Command {
	var config string
	var show, showPeer bool
	typed := map[string][]string{} // the command-line values of the settings, by option name
	c := &cobra.Command{
		Use:   "daemon",
		Short: "Serve repositories to others",
		Long: `Serve all repositories below a root folder until stopped. Others clone, fetch,
pull and push with the printed address, aergo://PEER@HOST:PORT, followed by a
slash and the repository's path below the root. The daemon notices new and
removed repositories. It signs the merges of pushes with the key of the
repository's owner, which must be among your keys.

Without --public, it accepts connections only from this machine. Clients are
identified by their keys. A repository's owner may do everything, and others may
do what its Directory permits. The repository is invisible to anyone who may not
read it. While the daemon runs, your own commands on this machine go through it.

With --gateway, it also serves web pages. A new host prints a link for its first
administrator, who invites everyone else there.

--store also serves a repository from an object store. The root then needs no
data, so a lost daemon is replaced by starting another.

Settings come from options, then environment variables such as
AERGO_DAEMON_LISTEN, then a TOML file with lines such as listen = ["..."]. The
file is the one in --config, else AERGO_DAEMON_CONFIG, else daemon.toml in
AERGO_HOME. The root defaults to the current folder.`,
		Example: "  aergo daemon --root /srv/ledgers\n  aergo daemon --listen 0.0.0.0:7846 --public --readable 'open/*'\n  aergo daemon --store s3://ledgers/prices\n  aergo daemon --show-config",
		Args:    cli.ExpectArgs(0, 0),
		RunE: func(c *cobra.Command, _ []string) error {
			settings, all, err := a.daemonSettings(config, typed)
			if err != nil {
				return err
			}
			if show {
				return a.showSettings(all)
			}
			if showPeer {
				return a.showPeer(settings.Root)
			}
			a.CollectSteadily()
			return a.serve(c.Context(), settings, config)
		},
	}
	for _, s := range daemon.List() {
		collect := func(text string) error {
			typed[s.Option()] = append(typed[s.Option()], text)
			return nil
		}
		if s.IsSwitch() {
			c.Flags().BoolFunc(s.Option(), s.Help, collect)
		} else {
			c.Flags().Func(s.Option(), s.Help, collect)
		}
	}
	c.AddCommand(newDaemonInit(a), newDaemonToken(a), newDaemonSchedules(a))
	c.AddCommand(hostcmd.Commands(a.App, a.findHost)...)
	c.Flags().StringVar(&config, "config", "", "read the settings from `FILE`")
	c.Flags().BoolVar(&show, "show-config", false, "print the settings, and where each comes from, then exit")
	c.Flags().BoolVar(&showPeer, "show-peer", false, "print the daemon's peer ID, creating its key if needed, then exit")
	return c
}

// daemonSettings returns the effective settings, merged from the file, the environment and the options, and a
// list of all settings with their sources.
func (a Commands) daemonSettings(config string, typed map[string][]string) (daemon.Settings, []setting.Setting, error) {
	var none daemon.Settings
	path, stated, err := a.settingsFile(config)
	if err != nil {
		return none, nil, err
	}
	text, err := os.ReadFile(path)
	if err != nil && (stated || !errors.Is(err, fs.ErrNotExist)) {
		return none, nil, err
	}
	settings, all, err := daemon.Load(daemon.Sources{File: string(text), FileName: path, Environment: a.Env.Getenv, Options: typed})
	if err != nil {
		return none, nil, err
	}
	for _, p := range append(settings.Paths(), &settings.Root) {
		if *p, err = a.Path(cmp.Or(*p, ".")); err != nil {
			return none, nil, err
		}
	}
	return settings, all, nil
}

// settingsFile returns the absolute path of the daemon's settings file, and whether --config or
// AERGO_DAEMON_CONFIG named it.
func (a Commands) settingsFile(config string) (path string, stated bool, err error) {
	config = cmp.Or(config, a.Env.Getenv("AERGO_DAEMON_CONFIG"))
	if config != "" {
		path, err = a.Path(config)
		return path, true, err
	}
	home, err := a.Home()
	return filepath.Join(home, daemonFile), false, err
}

// findHost implements hostcmd.Finder.
func (a Commands) findHost(config, root string) (hostcmd.HostLocation, error) {
	options := map[string][]string{}
	if root != "" {
		options["root"] = []string{root}
	}
	settings, _, err := a.daemonSettings(config, options)
	if err != nil {
		return hostcmd.HostLocation{}, err
	}

	out := hostcmd.HostLocation{Root: settings.Root, Settings: namedFiles(settings)}
	if file, stated, _ := a.settingsFile(config); stated { // the default file is backed up with AERGO_HOME
		out.Settings = slices.Insert(out.Settings, 0, file)
	}
	return out, nil
}

// namedFiles returns the files that a daemon reads because its settings name them.
func namedFiles(settings daemon.Settings) []string {
	var files []string
	for _, named := range settings.Paths() {
		if *named != settings.ReadyFile {
			files = append(files, *named)
		}
	}
	return files
}

// recordForBackups notes in the root which keys and settings the daemon runs with.
func (a Commands) recordForBackups(ctx context.Context, settings daemon.Settings, config string) error {
	user, err := a.SilentUser()
	if err != nil {
		return err
	}
	file, _, err := a.settingsFile(config)
	if err != nil {
		return err
	}
	files := append([]string{file}, namedFiles(settings)...)
	return hostbackup.RecordDaemon(ctx, hostbackup.Host{Root: settings.Root, Home: user.Home, Identity: user.Identity, Settings: files})
}

// daemonPeer returns the peer ID of the daemon that serves root, and creates its key if there is none.
func (a Commands) daemonPeer(root string) (peer.ID, error) {
	user, err := a.SilentUser()
	if err != nil {
		return "", err
	}
	return daemon.IdentityOf(root, user.Keys())
}

// showPeer prints the peer ID of the daemon that serves root.
func (a Commands) showPeer(root string) error {
	id, err := a.daemonPeer(root)
	if err != nil {
		return err
	}
	return a.UI.Result(PeerJSON{string(id)}, "%s\n", id)
}

func (a Commands) showSettings(all []setting.Setting) error {
	for _, s := range all {
		out := SettingJSON{Name: s.Name, Value: s.Value(), From: s.From}
		if err := a.UI.Result(out, "%s = %s # %s\n", s.Name, s, s.From); err != nil {
			return err
		}
	}
	return nil
}

// serve runs a daemon until ctx is canceled. Cancellation is not an error.
func (a Commands) serve(ctx context.Context, settings daemon.Settings, config string) error {
	if err := hostbackup.CheckRestored(settings.Root); err != nil {
		return err
	}
	if _, err := os.Stat(settings.Root); errors.Is(err, fs.ErrNotExist) && len(settings.Stores) == 0 {
		return cli.WithHint("create the folder, or name another with aergo daemon --root DIR",
			fmt.Errorf("root %s: %w", settings.Root, fs.ErrNotExist))
	}
	if err := a.unlockKeys(); err != nil {
		return err
	}
	for _, typed := range settings.Stores {
		if err := a.joinStore(ctx, typed, settings.Root); err != nil {
			return err
		}
	}
	d, err := daemon.Start(ctx, daemon.Options{
		Settings: settings, Repository: a.servedOptions(settings), Caller: a.Env.Options, Program: "aergo " + cli.Version(), Log: a.UI.Err,
		NotifySocket: a.Env.Getenv("NOTIFY_SOCKET"), NodeClock: a.Env.NodeClock,
	})
	if err != nil {
		return err
	}
	if err := a.recordForBackups(ctx, settings, config); err != nil {
		a.UI.Note("backups cannot check that they have the daemon's keys and settings: %v", err)
	}
	err = a.announce(d, settings)
	if err == nil && d.NeedsAdministrator() {
		a.offerFirstLink(ctx, settings.Root)
	}
	if err == nil {
		<-ctx.Done()
	}
	if settings.ReadyFile != "" {
		_ = os.Remove(settings.ReadyFile)
	}
	return errors.Join(err, d.Stop(context.WithoutCancel(ctx)))
}

// unlockKeys asks for the passphrase at startup if the user's keys have one, since the daemon may be
// unattended later.
func (a Commands) unlockKeys() error {
	user, err := a.SilentUser()
	if keys := user.Keys(); err == nil && keys.IsProtected() {
		_, err = keys.Identities()
	}
	return err
}

// joinStore connects a folder below the root to a repository in an object store, unless it is connected
// already.
func (a Commands) joinStore(ctx context.Context, typed, root string) error {
	at, err := a.StoreAddress(typed)
	if err != nil {
		return err
	}
	dir := filepath.Join(root, backend.NameOf(at))
	there, err := backend.StoreOf(filepath.Join(dir, cli.RepositoryFolder))
	if err != nil || there != nil && *there == at {
		return err
	}
	user, done, err := a.User()
	if err != nil {
		return err
	}
	defer done()
	r, err := local.Join(ctx, at, dir, user)
	if errors.Is(err, repo.ErrNoRepository) {
		return cli.WithDefaultHint("create one there: aergo init --store "+at.String()+" DIR", fmt.Errorf("%s: %w", at, err))
	}
	if err != nil {
		return err
	}
	return r.Close()
}

// servedOptions returns the function that gives the options for opening a served repository.
func (a Commands) servedOptions(settings daemon.Settings) func(folder string) (repo.Options, error) {
	return func(folder string) (repo.Options, error) {
		user, err := a.SilentUser() // the daemon has a log instead
		if err != nil {
			return repo.Options{}, err
		}
		user.Getenv = func(name string) string {
			if name == local.MDNSVariable && settings.MDNS { // mirrors and links dial as commands do
				return "1"
			}
			return a.Env.Getenv(name)
		}
		return user.Options(folder), nil
	}
}

// announce prints the addresses of a daemon, and writes its ready file if one is configured.
func (a Commands) announce(d *daemon.Daemon, settings daemon.Settings) error {
	names, err := d.Repositories().Names()
	if err != nil {
		return err
	}
	out := DaemonJSON{
		Peer: string(d.ID()), Addresses: lists.Map(d.Addresses(), peer.Address.String), Root: settings.Root,
		Repositories: append([]string{}, names...), Status: d.StatusURL(), Gateway: d.GatewayURL(),
		Postgres: d.PostgresURL(), Ethereum: d.EthereumURL(),
	}
	if settings.ReadyFile != "" {
		if err := writeReady(settings.ReadyFile, out); err != nil {
			return err
		}
	}
	if a.UI.JSON {
		return cmp.Or(a.UI.PrintJSON(out), a.UI.Flush())
	}

	for _, at := range out.Addresses {
		a.UI.Printf("%s\n", at)
	}
	if out.Status != "" {
		a.UI.Note("serving health, readiness and metrics at %s", out.Status)
	}
	if out.Gateway != "" {
		a.UI.Note("serving web pages and JSON at %s", out.Gateway)
	}
	if sum := d.Fingerprint(); sum != "" {
		a.UI.Note("browsers ask whether to trust the self-signed certificate in .daemon/http.crt, whose SHA-256 is %s", sum)
	}
	if out.Postgres != "" {
		a.UI.Note("serving Postgres at %s/NAME, with a token as the password", out.Postgres)
	}
	if out.Ethereum != "" {
		a.UI.Note("serving Ethereum JSON-RPC at %s/NAME/BRANCH?token=TOKEN", out.Ethereum)
	}
	if settings.EthereumDev != "" {
		a.UI.Note("serving branch dev of %s at %s, without a token, with the accounts of Hardhat and anvil", settings.EthereumDev, out.Ethereum)
	}
	return a.UI.Flush()
}

// offerFirstLink gives whoever has started a new host a link for its first administrator. Output that is no
// terminal may be a log, so it gets only the command that makes one.
func (a Commands) offerFirstLink(ctx context.Context, root string) {
	if !a.UI.IsTerminal || a.UI.JSON {
		a.UI.Note("nobody can sign in yet; for a link, run aergo invite --admin --root %s", cli.ShellWord(root))
		return
	}
	first := people.Link{Invitation: invite.Invitation{Kind: invite.Newcomer, IsAdmin: true}}
	made, err := peoplecmd.MakeLink(ctx, a.App, root, first, 24*time.Hour)
	if err != nil {
		a.UI.Warn("cannot make a link for the first administrator: %v", err)
		return
	}
	a.UI.Printf("\nOpen this link to become the host's first administrator:\n\n  %s\n\n", made.Link)
	_ = a.UI.Flush() // announce has just written to the same terminal
}

// writeReady atomically writes the file by which a waiting script learns that a daemon is ready.
func writeReady(path string, out DaemonJSON) error {
	return atomicfile.Replace(atomicfile.OS{}, path, atomicfile.Options{Unsynced: true}, func(f *os.File) error {
		return json.NewEncoder(f).Encode(out)
	})
}

// HostAbove returns the root of the daemon that serves the repository whose folder is at path, and the
// repository's name there. Both are empty if there is none.
func HostAbove(path string) (root, name string) {
	folder := filepath.Dir(path)
	for at, root := folder, filepath.Dir(folder); root != at; at, root = root, filepath.Dir(root) {
		if IsRoot(root) {
			name, _ = filepath.Rel(root, folder) // cannot fail for a folder below the root
			return root, filepath.ToSlash(name)
		}
	}
	return "", ""
}

// IsRoot reports whether a daemon has served a folder.
func IsRoot(folder string) bool {
	_, err := os.Stat(daemon.IdentityPath(folder))
	return err == nil
}
