-- The template coin of aergo 0.3, without its comments. Ledgers that have set it must keep working with today's.

CREATE TABLE coin_about (
  id     INTEGER PRIMARY KEY CHECK (id = 1),
  minter TEXT NOT NULL,
  supply INTEGER NOT NULL CHECK (supply >= 0)
) CLOSED;

CREATE TABLE coin_balances (
  holder  TEXT PRIMARY KEY,
  balance INTEGER NOT NULL CHECK (balance >= 0)
) CLOSED;

CREATE TABLE coin_allowances (
  holder  TEXT,
  agent   TEXT,
  allowed INTEGER NOT NULL CHECK (allowed >= 0),
  PRIMARY KEY (holder, agent)
) CLOSED;

CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO coin_about (id, minter, supply) VALUES (1, caller(), 0);
END;

CREATE FUNCTION name() RETURNS TEXT AS
  RETURN substr(self(), length('contract:') + 1);
END;

CREATE FUNCTION symbol() RETURNS TEXT AS
  LET word = CALL name();
  RETURN upper(word);
END;

CREATE FUNCTION decimals() RETURNS INTEGER AS
  RETURN 0;
END;

CREATE FUNCTION totalSupply() RETURNS INTEGER AS
  RETURN (SELECT supply FROM coin_about WHERE id = 1);
END;

CREATE FUNCTION balanceOf(owner TEXT) RETURNS INTEGER AS
  RETURN coalesce((SELECT balance FROM coin_balances WHERE holder = owner), 0);
END;

CREATE FUNCTION allowance(owner TEXT, spender TEXT) RETURNS INTEGER AS
  RETURN coalesce((SELECT allowed FROM coin_allowances WHERE holder = owner AND agent = spender), 0);
END;

CREATE FUNCTION transfer(receiver TEXT, amount INTEGER) RETURNS BOOLEAN AS
  CALL debit(caller(), amount);
  CALL credit(receiver, amount);
  EMIT Transfer(caller(), receiver, amount);
  RETURN TRUE;
END;

CREATE FUNCTION approve(spender TEXT, amount INTEGER) RETURNS BOOLEAN AS
  REQUIRE spender <> '' ELSE 'a spender has a name';
  REQUIRE amount >= 0 ELSE 'an allowance is zero or more';

  DELETE FROM coin_allowances WHERE holder = caller() AND agent = spender;
  INSERT INTO coin_allowances (holder, agent, allowed) VALUES (caller(), spender, amount);
  EMIT Approval(caller(), spender, amount);
  RETURN TRUE;
END;

CREATE FUNCTION transferFrom(owner TEXT, receiver TEXT, amount INTEGER) RETURNS BOOLEAN AS
  CALL debit(owner, amount);
  LET most = CALL allowance(owner, caller());
  REQUIRE amount <= most ELSE owner || ' has allowed ' || caller() || ' only ' || most;

  UPDATE coin_allowances SET allowed = allowed - amount WHERE holder = owner AND agent = caller();
  CALL credit(receiver, amount);
  EMIT Transfer(owner, receiver, amount);
  RETURN TRUE;
END;

CREATE FUNCTION mint(receiver TEXT, amount INTEGER) RETURNS BOOLEAN AS
  REQUIRE caller() = (SELECT minter FROM coin_about WHERE id = 1) ELSE 'only the minter makes tokens';
  REQUIRE amount > 0 ELSE 'an amount is above zero';

  CALL credit(receiver, amount);
  UPDATE coin_about SET supply = supply + amount WHERE id = 1;
  EMIT Transfer(NULL, receiver, amount);
  RETURN TRUE;
END;

CREATE FUNCTION burn(amount INTEGER) RETURNS BOOLEAN AS
  CALL debit(caller(), amount);
  UPDATE coin_about SET supply = supply - amount WHERE id = 1;
  EMIT Transfer(caller(), NULL, amount);
  RETURN TRUE;
END;

