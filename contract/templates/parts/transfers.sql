-- A transfer touches the rows of its two holders and no other, so those between strangers run in parallel.
CREATE TABLE {{table}}_balances (
  holder  TEXT PRIMARY KEY,
  balance INTEGER NOT NULL CHECK (balance >= 0)
) CLOSED;

CREATE TABLE {{table}}_allowances (
  holder  TEXT,
  agent   TEXT,
  allowed INTEGER NOT NULL CHECK (allowed >= 0),
  PRIMARY KEY (holder, agent)
) CLOSED;

-- The name of the token, which is that of the contract.
-- case: name()
CREATE FUNCTION name() RETURNS TEXT AS
  RETURN substr(self(), length('contract:') + 1);
END;

-- What stands beside an amount.
-- case: symbol()
CREATE FUNCTION symbol() RETURNS TEXT AS
  LET word = CALL name();
  RETURN upper(word);
END;

-- How many digits of an amount are shown behind the point.
-- case: decimals()  answers 0
CREATE FUNCTION decimals() RETURNS INTEGER AS
  RETURN 0;
END;

-- The sum of all balances.
-- case: totalSupply()  answers 100
CREATE FUNCTION totalSupply() RETURNS INTEGER AS
  RETURN (SELECT supply FROM {{table}}_about WHERE id = 1);
END;

-- What somebody has. A contract has its tokens as contract:NAME.
-- case: balanceOf('ada')  answers 100
-- case: balanceOf('ben')  answers 0
CREATE FUNCTION balanceOf(owner TEXT) RETURNS INTEGER AS
  RETURN coalesce((SELECT balance FROM {{table}}_balances WHERE holder = owner), 0);
END;

-- What a spender may still take from an owner.
-- case: allowance('ada', 'ben')  answers 0
CREATE FUNCTION allowance(owner TEXT, spender TEXT) RETURNS INTEGER AS
  RETURN coalesce((SELECT allowed FROM {{table}}_allowances WHERE holder = owner AND agent = spender), 0);
END;

-- Gives tokens of the caller to a receiver.
-- case: transfer('ben', 30) by ada  answers true
-- emits: Transfer('ada', 'ben', 30)
-- has: {{table}}_balances {"holder":"ada","balance":70}
-- has: {{table}}_balances {"holder":"ben","balance":30}
-- case: transfer('ada', 100) by ada
-- then: balanceOf('ada')  answers 100
-- case: transfer('ben', 101) by ada  refuses ada has less than 101
-- case: transfer('ada', -5) by ben  refuses an amount is above zero
-- case: transfer(NULL, 5) by ada  refuses a receiver has a name
CREATE FUNCTION transfer(receiver TEXT, amount INTEGER) RETURNS BOOLEAN AS
  CALL debit(caller(), amount);
  CALL credit(receiver, amount);
  EMIT Transfer(caller(), receiver, amount);
  RETURN TRUE;
END;

-- Lets a spender take up to an amount from the caller, whatever the spender has taken before. Zero ends that.
-- case: approve('ben', 30) by ada  answers true
-- emits: Approval('ada', 'ben', 30)
-- then: approve('ben', 0) by ada
-- then: allowance('ada', 'ben')  answers 0
-- case: approve('ben', -1) by ada  refuses an allowance is zero or more
CREATE FUNCTION approve(spender TEXT, amount INTEGER) RETURNS BOOLEAN AS
  REQUIRE spender <> '' ELSE 'a spender has a name';
  REQUIRE amount >= 0 ELSE 'an allowance is zero or more';

  DELETE FROM {{table}}_allowances WHERE holder = caller() AND agent = spender;
  INSERT INTO {{table}}_allowances (holder, agent, allowed) VALUES (caller(), spender, amount);
  EMIT Approval(caller(), spender, amount);
  RETURN TRUE;
END;

-- Gives tokens of an owner to a receiver, out of what the owner has allowed the caller.
-- case: approve('ben', 30) by ada
-- then: transferFrom('ada', 'cy', 20) by ben  answers true
-- emits: Transfer('ada', 'cy', 20)
-- then: transferFrom('ada', 'cy', 20) by ben  refuses ada has allowed ben only 10
-- then: transferFrom('ada', 'cy', 1) by cy  refuses ada has allowed cy only 0
CREATE FUNCTION transferFrom(owner TEXT, receiver TEXT, amount INTEGER) RETURNS BOOLEAN AS
  CALL debit(owner, amount);
  LET most = CALL allowance(owner, caller());
  REQUIRE amount <= most ELSE owner || ' has allowed ' || caller() || ' only ' || most;

  UPDATE {{table}}_allowances SET allowed = allowed - amount WHERE holder = owner AND agent = caller();
  CALL credit(receiver, amount);
  EMIT Transfer(owner, receiver, amount);
  RETURN TRUE;
END;

CREATE PRIVATE FUNCTION debit(owner TEXT, amount INTEGER) AS
  REQUIRE owner <> '' ELSE 'an owner has a name';
  REQUIRE amount > 0 ELSE 'an amount is above zero';
  REQUIRE amount <= (SELECT balance FROM {{table}}_balances WHERE holder = owner)
    ELSE owner || ' has less than ' || amount;

  UPDATE {{table}}_balances SET balance = balance - amount WHERE holder = owner;
END;

CREATE PRIVATE FUNCTION credit(receiver TEXT, amount INTEGER) AS
  REQUIRE receiver <> '' ELSE 'a receiver has a name';

  IF EXISTS (SELECT 1 FROM {{table}}_balances WHERE holder = receiver) THEN
    UPDATE {{table}}_balances SET balance = balance + amount WHERE holder = receiver;
  ELSE
    INSERT INTO {{table}}_balances (holder, balance) VALUES (receiver, amount);
  END IF;
END;
