package problem

import (
	"context"
	"io/fs"
	"os"
	"syscall"
)

// groups returns the kinds in the order in which errors are compared with them.
func groups() [][]Kind {
	return [][]Kind{
		machineKinds(), namedKinds(), partialKinds(), objectStoreKinds(), fileKinds(), usageKinds(), answerKinds(),
		missingKinds(), proposalKinds(), linkKinds(), witnessKinds(), hostKinds(), permissionKinds(), networkKinds(),
		integrityKinds(), contractKinds(), storageKinds(),
	}
}

// namedKinds are failures to find a repository by its name in a network. They take precedence over the errors
// of its addresses.
func namedKinds() []Kind {
	return []Kind{
		{ID: "repo.no-name", Exit: ExitNotFound, Code: "no-name", Hint: "aergo directory show --of NETWORK lists the names"},
		{ID: "repo.other-lineage", Exit: ExitIntegrity, Code: "other-lineage", Hint: "ask the person who registered the name where the repository is now"},
		{ID: "repo.no-answer", Exit: ExitNetwork, Code: "no-answer", Hint: "try again later, or ask the person who registered the name where the repository is now"},
	}
}

// fileKinds are problems with working files, stored files and imports from git.
func fileKinds() []Kind {
	return []Kind{
		{ID: "fromgit.failed", Exit: ExitNotFound, Code: "no-file", Hint: "name the folder of a git repository, a bundle, or what git clone takes; git has to be installed"},
		{ID: "fromgit.not-empty", Exit: ExitNo, Code: "exists", Hint: "make a new one for it: aergo init DIR, then aergo -C DIR import-git PATH"},
		{ID: "fromgit.no-data", Exit: ExitNotFound, Code: "no-file", Hint: "name its data files, and the columns whose values name the rows: aergo import-git PATH FILE --key FILE=COLUMN"},
		{ID: "filetable.path", Exit: ExitUsage, Code: "usage", Hint: "paths of files are relative, as in pictures/ada.png, and UTF-8 without control characters: rename the file, or give it another path: aergo file put FILE --to PATH"},
		{ID: "filetable.clash", Exit: ExitNo, Code: "exists", Hint: "give one of them another path, with aergo file cp and aergo file rm"},
		{ID: "filetable.no-file", Exit: ExitNotFound, Code: "no-file", Hint: "aergo file ls lists the files"},
		{ID: "contents.not-here", Exit: ExitNotFound, Code: "not-here", Hint: "aergo file get, or aergo pull, brings it from a remote that has it; aergo file put stores it again"},
		{ID: "remote.network-files", Exit: ExitNo, Code: "delegated", Hint: "try again when more of its delegates run aergo 0.2 or later; aergo network status lists them"},
		{ID: "contents.volume", Exit: ExitNo, Code: "volume", Hint: "aergo store volumes lists them; aergo store repair PLACE rebuilds one that is lost or belongs to another copy"},
		{ID: "contents.collected", Exit: ExitBusy, Code: "busy", Hint: "run the same command again: it resumes with what is missing"},
		{ID: "files.path", Exit: ExitUsage, Code: "usage", Hint: "aergo import FILE --table TABLE reads a file from anywhere, once"},
		{ID: "files.untied", Exit: ExitNotFound, Code: "not-found", Hint: "move it away, and aergo checkout writes the table; or take it as it is: aergo add --as-is FILE"},
		{ID: "files.disputed", Exit: ExitNo, Code: "disputed", Hint: "correct the file, then aergo add FILE"},
		{ID: "files.most-rows", Exit: ExitNo, Code: "most-rows", Hint: "to delete them: aergo add --as-is FILE"},
		{ID: "files.zeros", Exit: ExitNo, Code: "lost-zeros", Hint: "format the column as text in the spreadsheet and write them again, or take the file as it is: aergo add --as-is FILE"},
		{ID: "files.open", Exit: ExitBusy, Code: "busy", Hint: "close it there, or remove the lock file if that program has crashed; then aergo sync"},
		{ID: "files.cut", Exit: ExitNo, Code: "most-rows", Hint: "save it again; if it is whole: aergo add FILE"},
		{ID: "files.form", Exit: ExitNo, Code: "disputed", Hint: "aergo add FILE --form mine gives others yours, and --form theirs gives you theirs; either way your rows are taken in"},
		{ID: "files.owned", Exit: ExitNo, Code: "shared",
			Hint: "to use it in this clone instead: aergo add --take-over FILE"},
		{ID: "files.shared-tie", Exit: ExitUsage, Code: "usage",
			Hint: "to make it an ordinary file in all clones: aergo del aergo-files FILE"},
		{ID: "files.conflicted-copy", Exit: ExitUsage, Code: "usage",
			Hint: "aergo status shows how it differs; to make it a table of its own: aergo add FILE --table NAME"},
		{ID: "files.key", Exit: ExitUsage, Code: "usage", Hint: "name the column whose values name the rows: aergo add FILE --key COLUMN"},
	}
}

