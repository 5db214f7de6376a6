-- {{name}}: a shop whose stock never goes below zero, on any branch and after any merge.
--
--   aergo contract test {{name}}.sql
--   aergo contract set {{name}} {{name}}.sql && aergo commit -m "A shop"
--   aergo call {{name}}.deliver pen 10 && aergo call {{name}}.sell pen 3

CREATE TABLE stock (
  item  TEXT PRIMARY KEY,
  count INTEGER NOT NULL DEFAULT 0 CHECK (count >= 0)
);

-- given: stock {"item":"pen","count":5}
-- case: deliver('pen', 10)  answers 15
-- case: deliver('ink', 2)  answers 2
CREATE FUNCTION deliver(what TEXT, amount INTEGER) AS
  REQUIRE amount > 0 ELSE 'the amount must be above zero';
  IF NOT EXISTS (SELECT 1 FROM stock WHERE item = what) THEN
    INSERT INTO stock (item) VALUES (what);
  END IF;
  UPDATE stock SET count = count + amount WHERE item = what;
  RETURN (SELECT count FROM stock WHERE item = what);
END;

-- case: sell('pen', 3)  answers 2
-- case: sell('pen', 6)  refuses count >= 0
-- case: sell('pne', 1)  refuses the shop has no item named pne
CREATE FUNCTION sell(what TEXT, amount INTEGER) AS
  REQUIRE amount > 0 ELSE 'the amount must be above zero';
  REQUIRE EXISTS (SELECT 1 FROM stock WHERE item = what) ELSE 'the shop has no item named ' || what;
  UPDATE stock SET count = count - amount WHERE item = what;
  EMIT sold(what, amount, caller());
  RETURN (SELECT count FROM stock WHERE item = what);
END;
