package daemon

import (
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"net/url"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/daemon/service"
	"aergo/net/news"
	"aergo/net/news/herald"
	"aergo/net/news/outbox"
	"aergo/net/news/webhook"
	"aergo/net/people"
	"aergo/net/schedule"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/proposal"
)

// tell starts the company's daemon anew, with webhooks to this machine.
func (c *company) tell(change func(*herald.Service, *schedule.Service)) {
	must.Do(c.t, c.d.Stop(c.t.Context()))
	c.d = c.start(func(o *Options) {
		s := service.Find[*herald.Service](o.Settings.Services)
		o.Settings.Gateway, s.Allowed = "127.0.0.1:0", []string{"127.0.0.1"}
		if change != nil {
			change(s, service.Find[*schedule.Service](o.Settings.Services))
		}
	})
}

func (c *company) inShop(fn func(r *repo.Repo)) {
	must.Do(c.t, c.d.hosting.Use(c.t.Context(), "shop", func(r *repo.Repo) error {
		fn(r)
		return nil
	}))
}

// receiver is the other end of a webhook.
type receiver struct {
	t     *testing.T
	hook  outbox.HookJSON
	hangs atomic.Bool
	posts chan post
}

type post struct {
	header http.Header
	body   []byte
}

func newReceiver(t *testing.T, admin *visitor, events ...string) *receiver {
	r := &receiver{t: t, posts: make(chan post, 64)}
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		hangs := r.hangs.Load()
		if r.posts <- (post{req.Header, body}); hangs {
			<-req.Context().Done()
		}
	}))
	t.Cleanup(server.Close)

	added := admin.wants(200, "whsec_", shopAPI+"hooks/add", outbox.Wish{URL: server.URL + "/its-token", Events: events})
	must.Do(t, json.Unmarshal([]byte(added), &r.hook))
	return r
}

// gets waits for the next event, which has to be signed and of a type.
func (r *receiver) gets(want news.Type) (e news.Event) {
	r.t.Helper()
	must.Become(r.t, "a post of "+string(want), func() bool { return len(r.posts) > 0 })
	p := <-r.posts
	must.Do(r.t, json.Unmarshal(p.body, &e))

	at, _ := strconv.ParseInt(p.header.Get("Webhook-Timestamp"), 10, 64)
	signature, err := webhook.Sign(r.hook.Secret, e.ID, time.Unix(at, 0), p.body)
	if err != nil || e.Type != want || p.header.Get("Webhook-Id") != e.ID || p.header.Get("Webhook-Signature") != signature {
		r.t.Fatalf("want %s, got %s with %v", want, p.body, p.header)
	}
	return e
}

func TestWebhooksOutlastADeadReceiverAndARestart(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	c.tell(nil)
	c.grant("shop", "role:leads", directory.Admin)
	lea := c.hire("lea", "leads")
	dead, live := newReceiver(t, lea), newReceiver(t, lea, "branch")
	dead.hangs.Store(true)

	var events []news.Event
	for _, row := range []string{"a", "b", "c"} {
		var head object.Hash
		c.inShop(func(r *repo.Repo) { head = repotest.Put(t, r, row, "n", 1) })
		if events = append(events, live.gets(news.BranchMoved)); events[len(events)-1].Data.After != head {
			t.Errorf("%s is told as %+v", head, events)
		}
	}
	dead.gets(news.BranchMoved)

	must.Become(t, "all is noted", func() bool { return strings.Contains(lea.wants(200, "", shopAPI+"hooks", nil), `"waiting":0`) })
	dead.hangs.Store(false)
	c.tell(func(_ *herald.Service, s *schedule.Service) { s.Merges = []string{"shop:master from missing every 1h"} })
	for _, e := range events {
		if again := dead.gets(news.BranchMoved); again.ID != e.ID {
			t.Errorf("want %s, got %s", e.ID, again.ID)
		}
	}
	dead.gets(news.ScheduleFailed)

	id := strconv.Itoa(live.hook.ID)
	lea.wants(200, "Redeliver", "/r/shop/-/hooks/redeliver", url.Values{"id": {id}, "event": {events[1].ID}})
	lea.wants(200, "", shopAPI+"hooks/test", outbox.Request{Hook: live.hook.ID})
	if again := live.gets(news.BranchMoved); again.ID != events[1].ID {
		t.Errorf("%s is delivered again", again.ID)
	}
	live.gets(news.Test)

	ben := c.hire("ben", "finance")
	ben.wants(403, "does not administer", shopAPI+"hooks", nil)
	ben.wants(403, "does not administer", shopAPI+"hooks/remove", outbox.Request{Hook: live.hook.ID})
	lea.wants(404, "no webhook 9", shopAPI+"hooks/test", outbox.Request{Hook: 9})
	if shown := lea.wants(200, "its-token", shopAPI+"hooks", nil) + c.log.String(); strings.Contains(shown, "whsec_") || strings.Contains(c.log.String(), "its-token") {
		t.Error("a secret is shown again, or logged")
	}
}

