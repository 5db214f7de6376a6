-- The template hub of aergo 0.3, without its comments. Ledgers that have set it must keep working with today's.

CREATE TABLE hub_about (
  id       INTEGER PRIMARY KEY CHECK (id = 1),
  owner    TEXT NOT NULL,
  currency TEXT,
  price    INTEGER NOT NULL CHECK (price >= 0)
) CLOSED;

CREATE TABLE hub_keepers (keeper TEXT PRIMARY KEY, weight INTEGER NOT NULL CHECK (weight > 0)) CLOSED;

CREATE TABLE hub_credits (
  sender  TEXT,
  sponsor TEXT,
  credit  INTEGER NOT NULL CHECK (credit >= 0),
  PRIMARY KEY (sender, sponsor)
) CLOSED;

CREATE TABLE hub_open (
  message    TEXT PRIMARY KEY,
  sender     TEXT NOT NULL,
  sponsor    TEXT,
  locked     INTEGER NOT NULL CHECK (locked >= 0),
  brought_by TEXT NOT NULL,
  forwarded  BOOLEAN NOT NULL
) CLOSED;

CREATE TABLE hub_votes (
  message  TEXT,
  keeper   TEXT,
  agrees   BOOLEAN NOT NULL,
  weight   INTEGER NOT NULL,
  voted_at INTEGER NOT NULL,
  PRIMARY KEY (message, keeper)
) CLOSED;

CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO hub_about (id, owner, price) VALUES (1, caller(), 0);
END;

CREATE FUNCTION charge(token TEXT, amount INTEGER) AS
  CALL onlyOwner();
  LET named = coalesce((SELECT currency FROM hub_about WHERE id = 1), token);
  REQUIRE token <> '' AND amount >= 0 ELSE 'a price has a token, and is zero or more';
  REQUIRE token = named ELSE 'fees are paid in ' || named;
  UPDATE hub_about SET currency = token, price = amount WHERE id = 1;
END;

CREATE FUNCTION appoint(name TEXT, votes INTEGER) AS
  CALL onlyOwner();
  REQUIRE name <> '' AND votes >= 0 ELSE 'a keeper has a name, and a weight of zero or more';
  DELETE FROM hub_keepers WHERE keeper = name;
  IF votes > 0 THEN
    INSERT INTO hub_keepers (keeper, weight) VALUES (name, votes);
  END IF;
END;

CREATE FUNCTION sponsor(whose TEXT, amount INTEGER) AS
  LET token = (SELECT currency FROM hub_about WHERE id = 1);
  REQUIRE token IS NOT NULL ELSE 'the hub charges nothing';
  REQUIRE whose <> '' AND amount > 0 ELSE 'a sender has a name, and an amount is above zero';

  IF NOT EXISTS (SELECT 1 FROM hub_credits WHERE sender = whose AND sponsor = caller()) THEN
    INSERT INTO hub_credits (sender, sponsor, credit) VALUES (whose, caller(), 0);
  END IF;
  UPDATE hub_credits SET credit = credit + amount WHERE sender = whose AND sponsor = caller();
  CALL collect(token, amount);
END;

CREATE FUNCTION reclaim(whose TEXT) AS
  LET amount = (SELECT credit FROM hub_credits WHERE sender = whose AND sponsor = caller());
  REQUIRE amount > 0 ELSE 'you have no credit for this sender';
  UPDATE hub_credits SET credit = 0 WHERE sender = whose AND sponsor = caller();
  CALL pay(caller(), amount);
END;

CREATE PRIVATE FUNCTION arrived(id TEXT, whose TEXT, route TEXT, offer INTEGER, carrier TEXT) AS
  LET fee = (SELECT a.price FROM hub_about a WHERE a.id = 1);
  LET payer = (SELECT sponsor FROM hub_credits WHERE sender = whose AND credit >= fee LIMIT 1);
  REQUIRE offer >= fee ELSE 'the hub charges ' || fee || ', and the message offers ' || offer;
  REQUIRE fee = 0 OR payer IS NOT NULL ELSE 'nobody has paid for ' || whose;

  UPDATE hub_credits SET credit = credit - fee WHERE sender = whose AND sponsor = payer;
  LET isFree = NOT EXISTS (SELECT 1 FROM hub_keepers);
  INSERT INTO hub_open (message, sender, sponsor, locked, brought_by, forwarded)
    VALUES (id, whose, payer, fee, carrier, isFree);
  EMIT Arrived(id, whose, route, fee);
  IF isFree THEN
    CALL "aergo.links".forward(id, NULL);
  END IF;
END;

