package daemon

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"aergo/consensus/directory"
	"aergo/contract/evm/wire"
	"aergo/internal/test/accounts"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/server/audit"
	"aergo/server/ethereum/wallet"
	"aergo/server/people"
	"aergo/server/people/signin"
)

// Each line of testdata/routes.tsv has a route, the callers that the route serves, and a request that reaches
// the route's permission check. All other callers must be refused.
func TestRoutesAndCallers(t *testing.T) {
	t.Parallel()
	c := newCompany(t, func(config *signin.Config) {
		withProvider(t, accounts.NewProvider(t))(config)
		config.LDAP.URL, config.LDAP.Base = "ldap://127.0.0.1:1", "dc=example" // unused: no request has a password
	})
	c.grant("shop", "role:readers", directory.Read)
	c.grant("shop", "role:leads", directory.Admin)
	must.Do(t, c.d.hosting.Use(t.Context(), "shop", func(r *repo.Repo) error {
		repotest.CheckoutNew(t, r, "work")
		repotest.Put(t, r, "proposed", "n", 1)
		repotest.Checkout(t, r, "master")
		return nil
	}))
	callers := map[string]*visitor{
		"anonymous": c.visitor(), "outsider": c.hire("out"), "reader": c.hire("rita", "readers"), "writer": c.hire("ben", "finance"),
		"lead": c.hire("lea", "leads"), "admin": c.hire("adam", people.Admins), "revoked": c.hire("gone", "leads", people.Admins),
	}
	c.do(people.Request{Verb: people.Revoke, Person: "gone"})
	serves := map[string]string{
		"anybody": "anonymous outsider reader writer lead admin", "people": "outsider reader writer lead admin",
		"readers": "reader writer lead", "writers": "writer lead", "leads": "lead", "admins": "admin", "nobody": "",
	}

	text, err := os.ReadFile("testdata/routes.tsv")
	must.Do(t, err)
	unlisted := c.d.routes()
	for line := range strings.Lines(string(text)) {
		if line[0] == '#' {
			continue
		}
		cells := append(strings.Split(strings.TrimRight(line, "\n"), "\t"), "", "")
		route, rest, body := cells[0], cells[2], cells[3]
		if _, known := serves[cells[1]]; !known || !slices.Contains(c.d.routes(), route) {
			t.Errorf("the line is of no route, or of unknown callers: %s", line)
		}
		unlisted = slices.DeleteFunc(unlisted, func(each string) bool { return each == route })

		method, path, _ := strings.Cut(strings.Replace(route, "REPOSITORY", "shop", 1), " ")
		kind := "application/x-www-form-urlencoded"
		if strings.HasPrefix(body, "{") {
			kind = "application/x-ndjson"
		}
		for _, name := range []string{"anonymous", "revoked", "outsider", "admin", "reader", "writer", "lead"} {
			v := callers[name]
			v.Client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
			status, answer := v.Send(method, path+rest, kind, body)
			isRefused := status == 401 || status == 403 || status == 404 && noRepository.MatchString(answer) ||
				status == 303 && name == "anonymous" && cells[1] != "anybody" // redirect to sign-in
			if isRefused == slices.Contains(strings.Fields(serves[cells[1]]), name) || status >= 500 {
				t.Errorf("%s, for %s: %s gets %d %.150q", route, cells[1], name, status, answer)
			}
		}
	}
	for _, route := range unlisted {
		t.Errorf("testdata/routes.tsv lacks %s", route)
	}
}

var noRepository = regexp.MustCompile(`(?i)no-repository|no (such )?repository|repository.{0,40}not found`)

func TestLosingARightEndsCursorsAndDownloads(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	must.Do(t, c.d.Stop(t.Context()))
	c.d = c.start(func(o *Options) {
		o.Settings.Gateway, o.Settings.Postgres, o.Settings.LogLevel = "127.0.0.1:0", "127.0.0.1:0", "info"
		o.Settings.Services = append(o.Settings.Services, endlessService{})
	})
	ben := c.hire("ben", "finance")
	sql := c.connectAs(ben, "shop")
	sql.query("BEGIN; DECLARE c CURSOR FOR SELECT * FROM t")
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, c.d.GatewayURL()+shopAPI+"endless", nil)
	must.Do(t, err)
	req.SetBasicAuth("", ben.Token)
	download, err := ben.Client.Do(req)
	must.Do(t, err)
	defer download.Body.Close()
	ben.Wants(200, "", shopAPI+"rows?table=t", nil)

	c.grant("shop", "role:finance", directory.None)
	if got := sql.query("FETCH ALL FROM c"); strings.Contains(got, "from shop") {
		t.Errorf("the cursor goes on: %s", got)
	}
	must.Become(t, "the download is cut", func() bool { return strings.Contains(c.log.String(), "route=endless") })
	if _, err := io.Copy(io.Discard, download.Body); err == nil {
		t.Error("the download seems whole")
	}

	ben.Wants(404, "", shopAPI+"rows?table=t", nil)
	for _, want := range []string{`INFO msg=request .*identity=ben .*table=t`, `WARN msg=denied .*identity=ben .*shop/-/rows`} {
		must.Become(t, want, func() bool { return regexp.MustCompile(want).MatchString(c.log.String()) })
	}
}