// mailServer takes all letters, and returns them with its address.
func mailServer(t *testing.T) (address string, letters chan string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.Do(t, err)
	t.Cleanup(func() { _ = l.Close() })
	letters = make(chan string, 64)

	serve := func(c *textproto.Conn) {
		defer c.Close()
		_ = c.PrintfLine("220 ready")
		for line, err := c.ReadLine(); err == nil; line, err = c.ReadLine() {
			if line == "DATA" {
				_ = c.PrintfLine("354 go on")
				text, _ := c.ReadDotBytes()
				letters <- string(text)
			}
			_ = c.PrintfLine("250 ok")
		}
	}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go serve(textproto.NewConn(conn))
		}
	}()
	return "smtp://" + l.Addr().String(), letters
}

func TestProposalsAndRefusalsAreTold(t *testing.T) {
	t.Parallel()
	c := newCompany(t, nil)
	address, letters := mailServer(t)
	c.tell(func(s *herald.Service, _ *schedule.Service) {
		s.SMTP.URL, s.SMTP.Clear, s.From = address, true, "aergo@example.org"
	})
	c.grant("shop", "role:leads", directory.Admin)
	lea, ben, fay := c.hire("lea", "leads"), c.hire("ben", "finance"), c.hire("fay", "finance")
	for _, name := range []string{"lea", "ben", "fay"} {
		c.do(people.Request{Verb: people.SetMail, Person: name, Email: name + "@example.org"})
	}
	hook := newReceiver(t, lea, "proposal", "rule")

	// ben watches, and then may read no more; fay is asked for her approval; lea has nothing to do with it.
	ben.wants(200, `value="all" checked`, "/r/shop/-/watch", url.Values{"level": {"all"}})
	ben.wants(400, "no level", shopAPI+"watch", map[string]string{"level": "some"})
	c.do(people.Request{Verb: people.Leave, Person: "ben", Teams: []string{"finance"}})
	c.followed()

	c.inShop(func(r *repo.Repo) {
		_, err := r.SetRule(t.Context(), proposal.RuleRequest{Branch: "master", Approvals: 1, From: []string{"@finance"}})
		must.Do(t, err)
		repotest.CheckoutNew(t, r, "dearer")
		repotest.Put(t, r, "bolt", "n", 2)
		for _, req := range []proposal.Request{{Kind: proposal.Open, Title: "Bolts cost more"}, {Kind: proposal.Comment, Number: 1, Text: "Net."}} {
			_, err = r.Review(t.Context(), req)
			must.Do(t, err)
		}
		repotest.Checkout(t, r, "master")
	})
	for _, want := range []news.Type{news.ProposalOpened, news.ProposalCommented} {
		e := hook.gets(want)
		must.Become(t, "a letter", func() bool { return len(letters) > 0 })
		got := <-letters
		if !strings.Contains(got, fmt.Sprintf("To: <fay@example.org>\nSubject: [shop] %s\n", e.Data.Summary)) || !strings.Contains(got, "<"+e.ID+"@example.org>") {
			t.Errorf("%+v is mailed as %s", e, got)
		}
	}

	clone, err := c.clone(c.d, "ada", "shop")
	must.Do(t, err)
	repotest.Put(t, clone, "nut", "n", 1)
	_, err = clone.Push(t.Context(), repo.PushRequest{})
	if e := hook.gets(news.RuleRefused); err == nil || e.Data.By != "ada" || e.Data.Branch != "master" {
		t.Errorf("%v is told as %+v", err, e)
	}
	fay.wants(200, `"level":"own"`, shopAPI+"watch", nil)
}
