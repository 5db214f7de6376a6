-- {{name}}: an index of ledgers, which says who may join, what that costs, and who leaves.
-- It keeps a link to each member, by way of which others prove that ledger's rows. An administrator lets it:
-- aergo call aergo.links.allow contract:{{name}} true
-- Whoever sets the contract is its first voter. All else is decided by vote.

CREATE TABLE {{table}}_terms (
  id        INTEGER PRIMARY KEY CHECK (id = 1),
  threshold INTEGER NOT NULL CHECK (threshold > 0),
  scope     TEXT NOT NULL,
  treasurer TEXT NOT NULL,
  currency  TEXT,
  deposit   INTEGER NOT NULL CHECK (deposit >= 0),
  fee       INTEGER NOT NULL CHECK (fee >= 0),
  CONSTRAINT "a deposit or a fee needs a token" CHECK (currency IS NOT NULL OR deposit + fee = 0)
) CLOSED;

CREATE TABLE {{table}}_voters (name TEXT PRIMARY KEY) CLOSED;

CREATE TABLE {{table}}_votes (about TEXT, what TEXT, voter TEXT, PRIMARY KEY (about, what, voter)) CLOSED;

CREATE TABLE {{table}}_invited (name TEXT PRIMARY KEY) CLOSED;

-- A ledger is applying, listed, refused, left or dropped. Its row stays, so that no vote is taken for one about another
-- ledger of that name.
CREATE TABLE {{table}}_members (
  name     TEXT PRIMARY KEY,
  operator TEXT NOT NULL,
  standing TEXT NOT NULL,
  currency TEXT,
  deposit  INTEGER NOT NULL,
  fee      INTEGER NOT NULL,
  locked   INTEGER NOT NULL
) CLOSED;

-- given: member ada {"may":"admin"}
-- given: setup() by ada
-- given: aergo.links.allow(self(), true) by ada
-- given: contract coin from token
-- given: coin.setup() by ada
-- given: coin.mint('eve', 100) by ada
-- given: coin.approve(self(), 100) by eve
-- given: vote('token', 'coin') by ada
-- given: vote('deposit', '20') by ada
-- given: vote('fee', '5') by ada
-- given: apply('eu', 'aergo', '/eu', '1111111111111111111111111111111111111111111111111111111111111111', 'master', '{"key":"1111111111111111111111111111111111111111111111111111111111111111"}') by eve
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO {{table}}_terms (id, threshold, scope, treasurer, deposit, fee) VALUES (1, 1, '%', caller(), 0, 0);
  INSERT INTO {{table}}_voters (name) VALUES (caller());
END;

-- Applies for a ledger, and takes deposit and fee from the caller, who is its operator. The arguments are those of its link,
-- which stays frozen until the vote: aergo link add NAME ADDRESS --index {{name}} finds them, and makes this call.
-- case: coin.balanceOf('eve')  answers 75
-- has: aergo.links {"name":"eu","frozen":"it waits for the vote of the index"}
-- case: apply('eu', 'aergo', '/eu', '', '', '') by eve  refuses eu has applied before
-- case: vote('scope', 'eu%') by ada
-- then: apply('us', 'aergo', '/us', '1111111111111111111111111111111111111111111111111111111111111111', 'master', '{"key":"1111111111111111111111111111111111111111111111111111111111111111"}') by eve  refuses us is outside the scope
-- then: vote('invite', 'eve') by ada
-- then: apply('us', 'aergo', '/us', '1111111111111111111111111111111111111111111111111111111111111111', 'master', '{"key":"1111111111111111111111111111111111111111111111111111111111111111"}') by eve
-- emits: Changed('us', 'applying')
-- then: apply('uk', 'aergo', '/uk', '1111111111111111111111111111111111111111111111111111111111111111', 'master', '{"key":"1111111111111111111111111111111111111111111111111111111111111111"}') by eve  refuses uk is outside the scope
CREATE FUNCTION apply(ledger TEXT, kind TEXT, address TEXT, lineage TEXT, branch TEXT, trust TEXT) AS
  REQUIRE address <> '' ELSE 'a ledger has an address';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_members WHERE name = ledger) ELSE ledger || ' has applied before';
  CALL "aergo.links".add(ledger, kind, address, lineage, branch, trust, 0, 0, 0);
  CALL "aergo.links".freeze(ledger, 'it waits for the vote of the index');

  FOR t IN (SELECT * FROM {{table}}_terms WHERE id = 1) LOOP
    IF ledger NOT LIKE t.scope THEN
      REQUIRE EXISTS (SELECT 1 FROM {{table}}_invited WHERE name = caller())
        ELSE ledger || ' is outside the scope ' || t.scope || ', and you have no invitation';
      DELETE FROM {{table}}_invited WHERE name = caller();
    END IF;

    INSERT INTO {{table}}_members (name, operator, standing, currency, deposit, fee, locked)
      VALUES (ledger, caller(), 'applying', t.currency, t.deposit, t.fee, 0);
    EMIT Changed(ledger, 'applying');
    IF t.deposit + t.fee > 0 THEN
      CALL collect(t.currency, t.deposit + t.fee);
    END IF;
  END LOOP;
