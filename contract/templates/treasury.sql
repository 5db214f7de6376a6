-- treasury: the token of a network, with the prices, fees and rewards that its delegates decide by vote.
-- Set it under the name treasury, then set stake and governor, all in one commit: contracts with those two names may
-- move tokens, and any writer could take a name that is still free. Amounts are whole numbers of the smallest unit.
-- The person who sets it is the founder, who chooses the settings until the first term ends.

-- delegates lists the last term's delegates. minted counts mint, block rewards and arrivals from other ledgers. fees
-- is this term's total, and parent is the parent ledger's share of it. No transfer reads this row, so paying fees does
-- not make transfers wait for each other.
CREATE TABLE treasury_about (
  id        INTEGER PRIMARY KEY CHECK (id = 1),
  founder   TEXT,
  minter    TEXT NOT NULL,
  supply    INTEGER NOT NULL DEFAULT 0 CHECK (supply >= 0),
  minted    INTEGER NOT NULL DEFAULT 0,
  burned    INTEGER NOT NULL DEFAULT 0,
  fees      INTEGER NOT NULL DEFAULT 0 CHECK (fees >= 0),
  parent    INTEGER NOT NULL DEFAULT 0,
  term      INTEGER NOT NULL DEFAULT 1,
  delegates LIST NOT NULL
) CLOSED;

-- next is the value that a vote has adopted for the next term. Only numbers have bounds.
CREATE TABLE treasury_settings (name TEXT PRIMARY KEY, value ANY NOT NULL, next ANY, lowest INTEGER, highest INTEGER) CLOSED;

CREATE TABLE treasury_votes (setting TEXT, delegate TEXT, choice ANY NOT NULL, term INTEGER, PRIMARY KEY (setting, delegate)) CLOSED;

-- An author's tokens that are held for the current block, or were given by sponsors. Both can pay only fees. allowance_held
-- is the allowance that reserve counted on, or that a vote brings. It stays valid until charge, even if the setting is lowered.
CREATE TABLE treasury_accounts (
  author         TEXT PRIMARY KEY,
  held           INTEGER NOT NULL DEFAULT 0 CHECK (held >= 0),
  sponsored      INTEGER NOT NULL DEFAULT 0 CHECK (sponsored >= 0),
  allowance_held INTEGER NOT NULL DEFAULT 0,
  allowance_used INTEGER NOT NULL DEFAULT 0
) CLOSED;

-- The fees that each side ledger has shared with this one.
CREATE TABLE treasury_sides (route TEXT PRIMARY KEY, shared INTEGER NOT NULL) CLOSED;

-- The last 100 terms. In each, fees + minted = burned + parent + witnesses + delegates.
CREATE TABLE treasury_terms (
  term      INTEGER PRIMARY KEY,
  fees      INTEGER NOT NULL,
  minted    INTEGER NOT NULL,
  burned    INTEGER NOT NULL,
  parent    INTEGER NOT NULL,
  witnesses INTEGER NOT NULL,
  delegates INTEGER NOT NULL
) CLOSED;

-- Makes the caller the founder and the minter. docs/reference/templates.md explains the settings.
-- given: setup() by ada
-- given: mint('ada', 100) by ada
CREATE UPGRADE FUNCTION setup() AS
  LET huge = 1000000000000000000;
  INSERT INTO treasury_about (id, founder, minter, delegates) VALUES (1, caller(), caller(), []);
  INSERT INTO treasury_settings (name, value, lowest, highest) VALUES
    ('kilostep_price', 10, 0, huge), ('stored_price', 2, 0, huge), ('sent_price', 1, 0, huge), ('allowance', 0, 0, huge),
    ('block_reward', 1000, 0, huge), ('burn_share', 0, 0, 100), ('witness_share', 0, 0, 100), ('parent_share', 0, 0, 100),
    ('least_remittance', 10000, 1, huge), ('rewarded_blocks', huge, 0, huge),
    ('seats', 7, 1, 128), ('seat_growth', 0, 0, 100), ('tiers', 4, 1, 10), ('least_stake', 1000, 1, huge),
    ('most_commission', 100, 0, 100), ('half_life', 0, 0, 1000000), ('unbonding_terms', 10, 0, 1000000),
    ('penalty_terms', 1000, 0, 1000000), ('absence_slots', 5, 0, 1000000);
  INSERT INTO treasury_settings (name, value) VALUES
    ('minter', caller()), ('parent', ''), ('bridges', []), ('puzzles', FALSE), ('reputation', FALSE);
