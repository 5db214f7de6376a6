package postgres

import (
	"testing"

	"github.com/jackc/pgx/v5"

	"aergo/internal/test/must"
)

func TestSettingsShapeValues(t *testing.T) {
	const evening = "SELECT timestamptz '2026-02-01 02:30+00'"
	newWorld(t).connect("shop").check(
		"SET TIME ZONE 'america/new_york'; SHOW timezone; "+evening+"::date", "SET; America/New_York; 2026-01-31",
		"SET TIME ZONE INTERVAL '+05:30' HOUR TO MINUTE; SHOW TIME ZONE; "+evening, "SET; <+05:30>-05:30; 2026-02-01 08:00:00+05:30",
		"SET TIME ZONE -2; SHOW timezone; "+evening, "SET; <-02>+02; 2026-02-01 00:30:00-02",
		"BEGIN; SET LOCAL timezone = 'utc+3'; "+evening+"; COMMIT; RESET timezone; "+evening,
		"BEGIN; SET; 2026-01-31 23:30:00-03; COMMIT; RESET; 2026-02-01 02:30:00+00",
		"SET TIME ZONE 'Nowhere'", "22023",
		"SET datestyle = dmy; SET datestyle = iso; SHOW datestyle; SELECT date '01/02/2026'", "SET; SET; ISO, DMY; 2026-02-01",
		"SET intervalstyle = iso_8601; SELECT interval '1 day'", "SET; P1D",
		"SET datestyle = german", "0A000",
		"SET intervalstyle = sql_standard", "0A000",
		"SET extra_float_digits = 0", "0A000",
		"SET transform_null_equals = on", "0A000",
	)
}

func TestSearchPathNeverHidesASchema(t *testing.T) {
	const count = "SELECT count(*) FROM accounts"
	newWorld(t).connect("shop").check(
		"SET search_path = tenant, public; "+count, "SET; 2",
		"CREATE SCHEMA tenant", "CREATE SCHEMA",
		count, "0A000",
		"SET search_path = public, tenant; "+count, "SET; 2",
	)
}

func TestTimeZoneCanBeSetWhenConnecting(t *testing.T) {
	c, err := newWorld(t).dial(func(c *pgx.ConnConfig) { c.RuntimeParams["TimeZone"] = "Asia/Tokyo" })
	must.Do(t, err)
	c.check("SELECT (timestamptz '2026-06-30 20:00+00')::date", "2026-07-01")
}