END;

-- Locks tokens of the operator for as long as the ledger is applying or listed. That ledger can quote its row here, and
-- count on them.
-- case: lock('eu', 30) by eve
-- has: {{table}}_members {"name":"eu","locked":30}
-- case: lock('eu', 30) by ben  refuses you run no ledger eu
CREATE FUNCTION lock(ledger TEXT, amount INTEGER) AS
  CALL checkOperator(ledger);
  LET token = (SELECT currency FROM {{table}}_members WHERE name = ledger);
  REQUIRE amount > 0 AND token IS NOT NULL ELSE 'an amount is above zero, and of the token with which the ledger has applied';

  UPDATE {{table}}_members SET locked = locked + amount WHERE name = ledger;
  CALL collect(token, amount);
END;

-- Takes the caller's ledger off the list, or withdraws its application. All comes back but the fee of a ledger that was listed.
-- case: leave('eu') by eve
-- then: withdraw('coin') by eve  answers 25
-- then: vote('admit', 'eu') by ada  refuses eu is not applying
-- case: vote('admit', 'eu') by ada
-- then: lock('eu', 30) by eve
-- then: leave('eu') by eve
-- has: aergo.links {"name":"eu","frozen":"it has left the index"}
-- then: owed('eve', 'coin')  answers 50
-- then: leave('eu') by eve  refuses you run no ledger eu
CREATE FUNCTION leave(ledger TEXT) AS
  CALL checkOperator(ledger);
  CALL dismiss(ledger, 'left', 'it has left the index');
END;

-- Votes for a motion, and answers whether that has carried it. It takes the threshold of voters, or all if they are fewer.
--   admit, refuse LEDGER  decide an application. The treasurer gets the fee; whoever is refused gets all back
--   drop LEDGER           takes it off the list. The treasurer gets its deposit, and its operator what is locked
--   invite PERSON         lets that person apply once outside the scope
--   scope PATTERN         the names that may apply, as for LIKE; a single - is nobody without an invitation
--   token CONTRACT, deposit N, fee N, treasurer PERSON   the terms of later applications
--   seat PERSON, unseat PERSON, threshold N              who votes, and how many have to agree
-- case: vote('admit', 'eu') by ada  answers true
-- emits: Changed('eu', 'listed')
-- then: owed('ada', 'coin')  answers 5
-- then: roots()  answers [["eu","aergo",0,null]]
-- then: lock('eu', 30) by eve
-- then: vote('treasurer', 'cy') by ada
-- then: vote('drop', 'eu') by ada
-- then: owed('cy', 'coin')  answers 20
-- then: owed('eve', 'coin')  answers 30
-- then: roots()  answers []
-- case: vote('refuse', 'eu') by ada
-- lacks: aergo.links {"name":"eu"}
-- then: owed('eve', 'coin')  answers 25
-- case: vote('seat', 'ben') by ada
-- then: vote('seat', 'cy') by ada
-- then: vote('threshold', '2') by ada
-- then: vote('admit', 'eu') by ben  answers false
-- then: vote('admit', 'eu') by ben  answers false
-- then: vote('unseat', 'ben') by ada
-- then: vote('unseat', 'ben') by cy  answers true
-- then: vote('admit', 'eu') by cy  answers false
-- then: vote('admit', 'eu') by ada  answers true
-- case: vote('admit', 'eu') by eve  refuses only voters
-- case: vote('drop', 'eu') by ada  refuses eu is not listed
-- case: vote('unseat', 'ada') by ada  refuses the last voter stays
CREATE FUNCTION vote(motion TEXT, subject TEXT) RETURNS BOOLEAN AS
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_voters WHERE name = caller()) ELSE 'only voters vote';
  REQUIRE motion IN ('admit', 'refuse', 'drop', 'invite', 'scope', 'token', 'deposit', 'fee', 'treasurer', 'seat', 'unseat', 'threshold')
    AND subject <> '' ELSE 'there is no such motion';
  IF motion IN ('admit', 'refuse', 'drop') THEN
    LET needed = iif(motion = 'drop', 'listed', 'applying');
    REQUIRE needed = (SELECT standing FROM {{table}}_members WHERE name = subject) ELSE subject || ' is not ' || needed;
  END IF;

  CALL retract(motion, subject);
  INSERT INTO {{table}}_votes (about, what, voter) VALUES (motion, subject, caller());
  EMIT Voted(caller(), motion, subject);
  LET enough = least((SELECT threshold FROM {{table}}_terms WHERE id = 1), (SELECT count(*) FROM {{table}}_voters));
  IF (SELECT count(*) FROM {{table}}_votes WHERE about = motion AND what = subject) < enough THEN
    RETURN FALSE;
  END IF;

  DELETE FROM {{table}}_votes WHERE about = motion AND what = subject;
  CALL carry(motion, subject);
  RETURN TRUE;
