-- {{name}}: unique items with the functions of ERC-721. Each has a name, an owner, and a file that describes it.
-- Whoever sets the contract is its minter. Only the minter creates items, and no function changes an item's file.
-- Items can move to other ledgers that have this contract under the same name, and whose minters trust each other.

CREATE TABLE {{table}}_about (id INTEGER PRIMARY KEY CHECK (id = 1), minter TEXT NOT NULL) CLOSED;

-- An item that is burned or moved to another ledger keeps its row, without a holder, so that no name is used twice.
-- digest is the hash of its file, and trips counts how often it has left this ledger.
CREATE TABLE {{table}}_items (
  id       TEXT PRIMARY KEY,
  content  FILE,
  digest   TEXT NOT NULL,
  holder   TEXT,
  approved TEXT,
  gone_to  TEXT,
  trips    INTEGER NOT NULL DEFAULT 0
) CLOSED;

CREATE TABLE {{table}}_counts (holder TEXT PRIMARY KEY, held INTEGER NOT NULL CHECK (held >= 0)) CLOSED;

CREATE TABLE {{table}}_operators (holder TEXT, agent TEXT, PRIMARY KEY (holder, agent)) CLOSED;

-- Makes the caller the minter.
-- given: setup() by ada
-- given: mint('ada', 'owl', 'a picture of an owl') by ada
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO {{table}}_about (id, minter) VALUES (1, caller());
END;

-- Returns the name of the collection, which is the contract's name.
-- case: name()
CREATE FUNCTION name() RETURNS TEXT AS
  RETURN substr(self(), length('contract:') + 1);
END;

-- Returns the collection's symbol: its name in upper case.
-- case: symbol()
CREATE FUNCTION symbol() RETURNS TEXT AS
  LET word = CALL name();
  RETURN upper(word);
END;

-- Returns how many items an owner has.
-- case: balanceOf('ada')  answers 1
-- case: balanceOf('ben')  answers 0
CREATE FUNCTION balanceOf(owner TEXT) RETURNS INTEGER AS
  RETURN coalesce((SELECT held FROM {{table}}_counts WHERE holder = owner), 0);
END;

-- Returns the owner of an item. A contract owns items as contract:NAME.
-- case: ownerOf('owl')  answers "ada"
-- case: ownerOf('elk')  refuses there is no such item
CREATE FUNCTION ownerOf(item TEXT) RETURNS TEXT AS
  LET owner = (SELECT holder FROM {{table}}_items WHERE id = item);
  REQUIRE owner IS NOT NULL ELSE 'there is no such item';
  RETURN owner;
END;

-- Returns an item's file, in place of ERC-721's tokenURI. An item from another ledger has NULL until attach is called.
-- case: tokenFile('owl')
CREATE FUNCTION tokenFile(item TEXT) RETURNS FILE AS
  CALL ownerOf(item);
  RETURN (SELECT content FROM {{table}}_items WHERE id = item);
END;

-- Returns who is approved to transfer this item, or NULL.
-- case: getApproved('owl')  answers null
CREATE FUNCTION getApproved(item TEXT) RETURNS TEXT AS
  CALL ownerOf(item);
  RETURN (SELECT approved FROM {{table}}_items WHERE id = item);
END;

-- Reports whether an operator may transfer all items of an owner.
-- case: isApprovedForAll('ada', 'ben')  answers false
CREATE FUNCTION isApprovedForAll(owner TEXT, operator TEXT) RETURNS BOOLEAN AS
  RETURN EXISTS (SELECT 1 FROM {{table}}_operators WHERE holder = owner AND agent = operator);
END;

-- Lets a spender transfer an item, until it changes hands. A NULL spender revokes the approval.
-- case: approve('ben', 'owl') by ada
-- emits: Approval('ada', 'ben', 'owl')
-- then: approve('cy', 'owl') by ben  refuses owl is not yours
-- then: approve(NULL, 'owl') by ada
-- then: getApproved('owl')  answers null
CREATE FUNCTION approve(spender TEXT, item TEXT) AS
  LET owner = CALL ownerOf(item);
  LET operates = CALL isApprovedForAll(owner, caller());
  REQUIRE caller() = owner OR operates ELSE item || ' is not yours';

  UPDATE {{table}}_items SET approved = spender WHERE id = item;
  EMIT Approval(owner, spender, item);
END;

