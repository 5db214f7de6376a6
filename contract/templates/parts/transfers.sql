-- A transfer touches only the rows of its two holders, so transfers between unrelated holders run in parallel.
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

-- Returns the name of the token, which is the contract's name.
-- case: name()
CREATE FUNCTION name() RETURNS TEXT AS
  RETURN substr(self(), length('contract:') + 1);
END;

-- Returns the token's symbol: its name in upper case.
-- case: symbol()
CREATE FUNCTION symbol() RETURNS TEXT AS
  LET word = CALL name();
  RETURN upper(word);
END;

-- Returns how many digits of an amount are shown after the decimal point.
-- case: decimals()  answers 0
CREATE FUNCTION decimals() RETURNS INTEGER AS
  RETURN 0;
END;

-- Returns the number of tokens that exist in this ledger.
-- case: totalSupply()  answers 100
CREATE FUNCTION totalSupply() RETURNS INTEGER AS
  RETURN (SELECT supply FROM {{table}}_about WHERE id = 1);
END;

-- Returns an owner's balance. A contract holds tokens as contract:NAME.
-- case: balanceOf('ada')  answers 100
-- case: balanceOf('ben')  answers 0
CREATE FUNCTION balanceOf(owner TEXT) RETURNS INTEGER AS
  RETURN coalesce((SELECT balance FROM {{table}}_balances WHERE holder = owner), 0);
END;

-- Returns the amount that a spender may still take from an owner.
-- case: allowance('ada', 'ben')  answers 0
CREATE FUNCTION allowance(owner TEXT, spender TEXT) RETURNS INTEGER AS
  RETURN coalesce((SELECT allowed FROM {{table}}_allowances WHERE holder = owner AND agent = spender), 0);
END;

-- Transfers the caller's tokens to a receiver.
-- case: transfer('ben', 30) by ada  answers true
-- emits: Transfer('ada', 'ben', 30)
-- has: {{table}}_balances {"holder":"ada","balance":70}
-- has: {{table}}_balances {"holder":"ben","balance":30}
-- case: transfer('ada', 100) by ada
-- then: balanceOf('ada')  answers 100
-- case: transfer('ben', 101) by ada  refuses ada has less than 101
-- case: transfer('ada', -5) by ben  refuses the amount must be above zero
-- case: transfer(NULL, 5) by ada  refuses the receiver must be given
CREATE FUNCTION transfer(receiver TEXT, amount INTEGER) RETURNS BOOLEAN AS
  CALL debit(caller(), amount);
  CALL credit(receiver, amount);
  EMIT Transfer(caller(), receiver, amount);
  RETURN TRUE;
END;

-- Lets a spender take up to an amount from the caller, replacing any earlier allowance. Zero revokes it.
-- case: approve('ben', 30) by ada  answers true
-- emits: Approval('ada', 'ben', 30)
-- then: approve('ben', 0) by ada
-- then: allowance('ada', 'ben')  answers 0
-- case: approve('ben', -1) by ada  refuses the allowance must be zero or more
CREATE FUNCTION approve(spender TEXT, amount INTEGER) RETURNS BOOLEAN AS
  REQUIRE spender <> '' ELSE 'the spender must be given';
  REQUIRE amount >= 0 ELSE 'the allowance must be zero or more';

  DELETE FROM {{table}}_allowances WHERE holder = caller() AND agent = spender;
  INSERT INTO {{table}}_allowances (holder, agent, allowed) VALUES (caller(), spender, amount);
  EMIT Approval(caller(), spender, amount);
  RETURN TRUE;
END;

-- Transfers an owner's tokens to a receiver, and deducts them from the caller's allowance.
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
  REQUIRE owner <> '' ELSE 'the owner must be given';
  REQUIRE amount > 0 ELSE 'the amount must be above zero';
  REQUIRE amount <= (SELECT balance FROM {{table}}_balances WHERE holder = owner)
    ELSE owner || ' has less than ' || amount;

  UPDATE {{table}}_balances SET balance = balance - amount WHERE holder = owner;
END;

CREATE PRIVATE FUNCTION credit(receiver TEXT, amount INTEGER) AS
  REQUIRE receiver <> '' ELSE 'the receiver must be given';

  IF EXISTS (SELECT 1 FROM {{table}}_balances WHERE holder = receiver) THEN
    UPDATE {{table}}_balances SET balance = balance + amount WHERE holder = receiver;
  ELSE
    INSERT INTO {{table}}_balances (holder, balance) VALUES (receiver, amount);
  END IF;
END;
