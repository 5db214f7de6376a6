package webhook

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"aergo/internal/test/must"
)

// The expected signature is the example with which the Standard Webhooks libraries are tested.
func TestSignMatchesStandardWebhooksExample(t *testing.T) {
	got, err := Sign("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
		"msg_p5jXN8AQM9LWM0D4loKWxJek", time.Unix(1614265330, 0), []byte(`{"test": 2432232314}`))
	if err != nil || got != "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=" {
		t.Errorf("got %s, %v", got, err)
	}
}

// This test only classifies addresses, and opens no connection.
func TestMayReachAllowsOnlyPublicOrListedAddresses(t *testing.T) {
	allowed, err := ParseRanges([]string{"10.1.0.0/16", "fd00::7"})
	must.Do(t, err)

	for want, addresses := range map[bool]string{
		true: "1.2.3.4 ::ffff:1.2.3.4 2a00::1 64:ff9b::102:304 10.1.2.3 ::ffff:10.1.2.3 fd00::7",
		false: "127.0.0.1 ::1 0.0.0.0 0.1.2.3 :: 10.2.0.1 172.16.0.1 192.168.0.1 169.254.1.1 100.64.0.1 224.0.0.1 255.255.255.255 " +
			"fe80::1 fe80::1%eth0 fd00::8 ff02::1 ::ffff:127.0.0.1 ::7f00:1 64:ff9b::a00:1 2002:a00:1:: 2001::1",
	} {
		for a := range strings.FieldsSeq(addresses) {
			if MayReach(netip.MustParseAddr(a), allowed) != want {
				t.Errorf("%s: want %v", a, want)
			}
		}
	}
	if _, err := ParseRanges([]string{"intranet"}); err == nil {
		t.Error("a name is taken for a range")
	}
}

func TestPostReachesOnlyAllowedAddresses(t *testing.T) {
	var arrived atomic.Int32
	own := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/307":
			http.Redirect(w, r, "/token", http.StatusTemporaryRedirect)
		case "/302":
			http.Redirect(w, r, "/token", http.StatusFound)
		case "/cut-token":
			panic(http.ErrAbortHandler)
		default:
			arrived.Add(1)
		}
	}))
	defer own.Close()
	loopback := []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}

	for _, c := range []struct {
		allowed []netip.Prefix
		follows bool
		path    string
		arrives int32
	}{
		{nil, true, "/token", 0}, {loopback, false, "/token", 1}, {loopback, false, "/cut-token", 0},
		{loopback, false, "/307", 0}, {loopback, true, "/307", 1}, {loopback, true, "/302", 0},
	} {
		p := NewPoster(c.allowed, c.follows)
		_, err := p.Post(t.Context(), own.URL+c.path, []string{NewSecret()}, "msg_1", []byte("{}"))
		p.Close()

		if got := arrived.Swap(0); got != c.arrives || (err == nil) != (got == 1) || errors.Is(err, ErrPrivate) != (c.allowed == nil) {
			t.Errorf("%+v: %d arrive: %v", c, got, err)
		}
		if err != nil && strings.Contains(err.Error(), "token") {
			t.Errorf("the error shows the address: %v", err)
		}
	}
}
