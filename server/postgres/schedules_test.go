//go:build clients

package postgres

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"aergo/internal/test/must"
	"aergo/internal/test/pgcluster"
	"aergo/internal/test/random"
)

var scheduleCount = flag.Int("schedules", 30, "how many schedules TestSameAnswersAsPostgresInterleaved compares")

const scheduleTables = `
	CREATE TABLE stock (id int PRIMARY KEY, n int CHECK (n >= 0));
	CREATE TABLE pages (id serial PRIMARY KEY, name text UNIQUE, hits int);
	CREATE TABLE users (id serial PRIMARY KEY, mail text);
	CREATE UNIQUE INDEX ON users (lower(mail));
	CREATE TABLE teams (id int PRIMARY KEY);
	CREATE TABLE members (id serial PRIMARY KEY, team int REFERENCES teams ON DELETE CASCADE);
	CREATE TABLE notes (n int);
	CREATE TABLE folders (id int PRIMARY KEY, n int);
	CREATE TABLE files (id serial PRIMARY KEY, folder int REFERENCES folders);
	INSERT INTO folders VALUES (1, 0), (2, 0), (3, 0);
	INSERT INTO stock VALUES (1, 3), (2, 3), (3, 3);
	INSERT INTO teams VALUES (1), (2), (3)`

const manyRows = "-- many rows"

// scheduleFamilies lists statements that meet each other. Each ? stands for a number from 1 to 3. The first
// of a family shows its tables.
var scheduleFamilies = [][]string{{
	"SELECT * FROM stock ORDER BY id",
	"UPDATE stock SET n = n + ? WHERE id = ? RETURNING n",
	"UPDATE stock SET n = n - ? WHERE id = ?",
	"UPDATE stock SET n = ? WHERE id = ? AND n > ?",
	"UPDATE stock SET n = n WHERE id = ?",
	"UPDATE stock SET n = n + 1 WHERE n < 2 + ? " + manyRows,
	"SELECT n FROM stock WHERE id = ? FOR UPDATE",
	"SELECT n FROM stock WHERE id = ? FOR UPDATE NOWAIT",
	"SELECT * FROM stock ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED",
	"INSERT INTO stock VALUES (? + ?, 1) ON CONFLICT (id) DO UPDATE SET n = stock.n + 1 RETURNING n",
}, {
	"SELECT * FROM pages ORDER BY id",
	"INSERT INTO pages (name, hits) VALUES ('p?', 1) ON CONFLICT (name) DO UPDATE SET hits = pages.hits + 1 RETURNING *",
	"UPDATE pages SET hits = hits * 2 WHERE name = 'p?'",
	"DELETE FROM pages WHERE name = 'p?' RETURNING hits",
}, {
	"SELECT * FROM users ORDER BY id",
	"INSERT INTO users (mail) VALUES ('m?')",
	"INSERT INTO users (mail) VALUES ('M?') ON CONFLICT DO NOTHING",
	"DELETE FROM users WHERE lower(mail) = 'm?'",
}, {
	"SELECT * FROM teams t FULL JOIN members m ON team = t.id ORDER BY 1, 2",
	"INSERT INTO members (team) VALUES (? + ? - 1)",
	"INSERT INTO members (team) VALUES (?)",
	"DELETE FROM teams WHERE id = ? AND ? = 1",
	"INSERT INTO teams VALUES (3 + ?)",
}, {
	"SELECT * FROM folders f LEFT JOIN files ON folder = f.id ORDER BY 1, 3",
	"INSERT INTO files (folder) VALUES (?)",
	"DELETE FROM files WHERE id = ?",
	"UPDATE folders SET n = n + 1 WHERE id = ?",
	"SELECT id FROM folders WHERE id = ? FOR UPDATE",
	"SELECT id FROM folders WHERE id = ? FOR UPDATE NOWAIT",
	"SELECT id FROM folders ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED",
	"SELECT id FROM folders WHERE id = ? FOR NO KEY UPDATE",
	"SELECT id FROM folders WHERE id = ? FOR SHARE",
	"SELECT id FROM folders WHERE id = ? FOR KEY SHARE",
}, {
	"SELECT n, count(*) FROM notes GROUP BY n ORDER BY n",
	"INSERT INTO notes SELECT ? FROM generate_series(1, 20 * ?)",
	"INSERT INTO notes SELECT count(*) FROM notes",
	"DELETE FROM notes WHERE n = ? " + manyRows,
}}

var scheduleControls = []string{"BEGIN", "BEGIN", "BEGIN", "COMMIT", "COMMIT", "ROLLBACK", "SAVEPOINT s", "ROLLBACK TO s"}

