-- {{name}}: a token with the functions of ERC-20. Amounts are whole numbers of its smallest unit.
-- Whoever sets the contract is its minter. Only the minter creates tokens, and nobody can take them without an allowance.

CREATE TABLE {{table}}_about (
  id     INTEGER PRIMARY KEY CHECK (id = 1),
  minter TEXT NOT NULL,
  supply INTEGER NOT NULL CHECK (supply >= 0)
) CLOSED;

-- Makes the caller the minter.
-- given: setup() by ada
-- given: mint('ada', 100) by ada
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO {{table}}_about (id, minter, supply) VALUES (1, caller(), 0);
END;

{{transfers}}

-- Creates tokens for a receiver. Only the minter may call it.
-- case: mint('ben', 5) by ada  answers true
-- emits: Transfer(NULL, 'ben', 5)
-- then: totalSupply()  answers 105
-- case: mint('ben', 5) by ben  refuses only the minter can mint tokens
-- case: mint('ada', -5) by ada  refuses the amount must be above zero
CREATE FUNCTION mint(receiver TEXT, amount INTEGER) RETURNS BOOLEAN AS
  REQUIRE caller() = (SELECT minter FROM {{table}}_about WHERE id = 1) ELSE 'only the minter can mint tokens';
  REQUIRE amount > 0 ELSE 'the amount must be above zero';

  CALL credit(receiver, amount);
  UPDATE {{table}}_about SET supply = supply + amount WHERE id = 1;
  EMIT Transfer(NULL, receiver, amount);
  RETURN TRUE;
END;

-- Destroys some of the caller's tokens.
-- case: burn(40) by ada  answers true
-- emits: Transfer('ada', NULL, 40)
-- then: totalSupply()  answers 60
-- case: burn(1) by ben  refuses ben has less than 1
CREATE FUNCTION burn(amount INTEGER) RETURNS BOOLEAN AS
  CALL debit(caller(), amount);
  UPDATE {{table}}_about SET supply = supply - amount WHERE id = 1;
  EMIT Transfer(caller(), NULL, amount);
  RETURN TRUE;
END;
