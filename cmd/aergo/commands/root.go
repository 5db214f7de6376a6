package commands

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/contracts"
	"aergo/cmd/aergo/drafts"
	"aergo/cmd/aergo/encryptioncmd"
	"aergo/cmd/aergo/files"
	"aergo/cmd/aergo/gitdriver"
	"aergo/cmd/aergo/history"
	"aergo/cmd/aergo/hostcmd"
	"aergo/cmd/aergo/ledgers"
	"aergo/cmd/aergo/maintenancecmd"
	"aergo/cmd/aergo/merges"
	"aergo/cmd/aergo/network"
	"aergo/cmd/aergo/peoplecmd"
	"aergo/cmd/aergo/proposals"
	"aergo/cmd/aergo/share"
	"aergo/cmd/aergo/sqlcommand"
	"aergo/cmd/aergo/tables"
	"aergo/cmd/aergo/web"
)

// welcome is the text that aergo prints without arguments.
const welcome = `aergo is version control for tables that several people change.

  aergo init                               create a repository here
  aergo add prices.csv                     track a CSV file or a workbook
  aergo put accounts ada balance=10        or change a row directly
  aergo commit -m "Open the account"       sign and record your changes
  aergo checkout -b feature                start a branch
  aergo incr accounts ada balance=5        add to a number there
  aergo commit -m "Pay Ada"
  aergo checkout master
  aergo merge feature                      merge the branch, cell by cell
  aergo undo                               undo the last command

  aergo share /mnt/team/prices             share it through a folder, or git+URL
  aergo invite --accept CODE               let in a colleague, who has cloned it
                                           and run aergo invite --request
  aergo sync                               exchange your changes

  aergo demo                               see aergo at work
  aergo help                               list the most common commands
  aergo help from-git                      compare them with git's
`

// The topics by which aergo help all lists the commands.
const (
	groupCreate      = "create"
	groupRead        = "read"
	groupEdit        = "edit"
	groupCommit      = "commit"
	groupHistory     = "history"
	groupBranch      = "branch"
	groupShare       = "share"
	groupMaintenance = "maintenance"
	groupPrograms    = "programs"
	groupContracts   = "contracts"
	groupHost        = "host"
	groupLedgers     = "ledgers"
	groupStorage     = "storage"
	groupHelp        = "help"
)

// An audience is a part of aergo help all: the groups of commands that one kind of user needs.
type audience struct {
	title  string
	groups []*cobra.Group
}

