package host_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/accounts"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/server/audit"
	"aergo/server/notify"
	"aergo/server/notify/outbox"
	"aergo/server/people"
	"aergo/server/people/signin"
)

const shopStatus = hosttest.ShopAPI + "status"

func withTokenOf(h *hosttest.Host, name string) *hosttest.Visitor {
	v := h.Visitor()
	v.Token = h.Do(people.Request{Verb: people.AddToken, Person: name}).Secret
	return v
}

func TestSignInHandlesMissingGroupsClaim(t *testing.T) {
	t.Parallel()
	provider := accounts.NewProvider(t)
	s := withProvider(t, provider)
	s.Require = "staff"
	h := hosttest.NewShop(t, s)
	signIn := func(status int, claims accounts.Claims) {
		t.Helper()
		provider.Say(claims, nil)
		v := h.Visitor()
		v.Client.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
			if r.URL.Path == "/signin-callback" {
				r.URL.RawQuery += "&client-request-id=7f3a"
			}
			return nil
		}
		v.Wants(status, "", "/signin-oidc", nil)
	}
	signIn(200, claimsOf("ben", "staff", "finance"))
	h.Do(people.Request{Verb: people.SetMail, Person: "ben", Email: "ben@example.org"})
	ben := withTokenOf(h, "ben")

	signIn(403, accounts.Claims{"sub": "id of ben", "preferred_username": "ben", "hasgroups": true})
	signIn(403, accounts.Claims{"sub": "id of ben", "preferred_username": "ben", "_claim_names": map[string]string{"groups": "src1"}})
	ben.Wants(200, "", shopStatus, nil)
	if !strings.Contains(h.Logged(), "has sent no groups") {
		t.Error("nothing warns of the missing claim")
	}

	signIn(403, claimsOf("ben", "finance"))
	ben.Wants(401, "", shopStatus, nil)
	hosttest.Followed(t, h.People)
	if len(h.Directory("shop").Identity("ben").Roles) > 0 {
		t.Error("the Directory keeps the roles of a suspended person")
	}
	signIn(200, claimsOf("ben", "staff"))
	ben.Wants(200, `"email":"ben@example.org","teams":["staff"]`, accountAPI, nil)

	signIn(403, accounts.Claims{"sub": "id of ben", "preferred_username": "ben"}) // in no group
	ben.Wants(401, "", shopStatus, nil)
}

func TestSignInReadsNestedGroupsAndWarnsOfOtherForms(t *testing.T) {
	t.Parallel()
	provider := accounts.NewProvider(t)
	s := withProvider(t, provider)
	s.OIDC.GroupsClaim = "realm_access.roles"
	h := hosttest.NewShop(t, s)
	signIn := func(roles any, teams string) {
		t.Helper()
		provider.Say(accounts.Claims{"sub": "id of ben", "preferred_username": "ben", "realm_access": accounts.Claims{"roles": roles}}, nil)
		v := h.Visitor()
		v.Wants(200, "", "/signin-oidc", nil)
		v.Wants(200, `"teams":`+teams, accountAPI, nil)
	}
	signIn([]string{"staff"}, `["staff"]`)
	signIn(accounts.Claims{"finance": accounts.Claims{"17": "example.org"}}, `["finance"]`)
	if strings.Contains(h.Logged(), "not understood") {
		t.Error("groups that were read give a warning")
	}
	signIn([]int{7}, `["finance"]`)
	if !strings.Contains(h.Logged(), "groups were not understood") {
		t.Error("nothing warns of the groups that were not read")
	}
}

