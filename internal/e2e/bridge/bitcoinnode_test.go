package bridge_test

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"aergo/bridge/bitcoinnode"
	"aergo/bridge/links"
	"aergo/contract/link"
	"aergo/contract/link/bitcoin"
	"aergo/contract/link/witness"
	"aergo/internal/test/linktest"
	"aergo/internal/test/miner"
	"aergo/internal/test/must"
)

const password = "hunter2"

// serveWithPassword starts a server on the loopback interface, and returns its address with a user name and
// password embedded.
func serveWithPassword(t *testing.T, handler http.Handler) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return bitcoinnode.Prefix + strings.Replace(server.URL, "//", "//ada:"+password+"@", 1)
}

// newBitcoinLedger returns a ledger whose link btc points to node.
func newBitcoinLedger(t *testing.T, node *miner.Node, depth uint64) *linktest.Ledger {
	shop := linktest.New(t).Ledger("shop")
	shop.Client.From = map[string]string{"btc": serveWithPassword(t, node)}
	at, err := bitcoinnode.New(shop.Client.From["btc"])
	must.Do(t, err)

	l := &link.Link{Name: "btc", Policy: link.Policy{Depth: depth}}
	must.Do(t, at.Discover(t.Context(), l, &witness.Trust{}))
	_, err = shop.Client.Add(t.Context(), l)
	must.Do(t, err)
	return shop
}

func dial(t *testing.T, shop *linktest.Ledger) *bitcoinnode.Source {
	s, err := bitcoinnode.Dial(t.Context(), shop.Client, shop.Linked("btc"))
	must.Do(t, err)
	return s
}

func TestBadAnswersAreErrorsWithoutThePassword(t *testing.T) {
	t.Parallel()
	elsewhere := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		t.Error("a redirect was followed")
	}))
	defer elsewhere.Close()

	for _, c := range []struct {
		status     int
		body, want string
	}{
		{http.StatusUnauthorized, "", "rejected the user name or password"},
		{http.StatusInternalServerError, `{"error":{"message":"Loading block index"}}`, "Loading block index"},
		{http.StatusBadGateway, `{"message":"no upstream"}`, "502"},
		{http.StatusTemporaryRedirect, "", "307"},
		{http.StatusOK, "<html>", "an invalid response"},
		{http.StatusOK, `{"result":"00"}`, "an invalid header of 1 bytes"},
		{http.StatusOK, `{"result":"` + strings.Repeat("0", 64<<20) + `"}`, "an invalid response"},
	} {
		node, err := bitcoinnode.New(serveWithPassword(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Location", elsewhere.URL)
			w.WriteHeader(c.status)
			_, _ = io.WriteString(w, c.body)
		})))
		must.Do(t, err)

		_, err = node.Header(t.Context(), 0)
		if !errors.Is(err, bitcoinnode.ErrNode) || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), password) {
			t.Errorf("status %d with %.20q: got %v, want %q", c.status, c.body, err, c.want)
		}
	}

	for _, address := range []string{"http://ada:%s@node", "bitcoin:ftp://ada:%s@node", "bitcoin:http://ada:%s@no de"} {
		_, err := bitcoinnode.New(strings.Replace(address, "%s", password, 1))
		if !errors.Is(err, bitcoinnode.ErrNode) || strings.Contains(err.Error(), password) {
			t.Errorf("%s: %v", address, err)
		}
	}
}

func TestAnAddressWithoutAScriptIsTheNodesFault(t *testing.T) {
	t.Parallel()
	node, err := bitcoinnode.New(serveWithPassword(t, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"result":{"isvalid":true}}`)
	})))
	must.Do(t, err)

	if _, err := node.Script(t.Context(), "2ND8PB9RrfCaAcjfjP1Y6nAgFd9zWHYX4DN"); !errors.Is(err, bitcoinnode.ErrNode) {
		t.Errorf("got %v, want an error about the node", err)
	}
}

func TestBitcoinHeadersStartAtForkPoint(t *testing.T) {
	t.Parallel()
	node := miner.New()
	shop := newBitcoinLedger(t, node, 20)
	node.Mine(9)

	for _, dropped := range []int{0, 1, 4, 9} {
		_, err := shop.Follow("btc")
		must.Do(t, err)
		if headers, last, err := dial(t, shop).NewHeaders(t.Context()); headers != nil || last != nil || err != nil {
			t.Fatalf("a link that has all headers gets %d bytes: %v", len(headers), err)
		}

		node.Drop(dropped)
		kept := len(node.Chain())
		node.Mine(dropped + 1)
		var want []byte
		for _, b := range node.Chain()[kept:] {
			want = append(want, b.Header...)
		}

		headers, last, err := dial(t, shop).NewHeaders(t.Context())
		must.Do(t, err)
		if !slices.Equal(headers, want) || last.Height != uint64(len(node.Chain())-1) {
			t.Errorf("after %d dropped blocks: %d bytes up to height %d, want %d", dropped, len(headers), last.Height, len(want))
		}
	}
}

func TestAProofIsOfOneConfirmedTransaction(t *testing.T) {
	t.Parallel()
	node := miner.New()
	s := dial(t, newBitcoinLedger(t, node, 2))
	first, second := miner.Pay(1, 500, []byte{0x51}), miner.Pay(2, 700, []byte{0x51})
	node.Mine(2, first, second)

	if _, err := s.Keys(t.Context(), bitcoin.Outputs, miner.ID(first)); !errors.Is(err, links.ErrTooEarly) {
		t.Errorf("one block deep: %v", err)
	}
	if _, err := s.Keys(t.Context(), bitcoin.Outputs, "4711"); !errors.Is(err, bitcoinnode.ErrNoTransaction) {
		t.Errorf("a word that is no id: %v", err)
	}

	node.Mine(1)
	keys, err := s.Keys(t.Context(), bitcoin.Outputs, miner.ID(first), miner.ID(second))
	must.Do(t, err)
	proofs, err := links.Proofs(t.Context(), s, bitcoin.Outputs, keys)
	must.Do(t, err)
	if len(proofs) != 2 || s.Block().Height != 1 {
		t.Errorf("%d proofs at height %d, want 2 at height 1", len(proofs), s.Block().Height)
	}
}

func TestANodeOfAnotherChainIsRefused(t *testing.T) {
	t.Parallel()
	shop := newBitcoinLedger(t, miner.New(), 0)
	l := shop.Linked("btc")
	l.Lineage[0]++

	if _, err := bitcoinnode.Dial(t.Context(), shop.Client, l); !errors.Is(err, links.ErrUntrusted) {
		t.Errorf("got %v", err)
	}
}