END;

{{transfers}}

-- Creates tokens for a receiver. Only the minter may call it.
-- case: mint('ben', 5) by ada  answers true
-- emits: Transfer(NULL, 'ben', 5)
-- has: treasury_about {"supply":105,"minted":105,"burned":0}
-- case: mint('ben', 5) by ben  refuses only the minter can mint tokens
-- case: mint('ben', 1000000000000000000000000000000) by ada  refuses at most 30 digits
CREATE FUNCTION mint(receiver TEXT, amount INTEGER) RETURNS BOOLEAN AS
  REQUIRE caller() = (SELECT minter FROM treasury_about WHERE id = 1) ELSE 'only the minter can mint tokens';
  REQUIRE amount > 0 ELSE 'the amount must be above zero';
  REQUIRE amount + (SELECT supply FROM treasury_about WHERE id = 1) < 1000000000000000000000000000000
    ELSE 'the supply must have at most 30 digits';

  CALL make(receiver, amount);
  RETURN TRUE;
END;

-- Destroys some of the caller's tokens.
-- case: burn(40) by ada  answers true
-- emits: Transfer('ada', NULL, 40)
-- has: treasury_about {"supply":60,"minted":100,"burned":40}
-- case: burn(1) by ben  refuses ben has less than 1
CREATE FUNCTION burn(amount INTEGER) RETURNS BOOLEAN AS
  CALL destroy(caller(), amount);
  RETURN TRUE;
END;

-- Reports whether the supply equals minted minus burned, and also equals the sum of all balances, accounts and
-- fees. It takes about 22 steps per holder.
-- case: check_supply()  answers true
CREATE FUNCTION check_supply() RETURNS BOOLEAN AS
  LET found = coalesce((SELECT sum(balance) FROM treasury_balances), 0)
    + coalesce((SELECT sum(held + sponsored) FROM treasury_accounts), 0);
  RETURN (SELECT supply = minted - burned AND supply = found + fees FROM treasury_about WHERE id = 1);
END;

{{peers}}

{{moves}}

-- Returns the value of a setting in this term.
-- case: setting('seats')  answers 7
CREATE FUNCTION setting(which TEXT) RETURNS ANY AS
  RETURN (SELECT value FROM treasury_settings WHERE name = which);
END;

-- Changes a setting at once. Only the founder and administrators may call it, until the first term ends.
-- case: configure('seats', 17) by ada
-- emits: Changed('seats', 17)
-- case: configure('minter', '') by ada
-- then: mint('ada', 1) by ada  refuses only the minter
-- case: configure('seats', 17) by ben  refuses only the founder
-- case: configure('seats', 129) by ada  refuses seats must be a whole number from 1 to 128
-- case: configure('puzzles', 'yes') by ada  refuses
-- case: configure('parent', 'bank') by ada  refuses bank is not trusted here
-- case: configure('chairs', 17) by ada  refuses there is no setting chairs
CREATE FUNCTION configure(which TEXT, wanted ANY) AS
  REQUIRE (SELECT founder IS NOT NULL AND (founder = caller() OR may(caller(), 'admin')) FROM treasury_about WHERE id = 1)
    ELSE 'only the founder can configure, and only until the first term ends; then the delegates vote';

  LET checked = CALL checkSetting(which, wanted);
  CALL enact(which, checked);
END;

