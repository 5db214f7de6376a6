package host_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/textproto"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aergo/consensus/directory"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
	"aergo/ops/plumbing"
	"aergo/ops/proposal"
	"aergo/server/daemon/service"
	"aergo/server/notify"
	"aergo/server/notify/dispatcher"
	"aergo/server/notify/outbox"
	"aergo/server/notify/webhook"
	"aergo/server/people"
)

// newLocalDispatcher returns a service whose webhooks may reach the test's receivers on the loopback address.
func newLocalDispatcher() *dispatcher.Service {
	return &dispatcher.Service{Allowed: []string{"127.0.0.1"}}
}

// hookTo returns a webhook for some events, or for all. If master is protected, it leaves out the branches
// and proposals by which the set-up gets there, unless it is for proposals.
func hookTo(url string, events ...string) outbox.HookConfig {
	switch {
	case !tier.IsProtected() || slices.Contains(events, "proposal"):
		return outbox.HookConfig{URL: url, Events: events}
	case len(events) == 0:
		events = []string{"branch", "merge", "rule", "schedule"}
	}
	return outbox.HookConfig{URL: url, Events: events, Branch: "master"}
}

// receiver is an HTTP server that records the posts of one webhook.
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

func newReceiver(t *testing.T, admin *hosttest.Visitor, events ...string) *receiver {
	r := &receiver{t: t, posts: make(chan post, 64)}
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		hangs := r.hangs.Load()
		r.posts <- (post{req.Header, body})
		if hangs {
			<-req.Context().Done()
		}
	}))
	t.Cleanup(server.Close)

	added := admin.Wants(200, "whsec_", hosttest.ShopAPI+"hooks/add", hookTo(server.URL+"/its-token", events...))
	must.Do(t, json.Unmarshal([]byte(added), &r.hook))
	return r
}

// wantEvent waits for the next event, and checks its type and signature.
func (r *receiver) wantEvent(want notify.Type) (e notify.Event) {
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
	h := hosttest.NewShop(t, newLocalDispatcher())
	h.Grant("shop", "role:leads", directory.Admin)
	lea := h.Hire("lea", "leads")
	dead, live := newReceiver(t, lea), newReceiver(t, lea, "branch")
	dead.hangs.Store(true)

	var events []notify.Event
	for _, row := range []string{"a", "b", "c"} {
		head := h.Put("shop", row, 1)
		events = append(events, live.wantEvent(notify.BranchMoved))
		if events[len(events)-1].Data.After != head {
			t.Errorf("%s is told as %+v", head, events)
		}
	}
	dead.wantEvent(notify.BranchMoved)

	must.Become(t, "all is noted", func() bool { return strings.Contains(lea.Wants(200, "", hosttest.ShopAPI+"hooks", nil), `"waiting":0`) })
	dead.hangs.Store(false)
	h.Start(newLocalDispatcher())
	service.Report(h, service.Trouble{Kind: service.ScheduleFailed, Repository: "shop", Err: errors.New("no such branch")})
	for _, e := range events {
		if again := dead.wantEvent(notify.BranchMoved); again.ID != e.ID {
			t.Errorf("want %s, got %s", e.ID, again.ID)
		}
	}
	dead.wantEvent(notify.ScheduleFailed)

	id := strconv.Itoa(live.hook.ID)
	lea.Wants(200, "Redeliver", "/r/shop/-/hooks/redeliver", url.Values{"id": {id}, "event": {events[1].ID}})
	lea.Wants(200, "", hosttest.ShopAPI+"hooks/test", outbox.Request{Hook: live.hook.ID})
	if again := live.wantEvent(notify.BranchMoved); again.ID != events[1].ID {
		t.Errorf("%s is delivered again", again.ID)
	}
	live.wantEvent(notify.Test)

	ben := h.Hire("ben", "finance")
	ben.Wants(403, "is not an administrator of this repository", hosttest.ShopAPI+"hooks", nil)
	ben.Wants(403, "is not an administrator of this repository", hosttest.ShopAPI+"hooks/remove", outbox.Request{Hook: live.hook.ID})
	lea.Wants(404, "no webhook 9", hosttest.ShopAPI+"hooks/test", outbox.Request{Hook: 9})
	if shown := lea.Wants(200, "its-token", hosttest.ShopAPI+"hooks", nil) + h.Logged(); strings.Contains(shown, "whsec_") ||
		strings.Contains(h.Logged(), "its-token") {
		t.Error("a secret is shown again, or logged")
	}
}

