package postgres

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/resolve"
)

const (
	blogSchema = `CREATE TABLE django_migrations (id serial PRIMARY KEY, app text, name text, applied timestamptz);
CREATE TABLE posts (id int PRIMARY KEY, cents int NOT NULL); CREATE TABLE notes (id int PRIMARY KEY, post int REFERENCES posts);
INSERT INTO posts VALUES (1, 100), (2, 200); INSERT INTO notes VALUES (1, 1)`
	blogRows = "SELECT * FROM posts ORDER BY id"

	countNotes = "ALTER TABLE posts ADD n int NOT NULL DEFAULT 0; UPDATE posts SET n = (SELECT count(*) FROM notes WHERE post = posts.id)"
	fillSlugs  = "ALTER TABLE posts ADD slug text; UPDATE posts SET slug = 'p' || id; ALTER TABLE posts ALTER slug SET NOT NULL"
	raiseCents = "UPDATE posts SET cents = cents + 1"

	replaceCents = "ALTER TABLE posts ADD dollars numeric(10,2); UPDATE posts SET dollars = cents / 100.0; ALTER TABLE posts DROP cents"
)

// migrate returns a migration as Django runs it.
func migrate(name, statements string) string {
	return "BEGIN; " + statements + "; " + listVersion(name) + " RETURNING id; COMMIT"
}

// listVersion returns the statement with which Django ends a migration that is not atomic.
func listVersion(name string) string {
	return "INSERT INTO django_migrations (app, name, applied) VALUES ('blog', '" + name + "', now())"
}

// blog is a repository with the branches master and side.
type blog struct {
	*client
	world *world
}

func newBlog(t *testing.T) blog {
	t.Parallel()
	w := newEmptyWorld(t)
	b := blog{w.connect("shop"), w}
	b.on("master", blogSchema)
	b.run("SELECT aergo_branch('side')")
	return b
}

// on makes a commit of scripts on a branch, and stays there.
func (b blog) on(branch string, scripts ...string) {
	b.t.Helper()
	b.run("SELECT aergo_switch('" + branch + "')")
	b.run(scripts...)
	b.run("SELECT aergo_commit('work')")
}

// merge merges a branch into another, and checks the number of conflicts and the posts.
func (b blog) merge(into, source, conflicts, posts string) {
	b.t.Helper()
	b.run("SELECT aergo_switch('"+into+"')", "SELECT aergo_merge('"+source+"')")
	if got := b.query("SELECT count(*) FROM aergo_conflicts"); got != conflicts {
		b.t.Errorf("merging %s into %s lists %s conflicts, want %s: %s", source, into, got, conflicts, b.query("TABLE aergo_conflicts"))
	}
	b.check(blogRows, posts)
	repotest.Verify(b.t, b.world.repo)
}

func (b blog) copyBranch(from, to string) {
	b.run("SELECT aergo_switch('"+from+"')", "SELECT aergo_branch('"+to+"')")
}

// mergeBothWays merges master and side in each direction, and then merges the two results.
func (b blog) mergeBothWays(posts string) {
	b.t.Helper()
	b.copyBranch("master", "ours")
	b.merge("master", "side", "0", posts)
	b.merge("side", "ours", "0", posts)
	b.merge("master", "side", "0", posts)
	b.merge("side", "master", "0", posts)
}