-- Votes for a setting's value, replacing the caller's earlier vote, and reports whether the value is now adopted.
-- That takes more than two thirds of the last term's delegates. An adopted value applies from the next term on.
-- A delegate's first vote on a setting in each term is free, so that no price can be too high to vote down.
-- case: end_term([['ben', 0, 0, FALSE, 0], ['cy', 0, 0, FALSE, 0], ['dan', 0, 0, FALSE, 0]]) by contract:governor
-- then: configure('block_reward', 5) by ada  refuses only the founder
-- then: vote('block_reward', 5) by ada  refuses only the delegates
-- then: vote('seats', 5) by ben  answers false
-- then: funds('ben')  answers 9200
-- then: charge([['ben', 9200]]) by contract:governor
-- then: vote('seats', 5) by ben  answers false
-- then: funds('ben')  answers 0
-- then: vote('seats', 5) by cy  answers false
-- then: vote('seats', 6) by dan  answers false
-- then: vote('seats', 5) by dan  answers true
-- emits: Adopted('seats', 5)
-- then: setting('seats')  answers 7
-- then: end_term([]) by contract:governor
-- then: setting('seats')  answers 5
CREATE FUNCTION vote(which TEXT, wanted ANY) RETURNS BOOLEAN AS
  LET voters = (SELECT delegates FROM treasury_about WHERE id = 1);
  REQUIRE caller() IN voters ELSE 'only the delegates of the last term can vote';
  LET checked = CALL checkSetting(which, wanted);

  LET now = (SELECT term FROM treasury_about WHERE id = 1);
  IF NOT EXISTS (SELECT 1 FROM treasury_votes WHERE setting = which AND delegate = caller() AND term = now) THEN
    LET fee = CALL price(20000, 2000, 5000);
    CALL openAccount(caller());
    UPDATE treasury_accounts SET allowance_held = allowance_held + fee WHERE author = caller();
  END IF;

  DELETE FROM treasury_votes WHERE setting = which AND delegate = caller();
  INSERT INTO treasury_votes (setting, delegate, choice, term) VALUES (which, caller(), checked, now);
  EMIT Voted(caller(), which, checked);
  IF 3 * (SELECT count(*) FROM treasury_votes WHERE setting = which AND choice = checked AND delegate IN voters) <= 2 * length(voters) THEN
    RETURN FALSE;
  END IF;

  DELETE FROM treasury_votes WHERE setting = which;
  UPDATE treasury_settings SET next = checked WHERE name = which;
  EMIT Adopted(which, checked);
  RETURN TRUE;
END;

-- Refuses a value that could make the end of a term fail, and returns the value to store.
CREATE PRIVATE FUNCTION checkSetting(which TEXT, wanted ANY) RETURNS ANY AS
  REQUIRE wanted IS NOT NULL ELSE 'the setting needs a value';
  LET present = CALL setting(which);
  REQUIRE present IS NOT NULL ELSE 'there is no setting ' || which || '; the table treasury_settings lists them';
  LET _differs = wanted <> present; -- the comparison refuses a value of another type

  FOR s IN (SELECT lowest, highest FROM treasury_settings WHERE name = which AND highest IS NOT NULL) LOOP
    REQUIRE wanted BETWEEN s.lowest AND s.highest AND wanted % 1 = 0
      ELSE which || ' must be a whole number from ' || s.lowest || ' to ' || s.highest;
    RETURN CAST(wanted AS INTEGER);
  END LOOP;

  IF which = 'bridges' THEN
    -- Each of a bridge's up to 64 witnesses gets an event, and a call may emit at most 1,000 events.
    REQUIRE length(wanted) <= 4 ELSE 'at most 4 bridges can share the reward';
    LET registry = 'bridges';
    FOR bridge IN wanted LOOP
      LET panel = CALL registry.witnesses(bridge);
      REQUIRE panel <> [] ELSE 'the bridge ' || bridge || ' has no witnesses';
    END LOOP;
  ELSEIF which = 'parent' THEN
    REQUIRE wanted = '' OR EXISTS (SELECT 1 FROM treasury_peers WHERE route = wanted) ELSE wanted || ' is not trusted here';
  ELSEIF which = 'minter' THEN
    REQUIRE length(wanted) <= 200 ELSE 'the name must have at most 200 characters';
  END IF;
  RETURN wanted;
