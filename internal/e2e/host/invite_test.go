package host_test

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/invite"
	"aergo/server/people"
	"aergo/server/people/signin"
)

const (
	invitePage = "/r/shop/-/invite"
	accessPage = "/r/shop/-/access"
)

func linkOn(t *testing.T, page string) string {
	t.Helper()
	link := regexp.MustCompile(`https?://[^"]+/join#\w+`).FindString(page)
	if link == "" {
		t.Fatalf("no link in %s", page)
	}
	return link
}

// makeLink posts a form that makes a link, and returns the link.
func makeLink(t *testing.T, v *hosttest.Visitor, to, form string) string {
	t.Helper()
	return linkOn(t, v.Wants(200, "is not shown again", to, formOf(t, form)))
}

func accepting(link string) url.Values { return url.Values{"link": {link}, "accept": {"yes"}} }

// join accepts a link in a new browser.
func join(h *hosttest.Host, link string) *hosttest.Visitor {
	v := h.Visitor()
	v.Wants(200, "", "/join", accepting(link))
	return v
}

// newInvitingHost returns a host whose first administrator, Tess, has signed in with a link.
func newInvitingHost(t *testing.T, s *signin.Service) (*hosttest.Host, *hosttest.Visitor) {
	t.Helper()
	h := hosttest.NewShop(t, s)
	first := people.Link{Invitation: invite.Invitation{Kind: invite.Newcomer, IsAdmin: true, By: "operator:ada"}}
	_, secret, err := h.People.AddLink(t.Context(), first, 0)
	must.Do(t, err)

	tess, form := h.Visitor(), accepting(invite.Link{Origin: h.URL(), Secret: secret}.String())
	tess.Wants(400, "Your name", "/join", form)
	form.Set("name", "tess")
	tess.Wants(200, "shop", "/join", form)
	return h, tess
}

func TestALinkSurvivesPreviewsAndStartsALastingSignIn(t *testing.T) {
	t.Parallel()
	h, tess := newInvitingHost(t, signin.New())
	link := makeLink(t, tess, invitePage, "name=Zoë O'Neill&may=propose")

	preview := h.Visitor()
	preview.Wants(200, "Open your link", link, nil)
	preview.Wants(200, "tess invites you", "/join", url.Values{"link": {link}})
	preview.Wants(401, "opening a link", "/r/shop", nil)
	preview.Wants(401, "opening a link", "/r/missing/-/history", nil)
	preview.Wants(404, "no-repository", hosttest.ShopAPI+"tables", nil)
	preview.Header.Set("Sec-Fetch-Site", "cross-site")
	preview.Wants(403, "another site", "/join", accepting(link))
	tess.Wants(200, "has not been used", "/join", accepting(link))

	zoe := join(h, link)
	h.Visitor().Wants(403, "used already", "/join", accepting(link))
	zoe.Wants(200, `{"who":"Zoe_ONeill","may":"propose","branches":"*"}`, hosttest.ShopAPI+"grants", nil)
	tess.Wants(403, "only Zoe_ONeill", "/people/add-token", url.Values{"person": {"Zoe_ONeill"}})
	if _, secret, _ := strings.Cut(link, "#"); strings.Contains(h.Logged(), secret) {
		t.Errorf("the log has the link:\n%s", h.Logged())
	}

	phone := join(h, makeLink(t, zoe, "/invite", "device=yes"))
	h.Start(signin.New())
	phone.Wants(200, `"name":"Zoe_ONeill"`, accountAPI, nil)
	zoe.Wants(200, "other browsers are signed out", "/signout", url.Values{"others": {"yes"}})
	phone.Wants(401, "", accountAPI, nil)

	tess.Wants(200, "removed", "/people/revoke", url.Values{"person": {"Zoe_ONeill"}})
	zoe.Wants(401, "opening a link", "/r/shop", nil)
	tess.Wants(409, "was removed", invitePage, url.Values{"name": {"Zoe_ONeill"}})
	tess.Wants(200, "", "/people/restore", url.Values{"person": {"Zoe_ONeill"}})
	zoe.Wants(401, "", accountAPI, nil)

	hosttest.Followed(t, h.People)
	tess.Wants(200, "has an account on this host, and now has", invitePage, url.Values{"name": {"Zoe_ONeill"}, "same": {"yes"}})
	join(h, makeLink(t, tess, "/invite", "name=Zoe_ONeill&same=yes")).Wants(200, "from shop", hosttest.ShopAPI+"rows?table=t", nil)
	tess.Wants(200, "Sign in", "/signout", url.Values{})
	tess.Wants(401, "", accountAPI, nil)
}

