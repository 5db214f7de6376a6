package problem

import (
	"context"
	"io/fs"
	"os"
	"syscall"

	"aergo/internal/hint"
)

// groups returns all classes of errors ([Kind]), grouped by topic, in the order in which errors are matched
// against them.
func groups() [][]Kind {
	return [][]Kind{
		evmKinds(), nameLookupKinds(), partialKinds(), objectStoreKinds(), fileKinds(), usageKinds(), declinedKinds(),
		notFoundKinds(), proposalKinds(), linkKinds(), witnessKinds(), hostKinds(), permissionKinds(), networkKinds(),
		integrityKinds(), contractKinds(), storageKinds(),
	}
}

// nameLookupKinds returns the classes of errors for failures to find a repository by its name in a network.
// They take precedence over the errors from the repository's individual addresses.
func nameLookupKinds() []Kind {
	return []Kind{
		{ID: "repo.no-name", Exit: ExitNotFound, Code: "no-name", Hint: "aergo directory show --of NETWORK lists the network's repositories"},
		{ID: "repo.other-lineage", Exit: ExitIntegrity, Code: "other-lineage", Hint: "ask the person who registered the name where the repository is now"},
		{ID: "repo.no-answer", Exit: ExitNetwork, Code: "no-answer", Hint: "try again later, or ask the person who registered the name where the repository is now"},
	}
}

// fileKinds returns the kinds of error that concern working files, stored files and imports from git.
func fileKinds() []Kind {
	return []Kind{
		{ID: "fromgit.failed", Exit: ExitNotFound, Code: "no-file", Hint: "check that git is installed, and give a git repository's folder, bundle or URL: aergo import-git PATH"},
		{ID: "fromgit.not-empty", Exit: ExitNo, Code: "exists", Hint: "import into a new repository: run aergo init DIR, then aergo -C DIR import-git PATH"},
		{ID: "fromgit.unfetched", Exit: ExitNotFound, Code: "no-file", Hint: "run git lfs fetch --all or git annex get --all, and import again"},
		{ID: "fromgit.no-data", Exit: ExitNotFound, Code: "no-file", Hint: "name the data files and their key columns: aergo import-git PATH FILE --key FILE=COLUMN"},
		{ID: "filetable.path", Exit: ExitUsage, Code: "usage", Hint: "use a relative UTF-8 path without control characters, such as pictures/ada.png: aergo file put FILE --to PATH"},
		{ID: "filetable.clash", Exit: ExitNo, Code: "exists", Hint: "move one of them to another path with aergo file cp and aergo file rm"},
		{ID: "filetable.no-file", Exit: ExitNotFound, Code: "no-file", Hint: "aergo file ls lists the files"},
		{ID: "contents.not-here", Exit: ExitNotFound, Code: "not-here", Hint: "run aergo file get or aergo pull to fetch it from a remote, or aergo file put to store it again"},
		{ID: "filetable.differs", Exit: ExitNo, Code: "differs", Hint: "check the path, the revision and the salt; aergo file ls lists the stored files"},
		{ID: "contents.private", Exit: ExitNotPermitted, Code: "private", Hint: "ask one of its readers to run aergo file cp PATH PATH --readers NAMES with your name"},
		{ID: "readers.invalid", Exit: ExitUsage, Code: "usage", Hint: "give names, @TEAM or contract:NAME/TOPIC, with commas between them; aergo directory show lists the names"},
		{ID: "contents.volume", Exit: ExitNo, Code: "volume", Hint: "aergo store volumes lists the volumes; aergo store repair PLACE rebuilds a volume that is lost or belongs to another copy"},
		{ID: "contents.collected", Exit: ExitBusy, Code: "busy", Hint: "run the same command again; it transfers only the missing parts"},
		{ID: "files.path", Exit: ExitUsage, Code: "usage", Hint: "to read a file once from any location, run aergo import FILE --table TABLE"},
		{ID: "files.untied", Exit: ExitNotFound, Code: "not-found", Hint: "move the file away and run aergo checkout BRANCH to write the table, or keep its contents with aergo add --as-is FILE"},
		{ID: "files.disputed", Exit: ExitNo, Code: "disputed", Hint: "correct the file if it is wrong, then run aergo add FILE; or discard all its edits with aergo restore FILE"},
		{ID: "files.question", Exit: ExitNo, Code: "disputed", Hint: "if so, run aergo add --edited before FILE; if not, run aergo add --edited after FILE"},
		{ID: "files.match", Exit: ExitUsage, Code: "ambiguous", Hint: "match by a further column, or let each line update all its rows"},
		{ID: "export.edited", Exit: ExitNo, Code: "exists", Hint: "import the file first, or replace it with aergo export --force"},
		{ID: "files.edited", Exit: ExitNo, Code: "pending", Hint: "commit them first: aergo commit -a"},
		{ID: "gitimport.outdated", Exit: ExitNo, Code: "stale", Hint: "correct the file in git, commit it, and run aergo import-git again"},
		{ID: "files.unchosen", Exit: ExitNo, Code: "unchosen", Hint: "to share only its tables, run aergo add FILE --share sheets; to share all of it, use --share workbook"},
		{ID: "files.most-rows", Exit: ExitNo, Code: "most-rows", Hint: "to delete these rows from the table, run aergo add --as-is FILE"},
		{ID: "files.damage", Exit: ExitNo, Code: "converted", Hint: "to get the old values back and keep your other edits, run aergo add --repair FILE; to take the new ones, aergo add --as-is FILE"},
		{ID: "files.unseen-column", Exit: ExitNo, Code: "disputed", Hint: "to get it back and keep your edits, run aergo add --repair FILE; to drop it, aergo add --as-is FILE"},
		{ID: "files.zeros", Exit: ExitNo, Code: "lost-zeros", Hint: "format the column as text and type the keys again, or accept the new keys with aergo add --as-is FILE"},
		{ID: "files.open", Exit: ExitBusy, Code: "busy", Hint: "close the file, or remove its lock file if the spreadsheet has crashed; then run aergo sync"},
		{ID: "files.cut", Exit: ExitNo, Code: "most-rows", Hint: "save the file again; if it is complete, run aergo add FILE"},
		{ID: "files.form", Exit: ExitNo, Code: "disputed", Hint: "run aergo add FILE --form mine to share your formatting, or --form theirs to take theirs; both keep your edits to rows"},
		{ID: "files.owned", Exit: ExitNo, Code: "shared",
			Hint: "to use it in this clone instead: aergo add --take-over FILE"},
		{ID: "files.shared-tie", Exit: ExitUsage, Code: "usage",
			Hint: "to stop tracking it in all clones, run aergo add --untrack --everywhere FILE"},
		{ID: "files.conflicted-copy", Exit: ExitUsage, Code: "usage",
			Hint: "aergo status shows how it differs; to make it a table of its own: aergo add FILE --table NAME"},
		{ID: "files.key", Exit: ExitUsage, Code: "usage", Hint: "name the column that identifies each row: aergo add FILE --key COLUMN"},
	}
}

