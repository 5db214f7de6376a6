package suggest

import "slices"

// Options returns a [Habit] for each option that a user may know from another program's command, but that
// aergo's command of the same name lacks.
func Options() []Habit {
	return slices.Concat(inspectOptions(), editOptions(), branchOptions(), remoteOptions())
}

func inspectOptions() []Habit {
	return []Habit{
		{"status --porcelain, status --short, status -s, status -b", "aergo status --json is for programs"},
		{"diff --cached, diff --staged", "there is no index; aergo diff shows all uncommitted changes"},
		{
			"diff --name-only, diff --name-status, diff --summary, diff --shortstat, diff --numstat, diff -s",
			"aergo diff --stat counts the rows by table",
		},
		{"diff --data, diff --schema, diff --word-diff", "aergo diff shows the cells and the columns that differ"},
		{"diff --from, diff --to, diff -r, diff -o", "aergo diff FROM TO compares two revisions; --json is for programs"},
		{"diff --where", "aergo sql can filter the changes in the table aergo_diff"},
		{"log --max-count", "aergo log -n 3 lists the last 3 commits"},
		{"log --pretty, log --format, log --template, log -T, log -o", "aergo log --oneline is short; aergo log --json is for programs"},
		{"log --grep", "pipe aergo log --oneline into grep"},
		{
			"log -S, log -G, log -L, log --follow",
			"aergo log TABLE KEY lists the commits that changed a row; aergo sql can search the table aergo_history",
		},
		{"log -a, log --merges", "aergo log --graph --all draws all branches and merges"},
		{"log -r, log --revisions", "aergo log REV lists a revision's history, and aergo log A..B the commits that B has and A lacks"},
		{"log --after, log --before", "aergo log --since TIME --until TIME lists the commits in a period"},
		{"log --name-only, log --name-status", "aergo log --stat counts the rows by table"},
		{"show --stat, show --name-only, show --summary", "aergo log -1 --stat REV counts the rows that a commit changed"},
		{"sql --query, sql -e, sql -c", `aergo sql "SELECT ..." takes the statement as it is`},
		{"sql --result-format, sql -r", "aergo sql --format csv prints CSV; jsonl is for programs"},
		{"sql --file, sql -f, sql --batch, sql -b", "aergo sql < FILE runs a file of statements"},
	}
}

func editOptions() []Habit {
	return []Habit{
		{"init --initial-branch, init -b", "aergo init, then aergo branch -m NAME, gives the first branch another name"},
		{"init --name, init --email", "set AERGO_IDENTITY to your name; see aergo help environment"},
		{"init --import", "run aergo init, then aergo add FILE"},
		{"add --all, add -A, add -a", "aergo add . adds all files in this folder"},
		{"add --update, add -u", "aergo commit -a commits your edits to all working files"},
		{"add --patch, add -p, add --interactive, add -i, commit --patch, commit -p, commit -i", partly},
		{"commit -A, commit --ALL", "aergo add ., then aergo commit, includes new files too"},
		{"commit --author", "aergo commit --as NAME signs as another of your identities"},
		{"commit --no-edit", "aergo commit --amend keeps the message unless -m gives another"},
		{"commit --signoff, commit -s, commit --gpg-sign, commit -S", "every commit is signed: aergo commit -m MESSAGE"},
		{"commit --fixup, commit --squash", squash},
		{
			"import -c, import --create-table, import -u, import --update-table",
			"aergo import FILE --table TABLE creates or updates the table",
		},
		{
			"import -r, import --replace-table, import --replace-existing",
			"aergo import FILE --table TABLE --delete-missing makes the table match the file",
		},
		{"import --pk, import --primary-key", "aergo import FILE --table TABLE --key COLUMN sets the primary key"},
		{"reset --soft, reset --mixed", "aergo reset HEAD^ removes the last commit and keeps its changes"},
		{"restore --source, restore -s, restore --from", OldFile},
		{"restore --staged, restore --worktree", "aergo restore discards uncommitted changes"},
		{"revert --no-edit, revert --no-commit, revert -n", "aergo revert REV commits at once; aergo reset HEAD^ then leaves its changes uncommitted"},
		{"stash --all, stash -a, stash --include-untracked, stash -u", "aergo stash sets all uncommitted changes aside"},
		{"stash --message, stash -m", "stashes have numbers instead of messages; see aergo stash list"},
		{"gc --aggressive, gc --prune, gc --shallow, gc --full", "aergo gc needs no options; aergo gc --keep 90d also prunes older history"},
	}
}

