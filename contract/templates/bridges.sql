-- {{name}}: a registry of bridges, whose witnesses are those with the highest stakes.
-- A bridge leads one way, to one network, and several may compete for it. Stakes, fees and what crosses are in the
-- bridge's token (ERC-20), where the payer approves contract:{{name}} first.
--
-- A link can take its witnesses from the bridge of its own name: aergo link add NAME --witnesses-from {{name}}

-- processed and rejected count transfers, and waited adds up the blocks that the processed ones took.
CREATE TABLE {{table}}_bridges (
  id        TEXT PRIMARY KEY,
  leads_to  TEXT NOT NULL,
  currency  TEXT NOT NULL,
  price     INTEGER NOT NULL CHECK (price > 0),
  least     INTEGER NOT NULL CHECK (least > 0),
  most      INTEGER NOT NULL CHECK (most BETWEEN 1 AND 64),
  term      INTEGER NOT NULL CHECK (term > 0),
  term_ends INTEGER NOT NULL DEFAULT 0,
  panel     LIST NOT NULL,
  reserve   INTEGER NOT NULL DEFAULT 0,
  processed INTEGER NOT NULL DEFAULT 0,
  rejected  INTEGER NOT NULL DEFAULT 0,
  waited    INTEGER NOT NULL DEFAULT 0
) CLOSED;

CREATE TABLE {{table}}_stakes (
  via     TEXT,
  holder  TEXT,
  stake   INTEGER NOT NULL CHECK (stake > 0),
  since   INTEGER NOT NULL,
  leaving BOOLEAN NOT NULL DEFAULT FALSE,
  PRIMARY KEY (via, holder)
) CLOSED;

-- A transfer is voting, then on hold, then processed; or it is rejected. It keeps the witnesses that it began with.
CREATE TABLE {{table}}_transfers (
  id      TEXT PRIMARY KEY,
  via     TEXT NOT NULL,
  sent_by TEXT NOT NULL,
  sent_to TEXT NOT NULL,
  held    INTEGER NOT NULL CHECK (held > 0),
  began   INTEGER NOT NULL,
  judges  LIST NOT NULL,
  voted   LIST NOT NULL,
  state   TEXT NOT NULL DEFAULT 'voting'
) CLOSED;

-- given: contract coin from token
-- given: coin.setup() by ada
-- given: coin_balances {"holder":"ada","balance":100}
-- given: coin_balances {"holder":"ben","balance":100}
-- given: coin_balances {"holder":"cy","balance":100}
-- given: coin_balances {"holder":"dan","balance":100}
-- given: coin.approve(self(), 100) by ada
-- given: coin.approve(self(), 100) by ben
-- given: coin.approve(self(), 100) by cy
-- given: coin.approve(self(), 100) by dan
-- given: found('north', 'bank', 'coin', 7, 50, 3, 4) by ada
-- given: pledge('north', 'coin', 30) by ada
-- given: pledge('north', 'coin', 20) by cy
-- given: pledge('north', 'coin', 10) by dan
-- given: pledge('north', 'coin', 10) by ben
-- given: elect('north') by ada

-- Founds a bridge to a network. It works while its witnesses, at most so many seats, have the minimum stake together.
-- An epoch is a number of blocks: so long do the witnesses stay, and so long may they vote on a transfer.
-- case: found('south', 'bank', 'coin', 2, 10, 5, 100) by ben
-- emits: Founded('south', 'bank')
-- then: offers('bank')  answers [["north",7,0,0,null]]
-- then: pledge('south', 'coin', 10) by ben
-- then: elect('south') by ben
-- then: offers('bank')  answers [["south",2,0,0,null],["north",7,0,0,null]]
-- then: send('south', 'rent', 'eve', 'coin', 5, 2) by dan
-- then: vote('dan/rent', 'eve', 5, 'on hold') by ada  refuses ada is no witness of dan/rent
-- case: found('north', 'bank', 'coin', 2, 10, 5, 100) by ben  refuses there is a bridge north already
CREATE FUNCTION found(bridge TEXT, network TEXT, token TEXT, fee INTEGER, minimum INTEGER, seats INTEGER, epoch INTEGER) AS
  REQUIRE bridge <> '' AND network <> '' AND token <> '' ELSE 'a bridge, its network and its token have names';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_bridges WHERE id = bridge) ELSE 'there is a bridge ' || bridge || ' already';

  INSERT INTO {{table}}_bridges (id, leads_to, currency, price, least, most, term, panel)
    VALUES (bridge, network, token, fee, minimum, seats, epoch, []);
  EMIT Founded(bridge, network);
