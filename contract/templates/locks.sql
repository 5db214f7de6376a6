-- {{name}}: tokens that are locked until a block height, for a receiver or in a payment channel.
-- It works with any ERC-20 token. The payer must first approve contract:{{name}} to spend the tokens.

CREATE TABLE {{table}}_about (one INTEGER PRIMARY KEY CHECK (one = 1), account TEXT NOT NULL) CLOSED;

-- A lock is keyed by its payer and the name that they give it. Rows are kept, so that no name is used twice. The
-- heir gets the tokens that are still held when the lock ends. A channel also has a payee and a signing key.
CREATE TABLE {{table}}_locks (
  paid_by    TEXT,
  name       TEXT,
  currency   TEXT NOT NULL,
  held       INTEGER NOT NULL CHECK (held >= 0),
  ends       INTEGER NOT NULL,
  heir       TEXT NOT NULL,
  meant_for  TEXT,
  signing    BYTES,
  PRIMARY KEY (paid_by, name)
) CLOSED;

-- Offers and sales are keyed by the topic SELLER/GOODS, which a private file names in its list of readers.
CREATE TABLE {{table}}_offers (topic TEXT PRIMARY KEY, currency TEXT NOT NULL, price INTEGER NOT NULL CHECK (price > 0)) CLOSED;

CREATE TABLE {{table}}_sales (topic TEXT, buyer TEXT, PRIMARY KEY (topic, buyer)) CLOSED;

-- The time in account distinguishes this contract from contracts of the same name in other repositories.
-- given: contract coin from token
-- given: setup() by ada
-- given: coin.setup() by ada
-- given: coin.mint('ada', 100) by ada
-- given: coin.approve(self(), 100) by ada
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO {{table}}_about (one, account) VALUES (1, self() || ' of ' || block_time());
END;

-- Locks the caller's tokens until a height. From that height on, release makes them the receiver's.
-- case: lock('gift', 'ben', 'coin', 60, 9) by ada
-- emits: Locked('ada', 'gift', 'coin', 60, 9)
-- then: coin.transfer('cy', 41) by ada  refuses ada has less than 41
-- then: withdraw('coin') by ben  refuses there is nothing to withdraw
-- then: release('ada', 'gift') by ben  refuses it is locked until height 9
-- then: release('ada', 'gift') by ben
-- then: withdraw('coin') by ben  answers 60
-- then: release('ada', 'gift') by ben  refuses there is no such lock that holds anything
-- then: lock('gift', 'ben', 'coin', 5, 99) by ada  refuses you have a lock gift already
-- case: lock('gift', 'ben', 'coin', 60, 2) by ada  refuses the lock must end at a future height
CREATE FUNCTION lock(id TEXT, receiver TEXT, token TEXT, amount INTEGER, until INTEGER) AS
  REQUIRE id <> '' AND receiver <> '' ELSE 'the lock and its receiver must be given';
  REQUIRE amount > 0 ELSE 'the amount must be above zero';
  REQUIRE until > block_height() ELSE 'the lock must end at a future height';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_locks WHERE paid_by = caller() AND name = id)
    ELSE 'you have a lock ' || id || ' already';

  INSERT INTO {{table}}_locks (paid_by, name, currency, held, ends, heir) VALUES (caller(), id, token, amount, until, receiver);
  EMIT Locked(caller(), id, token, amount, until);
  CALL collect(token, amount);
END;

-- Lets the heir withdraw the tokens of a lock that has ended. Anybody may call it.
CREATE FUNCTION release(payer TEXT, id TEXT) AS
  FOR l IN (SELECT * FROM {{table}}_locks WHERE paid_by = payer AND name = id AND held > 0) LOOP
    REQUIRE block_height() >= l.ends ELSE 'it is locked until height ' || l.ends;

    UPDATE {{table}}_locks SET held = 0 WHERE paid_by = payer AND name = id;
    CALL owe(l.heir, l.currency, l.held);
    EMIT Released(payer, id, l.heir, l.held);
    RETURN;
  END LOOP;
  REQUIRE FALSE ELSE 'there is no such lock that holds anything';
END;

-- Opens a channel, in which the caller pays the payee outside the ledger with signed receipts. key is the Ed25519
-- public key, in hexadecimal. Tokens that the payee has not claimed before the height go back to the caller.
-- case: open('taxi', 'ben', 'coin', 40, 99, 'd6ff2191263c12d8c6e4e24321435d03a86af991b6a889b71a18c8f36822c418') by ada
-- case: open('taxi', 'ben', 'coin', 40, 99, 'abcd') by ada  refuses the key must have 64 hexadecimal digits
CREATE FUNCTION open(id TEXT, payee TEXT, token TEXT, amount INTEGER, until INTEGER, key TEXT) AS
  REQUIRE payee <> '' ELSE 'the payee must be given';
  REQUIRE length(unhex(key)) = 32 ELSE 'the key must have 64 hexadecimal digits';

  CALL lock(id, caller(), token, amount, until);
  UPDATE {{table}}_locks SET meant_for = payee, signing = unhex(key) WHERE paid_by = caller() AND name = id;
END;

-- Returns the text that a payer signs: the total owed in a channel so far, and the goods. Name data by its hash.
-- given: {{table}}_about {"one":1,"account":"test"}
-- given: open('taxi', 'ben', 'coin', 40, 9, 'd6ff2191263c12d8c6e4e24321435d03a86af991b6a889b71a18c8f36822c418') by ada
-- case: receipt('ada', 'taxi', 25, 'ride 2')  answers "aergo receipt\ntest\nada\ntaxi\n25\nride 2"
CREATE FUNCTION receipt(payer TEXT, id TEXT, total INTEGER, goods TEXT) RETURNS TEXT AS
  LET br = char(10);
  REQUIRE instr(payer || id, br) = 0 ELSE 'names must not contain line breaks';

  RETURN 'aergo receipt' || br || (SELECT account FROM {{table}}_about WHERE one = 1)
    || br || payer || br || id || br || total || br || goods;
