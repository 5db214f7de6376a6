package daemon

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"aergo/consensus/directory"
	"aergo/contract/evm/wire"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/transfer"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
	rowkey "aergo/repo/state/key"
	"aergo/server/ethereum/wallet"
)

// way is how an entrance offers an operation.
type way struct {
	operation *operation
	name      string
	try       func(*attempt) error
	only      string // if not empty, the manual closes this way to all other roles
}

const (
	stockAPI  = "/api/v1/repositories/stock/-/"
	stockPage = "/r/stock/-/"
	rowLine   = `{"op":"put","table":"t","key":"$id","fields":{"n":1}}`
	callLine  = `{"call":"log.note","args":["$id"]}`
	rowEdits  = `{"edits":[{"do":"set","row":"new-$id","column":"key","text":"$id"},{"do":"set","row":"new-$id","column":"n","text":"1"}]}`
)

// entrances lists the ways of TestEveryEntranceEnforcesTheRightsTable. [attempt.variable] has the words that
// begin with $.
var entrances = []struct {
	name  string
	start func(*testing.T) *site
	ways  []way
}{
	{"peers", startPeerHost, slices.Concat(
		by("push", (*attempt).pushRow, putRow, createBranch),
		by("push", (*attempt).pushTag, createTag),
		by("push", (*attempt).pushErased, pushErasure),
		by("push", (*attempt).pushEdit, branchEdits...),
		by("review", (*attempt).proposeFromClone, openProposal),
		by("review", (*attempt).actFromClone, proposalActs...),
		byPeer("submit", "stock", (*attempt).submitSigned, putRow),
		byPeer("bring", "stock", (*attempt).bringContent, storeContent),
		byPeer("govern", "stock", (*attempt).sendGrant, grantAccess),
		byPeer("govern", "stock", (*attempt).sendRule, protectBranch),
		by("create", (*attempt).uploadRepository, createRepository),
		byPeer("manage", "$id", func(a *attempt, c *transfer.Client) error { return c.DeleteRepository(a.t.Context()) }, deleteRepository),
		byPeer("manage", "$id", func(a *attempt, c *transfer.Client) error {
			return c.RenameRepository(a.t.Context(), a.id+"x")
		}, renameRepository),
	)},

	{"HTTP API", startHost, slices.Concat(
		byPost(stockAPI+"submit?branch=$branch&wait=block", rowLine, putRow),
		byPost(stockAPI+"submit?branch=$branch&wait=block&each=true", rowLine, putRow),
		byPost(stockAPI+"submit?branch=$branch&wait=block", callLine, callContract),
		by("a signed batch", (*attempt).postSigned, putRow),
		by("api file", func(a *attempt) error {
			return a.send(http.MethodPut, stockAPI+"file?branch=$branch&path=$id", "text/plain", a.id)
		}, putFile),
		byPost(stockAPI+"upload?branch=$branch", "$id", storeContent),
		byPost(stockAPI+"join?branch=$branch", "$parts", storeContent),
		byPost(stockAPI+"table-file?branch=$branch&name=$id.csv&head=$head", "id,n\na,1\n", addTable),
		byPost(stockAPI+"branch-delete", `{"name":"$old","force":$force}`, deleteBranch, deleteUnmerged),
		byPost(stockAPI+"branch-rename", `{"name":"$old","to":"$new"}`, renameBranch, renameAway, renameOnto),
		byPost(stockAPI+"proposals", `{"from":"$id","into":"$branch"}`, openProposal),
		byPost(stockAPI+"proposals/$proposal", `{"kind":"$act","head":"$head","text":"Why"}`, proposalActs...),
		byPost(stockAPI+"protections", `{"branch":"$branch","approvals":1}`, protectBranch),
		byPost(stockAPI+"grants", `{"who":"reader","may":"write","branches":"$branch"}`, grantAccess),
		byPost("/api/v1/repositories", `{"name":"$id"}`, createRepository),
		byPost("/api/v1/repository-rename", `{"name":"$id","to":"${id}x"}`, renameRepository),
		byPost("/api/v1/repository-delete", `{"name":"$id"}`, deleteRepository),
	)},

	{"forms", startHost, slices.Concat(
		byPost(stockPage+"columns?table=t&branch=$branch", "do=add&name=$id&type=text", addColumn),
		byPost(stockPage+"new-table?branch=$branch", "name=$id&key=id&type=text", addTable),
		byPost(stockPage+"call", "at=$branch&contract=log&function=note&digest=$digest&arg=$id", callContract),
		byPost(stockPage+"branches", "do=create&name=$branch", createBranch),
		byPost(stockPage+"branches", "do=delete&name=$old&force=$force&head=$head", deleteBranch, deleteUnmerged),
		byPost(stockPage+"branches", "do=rename&name=$old&to=$new", renameBranch, renameAway, renameOnto),
		byPost(stockPage+"branches?branch=$branch", "do=merge&name=$id", mergeBranch),
		byPost(stockPage+"revert?branch=$branch&rev=$head", "", revertCommit),
		byPost(stockPage+"restore?branch=$branch&table=t&rev=$head~1", "version=$head", revertCommit),
		byPost(stockPage+"conflicts?rev=$branch", "conflict=$conflict&choice=theirs", resolveConflict),
		byPost(stockPage+"proposals", "kind=open&from=$id&into=$branch", openProposal),
		byPost(stockPage+"proposals/$proposal", "kind=$act&head=$head&text=Why", proposalActs...),
		byPost(stockPage+"protections", "branch=$branch&approvals=1", protectBranch),
		byPost(stockPage+"access", "who=reader&may=write&branches=$branch*&confirmed=yes", grantAccess),
		byPost("/new", "name=$id", createRepository),
		byPost("/repository-rename", "name=$id&to=${id}x", renameRepository),
		byPost("/repository-delete", "name=$id&confirmed=$id", deleteRepository),
	)},

	{"invitations", startHostWithAccounts, byPost(stockPage+"invite", "name=$id&may=admin", invitePerson)},

	{"sheets", startHost, slices.Concat(
		by("api draft", (*attempt).draftRow, editDraft),
		by("api draft-replace", (*attempt).replaceInDraft, editDraft),
		by("api draft-drop", afterDraft("draft-drop", "{}"), dropDraft),
		by("api draft-commit", afterDraft("draft-commit", `{"message":"$id"}`), commitDraft),
		byPost(stockAPI+"decide?table=t&branch=$branch", `{"row":"$row","column":"n","text":"$theirs"}`, resolveConflict),
	)},

	{"Postgres", startHost, slices.Concat(
		bySQL("$branch", "INSERT INTO t (key, n) VALUES ('$id', 1)", putRow),
		bySQL("$branch", "CREATE TABLE $id (id TEXT PRIMARY KEY)", addTable),
		bySQL("$branch", "ALTER TABLE t ADD COLUMN $id TEXT; CALL aergo_commit('Why')", addColumn),
		bySQL("$branch", "CALL aergo_merge('$id')", mergeBranch),
		bySQL("$branch", "CALL aergo_revert('$head')", revertCommit),
		bySQL("$branch", "CALL aergo_resolve('t', 'cell', 'n', 'theirs')", resolveConflict),
		bySQL("master", "CALL aergo_tag('$branch')", createTag),
		bySQL("master", "CALL aergo_branch('$branch')", createBranch),
		bySQL("master", "CALL aergo_delete_branch('$old', $force)", deleteBranch, deleteUnmerged),
		bySQL("$id", "CALL aergo_propose('$id', '$branch')", openProposal),
	)},

	{"Ethereum", startHost, by("eth_sendRawTransaction", (*attempt).sendTransaction, sendEther)},

	{"shared folder", startSharedFolder, slices.Concat(
		by("push", (*attempt).pushRow, putRow, createBranch),
		by("push", (*attempt).pushTag, createTag),
		by("push", (*attempt).pushEdit, branchEdits...),
		onlyFor(writers, by("review", (*attempt).proposeFromClone, openProposal)), // nobody else can sign a block there
		onlyFor(writers, by("review", (*attempt).actFromClone, proposalActs...)),
	)},

	{"peers of a node", startDelegate, slices.Concat(
		by("push", (*attempt).pushRow, createBranch),
		by("push", (*attempt).pushTag, createTag),
		by("push", (*attempt).pushEdit, deleteBranch),
		byPeer("submit", "stock", (*attempt).submitSigned, putRow),
		byPeer("govern", "stock", (*attempt).sendGrant, grantAccess),
	)},

	{"socket of a node", startDelegate, slices.Concat(
		bySocket("Commit", putRow, func(a *attempt, r repo.API) error {
			repotest.Apply(a.t, a.owner, a.expand(rowLine))
			defer a.owner.Restore(a.t.Context(), repo.RestoreRequest{})
			return errorOf(r.Commit(a.t.Context(), repo.CommitRequest{Message: a.id}))
		}),
		bySocket("Merge", mergeBranch, func(a *attempt, r repo.API) error {
			return errorOf(r.Merge(a.t.Context(), repo.MergeRequest{Source: a.id}))
		}),
		bySocket("CherryPick", mergeBranch, func(a *attempt, r repo.API) error {
			return errorOf(r.CherryPick(a.t.Context(), a.head.String(), ""))
		}),
		bySocket("Revert", revertCommit, func(a *attempt, r repo.API) error { return errorOf(r.Revert(a.t.Context(), a.head.String(), "")) }),
		bySocket("Decide", resolveConflict, func(a *attempt, r repo.API) error {
			return errorOf(r.Decide(a.t.Context(), repo.ResolveRequest{Table: "t", Key: "cell", Field: "n", Side: object.ModeTheirs}))
		}),
		bySocket("DecideAll", resolveConflict, func(a *attempt, r repo.API) error {
			return errorOf(r.DecideAll(a.t.Context(), repo.BulkRequest{Table: "t", Side: object.ModeTheirs}))
		}),
		bySocket("Erase", eraseValue, func(a *attempt, r repo.API) error { return a.erase(r) }),
		bySocket("CreateTag", createTag, func(a *attempt, r repo.API) error { return errorOf(r.CreateTag(a.t.Context(), a.branch, "base", "")) }),
		bySocket("CreateBranch", createBranch, func(a *attempt, r repo.API) error {
			return errorOf(r.CreateBranch(a.t.Context(), a.branch, "base"))
		}),
		by("DeleteBranch", func(a *attempt) error { return errorOf(a.socket(a.who).DeleteBranch(a.t.Context(), a.branch, false)) }, deleteBranch),
		bySocket("ChangeDirectory", grantAccess, func(a *attempt, r repo.API) error {
			return errorOf(r.ChangeDirectory(a.t.Context(), a.grant()))
		}),
	)},
}

