-- {{name}}: a hub, which forwards messages between the ledgers that this one links, for a fee and by the votes of its keepers.
-- It has to be set as hub. Whoever sets it is its owner. Without a price and keepers it forwards everything at once.

CREATE TABLE {{table}}_about (
  id       INTEGER PRIMARY KEY CHECK (id = 1),
  owner    TEXT NOT NULL,
  currency TEXT,
  price    INTEGER NOT NULL CHECK (price >= 0)
) CLOSED;

CREATE TABLE {{table}}_keepers (keeper TEXT PRIMARY KEY, weight INTEGER NOT NULL CHECK (weight > 0)) CLOSED;

-- What sponsors have paid in for the messages of a sender, such as shop:coin.
CREATE TABLE {{table}}_credits (
  sender  TEXT,
  sponsor TEXT,
  credit  INTEGER NOT NULL CHECK (credit >= 0),
  PRIMARY KEY (sender, sponsor)
) CLOSED;

-- The messages that have not ended, with the fees that are locked for them.
CREATE TABLE {{table}}_open (
  message    TEXT PRIMARY KEY,
  sender     TEXT NOT NULL,
  sponsor    TEXT,
  locked     INTEGER NOT NULL CHECK (locked >= 0),
  brought_by TEXT NOT NULL,
  forwarded  BOOLEAN NOT NULL
) CLOSED;

-- Who has decided what, and when. The rows stay.
CREATE TABLE {{table}}_votes (
  message  TEXT,
  keeper   TEXT,
  agrees   BOOLEAN NOT NULL,
  weight   INTEGER NOT NULL,
  voted_at INTEGER NOT NULL,
  PRIMARY KEY (message, keeper)
) CLOSED;

-- given: setup() by ada
-- given: contract cash from token
-- given: cash.setup() by ada
-- given: cash.mint('sam', 100) by ada
-- given: cash.approve(self(), 100) by sam
-- case: arrived('m', 'shop:coin', 'acme', 0, 'rita') by aergo.links
-- emits: forward('m', NULL)
-- then: ended('m', 'answered', 'rob') by aergo.links
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO {{table}}_about (id, owner, price) VALUES (1, caller(), 0);
END;

-- given: charge('cash', 10) by ada
-- given: sponsor('shop:coin', 25) by sam
-- given: appoint('kim', 2) by ada
-- given: appoint('lee', 1) by ada

-- Says what a message costs from now on. The token stays the one that was named first.
-- case: charge('cash', 3) by ada
-- case: charge('cash', 3) by sam  refuses only the owner
-- case: charge('gold', 3) by ada  refuses fees are paid in cash
CREATE FUNCTION charge(token TEXT, amount INTEGER) AS
  CALL onlyOwner();
  LET named = coalesce((SELECT currency FROM {{table}}_about WHERE id = 1), token);
  REQUIRE token <> '' AND amount >= 0 ELSE 'a price has a token, and is zero or more';
  REQUIRE token = named ELSE 'fees are paid in ' || named;
  UPDATE {{table}}_about SET currency = token, price = amount WHERE id = 1;
END;

-- Gives a keeper a weight; zero dismisses the keeper. Votes that are cast keep theirs.
-- case: appoint('lee', 4) by ada
-- then: appoint('kim', 0) by ada
-- lacks: {{table}}_keepers {"keeper":"kim"}
CREATE FUNCTION appoint(name TEXT, votes INTEGER) AS
  CALL onlyOwner();
  REQUIRE name <> '' AND votes >= 0 ELSE 'a keeper has a name, and a weight of zero or more';
  DELETE FROM {{table}}_keepers WHERE keeper = name;
  IF votes > 0 THEN
    INSERT INTO {{table}}_keepers (keeper, weight) VALUES (name, votes);
  END IF;
END;