// mailServer starts an SMTP server that accepts every message. It returns the server's address and a channel
// of the messages.
func mailServer(t *testing.T) (address string, letters chan string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must.Do(t, err)
	t.Cleanup(func() { _ = l.Close() })
	letters = make(chan string, 64)

	serve := func(conn *textproto.Conn) {
		defer conn.Close()
		_ = conn.PrintfLine("220 ready")
		for line, err := conn.ReadLine(); err == nil; line, err = conn.ReadLine() {
			if line == "DATA" {
				_ = conn.PrintfLine("354 go on")
				text, _ := conn.ReadDotBytes()
				letters <- string(text)
			}
			_ = conn.PrintfLine("250 ok")
		}
	}
	go func() {
		for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
			go serve(textproto.NewConn(conn))
		}
	}()
	return "smtp://" + l.Addr().String(), letters
}

func TestProposalsAndRefusalsSendNotifications(t *testing.T) {
	t.Parallel()
	address, letters := mailServer(t)
	s := newLocalDispatcher()
	s.SMTP.URL, s.SMTP.Clear, s.From = address, true, "aergo@example.org"
	h := hosttest.NewShop(t, s)
	h.Grant("shop", "role:leads", directory.Admin)
	lea, ben, fay := h.Hire("lea", "leads"), h.Hire("ben", "finance"), h.Hire("fay", "finance")
	for _, name := range []string{"lea", "ben", "fay"} {
		h.Do(people.Request{Verb: people.SetMail, Person: name, Email: name + "@example.org"})
	}
	hook := newReceiver(t, lea, "proposal", "rule")

	// Only fay, whose approval is required, must get mail. Ben watches the repository but then loses read
	// access, and lea is not involved.
	ben.Wants(200, `value="all" checked`, "/r/shop/-/watch", url.Values{"level": {"all"}})
	ben.Wants(400, "unknown notification level", hosttest.ShopAPI+"watch", map[string]string{"level": "some"})
	h.Do(people.Request{Verb: people.Leave, Person: "ben", Teams: []string{"finance"}})
	hosttest.Followed(t, h.People)

	r := h.Repository("shop")
	_, err := r.SetRule(t.Context(), proposal.RuleRequest{Branch: "master", Approvals: 1, From: []string{"@finance"}})
	must.Do(t, err)
	repotest.CheckoutNew(t, r, "dearer")
	repotest.Put(t, r, "bolt", "n", 2)
	for _, req := range []proposal.Request{
		{Kind: proposal.Open, Title: "Bolts cost more"}, {Kind: proposal.Comment, Number: 1, Text: "Net."},
	} {
		_, err = r.Review(t.Context(), req)
		must.Do(t, err)
	}
	repotest.Checkout(t, r, "master")
	for _, want := range []notify.Type{notify.ProposalOpened, notify.ProposalCommented} {
		e := hook.wantEvent(want)
		must.Become(t, "a letter", func() bool { return len(letters) > 0 })
		got := <-letters
		if !strings.Contains(got, fmt.Sprintf("To: <fay@example.org>\nSubject: [shop] %s\n", e.Data.Summary)) ||
			!strings.Contains(got, "<"+e.ID+"@example.org>") {
			t.Errorf("%+v is mailed as %s", e, got)
		}
	}

	// Refusals are reported at most once a minute for each person.
	for _, who := range []string{"ben", "ben", "fay"} {
		service.Report(h, service.Trouble{Kind: service.Refused, Repository: "shop", Who: who, Err: plumbing.ErrProtected})
	}
	first, second := hook.wantEvent(notify.RuleRefused), hook.wantEvent(notify.RuleRefused)
	if first.Data.By != "ben" || second.Data.By != "fay" {
		t.Errorf("the refusals are told as %+v and %+v", first, second)
	}
	fay.Wants(200, `"level":"own"`, hosttest.ShopAPI+"watch", nil)
}
