package suggest

import "slices"

// Options returns a [Habit] for each option that a user may know from another program's command, but that
// aergo's command of the same name lacks, because it cannot do what the option means.
func Options() []Habit {
	return slices.Concat(inspectOptions(), editOptions(), branchOptions(), remoteOptions())
}

func inspectOptions() []Habit {
	return []Habit{
		{
			"diff --summary, diff --shortstat, diff --numstat, show --summary",
			"aergo diff --stat counts the rows by table",
		},
		{"diff --data, diff --schema", "aergo diff shows the cells and the columns that differ"},
		{"diff --from, diff --to, diff -r, diff -o", "aergo diff FROM TO compares two revisions; --json is for programs"},
		{"diff -I, diff --ignore-matching-lines", "aergo diff --ignore-column COLUMN leaves a column out"},
		{"diff --where", "aergo sql can filter the changes in the table aergo_diff"},
		{"log --template, log -T, log -o", "aergo log --format FORMAT takes git's placeholders; aergo log --json is for programs"},
		{"log -G, log --pickaxe-regex", "aergo log -S TEXT finds a plain text; aergo sql can search the table aergo_changes"},
		{"log -L", "aergo log TABLE KEY lists the commits that changed a row"},
		{"log -a", "aergo log --graph --all draws all branches and merges"},
		{"log -r, log --revisions", "aergo log REV lists a revision's history, and aergo log A..B the commits that B has and A lacks"},
		{"log --name-only, log --name-status", "aergo log --stat counts the rows by table"},
		{"sql --query, sql -e, sql -c", `aergo sql "SELECT ..." takes the statement as it is`},
		{"sql --file, sql -f, sql --batch, sql -b", "aergo sql < FILE runs a file of statements"},
	}
}

func editOptions() []Habit {
	return []Habit{
		{"init --name, init --email", "set AERGO_IDENTITY to your name; see aergo help environment"},
		{"init --import", "run aergo init, then aergo add FILE"},
		{"add --patch, add -p, add --interactive, add -i, commit --patch, commit -p, commit -i", partly},
		{"commit -A, commit --ALL", "aergo add ., then aergo commit, includes new files too"},
		{"commit --author", "aergo commit --as NAME signs as another of your identities"},
		{"commit --signoff, commit -s", "every commit is signed; to add the line anyway, run aergo commit -m MESSAGE -m \"Signed-off-by: NAME\""},
		{"commit --fixup, commit --squash", squash},
		{
			"import -c, import --create-table, import -u, import --update-table",
			"aergo import FILE --table TABLE creates or updates the table",
		},
		{
			"import -r, import --replace-table, import --replace-existing",
			"aergo import FILE --table TABLE --delete-missing makes the table match the file",
		},
		{"restore --from", "aergo restore FILE --source REV takes the values of a revision"},
		{"restore --staged, restore -S", "there is no index; aergo commit FILE commits one file, and leaves the others uncommitted"},
		{"revert --no-commit, revert -n", "aergo revert REV commits at once; aergo reset HEAD^ then leaves its changes uncommitted"},
		{"stash --all, stash -a, stash --include-untracked, stash -u", "aergo stash sets all uncommitted changes aside"},
		{"stash --message, stash -m", "stashes have numbers instead of messages; see aergo stash list"},
		{"gc --prune, gc --shallow, gc --full", "aergo gc needs no options; aergo gc --keep 90d also prunes older history"},
	}
}

func branchOptions() []Habit {
	return []Habit{
		{"branch --protect", protect},
		{
			"branch --force, branch -f",
			"aergo reset --hard REV moves this branch back; aergo branch -D NAME deletes a branch so that you can recreate it",
		},
		{"branch --track, branch -t", "aergo checkout -b NAME --track REMOTE/BRANCH creates a branch that tracks another"},
		{
			"checkout --force, checkout -f, switch --force, switch -f, switch --discard-changes",
			"uncommitted changes stay with their branch; to discard them, run aergo restore before aergo checkout BRANCH",
		},
		{"checkout --detach, switch --detach, switch -d", "tag the commit with aergo tag NAME REV, then run aergo checkout NAME"},
		{"checkout --ours, checkout --theirs, resolve --with, resolve --list", decide},
		{"checkout -c", "aergo checkout -b NAME creates a branch and switches to it"},
		{"switch -b", "aergo switch -c NAME creates a branch and switches to it"},
		{"tag -n", "aergo tag lists the tags, without their messages"},
		{"tag --force, tag -f", "a tag never moves: aergo tag -d NAME deletes it"},
		{"merge --abort, cherry-pick --abort, revert --abort", "a merge is never left half done; aergo undo reverses it"},
		{
			"merge --continue, cherry-pick --continue, revert --continue",
			"a merge is never left half done; aergo conflicts lists its unresolved conflicts",
		},
		{
			"merge --no-commit",
			"aergo merge --dry-run REV shows what would happen; --strict changes nothing if there is a conflict",
		},
		{"merge --squash", "changes keep their authors' signatures, so they cannot be squashed; run aergo merge REV"},
		{"conflicts --ours, conflicts --theirs", decide},
		{"merge --strategy-option, merge -X, merge --strategy, merge -s", "aergo merge REV --keep-local or --take-other resolves all conflicts at once"},
	}
}

func remoteOptions() []Habit {
	return []Habit{
		{"clone --mirror, clone --no-checkout", "aergo clone REPOSITORY DIR --no-files creates a clone without working files"},
		{
			"remote set-url --push, remote set-url --add, remote set-url --delete",
			"a remote has one address; aergo remote add NAME REPOSITORY adds another remote",
		},
		{"clone --single-branch", "aergo clone REPOSITORY --at REV fetches only the history of one revision"},
		{"pull --rebase, pull -r", noRebase + "aergo pull"},
		{"push --force, push -f, push --force-with-lease", "a remote's history is never replaced; aergo revert reverses a pushed commit"},
		{"push --mirror", "aergo push --all sends every branch, and deletes none"},
	}
}
