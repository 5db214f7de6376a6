package host_test

import (
	"net/url"
	"regexp"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/invite"
	"aergo/repo"
	"aergo/server/audit"
	"aergo/server/people"
	"aergo/server/people/signin"
	"aergo/server/provision"
	"aergo/server/sheets"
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

	tess.Wants(200, "has an account on this host, and now has", invitePage, formOf(t, "name=Ben&may=admin&same=yes"))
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

func TestTheLastAdministratorLeavesTheTeam(t *testing.T) {
	t.Parallel()
	h := hosttest.NewShop(t, signin.New())
	h.Grant("shop", "role:leads", directory.Admin)
	root, lea, ben := h.Hire("root", people.Admins), h.Hire("lea", "leads", "finance"), h.Hire("ben", "finance")
	h.Hire("max", "leads")
	h.Hire("cyd", "finance")
	hosttest.Followed(t, h.People)

	lacks(t, root.Wants(200, "", "/people/leave", formOf(t, "person=max&teams=leads")), "Nobody can administer")
	root.Wants(200, "Nobody can administer shop", "/people/leave", formOf(t, "person=lea&teams=leads"))
	lacks(t, root.Wants(200, "", "/people/leave", formOf(t, "person=cyd&teams=finance")), "Nobody can administer")

	lea.Wants(403, "cannot be handed over", "/handover", formOf(t, "person=lea&repository=shop&heir=lea"))
	lacks(t, root.Wants(200, "", "/handover", formOf(t, "person=lea&repository=shop&heir=ben")), "Nobody can administer")
	ben.Wants(200, `"admin":true`, hosttest.ShopAPI+"grants", nil)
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

func TestARemovalEndsEveryEarlierLink(t *testing.T) {
	t.Parallel()
	h, tess := newInvitingHost(t, signin.New())

	// Cy comes in by another way, and can still read after the removal.
	h.Grant("shop", "role:everyone", directory.Read)
	spare := makeLink(t, tess, invitePage, "name=cy")
	cy := join(h, makeLink(t, tess, "/invite", "name=cy&new=yes"))
	tess.Wants(200, "open-links", accessPage, formOf(t, "who=cy&may=write"))
	lacks(t, tess.Wants(200, "Through @everyone", accessPage, formOf(t, "who=cy&may=none")), "open-links")
	lacks(t, tess.Wants(200, "", "/people", nil), "open-links")
	cy.Wants(403, "you were removed", "/join", accepting(spare))

	// The operator's links are for an account that exists. Only one made after the removal works.
	byOperator := func() string {
		d := h.Directory("shop")
		to := invite.Invitation{Kind: invite.Device, Name: "cy", By: "operator:ada", Repository: "shop", May: "write"}
		_, secret, err := h.People.AddLink(t.Context(), people.Link{Invitation: to, Directory: d.Genesis, Height: d.Height}, 0)
		must.Do(t, err)
		return invite.Link{Origin: h.URL(), Secret: secret}.String()
	}
	h.Grant("shop", "cy", directory.Write)
	early := byOperator()
	h.Grant("shop", "cy", directory.Read)
	late := byOperator()
	h.Visitor().Wants(403, "you were removed", "/join", accepting(early))
	h.Grant("shop", "role:finance", directory.None) // which is not her team
	join(h, late).Wants(200, `{"who":"cy","may":"write"`, hosttest.ShopAPI+"grants", nil)

	// Uma has only a clone, and is removed before she has used her link.
	h.Change("shop", repotest.Added("uma"), repotest.Granted("uma", "*", directory.Write))
	link := makeLink(t, tess, invitePage, "name=uma&same=yes")
	h.Grant("shop", "uma", directory.None)
	h.Visitor().Wants(403, "you were removed", "/join", accepting(link))
}

func TestTheAccessPageSaysWhoCanDoWhatAndWhy(t *testing.T) {
	t.Parallel()
	h, tess := newInvitingHost(t, signin.New())
	lea := join(h, makeLink(t, tess, invitePage, "name=lea&may=admin"))
	h.Hire("ben", "finance")
	hosttest.Followed(t, h.People)
	expired := repotest.Added("old")
	expired.Add.Until = 1
	h.Change("shop", repotest.Granted("ben", "*", directory.Read), expired, repotest.Granted("old", "*", directory.Admin),
		repotest.Added("uma"), repotest.Granted("uma", "draft-*", directory.Write))

	_, rights, _ := strings.Cut(lea.Wants(200, "", accessPage, nil), `id="rights"`)
	rights = strings.Join(strings.Fields(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(rights, "")), " ")
	for _, want := range []string{
		"ben Can write by name: Can read through @finance: Can write", "lea Can administer by name",
		"uma Can read by name: Can write on draft-*",
	} {
		if !strings.Contains(rights, want) {
			t.Errorf("%q is not in %s", want, rights)
		}
	}
	lacks(t, rights, "old", "public")

	page := lea.Wants(200, "ask an administrator of the host: tess.", accessPage, formOf(t, "who=ben&may=none"))
	lacks(t, page, "/people/leave")
	lea.Wants(200, "End this access for all of @finance", accessPage+"?person=ben", nil)
	lea.Wants(200, "since the repository is public", accessPage, formOf(t, "who=anyone&may=read&confirmed=yes"))

	// An administrator whose time is over is no successor.
	tess.Wants(200, "", accessPage, formOf(t, "who=lea&may=read"))
	tess.Wants(409, "nobody could administer", accessPage, formOf(t, "who=tess&may=read"))
}

func TestThereIsAWayToALinkForAnAccount(t *testing.T) {
	t.Parallel()
	h, tess := newInvitingHost(t, signin.New())
	lea := join(h, makeLink(t, tess, invitePage, "name=lea&may=admin"))
	join(h, makeLink(t, tess, invitePage, "name=ben"))

	again := formOf(t, "name=ben&same=yes")
	lacks(t, lea.Wants(200, "an administrator of the host can make them a link", invitePage, again), "Make a link for ben")
	tess.Wants(200, "Make a link for ben", invitePage, again)
	join(h, makeLink(t, tess, "/invite", again.Encode())).Wants(200, `"name":"ben"`, accountAPI, nil)

	h.Init("own")
	ben, err := h.People.ByName("ben")
	must.Do(t, err)
	h.Change("own", directory.Change{Add: &directory.Identity{Name: "ben", Kind: directory.Client, Key: ben.Key}},
		repotest.Granted("ben", "*", directory.Admin))
	page := tess.Wants(403, "on a device that is still signed in; otherwise, for a link, ask the host&#39;s operator.", "/invite", again)
	lacks(t, page, "aergo invite", "Error 403")
}

func TestARemovedPersonIsTold(t *testing.T) {
	t.Parallel()
	h, tess := newInvitingHost(t, signin.New())
	h.Start(signin.New(), &provision.Service{})
	ben := join(h, makeLink(t, tess, invitePage, "name=ben"))
	lacks(t, join(h, makeLink(t, tess, "/invite", "name=cy&new=yes")).Wants(200, "Create your first repository", "/", nil), "shop")

	tess.Wants(200, "", accessPage, formOf(t, "who=ben&may=none"))
	lacks(t, ben.Wants(200, "You no longer have access to shop", "/", nil), "Create your first repository")
	tess.Wants(200, "", "/people/revoke", formOf(t, "person=ben"))
	lacks(t, ben.Wants(200, "you were removed from this host", "/", nil), "no public repositories")
}

func TestANameIsShownAsItWasTyped(t *testing.T) {
	t.Parallel()
	h, tess := newInvitingHost(t, signin.New())
	link := linkOn(t, tess.Wants(200, "Send this link to Zoë Müller", invitePage, formOf(t, "name=Zoë Müller")))
	h.Visitor().Wants(200, "Welcome, Zoë Müller", "/join", url.Values{"link": {link}})
	zoe := join(h, link)
	p, err := h.People.ByName("Zoe_Muller")
	must.Do(t, err)
	must.Do(t, h.UseAs(t.Context(), p.Identity(), "shop", "commit", func(r *repo.Repo) error {
		h.OnMaster(r, func() { repotest.Put(t, r, "a", "n", 1) })
		return nil
	}))

	h.Start(signin.New(), &audit.Service{}, sheets.Service{})
	zoe.Wants(200, `<span class="who">Zoë Müller`, "/", nil)
	for _, page := range []string{accessPage, "/people", "/account?name=Zoe_Muller", "/r/shop/-/history", "/r/shop/-/row?table=t&key=a"} {
		lacks(t, tess.Wants(200, "Zoë Müller", page, nil), ">Zoe_Muller")
	}
	tess.Wants(200, "", accessPage, formOf(t, "who=Zoë Müller&may=admin"))
	lacks(t, tess.Wants(200, "Zoë Müller", "/audit", nil), "Zoe_Muller")
	zoe.Wants(200, `"undo"`, hosttest.ShopAPI+"draft?table=t", addPen)
	tess.Wants(200, `"name":"Zoë Müller"`, hosttest.ShopAPI+"drafts", nil)
	zoe.Wants(200, `"admin":true`, hosttest.ShopAPI+"grants", nil)

	// With a Cyrillic e, the name would pass for another one.
	tess.Wants(200, "Send this link to t_ss", invitePage, formOf(t, "name=t\u0435ss"))
}

func TestADoubleClickOrAReloadActsOnce(t *testing.T) {
	t.Parallel()
	h, tess := newInvitingHost(t, signin.New())
	withID := func(page string, form url.Values) url.Values {
		form.Set("form", regexp.MustCompile(`name="form" value="(\w+)"`).FindStringSubmatch(page)[1])
		return form
	}

	// The browser drops the answer to the first click, with its cookie.
	link := makeLink(t, tess, invitePage, "name=zoe")
	zoe := h.Visitor()
	joining := withID(zoe.Wants(200, "Join", "/join", url.Values{"link": {link}}), accepting(link))
	h.Visitor().Wants(200, "", "/join", joining)
	for range 2 {
		zoe.Wants(200, `<span class="who">zoe`, "/join", joining)
	}
	h.Visitor().Wants(403, "used already", "/join", withID(zoe.Wants(200, "", "/join", nil), accepting(link)))

	token := withID(zoe.Wants(200, "", "/account", nil), formOf(t, "person=zoe&label=job"))
	if first := zoe.Wants(200, "New token", "/people/add-token", token); zoe.Wants(200, "", "/people/add-token", token) != first {
		t.Error("the reload has another answer")
	}
	h.Visitor().Wants(401, "", "/people/add-token", token)
	p, err := h.People.ByName("zoe")
	must.Do(t, err)
	if len(p.Tokens) != 1 {
		t.Errorf("zoe has the tokens %v", p.Tokens)
	}
}
