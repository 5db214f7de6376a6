package gateway

import (
	"cmp"
	"regexp"
	"slices"
	"strings"

	"aergo/internal/problem"
)

// mentionsCommand reports whether text mentions an aergo command, an option or a variable of the environment.
func mentionsCommand(text string) bool {
	return strings.Contains(" "+text, " aergo ") || strings.Contains(" "+text, " --") || strings.Contains(text, "AERGO_")
}

// WithoutCommands returns a text without the clauses that are meant for a terminal.
func WithoutCommands(text string) string {
	return strings.Join(slices.DeleteFunc(strings.Split(text, "; "), mentionsCommand), "; ")
}

// pageMessage returns a message without its last clauses if they name a command. A quotation may be a user's
// text, and stays.
func pageMessage(message string) string {
	return regexp.MustCompile(`;[^;"]* (aergo |--)[a-z][^"]*$`).ReplaceAllString(message, "")
}

// pageHint returns a hint that a person can follow in the browser. It never names a command.
func pageHint(k problem.Kind) string {
	if k.Hint != "" && !mentionsCommand(k.Hint) {
		return k.Hint
	}
	// Only the one who is to be asked can help, unless the matter is a right in a repository.
	ask, command, _ := strings.Cut(k.Hint, " to run aergo ")
	if mentionsCommand(ask) || strings.HasPrefix(command, "directory") {
		ask = ""
	}
	fallback := "if you cannot correct this here, ask an administrator of the repository"
	if k.Exit == problem.ExitUsage {
		fallback = "correct the input, and try again"
	}
	return cmp.Or(ask, hintByID(k.ID), hintByCode(k.Code), WithoutCommands(k.Hint), fallback)
}

func hintByID(id string) string {
	if strings.HasPrefix(id, "format.") {
		return cmp.Or(pageHints[id], "correct the value or the file, or change how the file is read")
	}
	return pageHints[id]
}

// pageHints has the hints of pages, by the ID of the problem.
var pageHints = map[string]string{
	"files.path":          "rename the file, or save it as XLSX, ODS, CSV or JSON",
	"files.disputed":      "upload the file, and choose a value for each of these cells",
	"files.edited":        "commit those edits first, then download the table again",
	"files.unchosen":      "upload the file, and choose how much of it to share",
	"files.most-rows":     "if you meant to delete them, upload the file and accept it as it is",
	"files.zeros":         "format the column as text in your spreadsheet and type the zeros again, or upload the file and accept it as it is",
	"files.damage":        "download the table again and repeat your edits, or upload the file and accept it as it is",
	"files.unseen-column": "download the table again and repeat your edits; to drop the column, upload the file and accept it as it is",
	"files.form":          "download the table again, and repeat your changes to its layout",
	"files.open":          "close the file in your spreadsheet, and sync again",
	"files.cut":           "save the file again",
	"files.untied":        "move that file out of the repository's folder, and sync again",
	"files.key":           "choose key columns whose values differ in every row, or correct the file",
	"format.duplicate":    "choose key columns whose values differ in every row, or correct the file",
	"format.encoding":     "choose the file's encoding, or save the whole file as UTF-8",
	"repo.rule":           "check the rule's columns, table and spelling",
	"repo.breaks-rule":    "nothing was changed; correct the row or the rule, and try again",
	"resolve.changed":     "your choice was not applied; look at the present values, and choose again",
	"remote.waits":        "ask the repository's owner to merge it, or to give you write access",
	"repo.no-repository":  "check the path or address of the remote",
	"repo.no-remote":      "check the path or address of the remote",
	"branch.foreign":      "only a clone can sync with a repository; create a new shared repository instead",
	"ref.bad-name":        "use letters, digits, dashes and dots, without spaces",
	"directory.unknown":   "check the name; a team's name begins with @",
	"key.bad-name":        "use letters, digits and . _ - in the name",
	"repo.unmerged":       "merge or commit that work first, or tick the box to lose it",
	"repo.current":        "switch to another branch first",
	"proposal.refused":    "open the proposal again to see what it needs",
}

func hintByCode(code string) string {
	switch code {
	case "protected":
		return "make the change on a branch of your own, and propose it"
	case "not-permitted", "denied":
		return "ask an administrator of the repository for access"
	case "no-table":
		return "the Tables tab lists the tables"
	case "no-row":
		return "search the table for the row"
	case "no-revision":
		return "the History tab lists the commits, and Branches the branches"
	case "not-found":
		return "check the address, or go back"
	case "exists":
		return "choose another name"
	case "nothing", "unchanged":
		return "nothing was changed; reload the page to see the present state"
	case "conflict", "ambiguous", "refused":
		return "nothing was changed; correct the cells that are named, and try again"
	case "columns", "type", "bad-name", "bad-address":
		return "correct the input, and try again"
	case "unreachable", "cut", "timeout":
		return "check your connection and the remote's address, and try again"
	case "needs-upgrade":
		return "ask the repository's owner to upgrade it"
	case "read-only":
		return "switch to a branch first"
	case "busy":
		return "try again in a moment"
	}
	return ""
}
