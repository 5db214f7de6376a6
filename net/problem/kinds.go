package problem

import (
	"cmp"
	"context"
	"io/fs"
	"net/http"
	"os"
	"strings"
	"syscall"
	"unicode"

	"aergo/branch"
	"aergo/branch/frames"
	"aergo/consensus/directory"
	"aergo/consensus/lightclient"
	"aergo/contract"
	"aergo/contract/program"
	"aergo/contract/sql"
	"aergo/contract/table"
	"aergo/contract/table/format"
	"aergo/contract/table/format/sheets"
	"aergo/contract/table/format/sqlite"
	"aergo/contract/value"
	"aergo/merge"
	"aergo/net/peer"
	"aergo/net/replica"
	"aergo/net/transfer"
	"aergo/net/tunnel"
	"aergo/repo"
	"aergo/repo/archive"
	"aergo/repo/charter"
	"aergo/repo/contents"
	"aergo/repo/contracts"
	"aergo/repo/edit"
	"aergo/repo/filetable"
	"aergo/repo/fromgit"
	"aergo/repo/key"
	"aergo/repo/lock"
	"aergo/repo/mempool"
	"aergo/repo/object"
	"aergo/repo/oplog"
	"aergo/repo/plumbing"
	"aergo/repo/redact"
	"aergo/repo/ref"
	"aergo/repo/remote"
	"aergo/repo/sharing"
	"aergo/repo/state"
	rowkey "aergo/repo/state/key"
	"aergo/repo/store"
	"aergo/repo/store/bucket"
	"aergo/repo/worktree"
)

// groups returns the kinds in the order in which errors are compared with them.
func groups() [][]Kind {
	return [][]Kind{
		machineKinds(), namedKinds(), partialKinds(), objectStoreKinds(), fileKinds(), usageKinds(), answerKinds(), missingKinds(), proposalKinds(), linkKinds(), witnessKinds(), hostKinds(), permissionKinds(), networkKinds(), integrityKinds(), contractKinds(), storageKinds(),
	}
}

// namedKinds are failures to find a repository by its name in a network. They take precedence over the errors
// of its addresses.
func namedKinds() []Kind {
	return []Kind{
		{ID: "repo.no-name", Sentinel: repo.ErrNoName, Exit: ExitNotFound, Code: "no-name", Hint: "aergo directory show --of NETWORK lists the names"},
		{ID: "repo.other-lineage", Sentinel: repo.ErrOtherLineage, Exit: ExitIntegrity, Code: "other-lineage", Hint: "ask the person who registered the name where the repository is now"},
		{ID: "repo.no-answer", Sentinel: repo.ErrNoAnswer, Exit: ExitNetwork, Code: "no-answer", Hint: "try again later, or ask the person who registered the name where the repository is now"},
	}
}

// fileKinds are problems with working files, stored files and imports from git.
func fileKinds() []Kind {
	return []Kind{
		{ID: "fromgit.failed", Sentinel: fromgit.ErrGit, Exit: ExitNotFound, Code: "no-file", Hint: "name the folder of a git repository, a bundle, or what git clone takes; git has to be installed"},
		{ID: "fromgit.not-empty", Sentinel: fromgit.ErrNotEmpty, Exit: ExitNo, Code: "exists", Hint: "make a new one for it: aergo init DIR, then aergo -C DIR import-git PATH"},
		{ID: "fromgit.no-data", Sentinel: fromgit.ErrNoData, Exit: ExitNotFound, Code: "no-file", Hint: "name its data files, and the columns whose values name the rows: aergo import-git PATH FILE --key FILE=COLUMN"},
		{ID: "filetable.path", Sentinel: filetable.ErrPath, Exit: ExitUsage, Code: "usage", Hint: "paths of files are relative, as in pictures/ada.png, and UTF-8 without control characters: rename the file, or give it another path: aergo file put FILE --to PATH"},
		{ID: "filetable.clash", Sentinel: filetable.ErrClash, Exit: ExitNo, Code: "exists", Hint: "give one of them another path, with aergo file cp and aergo file rm"},
		{ID: "filetable.no-file", Sentinel: filetable.ErrNoFile, Exit: ExitNotFound, Code: "no-file", Hint: "aergo file ls lists the files"},
		{ID: "contents.not-here", Sentinel: contents.ErrNotHere, Exit: ExitNotFound, Code: "not-here", Hint: "aergo file get, or aergo pull, brings it from a remote that has it; aergo file put stores it again"},
		{ID: "remote.network-files", Sentinel: remote.ErrNetworkFiles, Exit: ExitNo, Code: "delegated", Hint: "try again when more of its delegates run aergo 0.2 or later; aergo network status lists them"},
		{ID: "contents.volume", Sentinel: contents.ErrVolume, Exit: ExitNo, Code: "volume", Hint: "aergo store volumes lists them; aergo store repair PLACE rebuilds one that is lost or belongs to another copy"},
		{ID: "contents.collected", Sentinel: contents.ErrCollected, Exit: ExitBusy, Code: "busy", Hint: "run the same command again: it resumes with what is missing"},
		{ID: "files.path", Sentinel: worktree.ErrPath, Exit: ExitUsage, Code: "usage", Hint: "aergo import FILE --table TABLE reads a file from anywhere, once"},
		{ID: "files.untied", Sentinel: worktree.ErrUntied, Exit: ExitNotFound, Code: "not-found", Hint: "move it away, and aergo checkout writes the table; or take it as it is: aergo add --as-is FILE"},
		{ID: "files.disputed", Sentinel: worktree.ErrDisputed, Exit: ExitNo, Code: "disputed", Hint: "correct the file, then aergo add FILE"},
		{ID: "files.most-rows", Sentinel: worktree.ErrMostRows, Exit: ExitNo, Code: "most-rows", Hint: "to delete them: aergo add --as-is FILE"},
		{ID: "files.zeros", Sentinel: worktree.ErrZeros, Exit: ExitNo, Code: "lost-zeros", Hint: "format the column as text in the spreadsheet and write them again, or take the file as it is: aergo add --as-is FILE"},
		{ID: "files.open", Sentinel: worktree.ErrOpen, Exit: ExitBusy, Code: "busy", Hint: "close it there, or remove the lock file if that program has crashed; then aergo sync"},
		{ID: "files.cut", Sentinel: worktree.ErrCut, Exit: ExitNo, Code: "most-rows", Hint: "save it again; if it is whole: aergo add FILE"},
		{ID: "files.form", Sentinel: worktree.ErrForm, Exit: ExitNo, Code: "disputed", Hint: "aergo add FILE --form mine gives others yours, and --form theirs gives you theirs; either way your rows are taken in"},
		{ID: "files.owned", Sentinel: worktree.ErrOwned, Exit: ExitNo, Code: "shared",
			Hint: "to use it in this clone instead: aergo add --take-over FILE"},
		{ID: "files.shared-tie", Sentinel: worktree.ErrSharedTie, Exit: ExitUsage, Code: "usage",
			Hint: "to make it an ordinary file in all clones: aergo del aergo-files FILE"},
		{ID: "files.key", Sentinel: worktree.ErrKey, Exit: ExitUsage, Code: "usage", Hint: "name the column whose values name the rows: aergo add FILE --key COLUMN"},
	}
}

