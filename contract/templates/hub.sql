-- {{name}}: a hub, which forwards messages between linked ledgers for a fee, once its keepers have voted for them.
-- Set it under the name hub. Whoever sets it is its owner. Without a price and keepers it forwards every message at once.
-- Each direction can have its own keepers: the witnesses of a bridge, in a registry made from the template bridges.

CREATE TABLE {{table}}_about (
  id       INTEGER PRIMARY KEY CHECK (id = 1),
  owner    TEXT NOT NULL,
  currency TEXT,
  price    INTEGER NOT NULL CHECK (price >= 0)
) CLOSED;

CREATE TABLE {{table}}_keepers (keeper TEXT PRIMARY KEY, weight INTEGER NOT NULL CHECK (weight > 0)) CLOSED;

-- The directions whose keepers are the witnesses of a bridge. Source and target are links of this ledger.
CREATE TABLE {{table}}_directions (
  comes_by  TEXT,
  leaves_by TEXT,
  listed_in TEXT NOT NULL,
  listed_as TEXT NOT NULL,
  PRIMARY KEY (comes_by, leaves_by)
) CLOSED;

-- The shares of the price in percent, valid from the time in since. The owner gets the rest. Changes wait notice days.
CREATE TABLE {{table}}_shares (
  since        INTEGER PRIMARY KEY,
  for_carriers INTEGER NOT NULL CHECK (for_carriers >= 0),
  for_keepers  INTEGER NOT NULL CHECK (for_keepers >= 0),
  is_equal     BOOLEAN NOT NULL,
  notice       INTEGER NOT NULL CHECK (notice BETWEEN 0 AND 365),
  CONSTRAINT "the shares are at most 100 percent together" CHECK (for_carriers + for_keepers <= 100)
) CLOSED;

-- The amounts that senders have chosen with split, which replace the price and its shares.
CREATE TABLE {{table}}_splits (sender TEXT PRIMARY KEY, amounts LIST NOT NULL) CLOSED;

-- The tokens that sponsors have paid in for the messages of a sender, such as shop:coin.
CREATE TABLE {{table}}_credits (
  sender  TEXT,
  sponsor TEXT,
  credit  INTEGER NOT NULL CHECK (credit >= 0),
  PRIMARY KEY (sender, sponsor)
) CLOSED;

-- The messages in progress, with their locked fees. panel lists the keepers at the time when the message was forwarded.
CREATE TABLE {{table}}_open (
  message      TEXT PRIMARY KEY,
  sender       TEXT NOT NULL,
  comes_by     TEXT NOT NULL,
  leaves_by    TEXT NOT NULL,
  sponsor      TEXT,
  locked       INTEGER NOT NULL CHECK (locked >= 0),
  for_carriers INTEGER NOT NULL,
  for_keepers  INTEGER NOT NULL,
  is_equal     BOOLEAN NOT NULL,
  brought_by   TEXT NOT NULL,
  arrived_at   INTEGER NOT NULL,
  forwarded    BOOLEAN NOT NULL,
  panel        LIST NOT NULL
) CLOSED;

-- The outcomes of the messages to each link, so that senders can compare hubs. millis is the total time from
-- arrival to answer.
CREATE TABLE {{table}}_record (
  target   TEXT PRIMARY KEY,
  answered INTEGER NOT NULL DEFAULT 0,
  refused  INTEGER NOT NULL DEFAULT 0,
  expired  INTEGER NOT NULL DEFAULT 0,
  millis   INTEGER NOT NULL DEFAULT 0
) CLOSED;

-- How and when each keeper voted on each message. Votes are never deleted.
CREATE TABLE {{table}}_votes (
  message  TEXT,
  keeper   TEXT,
  agrees   BOOLEAN NOT NULL,
  voted_at INTEGER NOT NULL,
  PRIMARY KEY (message, keeper)
) CLOSED;

