-- Moves the caller's tokens to a receiver in another ledger. They come back unless they arrive within an hour.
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
  CALL burn(amount);
  LET offer = CALL depart(ledger, receiver, amount);
  LET peer = CALL name();
  SEND ledger.peer.receive(receiver, amount) WITHIN 1 HOUR FEE offer
    ON ANSWER moved(ledger, amount)
    ON TIMEOUT returned(ledger, caller(), amount);
END;

-- Accepts tokens from this contract in a trusted ledger.
-- case: receive('ben', 5) by ada  refuses ada is not trusted
-- case: receive('ben', 5) from acme  answers true
-- then: balanceOf('ben')  answers 5
-- then: receive('ben', 46) from acme  refuses acme may bring in only 45 more
CREATE FUNCTION receive(receiver TEXT, amount INTEGER) RETURNS BOOLEAN AS
  LET ledger = CALL origin();
  CALL useCredit(ledger, amount);
  CALL make(receiver, amount);
  RETURN TRUE;
END;

-- Neither moved nor returned can refuse, so no tokens stay in transit for ever.
CREATE PRIVATE FUNCTION moved(ledger TEXT, amount INTEGER, _answer ANY) AS
  UPDATE {{table}}_peers SET away = away - amount, difference = difference - amount WHERE route = ledger;
END;

CREATE PRIVATE FUNCTION returned(ledger TEXT, owner TEXT, amount INTEGER, why TEXT) AS
  UPDATE {{table}}_peers SET away = away - amount WHERE route = ledger;
  CALL make(owner, amount);
  EMIT Returned(ledger, owner, amount, why);
END;