func TestLDAPIsCheckedWithoutASignIn(t *testing.T) {
	t.Parallel()
	person := func(dn, name, id string) accounts.Entry {
		return accounts.Entry{"dn": {dn}, "uid": {name}, "userPassword": {"pw"}, "entryUUID": {id}}
	}
	group := func(name, folder string, members ...string) accounts.Entry {
		return accounts.Entry{"dn": {"cn=" + name + ",ou=" + folder}, "cn": {name}, "member": members}
	}
	h := hosttest.NewShop(t)
	serve := func(entries ...accounts.Entry) *signin.Service {
		s := signin.New()
		s.LDAP.URL, s.CA = accounts.NewDirectory(t, entries...)
		s.LDAP.Base, s.Require, s.LDAPCheck = "dc=x", "CN=staff, ou=groups", 0
		h.Start(s)
		return s
	}
	serve(person("uid=ben", "ben", "id-1"), person("uid=cyd", "cyd", "id-2"),
		person("uid=dan", "dan", "id-3"), person("uid=out", "out", "id-4"),
		group("staff", "groups", "uid=ben", "uid=cyd", "uid=dan"), group("finance", "groups", "uid=ben", "uid=cyd", "uid=dan"),
		group("staff", "lists", "uid=out"), group(people.Admins, "groups", "uid=cyd"), group(people.Admins, "lists", "uid=ben"))
	for name, status := range map[string]int{"ben": 200, "cyd": 200, "dan": 200, "out": 403} {
		h.Visitor().Wants(status, "", "/signin", url.Values{"name": {name}, "password": {"pw"}})
	}
	ben, cyd, dan := withTokenOf(h, "ben"), withTokenOf(h, "cyd"), withTokenOf(h, "dan")
	ben.Wants(403, "", "/api/v1/people", nil)

	if err := serve().CheckDirectory(t.Context()); err == nil {
		t.Error("a directory that shows nobody is believed")
	}
	cyd.Wants(200, "", shopStatus, nil)

	// Ben has moved, Cyd's DN is a new person's, and Dan has left @finance.
	must.Do(t, serve(person("uid=ben,ou=new", "ben", "id-1"), person("uid=cyd", "cyd", "id-5"), person("uid=dan", "dan", "id-3"),
		group("staff", "groups", "uid=ben,ou=new", "uid=cyd", "uid=dan"), group("finance", "groups", "uid=ben,ou=new", "uid=cyd"),
	).CheckDirectory(t.Context()))
	ben.Wants(200, "", shopStatus, nil)
	cyd.Wants(401, "", shopStatus, nil)
	dan.Wants(404, "", shopStatus, nil)

	expired := person("uid=dan", "dan", "id-3")
	expired["shadowExpire"] = []string{"1"}
	must.Do(t, serve(person("uid=ben", "ben", "id-1"), expired, group("staff", "groups", "uid=ben", "uid=dan")).CheckDirectory(t.Context()))
	dan.Wants(401, "", shopStatus, nil)
	h.Visitor().Wants(403, "", "/signin", url.Values{"name": {"dan"}, "password": {"pw"}})

	// The directory's last group has lost its last member.
	empty := accounts.Entry{"dn": {"cn=staff,ou=groups"}, "cn": {"staff"}, "objectClass": {"groupOfNames"}}
	must.Do(t, serve(person("uid=ben,ou=new", "ben", "id-1"), empty).CheckDirectory(t.Context()))
	ben.Wants(401, "", shopStatus, nil)
}

func TestSCIMChangesToUsersAndGroupsControlAccess(t *testing.T) {
	t.Parallel()
	provider := accounts.NewProvider(t)
	s := withProvider(t, provider)
	h := hosttest.NewShop(t, s)
	client := h.Hire("idp", people.Admins)
	send := func(status int, says, method, path, body string) string {
		t.Helper()
		got, answer := client.Send(method, "/api/v1/scim/v2/"+path, "application/scim+json", body)
		if got != status || !strings.Contains(answer, says) {
			t.Fatalf("%s %s %s: got %d: %s", method, path, body, got, answer)
		}
		return answer
	}
	patch := func(status int, says, path, operations string) {
		t.Helper()
		send(status, says, "PATCH", path, `{"schemas":["urn:ietf:params:scim:api:messages:2.0:PatchOp"],"Operations":[`+operations+`]}`)
	}
	const user = `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:User"],"password":"secret","userName":`
	const group = `{"schemas":["urn:ietf:params:scim:schemas:core:2.0:Group"],"displayName":"finance","members":[{"value":`

	send(201, `"id":"ben"`, "POST", "Users", user+`"ben","externalId":"7"}`)
	send(409, "uniqueness", "POST", "Users", user+`"BEN"}`)
	send(400, "invalidValue", "POST", "Users", user+`"../x"}`)
	send(400, "must be a list", "POST", "Users", user+`"cyd","emails":{"value":"x"}}`)
	patch(200, `"familyName":"B"`, "Users/ben", `{"op":"Add","path":"emails[type eq \"work\"].value","value":"ben@example.org"},
		{"op":"replace","value":{"name.familyName":"B","userName":"benjamin"}},
		{"op":"add","path":"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:department","value":"Sales"}`)
	for _, filter := range []string{
		`userName eq "Benjamin"`, `externalId eq "7"`, `emails.value sw "ben@" and active eq true`,
		`emails[type eq "work"].value eq "ben@example.org"`,
	} {
		if found := send(200, `"totalResults":1`, "GET", "Users?filter="+url.QueryEscape(filter), ""); strings.Contains(found, "secret") {
			t.Error("the password is stored")
		}
	}

	for _, filter := range []string{`emails[type eq "home"].value eq "ben@example.org"`, `emails[type eq "work"].value eq "b].value pr"`} {
		send(200, `"totalResults":0`, "GET", "Users?filter="+url.QueryEscape(filter), "")
	}
	send(201, `"id":"zoe.oneill"`, "POST", "Users", user+`"zoë.o'neill"}`)
	provider.Say(claimsOf("zoë.o'neill"), nil)
	h.Visitor().Wants(200, `"name":"zoe.oneill"`, "/signin-oidc?next="+accountAPI, nil)

	var finance struct{ ID string }
	send(400, "no user", "POST", "Groups", group+`"nobody"}]}`)
	must.Do(t, json.Unmarshal([]byte(send(201, `"value":"ben"`, "POST", "Groups", group+`"ben"}]}`)), &finance))
	send(409, "uniqueness", "POST", "Groups", group+`"ben"}]}`)
	provider.Say(claimsOf("benjamin", "finance"), nil)
	h.Visitor().Wants(200, `"name":"ben","state":"active","email":"ben@example.org"`, "/signin-oidc?next="+accountAPI, nil)
	ben := withTokenOf(h, "ben")
	ben.Wants(403, "", "/api/v1/scim/v2/Users", nil)

	for _, removal := range []string{`"members[value eq \"ben\"]"`, `"members","value":[{"value":"ben"}]`} {
		ben.Wants(200, "", shopStatus, nil)
		patch(204, "", "Groups/"+finance.ID, `{"op":"remove","path":`+removal+`}`)
		ben.Wants(404, "", shopStatus, nil)
		patch(204, "", "Groups/"+finance.ID, `{"op":"add","path":"members","value":[{"value":"ben"}]}`)
	}

	send(200, `"itemsPerPage":1,`, "GET", "Users?count=50&filter="+url.QueryEscape(`externalId eq "7"`), "")
	send(200, `"Resources":[],"itemsPerPage":0,`, "GET", "Users?filter="+url.QueryEscape(`userName eq "nobody"`), "")
	patch(200, `"active":false`, "Users/ben", `{"op":"Replace","path":"active","value":"False"},
		{"op":"Add","path":"urn:ietf:params:scim:schemas:extension:enterprise:2.0:User:manager","value":"idp"}`)
	ben.Wants(401, "", shopStatus, nil)
	h.Visitor().Wants(403, "suspended", "/signin-oidc", nil)
	send(200, `"active":false`, "PUT", "Users/ben", user+`"ben"}`)
	patch(200, `"active":true`, "Users/ben", `{"op":"replace","value":{"active":true}}`)
	ben.Wants(200, "", shopStatus, nil)

	send(204, "", "DELETE", "Groups/"+finance.ID, "")
	ben.Wants(404, "", shopStatus, nil)
	send(204, "", "DELETE", "Users/ben", "")
	ben.Wants(401, "", accountAPI, nil)
	send(404, "", "GET", "Users/ben", "")
	send(404, "", "DELETE", "Groups/"+finance.ID, "")
}