END;

CREATE PRIVATE FUNCTION enact(which TEXT, wanted ANY) AS
  UPDATE treasury_settings SET value = wanted, next = NULL WHERE name = which;
  IF which = 'minter' THEN
    UPDATE treasury_about SET minter = wanted WHERE id = 1;
  ELSEIF which IN ('parent', 'parent_share') THEN
    CALL book(0);
  END IF;
  EMIT Changed(which, wanted);
END;

-- Returns the fee for the given steps, bytes stored and bytes sent, rounded up. Like funds, it is capped to fit 63 bits.
-- case: price(1001, 10, 100)  answers 131
-- case: price(0, 9000000000000000000, 1)  answers 9000000000000000000
CREATE FUNCTION price(steps INTEGER, stored INTEGER, sent INTEGER) RETURNS INTEGER AS
  LET thousandths = 999 + steps * (SELECT value FROM treasury_settings WHERE name = 'kilostep_price');
  RETURN least(9000000000000000000, (thousandths - thousandths % 1000) / 1000
    + stored * (SELECT value FROM treasury_settings WHERE name = 'stored_price')
    + sent * (SELECT value FROM treasury_settings WHERE name = 'sent_price'));
END;

-- Gives the caller's tokens to an author for good. They can pay only that author's fees, and are spent before the author's own.
-- case: sponsor('ben', 30) by ada
-- emits: Sponsored('ada', 'ben', 30)
-- then: funds('ben')  answers 30
-- then: transfer('cy', 1) by ben  refuses ben has less than 1
-- then: check_supply()  answers true
CREATE FUNCTION sponsor(who TEXT, amount INTEGER) AS
  REQUIRE who <> '' ELSE 'the author must be given';

  CALL debit(caller(), amount);
  CALL openAccount(who);
  UPDATE treasury_accounts SET sponsored = sponsored + amount WHERE author = who;
  EMIT Sponsored(caller(), who, amount);
END;

-- Returns the most that an author can pay in fees: their remaining allowance, sponsored tokens and own tokens.
-- given: member ben
-- given: configure('allowance', 7) by ada
-- case: funds('ben')  answers 7
-- case: funds('key:stranger')  answers 0
CREATE FUNCTION funds(who TEXT) RETURNS INTEGER AS
  LET free = CALL allowanceLeft(who);
  LET tokens = CALL tokensFor(who);
  LET held = coalesce((SELECT allowance_held FROM treasury_accounts WHERE author = who), 0);
  RETURN least(9000000000000000000, greatest(free, held) + tokens);
END;

-- Returns the tokens with which an author can pay fees.
-- case: tokensFor('ada')  answers 100
CREATE FUNCTION tokensFor(who TEXT) RETURNS INTEGER AS
  RETURN coalesce((SELECT balance FROM treasury_balances WHERE holder = who), 0)
    + coalesce((SELECT sponsored FROM treasury_accounts WHERE author = who), 0);
END;

-- Anybody can make keys, so only the members of the Directory have an allowance.
CREATE PRIVATE FUNCTION allowanceLeft(who TEXT) RETURNS INTEGER AS
  LET granted = (SELECT value FROM treasury_settings WHERE name = 'allowance');
  IF granted = 0 OR roles_of(who) IS NULL THEN
    RETURN 0;
  END IF;
  RETURN greatest(0, granted - coalesce((SELECT allowance_used FROM treasury_accounts WHERE author = who), 0));
END;

