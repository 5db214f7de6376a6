package bench

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"aergo/internal/test/benchrun"
	"aergo/internal/test/must"
	"aergo/server/daemon"
)

// commitLoad is a number of Postgres clients of one validator, each of which runs a script again and again.
type commitLoad struct {
	name    string
	clients int
	pause   time.Duration // the longest pause before a script; without one, a client would keep step with the slots
	script  string        // %d is a new number each time
}

func commitLoads() []commitLoad {
	return []commitLoad{
		{"new rows", 8, 500 * time.Millisecond, "INSERT INTO stock VALUES (%d, 0)"},
		{"one busy row", 8, 0, `BEGIN ISOLATION LEVEL READ COMMITTED; SELECT %d, n FROM stock WHERE id = 0 FOR UPDATE;
			UPDATE stock SET n = n + 1 WHERE id = 0; COMMIT`},
	}
}

func (t *tableBench) measureCommits() (method string) {
	duration := 3 * *networkTime
	for _, engine := range benchrun.NetworkEngines() {
		l := startCluster(t.b, t.aergo.binary, networkValidators, settingsOf(engine))
		first := &l.nodes[0]
		token, err := daemon.TokensOf(first.root).Add(l.signer.Identity)
		must.Do(t.b, err)
		url := fmt.Sprintf("postgres://%s:%s@%s/%s", first.name, token, first.postgres, clusterRepository)
		setUp := commitLoad{script: "CREATE TABLE stock (id int PRIMARY KEY, n int); INSERT INTO stock VALUES (%d, 0)", clients: 1}
		setUp.run(t.b, url, 0)

		for _, load := range commitLoads() {
			began, job := time.Now(), l.Name()+": "+load.name
			took := load.run(t.b, url, duration)
			t.addFigure("transactions a second", job, float64(len(took))/time.Since(began).Seconds())
			t.addFigure("median ms", job, millis(latenciesOf(took).median))
			t.addFigure("p99", job, millis(latenciesOf(took).p99))
		}
		l.Stop()
	}
	return fmt.Sprintf(`Eight Postgres clients of one of %d validators run transactions for %s, each until it is final. They
either insert a row after a pause of up to half a second, or lock one and the same row and add to it, without a pause.

Under dpos a block is final once three delegates have voted for it twice. With four delegates in a random order, that takes six
slots on average, and the next slot begins half a slot after a COMMIT. So a long run has a median of at least 6.3 slots.`,
		networkValidators, duration)
}

// run returns the time of each script. Each client runs at least one.
func (c commitLoad) run(b *testing.B, url string, duration time.Duration) (took []time.Duration) {
	var mu sync.Mutex
	var clients sync.WaitGroup
	errs, end := make([]error, c.clients), time.Now().Add(duration)
	for client := range c.clients {
		clients.Go(func() {
			var own []time.Duration
			own, errs[client] = c.runClient(b.Context(), url, client, end)
			mu.Lock()
			defer mu.Unlock()
			took = append(took, own...)
		})
	}
	clients.Wait()
	must.Do(b, errors.Join(errs...))
	return took
}

func (c commitLoad) runClient(ctx context.Context, url string, client int, end time.Time) (took []time.Duration, _ error) {
	conn, err := pgconn.Connect(ctx, url)
	if err != nil {
		return nil, err
	}
	defer conn.Close(ctx)

	number := 0
	if c.clients > 1 {
		number = client + 1 // 0 is the busy row
	}
	random := rand.New(rand.NewPCG(uint64(client), 1))
	for ; len(took) == 0 || time.Now().Before(end); number += c.clients {
		if err := benchrun.WaitUntil(ctx, time.Now().Add(time.Duration(random.Int64N(int64(c.pause)+1)))); err != nil {
			return nil, err
		}
		began := time.Now()
		if _, err := conn.Exec(ctx, fmt.Sprintf(c.script, number)).ReadAll(); err != nil {
			return nil, fmt.Errorf("%s: %w", c.name, err)
		}
		took = append(took, time.Since(began))
	}
	return took, nil
}