// partialKinds are about what a partial clone lacks. They come early, since such errors also wrap more
// general ones.
func partialKinds() []Kind {
	const whole = "fetch from or push to the repository that it was cloned from, or complete it there: aergo fetch --unshallow"
	return []Kind{
		{ID: "repo.remote-partial", Exit: ExitNotFound, Code: "partial", Hint: whole},
		{ID: "repo.beyond", Exit: ExitNotFound, Code: "partial", Hint: "aergo fetch --unshallow brings all of the history, aergo fetch --depth N some more"},
		{ID: "repo.left-out", Exit: ExitNotFound, Code: "partial", Hint: "a clone of all tables has it: aergo clone REPOSITORY, without --filter"},
		{ID: "repo.other-table", Exit: ExitNotFound, Code: "partial", Hint: "aergo ls shows the tables that are here; clone again with other tables in --filter, or without it"},
		{ID: "repo.filtered", Exit: ExitNotPermitted, Code: "filtered", Hint: "make changes in a clone of all tables: aergo clone REPOSITORY, without --filter"},
		{ID: "repo.depth", Exit: ExitUsage, Code: "usage", Hint: "aergo fetch --depth N with N above 0, or aergo fetch --unshallow"},
	}
}

// usageKinds are mistakes in a command line or in an input file.
func usageKinds() []Kind {
	const input = "correct the input and run it again; nothing was changed"
	return []Kind{
		{ID: "usage", Exit: ExitUsage, Code: "usage"},
		{ID: "query.statement", Exit: ExitUsage, Code: "syntax", Hint: "SELECT * FROM aergo_columns shows tables and columns"},
		{ID: "query.limit", Exit: ExitUsage, Code: "too-large", Hint: "ask for fewer columns, or for fewer rows with WHERE or LIMIT"},
		{ID: "repo.not-behind", Exit: ExitUsage, Code: "usage", Hint: "aergo log shows where the branch comes from; aergo checkout -b NAME starts another one"},
		{ID: "repo.no-such-change", Exit: ExitUsage, Code: "usage", Hint: "aergo excluded show TX shows what it changes"},
		{ID: "peer.bad-address", Exit: ExitUsage, Code: "bad-address", Hint: "write aergo://HOST:PORT/REPOSITORY or aergo://PEER@HOST:PORT/REPOSITORY"},
		{ID: "peer.bad-id", Exit: ExitUsage, Code: "bad-address", Hint: "a daemon prints its peer id when it starts; copy it whole"},
		{ID: "peer.not-loopback", Exit: ExitUsage, Code: "not-loopback", Hint: "let other machines in on purpose: aergo daemon --public"},
		{ID: "directory.bad-change", Exit: ExitUsage, Code: "bad-change", Hint: "aergo directory show shows the Directory, and aergo directory --help the possible changes"},
		{ID: "repo.erase-reason", Exit: ExitUsage, Code: "usage", Hint: "aergo erase TABLE KEY FIELD --reason 'a password was pasted'"},
		{ID: "repo.bad-ticket", Exit: ExitUsage, Code: "bad-ticket", Hint: "aergo network ticket prints one; copy it whole"},
		{ID: "ref.bad-name", Exit: ExitUsage, Code: "bad-name", Hint: "use letters, digits, - _ . and +, and a slash in names of branches and tags"},
		{ID: "key.bad-name", Exit: ExitUsage, Code: "bad-name", Hint: "set AERGO_IDENTITY to a name of letters, digits and . _ - @ +"},
		{ID: "rowkey.bad-name", Exit: ExitUsage, Code: "bad-name", Hint: "use letters, digits, - _ and . in names of tables"},
		{ID: "rowkey.too-long", Exit: ExitUsage, Code: "too-large", Hint: input},
		{ID: "repo.columns", Exit: ExitUsage, Code: "columns", Hint: "aergo schema TABLE shows the columns; import --add-columns adds new ones"},
		{ID: "repo.comma", Exit: ExitUsage, Code: "refused", Hint: "write a point before decimals and nothing between thousands: 8.70, or 1234.50"},
		{ID: "repo.date-layout", Exit: ExitUsage, Code: "refused", Hint: "write the year first: 2026-01-31, or 2026-01-31T14:30"},
		{ID: "repo.rule", Exit: ExitUsage, Code: "rule", Hint: "aergo schema TABLE shows the columns and the rules"},
		{ID: "repo.arguments", Exit: ExitUsage, Code: "usage", Hint: "write the arguments one after another, as in aergo call bank.transfer a c 50"},
		{ID: "program.other-version", Exit: ExitNo, Code: "other-version", Hint: "write the client again: aergo contract client NAME --lang go"},
		{ID: "repo.place", Exit: ExitUsage, Code: "place", Hint: "aergo events --json gives the place of each event"},
		{ID: "branch.caller", Exit: ExitNo, Code: "caller", Hint: "commit what is pending as the identity that made the calls: aergo commit --as NAME"},
		{ID: "repo.too-large", Exit: ExitUsage, Code: "too-large", Hint: input},
		{ID: "state.too-large", Exit: ExitUsage, Code: "too-large", Hint: input},
		{ID: "oplog.bad-entry", Exit: ExitUsage, Code: "too-large", Hint: "type less on one line; use a file"},
		{ID: "prompt.interrupted", Exit: ExitInterrupted, Code: "interrupted", Hint: "aergo conflicts lists what is still open"},
		{ID: "resolve.several", Exit: ExitUsage, Code: "ambiguous", Hint: "name the author or the transaction: aergo resolve TABLE KEY FIELD --of NAME"},
		{ID: "repo.ambiguous", Exit: ExitUsage, Code: "ambiguous", Hint: "write more digits of the hash"},
		{ID: "format.duplicate", Exit: ExitUsage, Code: "duplicate-key", Hint: input},
		{ID: "format.limit", Exit: ExitUsage, Code: "too-large", Hint: input},
		{ID: "format.type", Exit: ExitUsage, Code: "type", Hint: "aergo schema TABLE shows the columns' types"},
		{ID: "format.encoding", Exit: ExitUsage, Code: "syntax", Hint: "name the encoding of the file, as in --encoding windows-1252, or save it as UTF-8"},
		{ID: "format.header", Exit: ExitUsage, Code: "syntax", Hint: "--key names a column of the file, --header-row N the line with the columns' names, --delimiter the separator"},
		{ID: "format.layout", Exit: ExitUsage, Code: "syntax", Hint: "correct the line; if the table ends above it, --last-row N names its last line"},
		{ID: "sheets.no-result", Exit: ExitUsage, Code: "syntax", Hint: "open the workbook in a spreadsheet and save it, or recalculate a copy: soffice --convert-to xlsx --outdir calculated FILE"},
		{ID: "format.foreign", Exit: ExitUsage, Code: "syntax", Hint: "unpack it, or save it as XLSX, ODS or CSV in the program that made it: soffice --convert-to xlsx FILE"},
		{ID: "format.format", Exit: ExitUsage, Code: "syntax", Hint: "--format says how a file is read; aergo import --help lists the formats"},
		{ID: "format.refused", Exit: ExitUsage, Code: "type", Hint: "write it in another format: --format jsonl holds every table"},
		{ID: "sqlite.locked", Exit: ExitBusy, Code: "busy", Hint: "run it again when that program has ended its transaction, or has closed the file; fuser FILE shows which it is"},
		{ID: "format.sheet", Exit: ExitUsage, Code: "syntax", Hint: "--sheet NAME says which table of the file is meant"},
		{ID: "format.decimal", Exit: ExitUsage, Code: "syntax", Hint: "--decimal . or --decimal , says which it is; --type COLUMN=text keeps such cells as they are"},
		{ID: "format.marks", Exit: ExitUsage, Code: "syntax", Hint: "write them alike; or --decimal , reads both as numbers, and --decimal . keeps a cell with a comma as it is"},
		{ID: "format.dates", Exit: ExitUsage, Code: "syntax", Hint: "--dates dmy or --dates mdy says which comes first"},
		{ID: "format.syntax", Exit: ExitUsage, Code: "syntax", Hint: input},
		{ID: "value.limit", Exit: ExitUsage, Code: "too-large", Hint: input},
		{ID: "value.range", Exit: ExitUsage, Code: "too-large", Hint: input},
		{ID: "value.type", Exit: ExitUsage, Code: "type", Hint: input},
		{ID: "value.syntax", Exit: ExitUsage, Code: "syntax", Hint: input},
		{ID: "table.too-many-ops", Exit: ExitUsage, Code: "too-large", Hint: "split it into several transactions"},
		{ID: "table.row-too-large", Exit: ExitUsage, Code: "too-large", Hint: "keep some of its columns in another table: aergo put TABLE KEY FIELD=VALUE"},
		{ID: "object.bad-hash", Exit: ExitUsage, Code: "bad-hash", Hint: "aergo log --json shows whole hashes"},
	}
}