// partialKinds are about what a partial clone lacks. They come early, since such errors also wrap more
// general ones.
func partialKinds() []Kind {
	const whole = "fetch from or push to the repository that it was cloned from, or complete it there: aergo fetch --unshallow"
	return []Kind{
		{ID: "repo.remote-partial", Sentinel: repo.ErrRemotePartial, Exit: ExitNotFound, Code: "partial", Hint: whole},
		{ID: "repo.beyond", Sentinel: repo.ErrBeyond, Exit: ExitNotFound, Code: "partial", Hint: "aergo fetch --unshallow brings all of the history, aergo fetch --depth N some more"},
		{ID: "repo.left-out", Sentinel: repo.ErrLeftOut, Exit: ExitNotFound, Code: "partial", Hint: "a clone of all tables has it: aergo clone REPOSITORY, without --filter"},
		{ID: "repo.other-table", Sentinel: repo.ErrOtherTable, Exit: ExitNotFound, Code: "partial", Hint: "aergo ls shows the tables that are here; clone again with other tables in --filter, or without it"},
		{ID: "repo.filtered", Sentinel: repo.ErrFiltered, Exit: ExitNotPermitted, Code: "filtered", Hint: "make changes in a clone of all tables: aergo clone REPOSITORY, without --filter"},
		{ID: "repo.depth", Sentinel: repo.ErrDepth, Exit: ExitUsage, Code: "usage", Hint: "aergo fetch --depth N with N above 0, or aergo fetch --unshallow"},
	}
}