func by(name string, try func(*attempt) error, operations ...*operation) (ways []way) {
	for _, op := range operations {
		ways = append(ways, way{operation: op, name: name, try: try})
	}
	return ways
}

func onlyFor(roles string, ways []way) []way {
	for i := range ways {
		ways[i].only = roles
	}
	return ways
}

func errorOf[T any](_ T, err error) error { return err }

func (a *attempt) expand(text string) string { return os.Expand(text, a.variable) }

func (a *attempt) expandQuery(text string) string {
	return os.Expand(text, func(name string) string { return url.QueryEscape(a.variable(name)) })
}

func (a *attempt) variable(name string) string {
	switch name {
	case "digest":
		return a.hiddenField(stockPage+"contract?name=log", name)
	case "conflict":
		return a.hiddenField(stockPage+"conflicts?rev=$branch", name)
	case "row":
		return fmt.Sprintf("%x", rowkey.Append(nil, rowkey.Text("cell")))
	case "parts":
		first, rest := a.storeIn(a.repo, a.id[:1]), a.storeIn(a.repo, a.id[1:])
		return fmt.Sprintf(`[{"hash":"%s","size":1},{"hash":"%s","size":%d}]`, first.Hash, rest.Hash, rest.SizeBytes)
	}
	return fmt.Sprint(map[string]any{
		"id": a.id, "branch": a.branch, "head": a.head, "theirs": a.theirs(), "proposal": a.proposal, "act": a.act,
		"old": a.edit.Branch, "new": a.edit.NewName, "force": a.edit.Force,
	}[name])
}

