package suggest

import "slices"

// Options returns the options that commands of the same name have elsewhere, and not here.
func Options() []Habit {
	return slices.Concat(inspectOptions(), editOptions(), branchOptions(), remoteOptions())
}

func inspectOptions() []Habit {
	return []Habit{
		{"status --porcelain, status --short, status -s, status -b", "aergo status --json is for programs"},
		{"diff --cached, diff --staged", "aergo diff shows what is pending"},
		{
			"diff --name-only, diff --name-status, diff --summary, diff --shortstat, diff --numstat, diff -s",
			"aergo diff --stat counts the rows by table",
		},
		{"diff --data, diff --schema, diff --word-diff", "aergo diff shows the cells and the columns that differ"},
		{"diff --from, diff --to, diff -r, diff -o", "aergo diff FROM TO compares two revisions; --json is for programs"},
		{"diff --where", "aergo sql asks aergo_diff for some of the changes"},
		{"log --max-count", "aergo log -n 3 lists the last 3 blocks"},
		{"log --pretty, log --format, log --template, log -T, log -o", "aergo log --oneline is short; aergo log --json is for programs"},
		{"log --grep", "aergo log --oneline lists the messages, to be searched by other programs"},
		{
			"log -S, log -G, log -L, log --follow",
			"aergo log TABLE KEY lists the blocks that have changed a row; aergo sql asks aergo_history for values",
		},
		{"log --all, log -a, log --decorate, log --merges", "aergo branch lists the branches, aergo log BRANCH --graph what leads to one"},
		{"log -r, log --revisions", "aergo log REV lists what leads to a revision, aergo log A..B what B has and A does not"},
		{"log --after, log --before", "aergo log --since TIME --until TIME lists the blocks of a time"},
		{"log --name-only, log --name-status", "aergo log --stat counts the rows by table"},
		{"show --stat, show --name-only, show --summary", "aergo log -1 --stat REV counts the rows that a block changed"},
		{"sql --query, sql -e, sql -c", `aergo sql "SELECT ..." takes the statement as it is`},
		{"sql --result-format, sql -r", "aergo sql --format csv prints CSV; jsonl is for programs"},
		{"sql --file, sql -f, sql --batch, sql -b", "aergo sql < FILE runs a file of statements"},
	}
}

func editOptions() []Habit {
	return []Habit{
		{"init --initial-branch, init -b", "aergo init, then aergo branch -m NAME, gives the first branch another name"},
		{"init --name, init --email", "AERGO_IDENTITY names who you are; aergo help environment tells the rest"},
		{"init --import", "aergo init, then aergo add FILE, begins with a file"},
		{"add --all, add -A, add -a", "aergo add . takes in all files of this folder"},
		{"add --update, add -u", "aergo commit -a takes in what you have edited"},
		{"add --patch, add -p, add --interactive, add -i, commit --patch, commit -p, commit -i", partly},
		{"commit -A, commit --ALL", "aergo add ., then aergo commit, takes in new files as well"},
		{"commit --author", "aergo commit --as NAME signs as another of your identities"},
		{"commit --no-edit", "aergo commit --amend keeps the message unless -m gives another"},
		{"commit --signoff, commit -s, commit --gpg-sign, commit -S", "every commit is signed: aergo commit -m MESSAGE"},
		{"commit --fixup, commit --squash", squash},
		{
			"import -c, import --create-table, import -u, import --update-table",
			"aergo import FILE --table TABLE makes the table, or changes its rows",
		},
		{
			"import -r, import --replace-table, import --replace-existing",
			"aergo import FILE --table TABLE --delete-missing makes the table like the file",
		},
		{"import --pk, import --primary-key", "aergo import FILE --table TABLE --key COLUMN says what names the rows"},
		{"reset --soft, reset --mixed", "aergo reset HEAD^ makes the last commit pending again"},
		{"restore --source, restore -s, restore --from", OldFile},
		{"restore --staged, restore --worktree", "aergo restore drops what is pending"},
		{"revert --no-edit, revert --no-commit, revert -n", "aergo revert REV commits at once; aergo reset HEAD^ then makes it pending"},
		{"stash --all, stash -a, stash --include-untracked, stash -u", "aergo stash takes all that is pending"},
		{"stash --message, stash -m", "aergo stash puts all that is pending aside; aergo stash list names it by its number"},
		{"gc --aggressive, gc --prune, gc --shallow, gc --full", "aergo gc does all of it"},
	}
}