END;

-- Takes the caller's vote for a motion back.
CREATE FUNCTION retract(motion TEXT, subject TEXT) AS
  DELETE FROM {{table}}_votes WHERE about = motion AND what = subject AND voter = caller();
END;

-- The name, the kind, the newest height that is followed and its state root, for each ledger that is listed.
CREATE FUNCTION roots() RETURNS LIST AS
  LET found = [];
  FOR l IN (SELECT k.name, k.kind, k.height, k.state FROM {{table}}_members m JOIN "aergo.links" k ON k.name = m.name
            WHERE m.standing = 'listed') LOOP
    LET found = found || [[l.name, l.kind, l.height, l.state]];
  END LOOP;
  RETURN found;
END;

CREATE PRIVATE FUNCTION carry(motion TEXT, subject TEXT) AS
  IF motion = 'admit' THEN
    CALL admit(subject);
  ELSEIF motion = 'refuse' THEN
    CALL dismiss(subject, 'refused', NULL);
  ELSEIF motion = 'drop' THEN
    CALL dismiss(subject, 'dropped', 'the index has dropped it');
  ELSEIF motion = 'invite' THEN
    DELETE FROM {{table}}_invited WHERE name = subject;
    INSERT INTO {{table}}_invited (name) VALUES (subject);
  ELSEIF motion = 'seat' THEN
    INSERT INTO {{table}}_voters (name) VALUES (subject);
  ELSEIF motion = 'unseat' THEN
    DELETE FROM {{table}}_voters WHERE name = subject;
    DELETE FROM {{table}}_votes WHERE voter = subject;
    REQUIRE EXISTS (SELECT 1 FROM {{table}}_voters) ELSE 'the last voter stays';
  ELSE
    UPDATE {{table}}_terms SET
      scope = iif(motion = 'scope', subject, scope),
      currency = iif(motion = 'token', subject, currency),
      treasurer = iif(motion = 'treasurer', subject, treasurer),
      deposit = CAST(iif(motion = 'deposit', subject, deposit) AS INTEGER),
      fee = CAST(iif(motion = 'fee', subject, fee) AS INTEGER),
      threshold = CAST(iif(motion = 'threshold', subject, threshold) AS INTEGER)
      WHERE id = 1;
  END IF;
END;

CREATE PRIVATE FUNCTION admit(ledger TEXT) AS
  CALL "aergo.links".resume(ledger, 0, NULL);
  CALL credit(ledger, (SELECT treasurer FROM {{table}}_terms WHERE id = 1), (SELECT fee FROM {{table}}_members WHERE name = ledger));
  UPDATE {{table}}_members SET standing = 'listed', fee = 0 WHERE name = ledger;
  EMIT Changed(ledger, 'listed');
END;

-- Pays out all that is held for a ledger. The link of one that was listed is frozen, and not removed: it goes on vouching for
-- the blocks that it has followed, and for no later one.
CREATE PRIVATE FUNCTION dismiss(ledger TEXT, outcome TEXT, why TEXT) AS
  FOR m IN (SELECT * FROM {{table}}_members WHERE name = ledger) LOOP
    LET forfeit = iif(outcome = 'dropped', m.deposit, 0);
    CALL credit(ledger, (SELECT treasurer FROM {{table}}_terms WHERE id = 1), forfeit);
    CALL credit(ledger, m.operator, m.deposit + m.fee + m.locked - forfeit);
    UPDATE {{table}}_members SET standing = outcome, deposit = 0, fee = 0, locked = 0 WHERE name = ledger;
    EMIT Changed(ledger, outcome);

    -- An administrator may have removed the link.
    LET is_kept = EXISTS (SELECT 1 FROM "aergo.links" WHERE name = ledger AND added_by = self());
    IF is_kept AND m.standing = 'listed' THEN
      CALL "aergo.links".freeze(ledger, why);
    ELSEIF is_kept THEN
      CALL "aergo.links".remove(ledger);
    END IF;
  END LOOP;
END;

CREATE PRIVATE FUNCTION credit(ledger TEXT, owner TEXT, amount INTEGER) AS
  IF amount > 0 THEN
    CALL owe(owner, (SELECT currency FROM {{table}}_members WHERE name = ledger), amount);
  END IF;
END;

CREATE PRIVATE FUNCTION checkOperator(ledger TEXT) AS
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_members WHERE name = ledger AND operator = caller() AND standing IN ('applying', 'listed'))
    ELSE 'you run no ledger ' || ledger || ' that is applying or listed';
END;

{{payments}}
