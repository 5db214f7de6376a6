-- {{name}}: an index of ledgers, whose voters decide who may join, what membership costs, and who must leave.
-- It keeps a link to each member, through which others can prove that ledger's rows. An administrator must allow that:
-- aergo call aergo.links.allow contract:{{name}} true
-- Whoever sets the contract is its first voter. Everything else is decided by vote.

CREATE TABLE {{table}}_terms (
  id        INTEGER PRIMARY KEY CHECK (id = 1),
  threshold INTEGER NOT NULL CHECK (threshold > 0),
  scope     TEXT NOT NULL,
  treasurer TEXT NOT NULL,
  currency  TEXT,
  deposit   INTEGER NOT NULL CHECK (deposit >= 0),
  fee       INTEGER NOT NULL CHECK (fee >= 0),
  rent      INTEGER NOT NULL DEFAULT 0 CHECK (rent >= 0),
  CONSTRAINT "a deposit or a fee needs a token" CHECK (currency IS NOT NULL OR deposit + fee = 0)
) CLOSED;

CREATE TABLE {{table}}_voters (name TEXT PRIMARY KEY) CLOSED;

CREATE TABLE {{table}}_votes (about TEXT, what TEXT, voter TEXT, PRIMARY KEY (about, what, voter)) CLOSED;

CREATE TABLE {{table}}_invited (name TEXT PRIMARY KEY) CLOSED;

