-- stake: candidates and their backers lock tokens for some terms, to elect a network's delegates and share its rewards.
-- Set it under the name stake, after treasury, which holds its settings. It counts only the terms that the governor
-- ends, so no stake expires while the network is idle.
--
-- Ending a term loops over candidates, never over all backers. Each candidate has a ratio: the total that one unit of
-- weight has earned so far. A stake is a list of steps, each of which changes its weight when a term begins. stake_steps
-- sums the steps of all stakes, and records the ratio at which they take effect. So a stake of 30 that begins at a ratio
-- of 2 and ends at 5 has earned 30 * (5 - 2), no matter when it is withdrawn. This is the "F1" fee distribution of Cosmos.

-- elects is false while the Directory's votes are in force. undivided is left over from earlier terms' rewards.
-- seats, tiers and absence_slots are the settings with which this term began.
CREATE TABLE stake_about (
  id            INTEGER PRIMARY KEY CHECK (id = 1),
  token         TEXT NOT NULL DEFAULT 'treasury',
  founded       INTEGER NOT NULL,
  term          INTEGER NOT NULL DEFAULT 1,
  elects        BOOLEAN NOT NULL DEFAULT FALSE,
  undivided     INTEGER NOT NULL DEFAULT 0 CHECK (undivided >= 0),
  seats         INTEGER NOT NULL DEFAULT 100,
  tiers         INTEGER NOT NULL DEFAULT 1,
  absence_slots INTEGER NOT NULL DEFAULT 0
) CLOSED;

-- Everybody who has been a candidate. standing is running, resigned, outbid, absent, convicted or dissolved. weight is for
-- this term if the candidate is running, and otherwise for the term counted_in. unpaid is the rewards not yet withdrawn.
CREATE TABLE stake_candidates (
  name            TEXT PRIMARY KEY,
  standing        TEXT NOT NULL,
  commission      INTEGER NOT NULL,
  next_commission INTEGER NOT NULL,
  weight          INTEGER NOT NULL DEFAULT 0 CHECK (weight >= 0),
  counted_in      INTEGER,
  ratio           INTEGER NOT NULL DEFAULT 0,
  unpaid          INTEGER NOT NULL DEFAULT 0 CHECK (unpaid >= 0),
  penalty         INTEGER NOT NULL DEFAULT 0
) CLOSED;

-- The running candidates, at most 200. backing is weight plus work. A backup has tier 0. since is a candidate's first term;
-- before it, their rank is 0 and their backing is their own stake. best_tier is the highest tier that they may reach, which
-- absence lowers. missed counts the turns missed in earlier terms, since the last term in which they made a block.
CREATE TABLE stake_ranks (
  name      TEXT PRIMARY KEY,
  rank      INTEGER NOT NULL DEFAULT 0,
  tier      INTEGER NOT NULL DEFAULT 0,
  backing   INTEGER NOT NULL,
  work      INTEGER NOT NULL DEFAULT 0,
  since     INTEGER NOT NULL,
  best_tier INTEGER NOT NULL,
  missed    INTEGER NOT NULL DEFAULT 0
) CLOSED;

-- A running candidate's own stake has no last_term. weight, ratio and fraction (earnings below one unit) are as of
-- the last payment. steps lists the later changes of weight, each as [term, change].
CREATE TABLE stake_stakes (
  candidate    TEXT,
  backer       TEXT,
  amount       INTEGER NOT NULL DEFAULT 0,
  last_term    INTEGER,
  locked_until INTEGER,
  weight       INTEGER NOT NULL DEFAULT 0,
  ratio        INTEGER NOT NULL DEFAULT 0,
  fraction     INTEGER NOT NULL DEFAULT 0,
  steps        LIST NOT NULL,
  PRIMARY KEY (candidate, backer)
) CLOSED;

CREATE TABLE stake_steps (candidate TEXT, term INTEGER, change INTEGER NOT NULL, ratio INTEGER, PRIMARY KEY (candidate, term)) CLOSED;

-- The stakes in the order in which their locks end.
CREATE TABLE stake_returns (term INTEGER, candidate TEXT, backer TEXT, PRIMARY KEY (term, candidate, backer)) CLOSED;

-- The rewards of the last 100 terms.
CREATE TABLE stake_rewards (
  term       INTEGER,
  delegate   TEXT,
  tier       INTEGER NOT NULL,
  backing    INTEGER NOT NULL,
  commission INTEGER NOT NULL,
  backers    INTEGER NOT NULL,
  solvers    INTEGER NOT NULL,
  PRIMARY KEY (term, delegate)
) CLOSED;

-- given: contract treasury from treasury
-- given: treasury.setup() by ada
-- given: setup() by ada
-- given: treasury.configure('least_stake', 10) by ada
-- given: treasury.configure('seats', 3) by ada
-- given: treasury.configure('tiers', 2) by ada
-- given: treasury.configure('unbonding_terms', 1) by ada
-- given: treasury.configure('penalty_terms', 2) by ada
-- given: treasury_balances {"holder":"ada","balance":1000}
-- given: treasury_balances {"holder":"dan","balance":1000}
-- given: treasury_balances {"holder":"eve","balance":1000}
-- given: treasury_balances {"holder":"contract:stake","balance":1000}
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO stake_about (id, founded) VALUES (1, block_time());
END;

-- Makes stakes use another token (ERC-20), which backers must first approve contract:stake to spend. Rewards stay
-- in the treasury's token. Only the founder may call it, before the first stake.
-- given: contract gold from token
-- given: gold.setup() by ada
-- given: gold.mint('ada', 50) by ada
-- case: use_token('gold') by ada
-- then: seat('ben', 20) by ada  refuses has allowed contract:stake only 0
-- then: gold.approve(self(), 20) by ada
-- then: seat('ben', 20) by ada
-- then: gold.balanceOf(self())  answers 20
-- then: check_funds()  answers true
-- then: use_token('treasury') by ada  refuses there are candidates already
-- case: use_token('gold') by ben  refuses only the founder
CREATE FUNCTION use_token(contract TEXT) AS
  CALL checkFounder();
  REQUIRE NOT EXISTS (SELECT 1 FROM stake_candidates) ELSE 'there are candidates already';

  CALL contract.balanceOf(self());
  UPDATE stake_about SET token = iif(contract LIKE 'contract:%', substr(contract, 10), contract) WHERE id = 1;
END;

