-- puzzles: puzzles whose solutions back a candidate for one term, as stake does.
-- aergo network solve finds solutions. The contract stake calls end_term here, and forwards the solvers' rewards.
--
-- Terms can be skipped, so this contract counts its own rounds. A solution that is submitted in round 5 backs its
-- candidate in round 6, and its reward can be withdrawn from round 7 on.

-- The settings for the next round. Without them there are no puzzles.
CREATE TABLE puzzles_settings (
  id         INTEGER PRIMARY KEY CHECK (id = 1),
  kind       TEXT NOT NULL,
  difficulty INTEGER NOT NULL,
  share      INTEGER NOT NULL,
  worth      INTEGER NOT NULL
) CLOSED;

-- The current and the previous round. The seed is a hash of recent blocks, so nobody can solve puzzles in advance.
CREATE TABLE puzzles_rounds (id INTEGER PRIMARY KEY, seed BYTES NOT NULL, kind TEXT NOT NULL, difficulty INTEGER NOT NULL) CLOSED;

-- A solver's last solution for a candidate. Each solution must come after it, so none counts twice.
CREATE TABLE puzzles_progress (
  solver    TEXT,
  candidate TEXT,
  issued    INTEGER NOT NULL,
  attempt   INTEGER NOT NULL,
  PRIMARY KEY (solver, candidate)
) CLOSED;

-- The solvers for one candidate in one round form a pool. solved and reward decrease as its members withdraw.
CREATE TABLE puzzles_pools (
  period    INTEGER,
  candidate TEXT,
  solved    INTEGER NOT NULL,
  reward    INTEGER NOT NULL CHECK (reward >= 0),
  PRIMARY KEY (period, candidate)
) CLOSED;

CREATE TABLE puzzles_shares (solver TEXT, period INTEGER, candidate TEXT, solved INTEGER NOT NULL, PRIMARY KEY (solver, period, candidate)) CLOSED;

-- given: member ada {"may":"admin"}
-- given: contract treasury from treasury
-- given: contract stake from stake
-- given: treasury.setup() by ada
-- given: stake.setup() by ada
-- given: treasury.mint('ada', 5000) by ada
-- given: stake.seat('ada', 1000) by ada
-- given: stake.seat('ben', 1000) by ada

-- Sets the puzzles from the next term on. The kind is 'hash', whose difficulty is a number of leading zero bits, or
-- 'network', whose difficulty is the largest allowed distance. A term's solutions together make up the given
-- percentage of all backing, but each counts for at most new_worth. So a lone solution cannot take the whole share.
-- case: puzzle('ada') by cy  refuses there are no puzzles yet
-- then: end_term(1, x'01', 600) by contract:stake  answers []
-- case: configure('hash', 22, 40, 100) by cy  refuses only an administrator
-- case: configure('riddle', 22, 40, 100) by ada  refuses the kind must be hash or network
-- case: configure('hash', 65, 40, 100) by ada  refuses 1 to 64 bits
-- given: configure('hash', 3, 40, 300) by ada
-- given: end_term(1, x'01', 600) by contract:stake
CREATE FUNCTION configure(new_kind TEXT, new_difficulty INTEGER, percent INTEGER, new_worth INTEGER) AS
  REQUIRE may(caller(), 'admin') ELSE 'only an administrator can configure the puzzles';
  REQUIRE new_kind IN ('hash', 'network') ELSE 'the kind must be hash or network';
  REQUIRE new_kind = 'network' OR new_difficulty BETWEEN 1 AND 64 ELSE 'the difficulty of a hash must be 1 to 64 bits';
  REQUIRE new_difficulty BETWEEN 1 AND 1000000 ELSE 'the distance must be 1 to 1000000';
  REQUIRE percent BETWEEN 0 AND 100 ELSE 'the share must be 0 to 100 percent';
  REQUIRE new_worth > 0 ELSE 'the worth of a solution must be above zero';

  DELETE FROM puzzles_settings WHERE id = 1;
  INSERT INTO puzzles_settings (id, kind, difficulty, share, worth) VALUES (1, new_kind, new_difficulty, percent, new_worth);