func TestDataStepsMergeBothWays(t *testing.T) {
	t.Parallel()
	const addPost, addNote = "INSERT INTO posts VALUES (3, 2000)", "INSERT INTO notes VALUES (2, 1)"
	toDollars := []string{
		migrate("2", "ALTER TABLE posts ALTER cents TYPE numeric(10,2) USING cents::numeric(10,2)"),
		migrate("3", "UPDATE posts SET cents = cents / 100"),
	}
	for name, c := range map[string]struct {
		ours, theirs []string
		want         string
	}{
		"type and data apart":  {[]string{addPost}, toDollars, "1|1.00; 2|2.00; 3|20.00"},
		"edit in old units":    {[]string{"UPDATE posts SET cents = 500 WHERE id = 1"}, toDollars, "1|5.00; 2|2.00"},
		"increment":            {[]string{addPost}, []string{migrate("2", raiseCents)}, "1|101; 2|201; 3|2001"},
		"counter":              {[]string{addNote}, []string{migrate("2", countNotes)}, "1|100|2; 2|200|0"},
		"not null":             {[]string{addPost}, []string{migrate("2", fillSlugs)}, "1|100|p1; 2|200|p2; 3|2000|p3"},
		"script without BEGIN": {[]string{addPost}, strings.Split(fillSlugs, "; "), "1|100|p1; 2|200|p2; 3|2000|p3"},
		"no row without BEGIN": {
			[]string{addPost}, []string{"ALTER TABLE posts ADD n int DEFAULT 0", "UPDATE posts SET n = 1 WHERE cents > 500"},
			"1|100|0; 2|200|0; 3|2000|1",
		},
		"no change without BEGIN": {
			[]string{addPost}, []string{"ALTER TABLE posts ADD n int DEFAULT 0", "UPDATE posts SET n = cents / 1000"},
			"1|100|0; 2|200|0; 3|2000|2",
		},
		"type without BEGIN": {
			[]string{addPost}, []string{"ALTER TABLE posts ALTER cents TYPE numeric(10,2)", "UPDATE posts SET cents = cents / 100"},
			"1|1.00; 2|2.00; 3|20.00",
		},
		"type and WHERE without BEGIN": {
			[]string{addPost}, []string{"ALTER TABLE posts ALTER cents TYPE numeric(10,2)", "UPDATE posts SET cents = cents / 100 WHERE cents > 0"},
			"1|1.00; 2|2.00; 3|20.00",
		},
		"edit by key after a type": {
			[]string{addPost}, []string{"ALTER TABLE posts ALTER cents TYPE numeric(10,2)", "UPDATE posts SET cents = 7 WHERE id = 3 AND cents > 0"},
			"1|100.00; 2|200.00; 3|2000.00",
		},
		"version afterwards": {
			[]string{addPost},
			[]string{"UPDATE posts SET cents = cents * 2 WHERE id > 1", "UPDATE posts SET cents = 5 WHERE id = 1", listVersion("2")},
			"1|5; 2|400; 3|4000",
		},
		"addition in old units": {[]string{"UPDATE posts SET cents = cents + 700 WHERE id = 1"}, toDollars, "1|8.00; 2|2.00"},
		"addition after an edit": {
			[]string{"UPDATE posts SET cents = 500", "UPDATE posts SET cents = cents + 700 WHERE id = 1"}, toDollars, "1|12.00; 2|5.00",
		},
		"deleted parent": {[]string{"DELETE FROM notes", "DELETE FROM posts WHERE id = 1"}, toDollars, "2|2.00"},
		"deleted parent of the step's rows": {
			[]string{"DELETE FROM notes", "DELETE FROM posts WHERE id = 1"}, []string{migrate("2", "UPDATE notes SET post = 2")}, "2|200",
		},
		"new child": {[]string{addPost, "INSERT INTO notes VALUES (2, 3)"}, []string{migrate("2", replaceCents)}, "1|1.00; 2|2.00; 3|20.00"},
		"many new children": {
			[]string{
				"INSERT INTO posts SELECT g, 0 FROM generate_series(3, 600) g", "INSERT INTO notes SELECT g, g FROM generate_series(3, 600) g",
			},
			[]string{migrate("2", replaceCents+"; DELETE FROM notes WHERE post > 2; DELETE FROM posts WHERE dollars = 0")}, "1|1.00; 2|2.00",
		},
		"copied table": {
			[]string{"DELETE FROM posts WHERE id = 2"},
			[]string{migrate("2", `CREATE TABLE next (id int PRIMARY KEY, cents int); INSERT INTO next SELECT id, cents + 1 FROM posts;
				DROP TABLE posts CASCADE; ALTER TABLE next RENAME TO posts`)},
			"1|101",
		},
		"truncate": {[]string{addPost}, []string{"BEGIN; ALTER TABLE posts ADD slug text; TRUNCATE notes, posts; COMMIT"}, "SELECT 0"},
		"work before and after": {
			[]string{addPost}, []string{"INSERT INTO posts VALUES (4, 400)", migrate("2", raiseCents), "INSERT INTO posts VALUES (5, 500)"},
			"1|101; 2|201; 3|2001; 4|401; 5|500",
		},
		"query with the same answer": {
			[]string{addPost}, []string{migrate("2", "SELECT count(*) FROM notes; "+raiseCents)}, "1|101; 2|201; 3|2001",
		},
		"twin increments": {[]string{migrate("2", raiseCents)}, []string{migrate("2", raiseCents)}, "1|101; 2|201"},
		"twins with rows": {
			[]string{addPost, migrate("2", fillSlugs)}, []string{"INSERT INTO posts VALUES (4, 400)", migrate("2", fillSlugs)},
			"1|100|p1; 2|200|p2; 3|2000|p3; 4|400|p4",
		},
		"twin counters": {
			[]string{addNote, migrate("2", countNotes)}, []string{"INSERT INTO notes VALUES (3, 1)", migrate("2", countNotes)}, "1|100|3; 2|200|0",
		},
		"twins in two parts": {append([]string{addPost}, toDollars...), toDollars, "1|1.00; 2|2.00; 3|20.00"},
		"two that commute":   {[]string{migrate("2", raiseCents)}, []string{migrate("3", raiseCents)}, "1|102; 2|202"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBlog(t)
			b.on("master", c.ours...)
			b.on("side", c.theirs...)
			b.mergeBothWays(c.want)
		})
	}
}

