-- {{name}}: an order book for any two tokens (ERC-20). The best price trades first, and at one price the oldest order.
-- Only members with the Directory role trader may trade. They first approve contract:{{name}} for the tokens that they
-- pay, and withdraw the tokens that they get. A price is the cost of one unit of the asset, in units of the money token.

-- An order is keyed by its trader and the name that the trader gives it. turn is its position in the queue at its price.
CREATE TABLE {{table}}_orders (
  trader   TEXT,
  id       TEXT,
  side     TEXT NOT NULL CHECK (side IN ('buy', 'sell')),
  goods    TEXT NOT NULL,
  currency TEXT NOT NULL,
  rate     INTEGER NOT NULL CHECK (rate > 0),
  unfilled INTEGER NOT NULL CHECK (unfilled >= 0),
  turn     INTEGER NOT NULL,
  PRIMARY KEY (trader, id)
) CLOSED;

-- given: contract coin from token
-- given: contract tin from token
-- given: coin.setup() by ada
-- given: tin.setup() by ada
-- given: coin.mint('ada', 100) by ada
-- given: tin.mint('ben', 10) by ada
-- given: tin.mint('cy', 10) by ada
-- given: coin.approve(self(), 100) by ada
-- given: tin.approve(self(), 10) by ben
-- given: tin.approve(self(), 10) by cy
-- given: member ada {"roles":["trader"]}
-- given: member ben {"roles":["trader"]}
-- given: member cy {"roles":["trader"]}

-- Buys a quantity of an asset at the sellers' prices, up to the given price. Returns the unfilled quantity, which
-- stays in the book under the given name.
-- case: sell('dear', 'tin', 2, 'coin', 6) by ben
-- then: sell('first', 'tin', 2, 'coin', 5) by cy
-- then: sell('second', 'tin', 2, 'coin', 5) by ben
-- then: buy('a', 'tin', 3, 'coin', 9) by ada  answers 0
-- emits: Traded('ada', 'cy', 'tin', 2, 'coin', 5)
-- emits: Traded('ada', 'ben', 'tin', 1, 'coin', 5)
-- has: {{table}}_orders {"id":"second","unfilled":1}
-- then: coin.balanceOf('ada')  answers 85
-- then: buy('b', 'tin', 3, 'coin', 5) by ada  answers 2
-- then: withdraw('tin') by ada  answers 4
-- then: withdraw('coin') by ben  answers 10
-- case: buy('a', 'tin', 1, 'coin', 5) by eve  refuses only those with the role trader
-- case: buy('a', 'tin', -1, 'coin', -5) by ada  refuses quantity and price must be above zero
-- case: buy('a', 'tin', 21, 'coin', 5) by ada  refuses ada has less than 105
CREATE FUNCTION buy(name TEXT, asset TEXT, quantity INTEGER, money TEXT, price INTEGER) RETURNS INTEGER AS
  CALL admit(name, asset, quantity, money, price);

  LET rest = quantity;
  LET cost = 0;
  FOR o IN (SELECT * FROM {{table}}_orders WHERE goods = asset AND currency = money AND side = 'sell'
            AND rate <= price ORDER BY rate, turn LIMIT 50) LOOP
    LET traded = CALL fill(o.trader, o.id, least(rest, o.unfilled));
    LET rest = rest - traded;
    LET cost = cost + traded * o.rate;
  END LOOP;

  CALL queue(name, 'buy', asset, rest, money, price);
  CALL collect(money, cost + rest * price);
  RETURN rest;
END;

-- Sells a quantity of an asset at the buyers' prices, down to the given price. Returns the unfilled quantity, which
-- stays in the book under the given name.
-- case: buy('low', 'tin', 2, 'coin', 4) by ada
-- then: buy('high', 'tin', 2, 'coin', 6) by ada
-- then: sell('a', 'tin', 3, 'coin', 5) by ben  answers 1
-- emits: Traded('ada', 'ben', 'tin', 2, 'coin', 6)
-- then: sell('a', 'tin', 1, 'coin', 7) by ben  refuses you have an order a already
-- then: owed('ben', 'coin')  answers 12
CREATE FUNCTION sell(name TEXT, asset TEXT, quantity INTEGER, money TEXT, price INTEGER) RETURNS INTEGER AS
  CALL admit(name, asset, quantity, money, price);

  LET rest = quantity;
  FOR o IN (SELECT * FROM {{table}}_orders WHERE goods = asset AND currency = money AND side = 'buy'
            AND rate >= price ORDER BY rate DESC, turn LIMIT 50) LOOP
    LET traded = CALL fill(o.trader, o.id, least(rest, o.unfilled));
    LET rest = rest - traded;
  END LOOP;

  CALL queue(name, 'sell', asset, rest, money, price);
  CALL collect(asset, quantity);
  RETURN rest;