END;

-- The bridges to a network that work, the cheapest first: for each its name, its fee, how many transfers it has
-- processed and rejected, and how many blocks one took on average.
CREATE FUNCTION offers(network TEXT) RETURNS LIST AS
  LET listed = [];
  FOR b IN (SELECT * FROM {{table}}_bridges WHERE leads_to = network AND length(panel) > 0 ORDER BY price) LOOP
    LET listed = listed || [[b.id, b.price, b.processed, b.rejected, round(b.waited / nullif(b.processed, 0))]];
  END LOOP;
  RETURN listed;
END;

-- The witnesses of a bridge in this epoch, each with a weight. There are none while their stakes are too small.
-- case: witnesses('north')  answers [["ada",30],["cy",20],["dan",10]]
-- case: witnesses('nowhere')  answers []
CREATE FUNCTION witnesses(bridge TEXT) RETURNS LIST AS
  RETURN coalesce((SELECT panel FROM {{table}}_bridges WHERE id = bridge), []);
END;

-- Stakes tokens of the caller on a bridge, or adds to the stake. That counts from the next epoch on.
-- case: pledge('north', 'coin', 15) by ben
-- emits: Pledged('north', 'ben', 15)
-- then: witnesses('north')  answers [["ada",30],["cy",20],["dan",10]]
-- then: elect('north') by ben  refuses the epoch lasts until height
-- then: elect('north') by ben
-- then: witnesses('north')  answers [["ada",30],["ben",25],["cy",20]]
-- case: pledge('north', 'gold', 15) by ben  refuses there is no bridge north for gold
CREATE FUNCTION pledge(bridge TEXT, token TEXT, amount INTEGER) AS
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_bridges WHERE id = bridge AND currency = token)
    ELSE 'there is no bridge ' || bridge || ' for ' || token;
  REQUIRE amount > 0 ELSE 'an amount is above zero';

  LET before = coalesce((SELECT stake FROM {{table}}_stakes WHERE via = bridge AND holder = caller()), 0);
  DELETE FROM {{table}}_stakes WHERE via = bridge AND holder = caller();
  INSERT INTO {{table}}_stakes (via, holder, stake, since) VALUES (bridge, caller(), before + amount, block_height());
  EMIT Pledged(bridge, caller(), amount);
  CALL collect(token, amount);
END;

-- Gives up the caller's stake, which they can then withdraw. A witness stays one until the next epoch, and calls again
-- then. Answers whether the stake is free.
-- case: leave('north') by ben  answers true
-- then: withdraw('coin') by ben  answers 10
-- then: leave('north') by ben  refuses you have no stake in north
-- case: leave('north') by ada  answers false
-- then: send('north', 'rent', 'eve', 'coin', 5, 7) by ben
-- then: owed('ada', 'coin')  answers 0
-- then: elect('north') by ben
-- emits: Elected('north', [])
-- then: vote('ben/rent', 'eve', 5, 'on hold') by ada  answers "voting"
-- then: send('north', 'more', 'eve', 'coin', 5, 7) by ben  refuses the stakes of north are too small
-- then: leave('north') by ada  answers true
CREATE FUNCTION leave(bridge TEXT) RETURNS BOOLEAN AS
  LET amount = (SELECT stake FROM {{table}}_stakes WHERE via = bridge AND holder = caller());
  REQUIRE amount > 0 ELSE 'you have no stake in ' || bridge;

  LET seated = CALL witnesses(bridge);
  LET weight = CALL weightOf(seated, [caller()]);
  IF weight > 0 THEN
    UPDATE {{table}}_stakes SET leaving = TRUE WHERE via = bridge AND holder = caller();
    RETURN FALSE;
  END IF;

  DELETE FROM {{table}}_stakes WHERE via = bridge AND holder = caller();
  CALL owe(caller(), (SELECT currency FROM {{table}}_bridges WHERE id = bridge), amount);
  EMIT Departed(bridge, caller());
  RETURN TRUE;
END;