func TestTwoRunsOfAMigrationDrawTheSameValues(t *testing.T) {
	b := newBlog(t)
	b.on("side", migrate("2", `ALTER TABLE posts ADD r float, ADD u uuid, ADD at timestamptz, ADD tag int;
		CREATE TABLE tags (id serial PRIMARY KEY, post int); INSERT INTO tags (post) SELECT id FROM posts ORDER BY id;
		UPDATE posts SET r = random(), u = gen_random_uuid(), at = now(), tag = (SELECT id FROM tags WHERE post = posts.id)`))
	before := b.query(blogRows)
	b.on("master", "INSERT INTO posts VALUES (3, 300)")
	b.copyBranch("master", "clone")
	b.run("SELECT aergo_merge('side')")
	b.check("SELECT * FROM posts WHERE id < 3 ORDER BY id", before, "SELECT count(DISTINCT u), count(DISTINCT at), max(tag) FROM posts", "3|1|3")

	merged := b.query(blogRows)
	b.merge("clone", "side", "0", merged)
	b.merge("clone", "master", "0", merged)
	b.check("SELECT * FROM tags ORDER BY id", "1|1; 2|2; 3|3", "INSERT INTO tags (post) VALUES (1) RETURNING id > 3", "t")
}

func TestRunningAgainKeepsParametersAndLeavesSequences(t *testing.T) {
	b := newBlog(t)
	b.on("master", "CREATE SEQUENCE numbers")
	b.run("SELECT aergo_branch('bound')", "SELECT aergo_switch('bound')", "BEGIN; ALTER TABLE posts ADD tag text")
	b.run("SELECT setval('numbers', 5)")
	_, err := b.Exec(t.Context(), "UPDATE posts SET tag = $1 || id WHERE cents > $2", "it's ", 150)
	must.Do(t, err)
	b.run("COMMIT", "SELECT aergo_commit('work')")
	b.on("master", "INSERT INTO posts VALUES (3, 300)", "SELECT setval('numbers', 70)")
	b.merge("master", "bound", "0", "1|100|NULL; 2|200|it's 2; 3|300|it's 3")
	b.check("SELECT nextval('numbers')", "71")
}

func TestDataStepWritesLongValues(t *testing.T) {
	b := newBlog(t)
	b.on("side", migrate("2", "CREATE TABLE bodies AS SELECT id, repeat(md5(id::text), 4000) AS body FROM posts"))
	b.on("master", "INSERT INTO posts VALUES (3, 300)")
	b.mergeBothWays("1|100; 2|200; 3|300")
	b.check("SELECT count(*) FROM bodies WHERE body = repeat(md5(id::text), 4000)", "3")
}