// answerKinds are requests that make sense, to which the answer is no.
func answerKinds() []Kind {
	return []Kind{
		{ID: "directory.key-taken", Exit: ExitNo, Code: "exists", Hint: "every identity has keys of its own: aergo directory key prints yours"},
		{ID: "branch.steps", Exit: ExitNo, Code: "too-many-steps", Hint: "aergo directory shows the limit, and aergo directory limit sets it"},
		{ID: "directory.edition", Exit: ExitNo, Code: "needs-upgrade", Hint: "its owner, or each of its delegates, types aergo upgrade in this repository"},
		{ID: "directory.unknown-setting", Exit: ExitIntegrity, Code: "format", Hint: "use a later version of aergo"},
		{ID: "directory.no-network", Exit: ExitNo, Code: "no-network", Hint: "its owner alone makes the blocks here; aergo network init hands it over to delegates"},
		{ID: "repo.delegated", Exit: ExitNo, Code: "delegated", Hint: "work in a clone and push: aergo clone REPOSITORY; other changes need its daemon to run here: aergo daemon"},
		{ID: "branch.upgrade", Exit: ExitNo, Code: "needs-upgrade", Hint: "its owner, or each of its delegates, types aergo upgrade in this repository; version 0.2 cannot read it afterwards"},
		{ID: "charter.denied", Exit: ExitNo, Code: "no-seat", Hint: "do it at the node of that delegate; aergo submit works at any node"},
		{ID: "replica.no-seat", Exit: ExitNo, Code: "no-seat", Hint: "work in a clone and push to a delegate: aergo network status shows who they are and where"},
		{ID: "directory.name-taken", Exit: ExitNo, Code: "exists", Hint: "take the name back first: aergo directory name NAME --remove"},
		{ID: "edit.key-changed", Exit: ExitNo, Code: "conflict", Hint: "merge with --ours or --theirs; or give the table its old key on that side, with aergo schema TABLE --key COLUMN and aergo commit, merge, and change the key afterwards"},
		{ID: "merge.schema-conflict", Exit: ExitNo, Code: "conflict", Hint: "merge with --ours"},
		{ID: "plumbing.logic-lost", Exit: ExitNo, Code: "conflict", Hint: "see aergo branch"},
		{ID: "remote.waits", Exit: ExitNo, Code: "waits", Hint: "aergo status in that folder says what its owner types to merge it"},
		{ID: "sharing.unfit", Exit: ExitNo, Code: "unfit", Hint: "aergo help share says what it takes"},
		{ID: "repo.conflict", Exit: ExitNo, Code: "conflict", Hint: "merge without --strict to leave them out, or with --ours or --theirs"},
		{ID: "repo.nothing", Exit: ExitNo, Code: "nothing", Hint: "aergo status shows where you are"},
		{ID: "merge.nothing", Exit: ExitNo, Code: "nothing", Hint: "aergo log shows what there is"},
		{ID: "repo.unchanged", Exit: ExitNo, Code: "unchanged", Hint: "without --if-changed this is no error"},
		{ID: "repo.erased-since", Exit: ExitNo, Code: "erased", Hint: "aergo pull erases it here, too; then push again"},
		{ID: "repo.not-erased-there", Exit: ExitNo, Code: "erased", Hint: "run aergo fetch in the other repository, then try again"},
		{ID: "repo.erasure", Exit: ExitNo, Code: "erased", Hint: "aergo tag shows what was erased; nothing can bring it back"},
		{ID: "repo.erase-pending", Exit: ExitNo, Code: "pending", Hint: "commit it or drop it first: aergo commit, aergo restore, aergo stash drop"},
		{ID: "repo.published", Exit: ExitNo, Code: "published", Hint: "aergo revert BLOCK reverses the change in a new commit"},
		{ID: "repo.shared", Exit: ExitNo, Code: "shared", Hint: "aergo undo takes back whole commands, aergo reset --hard REV whole blocks, aergo revert one change"},
		{ID: "repo.unmerged", Exit: ExitNo, Code: "unmerged", Hint: "merge it first, or delete it anyway: aergo branch -D NAME"},
		{ID: "repo.ahead", Exit: ExitNo, Code: "refused", Hint: "date -u shows the clock of a machine: set the wrong one; then wait for that time, or its signer makes it again (aergo reset takes a block back)"},
		{ID: "repo.current", Exit: ExitNo, Code: "checked-out", Hint: "check out something else first: aergo checkout NAME"},
		{ID: "repo.detached", Exit: ExitNo, Code: "read-only", Hint: "start a branch here: aergo checkout -b NAME"},
		{ID: "repo.cannot-undo", Exit: ExitNo, Code: "cannot-undo", Hint: "aergo op log shows what happened since; aergo revert takes back a block"},
		{ID: "repo.remote-exists", Exit: ExitNo, Code: "exists", Hint: "choose another name, or forget the old one: aergo remote rm NAME"},
		{ID: "repo.not-submittable", Exit: ExitNo, Code: "no-submissions", Hint: "commit and push instead: aergo push"},
		{ID: "repo.exists", Exit: ExitNo, Code: "exists", Hint: "aergo status shows it"},
		{ID: "table.row-exists", Exit: ExitNo, Code: "exists", Hint: "use put to change it"},
		{ID: "key.exists", Exit: ExitNo, Code: "exists", Hint: "choose another name"},
		{ID: "ref.exists", Exit: ExitNo, Code: "exists", Hint: "choose another name, or see aergo branch and aergo tag"},
		{ID: "ref.conflict", Exit: ExitBusy, Code: "busy", Hint: "another command was faster; run it again"},
		{ID: "branch.stale", Exit: ExitNo, Code: "stale", Hint: "aergo stash puts what is pending aside, aergo restore drops it; before a merge you can commit it"},
	}
}

