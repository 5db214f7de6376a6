-- {{name}}: unique items with the functions of ERC-721. Each has a name, an owner, and a file that says what it is.
-- The person who sets the contract is its minter. Nobody else makes items, and no function changes an item's file.

CREATE TABLE {{table}}_about (id INTEGER PRIMARY KEY CHECK (id = 1), minter TEXT NOT NULL) CLOSED;

-- An item that is burnt stays without a holder, so that no name is used twice.
CREATE TABLE {{table}}_items (id TEXT PRIMARY KEY, content FILE NOT NULL, holder TEXT, approved TEXT) CLOSED;

CREATE TABLE {{table}}_counts (holder TEXT PRIMARY KEY, held INTEGER NOT NULL CHECK (held >= 0)) CLOSED;

CREATE TABLE {{table}}_operators (holder TEXT, agent TEXT, PRIMARY KEY (holder, agent)) CLOSED;

-- Makes the caller the minter.
-- given: setup() by ada
-- given: mint('ada', 'owl', 'a picture of an owl') by ada
CREATE UPGRADE FUNCTION setup() AS
  INSERT INTO {{table}}_about (id, minter) VALUES (1, caller());
END;

-- The name of the collection, which is that of the contract.
-- case: name()
CREATE FUNCTION name() RETURNS TEXT AS
  RETURN substr(self(), length('contract:') + 1);
END;

-- What stands beside the name of an item.
-- case: symbol()
CREATE FUNCTION symbol() RETURNS TEXT AS
  LET word = CALL name();
  RETURN upper(word);
END;

-- How many items somebody has.
-- case: balanceOf('ada')  answers 1
-- case: balanceOf('ben')  answers 0
CREATE FUNCTION balanceOf(owner TEXT) RETURNS INTEGER AS
  RETURN coalesce((SELECT held FROM {{table}}_counts WHERE holder = owner), 0);
END;

-- Who has an item. A contract has it as contract:NAME.
-- case: ownerOf('owl')  answers "ada"
-- case: ownerOf('elk')  refuses there is no such item
CREATE FUNCTION ownerOf(item TEXT) RETURNS TEXT AS
  LET owner = (SELECT holder FROM {{table}}_items WHERE id = item);
  REQUIRE owner IS NOT NULL ELSE 'there is no such item';
  RETURN owner;
END;

-- The file of an item, in the place of the address that ERC-721 has.
-- case: tokenFile('owl')
CREATE FUNCTION tokenFile(item TEXT) RETURNS FILE AS
  CALL ownerOf(item);
  RETURN (SELECT content FROM {{table}}_items WHERE id = item);
END;

-- Who may give away this one item of its owner, or NULL.
-- case: getApproved('owl')  answers null
CREATE FUNCTION getApproved(item TEXT) RETURNS TEXT AS
  CALL ownerOf(item);
  RETURN (SELECT approved FROM {{table}}_items WHERE id = item);
END;

-- Whether an operator may give away all items of an owner.
-- case: isApprovedForAll('ada', 'ben')  answers false
CREATE FUNCTION isApprovedForAll(owner TEXT, operator TEXT) RETURNS BOOLEAN AS
  RETURN EXISTS (SELECT 1 FROM {{table}}_operators WHERE holder = owner AND agent = operator);
END;

-- Lets a spender give away an item, until it changes hands. NULL for the spender ends that.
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

-- Says whether an operator may give away all items of the caller.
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

-- Gives an owner's item to a receiver. The caller is the owner, or somebody whom the owner has approved.
-- case: approve('ben', 'owl') by ada
-- then: transferFrom('ada', 'cy', 'owl') by ben
-- emits: Transfer('ada', 'cy', 'owl')
-- then: balanceOf('ada')  answers 0
-- then: balanceOf('cy')  answers 1
-- then: transferFrom('cy', 'ben', 'owl') by ben  refuses owl is not yours
-- case: transferFrom('ben', 'cy', 'owl') by ada  refuses owl belongs to ada
-- case: transferFrom('ada', NULL, 'owl') by ada  refuses a receiver has a name
CREATE FUNCTION transferFrom(owner TEXT, receiver TEXT, item TEXT) AS
  LET present = CALL ownerOf(item);
  LET spender = CALL getApproved(item);
  LET operates = CALL isApprovedForAll(owner, caller());
  REQUIRE owner = present ELSE item || ' belongs to ' || present;
  REQUIRE caller() = owner OR caller() = spender OR operates ELSE item || ' is not yours';
  REQUIRE receiver <> '' ELSE 'a receiver has a name';

  CALL move(owner, receiver, item);
END;

-- The same, but a receiver that is a contract has to answer true to onERC721Received(caller, owner, item).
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

-- Makes an item of a file for a receiver. Only the minter does.
-- case: mint('ben', 'elk', 'a picture of an elk') by ada
-- emits: Transfer(NULL, 'ben', 'elk')
-- case: mint('ben', 'elk', 'a picture of an elk') by ben  refuses only the minter makes items
-- case: mint('ben', 'owl', 'another owl') by ada  refuses the name owl is taken
CREATE FUNCTION mint(receiver TEXT, item TEXT, file FILE) AS
  REQUIRE caller() = (SELECT minter FROM {{table}}_about WHERE id = 1) ELSE 'only the minter makes items';
  REQUIRE receiver <> '' AND item <> '' ELSE 'an item and its receiver have names';
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_items WHERE id = item) ELSE 'the name ' || item || ' is taken';

  INSERT INTO {{table}}_items (id, content) VALUES (item, file);
  CALL move(NULL, receiver, item);
END;

-- Destroys an item of the caller.
-- case: burn('owl') by ben  refuses owl is not yours
-- case: burn('owl') by ada
-- then: ownerOf('owl')  refuses there is no such item
-- then: mint('ada', 'owl', 'another owl') by ada  refuses the name owl is taken
CREATE FUNCTION burn(item TEXT) AS
  LET owner = CALL ownerOf(item);
  REQUIRE caller() = owner ELSE item || ' is not yours';

  CALL move(caller(), NULL, item);
END;

-- The owner of a new item is NULL, and so is the receiver of one that is burnt.
CREATE PRIVATE FUNCTION move(owner TEXT, receiver TEXT, item TEXT) AS
  IF receiver IS NOT NULL AND NOT EXISTS (SELECT 1 FROM {{table}}_counts WHERE holder = receiver) THEN
    INSERT INTO {{table}}_counts (holder, held) VALUES (receiver, 0);
  END IF;
  UPDATE {{table}}_counts SET held = held - 1 WHERE holder = owner;
  UPDATE {{table}}_counts SET held = held + 1 WHERE holder = receiver;

  UPDATE {{table}}_items SET holder = receiver, approved = NULL WHERE id = item;
  EMIT Transfer(owner, receiver, item);
END;