// partialKinds returns the kinds for data that a partial clone lacks. They are matched early, because such
// errors also wrap more general sentinels.
func partialKinds() []Kind {
	const whole = "use the repository that it was cloned from, or run aergo fetch --unshallow in it"
	return []Kind{
		{ID: "repo.remote-partial", Exit: ExitNotFound, Code: "partial", Hint: whole},
		{ID: "repo.beyond", Exit: ExitNotFound, Code: "partial", Hint: "run aergo fetch --unshallow to get the whole history, or aergo fetch --depth N to get more of it"},
		{ID: "repo.left-out", Exit: ExitNotFound, Code: "partial", Hint: "to get all tables, run aergo clone REPOSITORY without --filter"},
		{ID: "repo.other-table", Exit: ExitNotFound, Code: "partial", Hint: "aergo ls lists this clone's tables; to get others, run aergo clone again with a different --filter, or without one"},
		{ID: "repo.filtered", Exit: ExitNotPermitted, Code: "filtered", Hint: "make changes in a full clone: run aergo clone REPOSITORY without --filter"},
		{ID: "repo.depth", Exit: ExitUsage, Code: "usage", Hint: "run aergo fetch --depth N with N of at least 1, or aergo fetch --unshallow"},
	}
}

// usageKinds returns the kinds for mistakes in a command line or in an input file.
func usageKinds() []Kind {
	const (
		input   = "correct the input and try again; nothing was changed"
		smaller = "make it smaller or split it, and try again; nothing was changed"
	)
	return []Kind{
		{ID: "usage", Exit: ExitUsage, Code: "usage"},
		{ID: "query.statement", Exit: ExitUsage, Code: "syntax", Hint: "correct the statement; SELECT * FROM aergo_columns lists the tables and columns"},
		{ID: "query.limit", Exit: ExitUsage, Code: "too-large", Hint: "ask for fewer columns, or for fewer rows with WHERE or LIMIT"},
		{ID: "repo.not-behind", Exit: ExitUsage, Code: "usage", Hint: "aergo log lists the branch's commits; to start a branch elsewhere, run aergo checkout -b NAME REV"},
		{ID: "repo.no-such-change", Exit: ExitUsage, Code: "usage", Hint: "aergo why CHANGE shows which fields it sets"},
		{ID: "peer.bad-address", Exit: ExitUsage, Code: "bad-address", Hint: "write aergo://HOST:PORT/REPOSITORY or aergo://PEER@HOST:PORT/REPOSITORY"},
		{ID: "peer.bad-id", Exit: ExitUsage, Code: "bad-address", Hint: "copy the whole peer ID that aergo daemon prints when it starts"},
		{ID: "peer.not-loopback", Exit: ExitUsage, Code: "not-loopback", Hint: "to accept connections from other machines, run aergo daemon --public"},
		{ID: "founding.invalid", Exit: ExitUsage, Code: "usage", Hint: "aergo init --settings hub --print prints a founding file to start from"},
		{ID: "directory.bad-change", Exit: ExitUsage, Code: "bad-change", Hint: "aergo directory show lists identities and permissions; aergo directory --help lists the possible changes"},
		{ID: "repo.erase-reason", Exit: ExitUsage, Code: "usage", Hint: `give a reason, as in aergo erase TABLE KEY FIELD --reason "a password was pasted"`},
		{ID: "repo.bad-ticket", Exit: ExitUsage, Code: "bad-ticket", Hint: "copy the whole output of aergo network ticket"},
		{ID: "ref.bad-name", Exit: ExitUsage, Code: "bad-name", Hint: "use only letters, digits and - _ . +; names of branches and tags may also contain /"},
		{ID: "key.bad-name", Exit: ExitUsage, Code: "bad-name", Hint: "choose a name of letters, digits and . _ - @ +; AERGO_IDENTITY sets your own"},
		{ID: "crypt.recipient", Exit: ExitUsage, Code: "usage", Hint: "give a public key that begins with age1, as aergo encryption key prints it"},
		{ID: "rowkey.bad-name", Exit: ExitUsage, Code: "bad-name", Hint: "use only letters, digits and - _ . in table names"},
		{ID: "rowkey.too-long", Exit: ExitUsage, Code: "too-large", Hint: "use a shorter key or name; nothing was changed"},
		{ID: "repo.columns", Exit: ExitUsage, Code: "columns", Hint: "aergo schema TABLE shows the columns; aergo import --add-columns adds new ones"},
		{ID: "repo.comma", Exit: ExitUsage, Code: "refused", Hint: "use a decimal point and no thousands separator, as in 8.70 or 1234.50"},
		{ID: "repo.date-layout", Exit: ExitUsage, Code: "refused", Hint: "write the year first: 2026-01-31, or 2026-01-31T14:30"},
		{ID: "repo.rule", Exit: ExitUsage, Code: "rule", Hint: "correct the rule; aergo schema TABLE shows the columns and the rules"},
		{ID: "repo.arguments", Exit: ExitUsage, Code: "usage", Hint: "write the arguments one after another, as in aergo call bank.transfer a c 50"},
		{ID: "program.other-version", Exit: ExitNo, Code: "other-version", Hint: "generate the client again: aergo contract client NAME --lang go"},
		{ID: "repo.place", Exit: ExitUsage, Code: "place", Hint: "aergo events --json shows the position of each event"},
		{ID: "branch.caller", Exit: ExitNo, Code: "caller", Hint: "commit the calls as the identity that made them: aergo commit --as NAME"},
		{ID: "repo.too-large", Exit: ExitUsage, Code: "too-large", Hint: smaller},
		{ID: "state.too-large", Exit: ExitUsage, Code: "too-large", Hint: smaller},
		{ID: "oplog.bad-entry", Exit: ExitUsage, Code: "too-large", Hint: "shorten the command line, or put the data in a file and run aergo apply FILE"},
		{ID: "prompt.interrupted", Exit: ExitInterrupted, Code: "interrupted", Hint: "aergo conflicts lists the remaining conflicts"},
		{ID: "resolve.several", Exit: ExitUsage, Code: "ambiguous", Hint: "name the author or the change: aergo resolve TABLE KEY FIELD --of NAME"},
		{ID: "repo.ambiguous", Exit: ExitUsage, Code: "ambiguous", Hint: "give more digits of the hash; aergo log --json shows full hashes"},
		{ID: "format.duplicate", Exit: ExitUsage, Code: "duplicate-key", Hint: "remove the duplicate rows, or choose other key columns with --key; nothing was changed"},
		{ID: "format.limit", Exit: ExitUsage, Code: "too-large", Hint: smaller},
		{ID: "format.type", Exit: ExitUsage, Code: "type", Hint: "aergo schema TABLE shows the columns' types"},
		{ID: "format.encoding", Exit: ExitUsage, Code: "syntax", Hint: "save the file as UTF-8; aergo add and aergo import also take its encoding, as in --encoding windows-1252"},
		{ID: "format.header", Exit: ExitUsage, Code: "syntax", Hint: "use --key to name a column of the file, --header-row N for the line with the column names, or --delimiter for the separator"},
		{ID: "format.layout", Exit: ExitUsage, Code: "syntax", Hint: "correct the line; if the table ends above it, give the table's last line with --last-row N"},
		{ID: "sheets.hidden", Exit: ExitNo, Code: "hidden", Hint: "unhide them, or move them to another sheet; or to take them as they are, add --hidden"},
		{ID: "sheets.no-result", Exit: ExitUsage, Code: "syntax", Hint: "open the workbook in a spreadsheet and save it, or recalculate a copy: soffice --convert-to xlsx --outdir calculated FILE"},
		{ID: "format.foreign", Exit: ExitUsage, Code: "syntax", Hint: "unpack it, or save it as XLSX, ODS or CSV in the program that made it: soffice --convert-to xlsx FILE"},
		{ID: "format.format", Exit: ExitUsage, Code: "syntax", Hint: "choose the format with --format (aergo import --help lists them); if it is the right one, save the file again in its program"},
		{ID: "format.refused", Exit: ExitUsage, Code: "type", Hint: "export in another format; --format jsonl works for every table"},
		{ID: "sqlite.locked", Exit: ExitBusy, Code: "busy", Hint: "try again once that program has ended its transaction or closed the file; fuser FILE shows which program it is"},
		{ID: "format.sheet", Exit: ExitUsage, Code: "syntax", Hint: "choose the sheet or table with --sheet NAME"},
		{ID: "format.decimal", Exit: ExitUsage, Code: "syntax", Hint: "give the decimal separator with --decimal . or --decimal , or keep the cells as text with aergo import --type COLUMN=text"},
		{ID: "format.marks", Exit: ExitUsage, Code: "syntax", Hint: "use one decimal separator throughout; or pass --decimal , to read both as numbers, or --decimal . to keep cells with a comma as text"},
		{ID: "format.dates", Exit: ExitUsage, Code: "syntax", Hint: "use --dates dmy if the day comes first, or --dates mdy if the month does"},
		{ID: "format.syntax", Exit: ExitUsage, Code: "syntax", Hint: input},
		{ID: "value.limit", Exit: ExitUsage, Code: "too-large", Hint: smaller},
		{ID: "value.range", Exit: ExitUsage, Code: "too-large", Hint: input},
		{ID: "value.type", Exit: ExitUsage, Code: "type", Hint: input},
		{ID: "value.syntax", Exit: ExitUsage, Code: "syntax", Hint: input},
		{ID: "table.too-many-ops", Exit: ExitUsage, Code: "too-large", Hint: "split it into several transactions"},
		{ID: "table.row-too-large", Exit: ExitUsage, Code: "too-large", Hint: "give the row fewer or shorter values, and keep the rest in a second table with the same key"},
		{ID: "object.bad-hash", Exit: ExitUsage, Code: "bad-hash", Hint: "aergo log --json shows full hashes"},
	}
}