-- standing is applying, listed, refused, left or dropped. Rows are kept, so that a vote cannot apply to a later ledger
-- of the same name. locked tokens still belong to the operator; issued tokens back those that circulate in the ledger.
-- billed is the height up to which rent is billed. credited is the part of the ledger's shared fees that has paid rent.
CREATE TABLE {{table}}_members (
  name     TEXT PRIMARY KEY,
  operator TEXT NOT NULL,
  standing TEXT NOT NULL,
  currency TEXT,
  deposit  INTEGER NOT NULL,
  fee      INTEGER NOT NULL,
  locked   INTEGER NOT NULL,
  issued   INTEGER NOT NULL DEFAULT 0 CHECK (issued >= 0),
  billed   INTEGER NOT NULL DEFAULT 0,
  credited INTEGER NOT NULL DEFAULT 0,
  arrears  INTEGER NOT NULL DEFAULT 0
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

-- Applies to list a ledger, and collects the deposit and fee from the caller, its operator. The arguments describe its
-- link, which stays frozen until the vote. aergo link add NAME ADDRESS --index {{name}} finds them and makes this call.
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
  REQUIRE address <> '' ELSE 'the address of the ledger must be given';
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

-- Locks the operator's tokens while the ledger is applying or listed. Once it is listed, issue sends them there.
-- case: lock('eu', 30) by eve
-- has: {{table}}_members {"name":"eu","locked":30}
-- case: lock('eu', 30) by ben  refuses you run no ledger eu
CREATE FUNCTION lock(ledger TEXT, amount INTEGER) AS
  CALL checkPayment(ledger, amount);
  UPDATE {{table}}_members SET locked = locked + amount WHERE name = ledger;
  CALL collect((SELECT currency FROM {{table}}_members WHERE name = ledger), amount);
END;

-- Sends all tokens that are locked for the caller's ledger to a receiver there. That ledger needs a contract from
-- the template coin, which has the same name as this contract and trusts this ledger.
-- case: vote('admit', 'eu') by ada
-- then: lock('eu', 30) by eve
-- then: issue('eu', 'ben') by ben  refuses you run no ledger eu
-- then: issue('eu', 'ben') by eve
-- emits: send('eu', 'receive', 'ben', 30)
-- has: {{table}}_members {"name":"eu","locked":0,"issued":30}
-- then: issue('eu', 'ben') by eve  refuses there are no tokens to send
-- then: leave('eu') by eve  refuses 30 tokens still circulate in eu
-- then: returned('eu', 'eve', 30, 'the deadline has passed') by aergo.links
-- then: owed('eve', 'coin')  answers 30
-- then: leave('eu') by eve
-- case: lock('eu', 30) by eve
-- then: issue('eu', 'ben') by eve  refuses eu is not listed
CREATE FUNCTION issue(ledger TEXT, receiver TEXT) AS
  CALL checkOperator(ledger);
  CALL sendTokens(ledger, caller(), receiver, (SELECT locked FROM {{table}}_members WHERE name = ledger));
  UPDATE {{table}}_members SET locked = 0 WHERE name = ledger;
END;

-- Locks the caller's tokens here, and issues them to a receiver in a listed ledger. Anybody may call it.
-- case: vote('admit', 'eu') by ada
-- then: move('eu', 'ben', 30) by eve
-- then: coin.balanceOf('eve')  answers 45
-- has: {{table}}_members {"name":"eu","issued":30}
CREATE FUNCTION move(ledger TEXT, receiver TEXT, amount INTEGER) AS
  CALL sendTokens(ledger, caller(), receiver, amount);
  CALL collect((SELECT currency FROM {{table}}_members WHERE name = ledger), amount);
END;

-- Releases tokens that a listed ledger moves back, so that their receiver can withdraw them. A ledger cannot move
-- back more than was issued to it.
-- case: vote('admit', 'eu') by ada
-- then: move('eu', 'ben', 30) by eve
-- then: receive('cy', 20) from eu  answers true
-- then: withdraw('coin') by cy  answers 20
-- then: receive('cy', 11) from eu  refuses eu may bring back only 10
-- then: receive('cy', 1) from us  refuses is not the coin of a listed ledger
-- then: receive('cy', 1) by eu  refuses is not the coin of a listed ledger
-- then: returned('eu', 'eve', 30, 'refused, although it has brought some back') by aergo.links
-- then: owed('eve', 'coin')  answers 10
CREATE FUNCTION receive(receiver TEXT, amount INTEGER) RETURNS BOOLEAN AS
  LET peer = substr(self(), length('contract:') + 1);
  LET ledger = substr(caller(), 1, instr(caller() || ':', ':') - 1);
  LET backing = (SELECT issued FROM {{table}}_members WHERE name = ledger AND standing = 'listed');
  REQUIRE backing IS NOT NULL AND caller() = ledger || ':' || peer ELSE caller() || ' is not the coin of a listed ledger';
  REQUIRE receiver <> '' AND amount > 0 ELSE 'the receiver must be given, and the amount must be above zero';
  REQUIRE amount <= backing ELSE ledger || ' may bring back only ' || backing;

  UPDATE {{table}}_members SET issued = issued - amount WHERE name = ledger;
  CALL credit(ledger, receiver, amount);
  RETURN TRUE;
END;

-- Charges a listed ledger rent for each block that its link has followed since the last bill, and returns its arrears.
-- Anybody may call it. Rent is paid first from the fees that the ledger has shared with the treasury here, then from
-- its deposit, to the treasurer. The first bill that finds a block only records the height, so earlier blocks are free.
-- given: vote('rent', '3') by ada
-- case: bill('eu')  refuses eu is not listed
-- then: vote('admit', 'eu') by ada
-- then: meter('eu', 100) by aergo.links
-- then: meter('eu', 104) by aergo.links
-- emits: Billed('eu', 4, 3, 0, 12)
-- then: owed('ada', 'coin')  answers 17
-- then: meter('eu', 107) by aergo.links
-- then: bill('eu')  answers 1
-- has: {{table}}_members {"name":"eu","deposit":0,"billed":107}
-- then: prepay('eu', 10) by ben  refuses you run no ledger eu
-- then: prepay('eu', 10) by eve
-- has: {{table}}_members {"name":"eu","deposit":9,"arrears":0}
CREATE FUNCTION bill(ledger TEXT) RETURNS INTEGER AS
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_members WHERE name = ledger AND standing = 'listed') ELSE ledger || ' is not listed';
  CALL settle(ledger);
  RETURN (SELECT arrears FROM {{table}}_members WHERE name = ledger);