-- Begins the next epoch; anybody may. The highest stakes get the seats. Of equal ones the older comes first, and
-- then the first name.
-- case: elect('nowhere') by ada  refuses there is no such bridge
CREATE FUNCTION elect(bridge TEXT) AS
  FOR b IN (SELECT * FROM {{table}}_bridges WHERE id = bridge) LOOP
    REQUIRE block_height() >= b.term_ends OR b.panel = [] ELSE 'the epoch lasts until height ' || b.term_ends;

    LET seated = [];
    LET total = 0;
    LET seats = b.most;
    FOR s IN (SELECT * FROM {{table}}_stakes WHERE via = bridge AND leaving = FALSE ORDER BY stake DESC, since LIMIT seats) LOOP
      LET seated = seated || [[s.holder, s.stake]];
      LET total = total + s.stake;
    END LOOP;
    LET seated = iif(total >= b.least, seated, []);

    UPDATE {{table}}_bridges SET panel = seated, term_ends = block_height() + term WHERE id = bridge;
    EMIT Elected(bridge, seated);
    RETURN;
  END LOOP;
  REQUIRE FALSE ELSE 'there is no such bridge';
END;

-- Locks tokens of the caller and the fee, for a receiver on the other side. The transfer is known as CALLER/NAME.
-- case: send('north', 'rent', 'eve', 'coin', 50, 7) by ben
-- emits: Sent('ben/rent', 'north', 'eve', 50)
-- then: send('north', 'rent', 'eve', 'coin', 5, 7) by ben  refuses there is a transfer ben/rent already
-- then: coin.transfer('cy', 34) by ben  refuses ben has less than 34
-- case: send('north', 'rent', 'eve', 'coin', 50, 6) by ben  refuses there is no such bridge with this token and fee
CREATE FUNCTION send(bridge TEXT, name TEXT, receiver TEXT, token TEXT, amount INTEGER, fee INTEGER) AS
  REQUIRE name <> '' AND instr(name, '/') = 0 AND receiver <> '' ELSE 'a transfer and its receiver have names, the first without /';
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_bridges WHERE id = bridge AND currency = token AND price = fee)
    ELSE 'there is no such bridge with this token and fee';
  LET seated = CALL witnesses(bridge);
  REQUIRE seated <> [] ELSE 'the stakes of ' || bridge || ' are too small';
  LET transfer = caller() || '/' || name;
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_transfers WHERE id = transfer) ELSE 'there is a transfer ' || transfer || ' already';

  INSERT INTO {{table}}_transfers (id, via, sent_by, sent_to, held, began, judges, voted)
    VALUES (transfer, bridge, caller(), receiver, amount, block_height(), seated, []);
  EMIT Sent(transfer, bridge, receiver, amount);
  CALL collect(token, amount + fee);
END;

-- Votes for the next state of a transfer, and answers with its state. More than two thirds of the weight put it
-- 'on hold', and once the other side has paid, call it 'processed'. Then its tokens are the bridge's reserve, and
-- those who have said so share the fee by their weights.
-- given: send('north', 'rent', 'eve', 'coin', 50, 7) by ben
-- case: vote('ben/rent', 'eve', 50, 'on hold') by ada  answers "voting"
-- then: vote('ben/rent', 'eve', 50, 'on hold') by dan  answers "voting"
-- then: vote('ben/rent', 'eve', 50, 'on hold') by cy  answers "on hold"
-- then: reject('ben/rent') by ben  refuses there is no such transfer that is being voted on
-- then: confirmed('ben/rent')  answers false
-- then: vote('ben/rent', 'eve', 50, 'processed') by ada  answers "on hold"
-- then: vote('ben/rent', 'eve', 50, 'processed') by ada  refuses ada has voted already
-- then: vote('ben/rent', 'eve', 50, 'processed') by cy  answers "processed"
-- then: owed('ada', 'coin')  answers 4
-- then: owed('cy', 'coin')  answers 2
-- then: offers('bank')  answers [["north",7,1,0,8]]
-- has: {{table}}_bridges {"id":"north","reserve":51}
-- case: vote('ben/rent', 'eve', 50, 'processed') by ada  refuses no such transfer is about to be processed
CREATE FUNCTION vote(transfer TEXT, receiver TEXT, amount INTEGER, next TEXT) RETURNS TEXT AS
  FOR t IN (SELECT * FROM {{table}}_transfers WHERE id = transfer AND sent_to = receiver AND held = amount
            AND [state, next] IN [['voting', 'on hold'], ['on hold', 'processed']]) LOOP
    LET mine = CALL weightOf(t.judges, [caller()]);
    REQUIRE mine > 0 ELSE caller() || ' is no witness of ' || transfer;
    REQUIRE caller() NOT IN t.voted ELSE caller() || ' has voted already';

    LET voters = t.voted || [caller()];
    LET yes = CALL weightOf(t.judges, voters);
    LET total = CALL weightOf(t.judges, NULL);
    IF 3 * yes <= 2 * total THEN
      UPDATE {{table}}_transfers SET voted = voters WHERE id = transfer;
      RETURN t.state;
    END IF;

    UPDATE {{table}}_transfers SET voted = [], state = next WHERE id = transfer;
    IF next = 'processed' THEN
      UPDATE {{table}}_bridges SET reserve = reserve + amount, processed = processed + 1, waited = waited + block_height() - t.began
        WHERE id = t.via;
      CALL shareFee(t.via, t.judges, voters);
    END IF;
    EMIT Decided(transfer, next);
    RETURN next;
  END LOOP;
  REQUIRE FALSE ELSE 'no such transfer is about to be ' || next;