func TestClonesThatEachMergedAMigrationMeet(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ migration, ours, theirs, want string }{
		"counter": {countNotes, "INSERT INTO notes VALUES (2, 1)", "INSERT INTO notes VALUES (3, 1)", "1|100|3; 2|200|0"},
		"slugs":   {fillSlugs, "INSERT INTO posts VALUES (3, 3)", "INSERT INTO posts VALUES (4, 4)", "1|100|p1; 2|200|p2; 3|3|p3; 4|4|p4"},
		"raise":   {raiseCents, "INSERT INTO posts VALUES (3, 3)", "INSERT INTO posts VALUES (4, 4)", "1|101; 2|201; 3|4; 4|5"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBlog(t)
			b.copyBranch("master", "next")
			b.on("next", migrate("2", c.migration))
			for branch, rows := range map[string]string{"master": c.ours, "side": c.theirs} {
				b.on(branch, rows)
				b.run("SELECT aergo_merge('next')")
			}
			b.mergeBothWays(c.want)
		})
	}
}

func TestLaterRowsMeetAMergedMigration(t *testing.T) {
	b := newBlog(t)
	b.on("side", migrate("2", fillSlugs))
	b.on("master", "INSERT INTO posts VALUES (3, 300)")
	b.merge("side", "master", "0", "1|100|p1; 2|200|p2; 3|300|p3")
	b.on("master", "INSERT INTO posts VALUES (4, 400)", "UPDATE posts SET cents = 301 WHERE id = 3")
	b.mergeBothWays("1|100|p1; 2|200|p2; 3|301|p3; 4|400|p4")
}

func TestProgramsLoopWaitsUntilItHasRunOnTheTarget(t *testing.T) {
	t.Parallel()
	loop := func(updates string) string { return migrate("2", "SELECT id, cents FROM posts ORDER BY id; "+updates) }
	const two = "UPDATE posts SET cents = 1 WHERE id = 1; UPDATE posts SET cents = 2 WHERE id = 2"
	for _, name := range []string{"waiting", "discarded"} {
		t.Run(name, func(t *testing.T) {
			b := newBlog(t)
			b.on("side", loop(two))
			b.on("side", "INSERT INTO posts VALUES (5, 5)")
			b.on("master", "INSERT INTO posts VALUES (3, 300)")
			b.merge("master", "side", "1", "1|100; 2|200; 3|300")
			if got := b.query("TABLE aergo_conflicts"); !strings.Contains(got, "run it on master") {
				t.Errorf("the conflict is %s", got)
			}
			if _, err := b.world.repo.ReplayExcluded(t.Context(), "", ""); err == nil {
				t.Error("the migration was applied without the third post")
			}
			five := "; 5|5"
			if name == "discarded" {
				five = ""
				must.Do(t, errorOf(b.world.repo.DropExcluded(t.Context(), "", "")))
			}

			b.on("master", loop(two+"; UPDATE posts SET cents = 3 WHERE id = 3"))
			b.merge("master", "side", "0", "1|1; 2|2; 3|3"+five)
			b.on("side", "INSERT INTO posts VALUES (4, 4)")
			b.mergeBothWays("1|1; 2|2; 3|3; 4|4" + five)
		})
	}
}

func TestLoopOutsideATransactionWaitsWithItsVersion(t *testing.T) {
	t.Parallel()
	loop := func(count int) []string {
		all := []string{
			"UPDATE django_migrations_lock SET is_locked = true", "ALTER TABLE posts ADD IF NOT EXISTS slug text",
			"SELECT id FROM posts ORDER BY id",
		}
		for id := 1; id <= count; id++ {
			all = append(all, fmt.Sprintf("UPDATE posts SET cents = %d WHERE id = %[1]d", id))
		}
		return append(all, listVersion("2"))
	}
	for name, c := range map[string]struct{ before, between string }{
		"alone":                 {},
		"after an edit":         {before: "INSERT INTO notes VALUES (7, 1)"},
		"beside another client": {between: "INSERT INTO notes VALUES (7, 1)"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBlog(t)
			b.on("master", "CREATE TABLE django_migrations_lock (id int PRIMARY KEY, is_locked bool); INSERT INTO django_migrations_lock VALUES (1)")
			b.copyBranch("master", "next")
			tool := b.world.connect("shop:next")
			if c.before != "" {
				tool.run(c.before)
			}
			tool.run(loop(2)[:4]...)
			if c.between != "" {
				b.world.connect("shop:next").run(c.between)
			}
			tool.run(loop(2)[4:]...)
			b.on("master", "INSERT INTO posts VALUES (3, 300)")
			b.run("SELECT aergo_merge('next')")
			b.check("SELECT count(*) FROM django_migrations", "0", "SELECT cents FROM posts WHERE id > 1 ORDER BY id", "200; 300")

			b.world.connect("shop:master").run(loop(3)...)
			if name == "alone" {
				b.merge("master", "next", "0", "1|1|NULL; 2|2|NULL; 3|3|NULL")
				return
			}
			b.run("SELECT aergo_merge('next')", "SELECT aergo_switch('next')", "SELECT aergo_merge('master')")
			b.check("SELECT count(*) FROM notes WHERE id = 7", "1")
		})
	}
}

