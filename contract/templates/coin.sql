-- {{name}}: a token that moves between ledgers, and neither doubles nor vanishes on its way.
-- Each ledger has it under the same name. What leaves one is burnt there, and made anew where it arrives, or here again
-- if it is refused or comes too late. Whoever sets the contract is its minter, and says which ledgers it trusts.

{{token}}

-- The other ledgers, by their routes. The difference is what has come from one, less what has arrived there.
CREATE TABLE {{table}}_peers (
  route      TEXT PRIMARY KEY,
  most       INTEGER NOT NULL CHECK (most >= 0),
  fee        INTEGER NOT NULL CHECK (fee >= 0),
  difference INTEGER NOT NULL,
  away       INTEGER NOT NULL CHECK (away >= 0)
) CLOSED;

-- given: trust('acme', 50, 0) by ada

-- Lets tokens move to and from the ledger of a route, such as acme or hub/acme. It may bring in so many more than it has
-- been given, which is all that its minter can cost this ledger. Each hub on the way is offered the fee.
-- case: trust('acme', 10, 2) by ada
-- has: {{table}}_peers {"route":"acme","most":10,"fee":2}
-- case: trust('acme', 10, 0) by ben  refuses only the minter
CREATE FUNCTION trust(ledger TEXT, credit INTEGER, offer INTEGER) AS
  REQUIRE caller() = (SELECT minter FROM {{table}}_about WHERE id = 1) ELSE 'only the minter says whom to trust';
  REQUIRE ledger <> '' AND ledger NOT IN ('contract', 'key') ELSE 'a ledger has a route';
  REQUIRE credit >= 0 AND offer >= 0 ELSE 'a credit and a fee are zero or more';

  IF EXISTS (SELECT 1 FROM {{table}}_peers WHERE route = ledger) THEN
    UPDATE {{table}}_peers SET most = credit, fee = offer WHERE route = ledger;
  ELSE
    INSERT INTO {{table}}_peers (route, most, fee, difference, away) VALUES (ledger, credit, offer, 0, 0);
  END IF;
END;

-- Moves tokens of the caller to a receiver in another ledger. They come back unless they arrive within an hour.
-- case: move('acme', 'ben', 30) by ada
-- emits: send('acme', 'receive', 'ben', 30)
-- then: totalSupply()  answers 70
-- then: moved('acme', 30, TRUE) by aergo.links
-- has: {{table}}_peers {"route":"acme","difference":-30,"away":0}
-- case: move('acme', 'ben', 30) by ada
-- then: returned('acme', 'ada', 30, 'the deadline has passed') by aergo.links
-- then: balanceOf('ada')  answers 100
-- case: move('bank', 'ben', 30) by ada  refuses bank is not trusted
CREATE FUNCTION move(ledger TEXT, receiver TEXT, amount INTEGER) AS
  LET offer = (SELECT fee FROM {{table}}_peers WHERE route = ledger);
  REQUIRE offer IS NOT NULL ELSE ledger || ' is not trusted here';
  REQUIRE receiver <> '' ELSE 'a receiver has a name';

  CALL burn(amount);
  UPDATE {{table}}_peers SET away = away + amount WHERE route = ledger;
  LET peer = CALL name();
  SEND ledger.peer.receive(receiver, amount) WITHIN 1 HOUR FEE offer
    ON ANSWER moved(ledger, amount)
    ON TIMEOUT returned(ledger, caller(), amount);
END;

-- Takes tokens that this contract sends from a trusted ledger.
-- case: receive('ben', 5) by ada  refuses ada is not trusted
-- case: receive('ben', 5) from acme  answers true
-- then: balanceOf('ben')  answers 5
-- then: receive('ben', 46) from acme  refuses acme may bring in only 45 more
CREATE FUNCTION receive(receiver TEXT, amount INTEGER) RETURNS BOOLEAN AS
  LET peer = CALL name();
  LET ledger = substr(caller(), 1, instr(caller() || ':', ':') - 1);
  LET room = (SELECT most - difference FROM {{table}}_peers WHERE route = ledger);
  REQUIRE room IS NOT NULL AND caller() = ledger || ':' || peer ELSE caller() || ' is not trusted here';
  REQUIRE amount > 0 ELSE 'an amount is above zero';
  REQUIRE amount <= room ELSE ledger || ' may bring in only ' || greatest(room, 0) || ' more';

  UPDATE {{table}}_peers SET difference = difference + amount WHERE route = ledger;
  CALL make(receiver, amount);
  RETURN TRUE;
END;

-- Neither handler can refuse, so no tokens stay away for ever.
CREATE PRIVATE FUNCTION moved(ledger TEXT, amount INTEGER, _answer ANY) AS
  UPDATE {{table}}_peers SET away = away - amount, difference = difference - amount WHERE route = ledger;
END;

CREATE PRIVATE FUNCTION returned(ledger TEXT, owner TEXT, amount INTEGER, why TEXT) AS
  UPDATE {{table}}_peers SET away = away - amount WHERE route = ledger;
  CALL make(owner, amount);
  EMIT Returned(ledger, owner, amount, why);
END;

CREATE PRIVATE FUNCTION make(receiver TEXT, amount INTEGER) AS
  CALL credit(receiver, amount);
  UPDATE {{table}}_about SET supply = supply + amount WHERE id = 1;
  EMIT Transfer(NULL, receiver, amount);
END;