// missingKinds are things that are not there.
func missingKinds() []Kind {
	return []Kind{
		{ID: "directory.unknown", Exit: ExitNotFound, Code: "no-identity", Hint: "aergo directory show lists who is known and what is granted"},
		{ID: "repo.no-remote", Exit: ExitNotFound, Code: "no-remote", Hint: "aergo remote lists the remotes; a path to a repository will do, too"},
		{ID: "repo.no-repository", Exit: ExitNotFound, Code: "no-repository", Hint: "make one with aergo init, or name one with -C DIR"},
		{ID: "repo.no-revision", Exit: ExitNotFound, Code: "no-revision", Hint: "aergo branch, aergo tag and aergo log show what there is"},
		{ID: "repo.no-submission", Exit: ExitNotFound, Code: "no-submission", Hint: "name the batch by its whole hash, as submit --json gives it, and the branch with --branch"},
		{ID: "repo.no-table", Exit: ExitNotFound, Code: "no-table", Hint: "aergo ls shows the tables"},
		{ID: "repo.no-row", Exit: ExitNotFound, Code: "no-row", Hint: "aergo ls TABLE shows the rows"},
		{ID: "repo.no-object", Exit: ExitNotFound, Code: "no-object", Hint: "aergo show names the objects of a block"},
		{ID: "table.no-row", Exit: ExitNotFound, Code: "no-row", Hint: "aergo ls TABLE shows the rows"},
		{ID: "repo.no-stash", Exit: ExitNotFound, Code: "no-stash", Hint: "aergo stash list shows what is stashed"},
		{ID: "oplog.not-found", Exit: ExitNotFound, Code: "no-operation", Hint: "aergo op log shows the operations"},
		{ID: "repo.no-finality", Exit: ExitNotFound, Code: "no-finality", Hint: "delegates certify blocks of a repository that a network runs: aergo pull brings a clone what they have; a node has to wait for them"},
		{ID: "edit.closed", Exit: ExitNo, Code: "refused", Hint: "aergo contract show NAME shows the functions; a call is undone by another one"},
		{ID: "repo.steps", Exit: ExitNo, Code: "refused", Hint: "aergo call --steps N lets it take more, up to 100000000"},
		{ID: "repo.breaks-rule", Exit: ExitNo, Code: "refused", Hint: "aergo schema TABLE shows the rules of a table"},
		{ID: "repo.contract-refuses", Exit: ExitNo, Code: "refused", Hint: "aergo contract show NAME shows what the function asks for"},
		{ID: "repo.no-function", Exit: ExitNotFound, Code: "no-function", Hint: "aergo contract show NAME shows the functions"},
		{ID: "repo.refused", Exit: ExitNo, Code: "refused", Hint: "aergo get TABLE KEY shows what is there"},
		{ID: "ref.not-found", Exit: ExitNotFound, Code: "not-found", Hint: "aergo branch and aergo tag show what there is"},
	}
}