func TestStepsOutsideATransactionWaitTogether(t *testing.T) {
	b := newBlog(t)
	b.world.connect("shop:side").run(
		"ALTER TABLE posts ADD slug text", "UPDATE posts SET slug = 'p' WHERE cents > 0",
		"ALTER TABLE posts ALTER slug SET NOT NULL", listVersion("2"))
	b.on("master", "INSERT INTO posts VALUES (3, 0)")
	b.merge("master", "side", "1", "1|100; 2|200; 3|0")
	b.on("master", "UPDATE posts SET cents = 1 WHERE id = 3")
	b.merge("master", "side", "0", "1|100|p; 2|200|p; 3|1|p")
}

// The statements have no version after them.
func TestScriptWaitsWhole(t *testing.T) {
	t.Parallel()
	const add, fill = "ALTER TABLE posts ADD n int", "UPDATE posts SET n = 1000 / cents"
	for name, c := range map[string]struct {
		script []string
		want   string
	}{
		"fill": {[]string{add, fill}, "1|100|10; 3|5|200"},
		"last statement fails": {
			[]string{add, "UPDATE posts SET n = nullif(cents, 0)", "ALTER TABLE posts ALTER n SET NOT NULL"}, "1|100|100; 3|5|5",
		},
		"replaced column": {[]string{add, fill, "ALTER TABLE posts DROP cents"}, "1|10; 3|200"},
		"other table":     {[]string{"CREATE TABLE tags (id int PRIMARY KEY)", add, fill}, "1|100|10; 3|5|200"},
	} {
		for _, way := range []string{"merged again", "run on master"} {
			t.Run(name+", "+way, func(t *testing.T) {
				b := newBlog(t)
				b.on("side", c.script...)
				b.on("master", "INSERT INTO posts VALUES (3, 0)", "DELETE FROM posts WHERE id = 2")
				b.merge("master", "side", "1", "1|100; 3|0")
				b.on("master", "UPDATE posts SET cents = 5 WHERE id = 3")
				if way == "run on master" {
					b.on("master", c.script...)
					b.merge("master", "side", "0", c.want)
					b.merge("side", "master", "0", c.want)
					return
				}
				b.mergeBothWays(c.want)
			})
		}
	}
}

func TestWaitingScriptNeverCountsTwice(t *testing.T) {
	t.Parallel()
	const add, double = "ALTER TABLE posts ADD n int", "UPDATE posts SET cents = cents * 2 + 0 * (1 / cents)"
	seeded := []string{"CREATE TABLE tags (id serial PRIMARY KEY, n int)", "INSERT INTO tags (n) VALUES (1)", add, double}
	for name, c := range map[string]struct {
		script, again    []string
		conflicts, posts string
	}{
		"run in part":           {[]string{add, double}, []string{add}, "0", "1|200|NULL; 2|400|NULL; 3|10|NULL"},
		"run with BEGIN":        {[]string{add, double}, []string{"BEGIN", add, double, "COMMIT"}, "1", "1|200|NULL; 2|400|NULL; 3|10|NULL"},
		"with an ordinary step": {seeded, seeded, "1", "1|200|NULL; 2|400|NULL; 3|10|NULL"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBlog(t)
			b.on("side", c.script...)
			b.on("master", "INSERT INTO posts VALUES (3, 0)")
			b.merge("master", "side", "1", "1|100; 2|200; 3|0")
			b.on("master", "UPDATE posts SET cents = 5 WHERE id = 3")
			b.on("master", c.again...)
			b.merge("master", "side", c.conflicts, c.posts)
		})
	}
}

