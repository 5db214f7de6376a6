//go:build long && unix

package main

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"aergo/cmd/aergo/network"
	"aergo/internal/test/loopback"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
)

// TestLongOperatorEventsKeepFinalityWritesAndTokens gives whole nodes every kind of event that their
// operators meet, in a random order, beside other faults and an application's transactions. After each, the
// network must make a write final, and every node must have all earlier writes and tokens.
func TestLongOperatorEventsKeepFinalityWritesAndTokens(t *testing.T) {
	t.Parallel()
	playYears(t, 1, "dpos", "instant", "instant-staked", "raft")
}

func TestMoreOperatorEventsKeepFinalityWritesAndTokens(t *testing.T) {
	playYears(t, 2, "dpos", "dpos-staked", "instant", "instant-staked", "raft", "raft-staked")
}

func playYears(t *testing.T, seeds int, networks ...string) {
	for _, name := range networks {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			random.Each(t, seeds, func(t *testing.T, seed uint64) {
				engine, isStaked := strings.CutSuffix(name, "-staked")
				y := &year{t: t, rand: rand.New(rand.NewPCG(seed, uint64(len(name)))), engine: engine, isStaked: isStaked}
				y.found()
				y.play()
			})
		})
	}
}

// year is a network and the model of its data. Its first member owns it, and never leaves.
type year struct {
	t        *testing.T
	rand     *rand.Rand
	writes   *rand.Rand // the number of writes depends on timing, so they must not move the choices of events
	isStaked bool       // stakes elect the delegates, changes cost fees, and the administrator is under the vote
	engine   string
	members  []*operator
	troubled *operator // the member with the fault that overlaps the present event; may be nil
	app      *application
	joined   int // members so far
	rows     int
	coins    map[string]int
	supply   string // of the token for fees
}

const coinSupply = 1_000_000

func (y *year) admin() *operator { return y.members[0] }

func (y *year) anyone() *operator { return y.anyoneBut(nil) }

func (y *year) anyoneElse() *operator { return y.anyoneBut(y.admin()) }

func (y *year) anyoneBut(other *operator) *operator {
	free := slices.DeleteFunc(slices.Clone(y.members), func(o *operator) bool { return o == other || o == y.troubled })
	return free[y.rand.IntN(len(free))]
}

func (y *year) add() *operator {
	y.joined++
	o := newOperator(y.t, fmt.Sprint("m", y.joined))
	y.app.install(o)
	y.members = append(y.members, o)
	return o
}

func (y *year) found() {
	y.app = &application{keys: newOperator(y.t, "app"), tokens: map[string]string{}}
	appKey := y.app.keys.key()
	admin, founding := y.add(), ""
	if y.isStaked { // terms are short, so that a newcomer need not wait for hours
		founding = regexp.MustCompile(`term_rounds = \d+`).ReplaceAllString(admin.run("init", "--settings", "consortium", "--print"), "term_rounds = 2")
		founding = strings.Replace(founding, `"$seats"`, "7", 1) + "\n[[call]]\nfunction = \"treasury.configure\"\nargs = [\"absence_slots\", 0]\n"
	}
	founding += "\n[[contract]]\nname = \"coin\"\ntemplate = \"token\"\n"
	founding += fmt.Sprintf("\n[tokens.coin]\n\"$owner\" = %d\n", coinSupply)
	must.Do(y.t, os.WriteFile(filepath.Join(admin.home, "founding.toml"), []byte(founding), 0o600))
	admin.run("init", "--settings", "founding.toml", nodeFolder)
	y.coins = map[string]int{admin.name: coinSupply}
	admin.atNode("directory", "add", "app", "--key", appKey)
	admin.atNode("directory", "grant", "app", "write")

	args := []string{"network", "init", "--engine", y.engine, "--slot", "100ms", "--address", admin.address}
	for range 3 {
		args = append(args, "--delegate", y.add().ticket())
	}
	admin.atNode(args...)
	for _, o := range y.members[1:] {
		o.run("network", "join", filepath.Join(admin.home, nodeFolder), nodeFolder)
	}
	y.startAll()
	admin.run("clone", admin.url(), "desk")
	if y.isStaked {
		y.supply = admin.atNode("call", "treasury.totalSupply")
		admin.atNode("call", "treasury.transfer", "app", "10000000")
		admin.atNode("commit", "-m", "Tokens")
	}
	_, err := execute(y.t.Context(), y.app.urlAt(admin), applicationSchema)
	must.Do(y.t, err)
}