-- Makes a person a candidate at once, with up to 10% commission and the caller's tokens as their own stake. Only the founder
-- may call it, until the first term ends. It overrides the Directory's votes, which otherwise stay in force until more than
-- two thirds of the delegates are candidates here, so that the first stranger to run cannot take over the network.
-- case: nominate(500, 0) by eve
-- then: end_term(1, [['ada', 1, 0, FALSE, 0], ['dan', 1, 0, FALSE, 0]], x'00', 10) by contract:governor
-- then: delegates()  answers []
-- has: stake_rewards {"delegate":"dan","commission":5}
-- then: nominate(10, 0) by ada
-- then: nominate(20, 0) by dan
-- then: end_term(2, [['ada', 1, 0, FALSE, 0], ['dan', 1, 0, FALSE, 0]], x'00', 0) by contract:governor
-- then: delegates()  answers ["eve","dan","ada"]
-- given: seat('ada', 30) by ada
-- given: seat('ben', 20) by ada
-- given: seat('cy', 20) by ada
-- case: seat('dan', 20) by dan  refuses only the founder
-- case: seat('cy', 20) by ada  refuses cy has been a candidate already
CREATE FUNCTION seat(who TEXT, amount INTEGER) AS
  CALL checkFounder();
  REQUIRE NOT EXISTS (SELECT 1 FROM stake_candidates WHERE name = who) ELSE who || ' has been a candidate already';

  LET now = CALL term();
  CALL enlist(who, amount, least(10, (SELECT value FROM treasury_settings WHERE name = 'most_commission')), now);
  CALL takeStep(who, now);
  UPDATE stake_about SET elects = TRUE WHERE id = 1;
  CALL readSettings();
  CALL rank();
END;

-- Returns the number of the current term.
-- case: term()  answers 1
CREATE REENTRANT FUNCTION term() RETURNS INTEGER AS
  RETURN (SELECT term FROM stake_about WHERE id = 1);
END;

-- Returns this term's candidates, best first, including the backups. Ties in backing go to the candidate who has
-- run for longer, and then to the name that sorts first.
-- case: delegates()  answers ["ada","ben","cy"]
CREATE FUNCTION delegates() RETURNS LIST AS
  RETURN [SELECT name FROM stake_ranks WHERE rank > 0 ORDER BY rank];
END;

-- Returns how many candidates have a seat in this term.
-- case: seats()  answers 3
-- case: treasury.configure('seat_growth', 2) by ada
-- then: end_term(1, [], x'00', 0) by contract:governor after 364 days
-- then: seats()  answers 3
-- then: end_term(2, [], x'00', 0) by contract:governor after 1 day
-- then: seats()  answers 5
-- then: end_term(3, [], x'00', 0) by contract:governor after 30000 days
-- then: seats()  answers 128
CREATE FUNCTION seats() RETURNS INTEGER AS
  RETURN (SELECT seats FROM stake_about WHERE id = 1);
END;

-- Returns the delegates whom backups replace at once, given a report of the term so far: delegates who are no
-- longer running, and absent delegates of the lowest tier. Penalties wait until the term ends.
-- case: unseat([['ada', 1, 0, FALSE, 0], ['ben', 1, 0, FALSE, 0], ['cy', 4, 5, FALSE, 0], ['dan', 1, 0, FALSE, 0]])  answers ["cy","dan"]
-- case: unseat([['ada', 0, 9, FALSE, 0], ['ben', 1, 0, FALSE, 0], ['cy', 5, 5, FALSE, 0], ['dan', 1, 0, FALSE, 0]])  answers ["dan"]
-- case: unseat([['ada', 9, 0, FALSE, 0], ['ben', 0, 9, FALSE, 0], ['cy', 0, 9, FALSE, 0]])  answers []
-- case: resign() by ada
-- then: unseat([['ada', 1, 0, FALSE, 0], ['ben', 1, 0, FALSE, 0]])  answers ["ada"]
CREATE FUNCTION unseat(report LIST) RETURNS LIST AS
  LET lowest = (SELECT tiers FROM stake_about WHERE id = 1);
  LET leaving = [];
  LET counted = CALL excuseOutage(report);
  FOR line IN counted LOOP
    LET level = (SELECT tier FROM stake_ranks WHERE name = line[1]);
    LET absent = CALL isAbsent(line);
    IF level IS NULL OR (absent AND level IN (0, lowest)) THEN
      LET leaving = leaving || [line[1]];
    END IF;
  END LOOP;
  RETURN leaving;
END;

-- Reports whether a person is a running candidate, and so can be backed.
-- case: is_candidate('ben')  answers true
CREATE REENTRANT FUNCTION is_candidate(who TEXT) RETURNS BOOLEAN AS
  RETURN EXISTS (SELECT 1 FROM stake_ranks WHERE name = who);
END;

-- Makes the caller a candidate, or adds to their own stake, which stays locked until they resign. percent is the commission
-- that they keep from each reward; all stakes on them share the rest. Stake and commission count from the next term on.
-- case: nominate(25, 20) by dan
-- emits: Nominated('dan', 25, 20)
-- then: delegates()  answers ["ada","ben","cy"]
-- then: end_term(1, [], x'00', 0) by contract:governor
-- then: delegates()  answers ["ada","dan","ben","cy"]
-- has: stake_ranks {"name":"cy","rank":4,"tier":0}
-- case: nominate(0, 50) by ada
-- then: end_term(1, [['ada', 1, 0, FALSE, 0]], x'00', 200) by contract:governor
-- has: stake_rewards {"term":1,"delegate":"ada","commission":10,"backers":90}
-- has: stake_candidates {"name":"ada","commission":50}
-- case: treasury.transfer('abe', 20) by dan
-- then: nominate(20, 0) by abe
-- then: end_term(1, [], x'00', 0) by contract:governor
-- then: delegates()  answers ["ada","ben","cy","abe"]
-- case: nominate(9, 20) by dan  refuses a candidate needs a stake of at least 10 of their own
-- case: nominate(25, 101) by dan  refuses the commission must be from 0 to 100 percent
-- case: nominate(25, 20) by key:stranger  refuses a candidate must have a name in the Directory
CREATE FUNCTION nominate(amount INTEGER, percent INTEGER) AS
  LET now = CALL term();
  CALL enlist(caller(), amount, percent, now + 1);
END;