// Clones

// startWork returns the identity's clone, on a new branch.
func (a *attempt) startWork() *repo.Repo {
	r := a.clone(a.who)
	a.check(r.CheckoutNew(a.t.Context(), ref.Name(a.id), "origin/base"))
	return r
}

func (a *attempt) pushRow() error {
	r := a.startWork()
	repotest.Put(a.t, r, a.id, "n", 1)
	done, err := r.Push(a.t.Context(), repo.PushRequest{Branch: a.branch})
	if a.d != nil && err != nil && !errors.Is(err, transfer.ErrDenied) {
		a.t.Errorf("the daemon has not denied the push of %s: %v", a.who, err)
	}
	if done.Left == "" {
		return err
	}

	// In a shared folder, the push waits for somebody who may write on every branch.
	if hasWord(writers, a.who) || a.who == a.ownerName {
		return errors.New("the push waits")
	}
	a.needBranch()
	return errorOf(a.on(a.branch).Merge(a.t.Context(), repo.MergeRequest{Source: done.Left}))
}

// pushTag sends the tag with a push that has no new commit, to a branch that the identity may push to if
// there is one.
func (a *attempt) pushTag() error {
	r, to := a.startWork(), ref.Name("team-base")
	if a.who == "proposer" {
		to = "proposer+base"
	}
	a.check(r.CreateTag(a.t.Context(), a.branch, "HEAD", ""))
	defer r.DeleteTag(a.t.Context(), a.branch)

	done, err := r.Push(a.t.Context(), repo.PushRequest{Branch: to})
	if len(done.Conflicts) > 0 {
		return repo.ErrNotPermitted
	}
	return err
}