// usageKinds are mistakes in a command line or in an input file.
func usageKinds() []Kind {
	const input = "correct the input and run it again; nothing was changed"
	return []Kind{
		{ID: "usage", Sentinel: ErrUsage, Exit: ExitUsage, Code: "usage"},
		{ID: "query.statement", Sentinel: repo.ErrStatement, Exit: ExitUsage, Code: "syntax", Hint: "SELECT * FROM aergo_columns shows tables and columns"},
		{ID: "query.limit", Sentinel: repo.ErrQueryLimit, Exit: ExitUsage, Code: "too-large", Hint: "ask for fewer columns, or for fewer rows with WHERE or LIMIT"},
		{ID: "repo.not-behind", Sentinel: repo.ErrNotBehind, Exit: ExitUsage, Code: "usage", Hint: "aergo log shows where the branch comes from; aergo checkout -b NAME starts another one"},
		{ID: "repo.no-such-change", Sentinel: repo.ErrNoSuchChange, Exit: ExitUsage, Code: "usage", Hint: "aergo excluded show TX shows what it changes"},
		{ID: "peer.bad-address", Sentinel: peer.ErrBadAddress, Exit: ExitUsage, Code: "bad-address", Hint: "write aergo://HOST:PORT/REPOSITORY or aergo://PEER@HOST:PORT/REPOSITORY"},
		{ID: "peer.bad-id", Sentinel: peer.ErrBadID, Exit: ExitUsage, Code: "bad-address", Hint: "a daemon prints its peer id when it starts; copy it whole"},
		{ID: "peer.not-loopback", Sentinel: peer.ErrNotLoopback, Exit: ExitUsage, Code: "not-loopback", Hint: "let other machines in on purpose: aergo daemon --public"},
		{ID: "directory.bad-change", Sentinel: directory.ErrBadChange, Exit: ExitUsage, Code: "bad-change", Hint: "aergo directory show shows the Directory, and aergo directory --help the possible changes"},
		{ID: "repo.erase-reason", Sentinel: redact.ErrReason, Exit: ExitUsage, Code: "usage", Hint: "aergo erase TABLE KEY FIELD --reason 'a password was pasted'"},
		{ID: "repo.bad-ticket", Sentinel: repo.ErrBadTicket, Exit: ExitUsage, Code: "bad-ticket", Hint: "aergo network ticket prints one; copy it whole"},
		{ID: "ref.bad-name", Sentinel: ref.ErrBadName, Exit: ExitUsage, Code: "bad-name", Hint: "use letters, digits, - _ . and +, and a slash in names of branches and tags"},
		{ID: "key.bad-name", Sentinel: key.ErrBadName, Exit: ExitUsage, Code: "bad-name", Hint: "set AERGO_IDENTITY to a name of letters, digits and . _ - @ +"},
		{ID: "rowkey.bad-name", Sentinel: rowkey.ErrBadName, Exit: ExitUsage, Code: "bad-name", Hint: "use letters, digits, - _ and . in names of tables"},
		{ID: "rowkey.too-long", Sentinel: rowkey.ErrTooLong, Exit: ExitUsage, Code: "too-large", Hint: input},
		{ID: "repo.columns", Sentinel: repo.ErrColumns, Exit: ExitUsage, Code: "columns", Hint: "aergo schema TABLE shows the columns; import --add-columns adds new ones"},
		{ID: "repo.comma", Sentinel: edit.ErrComma, Exit: ExitUsage, Code: "refused", Hint: "write a point before decimals and nothing between thousands: 8.70, or 1234.50"},
		{ID: "repo.date-layout", Sentinel: edit.ErrLayout, Exit: ExitUsage, Code: "refused", Hint: "write the year first: 2026-01-31, or 2026-01-31T14:30"},
		{ID: "repo.rule", Sentinel: edit.ErrRule, Exit: ExitUsage, Code: "rule", Hint: "aergo schema TABLE shows the columns and the rules"},
		{ID: "repo.arguments", Sentinel: contracts.ErrArguments, Exit: ExitUsage, Code: "usage", Hint: "write the arguments one after another, as in aergo call bank.transfer a c 50"},
		{ID: "program.other-version", Sentinel: program.ErrOtherVersion, Exit: ExitNo, Code: "other-version", Hint: "write the client again: aergo contract client NAME --lang go"},
		{ID: "repo.place", Sentinel: contracts.ErrPlace, Exit: ExitUsage, Code: "place", Hint: "aergo events --json gives the place of each event"},
		{ID: "branch.caller", Sentinel: branch.ErrCaller, Exit: ExitNo, Code: "caller", Hint: "commit what is pending as the identity that made the calls: aergo commit --as NAME"},
		{ID: "repo.too-large", Sentinel: repo.ErrTooLarge, Exit: ExitUsage, Code: "too-large", Hint: input},
		{ID: "state.too-large", Sentinel: state.ErrTooLarge, Exit: ExitUsage, Code: "too-large", Hint: input},
		{ID: "oplog.bad-entry", Sentinel: oplog.ErrBadEntry, Exit: ExitUsage, Code: "too-large", Hint: "type less on one line; use a file"},
		{ID: "resolve.several", Sentinel: repo.ErrSeveral, Exit: ExitUsage, Code: "ambiguous", Hint: "name the author or the transaction: aergo resolve TABLE KEY FIELD --of NAME"},
		{ID: "repo.ambiguous", Sentinel: repo.ErrAmbiguous, Exit: ExitUsage, Code: "ambiguous", Hint: "write more digits of the hash"},
		{ID: "format.duplicate", Sentinel: format.ErrDuplicate, Exit: ExitUsage, Code: "duplicate-key", Hint: input},
		{ID: "format.limit", Sentinel: format.ErrLimit, Exit: ExitUsage, Code: "too-large", Hint: input},
		{ID: "format.type", Sentinel: format.ErrType, Exit: ExitUsage, Code: "type", Hint: "aergo schema TABLE shows the columns' types"},
		{ID: "format.encoding", Sentinel: format.ErrEncoding, Exit: ExitUsage, Code: "syntax", Hint: "name the encoding of the file, as in --encoding windows-1252, or save it as UTF-8"},
		{ID: "format.header", Sentinel: format.ErrHeader, Exit: ExitUsage, Code: "syntax", Hint: "--key names a column of the file, --header-row N the line with the columns' names, --delimiter the separator"},
		{ID: "format.layout", Sentinel: format.ErrLayout, Exit: ExitUsage, Code: "syntax", Hint: "correct the line; if the table ends above it, --last-row N names its last line"},
		{ID: "sheets.no-result", Sentinel: sheets.ErrNoResult, Exit: ExitUsage, Code: "syntax", Hint: "open the workbook in a spreadsheet and save it, or recalculate a copy: soffice --convert-to xlsx --outdir calculated FILE"},
		{ID: "format.foreign", Sentinel: format.ErrForeign, Exit: ExitUsage, Code: "syntax", Hint: "unpack it, or save it as XLSX, ODS or CSV in the program that made it: soffice --convert-to xlsx FILE"},
		{ID: "format.format", Sentinel: format.ErrFormat, Exit: ExitUsage, Code: "syntax", Hint: "--format says how a file is read; aergo import --help lists the formats"},
		{ID: "format.refused", Sentinel: format.ErrRefused, Exit: ExitUsage, Code: "type", Hint: "write it in another format: --format jsonl holds every table"},
		{ID: "sqlite.locked", Sentinel: sqlite.ErrLocked, Exit: ExitBusy, Code: "busy", Hint: "run it again when that program has ended its transaction, or has closed the file; fuser FILE shows which it is"},
		{ID: "format.sheet", Sentinel: format.ErrSheet, Exit: ExitUsage, Code: "syntax", Hint: "--sheet NAME says which table of the file is meant"},
		{ID: "format.decimal", Sentinel: format.ErrDecimal, Exit: ExitUsage, Code: "syntax", Hint: "--decimal . or --decimal , says which it is; --type COLUMN=text keeps such cells as they are"},
		{ID: "format.marks", Sentinel: format.ErrMarks, Exit: ExitUsage, Code: "syntax", Hint: "write them alike; or --decimal , reads both as numbers, and --decimal . keeps a cell with a comma as it is"},
		{ID: "format.dates", Sentinel: format.ErrDateOrder, Exit: ExitUsage, Code: "syntax", Hint: "--dates dmy or --dates mdy says which comes first"},
		{ID: "format.syntax", Sentinel: format.ErrSyntax, Exit: ExitUsage, Code: "syntax", Hint: input},
		{ID: "value.limit", Sentinel: value.ErrLimit, Exit: ExitUsage, Code: "too-large", Hint: input},
		{ID: "value.range", Sentinel: value.ErrRange, Exit: ExitUsage, Code: "too-large", Hint: input},
		{ID: "value.type", Sentinel: value.ErrType, Exit: ExitUsage, Code: "type", Hint: input},
		{ID: "value.syntax", Sentinel: value.ErrSyntax, Exit: ExitUsage, Code: "syntax", Hint: input},
		{ID: "table.too-many-ops", Sentinel: table.ErrTooManyOps, Exit: ExitUsage, Code: "too-large", Hint: "split it into several transactions"},
		{ID: "table.row-too-large", Sentinel: table.ErrRowTooLarge, Exit: ExitUsage, Code: "too-large", Hint: "keep some of its columns in another table: aergo put TABLE KEY FIELD=VALUE"},
		{ID: "object.bad-hash", Sentinel: object.ErrBadHash, Exit: ExitUsage, Code: "bad-hash", Hint: "aergo log --json shows whole hashes"},
	}
}

