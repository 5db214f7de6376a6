-- {{name}}: an oracle. Anybody can ask it for outside data, and only one appointed agent can answer.
-- aergo agent watches for the event Asked. It also publishes readings on a timer, and admits people who have signed in.

CREATE TABLE {{table}}_about (id INTEGER PRIMARY KEY, keeper TEXT NOT NULL, agent TEXT NOT NULL) CLOSED;

-- A request is keyed by its asker and the name that the asker gives it. It is open until told_by names a source.
CREATE TABLE {{table}}_requests (
  asked_by TEXT,
  name     TEXT,
  about    TEXT NOT NULL,
  asks     TEXT NOT NULL,
  answer   TEXT,
  error    TEXT,
  told_by  TEXT,
  event    TEXT,
  PRIMARY KEY (asked_by, name)
) CLOSED;

-- The newest reading of each topic.
CREATE TABLE {{table}}_readings (about TEXT PRIMARY KEY, taken INTEGER NOT NULL, says TEXT NOT NULL, told_by TEXT NOT NULL) CLOSED;

-- The hashes of the tokens that the agent has handed out.
CREATE TABLE {{table}}_tokens (digest TEXT PRIMARY KEY, held_by TEXT NOT NULL, told_by TEXT NOT NULL, ends INTEGER NOT NULL) CLOSED;

-- Makes the caller the keeper, who appoints the agent. The keeper is also the first agent.
-- given: setup() by ada
-- given: appoint('clerk') by ada
-- given: ask('q1', 'price', 'bolt') by ben
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO {{table}}_about (id, keeper, agent) VALUES (1, caller(), caller());
END;

-- Appoints the agent. Only the keeper may call it.
-- case: appoint('robot') by ada
-- emits: Appointed('robot')
-- then: answer('ben', 'q1', '0.20', 'stock', 'a.1') by clerk  refuses only the agent
-- then: answer('ben', 'q1', '0.20', 'stock', 'a.1') by robot
-- case: appoint('clerk') by clerk  refuses only the keeper
CREATE FUNCTION appoint(who TEXT) AS
  REQUIRE caller() = (SELECT keeper FROM {{table}}_about WHERE id = 1) ELSE 'only the keeper can appoint the agent';
  REQUIRE who <> '' ELSE 'the agent must be given';
  UPDATE {{table}}_about SET agent = who WHERE id = 1;
  EMIT Appointed(who);
END;

CREATE PRIVATE FUNCTION require_agent(source TEXT) AS
  REQUIRE caller() = (SELECT agent FROM {{table}}_about WHERE id = 1) ELSE 'only the agent can answer';
  REQUIRE source <> '' ELSE 'an answer must name its source';
END;

-- Asks the agent a question. The topic selects one of the agent's jobs.
-- case: ask('q2', 'price', 'nut') by ben
-- emits: Asked('ben', 'q2', 'price', 'nut')
-- case: ask('q1', 'price', 'nut') by ben  refuses you have a request q1 already
CREATE FUNCTION ask(request TEXT, topic TEXT, question TEXT) AS
  REQUIRE request <> '' AND topic <> '' ELSE 'the request and its topic must be given';
  REQUIRE length(request) + length(topic) + length(question) <= 4000 ELSE 'a request must have at most 4000 characters';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_requests WHERE asked_by = caller() AND name = request)
    ELSE 'you have a request ' || request || ' already';

  LET asker = caller();
  INSERT INTO {{table}}_requests (asked_by, name, about, asks) VALUES (asker, request, topic, question);
  EMIT Asked(asker, request, topic, question);
END;

CREATE PRIVATE FUNCTION close(asker TEXT, request TEXT, source TEXT, place TEXT) AS
  CALL require_agent(source);
  REQUIRE place <> '' ELSE 'an answer must name the place of its event';
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_requests WHERE asked_by = asker AND name = request AND told_by IS NULL)
    ELSE 'there is no such open request';
  UPDATE {{table}}_requests SET told_by = source, event = place WHERE asked_by = asker AND name = request;
END;

-- Answers a request, once.
-- case: answer('ben', 'q1', '0.20', 'stock', 'a.1') by clerk
-- emits: Answered('ben', 'q1', '0.20', 'stock')
-- then: result('ben', 'q1')  answers "0.20"
-- then: answer('ben', 'q1', '0.30', 'stock', 'a.1') by clerk  refuses there is no such open request
-- case: answer('ben', 'q1', '0.01', 'stock', 'a.1') by ben  refuses only the agent
-- case: answer('ben', 'q1', '0.01', 'stock', 'a.1') by ada  refuses only the agent
CREATE FUNCTION answer(asker TEXT, request TEXT, result TEXT, source TEXT, place TEXT) AS
  CALL close(asker, request, source, place);
  REQUIRE result IS NOT NULL ELSE 'the answer must not be NULL';
  UPDATE {{table}}_requests SET answer = result WHERE asked_by = asker AND name = request;
  EMIT Answered(asker, request, result, source);
