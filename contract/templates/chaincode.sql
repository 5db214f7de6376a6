-- {{name}}: the state of Hyperledger Fabric chaincode, which aergo-fabric runs outside the ledger.
-- Endorsers run the chaincode and sign its reads and writes. This contract checks the signatures, checks that the
-- reads are still current, and applies the writes. So validators and merges never run chaincode.
--
-- A transaction is a list of records, each a list of texts. An encoding is 'text' or 'hex'.
--   ['read', key, version]                        the key has this version; '' if it is missing
--   ['range', start, stop, hash]                  rangeHash(start, stop) is this hash
--   ['call', outcome, contract, function, ...]    a call of another contract has this outcome
--   ['write', key, encoding, value]               an empty value deletes the key
--   ['event', name, encoding, payload]

-- A version is the id of the transaction that wrote the value. A counter could be equal on two branches.
CREATE TABLE {{table}}_state (key TEXT PRIMARY KEY, value ANY NOT NULL, version TEXT NOT NULL) CLOSED;

CREATE TABLE {{table}}_history (key TEXT, n INTEGER, value ANY, version TEXT NOT NULL, PRIMARY KEY (key, n)) CLOSED;

CREATE TABLE {{table}}_transactions (
  id      TEXT PRIMARY KEY,
  creator TEXT NOT NULL,
  invoked TEXT NOT NULL,
  time    TEXT NOT NULL,
  height  INTEGER NOT NULL
) CLOSED;

-- Endorsers sign the scope with each transaction, so that it cannot be replayed on another channel or contract.
CREATE TABLE {{table}}_policy (
  id        INTEGER PRIMARY KEY CHECK (id = 1),
  channel   TEXT NOT NULL,
  scope     TEXT NOT NULL,
  endorsers LIST NOT NULL,
  needed    INTEGER NOT NULL
) CLOSED;

-- Sets the channel name that applications use, the members who endorse, and how many of them must agree.
-- given: member ada {"may":"admin"}
-- given: member ben {"key":"27ccc70eb25c4571d73588a9b1b2e8e2d277cf8816c053e4c1914bc395387750"}
-- given: member cy {"key":"ddb82cb7ef41a309f5c7a2f7df2b3892c04e0430c90bd6ce72f875542cd0653b"}
-- case: configure('trade', ['ben', 'cy'], 2) by ada
-- has: {{table}}_policy {"channel":"trade","needed":2}
-- case: configure('trade', ['ben'], 1) by ben  refuses only an administrator
-- case: configure('trade', ['ben'], 2) by ada  refuses the quorum must be between 1 and
-- case: configure('trade', ['ben', 'ben'], 2) by ada  refuses ben is named twice
-- case: configure('trade', ['eve'], 1) by ada  refuses eve is not in the Directory
CREATE FUNCTION configure(channelName TEXT, members LIST, quorum INTEGER) AS
  REQUIRE may(caller(), 'admin') ELSE 'only an administrator can set the endorsement policy';
  REQUIRE channelName <> '' ELSE 'the channel must be given';
  REQUIRE quorum BETWEEN 1 AND length(members) ELSE 'the quorum must be between 1 and the number of endorsers';
  LET seen = [];
  FOR member IN members LOOP
    REQUIRE key_of(member) IS NOT NULL ELSE member || ' is not in the Directory';
    REQUIRE member NOT IN seen ELSE member || ' is named twice';
    LET seen = seen || [member];
  END LOOP;

  DELETE FROM {{table}}_policy WHERE id = 1;
  INSERT INTO {{table}}_policy (id, channel, scope, endorsers, needed)
    VALUES (1, channelName, hex(sha256(channelName)) || self(), members, quorum);
END;

-- Returns the channel, the scope, the quorum, and the name and key of each endorser.
-- case: policy()  refuses there is no endorsement policy
-- given: {{table}}_policy {"id":1,"channel":"trade","scope":"test","endorsers":["ben","cy"],"needed":1}
-- case: policy()
CREATE FUNCTION policy() RETURNS LIST AS
  LET row = (SELECT [channel, scope, needed, endorsers] FROM {{table}}_policy WHERE id = 1);
  REQUIRE row IS NOT NULL ELSE 'there is no endorsement policy; an administrator must call configure';
  LET keys = [];
  FOR member IN row[4] LOOP
    LET keys = keys || [[member, key_of(member)]];
  END LOOP;
  RETURN [row[1], row[2], row[3], keys];
