-- {{name}}: a registry of bridges, whose witnesses are those with the highest stakes.
-- Stakes are in the bridge's token (ERC-20), which holders must first approve contract:{{name}} to spend. The
-- registry relays no messages itself. It tells hubs and links who the witnesses are:
--   a hub, for one direction:                aergo call hub.entrust SOURCE TARGET {{name}} BRIDGE
--   a link, by the bridge of its own name:   aergo link add NAME ADDRESS --witnesses-from {{name}}

CREATE TABLE {{table}}_bridges (
  id        TEXT PRIMARY KEY,
  founder   TEXT NOT NULL,
  currency  TEXT NOT NULL,
  least     INTEGER NOT NULL CHECK (least > 0),
  most      INTEGER NOT NULL CHECK (most BETWEEN 1 AND 64),
  term      INTEGER NOT NULL CHECK (term > 0),
  term_ends INTEGER NOT NULL DEFAULT 0,
  needs     TEXT,
  panel     LIST NOT NULL
) CLOSED;

CREATE TABLE {{table}}_stakes (
  via     TEXT,
  holder  TEXT,
  stake   INTEGER NOT NULL CHECK (stake > 0),
  since   INTEGER NOT NULL,
  leaving BOOLEAN NOT NULL DEFAULT FALSE,
  PRIMARY KEY (via, holder)
) CLOSED;

-- given: contract coin from token
-- given: coin.setup() by ada
-- given: coin_balances {"holder":"ada","balance":100}
-- given: coin_balances {"holder":"ben","balance":100}
-- given: coin_balances {"holder":"cy","balance":100}
-- given: coin_balances {"holder":"dan","balance":100}
-- given: coin.approve(self(), 100) by ada
-- given: coin.approve(self(), 100) by ben
-- given: coin.approve(self(), 100) by cy
-- given: coin.approve(self(), 100) by dan
-- given: found('north', 'coin', 50, 3, 4) by ada
-- given: pledge('north', 'coin', 30) by ada
-- given: pledge('north', 'coin', 20) by cy
-- given: pledge('north', 'coin', 10) by dan
-- given: pledge('north', 'coin', 10) by ben
-- given: elect('north') by ada

-- Creates a bridge with at most the given number of seats for witnesses. It works while their stakes add up to the
-- minimum. epoch is the number of blocks for which the witnesses are elected.
-- case: found('south', 'coin', 10, 5, 100) by ben
-- emits: Founded('south')
-- then: pledge('south', 'coin', 10) by ben
-- then: elect('south') by ben
-- then: witnesses('south')  answers [["ben",10]]
-- case: found('north', 'coin', 10, 5, 100) by ben  refuses bridge north already exists
CREATE FUNCTION found(bridge TEXT, token TEXT, minimum INTEGER, seats INTEGER, epoch INTEGER) AS
  REQUIRE bridge <> '' AND token <> '' ELSE 'the bridge and its token must be given';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_bridges WHERE id = bridge) ELSE 'bridge ' || bridge || ' already exists';

  INSERT INTO {{table}}_bridges (id, founder, currency, least, most, term, panel)
    VALUES (bridge, caller(), token, minimum, seats, epoch, []);
  EMIT Founded(bridge);
END;

-- Reserves a bridge's seats for members with a role in the Directory. Only its founder may call it, while it has no stakes.
-- given: member ben {"roles":["notary"]}
-- given: found('west', 'coin', 5, 1, 1) by ben
-- case: restrict('west', 'notary') by ben
-- then: pledge('west', 'coin', 50) by cy
-- then: pledge('west', 'coin', 5) by ben
-- then: elect('west') by cy
-- then: witnesses('west')  answers [["ben",5]]
-- case: restrict('west', 'notary') by cy  refuses you are not the founder of bridge west
-- case: restrict('north', 'notary') by ada  refuses north already has stakes
CREATE FUNCTION restrict(bridge TEXT, role TEXT) AS
  REQUIRE role <> '' ELSE 'the role must be given';
  REQUIRE caller() = (SELECT founder FROM {{table}}_bridges WHERE id = bridge) ELSE 'you are not the founder of bridge ' || bridge;
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_stakes WHERE via = bridge) ELSE bridge || ' already has stakes';
  UPDATE {{table}}_bridges SET needs = role WHERE id = bridge;
END;