END;

-- Adds the operator's tokens to a ledger's deposit, which pays its rent.
CREATE FUNCTION prepay(ledger TEXT, amount INTEGER) AS
  CALL checkPayment(ledger, amount);
  UPDATE {{table}}_members SET deposit = deposit + amount WHERE name = ledger;
  CALL settle(ledger);
  CALL collect((SELECT currency FROM {{table}}_members WHERE name = ledger), amount);
END;

CREATE PRIVATE FUNCTION settle(ledger TEXT) AS
  CALL meter(ledger, coalesce((SELECT height FROM "aergo.links" WHERE name = ledger AND added_by = self()), 0));
END;

-- Bills a ledger up to a height. A link can be resumed at a lower height, and no height is billed twice.
CREATE PRIVATE FUNCTION meter(ledger TEXT, height INTEGER) AS
  LET rate = (SELECT rent FROM {{table}}_terms WHERE id = 1);
  FOR m IN (SELECT * FROM {{table}}_members WHERE name = ledger AND standing = 'listed' AND currency IS NOT NULL) LOOP
    LET blocks = iif(m.billed = 0, 0, greatest(0, height - m.billed));
    LET due = m.arrears + blocks * rate;
    LET token = m.currency;
    LET waived = 0;
    TRY LET shared = CALL token.contributed(ledger); LET waived = least(due, greatest(0, shared - m.credited));
    CATCH LET waived = 0; END TRY; -- only a treasury has that function

    LET paid = least(due - waived, m.deposit);
    UPDATE {{table}}_members SET billed = greatest(billed, height), credited = credited + waived, deposit = deposit - paid,
      arrears = due - waived - paid WHERE name = ledger;
    CALL credit(ledger, (SELECT treasurer FROM {{table}}_terms WHERE id = 1), paid);
    IF due > 0 THEN
      EMIT Billed(ledger, blocks, rate, waived, paid);
    END IF;
  END LOOP;
END;

-- Takes the caller's ledger off the list, or withdraws its application. Everything is refunded, except the fee and
-- the rent of a ledger that was listed.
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
  LET backing = (SELECT issued FROM {{table}}_members WHERE name = ledger);
  REQUIRE backing = 0 ELSE backing || ' tokens still circulate in ' || ledger;
  CALL dismiss(ledger, 'left', 'it has left the index');
END;

