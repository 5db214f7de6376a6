//go:build clients

package postgres

import (
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"aergo/internal/test/gitea"
	"aergo/internal/test/must"
	"aergo/internal/test/pgcluster"
	"aergo/internal/test/repotest"
)

// olderGitea takes back the last migrations of Gitea 1.25, so that it has to run them.
const olderGitea = `UPDATE version SET version = 318;
	ALTER TABLE repo_unit DROP COLUMN anonymous_access_mode;
	ALTER TABLE label DROP COLUMN exclusive_order;
	ALTER TABLE login_source DROP COLUMN two_factor_policy;
	ALTER TABLE comment ALTER COLUMN tree_path TYPE varchar(255)`

// useGitea adds a user, and a row to each table that the migrations change.
func useGitea(site *gitea.Site, c *client, name string) {
	site.Run("admin", "user", "create", "--username", name, "--email", name+"@example.org", "--random-password")
	c.run(fmt.Sprintf(`INSERT INTO label (name) VALUES ('%s'); INSERT INTO comment (tree_path) VALUES ('%[1]s.txt');
		INSERT INTO login_source (name, type, cfg) VALUES ('%[1]s', 4, '{"SkipLocalTwoFA":true}');
		INSERT INTO repo_unit (repo_id, type) VALUES (length('%[1]s'), 1)`, name))
}

func TestGiteaMigratesOnABranchAsOnPostgres(t *testing.T) {
	install := func(address string, c *client) *gitea.Site {
		site := gitea.New(t, address)
		site.Run("migrate")
		c.run(olderGitea)
		useGitea(site, c, "ada")
		return site
	}
	cluster := pgcluster.Start(t)
	conn, err := pgx.Connect(t.Context(), cluster)
	must.Do(t, err)
	defer conn.Close(t.Context())
	theirs := &client{Conn: conn, t: t}
	site := install(cluster, theirs)
	useGitea(site, theirs, "bo")
	site.Run("migrate")

	w := newEmptyWorld(t)
	ours := w.connect("shop")
	site = install(w.address, ours)
	ours.run("SELECT aergo_commit('Install Gitea')", "SELECT aergo_branch('upgrade')")
	gitea.New(t, w.address+":upgrade").Run("migrate")
	w.connect("shop:upgrade").run("SELECT aergo_commit('Upgrade Gitea')")
	useGitea(site, ours, "bo")
	ours.run("SELECT aergo_commit('Add Bo')")
	ours.check("SELECT version FROM version", "318")
	ours.run("SELECT aergo_merge('upgrade', 'Upgrade Gitea', 'strict')")

	for _, sql := range []string{
		"SELECT * FROM version", `SELECT name, email FROM "user" ORDER BY 1`,
		"SELECT * FROM label ORDER BY id", "SELECT * FROM comment ORDER BY id", "SELECT * FROM repo_unit ORDER BY id",
		"SELECT name, two_factor_policy FROM login_source WHERE name = 'ada'", // Gitea's own backfill has not seen Bo
		`SELECT table_name, column_name, data_type, character_maximum_length, is_nullable FROM information_schema.columns
			WHERE table_schema = 'public' ORDER BY 1, ordinal_position`,
		"SELECT tablename, indexname FROM pg_indexes WHERE schemaname = 'public' ORDER BY 1, 2",
	} {
		theirs.run(sql)
		ours.check(sql, theirs.query(sql))
	}
	if page := site.Visit("/api/v1/users/bo"); !strings.Contains(page, `"login":"bo"`) {
		t.Errorf("after the merge, Gitea answers %s", page)
	}
	repotest.Verify(t, w.repo)
}