func (a *attempt) pushErased() error {
	r := a.startWork()
	repotest.Put(a.t, r, a.id, "n", 1)
	repotest.Put(a.t, r, a.id, "n", 2)
	a.check(repo.AsRemote(r).Refs(a.t.Context())) // only published commits need a tag
	must.Do(a.t, a.erase(r))
	return errorOf(r.Push(a.t.Context(), repo.PushRequest{Branch: a.branch}))
}

func (a *attempt) erase(r repo.API) error {
	return errorOf(r.Erase(a.t.Context(), repo.EraseRequest{Table: "t", Key: a.id, Reason: "asked"}))
}

func (a *attempt) pushEdit() error {
	return errorOf(a.clone(a.who).EditRemoteBranch(a.t.Context(), "origin", a.edit))
}

func (a *attempt) proposeFromClone() error {
	return a.review(proposal.Request{Kind: proposal.Open, From: ref.Name(a.id), Into: a.branch})
}

func (a *attempt) actFromClone() error {
	return a.review(proposal.Request{Kind: a.act, Number: a.proposal, Text: "Why"})
}

// review acts with the identity's key and connection. All identities use one clone, which saves fetching.
func (a *attempt) review(req proposal.Request) error {
	r, err := a.clone("author").As(a.t.Context(), a.cloneOptions(a.who))
	must.Do(a.t, err)
	if _, err := r.Resolve(a.t.Context(), "origin/"+a.id); err != nil {
		a.check(r.Fetch(a.t.Context(), "origin", ""))
	}
	req.Remote = "origin"
	return errorOf(r.Review(a.t.Context(), req))
}

// The peers' protocol, without the checks that a clone makes first

func byPeer(name, repository string, try func(*attempt, *transfer.Client) error, op *operation) []way {
	return by(name, func(a *attempt) error {
		c, err := a.openPeer(a.t.Context(), a.who, a.expand(repository))
		must.Do(a.t, err)
		defer c.Close()
		return try(a, c)
	}, op)
}

func (a *attempt) sign(s repo.Submission) repo.Submission {
	return repotest.Resign(a.t, a.who, s, func(*object.Batch) {})
}

func (a *attempt) signRow() repo.Submission {
	return a.sign(repotest.Draft(a.t, a.repo, a.branch, a.expand(rowLine)))
}

func (a *attempt) submitSigned(c *transfer.Client) error {
	accepted, err := c.Submit(a.t.Context(), a.signRow())
	if err == nil {
		a.check(c.Submission(a.t.Context(), a.branch, accepted.Batch, repo.UntilFinal))
	}
	return err
}

func (a *attempt) bringContent(c *transfer.Client) error {
	r := a.clone(a.who)
	return c.TakeFiles(a.t.Context(), repo.AsRemote(r).Objects(), a.branch, []object.FileRef{a.storeIn(r, a.id)})
}

func (a *attempt) grant() repo.DirectoryChange {
	return repo.DirectoryChange{Changes: []directory.Change{repotest.Granted("reader", string(a.branch), directory.Write)}}
}

func (a *attempt) sendGrant(c *transfer.Client) error { return a.govern(c, a.grant()) }

func (a *attempt) sendRule(c *transfer.Client) error {
	change, err := proposal.RuleChange(a.t.Context(), a.repo.Inside(), proposal.RuleRequest{Branch: string(a.branch), Approvals: 1})
	must.Do(a.t, err)
	return a.govern(c, change)
}

func (a *attempt) govern(c *transfer.Client, change repo.DirectoryChange) error {
	s, err := a.repo.SignDirectory(a.t.Context(), change)
	must.Do(a.t, err)
	return errorOf(c.Govern(a.t.Context(), a.sign(s)))
}

func (a *attempt) uploadRepository() error {
	stream, err := a.dial(a.who)(a.t.Context())
	must.Do(a.t, err)
	defer stream.Close()
	return transfer.Create(a.t.Context(), stream, a.id, nil, transfer.ClientOptions{})
}

// HTTP