// For each way of writing to a repository, a new person adds a commit to Ben's proposal. The audit trail,
// which takes authors from signatures, must attribute the commit to that person, who then cannot approve the
// proposal.
func TestEveryEntranceActsAsThePerson(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	c.d.opts.Settings.Ethereum = "127.0.0.1:0"
	must.Do(t, c.d.startEthereum())
	c.propose(c.hire("ben", "finance"), 1)

	const pages = "/r/shop/-/"
	for _, entrance := range []struct {
		name  string
		write func(v *visitor)
	}{
		{"submit", func(v *visitor) { v.Wants(200, "", shopAPI+"submit?branch=work&wait=block", repotest.PutLine("b", 1)) }},
		{"revert", func(v *visitor) {
			v.Wants(200, "", pages+"revert?branch=work&rev=work", url.Values{"message": {"Back"}})
		}},
		{"file", func(v *visitor) { v.Send(http.MethodPut, shopAPI+"file?branch=work&path=a.txt", "text/plain", "text") }},
		{"upload", func(v *visitor) {
			const route, file = shopAPI + "table-file?branch=work&name=u.csv&base=none", "id,n\n1,2\n"
			_, head, _ := strings.Cut(v.Wants(200, "", route, file), `"head":"`)
			v.Wants(200, `"commit"`, route+"&head="+head[:64], file)
		}},
		{"columns", func(v *visitor) {
			v.Wants(200, "", pages+"columns?branch=work&table=t", url.Values{"do": {"add"}, "name": {"x"}, "type": {"text"}})
		}},
		{"sheet", func(v *visitor) {
			v.Wants(200, "", shopAPI+"draft?branch=work&table=t", `{"edits":[{"do":"set","row":"new-1","column":"key","text":"pen"}]}`)
			v.Wants(200, "", shopAPI+"draft-commit?branch=work", `{"message":"Pens"}`)
		}},
		{"postgres", func(v *visitor) { c.connectAs(v, "shop/work").query("UPDATE t SET n = 2 WHERE key = 'a'") }},
		{"ethereum", func(v *visitor) {
			at := c.d.EthereumURL() + "/shop/work?token=" + v.Token
			tx := wire.Transaction{Gas: 21_000, To: &wire.Address{0xab}}
			must.Do(t, tx.ChainID.UnmarshalJSON([]byte(callEthereum(t, at, "eth_chainId", ""))))
			tx.SetSignature(wallet.Accounts(1)[0].Sign(tx.Digest()))
			callEthereum(t, at, "eth_sendRawTransaction", fmt.Sprintf(`"%#x"`, tx.Encode()))
		}},
	} {
		v := c.hire(entrance.name, "finance")
		entrance.write(v)

		trail, err := audit.Read(t.Context(), c.registry, c.d.hosting, audit.Filter{Who: entrance.name, Verb: "commit"})
		must.Do(t, err)
		if len(trail.Events) == 0 {
			t.Fatalf("the audit has no commit by %s", entrance.name)
		}
		c.review(v, "approve", 409, "cannot approve it")
	}
}

func TestARefusedReviewFromACloneIsAWarning(t *testing.T) {
	p := newProposalFixture(t)
	if _, err := p.clone.Review(t.Context(), proposal.Request{Remote: "origin", Kind: proposal.Merge, Number: 1}); err == nil {
		t.Fatal("Ben merges without an approval")
	}
	if !regexp.MustCompile(`WARN msg=proposal .*0 of 1 approval`).MatchString(p.log.String()) {
		t.Errorf("the log has no warning:\n%s", p.log.String())
	}
}

func TestTheOperatorsTokensAgeAndCanBeRevokedInPlace(t *testing.T) {
	t.Parallel()
	tokens := TokensOf(t.TempDir())
	bens, err := tokens.Add(repotest.Identity("ben"))
	must.Do(t, err)
	cyds, err := tokens.Add(repotest.Identity("cyd"))
	must.Do(t, err)

	must.Do(t, tokens.commentOut(func(who object.Identity) bool { return who.Name == "ben" }))
	if _, known, err := tokens.find(bens); known || err != nil {
		t.Errorf("ben's token stays: %v", err)
	}
	if line, known, err := tokens.find(cyds); !known || line.added.IsZero() {
		t.Errorf("cyd's token is %+v: %v", line, err)
	}
}