END;

-- Rejects a transfer that is not on hold after an epoch; anybody may. The sender can withdraw the amount. The fee
-- goes to those who have voted, and back to the sender if nobody has.
-- case: vote('ben/rent', 'eve', 50, 'on hold') by ada
-- then: vote('ben/rent', 'eve', 50, 'on hold') by dan
-- then: reject('ben/rent') by ben  refuses the vote lasts until height
-- then: reject('ben/rent') by ben
-- emits: Decided('ben/rent', 'rejected')
-- then: withdraw('coin') by ben  answers 50
-- then: owed('ada', 'coin')  answers 5
CREATE FUNCTION reject(transfer TEXT) AS
  FOR t IN (SELECT x.*, b.term, b.currency, b.price FROM {{table}}_transfers x JOIN {{table}}_bridges b ON b.id = x.via
            WHERE x.id = transfer AND x.state = 'voting') LOOP
    REQUIRE block_height() >= t.began + t.term ELSE 'the vote lasts until height ' || (t.began + t.term);

    UPDATE {{table}}_transfers SET state = 'rejected' WHERE id = transfer;
    UPDATE {{table}}_bridges SET rejected = rejected + 1 WHERE id = t.via;
    CALL owe(t.sent_by, t.currency, t.held + iif(t.voted = [], t.price, 0));
    IF t.voted <> [] THEN
      CALL shareFee(t.via, t.judges, t.voted);
    END IF;
    EMIT Decided(transfer, 'rejected');
    RETURN;
  END LOOP;
  REQUIRE FALSE ELSE 'there is no such transfer that is being voted on';
END;

-- Whether a transfer has been processed.
CREATE FUNCTION confirmed(transfer TEXT) RETURNS BOOLEAN AS
  RETURN EXISTS (SELECT 1 FROM {{table}}_transfers WHERE id = transfer AND state = 'processed');
END;

-- Adds up the weights of some witnesses, or with NULL of all.
CREATE PRIVATE FUNCTION weightOf(seated LIST, names LIST) RETURNS INTEGER AS
  LET total = 0;
  FOR seat IN seated LOOP
    LET total = total + iif(names IS NULL OR seat[1] IN names, seat[2], 0);
  END LOOP;
  RETURN total;
END;

-- Shares a fee among voters by their weights. What cannot be divided goes to the reserve.
CREATE PRIVATE FUNCTION shareFee(bridge TEXT, seated LIST, voters LIST) AS
  LET token = (SELECT currency FROM {{table}}_bridges WHERE id = bridge);
  LET fee = (SELECT price FROM {{table}}_bridges WHERE id = bridge);
  LET total = CALL weightOf(seated, voters);

  LET rest = fee;
  FOR seat IN seated LOOP
    LET share = CAST((fee * seat[2] - fee * seat[2] % total) / total AS INTEGER);
    IF seat[1] IN voters AND share > 0 THEN
      CALL owe(seat[1], token, share);
      LET rest = rest - share;
    END IF;
  END LOOP;
  UPDATE {{table}}_bridges SET reserve = reserve + rest WHERE id = bridge;
END;

{{payments}}