// declinedKinds returns the kinds for valid requests that cannot be carried out in the repository's current
// state.
func declinedKinds() []Kind {
	return []Kind{
		{ID: "directory.key-taken", Exit: ExitNo, Code: "exists", Hint: "each identity needs its own key; aergo directory key prints yours"},
		{ID: "founding.pending", Exit: ExitNo, Code: "pending", Hint: "commit or discard the changes first; aergo status lists them, and aergo commit keeps them"},
		{ID: "directory.too-soon", Exit: ExitBusy, Code: "too-early", Hint: "run the command again later; aergo directory shows the interval"},
		{ID: "branch.steps", Exit: ExitNo, Code: "too-many-steps", Hint: "aergo directory shows the limit, and aergo directory limit sets it"},
		{ID: "directory.edition", Exit: ExitNo, Code: "needs-upgrade", Hint: "the owner, or every delegate, must run aergo upgrade in this repository"},
		{ID: "directory.unknown-setting", Exit: ExitIntegrity, Code: "format",
			Hint: "install a newer version of aergo; aergo version shows yours"},
		{ID: "directory.no-network", Exit: ExitNo, Code: "no-network", Hint: "this repository is run by its owner alone; to hand it over to delegates, run aergo network init"},
		{ID: "repo.delegated", Exit: ExitNo, Code: "delegated", Hint: "run aergo clone REPOSITORY, work in the clone and push; for other changes, start aergo daemon here"},
		{ID: "branch.upgrade", Exit: ExitNo, Code: "needs-upgrade", Hint: "the owner, or every delegate, must run aergo upgrade in this repository"},
		{ID: "fee.funds", Exit: ExitNo, Code: "no-funds", Hint: "nothing was changed; get tokens from someone who has them; aergo commit --price and aergo submit --price show the fee and your funds"},
		{ID: "fee.limit", Exit: ExitNo, Code: "over-limit", Hint: "nothing was changed; sign the change again with a higher limit; aergo commit --price and aergo submit --price show what it needs"},
		{ID: "fee.unsigned", Exit: ExitNo, Code: "no-payer", Hint: "nothing was changed; push it together with a new commit, or run the command in the folder of a delegate's node"},
		{ID: "charter.denied", Exit: ExitNo, Code: "no-seat", Hint: "run the command on that delegate's node, or use aergo submit, which works on any node"},
		{ID: "replica.no-seat", Exit: ExitNo, Code: "no-seat", Hint: "work in a clone and push to a delegate; aergo network status lists their addresses"},
		{ID: "directory.name-taken", Exit: ExitNo, Code: "exists", Hint: "remove the existing name first: aergo directory name NAME --remove"},
		{ID: "edit.key-changed", Exit: ExitNo, Code: "conflict", Hint: "run aergo merge or aergo pull with --keep-local or --take-other; or restore the old key on that side with aergo schema TABLE --key COLUMN, commit, merge, and change the key again"},
		{ID: "merge.schema-conflict", Exit: ExitNo, Code: "conflict", Hint: "run aergo merge REV --keep-local to keep this branch's schema"},
		{ID: "edit.diverged", Exit: ExitNo, Code: "conflict", Hint: "nothing was merged; to make a merge commit, run aergo merge or aergo pull without --ff-only"},
		{ID: "plumbing.logic-lost", Exit: ExitNo, Code: "conflict", Hint: "aergo branch lists the branches with their merge logic"},
		{ID: "remote.waits", Exit: ExitNo, Code: "waits", Hint: "ask the remote's owner to merge it; aergo status in that folder shows the command"},
		{ID: "sharing.unfit", Exit: ExitNo, Code: "unfit", Hint: "aergo help share explains which repositories can be shared"},
		{ID: "resolve.changed", Exit: ExitNo, Code: "changed", Hint: "aergo conflicts shows its present values"},
		{ID: "renumber.other-row", Exit: ExitNo, Code: "conflict", Hint: "nothing was changed; pick the call that creates the row by its ID, which aergo show COMMIT lists, and make the later changes again with the new key"},
		{ID: "repo.conflict", Exit: ExitNo, Code: "conflict", Hint: "merge without --strict and resolve the conflicts afterwards, or choose a side with --keep-local or --take-other"},
		{ID: "repo.nothing", Exit: ExitNo, Code: "nothing", Hint: "no action is needed; aergo status shows the current branch and its uncommitted changes"},
		{ID: "merge.nothing", Exit: ExitNo, Code: "nothing", Hint: "no action is needed; aergo log shows the commits that the branch already has"},
		{ID: "repo.unchanged", Exit: ExitNo, Code: "unchanged", Hint: "to treat this as success, run the command without --if-changed"},
		{ID: "repo.erased-since", Exit: ExitNo, Code: "erased", Hint: "run aergo pull to apply the erasure here, then push again"},
		{ID: "repo.not-erased-there", Exit: ExitNo, Code: "erased", Hint: "run aergo fetch in the other repository, then try again"},
		{ID: "branch.erased", Exit: ExitNo, Code: "erased", Hint: "aergo show COMMIT lists its rows; to take them back, edit them and commit"},
		{ID: "repo.erasure", Exit: ExitNo, Code: "erased", Hint: "aergo tag lists the erasures; erased values cannot be restored"},
		{ID: "repo.erase-remains", Exit: ExitNo, Code: "remains", Hint: "aergo erase --matching TEXT --dry-run lists the places"},
		{ID: "repo.erase-pending", Exit: ExitNo, Code: "pending", Hint: "commit or discard the changes first; aergo status and aergo stash list show them, and aergo commit keeps them"},
		{ID: "repo.published", Exit: ExitNo, Code: "published", Hint: "to reverse the change in a new commit, run aergo revert COMMIT"},
		{ID: "repo.acknowledged", Exit: ExitNo, Code: "acknowledged", Hint: "keep them with aergo commit -m MESSAGE"},
		{ID: "repo.shared", Exit: ExitNo, Code: "shared", Hint: "aergo undo reverses a whole command, aergo reset --hard REV drops whole commits, and aergo revert reverses one change"},
		{ID: "repo.unmerged", Exit: ExitNo, Code: "unmerged", Hint: "merge it first, or delete it anyway: aergo branch -D NAME"},
		{ID: "repo.ahead", Exit: ExitNo, Code: "refused", Hint: "compare the clocks with date -u and correct the wrong one; then wait until that time, or have the signer run aergo reset and commit again"},
		{ID: "repo.current", Exit: ExitNo, Code: "checked-out", Hint: "switch to another branch first: aergo checkout NAME"},
		{ID: "repo.detached", Exit: ExitNo, Code: "read-only", Hint: "create a branch here: aergo checkout -b NAME"},
		{ID: "repo.cannot-undo", Exit: ExitNo, Code: "cannot-undo", Hint: "aergo op log lists the commands since then; aergo revert COMMIT reverses a commit"},
		{ID: "repo.remote-exists", Exit: ExitNo, Code: "exists", Hint: "choose another name, or remove the existing remote: aergo remote rm NAME"},
		{ID: "repo.not-submittable", Exit: ExitNo, Code: "no-submissions", Hint: "use aergo commit and aergo push instead"},
		{ID: "repo.exists", Exit: ExitNo, Code: "exists", Hint: "use another folder; aergo status in this one shows the existing repository"},
		{ID: "table.row-exists", Exit: ExitNo, Code: "exists", Hint: "to change the row, run aergo put TABLE KEY FIELD=VALUE"},
		{ID: "key.exists", Exit: ExitNo, Code: "exists", Hint: "choose another name"},
		{ID: "ref.exists", Exit: ExitNo, Code: "exists", Hint: "choose another name; aergo branch and aergo tag list the names in use"},
		{ID: "ref.conflict", Exit: ExitBusy, Code: "busy", Hint: "another command changed it at the same time; run this one again"},
		{ID: "branch.stale", Exit: ExitNo, Code: "stale", Hint: "run aergo stash to set the uncommitted changes aside, or aergo restore to discard them; before a merge, you can also commit them"},
	}
}