// permissionKinds are missing rights and keys.
func permissionKinds() []Kind {
	return []Kind{
		{ID: "key.missing", Exit: ExitNotPermitted, Code: "no-key", Hint: "put the key back into the keys folder, or set AERGO_IDENTITY to an identity whose key you have; if the owner's is lost, go on in a clone: aergo clone REPOSITORY"},
		{ID: "key.permissions", Exit: ExitNotPermitted, Code: "key-open", Hint: "chmod 600 the key file, and think about who has read it"},
		{ID: "repo.not-yours", Exit: ExitNotPermitted, Code: "not-permitted", Hint: "ask an administrator of the repository that this one was cloned from to erase it there, then pull"},
		{ID: "repo.not-permitted", Exit: ExitNotPermitted, Code: "not-permitted", Hint: "clone the repository to work on a copy of your own"},
		{ID: "branch.foreign", Exit: ExitNotPermitted, Code: "foreign", Hint: "only clones of one repository share transactions; export and import the rows instead"},
		{ID: "store.read-only", Exit: ExitNotPermitted, Code: "not-permitted", Hint: "check who may write in the repository's folder; backups and bundles are never changed: aergo bundle create writes a new one"},
		{ID: "file.permission", Sentinel: fs.ErrPermission, Exit: ExitNotPermitted, Code: "not-permitted", Hint: "check who may read and write there"},
	}
}

// networkKinds are failed connections, and refusals by the other side.
func networkKinds() []Kind {
	const versions = "use the same version of aergo on both sides"
	return []Kind{
		{ID: "peer.changed-key", Exit: ExitNetwork, Code: "changed-key", Hint: "somebody may be intercepting the connection: ask the host's operator for its key"},
		{ID: "peer.unreachable", Exit: ExitNetwork, Code: "unreachable", Hint: "check the address, and that a daemon runs there"},
		{ID: "peer.unknown", Exit: ExitNetwork, Code: "unreachable", Hint: "say once where it is: aergo://PEER@HOST:PORT/REPOSITORY"},
		{ID: "peer.refused", Exit: ExitNetwork, Code: "unreachable", Hint: "something else may answer at this address; check the port"},
		{ID: "rpc.lost", Exit: ExitNetwork, Code: "cut", Hint: "aergo op log shows whether it happened; if not, run it again"},
		{ID: "rpc.stopping", Exit: ExitBusy, Code: "busy", Hint: "nothing was changed; run it again"},
		{ID: "peer.no-identity", Exit: ExitNotPermitted, Code: "no-key", Hint: "put the peer's identity file back"},
		{ID: "peer.identity-exists", Exit: ExitNo, Code: "exists", Hint: "move the old identity file away first"},
		{ID: "peer.bad-identity", Exit: ExitIntegrity, Code: "damaged", Hint: "restore the peer's identity file from a backup"},
		{ID: "peer.bad-known", Exit: ExitIntegrity, Code: "damaged", Hint: "correct the file of known peers: each line is HOST:PORT and a peer's id"},
		{ID: "tunnel.address", Exit: ExitUsage, Code: "bad-address", Hint: "write https://HOST/REPOSITORY, or the address of the repository's first page"},
		{ID: "tunnel.certificate", Exit: ExitNetwork, Code: "certificate", Hint: "check the host's name, and your clock with date -u; then ask the host's operator"},
		{ID: "tunnel.intercepted", Exit: ExitNetwork, Code: "proxy", Hint: "ask the proxy's operator to let POST to addresses that end in /-/transfer through"},
		{ID: "tunnel.unreachable", Exit: ExitNetwork, Code: "unreachable", Hint: "check the address; if your network has a proxy, name it: HTTPS_PROXY=http://PROXY:PORT"},
		{ID: "tunnel.token", Exit: ExitNotPermitted, Code: "denied", Hint: "get another one, or take it out of AERGO_TOKENS and the file tokens in AERGO_HOME, to be known by your key"},
		{ID: "tunnel.busy", Exit: ExitBusy, Code: "busy", Hint: "try again later"},
		{ID: "tunnel.refused", Exit: ExitNetwork, Code: "protocol", Hint: versions},
		{ID: "transfer.denied", Exit: ExitNotPermitted, Code: "denied", Hint: "an administrator gives the permission: aergo directory grant NAME write"},
		{ID: "transfer.no-creator", Exit: ExitNotPermitted, Code: "denied", Hint: "ask the host's operator to let you; aergo directory key prints the key that they need"},
		{ID: "transfer.taken", Exit: ExitNo, Code: "exists", Hint: "choose another name; if the repository is yours: aergo remote add origin ADDRESS"},
		{ID: "transfer.busy", Exit: ExitBusy, Code: "busy", Hint: "try again later"},
		{ID: "transfer.too-large", Exit: ExitUsage, Code: "too-large", Hint: "push in parts, or ask for a higher limit",
			Status: statusRequestEntityTooLarge},
		{ID: "transfer.version", Exit: ExitNetwork, Code: "version", Hint: versions},
		{ID: "transfer.protocol", Exit: ExitNetwork, Code: "protocol", Hint: versions},
		{ID: "transfer.cut", Exit: ExitNetwork, Code: "cut", Hint: "run it again: it resumes where it stopped"},
	}
}