-- Takes tokens of the caller, who has approved them, to pay for the messages of a sender.
-- case: sponsor('shop:coin', 5) by sam
-- has: {{table}}_credits {"sender":"shop:coin","credit":30}
CREATE FUNCTION sponsor(whose TEXT, amount INTEGER) AS
  LET token = (SELECT currency FROM {{table}}_about WHERE id = 1);
  REQUIRE token IS NOT NULL ELSE 'the hub charges nothing';
  REQUIRE whose <> '' AND amount > 0 ELSE 'a sender has a name, and an amount is above zero';

  IF NOT EXISTS (SELECT 1 FROM {{table}}_credits WHERE sender = whose AND sponsor = caller()) THEN
    INSERT INTO {{table}}_credits (sender, sponsor, credit) VALUES (whose, caller(), 0);
  END IF;
  UPDATE {{table}}_credits SET credit = credit + amount WHERE sender = whose AND sponsor = caller();
  CALL collect(token, amount);
END;

-- Lets the caller withdraw what they have paid in for a sender, but for what is locked.
-- case: reclaim('shop:coin') by sam
-- then: withdraw('cash') by sam  answers 25
-- then: reclaim('shop:coin') by sam  refuses you have no credit
CREATE FUNCTION reclaim(whose TEXT) AS
  LET amount = (SELECT credit FROM {{table}}_credits WHERE sender = whose AND sponsor = caller());
  REQUIRE amount > 0 ELSE 'you have no credit for this sender';
  UPDATE {{table}}_credits SET credit = 0 WHERE sender = whose AND sponsor = caller();
  CALL pay(caller(), amount);
END;

-- Locks the fee of a message, and forwards it unless there are keepers.
-- case: arrived('m', 'shop:coin', 'acme', 9, 'rita') by aergo.links  refuses the hub charges 10, and the message offers 9
-- case: arrived('m', 'bank:coin', 'acme', 10, 'rita') by aergo.links  refuses nobody has paid for bank:coin
CREATE PRIVATE FUNCTION arrived(id TEXT, whose TEXT, route TEXT, offer INTEGER, carrier TEXT) AS
  LET fee = (SELECT a.price FROM {{table}}_about a WHERE a.id = 1);
  LET payer = (SELECT sponsor FROM {{table}}_credits WHERE sender = whose AND credit >= fee LIMIT 1);
  REQUIRE offer >= fee ELSE 'the hub charges ' || fee || ', and the message offers ' || offer;
  REQUIRE fee = 0 OR payer IS NOT NULL ELSE 'nobody has paid for ' || whose;

  UPDATE {{table}}_credits SET credit = credit - fee WHERE sender = whose AND sponsor = payer;
  LET isFree = NOT EXISTS (SELECT 1 FROM {{table}}_keepers);
  INSERT INTO {{table}}_open (message, sender, sponsor, locked, brought_by, forwarded)
    VALUES (id, whose, payer, fee, carrier, isFree);
  EMIT Arrived(id, whose, route, fee);
  IF isFree THEN
    CALL "aergo.links".forward(id, NULL);
  END IF;
END;

-- given: arrived('m', 'shop:coin', 'acme', 12, 'rita') by aergo.links