func branchOptions() []Habit {
	return []Habit{
		{"branch --list, branch -l", "aergo branch lists the branches, aergo branch -a those of remotes, too"},
		{"branch --show-current", "aergo status names the branch; aergo status --json is for programs"},
		{"branch --merged, branch --no-merged, branch --contains", "aergo log HEAD..BRANCH lists what a branch has and this one does not"},
		{"branch --copy, branch -c", "aergo branch NEW OLD makes a branch where another one is"},
		{"branch -M", "aergo branch -m OLD NEW gives a branch another name"},
		{
			"branch --force, branch -f, checkout -B",
			"aergo reset --hard REV moves this branch back; aergo branch -D NAME deletes one, so that you can make it again",
		},
		{
			"branch --set-upstream-to, branch -u, branch --track, checkout --track, checkout -t",
			"a branch goes with the remote's of the same name; aergo pull REMOTE:BRANCH names another",
		},
		{
			"checkout --force, checkout -f, switch --force, switch -f, switch --discard-changes",
			"what is pending stays with its branch: aergo restore drops it, then aergo checkout BRANCH",
		},
		{"checkout --detach, switch --detach, switch -d", "aergo tag NAME REV names a block, and aergo checkout NAME looks at it"},
		{"checkout --ours, checkout --theirs, resolve --with, resolve --list", decide},
		{"checkout -c", "aergo checkout -b NAME makes a branch and checks it out"},
		{"switch -b", "aergo switch -c NAME makes a branch and checks it out"},
		{"tag --list, tag -l, tag -n", "aergo tag lists the tags"},
		{"tag --annotate, tag -a, tag --sign, tag -s", "every tag is signed: aergo tag NAME -m MESSAGE"},
		{"tag --force, tag -f", "a tag never moves: aergo tag -d NAME deletes it"},
		{"merge --abort, cherry-pick --abort, revert --abort", "a merge leaves nothing half done: aergo undo takes it back"},
		{
			"merge --continue, cherry-pick --continue, revert --continue",
			"a merge leaves nothing half done: aergo conflicts lists what is to be decided",
		},
		{"merge --no-ff, merge --no-edit", "aergo merge REV makes a block of its own where both sides have new ones, and asks for no message"},
		{
			"merge --ff-only, merge --no-commit, pull --ff-only",
			"aergo merge --dry-run REV tells what would happen; --strict changes nothing if there is a conflict",
		},
		{"merge --squash", "each transaction keeps its author's signature: aergo log --oneline is as short"},
		{"conflicts --ours, conflicts --theirs", decide},
		{"merge --strategy-option, merge -X, merge --strategy, merge -s", "aergo merge --ours REV or --theirs decides all conflicts at once"},
	}
}

func remoteOptions() []Habit {
	return []Habit{
		{"clone --bare, clone --mirror, clone --no-checkout", "aergo clone REPOSITORY DIR --no-files makes a copy to be served by aergo daemon"},
		{"clone --single-branch", "aergo clone REPOSITORY --at REV brings what leads to one revision"},
		{"fetch --all, fetch -a, fetch --tags, fetch --prune, fetch -p", "aergo fetch REMOTE fetches all branches and tags of one remote"},
		{"pull --rebase, pull -r, pull --no-rebase", noRebase + "aergo pull"},
		{"push --force, push -f, push --force-with-lease", "a remote's history is never replaced; aergo revert takes back what was pushed"},
		{"push --tags, push --follow-tags", "tags travel with what they name: aergo push"},
		{"push --delete, push -d", "a branch is deleted in its own repository: aergo branch -d NAME, in that repository"},
		{"push --all, push -a", "push one branch at a time: aergo push origin:BRANCH"},
	}
}
