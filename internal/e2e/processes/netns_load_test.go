//go:build netns

package processes_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"time"

	"aergo/repo/shape"
)

const (
	faultClients       = 4
	maxMovesPerBatch   = 3
	maxBatchesPerRound = 500 // for each client
	clientPause        = 100 * time.Millisecond
)

// sendMethod is the way in which a client sends a batch to the network.
type sendMethod string

const (
	byPush    sendMethod = "push"
	byReceipt sendMethod = "submit --wait=receipt"
	byFinal   sendMethod = "submit --wait=final"
)

func sendMethods() []sendMethod { return []sendMethod{byPush, byReceipt, byFinal} }

// clientBatch is a batch of moves that a client has sent. Each move is one transaction, which inserts a row
// into the tables "from" and "to" and increments a total.
type clientBatch struct {
	method  sendMethod
	began   time.Time
	moves   []string
	batch   string // the batch's ID; empty if the client does not know it
	err     error  // the client's error; nil on success
	carried bool   // a later successful push of the same clone included it
}

// isAcknowledged reports whether the network has acknowledged the batch, and so must have it.
func (h *clientBatch) isAcknowledged() bool { return h.err == nil || h.carried }

// faultLoad is a set of clients that work on a network concurrently.
type faultLoad struct {
	delegates []*delegate
	clients   []*faultClient

	mu          sync.Mutex
	unreachable *delegate
}

// faultClient is a clone on the clients' machine. It either pushes or submits.
type faultClient struct {
	*site
	load   *faultLoad
	name   string // also the name of its folder
	pushes bool
	random *rand.Rand
	sent   []*clientBatch
}

// newFaultLoad adds the user of another machine to the Directory, and creates the clients' clones on that
// machine.
func newFaultLoad(w *virtualLAN, delegates []*delegate) *faultLoad {
	l := &faultLoad{delegates: delegates}
	m := w.site("eve")
	owner := delegates[0]
	owner.must("-C", owner.repository(), "directory", "add", m.name, "--key", m.jsonMember("key", "directory", "key"), "--grant", "write")
	for i := range faultClients {
		c := &faultClient{site: m, load: l, name: fmt.Sprint("clone", i), pushes: i%2 == 0, random: rand.New(rand.NewPCG(uint64(i), 1))}
		m.must("clone", delegates[i%len(delegates)].address, c.name)
		for _, d := range delegates {
			m.must("-C", c.name, "remote", "add", d.name, d.address)
			m.must("-C", c.name, "fetch", d.name)
		}
		l.clients = append(l.clients, c)
	}
	return l
}

// avoid makes the clients stop choosing d, or lifts that if d is nil. Requests already in flight continue.
func (l *faultLoad) avoid(d *delegate) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.unreachable = d
}

// choose returns a delegate that can be reached.
func (l *faultLoad) choose(random *rand.Rand) *delegate {
	l.mu.Lock()
	defer l.mu.Unlock()
	for {
		if d := l.delegates[random.IntN(len(l.delegates))]; d != l.unreachable {
			return d
		}
	}
}

// work sends batches until ctx is done.
func (c *faultClient) work(ctx context.Context) {
	for range maxBatchesPerRound * *faultRounds {
		to := c.load.choose(c.random)
		h, lines := c.addBatch()
		switch {
		case c.pushes:
			c.push(h, to, lines)
		case c.random.IntN(2) == 0:
			c.submit(h, to, lines, byReceipt)
		default:
			c.submit(h, to, lines, byFinal)
		}
		if h.err != nil {
			c.t.Logf("%s, to %s: %v", c.name, to.name, h.err)
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(clientPause):
		}
	}
}

// addBatch records a new batch of moves, and returns it with its transactions as lines of JSON.
func (c *faultClient) addBatch() (*clientBatch, string) {
	h := &clientBatch{began: time.Now()}
	var lines strings.Builder
	for i := range 1 + c.random.IntN(maxMovesPerBatch) {
		move := fmt.Sprintf("%s-%d-%d", c.name, len(c.sent), i)
		h.moves = append(h.moves, move)
		fmt.Fprintf(&lines, `{"tx":[{"op":"insert","table":"from","key":%[1]q,"fields":{"n":1}},{"op":"insert","table":"to","key":%[1]q,"fields":{"n":1}},`+
			`{"op":"incr","table":"totals","key":"all","fields":{"moves":1}}]}`+"\n", move)
	}
	c.sent = append(c.sent, h)
	return h, lines.String()
}

// submitOne submits one batch, and waits only for its receipt.
func (l *faultLoad) submitOne() {
	c := l.clients[1] // one that does not push
	h, lines := c.addBatch()
	c.submit(h, l.choose(c.random), lines, byReceipt)
	if h.err != nil {
		c.t.Errorf("a healthy network refuses a batch: %v", h.err)
	}
}