-- Votes for a motion, and reports whether it has passed. It needs threshold votes, or all voters if there are fewer.
--   admit, refuse LEDGER  decide an application. Admission pays the fee to the treasurer; refusal refunds everything
--   drop LEDGER           delists it. The treasurer gets its deposit and issued tokens; its operator gets the locked tokens
--   replace 'LEDGER OTHER'  drops it, but issues its tokens to contract:LEDGER in the other ledger, for their holders to claim
--   invite PERSON         lets that person apply once outside the scope
--   scope PATTERN         the names that may apply, as a LIKE pattern; a single - means by invitation only
--   token CONTRACT, deposit N, fee N, treasurer PERSON   the terms of later applications
--   rent N                the price of each block that a listed ledger's link follows from now on
--   seat PERSON, unseat PERSON, threshold N              who votes, and how many have to agree
-- case: vote('admit', 'eu') by ada  answers true
-- emits: Changed('eu', 'listed')
-- then: owed('ada', 'coin')  answers 5
-- then: roots()  answers [["eu","aergo",0,null]]
-- then: vote('rent', '-1') by ada  refuses rent >= 0
-- then: lock('eu', 30) by eve
-- then: move('eu', 'ben', 7) by eve
-- then: vote('treasurer', 'cy') by ada
-- then: vote('drop', 'eu') by ada
-- then: owed('cy', 'coin')  answers 27
-- then: owed('eve', 'coin')  answers 30
-- then: roots()  answers []
-- case: vote('admit', 'eu') by ada
-- then: move('eu', 'ben', 30) by eve
-- then: apply('us', 'aergo', '/us', '2222222222222222222222222222222222222222222222222222222222222222', 'master', '{"key":"1111111111111111111111111111111111111111111111111111111111111111"}') by eve
-- then: vote('replace', 'eu us') by ada  refuses name two listed ledgers
-- then: vote('admit', 'us') by ada
-- then: vote('replace', 'eu eu') by ada  refuses name two listed ledgers
-- then: vote('replace', 'eu us') by ada
-- emits: send('us', 'receive', 'contract:eu', 30)
-- has: {{table}}_members {"name":"us","issued":30}
-- has: {{table}}_members {"name":"eu","standing":"dropped","issued":0}
-- then: owed('ada', 'coin')  answers 30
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
-- case: vote('unseat', 'ada') by ada  refuses the last voter cannot be unseated
CREATE FUNCTION vote(motion TEXT, subject TEXT) RETURNS BOOLEAN AS
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_voters WHERE name = caller()) ELSE 'only voters can vote';
  REQUIRE motion IN ('admit', 'refuse', 'drop', 'replace', 'invite', 'scope', 'token', 'deposit', 'fee', 'treasurer', 'seat', 'unseat',
    'threshold', 'rent') AND subject <> '' ELSE 'there is no such motion';
  IF motion IN ('admit', 'refuse', 'drop') THEN
    LET needed = iif(motion = 'drop', 'listed', 'applying');
    REQUIRE needed = (SELECT standing FROM {{table}}_members WHERE name = subject) ELSE subject || ' is not ' || needed;
  ELSEIF motion = 'replace' THEN
    CALL pairOf(subject);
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

-- Withdraws the caller's vote for a motion.
CREATE FUNCTION retract(motion TEXT, subject TEXT) AS
  DELETE FROM {{table}}_votes WHERE about = motion AND what = subject AND voter = caller();
END;

-- Returns [name, kind, newest followed height, state root] for each listed ledger. If a ledger has no state root,
-- the block's hash is used: for Bitcoin it commits to the transactions, and for a database to the statement.
CREATE FUNCTION roots() RETURNS LIST AS
  LET found = [];
  FOR l IN (SELECT k.name, k.kind, k.height, k.state, k.block FROM {{table}}_members m JOIN "aergo.links" k ON k.name = m.name
            WHERE m.standing = 'listed') LOOP
    LET found = found || [[l.name, l.kind, l.height, coalesce(l.state, l.block)]];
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
  ELSEIF motion = 'replace' THEN
    LET pair = CALL pairOf(subject);
    CALL handOver(pair[1], pair[2]);
  ELSEIF motion = 'invite' THEN
    DELETE FROM {{table}}_invited WHERE name = subject;
    INSERT INTO {{table}}_invited (name) VALUES (subject);
  ELSEIF motion = 'rent' THEN
    FOR m IN (SELECT name FROM {{table}}_members WHERE standing = 'listed') LOOP
      CALL settle(m.name);
    END LOOP;
    UPDATE {{table}}_terms SET rent = CAST(subject AS INTEGER) WHERE id = 1;
  ELSEIF motion = 'seat' THEN
    INSERT INTO {{table}}_voters (name) VALUES (subject);
  ELSEIF motion = 'unseat' THEN
    DELETE FROM {{table}}_voters WHERE name = subject;
    DELETE FROM {{table}}_votes WHERE voter = subject;
    REQUIRE EXISTS (SELECT 1 FROM {{table}}_voters) ELSE 'the last voter cannot be unseated';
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

