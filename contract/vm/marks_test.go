package vm

import "testing"

func TestTryCatchesWhatItBreaks(t *testing.T) {
	w := newWorld(t)
	w.set("c", 2, `CREATE TABLE people (id TEXT PRIMARY KEY, mail TEXT UNIQUE, n INTEGER CHECK (n >= 0));
CREATE TABLE pets (id TEXT PRIMARY KEY, owner TEXT REFERENCES people);
CREATE FUNCTION fill() AS INSERT INTO people (id, mail, n) VALUES ('a', 'a@', 0), ('b', 'b@', 0); END;
CREATE FUNCTION orphan() AS
  INSERT INTO pets (id, owner) VALUES ('rex', 'a');
  TRY DELETE FROM people WHERE id = 'a'; CATCH RETURN 'caught'; END TRY;
END;
CREATE FUNCTION twice() AS
  UPDATE people SET n = 1 WHERE id = 'a';
  UPDATE people SET mail = 'new@' WHERE id = 'b';
  TRY UPDATE people SET mail = 'new@' WHERE id = 'a'; CATCH RETURN 'caught'; END TRY;
END;
CREATE FUNCTION mended() AS
  UPDATE people SET n = -1 WHERE id = 'a';
  TRY UPDATE people SET n = 2 WHERE id = 'b'; CATCH RETURN 'caught'; END TRY;
  UPDATE people SET n = 3 WHERE id = 'a';
  RETURN (SELECT sum(n) FROM people);
END;`)
	w.answers("null", "c.fill")

	w.answers(`"caught"`, "c.orphan")
	w.answers(`"caught"`, "c.twice")
	w.answers("5", "c.mended")
}