// notFoundKinds returns the kinds for names that do not exist, and for changes that a rule or contract
// refuses.
func notFoundKinds() []Kind {
	return []Kind{
		{ID: "directory.unknown", Exit: ExitNotFound, Code: "no-identity", Hint: "aergo directory show lists the identities and their permissions"},
		{ID: "repo.no-remote", Exit: ExitNotFound, Code: "no-remote", Hint: "aergo remote lists the remotes; you can also give the path of a repository"},
		{ID: "repo.no-repository", Exit: ExitNotFound, Code: "no-repository", Hint: "create one with aergo init, or give its folder with -C DIR"},
		{ID: "repo.no-revision", Exit: ExitNotFound, Code: "no-revision", Hint: "aergo branch, aergo tag and aergo log list the branches, tags and commits"},
		{ID: "repo.no-submission", Exit: ExitNotFound, Code: "no-submission", Hint: "give the batch's full hash, as aergo submit --json prints it, and the branch with --branch"},
		{ID: "repo.no-table", Exit: ExitNotFound, Code: "no-table", Hint: "aergo ls shows the tables"},
		{ID: "repo.no-row", Exit: ExitNotFound, Code: "no-row", Hint: "aergo ls TABLE shows the rows"},
		{ID: "repo.no-object", Exit: ExitNotFound, Code: "no-object", Hint: "aergo show lists the objects of a commit"},
		{ID: "table.no-row", Exit: ExitNotFound, Code: "no-row", Hint: "aergo ls TABLE shows the rows"},
		{ID: "repo.no-stash", Exit: ExitNotFound, Code: "no-stash", Hint: "aergo stash list shows the stashes"},
		{ID: "oplog.not-found", Exit: ExitNotFound, Code: "no-operation", Hint: "aergo op log shows the operations"},
		{ID: "repo.no-finality", Exit: ExitNotFound, Code: "no-finality", Hint: "only a network's delegates certify blocks; in a clone, run aergo pull to get their certificates; on a node, try again later"},
		{ID: "edit.closed", Exit: ExitNo, Code: "refused", Hint: "only the contract's functions can change the table; aergo contract show NAME lists them"},
		{ID: "repo.steps", Exit: ExitNo, Code: "refused", Hint: "raise the limit with aergo call --steps N, up to 100000000"},
		{ID: "repo.breaks-rule", Exit: ExitNo, Code: "refused", Hint: "aergo schema TABLE shows the rules of a table"},
		{ID: "repo.contract-refuses", Exit: ExitNo, Code: "refused", Hint: "aergo contract show NAME shows the function's conditions"},
		{ID: "repo.no-function", Exit: ExitNotFound, Code: "no-function", Hint: "aergo contract show NAME shows the functions"},
		{ID: "repo.refused", Exit: ExitNo, Code: "refused", Hint: "aergo get TABLE KEY shows the current row"},
		{ID: "ref.not-found", Exit: ExitNotFound, Code: "not-found", Hint: "aergo branch and aergo tag list the branches and tags"},
	}
}

