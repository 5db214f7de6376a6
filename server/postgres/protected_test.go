package postgres

import (
	"errors"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"aergo/internal/test/must"
	"aergo/internal/test/repotest"
	"aergo/ops/proposal"
)

func TestProtectedBranchTakesNoCommitAndStrandsNone(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop:master")
	c.run("CREATE TABLE purses (id int PRIMARY KEY, coins int)")
	w.commit()
	c.run("INSERT INTO purses VALUES (1, 5)")
	_, err := w.repo.SetRule(t.Context(), proposal.RuleRequest{Branch: "master", Approvals: 1})
	must.Do(t, err)
	c.check("INSERT INTO purses VALUES (2, 7)", "42501", "SELECT sum(coins) FROM purses", "5")

	// What came before the rule goes the way that the hint of aergo commit names.
	repotest.CheckoutNew(t, w.repo, "proposed")
	w.commit()
	w.connect("shop:proposed").check("SELECT sum(coins) FROM purses", "5")
}

func TestHintOfARevisionNamesAWritableAddress(t *testing.T) {
	w := newWorld(t)
	c := w.connect("shop@master")
	_, err := c.Exec(t.Context(), "CREATE TABLE purses (id int PRIMARY KEY)")
	if e, ok := errors.AsType[*pgconn.PgError](err); !ok || e.Hint != "connect to shop:BRANCH" {
		t.Error(err)
	}
}