func TestALinkGivesNoMoreThanItsMakerHas(t *testing.T) {
	t.Parallel()
	h, tess := newInvitingHost(t, signin.New())
	lea := join(h, makeLink(t, tess, invitePage, "name=lea&may=admin"))
	ben := join(h, makeLink(t, lea, invitePage, "name=ben"))

	ben.Wants(403, "not an administrator", invitePage, url.Values{"name": {"eve"}, "may": {"read"}})
	for _, form := range []url.Values{{"name": {"eve"}}, {"name": {"eve"}, "new": {"yes"}}, {"name": {"ben"}}} {
		lea.Wants(403, "not an administrator", "/invite", form)
	}
	lea.Wants(403, "not an administrator", invitePage, url.Values{"name": {"eve"}, "admin": {"on"}})
	lea.Wants(409, "already taken", invitePage, url.Values{"name": {hosttest.Owner}})
	tess.Wants(409, "the host itself", "/invite", url.Values{"name": {"ADA"}, "new": {"yes"}})
	tess.Wants(409, "has an account of that name", "/invite", url.Values{"name": {"ben"}, "new": {"yes"}})
	form := url.Values{"name": {"tess"}, "may": {"admin"}, "same": {"yes"}}
	if page := lea.Wants(200, "has an account on this host, and now has", invitePage, form); strings.Contains(page, "/join#") {
		t.Error("lea has got a link that signs in as tess")
	}
	h.Hire("job", "finance").Wants(403, "a token cannot", "/invite", url.Values{"device": {"yes"}})

	// The rights count when the link is accepted.
	late, recovery := makeLink(t, lea, invitePage, "name=eve&may=admin"), makeLink(t, tess, "/invite", "name=ben&same=yes")
	h.Grant("shop", "lea", directory.Write)
	h.Init("wages")
	p, err := h.People.ByName("ben")
	must.Do(t, err)
	h.Change("wages", directory.Change{Add: &directory.Identity{Name: "ben", Kind: directory.Client, Key: p.Key}},
		repotest.Granted("ben", "*", directory.Read))
	for _, link := range []string{late, recovery} {
		h.Visitor().Wants(403, "no longer works", "/join", accepting(link))
	}
	tess.Wants(403, "that you do not administer", "/invite", url.Values{"name": {"ben"}, "same": {"yes"}})

	// A link of an administrator signs the person's other browsers out.
	again := join(h, makeLink(t, tess, "/invite", "name=lea&same=yes"))
	again.Wants(200, `"name":"lea"`, accountAPI, nil)
	lea.Wants(401, "", accountAPI, nil)
}

func TestOnlyThoseConcernedWithdrawALink(t *testing.T) {
	t.Parallel()
	h, tess := newInvitingHost(t, signin.New())
	ben := join(h, makeLink(t, tess, invitePage, "name=ben"))
	link := makeLink(t, tess, invitePage, "name=cy")
	id := regexp.MustCompile(`name="id" value="(\w+)"`).FindStringSubmatch(tess.Wants(200, "For cy", accessPage, nil))[1]

	if page := ben.Wants(200, "", accessPage, nil); strings.Contains(page, id) {
		t.Error("ben sees the invitation")
	}
	ben.Wants(409, "no open invitation", "/withdraw", url.Values{"id": {id}})
	tess.Wants(200, "Access", "/withdraw", url.Values{"id": {id}, "next": {accessPage}})
	h.Visitor().Wants(403, "was withdrawn", "/join", accepting(link))
}

func TestALinkIsNoWayAroundAProvider(t *testing.T) {
	t.Parallel()
	s := signin.New()
	s.LDAP.URL, s.LDAP.Base, s.LDAPCheck = "ldap://127.0.0.1:1", "dc=example", 0 // unused: nobody gives a password
	h, tess := newInvitingHost(t, s)
	lea := join(h, makeLink(t, tess, invitePage, "name=lea&may=admin"))
	lea.Wants(403, "only members of @aergo-admins", invitePage, url.Values{"name": {"eve"}})

	h.Do(people.Request{Verb: people.Invite, Person: "lea"})
	_, err := h.People.Admit(t.Context(), people.Account{ID: "ldap:lea", Name: "lea"})
	must.Do(t, err)
	lea.Wants(401, "", accountAPI, nil)
	tess.Wants(403, "signs in at a provider", "/invite", url.Values{"name": {"lea"}, "same": {"yes"}})
}

func TestALinkJoinsAKnownIdentityOnlyWhenTold(t *testing.T) {
	t.Parallel()
	h, tess := newInvitingHost(t, signin.New())
	early := makeLink(t, tess, invitePage, "name=uma&may=read")
	h.Change("shop", repotest.Added("uma"), repotest.Granted("uma", "*", directory.Admin))
	h.Visitor().Wants(409, "knows someone of that name", "/join", accepting(early))

	tess.Wants(409, "It is the same person", invitePage, url.Values{"name": {"Uma"}})
	uma := join(h, makeLink(t, tess, invitePage, "name=Uma&may=read&same=yes"))
	uma.Wants(200, `"admin":true`, hosttest.ShopAPI+"grants", nil)
	if keys := h.Directory("shop").Keys("uma"); len(keys) != 2 {
		t.Errorf("uma has the keys %v", keys)
	}
}

func TestThePageWarnsOfALinkWithoutHTTPS(t *testing.T) {
	t.Parallel()
	s := signin.New()
	_, tess := newInvitingHost(t, s)
	s.SetPages("http://192.168.1.20:7848")
	page := tess.Wants(http.StatusOK, "does not use HTTPS", invitePage, url.Values{"name": {"ben"}})
	if link := linkOn(t, page); !strings.HasPrefix(link, "http://192.168.1.20:7848/") {
		t.Errorf("a link for others is %s", link)
	}
	s.SetPages("https://tables.example.org")
	if page := tess.Wants(http.StatusOK, "https://tables", invitePage, url.Values{"name": {"ben"}}); strings.Contains(page, "link-warning") {
		t.Error("the page warns of a link with HTTPS")
	}
}