CREATE PRIVATE FUNCTION enlist(who TEXT, added INTEGER, percent INTEGER, first INTEGER) AS
  LET needed = CALL treasury.setting('least_stake');
  LET most = CALL treasury.setting('most_commission');
  LET own = added + coalesce((SELECT amount FROM stake_stakes WHERE candidate = who AND backer = who), 0);
  LET was = (SELECT standing FROM stake_candidates WHERE name = who);
  REQUIRE who <> '' AND instr(who, ':') = 0 ELSE 'a candidate must have a name in the Directory';
  REQUIRE was IS NOT 'convicted' ELSE who || ' has signed twice, and cannot run again';
  REQUIRE added >= 0 AND own >= needed ELSE 'a candidate needs a stake of at least ' || needed || ' of their own';
  REQUIRE percent BETWEEN 0 AND most ELSE 'the commission must be from 0 to ' || most || ' percent';

  IF was IS NULL THEN
    INSERT INTO stake_candidates (name, standing, commission, next_commission) VALUES (who, 'running', percent, percent);
  END IF;
  IF was IS NOT 'running' THEN
    CALL makeRoom(own, 200);
    LET counted = (SELECT counted_in FROM stake_candidates WHERE name = who);
    FOR missed IN (SELECT term FROM stake_steps WHERE candidate = who AND term > counted AND term < first) LOOP
      CALL takeStep(who, missed.term);
    END LOOP;
    -- A returning candidate begins in the lowest tier. Otherwise resigning would undo a demotion.
    INSERT INTO stake_ranks (name, backing, since, best_tier) VALUES (who, own, first, iif(was IS NULL, 1, 10));
  END IF;

  UPDATE stake_candidates SET standing = 'running', counted_in = NULL, next_commission = percent WHERE name = who;
  CALL schedule(who, who, added, first, NULL);
  EMIT Nominated(who, own, percent);
  CALL collect(added);
END;

-- If the list is full, a newcomer's own stake must exceed the total backing of the last candidate, who then leaves.
-- case: makeRoom(20, 3) by aergo.links  refuses 3 candidates run already, so a stake has to be above 20
-- then: makeRoom(21, 3) by aergo.links
-- emits: Left('cy', 'outbid')
CREATE PRIVATE FUNCTION makeRoom(own INTEGER, most INTEGER) AS
  IF (SELECT count(*) FROM stake_ranks) >= most THEN
    FOR weakest IN (SELECT name, backing FROM stake_ranks ORDER BY backing, since DESC, name DESC LIMIT 1) LOOP
      REQUIRE own > weakest.backing ELSE most || ' candidates run already, so a stake has to be above ' || weakest.backing;
      CALL dismiss(weakest.name, 'outbid');
      CALL rank();
    END LOOP;
  END IF;
END;

-- Gives up the caller's seat at once. Their own stake ends with this term. Their backers' stakes stay as they are.
-- case: resign() by ben
-- emits: Left('ben', 'resigned')
-- then: resign() by ben  refuses ben is not a candidate
-- then: end_term(1, [['ben', 1, 0, FALSE, 0]], x'00', 0) by contract:governor
-- then: withdraw('ben') by ben  refuses the stake is locked until the end of term 2
-- then: end_term(2, [], x'00', 0) by contract:governor
-- then: treasury.balanceOf('ben')  answers 20
-- case: resign() by ada
-- then: end_term(1, [], x'00', 0) by contract:governor
-- then: nominate(0, 10) by ada
-- then: end_term(2, [], x'00', 0) by contract:governor
-- has: stake_ranks {"name":"ada","backing":30,"tier":2}
-- case: resign() by ada
-- then: resign() by ben
-- then: resign() by cy
-- has: stake_about {"elects":false}
CREATE FUNCTION resign() AS
  CALL checkCandidate(caller());
  CALL dismiss(caller(), 'resigned');
  CALL rank();
END;

-- Ends all candidacies and locks, so that backers can withdraw. Use it after the delegates have voted the governor
-- out, when terms no longer end. It skips more terms than a stake, its unbonding and a penalty can last together.
-- Only administrators may call it, since they could replace this contract anyway. One call ends at most 100
-- candidacies, and returns false if it must be called again.
-- given: member ada {"may":"admin"}
-- case: back('cy', 15, 1000000) by eve
-- then: end_term(1, [], x'00', 0) by contract:governor
-- then: end_term(2, [['cy', 1, 0, FALSE, 0]], x'00', 140) by contract:governor
-- then: convict('ben') by contract:governor
-- then: dissolve() by ada  answers true
-- then: withdraw('cy') by eve  answers 27
-- emits: Returned('cy', 'eve', 15)
-- then: withdraw('ben') by ben
-- emits: Returned('ben', 'ben', 20)
-- then: nominate(0, 10) by cy
-- then: end_term(3, [['cy', 1, 0, FALSE, 0]], x'00', 0) by contract:governor
-- has: stake_ranks {"name":"cy","backing":20}
-- then: check_funds()  answers true
-- case: dissolve() by eve  refuses only an administrator
CREATE FUNCTION dissolve() RETURNS BOOLEAN AS
  REQUIRE may(caller(), 'admin') ELSE 'only an administrator can end the locks';
  LET running = [SELECT name FROM stake_ranks LIMIT 100];
  FOR who IN running LOOP
    CALL dismiss(who, 'dissolved');
  END LOOP;

  LET done = NOT EXISTS (SELECT 1 FROM stake_ranks);
  UPDATE stake_about SET elects = FALSE, term = term + iif(done, 4000000, 0) WHERE id = 1;
  RETURN done;
END;

-- Backs a candidate with the caller's tokens for the given number of terms, from the next term on. The tokens stay
-- locked for unbonding_terms more, and are then returned. Backing the same candidate again renews the whole stake.
-- case: back('cy', 15, 1) by eve
-- emits: Backed('cy', 'eve', 15, 2)
-- then: end_term(1, [], x'00', 0) by contract:governor
-- then: delegates()  answers ["cy","ada","ben"]
-- then: end_term(2, [], x'00', 0) by contract:governor
-- then: delegates()  answers ["ada","ben","cy"]
-- then: renew('cy', 1) by eve  refuses you have no stake on cy that still counts
-- then: withdraw('cy') by eve  refuses the stake is locked until the end of term 3
-- then: end_term(3, [], x'00', 0) by contract:governor
-- emits: Returned('cy', 'eve', 15)
-- then: treasury.balanceOf('eve')  answers 1000
-- case: back('dan', 15, 1) by eve  refuses dan is not a candidate
-- case: back('cy', 1001, 1) by eve  refuses eve has less than 1001
CREATE FUNCTION back(who TEXT, amount INTEGER, terms INTEGER) AS
  REQUIRE amount > 0 ELSE 'the amount must be above zero';
  CALL extend(who, amount, terms);
  CALL collect(amount);
