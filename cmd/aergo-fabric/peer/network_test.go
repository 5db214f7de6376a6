//go:build long

package peer_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hyperledger/fabric-protos-go-apiv2/gateway"
	pb "github.com/hyperledger/fabric-protos-go-apiv2/peer"

	"aergo/cmd/aergo-fabric/peer"
	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
	"aergo/repo/local"
)

// network runs the program aergo for the delegates of a network. Each has a folder with their name.
type network struct {
	t       *testing.T
	folder  string
	program string
}

func (n network) home() string { return filepath.Join(n.folder, "home") }

func (n network) command(who, line string) *exec.Cmd {
	command := exec.CommandContext(n.t.Context(), n.program, strings.Fields(line)...)
	command.Dir = n.folder
	command.Env = append(os.Environ(), "AERGO_HOME="+n.home(), "AERGO_IDENTITY="+who)
	return command
}

func (n network) run(who, line string) string {
	n.t.Helper()
	var problems strings.Builder
	command := n.command(who, line)
	command.Stderr = &problems
	out, err := command.Output()
	if err != nil {
		n.t.Fatalf("aergo %s: %v\n%s", line, err, &problems)
	}
	return string(out)
}

// startDaemon starts a delegate's daemon, and returns a function that kills it.
func (n network) startDaemon(who, address string) (kill func()) {
	daemon := n.command(who, "daemon --root "+who+" --listen "+address)
	must.Do(n.t, daemon.Start())
	kill = func() {
		daemon.Process.Kill()
		daemon.Wait()
	}
	n.t.Cleanup(kill)
	return kill
}

// config returns the configuration of a peer that works through a delegate's daemon, as aergo-fabric does.
func (n network) config(l *ledger, who string) peer.Config {
	user := local.User{Home: n.home(), Identity: who, Daemon: true}
	r, err := local.Open(n.t.Context(), filepath.Join(n.folder, who, "trade"), user)
	must.Do(n.t, err)
	n.t.Cleanup(func() { r.Close() })

	config := l.config(who)
	config.Repository = r
	config.Key, err = user.Key(n.t.Context())
	must.Do(n.t, err)
	return config
}

// TestLongNetworkCommitsOnlyOneOfTwoConflictingUpdates has two delegates, each with a daemon, a peer and
// chaincode. Both must endorse.
func TestLongNetworkCommitsOnlyOneOfTwoConflictingUpdates(t *testing.T) {
	n := network{t: t, folder: t.TempDir(), program: filepath.Join(t.TempDir(), "aergo")}
	if out, err := exec.Command("go", "build", "-o", n.program, "aergo/cmd/aergo").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	adaAddress, bobAddress := loopback.FreePort(t), loopback.FreePort(t)
	n.run("ada", "init ada/trade")
	n.run("ada", "-C ada/trade contract new assets --template chaincode")
	n.run("ada", "-C ada/trade contract set assets assets.sql")
	n.run("ada", "-C ada/trade commit -m Chaincode")
	ticket := n.run("bob", "network ticket --root bob --address "+bobAddress)
	n.run("ada", "-C ada/trade network init --address "+adaAddress+" --delegate "+ticket)
	n.startDaemon("ada", adaAddress)
	n.run("ada", "-C ada/trade network status --until running --wait 2m")
	n.run("bob", "network join aergo://"+adaAddress+"/trade bob/trade")
	killBob := n.startDaemon("bob", bobAddress)
	n.run("bob", "-C bob/trade network status --until ready --wait 2m")
	n.run("ada", "-C ada/trade directory grant bob write")
	n.run("ada", `-C ada/trade call assets.configure trade ["ada","bob"] 2`)
	n.run("ada", "-C ada/trade commit -m Policy")

	l := &ledger{t: t, authority: newIdentity(t, "authority", nil), service: startChaincode(t, "ada")}
	ada, bob := n.config(l, "ada"), n.config(l, "bob")
	awaitHead(t, bob, ada)
	bob.Chaincode["assets"] = startChaincode(t, "bob")
	bob.Endorsers = []string{startPeer(t, ada)}
	ada.Endorsers = []string{startPeer(t, bob)}
	atAda, atBob := l.connect(startPeer(t, ada)), l.connect(ada.Endorsers[0])
	events := atBob.openEvents(&gateway.ChaincodeEventsRequest{})

	// Of two updates through different nodes, the first in the network's order wins.
	first, second := atAda.endorse("get a", "put a 1", "event put 1"), atBob.endorse("get a", "put a 1", "event put 1")
	must.Do(t, atAda.trySubmit(first))
	must.Do(t, atBob.trySubmit(second))
	one, err := atAda.status(first)
	must.Do(t, err)
	other, err := atBob.status(second)
	must.Do(t, err)
	if min(one.Result, other.Result) != pb.TxValidationCode_VALID || max(one.Result, other.Result) != pb.TxValidationCode_MVCC_READ_CONFLICT {
		t.Errorf("the validation codes are %d and %d", one.Result, other.Result)
	}
	wantEvents(t, events, "put 1")

	killBob()
	n.startDaemon("bob", bobAddress)
	n.run("bob", "-C bob/trade network status --until ready --wait 2m")
	atBob.commit("range _ _", "put b 2")
	atBob.want("range _ _", "a=1 b=2")
	n.run("bob", "-C bob/trade verify")
}

// awaitHead waits until a node has the head of another.
func awaitHead(t *testing.T, behind, ahead peer.Config) {
	want, err := ahead.Repository.Resolve(t.Context(), "master")
	must.Do(t, err)
	for range time.Tick(10 * time.Millisecond) {
		head, err := behind.Repository.Resolve(t.Context(), "master")
		must.Do(t, err)
		if head.Height >= want.Height {
			return
		}
	}
}