// event is something that happens to a network.
type event struct {
	name string
	play func()
	// beside lists the faults of another node that may overlap it. Each returns the function that ends it.
	beside []func(*operator) func()
}

// repeatedEvents is the number of events that happen a second time in a year.
const repeatedEvents = 4

func (y *year) play() {
	anyFault := []func(*operator) func(){y.beginWrongClock, y.beginDrift, y.beginOutage}
	clock := anyFault[:2]
	events := []event{
		{"join", y.join, anyFault}, {"leave", y.leave, anyFault}, {"new key", y.rotateOne, anyFault}, {"two new keys", y.rotateTwo, anyFault},
		{"role", y.giveRole, anyFault}, {"new address", y.move, anyFault}, {"all move", y.moveAll, clock}, {"crash", y.crash, anyFault},
		{"blackout", y.blackOut, clock}, {"restore", y.restore, clock}, {"disaster", y.restoreAll, clock}, {"prune", y.prune, nil},
		{"lose the quorum", y.refuseToLoseQuorum, nil}, {"wrong clock", y.missetClock, nil},
	}
	for range repeatedEvents {
		events = append(events, events[y.rand.IntN(len(events))])
	}
	y.rand.Shuffle(len(events), func(i, j int) { events[i], events[j] = events[j], events[i] })
	for _, o := range y.members {
		o.backUp()
	}
	for _, e := range events {
		y.writes = rand.New(rand.NewPCG(y.rand.Uint64(), 0))
		y.playEvent(e)
		y.writes = rand.New(rand.NewPCG(y.rand.Uint64(), 0))
		y.write()
		y.check()
		for _, o := range y.members {
			y.app.check(o)
		}
		y.anyone().backUp()
	}

	counts := y.app.countAnswers()
	y.t.Logf("transactions: %d final, %d refused, %d unknown", counts[isFinal], counts[isRefused], counts[isUnknown])
	if counts[isFinal] == 0 {
		y.t.Error("the application has committed nothing")
	}
	for _, o := range y.members {
		o.stop(syscall.SIGTERM)
		o.atNode("fsck")
	}
}

// playEvent plays an event while the application runs, and perhaps during the first seconds another fault.
func (y *year) playEvent(e event) {
	y.t.Log(e.name)
	y.app.start(y.admin(), y.anyoneElse())
	defer y.app.stop()

	if i := y.rand.IntN(len(e.beside) + 1); i < len(e.beside) {
		y.troubled = y.anyoneElse()
		end := sync.OnceFunc(e.beside[i](y.troubled))
		time.AfterFunc(time.Duration(1+y.rand.IntN(6))*time.Second, end)
		defer func() {
			end()
			y.troubled.awaitReady()
			y.troubled = nil
		}()
	}
	e.play()
}

func (y *year) beginOutage(o *operator) (end func()) {
	y.t.Log("  while", o.name, "is down")
	o.stop(syscall.SIGKILL)
	return func() { o.start() }
}

func (y *year) beginWrongClock(o *operator) (end func()) {
	skew := []time.Duration{time.Hour, -time.Hour, time.Minute}[y.rand.IntN(3)]
	y.t.Log("  while the clock of", o.name, "is wrong by", skew)
	o.setClock(skew)
	return func() { o.setClock(0) }
}

// beginDrift makes a clock wrong by some slots, which is too little to pause its delegate.
func (y *year) beginDrift(o *operator) (end func()) {
	skew := []time.Duration{time.Second, -time.Second, 150 * time.Millisecond}[y.rand.IntN(3)]
	y.t.Log("  while the clock of", o.name, "is off by", skew)
	o.setClock(skew)
	return func() { o.setClock(0) }
}

// missetClock has a wrong clock noticed and corrected. Afterwards its delegate must vote at once.
func (y *year) missetClock() {
	o := y.anyoneElse()
	end := y.beginWrongClock(o)
	y.admin().await("a warning", func() bool { return strings.Contains(y.admin().atNode("network", "status"), "the clock of "+o.name) })
	o.await("a bad diagnosis", func() bool {
		_, err := o.try("-C", nodeFolder, "doctor")
		return err != nil && strings.HasPrefix(o.atNode("network", "status"), "Paused")
	})
	if y.canLoseOne() {
		y.write()
	}
	end()

	y.troubled = o
	y.crash()
	y.troubled = nil
}

