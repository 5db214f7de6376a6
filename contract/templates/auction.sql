-- {{name}}: an auction of unique items (ERC-721) for tokens (ERC-20), in which the highest bid wins.
-- It holds the item and the highest bid. Sellers and bidders must first approve contract:{{name}} to take them.

-- A lot is keyed by its item, so a bid is for the same item on every branch. The seller is the leader until the first bid.
CREATE TABLE {{table}}_lots (
  origin   TEXT,
  id       TEXT,
  seller   TEXT NOT NULL,
  currency TEXT NOT NULL,
  minimum  INTEGER NOT NULL CHECK (minimum > 0),
  leader   TEXT NOT NULL,
  held     INTEGER NOT NULL CHECK (held >= 0),
  ends     INTEGER NOT NULL,
  PRIMARY KEY (origin, id)
) CLOSED;

-- given: contract coin from token
-- given: contract zoo from items
-- given: coin.setup() by ada
-- given: zoo.setup() by ada
-- given: coin.mint('ben', 100) by ada
-- given: coin.mint('cy', 100) by ada
-- given: coin.approve(self(), 100) by ben
-- given: coin.approve(self(), 100) by cy
-- given: zoo.mint('ada', 'owl', 'a picture of an owl') by ada
-- given: zoo.setApprovalForAll(self(), TRUE) by ada

-- Takes an item from the caller and auctions it for the given number of hours. The reserve is the lowest allowed bid.
-- case: offer('zoo', 'owl', 'coin', 10, 24) by ada
-- emits: Offered('zoo', 'owl', 'ada', 'coin', 10)
-- then: zoo.balanceOf(self())  answers 1
-- case: offer('zoo', 'owl', 'coin', 10, 24) by ben  refuses only the owner of the item can sell it
-- case: offer('zoo', 'owl', 'coin', 0, 24) by ada  refuses the reserve must be above zero
-- case: offer('zoo', 'owl', 'coin', 10, 721) by ada  refuses an auction must last 1 to 720 hours
CREATE FUNCTION offer(collection TEXT, item TEXT, token TEXT, reserve INTEGER, hours INTEGER) AS
  REQUIRE token <> '' ELSE 'the token must be given';
  REQUIRE reserve > 0 ELSE 'the reserve must be above zero';
  REQUIRE hours BETWEEN 1 AND 720 ELSE 'an auction must last 1 to 720 hours';
  LET owner = CALL collection.ownerOf(item);
  REQUIRE owner = caller() ELSE 'only the owner of the item can sell it';

  INSERT INTO {{table}}_lots (origin, id, seller, currency, minimum, leader, held, ends)
    VALUES (collection, item, caller(), token, reserve, caller(), 0, block_time() + hours * 3600000);
  EMIT Offered(collection, item, caller(), token, reserve);
  CALL hand(collection, item, caller(), self());
END;

-- given: offer('zoo', 'owl', 'coin', 10, 24) by ada

-- Bids for an item and collects the amount from the caller. The previous leader can then withdraw their bid.
-- case: bid('zoo', 'owl', 'coin', 10) by ben
-- emits: Bid('zoo', 'owl', 'ben', 10)
-- then: bid('zoo', 'owl', 'coin', 10) by cy  refuses the lowest bid is 11
-- then: bid('zoo', 'owl', 'coin', 11) by cy
-- then: withdraw('coin') by ben  answers 10
-- then: withdraw('coin') by cy  refuses there is nothing to withdraw
-- case: bid('zoo', 'owl', 'coin', 9) by ben  refuses the lowest bid is 10
-- case: bid('zoo', 'owl', 'coin', 10) by ben after 24 hours  refuses the auction is over
-- case: bid('zoo', 'owl', 'tin', 10) by ben  refuses the item is not offered for this token
CREATE FUNCTION bid(collection TEXT, item TEXT, token TEXT, amount INTEGER) AS
  FOR lot IN (SELECT * FROM {{table}}_lots WHERE origin = collection AND id = item AND currency = token) LOOP
    REQUIRE block_time() < lot.ends ELSE 'the auction is over';
    REQUIRE amount >= lot.minimum ELSE 'the lowest bid is ' || lot.minimum;

    IF lot.held > 0 THEN
      CALL owe(lot.leader, token, lot.held);
    END IF;
    UPDATE {{table}}_lots SET leader = caller(), held = amount, minimum = amount + 1
      WHERE origin = collection AND id = item;
    EMIT Bid(collection, item, caller(), amount);
    CALL collect(token, amount);
    RETURN;
  END LOOP;
  REQUIRE FALSE ELSE 'the item is not offered for this token';
END;

-- Lets the seller withdraw the highest bid of an auction that is over. Anybody may call it.
-- case: bid('zoo', 'owl', 'coin', 30) by ben
-- then: finish('zoo', 'owl') by ada  refuses the auction is not over, or does not exist
-- then: finish('zoo', 'owl') by ada after 24 hours
-- emits: Sold('zoo', 'owl', 'ben', 30)
-- then: finish('zoo', 'owl') by ada
-- then: withdraw('coin') by ada  answers 30
CREATE FUNCTION finish(collection TEXT, item TEXT) AS
  REQUIRE block_time() >= (SELECT ends FROM {{table}}_lots WHERE origin = collection AND id = item)
    ELSE 'the auction is not over, or does not exist';

  FOR lot IN (SELECT * FROM {{table}}_lots WHERE origin = collection AND id = item AND held > 0) LOOP
    UPDATE {{table}}_lots SET held = 0 WHERE origin = collection AND id = item;
    CALL owe(lot.seller, lot.currency, lot.held);
    EMIT Sold(collection, item, lot.leader, lot.held);
  END LOOP;
END;

-- Finishes an auction, and gives the item to the caller: its winner, or the seller if nobody has bid.
-- case: bid('zoo', 'owl', 'coin', 30) by ben
-- then: claim('zoo', 'owl') by ben  refuses the auction is not over, or does not exist
-- then: claim('zoo', 'owl') by ada after 24 hours  refuses only the winner can claim the item, or the seller if nobody has bid
-- then: claim('zoo', 'owl') by ben
-- then: zoo.ownerOf('owl')  answers "ben"
-- then: owed('ada', 'coin')  answers 30
-- case: claim('zoo', 'owl') by ada after 24 hours
-- then: zoo.ownerOf('owl')  answers "ada"
CREATE FUNCTION claim(collection TEXT, item TEXT) AS
  CALL finish(collection, item);
  REQUIRE caller() = (SELECT leader FROM {{table}}_lots WHERE origin = collection AND id = item)
    ELSE 'only the winner can claim the item, or the seller if nobody has bid';

  DELETE FROM {{table}}_lots WHERE origin = collection AND id = item;
  CALL hand(collection, item, self(), caller());
END;

CREATE PRIVATE FUNCTION hand(collection TEXT, item TEXT, sender TEXT, receiver TEXT) AS
  CALL collection.transferFrom(sender, receiver, item);
  LET owner = CALL collection.ownerOf(item);
  REQUIRE owner = receiver ELSE collection || ' has not handed over the item';
END;

{{payments}}
