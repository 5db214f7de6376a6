package daemon

import (
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/problem"
	"aergo/internal/test/must"
	"aergo/net/transfer"
	"aergo/repo"
	"aergo/repo/ref"
)

// role is a caller's standing in the Directory. The role's identity has the same name.
type role struct {
	name     string
	may      directory.Permission
	branches string
	key      keyState
}

type keyState string

const (
	current keyState = "current"
	rotated keyState = "rotated"
	revoked keyState = "revoked"
	expired keyState = "expired"
	unknown keyState = "unknown"
)

// The owner comes last, and so shows that a request which all others were refused is valid.
var roles = []role{
	{name: "anonymous", key: unknown},
	{name: "stranger", key: unknown},
	{"revoked", directory.Admin, "*", revoked},
	{"rotated", directory.Admin, "*", rotated},
	{"expired", directory.Admin, "*", expired},
	{"reader", directory.Read, "*", current},
	{"proposer", directory.Propose, "*", current},
	{"teammate", directory.Write, "team-*", current},
	{"writer", directory.Write, "*", current},
	{"admin", directory.Admin, "*", current},
	{name: "owner"},
}

const (
	admins  = "admin owner"
	writers = "writer " + admins
	members = "reader proposer teammate " + writers
)

// allowed maps the name of a branch or tag to the roles that may perform an operation on it. A # stands for a
// number that makes the name new.
type allowed map[ref.Name]string

var (
	pushers    = allowed{"team-a": "teammate " + writers, "proposer+a": "proposer " + writers}
	newPushers = allowed{"team-#": "teammate " + writers, "proposer+#": "proposer " + writers}
	proposers  = allowed{"master": "proposer " + writers, "team-a": "proposer teammate " + writers}
	mergers    = allowed{"team-a": "teammate " + writers, "proposer+a": writers}
)

// rights says who may do what, at every entrance. It follows the manual: "Access" and "Deleting and renaming"
// in docs/operating/daemon.md, "Permissions" in docs/guides/browser.md, and server/gateway/API.md.
var rights = []struct {
	operation *operation
	allowed   allowed
}{
	{putRow, allowed{"master": writers, "team-a": "teammate " + writers, "proposer": "proposer " + writers, "reader": writers}},
	{addTable, pushers},
	{addColumn, pushers},
	{putFile, pushers},
	{storeContent, pushers},
	{callContract, pushers},
	{sendEther, pushers},
	{mergeBranch, pushers},
	{revertCommit, pushers},
	{resolveConflict, pushers},

	{editDraft, proposers},
	{dropDraft, proposers},
	{commitDraft, proposers},

	{createTag, newPushers},
	{createBranch, newPushers},
	{createBranch, allowed{"reader+#": writers}},
	{deleteBranch, newPushers},
	{deleteUnmerged, allowed{"team-#": admins, "proposer+#": "proposer " + admins, "writer+#": writers, "reader+#": admins}},
	{renameBranch, newPushers},
	{renameAway, allowed{"team-#": writers}},
	{renameOnto, allowed{"proposer+#": writers}},

	{openProposal, proposers},
	{comment, allowed{"master": members}},
	{approve, allowed{"master": members}},
	{requestChanges, allowed{"master": members}},
	{closeProposal, mergers},
	{closeProposers, allowed{"master": "proposer " + writers}},
	{reopenProposal, mergers},
	{mergeProposal, mergers},

	{protectBranch, allowed{"team-#": admins}},
	{grantAccess, allowed{"team-#": admins}},
	{invitePerson, allowed{"master": admins}},
	{eraseValue, allowed{"team-a": admins}},
	{pushErasure, allowed{"team-a": admins}},

	// The setting creators lists reader and admin.
	{createRepository, allowed{"master": "reader " + admins}},
	{renameRepository, allowed{"master": admins}},
	{deleteRepository, allowed{"master": admins}},
}

// TestEveryEntranceEnforcesTheRightsTable lets every role try every operation, in every way that an entrance
// offers. The repositories are public, so that a stranger's request gets as far as it can.
func TestEveryEntranceEnforcesTheRightsTable(t *testing.T) {
	t.Parallel()
	for _, e := range entrances {
		t.Run(e.name, func(t *testing.T) {
			t.Parallel()
			s := e.start(t)
			for _, row := range rights {
				for _, w := range e.ways {
					if w.operation == row.operation {
						t.Run(w.operation.name+" by "+w.name, func(t *testing.T) { s.checkWay(t, w, row.allowed) })
					}
				}
			}
		})
	}
	t.Run("private repository", checkPrivateRepository)
	t.Run("complete", checkTableIsComplete)
}

