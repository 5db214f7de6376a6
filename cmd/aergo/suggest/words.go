package suggest

import "slices"

// Words returns the commands of git, Dolt, Kart and Jujutsu that aergo does not have, each with its
// counterpart in aergo.
func Words() []Habit { return slices.Concat(gitHabits(), doltHabits(), kartHabits(), jujutsuHabits()) }

func gitHabits() []Habit {
	return []Habit{
		{"rebase", noRebase + "aergo merge BRANCH"},
		{"config, whoami", "set AERGO_IDENTITY to your name; see aergo help environment"},
		{"reflog", "aergo op log lists the earlier commands, and aergo undo reverses them"},
		{"am", "aergo apply FILE applies changes from a file"},
		{"format-patch, create-patch", "aergo diff REV REV --json writes changes for other programs"},
		{"bisect", "aergo log TABLE KEY lists the commits that changed a row"},
		{"grep, find", "aergo search TEXT finds it in all cells"},
		{"ls-files, tables, list", "aergo ls lists the tables"},
		{"ls-tree", "aergo show REV: lists the files of a revision, and aergo ls --at REV its tables"},
		{"ls-remote", "aergo fetch, then aergo branch -r lists the branches of remotes"},
		{"cat-file, cat", "aergo show REV:FILE prints a file, and aergo get TABLE KEY a row"},
		{"rev-parse", "aergo log -1 --format=%H REV prints a revision's hash"},
		{"rev-list, history", "aergo log --oneline lists commits"},
		{"shortlog", "aergo log --author NAME lists an author's commits"},
		{"whatchanged", "aergo log -p shows the rows that each commit changed"},
		{"annotate, file annotate", "aergo blame TABLE KEY says who has written each cell"},
		{"describe", "aergo tag lists the tags; aergo commit --amend -m MESSAGE changes the last commit's message"},
		{"merge-base", "the revision A...B names it, as in aergo show A...B"},
		{"cherry, range-diff", "aergo log A..B lists what B has and A does not"},
		{"show-ref, for-each-ref, show-branch, branches", "aergo branch -a lists the branches, aergo tag the tags"},
		{"archive, dump", "aergo export TABLE -o FILE writes tables into files"},
		{"clean, abandon, discard", "aergo restore discards uncommitted changes; aergo reset --hard HEAD^ discards the last commit"},
		{"rm, delete", `aergo del TABLE KEY deletes a row, aergo sql "DROP TABLE name" a table`},
		{"mv", "rename a working file as usual, and run aergo commit -a; aergo schema TABLE --rename-to NAME renames a table"},
		{"rename, table mv", "aergo schema TABLE --rename OLD=NEW renames a column, and --rename-to NAME renames the table"},
		{"protect, directory protect, proposals protect", protect},
		{"mergetool", decide},
		{"difftool, gui, gitk, instaweb", "aergo web shows the history and its changes in a browser"},
		{"worktree, workspace", "aergo clone . DIR makes another copy to work in"},
		{"submodule, subtree", "there are no submodules; run aergo clone for each repository"},
		{"sparse-checkout, sparse, read-tables", "aergo clone REPOSITORY --filter table=NAME fetches only some tables"},
		{"lfs, lfs+, annex", "aergo file put FILE keeps a file of any size beside the tables"},
		{
			"filter-branch, filter-repo",
			"signed history cannot be rewritten; aergo revert REV reverses a commit, and aergo erase TABLE KEY removes values",
		},
		{"notes", "aergo tag NAME REV -m MESSAGE attaches a message to a commit"},
		{"prune, repack, maintenance, count-objects, util gc", "aergo gc removes unreachable data and compresses the rest"},
		{"verify-commit, verify-tag", "aergo verify REV checks the signatures and replays the commits"},
		{"stash show", "aergo stash list lists what is stashed; aergo stash apply, then aergo diff, shows it"},
		{"stash clear", "aergo stash drop discards the newest stash"},
		{"remote show", "aergo remote lists the remotes, aergo branch -r their branches"},
		{"remote rename", "remove the remote with aergo remote rm NAME, then run aergo remote add NAME REPOSITORY"},
		{"remote update, remote prune", "aergo fetch --prune REMOTE brings its branches up to date"},
		{"bundle unbundle", "aergo clone FILE and aergo pull FILE read a bundle"},
	}
}