-- given: setup() by ada
-- given: contract cash from token
-- given: cash.setup() by ada
-- given: cash.mint('sam', 100) by ada
-- given: cash.approve(self(), 100) by sam
-- case: arrived('m', 'shop:coin', 'acme', 0, 'rita') by aergo.links
-- emits: forward('m', NULL)
-- then: vote('m', TRUE) by ada  refuses only keepers can vote
-- then: ended('m', 'answered', 'rob') by aergo.links
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO {{table}}_about (id, owner, price) VALUES (1, caller(), 0);
  INSERT INTO {{table}}_shares (since, for_carriers, for_keepers, is_equal, notice) VALUES (0, 50, 25, FALSE, 0);
END;

-- given: charge('cash', 10) by ada
-- given: sponsor('shop:coin', 25) by sam
-- given: appoint('kim', 2) by ada
-- given: appoint('lee', 1) by ada

-- Sets the price of a message. The token cannot change after the first call.
-- case: charge('cash', 3) by ada
-- case: charge('cash', 3) by sam  refuses only the owner
-- case: charge('gold', 3) by ada  refuses fees must be paid in cash
CREATE FUNCTION charge(token TEXT, amount INTEGER) AS
  CALL onlyOwner();
  LET named = coalesce((SELECT currency FROM {{table}}_about WHERE id = 1), token);
  REQUIRE token <> '' AND amount >= 0 ELSE 'the token must be given, and the price must be zero or more';
  REQUIRE token = named ELSE 'fees must be paid in ' || named;
  UPDATE {{table}}_about SET currency = token, price = amount WHERE id = 1;
END;

-- Sets the percentages of the price for a message's two carriers and for its keepers, who share equally or by
-- weight. The change takes effect after the current notice period. days is the notice period for the next change.
-- case: agree(20, 60, TRUE, 7) by ada
-- then: agree(0, 0, FALSE, 0) by ada
-- then: arrived('m', 'shop:coin', 'acme', 10, 'rita') by aergo.links after 6 days
-- has: {{table}}_open {"message":"m","for_carriers":2,"for_keepers":6,"is_equal":true}
-- then: arrived('n', 'shop:coin', 'acme', 10, 'rita') by aergo.links after 1 day
-- has: {{table}}_open {"message":"n","for_carriers":0,"for_keepers":0}
-- case: agree(20, 60, TRUE, 7) by ada
-- then: agree(0, 0, FALSE, 0) by ada
-- then: agree(10, 10, FALSE, 0) by ada after 6 days
-- then: arrived('m', 'shop:coin', 'acme', 10, 'rita') by aergo.links after 6 days
-- has: {{table}}_open {"message":"m","for_keepers":6}
-- case: agree(50, 51, TRUE, 7) by ada  refuses at most 100 percent
-- case: agree(20, 60, TRUE, 7) by kim  refuses only the owner
CREATE FUNCTION agree(carriers INTEGER, keepers INTEGER, equally BOOLEAN, days INTEGER) AS
  CALL onlyOwner();
  LET now = block_time();
  LET begins = now + 86400000 * (SELECT notice FROM {{table}}_shares WHERE since <= now ORDER BY since DESC LIMIT 1);

  DELETE FROM {{table}}_shares WHERE since > now OR since = begins;
  INSERT INTO {{table}}_shares (since, for_carriers, for_keepers, is_equal, notice) VALUES (begins, carriers, keepers, equally, days);
  EMIT Agreed(begins, carriers, keepers, equally);
END;

