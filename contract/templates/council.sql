-- {{name}}: a governor of a network, which says who makes blocks, whose submissions come first, what may change,
-- and who receives what.
-- It counts once the delegates have voted for it: aergo network change --governor {{name}}
--
-- Nodes ask may_sit, may_produce, priority, may_change and may_receive. Each may be left out, and has 20,000 steps.
-- The other functions are for the chair: the person who sets the contract, until they appoint another.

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

-- Whether a candidate can be elected.
-- case: may_sit('ben')  answers true
CREATE FUNCTION may_sit(who TEXT) RETURNS BOOLEAN AS
  RETURN NOT EXISTS (SELECT 1 FROM {{table}}_barred WHERE name = who);
END;

-- Whether a delegate may make the block of the default branch at a height. A barred delegate makes none, even while
-- still holding a seat.
-- case: may_produce('ben', 7)  answers true
CREATE FUNCTION may_produce(who TEXT, at_height INTEGER) RETURNS BOOLEAN AS
  LET sits = CALL may_sit(who);
  RETURN sits AND NOT EXISTS (SELECT 1 FROM {{table}}_turns WHERE height = at_height AND producer <> who);
END;

-- The submissions of an author with a higher number come first.
-- case: priority('ben')  answers 0
CREATE FUNCTION priority(who TEXT) RETURNS INTEGER AS
  RETURN coalesce((SELECT level FROM {{table}}_ranks WHERE name = who), 0);
END;

-- Whether a setting that the delegates have adopted comes into force. This one allows every value or none.
-- case: may_change('seats', '9')  answers true
CREATE FUNCTION may_change(which TEXT, proposed TEXT) RETURNS BOOLEAN AS
  RETURN proposed IS NOT NULL AND NOT EXISTS (SELECT 1 FROM {{table}}_frozen WHERE setting = which);
END;

-- Whether nodes send something to a person or server: 'blocks', or the private file with a hash.
-- case: may_receive('ben', 'blocks')  answers true
CREATE FUNCTION may_receive(who TEXT, what TEXT) RETURNS BOOLEAN AS
  RETURN NOT EXISTS (SELECT 1 FROM {{table}}_withheld WHERE name = who AND subject = what);
END;

-- Withholds the blocks or a private file from somebody, or ends that.
-- case: withhold('ben', 'blocks', true) by ada
-- then: may_receive('ben', 'blocks')  answers false
-- then: may_receive('cy', 'blocks')  answers true
-- then: withhold('ben', 'blocks', false) by ada
-- then: may_receive('ben', 'blocks')  answers true
CREATE FUNCTION withhold(who TEXT, what TEXT, withheld BOOLEAN) AS
  CALL checkChair();
  REQUIRE withheld IS NOT NULL ELSE 'withheld is true or false';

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
  REQUIRE barred IS NOT NULL ELSE 'barred is true or false';

  DELETE FROM {{table}}_barred WHERE name = who;
  IF barred THEN
    INSERT INTO {{table}}_barred (name) VALUES (who);
  END IF;
END;

-- Gives the block at a height to one delegate. The default branch waits there for that delegate.
-- case: assign(7, 'cy') by ada
-- then: may_produce('ben', 7)  answers false
-- then: may_produce('cy', 7)  answers true
-- then: may_produce('ben', 8)  answers true
CREATE FUNCTION assign(at_height INTEGER, who TEXT) AS
  CALL checkChair();
  REQUIRE at_height > 0 ELSE 'a height is above 0';

  DELETE FROM {{table}}_turns WHERE height = at_height;
  INSERT INTO {{table}}_turns (height, producer) VALUES (at_height, who);
END;

-- Sets the priority of an author. 0 is that of everybody else.
-- case: prefer('ben', 5) by ada
-- then: priority('ben')  answers 5
CREATE FUNCTION prefer(who TEXT, new_level INTEGER) AS
  CALL checkChair();
  REQUIRE new_level >= 0 ELSE 'a priority is 0 or more';

  DELETE FROM {{table}}_ranks WHERE name = who;
  INSERT INTO {{table}}_ranks (name, level) VALUES (who, new_level);
END;

-- Keeps a setting as it is, or lets it change again.
-- case: freeze('seats', true) by ada
-- then: may_change('seats', '9')  answers false
-- then: may_change('engine', 'instant')  answers true
CREATE FUNCTION freeze(which TEXT, frozen BOOLEAN) AS
  CALL checkChair();
  REQUIRE frozen IS NOT NULL ELSE 'frozen is true or false';

  DELETE FROM {{table}}_frozen WHERE setting = which;
  IF frozen THEN
    INSERT INTO {{table}}_frozen (setting) VALUES (which);
  END IF;
END;

-- Hands the chair over.
-- case: appoint('ben') by ada
-- then: prefer('ada', 1) by ada  refuses only the chair
CREATE FUNCTION appoint(who TEXT) AS
  CALL checkChair();

  UPDATE {{table}}_chair SET name = who WHERE id = 1;
END;

CREATE PRIVATE FUNCTION checkChair() AS
  REQUIRE caller() = (SELECT name FROM {{table}}_chair WHERE id = 1) ELSE 'only the chair does that';
END;