// answerKinds are requests that make sense, to which the answer is no.
func answerKinds() []Kind {
	return []Kind{
		{ID: "directory.key-taken", Sentinel: directory.ErrKeyTaken, Exit: ExitNo, Code: "exists", Hint: "every identity has keys of its own: aergo directory key prints yours"},
		{ID: "branch.steps", Sentinel: branch.ErrSteps, Exit: ExitNo, Code: "too-many-steps", Hint: "aergo directory shows the limit, and aergo directory limit sets it"},
		{ID: "directory.edition", Sentinel: directory.ErrEdition, Exit: ExitNo, Code: "needs-upgrade", Hint: "its owner, or each of its delegates, types aergo upgrade in this repository"},
		{ID: "directory.unknown-setting", Sentinel: directory.ErrUnknownSetting, Exit: ExitIntegrity, Code: "format", Hint: "use a later version of aergo"},
		{ID: "directory.no-network", Sentinel: directory.ErrNoNetwork, Exit: ExitNo, Code: "no-network", Hint: "its owner alone makes the blocks here; aergo network init hands it over to delegates"},
		{ID: "repo.delegated", Sentinel: repo.ErrDelegated, Exit: ExitNo, Code: "delegated", Hint: "work in a clone and push: aergo clone REPOSITORY; other changes need its daemon to run here: aergo daemon"},
		{ID: "branch.upgrade", Sentinel: branch.ErrUpgrade, Exit: ExitNo, Code: "needs-upgrade", Hint: "its owner, or each of its delegates, types aergo upgrade in this repository; version 0.2 cannot read it afterwards"},
		{ID: "charter.denied", Sentinel: charter.ErrDenied, Exit: ExitNo, Code: "no-seat", Hint: "do it at the node of that delegate; aergo submit works at any node"},
		{ID: "replica.no-seat", Sentinel: replica.ErrNoSeat, Exit: ExitNo, Code: "no-seat", Hint: "work in a clone and push to a delegate: aergo network status shows who they are and where"},
		{ID: "directory.name-taken", Sentinel: directory.ErrNameTaken, Exit: ExitNo, Code: "exists", Hint: "take the name back first: aergo directory name NAME --remove"},
		{ID: "edit.key-changed", Sentinel: edit.ErrKeyChanged, Exit: ExitNo, Code: "conflict", Hint: "merge with --ours or --theirs; or give the table its old key on that side, with aergo schema TABLE --key COLUMN and aergo commit, merge, and change the key afterwards"},
		{ID: "merge.schema-conflict", Sentinel: merge.ErrSchemaConflict, Exit: ExitNo, Code: "conflict", Hint: "merge with --ours"},
		{ID: "plumbing.logic-lost", Sentinel: plumbing.ErrLogicLost, Exit: ExitNo, Code: "conflict", Hint: "see aergo branch"},
		{ID: "remote.waits", Sentinel: remote.ErrWaits, Exit: ExitNo, Code: "waits", Hint: "aergo status in that folder says what its owner types to merge it"},
		{ID: "sharing.unfit", Sentinel: sharing.ErrUnfit, Exit: ExitNo, Code: "unfit", Hint: "aergo help share says what it takes"},
		{ID: "repo.conflict", Sentinel: repo.ErrConflict, Exit: ExitNo, Code: "conflict", Hint: "merge without --strict to leave them out, or with --ours or --theirs"},
		{ID: "repo.nothing", Sentinel: repo.ErrNothing, Exit: ExitNo, Code: "nothing", Hint: "aergo status shows where you are"},
		{ID: "merge.nothing", Sentinel: merge.ErrNothing, Exit: ExitNo, Code: "nothing", Hint: "aergo log shows what there is"},
		{ID: "repo.unchanged", Sentinel: repo.ErrUnchanged, Exit: ExitNo, Code: "unchanged", Hint: "without --if-changed this is no error"},
		{ID: "repo.erased-since", Sentinel: redact.ErrErased, Exit: ExitNo, Code: "erased", Hint: "aergo pull erases it here, too; then push again"},
		{ID: "repo.erasure", Sentinel: redact.ErrFinal, Exit: ExitNo, Code: "erased", Hint: "aergo tag shows what was erased; nothing can bring it back"},
		{ID: "repo.erase-pending", Sentinel: redact.ErrWaiting, Exit: ExitNo, Code: "pending", Hint: "commit it or drop it first: aergo commit, aergo restore, aergo stash drop"},
		{ID: "repo.published", Sentinel: repo.ErrPublished, Exit: ExitNo, Code: "published", Hint: "aergo revert BLOCK reverses the change in a new commit"},
		{ID: "repo.shared", Sentinel: repo.ErrShared, Exit: ExitNo, Code: "shared", Hint: "aergo undo takes back whole commands, aergo reset --hard REV whole blocks, aergo revert one change"},
		{ID: "repo.unmerged", Sentinel: repo.ErrUnmerged, Exit: ExitNo, Code: "unmerged", Hint: "merge it first, or delete it anyway: aergo branch -D NAME"},
		{ID: "repo.ahead", Sentinel: repo.ErrAhead, Exit: ExitNo, Code: "refused", Hint: "date -u shows the clock of a machine: set the wrong one; then wait for that time, or its signer makes it again (aergo reset takes a block back)"},
		{ID: "repo.current", Sentinel: repo.ErrCurrent, Exit: ExitNo, Code: "checked-out", Hint: "check out something else first: aergo checkout NAME"},
		{ID: "repo.detached", Sentinel: repo.ErrDetached, Exit: ExitNo, Code: "read-only", Hint: "start a branch here: aergo checkout -b NAME"},
		{ID: "repo.cannot-undo", Sentinel: repo.ErrCannotUndo, Exit: ExitNo, Code: "cannot-undo", Hint: "aergo op log shows what happened since; aergo revert takes back a block"},
		{ID: "repo.remote-exists", Sentinel: repo.ErrRemoteExists, Exit: ExitNo, Code: "exists", Hint: "choose another name, or forget the old one: aergo remote rm NAME"},
		{ID: "repo.not-submittable", Sentinel: repo.ErrNotSubmittable, Exit: ExitNo, Code: "no-submissions", Hint: "commit and push instead: aergo push"},
		{ID: "repo.exists", Sentinel: repo.ErrExists, Exit: ExitNo, Code: "exists", Hint: "aergo status shows it"},
		{ID: "table.row-exists", Sentinel: table.ErrRowExists, Exit: ExitNo, Code: "exists", Hint: "use put to change it"},
		{ID: "key.exists", Sentinel: key.ErrExists, Exit: ExitNo, Code: "exists", Hint: "choose another name"},
		{ID: "ref.exists", Sentinel: ref.ErrExists, Exit: ExitNo, Code: "exists", Hint: "choose another name, or see aergo branch and aergo tag"},
		{ID: "ref.conflict", Sentinel: ref.ErrConflict, Exit: ExitBusy, Code: "busy", Hint: "another command was faster; run it again"},
		{ID: "branch.stale", Sentinel: branch.ErrStale, Exit: ExitNo, Code: "stale", Hint: "aergo stash puts what is pending aside, aergo restore drops it; before a merge you can commit it"},
	}
}