END;

-- Returns the value of a key, or NULL.
-- given: {{table}}_state {"key":"a","value":"one","version":"t0"}
-- given: {{table}}_state {"key":"b","value":"two","version":"t0"}
-- case: get('a') by eve  answers "one"
CREATE FUNCTION get(name TEXT) AS
  REQUIRE name <> '' ELSE 'the key must not be empty';
  RETURN (SELECT value FROM {{table}}_state WHERE key = name);
END;

-- Returns [key, value, version] for the first keys from start (inclusive) to stop (exclusive).
-- case: scan('a', 'z', 1) by eve  answers [["a","one","t0"]]
CREATE FUNCTION scan(start TEXT, stop TEXT, most INTEGER) RETURNS LIST AS
  REQUIRE most > 0 AND start || stop IS NOT NULL ELSE 'a scan needs two bounds and a positive limit';
  RETURN [SELECT [key, value, version] FROM {{table}}_state WHERE key >= start AND key < stop ORDER BY key LIMIT most];
END;

-- Returns [number, value, version, time] for the changes of a key that are numbered below before, newest first.
-- case: history('a', 100, 10)  answers []
CREATE FUNCTION history(name TEXT, before INTEGER, most INTEGER) RETURNS LIST AS
  RETURN [SELECT [h.n, h.value, h.version, (SELECT time FROM {{table}}_transactions WHERE id = h.version)]
    FROM {{table}}_history h WHERE h.key = name AND h.n < before ORDER BY h.n DESC LIMIT most];
END;

-- Returns the height of the block that has applied a transaction, or NULL.
-- case: heightOf('t1')  answers null
CREATE FUNCTION heightOf(tx TEXT) RETURNS INTEGER AS
  RETURN (SELECT height FROM {{table}}_transactions WHERE id = tx);
END;

-- Returns a hash of the keys and versions in a range. It changes if a row is added, written or deleted.
CREATE FUNCTION rangeHash(start TEXT, stop TEXT) RETURNS TEXT AS
  LET hash = sha256('');
  FOR row IN (SELECT key, version FROM {{table}}_state WHERE key >= start AND key < stop) LOOP
    LET hash = sha256(hash || sha256(row.key) || sha256(row.version));
  END LOOP;
  RETURN hex(hash);
END;

-- Returns the hash that endorsers sign. The header has the id, creator, function and time.
-- case: digest([x'7431'], [])  refuses
CREATE FUNCTION digest(header LIST, records LIST) RETURNS BYTES AS
  LET hash = sha256('');
  FOR record IN [header] || records LOOP
    LET fields = sha256('');
    FOR field IN record LOOP
      REQUIRE field = CAST(field AS TEXT) ELSE 'the fields of a record must be text'; -- bytes would have the same hash
      LET fields = sha256(fields || sha256(field));
    END LOOP;
    LET hash = sha256(hash || fields);
  END LOOP;
  RETURN hash;
END;

