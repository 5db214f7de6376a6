package host_test

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"aergo/consensus/directory"
	"aergo/internal/test/hosttest"
	"aergo/internal/test/must"
	"aergo/server/notify/outbox"
)

// isSigned checks a post as the Standard Webhooks specification tells a receiver to, without aergo's code.
func isSigned(p post, secret string) bool {
	key, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, "whsec_"))
	mac := hmac.New(sha256.New, key)
	fmt.Fprintf(mac, "%s.%s.%s", p.header.Get("Webhook-Id"), p.header.Get("Webhook-Timestamp"), p.body)
	return err == nil && p.header.Get("Webhook-Signature") == "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

func TestAFailedPostIsRepeatedAndAGoneReceiverGetsNoMore(t *testing.T) {
	t.Parallel()
	h := hosttest.NewShop(t, newLocalDispatcher())
	h.Grant("shop", "role:leads", directory.Admin)
	lea := h.Hire("lea", "leads")

	statuses, posts := []int{500, 204, 410}, make(chan post, 64)
	var count atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		body, _ := io.ReadAll(req.Body)
		posts <- post{req.Header, body}
		w.WriteHeader(statuses[min(int(count.Add(1)), len(statuses))-1])
	}))
	t.Cleanup(server.Close)
	var hook outbox.HookJSON
	must.Do(t, json.Unmarshal([]byte(lea.Wants(200, "whsec_", hosttest.ShopAPI+"hooks/add", hookTo(server.URL))), &hook))
	next := func() post {
		t.Helper()
		must.Become(t, "a post", func() bool { return len(posts) > 0 })
		p := <-posts
		if !isSigned(p, hook.Secret) {
			t.Errorf("the signature is wrong: %v", p.header)
		}
		return p
	}

	h.Put("shop", "a", 1)
	failed := next()
	h.Put("shop", "b", 1) // it must wait for the first
	repeated, gone := next(), next()
	same := func(a, b post, header string) bool { return a.header.Get(header) == b.header.Get(header) }
	if !same(failed, repeated, "Webhook-Id") || string(failed.body) != string(repeated.body) || same(failed, repeated, "Webhook-Timestamp") {
		t.Errorf("%v %s is repeated as %v %s", failed.header, failed.body, repeated.header, repeated.body)
	}
	if same(failed, gone, "Webhook-Id") {
		t.Error("a delivered event is posted again")
	}

	shows := func(what string) {
		t.Helper()
		must.Become(t, what, func() bool { return strings.Contains(lea.Wants(200, "", hosttest.ShopAPI+"hooks", nil), what) })
	}
	shows(`"given-up"`)
	h.Put("shop", "c", 1)
	shows(`"waiting":1`)
	h.Stop()
	if len(posts) > 0 {
		t.Errorf("after 410 it gets %s", (<-posts).body)
	}
}
