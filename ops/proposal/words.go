package proposal

import (
	"cmp"
	"strings"

	"aergo/branch/approval"
	"aergo/repo/words"
)

// The command line and the pages say the same of a proposal.

// Standing says in a few words where a proposal stands, not counting conflicts.
func (p *Proposal) Standing() string {
	switch {
	case p.State != IsOpen:
		return string(p.State)
	case p.Waits != "":
		return p.Waits
	case len(p.Approved) > 0:
		return "approved by " + approval.FormatSubjects(p.Approved)
	}
	return "needs no approval"
}

// Mergeable reports whether the merge would be made now.
func (d *Details) Mergeable() bool { return d.State == IsOpen && d.Waits == "" && d.Conflicts == 0 }

// Deed says what the signer has done, to follow their name.
func (e *Event) Deed() string {
	deed := map[Kind]string{
		Open: "proposed", Comment: "commented", Approve: "approved", RequestChanges: "requested changes",
		Close: "closed it", Reopen: "reopened it", Merge: "merged it",
	}[e.Kind]
	if e.Cell.Table != "" {
		deed += " on " + e.Cell.String()
	}
	return cmp.Or(deed, words.Clean(string(e.Kind)))
}

// Caveat says why an event counts less than it seems, and is empty if it does not.
func (e *Event) Caveat() string {
	switch {
	case e.Stale:
		return "outdated: it is for commit " + e.Head.Short()
	case e.Weight == approval.Own:
		return "does not count: authors cannot approve their own work"
	case e.Weight == approval.Gone:
		return "does not count: its key is no longer valid"
	case e.Weight == approval.Unentitled:
		return "does not count: the signer has no write access to the branch, and is not a listed reviewer"
	case !e.Signed:
		return "its signature does not match"
	}
	return ""
}

// By names the author and the signer of a commit, so that no reviewer takes a name on trust.
func (c Commit) By() string {
	switch c.Signer {
	case "":
		return c.Author.Name + " (signed by an unknown key)"
	case c.Author.Name:
		return c.Signer
	}
	return c.Author.Name + " (signed by " + c.Signer + ")"
}

// String names a cell as in "prices/bolt price".
func (c Cell) String() string {
	return strings.TrimSpace(strings.TrimSuffix(c.Table+"/"+c.Row, "/") + " " + c.Field)
}
