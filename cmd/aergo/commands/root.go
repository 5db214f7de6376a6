package commands

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/agents"
	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/contracts"
	"aergo/cmd/aergo/drafts"
	"aergo/cmd/aergo/files"
	"aergo/cmd/aergo/history"
	"aergo/cmd/aergo/hooks"
	"aergo/cmd/aergo/ledgers"
	"aergo/cmd/aergo/maintenancecmd"
	"aergo/cmd/aergo/merges"
	"aergo/cmd/aergo/network"
	"aergo/cmd/aergo/peoplecmd"
	"aergo/cmd/aergo/proposals"
	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/sqlcommand"
	"aergo/cmd/aergo/tables"
)

// welcome is what aergo prints without arguments.
const welcome = `aergo is version control for tables that several people change.

  aergo init                               make a repository here
  aergo put accounts ada balance=10        change a row
  aergo commit -m "Open the account"       sign what is pending
  aergo checkout -b feature                continue on a branch of its own
  aergo incr accounts ada balance=5        add to a number there
  aergo commit -m "Pay Ada"
  aergo checkout master
  aergo merge feature                      bring the transactions back
  aergo undo                               take the last command back

Look at:   status  log  show  diff  blame  get  ls  search  sql  export  web
Change:    put  incr  del  add  import  file  schema  contract  call  commit
Take back: undo  restore  reset  stash  revert
Branch:    branch  tag  checkout  merge  excluded  resolve  cherry-pick
Share:     share  clone  create  remote  fetch  pull  push  sync  submit
Link:      link  quote  split
Serve:     daemon  directory  people  network
Care:      doctor  fsck  backup  bundle  verify  gc  prove  checkpoint

aergo help COMMAND tells more, aergo help from-git what git's words are here;
aergo demo shows it all at work in a second.
`

// Groups of commands in the help.
const (
	groupLook        = "look"
	groupChange      = "change"
	groupBranch      = "branch"
	groupShare       = "share"
	groupMaintenance = "care"
	groupHelp        = "help"
)

// NewRoot returns the command aergo, with the subcommands that the arguments of a may need.
func NewRoot(a *cli.App) *cobra.Command {
	root := &cobra.Command{
		Use:               "aergo",
		Short:             "Version control for tables that several people change",
		SilenceErrors:     true,
		SilenceUsage:      true,
		Version:           cli.Version(),
		Args:              cobra.ArbitraryArgs,
		ValidArgsFunction: cobra.NoFileCompletions,
		PersistentPreRunE: func(c *cobra.Command, args []string) error {
			a.CommandName = commandName(c)
			if err := cli.CheckFlags(c); err != nil {
				return err
			}
			return tables.New(a).ReplaceFileNames(c, args)
		},
		RunE: func(c *cobra.Command, args []string) error {
			if len(args) > 0 {
				return cli.UnknownCommand(c, args[0])
			}
			a.UI.Printf("%s", welcome)
			return nil
		},
	}
	root.SetVersionTemplate("aergo {{.Version}}\n")
	root.SetFlagErrorFunc(func(c *cobra.Command, err error) error {
		// A word that is no command leaves its options to the root, which knows none of them.
		if word := firstWord(a.Args); c == root && word != "" {
			return cli.UnknownCommand(root, word)
		}
		return cli.FlagError(c, err)
	})
	root.SetUsageFunc(printUsage)
	root.SetHelpFunc(printHelp)
	root.SetHelpCommandGroupID(groupHelp)
	root.SetCompletionCommandGroupID(groupHelp)
	flags := root.PersistentFlags()
	flags.SortFlags = false
	flags.StringVarP(&a.Folder, "directory", "C", "", "work as if in `DIR`")
	flags.BoolVar(&a.UI.JSON, "json", a.UI.JSON, "results and errors as JSON, one object per line")
	flags.BoolVarP(&a.UI.Quiet, "quiet", "q", a.UI.Quiet, "no notes and no progress")
	flags.BoolVarP(&a.UI.Verbose, "verbose", "v", a.UI.Verbose, "more detail")
	flags.DurationVar(&a.Wait, "wait", -1, "wait at most `DURATION` for other commands (default: until they end)")
	flags.Lookup("wait").DefValue = "0s" // which help leaves out
	for _, g := range []cobra.Group{
		{ID: groupLook, Title: "Look:"}, {ID: groupChange, Title: "Change:"}, {ID: groupBranch, Title: "Branch and merge:"},
		{ID: groupShare, Title: "Share:"}, {ID: groupMaintenance, Title: "Care:"}, {ID: groupHelp, Title: "Help:"},
	} {
		root.AddGroup(&g)
	}
	addCommands(root, a)
	root.AddCommand(append(topicsFor(skipFolderFlags(a.Args)), manual()...)...)
	root.SetHelpCommand(newHelp(root))
	return root
}

// A commandFactory makes a command. Its options take time, so only what a process may need is made.
type commandFactory struct {
	name, group string
	make        func() *cobra.Command
}

func commandFactories(a *cli.App) []commandFactory {
	return append(workFactories(a), maintenanceFactories(a)...)
}