END;

-- Returns the caller's puzzle for a candidate: [round, kind, difficulty, challenge, lowest attempt still allowed].
-- case: puzzle('ada') by cy  answers [1,"hash",3,"453dc1dbf9fd828ae5ec25d9247f45dccad1f7f01810c1adafd2d8a97f50fa48",0]
-- case: puzzle('nobody') by cy  refuses nobody is not a candidate
CREATE FUNCTION puzzle(backed TEXT) RETURNS LIST AS
  LET now = CALL currentRound();
  LET found = CALL describe(backed, now);
  RETURN found;
END;

-- Submits the solution of a puzzle of this round or the one before. For a hash, the weights are [].
-- case: submit('ada', 1, 8, []) by cy
-- emits: Solved('cy', 'ada')
-- then: submit('ada', 1, 8, []) by cy  refuses none counts twice
-- then: submit('ada', 1, 8, []) by dan  refuses does not solve your puzzle for ada
-- then: submit('ben', 1, 8, []) by cy  refuses does not solve your puzzle for ben
-- then: end_term(2, x'02', 600) by contract:stake  answers [["ada",300]]
-- then: end_term(3, x'03', 600) by contract:stake  answers []
-- then: submit('ada', 1, 11, []) by cy  refuses the puzzles of that round are over
-- case: configure('network', 30000, 40, 300) by ada
-- then: end_term(2, x'02', 600) by contract:stake
-- then: submit('ada', 2, 0, [0]) by cy  refuses a network must have 20 weights
-- then: submit('ada', 2, 0, [64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64, 64]) by cy  refuses does not solve
-- then: submit('ada', 2, 0, [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]) by cy
CREATE FUNCTION submit(backed TEXT, of_round INTEGER, number INTEGER, weights LIST) AS
  LET p = CALL describe(backed, of_round);
  REQUIRE number >= p[5] ELSE 'a solution must come after your last one, so that none counts twice';

  LET text = p[4] || ':' || number;
  LET solves = FALSE;
  IF p[2] = 'hash' THEN
    -- A digest with that many leading zero bits sorts before this text.
    LET bounds = ['g', '8', '4', '2'];
    LET solves = length(weights) = 0 AND hex(sha256(text)) < substr('0000000000000000', 1, floor(p[3] / 4)) || bounds[p[3] % 4 + 1];
  ELSE
    LET missed = CALL distance(text, weights);
    LET solves = missed <= p[3];
  END IF;
  REQUIRE solves ELSE 'that does not solve your puzzle for ' || backed;

  DELETE FROM puzzles_progress WHERE solver = caller() AND candidate = backed;
  INSERT INTO puzzles_progress (solver, candidate, issued, attempt) VALUES (caller(), backed, of_round, number);
  CALL addSolution(backed);
  EMIT Solved(caller(), backed);
END;

-- Begins a round, and returns [candidate, backing] for the 128 pools of the last round with the most solutions.
-- staked is the total stake. The more solutions there are, the less each counts, so work never exceeds its share.
-- case: end_term(2, x'02', 600) by ada  refuses only the contract stake
CREATE FUNCTION end_term(term INTEGER, new_seed BYTES, staked INTEGER) RETURNS LIST AS
  CALL checkStake();
  REQUIRE term >= 0 AND staked >= 0 AND new_seed IS NOT NULL ELSE 'a term needs a number, a seed and a stake';
  LET ended = CALL currentRound();

  LET result = [];
  FOR s IN (SELECT * FROM puzzles_settings WHERE id = 1) LOOP
    DELETE FROM puzzles_rounds WHERE id < ended;
    INSERT INTO puzzles_rounds (id, seed, kind, difficulty) VALUES (ended + 1, new_seed, s.kind, s.difficulty);

    LET best = [SELECT [candidate, solved] FROM puzzles_pools WHERE period = ended ORDER BY solved DESC LIMIT 128];
    LET solutions = 0;
    FOR pool IN best LOOP
      LET solutions = solutions + pool[2];
    END LOOP;
    LET total = solutions * s.worth;
    IF s.share < 100 THEN
      LET allowed = CALL divide(staked * s.share, 100 - s.share);
      LET total = least(total, allowed);
    END IF;
    FOR pool IN best LOOP
      LET backing = CALL divide(total * pool[2], solutions);
      LET result = result || [[pool[1], backing]];
    END LOOP;
  END LOOP;
  RETURN result;
