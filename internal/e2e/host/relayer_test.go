package host_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"aergo/bridge/fetchers"
	"aergo/bridge/links"
	"aergo/bridge/relay"
	"aergo/consensus/directory"
	"aergo/contract/lang"
	"aergo/contract/link"
	"aergo/contract/link/message"
	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/net/rpc"
	"aergo/ops/exchange"
	"aergo/repo"
	"aergo/repo/key"
	"aergo/repo/local"
	"aergo/server/localnet"
)

const echo = `CREATE FUNCTION ask(n INTEGER) AS SEND other.echo.answer(n) WITHIN 1 HOUR; END;
	CREATE FUNCTION answer(n INTEGER) AS RETURN n; END;`

// network is a local network whose first node relays messages, together with a clone of its repository.
type network struct {
	node   *localnet.Node
	client *links.Client // a client for the first node's repository
	clone  repo.API
}

// newNetwork starts a local network. The lines in more are appended to the settings of every node.
func newNetwork(t testing.TB, nodes int, parameters directory.Network, more ...string) *network {
	ctx, dir := t.Context(), t.TempDir()
	ada := local.User{Home: t.TempDir(), Identity: "ada", Folder: dir}
	must.Do(t, os.Mkdir(filepath.Join(ada.Home, rpc.KeysFolder), 0o700))
	private, err := key.NewKeyring(rpc.Folder(filepath.Join(ada.Home, rpc.KeysFolder))).Create(ctx, "ada", nil)
	must.Do(t, err)

	by := localnet.Program{Name: "test", User: func(u local.User) local.User { return u },
		Caller: func(c rpc.Caller, path string, tell rpc.Notes) repo.Options {
			return local.UserOf(c, tell).Options(path)
		}}
	must.Do(t, localnet.Make(ctx, by, dir,
		localnet.Request{Nodes: nodes, Network: parameters, Tokens: 100, Owner: "ada", OwnerKey: private}))
	all, err := localnet.Read(dir)
	must.Do(t, err)

	n := &network{node: all[0]}
	for _, node := range all {
		settings := filepath.Join(node.User(by).Home, "daemon.toml")
		text, err := os.ReadFile(settings)
		must.Do(t, err)
		if node == n.node {
			text = fmt.Appendf(text, "links = [%q]\nreadable = [%[1]q]\n", localnet.Repository)
		}
		must.Do(t, os.WriteFile(settings, append(text, strings.Join(more, "\n")...), 0o600))
	}
	t.Cleanup(func() { must.Do(t, localnet.Stop(context.Background(), all)) })
	must.Do(t, localnet.Start(context.Background(), by, all))

	n.clone, _, err = local.Clone(ctx, "clone", ada, repo.CloneRequest{From: n.node.Address()})
	must.Do(t, err)
	api, err := local.Open(ctx, n.node.Path(), ada)
	must.Do(t, err)
	n.client = fetchers.Client(api, ada.Options(filepath.Join(dir, "clone", rpc.RepositoryFolder)))
	t.Cleanup(func() { _, _, _ = n.client.Close(), api.Close(), n.clone.Close() })

	_, err = n.clone.SetContract(ctx, "echo", []byte(echo))
	must.Do(t, err)
	repotest.Commit(t, n.clone, "Echo")
	n.push(t)
	return n
}

// push pushes the clone, and returns how long the push takes to become final.
func (n *network) push(t testing.TB) time.Duration {
	began := time.Now()
	_, err := n.clone.Push(t.Context(), repo.PushRequest{})
	must.Do(t, err)
	return time.Since(began)
}

// waitUntil blocks until holds returns true. It checks again whenever n's repository changes.
func (n *network) waitUntil(t testing.TB, holds func() bool) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	remote, _, err := n.client.Dial(ctx, n.node.Address())
	for known := uint64(0); err == nil && !holds(); {
		known, err = remote.(exchange.Watcher).Watch(ctx, known)
	}
	must.Do(t, err)
}

// follow links another network, which n's daemon then follows.
func (n *network) follow(t testing.TB, name string, other *network) {
	other.waitUntil(t, func() bool { // wait until its delegates have certified a block
		l := &link.Link{Address: other.node.Address()}
		return other.client.Discover(t.Context(), l, link.Trust{}) == nil && strings.Contains(l.Trust, "delegates")
	})
	_, err := n.client.Add(t.Context(), &link.Link{Name: name, Address: other.node.Address()})
	must.Do(t, err)
}

// linkedNetworks starts two networks that link each other under the name "other" and relay each other's
// messages. It returns the first.
func linkedNetworks(t testing.TB, nodes int, parameters directory.Network) *network {
	both := []*network{newNetwork(t, nodes, parameters), newNetwork(t, nodes, parameters)}
	for i, n := range both {
		n.follow(t, "other", both[1-i])
		must.Do(t, relay.SetAlways(t.Context(), n.client, "other", true))
	}
	return both[0]
}

// ask sends a message with the given number, and returns how long its answer takes to become final.
func (n *network) ask(t testing.TB, number int) time.Duration {
	began := time.Now()
	_, err := n.client.API.SubmitLines(t.Context(),
		strings.NewReader(fmt.Sprintf(`{"call":"echo.ask","args":[%d]}`, number)), repo.SubmitRequest{Wait: repo.UntilNow})
	must.Do(t, err)

	var sent link.Record
	n.waitUntil(t, func() bool {
		sent, err = n.client.Record(t.Context(), message.Sent, lang.OfText("other"), lang.OfInt(int64(number)))
		return sent != nil || err != nil
	})
	if err != nil || sent.Number("answer") != uint64(number) {
		t.Fatalf("message %d has come to %v, %v", number, sent, err)
	}
	return time.Since(began)
}

// parametersOf returns the network parameters that the command aergo network local uses.
func parametersOf(engine string, slotMillis uint64) directory.Network {
	if engine == directory.DPoS {
		engine = ""
	}
	return directory.Network{
		Engine: engine, SlotMillis: slotMillis, ToleranceMillis: min(slotMillis/2, 100),
		Seats: 7, TermRounds: 10, WindowRounds: 1, CertifyEvery: 1, RotatingLeaders: engine == directory.Instant,
	}
}

func TestDaemonsRelayMessageAndAnswerBetweenNetworks(t *testing.T) {
	linkedNetworks(t, 1, parametersOf(directory.Instant, 300)).ask(t, 1)
}

// BenchmarkMessage compares the median time for a message to be answered with the median time for a push to
// become final.
func BenchmarkMessage(b *testing.B) {
	for engine, slot := range map[string]uint64{directory.DPoS: 150, directory.Instant: 300, directory.Raft: 150} {
		b.Run(engine, func(b *testing.B) {
			n := linkedNetworks(b, 4, parametersOf(engine, slot))
			var pushes, messages []time.Duration
			for i := 1; b.Loop(); i++ {
				repotest.Put(b, n.clone, "row", "n", i)
				pushes, messages = append(pushes, n.push(b)), append(messages, n.ask(b, i))
			}

			median := func(all []time.Duration) float64 {
				return slices.Sorted(slices.Values(all))[len(all)/2].Seconds() * 1000
			}
			b.ReportMetric(median(pushes), "ms/push")
			b.ReportMetric(median(messages), "ms/message")
			b.ReportMetric(median(messages)/median(pushes), "pushes/message")
		})
	}
}