-- Holds enough of each author's funds to pay an amount, whatever their calls do meanwhile. The bill has a line
-- [author, amount] for each author.
-- case: reserve([['ada', 60]]) by contract:governor
-- then: transfer('ben', 41) by ada  refuses ada has less than 41
-- then: check_supply()  answers true
-- case: reserve([['ada', 1], ['ben', 8]]) by contract:governor  refuses ben has less than 1
-- case: reserve([['ada', -1]]) by contract:governor  refuses zero or more
-- case: reserve([['ada', 60]]) by ben  refuses only the governor
CREATE FUNCTION reserve(bill LIST) AS
  REQUIRE caller() = 'contract:governor' ELSE 'only the governor can do that';

  FOR line IN bill LOOP
    LET who = line[1];
    REQUIRE who <> '' AND line[2] >= 0 ELSE 'the author must be given, and the amount must be zero or more';
    CALL openAccount(who);
    LET granted = CALL allowanceLeft(who);
    LET free = greatest(granted, (SELECT allowance_held FROM treasury_accounts WHERE author = who));
    LET needed = greatest(0, line[2] - free - (SELECT sponsored + held FROM treasury_accounts WHERE author = who));
    IF needed > 0 THEN
      CALL debit(who, needed);
    END IF;
    UPDATE treasury_accounts SET held = held + needed, allowance_held = free WHERE author = who;
  END LOOP;
END;

-- Takes each author's fee from their allowance, then from sponsored tokens, then from their own tokens, and
-- releases their held tokens. Each line of the bill begins with the author and the fee. An allowance is not made of
-- tokens, so nobody earns the fees that it pays.
-- case: transfer('ben', 20) by ada
-- then: sponsor('ben', 5) by ada
-- then: reserve([['ben', 30]]) by contract:governor
-- then: charge([['ben', 15]]) by contract:governor
-- has: treasury_accounts {"author":"ben","held":0,"sponsored":0,"allowance_held":0,"allowance_used":7}
-- has: treasury_about {"fees":8}
-- then: charge([['ben', 2], ['cy', 0]]) by contract:governor
-- has: treasury_about {"fees":10}
-- then: balanceOf('ben')  answers 15
-- then: charge([['ben', 16]]) by contract:governor  refuses ben has less than 16
-- case: reserve([['ben', 7]]) by contract:governor
-- then: configure('allowance', 0) by ada
-- then: charge([['ben', 7]]) by contract:governor
-- has: treasury_accounts {"author":"ben","allowance_used":7}
-- case: charge([['ada', -1]]) by contract:governor  refuses zero or more
-- case: charge([['ada', 1]]) by ben  refuses only the governor
CREATE FUNCTION charge(bill LIST) AS
  REQUIRE caller() = 'contract:governor' ELSE 'only the governor can do that';

  LET granted = (SELECT value FROM treasury_settings WHERE name = 'allowance');
  LET income = 0;
  FOR line IN bill LOOP
    LET who = line[1];
    LET own = line[2];
    REQUIRE who <> '' AND own >= 0 ELSE 'the author must be given, and the fee must be zero or more';
    IF granted > 0 OR EXISTS (SELECT 1 FROM treasury_accounts WHERE author = who) THEN
      LET paid = CALL settleAccount(who, own);
      LET own = own - paid[1] - paid[2];
      LET income = income + paid[2];
    END IF;
    IF own > 0 THEN
      CALL debit(who, own);
    END IF;
    LET income = income + own;
  END LOOP;
  CALL book(income);
END;

-- Adds to this term's fees. The parent's share is taken of the total, so that rounding loses less than one unit a term.
CREATE PRIVATE FUNCTION book(income INTEGER) AS
  LET total = income + (SELECT fees FROM treasury_about WHERE id = 1);
  LET share = 0;
  IF (SELECT value FROM treasury_settings WHERE name = 'parent') <> '' THEN
    LET share = CALL shareOf(total, 'parent_share');
  END IF;
  UPDATE treasury_about SET fees = total, parent = share WHERE id = 1;