func TestWebhooksThatAreDisabledAndRotated(t *testing.T) {
	t.Parallel()
	h := hosttest.NewShop(t, newLocalDispatcher())
	h.Grant("shop", "role:leads", directory.Admin)
	lea, kim := h.Hire("lea", "leads"), h.Hire("kim", "leads")
	shows := func(what string) {
		t.Helper()
		must.Become(t, what, func() bool { return strings.Contains(kim.Wants(200, "", hosttest.ShopAPI+"hooks", nil), what) })
	}
	var requests atomic.Int32
	var signatures atomic.Value
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		signatures.Store(r.Header.Get("Webhook-Signature"))
		w.Header().Set("Retry-After", "7200")
		w.WriteHeader(map[bool]int{true: 410, false: 503}[requests.Add(1) == 1])
	}))
	t.Cleanup(server.Close)

	lea.Wants(200, "whsec_", hosttest.ShopAPI+"hooks/add", hookTo(server.URL+"/its-token"))
	h.Put("shop", "a", 1)
	shows(`"given-up"`)
	h.Put("shop", "b", 1)
	shows(`"waiting":1`)
	lea.Wants(400, "410 Gone", hosttest.ShopAPI+"hooks/test", outbox.Request{Hook: 1})
	lea.Wants(200, "whsec_", hosttest.ShopAPI+"hooks/rotate", outbox.Request{Hook: 1})
	lea.Wants(200, "", hosttest.ShopAPI+"hooks/enable", outbox.Request{Hook: 1})
	shows(`"failed"`)

	var all struct{ Items []outbox.HookJSON }
	must.Do(t, json.Unmarshal([]byte(kim.Wants(200, string(notify.BranchMoved), hosttest.ShopAPI+"hooks", nil)), &all))
	if wait := time.Until(all.Items[0].Next); wait < time.Hour || requests.Load() != 2 ||
		strings.Count(signatures.Load().(string), "v1,") != 2 {
		t.Errorf("%d requests, signed %v; the next in %v", requests.Load(), signatures.Load(), wait)
	}

	h.Do(people.Request{Verb: people.Revoke, Person: "lea"})
	kim.Wants(200, "", hosttest.ShopAPI+"hooks/test", outbox.Request{Hook: 1})
	shows("may no longer read")
	trail, err := audit.Read(t.Context(), h.People, h, audit.Filter{Who: "lea", Repository: "shop", Verb: "webhook"})
	must.Do(t, err)
	if len(trail.Events) != 3 || trail.Events[2].What != "lea added webhook 1, to "+server.URL || requests.Load() != 2 {
		t.Errorf("after %d requests the audit has %+v", requests.Load(), trail.Events)
	}
}