// write makes a row and a payment final, at the administrator's node or through her clone.
func (y *year) write() {
	admin, to, amount := y.admin(), y.members[1+y.writes.IntN(len(y.members)-1)].name, 1+y.writes.IntN(100)
	folder := []string{nodeFolder, "desk"}[y.writes.IntN(2)]
	y.rows++
	y.coins[admin.name] -= amount
	y.coins[to] += amount

	admin.run("-C", folder, "put", "rows", fmt.Sprint(y.rows), fmt.Sprint("n=", y.rows))
	admin.run("-C", folder, "call", "coin.transfer", to, fmt.Sprint(amount))
	admin.run("-C", folder, "commit", "-m", fmt.Sprint("Row ", y.rows))
	if folder == "desk" {
		admin.run("-C", folder, "push")
	}
}

// check waits until every node has the model's data.
func (y *year) check() {
	want := fmt.Sprintf("%d,%d", y.rows, y.rows*(y.rows+1)/2)
	for _, o := range y.members {
		o.await("all rows", func() bool {
			out, _ := o.try("-C", nodeFolder, "sql", "--format", "csv", "SELECT count(*), sum(n) FROM rows")
			return strings.HasSuffix(out, "\n"+want)
		})
	}

	o, balances := y.anyone(), "holder,balance"
	for _, name := range slices.Sorted(maps.Keys(y.coins)) {
		balances += fmt.Sprintf("\n%s,%d", name, y.coins[name])
	}
	if got := o.atNode("sql", "--format", "csv", "SELECT holder, balance FROM coin_balances ORDER BY holder"); got != balances {
		o.fail("the balances are\n%s\nwant\n%s", got, balances)
	}
	if y.isStaked && (o.atNode("call", "treasury.check_supply") != "true" || o.atNode("call", "treasury.totalSupply") != y.supply) {
		o.fail("the supply is not %s any more", y.supply)
	}
	y.admin().run("-C", "desk", "pull")
}

var permitPattern = regexp.MustCompile(`--allow (\S+/[0-9a-f]+)`)

// govern changes the Directory at the node of by, after a vote if that needs one. A change is also refused
// while a node is too busy to say that it can sign.
func (y *year) govern(by *operator, args ...string) {
	var proposed network.ChangeVotedJSON
	by.await("the change "+strings.Join(args, " "), func() bool {
		out, err := by.try(append([]string{"-C", nodeFolder}, args...)...)
		permit := permitPattern.FindStringSubmatch(out)
		switch {
		case err == nil || strings.Contains(out, "is not connected"):
			return err == nil
		case permit == nil:
			by.fail("aergo %s: %s", strings.Join(args, " "), out)
		case proposed.Change.Number == 0:
			must.Do(y.t, json.Unmarshal([]byte(by.atNode("network", "change", "--allow", permit[1], "--json")), &proposed))
		}
		for _, o := range y.members {
			o.try("-C", nodeFolder, "network", "approve", fmt.Sprint(proposed.Change.Number)) // refused once it has voted
		}
		return false
	})
}

// awaitSeats keeps the network busy until every node sees the members, and nobody else, on the seats.
func (y *year) awaitSeats() {
	var want []string
	for _, o := range y.members {
		want = append(want, o.name+" "+o.key())
	}
	slices.Sort(want)
	for _, o := range y.members {
		o.await("the seats of "+strings.Join(want, ", "), func() bool {
			isSeated := slices.Equal(o.seated(), want)
			if !isSeated {
				y.write()
			}
			return isSeated
		})
	}
}

func (y *year) startAll(args ...string) {
	for _, o := range y.members {
		o.start(args...)
	}
	for _, o := range y.members {
		o.awaitReady()
	}
}

func (y *year) stopAll(how syscall.Signal) {
	for _, o := range y.members {
		o.stop(how)
	}
}

// nodeOptions returns the options that tell a daemon where all others are.
func (y *year) nodeOptions() (args []string) {
	for _, o := range y.members {
		args = append(args, "--node", "aergo://"+o.peer+"@"+o.address)
	}
	return args
}

func (y *year) join() {
	if len(y.members) == 5 {
		y.leave()
	}
	admin, o := y.admin(), y.add()
	y.govern(admin, "network", "admit", o.ticket())
	o.run("network", "join", admin.url(), nodeFolder, "--snapshot")
	o.start()
	o.awaitReady()
	if y.isStaked {
		y.govern(admin, "directory", "add", o.name, "--role", "members")
		admin.atNode("call", "treasury.transfer", o.name, "10000000")
		admin.atNode("commit", "-m", "Tokens")
		y.write()
		y.check()
		y.govern(o, "directory", "candidate")
		o.atNode("call", "stake.nominate", "100000", "5")
		o.atNode("commit", "-m", "Stake")
	} else {
		y.govern(o, "directory", "candidate")
		y.govern(admin, "directory", "allot", o.name, "1000")
		y.write()
		y.check() // so that the newcomer's node has the tokens
		y.govern(o, "directory", "vote", o.name, "--stake", "1000")
	}
	y.awaitSeats()
	o.backUp()
}