END;

-- Releases an author's held tokens, and returns the parts of a fee that their allowance and their sponsors have paid.
CREATE PRIVATE FUNCTION settleAccount(who TEXT, fee INTEGER) RETURNS LIST AS
  LET free = CALL allowanceLeft(who);
  IF free > 0 THEN
    CALL openAccount(who);
  END IF;

  FOR a IN (SELECT held, sponsored, allowance_held FROM treasury_accounts WHERE author = who) LOOP
    LET waived = least(fee, greatest(free, a.allowance_held));
    LET gift = least(fee - waived, a.sponsored);
    UPDATE treasury_accounts
      SET held = 0, sponsored = sponsored - gift, allowance_held = 0, allowance_used = allowance_used + waived WHERE author = who;
    IF a.held > 0 THEN
      CALL credit(who, a.held);
    END IF;
    RETURN [waived, gift];
  END LOOP;
  RETURN [0, 0];
END;

CREATE PRIVATE FUNCTION openAccount(who TEXT) AS
  IF NOT EXISTS (SELECT 1 FROM treasury_accounts WHERE author = who) THEN
    INSERT INTO treasury_accounts (author) VALUES (who);
  END IF;
END;

-- Moves an owner's tokens to the contract stake, which only ever locks its own caller's tokens. So staking needs no approval.
-- case: lock('ada', 30) by contract:stake
-- then: balanceOf('contract:stake')  answers 30
-- case: lock('ada', 30) by ben  refuses only the contract stake
CREATE FUNCTION lock(owner TEXT, amount INTEGER) AS
  REQUIRE caller() = 'contract:stake' ELSE 'only the contract stake can do that';
  CALL debit(owner, amount);
  CALL credit(caller(), amount);
  EMIT Transfer(owner, caller(), amount);
END;

-- Takes the vote from a delegate who has signed twice.
-- case: end_term([['ben', 0, 0, FALSE, 0], ['cy', 0, 0, FALSE, 0], ['dan', 0, 0, TRUE, 0]]) by contract:governor
-- then: convict('cy') by contract:governor
-- has: treasury_about {"delegates":["ben"]}
-- case: convict('cy') by ben  refuses only the governor
CREATE FUNCTION convict(who TEXT) AS
  REQUIRE caller() = 'contract:governor' ELSE 'only the governor can do that';

  LET voters = [];
  FOR voter IN ((SELECT delegates FROM treasury_about WHERE id = 1)) LOOP
    LET voters = voters || iif(voter = who, [], [voter]);
  END LOOP;
  UPDATE treasury_about SET delegates = voters WHERE id = 1;
END;