END;

-- Adds tokens from the contract stake to the reward of the pool that backs a candidate in this round.
-- case: credit('ada', 5) by contract:stake  refuses no work backs ada
CREATE FUNCTION credit(backed TEXT, amount INTEGER) AS
  CALL checkStake();
  REQUIRE amount >= 0 ELSE 'the reward must be zero or more';
  LET now = CALL currentRound();
  REQUIRE EXISTS (SELECT 1 FROM puzzles_pools WHERE period = now - 1 AND candidate = backed) ELSE 'no work backs ' || backed;

  UPDATE puzzles_pools SET reward = reward + amount WHERE period = now - 1 AND candidate = backed;
END;

-- Pays the caller's part of up to 1,000 finished pools, by their number of solutions, and returns the amount. A part is
-- rounded down, so the last member of a pool to withdraw gets the remainder.
-- case: submit('ada', 1, 8, []) by cy
-- then: submit('ada', 1, 11, []) by cy
-- then: submit('ada', 1, 14, []) by dan
-- then: submit('ben', 1, 7, []) by cy
-- then: end_term(2, x'02', 600) by contract:stake  answers [["ada",300],["ben",100]]
-- then: treasury.transfer(self(), 100) by ada
-- then: credit('ada', 100) by contract:stake
-- then: withdraw() by cy  answers 0
-- then: end_term(3, x'03', 600) by contract:stake
-- then: withdraw() by cy  answers 66
-- then: withdraw() by dan  answers 34
-- then: treasury.balanceOf(self())  answers 0
CREATE FUNCTION withdraw() RETURNS INTEGER AS
  LET now = CALL currentRound();
  LET amount = 0;
  FOR mine IN (
    SELECT s.period AS period, s.candidate AS candidate, s.solved AS solved, p.solved AS total, p.reward AS reward
    FROM puzzles_shares s JOIN puzzles_pools p ON p.period = s.period AND p.candidate = s.candidate
    WHERE s.solver = caller() AND s.period < now - 1 LIMIT 1000
  ) LOOP
    LET part = CALL divide(mine.reward * mine.solved, mine.total);
    LET amount = amount + part;
    DELETE FROM puzzles_shares WHERE solver = caller() AND period = mine.period AND candidate = mine.candidate;
    UPDATE puzzles_pools SET solved = solved - mine.solved, reward = reward - part WHERE period = mine.period AND candidate = mine.candidate;
    DELETE FROM puzzles_pools WHERE period = mine.period AND candidate = mine.candidate AND solved = 0;
  END LOOP;

  IF amount > 0 THEN
    CALL treasury.transfer(caller(), amount);
  END IF;
  RETURN amount;
END;

-- The challenge depends on the solver and the candidate. So no solution can be stolen or used for another candidate,
-- and the members of a pool never search the same space.
CREATE PRIVATE FUNCTION describe(backed TEXT, of_round INTEGER) RETURNS LIST AS
  REQUIRE EXISTS (SELECT 1 FROM puzzles_rounds) ELSE 'there are no puzzles yet; they begin with the first term after configure';
  LET r = (SELECT [seed, kind, difficulty] FROM puzzles_rounds WHERE id = of_round);
  LET last = coalesce((SELECT [issued, attempt] FROM puzzles_progress WHERE solver = caller() AND candidate = backed), [0, 0]);
  REQUIRE r IS NOT NULL AND last[1] <= of_round ELSE 'the puzzles of that round are over';
  LET stands = CALL stake.is_candidate(backed);
  REQUIRE stands ELSE backed || ' is not a candidate';

  LET challenge = hex(sha256(hex(r[1]) || ':' || of_round || ':' || hex(sha256(caller())) || ':' || backed));
  RETURN [of_round, r[2], r[3], challenge, iif(last[1] = of_round, last[2] + 1, 0)];