// missingKinds are things that are not there.
func missingKinds() []Kind {
	return []Kind{
		{ID: "directory.unknown", Sentinel: directory.ErrUnknown, Exit: ExitNotFound, Code: "no-identity", Hint: "aergo directory show lists who is known and what is granted"},
		{ID: "repo.no-remote", Sentinel: repo.ErrNoRemote, Exit: ExitNotFound, Code: "no-remote", Hint: "aergo remote lists the remotes; a path to a repository will do, too"},
		{ID: "repo.no-repository", Sentinel: repo.ErrNoRepository, Exit: ExitNotFound, Code: "no-repository", Hint: "make one with aergo init, or name one with -C DIR"},
		{ID: "repo.no-revision", Sentinel: repo.ErrNoRevision, Exit: ExitNotFound, Code: "no-revision", Hint: "aergo branch, aergo tag and aergo log show what there is"},
		{ID: "repo.no-submission", Sentinel: repo.ErrNoSubmission, Exit: ExitNotFound, Code: "no-submission", Hint: "name the batch by its whole hash, as submit --json gives it, and the branch with --branch"},
		{ID: "repo.no-table", Sentinel: repo.ErrNoTable, Exit: ExitNotFound, Code: "no-table", Hint: "aergo ls shows the tables"},
		{ID: "repo.no-row", Sentinel: repo.ErrNoRow, Exit: ExitNotFound, Code: "no-row", Hint: "aergo ls TABLE shows the rows"},
		{ID: "repo.no-object", Sentinel: repo.ErrNoObject, Exit: ExitNotFound, Code: "no-object", Hint: "aergo show names the objects of a block"},
		{ID: "table.no-row", Sentinel: table.ErrNoRow, Exit: ExitNotFound, Code: "no-row", Hint: "aergo ls TABLE shows the rows"},
		{ID: "repo.no-stash", Sentinel: repo.ErrNoStash, Exit: ExitNotFound, Code: "no-stash", Hint: "aergo stash list shows what is stashed"},
		{ID: "oplog.not-found", Sentinel: oplog.ErrNotFound, Exit: ExitNotFound, Code: "no-operation", Hint: "aergo op log shows the operations"},
		{ID: "repo.no-finality", Sentinel: repo.ErrNoFinality, Exit: ExitNotFound, Code: "no-finality", Hint: "delegates certify blocks of a repository that a network runs: aergo pull brings a clone what they have; a node has to wait for them"},
		{ID: "edit.closed", Sentinel: edit.ErrClosed, Exit: ExitNo, Code: "refused", Hint: "aergo contract show NAME shows the functions; a call is undone by another one"},
		{ID: "repo.steps", Sentinel: edit.ErrSteps, Exit: ExitNo, Code: "refused", Hint: "aergo call --steps N lets it take more, up to 100000000"},
		{ID: "repo.breaks-rule", Sentinel: edit.ErrBreaksRule, Exit: ExitNo, Code: "refused", Hint: "aergo schema TABLE shows the rules of a table"},
		{ID: "repo.contract-refuses", Sentinel: edit.ErrContractRefuses, Exit: ExitNo, Code: "refused", Hint: "aergo contract show NAME shows what the function asks for"},
		{ID: "repo.no-function", Sentinel: edit.ErrNoFunction, Exit: ExitNotFound, Code: "no-function", Hint: "aergo contract show NAME shows the functions"},
		{ID: "repo.refused", Sentinel: repo.ErrRefused, Exit: ExitNo, Code: "refused", Hint: "aergo get TABLE KEY shows what is there"},
		{ID: "ref.not-found", Sentinel: ref.ErrNotFound, Exit: ExitNotFound, Code: "not-found", Hint: "aergo branch and aergo tag show what there is"},
	}
}