-- Sets the amounts that each message of the caller pays the carriers, the keepers and the owner. A sender calls it by message.
-- Messages that pay the keepers or the owner less than their share of the price are refused. Three zeros restore the default.
-- case: split(0, 7, 3) by shop:coin
-- then: arrived('m', 'shop:coin', 'acme', 10, 'rita') by aergo.links
-- has: {{table}}_open {"message":"m","locked":10,"for_carriers":0,"for_keepers":7}
-- case: split(1, 7, 3) by shop:coin
-- then: arrived('m', 'shop:coin', 'acme', 10, 'rita') by aergo.links  refuses the hub charges 11, and the message offers 10
-- case: split(6, 1, 3) by shop:coin
-- then: arrived('m', 'shop:coin', 'acme', 10, 'rita') by aergo.links  refuses at least 2 for its keepers and 3 for its owner
-- then: split(0, 8, 2) by shop:coin
-- then: arrived('m', 'shop:coin', 'acme', 10, 'rita') by aergo.links  refuses at least 2 for its keepers and 3 for its owner
-- then: split(0, 0, 0) by shop:coin
-- then: arrived('m', 'shop:coin', 'acme', 10, 'rita') by aergo.links
-- case: split(-1, 8, 3) by shop:coin  refuses amounts must be zero or more
CREATE FUNCTION split(carriers INTEGER, keepers INTEGER, owner INTEGER) AS
  REQUIRE carriers >= 0 AND keepers >= 0 AND owner >= 0 ELSE 'amounts must be zero or more';
  DELETE FROM {{table}}_splits WHERE sender = caller();
  IF carriers + keepers + owner > 0 THEN
    INSERT INTO {{table}}_splits (sender, amounts) VALUES (caller(), [carriers, keepers, owner]);
  END IF;
END;

-- Sets a keeper's weight; zero dismisses the keeper. Votes are counted with the current keepers and weights.
-- case: appoint('lee', 4) by ada
-- then: appoint('kim', 0) by ada
-- lacks: {{table}}_keepers {"keeper":"kim"}
CREATE FUNCTION appoint(name TEXT, votes INTEGER) AS
  CALL onlyOwner();
  REQUIRE name <> '' AND votes >= 0 ELSE 'a keeper needs a name, and a weight of zero or more';
  DELETE FROM {{table}}_keepers WHERE keeper = name;
  IF votes > 0 THEN
    INSERT INTO {{table}}_keepers (keeper, weight) VALUES (name, votes);
  END IF;
END;

-- Makes the witnesses of a bridge vote on the messages from one link to another, instead of the appointed keepers.
-- An empty bridge name restores the appointed keepers.
-- given: contract stakes from bridges
-- given: stakes_bridges {"id":"north","founder":"ada","currency":"cash","least":1,"most":9,"term":9,"panel":[["wen",50],["xia",30],["yan",10]]}
-- case: entrust('shop', 'acme', 'stakes', 'north') by ada
-- then: keepersOf('acme', 'shop')  answers [["kim",2],["lee",1]]
-- then: arrived('m', 'shop:coin', 'acme/bank', 10, 'rita') by aergo.links
-- then: vote('m', TRUE) by kim  refuses only keepers can vote
-- then: vote('m', TRUE) by wen
-- then: vote('m', TRUE) by xia
-- emits: forward('m', 'wen, xia')
-- case: entrust('shop', 'acme', 'stakes', 'south') by ada
-- then: arrived('m', 'shop:coin', 'acme', 10, 'rita') by aergo.links  refuses the bridge from shop to acme has no witnesses
-- then: entrust('shop', 'acme', 'stakes', '') by ada
-- then: keepersOf('shop', 'acme')  answers [["kim",2],["lee",1]]
-- case: entrust('shop', 'acme', 'cash', 'north') by ada  refuses witnesses
-- case: entrust('shop', 'acme', 'stakes', 'north') by wen  refuses only the owner
CREATE FUNCTION entrust(source TEXT, target TEXT, registry TEXT, bridge TEXT) AS
  CALL onlyOwner();
  REQUIRE source <> '' AND target <> '' AND registry <> '' AND bridge IS NOT NULL ELSE 'name two links, a registry and a bridge';

  DELETE FROM {{table}}_directions WHERE comes_by = source AND leaves_by = target;
  IF bridge <> '' THEN
    INSERT INTO {{table}}_directions (comes_by, leaves_by, listed_in, listed_as) VALUES (source, target, registry, bridge);
    CALL registry.witnesses(bridge);
  END IF;
