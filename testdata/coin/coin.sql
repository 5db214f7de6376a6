-- Coins with a price, for the tests of clients.

CREATE TABLE coins (id TEXT PRIMARY KEY, amount INTEGER NOT NULL, price DECIMAL);
CREATE TABLE receipts (id TEXT PRIMARY KEY, scan FILE, mark BYTES);

-- Makes coins for somebody who has none.
-- The answer is their price; */ ends no comment.
CREATE FUNCTION mint(who TEXT, n INTEGER, cost DECIMAL) RETURNS DECIMAL AS
  INSERT INTO coins (id, amount, price) VALUES (who, n, cost);
  EMIT minted(who, n, cost);
  RETURN cost;
END;

-- Tells how many coins somebody has.
CREATE FUNCTION balance(who TEXT) RETURNS INTEGER AS
  RETURN (SELECT amount FROM coins WHERE id = who);
END;

CREATE FUNCTION echo(items LIST) RETURNS LIST AS
  RETURN items;
END;

CREATE FUNCTION keep(paper FILE, stamp BYTES) RETURNS FILE AS
  INSERT INTO receipts (id, scan, mark) VALUES (caller(), paper, stamp);
  RETURN paper;
END;