CREATE FUNCTION vote(id TEXT, yes BOOLEAN) AS
  LET mine = (SELECT weight FROM hub_keepers WHERE keeper = caller());
  REQUIRE mine IS NOT NULL AND yes IS NOT NULL ELSE 'only keepers vote, with true or false';
  REQUIRE EXISTS (SELECT 1 FROM hub_open WHERE message = id AND NOT forwarded) ELSE 'no such message waits for votes';
  REQUIRE NOT EXISTS (SELECT 1 FROM hub_votes WHERE message = id AND keeper = caller()) ELSE 'you have voted';
  INSERT INTO hub_votes (message, keeper, agrees, weight, voted_at) VALUES (id, caller(), yes, mine, block_time());

  LET total = (SELECT sum(weight) FROM hub_keepers);
  LET side = 0;
  LET names = NULL;
  FOR v IN (SELECT keeper, weight FROM hub_votes WHERE message = id AND agrees = yes) LOOP
    LET side = side + v.weight;
    LET names = coalesce(names || ', ', '') || v.keeper;
  END LOOP;

  IF yes AND side * 3 > total * 2 THEN
    UPDATE hub_open SET forwarded = TRUE WHERE message = id;
    CALL "aergo.links".forward(id, names);
  ELSEIF NOT yes AND side * 3 >= total THEN
    CALL ended(id, 'refused', NULL);
    CALL "aergo.links".reject(id, names, 'the keepers of the hub have refused it');
  END IF;
END;

CREATE PRIVATE FUNCTION ended(id TEXT, state TEXT, carrier TEXT) AS
  FOR m IN (SELECT * FROM hub_open WHERE message = id) LOOP
    DELETE FROM hub_open WHERE message = id;
    IF state <> 'answered' THEN
      UPDATE hub_credits SET credit = credit + m.locked WHERE sender = m.sender AND sponsor = m.sponsor;
      RETURN;
    END IF;

    LET quarter = CALL part(m.locked, 1, 4);
    LET rest = m.locked - 2 * quarter;
    LET total = (SELECT sum(weight) FROM hub_votes WHERE message = id AND agrees);
    CALL pay(m.brought_by, quarter);
    CALL pay(carrier, quarter);
    FOR v IN (SELECT keeper, weight FROM hub_votes WHERE message = id AND agrees) LOOP
      LET share = CALL part(quarter, v.weight, total);
      LET rest = rest - share;
      CALL pay(v.keeper, share);
    END LOOP;
    CALL pay((SELECT a.owner FROM hub_about a WHERE a.id = 1), rest);
  END LOOP;
END;

CREATE PRIVATE FUNCTION part(amount INTEGER, parts INTEGER, whole INTEGER) RETURNS INTEGER AS
  RETURN (amount * parts - amount * parts % whole) / whole;
END;

CREATE PRIVATE FUNCTION pay(receiver TEXT, amount INTEGER) AS
  IF amount > 0 THEN
    CALL owe(receiver, (SELECT currency FROM hub_about WHERE id = 1), amount);
  END IF;
END;

CREATE PRIVATE FUNCTION onlyOwner() AS
  REQUIRE caller() = (SELECT owner FROM hub_about WHERE id = 1) ELSE 'only the owner of the hub does that';
END;

CREATE TABLE hub_debts (
  creditor TEXT,
  currency TEXT,
  due      INTEGER NOT NULL CHECK (due > 0),
  PRIMARY KEY (creditor, currency)
) CLOSED;

CREATE FUNCTION owed(owner TEXT, token TEXT) RETURNS INTEGER AS
  RETURN coalesce((SELECT due FROM hub_debts WHERE creditor = owner AND currency = token), 0);
END;

CREATE FUNCTION withdraw(token TEXT) RETURNS INTEGER AS
  LET amount = CALL owed(caller(), token);
  REQUIRE amount > 0 ELSE 'there is nothing to withdraw';
  DELETE FROM hub_debts WHERE creditor = caller() AND currency = token;
  EMIT Withdrawn(caller(), token, amount);

  -- A fee on top of the amount would come out of what others have paid in.
  LET before = CALL token.balanceOf(self());
  LET paid = CALL token.transfer(caller(), amount);
  LET after = CALL token.balanceOf(self());
  REQUIRE paid AND before - after = amount ELSE token || ' has not paid out exactly ' || amount;
  RETURN amount;
END;

CREATE PRIVATE FUNCTION owe(owner TEXT, token TEXT, amount INTEGER) AS
  LET before = CALL owed(owner, token);
  DELETE FROM hub_debts WHERE creditor = owner AND currency = token;
  INSERT INTO hub_debts (creditor, currency, due) VALUES (owner, token, before + amount);
END;

CREATE PRIVATE FUNCTION collect(token TEXT, amount INTEGER) AS
  LET before = CALL token.balanceOf(self());
  LET paid = CALL token.transferFrom(caller(), self(), amount);
  LET after = CALL token.balanceOf(self());
  REQUIRE paid AND after - before = amount ELSE token || ' has not paid in exactly ' || amount;
END;
