-- Tokens that the contract owes wait here until the creditor withdraws them. So a token that refuses to pay one
-- person does not block the others.
CREATE TABLE {{table}}_debts (
  creditor TEXT,
  currency TEXT,
  due      INTEGER NOT NULL CHECK (due > 0),
  PRIMARY KEY (creditor, currency)
) CLOSED;

-- Returns the amount of a token that an owner can withdraw.
-- case: owed('nobody', 'coin')  answers 0
CREATE FUNCTION owed(owner TEXT, token TEXT) RETURNS INTEGER AS
  RETURN coalesce((SELECT due FROM {{table}}_debts WHERE creditor = owner AND currency = token), 0);
END;

-- Pays the caller all that they are owed of a token, and returns the amount.
-- case: withdraw('coin') by nobody  refuses there is nothing to withdraw
CREATE FUNCTION withdraw(token TEXT) RETURNS INTEGER AS
  LET amount = CALL owed(caller(), token);
  REQUIRE amount > 0 ELSE 'there is nothing to withdraw';
  DELETE FROM {{table}}_debts WHERE creditor = caller() AND currency = token;
  EMIT Withdrawn(caller(), token, amount);

  -- A fee on top of the amount would come out of other people's deposits.
  LET before = CALL token.balanceOf(self());
  LET paid = CALL token.transfer(caller(), amount);
  LET after = CALL token.balanceOf(self());
  REQUIRE paid AND before - after = amount ELSE token || ' has not paid out exactly ' || amount;
  RETURN amount;
END;

CREATE PRIVATE FUNCTION owe(owner TEXT, token TEXT, amount INTEGER) AS
  LET before = CALL owed(owner, token);
  DELETE FROM {{table}}_debts WHERE creditor = owner AND currency = token;
  INSERT INTO {{table}}_debts (creditor, currency, due) VALUES (owner, token, before + amount);
END;

-- Collects tokens that the caller has approved. It checks the balance, because a token may return false or keep a
-- fee.
CREATE PRIVATE FUNCTION collect(token TEXT, amount INTEGER) AS
  LET before = CALL token.balanceOf(self());
  LET paid = CALL token.transferFrom(caller(), self(), amount);
  LET after = CALL token.balanceOf(self());
  REQUIRE paid AND after - before = amount ELSE token || ' has not paid in exactly ' || amount;
END;
