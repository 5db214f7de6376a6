-- {{name}}: an account of several signers, which pays out tokens (ERC-20) or makes any call once a quorum has approved.
-- It owns the tokens that are sent to contract:{{name}}. Whoever sets it is the only signer, until they appoint others.
--
-- A motion has a name, and passes at most once. Each signer repeats all its details, and only identical approvals count
-- together. So nobody approves something that they have not seen, even if the name has another meaning on another branch.

CREATE TABLE {{table}}_about (
  id      INTEGER PRIMARY KEY CHECK (id = 1),
  account TEXT NOT NULL,
  members LIST NOT NULL,
  needed  INTEGER NOT NULL CHECK (needed > 0)
) CLOSED;

-- A retracted approval keeps its row, with approved set to NULL, so that an old signature cannot restore it.
CREATE TABLE {{table}}_approvals (name TEXT, member TEXT, approved LIST, PRIMARY KEY (name, member)) CLOSED;

CREATE TABLE {{table}}_passed (name TEXT PRIMARY KEY, approved LIST NOT NULL) CLOSED;

-- Makes the caller the only signer. The time distinguishes the account from others of the same name in other repositories.
-- given: contract coin from token
-- given: setup() by ada
-- given: coin.setup() by ada
-- given: coin.mint(self(), 100) by ada
-- given: appoint('founding', ['ada', 'ben', 'cy'], 2) by ada
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO {{table}}_about (id, account, members, needed)
    VALUES (1, self() || ' of ' || block_time(), [caller()], 1);
END;

-- Approves a payment, and makes it if that completes the quorum. Reports whether the payment was made.
-- case: pay('rent', 'coin', 'dan', 30) by ada  answers false
-- then: pay('rent', 'coin', 'dan', 30) by ada  answers false
-- then: pay('rent', 'coin', 'eve', 30) by ben  answers false
-- then: pay('rent', 'coin', 'dan', 30) by cy  answers true
-- emits: Passed('rent', ['pay', 'coin', 'dan', 30])
-- then: coin.balanceOf('dan')  answers 30
-- then: pay('rent', 'coin', 'dan', 30) by ben  refuses motion rent has already passed
-- case: pay('rent', 'coin', 'dan', 30) by eve  refuses eve is not a signer
-- case: pay('rent', 'coin', 'dan', 0) by ada  refuses the amount must be above zero
CREATE FUNCTION pay(motion TEXT, token TEXT, receiver TEXT, amount INTEGER) RETURNS BOOLEAN AS
  LET passes = CALL payAs(caller(), motion, token, receiver, amount);
  RETURN passes;
END;

-- Approves a call of any function, and makes it on behalf of the account if that completes the quorum. Reports
-- whether the call was made. The event Executed carries the function's result. This function needs edition 3.
-- case: execute('allow', 'coin', 'approve', ['dan', 5]) by ada  answers false
-- then: execute('allow', 'coin', 'approve', ['dan', 6]) by ben  answers false
-- then: coin.allowance(self(), 'dan')  answers 0
-- then: execute('allow', 'coin', 'approve', ['dan', 5]) by cy  answers true
-- emits: Executed('allow', TRUE)
-- then: coin.allowance(self(), 'dan')  answers 5
-- then: execute('allow', 'coin', 'approve', ['dan', 5]) by ben  refuses motion allow has already passed
-- case: execute('take', 'coin', 'transfer', ['eve', 5]) by eve  refuses eve is not a signer
-- case: execute('too much', 'coin', 'transfer', ['dan', 101]) by ada
-- then: execute('too much', 'coin', 'transfer', ['dan', 101]) by ben  refuses has less than 101
CREATE FUNCTION execute(motion TEXT, target TEXT, action TEXT, arguments LIST) RETURNS BOOLEAN AS
  LET passes = CALL executeAs(caller(), motion, target, action, arguments);
  RETURN passes;
END;

-- Approves a new list of signers and their quorum, and appoints them if that completes the current quorum. Reports
-- whether they were appointed. Approvals by former signers no longer count.
-- case: pay('rent', 'coin', 'dan', 30) by cy
-- then: appoint('cy leaves', ['ada', 'ben'], 2) by ada  answers false
-- then: appoint('cy leaves', ['ada', 'ben'], 2) by ben  answers true
-- then: pay('rent', 'coin', 'dan', 30) by ada  answers false
-- case: appoint('twins', ['ada', 'ada'], 2) by ada  refuses each signer needs a distinct name
-- case: appoint('too few', ['ada'], 2) by ada  refuses the quorum must be between 1 and 1
CREATE FUNCTION appoint(motion TEXT, signers LIST, quorum INTEGER) RETURNS BOOLEAN AS
  REQUIRE length(signers) BETWEEN 1 AND 50 ELSE 'there must be 1 to 50 signers';
  REQUIRE quorum BETWEEN 1 AND length(signers) ELSE 'the quorum must be between 1 and ' || length(signers);
  LET seen = [];
  FOR signer IN signers LOOP
    REQUIRE signer <> '' AND signer NOT IN seen ELSE 'each signer needs a distinct name';
    LET seen = seen || [signer];
  END LOOP;

  LET passes = CALL approve(caller(), motion, ['appoint', signers, quorum]);
  IF passes THEN
    UPDATE {{table}}_about SET members = signers, needed = quorum WHERE id = 1;
  END IF;
  RETURN passes;
