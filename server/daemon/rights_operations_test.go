package daemon

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/filetable"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	"aergo/server/people"
	"aergo/table/value"
)

// operation is a change in TestEveryEntranceEnforcesTheRightsTable, whatever the entrance.
type operation struct {
	name    string
	prepare func(*attempt) // run by the owner
	isDone  func(*attempt) bool
}

// attempt is a task, and the identity that tries it.
type attempt struct {
	*site
	t      *testing.T
	who    string
	id     string   // a new name for the row, table, file, source branch or repository
	branch ref.Name // or the tag

	// An operation's prepare sets those that it needs.
	head     object.Hash // the last commit that it has made, or the branch's
	edit     repo.BranchEdit
	proposal uint64
	act      proposal.Kind
	content  object.FileRef

	hadDraft bool // the identity could make the draft that it is to drop
}

var (
	putRow       = &operation{"put a row", (*attempt).needBranch, (*attempt).hasRow}
	pushErasure  = &operation{"bring an erasure", (*attempt).needBranch, (*attempt).hasRow}
	addTable     = &operation{"add a table", (*attempt).needBranch, func(a *attempt) bool { return a.hasColumn(a.id, "id") }}
	addColumn    = &operation{"add a column", (*attempt).needBranch, func(a *attempt) bool { return a.hasColumn("t", a.id) }}
	putFile      = &operation{"put a file", (*attempt).needBranch, func(a *attempt) bool { return a.read("files", a.id) != "" }}
	storeContent = &operation{"store a content", (*attempt).needContent, (*attempt).hasContent}
	callContract = &operation{"call a contract", (*attempt).needBranch, func(a *attempt) bool { return a.read("notes", a.id) != "" }}
	sendEther    = &operation{"send ether", (*attempt).needBranch, func(a *attempt) bool { return a.headOf(a.branch) != a.head }}

	mergeBranch     = &operation{"merge", (*attempt).needSource, (*attempt).hasRow}
	revertCommit    = &operation{"revert", (*attempt).needCommit, func(a *attempt) bool { return !a.hasRow() }}
	resolveConflict = &operation{"resolve", (*attempt).needConflict, func(a *attempt) bool { return a.read("t", "cell") == a.theirs() }}
	eraseValue      = &operation{"erase", (*attempt).needOldValue, func(a *attempt) bool { return a.readAt("t", a.id, a.head) != "1" }}

	editDraft   = &operation{"edit a draft", (*attempt).needBranch, (*attempt).hasDraft}
	dropDraft   = &operation{"drop a draft", (*attempt).needBranch, func(a *attempt) bool { return a.hadDraft && !a.hasDraft() }}
	commitDraft = &operation{"commit a draft", (*attempt).needBranch, func(a *attempt) bool {
		if a.who == "proposer" {
			return a.isProposed() && !a.hasRow()
		}
		return a.hasRow()
	}}

	createTag      = &operation{"create a tag", func(*attempt) {}, (*attempt).hasTag}
	createBranch   = &operation{"create a branch", func(*attempt) {}, func(a *attempt) bool { return a.hasBranch(a.branch) }}
	deleteBranch   = branchEdit("delete a branch", func(b ref.Name) repo.BranchEdit { return repo.BranchEdit{Branch: b} })
	deleteUnmerged = branchEdit("delete unmerged commits", func(b ref.Name) repo.BranchEdit { return repo.BranchEdit{Branch: b, Force: true} })
	renameBranch   = branchEdit("rename a branch", func(b ref.Name) repo.BranchEdit { return repo.BranchEdit{Branch: b, NewName: b + "x"} })
	renameAway     = branchEdit("rename away", func(b ref.Name) repo.BranchEdit { return repo.BranchEdit{Branch: b, NewName: "x" + b} })
	renameOnto     = branchEdit("rename onto", func(b ref.Name) repo.BranchEdit { return repo.BranchEdit{Branch: "x" + b, NewName: b} })

	openProposal   = &operation{"propose", (*attempt).needSource, (*attempt).isProposed}
	comment        = proposalAct(proposal.Comment, "author")
	approve        = proposalAct(proposal.Approve, "author")
	requestChanges = proposalAct(proposal.RequestChanges, "author")
	closeProposal  = proposalAct(proposal.Close, "author")
	closeProposers = proposalAct(proposal.Close, "proposer")
	reopenProposal = proposalAct(proposal.Reopen, "author")
	mergeProposal  = proposalAct(proposal.Merge, "author")

	protectBranch = &operation{"protect a branch", (*attempt).needBranch, func(a *attempt) bool {
		return a.directory().ProtectionOf(repotest.Branch(a.t, a.repo, a.branch).ID) != nil
	}}
	grantAccess = &operation{"grant access", (*attempt).needBranch, func(a *attempt) bool {
		return a.directory().MayPush(repotest.Key("reader").Public(), string(a.branch), a.repo.Inside().Now())
	}}

	invitePerson = &operation{"invite a person", func(*attempt) {}, func(a *attempt) bool {
		links, err := a.d.people.Registry().Links()
		must.Do(a.t, err)
		return slices.ContainsFunc(links, func(l people.Link) bool { return l.Name == a.id })
	}}

	createRepository = &operation{"create a repository", func(*attempt) {}, func(a *attempt) bool { return a.hosts(a.id) }}
	renameRepository = &operation{"rename a repository", (*attempt).needRepository, func(a *attempt) bool { return a.hosts(a.id + "x") }}
	deleteRepository = &operation{"delete a repository", (*attempt).needRepository, func(a *attempt) bool { return !a.hosts(a.id) }}

	branchEdits  = []*operation{deleteBranch, deleteUnmerged, renameBranch, renameAway, renameOnto}
	proposalActs = []*operation{comment, approve, requestChanges, closeProposal, closeProposers, reopenProposal, mergeProposal}
)