END;

-- Keeps the caller's stake on a candidate for at least the given number of further terms. If half_life is set, a
-- stake's weight halves after every half_life terms, and a renewal restores it from the next term on.
-- case: treasury.configure('half_life', 1) by ada
-- then: back('cy', 16, 2) by eve
-- then: end_term(1, [], x'00', 0) by contract:governor
-- then: end_term(2, [], x'00', 0) by contract:governor
-- has: stake_ranks {"name":"cy","backing":28}
-- then: renew('cy', 1) by eve
-- then: end_term(3, [], x'00', 0) by contract:governor
-- has: stake_ranks {"name":"cy","backing":36}
CREATE FUNCTION renew(who TEXT, terms INTEGER) AS
  LET now = CALL term();
  REQUIRE EXISTS (SELECT 1 FROM stake_stakes WHERE candidate = who AND backer = caller() AND coalesce(last_term, now) >= now)
    ELSE 'you have no stake on ' || who || ' that still counts';
  CALL extend(who, 0, terms);
END;

CREATE PRIVATE FUNCTION extend(who TEXT, added INTEGER, terms INTEGER) AS
  CALL checkCandidate(who);
  REQUIRE terms BETWEEN 1 AND 1000000 ELSE 'a stake must last 1 to 1000000 terms';

  LET now = CALL term();
  LET before = coalesce((SELECT last_term FROM stake_stakes WHERE candidate = who AND backer = caller()), 0);
  LET last = iif(who = caller(), NULL, greatest(before, now + terms));
  CALL schedule(who, caller(), added, now + 1, last);
  EMIT Backed(who, caller(), added, last);
END;

-- Adds to a stake and replaces its future steps. It has its full weight in the term first, and no weight after the term
-- last, which is NULL for a stake without an end. The twentieth halving leaves no weight. A lock never gets shorter.
CREATE PRIVATE FUNCTION schedule(who TEXT, owner TEXT, added INTEGER, first INTEGER, last INTEGER) AS
  IF NOT EXISTS (SELECT 1 FROM stake_stakes WHERE candidate = who AND backer = owner) THEN
    INSERT INTO stake_stakes (candidate, backer, steps) VALUES (who, owner, []);
  END IF;
  CALL payEarnings(who, owner);

  LET half_life = CALL treasury.setting('half_life');
  LET unbonding = CALL treasury.setting('unbonding_terms');
  FOR s IN (SELECT * FROM stake_stakes WHERE candidate = who AND backer = owner) LOOP
    REQUIRE s.amount + added < 1000000000000000000000000000000 ELSE 'a stake must have at most 30 digits';
    FOR step IN s.steps LOOP
      CALL addStep(who, step[1], -step[2]);
    END LOOP;

    LET future = [];
    LET level = s.weight;
    LET target = s.amount + added;
    FOR halvings IN 0..iif(half_life > 0, 20, 0) LOOP
      LET begins = first + halvings * half_life;
      IF target <> level AND begins <= coalesce(last, begins) THEN
        LET future = future || [[begins, target - level]];
        LET level = target;
      END IF;
      LET target = iif(halvings = 19, 0, (target - target % 2) / 2);
    END LOOP;
    IF last IS NOT NULL AND level > 0 THEN
      LET future = future || [[last + 1, -level]];
    END IF;
    FOR step IN future LOOP
      CALL addStep(who, step[1], step[2]);
    END LOOP;

    LET until = greatest(last + unbonding, coalesce(s.locked_until, 0));
    UPDATE stake_stakes SET amount = amount + added, last_term = last, locked_until = coalesce(until, locked_until), steps = future
      WHERE candidate = who AND backer = owner;
    DELETE FROM stake_returns WHERE term = s.locked_until AND candidate = who AND backer = owner;
    IF last IS NOT NULL THEN
      INSERT INTO stake_returns (term, candidate, backer) VALUES (until, who, owner);
    END IF;
  END LOOP;
END;

CREATE PRIVATE FUNCTION addStep(who TEXT, begins INTEGER, delta INTEGER) AS
  IF EXISTS (SELECT 1 FROM stake_steps WHERE candidate = who AND term = begins) THEN
    UPDATE stake_steps SET change = change + delta WHERE candidate = who AND term = begins;
  ELSE
    INSERT INTO stake_steps (candidate, term, change) VALUES (who, begins, delta);
  END IF;
END;

-- Applies a term's steps to a candidate's weight, and records the ratio at which they take effect.
CREATE PRIVATE FUNCTION takeStep(who TEXT, begins INTEGER) AS
  FOR step IN (SELECT change FROM stake_steps WHERE candidate = who AND term = begins) LOOP
    UPDATE stake_candidates SET weight = weight + step.change WHERE name = who;
    UPDATE stake_steps SET ratio = (SELECT c.ratio FROM stake_candidates c WHERE c.name = who) WHERE candidate = who AND term = begins;
  END LOOP;
END;

-- Returns the rewards that a backer can withdraw.
-- given: back('ada', 60, 1) by eve
-- given: end_term(1, [], x'00', 0) by contract:governor
-- case: end_term(2, [['ada', 9, 0, FALSE, 0], ['ben', 9, 0, FALSE, 0]], x'00', 203) by contract:governor
-- has: stake_rewards {"delegate":"ada","tier":1,"backing":90,"commission":11,"backers":90}
-- has: stake_rewards {"delegate":"ben","tier":2,"commission":5,"backers":45}
-- has: stake_about {"undivided":52}
-- then: earned('ada', 'eve')  answers 60
-- then: earned('ada', 'dan')  answers 0
-- then: withdraw('ada') by eve  answers 60
-- emits: Paid('ada', 'eve', 60)
-- then: check_funds()  answers true
CREATE FUNCTION earned(who TEXT, owner TEXT) RETURNS INTEGER AS
  LET position = CALL positionOf(who, owner);
  RETURN position[1];
END;