// checkWay lets each role try one way of an operation. A refusal changes nothing, so the next role gets the
// same task.
func (s *site) checkWay(t *testing.T, w way, want allowed) {
	for _, branch := range slices.Sorted(maps.Keys(want)) {
		var a *attempt
		var before string
		for _, r := range roles {
			if r.name == "anonymous" && s.needsKey {
				continue
			}
			if r.key == rotated && !s.needsKey { // a token stands for the new key: see TestTokenFollowsItsPersonToANewKey
				continue
			}
			if a == nil {
				a = s.newAttempt(t, w.operation, branch)
				before = a.state()
			}
			a.who = s.identityOf(r)
			isAllowed := hasWord(want[branch], r.name) && (w.only == "" || hasWord(w.only, r.name))

			err := w.try(a)
			isDone := w.operation.isDone(a)
			switch {
			case isAllowed && (err != nil || !isDone):
				t.Errorf("%s on %s: want the change; done: %t, error: %v", r.name, a.branch, isDone, err)
			case isAllowed:
			case !isRefusal(t, err) || isDone:
				t.Errorf("%s on %s: want a refusal; done: %t, error: %v", r.name, a.branch, isDone, err)
			case a.state() != before:
				t.Errorf("%s on %s: the refused request has changed\n%s\nto\n%s", r.name, a.branch, before, a.state())
			default:
				continue
			}
			a = nil // the next role needs a new task
		}
	}
}

func isRefusal(t *testing.T, err error) bool {
	return err != nil && hasWord("not-permitted denied", problem.Of(t.Context(), err).Code)
}

func hasWord(list, word string) bool { return slices.Contains(strings.Fields(list), word) }

// checkPrivateRepository crosses the permissions with the states of a key. Only a current key can read, and
// others are not told that the repository exists.
func checkPrivateRepository(t *testing.T) {
	w := newWorld(t)
	w.init("a")
	d := w.start(nil)
	var all []role
	for _, may := range []directory.Permission{directory.None, directory.Read, directory.Propose, directory.Write, directory.Admin} {
		for _, state := range []keyState{current, rotated, revoked, expired, unknown} {
			all = append(all, role{fmt.Sprintf("%s-%s", may, state), may, "*", state})
		}
	}
	addKeys(t, w.ring, all)
	addRoles(t, holdRepository(t, d, "a"), all)

	for _, r := range append(all, role{"ada", directory.Admin, "*", current}) {
		_, err := w.clone(d, r.name, "a")
		isHidden := errors.Is(err, repo.ErrNoRepository) && !errors.Is(err, transfer.ErrDenied)
		if reads := r.key == current && r.may >= directory.Read; reads && err != nil || !reads && !isHidden {
			t.Errorf("the clone of %s: %v", r.name, err)
		}
	}
}

// unchanging lists the routes and procedures that change no repository on a daemon. TestRoutesAndCallers
// checks who may use these routes.
var unchanging = []string{
	"api price", "page try", "aergo_switch", "aergo_conflicts",
	"page commit", "page sync", // only in aergo web
	"api people", "page people", "api hooks", "page hooks", "api watch", "page watch", // the host's own records
	"page join", "page withdraw", "page signout", // these need a link or a sign-in, and no right in a repository
	"page handover", // is for the host's administrators, and only where no role can administer the repository
}

// checkTableIsComplete fails for a route, procedure or way that the table leaves out, and for a row that
// nothing tries.
func checkTableIsComplete(t *testing.T) {
	source, err := os.ReadFile("../../sql/procedure/procedure.go")
	must.Do(t, err)
	offered := regexp.MustCompile(`aergo_\w+`).FindAllString(string(source), -1)
	for _, route := range newCompany(t, nil).d.routes() {
		switch {
		case strings.HasPrefix(route, "GET "):
		case strings.Contains(route, " /api/"):
			offered = append(offered, "api "+path.Base(route))
		default:
			offered = append(offered, "page "+path.Base(route))
		}
	}

	var ways []way
	for _, e := range entrances {
		ways = append(ways, e.ways...)
	}
	for _, name := range offered {
		if !slices.Contains(unchanging, name) && !slices.ContainsFunc(ways, func(w way) bool { return w.name == name }) {
			t.Errorf("no entrance has the way %q", name)
		}
	}

	hasRow := map[*operation]bool{}
	for _, row := range rights {
		hasRow[row.operation] = true
		if !slices.ContainsFunc(ways, func(w way) bool { return w.operation == row.operation }) {
			t.Errorf("no entrance offers to %s", row.operation.name)
		}
	}
	for _, w := range ways {
		if !hasRow[w.operation] {
			t.Errorf("the table does not say who may %s", w.operation.name)
		}
	}
}