END;

-- Returns [name, weight] for each keeper of the messages from one link to another, or NULL if they pass without a vote.
CREATE FUNCTION keepersOf(source TEXT, target TEXT) RETURNS LIST AS
  FOR d IN (SELECT * FROM {{table}}_directions WHERE comes_by = source AND leaves_by = target) LOOP
    LET registry = d.listed_in;
    LET seated = CALL registry.witnesses(d.listed_as);
    RETURN seated;
  END LOOP;

  LET appointed = [];
  FOR k IN (SELECT * FROM {{table}}_keepers) LOOP
    LET appointed = appointed || [[k.keeper, k.weight]];
  END LOOP;
  RETURN nullif(appointed, []);
END;

-- Collects tokens from the caller, who must have approved them, to pay for the messages of a sender.
-- case: sponsor('shop:coin', 5) by sam
-- has: {{table}}_credits {"sender":"shop:coin","credit":30}
CREATE FUNCTION sponsor(whose TEXT, amount INTEGER) AS
  LET token = (SELECT currency FROM {{table}}_about WHERE id = 1);
  REQUIRE token IS NOT NULL ELSE 'the hub charges nothing';
  REQUIRE whose <> '' AND amount > 0 ELSE 'the sender must be given, and the amount must be above zero';

  IF NOT EXISTS (SELECT 1 FROM {{table}}_credits WHERE sender = whose AND sponsor = caller()) THEN
    INSERT INTO {{table}}_credits (sender, sponsor, credit) VALUES (whose, caller(), 0);
  END IF;
  UPDATE {{table}}_credits SET credit = credit + amount WHERE sender = whose AND sponsor = caller();
  CALL collect(token, amount);
END;

-- Lets the caller withdraw their remaining credit for a sender. Fees that are locked for open messages stay locked.
-- case: reclaim('shop:coin') by sam
-- then: withdraw('cash') by sam  answers 25
-- then: reclaim('shop:coin') by sam  refuses you have no credit
CREATE FUNCTION reclaim(whose TEXT) AS
  LET amount = (SELECT credit FROM {{table}}_credits WHERE sender = whose AND sponsor = caller());
  REQUIRE amount > 0 ELSE 'you have no credit for this sender';
  UPDATE {{table}}_credits SET credit = 0 WHERE sender = whose AND sponsor = caller();
  CALL pay(caller(), amount);
END;

-- Locks the fee of a message, and forwards it unless it still needs votes.
-- case: arrived('m', 'shop:coin', 'acme', 9, 'rita') by aergo.links  refuses the hub charges 10, and the message offers 9
-- case: arrived('m', 'bank:coin', 'acme', 10, 'rita') by aergo.links  refuses nobody has paid for bank:coin
CREATE PRIVATE FUNCTION arrived(id TEXT, whose TEXT, route TEXT, offer INTEGER, carrier TEXT) AS
  LET amounts = CALL amountsFor(whose);
  LET fee = amounts[1] + amounts[2] + amounts[3];
  LET payer = (SELECT sponsor FROM {{table}}_credits WHERE sender = whose AND credit >= fee LIMIT 1);
  REQUIRE offer >= fee ELSE 'the hub charges ' || fee || ', and the message offers ' || offer;
  REQUIRE fee = 0 OR payer IS NOT NULL ELSE 'nobody has paid for ' || whose;

  LET source = substr(whose, 1, instr(replace(whose, '/', ':'), ':') - 1);
  LET target = substr(route, 1, instr(route || '/', '/') - 1);
  LET seated = CALL keepersOf(source, target);
  REQUIRE seated IS NULL OR seated <> [] ELSE 'the bridge from ' || source || ' to ' || target || ' has no witnesses';

  LET now = block_time();
  LET equally = (SELECT is_equal FROM {{table}}_shares WHERE since <= now ORDER BY since DESC LIMIT 1);
  UPDATE {{table}}_credits SET credit = credit - fee WHERE sender = whose AND sponsor = payer;
  INSERT INTO {{table}}_open (message, sender, comes_by, leaves_by, sponsor, locked, for_carriers, for_keepers, is_equal, brought_by,
      arrived_at, forwarded, panel)
    VALUES (id, whose, source, target, payer, fee, amounts[1], amounts[2], equally, carrier, now, seated IS NULL, []);
  EMIT Arrived(id, whose, route, fee);

  IF seated IS NULL THEN
    CALL "aergo.links".forward(id, NULL);
  ELSE
    CALL tally(id, seated, TRUE);
  END IF;
