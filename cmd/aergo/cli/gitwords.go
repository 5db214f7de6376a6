package cli

import "strings"

// gitWords says what does here what a command of git does there.
func gitWords() map[string]string {
	return map[string]string{
		"rebase":         "merging replays transactions, so that there is nothing to rebase: aergo merge BRANCH",
		"config":         "AERGO_IDENTITY names who you are; aergo help environment tells the rest",
		"reflog":         "aergo op log lists what was done here, aergo undo takes it back",
		"am":             "aergo apply FILE takes operations from a file",
		"format-patch":   "aergo diff REV REV --json writes changes for other programs",
		"bisect":         "aergo log TABLE KEY lists the blocks that have changed a row",
		"grep":           "aergo sql asks any table at any revision",
		"ls-files":       "aergo ls lists the tables",
		"ls-tree":        "aergo ls --at REV lists the tables of a revision",
		"ls-remote":      "aergo fetch, then aergo branch -r lists the branches of remotes",
		"cat-file":       "aergo show REV shows a block, aergo get TABLE KEY a row",
		"rev-parse":      "aergo log -1 --oneline REV names a revision's block",
		"rev-list":       "aergo log --oneline lists blocks",
		"shortlog":       "aergo log --author NAME lists what somebody did",
		"whatchanged":    "aergo log -p shows the rows that each block changed",
		"describe":       "aergo tag lists the tags with their blocks",
		"archive":        "aergo export writes tables into files",
		"clean":          "aergo restore drops what is pending",
		"mergetool":      "aergo excluded lists what a merge left open, and aergo resolve decides it",
		"worktree":       "aergo clone . DIR makes another copy to work in",
		"submodule":      "aergo clone brings each repository into a folder of its own",
		"filter-branch":  "history is signed, and stays: aergo revert REV takes back what it did",
		"notes":          "aergo tag NAME REV -m MESSAGE says something about a block",
		"redo":           "aergo undo, right after an undo, does it again",
		"stash apply":    "aergo stash pop makes it pending again",
		"stash push":     "aergo stash puts all that is pending aside",
		"stash save":     "aergo stash puts all that is pending aside",
		"stash show":     "aergo stash list lists what is stashed; aergo stash pop, then aergo diff, shows it",
		"stash clear":    "aergo stash drop forgets the newest stash",
		"remote show":    "aergo remote lists the remotes, aergo branch -r their branches",
		"remote rename":  "aergo remote rm NAME forgets a remote, aergo remote add NAME REPOSITORY names it anew",
		"remote set-url": "aergo remote rm NAME forgets a remote, aergo remote add NAME REPOSITORY names it anew",
		"checkout many":  oldFile,
		"mv":             "aergo schema TABLE --rename OLD=NEW renames a column; a table is exported and imported under another name",
	}
}

// oldFile does what git checkout REV -- FILE does.
const oldFile = "aergo export TABLE --at REV -o FILE writes a file as it was, and aergo add --as-is FILE takes it in"

// gitOptions says what does here what an option of git does there, by the command and the option.
func gitOptions() map[string]string {
	return map[string]string{
		"merge abort":      "a merge leaves nothing half done: aergo undo takes it back",
		"merge continue":   "a merge leaves nothing half done: aergo excluded lists what is to be decided",
		"merge no-ff":      "every merge makes a block of its own",
		"merge squash":     "each transaction keeps its author's signature: aergo log --oneline is as short",
		"pull rebase":      "merging replays transactions, so that there is nothing to rebase: aergo pull",
		"push force":       "a remote's history is never replaced; aergo revert takes back what was pushed",
		"push tags":        "tags travel with what they name: aergo push",
		"push delete":      "a branch is deleted where it lies: aergo branch -d NAME, in that repository",
		"push all":         "push one branch at a time: aergo push origin:BRANCH",
		"add all":          "aergo add . takes in all files of this folder",
		"add update":       "aergo commit -a takes in what you have edited",
		"add patch":        "aergo diff shows the changes; aergo restore TABLE KEY leaves a row out before you commit",
		"add interactive":  "aergo diff shows the changes; aergo restore TABLE KEY leaves a row out before you commit",
		"commit author":    "--as NAME signs as another of your identities",
		"commit no-edit":   "--amend keeps the message unless -m gives another",
		"commit signoff":   "every commit is signed",
		"checkout detach":  "aergo tag NAME REV names a block, and aergo checkout NAME looks at it",
		"diff cached":      "aergo diff shows what is pending",
		"diff staged":      "aergo diff shows what is pending",
		"reset soft":       "aergo reset HEAD^ makes the last commit pending again",
		"reset mixed":      "aergo reset HEAD^ makes the last commit pending again",
		"diff name-only":   "aergo diff --stat counts the rows by table",
		"diff name-status": "aergo diff --stat counts the rows by table",
		"log max-count":    "aergo log -n 3 lists the last 3 blocks",
		"log pretty":       "aergo log --oneline is short; aergo log --json is for programs",
		"log format":       "aergo log --oneline is short; aergo log --json is for programs",
		"log grep":         "aergo log --oneline lists the messages, to be searched by other programs",
		"tag list":         "aergo tag lists the tags",
		"log pickaxe":      "aergo log TABLE KEY lists the blocks that have changed a row; aergo sql asks aergo_history for values",
		"show stat":        "aergo log -1 --stat REV counts the rows that a block changed",
		"show patch":       "aergo log -1 -p REV shows the rows that a block changed",
		"fetch all":        "aergo fetch REMOTE fetches all branches of one remote",
		"tag all":          "every tag is signed: aergo tag NAME -m MESSAGE",
		"tag annotate":     "every tag is signed: aergo tag NAME -m MESSAGE",
		"log all":          "aergo branch lists the branches, aergo log BRANCH --graph what leads to one",
		"clone bare":       "aergo clone REPOSITORY DIR --no-files makes a copy to be served by aergo daemon",
		"stash all":        "aergo stash takes all that is pending",
		"restore source":   oldFile,
		"stash message":    "aergo stash puts all that is pending aside; aergo stash list names it by its number",
		"restore staged":   "aergo restore drops what is pending",
		"status porcelain": "aergo status --json is for programs",
		"status short":     "aergo status --json is for programs",
	}
}

// gitShorthands are the letters by which git knows some of these options.
func gitShorthands() map[string]string {
	return map[string]string{"A": "all", "u": "update", "p": "patch", "i": "interactive", "f": "force", "a": "all", "d": "delete", "s": "short", "l": "list", "S": "pickaxe", "m": "message"}
}

// gitOption returns what does here what an unknown option would do in git, by what cobra says about it.
func gitOption(command, fault string) string {
	if _, name, found := strings.Cut(fault, "unknown flag: --"); found {
		return gitOptions()[command+" "+name]
	}
	if _, rest, found := strings.Cut(fault, "unknown shorthand flag: '"); found && len(rest) > 0 {
		return gitOptions()[command+" "+gitShorthands()[rest[:1]]]
	}
	return ""
}
