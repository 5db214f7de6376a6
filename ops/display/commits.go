package display

import (
	"slices"
	"strings"

	"aergo/ops/query"
	"aergo/repo/words"
)

// Summarize returns the author and the first line of the message that a history shows for a commit. For a
// merge with the default message it returns the authors and message of the merged commits instead. It does
// not do so if showsMerged is set, which means that the history lists these commits too.
func Summarize(b query.Block, showsMerged bool) (author, message string) {
	if len(b.Parents) == 0 {
		return b.Producer.Name, "Create the repository"
	}
	if b.Upgrade > 0 {
		return b.Producer.Name, "Upgrade to edition " + words.Number(int64(b.Upgrade))
	}
	author = b.Producer.Name
	if len(b.Batches) > 0 {
		author, message = b.Batches[0].Author.Name, words.FirstLine(b.Batches[0].Message)
	}
	if len(b.Orders) == 0 {
		return author, message
	}
	order := b.Orders[0]
	from, isDefault := MergeSource(b)
	if showsMerged || !isDefault || len(b.Batches) == 0 {
		return order.Signer.Name, words.FirstLine(order.Message)
	}

	message = words.FirstLine(b.Batches[len(b.Batches)-1].Message)
	if len(b.Batches) > 1 {
		message += " and " + words.Count(int64(len(b.Batches)-1), "commit", "") + " more"
	}
	if !isHash(from) { // a branch name is informative, a hash is not
		message = "Merge " + from + ": " + message
	}
	return listAuthors(b.Batches), message
}

func listAuthors(batches []query.Batch) string {
	var authors []string
	for _, x := range batches {
		if !slices.Contains(authors, x.Author.Name) {
			authors = append(authors, x.Author.Name)
		}
	}
	if len(authors) > 2 {
		authors = append(authors[:2], "...")
	}
	return strings.Join(authors, ", ")
}

// MergeSource returns the source of a merge that has the default message, "Merge feature into master".
func MergeSource(b query.Block) (name string, ok bool) {
	if len(b.Orders) == 0 {
		return "", false
	}
	parts := strings.Fields(b.Orders[0].Message)
	if len(parts) != 4 || parts[0] != "Merge" || parts[2] != "into" {
		return "", false
	}
	return parts[1], true
}

// IsRoutineMerge reports whether a merge adds nothing to a history that also lists the merged commits. That
// is so if it left no conflict, and either applied nothing or only joined two copies of a branch, as sync
// does.
func IsRoutineMerge(b query.Block) bool {
	from, isDefault := MergeSource(b)
	if !isDefault || len(b.Parents) < 2 || len(b.Excluded) > 0 {
		return false
	}
	into := strings.Fields(b.Orders[0].Message)[3]
	return b.Applied == 0 || isHash(from) || from == into || strings.HasSuffix(from, "/"+into)
}

func isHash(name string) bool { return len(name) >= 8 && strings.Trim(name, "0123456789abcdef") == "" }