END;

-- Returns the amounts that a sender's message pays the carriers, the keepers and the owner.
CREATE PRIVATE FUNCTION amountsFor(whose TEXT) RETURNS LIST AS
  LET now = block_time();
  LET fee = (SELECT price FROM {{table}}_about WHERE id = 1);
  LET carriers = CALL part(fee, (SELECT for_carriers FROM {{table}}_shares WHERE since <= now ORDER BY since DESC LIMIT 1), 100);
  LET keepers = CALL part(fee, (SELECT for_keepers FROM {{table}}_shares WHERE since <= now ORDER BY since DESC LIMIT 1), 100);
  LET owner = fee - carriers - keepers;

  LET amounts = coalesce((SELECT s.amounts FROM {{table}}_splits s WHERE s.sender = whose), [carriers, keepers, owner]);
  REQUIRE amounts[2] >= keepers AND amounts[3] >= owner
    ELSE 'the hub asks at least ' || keepers || ' for its keepers and ' || owner || ' for its owner';
  RETURN amounts;
END;

-- Records a keeper's yes for a message that they have seen in its source's outbox, and reports whether the vote is
-- new. aergo link witness calls it. The message need not have arrived yet, so keepers do not wait for a carrier.
-- case: attest('m', 'shop', 'acme') by kim  answers true
-- then: attest('m', 'shop', 'acme') by kim  answers false
-- then: attest('m', 'shop', 'acme') by lee
-- then: arrived('m', 'shop:coin', 'acme', 10, 'rita') by aergo.links
-- emits: forward('m', 'kim, lee')
-- case: attest('m', 'shop', 'acme') by kim
-- then: arrived('m', 'shop:coin', 'acme', 10, 'rita') by aergo.links
-- then: attest('m', 'shop', 'acme') by lee
-- emits: forward('m', 'kim, lee')
-- case: entrust('acme', 'shop', 'stakes', 'north') by ada
-- then: attest('m', 'acme', 'shop') by wen
-- then: attest('m', 'acme', 'shop') by xia
-- then: arrived('m', 'shop:coin', 'acme', 10, 'rita') by aergo.links
-- has: {{table}}_open {"message":"m","forwarded":false}
-- case: attest('m', 'shop', 'acme') by sam  refuses only keepers can vote
CREATE FUNCTION attest(id TEXT, source TEXT, target TEXT) RETURNS BOOLEAN AS
  REQUIRE id <> '' AND source <> '' AND target <> '' ELSE 'name a message and two links';
  IF EXISTS (SELECT 1 FROM {{table}}_votes WHERE message = id AND keeper = caller()) THEN
    RETURN FALSE;
  END IF;

  IF EXISTS (SELECT 1 FROM {{table}}_open WHERE message = id) THEN
    CALL vote(id, TRUE);
  ELSE
    LET seated = CALL keepersOf(source, target);
    CALL recordVote(id, seated, TRUE);
  END IF;
  RETURN TRUE;
END;

-- given: arrived('m', 'shop:coin', 'acme', 12, 'rita') by aergo.links

