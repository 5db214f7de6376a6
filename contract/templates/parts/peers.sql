-- The trusted ledgers, by route. most is a ledger's credit, difference is the part in use, and away is in transit to it.
CREATE TABLE {{table}}_peers (
  route      TEXT PRIMARY KEY,
  most       INTEGER NOT NULL CHECK (most >= 0),
  fee        INTEGER NOT NULL CHECK (fee >= 0),
  difference INTEGER NOT NULL,
  away       INTEGER NOT NULL CHECK (away >= 0)
) CLOSED;

-- given: trust('acme', 50, 0) by ada

-- Allows moves to and from the ledger at a route, such as acme or hub/acme. credit is how much more it may send than
-- it has received, which limits the loss that its minter can cause here. Each hub on the way is offered the fee.
-- While there is no minter, administrators choose.
-- case: trust('acme', 10, 2) by ada
-- has: {{table}}_peers {"route":"acme","most":10,"fee":2}
-- case: trust('acme', 10, 0) by ben  refuses only the minter
CREATE FUNCTION trust(ledger TEXT, credit INTEGER, offer INTEGER) AS
  REQUIRE (SELECT minter = caller() OR (minter = '' AND may(caller(), 'admin')) FROM {{table}}_about WHERE id = 1)
    ELSE 'only the minter can choose whom to trust';
  REQUIRE ledger <> '' AND ledger NOT IN ('contract', 'key') ELSE 'the route to a ledger must be given, and cannot be contract or key';
  REQUIRE credit >= 0 AND offer >= 0 ELSE 'the credit and the fee must be zero or more';

  IF EXISTS (SELECT 1 FROM {{table}}_peers WHERE route = ledger) THEN
    UPDATE {{table}}_peers SET most = credit, fee = offer WHERE route = ledger;
  ELSE
    INSERT INTO {{table}}_peers (route, most, fee, difference, away) VALUES (ledger, credit, offer, 0, 0);
  END IF;
END;

-- Tells the hub at the end of a route how much each message of this contract pays the hub's carriers, keepers and
-- owner. Three zeros restore the hub's default.
-- case: split('market', 2, 5, 3) by ada
-- emits: send('market', 'split', 2, 5, 3)
-- case: split('market', 2, 5, 3) by ben  refuses only the minter
CREATE FUNCTION split(ledger TEXT, carriers INTEGER, keepers INTEGER, owner INTEGER) AS
  REQUIRE (SELECT minter = caller() OR (minter = '' AND may(caller(), 'admin')) FROM {{table}}_about WHERE id = 1)
    ELSE 'only the minter can choose whom to pay';
  REQUIRE ledger <> '' AND carriers >= 0 AND keepers >= 0 AND owner >= 0 ELSE 'a hub needs a route, and amounts of zero or more';

  LET offer = coalesce((SELECT max(fee) FROM {{table}}_peers), 0);
  SEND ledger.hub.split(carriers, keepers, owner) WITHIN 1 DAY IN ORDER FEE offer;
END;

-- Counts an amount as in transit to a trusted ledger, and returns the fee to offer.
CREATE PRIVATE FUNCTION depart(ledger TEXT, receiver TEXT, amount INTEGER) RETURNS INTEGER AS
  LET offer = (SELECT fee FROM {{table}}_peers WHERE route = ledger);
  REQUIRE offer IS NOT NULL ELSE ledger || ' is not trusted here';
  REQUIRE receiver <> '' ELSE 'the receiver must be given';

  UPDATE {{table}}_peers SET away = away + amount WHERE route = ledger;
  RETURN offer;
END;

-- Returns the route of the caller, which must be this contract in a trusted ledger.
CREATE PRIVATE FUNCTION origin() RETURNS TEXT AS
  LET peer = CALL name();
  LET ledger = substr(caller(), 1, instr(caller() || ':', ':') - 1);
  REQUIRE caller() = ledger || ':' || peer AND EXISTS (SELECT 1 FROM {{table}}_peers WHERE route = ledger)
    ELSE caller() || ' is not trusted here';
  RETURN ledger;
END;

CREATE PRIVATE FUNCTION useCredit(ledger TEXT, amount INTEGER) AS
  LET room = (SELECT most - difference FROM {{table}}_peers WHERE route = ledger);
  REQUIRE amount > 0 ELSE 'the amount must be above zero';
  REQUIRE amount <= room ELSE ledger || ' may bring in only ' || greatest(room, 0) || ' more';
  UPDATE {{table}}_peers SET difference = difference + amount WHERE route = ledger;
END;