END;

-- Closes a request with the reason why it cannot be answered.
-- case: fail('ben', 'q1', 'nothing is found', 'stock', 'a.1') by clerk
-- emits: Failed('ben', 'q1', 'nothing is found', 'stock')
-- then: result('ben', 'q1')  refuses nothing is found
-- case: fail('ben', 'q1', 'no', 'stock', 'a.1') by ben  refuses only the agent
CREATE FUNCTION fail(asker TEXT, request TEXT, why TEXT, source TEXT, place TEXT) AS
  CALL close(asker, request, source, place);
  REQUIRE why <> '' ELSE 'a failure needs a reason';
  UPDATE {{table}}_requests SET error = why WHERE asked_by = asker AND name = request;
  EMIT Failed(asker, request, why, source);
END;

-- Returns the answer to a request, or NULL while it is open. If the request failed, it refuses with the agent's reason.
-- case: result('ben', 'q1')  answers null
-- case: result('ben', 'q9')  refuses there is no such request
CREATE FUNCTION result(asker TEXT, request TEXT) RETURNS TEXT AS
  FOR r IN (SELECT * FROM {{table}}_requests WHERE asked_by = asker AND name = request) LOOP
    REQUIRE r.error IS NULL ELSE r.error;
    RETURN r.answer;
  END LOOP;
  REQUIRE FALSE ELSE 'there is no such request';
END;

-- Publishes a reading without a request, with its time in milliseconds. An older reading never replaces a newer one.
-- case: publish('gold', '2400', 'market', 1000) by clerk at 1970-01-01T00:01
-- emits: Published('gold', '2400', 'market', 1000)
-- then: publish('gold', '2300', 'market', 1000) by clerk  refuses must be newer than the last one
-- then: publish('gold', '2500', 'market', 2000) by clerk
-- then: latest('gold', 60)  answers "2500"
-- then: latest('gold', 60) after 1 hour  refuses no reading of gold
-- case: publish('gold', '1', 'market', 1000) by ben  refuses only the agent
CREATE FUNCTION publish(topic TEXT, reading TEXT, source TEXT, millis INTEGER) AS
  CALL require_agent(source);
  REQUIRE topic <> '' AND reading IS NOT NULL AND millis > 0 ELSE 'a reading needs a topic, a value and a time';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_readings WHERE about = topic AND taken >= millis)
    ELSE 'a reading must be newer than the last one of its topic';

  DELETE FROM {{table}}_readings WHERE about = topic;
  INSERT INTO {{table}}_readings (about, taken, says, told_by) VALUES (topic, millis, reading, source);
  EMIT Published(topic, reading, source, millis);
END;

-- Returns the newest reading of a topic. It refuses if the reading's age exceeds seconds, as when the agent is down.
CREATE FUNCTION latest(topic TEXT, seconds INTEGER) RETURNS TEXT AS
  LET reading = (SELECT says FROM {{table}}_readings WHERE about = topic AND taken >= block_time() - seconds * 1000);
  REQUIRE reading IS NOT NULL ELSE 'there is no reading of ' || topic || ' that is recent enough';
  RETURN reading;
END;

-- Records who holds the token with this hash. The token is valid for the given number of minutes.
-- case: admit('41ef4bb0b23661e66301aac36066912dac037827b4ae63a7b1165a5aa93ed4eb', 'cy', 'staff', 60) by clerk
-- emits: Admitted('cy', 'staff')
-- then: holder('open sesame')  answers "cy"
-- then: holder('41ef4bb0b23661e66301aac36066912dac037827b4ae63a7b1165a5aa93ed4eb')  refuses not valid
-- then: holder('open sesame') after 1 hour  refuses not valid
-- case: admit('41ef4bb0b23661e66301aac36066912dac037827b4ae63a7b1165a5aa93ed4eb', 'ben', 'staff', 60) by ben  refuses only the agent
CREATE FUNCTION admit(hash TEXT, person TEXT, source TEXT, minutes INTEGER) AS
  CALL require_agent(source);
  REQUIRE length(hash) = 64 AND person <> '' ELSE 'a token needs a hash of 64 digits and a holder';
  REQUIRE minutes BETWEEN 1 AND 525600 ELSE 'a token must last between a minute and a year';
  INSERT INTO {{table}}_tokens (digest, held_by, told_by, ends) VALUES (hash, person, source, block_time() + minutes * 60000);
  EMIT Admitted(person, source);
END;

-- Returns who holds a token. It only reads, so the token enters no block. Never pass a token to a function that writes.
CREATE FUNCTION holder(token TEXT) RETURNS TEXT AS
  LET person = (SELECT held_by FROM {{table}}_tokens WHERE digest = hex(sha256(token)) AND ends > block_time());
  REQUIRE person IS NOT NULL ELSE 'that token is not valid';
  RETURN person;
END;
