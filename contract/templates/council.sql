-- {{name}}: a governor of a network, which decides who makes blocks, whose submissions come first, which settings
-- may change, and who receives blocks and private files.
-- It takes effect once the delegates have voted for it: aergo network change --governor {{name}}
--
-- Nodes call may_sit, may_produce, priority, may_change and may_receive. Each is optional, and may take 20,000 steps.
-- Only the chair may call the other functions. Whoever sets the contract is the first chair.

CREATE TABLE {{table}}_chair (id INTEGER PRIMARY KEY CHECK (id = 1), name TEXT NOT NULL) CLOSED;

CREATE TABLE {{table}}_barred (name TEXT PRIMARY KEY) CLOSED;

CREATE TABLE {{table}}_turns (height INTEGER PRIMARY KEY, producer TEXT NOT NULL) CLOSED;

CREATE TABLE {{table}}_ranks (name TEXT PRIMARY KEY, level INTEGER NOT NULL) CLOSED;

CREATE TABLE {{table}}_frozen (setting TEXT PRIMARY KEY) CLOSED;

CREATE TABLE {{table}}_withheld (name TEXT, subject TEXT, PRIMARY KEY (name, subject)) CLOSED;

-- given: setup() by ada
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO {{table}}_chair (id, name) VALUES (1, caller());
END;

-- Reports whether a candidate can be elected.
-- case: may_sit('ben')  answers true
CREATE FUNCTION may_sit(who TEXT) RETURNS BOOLEAN AS
  RETURN NOT EXISTS (SELECT 1 FROM {{table}}_barred WHERE name = who);
END;

-- Reports whether a delegate may make the block at a height of the default branch. A barred delegate makes no
-- blocks, even while still holding a seat.
-- case: may_produce('ben', 7)  answers true
CREATE FUNCTION may_produce(who TEXT, at_height INTEGER) RETURNS BOOLEAN AS
  LET sits = CALL may_sit(who);
  RETURN sits AND NOT EXISTS (SELECT 1 FROM {{table}}_turns WHERE height = at_height AND producer <> who);
END;

-- Returns an author's priority. Submissions with a higher priority come first.
-- case: priority('ben')  answers 0
CREATE FUNCTION priority(who TEXT) RETURNS INTEGER AS
  RETURN coalesce((SELECT level FROM {{table}}_ranks WHERE name = who), 0);
END;

-- Reports whether a setting that the delegates have adopted takes effect. Any value does, unless the setting is frozen.
-- case: may_change('seats', '9')  answers true
CREATE FUNCTION may_change(which TEXT, proposed TEXT) RETURNS BOOLEAN AS
  RETURN proposed IS NOT NULL AND NOT EXISTS (SELECT 1 FROM {{table}}_frozen WHERE setting = which);
END;

-- Reports whether nodes may send data to a person or server. The data is named by 'blocks', or by a private file's hash.
-- case: may_receive('ben', 'blocks')  answers true
CREATE FUNCTION may_receive(who TEXT, what TEXT) RETURNS BOOLEAN AS
  RETURN NOT EXISTS (SELECT 1 FROM {{table}}_withheld WHERE name = who AND subject = what);
END;

-- Starts or stops withholding the blocks or a private file from a person or server.
-- case: withhold('ben', 'blocks', true) by ada
-- then: may_receive('ben', 'blocks')  answers false
-- then: may_receive('cy', 'blocks')  answers true
-- then: withhold('ben', 'blocks', false) by ada
-- then: may_receive('ben', 'blocks')  answers true
CREATE FUNCTION withhold(who TEXT, what TEXT, withheld BOOLEAN) AS
  CALL checkChair();
  REQUIRE withheld IS NOT NULL ELSE 'withheld must be true or false';

  DELETE FROM {{table}}_withheld WHERE name = who AND subject = what;
  IF withheld THEN
    INSERT INTO {{table}}_withheld (name, subject) VALUES (who, what);
  END IF;
END;

-- Bars a candidate, or lifts the bar.
-- case: bar('ben', true) by ben  refuses only the chair
-- case: bar('ben', true) by ada
-- then: may_sit('ben')  answers false
-- then: may_produce('ben', 7)  answers false
-- then: bar('ben', false) by ada
-- then: may_sit('ben')  answers true
CREATE FUNCTION bar(who TEXT, barred BOOLEAN) AS
  CALL checkChair();
  REQUIRE barred IS NOT NULL ELSE 'barred must be true or false';

  DELETE FROM {{table}}_barred WHERE name = who;
  IF barred THEN
    INSERT INTO {{table}}_barred (name) VALUES (who);
  END IF;
END;

-- Assigns the block at a height to one delegate. The default branch waits at that height for that delegate.
-- case: assign(7, 'cy') by ada
-- then: may_produce('ben', 7)  answers false
-- then: may_produce('cy', 7)  answers true
-- then: may_produce('ben', 8)  answers true
CREATE FUNCTION assign(at_height INTEGER, who TEXT) AS
  CALL checkChair();
  REQUIRE at_height > 0 ELSE 'the height must be above zero';

  DELETE FROM {{table}}_turns WHERE height = at_height;
  INSERT INTO {{table}}_turns (height, producer) VALUES (at_height, who);
END;

-- Sets the priority of an author. The default is 0.
-- case: prefer('ben', 5) by ada
-- then: priority('ben')  answers 5
CREATE FUNCTION prefer(who TEXT, new_level INTEGER) AS
  CALL checkChair();
  REQUIRE new_level >= 0 ELSE 'the priority must be zero or more';

  DELETE FROM {{table}}_ranks WHERE name = who;
  INSERT INTO {{table}}_ranks (name, level) VALUES (who, new_level);
END;

-- Freezes a setting at its current value, or unfreezes it.
-- case: freeze('seats', true) by ada
-- then: may_change('seats', '9')  answers false
-- then: may_change('engine', 'instant')  answers true
CREATE FUNCTION freeze(which TEXT, frozen BOOLEAN) AS
  CALL checkChair();
  REQUIRE frozen IS NOT NULL ELSE 'frozen must be true or false';

  DELETE FROM {{table}}_frozen WHERE setting = which;
  IF frozen THEN
    INSERT INTO {{table}}_frozen (setting) VALUES (which);
  END IF;
END;

-- Makes another person the chair.
-- case: appoint('ben') by ada
-- then: prefer('ada', 1) by ada  refuses only the chair
CREATE FUNCTION appoint(who TEXT) AS
  CALL checkChair();

  UPDATE {{table}}_chair SET name = who WHERE id = 1;
END;

CREATE PRIVATE FUNCTION checkChair() AS
  REQUIRE caller() = (SELECT name FROM {{table}}_chair WHERE id = 1) ELSE 'only the chair can do that';
END;