// permissionKinds are missing rights and keys.
func permissionKinds() []Kind {
	return []Kind{
		{ID: "key.missing", Sentinel: key.ErrNoKey, Exit: ExitNotPermitted, Code: "no-key", Hint: "put the key back into the keys folder, or set AERGO_IDENTITY to an identity whose key you have; if the owner's is lost, go on in a clone: aergo clone REPOSITORY"},
		{ID: "key.permissions", Sentinel: key.ErrPermissions, Exit: ExitNotPermitted, Code: "key-open", Hint: "chmod 600 the key file, and think about who has read it"},
		{ID: "repo.not-yours", Sentinel: redact.ErrNotYours, Exit: ExitNotPermitted, Code: "not-permitted", Hint: "ask an administrator of the repository that this one was cloned from to erase it there, then pull"},
		{ID: "repo.not-permitted", Sentinel: repo.ErrNotPermitted, Exit: ExitNotPermitted, Code: "not-permitted", Hint: "clone the repository to work on a copy of your own"},
		{ID: "branch.foreign", Sentinel: branch.ErrForeign, Exit: ExitNotPermitted, Code: "foreign", Hint: "only clones of one repository share transactions; export and import the rows instead"},
		{ID: "store.read-only", Sentinel: store.ErrReadOnly, Exit: ExitNotPermitted, Code: "not-permitted", Hint: "check who may write in the repository's folder; backups and bundles are never changed: aergo bundle create writes a new one"},
		{ID: "file.permission", Sentinel: fs.ErrPermission, Exit: ExitNotPermitted, Code: "not-permitted", Hint: "check who may read and write there"},
	}
}

// networkKinds are failed connections, and refusals by the other side.
func networkKinds() []Kind {
	const versions = "use the same version of aergo on both sides"
	return []Kind{
		{ID: "peer.changed-key", Sentinel: peer.ErrChangedKey, Exit: ExitNetwork, Code: "changed-key", Hint: "somebody may be intercepting the connection: ask the host's operator for its key"},
		{ID: "peer.unreachable", Sentinel: peer.ErrUnreachable, Exit: ExitNetwork, Code: "unreachable", Hint: "check the address, and that a daemon runs there"},
		{ID: "peer.unknown", Sentinel: peer.ErrUnknownPeer, Exit: ExitNetwork, Code: "unreachable", Hint: "say once where it is: aergo://PEER@HOST:PORT/REPOSITORY"},
		{ID: "peer.refused", Sentinel: peer.ErrRefused, Exit: ExitNetwork, Code: "unreachable", Hint: "something else may answer at this address; check the port"},
		{ID: "rpc.lost", Sentinel: ErrLost, Exit: ExitNetwork, Code: "cut", Hint: "aergo op log shows whether it happened; if not, run it again"},
		{ID: "rpc.stopping", Sentinel: ErrStopping, Exit: ExitBusy, Code: "busy", Hint: "nothing was changed; run it again"},
		{ID: "peer.no-identity", Sentinel: peer.ErrNoIdentity, Exit: ExitNotPermitted, Code: "no-key", Hint: "put the peer's identity file back"},
		{ID: "peer.identity-exists", Sentinel: peer.ErrIdentityExists, Exit: ExitNo, Code: "exists", Hint: "move the old identity file away first"},
		{ID: "peer.bad-identity", Sentinel: peer.ErrBadIdentity, Exit: ExitIntegrity, Code: "damaged", Hint: "restore the peer's identity file from a backup"},
		{ID: "peer.bad-known", Sentinel: peer.ErrBadKnown, Exit: ExitIntegrity, Code: "damaged", Hint: "correct the file of known peers: each line is HOST:PORT and a peer's id"},
		{ID: "tunnel.address", Sentinel: tunnel.ErrAddress, Exit: ExitUsage, Code: "bad-address", Hint: "write https://HOST/REPOSITORY, or the address of the repository's first page"},
		{ID: "tunnel.certificate", Sentinel: tunnel.ErrCertificate, Exit: ExitNetwork, Code: "certificate", Hint: "check the host's name, and your clock with date -u; then ask the host's operator"},
		{ID: "tunnel.intercepted", Sentinel: tunnel.ErrIntercepted, Exit: ExitNetwork, Code: "proxy", Hint: "ask the proxy's operator to let POST to addresses that end in /-/transfer through"},
		{ID: "tunnel.unreachable", Sentinel: tunnel.ErrUnreachable, Exit: ExitNetwork, Code: "unreachable", Hint: "check the address; if your network has a proxy, name it: HTTPS_PROXY=http://PROXY:PORT"},
		{ID: "tunnel.token", Sentinel: tunnel.ErrToken, Exit: ExitNotPermitted, Code: "denied", Hint: "get another one, or take it out of AERGO_TOKENS and the file tokens in AERGO_HOME, to be known by your key"},
		{ID: "tunnel.busy", Sentinel: tunnel.ErrBusy, Exit: ExitBusy, Code: "busy", Hint: "try again later"},
		{ID: "tunnel.refused", Sentinel: tunnel.ErrRefused, Exit: ExitNetwork, Code: "protocol", Hint: versions},
		{ID: "transfer.denied", Sentinel: transfer.ErrDenied, Exit: ExitNotPermitted, Code: "denied", Hint: "an administrator gives the permission: aergo directory grant NAME write"},
		{ID: "transfer.no-creator", Sentinel: transfer.ErrNoCreator, Exit: ExitNotPermitted, Code: "denied", Hint: "ask the host's operator to let you; aergo directory key prints the key that they need"},
		{ID: "transfer.taken", Sentinel: transfer.ErrTaken, Exit: ExitNo, Code: "exists", Hint: "choose another name; if the repository is yours: aergo remote add origin ADDRESS"},
		{ID: "transfer.busy", Sentinel: transfer.ErrBusy, Exit: ExitBusy, Code: "busy", Hint: "try again later"},
		{ID: "transfer.too-large", Sentinel: transfer.ErrTooLarge, Exit: ExitUsage, Code: "too-large", Hint: "push in parts, or ask for a higher limit", Status: http.StatusRequestEntityTooLarge},
		{ID: "transfer.version", Sentinel: transfer.ErrVersion, Exit: ExitNetwork, Code: "version", Hint: versions},
		{ID: "transfer.protocol", Sentinel: transfer.ErrProtocol, Exit: ExitNetwork, Code: "protocol", Hint: versions},
		{ID: "transfer.cut", Sentinel: transfer.ErrCut, Exit: ExitNetwork, Code: "cut", Hint: "run it again: it resumes where it stopped"},
	}
}

