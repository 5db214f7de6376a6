-- {{name}}: a token that moves between ledgers without being duplicated or lost.
-- Set it under the same name in each ledger. Tokens are burned where they leave and minted where they arrive, or
-- refunded if they are refused or late. Whoever sets the contract is its minter, and chooses the ledgers that it trusts.

{{token}}

{{peers}}

-- The named payments that have arrived, or that a guarantor has paid in advance. All details of a payment are in
-- the key, so a guarantee with different details neither blocks the payment nor collects it.
CREATE TABLE {{table}}_payments (
  route     TEXT,
  paid_by   TEXT,
  id        TEXT,
  paid_to   TEXT,
  worth     INTEGER,
  guarantor TEXT,
  arrived   BOOLEAN NOT NULL,
  PRIMARY KEY (route, paid_by, id, paid_to, worth)
) CLOSED;

{{moves}}

-- Moves tokens as a named payment, which a guarantor in the other ledger can pay in advance. It has a week to arrive.
-- case: pay('acme', 'rent', 'ben', 30) by ada
-- emits: send('acme', 'receivePayment', 'ada', 'rent', 'ben', 30)
-- then: totalSupply()  answers 70
CREATE FUNCTION pay(ledger TEXT, payment TEXT, receiver TEXT, amount INTEGER) AS
  REQUIRE payment <> '' ELSE 'the payment needs a name';

  CALL burn(amount);
  LET offer = CALL depart(ledger, receiver, amount);
  LET peer = CALL name();
  SEND ledger.peer.receivePayment(caller(), payment, receiver, amount) WITHIN 7 DAYS FEE offer
    ON ANSWER moved(ledger, amount)
    ON TIMEOUT returned(ledger, caller(), amount);
END;

-- Advances a payment that has not arrived yet, from the caller's tokens. The receiver can spend them at once. The
-- payment goes to the caller whenever it arrives. If it never does, the caller bears the loss.
-- case: guarantee('acme', 'eve', 'rent', 'ben', 30) by ada
-- emits: Guaranteed('acme', 'eve', 'rent', 'ada')
-- then: transfer('cy', 30) by ben
-- then: guarantee('acme', 'eve', 'rent', 'ben', 30) by cy  refuses that payment has arrived, or has a guarantor
-- then: receivePayment('eve', 'rent', 'ben', 30) from acme
-- then: balanceOf('ada')  answers 100
-- then: balanceOf('ben')  answers 0
-- case: guarantee('bank', 'eve', 'rent', 'ben', 30) by ada  refuses bank is not trusted
CREATE FUNCTION guarantee(ledger TEXT, payer TEXT, payment TEXT, receiver TEXT, amount INTEGER) AS
  REQUIRE payer <> '' AND payment <> '' ELSE 'the payment and its payer must be given';
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_peers WHERE route = ledger) ELSE ledger || ' is not trusted here';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_payments
      WHERE route = ledger AND paid_by = payer AND id = payment AND paid_to = receiver AND worth = amount)
    ELSE 'that payment has arrived, or has a guarantor';

  CALL transfer(receiver, amount);
  INSERT INTO {{table}}_payments (route, paid_by, id, paid_to, worth, guarantor, arrived)
    VALUES (ledger, payer, payment, receiver, amount, caller(), FALSE);
  EMIT Guaranteed(ledger, payer, payment, caller());
END;

-- Accepts a payment from this contract in a trusted ledger, and returns who gets it: the guarantor, or else the receiver.
-- case: receivePayment('eve', 'rent', 'ben', 30) from acme  answers "ben"
-- then: guarantee('acme', 'eve', 'rent', 'ben', 30) by ada  refuses that payment has arrived
-- then: receivePayment('eve', 'rent', 'ben', 30) from acme  refuses rent has been paid already
-- case: guarantee('acme', 'eve', 'rent', 'ben', 1) by ada
-- then: receivePayment('eve', 'rent', 'ben', 30) from acme  answers "ben"
-- case: receivePayment('eve', 'rent', 'ben', 51) from acme  refuses acme may bring in only 50 more
-- case: receivePayment('eve', 'rent', 'ben', 30) by eve  refuses eve is not trusted
CREATE FUNCTION receivePayment(payer TEXT, payment TEXT, receiver TEXT, amount INTEGER) RETURNS TEXT AS
  LET ledger = CALL origin();
  LET advanced_by = NULL;
  FOR p IN (SELECT * FROM {{table}}_payments
            WHERE route = ledger AND paid_by = payer AND id = payment AND paid_to = receiver AND worth = amount) LOOP
    REQUIRE NOT p.arrived ELSE payment || ' has been paid already';
    LET advanced_by = p.guarantor;
  END LOOP;

  CALL useCredit(ledger, amount);
  DELETE FROM {{table}}_payments WHERE route = ledger AND paid_by = payer AND id = payment AND paid_to = receiver AND worth = amount;
  INSERT INTO {{table}}_payments (route, paid_by, id, paid_to, worth, guarantor, arrived)
    VALUES (ledger, payer, payment, receiver, amount, advanced_by, TRUE);
  CALL make(coalesce(advanced_by, receiver), amount);
  RETURN coalesce(advanced_by, receiver);
END;

CREATE PRIVATE FUNCTION make(receiver TEXT, amount INTEGER) AS
  CALL credit(receiver, amount);
  UPDATE {{table}}_about SET supply = supply + amount WHERE id = 1;
  EMIT Transfer(NULL, receiver, amount);
END;