-- Sets whether an operator may transfer all of the caller's items.
-- case: setApprovalForAll('ben', TRUE) by ada
-- then: approve('cy', 'owl') by ben
-- then: setApprovalForAll('ben', FALSE) by ada
-- then: transferFrom('ada', 'ben', 'owl') by ben  refuses owl is not yours
CREATE FUNCTION setApprovalForAll(operator TEXT, allowed BOOLEAN) AS
  REQUIRE operator <> '' AND allowed IS NOT NULL ELSE 'name an operator, and say true or false';

  DELETE FROM {{table}}_operators WHERE holder = caller() AND agent = operator;
  IF allowed THEN
    INSERT INTO {{table}}_operators (holder, agent) VALUES (caller(), operator);
  END IF;
  EMIT ApprovalForAll(caller(), operator, allowed);
END;

-- Transfers an owner's item to a receiver. The caller must be the owner, or approved by the owner.
-- case: approve('ben', 'owl') by ada
-- then: transferFrom('ada', 'cy', 'owl') by ben
-- emits: Transfer('ada', 'cy', 'owl')
-- then: balanceOf('ada')  answers 0
-- then: balanceOf('cy')  answers 1
-- then: transferFrom('cy', 'ben', 'owl') by ben  refuses owl is not yours
-- case: transferFrom('ben', 'cy', 'owl') by ada  refuses owl belongs to ada
-- case: transferFrom('ada', NULL, 'owl') by ada  refuses the receiver must be given
CREATE FUNCTION transferFrom(owner TEXT, receiver TEXT, item TEXT) AS
  LET present = CALL ownerOf(item);
  LET spender = CALL getApproved(item);
  LET operates = CALL isApprovedForAll(owner, caller());
  REQUIRE owner = present ELSE item || ' belongs to ' || present;
  REQUIRE caller() = owner OR caller() = spender OR operates ELSE item || ' is not yours';
  REQUIRE receiver <> '' ELSE 'the receiver must be given';

  CALL assign(owner, receiver, item);
END;

-- Like transferFrom, but a receiver that is a contract must return true from onERC721Received(caller, owner, item).
-- case: safeTransferFrom('ada', 'ben', 'owl') by ada
-- case: safeTransferFrom('ada', 'contract:nowhere', 'owl') by ada  refuses nowhere
CREATE FUNCTION safeTransferFrom(owner TEXT, receiver TEXT, item TEXT) AS
  CALL transferFrom(owner, receiver, item);

  LET accepted = TRUE;
  IF receiver LIKE 'contract:%' THEN
    LET accepted = CALL receiver.onERC721Received(caller(), owner, item);
  END IF;
  REQUIRE accepted ELSE receiver || ' does not take the item';
END;

-- Creates an item from a file, and gives it to a receiver. Only the minter may call it.
-- case: mint('ben', 'elk', 'a picture of an elk') by ada
-- emits: Transfer(NULL, 'ben', 'elk')
-- case: mint('ben', 'elk', 'a picture of an elk') by ben  refuses only the minter can mint items
-- case: mint('ben', 'owl', 'another owl') by ada  refuses the name owl is taken
CREATE FUNCTION mint(receiver TEXT, item TEXT, file FILE) AS
  REQUIRE caller() = (SELECT minter FROM {{table}}_about WHERE id = 1) ELSE 'only the minter can mint items';
  REQUIRE receiver <> '' AND item <> '' ELSE 'the item and its receiver must be given';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_items WHERE id = item) ELSE 'the name ' || item || ' is taken';

  INSERT INTO {{table}}_items (id, content, digest) VALUES (item, file, hex(file_hash(file)));
  CALL assign(NULL, receiver, item);
END;

-- Destroys one of the caller's items.
-- case: burn('owl') by ben  refuses owl is not yours
-- case: burn('owl') by ada
-- then: ownerOf('owl')  refuses there is no such item
-- then: mint('ada', 'owl', 'another owl') by ada  refuses the name owl is taken
CREATE FUNCTION burn(item TEXT) AS
  LET owner = CALL ownerOf(item);
  REQUIRE caller() = owner ELSE item || ' is not yours';

  CALL assign(caller(), NULL, item);
END;

{{peers}}

-- Moves the caller's item to a receiver in another ledger. It comes back unless it arrives within an hour.
-- case: move('acme', 'ben', 'owl') by ada
-- then: ownerOf('owl')  refuses there is no such item
-- then: moved('acme', TRUE) by aergo.links
-- has: {{table}}_peers {"route":"acme","away":0}
-- case: move('acme', 'ben', 'owl') by ada
-- then: returned('acme', 'ada', 'owl', 1, 'the deadline has passed') by aergo.links
-- then: ownerOf('owl')  answers "ada"
-- case: move('acme', 'ben', 'owl') by ben  refuses owl is not yours
-- case: move('bank', 'ben', 'owl') by ada  refuses bank is not trusted
CREATE FUNCTION move(ledger TEXT, receiver TEXT, item TEXT) AS
  CALL burn(item);
  LET offer = CALL depart(ledger, receiver, 1);
  UPDATE {{table}}_items SET gone_to = ledger, trips = trips + 1 WHERE id = item;

  LET peer = CALL name();
  SEND ledger.peer.receive(receiver, item, (SELECT digest FROM {{table}}_items WHERE id = item)) WITHIN 1 HOUR FEE offer
    ON ANSWER moved(ledger)
    ON TIMEOUT returned(ledger, caller(), item, (SELECT trips FROM {{table}}_items WHERE id = item));