-- Returns [name, weight] for each witness of a bridge in this epoch, or [] if their stakes are below the minimum.
-- case: witnesses('north')  answers [["ada",30],["cy",20],["dan",10]]
-- case: witnesses('nowhere')  answers []
CREATE FUNCTION witnesses(bridge TEXT) RETURNS LIST AS
  RETURN coalesce((SELECT panel FROM {{table}}_bridges WHERE id = bridge), []);
END;

-- Stakes the caller's tokens on a bridge, or adds to their stake. The change counts from the next epoch on.
-- case: pledge('north', 'coin', 15) by ben
-- emits: Pledged('north', 'ben', 15)
-- then: witnesses('north')  answers [["ada",30],["cy",20],["dan",10]]
-- then: elect('north') by ben
-- then: witnesses('north')  answers [["ada",30],["ben",25],["cy",20]]
-- case: pledge('north', 'gold', 15) by ben  refuses there is no bridge north for gold
CREATE FUNCTION pledge(bridge TEXT, token TEXT, amount INTEGER) AS
  REQUIRE EXISTS (SELECT 1 FROM {{table}}_bridges WHERE id = bridge AND currency = token)
    ELSE 'there is no bridge ' || bridge || ' for ' || token;
  REQUIRE amount > 0 ELSE 'the amount must be above zero';

  LET before = coalesce((SELECT stake FROM {{table}}_stakes WHERE via = bridge AND holder = caller()), 0);
  DELETE FROM {{table}}_stakes WHERE via = bridge AND holder = caller();
  INSERT INTO {{table}}_stakes (via, holder, stake, since) VALUES (bridge, caller(), before + amount, block_height());
  EMIT Pledged(bridge, caller(), amount);
  CALL collect(token, amount);
END;

-- Releases the caller's stake for withdrawal, and reports whether it was released. A witness keeps their seat until
-- the next epoch, and must call again then.
-- case: leave('north') by ben  answers true
-- then: withdraw('coin') by ben  answers 10
-- then: leave('north') by ben  refuses you have no stake in north
-- case: leave('north') by ada  answers false
-- then: owed('ada', 'coin')  answers 0
-- then: elect('north') by ben
-- emits: Elected('north', [])
-- then: leave('north') by ada  answers true
CREATE FUNCTION leave(bridge TEXT) RETURNS BOOLEAN AS
  LET amount = (SELECT stake FROM {{table}}_stakes WHERE via = bridge AND holder = caller());
  REQUIRE amount > 0 ELSE 'you have no stake in ' || bridge;

  LET seated = CALL witnesses(bridge);
  FOR seat IN seated LOOP
    IF seat[1] = caller() THEN
      UPDATE {{table}}_stakes SET leaving = TRUE WHERE via = bridge AND holder = caller();
      RETURN FALSE;
    END IF;
  END LOOP;

  DELETE FROM {{table}}_stakes WHERE via = bridge AND holder = caller();
  CALL owe(caller(), (SELECT currency FROM {{table}}_bridges WHERE id = bridge), amount);
  EMIT Departed(bridge, caller());
  RETURN TRUE;
END;

-- Begins the next epoch. Anybody may call it. The highest stakes get the seats. Ties go to the older stake, and
-- then to the name that sorts first.
-- case: elect('north') by ben  refuses the epoch lasts until height
-- case: elect('nowhere') by ada  refuses there is no such bridge
CREATE FUNCTION elect(bridge TEXT) AS
  FOR b IN (SELECT * FROM {{table}}_bridges WHERE id = bridge) LOOP
    REQUIRE block_height() >= b.term_ends OR b.panel = [] ELSE 'the epoch lasts until height ' || b.term_ends;

    LET seated = [];
    LET total = 0;
    LET seats = b.most;
    LET role = b.needs;
    FOR s IN (SELECT * FROM {{table}}_stakes WHERE via = bridge AND leaving = FALSE AND (role IS NULL OR has_role(holder, role))
              ORDER BY stake DESC, since LIMIT seats) LOOP
      LET seated = seated || [[s.holder, s.stake]];
      LET total = total + s.stake;
    END LOOP;
    LET seated = iif(total >= b.least, seated, []);

    UPDATE {{table}}_bridges SET panel = seated, term_ends = block_height() + term WHERE id = bridge;
    EMIT Elected(bridge, seated);
    RETURN;
  END LOOP;
  REQUIRE FALSE ELSE 'there is no such bridge';
END;

{{payments}}
