//go:build clients

package postgres

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"aergo/internal/test/pgcluster"
	"aergo/internal/test/random"
	"aergo/internal/test/repotest"
	"aergo/ops/edit"
	"aergo/repo"
	"aergo/repo/object"
	"aergo/repo/ref"
)

var historyCount = flag.Int("histories", 8, "how many random histories TestDumpsRestoreAfterAnyHistory plays")

const historySchema = `CREATE TYPE mood AS ENUM ('a', 'b', 'c'); CREATE SEQUENCE numbers;
	CREATE TABLE p (id int PRIMARY KEY, code text UNIQUE);
	CREATE TABLE t (id int PRIMARY KEY, s varchar(3), n smallint DEFAULT 1, k int DEFAULT 1, m mood, code text REFERENCES p (code),
		starts timestamp, ends timestamp, token uuid NOT NULL DEFAULT gen_random_uuid(), total int GENERATED ALWAYS AS (n * k) STORED,
		CONSTRAINT c1 CHECK (starts < ends));
	CREATE UNIQUE INDEX x1 ON t (lower(s)); CREATE UNIQUE INDEX x2 ON t (k) WHERE m = 'a';
	INSERT INTO p VALUES (1, 'a'), (2, 'b'), (3, 'c'); INSERT INTO t (id) VALUES (1), (2), (3)`

// In these forms, {a|b} is a random choice.
var (
	historyCells = [][2]string{
		{"s", `"{a|A|b|B|abc|abcd}"`}, {"n", "{0|2|3|20000|40000}"}, {"k", "{1|2|3|70000}"}, {"m", `"{a|b|c|d}"`}, {"code", `"{a|b|c|d}"`},
		{"starts", `"2027-01-0{1|3|5}T00:00:00"`}, {"ends", `"2027-01-0{2|4|6}T00:00:00"`},
	}
	historyStatements = []string{
		"UPDATE t SET n = n + 15000 WHERE id = {1|2}", "DELETE FROM {p|t} WHERE id = {1|2|3|4}", "INSERT INTO p VALUES ({1|2|4}, '{a|b|d}')",
		"UPDATE p SET code = '{a|b|c|d}' WHERE id = {1|2|3}", "ALTER TYPE mood RENAME VALUE '{b|c|d}' TO '{b|c|d}'",
		"ALTER TABLE t ALTER s TYPE {varchar(1)|varchar(4)|text}", "ALTER TABLE t DROP CONSTRAINT {c1|c2|t_code_fkey}", "DROP INDEX x{1|2|3}",
		"ALTER TABLE t ADD CONSTRAINT c{1|2} {CHECK (s ~ '^a')|CHECK (n < 3)|CHECK (m <> 'c')|UNIQUE (s)|FOREIGN KEY (k) REFERENCES p}",
		"CREATE UNIQUE INDEX x{1|2|3} ON {t (upper(s))|t (code) WHERE n > 1|p (upper(code))}", "ALTER TABLE t ALTER {s|n|m} {SET|DROP} NOT NULL",
		"ALTER TABLE t {ADD g int GENERATED ALWAYS AS (k + 1) STORED|ADD g int DEFAULT nextval('numbers')|DROP g|DROP ends}",
		"{CREATE|DROP} SEQUENCE numbers", "{CREATE VIEW v AS SELECT ends FROM t|DROP VIEW v}", "ALTER TABLE t ALTER m SET DEFAULT '{b|c}'",
		"ALTER TABLE p DROP CONSTRAINT p_code_key CASCADE",
	}
)

// A history changes a repository and a clone at random, through every entrance. Any step may be refused.
type history struct {
	*world
	*rand.Rand
	other      *repo.Repo
	violations int
}

func (h *history) expand(form string) string {
	return regexp.MustCompile(`\{.*?}`).ReplaceAllStringFunc(form, func(list string) string {
		all := strings.Split(list[1:len(list)-1], "|")
		return all[h.IntN(len(all))]
	})
}

func (h *history) log(step string, err error) {
	h.t.Logf("%s: %v", step, err)
	if edit.IsViolation(err) {
		h.violations++
	}
}