END;

-- Withdraws the caller's approval of a motion, including a signed approval that nobody has submitted yet.
-- case: pay('rent', 'coin', 'dan', 30) by ada
-- then: retract('rent') by ada
-- then: pay('rent', 'coin', 'dan', 30) by ben  answers false
CREATE FUNCTION retract(motion TEXT) AS
  CALL note(caller(), motion, NULL);
  EMIT Retracted(motion, caller());
END;

-- Returns the text that a signer signs for paySigned.
-- given: {{table}}_about {"id":1,"account":"test","members":["ada","ben","cy"],"needed":2}
-- case: paymentText('rent', 'coin', 'dan', 30)  answers "aergo payment\ntest\nrent\ncoin\ndan\n30"
CREATE FUNCTION paymentText(motion TEXT, token TEXT, receiver TEXT, amount INTEGER) RETURNS TEXT AS
  LET br = char(10);
  REQUIRE instr(motion || token || receiver, br) = 0 ELSE 'names must not contain line breaks';

  RETURN 'aergo payment' || br || (SELECT account FROM {{table}}_about WHERE id = 1)
    || br || motion || br || token || br || receiver || br || amount;
END;

-- Like pay, but for a signer who has signed paymentText elsewhere, with their key in the Directory. Anybody may
-- submit the signature, in hexadecimal.
-- given: member cy {"key":"5bed16b5a67f3608efb08cc1fbddf97f1cc5dead516c95db877d8f4ca18bc1c0"}
-- case: paySigned('rent', 'coin', 'dan', 31, 'cy', 'c08c66d1a14dcba0882596afe25fd83e8c7f8f1a903450b095dd5e2a57459f9f481a7fa02e852446a0093dfc9ac9b2b8f8a8458d08221644d4116ca046d0eb01')  refuses cy has not signed this payment
-- then: paySigned('rent', 'coin', 'dan', 30, 'cy', 'c08c66d1a14dcba0882596afe25fd83e8c7f8f1a903450b095dd5e2a57459f9f481a7fa02e852446a0093dfc9ac9b2b8f8a8458d08221644d4116ca046d0eb01')  answers false
-- then: pay('rent', 'coin', 'dan', 30) by ada  answers true
-- case: retract('rent') by cy
-- then: paySigned('rent', 'coin', 'dan', 30, 'cy', 'c08c66d1a14dcba0882596afe25fd83e8c7f8f1a903450b095dd5e2a57459f9f481a7fa02e852446a0093dfc9ac9b2b8f8a8458d08221644d4116ca046d0eb01')  refuses cy has already approved or retracted motion rent
CREATE FUNCTION paySigned(motion TEXT, token TEXT, receiver TEXT, amount INTEGER, signer TEXT, signature TEXT)
RETURNS BOOLEAN AS
  LET signed = CALL paymentText(motion, token, receiver, amount);
  CALL checkSigned(signer, motion, 'payment', signed, signature);

  LET passes = CALL payAs(signer, motion, token, receiver, amount);
  RETURN passes;
END;

-- Returns the text that a signer signs for executeSigned. It has a line for each argument, which cannot be a list or file.
-- case: callText('allow', 'coin', 'approve', ['dan', 5])  answers "aergo call\ntest\nallow\ncoin\napprove\ntext of 3: dan\nnumber 5"
-- case: callText('m', 'c', 'f', ['5', NULL, TRUE, x'35'])  answers "aergo call\ntest\nm\nc\nf\ntext of 1: 5\nnull\ntrue\nbytes 35"
-- case: callText('m', 'c', 'f', [[5]])  refuses a signed call takes only texts
CREATE FUNCTION callText(motion TEXT, target TEXT, action TEXT, arguments LIST) RETURNS TEXT AS
  LET br = char(10);
  REQUIRE instr(motion || target || action, br) = 0 ELSE 'names must not contain line breaks';

  LET signed = 'aergo call' || br || (SELECT account FROM {{table}}_about WHERE id = 1)
    || br || motion || br || target || br || action;
  FOR argument IN arguments LOOP
    LET line = CALL spell(argument);
    LET signed = signed || br || line;
  END LOOP;
  RETURN signed;
END;