-- Returns a stake as of this term: [whole units earned, fraction, weight, candidate's ratio, future steps]. The steps of
-- a candidate who has left are applied late or never, which is harmless because their ratio does not change meanwhile.
CREATE PRIVATE FUNCTION positionOf(who TEXT, owner TEXT) RETURNS LIST AS
  LET now = CALL term();
  LET unit = CALL scale();
  LET latest = (SELECT ratio FROM stake_candidates WHERE name = who);
  FOR s IN (SELECT * FROM stake_stakes WHERE candidate = who AND backer = owner) LOOP
    LET total = s.fraction + s.weight * (latest - s.ratio);
    LET level = s.weight;
    LET future = [];
    FOR step IN s.steps LOOP
      IF step[1] <= now THEN
        LET began = coalesce((SELECT ratio FROM stake_steps WHERE candidate = who AND term = step[1]), latest);
        LET total = total + step[2] * (latest - began);
        LET level = level + step[2];
      ELSE
        LET future = future || [step];
      END IF;
    END LOOP;
    RETURN [(total - total % unit) / unit, total % unit, level, latest, future];
  END LOOP;
  RETURN [0];
END;

-- Ratios and fractions are in units of 10^-48. A ratio is rounded up, so that three equal stakes get exactly 1 each out of
-- 3. The excess stays far below one unit, since a stake has at most 30 digits. So no backer is paid with another's tokens.
CREATE PRIVATE FUNCTION scale() RETURNS INTEGER AS
  RETURN 1000000000000000000000000000000000000000000000000;
END;

CREATE PRIVATE FUNCTION payEarnings(who TEXT, owner TEXT) RETURNS INTEGER AS
  LET position = CALL positionOf(who, owner);
  LET due = position[1];
  UPDATE stake_stakes SET fraction = position[2], weight = position[3], ratio = position[4], steps = position[5]
    WHERE candidate = who AND backer = owner;
  IF due > 0 THEN
    UPDATE stake_candidates SET unpaid = unpaid - due WHERE name = who;
    EMIT Paid(who, owner, due);
    CALL treasury.transfer(owner, due);
  END IF;
  RETURN due;
END;

-- Pays the caller the rewards of their stake on a candidate, and returns that amount. It also pays back a stake
-- whose lock has ended. The end of a term does both automatically, for at most 50 stakes whose locks have ended.
-- given: stake_stakes {"candidate":"cy","backer":"dan","amount":5,"last_term":0,"locked_until":1,"steps":[]}
-- case: withdraw('cy') by dan  answers 0
-- then: treasury.balanceOf('dan')  answers 1005
-- then: withdraw('cy') by dan  refuses you have no stake on cy
-- case: withdraw('cy') by cy  refuses nothing is earned yet, and the stake is locked until you resign
CREATE FUNCTION withdraw(who TEXT) RETURNS INTEGER AS
  REQUIRE EXISTS (SELECT 1 FROM stake_stakes WHERE candidate = who AND backer = caller()) ELSE 'you have no stake on ' || who;

  LET paid = CALL payEarnings(who, caller());
  LET now = CALL term();
  LET until = CALL lockedUntil(who, caller());
  IF until < now THEN
    CALL release(who, caller());
  ELSE
    REQUIRE paid > 0 ELSE 'nothing is earned yet, and the stake is locked until ' || coalesce('the end of term ' || until, 'you resign');
  END IF;
  RETURN paid;
END;

-- Returns the last term in which a stake is locked, including any penalty. It is NULL for a running candidate's own stake.
CREATE FUNCTION lockedUntil(who TEXT, owner TEXT) RETURNS INTEGER AS
  RETURN (SELECT locked_until FROM stake_stakes WHERE candidate = who AND backer = owner AND last_term IS NOT NULL)
    + (SELECT penalty FROM stake_candidates WHERE name = who);
END;

-- Pays back a stake whose rewards are paid. Leftover fractions go to the candidate when the last stake is released.
CREATE PRIVATE FUNCTION release(who TEXT, owner TEXT) AS
  LET until = CALL lockedUntil(who, owner);
  LET currency = (SELECT token FROM stake_about WHERE id = 1);
  FOR s IN (SELECT amount, locked_until FROM stake_stakes WHERE candidate = who AND backer = owner) LOOP
    DELETE FROM stake_stakes WHERE candidate = who AND backer = owner;
    DELETE FROM stake_returns WHERE term = s.locked_until AND candidate = who AND backer = owner;
    DELETE FROM stake_returns WHERE term = until AND candidate = who AND backer = owner;
    EMIT Returned(who, owner, s.amount);

    -- A fee on top of the amount would come out of other stakes.
    LET before = CALL currency.balanceOf(self());
    LET paid = CALL currency.transfer(owner, s.amount);
    LET after = CALL currency.balanceOf(self());
    REQUIRE paid AND before - after = s.amount ELSE currency || ' has not paid out exactly ' || s.amount;
  END LOOP;

  IF NOT EXISTS (SELECT 1 FROM stake_stakes WHERE candidate = who) THEN
    CALL pay(who, (SELECT unpaid FROM stake_candidates WHERE name = who));
    UPDATE stake_candidates SET unpaid = 0 WHERE name = who;
  END IF;
END;

-- Collects the caller's tokens. It checks the balance, because a token may return false or keep a fee.
CREATE PRIVATE FUNCTION collect(amount INTEGER) AS
  LET currency = (SELECT token FROM stake_about WHERE id = 1);
  IF amount > 0 AND currency = 'treasury' THEN
    CALL treasury.lock(caller(), amount);
  ELSEIF amount > 0 THEN
    LET before = CALL currency.balanceOf(self());
    LET paid = CALL currency.transferFrom(caller(), self(), amount);
    LET after = CALL currency.balanceOf(self());
    REQUIRE paid AND after - before = amount ELSE currency || ' has not paid in exactly ' || amount;
  END IF;
END;

-- Reports whether this contract holds enough tokens for all stakes and unpaid rewards. It takes about 22 steps per stake.
CREATE FUNCTION check_funds() RETURNS BOOLEAN AS
  LET currency = (SELECT token FROM stake_about WHERE id = 1);
  LET staked = coalesce((SELECT sum(amount) FROM stake_stakes), 0);
  LET owed = (SELECT undivided FROM stake_about WHERE id = 1) + coalesce((SELECT sum(unpaid) FROM stake_candidates), 0);
  LET for_stakes = CALL currency.balanceOf(self());
  LET for_rewards = CALL treasury.balanceOf(self());
  RETURN for_stakes >= staked AND for_rewards >= owed + iif(currency = 'treasury', staked, 0);
END;

-- Permanently removes a delegate who has signed twice, and moves the others up. All stakes on that delegate stay
-- locked for penalty_terms longer. No tokens are burned.
-- case: nominate(10, 0) by dan
-- then: end_term(2, [], x'00', 0) by contract:governor
-- then: convict('ada') by contract:governor
-- emits: Left('ada', 'convicted')
-- has: stake_ranks {"name":"dan","rank":3,"tier":2}
-- then: nominate(10, 0) by ada  refuses ada has signed twice
-- then: end_term(3, [['ada', 9, 0, TRUE, 0]], x'00', 100) by contract:governor
-- has: stake_about {"undivided":100}
-- then: withdraw('ada') by eve  refuses locked until the end of term 5
-- then: lockedUntil('ada', 'ada')  answers 6
-- case: convict('eve') by contract:governor
-- then: nominate(10, 0) by eve  refuses eve has signed twice
-- case: convict('ada') by ben  refuses only the governor
CREATE FUNCTION convict(who TEXT) AS
  REQUIRE caller() = 'contract:governor' ELSE 'only the governor can do that';
  CALL punish(who);
  CALL rank();
END;

CREATE PRIVATE FUNCTION punish(who TEXT) AS
  LET was = (SELECT standing FROM stake_candidates WHERE name = who);
  IF was IS NULL THEN
    INSERT INTO stake_candidates (name, standing, commission, next_commission) VALUES (who, 'convicted', 0, 0);
  ELSEIF was = 'running' THEN
    CALL dismiss(who, 'convicted');
  END IF;
  IF was <> 'convicted' THEN
    LET terms = CALL treasury.setting('penalty_terms');
    UPDATE stake_candidates SET standing = 'convicted', penalty = terms WHERE name = who;
  END IF;
END;

CREATE PRIVATE FUNCTION dismiss(who TEXT, why TEXT) AS
  LET now = CALL term();
  DELETE FROM stake_ranks WHERE name = who;
  UPDATE stake_candidates SET standing = why, counted_in = now WHERE name = who;
  CALL schedule(who, who, 0, now + 1, now);
  EMIT Left(who, why);
END;

-- Divides a term's income among the delegates in the report, penalizes absent and convicted delegates, and ranks
-- the candidates for the next term. Returns [name, backing] for each candidate of the ended term, best first.
-- case: end_term(2, [], x'00', 0) by contract:governor  answers [["ada",90],["ben",20],["cy",20]]
-- case: end_term(2, [], x'00', 0) by ada  refuses only the governor
CREATE FUNCTION end_term(network_term INTEGER, report LIST, seed BYTES, income INTEGER) RETURNS LIST AS
  REQUIRE caller() = 'contract:governor' ELSE 'only the governor can do that';
  LET backed = [];
  FOR r IN (SELECT name, backing FROM stake_ranks WHERE rank > 0 ORDER BY rank) LOOP
    LET backed = backed || [[r.name, r.backing]];
  END LOOP;

  FOR line IN report LOOP
    IF line[4] THEN
      CALL punish(line[1]);
    END IF;
  END LOOP;
  LET counted = CALL excuseOutage(report);
  TRY
    CALL divide(counted, income);
  CATCH (why) -- only the contract puzzles can fail here, so the stakes get the solvers' part
    EMIT Skipped('puzzles', why);
    UPDATE stake_ranks SET work = 0 WHERE work > 0;
    CALL divide(counted, income);
  END TRY;
  CALL judge(counted);

  UPDATE stake_about SET term = term + 1 WHERE id = 1;
  CALL readSettings();
  CALL countStakes(report);
  CALL askPuzzles(network_term, seed);
  CALL rank();
  CALL returnStakes();
  RETURN backed;
END;

-- Gives each tier an equal share, split equally among its seats and rounded down. A delegate without a tier, such
-- as one whom the engine has not replaced yet, counts in the lowest tier. The shares of empty seats, and of
-- delegates who were convicted, were absent or missed all their turns, carry over to the next term.
-- case: divide([['ada', 1, 0, FALSE, 0], ['ben', 0, 1, FALSE, 0], ['cy', 0, 0, FALSE, 0]], 400) by aergo.links
-- lacks: stake_rewards {"term":2,"delegate":"ben"}
-- has: stake_about {"undivided":100}
CREATE PRIVATE FUNCTION divide(report LIST, income INTEGER) AS
  LET now = CALL term();
  LET lowest = (SELECT tiers FROM stake_about WHERE id = 1);
  LET pot = income + (SELECT undivided FROM stake_about WHERE id = 1);
  LET added = 0;
  FOR line IN report LOOP
    LET added = added + iif(line[4] OR EXISTS (SELECT 1 FROM stake_ranks WHERE name = line[1] AND tier > 0), 0, 1);
  END LOOP;
  LET sizes = [];
  LET filled = 0;
  FOR level IN 1..lowest LOOP
    LET size = (SELECT count(*) FROM stake_ranks WHERE tier = level) + iif(level = lowest, added, 0);
    LET sizes = sizes || [size];
    LET filled = filled + sign(size);
  END LOOP;

  LET rest = pot;
  FOR line IN report LOOP
    LET absent = CALL isAbsent(line);
    LET silent = line[2] = 0 AND line[3] > 0;
    IF NOT line[4] AND NOT absent AND NOT silent THEN
      LET level = coalesce((SELECT tier FROM stake_ranks WHERE name = line[1] AND tier > 0), lowest);
      LET share = CALL part(pot, 1, filled * sizes[level]);
      CALL reward(line[1], level, share);
      LET rest = rest - share;
    END IF;
  END LOOP;
  UPDATE stake_about SET undivided = rest WHERE id = 1;
  DELETE FROM stake_rewards WHERE term = now - 100;
END;

-- Splits a delegate's share. After the commission, solvers get a part in proportion to their work, and the stakes
-- get the rest. Parts are rounded down, and the delegate keeps the remainder.
CREATE PRIVATE FUNCTION reward(who TEXT, level INTEGER, share INTEGER) AS
  LET now = CALL term();
  LET worked = coalesce((SELECT work FROM stake_ranks WHERE name = who), 0);
  LET staked = 0;
  LET for_solvers = 0;
  LET for_stakes = 0;
  FOR c IN (SELECT weight, commission FROM stake_candidates WHERE name = who AND coalesce(counted_in, now) = now) LOOP
    LET staked = c.weight;
    LET shared = CALL part(share, 100 - c.commission, 100);
    IF worked > 0 THEN
      LET for_solvers = CALL part(shared, worked, worked + staked);
      LET source = 'puzzles';
      CALL pay('contract:' || source, for_solvers);
      CALL source.credit(who, for_solvers);
    END IF;
    IF staked > 0 THEN
      LET for_stakes = shared - for_solvers;
      LET unit = CALL scale();
      LET growth = CALL part(for_stakes * unit + staked - 1, 1, staked);
      UPDATE stake_candidates SET ratio = ratio + growth, unpaid = unpaid + for_stakes WHERE name = who;
    END IF;
  END LOOP;

  LET kept = share - for_stakes - for_solvers;
  CALL pay(who, kept);
  INSERT INTO stake_rewards (term, delegate, tier, backing, commission, backers, solvers)
    VALUES (now, who, level, staked + worked, kept, for_stakes, for_solvers);
END;

-- Moves each absent delegate down one tier until they are present for a term. In the lowest tier, the candidacy ends
-- if the delegate has made no block in two terms, so a restart does not end it.
-- case: nominate(10, 0) by dan
-- then: back('ada', 1, 9) by eve
-- then: judge([['ada', 4, 5, FALSE, 0], ['ben', 5, 5, FALSE, 0], ['cy', 0, 4, FALSE, 0]]) by aergo.links
-- emits: Demoted('ada', 2)
-- then: end_term(2, [], x'00', 0) by contract:governor
-- then: delegates()  answers ["ben","ada","cy","dan"]
-- then: judge([['ada', 1, 0, FALSE, 0], ['cy', 1, 9, FALSE, 0]]) by aergo.links
-- then: judge([['ada', 1, 0, FALSE, 0], ['cy', 0, 9, FALSE, 0]]) by aergo.links
-- then: is_candidate('cy')  answers true
-- then: judge([['ada', 1, 0, FALSE, 0], ['cy', 0, 9, FALSE, 0]]) by aergo.links
-- emits: Left('cy', 'absent')
-- then: end_term(3, [], x'00', 0) by contract:governor
-- then: delegates()  answers ["ada","ben","dan"]
CREATE PRIVATE FUNCTION judge(report LIST) AS
  LET lowest = (SELECT tiers FROM stake_about WHERE id = 1);
  LET running = 0;
  FOR line IN report LOOP
    FOR r IN (SELECT tier, best_tier, missed FROM stake_ranks WHERE name = line[1]) LOOP
      LET absent = CALL isAbsent(line);
      LET streak = iif(line[2] = 0, r.missed + line[3], 0);
      UPDATE stake_ranks SET missed = streak WHERE name = line[1] AND missed <> streak;
      LET running = running + iif(absent, 0, 1);
      IF absent AND r.tier IN (0, lowest) THEN
        IF line[2] = 0 AND r.missed > 0 THEN
          CALL dismiss(line[1], 'absent');
        END IF;
      ELSEIF absent THEN
        UPDATE stake_ranks SET best_tier = tier + 1 WHERE name = line[1];
        EMIT Demoted(line[1], r.tier + 1);
      ELSEIF line[2] > 0 AND r.best_tier > 1 THEN
        UPDATE stake_ranks SET best_tier = 1 WHERE name = line[1];
      END IF;
    END LOOP;
  END LOOP;
  UPDATE stake_about SET elects = elects OR 3 * running > 2 * length(report) WHERE id = 1;
END;

-- Returns the report, with missed turns cleared if at least a third of the delegates missed more turns than they made blocks.
-- The whole network was then down, as it is until most founders have started their nodes, so no delegate is to blame.
-- case: end_term(2, [['ada', 14, 0, FALSE, 0], ['ben', 1, 12, FALSE, 0], ['cy', 0, 7, FALSE, 0]], x'00', 0) by contract:governor
-- has: stake_ranks {"name":"cy","rank":3,"missed":0}
CREATE PRIVATE FUNCTION excuseOutage(report LIST) RETURNS LIST AS
  LET lagging = 0;
  FOR line IN report LOOP
    LET lagging = lagging + iif(line[3] > line[2], 1, 0);
  END LOOP;
  IF 3 * lagging < length(report) THEN
    RETURN report;
  END IF;

  LET excused = [];
  FOR line IN report LOOP
    LET excused = excused || [[line[1], line[2], 0, line[4], line[5]]];
  END LOOP;
  RETURN excused;
END;

-- Missed turns add up across terms until the delegate makes a block, because one term may have too few turns: the
-- engine dpos skips an absent delegate, instant seldom lets it lead, and a mostly idle network has few turns at all.
-- case: judge([['cy', 0, 4, FALSE, 0]]) by aergo.links
-- then: judge([['cy', 0, 0, FALSE, 0]]) by aergo.links
-- then: isAbsent(['cy', 1, 2]) by aergo.links  answers false
-- then: isAbsent(['cy', 0, 1]) by aergo.links  answers true
-- then: judge([['cy', 1, 0, FALSE, 0]]) by aergo.links
-- then: isAbsent(['cy', 0, 4]) by aergo.links  answers false
CREATE PRIVATE FUNCTION isAbsent(line LIST) RETURNS BOOLEAN AS
  IF line[3] <= line[2] THEN
    RETURN FALSE;
  END IF;
  LET earlier = coalesce((SELECT missed FROM stake_ranks WHERE name = line[1] AND line[2] = 0), 0);
  RETURN (SELECT absence_slots BETWEEN 1 AND earlier + line[3] FROM stake_about WHERE id = 1);
END;

-- Loads this term's settings. Seats grow by seat_growth every 365 days after setup, up to a network's limit of 128.
CREATE PRIVATE FUNCTION readSettings() AS
  LET years = CALL part(greatest(0, block_time() - (SELECT founded FROM stake_about WHERE id = 1)), 1, 365 * 86400000);
  LET growth = years * (SELECT value FROM treasury_settings WHERE name = 'seat_growth');
  LET chosen = (SELECT value FROM treasury_settings WHERE name = 'seats');
  UPDATE stake_about SET
    seats = greatest(chosen, least(128, chosen + growth)),
    tiers = (SELECT value FROM treasury_settings WHERE name = 'tiers'),
    absence_slots = (SELECT value FROM treasury_settings WHERE name = 'absence_slots')
    WHERE id = 1;
END;

-- Updates weights and commissions for this term. The engine can take a term to replace a delegate who has left, so
-- that delegate's weight is updated for as long as reports name them.
CREATE PRIVATE FUNCTION countStakes(report LIST) AS
  LET now = CALL term();
  LET most = CALL treasury.setting('most_commission');
  FOR r IN (SELECT name FROM stake_ranks) LOOP
    CALL takeStep(r.name, now);
    UPDATE stake_candidates SET commission = least(next_commission, most) WHERE name = r.name AND commission <> least(next_commission, most);
    UPDATE stake_ranks SET backing = (SELECT c.weight FROM stake_candidates c WHERE c.name = r.name), work = 0 WHERE name = r.name;
  END LOOP;

  FOR line IN report LOOP
    IF EXISTS (SELECT 1 FROM stake_candidates WHERE name = line[1] AND counted_in = now - 1) THEN
      CALL takeStep(line[1], now);
      UPDATE stake_candidates SET counted_in = now WHERE name = line[1];
    END IF;
  END LOOP;
END;

-- If the setting puzzles is on, work counts as backing for one term and earns like a stake. A failure of puzzles is not fatal.
-- case: addWork([['cy', 80], ['nobody', 5]]) by aergo.links
-- has: stake_ranks {"name":"cy","backing":100,"work":80}
-- then: end_term(2, [['cy', 1, 0, FALSE, 0]], x'00', 400) by contract:governor
-- has: stake_rewards {"delegate":"cy","backers":90,"solvers":0}
-- has: stake_ranks {"name":"cy","backing":20,"work":0}
-- given: treasury_settings {"name":"puzzles","value":true}
-- case: end_term(2, [], x'00', 0) by contract:governor
CREATE PRIVATE FUNCTION askPuzzles(network_term INTEGER, seed BYTES) AS
  LET source = 'puzzles';
  IF (SELECT value FROM treasury_settings WHERE name = source) THEN
    LET staked = coalesce((SELECT sum(backing) FROM stake_ranks), 0);
    TRY LET done = CALL source.end_term(network_term, seed, staked); CALL addWork(done);
    CATCH (why) EMIT Skipped(source, why); END TRY;
  END IF;
END;

CREATE PRIVATE FUNCTION addWork(done LIST) AS
  FOR entry IN done LOOP
    UPDATE stake_ranks SET backing = backing + entry[2], work = work + entry[2] WHERE name = entry[1] AND entry[2] > 0;
  END LOOP;
END;

-- Fills the tiers from the top, and ranks the remaining candidates as backups. Tier sizes are in the ratio 1:2:3 and
-- so on, rounded down, and the lowest tier gets the remaining seats: 10, 20, 30 and 40 of 100, or 0, 1, 2 and 4 of 7.
CREATE PRIVATE FUNCTION rank() AS
  LET now = CALL term();
  LET running = (SELECT count(*) FROM stake_ranks WHERE since <= now);
  UPDATE stake_about SET elects = elects AND running > 0 WHERE id = 1;
  UPDATE stake_ranks SET rank = 0, tier = 0 WHERE rank > 0;

  FOR a IN (SELECT seats, tiers FROM stake_about WHERE id = 1 AND elects) LOOP
    LET seated = least(a.seats, running);
    LET placed = 0;
    LET bound = 0;
    FOR level IN 1..a.tiers + 1 LOOP
      LET size = CALL part(seated, 2 * level, a.tiers * (a.tiers + 1));
      LET bound = CASE WHEN level < a.tiers THEN bound + size WHEN level = a.tiers THEN seated ELSE running END;
      LET allowed = iif(level < a.tiers, level, 10);
      FOR r IN (SELECT name FROM stake_ranks WHERE rank = 0 AND since <= now AND best_tier <= allowed
                ORDER BY backing DESC, since, name LIMIT bound - placed) LOOP
        LET placed = placed + 1;
        UPDATE stake_ranks SET rank = placed, tier = iif(level > a.tiers, 0, level) WHERE name = r.name;
      END LOOP;
    END LOOP;
  END LOOP;
END;

-- Pays back up to 50 stakes whose locks have ended, oldest first. If the token refuses a transfer, the backer must withdraw.
-- case: end_term(2, [], x'00', 0) by contract:governor
-- then: treasury.transfer('zed', 1130) by contract:stake
-- then: end_term(3, [], x'00', 0) by contract:governor
-- emits: Skipped('eve', 'contract:stake has less than 60')
-- has: stake_stakes {"backer":"eve","amount":60}
-- lacks: stake_returns {"backer":"eve"}
CREATE PRIVATE FUNCTION returnStakes() AS
  LET now = CALL term();
  LET free = [];
  FOR r IN (SELECT * FROM stake_returns WHERE term < now LIMIT 50) LOOP
    DELETE FROM stake_returns WHERE term = r.term AND candidate = r.candidate AND backer = r.backer;
    LET until = CALL lockedUntil(r.candidate, r.backer);
    IF until >= now THEN
      INSERT INTO stake_returns (term, candidate, backer) VALUES (until, r.candidate, r.backer);
    ELSE
      LET free = free || [[r.candidate, r.backer]];
    END IF;
  END LOOP;

  -- Each TRY checks all rows that the call has changed, so one TRY per stake is used only after a refusal.
  TRY
    CALL releaseAll(free);
  CATCH
    FOR stake IN free LOOP
      TRY CALL releaseAll([stake]);
      CATCH (why) EMIT Skipped(stake[2], why); END TRY;
    END LOOP;
  END TRY;
END;

CREATE PRIVATE FUNCTION releaseAll(stakes LIST) AS
  FOR stake IN stakes LOOP
    CALL payEarnings(stake[1], stake[2]);
    CALL release(stake[1], stake[2]);
  END LOOP;
END;

CREATE PRIVATE FUNCTION checkFounder() AS
  REQUIRE (SELECT founder IS NOT NULL AND (founder = caller() OR may(caller(), 'admin')) FROM treasury_about WHERE id = 1)
    ELSE 'only the founder can do that, until the first term ends';
END;

CREATE PRIVATE FUNCTION checkCandidate(who TEXT) AS
  REQUIRE EXISTS (SELECT 1 FROM stake_ranks WHERE name = who) ELSE who || ' is not a candidate';
END;

CREATE PRIVATE FUNCTION pay(receiver TEXT, amount INTEGER) AS
  IF amount > 0 THEN
    CALL treasury.transfer(receiver, amount);
  END IF;
END;

-- Returns amount * parts / whole, rounded down. Plain division rounds to six decimals, and so could round up.
CREATE PRIVATE FUNCTION part(amount INTEGER, parts INTEGER, whole INTEGER) RETURNS INTEGER AS
  RETURN (amount * parts - amount * parts % whole) / whole;
END;
