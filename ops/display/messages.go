package display

import (
	"slices"
	"strings"

	"aergo/ops/plumbing"
	"aergo/ops/query"
)

// DescribeMerge returns the message of a commit for a page. The default message of a pushed merge names the
// merged commit by its hash, which is replaced by the people who wrote the merged changes.
func DescribeMerge(message string, merged []query.Batch) string {
	rest, isMerge := strings.CutPrefix(message, "Merge ")
	from, into, _ := strings.Cut(rest, " into ")
	if !isMerge || into == "" || !plumbing.IsPrintedHash(from) {
		return message
	}
	var authors []string
	for _, batch := range merged {
		if !slices.Contains(authors, batch.Author.Name) {
			authors = append(authors, batch.Author.Name)
		}
	}
	if len(authors) == 0 {
		return "Merge pushed changes into " + into
	}
	return "Merge the changes of " + strings.Join(authors, ", ") + " into " + into
}

// DescribeRefusal returns the reason why a change was refused, for a page that shows the change beside it.
func DescribeRefusal(reason string) string {
	id, rest, _ := strings.Cut(reason, ": ")
	if batch, _, isTransaction := strings.Cut(id, "."); isTransaction && plumbing.IsPrintedHash(batch) {
		reason = rest
	}
	if rule, ok := strings.CutPrefix(reason, "change refused: rule: "); ok {
		return "it would break a rule of " + rule
	}
	return reason
}