func (y *year) leave() {
	if len(y.members) == 3 {
		y.join()
	}
	o := y.anyoneElse()
	y.govern(y.admin(), "directory", "revoke", o.name)
	y.members = slices.DeleteFunc(y.members, func(m *operator) bool { return m == o })
	y.awaitSeats()
	o.stop(syscall.SIGTERM)
}

func (y *year) rotateOne() { y.rotate(y.anyone()) }

func (y *year) rotateTwo() {
	o := y.anyoneElse()
	y.rotate(o, y.anyoneBut(o))
}

// rotate gives members new keys, one right after the other, without waiting for an election.
func (y *year) rotate(members ...*operator) {
	for _, o := range members {
		next := *o
		next.identity += "-new"
		key := next.key()
		o.backUp()
		y.govern(y.admin(), "directory", "rotate", o.name, "--key", key)
		o.identity = next.identity
	}
	y.admin().run("-C", "desk", "pull")
	y.awaitSeats()
}

func (y *year) giveRole() {
	y.govern(y.admin(), "directory", "add", y.anyone().name, "--role", "auditors", "--role", "members")
}

func (y *year) move() {
	o := y.anyoneElse()
	next := loopback.FreePort(y.t)
	y.govern(y.admin(), "directory", "add", o.name, "--address", o.address, "--address", next)
	o.stop(syscall.SIGTERM)
	o.address = next
	o.start()
	o.awaitReady()
	y.govern(y.admin(), "directory", "add", o.name, "--address", next)
}

func (y *year) moveAll() {
	y.stopAll(syscall.SIGTERM)
	for _, o := range y.members {
		o.address = loopback.FreePort(y.t)
	}
	y.startAll(y.nodeOptions()...)
	for _, o := range y.members {
		y.govern(y.admin(), "directory", "add", o.name, "--address", o.address)
	}
	y.admin().run("-C", "desk", "remote", "remove", "origin")
	y.admin().run("-C", "desk", "remote", "add", "origin", y.admin().url())
}

// canLoseOne reports whether the network goes on without one of its delegates under every engine.
func (y *year) canLoseOne() bool { return len(y.members) >= 4 }

func (y *year) crash() {
	o := y.anyoneElse()
	o.stop(syscall.SIGKILL)
	if y.canLoseOne() {
		y.write()
	}
	o.start()
	o.awaitReady()
}

func (y *year) blackOut() {
	y.stopAll(syscall.SIGKILL)
	y.startAll()
}

func (y *year) restore() {
	o := y.anyone()
	o.stop(syscall.SIGKILL)
	o.restore()
	o.start(y.nodeOptions()...)
	o.awaitReady()
}

// restoreAll loses every node. Only one backup is new.
func (y *year) restoreAll() {
	y.app.stop() // commits after the newest backup would be lost
	y.write()
	y.check()
	y.anyone().backUp()
	y.stopAll(syscall.SIGKILL)
	for _, o := range y.members {
		o.restore()
	}
	y.startAll(y.nodeOptions()...)
}

// prune has all nodes prune, and one of them miss what the others prune.
func (y *year) prune() {
	y.app.stop() // the clone must keep up
	away := y.anyoneElse()
	away.atNode("gc", "--keep", "1")
	if !y.canLoseOne() {
		return
	}
	away.stop(syscall.SIGTERM)
	for range 3 {
		y.write()
	}
	y.admin().run("-C", "desk", "pull")
	for _, o := range y.members {
		if o != away {
			o.atNode("gc", "--keep", "1")
		}
	}
	away.start()
	away.awaitReady()
}

// refuseToLoseQuorum has a delegate get a key that no node has, while another is away.
func (y *year) refuseToLoseQuorum() {
	admin, away, stranger := y.admin(), y.members[1], newOperator(y.t, "stranger")
	if len(y.members) != 4 {
		return
	}
	away.stop(syscall.SIGTERM)
	admin.await("an absent delegate", func() bool { return strings.Contains(admin.atNode("network", "status", "--json"), `"absent"`) })
	out, err := admin.try("-C", nodeFolder, "directory", "rotate", y.members[2].name, "--key", stranger.key())
	if err == nil {
		admin.fail("the network has accepted a change that stops it: %s", out)
	}
	away.start()
	away.awaitReady()
}