// permissionKinds returns the kinds for missing permissions and keys.
func permissionKinds() []Kind {
	return []Kind{
		{ID: "key.missing", Exit: ExitNotPermitted, Code: "no-key", Hint: "restore the key to the keys folder, or set AERGO_IDENTITY to an identity whose key you have; if the owner's key is lost, continue in a clone: aergo clone REPOSITORY"},
		{ID: "crypt.no-key", Exit: ExitNotPermitted, Code: "no-key", Hint: "restore your key to AERGO_HOME/keys/encryption, or name it in AERGO_ENCRYPTION_KEY; or send the output of aergo encryption key to somebody who can run aergo encryption add"},
		{ID: "crypt.passphrase", Exit: ExitNotPermitted, Code: "no-key", Hint: "run the command in a terminal, or name a file with the passphrase in AERGO_PASSPHRASE_FILE"},
		{ID: "key.permissions", Exit: ExitNotPermitted, Code: "key-open", Hint: "run chmod 600 on the key file, and replace the key if others may have read it"},
		{ID: "repo.not-yours", Exit: ExitNotPermitted, Code: "not-permitted", Hint: "ask an administrator of the original repository to run aergo erase there, then pull"},
		{ID: "repo.not-permitted", Exit: ExitNotPermitted, Code: "not-permitted", Hint: "ask an administrator for access (aergo directory show lists them); to work on your own copy, run aergo clone REPOSITORY"},
		{ID: "branch.foreign", Exit: ExitNotPermitted, Code: "foreign", Summary: "the two repositories are not clones of each other",
			Hint: "only clones of the same repository can be merged; copy the rows with aergo export and aergo import instead"},
		{ID: "store.read-only", Exit: ExitNotPermitted, Code: "not-permitted", Hint: "check the permissions of the repository's folder; backups and bundles are read-only, but aergo bundle create writes a new one"},
		{ID: "file.permission", Sentinel: fs.ErrPermission, Exit: ExitNotPermitted, Code: "not-permitted", Hint: "check the permissions of the file and its folder"},
	}
}

// networkKinds returns the kinds for failed connections and for refusals by the remote side.
func networkKinds() []Kind {
	const versions = "use the same version of aergo on both sides"
	return []Kind{
		{ID: "peer.changed-key", Exit: ExitNetwork, Code: "changed-key", Hint: "somebody may be intercepting the connection: ask the host's operator for its key"},
		{ID: "peer.unreachable", Exit: ExitNetwork, Code: "unreachable", Hint: "check the address, and that aergo daemon is running there"},
		{ID: "peer.unknown", Exit: ExitNetwork, Code: "unreachable", Hint: "give the peer's address once: aergo://PEER@HOST:PORT/REPOSITORY"},
		{ID: "peer.refused", Exit: ExitNetwork, Code: "unreachable", Hint: "check the port; another program may be listening at this address"},
		{ID: "rpc.lost", Exit: ExitNetwork, Code: "cut", Hint: "check with aergo op log whether the command completed; if not, run it again"},
		{ID: "rpc.stopping", Exit: ExitBusy, Code: "busy", Hint: "nothing was changed; run it again"},
		{ID: "peer.no-identity", Exit: ExitNotPermitted, Code: "no-key", Hint: "restore the peer's identity file from a backup"},
		{ID: "peer.identity-exists", Exit: ExitNo, Code: "exists", Hint: "move the old identity file away first"},
		{ID: "peer.bad-identity", Exit: ExitIntegrity, Code: "damaged", Hint: "restore the peer's identity file from a backup"},
		{ID: "peer.bad-known", Exit: ExitIntegrity, Code: "damaged", Hint: "correct the file of known peers: each line is HOST:PORT and a peer's id"},
		{ID: "tunnel.address", Exit: ExitUsage, Code: "bad-address", Hint: "write https://HOST/REPOSITORY, or the URL of the repository's home page"},
		{ID: "tunnel.certificate", Exit: ExitNetwork, Code: "certificate", Hint: "check the host's name, and your clock with date -u; then ask the host's operator"},
		{ID: "tunnel.intercepted", Exit: ExitNetwork, Code: "proxy", Hint: "ask the proxy's operator to allow POST requests to URLs that end in /-/transfer"},
		{ID: "tunnel.unreachable", Exit: ExitNetwork, Code: "unreachable", Hint: "check the address; if your network has a proxy, set HTTPS_PROXY=http://PROXY:PORT"},
		{ID: "tunnel.token", Exit: ExitNotPermitted, Code: "denied", Hint: "get a new token; or, to sign in with your key, remove the token from AERGO_TOKENS and from the file tokens in AERGO_HOME"},
		{ID: "tunnel.busy", Exit: ExitBusy, Code: "busy", Hint: "try again later"},
		{ID: "tunnel.refused", Exit: ExitNetwork, Code: "protocol", Hint: versions},
		{ID: "transfer.denied", Exit: ExitNotPermitted, Code: "denied", Hint: "ask an administrator to run aergo directory grant NAME write"},
		{ID: "local.decrypted", Exit: ExitNo, Code: "refused", Hint: "ask the host's operator; to send the data either way, add --decrypt"},
		{ID: "transfer.no-creator", Exit: ExitNotPermitted, Code: "denied", Hint: "ask the host's operator for permission, and send them the output of aergo directory key"},
		{ID: "transfer.taken", Exit: ExitNo, Code: "exists", Hint: "choose another name; if the repository is yours: aergo remote add origin ADDRESS"},
		{ID: "transfer.busy", Exit: ExitBusy, Code: "busy", Hint: "try again later"},
		{ID: "transfer.too-large", Exit: ExitUsage, Code: "too-large", Hint: "push fewer commits at a time, or ask the host's operator for a higher limit",
			Status: statusRequestEntityTooLarge},
		{ID: "transfer.version", Exit: ExitNetwork, Code: "version", Hint: versions},
		{ID: "transfer.protocol", Exit: ExitNetwork, Code: "protocol", Summary: "the other side sent something that aergo does not accept",
			Hint: "compare aergo version on both sides and upgrade the older one; if they are the same, try again, and tell the other side's operator"},
		{ID: "transfer.cut", Exit: ExitNetwork, Code: "cut", Hint: "run the command again; it resumes where it stopped"},
	}
}

