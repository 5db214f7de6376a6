package commands

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// topics returns the help pages that belong to no command.
func topics() []*cobra.Command {
	return []*cobra.Command{
		{Use: "revisions", Short: "How to name a commit", Long: aboutRevisions},
		{Use: "json", Short: "The output of --json", Long: aboutJSON},
		{Use: "log-formats", Short: "Formats and placeholders for log and show", Long: aboutLogFormats},
		{Use: "object-stores", Short: "Repositories in object stores such as S3", Long: aboutObjectStores},
		{Use: "ethereum", Short: "Solidity contracts and Ethereum tools", Long: aboutEthereum},
		{Use: "environment", Short: "Environment variables", Long: aboutEnvironment},
		{Use: "from-git", Short: "The equivalents of git's commands", Long: aboutFromGit},
	}
}

// topicsFor returns the help topics. If args use the name of a topic like a command, as in "aergo environment
// set", that topic is omitted, because showing its page would suggest that the command had succeeded.
func topicsFor(args []string) []*cobra.Command {
	return slices.DeleteFunc(topics(), func(topic *cobra.Command) bool {
		return len(args) > 1 && args[0] == topic.Name() && !strings.HasPrefix(args[1], "-")
	})
}

const (
	aboutRevisions = `A revision names a commit:

  master, v1          the head of a branch, or a tag
  HEAD, or nothing    the current commit
  3f2a9c1e            a commit or batch whose hash starts with 4 or more digits
  origin/master       a remote's branch, as last fetched
  master@12           the commit at height 12, counted from the first
  '#12', @12          the same for HEAD; a shell needs the quotes around #
  master@2026-01-31   the last commit of that day or before; a time may follow
  master@{1 week ago} the same, with a relative time
  2026-01-31          the same for HEAD, unless a branch or tag has this name
  master~3, master^   3 commits earlier, 1 commit earlier
  master...side       the newest commit that both have
  @{u}, master@{u}    the remote's branch that a branch tracks, as last fetched
  HEAD@{2}            the head before the last 2 commands that moved the branch

~ and ^ follow a commit's first parent. Only aergo clone --at counts a whole
push as one step.

A new branch or tag cannot be named like the first 6 or more digits of a
commit's hash, and 8 or more digits mean the commit even if a branch or tag has
that name. A shorter name that begins another commit's hash is refused as
ambiguous, except that a command takes 4 or 5 digits as the name, with a
warning. A year, such as 2026, always means the branch or tag of that name.

aergo log A..B lists the commits that B has and A lacks. aergo diff A..B
compares A with B, and aergo diff A...B shows only the changes of B.`

	aboutLogFormats = `aergo log and aergo show take git's --format or --pretty: oneline, short,
medium, full, fuller, reference, or a text with placeholders. After format:, no
newline follows the last commit.

  %H %h           the commit's hash, whole and short
  %P %p, %T %t    the hashes of its parents, and of its rows
  %an             the author; %ae is empty, as commits have no mail addresses
  %ad             the time, as --date says: default, short, iso, iso-strict,
                  rfc, relative, unix or raw
  %as %ai %aI %aD %ar %at
                  the time as short, iso, iso-strict, rfc, relative and unix
  %cn %cd ...     the same as %an, %ad and so on
  %s %b %B %f     the subject, the body, both, and the subject as a file name
  %d %D           the branches and tags, with and without parentheses
  %n %% %x09      a newline, a per cent sign, any byte
  %<(20,trunc)    pads or cuts the next placeholder; %>(20) aligns it right
  %C(bold red)    a colour: black, red, green, yellow, blue, magenta, cyan or
                  white, with bold, dim, italic, ul or reverse; %Creset ends it

Times are in your zone. Programs should read --json, which ignores --format.`

	aboutObjectStores = `A repository can be stored in an object store, without a daemon, database or
lock service. The store must speak the Amazon S3 protocol and support
conditional writes.

  aergo store check s3://BUCKET/PATH        check the store
  aergo init --store s3://BUCKET/PATH DIR   create a repository there, or
                                            connect DIR to the existing one
  aergo clone s3://BUCKET/PATH              clone it

Credentials come from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or from
a profile in ~/.aws, a web identity or the container. The machine's metadata
service is asked with AWS_EC2_METADATA_DISABLED=false.
The server comes from AWS_ENDPOINT_URL, such as
https://s3.example:9000, or from the address: s3://BUCKET/PATH?endpoint=URL.
With -v, each command reports how many requests it made.`

	aboutEthereum = `The built-in contract aergo.evm runs Ethereum transactions and contracts. It
stores accounts in the tables evm_accounts and evm_storage.

  aergo call aergo.evm.deploy 0xCODE '(uint256)' '[1000]'
  aergo call aergo.evm.call 0xADDRESS 'balanceOf(address)(uint256)' '["0xTO"]'
  aergo call aergo.evm.send 0xSIGNED      run a transaction signed by a wallet

forge, Hardhat, ethers, viem and wallets connect to the daemon, which serves
each branch as a chain:

  aergo daemon --ethereum 127.0.0.1:8545 --ethereum-dev REPOSITORY

The virtual machine is the program aergo-evm, which comes with every release. To
create, merge, clone or verify a commit with such a call, you need it on the
PATH or beside aergo. To build it, run go install ./cmd/aergo-evm.`

	aboutEnvironment = `aergo reads these environment variables:

  AERGO_IDENTITY      the name under which you sign (default: the content of
                      the file AERGO_HOME/identity, else your user name)
  AERGO_HOME          the folder of your keys (default: ~/.config/aergo)
  AERGO_KEY           the text of a key file, with which a CI job signs
  AERGO_ENCRYPTION_KEY
                      a file with your encryption key, in place of the one in
                      AERGO_HOME; see aergo help encryption
  AERGO_PASSPHRASE_FILE
                      a file with the passphrase of your keys
  AERGO_EDITOR        the editor (default: VISUAL, EDITOR, else vi or notepad)
  AERGO_PAGER         the pager for long output (default: PAGER or less)
  AERGO_SQL_DIALECT   postgres or aergo: the dialect of aergo sql
  AERGO_TOKENS        TOKEN@HOST, to sign in over HTTPS instead of with your key
  AERGO_AUTHORITIES   a file of additional root certificates for HTTPS
  AERGO_MDNS          1 looks for daemons on the LAN, as for aergo://PEER/NAME
  HTTPS_PROXY         the proxy for all hosts except those in NO_PROXY
  NO_COLOR            turns colours off
  AWS_...             see aergo help object-stores

To list the daemon's own settings, run aergo daemon --show-config.`

	aboutFromGit = `Most commands have the same names as in git: init, clone, status, diff, log,
show, blame, commit, branch, checkout, switch, merge, pull, push, fetch, remote,
tag, stash, restore, reset, revert, cherry-pick, gc and fsck.

  git add FILE           aergo add FILE once, then aergo commit -a
  git add -p             aergo restore TABLE KEY leaves a row out of the commit
  git diff --quiet       aergo diff --exit-code -q, or aergo commit --skip-empty
  git reflog             aergo op log; aergo undo reverses its entries
  git merge --abort      aergo undo; a merge is never left half done
  git mergetool          aergo conflicts, then aergo resolve
  git rebase             aergo merge, which replays the signed changes
  git config user.name   AERGO_IDENTITY, or the file AERGO_HOME/identity

There is no index: changes by put, import and sql go into the next commit
without aergo add. If you type another command of git, Dolt, Kart or jj, the
error names its equivalent.`
)
