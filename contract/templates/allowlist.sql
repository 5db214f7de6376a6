-- {{name}}: a governor that lets a ledger run only the contracts whose hashes it lists.
-- It takes effect once a founding file or the delegates name it as governor. Contracts that were set earlier stay.
--
-- Nodes call may_set. Only the chair may call the other functions. Whoever sets the contract is the first chair.

CREATE TABLE {{table}}_chair (id INTEGER PRIMARY KEY CHECK (id = 1), name TEXT NOT NULL) CLOSED;

CREATE TABLE {{table}}_sources (contract TEXT, hash BYTES, PRIMARY KEY (contract, hash)) CLOSED;

-- given: setup() by ada
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO {{table}}_chair (id, name) VALUES (1, caller());
END;

-- Reports whether a contract may be set to the source that has this SHA-256 hash.
-- case: may_set('shop', x'1111111111111111111111111111111111111111111111111111111111111111')  answers false
CREATE FUNCTION may_set(which TEXT, digest BYTES) RETURNS BOOLEAN AS
  RETURN EXISTS (SELECT 1 FROM {{table}}_sources WHERE contract IN (which, '*') AND hash = digest);
END;

-- Allows the source with this hash for one contract name, or for every name if the name is '*'.
-- case: allow('shop', x'1111111111111111111111111111111111111111111111111111111111111111') by ada
-- then: may_set('shop', x'1111111111111111111111111111111111111111111111111111111111111111')  answers true
-- then: may_set('bank', x'1111111111111111111111111111111111111111111111111111111111111111')  answers false
-- then: allow('*', x'1111111111111111111111111111111111111111111111111111111111111111') by ada
-- then: may_set('bank', x'1111111111111111111111111111111111111111111111111111111111111111')  answers true
-- case: allow('shop', x'11') by ada  refuses the hash must have 32 bytes
-- case: allow('shop', x'11') by ben  refuses only the chair
CREATE FUNCTION allow(which TEXT, digest BYTES) AS
  CALL checkChair();
  REQUIRE which <> '' ELSE 'the contract must be given';
  REQUIRE length(digest) = 32 ELSE 'the hash must have 32 bytes';
  INSERT INTO {{table}}_sources (contract, hash) VALUES (which, digest);
END;

-- Removes all allowed sources of a name. A contract that is already set stays.
-- case: allow('shop', x'1111111111111111111111111111111111111111111111111111111111111111') by ada
-- then: disallow('shop') by ada
-- then: may_set('shop', x'1111111111111111111111111111111111111111111111111111111111111111')  answers false
-- case: disallow('shop') by ada  refuses no source is allowed for that name
CREATE FUNCTION disallow(which TEXT) AS
  CALL checkChair();
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_sources WHERE contract = which) ELSE 'no source is allowed for that name';
  DELETE FROM {{table}}_sources WHERE contract = which;
END;

-- Makes another person the chair.
-- case: appoint('ben') by ada
-- then: appoint('ada') by ada  refuses only the chair
CREATE FUNCTION appoint(successor TEXT) AS
  CALL checkChair();
  REQUIRE successor <> '' ELSE 'the new chair must be given';
  UPDATE {{table}}_chair SET name = successor WHERE id = 1;
END;

CREATE PRIVATE FUNCTION checkChair() AS
  REQUIRE caller() = (SELECT name FROM {{table}}_chair WHERE id = 1) ELSE 'only the chair can do that';
END;