// objectStoreKinds returns the kinds for errors of object stores. They take precedence over file system
// errors, which the errors of a folder in an object store also wrap.
func objectStoreKinds() []Kind {
	return []Kind{
		{ID: "bucket.address", Exit: ExitUsage, Code: "bad-address", Hint: "aergo help object-stores shows the format of addresses"},
		{ID: "bucket.occupied", Exit: ExitNo, Code: "exists", Hint: "choose an empty location in the object store"},
		{ID: "bucket.promise", Exit: ExitStorage, Code: "no-conditions", Hint: "this server cannot store repositories; upgrade it or use another one, and test it with aergo store check"},
		{ID: "bucket.lost", Exit: ExitBusy, Code: "busy", Hint: "run the command again"},
		{ID: "bucket.conflict", Exit: ExitBusy, Code: "busy", Hint: "run the command again"},
		{ID: "bucket.unclear", Exit: ExitNetwork, Code: "cut", Hint: "once the object store is reachable, check with aergo op log whether the command completed"},
		{ID: "bucket.busy", Exit: ExitBusy, Code: "busy", Hint: "run it again; aergo store check tests whether the server accepts writes"},
		{ID: "bucket.refused", Exit: ExitNotPermitted, Code: "denied", Hint: "check your access keys, which need permission to get and put objects; see aergo help object-stores"},
		{ID: "bucket.damaged", Exit: ExitIntegrity, Code: "damaged", Summary: "the repository's data in the object store is damaged",
			Hint: "another program may have written there; restore from a backup or a clone, as aergo help object-stores explains"},
		{ID: "bucket.absent", Exit: ExitIntegrity, Code: "damaged", Hint: "objects may have been deleted there; restore from a backup or a clone, as aergo help object-stores explains"},
		{ID: "bucket.silent", Exit: ExitNetwork, Code: "unreachable", Hint: "check that the server is running at the address in AWS_ENDPOINT_URL, or in ?endpoint=URL"},
	}
}

// integrityKinds returns the kinds for damaged or invalid data.
func integrityKinds() []Kind {
	const (
		damaged = "the repository's data is damaged"
		lost    = "part of the repository's data is missing"
		fsck    = "run aergo fsck to list the damage, and aergo fsck --repair to repair it"
		verify  = "run aergo verify: if it fails too, clone again or restore a backup; if it passes, the repository that sent the data is faulty, so tell its owner"
	)
	return []Kind{
		{ID: "repo.newest", Exit: ExitIntegrity, Code: "damaged", Hint: "the repository may have been copied while in use; run aergo fsck --repair to return to the last complete commit, and make copies with aergo backup"},
		{ID: "repo.vanished", Exit: ExitIntegrity, Code: "damaged", Summary: damaged,
			Hint: "run aergo fsck --repair, which repairs what it can and lists any losses"},
		{ID: "repo.format", Exit: ExitIntegrity, Code: "format", Hint: "install the version of aergo that wrote it, or a newer one"},
		{ID: "key.later", Exit: ExitIntegrity, Code: "format", Hint: "install the version of aergo that wrote it, or a newer one"},
		{ID: "object.later", Exit: ExitIntegrity, Code: "format", Hint: "install the version of aergo that wrote it, or a newer one"},
		{ID: "repo.replaced", Exit: ExitIntegrity, Code: "format", Hint: "restart aergo daemon, since its folder now holds a different repository"},
		{ID: "witness.split", Exit: ExitIntegrity, Code: "split", Summary: "two copies of the repository disagree on commits that are final",
			Hint: "do not rely on this remote until you have compared aergo log with other users; keep any files in the repository's evidence folder"},
		{ID: "witness.rolled-back", Exit: ExitIntegrity, Code: "rolled-back", Summary: "commits that were final have disappeared",
			Hint: "the node that sent this has lost data; tell its operator, and fetch from another node of the network"},
		{ID: "witness.founders", Exit: ExitIntegrity, Code: "unproven", Summary: "the proof cannot be checked without knowing whom to trust",
			Hint: "ask someone you trust for the hash of the founding delegates, which aergo verify-proof prints for their own proofs, and pass it as --delegates HASH"},
		{ID: "witness.unproven", Exit: ExitIntegrity, Code: "unproven", Summary: "the proof is invalid, so do not rely on what it claims",
			Hint: "ask its sender for a new proof, and confirm with the repository's owner that you trust the right key or repository ID (lineage)"},
		{ID: "crypt.damaged", Exit: ExitIntegrity, Code: "damaged", Hint: "run aergo fsck --repair; if your own encryption key is damaged, restore it from your copy"},
		{ID: "crypt.segment", Exit: ExitIntegrity, Code: "damaged", Hint: "run aergo fsck --repair, or restore the file from a backup"},
		{ID: "key.bad-key-file", Exit: ExitIntegrity, Code: "damaged", Hint: "restore the key file from a backup"},
		{ID: "repo.unexecuted", Exit: ExitIntegrity, Code: "invalid", Hint: "clone again from a valid repository; aergo diff origin/BRANCH BRANCH shows your own changes, so that you can redo them there"},
		{ID: "key.bad-signature", Exit: ExitIntegrity, Code: "invalid", Summary: "a signature is forged or damaged", Hint: verify},
		{ID: "key.bad-public", Exit: ExitIntegrity, Code: "invalid", Hint: "a public key has 64 hex digits, as aergo directory key prints it; if you gave no key, run aergo verify to check the repository"},
		{ID: "directory.invalid", Exit: ExitIntegrity, Code: "invalid", Summary: "a list of users and permissions (a Directory) is invalid, so aergo does not accept it",
			Hint: verify},
		{ID: "branch.invalid", Exit: ExitIntegrity, Code: "invalid", Summary: "a commit is invalid, so aergo does not accept it",
			Hint: verify},
		{ID: "ref.damaged", Exit: ExitIntegrity, Code: "damaged", Summary: damaged, Hint: fsck},
		{ID: "oplog.damaged", Exit: ExitIntegrity, Code: "damaged", Summary: damaged, Hint: fsck},
		{ID: "branch.damaged", Exit: ExitIntegrity, Code: "damaged", Summary: damaged, Hint: fsck},
		{ID: "store.corrupt", Exit: ExitIntegrity, Code: "damaged", Summary: damaged, Hint: fsck},
		{ID: "state.corrupt", Exit: ExitIntegrity, Code: "damaged", Summary: damaged, Hint: fsck},
		{ID: "state.no-node", Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "object.malformed", Exit: ExitIntegrity, Code: "damaged", Summary: damaged, Hint: fsck},
		{ID: "rowkey.malformed", Exit: ExitIntegrity, Code: "damaged", Summary: damaged, Hint: fsck},
		{ID: "archive.incomplete", Exit: ExitIntegrity, Code: "damaged", Hint: "give a file written by aergo backup or aergo bundle, or a folder of backups"},
		{ID: "archive.taken", Exit: ExitNo, Code: "exists", Hint: "choose a new file name, or the name of an earlier backup or bundle to replace"},
		{ID: "archive.damaged", Exit: ExitIntegrity, Code: "damaged", Summary: "the backup or bundle is damaged",
			Hint: "use another backup; aergo fsck --repair --from FILE recovers the undamaged parts of this one"},
		{ID: "store.refused", Exit: ExitIntegrity, Code: "invalid", Summary: "invalid data cannot be stored", Hint: fsck},
		{ID: "store.not-found", Exit: ExitIntegrity, Code: "damaged", Summary: lost, Hint: fsck},
	}
}

