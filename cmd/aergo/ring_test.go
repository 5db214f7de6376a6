package main

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"aergo/cmd/aergo/cli"
	"aergo/cmd/aergo/commands"
	"aergo/cmd/aergo/ui"
	"aergo/internal/test/must"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/internal/test/tier"
)

var ringHistories = tier.Flag("rings", 12, "how many random histories to play in a ring of peers")

const ringContract = `CREATE TABLE invoices (id INTEGER PRIMARY KEY, customer TEXT, paid INTEGER);
CREATE FUNCTION bill(who TEXT) AS
  LET n = coalesce((SELECT max(id) FROM invoices), 0) + 1;
  INSERT INTO invoices (id, customer, paid) VALUES (n, who, 0);
END;
CREATE FUNCTION settle(n INTEGER, amount INTEGER) AS UPDATE invoices SET paid = paid + amount WHERE id = n; END;
`

// A peerRing is three clones that bill customers, book payments, and pull from each other.
type peerRing struct {
	t     *testing.T
	root  string
	log   []string
	meant map[string]int // by customer, their payments, each of which is one bit
}

var ringPeers = []string{"ann", "ben", "cyd"}

func (r *peerRing) run(folder string, args ...string) string {
	r.log = append(r.log, folder+": "+strings.Join(args, " "))
	variables := map[string]string{"AERGO_HOME": filepath.Join(r.root, "home"), "AERGO_IDENTITY": "ada"}
	var out, notes bytes.Buffer
	code := commands.Run(r.t.Context(), args, &ui.Streams{In: strings.NewReader(""), Out: &out, Err: &notes}, cli.Environment{
		Getenv:     func(name string) string { return variables[name] },
		WorkFolder: func() (string, error) { return filepath.Join(r.root, folder), nil },
		Clock:      func() time.Time { return time.Date(2026, time.January, 1, 0, len(r.log), 0, 0, time.UTC) },
		Random:     repotest.NewRandom(uint64(len(r.log))),
	})
	if code != 0 {
		r.fail(notes.String())
	}
	return out.String()
}

func (r *peerRing) fail(why string) { r.t.Fatalf("%s, after\n%s", why, strings.Join(r.log, "\n")) }

// invoices returns a peer's lines, and checks that each customer has one, without anyone else's payments.
func (r *peerRing) invoices(peer string) []string {
	lines, isBilled := strings.Fields(r.run(peer, "export", "invoices", "--format", "csv"))[1:], map[string]bool{}
	for _, line := range lines {
		cells := strings.Split(line, ",")
		paid, err := strconv.Atoi(cells[2])
		must.Do(r.t, err)
		if paid&^r.meant[cells[1]] != 0 || isBilled[cells[1]] {
			r.fail(fmt.Sprint(peer, " has mixed up the invoices ", lines))
		}
		isBilled[cells[1]] = true
	}
	return lines
}

// pull pulls and discards the changes that wait. It reports whether there were any.
func (r *peerRing) pull(peer, source int) bool {
	name := ringPeers[peer]
	r.run(name, "pull", filepath.Join(r.root, ringPeers[source])+":master")
	hasConflicts := r.run(name, "conflicts", "--json") != ""
	if hasConflicts {
		r.run(name, "excluded", "drop", "--all")
	}
	r.invoices(name)
	return hasConflicts
}

func (r *peerRing) work(dice *rand.Rand, step int) {
	peer := dice.IntN(len(ringPeers))
	name, lines := ringPeers[peer], r.invoices(ringPeers[peer])
	switch kind := dice.IntN(3); {
	case kind == 0:
		r.pull(peer, (peer+1+dice.IntN(2))%len(ringPeers))
		return
	case kind == 1 || len(lines) == 0:
		r.run(name, "call", "books.bill", fmt.Sprint("customer", step))
	default:
		cells := strings.Split(lines[dice.IntN(len(lines))], ",")
		r.meant[cells[1]] |= 1 << step
		r.run(name, "call", "books.settle", cells[0], fmt.Sprint(1<<step))
	}
	r.run(name, "commit", "-m", "Work")
}

// In each round the peers pull against the direction of the ring, so that none finds its own head in another.
func TestRingOfPeersComesToAgree(t *testing.T) {
	t.Parallel()
	const steps, rounds = 12, 8
	first := random.Seed(t)
	for seed := first; seed < first+uint64(ringHistories.For(t)); seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			r, dice := &peerRing{t: t, root: t.TempDir(), meant: map[string]int{}}, rand.New(rand.NewPCG(seed, 0))
			must.Do(t, os.WriteFile(filepath.Join(r.root, "books.sql"), []byte(ringContract), 0o666))
			r.run(".", "init", "hub")
			r.run("hub", "contract", "set", "books", filepath.Join(r.root, "books.sql"))
			r.run("hub", "commit", "-m", "Start")
			for _, name := range ringPeers {
				r.run(".", "clone", "hub", name)
			}
			for step := range steps {
				r.work(dice, step)
			}

			for range rounds {
				hasConflicts := false
				for peer := range ringPeers {
					hasConflicts = r.pull(peer, (peer+1)%len(ringPeers)) || hasConflicts
				}
				ann, ben, cyd := fmt.Sprint(r.invoices("ann")), fmt.Sprint(r.invoices("ben")), fmt.Sprint(r.invoices("cyd"))
				if !hasConflicts && ann == ben && ben == cyd {
					return
				}
			}
			r.fail("the peers still differ")
		})
	}
}
