-- reputation: the reputation of a network's delegates and candidates, from facts on the chain.
-- The contract governor reports each term to it. Nodes rate each other, and trust flows along those ratings from
-- the delegates that make blocks. Uptime, trust and centrality are in millionths.

-- Totals over all terms, of everyone who has been a delegate or a ranked candidate.
CREATE TABLE reputation_records (
  name       TEXT PRIMARY KEY,
  terms      INTEGER NOT NULL, -- in which it made a block
  made       INTEGER NOT NULL,
  missed     INTEGER NOT NULL,
  uptime     INTEGER,          -- NULL before its first turn
  originated INTEGER NOT NULL, -- batches that it was the first to bring in
  backing    INTEGER NOT NULL, -- the sum of its backing at the end of each term
  convicted  BOOLEAN NOT NULL
) CLOSED;

-- The delegates and ranked candidates of the last term. Only they rate and are rated.
CREATE TABLE reputation_nodes (
  name       TEXT PRIMARY KEY,
  producing  BOOLEAN NOT NULL,
  given      INTEGER NOT NULL, -- the sum of its ratings of others
  trust      INTEGER NOT NULL,
  centrality INTEGER NOT NULL
) CLOSED;

CREATE TABLE reputation_ratings (rater TEXT, peer TEXT, score INTEGER NOT NULL, PRIMARY KEY (rater, peer)) CLOSED;

-- Has a row while trust and centrality are still converging.
CREATE TABLE reputation_pending (id INTEGER PRIMARY KEY CHECK (id = 1), iterations INTEGER NOT NULL) CLOSED;

-- Adds the report of a term to the totals. The rows of report are [name, made, missed, convicted, originated]. The
-- rows of stakes are [name, backing], best first.
-- case: record(1, [], []) by ada  refuses only the governor
-- case: record(1, [['ada', 3, 1, false, 5], ['ben', 4, 0, false, 0]], [['ada', 70], ['cy', 20], ['dan', 10]]) by contract:governor
-- has: reputation_records {"name":"ada","terms":1,"uptime":750000,"originated":5,"backing":70}
-- has: reputation_nodes {"name":"ben","trust":500000}
-- then: record(4, [['ada', 1, 3, false, 1], ['ben', 2, 0, true, 0]], [['ada', 60]]) by contract:governor
-- has: reputation_records {"name":"ada","terms":2,"uptime":500000,"originated":6,"backing":130}
-- has: reputation_records {"name":"ben","convicted":true}
-- has: reputation_nodes {"name":"ada","trust":1000000}
-- lacks: reputation_nodes {"name":"cy"}
CREATE FUNCTION record(term INTEGER, report LIST, stakes LIST) AS
  REQUIRE caller() = 'contract:governor' ELSE 'only the governor can report a term';
  REQUIRE term >= 0 AND report IS NOT NULL AND stakes IS NOT NULL ELSE 'a report needs a term and two lists';

  LET present = [];
  LET producers = [];
  FOR r IN report LOOP
    CALL enrol(r[1]);
    UPDATE reputation_records
    SET terms = terms + sign(r[2]), made = made + r[2], missed = missed + r[3],
      uptime = floor(1000000 * (made + r[2]) / nullif(made + r[2] + missed + r[3], 0)),
      convicted = convicted OR r[4], originated = originated + r[5]
    WHERE name = r[1];

    LET present = present || [r[1]];
    IF r[2] > 0 AND NOT r[4] THEN
      LET producers = producers || [r[1]];
    END IF;
  END LOOP;

  -- The limit bounds the steps of this function and of each iteration.
  FOR i IN 1..least(length(stakes), 128) LOOP
    LET s = stakes[i];
    CALL enrol(s[1]);
    UPDATE reputation_records SET backing = backing + s[2] WHERE name = s[1];
    LET present = present || [s[1]];
  END LOOP;

  CALL updateNodes(present, producers);
  CALL refresh();
END;

-- given: record(1, [['ada', 1, 0, false, 0]], [['ada', 9], ['ben', 1], ['cy', 1], ['dan', 1], ['e', 1], ['f', 1], ['g', 1], ['h', 1], ['i', 1], ['j', 1]]) by contract:governor

-- Rates a peer from 1 to 100, or withdraws the rating with 0. A node rates at most 8 peers.
-- case: rate('ben', 30) by ada
-- then: rate('cy', 10) by ada
-- then: rate('ada', 100) by ben
-- then: refresh()
-- has: reputation_nodes {"name":"ada","given":40}
-- then: rate('cy', 0) by ada
-- lacks: reputation_ratings {"rater":"ada","peer":"cy"}
-- case: rate('ada', 1) by ada  refuses cannot rate itself
-- case: rate('ada', 1) by zoe  refuses zoe is not a delegate or ranked candidate
-- case: rate('zoe', 1) by ada  refuses zoe is not a delegate or ranked candidate
-- case: rate('ben', 101) by ada  refuses the rating must be 0 to 100
CREATE FUNCTION rate(who TEXT, rating INTEGER) AS
  REQUIRE rating BETWEEN 0 AND 100 ELSE 'the rating must be 0 to 100';
  REQUIRE who <> caller() ELSE 'a node cannot rate itself';
  CALL checkNode(caller());

  DELETE FROM reputation_ratings WHERE rater = caller() AND peer = who;
  IF rating > 0 THEN
    CALL checkNode(who);
    REQUIRE (SELECT count(*) FROM reputation_ratings WHERE rater = caller()) < 8
      ELSE 'a node can rate at most 8 peers; withdraw a rating with 0';
    INSERT INTO reputation_ratings (rater, peer, score) VALUES (caller(), who, rating);
  END IF;

  LET total = (SELECT coalesce(sum(score), 0) FROM reputation_ratings WHERE rater = caller());
  UPDATE reputation_nodes SET given = total WHERE name = caller();
  CALL restart();