-- Applies an endorsed transaction. Each endorsement is a name and a signature in hexadecimal digits.
-- A refusal begins with Fabric's validation code.
-- case: commit(['t1', 'eve', 'f', ''], [['read', 'a', 't0'], ['write', 'a', 'text', ''], ['write', 'c', 'text', 'one']], [['ben', 'dbc95a5288ffc18114ce0b66cc95af57e75b5827fc459c4a2852b448a66f93e627d002882712664dde5ee3ad3bdd72a9945cce5443d81fe8fbe5b13b4ca06f0e']])
-- has: {{table}}_state {"key":"c","value":"one","version":"t1"}
-- lacks: {{table}}_state {"key":"a"}
-- then: commit(['t1', 'eve', 'f', ''], [], [])  refuses DUPLICATE_TXID
-- then: commit(['t2', 'eve', 'f', ''], [['read', 'a', 't0']], [['ben', '0200db2c4b9afe4bca5313a060ba19f3e1f3b97a8f83191b3417c29dc63d5720a869ada3423cabae3f9a153414a6393d26e06be010fb16988565c32e0d78970e']])  refuses MVCC_READ_CONFLICT
-- case: commit(['t1', 'eve', 'f', ''], [['event', 'moved', 'hex', 'ff']], [['ben', '83e51960967a9b2b3f7039b6c11ff25c5d7655b02f3cb72e35c3da5586a54338f3d9b6f5e66eb6c551da76f7732090b89e8fff2fadd3e2d7c47f0a775a377f06']])
-- emits: ChaincodeEvent('t1', 'moved', x'ff')
-- case: commit(['t1', 'eve', 'f', ''], [['range', 'a', 'c', 'old']], [['ben', '8c8ec30f6bf23edc571608e234c8f13608696121f609a8d883b0d822096b335d04a68d5871b05c49de7fe1fb069826874a2e1ad4a3833d4367ad956be47b200a']])  refuses PHANTOM_READ_CONFLICT
-- case: commit(['t1', 'eve', 'f', ''], [['call', 'ok:', 'c', 'f']], [['ben', '0bc84fabe5dc7eeac7a5f56abdb9e6cbf14117ff36b4f968097788f318fd8d41f37b1192e028636d5cb8f0bfe720fb2009f90852d72e4c0e4e821689f684070c']])  refuses has another result
-- case: commit(['t1', 'eve', 'f', ''], [['other']], [['ben', '7c9ef5ba54fd201b9765a1dd891534a6383bded288daf2ae717b7c67bc31c79fd362e46750659c4e21f27d84c932fc7f1dd1f922455bbcf5f7220190a1435c07']])  refuses unknown record
-- case: commit(['t1', 'eve', 'f', ''], [], [['ben', '00']])  refuses ENDORSEMENT_POLICY_FAILURE
CREATE FUNCTION commit(header LIST, records LIST, endorsements LIST) AS
  LET tx = header[1];
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_transactions WHERE id = tx) ELSE 'DUPLICATE_TXID: ' || tx;
  LET hash = CALL digest(header, records);
  CALL checkEndorsements(hash, endorsements);

  FOR r IN records LOOP
    IF r[1] = 'read' THEN
      REQUIRE r[3] = coalesce((SELECT version FROM {{table}}_state WHERE key = r[2]), '')
        ELSE 'MVCC_READ_CONFLICT: ' || r[2] || ' has changed';
    ELSEIF r[1] = 'range' THEN
      LET rows = CALL rangeHash(r[2], r[3]);
      REQUIRE r[4] = rows ELSE 'PHANTOM_READ_CONFLICT: a range of keys has changed';
    ELSEIF r[1] = 'call' THEN
      LET outcome = CALL attempt(r);
      REQUIRE r[2] = outcome ELSE 'MVCC_READ_CONFLICT: ' || r[3] || '.' || r[4] || ' has another result';
    ELSEIF r[1] = 'write' THEN
      CALL write(tx, r[2], iif(r[3] = 'hex', unhex(r[4]), r[4]));
    ELSE
      REQUIRE r[1] = 'event' ELSE 'unknown record ' || r[1];
      EMIT ChaincodeEvent(tx, r[2], iif(r[3] = 'hex', unhex(r[4]), r[4]));
    END IF;
  END LOOP;

  INSERT INTO {{table}}_transactions (id, creator, invoked, time, height)
    VALUES (tx, header[2], header[3], header[4], block_height());
END;

-- The signed message is the signature domain as a CBOR text ('t' is its CBOR header), followed by two hashes.
CREATE PRIVATE FUNCTION checkEndorsements(hash BYTES, endorsements LIST) AS
  LET rules = CALL policy();
  LET message = CAST('taergo/endorsement/v1' AS BYTES) || sha256(rules[2]) || hash;
  LET signers = [];
  FOR e IN endorsements LOOP
    IF [e[1], key_of(e[1])] IN rules[4] AND e[1] NOT IN signers AND verify_ed25519(key_of(e[1]), message, unhex(e[2])) THEN
      LET signers = signers || [e[1]];
    END IF;
  END LOOP;
  REQUIRE length(signers) >= rules[3]
    ELSE 'ENDORSEMENT_POLICY_FAILURE: ' || length(signers) || ' of ' || rules[3] || ' endorsers have signed';