// TestSameAnswersAsPostgresInterleaved plays random schedules of two and three connections on aergo and on
// PostgreSQL, at READ COMMITTED. The same statements must wait, and all must give the same answers.
func TestSameAnswersAsPostgresInterleaved(t *testing.T) {
	address := pgcluster.Start(t)
	waits := 0
	random.Each(t, *scheduleCount, func(t *testing.T, seed uint64) {
		rng := rand.New(rand.NewPCG(seed, 0))
		connections := 2 + rng.IntN(2)
		ours, theirs := aergoPlayer(t, connections), postgresPlayer(t, address, seed, connections)
		family := scheduleFamilies[rng.IntN(len(scheduleFamilies))]

		var story []string
		for range 120 {
			who, sql := rng.IntN(connections), nextStatement(rng, family, theirs.waitingSQL)
			if theirs.waiter == theirs.clients[who] {
				continue
			}
			want := theirs.play(who, sql)
			story = append(story, fmt.Sprintf("%d: %s => %s", who, sql, want))
			if got := ours.play(who, sql); got != want {
				t.Fatalf("%s\nbut aergo: %s", strings.Join(story, "\n"), got)
			}
			waits += strings.Count(want, "then")
		}
	})
	t.Logf("%d statements have waited", waits)
	if waits == 0 {
		t.Error("the schedules test no lock")
	}
}

// nextStatement draws a statement. The order in which one statement locks its rows is up to the plan, so
// nothing else is written while such a statement waits.
func nextStatement(rng *rand.Rand, family []string, waiting string) string {
	if rng.IntN(3) == 0 || strings.HasSuffix(waiting, manyRows) {
		return scheduleControls[rng.IntN(len(scheduleControls))]
	}
	sql := family[rng.IntN(len(family))]
	for strings.Contains(sql, "?") {
		sql = strings.Replace(sql, "?", strconv.Itoa(1+rng.IntN(3)), 1)
	}
	return sql
}

// A player plays a schedule on one server. At most one connection stays waiting, since two that are woken
// together would race.
type player struct {
	t       *testing.T
	clients []*client
	isStuck func(c *client) bool // c waits for a lock

	waiter     *client
	waitingSQL string
	answer     <-chan string // the waiter's
}

func aergoPlayer(t *testing.T, connections int) *player {
	w := newWorld(t)
	p := &player{t: t, isStuck: w.isWaiting}
	for range connections {
		p.clients = append(p.clients, w.connect("shop"))
	}
	p.clients[0].run(scheduleTables)
	t.Cleanup(p.stop)
	return p
}

func postgresPlayer(t *testing.T, address string, seed uint64, connections int) *player {
	p := &player{t: t}
	for range connections + 1 {
		conn, err := pgx.Connect(t.Context(), fmt.Sprintf("%s&search_path=s%d&deadlock_timeout=1h", address, seed))
		must.Do(t, err)
		t.Cleanup(func() { conn.PgConn().Conn().Close() })
		p.clients = append(p.clients, &client{Conn: conn, t: t})
	}
	watcher := p.clients[connections]
	watcher.run(fmt.Sprint("CREATE SCHEMA s", seed), scheduleTables)
	p.isStuck = func(c *client) bool {
		return watcher.query(fmt.Sprintf("SELECT pg_blocking_pids(%d)", c.PgConn().PID())) != "{}"
	}
	t.Cleanup(p.stop)
	return p
}

// stop waits for the statement that the end of the test cancels.
func (p *player) stop() {
	if p.waiter != nil {
		<-p.answer
	}
}

// play runs a statement, and returns its answer and that of a statement that it has woken.
func (p *player) play(who int, sql string) string {
	c := p.clients[who]
	answer := c.start(sql)
	got, ok := p.await(c, answer)
	switch {
	case !ok && p.waiter == nil:
		p.waiter, p.waitingSQL, p.answer = c, sql, answer
		return "waits"
	case !ok:
		must.Do(p.t, c.PgConn().CancelRequest(p.t.Context()))
		got = <-answer
	case got == "40P01": // Postgres would find the deadlock after a while, and is canceled before
		got = codeCanceled
	}

	if p.waiter == nil {
		return got
	}
	if later, ok := p.await(p.waiter, p.answer); ok {
		p.waiter, p.waitingSQL = nil, ""
		got += ", then " + later
	}
	return got
}

func (p *player) await(c *client, answer <-chan string) (got string, ok bool) {
	must.Become(p.t, "the statement ends or waits", func() bool { return len(answer) > 0 || p.isStuck(c) })
	if len(answer) == 0 {
		return "", false
	}
	return <-answer, true
}