-- Records a keeper's vote. The message is forwarded once more than two thirds of the weight says yes, and refused
-- once that is impossible. A yes after forwarding still earns a share, until the message ends.
-- case: vote('m', TRUE) by kim
-- emits: nothing
-- then: vote('m', TRUE) by kim  refuses you have already voted
-- then: vote('m', TRUE) by lee
-- emits: forward('m', 'kim, lee')
-- case: vote('m', FALSE) by lee
-- emits: reject('m', 'lee', 'the keepers of the hub have refused it')
-- has: {{table}}_credits {"sender":"shop:coin","credit":25}
-- then: vote('m', TRUE) by kim  refuses no such message waits
-- case: vote('m', TRUE) by sam  refuses only keepers can vote
-- case: vote('m', TRUE) by kim
-- then: appoint('kim', 0) by ada
-- then: appoint('max', 1) by ada
-- then: vote('m', TRUE) by lee
-- emits: nothing
CREATE FUNCTION vote(id TEXT, yes BOOLEAN) AS
  FOR m IN (SELECT * FROM {{table}}_open WHERE message = id) LOOP
    IF m.forwarded THEN
      CALL recordVote(id, m.panel, yes);
      RETURN;
    END IF;

    LET seated = CALL keepersOf(m.comes_by, m.leaves_by);
    CALL recordVote(id, seated, yes);
    CALL tally(id, seated, yes);
    RETURN;
  END LOOP;
  REQUIRE FALSE ELSE 'no such message waits for votes';
END;

CREATE PRIVATE FUNCTION recordVote(id TEXT, seated LIST, yes BOOLEAN) AS
  LET is_seated = FALSE;
  FOR seat IN coalesce(seated, []) LOOP
    LET is_seated = is_seated OR seat[1] = caller();
  END LOOP;
  REQUIRE is_seated AND yes IS NOT NULL ELSE 'only keepers can vote, and the vote must be true or false';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_votes WHERE message = id AND keeper = caller()) ELSE 'you have already voted';
  INSERT INTO {{table}}_votes (message, keeper, agrees, voted_at) VALUES (id, caller(), yes, block_time());
END;

-- Returns the seats of a panel whose keepers have cast the given vote.
CREATE PRIVATE FUNCTION votersOf(id TEXT, seated LIST, yes BOOLEAN) RETURNS LIST AS
  LET voters = [];
  FOR seat IN seated LOOP
    IF yes = (SELECT agrees FROM {{table}}_votes WHERE message = id AND keeper = seat[1]) THEN
      LET voters = voters || [seat];
    END IF;
  END LOOP;
  RETURN voters;
END;

CREATE PRIVATE FUNCTION weightOf(seats LIST) RETURNS INTEGER AS
  LET total = 0;
  FOR seat IN seats LOOP
    LET total = total + seat[2];
  END LOOP;
  RETURN total;
END;

-- Forwards or refuses a message if one side has enough votes.
CREATE PRIVATE FUNCTION tally(id TEXT, seated LIST, yes BOOLEAN) AS
  LET voters = CALL votersOf(id, seated, yes);
  LET side = CALL weightOf(voters);
  LET total = CALL weightOf(seated);
  LET names = NULL;
  FOR seat IN voters LOOP
    LET names = coalesce(names || ', ', '') || seat[1];
  END LOOP;

  IF yes AND side * 3 > total * 2 THEN
    UPDATE {{table}}_open SET forwarded = TRUE, panel = seated WHERE message = id;
    CALL "aergo.links".forward(id, names);
  ELSEIF NOT yes AND side * 3 >= total THEN
    CALL ended(id, 'refused', NULL);
    CALL "aergo.links".reject(id, names, 'the keepers of the hub have refused it');
  END IF;
END;

