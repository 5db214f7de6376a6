-- {{name}}: a governor that lets a ledger run only the contracts whose hashes it lists.
-- It counts once a founding file or the delegates name it as governor. Contracts from before then stay.
--
-- The other functions are for the chair: the person who sets the contract, until they appoint another.

CREATE TABLE {{table}}_chair (id INTEGER PRIMARY KEY CHECK (id = 1), name TEXT NOT NULL) CLOSED;

CREATE TABLE {{table}}_sources (contract TEXT, hash BYTES, PRIMARY KEY (contract, hash)) CLOSED;

-- given: setup() by ada
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO {{table}}_chair (id, name) VALUES (1, caller());
END;

-- Whether a contract may get the source with a SHA-256.
-- case: may_set('shop', x'1111111111111111111111111111111111111111111111111111111111111111')  answers false
CREATE FUNCTION may_set(which TEXT, digest BYTES) RETURNS BOOLEAN AS
  RETURN EXISTS (SELECT 1 FROM {{table}}_sources WHERE contract IN (which, '*') AND hash = digest);
END;

-- Allows a source for a contract, or with '*' under any name.
-- case: allow('shop', x'1111111111111111111111111111111111111111111111111111111111111111') by ada
-- then: may_set('shop', x'1111111111111111111111111111111111111111111111111111111111111111')  answers true
-- then: may_set('bank', x'1111111111111111111111111111111111111111111111111111111111111111')  answers false
-- then: allow('*', x'1111111111111111111111111111111111111111111111111111111111111111') by ada
-- then: may_set('bank', x'1111111111111111111111111111111111111111111111111111111111111111')  answers true
-- case: allow('shop', x'11') by ada  refuses a hash has 32 bytes
-- case: allow('shop', x'11') by ben  refuses only the chair
CREATE FUNCTION allow(which TEXT, digest BYTES) AS
  CALL checkChair();
  REQUIRE which <> '' ELSE 'a contract has a name';
  REQUIRE length(digest) = 32 ELSE 'a hash has 32 bytes';
  INSERT INTO {{table}}_sources (contract, hash) VALUES (which, digest);
END;

-- Takes back all sources of a name. A contract that is already set stays.
-- case: allow('shop', x'1111111111111111111111111111111111111111111111111111111111111111') by ada
-- then: disallow('shop') by ada
-- then: may_set('shop', x'1111111111111111111111111111111111111111111111111111111111111111')  answers false
-- case: disallow('shop') by ada  refuses no source is allowed for that name
CREATE FUNCTION disallow(which TEXT) AS
  CALL checkChair();
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_sources WHERE contract = which) ELSE 'no source is allowed for that name';
  DELETE FROM {{table}}_sources WHERE contract = which;
END;

-- Hands the chair over.
-- case: appoint('ben') by ada
-- then: appoint('ada') by ada  refuses only the chair
CREATE FUNCTION appoint(successor TEXT) AS
  CALL checkChair();
  REQUIRE successor <> '' ELSE 'a chair has a name';
  UPDATE {{table}}_chair SET name = successor WHERE id = 1;
END;

CREATE PRIVATE FUNCTION checkChair() AS
  REQUIRE caller() = (SELECT name FROM {{table}}_chair WHERE id = 1) ELSE 'only the chair can do that';
END;