func doltHabits() []Habit {
	return []Habit{
		{"table", "aergo ls lists the tables; aergo import, aergo export and aergo schema work on one"},
		{"table ls, table list", "aergo ls lists the tables"},
		{"table import, schema import", "aergo import FILE --table TABLE reads a file into a table"},
		{"table export", "aergo export TABLE -o FILE writes a table into a file"},
		{"table rm", `aergo sql "DROP TABLE name" drops a table`},
		{"table cp", "aergo export TABLE -o FILE, then aergo import FILE --table COPY, copies a table"},
		{"schema show, schema export", "aergo schema TABLE shows a table's columns and rules"},
		{"constraints", "aergo schema TABLE shows a table's rules; aergo conflicts lists the changes that broke them in a merge"},
		{"sql-server, serve", "aergo sql --serve answers clients of Postgres; aergo daemon serves repositories to others"},
		{"sql-client, query", "aergo sql runs a statement, or gives you a prompt"},
		{"query-diff", "aergo sql compares two revisions of a table by AS OF, or by aergo_diff"},
		{"login, creds", "you are known by your key: aergo directory key prints it, for an administrator to add"},
		{"backup add, backup sync, backup sync-url", "aergo backup DIR copies the repository there"},
	}
}

func kartHabits() []Habit {
	return []Habit{
		{"data, data ls", "aergo ls lists the tables"},
		{"data rm", `aergo sql "DROP TABLE name" drops a table`},
		{"meta", "aergo schema TABLE shows or changes a table's schema"},
		{"add-dataset", "aergo add FILE makes a table of a file"},
		{"create-workingcopy", "aergo export TABLE -o FILE, then aergo add FILE, gives a table a working file"},
	}
}

func jujutsuHabits() []Habit {
	return []Habit{
		{"st", "aergo status shows the uncommitted changes"},
		{"new", "aergo commit -m MESSAGE records a change; aergo checkout -b NAME starts a branch"},
		{"edit, next, prev", "aergo checkout -b NAME REV starts a branch at a commit; aergo web edits tables in a browser"},
		{"desc, reword", "aergo commit --amend -m MESSAGE gives the last commit another message"},
		{"squash, amend, absorb", squash},
		{"diffedit, unsquash, uncommit", "aergo reset HEAD^ removes the last commit and keeps its changes; aergo restore TABLE KEY discards a row's"},
		{"duplicate", "aergo cherry-pick REV applies a commit to this branch"},
		{"backout", "aergo revert REV reverses a commit"},
		{"redo", "aergo undo, right after an undo, does it again"},
		{"evolog, obslog, operation, op show", "aergo op log lists the earlier commands"},
		{"op undo, op revert, op restore", "aergo undo reverses the last command, and aergo undo --to N all commands after operation N"},
		{"interdiff", "aergo diff REV REV compares two revisions"},
		{"bookmark, bookmark list", "aergo branch lists the branches"},
		{"bookmark create, bookmark set", "aergo branch NAME REV makes a branch"},
		{"bookmark delete, bookmark forget", "aergo branch -d NAME deletes a branch"},
		{"bookmark rename", "aergo branch -m OLD NEW gives a branch another name"},
		{"git import", "aergo import-git PATH imports a git repository; aergo help from-git lists the equivalent commands"},
		{"git init", "aergo init makes a repository"},
		{"git clone", "aergo clone REPOSITORY copies one"},
		{"git fetch", "aergo fetch downloads a remote's branches, and aergo pull merges one"},
		{"git push", "aergo push sends your branch"},
		{"git remote", "aergo remote lists the remotes"},
		{"file show", "aergo ls TABLE shows a table's rows, aergo file get PATH a stored file"},
		{"file track", "aergo add FILE makes a table of a file"},
	}
}