func branchEdit(name string, editOf func(ref.Name) repo.BranchEdit) *operation {
	prepare := func(a *attempt) {
		a.edit = editOf(a.branch)
		a.addBranch(a.edit.Branch, "base")
		if a.edit.Force {
			a.commit(a.edit.Branch, a.id, 1)
		}
	}
	return &operation{name, prepare, func(a *attempt) bool {
		return !a.hasBranch(a.edit.Branch) && (a.edit.NewName == "" || a.hasBranch(a.edit.NewName))
	}}
}

func proposalAct(kind proposal.Kind, author string) *operation {
	prepare := func(a *attempt) {
		a.needSource()
		p, err := a.owner.Review(a.t.Context(), proposal.Request{As: author, Kind: proposal.Open, From: ref.Name(a.id), Into: a.branch})
		must.Do(a.t, err)
		a.proposal, a.act = p.Number, kind
		if kind == proposal.Reopen {
			a.check(a.owner.Review(a.t.Context(), proposal.Request{As: author, Kind: proposal.Close, Number: p.Number}))
		}
	}
	return &operation{fmt.Sprintf("%s %s's proposal", kind, author), prepare, func(a *attempt) bool {
		p, err := a.repo.Proposal(a.t.Context(), "", a.proposal)
		must.Do(a.t, err)
		last := p.Events[len(p.Events)-1]
		return last.Kind == kind && last.Name == a.who && a.hasRow() == (kind == proposal.Merge)
	}}
}

func (s *site) newAttempt(t *testing.T, op *operation, branch ref.Name) *attempt {
	s.tasks++
	n := strconv.Itoa(s.tasks)
	a := &attempt{site: s, t: t, id: "task" + n, branch: ref.Name(strings.Replace(string(branch), "#", n, 1))}
	op.prepare(a)
	if op.isDone(a) {
		t.Fatal("the task is done before anybody has tried it")
	}
	return a
}

// state describes what a refused request must leave as it is. Every change of a ref, the Directory or the
// uncommitted rows ends with a line in the operation log.
func (a *attempt) state() string {
	ctx, r := a.t.Context(), a.repo.Inside()
	unlock, err := r.Acquire(ctx)
	must.Do(a.t, err)
	defer unlock()
	if !a.repo.IsDelegated() {
		last, err := r.Log.Last(ctx)
		must.Do(a.t, err)
		return fmt.Sprintln(last.N, last.Verb)
	}

	// A node's log also has its own work and its users' checkouts.
	branches, err := r.Refs.Branches(ctx)
	must.Do(a.t, err)
	tags, err := r.Refs.Tags(ctx)
	must.Do(a.t, err)
	return fmt.Sprintln(a.directory().ID, branches, tags)
}

// check ends the test if a call has failed whose result is not needed.
func (a *attempt) check(_ any, err error) {
	a.t.Helper()
	must.Do(a.t, err)
}

func (a *attempt) addBranch(name, at ref.Name) {
	a.check(a.owner.CreateBranch(a.t.Context(), name, string(at)))
}

// on returns the owner's API with a branch as its current one.
func (a *attempt) on(name ref.Name) repo.API {
	if a.socket == nil {
		return repo.Over(a.repo.Inside().OnBranch(name))
	}
	repotest.Checkout(a.t, a.owner, name)
	return a.owner
}