END;

-- Brings trust and centrality closer to their fixed point, and returns the number of iterations that remain. The
-- end of each term does that too, so call it only if you cannot wait.
--
-- A ring of newcomers gains nothing by rating each other:
-- case: rate('cy', 100) by ben
-- then: rate('ben', 100) by cy
-- then: refresh()  answers 0
-- has: reputation_nodes {"name":"ben","trust":0,"centrality":0}
-- then: refresh()  answers 0
CREATE FUNCTION refresh() RETURNS INTEGER AS
  LET due = (SELECT iterations FROM reputation_pending WHERE id = 1);
  IF due IS NULL THEN
    RETURN 0;
  END IF;

  -- A large network converges over several terms, so that no call takes more than about 200,000 steps.
  LET size = (SELECT count(*) FROM reputation_ratings) + 5 * (SELECT count(*) FROM reputation_nodes);
  LET settled = FALSE;
  FOR _i IN 1..least(due, greatest(floor(3000 / (size + 1)), 1)) LOOP
    IF NOT settled THEN
      LET settled = CALL iterate();
      LET due = iif(settled, 0, due - 1);
    END IF;
  END LOOP;
  CALL measureCentrality();

  UPDATE reputation_pending SET iterations = due WHERE id = 1;
  DELETE FROM reputation_pending WHERE id = 1 AND iterations = 0;
  RETURN due;
END;

-- Runs one step of EigenTrust (Kamvar, Schlosser and Garcia-Molina, 2003), and reports whether nothing changed.
-- Each node passes on four fifths of its trust, in proportion to its ratings. The rest, with any rounding loss,
-- goes in equal parts to the delegates that made blocks. Trust enters nowhere else, so a group that no trusted node
-- rates stays at zero however its members rate each other.
CREATE PRIVATE FUNCTION iterate() RETURNS BOOLEAN AS
  LET before = [SELECT trust FROM reputation_nodes];
  LET inflows = [
    SELECT [r.peer, sum(floor(4 * n.trust * r.score / (5 * n.given)))]
    FROM reputation_nodes n JOIN reputation_ratings r ON r.rater = n.name
    WHERE n.trust > 0 GROUP BY r.peer
  ];

  UPDATE reputation_nodes SET trust = 0 WHERE trust > 0;
  FOR inflow IN inflows LOOP
    UPDATE reputation_nodes SET trust = inflow[2] WHERE name = inflow[1];
  END LOOP;

  LET rest = 1000000 - (SELECT coalesce(sum(trust), 0) FROM reputation_nodes WHERE trust > 0);
  LET producers = (SELECT count(*) FROM reputation_nodes WHERE producing = TRUE);
  UPDATE reputation_nodes SET trust = trust + floor(rest / producers) WHERE producing = TRUE;
  RETURN before = [SELECT trust FROM reputation_nodes];
END;

-- A node's centrality is the total trust of the peers that it rates and that also rate it.
CREATE PRIVATE FUNCTION measureCentrality() AS
  UPDATE reputation_nodes SET centrality = 0 WHERE centrality > 0;
  FOR c IN (
    SELECT r.peer AS peer, sum(n.trust) AS total
    FROM reputation_nodes n JOIN reputation_ratings r ON r.rater = n.name
      JOIN reputation_ratings back ON back.rater = r.peer AND back.peer = r.rater
    WHERE n.trust > 0 GROUP BY r.peer
  ) LOOP
    UPDATE reputation_nodes SET centrality = c.total WHERE name = c.peer;
  END LOOP;
END;

-- Forgets the nodes that are gone, with their ratings, and marks the producers.
CREATE PRIVATE FUNCTION updateNodes(present LIST, producers LIST) AS
  FOR n IN (SELECT name, producing FROM reputation_nodes) LOOP
    IF n.name NOT IN present THEN
      DELETE FROM reputation_nodes WHERE name = n.name;
      DELETE FROM reputation_ratings WHERE rater = n.name;
      CALL restart();
    ELSEIF n.producing <> (n.name IN producers) THEN
      UPDATE reputation_nodes SET producing = NOT producing WHERE name = n.name;
      CALL restart();
    END IF;
  END LOOP;
END;

-- Each iteration leaves four fifths of the error, so after 60 the error is smaller than the rounding error.
CREATE PRIVATE FUNCTION restart() AS
  DELETE FROM reputation_pending WHERE id = 1;
  INSERT INTO reputation_pending (id, iterations) VALUES (1, 60);
END;

CREATE PRIVATE FUNCTION enrol(who TEXT) AS
  IF EXISTS (SELECT 1 FROM reputation_nodes WHERE name = who) THEN
    RETURN;
  END IF;

  INSERT INTO reputation_nodes (name, producing, given, trust, centrality) VALUES (who, FALSE, 0, 0, 0);
  CALL restart();
  IF NOT EXISTS (SELECT 1 FROM reputation_records WHERE name = who) THEN
    INSERT INTO reputation_records (name, terms, made, missed, originated, backing, convicted) VALUES (who, 0, 0, 0, 0, 0, FALSE);
  END IF;
END;

CREATE PRIVATE FUNCTION checkNode(who TEXT) AS
  REQUIRE EXISTS (SELECT 1 FROM reputation_nodes WHERE name = who) ELSE who || ' is not a delegate or ranked candidate';
END;