// objectStoreKinds are the errors of object stores. They take precedence over errors of files, which a folder
// in a store also wraps.
func objectStoreKinds() []Kind {
	return []Kind{
		{ID: "bucket.address", Exit: ExitUsage, Code: "bad-address", Hint: "aergo help object-stores shows what addresses look like"},
		{ID: "bucket.occupied", Exit: ExitNo, Code: "exists", Hint: "name a place that is still empty"},
		{ID: "bucket.promise", Exit: ExitStorage, Code: "no-conditions", Hint: "repositories cannot be stored there: use a newer version of the server, or another one"},
		{ID: "bucket.lost", Exit: ExitBusy, Code: "busy", Hint: "run it again"},
		{ID: "bucket.conflict", Exit: ExitBusy, Code: "busy", Hint: "run it again"},
		{ID: "bucket.unclear", Exit: ExitNetwork, Code: "cut", Hint: "when the store answers again, aergo op log shows whether it happened"},
		{ID: "bucket.busy", Exit: ExitBusy, Code: "busy", Hint: "run it again; aergo store check tests whether the server accepts writes"},
		{ID: "bucket.refused", Exit: ExitNotPermitted, Code: "denied", Hint: "aergo help object-stores says where keys come from; only the rights to put and get objects are needed"},
		{ID: "bucket.damaged", Exit: ExitIntegrity, Code: "damaged", Hint: "has somebody else written there? a backup or a clone has the repository: aergo help object-stores"},
		{ID: "bucket.absent", Exit: ExitIntegrity, Code: "damaged", Hint: "has somebody deleted objects there? a backup or a clone has the repository: aergo help object-stores"},
		{ID: "bucket.silent", Exit: ExitNetwork, Code: "unreachable", Hint: "check the address of the server, and that it runs: AWS_ENDPOINT_URL, or ?endpoint=URL after the address"},
	}
}

