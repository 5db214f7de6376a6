package host_test

import (
	"context"
	"encoding/csv"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/repo"
	"aergo/server/audit"
	"aergo/server/people"
	"aergo/server/people/signin"
	"aergo/server/quota"
)

func decoded[T any](t *testing.T, answer string) (out T) {
	t.Helper()
	must.Do(t, json.Unmarshal([]byte(answer), &out))
	return out
}

func TestAuditListsFiltersAndExportsEventsForAdminsOnly(t *testing.T) {
	t.Parallel()
	h := hosttest.NewShop(t, &audit.Service{})
	cyd := h.Hire("cyd", people.Admins)
	h.Hire("ben", "finance")
	hosttest.Followed(t, h.People)
	ben, err := h.People.ByName("ben")
	must.Do(t, err)
	must.Do(t, h.UseAs(t.Context(), ben.Identity(), "shop", "commit", func(r *repo.Repo) error {
		h.OnMaster(r, func() { repotest.Put(t, r, "a", "n", 1) })
		return nil
	}))
	must.Do(t, quota.RecordCreator(h.Init("own").Inside().FS, "ben"))
	h.Do(people.Request{Verb: people.Revoke, Person: "ben", Label: "a;=1+1"})
	hosttest.Followed(t, h.People)
	h.Grant("shop", "role:finance", directory.None)

	h.Visitor().Wants(401, "", "/api/v1/audit", nil)
	h.Hire("dan").Wants(403, "is not an administrator of this host", "/api/v1/audit?format=csv", nil)
	for _, bad := range []string{"kind=x", "since=never", "limit=0", "limit=100001", "format=xls", "repository=%5B"} {
		cyd.Wants(400, "", "/api/v1/audit?"+bad, nil)
	}

	type list struct {
		Items []audit.Event
		Next  *string
	}
	all := decoded[list](t, cyd.Wants(200, "", "/api/v1/audit", nil)).Items
	for _, want := range []string{
		"operator:ada||add|ben was added, in @finance", "ada|shop|grant|@finance was granted write on *", "ada|shop|add|ben was added",
		"ben|shop|commit|1 transaction on master", "ben|own|create|",
		"ada|shop|revoke|ben was revoked", "ada|shop|grant|@finance lost the permission write",
	} {
		if !slices.ContainsFunc(all, func(e audit.Event) bool { return strings.HasPrefix(e.Who+"|"+e.Repository+"|"+e.Verb+"|"+e.What, want) }) {
			t.Errorf("no event is %q: %v", want, all)
		}
	}

	var paged []audit.Event
	for until := new(string); until != nil; {
		page := decoded[list](t, cyd.Wants(200, "", "/api/v1/audit?limit=3&until="+*until, nil))
		paged, until = append(paged, page.Items...), page.Next
	}
	if !slices.Equal(paged, all) {
		t.Errorf("the pages have\n%v\nand all is\n%v", paged, all)
	}
	deeds := 1
	if tier.IsProtected() {
		deeds = 4 // a new branch, the commit there, its arrival on master, and the merge
	}
	if got := decoded[list](t, cyd.Wants(200, "", "/api/v1/audit?who=BEN&repository=sh*&kind=data", nil)).Items; len(got) != deeds {
		t.Errorf("ben's work in shop is %v", got)
	}

	cyd.Wants(200, "@finance was granted write", "/audit?kind=access&who=", nil)
	cyd.Wants(200, `"verb":"grant"`, "/api/v1/audit?format=jsonl", nil)
	file := cyd.Wants(200, `"'@finance was granted write on *"`, "/api/v1/audit?format=csv", nil)
	if rows, err := csv.NewReader(strings.NewReader(file)).ReadAll(); err != nil ||
		len(rows) != len(all)+1 || !strings.Contains(file, "a;'=1+1") {
		t.Errorf("the file is %s: %v", file, err)
	}
}

func TestAuditFindsPeopleAsTheyAreTyped(t *testing.T) {
	t.Parallel()
	h, tess := newInvitingHost(t, signin.New())
	h.Start(signin.New(), &audit.Service{})
	h.Init("finance/2027/wages")
	events := func(query string) []audit.Event {
		return decoded[struct{ Items []audit.Event }](t, tess.Wants(200, "", "/api/v1/audit?"+formOf(t, query).Encode(), nil)).Items
	}

	for typed, name := range map[string]string{"李明": "u--2hvs1a", "Ada Lovelace": "Ada_Lovelace", "Zoë Müller": "Zoe_Muller"} {
		join(h, makeLink(t, tess, invitePage, "name="+typed))
		hosttest.Followed(t, h.People)
		if got, want := events("who="+typed), events("who="+name); len(want) < 4 || !slices.Equal(got, want) {
			t.Errorf("%s has the events %v, and %s has %v", typed, got, name, want)
		}
	}
	all := events("")
	for _, query := range []string{"who=*", "repository=*", "verb=*"} {
		if got := events(query); !slices.Equal(got, all) {
			t.Errorf("%s has %d events of %d", query, len(got), len(all))
		}
	}
	if got := events("repository=Finance/*"); len(got) == 0 || !slices.Equal(got, events("repository=finance/2027/wages")) {
		t.Errorf("the group has the events %v", got)
	}
	if got := events("who=Zoe"); len(got) != 0 {
		t.Errorf("nobody has the events %v", got)
	}
}

// damagedRepos is a host whose repositories all fail to open.
type damagedRepos struct{ *hosttest.Host }

func (damagedRepos) Peek(context.Context, string, func(*repo.Repo) error) error {
	return errors.New("a pack is missing")
}

func TestNoFilterHidesThatARepositoryCannotBeRead(t *testing.T) {
	t.Parallel()
	h := hosttest.New(t)
	h.Init("shop")

	trail, err := audit.Read(t.Context(), h.People, damagedRepos{h}, audit.Filter{Who: "nobody", Kind: audit.Review, Limit: 1})
	must.Do(t, err)
	if len(trail.Events) != 1 || trail.Events[0].Kind != audit.Unreadable || trail.Events[0].Repository != "shop" {
		t.Errorf("the events are %v", trail.Events)
	}
}