END;

-- Offers the private files that have the reader contract:{{name}}/SELLER/GOODS, where the caller is the seller.
-- The price cannot change, so a buyer knows what a receipt buys.
-- case: offer('ride 2', 'coin', 26) by ben
-- then: offer('ride 2', 'coin', 25) by ben  refuses you have offered ride 2 already
-- then: may_read('ada', 'ben/ride 2')  answers false
CREATE FUNCTION offer(goods TEXT, token TEXT, amount INTEGER) AS
  LET offered = caller() || '/' || goods;
  REQUIRE amount > 0 ELSE 'the amount must be above zero';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_offers WHERE topic = offered) ELSE 'you have offered ' || goods || ' already';

  INSERT INTO {{table}}_offers (topic, currency, price) VALUES (offered, token, amount);
END;

-- Nodes call this before they send a private file that has this contract among its readers.
CREATE FUNCTION may_read(who TEXT, offered TEXT) RETURNS BOOLEAN AS
  RETURN EXISTS (SELECT 1 FROM {{table}}_sales WHERE topic = offered AND buyer = who);
END;

-- Closes a channel with the payer's last receipt. The payee calls it and can withdraw the total; the payer gets the rest.
-- If the receipt pays for an offer of the payee, the same transaction makes the payer a reader of its files.
-- case: close('ada', 'taxi', 25, 'ride 2', '62c19c06d9447cbe2bf8c4a25733506e9ba7d17e816341f38bcf6590b472e483bde792244e476e6599ff2a03e81237ab80e34daa59df51f7f6770d26884d940f') by ben
-- emits: Closed('ada', 'taxi', 25, 'ride 2')
-- then: close('ada', 'taxi', 25, 'ride 2', '62c19c06d9447cbe2bf8c4a25733506e9ba7d17e816341f38bcf6590b472e483bde792244e476e6599ff2a03e81237ab80e34daa59df51f7f6770d26884d940f') by ben  refuses you have no such open channel
-- then: withdraw('coin') by ben  answers 25
-- then: withdraw('coin') by ada  answers 15
-- case: offer('data 9f86d081', 'coin', 40) by ben
-- then: close('ada', 'taxi', 40, 'data 9f86d081', '4b2269363d79ca9b48c3400e4997c2fda445988dd27ef9f2c2d15aaf47921e31cf7f5568e413b4f8a3ac2b3ba9824b53060fe71a36553f11b04b16b96b0e1b0d') by ben
-- then: owed('ada', 'coin')  answers 0
-- then: may_read('ada', 'ben/data 9f86d081')  answers true
-- then: may_read('cy', 'ben/data 9f86d081')  answers false
-- case: close('ada', 'taxi', 25, 'ride 2', '62c19c06d9447cbe2bf8c4a25733506e9ba7d17e816341f38bcf6590b472e483bde792244e476e6599ff2a03e81237ab80e34daa59df51f7f6770d26884d940f') by ada  refuses you have no such open channel
-- then: close('ada', 'taxi', 26, 'ride 2', '62c19c06d9447cbe2bf8c4a25733506e9ba7d17e816341f38bcf6590b472e483bde792244e476e6599ff2a03e81237ab80e34daa59df51f7f6770d26884d940f') by ben  refuses ada has not signed that
-- then: close('ada', 'taxi', 41, 'ride 3', '896dde97a36875c4f8d3e00c7ef9b889405c26d3c95109ccb86210a5550ace2b8eace04e2a8b9a253078c7470af6c09c0da7585d89ba1d5d991dbc71f818390c') by ben  refuses the channel holds only 40
-- then: close('ada', 'taxi', 25, 'ride 2', '62c19c06d9447cbe2bf8c4a25733506e9ba7d17e816341f38bcf6590b472e483bde792244e476e6599ff2a03e81237ab80e34daa59df51f7f6770d26884d940f') by ben  refuses the channel has ended at height 9
-- then: release('ada', 'taxi') by ada
-- then: withdraw('coin') by ada  answers 40
CREATE FUNCTION close(payer TEXT, id TEXT, total INTEGER, goods TEXT, signature TEXT) AS
  FOR l IN (SELECT * FROM {{table}}_locks WHERE paid_by = payer AND name = id AND meant_for = caller() AND held > 0) LOOP
    LET signed = CALL receipt(payer, id, total, goods);
    REQUIRE verify_ed25519(l.signing, signed, unhex(signature)) ELSE payer || ' has not signed that';
    REQUIRE total BETWEEN 1 AND l.held ELSE 'the channel holds only ' || l.held;
    REQUIRE block_height() < l.ends ELSE 'the channel has ended at height ' || l.ends;

    UPDATE {{table}}_locks SET held = 0 WHERE paid_by = payer AND name = id;
    CALL owe(caller(), l.currency, total);
    IF total < l.held THEN
      CALL owe(payer, l.currency, l.held - total);
    END IF;
    LET offered = caller() || '/' || goods;
    IF EXISTS (SELECT 1 FROM {{table}}_offers WHERE topic = offered AND currency = l.currency AND price <= total) THEN
      DELETE FROM {{table}}_sales WHERE topic = offered AND buyer = payer;
      INSERT INTO {{table}}_sales (topic, buyer) VALUES (offered, payer);
    END IF;
    EMIT Closed(payer, id, total, goods);
    RETURN;
  END LOOP;
  REQUIRE FALSE ELSE 'you have no such open channel';
END;

{{payments}}