func (h *history) edit() {
	ctx, r, id, cell := h.t.Context(), h.repo, 1+h.IntN(4), historyCells[h.IntN(len(historyCells))]
	column, v := cell[0], h.expand(cell[1])
	line := putLine(id, fmt.Sprintf("%q:%s", column, v))
	sql := fmt.Sprintf("UPDATE t SET %s = %s WHERE id = %d", column, strings.ReplaceAll(v, `"`, "'"), id)
	switch h.IntN(9) {
	case 0:
		h.log("apply "+line, errorOf(r.ApplyLines(ctx, repotest.Lines(line))))
	case 1:
		h.log("submit "+line, errorOf(r.SubmitLines(ctx, repotest.Lines(line), repo.SubmitRequest{})))
	case 2:
		h.log("import "+line, errorOf(r.Import(ctx, repotest.Lines("id,"+column, strconv.Itoa(id)+","+v), repo.ImportRequest{Table: "t"})))
	case 3:
		h.log("aergo sql "+sql, errorOf(r.Execute(ctx, repo.ExecuteRequest{SQL: sql}, nil)))
	case 4:
		h.log("clone: apply "+line, errorOf(h.other.ApplyLines(ctx, repotest.Lines(line))))
		h.log("clone: commit", errorOf(h.other.Commit(ctx, repo.CommitRequest{})))
	case 5, 6, 7:
		sql = h.expand(historyStatements[h.IntN(len(historyStatements))])
		fallthrough
	default:
		h.t.Logf("%s: %s", sql, h.query(sql))
	}
}

// commit fails the test if an entrance has accepted what the commit refuses.
func (h *history) commit() {
	_, err := h.repo.Commit(h.t.Context(), repo.CommitRequest{Squashes: true})
	h.log("commit", err)
	if edit.IsViolation(err) {
		h.t.Fatal(err)
	}
	if err != nil { // a submission may have overtaken the uncommitted changes
		h.repo.StashPending(h.t.Context())
	}
}

func (h *history) combine() {
	ctx, r, name := h.t.Context(), h.repo, h.expand("{master|side}")
	side := []object.Mode{object.ModeExclude, object.ModeExclude, object.ModeOurs, object.ModeTheirs}[h.IntN(4)]
	switch back := h.expand("~{0|1|2}"); h.IntN(12) {
	case 0, 1, 2:
		h.log(fmt.Sprint("merge ", name, " ", side), errorOf(r.Merge(ctx, repo.MergeRequest{Source: name, Mode: side})))
	case 3:
		h.log("pick "+name+back, errorOf(r.CherryPick(ctx, name+back, "")))
	case 4:
		h.log("revert "+back, errorOf(r.Revert(ctx, "HEAD"+back, "")))
	case 5:
		key := h.expand("{1|2|3|4}")
		h.log("resolve "+key, errorOf(r.Decide(ctx, repo.ResolveRequest{Table: "t", Key: key, Side: object.ModeTheirs})))
	case 6:
		h.log("stash pop", errorOf(r.PopStash(ctx, 0)))
	case 7:
		h.edit()
		h.log("stash", errorOf(r.StashPending(ctx)))
	case 8:
		h.log("clone: push", errorOf(h.other.Push(ctx, repo.PushRequest{})))
		h.log("clone: pull", errorOf(h.other.Pull(ctx, repo.PullRequest{})))
	default:
		h.log("checkout "+name, errorOf(r.Checkout(ctx, ref.Name(name))))
	}
}

// TestDumpsRestoreAfterAnyHistory lets Postgres judge the constraints, and compute the generated columns.
func TestDumpsRestoreAfterAnyHistory(t *testing.T) {
	cluster := pgcluster.Start(t)
	random.Each(t, *historyCount, func(t *testing.T, seed uint64) {
		h := &history{world: newEmptyWorld(t), Rand: rand.New(rand.NewPCG(seed, 0))}
		h.sql(historySchema)
		for k := range 4 { // so that no revert reaches the schema
			h.sql(fmt.Sprintf("INSERT INTO p VALUES (%d)", 10+k))
			h.commit()
		}
		h.other = h.clone()
		repotest.CheckoutNew(t, h.repo, "side")

		for step := 1; step <= 120; step++ {
			h.edit()
			h.commit()
			h.combine()
			h.commit()
			if step%40 == 0 {
				const reset = "SET client_min_messages = warning; DROP SCHEMA public CASCADE; CREATE SCHEMA public;"
				const rows = "SELECT * FROM t ORDER BY id; SELECT * FROM p ORDER BY id"
				loadScript(t, reset+dumpScript(t, h.address), cluster)
				compareDumps(t, loadScript(t, rows, h.address), loadScript(t, rows, cluster))
			}
		}
		if h.violations == 0 {
			t.Error("no step has met a constraint")
		}
		repotest.Verify(t, h.repo)
	})
}