// byPost returns ways that are named after their route.
func byPost(to, body string, operations ...*operation) []way {
	route, _, _ := strings.Cut(strings.TrimSuffix(to, "/$proposal"), "?")
	if strings.HasPrefix(to, "/api/") {
		return by("api "+path.Base(route), func(a *attempt) error { return a.post(to, body) }, operations...)
	}
	return by("page "+path.Base(route), func(a *attempt) error {
		return a.send(http.MethodPost, to, "application/x-www-form-urlencoded", a.expandQuery(body))
	}, operations...)
}

func (a *attempt) post(to, body string) error {
	return a.send(http.MethodPost, to, "application/x-ndjson", a.expand(body))
}

func (a *attempt) send(method, to, contentType, body string) error {
	status, answer := a.visitor(a.who).Send(method, a.expandQuery(to), contentType, body)
	switch status {
	case http.StatusOK, http.StatusCreated, http.StatusSeeOther:
		return nil
	case http.StatusUnauthorized, http.StatusForbidden:
		return fmt.Errorf("%w: %s", repo.ErrNotPermitted, answer)
	}
	return fmt.Errorf("%d: %s", status, answer)
}

// get returns a page as the owner sees it.
func (a *attempt) get(to string) string {
	return a.visitor(a.ownerName).Wants(http.StatusOK, "", a.expandQuery(to), nil)
}

func (a *attempt) hiddenField(page, name string) string {
	_, rest, _ := strings.Cut(a.get(page), `name="`+name+`" value="`)
	text, _, _ := strings.Cut(rest, `"`)
	return text
}

func (a *attempt) postSigned() error {
	s := a.signRow()
	body := fmt.Sprintf(`{"batch":"%x","seal":"%x","chunks":["%x"]}`, s.Batch, s.Seal, s.Chunks[0])
	return a.send(http.MethodPost, stockAPI+"submit?branch=$branch&wait=block", "application/json", body)
}

func (a *attempt) draftRow() error { return a.post(stockAPI+"draft?table=t&branch=$branch", rowEdits) }

func (a *attempt) replaceInDraft() error {
	a.hadDraft = a.draftRow() == nil
	return a.post(stockAPI+"draft-replace?table=t&branch=$branch", `{"find":"old","with":"new"}`)
}

// afterDraft posts to a route even if the draft was refused, so that the route has to refuse too.
func afterDraft(route, body string) func(*attempt) error {
	return func(a *attempt) error {
		a.hadDraft = a.draftRow() == nil
		return a.post(stockAPI+route+"?branch=$branch", body)
	}
}

// Other entrances

// bySQL returns ways that are named after the script's procedure, or else its first word.
func bySQL(branch, script string, operations ...*operation) []way {
	names := regexp.MustCompile(`^\w+|aergo_\w+`).FindAllString(script, -1)
	return by(names[len(names)-1], func(a *attempt) error {
		c := a.sql(a.who)
		must.Do(a.t, c.err)
		a.check(c.conn.Exec(a.t.Context(), a.expand("CALL aergo_switch('"+branch+"')")).ReadAll())

		_, err := c.conn.Exec(a.t.Context(), a.expand(script)).ReadAll()
		if e, ok := errors.AsType[*pgconn.PgError](err); ok && (e.Code == "25006" || e.Code == "42501") {
			return fmt.Errorf("%w: %w", repo.ErrNotPermitted, err)
		}
		return err
	}, operations...)
}

func (a *attempt) sendTransaction() error {
	to := a.d.EthereumURL() + a.expand("/stock/$branch?token=") + a.visitor(a.who).Token
	tx := wire.Transaction{Gas: 21_000, To: &wire.Address{0xab}}
	must.Do(a.t, json.Unmarshal([]byte(callEthereum(a.t, to, "eth_chainId", "")), &tx.ChainID))
	tx.SetSignature(wallet.Accounts(a.tasks)[a.tasks-1].Sign(tx.Digest())) // a new account needs no nonce

	answer := callEthereum(a.t, to, "eth_sendRawTransaction", fmt.Sprintf(`"%#x"`, tx.Encode()))
	switch {
	case strings.HasPrefix(answer, `"0x`):
		return nil
	case strings.Contains(answer, "has no write access"), strings.Contains(answer, "needs a token"):
		return repo.ErrNotPermitted
	}
	return errors.New(answer)
}

// bySocket returns a way in which the task's branch is checked out, if it exists.
func bySocket(name string, op *operation, try func(*attempt, repo.API) error) []way {
	return by(name, func(a *attempt) error {
		if a.hasBranch(a.branch) {
			repotest.Checkout(a.t, a.owner, a.branch)
		}
		return try(a, a.socket(a.who))
	}, op)
}