// contractKinds returns the classes of errors for refusals by resolvers and for mistakes in contracts.
func contractKinds() []Kind {
	const test = "correct the source, and check it with aergo contract test FILE"
	return []Kind{
		{ID: "contract.resolver", Exit: ExitRejected, Code: "merge-logic", Hint: "nothing was merged; aergo branch shows the merge logic: correct the rows that it rejects, or merge without it by --keep-local or --take-other"},
		{ID: "sql.program", Exit: ExitRejected, Code: "rules", Hint: test},
		{ID: "branch.no-logic", Exit: ExitRejected, Code: "no-merge-logic", Hint: "create a branch with merge logic: aergo branch NAME --merge-logic=NAME"},
		{ID: "repo.no-contract", Exit: ExitNotFound, Code: "no-contract", Hint: "aergo contract list shows the contracts; to add one, run aergo contract set NAME FILE and aergo commit"},
	}
}

// storageKinds returns the kinds for busy resources, timeouts and operating system errors.
func storageKinds() []Kind {
	const full = "free some disk space and try again; nothing was changed"
	return []Kind{
		{ID: "crypt.changed", Exit: ExitBusy, Code: "busy", Hint: "run the command again, or restart the program that has the repository open"},
		{ID: "repo.encrypted", Exit: ExitBusy, Code: "busy", Hint: "run the command again, or restart the program that has the repository open"},
		{ID: "repo.half-encrypted", Exit: ExitBusy, Code: "busy", Hint: "finish it: aergo encryption on"},
		{ID: "lock.busy", Exit: ExitBusy, Code: "busy", Hint: "wait for the other command to finish, or allow more time with --wait=1m"},
		{ID: "repo.busy", Exit: ExitBusy, Code: "busy", Hint: "nothing was saved, so submit it again after that time; aergo network status on the node shows the network's health"},
		{ID: "repo.full", Exit: ExitBusy, Code: "full", Hint: "submit it again after the next block"},
		{ID: "repo.closed", Exit: ExitBusy, Code: "busy", Hint: "the daemon is stopping; run the command again"},
		{ID: "replica.stopped", Exit: ExitBusy, Code: "busy", Hint: "the node is starting or stopping; run the command again, and check the daemon's log if it still fails"},
		{ID: "store.busy", Exit: ExitBusy, Code: "busy", Hint: "wait for the other command to finish, then try again"},
		{ID: "errno.enospc", Sentinel: syscall.ENOSPC, Exit: ExitStorage, Code: "no-space", Hint: full},
		{ID: "errno.edquot", Sentinel: syscall.EDQUOT, Exit: ExitStorage, Code: "no-space", Hint: full},
		{ID: "errno.efbig", Sentinel: syscall.EFBIG, Exit: ExitStorage, Code: "no-space",
			Hint: "raise the file size limit with ulimit -f; nothing was changed"},
		{ID: "errno.erofs", Sentinel: syscall.EROFS, Exit: ExitStorage, Code: "storage", Hint: "mount the file system writable, or work in a copy elsewhere: aergo clone REPOSITORY DIR"},
		{ID: "errno.eio", Sentinel: syscall.EIO, Exit: ExitStorage, Code: "storage", Hint: "check the disk, then run aergo fsck"},
		{ID: "errno.enomem", Sentinel: syscall.ENOMEM, Exit: ExitStorage, Code: "memory", Hint: "free some memory, or import the file in parts; nothing was changed"},
		{ID: "errno.emfile", Sentinel: syscall.EMFILE, Exit: ExitStorage, Code: "open-files",
			Hint: "raise the limit on open files: ulimit -n 1024"},
		{ID: "errno.enfile", Sentinel: syscall.ENFILE, Exit: ExitStorage, Code: "open-files", Hint: "this machine has too many open files; close other programs, or raise the system's limit"},
		{ID: "file.not-exist", Sentinel: fs.ErrNotExist, Exit: ExitNotFound, Code: "no-file", Hint: "check the path"},
		{ID: "file.exist", Sentinel: fs.ErrExist, Exit: ExitNo, Code: "exists", Hint: "choose another path"},
		{ID: "errno.eisdir", Sentinel: syscall.EISDIR, Exit: ExitUsage, Code: "usage", Hint: "name a file, not a folder"},
		{ID: "errno.enotdir", Sentinel: syscall.ENOTDIR, Exit: ExitUsage, Code: "usage", Hint: "name a folder, not a file"},
		{ID: "deadline", Sentinel: context.DeadlineExceeded, Exit: ExitNetwork, Code: "timeout", Hint: "try again later"},
		{ID: "deadline.file", Sentinel: os.ErrDeadlineExceeded, Exit: ExitNetwork, Code: "timeout", Hint: "try again later"},
		{ID: "errno.eaddrinuse", Sentinel: syscall.EADDRINUSE, Exit: ExitNetwork, Code: "address-in-use", Hint: "choose another port; aergo daemon --listen 127.0.0.1:0 picks a free one"},
		{ID: "errno.epipe", Sentinel: syscall.EPIPE, Exit: ExitStorage, Code: "storage", Hint: "the program that was reading the output has exited; check the next command in the pipe"},
		{ID: "file.in-use", Exit: ExitBusy, Code: "busy", Hint: "close the file there and run the command again; if no program has it open, check its permissions"},
		{ID: "file.name", Exit: ExitUsage, Code: "usage", Hint: "this disk does not allow the name; choose a shorter one, without characters such as * ? : < > |"},
		{ID: "repo.conflicted-copy", Exit: ExitIntegrity, Code: "damaged", Hint: "once the folder has finished syncing, run aergo fsck --repair to recover the commits in them"},
		{ID: "system.network", Exit: ExitNetwork, Code: "unreachable", Hint: "check the address, the connection and the firewall, and run the command again"},
		{ID: "system", Exit: ExitStorage, Code: "storage", Hint: "the operating system reported this; check the path and its disk, then run aergo doctor"},
	}
}

// refusedKind returns the kind for a transaction that its table refuses. The error itself supplies a more
// specific hint.
func refusedKind() Kind {
	return Kind{ID: "table.refused", Exit: ExitUsage, Code: "refused", Hint: "aergo schema TABLE shows the table's columns and types"}
}

// remoteKind returns the kind for a failure that the remote side reported without identifying its kind.
func remoteKind() Kind {
	return Kind{ID: "transfer.remote", Exit: ExitNetwork, Code: "remote", Hint: "ask the remote's operator to check its log"}
}

// interruptedKind returns the kind for a canceled operation.
func interruptedKind() Kind {
	return Kind{ID: "interrupted", Exit: ExitInterrupted, Code: "interrupted", Hint: "nothing was changed; run it again", Status: statusClosed}
}

// unexpectedKind returns the kind for errors that match no other kind, which are treated as bugs.
func unexpectedKind() Kind {
	return Kind{ID: "bug", Exit: ExitBug, Code: "bug", Summary: Unexpected,
		Hint: "run aergo doctor to check the repository; if it finds nothing, report this as a bug, with your command and the output of aergo version"}
}