func TestUpdateOverThePortAsksAboutMissedRows(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ update, conflicts, want string }{
		"all rows":      {"UPDATE posts SET cents = cents / $1", "1", "1|1|a; 2|2|b; 3|30|c"},
		"other table":   {"UPDATE posts SET cents = n.id * $1 FROM notes n WHERE n.post = posts.id", "1", "1|100|a; 2|700|b; 3|300|c"},
		"unique column": {"UPDATE posts SET cents = cents / $1 WHERE slug IN ('a', 'c')", "0", "1|1|a; 2|200|b; 3|3000|c"},
		"addition":      {"UPDATE posts SET cents = cents + $1", "0", "1|200|a; 2|300|b; 3|3000|c"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBlog(t)
			b.on("master", "ALTER TABLE posts ADD slug text UNIQUE; UPDATE posts SET slug = chr(96 + id); INSERT INTO notes VALUES (7, 2)")
			b.run("SELECT aergo_branch('next')", "SELECT aergo_switch('next')")
			_, err := b.Exec(t.Context(), c.update, 100)
			must.Do(t, err)
			b.run("SELECT aergo_commit('work')")
			b.on("master", "INSERT INTO posts VALUES (3, 3000, 'c')", "INSERT INTO notes VALUES (3, 3)")
			b.run("SELECT aergo_merge('next')")
			b.check("SELECT count(*) FROM aergo_conflicts", c.conflicts)
			if c.conflicts != "0" {
				must.Do(t, errorOf(b.world.repo.Decide(t.Context(), resolve.Request{Table: "posts", Key: "3", RunsAgain: true})))
			}
			b.check(blogRows, c.want)
		})
	}
}

func TestStepsWithoutRowsAreNoTwins(t *testing.T) {
	b := newBlog(t)
	b.on("side", "ALTER TABLE posts ADD n int", "UPDATE posts SET n = 1 WHERE cents > 500")
	b.on("master", "INSERT INTO posts VALUES (3, 600)")
	b.on("master", "ALTER TABLE posts ADD n int", "UPDATE posts SET n = 2 WHERE cents < 0")
	b.merge("master", "side", "0", "1|100|NULL; 2|200|NULL; 3|600|1")
}

func TestCorrectedRowFreesAMigration(t *testing.T) {
	t.Parallel()
	const double = "ALTER TABLE posts ALTER cents TYPE bigint USING cents * 2 + 0 * (1 / cents)"
	for kind, migration := range map[string]string{"conversion": double, "data step": migrate("2", double+"; UPDATE notes SET post = post")} {
		for name, c := range map[string]struct{ edit, want string }{
			"deletion":            {"DELETE FROM posts WHERE id = 2", "1|200; 3|10"},
			"edit":                {"UPDATE posts SET cents = 7 WHERE id = 2", "1|200; 2|14; 3|10"},
			"the converted value": {"UPDATE posts SET cents = 400 WHERE id = 2", "1|200; 2|800; 3|10"},
			"addition":            {"UPDATE posts SET cents = cents + 1 WHERE id = 2", "1|200; 2|402; 3|10"},
		} {
			t.Run(kind+", "+name, func(t *testing.T) {
				b := newBlog(t)
				b.on("side", migration)
				b.on("master", "INSERT INTO posts VALUES (3, 0)", c.edit)
				b.merge("master", "side", "1", b.query(blogRows))
				b.on("master", "UPDATE posts SET cents = 5 WHERE id = 3")
				b.mergeBothWays(c.want)
			})
		}
	}
}

func TestTwoMergesOfAnAdditionAndAMigrationMeet(t *testing.T) {
	b := newBlog(t)
	b.on("side", migrate("2", "ALTER TABLE posts ALTER cents TYPE numeric(10,2); UPDATE posts SET cents = cents / 100"))
	b.on("master", "UPDATE posts SET cents = cents + 700")
	b.copyBranch("master", "clone")
	b.merge("master", "side", "0", "1|8.00; 2|9.00")
	b.merge("clone", "side", "0", "1|8.00; 2|9.00")
	b.merge("clone", "master", "0", "1|8.00; 2|9.00")
	b.run("SELECT aergo_switch('master')", "SELECT aergo_revert('HEAD')")
	b.check(blogRows, "1|800; 2|900")
}