func branchOptions() []Habit {
	return []Habit{
		{"branch --list, branch -l", "aergo branch lists the branches, aergo branch -a those of remotes, too"},
		{"branch --show-current", "aergo status names the branch; aergo status --json is for programs"},
		{"branch --merged, branch --no-merged, branch --contains", "aergo log HEAD..BRANCH lists what a branch has and this one does not"},
		{"branch --copy, branch -c", "aergo branch NEW OLD creates a branch at the same commit"},
		{"branch --protect", protect},
		{"branch -M", "aergo branch -m OLD NEW gives a branch another name"},
		{
			"branch --force, branch -f, checkout -B",
			"aergo reset --hard REV moves this branch back; aergo branch -D NAME deletes a branch so that you can recreate it",
		},
		{
			"branch --set-upstream-to, branch -u, branch --track, checkout --track, checkout -t",
			"a branch tracks the remote branch of the same name; aergo pull REMOTE:BRANCH pulls another",
		},
		{
			"checkout --force, checkout -f, switch --force, switch -f, switch --discard-changes",
			"uncommitted changes stay with their branch; to discard them, run aergo restore before aergo checkout BRANCH",
		},
		{"checkout --detach, switch --detach, switch -d", "tag the commit with aergo tag NAME REV, then run aergo checkout NAME"},
		{"checkout --ours, checkout --theirs, resolve --with, resolve --list", decide},
		{"checkout -c", "aergo checkout -b NAME creates a branch and switches to it"},
		{"switch -b", "aergo switch -c NAME creates a branch and switches to it"},
		{"tag --list, tag -l, tag -n", "aergo tag lists the tags"},
		{"tag --annotate, tag -a, tag --sign, tag -s", "every tag is signed: aergo tag NAME -m MESSAGE"},
		{"tag --force, tag -f", "a tag never moves: aergo tag -d NAME deletes it"},
		{"merge --abort, cherry-pick --abort, revert --abort", "a merge is never left half done; aergo undo reverses it"},
		{
			"merge --continue, cherry-pick --continue, revert --continue",
			"a merge is never left half done; aergo conflicts lists its unresolved conflicts",
		},
		{"merge --no-ff, merge --no-edit", "aergo merge REV creates a merge commit if both sides have new commits, and needs no message"},
		{
			"merge --ff-only, merge --no-commit, pull --ff-only",
			"aergo merge --dry-run REV shows what would happen; --strict changes nothing if there is a conflict",
		},
		{"merge --squash", "changes keep their authors' signatures, so they cannot be squashed; aergo log already shows a merge as one line"},
		{"conflicts --ours, conflicts --theirs", decide},
		{"merge --strategy-option, merge -X, merge --strategy, merge -s", "aergo merge --ours REV or --theirs resolves all conflicts at once"},
	}
}

func remoteOptions() []Habit {
	return []Habit{
		{"clone --bare, clone --mirror, clone --no-checkout", "aergo clone REPOSITORY DIR --no-files creates a clone without working files"},
		{"clone --single-branch", "aergo clone REPOSITORY --at REV fetches only the history of one revision"},
		{"fetch --all, fetch -a, fetch --tags, fetch --prune, fetch -p", "aergo fetch REMOTE fetches all branches and tags of one remote"},
		{"pull --rebase, pull -r, pull --no-rebase", noRebase + "aergo pull"},
		{"push --force, push -f, push --force-with-lease", "a remote's history is never replaced; aergo revert reverses a pushed commit"},
		{"push --tags, push --follow-tags", "aergo push sends tags along with their commits"},
		{"push --all, push -a", "push one branch at a time: aergo push origin:BRANCH"},
	}
}
