-- governor: the hooks by which a network elects its delegates by stake, charges fees and pays rewards.
-- Set it under the name governor, after treasury and stake, which hold the policy. It takes effect once the
-- delegates have voted for it: aergo network change --governor governor
--
-- Nodes call delegates, seats, term, unseat, price, funds and priority. The other functions accept only the caller 'network:'.

-- ended is the network's number for the last term that has ended.
CREATE TABLE governor_about (id INTEGER PRIMARY KEY CHECK (id = 1), ended INTEGER) CLOSED;

-- given: contract treasury from treasury
-- given: contract stake from stake
-- given: treasury.setup() by ada
-- given: stake.setup() by ada
-- given: setup() by ada
-- given: treasury.mint('ada', 5000) by ada
-- given: stake.seat('ben', 2000) by ada
-- given: stake.seat('cy', 1000) by ada
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO governor_about (id) VALUES (1);
END;

-- Returns the candidates, best first, including the backups. An empty list leaves the Directory's votes in force.
-- case: delegates()  answers ["ben","cy"]
CREATE FUNCTION delegates() RETURNS LIST AS
  LET ranked = CALL stake.delegates();
  RETURN ranked;
END;

-- Returns how many of the candidates have a seat.
-- case: seats()  answers 7
CREATE FUNCTION seats() RETURNS INTEGER AS
  LET seated = CALL stake.seats();
  RETURN seated;
END;

-- Returns the number of the current term, by which stakes, rewards and aergo network status count. Unlike the network's own
-- number, it skips no terms while the network is idle.
-- case: term()  answers 1
CREATE FUNCTION term() RETURNS INTEGER AS
  LET now = CALL stake.term();
  RETURN now;
END;

-- Returns the delegates whom backups replace before the term ends. The report covers the term so far.
-- case: stake.resign() by cy
-- then: unseat([['ben', 3, 0, FALSE, 1], ['cy', 1, 0, FALSE, 0]])  answers ["cy"]
CREATE FUNCTION unseat(report LIST) RETURNS LIST AS
  LET leaving = CALL stake.unseat(report);
  RETURN leaving;
END;

-- Returns the fee for the given steps, bytes stored and bytes sent.
-- case: price(1000, 10, 100)  answers 130
CREATE FUNCTION price(steps INTEGER, stored INTEGER, sent INTEGER) RETURNS INTEGER AS
  LET fee = CALL treasury.price(steps, stored, sent);
  RETURN fee;
END;

-- Returns the most that an author can pay now.
-- case: funds('ada')  answers 2000
CREATE FUNCTION funds(author TEXT) RETURNS INTEGER AS
  LET most = CALL treasury.funds(author);
  RETURN most;
END;

-- Ranks authors who have tokens above authors who have only an allowance, whose fee offers cost them nothing. At
-- equal priority, nodes take the higher offer first.
-- case: priority('ada')  answers 1
-- case: priority('eve')  answers 0
CREATE FUNCTION priority(author TEXT) RETURNS INTEGER AS
  LET tokens = CALL treasury.tokensFor(author);
  RETURN sign(tokens);
END;

-- Reserves the most that each author may have to pay for a block. The bill has a line [author, amount] for each author.
-- case: reserve([['ada', 500]]) by network:
-- then: funds('ada')  answers 1500
-- case: reserve([['ada', 500]]) by ben  refuses only the network
CREATE FUNCTION reserve(bill LIST) AS
  REQUIRE caller() = 'network:' ELSE 'only the network can call this';
  CALL treasury.reserve(bill);
END;

-- Charges each author's fee, and releases the rest of the reserved amount. The bill has a line
-- [author, fee, reserved, steps, stored, sent] for each author.
-- case: reserve([['ada', 500]]) by network:
-- then: charge([['ada', 130, 500, 1000, 10, 100]]) by ben  refuses only the network
-- then: charge([['ada', 130, 500, 1000, 10, 100]]) by network:
-- then: funds('ada')  answers 1870
-- then: charge([['ada', 1871, 0, 0, 0, 1871]]) by network:  refuses ada has less than 1871
CREATE FUNCTION charge(bill LIST) AS
  REQUIRE caller() = 'network:' ELSE 'only the network can call this';
  CALL treasury.charge(bill);
END;

-- Takes the seat and the vote from a delegate who has signed twice, and locks the stakes on that delegate for longer.
-- case: convict('ben') by network:
-- then: delegates()  answers ["cy"]
-- case: convict('ben') by cy  refuses only the network
CREATE FUNCTION convict(name TEXT) AS
  REQUIRE caller() = 'network:' ELSE 'only the network can call this';
  CALL treasury.convict(name);
  CALL stake.convict(name);
END;

-- Pays a term's rewards and ranks the candidates again. The report has [name, blocks made, slots missed, convicted, batches
-- originated] for each delegate. If the setting reputation is on, that contract gets the report too; its failure is not fatal.
-- given: treasury_settings {"name":"reputation","value":true}
-- case: end_term(7, [['ben', 3, 0, FALSE, 1], ['cy', 1, 0, FALSE, 0]], x'00') by network:
-- then: treasury.balanceOf('cy')  answers 200
-- then: stake.withdraw('cy') by cy  answers 1800
-- then: treasury.check_supply()  answers true
-- then: end_term(7, [], x'00') by network:  refuses term 7 has already ended
-- case: end_term(7, [], x'00') by ada  refuses only the network
CREATE FUNCTION end_term(term INTEGER, report LIST, seed BYTES) AS
  REQUIRE caller() = 'network:' ELSE 'only the network can call this';
  REQUIRE term > 0 AND report IS NOT NULL AND seed IS NOT NULL ELSE 'a term needs a number, a report and a seed';
  REQUIRE term > coalesce((SELECT ended FROM governor_about WHERE id = 1), 0) ELSE 'term ' || term || ' has already ended';
  UPDATE governor_about SET ended = term WHERE id = 1;

  LET income = CALL treasury.end_term(report);
  LET counted = CALL stake.term();
  LET backing = CALL stake.end_term(counted, report, seed, income);

  LET recorder = 'reputation';
  IF (SELECT value FROM treasury_settings WHERE name = recorder) THEN
    TRY
      CALL recorder.record(counted, report, backing);
    CATCH (why) EMIT Skipped(recorder, why); END TRY;
  END IF;
END;