func TestChosenSideOfTwinsKeepsOneUnit(t *testing.T) {
	t.Parallel()
	for _, side := range []string{"ours", "theirs"} {
		t.Run(side, func(t *testing.T) {
			b := newBlog(t)
			b.on("side", migrate("2", "UPDATE posts SET cents = cents * 2"))
			b.on("master", "INSERT INTO posts VALUES (3, 300)")
			b.on("master", migrate("2", "UPDATE posts SET cents = cents * 2"), "INSERT INTO posts VALUES (4, 800)")
			b.run("SELECT aergo_merge('side', 'Merge', '" + side + "')")
			b.check("SELECT count(DISTINCT cents / id) FROM posts", "1")
		})
	}
}

func TestMigrationsThatCannotRunAgainWait(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ ours, theirs string }{
		"failing":       {"INSERT INTO posts VALUES (3, 0)", migrate("2", "UPDATE posts SET cents = 1000 / cents")},
		"other branch":  {"INSERT INTO posts VALUES (3, 0)", migrate("2", "UPDATE posts SET cents = (SELECT count(*) FROM notes AS OF 'master')")},
		"temporary":     {"INSERT INTO posts VALUES (3, 0)", migrate("2", "CREATE TEMP TABLE t AS TABLE posts; UPDATE posts SET cents = (SELECT count(*) FROM t)")},
		"too long":      {"INSERT INTO posts VALUES (3, 0)", migrate("2", "UPDATE posts SET cents = length('"+strings.Repeat("x", 70_000)+"')")},
		"order matters": {migrate("2", raiseCents), migrate("3", "UPDATE posts SET cents = cents * 2")},
		"one version":   {migrate("2", raiseCents), migrate("2", "UPDATE posts SET cents = cents * 2")},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBlog(t)
			b.on("side", c.theirs, "INSERT INTO posts VALUES (9, 9)")
			migrated := b.query(blogRows)
			b.on("master", c.ours)
			b.copyBranch("master", "ours")
			b.merge("master", "side", "1", b.query(blogRows))
			b.on("master", "INSERT INTO notes VALUES (2, 1)")
			b.merge("master", "side", "1", b.query(blogRows))
			b.merge("side", "ours", "1", migrated)
		})
	}
}

func TestRevertOfADataStepMindsLaterRows(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ migration, later, want string }{
		"rewritten":              {raiseCents, "INSERT INTO posts VALUES (3, 300)", ""},
		"rewritten, other table": {raiseCents, "INSERT INTO notes VALUES (2, 2)", "1|100; 2|200"},
		"filled":                 {countNotes, "INSERT INTO posts VALUES (3, 300)", "1|100; 2|200; 3|300"},
		"filled by the program":  {fillSlugs, "INSERT INTO posts VALUES (3, 300, 'own')", ""},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBlog(t)
			b.on("master", migrate("2", c.migration))
			b.on("master", c.later)
			before := b.query(blogRows)
			_, err := b.world.repo.Revert(t.Context(), "HEAD~1", "")
			if c.want != "" {
				must.Do(t, err)
				b.check(blogRows, c.want)
				return
			}
			var hinted interface{ Hint() string }
			if !errors.As(err, &hinted) || !strings.Contains(hinted.Hint(), "by a new migration") {
				t.Errorf("the revert gives %v, without the way back", err)
			}
			b.check(blogRows, before)
		})
	}
}

func TestRevertOfADataStepWaitsForRowsInTheNewForm(t *testing.T) {
	b := newBlog(t)
	b.on("master", migrate("2", raiseCents))
	b.merge("side", "master", "0", "1|101; 2|201")
	b.on("side", "INSERT INTO posts VALUES (3, 301)")
	must.Do(t, errorOf(b.world.repo.Revert(t.Context(), "HEAD", "")))
	b.merge("side", "master", "1", "1|101; 2|201; 3|301")
}