END;

-- Accepts an item from this contract in a trusted ledger. That ledger can always send back an item that was moved
-- there. Any other item uses up one unit of its credit.
-- given: {{table}}_items {"id":"yak","digest":"ab","gone_to":"acme","trips":1}
-- given: {{table}}_items {"id":"gnu","digest":"cd","gone_to":"bank","trips":1}
-- case: receive('ben', 'elk', 'ef') from acme  answers true
-- then: ownerOf('elk')  answers "ben"
-- then: tokenFile('elk')  answers null
-- then: receive('cy', 'elk', 'ef') from acme  refuses the name elk is taken
-- case: trust('acme', 0, 0) by ada
-- then: receive('ben', 'gnu', 'cd') from acme  refuses acme may bring in only 0 more
-- then: receive('ben', 'yak', 'ef') from acme  refuses the name yak is taken
-- then: receive('ben', 'yak', 'ab') from acme
-- case: burn('owl') by ada
-- then: receive('ben', 'owl', 'ef') from acme  refuses the name owl is taken
-- case: receive('ben', 'elk', 'ef') by ben  refuses ben is not trusted
CREATE FUNCTION receive(receiver TEXT, item TEXT, hash TEXT) RETURNS BOOLEAN AS
  LET ledger = CALL origin();
  REQUIRE receiver <> '' AND item <> '' ELSE 'the item and its receiver must be given';

  LET went = (SELECT gone_to FROM {{table}}_items WHERE id = item AND digest = hash);
  IF went IS NULL THEN
    REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_items WHERE id = item) ELSE 'the name ' || item || ' is taken';
    INSERT INTO {{table}}_items (id, digest) VALUES (item, hash);
  END IF;
  IF went IS NULL OR went <> ledger THEN
    CALL useCredit(ledger, 1);
  END IF;
  CALL assign(NULL, receiver, item);
  RETURN TRUE;
END;

-- Adds the file of an item from another ledger, since a message carries only its hash. Anybody may call it.
-- case: attach('owl', 'a picture of an owl') by ben
-- case: attach('yak', 'a picture of an owl') by ben  refuses there is no item yak with that file
CREATE FUNCTION attach(item TEXT, file FILE) AS
  REQUIRE hex(file_hash(file)) = (SELECT digest FROM {{table}}_items WHERE id = item) ELSE 'there is no item ' || item || ' with that file';
  UPDATE {{table}}_items SET content = file WHERE id = item;
END;

-- Neither moved nor returned can refuse. By the time returned runs, the item may have come back and left again.
-- case: move('acme', 'ben', 'owl') by ada
-- then: returned('acme', 'cy', 'owl', 7, 'of another trip') by aergo.links
-- then: balanceOf('cy')  answers 0
CREATE PRIVATE FUNCTION moved(ledger TEXT, _answer ANY) AS
  UPDATE {{table}}_peers SET away = away - 1 WHERE route = ledger;
END;

CREATE PRIVATE FUNCTION returned(ledger TEXT, owner TEXT, item TEXT, trip INTEGER, why TEXT) AS
  UPDATE {{table}}_peers SET away = away - 1 WHERE route = ledger;
  IF EXISTS (SELECT 1 FROM {{table}}_items WHERE id = item AND gone_to = ledger AND trips = trip) THEN
    CALL assign(NULL, owner, item);
    EMIT Returned(ledger, owner, item, why);
  END IF;
END;

-- owner is NULL if the item is new or arrives from another ledger. receiver is NULL if it is burned or leaves.
CREATE PRIVATE FUNCTION assign(owner TEXT, receiver TEXT, item TEXT) AS
  IF receiver IS NOT NULL AND NOT EXISTS (SELECT 1 FROM {{table}}_counts WHERE holder = receiver) THEN
    INSERT INTO {{table}}_counts (holder, held) VALUES (receiver, 0);
  END IF;
  UPDATE {{table}}_counts SET held = held - 1 WHERE holder = owner;
  UPDATE {{table}}_counts SET held = held + 1 WHERE holder = receiver;

  UPDATE {{table}}_items SET holder = receiver, approved = NULL, gone_to = NULL WHERE id = item;
  EMIT Transfer(owner, receiver, item);
END;
