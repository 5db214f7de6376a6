package sqledit

import "testing"

func TestHashesLiteral(t *testing.T) {
	t.Parallel()
	for sql, want := range map[string]bool{
		`UPDATE u SET pw = md5('secret' || id)`:                         true,
		`UPDATE u SET pw = pg_catalog."md5" /* salted */ ($$secret$$)`:  true,
		`UPDATE u SET pw = SHA256(convert_to(lower($1), 'UTF8'))`:       true,
		`UPDATE u SET pw = md5((id + 4711)::text)`:                      true,
		`UPDATE u SET pw = md5(p) FROM unnest(ARRAY['secret']) p`:       true,
		`UPDATE u SET pw = md5(pin::text) FROM (VALUES (4711)) v (pin)`: true,
		`UPDATE u SET pw = md5(pin::text) FROM (SELECT 4711 AS pin) v`:  true,
		`UPDATE u SET pw = crypt('secret', salt)`:                       true,
		`UPDATE u SET pw = repeat(md5(lower(name)), 2) WHERE id > 5`:    false,
		`UPDATE u SET md5 = 'none', note = 'md5(1)'`:                    false,
		`INSERT INTO hashes (kind) SELECT 'md5' FROM u`:                 false,
	} {
		if got := HashesLiteral(sql); got != want {
			t.Errorf("HashesLiteral(%s) = %v", sql, got)
		}
	}
}