-- Returns the two ledgers that a replace motion names.
CREATE PRIVATE FUNCTION pairOf(subject TEXT) RETURNS LIST AS
  LET old = substr(subject, 1, instr(subject || ' ', ' ') - 1);
  LET successor = substr(subject, length(old) + 2);
  REQUIRE old <> successor AND EXISTS (SELECT 1 FROM {{table}}_members a JOIN {{table}}_members b ON b.name = successor
      WHERE a.name = old AND a.standing = 'listed' AND b.standing = 'listed' AND a.currency IS b.currency)
    ELSE 'name two listed ledgers with the same token, and a space between them';
  RETURN [old, successor];
END;

CREATE PRIVATE FUNCTION handOver(old TEXT, successor TEXT) AS
  LET backing = (SELECT issued FROM {{table}}_members WHERE name = old);
  IF backing > 0 THEN
    UPDATE {{table}}_members SET issued = 0 WHERE name = old;
    CALL sendTokens(successor, (SELECT treasurer FROM {{table}}_terms WHERE id = 1), 'contract:' || old, backing);
  END IF;
  CALL dismiss(old, 'dropped', 'the index has replaced it with ' || successor);
END;

-- Issues tokens that this contract holds. If they do not arrive, the payer can withdraw them.
CREATE PRIVATE FUNCTION sendTokens(ledger TEXT, payer TEXT, receiver TEXT, amount INTEGER) AS
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_members WHERE name = ledger AND standing = 'listed' AND currency IS NOT NULL)
    ELSE ledger || ' is not listed with a token';
  REQUIRE receiver <> '' ELSE 'the receiver must be given';
  REQUIRE amount > 0 ELSE 'there are no tokens to send';

  UPDATE {{table}}_members SET issued = issued + amount WHERE name = ledger;
  LET peer = substr(self(), length('contract:') + 1);
  SEND ledger.peer.receive(receiver, amount) WITHIN 1 DAY ON TIMEOUT returned(ledger, payer, amount);
END;

-- Refunds at most the tokens still issued to the ledger, which may have moved too many back or been dropped since.
CREATE PRIVATE FUNCTION returned(ledger TEXT, payer TEXT, amount INTEGER, why TEXT) AS
  LET refund = least(amount, (SELECT issued FROM {{table}}_members WHERE name = ledger));
  UPDATE {{table}}_members SET issued = issued - refund WHERE name = ledger;
  CALL credit(ledger, payer, refund);
  EMIT Returned(ledger, payer, refund, why);
END;

-- Pays out all tokens that are held for a ledger. If it was listed, its link is frozen instead of removed, so the
-- link still proves the blocks that it has followed, but no later blocks.
CREATE PRIVATE FUNCTION dismiss(ledger TEXT, outcome TEXT, why TEXT) AS
  CALL settle(ledger);
  FOR m IN (SELECT * FROM {{table}}_members WHERE name = ledger) LOOP
    LET forfeit = iif(outcome = 'dropped', m.deposit, 0);
    CALL credit(ledger, (SELECT treasurer FROM {{table}}_terms WHERE id = 1), forfeit + m.issued);
    CALL credit(ledger, m.operator, m.deposit + m.fee + m.locked - forfeit);
    UPDATE {{table}}_members SET standing = outcome, deposit = 0, fee = 0, locked = 0, issued = 0 WHERE name = ledger;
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

CREATE PRIVATE FUNCTION checkPayment(ledger TEXT, amount INTEGER) AS
  CALL checkOperator(ledger);
  REQUIRE amount > 0 AND (SELECT currency FROM {{table}}_members WHERE name = ledger) IS NOT NULL
    ELSE 'the amount must be above zero, and the ledger must have applied with a token';
END;

CREATE PRIVATE FUNCTION checkOperator(ledger TEXT) AS
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_members WHERE name = ledger AND operator = caller() AND standing IN ('applying', 'listed'))
    ELSE 'you run no ledger ' || ledger || ' that is applying or listed';
END;

{{payments}}
