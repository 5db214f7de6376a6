-- {{name}}: elections in which each vote is weighted by the tokens (ERC-20) that the voter locks until the end.
-- Whoever sets the contract is the chair, who announces elections. Voters must first approve contract:{{name}} for their stake.

CREATE TABLE {{table}}_about (id INTEGER PRIMARY KEY CHECK (id = 1), chair TEXT NOT NULL) CLOSED;

CREATE TABLE {{table}}_polls (poll TEXT PRIMARY KEY, currency TEXT NOT NULL, ends INTEGER NOT NULL) CLOSED;

CREATE TABLE {{table}}_tallies (
  poll   TEXT,
  option TEXT,
  weight INTEGER NOT NULL CHECK (weight >= 0),
  PRIMARY KEY (poll, option)
) CLOSED;

CREATE TABLE {{table}}_stakes (
  poll   TEXT,
  voter  TEXT,
  locked INTEGER NOT NULL CHECK (locked > 0),
  PRIMARY KEY (poll, voter)
) CLOSED;

-- Makes the caller the chair.
-- given: contract coin from token
-- given: setup() by ada
-- given: coin.setup() by ada
-- given: coin.mint('ben', 100) by ada
-- given: coin.mint('cy', 100) by ada
-- given: coin.approve(self(), 100) by ben
-- given: coin.approve(self(), 100) by cy
-- given: announce('roof', ['tiles', 'slate'], 'coin', 48) by ada
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO {{table}}_about (id, chair) VALUES (1, caller());
END;

-- Begins an election that lasts the given number of hours. Only the chair may call it.
-- case: announce('door', ['red', 'blue'], 'coin', 1) by ada
-- emits: Announced('door', ['red', 'blue'], 'coin')
-- case: announce('door', ['red', 'blue'], 'coin', 1) by ben  refuses only the chair can announce
-- case: announce('roof', ['red', 'blue'], 'coin', 1) by ada  refuses the name roof is taken
-- case: announce('door', ['red'], 'coin', 1) by ada  refuses an election must have 2 to 50 choices
CREATE FUNCTION announce(election TEXT, choices LIST, token TEXT, hours INTEGER) AS
  REQUIRE caller() = (SELECT chair FROM {{table}}_about WHERE id = 1) ELSE 'only the chair can announce an election';
  REQUIRE election <> '' AND token <> '' ELSE 'the election and its token must be given';
  REQUIRE length(choices) BETWEEN 2 AND 50 ELSE 'an election must have 2 to 50 choices';
  REQUIRE hours BETWEEN 1 AND 720 ELSE 'an election must last 1 to 720 hours';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_polls WHERE poll = election)
    ELSE 'the name ' || election || ' is taken';

  INSERT INTO {{table}}_polls (poll, currency, ends) VALUES (election, token, block_time() + hours * 3600000);
  FOR choice IN choices LOOP
    REQUIRE choice <> '' ELSE 'each choice needs a name';
    INSERT INTO {{table}}_tallies (poll, option, weight) VALUES (election, choice, 0);
  END LOOP;
  EMIT Announced(election, choices, token);
END;

-- Locks the caller's tokens and adds their amount to a choice. The caller may vote again with more tokens.
-- case: vote('roof', 'slate', 'coin', 60) by ben
-- emits: Voted('roof', 'slate', 'ben', 60)
-- then: vote('roof', 'tiles', 'coin', 60) by ben  refuses ben has less than 60
-- then: vote('roof', 'tiles', 'coin', 40) by ben
-- has: {{table}}_stakes {"voter":"ben","locked":100}
-- case: vote('roof', 'straw', 'coin', 1) by ben  refuses there is no such choice
-- case: vote('roof', 'slate', 'coin', -1) by ben  refuses the amount must be above zero
-- case: vote('roof', 'slate', 'tin', 1) by ben  refuses no such election is open for this token
-- case: vote('roof', 'slate', 'coin', 1) by ben after 48 hours  refuses no such election is open
CREATE FUNCTION vote(election TEXT, choice TEXT, token TEXT, amount INTEGER) AS
  REQUIRE block_time() < (SELECT ends FROM {{table}}_polls WHERE poll = election AND currency = token)
    ELSE 'no such election is open for this token';
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_tallies WHERE poll = election AND option = choice)
    ELSE 'there is no such choice';
  REQUIRE amount > 0 ELSE 'the amount must be above zero';

  LET before = coalesce((SELECT locked FROM {{table}}_stakes WHERE poll = election AND voter = caller()), 0);
  DELETE FROM {{table}}_stakes WHERE poll = election AND voter = caller();
  INSERT INTO {{table}}_stakes (poll, voter, locked) VALUES (election, caller(), before + amount);
  UPDATE {{table}}_tallies SET weight = weight + amount WHERE poll = election AND option = choice;
  EMIT Voted(election, choice, caller(), amount);
  CALL collect(token, amount);
END;

-- Returns the choice with the most weight in an election that is over, or NULL if there is a tie.
-- case: vote('roof', 'slate', 'coin', 60) by ben
-- then: vote('roof', 'tiles', 'coin', 59) by cy
-- then: winner('roof')  refuses the election is not over, or does not exist
-- then: winner('roof') after 48 hours  answers "slate"
-- case: winner('roof') after 48 hours  answers null
CREATE FUNCTION winner(election TEXT) RETURNS TEXT AS
  REQUIRE block_time() >= (SELECT ends FROM {{table}}_polls WHERE poll = election) ELSE 'the election is not over, or does not exist';

  LET most = (SELECT max(weight) FROM {{table}}_tallies WHERE poll = election);
  LET leaders = [SELECT option FROM {{table}}_tallies WHERE poll = election AND weight = most];
  RETURN iif(length(leaders) = 1, leaders[1], NULL);
END;

-- Lets the caller withdraw their stake in an election that is over. The tallies stay.
-- case: vote('roof', 'slate', 'coin', 60) by ben
-- then: unlock('roof') by ben after 47 hours  refuses the election is not over, or does not exist
-- then: unlock('roof') by ben after 1 hour
-- then: unlock('roof') by ben  refuses you have no stake in this election
-- then: withdraw('coin') by ben  answers 60
-- then: winner('roof')  answers "slate"
CREATE FUNCTION unlock(election TEXT) AS
  REQUIRE block_time() >= (SELECT ends FROM {{table}}_polls WHERE poll = election) ELSE 'the election is not over, or does not exist';
  LET stake = (SELECT locked FROM {{table}}_stakes WHERE poll = election AND voter = caller());
  REQUIRE stake > 0 ELSE 'you have no stake in this election';

  DELETE FROM {{table}}_stakes WHERE poll = election AND voter = caller();
  CALL owe(caller(), (SELECT currency FROM {{table}}_polls WHERE poll = election), stake);
  EMIT Unlocked(election, caller(), stake);
END;

{{payments}}