// push commits the lines, and pushes all commits that no delegate has accepted yet.
func (c *faultClient) push(h *clientBatch, to *delegate, lines string) {
	h.method = byPush
	out, err := c.try(c.t.Context(), lines, "-C", c.name, "apply", "-")
	if err == nil {
		out, err = c.try(c.t.Context(), "", "-C", c.name, "commit", "-m", "Moves", "--json")
	}
	var done struct{ Batch string }
	if err == nil {
		err = json.Unmarshal(out, &done)
	}
	if err != nil {
		c.t.Errorf("work in a clone: %v", err)
	}
	h.batch = done.Batch
	if out, err = c.try(c.t.Context(), "", "-C", c.name, "push", to.name, "--json"); err != nil {
		h.err = err
		return
	}
	var said struct {
		Excluded []shape.Exclusion `json:"excluded"`
	}
	if err := json.Unmarshal(out, &said); err != nil || len(said.Excluded) > 0 {
		c.t.Errorf("%s pushes to %s, and is told %s", c.name, to.name, out)
	}
	for _, before := range c.sent {
		before.carried = true
	}
}

// submit submits the lines as a batch, without a block of its own.
func (c *faultClient) submit(h *clientBatch, to *delegate, lines string, by sendMethod) {
	h.method = by
	until := "receipt"
	if by == byFinal {
		until = "final"
	}
	out, err := c.try(c.t.Context(), lines, "-C", c.name, "submit", "-", "--to", to.name, "--wait="+until, "--json")
	if err != nil {
		h.err = err
		return
	}
	var said shape.SubmitResult
	if err := json.Unmarshal(out, &said); err != nil || said.Applied != uint64(len(h.moves)) ||
		said.Changed || by == byFinal && said.State != "final" {
		c.t.Errorf("%s submits %d moves to %s, and is told %s", c.name, len(h.moves), to.name, out)
	}
	h.batch = said.Batch.String()
}

// verifyOutcome compares the responses that the clients got with the final state, at every delegate and in a
// new clone.
func (l *faultLoad) verifyOutcome(r *faultReport) {
	eve := l.clients[0].site
	heads := map[string]bool{}
	for _, d := range l.delegates {
		eve.must("clone", d.address, "final-"+d.name)
		heads[eve.jsonMember("block", "-C", "final-"+d.name, "log", "-n", "1")] = true
		heads[d.jsonMember("block", "-C", d.repository(), "log", "-n", "1")] = true
		d.t.Logf("%s verifies: %s", d.name, d.must("-C", d.repository(), "verify", "--all", "--json"))
	}
	eve.t.Logf("a new clone verifies: %s", eve.must("-C", "final-"+l.delegates[0].name, "verify", "--all", "--json"))
	if len(heads) != 1 {
		eve.t.Errorf("delegates and new clones of theirs have different heads: %v", heads)
	}

	in := "final-" + l.delegates[0].name
	from, to := l.keys(in, "from"), l.keys(in, "to")
	batches := l.batches(in)
	total, err := strconv.Atoi(strings.TrimSpace(string(eve.must("-C", in, "get", "totals", "all", "moves"))))
	if err != nil || total != len(from) || total != len(to) {
		eve.t.Errorf("%d moves are counted, but %d rows are in one table and %d in the other (%v)", total, len(from), len(to), err)
	}
	for _, c := range l.clients {
		for _, h := range c.sent {
			there := 0
			for _, move := range h.moves {
				if from[move] != to[move] {
					c.t.Errorf("move %s is there in part", move)
				}
				if from[move] {
					there++
				}
			}
			switch {
			case there != 0 && there != len(h.moves):
				c.t.Errorf("%d of %d moves that began with %s are there", there, len(h.moves), h.moves[0])
			case there == 0 && h.isAcknowledged():
				c.t.Errorf("%s is not there, which was answered for: %s at %s, batch %s", h.moves[0], h.method, h.began.Format(time.StampMilli),
					h.batch)
			}
			if n := batches[h.batch]; h.batch != "" && (n > 1 || (n == 1) != (there > 0)) {
				c.t.Errorf("batch %s of %s is in %d blocks, and %d of its moves are there", h.batch, h.moves[0], n, there)
			}
			r.count(h, there > 0)
		}
	}
	if left := eve.must("-C", in, "excluded", "--json"); len(left) > 0 {
		eve.t.Errorf("transactions were left out:\n%s", left)
	}
}

// keys returns the keys of a table in a clone.
func (l *faultLoad) keys(clone, table string) map[string]bool {
	eve := l.clients[0].site
	keys := map[string]bool{}
	for line := range strings.Lines(string(eve.must("-C", clone, "export", table, "--format", "jsonl"))) {
		var row struct{ Key string }
		if err := json.Unmarshal([]byte(line), &row); err != nil {
			eve.t.Fatalf("%s: %v", line, err)
		}
		keys[row.Key] = true
	}
	return keys
}

// batches returns, for each batch, the number of blocks on the delegates' branch that contain it.
func (l *faultLoad) batches(clone string) map[string]int {
	eve := l.clients[0].site
	all := map[string]int{}
	for line := range strings.Lines(string(eve.must("-C", clone, "log", "--json"))) {
		var block struct{ Batches []struct{ ID string } }
		if err := json.Unmarshal([]byte(line), &block); err != nil {
			eve.t.Fatalf("%s: %v", line, err)
		}
		for _, b := range block.Batches {
			all[b.ID]++
		}
	}
	return all
}