// commit puts a row as an identity that is none of the roles, so that all of them can approve it.
func (a *attempt) commit(branch ref.Name, key string, n int) {
	r := a.on(branch)
	repotest.Apply(a.t, r, repotest.PutLine(key, n))
	done, err := r.Commit(a.t.Context(), repo.CommitRequest{Message: a.id, As: "author"})
	must.Do(a.t, err)
	a.head = done.Block
}

func (a *attempt) needBranch() {
	if !a.hasBranch(a.branch) {
		a.addBranch(a.branch, "base")
	}
	a.head = a.headOf(a.branch)
}

func (a *attempt) needCommit() {
	a.needBranch()
	a.commit(a.branch, a.id, 1)
}

func (a *attempt) needOldValue() {
	a.needCommit()
	old := a.head
	a.commit(a.branch, a.id, 2)
	a.head = old
}

func (a *attempt) needSource() {
	a.needBranch()
	a.addBranch(ref.Name(a.id), a.branch)
	a.commit(ref.Name(a.id), a.id, 1)
}

func (a *attempt) needConflict() {
	a.needBranch()
	a.addBranch(ref.Name(a.id), a.branch)
	a.commit(a.branch, "cell", -a.tasks)
	a.commit(ref.Name(a.id), "cell", a.tasks)
	a.check(a.on(a.branch).Merge(a.t.Context(), repo.MergeRequest{Source: a.id}))
}

// theirs returns the value that has lost the conflict.
func (a *attempt) theirs() string { return strconv.Itoa(a.tasks) }

// needContent finds the hash of the content that is to be stored, which is the id.
func (a *attempt) needContent() {
	a.needBranch()
	a.content = a.storeIn(repotest.New(a.t), a.id)
}

func (a *attempt) storeIn(r *repo.Repo, content string) object.FileRef {
	stored, err := r.StoreFile(a.t.Context(), strings.NewReader(content))
	must.Do(a.t, err)
	return stored
}

func (a *attempt) needRepository() {
	a.init(a.id)
	must.Do(a.t, a.d.hosting.Use(a.t.Context(), a.id, func(r *repo.Repo) error {
		addRoles(a.t, r, roles)
		return nil
	}))
}

// readAt returns the fields of a row as JSON, or "" if there is no such row.
func (a *attempt) readAt(table, key string, at object.Hash) string {
	row, _ := a.repo.Get(a.t.Context(), table, key, at.String())
	var out []byte
	for _, f := range row.Fields {
		out = value.AppendJSON(out, f.Enc)
	}
	return string(out)
}

func (a *attempt) read(table, key string) string { return a.readAt(table, key, a.headOf(a.branch)) }

func (a *attempt) hasRow() bool { return a.read("t", a.id) != "" }

func (a *attempt) hasColumn(table, name string) bool {
	schema, _ := a.repo.Schema(a.t.Context(), table, string(a.branch))
	_, ok := schema.Copy().Column(name)
	return ok
}

func (a *attempt) hasContent() bool {
	req := filetable.ReadRequest{Hash: a.content.Hash, SizeBytes: a.content.SizeBytes, Count: a.content.SizeBytes}
	return a.repo.ReadFile(a.t.Context(), req, func([]byte) error { return nil }) == nil
}

func (a *attempt) headOf(name ref.Name) object.Hash {
	b, _ := a.repo.Inside().Refs.Branch(a.t.Context(), name)
	return b.Head
}

func (a *attempt) hasBranch(name ref.Name) bool { return !a.headOf(name).IsZero() }

func (a *attempt) hasTag() bool {
	_, err := a.repo.Inside().Refs.Tag(a.t.Context(), a.branch)
	return err == nil
}

func (a *attempt) hasDraft() bool {
	return strings.Contains(a.get(stockAPI+"drafts?branch=$branch"), a.id)
}

func (a *attempt) isProposed() bool {
	newest, err := a.repo.Proposals(a.t.Context(), proposal.Query{Limit: 1})
	must.Do(a.t, err)
	return len(newest) > 0 && newest[0].Title == a.id && newest[0].Author == a.who && newest[0].Into == a.branch
}

func (a *attempt) directory() *directory.Directory {
	d, err := a.repo.Inside().CurrentDirectory(a.t.Context())
	must.Do(a.t, err)
	return d
}

func (a *attempt) hosts(repository string) bool {
	names, err := a.d.repositories.Names()
	must.Do(a.t, err)
	return slices.Contains(names, repository)
}