-- Shares out the term's fees and block rewards, applies the adopted settings, and returns the amount paid to the
-- contract stake for the delegates. The parent's share of the fees is taken first, then the share to burn. The witnesses
-- get a share of the remaining fees and the block rewards. Each share is rounded down, and the delegates get the rest.
-- given: contract bridges from bridges
-- given: bridges_bridges {"id":"north","founder":"ada","currency":"x","least":1,"most":9,"term":9,"panel":[["wen",2],["xia",1]]}
-- given: configure('bridges', ['north']) by ada
-- given: configure('witness_share', 10) by ada
-- given: configure('burn_share', 50) by ada
-- given: configure('parent', 'acme') by ada
-- given: configure('parent_share', 25) by ada
-- given: reserve([['ada', 99]]) by contract:governor
-- given: charge([['ada', 99]]) by contract:governor
-- case: check_supply()  answers true
-- has: treasury_about {"fees":99,"parent":24}
-- case: end_term([['ben', 2, 1, FALSE, 0], ['cy', 1, 0, FALSE, 0]]) by contract:governor  answers 2735
-- has: treasury_terms {"term":1,"fees":99,"minted":3000,"parent":24,"burned":37,"witnesses":303,"delegates":2735}
-- then: balanceOf('wen')  answers 202
-- then: balanceOf(self())  answers 24
-- then: check_supply()  answers true
-- case: end_term([]) by ada  refuses only the governor
-- case: configure('rewarded_blocks', 2) by ada
-- then: end_term([['ben', 2, 1, FALSE, 0], ['cy', 1, 0, FALSE, 0]]) by contract:governor  answers 1836
-- case: configure('bridges', ['south']) by ada  refuses the bridge south has no witnesses
CREATE FUNCTION end_term(report LIST) RETURNS INTEGER AS
  REQUIRE caller() = 'contract:governor' ELSE 'only the governor can do that';

  LET blocks = 0;
  LET voters = [];
  FOR line IN report LOOP
    LET blocks = blocks + iif(line[4], 0, line[2]);
    LET voters = voters || iif(line[4], [], [line[1]]);
  END LOOP;
  LET blocks = least(blocks, (SELECT value FROM treasury_settings WHERE name = 'rewarded_blocks'));
  LET rewards = blocks * (SELECT value FROM treasury_settings WHERE name = 'block_reward');
  LET income = (SELECT fees FROM treasury_about WHERE id = 1);
  CALL credit(self(), income);
  CALL make(self(), rewards);

  LET ledger = CALL setting('parent');
  LET for_parent = (SELECT parent FROM treasury_about WHERE id = 1);
  LET to_burn = CALL shareOf(income - for_parent, 'burn_share');
  LET rest = income - for_parent - to_burn + rewards;
  LET for_witnesses = CALL payWitnesses(rest);
  CALL pay('contract:stake', rest - for_witnesses);
  IF to_burn > 0 THEN
    CALL destroy(self(), to_burn);
  END IF;
  CALL remit(ledger);

  LET now = (SELECT term FROM treasury_about WHERE id = 1);
  INSERT INTO treasury_terms (term, fees, minted, burned, parent, witnesses, delegates)
    VALUES (now, income, rewards, to_burn, for_parent, for_witnesses, rest - for_witnesses);
  DELETE FROM treasury_terms WHERE term = now - 100;
  UPDATE treasury_about SET founder = NULL, fees = 0, parent = 0, term = term + 1, delegates = voters WHERE id = 1;
  FOR s IN (SELECT name, next FROM treasury_settings WHERE next IS NOT NULL) LOOP
    CALL enact(s.name, s.next);
  END LOOP;
  RETURN rest - for_witnesses;
END;

-- Splits the witnesses' share of an amount equally among the bridges, and within a bridge by weight, rounded down.
-- Returns the total paid, which is zero if the registry fails.
-- case: enact('bridges', ['north', 5]) by aergo.links
-- then: end_term([]) by contract:governor  answers 38
-- has: treasury_terms {"witnesses":0}
-- then: balanceOf('wen')  answers 0
CREATE PRIVATE FUNCTION payWitnesses(amount INTEGER) RETURNS INTEGER AS
  LET share = CALL shareOf(amount, 'witness_share');
  LET listed = CALL setting('bridges');
  LET registry = 'bridges';
  LET paid = 0;
  TRY
    FOR bridge IN listed LOOP
      LET panel = CALL registry.witnesses(bridge);
      LET total = 0;
      FOR seat IN panel LOOP
        LET total = total + seat[2];
      END LOOP;
      FOR seat IN panel LOOP
        LET due = CALL part(share, seat[2], total * length(listed));
        CALL pay(seat[1], due);
        LET paid = paid + due;
      END LOOP;
    END LOOP;
  CATCH (why) EMIT Skipped(registry, why); END TRY;
  RETURN paid;
END;