CREATE PRIVATE FUNCTION debit(owner TEXT, amount INTEGER) AS
  REQUIRE owner <> '' ELSE 'an owner has a name';
  REQUIRE amount > 0 ELSE 'an amount is above zero';
  REQUIRE amount <= (SELECT balance FROM coin_balances WHERE holder = owner)
    ELSE owner || ' has less than ' || amount;

  UPDATE coin_balances SET balance = balance - amount WHERE holder = owner;
END;

CREATE PRIVATE FUNCTION credit(receiver TEXT, amount INTEGER) AS
  REQUIRE receiver <> '' ELSE 'a receiver has a name';

  IF EXISTS (SELECT 1 FROM coin_balances WHERE holder = receiver) THEN
    UPDATE coin_balances SET balance = balance + amount WHERE holder = receiver;
  ELSE
    INSERT INTO coin_balances (holder, balance) VALUES (receiver, amount);
  END IF;
END;

CREATE TABLE coin_peers (
  route      TEXT PRIMARY KEY,
  most       INTEGER NOT NULL CHECK (most >= 0),
  fee        INTEGER NOT NULL CHECK (fee >= 0),
  difference INTEGER NOT NULL,
  away       INTEGER NOT NULL CHECK (away >= 0)
) CLOSED;

CREATE FUNCTION trust(ledger TEXT, credit INTEGER, offer INTEGER) AS
  REQUIRE caller() = (SELECT minter FROM coin_about WHERE id = 1) ELSE 'only the minter says whom to trust';
  REQUIRE ledger <> '' AND ledger NOT IN ('contract', 'key') ELSE 'a ledger has a route';
  REQUIRE credit >= 0 AND offer >= 0 ELSE 'a credit and a fee are zero or more';

  IF EXISTS (SELECT 1 FROM coin_peers WHERE route = ledger) THEN
    UPDATE coin_peers SET most = credit, fee = offer WHERE route = ledger;
  ELSE
    INSERT INTO coin_peers (route, most, fee, difference, away) VALUES (ledger, credit, offer, 0, 0);
  END IF;
END;

CREATE FUNCTION move(ledger TEXT, receiver TEXT, amount INTEGER) AS
  LET offer = (SELECT fee FROM coin_peers WHERE route = ledger);
  REQUIRE offer IS NOT NULL ELSE ledger || ' is not trusted here';
  REQUIRE receiver <> '' ELSE 'a receiver has a name';

  CALL burn(amount);
  UPDATE coin_peers SET away = away + amount WHERE route = ledger;
  LET peer = CALL name();
  SEND ledger.peer.receive(receiver, amount) WITHIN 1 HOUR FEE offer
    ON ANSWER moved(ledger, amount)
    ON TIMEOUT returned(ledger, caller(), amount);
END;

CREATE FUNCTION receive(receiver TEXT, amount INTEGER) RETURNS BOOLEAN AS
  LET peer = CALL name();
  LET ledger = substr(caller(), 1, instr(caller() || ':', ':') - 1);
  LET room = (SELECT most - difference FROM coin_peers WHERE route = ledger);
  REQUIRE room IS NOT NULL AND caller() = ledger || ':' || peer ELSE caller() || ' is not trusted here';
  REQUIRE amount > 0 ELSE 'an amount is above zero';
  REQUIRE amount <= room ELSE ledger || ' may bring in only ' || greatest(room, 0) || ' more';

  UPDATE coin_peers SET difference = difference + amount WHERE route = ledger;
  CALL make(receiver, amount);
  RETURN TRUE;
END;

CREATE PRIVATE FUNCTION moved(ledger TEXT, amount INTEGER, _answer ANY) AS
  UPDATE coin_peers SET away = away - amount, difference = difference - amount WHERE route = ledger;
END;

CREATE PRIVATE FUNCTION returned(ledger TEXT, owner TEXT, amount INTEGER, why TEXT) AS
  UPDATE coin_peers SET away = away - amount WHERE route = ledger;
  CALL make(owner, amount);
  EMIT Returned(ledger, owner, amount, why);
END;

CREATE PRIVATE FUNCTION make(receiver TEXT, amount INTEGER) AS
  CALL credit(receiver, amount);
  UPDATE coin_about SET supply = supply + amount WHERE id = 1;
  EMIT Transfer(NULL, receiver, amount);
END;