// evmKinds returns the classes of errors for failures to run the Ethereum virtual machine. They are matched
// first, because such a failure does not mean that the block being executed is invalid, even if it is wrapped
// in an error that says so.
func evmKinds() []Kind {
	const install = "install aergo-evm from the same release next to aergo, and try again; see aergo help ethereum"
	return []Kind{
		{ID: "evm.no-program", Exit: ExitStorage, Code: "no-program", Hint: install},
		{ID: "evm.other-version", Exit: ExitStorage, Code: "no-program", Hint: install},
		{ID: "evm.ended", Exit: ExitStorage, Code: "no-program", Hint: "check whether the machine ran out of memory, and try again"},
	}
}

// HintQuota is the hint for a repository that has reached its quota.
const HintQuota = "ask the host's operator for a higher quota, or to run aergo gc, which frees the space of deleted branches"

// hostKinds returns the kinds for exceeding a limit that a host's operator has set.
func hostKinds() []Kind {
	return []Kind{
		{ID: "repo.quota", Exit: ExitNo, Code: "quota", Hint: HintQuota, Status: statusRequestEntityTooLarge},
	}
}

// linkKinds returns the kinds for problems with links to other ledgers.
func linkKinds() []Kind {
	return []Kind{
		{ID: "links.neighbours", Exit: ExitNo, Code: "refused",
			Hint: "if they may see those, add --neighbours; otherwise ask the other ledger's owner for a file from aergo prove, and use aergo quote LINK --proof FILE"},
		{ID: "links.no-link", Exit: ExitNotFound, Code: "no-link", Hint: "aergo link lists the links; aergo link add NAME ADDRESS adds one"},
		{ID: "links.frozen", Exit: ExitIntegrity, Code: "frozen", Hint: "ask an administrator to run aergo link resume NAME"},
		{ID: "links.contradicted", Exit: ExitIntegrity, Code: "contradicted", Hint: "an administrator can freeze the link with aergo link follow, or resume it with aergo link resume"},
		{ID: "links.untrusted", Exit: ExitIntegrity, Code: "untrusted", Summary: "the data does not come from the ledger that the link trusts",
			Hint: "ask the other ledger's operator; to trust different signers, run aergo link resume with --key or --delegates"},
		{ID: "links.clone", Exit: ExitIntegrity, Code: "untrusted", Hint: "link its origin instead, whose address aergo remote shows there"},
		{ID: "links.unreliable-quote", Exit: ExitNo, Code: "refused", Hint: "aergo link shows the frozen links and the dropped quotes"},
		{ID: "links.dropped", Exit: ExitNo, Code: "dropped", Hint: "give a lower height: aergo link resume NAME --height HEIGHT"},
		{ID: "links.too-early", Exit: ExitBusy, Code: "too-early", Summary: "the linked ledger cannot prove this yet",
			Hint: "try again later; aergo link shows what the link is waiting for"},
		{ID: "links.pruned", Exit: ExitNotFound, Code: "pruned", Hint: "lower the link's --depth or --delay with aergo link set NAME"},
		{ID: "links.too-large", Exit: ExitNo, Code: "too-large", Hint: "a proof also contains the neighbouring rows; ask the other ledger's owner to store large values as files"},
		{ID: "split.refused", Exit: ExitNo, Code: "refused", Hint: "aergo split --help lists the requirements"},
		{ID: "links.no-key", Exit: ExitNo, Code: "unkeyed", Hint: "the table needs a key in the other ledger; create it there with aergo import FILE --key COLUMN, or with CREATE TABLE in aergo sql"},
		{ID: "links.select", Exit: ExitUsage, Code: "usage", Hint: `for example: aergo quote acme "SELECT id FROM orders WHERE state = 'open'"`},
		{ID: "links.no-address", Exit: ExitNotFound, Code: "no-address", Hint: "supply a proof with aergo quote LINK --proof FILE, or set the ledger's address: aergo link set NAME --address ADDRESS"},
		{ID: "relay.stuck", Exit: ExitNo, Code: "stuck", Hint: "see the reasons above; aergo link shows the status of each link"},
	}
}

// witnessKinds returns the [Kind] of each problem that concerns links to databases, Bitcoin and Ethereum.
func witnessKinds() []Kind {
	return []Kind{
		{ID: "witness.needed", Exit: ExitNo, Code: "witnessed", Hint: "its witnesses must run aergo link witness NAME TABLE, or aergo link witness NAME --messages"},
		{ID: "witness.none", Exit: ExitNotPermitted, Code: "no-witness", Hint: "aergo call aergo.links.witnesses NAME lists the witnesses"},
		{ID: "witness.value", Exit: ExitNo, Code: "not-quotable", Hint: `write a key of several columns as a JSON array: aergo link witness bank lines ` + hint.Quote(`[7,"a"]`)},
		{ID: "witness.database", Exit: ExitNetwork, Code: "database", Hint: "set AERGO_LINK_NAME to the database's address: sqlite:PATH, or postgres://USER:PASSWORD@HOST/DATABASE"},
		{ID: "witness.headers", Exit: ExitUsage, Code: "usage", Hint: "run aergo link witness NAME, then aergo quote NAME outputs TXID"},
		{ID: "witness.script", Exit: ExitUsage, Code: "usage", Hint: "for example: aergo link witness btc unspent ADDRESS"},
		{ID: "witness.logs", Exit: ExitUsage, Code: "usage", Hint: "run aergo link witness NAME logs HASH, with the hash of a transaction or the address of a contract"},
		{ID: "witness.ethereum", Exit: ExitNetwork, Code: "node", Hint: "set AERGO_LINK_NAME=ethereum:https://HOST/PATH to a node that answers"},
		{ID: "witness.node", Exit: ExitNetwork, Code: "node", Hint: "set AERGO_LINK_NAME=bitcoin:http://USER:PASSWORD@HOST:PORT; the node needs txindex to look up transactions"},
		{ID: "witness.transaction", Exit: ExitUsage, Code: "usage", Hint: "for example: aergo quote btc outputs TXID"},
	}
}

// proposalKinds returns the kinds for refusals by protected branches and proposals.
func proposalKinds() []Kind {
	const propose = "run aergo propose to request a merge; in the repository itself, first commit on another branch: aergo checkout -b NAME"
	return []Kind{
		{ID: "repo.protected", Exit: ExitNotPermitted, Code: "protected", Hint: propose},
		{ID: "proposal.not-found", Exit: ExitNotFound, Code: "not-found", Hint: "aergo proposals --all lists the proposals"},
		{ID: "proposal.refused", Exit: ExitNo, Code: "proposal", Hint: "aergo proposals show NUMBER shows the proposal's status"},
		{ID: "proposal.bad-act", Exit: ExitUsage, Code: "usage", Hint: "aergo proposals --help shows examples"},
	}
}