END;

CREATE PRIVATE FUNCTION write(tx TEXT, name TEXT, data ANY) AS
  LET stored = iif(length(CAST(data AS BYTES)) > 0, data, NULL);
  DELETE FROM {{table}}_state WHERE key = name;
  IF stored IS NOT NULL THEN
    INSERT INTO {{table}}_state (key, value, version) VALUES (name, stored, tx);
  END IF;
  LET last = coalesce((SELECT max(n) FROM {{table}}_history WHERE key = name), 0);
  INSERT INTO {{table}}_history (key, n, value, version) VALUES (name, last + 1, stored, tx);
END;

-- Runs call records for an endorser, and returns the outcome of the last call. Nobody can sign with the all-zero
-- key, so this works only in a dry run.
-- given: contract coin from token
-- case: preview([['call', '', 'coin', 'balanceOf', 'ada']]) by key:0000000000000000000000000000000000000000000000000000000000000000  answers "ok:0"
-- then: preview([['call', '', 'coin', 'transfer', 'ada', '1']]) by key:0000000000000000000000000000000000000000000000000000000000000000
-- then: preview([['call', '', 'coin', 'get', 'a'], ['call', '', 'coin', 'execute', '{}']]) by key:0000000000000000000000000000000000000000000000000000000000000000
-- then: preview([['call', '', 'coin', 'query', '{}'], ['call', '', 'coin', 'call', '0x1', 'f(uint8)', '1']]) by key:0000000000000000000000000000000000000000000000000000000000000000
-- then: preview([['call', '', 'coin', 'burn', '1']]) by key:0000000000000000000000000000000000000000000000000000000000000000  answers "refused:the function route has no case for burn"
-- case: preview([['call', '', 'coin', 'transfer', 'ada', '1']]) by ada  refuses only a dry run
CREATE FUNCTION preview(calls LIST) RETURNS TEXT AS
  REQUIRE caller() = 'key:0000000000000000000000000000000000000000000000000000000000000000' ELSE 'only a dry run can preview calls';
  LET outcome = NULL;
  FOR r IN calls LOOP
    LET outcome = CALL attempt(r);
  END LOOP;
  RETURN outcome;
END;

-- Chaincode can act on a refusal too, so a refusal is an outcome, which must be the same when the transaction commits.
CREATE PRIVATE FUNCTION attempt(r LIST) RETURNS TEXT AS
  LET args = [];
  FOR i IN 5..length(r) LOOP
    LET args = args || [r[i]];
  END LOOP;
  TRY
    LET result = CALL route(r[3], r[4], args);
    RETURN 'ok:' || coalesce(CAST(result AS TEXT), '');
  CATCH (why)
    RETURN 'refused:' || why;
  END TRY;
END;

-- The calls that chaincode can make on behalf of this contract. To allow another function, add a branch for it.
CREATE PRIVATE FUNCTION route(target TEXT, action TEXT, args LIST) AS
  LET result = NULL;
  IF action = 'balanceOf' THEN
    LET result = CALL target.balanceOf(args[1]);
  ELSEIF action = 'transfer' THEN
    REQUIRE ltrim(args[2], '0123456789') = '' ELSE 'the amount must be a whole number';
    LET result = CALL target.transfer(args[1], CAST(args[2] AS INTEGER));
  ELSEIF action = 'get' THEN -- the state of other chaincode
    LET result = CALL target.get(args[1]);
  ELSEIF action = 'execute' THEN -- WebAssembly
    LET result = CALL target.execute(args[1]);
  ELSEIF action = 'query' THEN
    LET result = CALL target.query(args[1]);
  ELSE -- Solidity, through aergo.evm
    REQUIRE action = 'call' ELSE 'the function route has no case for ' || action;
    LET rest = [];
    FOR i IN 3..length(args) LOOP
      LET rest = rest || [args[i]];
    END LOOP;
    LET result = CALL target."call"(args[1], args[2], rest);
  END IF;
  RETURN result;
END;
