package commands

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// reportingCommands print nothing but a report of their own work, which --quiet suppresses, as in git.
// Commands that answer a question, such as log or directory key, print their answer even with --quiet.
const reportingCommands = `
add, apply, backup, backup restore, bundle create, bundle verify, checkout, cherry-pick, clone, commit, contract close,
contract new, contract open, contract set, copy, create, daemon backup, daemon restore, del, directory add, directory adopt,
directory allot, directory candidate, directory grant, directory limit, directory name, directory resign,
directory revoke, directory rotate, directory stake, directory vote, drafts commit, drafts drop, erase, excluded drop,
excluded replay, fetch, file cp, file get, file put, file rm, gc, git setup, hooks redeliver, hooks remove, hooks test,
hooks watch, import, import-git, incr, init, link add, link follow, link remove, link resume, link set, link witness,
merge, network admit, network approve, network change, network init, network join, network known add, network known rm,
network reject, network replace, people add, people invite, people join, people key, people leave, people mail,
people restore, people revoke, people sign-out, proposals approve, proposals checkout, proposals close, proposals comment,
proposals merge, proposals reopen, proposals request-changes, proposals status, propose, pull, push, put, quote, relay, remote add,
remote rm, remote set-url, reset, resolve, restore, revert, share add, share remove, split, stash, stash apply, stash drop, stash pop,
stash push, store add, store check, store extend, store remove, store repair, store values, switch, sync, undo, upgrade, verify`

// onlyReports reports whether a command, with these arguments and options, prints only messages about the
// work that it has done, and no requested data.
func onlyReports(c *cobra.Command, args []string) bool {
	has := func(flags ...string) bool { return slices.ContainsFunc(flags, c.Flags().Changed) }

	switch name := commandName(c); name {
	case "branch", "tag", "share":
		return len(args) > 0 && !has("list", "merged", "no-merged", "contains") ||
			has("delete", "delete-anyway", "set-upstream-to", "unset-upstream")
	case "export", "checkpoint", "prove":
		return has("output") && c.Flag("output").Value.String() != "-"
	case "diff":
		return has("exit-code")
	default:
		return slices.Contains(reportingCommandNames(), name)
	}
}

func reportingCommandNames() []string {
	return strings.Split(strings.ReplaceAll(strings.TrimSpace(reportingCommands), "\n", " "), ", ")
}