-- Pays out the fee of an answered message: to the carriers of the message and of its answer, and to the keepers who
-- voted yes. Each amount is rounded down, and the owner gets the rest. After any other outcome the fee is refunded.
-- case: vote('m', TRUE) by kim
-- then: vote('m', TRUE) by lee
-- then: ended('m', 'answered', 'rob') by aergo.links after 3 seconds
-- then: owed('rita', 'cash')  answers 2
-- then: owed('rob', 'cash')  answers 2
-- then: owed('kim', 'cash')  answers 1
-- then: owed('ada', 'cash')  answers 5
-- then: ended('m', 'answered', 'rob') by aergo.links
-- then: owed('ada', 'cash')  answers 5
-- has: {{table}}_record {"target":"acme","answered":1,"refused":0,"expired":0,"millis":3000}
-- case: ended('m', 'timed out', 'rob') by aergo.links
-- has: {{table}}_credits {"sender":"shop:coin","credit":25}
-- has: {{table}}_record {"target":"acme","answered":0,"refused":0,"expired":1}
-- case: entrust('shop', 'acme', 'stakes', 'north') by ada
-- then: agree(0, 80, TRUE, 0) by ada
-- then: arrived('n', 'shop:coin', 'acme', 10, 'rita') by aergo.links
-- then: vote('n', TRUE) by wen
-- then: vote('n', TRUE) by xia
-- then: vote('n', TRUE) by yan
-- then: ended('n', 'answered', 'rob') by aergo.links
-- then: owed('wen', 'cash')  answers 2
-- then: owed('yan', 'cash')  answers 2
-- then: owed('ada', 'cash')  answers 4
CREATE PRIVATE FUNCTION ended(id TEXT, state TEXT, carrier TEXT) AS
  FOR m IN (SELECT * FROM {{table}}_open WHERE message = id) LOOP
    DELETE FROM {{table}}_open WHERE message = id;
    CALL recordOutcome(m.leaves_by, state, block_time() - m.arrived_at);
    IF state <> 'answered' THEN
      UPDATE {{table}}_credits SET credit = credit + m.locked WHERE sender = m.sender AND sponsor = m.sponsor;
      RETURN;
    END IF;

    LET half = CALL part(m.for_carriers, 1, 2);
    LET rest = m.locked - 2 * half;
    CALL pay(m.brought_by, half);
    CALL pay(carrier, half);

    LET voters = CALL votersOf(id, m.panel, TRUE);
    LET total = CALL weightOf(voters);
    FOR seat IN voters LOOP
      LET share = CALL part(m.for_keepers, iif(m.is_equal, 1, seat[2]), iif(m.is_equal, length(voters), total));
      LET rest = rest - share;
      CALL pay(seat[1], share);
    END LOOP;
    CALL pay((SELECT a.owner FROM {{table}}_about a WHERE a.id = 1), rest);
  END LOOP;
END;

CREATE PRIVATE FUNCTION recordOutcome(link TEXT, state TEXT, took INTEGER) AS
  IF NOT EXISTS (SELECT 1 FROM {{table}}_record WHERE target = link) THEN
    INSERT INTO {{table}}_record (target) VALUES (link);
  END IF;
  UPDATE {{table}}_record SET
    answered = answered + iif(state = 'answered', 1, 0),
    refused = refused + iif(state = 'refused', 1, 0),
    expired = expired + iif(state IN ('answered', 'refused'), 0, 1),
    millis = millis + iif(state = 'answered', took, 0)
    WHERE target = link;
END;

-- Returns amount * parts / whole, rounded down. Plain division rounds to six decimals, and so could round up.
CREATE PRIVATE FUNCTION part(amount INTEGER, parts INTEGER, whole INTEGER) RETURNS INTEGER AS
  RETURN (amount * parts - amount * parts % whole) / whole;
END;

CREATE PRIVATE FUNCTION pay(receiver TEXT, amount INTEGER) AS
  IF amount > 0 THEN
    CALL owe(receiver, (SELECT currency FROM {{table}}_about WHERE id = 1), amount);
  END IF;
END;

CREATE PRIVATE FUNCTION onlyOwner() AS
  REQUIRE caller() = (SELECT owner FROM {{table}}_about WHERE id = 1) ELSE 'only the owner of the hub can do that';
END;

{{payments}}