func workFactories(a *cli.App) []commandFactory {
	c, h, m, n, s, t := contracts.New(a), history.New(a), merges.New(a), network.New(a), share.New(a), tables.New(a)
	return []commandFactory{
		{"status", groupLook, h.Status},
		{"log", groupLook, h.Log},
		{"show", groupLook, h.Show},
		{"diff", groupLook, t.Diff},
		{"blame", groupLook, t.Blame},
		{"get", groupLook, t.Get},
		{"ls", groupLook, t.Ls},
		{"search", groupLook, t.Search},
		{"sql", groupLook, func() *cobra.Command { return sqlcommand.Command(a) }},
		{"export", groupLook, t.Export},
		{"events", groupLook, c.Events},
		{"conflicts", groupLook, m.Conflicts},
		{"excluded", groupLook, m.Excluded},
		{"why", groupLook, m.Why},
		{"web", groupLook, n.Web},
		{"drafts", groupLook, func() *cobra.Command { return drafts.Command(a) }},
		{"op", groupLook, h.Op},
		{"init", groupChange, h.Init},
		{"add", groupChange, t.Add},
		{"put", groupChange, t.Put},
		{"incr", groupChange, t.Incr},
		{"del", groupChange, t.Del},
		{"import", groupChange, t.Import},
		{"file", groupChange, files.New(a).File},
		{"import-git", groupChange, h.ImportGit},
		{"apply", groupChange, t.Apply},
		{"schema", groupChange, t.Schema},
		{"contract", groupChange, c.Contract},
		{"call", groupChange, c.Call},
		{"commit", groupChange, h.Commit},
		{"undo", groupChange, h.Undo},
		{"restore", groupChange, h.Restore},
		{"reset", groupChange, h.Reset},
		{"stash", groupChange, h.Stash},
		{"branch", groupBranch, h.Branch},
		{"tag", groupBranch, h.Tag},
		{"checkout", groupBranch, h.Checkout},
		{"switch", groupBranch, h.Switch},
		{"merge", groupBranch, m.Merge},
		{"resolve", groupBranch, m.Resolve},
		{"cherry-pick", groupBranch, m.CherryPick},
		{"revert", groupBranch, m.Revert},
		{"share", groupShare, s.Share},
		{"clone", groupShare, s.Clone},
		{"create", groupShare, s.Create},
		{"remote", groupShare, s.Remote},
		{"fetch", groupShare, m.Fetch},
		{"pull", groupShare, m.Pull},
		{"push", groupShare, m.Push},
		{"sync", groupShare, m.Sync},
		{"propose", groupShare, proposals.New(a).Propose},
		{"proposals", groupShare, proposals.New(a).Proposals},
		{"submit", groupShare, s.Submit},
		{"link", groupShare, ledgers.New(a).Link},
		{"quote", groupShare, ledgers.New(a).Quote},
		{"split", groupShare, ledgers.New(a).Split},
		{"relay", groupShare, ledgers.New(a).Relay},
		{"messages", groupShare, ledgers.New(a).Messages},
		{"daemon", groupShare, n.Daemon},
		{"directory", groupShare, n.Directory},
		{"people", groupShare, func() *cobra.Command { return peoplecmd.Command(a, n.DaemonRoot) }},
		{"hooks", groupShare, func() *cobra.Command { return hooks.Command(a, n.DaemonRoot) }},
		{"agent", groupShare, func() *cobra.Command { return agents.Command(a) }},
		{"network", groupShare, n.Network},
	}
}

func maintenanceFactories(a *cli.App) []commandFactory {
	h, k, n := history.New(a), maintenancecmd.New(a), network.New(a)
	return []commandFactory{
		{"verify", groupMaintenance, k.Verify},
		{"fsck", groupMaintenance, k.Fsck},
		{"gc", groupMaintenance, k.GC},
		{"erase", groupMaintenance, k.Erase},
		{"upgrade", groupMaintenance, k.Upgrade},
		{"doctor", groupMaintenance, k.Doctor},
		{"backup", groupMaintenance, k.Backup},
		{"bundle", groupMaintenance, k.Bundle},
		{"store", groupMaintenance, k.Store},
		{"dtt", groupMaintenance, h.DTT},
		{"prove", groupMaintenance, n.Prove},
		{"verify-proof", groupMaintenance, n.VerifyProof},
		{"checkpoint", groupMaintenance, n.Checkpoint},
		{"demo", groupHelp, func() *cobra.Command { return newDemo(a) }},
		{"version", groupHelp, func() *cobra.Command { return newVersion(a) }},
	}
}

// addCommands adds the commands that the arguments of the process name, or all of them if something else
// comes first: help, completion and what is misspelt are about all.
func addCommands(root *cobra.Command, a *cli.App) {
	all := commandFactories(a)
	first := skipFolderFlags(a.Args)
	some := len(first) > 0 && (first[0] == "--version" || slices.ContainsFunc(all, func(m commandFactory) bool { return m.name == first[0] }))
	for _, m := range all {
		if some && !slices.Contains(first, m.name) {
			continue
		}
		c := m.make()
		c.GroupID = m.group
		root.AddCommand(c)
		for _, each := range append(c.Commands(), c) {
			each.DisableFlagsInUseLine = true
		}
	}
}

// skipFolderFlags returns the arguments after any leading -C options.
func skipFolderFlags(args []string) []string {
	for len(args) > 2 && (args[0] == "-C" || args[0] == "--directory") {
		args = args[2:]
	}
	return args
}

// commandName returns the words of a command behind "aergo".
func commandName(c *cobra.Command) string {
	return strings.TrimPrefix(c.CommandPath(), c.Root().Name()+" ")
}

// firstWord returns the first argument that is no option, "" if an option comes first.
func firstWord(args []string) string {
	if len(args) == 0 || strings.HasPrefix(args[0], "-") {
		return ""
	}
	return args[0]
}