// objectStoreKinds are the errors of object stores. They take precedence over errors of files, which a folder
// in a store also wraps.
func objectStoreKinds() []Kind {
	return []Kind{
		{ID: "bucket.address", Sentinel: bucket.ErrAddress, Exit: ExitUsage, Code: "bad-address", Hint: "aergo help object-stores shows what addresses look like"},
		{ID: "bucket.occupied", Sentinel: bucket.ErrOccupied, Exit: ExitNo, Code: "exists", Hint: "name a place that is still empty"},
		{ID: "bucket.promise", Sentinel: bucket.ErrPromise, Exit: ExitStorage, Code: "no-conditions", Hint: "repositories cannot be stored there: use a newer version of the server, or another one"},
		{ID: "bucket.lost", Sentinel: bucket.ErrLost, Exit: ExitBusy, Code: "busy", Hint: "run it again"},
		{ID: "bucket.conflict", Sentinel: bucket.ErrConflict, Exit: ExitBusy, Code: "busy", Hint: "run it again"},
		{ID: "bucket.unclear", Sentinel: bucket.ErrUnclear, Exit: ExitNetwork, Code: "cut", Hint: "when the store answers again, aergo op log shows whether it happened"},
		{ID: "bucket.busy", Sentinel: bucket.ErrBusy, Exit: ExitBusy, Code: "busy", Hint: "run it again; aergo store check tests whether the server accepts writes"},
		{ID: "bucket.refused", Sentinel: bucket.ErrRefused, Exit: ExitNotPermitted, Code: "denied", Hint: "aergo help object-stores says where keys come from; only the rights to put and get objects are needed"},
		{ID: "bucket.damaged", Sentinel: bucket.ErrDamaged, Exit: ExitIntegrity, Code: "damaged", Hint: "has somebody else written there? a backup or a clone has the repository: aergo help object-stores"},
		{ID: "bucket.absent", Sentinel: bucket.ErrAbsent, Exit: ExitIntegrity, Code: "damaged", Hint: "has somebody deleted objects there? a backup or a clone has the repository: aergo help object-stores"},
		{ID: "bucket.silent", Sentinel: bucket.ErrSilent, Exit: ExitNetwork, Code: "unreachable", Hint: "check the address of the server, and that it runs: AWS_ENDPOINT_URL, or ?endpoint=URL after the address"},
	}
}