-- Like execute, but for a signer who has signed callText elsewhere. Anybody may submit the signature and pay the
-- fee, so with a single signer this is an account of one key.
-- given: member ben {"key":"933b34151ccc28d3566121245a2e1f28b8fca1ed2b249cacff08fa2e17acf1b6"}
-- case: executeSigned('allow', 'coin', 'approve', ['dan', '5'], 'ben', '2a182d75cb62439a1c716279b9b549a4516d331c65bb3ebc8dba9fa217eefc7614a76f95abd2c1fe21dda3ac39429a0b2129722d4f1ed39368f081503ea2910e')  refuses ben has not signed this call
-- then: executeSigned('allow', 'coin', 'approve', ['dan', 5], 'ben', '2a182d75cb62439a1c716279b9b549a4516d331c65bb3ebc8dba9fa217eefc7614a76f95abd2c1fe21dda3ac39429a0b2129722d4f1ed39368f081503ea2910e')  answers false
-- then: execute('allow', 'coin', 'approve', ['dan', 5]) by ada  answers true
-- then: coin.allowance(self(), 'dan')  answers 5
CREATE FUNCTION executeSigned(motion TEXT, target TEXT, action TEXT, arguments LIST, signer TEXT, signature TEXT)
RETURNS BOOLEAN AS
  LET signed = CALL callText(motion, target, action, arguments);
  CALL checkSigned(signer, motion, 'call', signed, signature);

  LET passes = CALL executeAs(signer, motion, target, action, arguments);
  RETURN passes;
END;

CREATE PRIVATE FUNCTION checkSigned(signer TEXT, motion TEXT, what TEXT, signed TEXT, signature TEXT) AS
  REQUIRE verify_ed25519(key_of(signer), signed, unhex(signature)) ELSE signer || ' has not signed this ' || what;
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_approvals WHERE name = motion AND member = signer)
    ELSE signer || ' has already approved or retracted motion ' || motion;
END;

-- Writes a value with its kind, so that no two values look alike. A comparison refuses a value of another kind.
CREATE PRIVATE FUNCTION spell(v ANY) RETURNS TEXT AS
  IF v IS NULL THEN
    RETURN 'null';
  END IF;
  TRY LET _text = v = ''; RETURN 'text of ' || length(v) || ': ' || v; CATCH (_why) END TRY;
  TRY LET _number = v = 0; RETURN 'number ' || CAST(v AS TEXT); CATCH (_why) END TRY;
  TRY LET _bytes = v = x''; RETURN 'bytes ' || hex(v); CATCH (_why) END TRY;
  TRY RETURN iif(v = TRUE, 'true', 'false'); CATCH (_why) END TRY;
  REQUIRE FALSE ELSE 'a signed call takes only texts, numbers, bytes, booleans and NULL';
END;

CREATE PRIVATE FUNCTION executeAs(signer TEXT, motion TEXT, target TEXT, action TEXT, arguments LIST) RETURNS BOOLEAN AS
  REQUIRE target <> '' AND action <> '' AND arguments IS NOT NULL ELSE 'the contract, function and arguments must be given';

  LET passes = CALL approve(signer, motion, ['execute', target, action, arguments]);
  IF passes THEN
    LET answer = CALL "aergo.calls".call_by_name(target, action, arguments);
    EMIT Executed(motion, answer);
  END IF;
  RETURN passes;
END;

CREATE PRIVATE FUNCTION payAs(signer TEXT, motion TEXT, token TEXT, receiver TEXT, amount INTEGER)
RETURNS BOOLEAN AS
  REQUIRE token <> '' AND receiver <> '' ELSE 'the token and the receiver must be given';
  REQUIRE amount > 0 ELSE 'the amount must be above zero';

  LET passes = CALL approve(signer, motion, ['pay', token, receiver, amount]);
  IF passes THEN
    LET paid = CALL token.transfer(receiver, amount);
    REQUIRE paid ELSE token || ' has not paid';
  END IF;
  RETURN passes;
END;

-- Records an approval, and reports whether the motion now passes.
CREATE PRIVATE FUNCTION approve(signer TEXT, motion TEXT, terms LIST) RETURNS BOOLEAN AS
  CALL note(signer, motion, terms);
  EMIT Approved(motion, signer, terms);

  LET signers = (SELECT members FROM {{table}}_about WHERE id = 1);
  LET votes = (SELECT count(*) FROM {{table}}_approvals WHERE name = motion AND approved = terms AND member IN signers);
  IF votes < (SELECT needed FROM {{table}}_about WHERE id = 1) THEN
    RETURN FALSE;
  END IF;

  INSERT INTO {{table}}_passed (name, approved) VALUES (motion, terms);
  EMIT Passed(motion, terms);
  RETURN TRUE;
END;

CREATE PRIVATE FUNCTION note(signer TEXT, motion TEXT, terms LIST) AS
  LET signers = (SELECT members FROM {{table}}_about WHERE id = 1);
  REQUIRE signer IN signers ELSE signer || ' is not a signer';
  REQUIRE motion <> '' ELSE 'the motion needs a name';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_passed WHERE name = motion) ELSE 'motion ' || motion || ' has already passed';

  DELETE FROM {{table}}_approvals WHERE name = motion AND member = signer;
  INSERT INTO {{table}}_approvals (name, member, approved) VALUES (motion, signer, terms);
END;