-- A keeper's vote. More than two thirds of all weight forward the message; it is refused once they cannot be had.
-- case: vote('m', TRUE) by kim
-- emits: nothing
-- then: vote('m', TRUE) by kim  refuses you have voted
-- then: vote('m', TRUE) by lee
-- emits: forward('m', 'kim, lee')
-- case: vote('m', FALSE) by lee
-- emits: reject('m', 'lee', 'the keepers of the hub have refused it')
-- has: {{table}}_credits {"sender":"shop:coin","credit":25}
-- then: vote('m', TRUE) by kim  refuses no such message waits
-- case: vote('m', TRUE) by sam  refuses only keepers vote
CREATE FUNCTION vote(id TEXT, yes BOOLEAN) AS
  LET mine = (SELECT weight FROM {{table}}_keepers WHERE keeper = caller());
  REQUIRE mine IS NOT NULL AND yes IS NOT NULL ELSE 'only keepers vote, with true or false';
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_open WHERE message = id AND NOT forwarded) ELSE 'no such message waits for votes';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_votes WHERE message = id AND keeper = caller()) ELSE 'you have voted';
  INSERT INTO {{table}}_votes (message, keeper, agrees, weight, voted_at) VALUES (id, caller(), yes, mine, block_time());

  LET total = (SELECT sum(weight) FROM {{table}}_keepers);
  LET side = 0;
  LET names = NULL;
  FOR v IN (SELECT keeper, weight FROM {{table}}_votes WHERE message = id AND agrees = yes) LOOP
    LET side = side + v.weight;
    LET names = coalesce(names || ', ', '') || v.keeper;
  END LOOP;

  IF yes AND side * 3 > total * 2 THEN
    UPDATE {{table}}_open SET forwarded = TRUE WHERE message = id;
    CALL "aergo.links".forward(id, names);
  ELSEIF NOT yes AND side * 3 >= total THEN
    CALL ended(id, 'refused', NULL);
    CALL "aergo.links".reject(id, names, 'the keepers of the hub have refused it');
  END IF;
END;

-- Pays the fee of a message that is answered: a quarter to each of the two who have carried it and its answer here, a
-- quarter by weight to the keepers who were for it, and the rest to the owner. Any other outcome costs nothing.
-- case: vote('m', TRUE) by kim
-- then: vote('m', TRUE) by lee
-- then: ended('m', 'answered', 'rob') by aergo.links
-- then: owed('rita', 'cash')  answers 2
-- then: owed('rob', 'cash')  answers 2
-- then: owed('kim', 'cash')  answers 1
-- then: owed('ada', 'cash')  answers 5
-- then: ended('m', 'answered', 'rob') by aergo.links
-- then: owed('ada', 'cash')  answers 5
-- case: ended('m', 'timed out', 'rob') by aergo.links
-- has: {{table}}_credits {"sender":"shop:coin","credit":25}
CREATE PRIVATE FUNCTION ended(id TEXT, state TEXT, carrier TEXT) AS
  FOR m IN (SELECT * FROM {{table}}_open WHERE message = id) LOOP
    DELETE FROM {{table}}_open WHERE message = id;
    IF state <> 'answered' THEN
      UPDATE {{table}}_credits SET credit = credit + m.locked WHERE sender = m.sender AND sponsor = m.sponsor;
      RETURN;
    END IF;

    LET quarter = CALL part(m.locked, 1, 4);
    LET rest = m.locked - 2 * quarter;
    LET total = (SELECT sum(weight) FROM {{table}}_votes WHERE message = id AND agrees);
    CALL pay(m.brought_by, quarter);
    CALL pay(carrier, quarter);
    FOR v IN (SELECT keeper, weight FROM {{table}}_votes WHERE message = id AND agrees) LOOP
      LET share = CALL part(quarter, v.weight, total);
      LET rest = rest - share;
      CALL pay(v.keeper, share);
    END LOOP;
    CALL pay((SELECT a.owner FROM {{table}}_about a WHERE a.id = 1), rest);
  END LOOP;
END;

-- Rounds down, and exactly: a quotient has six digits, which may round up.
CREATE PRIVATE FUNCTION part(amount INTEGER, parts INTEGER, whole INTEGER) RETURNS INTEGER AS
  RETURN (amount * parts - amount * parts % whole) / whole;
END;

CREATE PRIVATE FUNCTION pay(receiver TEXT, amount INTEGER) AS
  IF amount > 0 THEN
    CALL owe(receiver, (SELECT currency FROM {{table}}_about WHERE id = 1), amount);
  END IF;
END;

CREATE PRIVATE FUNCTION onlyOwner() AS
  REQUIRE caller() = (SELECT owner FROM {{table}}_about WHERE id = 1) ELSE 'only the owner of the hub does that';
END;

{{payments}}
