package commands

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"aergo/cmd/aergo/cli"
)

// topics are pages of help that belong to no command.
func topics() []*cobra.Command {
	return []*cobra.Command{
		{Use: "revisions", Short: "How blocks are named", Long: aboutRevisions},
		{Use: "object-stores", Short: "Repositories in object stores such as S3", Long: aboutObjectStores},
		{Use: "ethereum", Short: "Contracts in Solidity, and the program that runs them", Long: aboutEthereum},
		{Use: "environment", Short: "Environment variables", Long: aboutEnvironment},
		{Use: "from-git", Short: "What git's commands are called here", Long: aboutFromGit},
	}
}

// topicsFor returns the topics, except one that the arguments use as a command, as in "environment set":
// showing its page would look like success.
func topicsFor(args []string) []*cobra.Command {
	return slices.DeleteFunc(topics(), func(topic *cobra.Command) bool {
		return len(args) > 1 && args[0] == topic.Name() && !strings.HasPrefix(args[1], "-")
	})
}

const (
	aboutRevisions = `A revision names a block:

  master, v1          the head of a branch, the block of a tag
  HEAD, or nothing    what is checked out
  3f2a9c1e            a block or batch whose hash begins with these 4 or more digits
  origin/master       the branch of a remote, as it was seen last
  master@12           the block at height 12
  master@2026-01-31   the newest block at the end of that day; master@{2 weeks ago}, and with a time
  2026-01-31          the same for what is checked out, unless a branch or tag has this name
  master~3, master^   3 blocks before, 1 block before
  HEAD@{2}            the head before the last 2 commands that moved the branch

aergo log A..B and aergo diff A..B are about what B has and A does not.`

	aboutObjectStores = `A repository can live in an object store, with no daemon, database or lock service. Any store
will do that speaks the Amazon S3 protocol and supports conditional writes.

  aergo store check s3://BUCKET/PATH        check that it does
  aergo init --store s3://BUCKET/PATH DIR   make a repository there, and connect DIR
                                            (on other machines, too: it is made once)
  aergo clone s3://BUCKET/PATH              make one of your own from it

Keys come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY or from ~/.aws/credentials, the
server from AWS_ENDPOINT_URL, as in https://s3.example:9000, or from the address itself:
s3://BUCKET/PATH?endpoint=URL. With -v each command says how many requests it has made.`

	aboutEthereum = `The built-in contract aergo.evm runs Ethereum's transactions and contracts. Its accounts are
the rows of evm_accounts and evm_storage.

  aergo call aergo.evm.deploy 0xCODE '(uint256)' '[1000]'
  aergo call aergo.evm.call 0xADDRESS 'transfer(address,uint256)(bool)' '["0xTO", 5]'
  aergo call aergo.evm.send 0xSIGNED        run a transaction that a wallet has signed

forge, Hardhat, ethers, viem and wallets speak to the daemon, where each branch is a chain:

  aergo daemon --ethereum 127.0.0.1:8545 --ethereum-dev REPOSITORY

The machine is the program aergo-evm, which comes with every release. Anyone who makes, merges,
clones or verifies a block with such a call needs it on the PATH or beside aergo. From the
source: go install ./cmd/aergo-evm`

	aboutEnvironment = `  AERGO_IDENTITY      name of the identity that signs (default: the file identity in
                      AERGO_HOME, else your user name)
  AERGO_HOME          folder of your keys and settings (default: ~/.config/aergo)
  AERGO_EDITOR        asks for messages; else VISUAL, EDITOR, vi
  AERGO_PAGER         shows long results; else PAGER, less
  AERGO_TOKENS        TOKEN@HOST, by which a host knows you over HTTPS in place of your key
  AERGO_AUTHORITIES   file with the certificates of your company's authorities, for HTTPS
  HTTPS_PROXY         proxy on the way to hosts, except those in NO_PROXY
  NO_COLOR            if set, nothing is coloured
  AWS_...             about object stores: aergo help object-stores

aergo daemon has settings of its own: aergo daemon --show-config.`

	aboutFromGit = `Most have the same names: init, clone, status, diff, log, show, blame, commit, branch, checkout,
switch, merge, pull, push, fetch, remote, tag, stash, restore, reset, revert, cherry-pick, gc,
fsck.

  git add FILE          aergo add FILE, once; afterwards aergo commit -a takes edits in
  git add -p            aergo restore TABLE KEY leaves out what is not to be committed
  git reflog            aergo op log, and aergo undo takes back what it lists
  git merge --abort     aergo undo: a merge leaves nothing half done
  git mergetool         aergo conflicts, aergo resolve
  git rebase            aergo merge: transactions are replayed, with their authors' signatures
  git config user.name  AERGO_IDENTITY, or the file identity in AERGO_HOME

Changes by put, import and the like need no add: they are pending at once, until you commit. Type
another word of git, Dolt, Kart or jj, and the hint names the command that does it.`
)

// newHelp is like cobra's help command, but fails for an unknown topic.
func newHelp(root *cobra.Command) *cobra.Command {
	var names []string
	for _, t := range topics() {
		names = append(names, t.Name())
	}
	return &cobra.Command{
		Use: "help [COMMAND|TOPIC]", GroupID: groupHelp, Short: "Show help on a command or a topic",
		Long: "Show help on a command, or on a topic: " + strings.Join(names, ", ") + ".",
		ValidArgsFunction: func(_ *cobra.Command, args []string, _ string) ([]string, cobra.ShellCompDirective) {
			var names []string
			if at, _, err := root.Find(args); err == nil {
				for _, c := range at.Commands() {
					if c.IsAvailableCommand() || c.IsAdditionalHelpTopicCommand() {
						names = append(names, c.Name())
					}
				}
			}
			return names, cobra.ShellCompDirectiveNoFileComp
		},
		RunE: func(_ *cobra.Command, args []string) error {
			c, rest, err := root.Find(args)
			if err != nil || len(rest) > 0 {
				return cli.UnknownCommand(c, rest[0])
			}
			c.InitDefaultHelpFlag()
			return c.Help()
		},
	}
}
