-- {{name}}: an escrow, which holds a payer's tokens until the payer, the payee or their arbiter decides who gets them.
-- It works with any ERC-20 token. The payer must first approve contract:{{name}} to spend the tokens.

-- A deal is keyed by its payer and the name that the payer gives it. Settled deals are kept, so that no name is used twice.
CREATE TABLE {{table}}_deals (
  paid_by    TEXT,
  name       TEXT,
  meant_for  TEXT NOT NULL,
  judged_by  TEXT NOT NULL,
  currency   TEXT NOT NULL,
  held       INTEGER NOT NULL CHECK (held > 0),
  deadline   INTEGER NOT NULL,
  settled_to TEXT,
  PRIMARY KEY (paid_by, name)
) CLOSED;

-- given: contract coin from token
-- given: coin.setup() by ada
-- given: coin.mint('ada', 100) by ada
-- given: coin.approve(self(), 100) by ada
-- given: deposit('bike', 'ben', 'coin', 60, 'cy', 30) by ada

-- Holds the caller's tokens for a payee. The caller may take them back if the deal outlasts the given number of days.
-- case: deposit('bell', 'ben', 'coin', 5, 'cy', 30) by ada
-- emits: Deposited('ada', 'bell', 'ben', 'coin', 5)
-- then: coin.balanceOf(self())  answers 65
-- case: deposit('bike', 'ben', 'coin', 5, 'cy', 30) by ada  refuses you have a deal bike already
-- case: deposit('car', 'ben', 'coin', 41, 'cy', 30) by ada  refuses ada has less than 41
-- case: deposit('bell', 'ben', 'coin', 0, 'cy', 30) by ada  refuses the amount must be above zero
-- case: deposit('bell', 'ben', 'coin', 5, 'ada', 30) by ada  refuses three different people
CREATE FUNCTION deposit(deal TEXT, payee TEXT, token TEXT, amount INTEGER, arbiter TEXT, days INTEGER) AS
  REQUIRE deal <> '' AND payee <> '' AND arbiter <> '' ELSE 'the deal, its payee and its arbiter must be given';
  REQUIRE caller() NOT IN (payee, arbiter) AND payee <> arbiter ELSE 'payer, payee and arbiter must be three different people';
  REQUIRE amount > 0 ELSE 'the amount must be above zero';
  REQUIRE days BETWEEN 1 AND 3650 ELSE 'a deal must last 1 to 3650 days';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_deals WHERE paid_by = caller() AND name = deal)
    ELSE 'you have a deal ' || deal || ' already';

  INSERT INTO {{table}}_deals (paid_by, name, meant_for, judged_by, currency, held, deadline)
    VALUES (caller(), deal, payee, arbiter, token, amount, block_time() + days * 86400000);
  EMIT Deposited(caller(), deal, payee, token, amount);
  CALL collect(token, amount);
END;

-- Settles a deal in favour of a receiver, who can then withdraw. The payer can award the tokens to the payee, the
-- payee to the payer, and the arbiter to either. After the deadline the payer can also take them back.
-- The call repeats the token and amount, because after a merge the name could refer to a different deal.
-- case: settle('ada', 'bike', 'ben', 'coin', 60) by ada
-- emits: Settled('ada', 'bike', 'ben')
-- then: settle('ada', 'bike', 'ada', 'coin', 60) by cy  refuses there is no such open deal
-- then: withdraw('coin') by ben  answers 60
-- then: coin.balanceOf('ben')  answers 60
-- case: settle('ada', 'bike', 'ada', 'coin', 60) by ben
-- case: settle('ada', 'bike', 'ada', 'coin', 60) by cy
-- case: settle('ada', 'bike', 'ada', 'coin', 60) by ada after 29 days  refuses you are not allowed to settle the deal for this receiver
-- then: settle('ada', 'bike', 'ada', 'coin', 60) by ada after 1 day
-- case: settle('ada', 'bike', 'ben', 'coin', 60) by ben after 30 days  refuses you are not allowed to settle the deal for this receiver
-- case: settle('ada', 'bike', 'ben', 'coin', 60) by eve  refuses you are not allowed to settle the deal for this receiver
-- case: settle('ada', 'bike', 'cy', 'coin', 60) by cy  refuses the receiver must be the payer or the payee
-- case: settle('ada', 'bike', 'ada', 'coin', 1) by ben  refuses there is no such open deal
CREATE FUNCTION settle(payer TEXT, deal TEXT, receiver TEXT, token TEXT, amount INTEGER) AS
  FOR d IN (SELECT * FROM {{table}}_deals WHERE paid_by = payer AND name = deal
            AND currency = token AND held = amount AND settled_to IS NULL) LOOP
    REQUIRE receiver IN (payer, d.meant_for) ELSE 'the receiver must be the payer or the payee';
    LET gives_way = caller() IN (payer, d.meant_for) AND caller() <> receiver;
    LET takes_back = caller() = payer AND block_time() >= d.deadline;
    REQUIRE gives_way OR takes_back OR caller() = d.judged_by ELSE 'you are not allowed to settle the deal for this receiver';

    UPDATE {{table}}_deals SET settled_to = receiver WHERE paid_by = payer AND name = deal;
    CALL owe(receiver, token, amount);
    EMIT Settled(payer, deal, receiver);
    RETURN;
  END LOOP;
  REQUIRE FALSE ELSE 'there is no such open deal';
END;

{{payments}}