END;

-- Returns a neural network's total absolute error on 24 samples. The network has 4 inputs, 4 hidden ReLU units and
-- one output. Weights are in sixteenths, so the output and the distance are in 256ths. The inputs and the target of
-- a sample are five hexadecimal digits of a hash, each minus 8.
CREATE PRIVATE FUNCTION distance(text TEXT, w LIST) RETURNS INTEGER AS
  REQUIRE length(w) = 20 ELSE 'a network must have 20 weights';
  FOR weight IN w LOOP
    REQUIRE weight BETWEEN -64 AND 64 AND weight % 1 = 0 ELSE 'each weight must be a whole number from -64 to 64';
  END LOOP;

  LET digits = hex(sha256(text || ':a')) || hex(sha256(text || ':b'));
  LET total = 0;
  FOR i IN 0..23 LOOP
    LET a = instr('0123456789abcdef', substr(digits, 5 * i + 1, 1)) - 9;
    LET b = instr('0123456789abcdef', substr(digits, 5 * i + 2, 1)) - 9;
    LET c = instr('0123456789abcdef', substr(digits, 5 * i + 3, 1)) - 9;
    LET d = instr('0123456789abcdef', substr(digits, 5 * i + 4, 1)) - 9;
    LET target = instr('0123456789abcdef', substr(digits, 5 * i + 5, 1)) - 9;
    LET total = total + abs(
      w[5] * greatest(0, w[1] * a + w[2] * b + w[3] * c + w[4] * d)
      + w[10] * greatest(0, w[6] * a + w[7] * b + w[8] * c + w[9] * d)
      + w[15] * greatest(0, w[11] * a + w[12] * b + w[13] * c + w[14] * d)
      + w[20] * greatest(0, w[16] * a + w[17] * b + w[18] * c + w[19] * d)
      - 256 * target
    );
  END LOOP;
  RETURN floor(total);
END;

CREATE PRIVATE FUNCTION addSolution(backed TEXT) AS
  LET now = CALL currentRound();
  IF NOT EXISTS (SELECT 1 FROM puzzles_pools WHERE period = now AND candidate = backed) THEN
    INSERT INTO puzzles_pools (period, candidate, solved, reward) VALUES (now, backed, 0, 0);
  END IF;
  IF NOT EXISTS (SELECT 1 FROM puzzles_shares WHERE solver = caller() AND period = now AND candidate = backed) THEN
    INSERT INTO puzzles_shares (solver, period, candidate, solved) VALUES (caller(), now, backed, 0);
  END IF;

  UPDATE puzzles_pools SET solved = solved + 1 WHERE period = now AND candidate = backed;
  UPDATE puzzles_shares SET solved = solved + 1 WHERE solver = caller() AND period = now AND candidate = backed;
END;

CREATE PRIVATE FUNCTION currentRound() RETURNS INTEGER AS
  RETURN coalesce((SELECT max(id) FROM puzzles_rounds), 0);
END;

-- Rounds down exactly. floor(a / b) would first round to six decimals.
CREATE PRIVATE FUNCTION divide(a INTEGER, b INTEGER) RETURNS INTEGER AS
  RETURN floor((a - a % b) / b);
END;

CREATE PRIVATE FUNCTION checkStake() AS
  REQUIRE caller() = 'contract:stake' ELSE 'only the contract stake can end terms and pay rewards';
END;
