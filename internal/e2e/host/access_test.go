package host_test

import (
	"net/url"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/server/people"
	"aergo/server/people/signin"
)

// formOf returns the fields of a form that is written as a query.
func formOf(t *testing.T, query string) url.Values {
	t.Helper()
	values, err := url.ParseQuery(query)
	must.Do(t, err)
	return values
}

func lacks(t *testing.T, page string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if strings.Contains(page, text) {
			t.Errorf("%q is in %s", text, page)
		}
	}
}

func TestInvitingANamesakeAsksAndDemotesNobody(t *testing.T) {
	t.Parallel()
	h, tess := newInvitingHost(t, signin.New())
	ben := h.Hire("ben")

	for _, to := range []string{invitePage, "/invite"} {
		lacks(t, tess.Wants(409, "It is the same person", to, formOf(t, "name=Ben&may=admin&new=yes")), "/join#", "--same-person")
	}
	ben.Wants(404, "", hosttest.ShopAPI+"grants", nil)

	tess.Wants(200, "No link is needed", invitePage, formOf(t, "name=Ben&may=admin&same=yes"))
	tess.Wants(409, "ben has admin access already", invitePage, formOf(t, "name=Ben&may=read&same=yes"))
	ben.Wants(200, `"admin":true`, hosttest.ShopAPI+"grants", nil)

	// An account does not get the identity of a namesake by a button that says nothing of it.
	h.Change("shop", repotest.Added("uma"), repotest.Granted("uma", "*", directory.Write))
	tess.Wants(200, "uses a clone", accessPage, nil)
	h.Hire("uma")
	lacks(t, tess.Wants(200, "uma", accessPage, nil), `name="same"`)
	tess.Wants(409, "by another key", invitePage, formOf(t, "name=uma"))
}

func TestARemovalShowsTheAccessThatIsLeft(t *testing.T) {
	t.Parallel()
	h, tess := newInvitingHost(t, signin.New())
	ben := h.Hire("ben", "finance")
	tess.Wants(200, "through @finance: Can write", accessPage, formOf(t, "who=ben&may=write"))
	tess.Wants(200, "", accessPage, formOf(t, "who=ben&may=write&branches=master"))

	tess.Wants(200, "As ben", accessPage, formOf(t, "who=ben&may=none&branches=*"))
	lacks(t, tess.Wants(200, "Take ben out of @finance", accessPage, formOf(t, "who=ben&may=none&branches=master")), "As ben")
	tess.Wants(200, `access?person=ben">ben</a>`, accessPage, nil)

	tess.Wants(200, "", "/people/leave", formOf(t, "person=ben&teams=@finance"))
	ben.Wants(404, "", hosttest.ShopAPI+"grants", nil)
	lacks(t, tess.Wants(200, "", accessPage+"?person=ben", nil), "still has access")
}

func TestASpareLinkLetsNobodyBackIn(t *testing.T) {
	t.Parallel()
	h, tess := newInvitingHost(t, signin.New())
	first, spare := makeLink(t, tess, invitePage, "name=zoe"), makeLink(t, tess, invitePage, "name=Zoe")
	zoe := join(h, first)
	lacks(t, tess.Wants(200, "", accessPage, formOf(t, "who=zoe&may=none")), "open-links")
	zoe.Wants(403, "was withdrawn", "/join", accepting(spare))
	zoe.Wants(404, "", hosttest.ShopAPI+"grants", nil)

	// Cy comes in by another way, and is removed by a command.
	spare = makeLink(t, tess, invitePage, "name=cy")
	cy := join(h, makeLink(t, tess, "/invite", "name=cy&new=yes"))
	tess.Wants(200, "", accessPage, formOf(t, "who=cy&may=write"))
	h.Grant("shop", "cy", directory.None)
	cy.Wants(403, "you were removed", "/join", accepting(spare))
	cy.Wants(404, "", hosttest.ShopAPI+"grants", nil)
}

func TestTheLastAdministratorHasASuccessor(t *testing.T) {
	t.Parallel()
	h := hosttest.NewShop(t, signin.New())
	h.Grant("shop", "role:leads", directory.Admin)
	root, lea, ben := h.Hire("root", people.Admins), h.Hire("lea", "leads"), h.Hire("ben", "finance")
	hosttest.Followed(t, h.People)

	lea.Wants(409, "nobody could administer", accessPage, formOf(t, "who=@leads&may=none"))
	lea.Wants(409, "nobody could administer", hosttest.ShopAPI+"grants", map[string]string{"who": "@leads", "may": "write"})
	toBen := formOf(t, "person=lea&repository=shop&heir=ben")
	root.Wants(403, "cannot be handed over", "/handover", toBen)

	root.Wants(200, "Nobody can administer shop", "/people/revoke", formOf(t, "person=lea"))
	lacks(t, ben.Wants(403, "not an administrator", "/handover", toBen), "run aergo")
	root.Wants(403, "cannot be handed over", "/handover", formOf(t, "person=lea&repository=shop&heir=root"))
	lacks(t, root.Wants(200, "", "/handover", toBen), "Nobody can administer")
	ben.Wants(200, `"admin":true`, hosttest.ShopAPI+"grants", nil)
	root.Wants(200, "takes over shop from lea", "/api/v1/people-log", nil)
	root.Wants(403, "cannot be handed over", "/handover", toBen)
}

func TestTheAccessPageGivesNothingByMistake(t *testing.T) {
	t.Parallel()
	h, tess := newInvitingHost(t, signin.New())
	before := h.Directory("shop").ID

	lacks(t, tess.Wants(200, "Permission of @finance", accessPage, nil), `class="choose" method="post"`) // which is sent at each key
	tess.Wants(400, "there is no team @finanse", accessPage, formOf(t, "who=@finanse&may=read&confirmed=yes"))
	tess.Wants(400, "there is no branch mastre", accessPage, formOf(t, "who=@everyone&may=write&branches=mastre&confirmed=yes"))
	tess.Wants(200, "No branch matches", accessPage, formOf(t, "who=@everyone&may=write&branches=draft-*"))
	tess.Wants(200, "makes the repository public", accessPage, formOf(t, "who=anyone&may=read"))
	if h.Directory("shop").ID != before {
		t.Error("a right was given")
	}

	tess.Wants(200, "public, also without an account", accessPage, formOf(t, "who=anyone&may=read&confirmed=yes"))
	lacks(t, tess.Wants(200, "", accessPage, formOf(t, "who=anyone&may=none")), "without an account")
}

func TestATeamOfAProviderMayBeYetToCome(t *testing.T) {
	t.Parallel()
	s := signin.New()
	s.LDAP.URL, s.LDAP.Base, s.LDAPCheck = "ldap://127.0.0.1:1", "dc=example", 0 // unused: nobody gives a password
	_, tess := newInvitingHost(t, s)
	tess.Wants(200, "may be mistyped", accessPage, formOf(t, "who=@choir&may=read"))
	tess.Wants(200, "Permission of @choir", accessPage, formOf(t, "who=@choir&may=read&confirmed=yes"))
}