// integrityKinds are damaged or invalid data.
func integrityKinds() []Kind {
	const fsck = "aergo fsck says what is damaged; aergo fsck --repair repairs it"
	return []Kind{
		{ID: "repo.newest", Exit: ExitIntegrity, Code: "damaged", Hint: "was it copied while in use? aergo fsck --repair goes back to the newest block that is here; aergo backup makes complete copies"},
		{ID: "repo.vanished", Exit: ExitIntegrity, Code: "damaged", Hint: "aergo fsck --repair repairs what it can, and says what is lost"},
		{ID: "repo.format", Exit: ExitIntegrity, Code: "format", Hint: "use the version of aergo that made it, or a later one"},
		{ID: "key.later", Exit: ExitIntegrity, Code: "format", Hint: "use the version of aergo that made it, or a later one"},
		{ID: "object.later", Exit: ExitIntegrity, Code: "format", Hint: "use the version of aergo that made it, or a later one"},
		{ID: "repo.replaced", Exit: ExitIntegrity, Code: "format", Hint: "start the daemon again: the repository that it serves is another one now"},
		{ID: "witness.split", Exit: ExitIntegrity, Code: "split", Hint: "different people are shown different histories: ask others what they see; any evidence is in the repository's evidence folder"},
		{ID: "witness.rolled-back", Exit: ExitIntegrity, Code: "rolled-back", Hint: "what was final is missing there: ask its operator, and fetch from another node"},
		{ID: "witness.founders", Exit: ExitIntegrity, Code: "unproven", Hint: "ask somebody whom you trust for the founding delegates, and pass them as --delegates HASH: aergo verify-proof shows them for a proof of their own"},
		{ID: "witness.unproven", Exit: ExitIntegrity, Code: "unproven", Hint: "ask for the lineage or the key of those you mean to trust, and for the file again"},
		{ID: "key.bad-key-file", Exit: ExitIntegrity, Code: "damaged", Hint: "restore the key file from a backup"},
		{ID: "repo.unexecuted", Exit: ExitIntegrity, Code: "invalid", Hint: "clone again from a repository that is sound; aergo diff origin/master master shows your own work, to be made there again"},
		{ID: "key.bad-signature", Exit: ExitIntegrity, Code: "invalid", Hint: "aergo verify says which block is not sound"},
		{ID: "key.bad-public", Exit: ExitIntegrity, Code: "invalid", Hint: "aergo verify says which block is not sound"},
		{ID: "directory.invalid", Exit: ExitIntegrity, Code: "invalid", Hint: fsck},
		{ID: "branch.invalid", Exit: ExitIntegrity, Code: "invalid", Hint: "aergo verify says which block is not sound"},
		{ID: "ref.damaged", Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "oplog.damaged", Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "branch.damaged", Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "store.corrupt", Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "state.corrupt", Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "state.no-node", Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "object.malformed", Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "rowkey.malformed", Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "archive.incomplete", Exit: ExitIntegrity, Code: "damaged", Hint: "name a file that aergo backup or aergo bundle has written, or the folder of backups"},
		{ID: "archive.taken", Exit: ExitNo, Code: "exists", Hint: "name a file that is not there yet, or an earlier one that this one is to replace"},
		{ID: "archive.damaged", Exit: ExitIntegrity, Code: "damaged", Hint: "take another backup; aergo fsck --repair --from FILE uses what is sound in this one"},
		{ID: "store.refused", Exit: ExitIntegrity, Code: "invalid", Hint: fsck},
		{ID: "store.not-found", Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
	}
}

// contractKinds are refusals by resolvers, and mistakes in contracts.
func contractKinds() []Kind {
	const test = "aergo contract test FILE tries rules before they are used"
	return []Kind{
		{ID: "contract.resolver", Exit: ExitRejected, Code: "merge-logic", Hint: "the branch's rules stop this merge: aergo branch shows them; resolve the rows on the source first"},
		{ID: "sql.program", Exit: ExitRejected, Code: "rules", Hint: test},
		{ID: "branch.no-logic", Exit: ExitRejected, Code: "no-merge-logic", Hint: "make a branch with one: aergo branch NAME --merge-logic=NAME"},
		{ID: "repo.no-contract", Exit: ExitNotFound, Code: "no-contract", Hint: "aergo contract list shows them; store one with aergo contract set NAME FILE and aergo commit"},
	}
}

// storageKinds are timeouts, and errors of the operating system.
func storageKinds() []Kind {
	const full = "make room and run it again; nothing was changed"
	return []Kind{
		{ID: "lock.busy", Exit: ExitBusy, Code: "busy", Hint: "let the other command finish, or wait longer: --wait=1m"},
		{ID: "repo.busy", Exit: ExitBusy, Code: "busy", Hint: "nothing was kept: submit it again after that time; aergo network status at the node shows the network's health"},
		{ID: "repo.full", Exit: ExitBusy, Code: "full", Hint: "submit it again when the next block is made"},
		{ID: "repo.closed", Exit: ExitBusy, Code: "busy", Hint: "the daemon is stopping; run it again"},
		{ID: "replica.stopped", Exit: ExitBusy, Code: "busy", Hint: "the node is starting or stopping: run it again, and see the daemon's log if this goes on"},
		{ID: "store.busy", Exit: ExitBusy, Code: "busy", Hint: "let the other command finish and run it again"},
		{ID: "errno.enospc", Sentinel: syscall.ENOSPC, Exit: ExitStorage, Code: "no-space", Hint: full},
		{ID: "errno.edquot", Sentinel: syscall.EDQUOT, Exit: ExitStorage, Code: "no-space", Hint: full},
		{ID: "errno.efbig", Sentinel: syscall.EFBIG, Exit: ExitStorage, Code: "no-space",
			Hint: "raise the limit on the size of files; nothing was changed"},
		{ID: "errno.erofs", Sentinel: syscall.EROFS, Exit: ExitStorage, Code: "storage", Hint: "the file system is read-only"},
		{ID: "errno.eio", Sentinel: syscall.EIO, Exit: ExitStorage, Code: "storage", Hint: "check the disk"},
		{ID: "errno.enomem", Sentinel: syscall.ENOMEM, Exit: ExitStorage, Code: "memory", Hint: "import the file in parts, or where more memory is free; nothing was changed"},
		{ID: "errno.emfile", Sentinel: syscall.EMFILE, Exit: ExitStorage, Code: "open-files", Hint: "let it open more files: ulimit -n 1024"},
		{ID: "errno.enfile", Sentinel: syscall.ENFILE, Exit: ExitStorage, Code: "open-files", Hint: "this machine has too many open files: end other programs, or raise its limit"},
		{ID: "file.not-exist", Sentinel: fs.ErrNotExist, Exit: ExitNotFound, Code: "no-file", Hint: "check the path"},
		{ID: "file.exist", Sentinel: fs.ErrExist, Exit: ExitNo, Code: "exists", Hint: "choose another path"},
		{ID: "errno.eisdir", Sentinel: syscall.EISDIR, Exit: ExitUsage, Code: "usage", Hint: "name a file, not a folder"},
		{ID: "errno.enotdir", Sentinel: syscall.ENOTDIR, Exit: ExitUsage, Code: "usage", Hint: "name a folder, not a file"},
		{ID: "deadline", Sentinel: context.DeadlineExceeded, Exit: ExitNetwork, Code: "timeout", Hint: "try again later"},
		{ID: "deadline.file", Sentinel: os.ErrDeadlineExceeded, Exit: ExitNetwork, Code: "timeout", Hint: "try again later"},
		{ID: "errno.eaddrinuse", Sentinel: syscall.EADDRINUSE, Exit: ExitNetwork, Code: "address-in-use", Hint: "choose another port: aergo daemon --listen 127.0.0.1:0 takes any that is free"},
		{ID: "errno.epipe", Sentinel: syscall.EPIPE, Exit: ExitStorage, Code: "storage", Hint: "the reader of the output has left"},
	}
}

// refusedKind is a transaction that its table refuses. The error supplies a more exact hint.
func refusedKind() Kind {
	return Kind{ID: "table.refused", Exit: ExitUsage, Code: "refused", Hint: "aergo schema TABLE shows what the table takes"}
}

// remoteKind is what went wrong on the other side, which does not say what.
func remoteKind() Kind {
	return Kind{ID: "transfer.remote", Exit: ExitNetwork, Code: "remote", Hint: "the other side's log says what went wrong"}
}

// interruptedKind is what was cancelled.
func interruptedKind() Kind {
	return Kind{ID: "interrupted", Exit: ExitInterrupted, Code: "interrupted", Hint: "nothing was changed; run it again", Status: statusClosed}
}

// unforeseenKind is what nobody foresaw.
func unforeseenKind() Kind {
	return Kind{ID: "bug", Exit: ExitBug, Code: "bug", Hint: "please report this, with the command that you ran"}
}

// machineKinds are failures to run Ethereum's machine. They say nothing about the block that has needed it,
// whatever other error they are wrapped in.
func machineKinds() []Kind {
	const install = "put the aergo-evm of this release beside aergo, and try again: aergo help ethereum"
	return []Kind{
		{ID: "evm.no-program", Exit: ExitStorage, Code: "no-program", Hint: install},
		{ID: "evm.other-version", Exit: ExitStorage, Code: "no-program", Hint: install},
		{ID: "evm.ended", Exit: ExitStorage, Code: "no-program", Hint: "see whether the machine has run out of memory, and try again"},
	}
}

// HintQuota is the hint for a repository that has reached its quota.
const HintQuota = "ask the host's operator for a higher quota, or to run aergo gc, which frees the space of deleted branches"

// hostKinds are limits that the operator of a host has set.
func hostKinds() []Kind {
	return []Kind{
		{ID: "repo.quota", Exit: ExitNo, Code: "quota", Hint: HintQuota, Status: statusRequestEntityTooLarge},
	}
}

// linkKinds are problems with links to other ledgers.
func linkKinds() []Kind {
	return []Kind{
		{ID: "links.no-link", Exit: ExitNotFound, Code: "no-link", Hint: "aergo link lists them; aergo link add NAME ADDRESS adds one"},
		{ID: "links.frozen", Exit: ExitIntegrity, Code: "frozen", Hint: "an administrator resumes it with aergo link resume"},
		{ID: "links.contradicted", Exit: ExitIntegrity, Code: "contradicted", Hint: "an administrator freezes the link with aergo link follow, or resumes it with aergo link resume"},
		{ID: "links.untrusted", Exit: ExitIntegrity, Code: "untrusted", Hint: "ask the operator of the other ledger; aergo link resume with --key or --delegates trusts others"},
		{ID: "links.dropped", Exit: ExitNo, Code: "dropped", Hint: "name a lower one: aergo link resume NAME --height HEIGHT"},
		{ID: "links.too-early", Exit: ExitBusy, Code: "too-early", Hint: "try again later; aergo link shows what the link is waiting for"},
		{ID: "links.too-large", Exit: ExitNo, Code: "too-large", Hint: "a proof has the rows beside its own, too: ask the other ledger to keep large values in files"},
		{ID: "split.refused", Exit: ExitNo, Code: "refused", Hint: "aergo split --help says what it takes"},
		{ID: "links.no-key", Exit: ExitNo, Code: "unkeyed", Hint: "the other ledger makes its tables with a key: aergo import FILE --key COLUMN, or CREATE TABLE in aergo sql"},
		{ID: "links.select", Exit: ExitUsage, Code: "usage", Hint: `as in aergo quote acme "SELECT id FROM orders WHERE state = 'open'"`},
		{ID: "links.no-address", Exit: ExitNotFound, Code: "no-address", Hint: "hand in a proof with aergo quote LINK --proof FILE, or say where it is: aergo link set NAME --address ADDRESS"},
		{ID: "relay.stuck", Exit: ExitNo, Code: "stuck", Hint: "the lines above say why; aergo link shows how the links stand"},
	}
}

// witnessKinds are problems with links to databases and Bitcoin.
func witnessKinds() []Kind {
	return []Kind{
		{ID: "witness.needed", Exit: ExitNo, Code: "witnessed", Hint: "its witnesses run aergo link witness NAME TABLE, or with --messages"},
		{ID: "witness.none", Exit: ExitNotPermitted, Code: "no-witness", Hint: "aergo call aergo.links.witnesses NAME lists them"},
		{ID: "witness.value", Exit: ExitNo, Code: "not-quotable", Hint: `a key of several columns is written as in aergo link witness bank lines '[7,"a"]'`},
		{ID: "witness.database", Exit: ExitNetwork, Code: "database", Hint: "AERGO_LINK_NAME=ADDRESS says where you reach it: sqlite:PATH, or postgres://USER:PASSWORD@HOST/DATABASE"},
		{ID: "witness.headers", Exit: ExitUsage, Code: "usage", Hint: "aergo link witness NAME, and then aergo quote NAME outputs TXID"},
		{ID: "witness.node", Exit: ExitNetwork, Code: "node", Hint: "AERGO_LINK_NAME=bitcoin:http://USER:PASSWORD@HOST:PORT says where you reach it; to find a transaction, it needs txindex"},
		{ID: "witness.transaction", Exit: ExitUsage, Code: "usage", Hint: "as in aergo quote btc outputs TXID"},
	}
}

// proposalKinds are what protected branches and proposals refuse.
func proposalKinds() []Kind {
	const propose = "aergo propose asks for a merge; in the repository itself, commit on another branch first: aergo checkout -b NAME"
	return []Kind{
		{ID: "repo.protected", Exit: ExitNotPermitted, Code: "protected", Hint: propose},
		{ID: "proposal.not-found", Exit: ExitNotFound, Code: "not-found", Hint: "aergo proposals --all lists them"},
		{ID: "proposal.refused", Exit: ExitNo, Code: "proposal", Hint: "aergo proposals show NUMBER says how it stands"},
		{ID: "proposal.bad-act", Exit: ExitUsage, Code: "usage", Hint: "aergo proposals --help shows examples"},
	}
}