func audiences() []audience {
	return []audience{
		{"EVERYDAY COMMANDS", []*cobra.Group{
			{ID: groupCreate, Title: "Create a repository:"},
			{ID: groupRead, Title: "Read data:"},
			{ID: groupEdit, Title: "Edit data:"},
			{ID: groupCommit, Title: "Commit and undo:"},
			{ID: groupHistory, Title: "Examine the history:"},
			{ID: groupBranch, Title: "Branch and merge:"},
			{ID: groupShare, Title: "Work with others:"},
			{ID: groupMaintenance, Title: "Maintenance:"},
			{ID: groupHelp, Title: "Help:"},
		}},
		{"COMMANDS FOR PROGRAMS", []*cobra.Group{
			{ID: groupPrograms, Title: "Transactions:"},
			{ID: groupContracts, Title: "Contracts:"},
		}},
		{"COMMANDS FOR OPERATORS", []*cobra.Group{
			{ID: groupHost, Title: "Hosts and networks:"},
			{ID: groupStorage, Title: "Storage and repair:"},
			{ID: groupLedgers, Title: "Proofs and linked ledgers:"},
		}},
	}
}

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
			a.CommandName, a.Files = commandName(c), cli.FileRuleOf(c)
			if err := cli.CheckFlags(c); err != nil {
				return err
			}
			if slices.Contains([]string{"add", "commit", "import", "restore", "file put"}, a.CommandName) {
				a.ExpandPatterns(c)
			}
			if onlyReports(c, args) {
				a.UI.MuteIfQuiet()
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
		// If the user types an unknown command, the root command parses the options that follow it, and fails
		// on them. Report the unknown command instead of the options.
		if word := cli.Arg(a.Args, 0); c == root && word != "" && word[0] != '-' {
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
	flags.StringVarP(&a.Folder, "directory", "C", "", "run as if started in `DIR`")
	flags.BoolVar(&a.UI.JSON, "json", a.UI.JSON, "print results and errors as JSON lines")
	flags.BoolVarP(&a.UI.Quiet, "quiet", "q", a.UI.Quiet, "print only requested data, conflicts and errors")
	flags.BoolVarP(&a.UI.Verbose, "verbose", "v", a.UI.Verbose, "print more detail")
	flags.DurationVar(&a.Wait, "wait", -1, "wait at most `DURATION` for a locked repository")
	flags.Lookup("wait").DefValue = "0s" // help omits this default
	flags.BoolFunc("no-pager", "", func(string) error { a.UI.Pager = ""; return nil })
	flags.BoolFunc("no-color", "", func(string) error { a.UI.Color = false; return nil })
	flags.Lookup("no-pager").Hidden, flags.Lookup("no-color").Hidden = true, true // as git has them
	for _, part := range audiences() {
		root.AddGroup(part.groups...)
	}
	addCommands(root, a)
	root.AddCommand(append(topicsFor(skipFolderFlags(a.Args)), manual()...)...)
	root.SetHelpCommand(newHelp(root))
	return root
}

// A commandFactory constructs a command. Defining options takes time, so a process constructs only the
// commands that it may need.
type commandFactory struct {
	name, group string
	make        func() *cobra.Command
}

func commandFactories(a *cli.App) []commandFactory {
	return append(versioningFactories(a), operatingFactories(a)...)
}

func versioningFactories(a *cli.App) []commandFactory {
	h, m, n, s, t := history.New(a), merges.New(a), network.New(a), share.New(a), tables.New(a)
	return []commandFactory{
		{"init", groupCreate, h.Init},
		{"clone", groupCreate, s.Clone},
		{"import-git", groupCreate, h.ImportGit},
		{"git", groupCreate, func() *cobra.Command { return gitdriver.Command(a) }},
		{"create", groupShare, s.Create},
		{"ls", groupRead, t.Ls},
		{"get", groupRead, t.Get},
		{"search", groupRead, t.Search},
		{"sql", groupRead, func() *cobra.Command { return sqlcommand.Command(a) }},
		{"export", groupRead, t.Export},
		{"web", groupRead, web.New(a).Web},
		{"add", groupEdit, t.Add},
		{"put", groupEdit, t.Put},
		{"incr", groupEdit, t.Incr},
		{"del", groupEdit, t.Del},
		{"import", groupEdit, t.Import},
		{"apply", groupPrograms, t.Apply},
		{"schema", groupEdit, t.Schema},
		{"file", groupEdit, files.New(a).File},
		{"drafts", groupEdit, func() *cobra.Command { return drafts.Command(a) }},
		{"status", groupCommit, h.Status},
		{"diff", groupCommit, t.Diff},
		{"commit", groupCommit, h.Commit},
		{"undo", groupCommit, h.Undo},
		{"restore", groupCommit, h.Restore},
		{"reset", groupCommit, h.Reset},
		{"stash", groupCommit, h.Stash},
		{"revert", groupCommit, m.Revert},
		{"log", groupHistory, h.Log},
		{"show", groupHistory, h.Show},
		{"blame", groupHistory, t.Blame},
		{"why", groupHistory, m.Why},
		{"op", groupHistory, h.Op},
		{"dtt", groupPrograms, h.DTT},
		{"branch", groupBranch, h.Branch},
		{"checkout", groupBranch, h.Checkout},
		{"switch", groupBranch, h.Switch},
		{"merge", groupBranch, m.Merge},
		{"conflicts", groupBranch, m.Conflicts},
		{"resolve", groupBranch, m.Resolve},
		{"excluded", groupPrograms, m.Excluded},
		{"cherry-pick", groupBranch, m.CherryPick},
		{"tag", groupBranch, h.Tag},
		{"pull", groupShare, m.Pull},
		{"push", groupShare, m.Push},
		{"sync", groupShare, m.Sync},
		{"fetch", groupShare, m.Fetch},
		{"remote", groupShare, s.Remote},
		{"share", groupShare, s.Share},
		{"invite", groupShare, s.Invite},
		{"directory", groupHost, n.Directory},
		{"propose", groupShare, proposals.New(a).Propose},
		{"proposals", groupShare, proposals.New(a).Proposals},
		{"submit", groupPrograms, s.Submit},
	}
}

func operatingFactories(a *cli.App) []commandFactory {
	c, k, n := contracts.New(a), maintenancecmd.New(a), network.New(a)
	return []commandFactory{
		{"contract", groupContracts, c.Contract},
		{"call", groupContracts, c.Call},
		{"events", groupContracts, c.Events},
		{"agent", groupContracts, func() *cobra.Command { return hostcmd.Agent(a) }},
		{"daemon", groupHost, n.Daemon},
		{"worker", groupHost, func() *cobra.Command { return hostcmd.Worker(a) }},
		{"people", groupHost, func() *cobra.Command { return peoplecmd.Command(a, n.DaemonRoot) }},
		{"host", groupHost, share.New(a).Host},
		{"hooks", groupHost, func() *cobra.Command { return hostcmd.Hooks(a, n.DaemonRoot) }},
		{"network", groupHost, n.Network},
		{"prove", groupLedgers, n.Prove},
		{"verify-proof", groupLedgers, n.VerifyProof},
		{"checkpoint", groupLedgers, n.Checkpoint},
		{"link", groupLedgers, ledgers.New(a).Link},
		{"quote", groupLedgers, ledgers.New(a).Quote},
		{"messages", groupLedgers, ledgers.New(a).Messages},
		{"relay", groupLedgers, ledgers.New(a).Relay},
		{"split", groupLedgers, ledgers.New(a).Split},
		{"verify", groupStorage, k.Verify},
		{"fsck", groupStorage, k.Fsck},
		{"doctor", groupMaintenance, k.Doctor},
		{"backup", groupMaintenance, k.Backup},
		{"copy", groupStorage, k.Copy},
		{"bundle", groupStorage, k.Bundle},
		{"gc", groupStorage, k.GC},
		{"store", groupStorage, k.Store},
		{"encryption", groupStorage, func() *cobra.Command { return encryptioncmd.Command(a) }},
		{"erase", groupMaintenance, k.Erase},
		{"upgrade", groupMaintenance, k.Upgrade},
		{"demo", groupHelp, func() *cobra.Command { return newDemo(a) }},
		{"version", groupHelp, func() *cobra.Command { return newVersion(a) }},
	}
}

// addCommands adds the commands that the arguments name. If the first argument is neither a command nor
// --version, it adds all commands, since help, completion and spelling suggestions need them all.
func addCommands(root *cobra.Command, a *cli.App) {
	all := commandFactories(a)
	first := skipFolderFlags(a.Args)
	onlyNamed := len(first) > 0 && (first[0] == "--version" || slices.ContainsFunc(all, func(m commandFactory) bool {
		return m.name == first[0]
	}))
	for _, m := range all {
		if onlyNamed && !slices.Contains(first, m.name) {
			continue
		}
		c := m.make()
		c.GroupID = m.group
		acceptHabits(c)
		cli.GuardRepeatedFlags(c)
		if slices.Contains(a.Args, cobra.ShellCompRequestCmd) || slices.Contains(a.Args, cobra.ShellCompNoDescRequestCmd) {
			a.CompleteColumnFlags(c)
		}
		root.AddCommand(c)
		for _, each := range append(c.Commands(), c) {
			each.DisableFlagsInUseLine = true
			// Options that exist only because git has them have no description, and help leaves them out.
			each.Flags().VisitAll(func(f *pflag.Flag) { f.Hidden = f.Hidden || f.Usage == "" })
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

// commandName returns the path of a command without the leading "aergo".
func commandName(c *cobra.Command) string {
	return strings.TrimPrefix(c.CommandPath(), c.Root().Name()+" ")
}