END;

-- Cancels one of the caller's orders. The caller can then withdraw the tokens for its unfilled part.
-- case: buy('a', 'tin', 3, 'coin', 5) by ada
-- then: sell('b', 'tin', 1, 'coin', 5) by ben
-- then: cancel('a') by ben  refuses you have no such order
-- then: cancel('a') by ada
-- then: withdraw('coin') by ada  answers 10
CREATE FUNCTION cancel(name TEXT) AS
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_orders WHERE trader = caller() AND id = name)
    ELSE 'you have no such order';

  CALL remove(caller(), name);
END;

CREATE PRIVATE FUNCTION admit(name TEXT, asset TEXT, quantity INTEGER, money TEXT, price INTEGER) AS
  REQUIRE has_role(caller(), 'trader') ELSE 'only those with the role trader can place orders';
  REQUIRE name <> '' ELSE 'the order needs a name';
  REQUIRE asset <> money ELSE 'asset and money must be different tokens';
  REQUIRE quantity > 0 AND price > 0 ELSE 'quantity and price must be above zero';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_orders WHERE trader = caller() AND id = name)
    ELSE 'you have an order ' || name || ' already';
END;

-- Trades a quantity between the caller and an order in the book, and returns the quantity traded. If the order's
-- owner has lost the role trader, the order is cancelled instead.
-- given: sell('old', 'tin', 2, 'coin', 5) by cy
-- given: member cy
-- case: buy('a', 'tin', 1, 'coin', 5) by ada  answers 1
-- emits: Cancelled('cy', 'old')
-- then: withdraw('tin') by cy  answers 2
CREATE PRIVATE FUNCTION fill(owner TEXT, name TEXT, quantity INTEGER) RETURNS INTEGER AS
  IF quantity = 0 THEN
    RETURN 0;
  ELSEIF NOT has_role(owner, 'trader') THEN
    CALL remove(owner, name);
    RETURN 0;
  END IF;

  FOR o IN (SELECT * FROM {{table}}_orders WHERE trader = owner AND id = name) LOOP
    LET buyer = iif(o.side = 'buy', owner, caller());
    LET seller = iif(o.side = 'buy', caller(), owner);
    CALL owe(buyer, o.goods, quantity);
    CALL owe(seller, o.currency, quantity * o.rate);
    EMIT Traded(buyer, seller, o.goods, quantity, o.currency, o.rate);
  END LOOP;
  UPDATE {{table}}_orders SET unfilled = unfilled - quantity WHERE trader = owner AND id = name;
  DELETE FROM {{table}}_orders WHERE trader = owner AND id = name AND unfilled = 0;
  RETURN quantity;
END;

-- Queues the unfilled part of an order behind the others at its price. It refuses if the order could still trade.
CREATE PRIVATE FUNCTION queue(name TEXT, wish TEXT, asset TEXT, quantity INTEGER, money TEXT, price INTEGER) AS
  IF quantity = 0 THEN
    RETURN;
  END IF;

  LET bid = (SELECT max(rate) FROM {{table}}_orders WHERE goods = asset AND currency = money AND side = 'buy');
  LET ask = (SELECT min(rate) FROM {{table}}_orders WHERE goods = asset AND currency = money AND side = 'sell');
  REQUIRE iif(wish = 'buy', ask IS NULL OR price < ask, bid IS NULL OR price > bid)
    ELSE 'an order can trade with at most 50 others: place smaller ones';

  LET last = (SELECT max(turn) FROM {{table}}_orders
              WHERE goods = asset AND currency = money AND side = wish AND rate = price);
  INSERT INTO {{table}}_orders (trader, id, side, goods, currency, rate, unfilled, turn)
    VALUES (caller(), name, wish, asset, money, price, quantity, coalesce(last, 0) + 1);
  EMIT Placed(caller(), name, wish, asset, quantity, money, price);
END;

CREATE PRIVATE FUNCTION remove(owner TEXT, name TEXT) AS
  FOR o IN (SELECT * FROM {{table}}_orders WHERE trader = owner AND id = name) LOOP
    IF o.side = 'buy' THEN
      CALL owe(owner, o.currency, o.unfilled * o.rate);
    ELSE
      CALL owe(owner, o.goods, o.unfilled);
    END IF;
  END LOOP;
  DELETE FROM {{table}}_orders WHERE trader = owner AND id = name;
  EMIT Cancelled(owner, name);
END;

{{payments}}