// integrityKinds are damaged or invalid data.
func integrityKinds() []Kind {
	const fsck = "aergo fsck says what is damaged; aergo fsck --repair repairs it"
	return []Kind{
		{ID: "repo.newest", Sentinel: repo.ErrNewest, Exit: ExitIntegrity, Code: "damaged", Hint: "was it copied while in use? aergo fsck --repair goes back to the newest block that is here; aergo backup makes complete copies"},
		{ID: "repo.vanished", Sentinel: repo.ErrVanished, Exit: ExitIntegrity, Code: "damaged", Hint: "aergo fsck --repair repairs what it can, and says what is lost"},
		{ID: "repo.format", Sentinel: repo.ErrFormat, Exit: ExitIntegrity, Code: "format", Hint: "use the version of aergo that made it, or a later one"},
		{ID: "key.later", Sentinel: key.ErrLater, Exit: ExitIntegrity, Code: "format", Hint: "use the version of aergo that made it, or a later one"},
		{ID: "object.later", Sentinel: object.ErrLater, Exit: ExitIntegrity, Code: "format", Hint: "use the version of aergo that made it, or a later one"},
		{ID: "repo.replaced", Sentinel: repo.ErrReplaced, Exit: ExitIntegrity, Code: "format", Hint: "start the daemon again: the repository that it serves is another one now"},
		{ID: "witness.split", Sentinel: lightclient.ErrSplit, Exit: ExitIntegrity, Code: "split", Hint: "different people are shown different histories: ask others what they see; any evidence is in the repository's evidence folder"},
		{ID: "witness.rolled-back", Sentinel: lightclient.ErrRolledBack, Exit: ExitIntegrity, Code: "rolled-back", Hint: "what was final is missing there: ask its operator, and fetch from another node"},
		{ID: "witness.founders", Sentinel: lightclient.ErrFounders, Exit: ExitIntegrity, Code: "unproven", Hint: "ask somebody whom you trust for the founding delegates, and pass them as --delegates HASH: aergo verify-proof shows them for a proof of their own"},
		{ID: "witness.unproven", Sentinel: lightclient.ErrUnproven, Exit: ExitIntegrity, Code: "unproven", Hint: "ask for the lineage or the key of those you mean to trust, and for the file again"},
		{ID: "key.bad-key-file", Sentinel: key.ErrBadKeyFile, Exit: ExitIntegrity, Code: "damaged", Hint: "restore the key file from a backup"},
		{ID: "repo.unexecuted", Sentinel: repo.ErrUnexecuted, Exit: ExitIntegrity, Code: "invalid", Hint: "clone again from a repository that is sound; aergo diff origin/master master shows your own work, to be made there again"},
		{ID: "key.bad-signature", Sentinel: key.ErrBadSignature, Exit: ExitIntegrity, Code: "invalid", Hint: "aergo verify says which block is not sound"},
		{ID: "key.bad-public", Sentinel: key.ErrBadPublic, Exit: ExitIntegrity, Code: "invalid", Hint: "aergo verify says which block is not sound"},
		{ID: "directory.invalid", Sentinel: directory.ErrInvalid, Exit: ExitIntegrity, Code: "invalid", Hint: fsck},
		{ID: "branch.invalid", Sentinel: branch.ErrInvalid, Exit: ExitIntegrity, Code: "invalid", Hint: "aergo verify says which block is not sound"},
		{ID: "ref.damaged", Sentinel: ref.ErrDamaged, Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "oplog.damaged", Sentinel: oplog.ErrDamaged, Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "branch.damaged", Sentinel: frames.ErrDamaged, Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "store.corrupt", Sentinel: store.ErrCorrupt, Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "state.corrupt", Sentinel: state.ErrCorrupt, Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "state.no-node", Sentinel: state.ErrNoNode, Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "object.malformed", Sentinel: object.ErrMalformed, Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "rowkey.malformed", Sentinel: rowkey.ErrMalformed, Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
		{ID: "archive.incomplete", Sentinel: archive.ErrIncomplete, Exit: ExitIntegrity, Code: "damaged", Hint: "name a file that aergo backup or aergo bundle has written, or the folder of backups"},
		{ID: "archive.taken", Sentinel: archive.ErrTaken, Exit: ExitNo, Code: "exists", Hint: "name a file that is not there yet, or an earlier one that this one is to replace"},
		{ID: "archive.damaged", Sentinel: archive.ErrDamaged, Exit: ExitIntegrity, Code: "damaged", Hint: "take another backup; aergo fsck --repair --from FILE uses what is sound in this one"},
		{ID: "store.refused", Sentinel: store.ErrRefused, Exit: ExitIntegrity, Code: "invalid", Hint: fsck},
		{ID: "store.not-found", Sentinel: store.ErrNotFound, Exit: ExitIntegrity, Code: "damaged", Hint: fsck},
	}
}

// contractKinds are refusals by resolvers, and mistakes in contracts.
func contractKinds() []Kind {
	const test = "aergo contract test FILE tries rules before they are used"
	return []Kind{
		{ID: "contract.resolver", Sentinel: contract.ErrResolver, Exit: ExitRejected, Code: "merge-logic", Hint: "the branch's rules stop this merge: aergo branch shows them; resolve the rows on the source first"},
		{ID: "sql.program", Sentinel: sql.ErrProgram, Exit: ExitRejected, Code: "rules", Hint: test},
		{ID: "branch.no-logic", Sentinel: branch.ErrNoLogic, Exit: ExitRejected, Code: "no-merge-logic", Hint: "make a branch with one: aergo branch NAME --merge-logic=NAME"},
		{ID: "repo.no-contract", Sentinel: repo.ErrNoContract, Exit: ExitNotFound, Code: "no-contract", Hint: "aergo contract list shows them; store one with aergo contract set NAME FILE and aergo commit"},
	}
}

// storageKinds are timeouts, and errors of the operating system.
func storageKinds() []Kind {
	const full = "make room and run it again; nothing was changed"
	return []Kind{
		{ID: "lock.busy", Sentinel: lock.ErrBusy, Exit: ExitBusy, Code: "busy", Hint: "let the other command finish, or wait longer: --wait=1m"},
		{ID: "repo.busy", Sentinel: mempool.ErrBusy, Exit: ExitBusy, Code: "busy", Hint: "nothing was kept: submit it again after that time; aergo network status at the node shows the network's health"},
		{ID: "repo.full", Sentinel: repo.ErrFull, Exit: ExitBusy, Code: "full", Hint: "submit it again when the next block is made"},
		{ID: "repo.closed", Sentinel: repo.ErrClosed, Exit: ExitBusy, Code: "busy", Hint: "the daemon is stopping; run it again"},
		{ID: "replica.stopped", Sentinel: replica.ErrStopped, Exit: ExitBusy, Code: "busy", Hint: "the node is starting or stopping: run it again, and see the daemon's log if this goes on"},
		{ID: "store.busy", Sentinel: store.ErrBusy, Exit: ExitBusy, Code: "busy", Hint: "let the other command finish and run it again"},
		{ID: "errno.enospc", Sentinel: syscall.ENOSPC, Exit: ExitStorage, Code: "no-space", Hint: full},
		{ID: "errno.edquot", Sentinel: syscall.EDQUOT, Exit: ExitStorage, Code: "no-space", Hint: full},
		{ID: "errno.efbig", Sentinel: syscall.EFBIG, Exit: ExitStorage, Code: "no-space", Hint: "raise the limit on the size of files; nothing was changed"},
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

// refusedKind is a transaction that its table refuses. Any field of e may be empty.
func refusedKind(e table.RefusedError) Kind {
	k := Kind{ID: "table.refused", Exit: ExitUsage, Code: "refused", Hint: "aergo schema " + cmp.Or(e.Table, "TABLE") + " shows what the table takes"}
	odd := func(c rune) bool {
		return !unicode.IsLetter(c) && !unicode.IsDigit(c) && !strings.ContainsRune(" _-.", c)
	}
	if e.Reason == object.ReasonType && e.Code == table.Incr {
		k.Hint = "incr adds a number to a number, and aergo put sets any other cell; " + k.Hint
	}
	if e.Reason == object.ReasonNoColumn && e.Field != "" && !strings.ContainsFunc(e.Table+e.Field, odd) { // a shell may read it
		holds := value.TypeText
		if e.Holds != value.TypeAny {
			holds = e.Holds
		}
		k.Hint = "if " + e.Field + " is to be a column: aergo schema " + e.Table + " '" + e.Field + "=" + holds.String() + "'"
	}
	return k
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

// statusClosed is what servers log when the client has left.
const statusClosed = 499
