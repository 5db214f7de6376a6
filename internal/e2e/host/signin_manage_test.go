package host_test

import (
	"net/url"
	"regexp"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/repotest"
	"aergo/server/people"
)

func TestManagingPeopleEnforcesPermissions(t *testing.T) {
	t.Parallel()
	h := hosttest.NewShop(t)
	root, ben := h.Hire("root", people.Admins), h.Hire("ben", "finance")
	const change = "/api/v1/people/"

	h.Visitor().Wants(401, "", change+"add", people.Request{Person: "eve"})
	for _, to := range []string{"/api/v1/people", "/api/v1/people-log", accountAPI + "?name=root", "/account?name=nobody"} {
		ben.Wants(403, "is not an administrator of this host", to, nil)
	}
	for _, verb := range []string{
		"add", "invite", "join", "leave", "add-key", "remove-key", "add-token", "remove-token", "sign-out", "revoke", "restore",
	} {
		ben.Wants(403, "is not an administrator of this host", change+verb, people.Request{Person: "root"})
	}
	ben.Wants(403, "is not an administrator of this host", change+"join", people.Request{Person: "ben", Teams: []string{people.Admins}})
	ben.Wants(400, "lacks a proof", change+"add-key", people.Request{Key: repotest.Key("ada").Public().String()})
	ben.Wants(400, "cannot be read", change+"add-key", map[string]any{"ByOperator": true})
	root.Wants(400, "unknown action", change+"sign-in", people.Request{Person: "ben"})

	// Only the operator may give a person one of the daemon's own identities.
	root.Wants(403, "the daemon's own identities", change+"add", people.Request{Person: "ada", Invite: true})
	h.Do(people.Request{Verb: people.Add, Person: "ada", ByOperator: true})
	root.Wants(403, "the daemon's own identities", change+"invite", people.Request{Person: "ada"})
	root.Wants(403, "only ada", change+"add-token", people.Request{Person: "ada"})
	owner := h.Visitor()
	owner.Token = h.Do(people.Request{Verb: people.AddToken, Person: "ada"}).Secret
	owner.Wants(200, `"admin":true`, hosttest.ShopAPI+"grants", nil)

	// The web pages manage people by the same rules as the API.
	root.Wants(200, "@sales", "/people/add", url.Values{"person": {"cyd"}, "teams": {"@sales, choir"}, "invite": {"on"}})
	root.Wants(403, "only cyd", "/people/add-token", url.Values{"person": {"cyd"}})
	root.Wants(200, "cyd", "/people?team=sales", nil)
	page := ben.Wants(200, "&lt;b&gt;", "/people/add-token", url.Values{"label": {"<b>"}, "days": {"1"}})
	ben.Token = regexp.MustCompile(`aergo-[\w-]{43}`).FindString(page)
	ben.Wants(200, `{"name":"sales","members":["cyd"]}`, "/api/v1/teams", nil)

	// Grants are managed by a repository's administrators, not by the host's.
	ben.Wants(403, "is not an administrator of this repository", hosttest.ShopAPI+"grants", map[string]string{"who": "ben", "may": "admin"})
	h.Grant("shop", "ben", directory.Admin)
	ben.Wants(200, "@sales", "/r/shop/-/access", url.Values{"who": {"@sales"}, "may": {"propose"}})
	root.Wants(404, "", hosttest.ShopAPI+"grants", nil)
	ben.Wants(200, "block", hosttest.ShopAPI+"grants", map[string]string{"who": "root", "may": "read"})
	root.Wants(200, `{"who":"@sales","may":"propose","branches":"*"}`, hosttest.ShopAPI+"grants", nil)

	root.Wants(200, `class="bad">removed`, "/people/revoke", url.Values{"person": {"ben"}, "label": {"retired"}})
	if log := root.Wants(200,
		`"by":"root","verb":"revoke","person":"ben","label":"retired"`, "/api/v1/people-log?after=1", nil); strings.Contains(log, "hash") {
		t.Errorf("the log is %s", log)
	}
}