-- Sends the parent ledger its share, which waits in this contract's own balance and returns there if it does not arrive.
-- Relaying the answer costs a fee, so without least_remittance the two ledgers would exchange messages for ever.
-- case: configure('least_remittance', 24) by ada
-- then: end_term([]) by contract:governor
-- emits: send('acme', 'receiveFees', 24)
-- then: balanceOf(self())  answers 0
-- then: returned('acme', self(), 24, 'the deadline has passed') by aergo.links
-- then: check_supply()  answers true
-- then: end_term([]) by contract:governor
-- emits: send('acme', 'receiveFees', 24)
-- case: configure('least_remittance', 1) by ada
-- then: enact('parent', 'bank') by aergo.links
-- then: end_term([]) by contract:governor
-- emits: Skipped('bank', 'bank is not trusted here')
-- then: balanceOf(self())  answers 24
CREATE PRIVATE FUNCTION remit(ledger TEXT) AS
  LET amount = CALL balanceOf(self());
  IF ledger = '' OR amount < (SELECT value FROM treasury_settings WHERE name = 'least_remittance') THEN
    RETURN;
  END IF;

  TRY
    CALL destroy(self(), amount);
    LET offer = CALL depart(ledger, self(), amount);
    SEND ledger.treasury.receiveFees(amount) WITHIN 1 DAY FEE offer
      ON ANSWER moved(ledger, amount)
      ON TIMEOUT returned(ledger, self(), amount);
  CATCH (why) EMIT Skipped(ledger, why); END TRY;
END;

-- Accepts the share of its fees that a side ledger sends. The amount counts as fees of this term.
-- case: receiveFees(20) from acme  answers true
-- then: receiveFees(30) from acme
-- then: contributed('acme')  answers 50
-- then: receiveFees(1) from acme  refuses acme may bring in only 0 more
-- then: end_term([]) by contract:governor
-- has: treasury_terms {"fees":149}
-- case: receiveFees(20) by ada  refuses ada is not trusted
CREATE FUNCTION receiveFees(amount INTEGER) RETURNS BOOLEAN AS
  LET ledger = CALL origin();
  CALL useCredit(ledger, amount);
  CALL make(self(), amount);
  CALL debit(self(), amount);
  CALL book(amount);

  LET before = CALL contributed(ledger);
  DELETE FROM treasury_sides WHERE route = ledger;
  INSERT INTO treasury_sides (route, shared) VALUES (ledger, before + amount);
  RETURN TRUE;
END;

-- Returns the total fees that a side ledger has shared with this ledger. An index deducts them from the side ledger's rent.
CREATE FUNCTION contributed(ledger TEXT) RETURNS INTEGER AS
  RETURN coalesce((SELECT shared FROM treasury_sides WHERE route = ledger), 0);
END;

CREATE PRIVATE FUNCTION shareOf(amount INTEGER, which TEXT) RETURNS INTEGER AS
  LET share = CALL part(amount, (SELECT value FROM treasury_settings WHERE name = which), 100);
  RETURN share;
END;

-- Returns amount * parts / whole, rounded down. Plain division rounds to six decimals, and so could round up.
CREATE PRIVATE FUNCTION part(amount INTEGER, parts INTEGER, whole INTEGER) RETURNS INTEGER AS
  RETURN (amount * parts - amount * parts % whole) / whole;
END;

CREATE PRIVATE FUNCTION pay(receiver TEXT, amount INTEGER) AS
  IF amount > 0 THEN
    CALL debit(self(), amount);
    CALL credit(receiver, amount);
    EMIT Transfer(self(), receiver, amount);
  END IF;
END;

CREATE PRIVATE FUNCTION make(receiver TEXT, amount INTEGER) AS
  IF amount > 0 THEN
    CALL credit(receiver, amount);
    UPDATE treasury_about SET supply = supply + amount, minted = minted + amount WHERE id = 1;
    EMIT Transfer(NULL, receiver, amount);
  END IF;
END;

CREATE PRIVATE FUNCTION destroy(owner TEXT, amount INTEGER) AS
  CALL debit(owner, amount);
  UPDATE treasury_about SET supply = supply - amount, burned = burned + amount WHERE id = 1;
  EMIT Transfer(owner, NULL, amount);
END;
