package proposal

import (
	"cmp"
	"strings"

	"aergo/branch/approval"
	"aergo/branch/erasure"
	"aergo/repo/words"
)

// This file has the wording that the command line and the web pages share.

// Standing returns a short description of a proposal's status, ignoring conflicts that Waits does not name.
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

// Mergeable reports whether the proposal can be merged now.
func (d *Details) Mergeable() bool { return d.State == IsOpen && d.Waits == "" && d.Conflicts == 0 }

// Words describes a status, as in "the status tests has failed".
func (s Status) Words() string {
	states := map[Kind]string{Pass: "has passed", Fail: "has failed", Pending: "is pending", Missing: "is missing"}
	return "the status " + s.Name + " " + states[s.State]
}

// Deed describes the signer's action in words that follow their name, such as "approved".
func (e *Event) Deed() string {
	if e.Kind.IsStatus() {
		return "reported that " + Status{Name: e.Title, State: e.Kind}.Words()
	}
	deed := map[Kind]string{
		Open: "proposed", Comment: "commented", Approve: "approved", RequestChanges: "requested changes",
		Close: "closed it", Reopen: "reopened it", Merge: "merged it", RemoveComment: "removed a comment",
	}[e.Kind]
	if e.Cell.Table != "" {
		deed += " on " + e.Cell.String()
	}
	return cmp.Or(deed, words.Clean(string(e.Kind)))
}

// Caveat explains why an event does not count, or cannot be trusted. It returns "" if there is no such
// reason.
func (e *Event) Caveat() string {
	switch {
	case e.IsRemoved:
		return "removed"
	case e.Stale:
		return "outdated: it is for commit " + cmp.Or(e.StandsFor, e.Head).Short()
	case e.IsAffected:
		return "does not count: the merge would discard or restore the signer's own work"
	case e.Weight == approval.Own:
		return "does not count: authors cannot approve their own work"
	case e.Weight == approval.Gone:
		return "does not count: its key is no longer valid"
	case e.Weight == approval.Unentitled:
		return "does not count: the signer has no write access to the branch, and is not a listed reviewer"
	case !e.Signed && (strings.HasPrefix(e.Title, erasure.Text("")) || strings.HasPrefix(e.Text, erasure.Text(""))):
		return "its signature covered the erased text, and cannot be checked"
	case !e.Signed:
		return "its signature does not match"
	}
	return ""
}

// By returns a text that names both the author and the signer of a commit, so that reviewers need not trust
// the author's name that the commit states.
func (c Commit) By() string {
	switch c.Signer {
	case "":
		return c.Author.Name + " (signed by an unknown key)"
	case c.Author.Name:
		return c.Signer
	}
	return c.Author.Name + " (signed by " + c.Signer + ")"
}

// Size says how much of a commit would be discarded, as in "2 changes in orders, stock".
func (d Discard) Size() string {
	size := words.Count(int64(d.Transactions), "change", "")
	if len(d.Tables) == 0 {
		return size
	}
	return size + " in " + strings.Join(d.Tables, ", ")
}

// String names a cell as in "prices/bolt price".
func (c Cell) String() string {
	return strings.TrimSpace(strings.TrimSuffix(c.Table+"/"+c.Row, "/") + " " + c.Field)
}
