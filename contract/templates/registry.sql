-- {{name}}: a registry of hashes and files, which records who registered each, and when.
-- An entry can be revoked by its owner. No function changes it otherwise, or deletes it.

CREATE TABLE {{table}}_entries (
  id         TEXT PRIMARY KEY,
  owner      TEXT NOT NULL,
  content    FILE,
  registered INTEGER NOT NULL,
  revoked    INTEGER
) CLOSED;

-- This is the SHA-256 of "open sesame".
-- given: register('41ef4bb0b23661e66301aac36066912dac037827b4ae63a7b1165a5aa93ed4eb') by ada

-- Registers a hash of 64 hexadecimal digits for the caller, and returns the hash as it is stored.
-- case: register('0x41EF4BB0B23661E66301AAC36066912DAC037827B4AE63A7B1165A5AA93ED4EB') by ben  refuses that is registered already
-- case: register('41ef') by ben  refuses the hash must have 64 hexadecimal digits
CREATE FUNCTION register(hash TEXT) RETURNS TEXT AS
  REQUIRE length(unhex(hash)) = 32 ELSE 'the hash must have 64 hexadecimal digits';

  LET entry = CALL enter(unhex(hash), NULL);
  RETURN entry;
END;

-- Registers and stores a file for the caller. Returns the hash by which aergo names the file.
-- case: registerFile('a deed') by ben
-- then: registerFile('a deed') by cy  refuses that is registered already
-- case: registerFile(NULL) by ben  refuses there is no file
CREATE FUNCTION registerFile(file FILE) RETURNS TEXT AS
  REQUIRE file IS NOT NULL ELSE 'there is no file';

  LET entry = CALL enter(file_hash(file), file);
  RETURN entry;
END;

-- Returns the owner of a hash, or NULL if the hash is not registered or is revoked.
-- case: authenticate('41ef4bb0b23661e66301aac36066912dac037827b4ae63a7b1165a5aa93ed4eb')  answers "ada"
CREATE FUNCTION authenticate(hash TEXT) RETURNS TEXT AS
  RETURN (SELECT owner FROM {{table}}_entries WHERE id = hex(unhex(hash)) AND revoked IS NULL);
END;

-- Like authenticate, but for a file.
-- case: authenticateFile('a deed')  answers null
-- then: registerFile('a deed') by ben
-- then: authenticateFile('a deed')  answers "ben"
CREATE FUNCTION authenticateFile(file FILE) RETURNS TEXT AS
  LET who = CALL authenticate(hex(file_hash(file)));
  RETURN who;
END;

-- Like authenticate, but for a secret whose SHA-256 is registered. Never record this call in a transaction: that
-- would show the secret to everybody.
-- case: authenticateSecret('open sesame')  answers "ada"
-- case: authenticateSecret('open barley')  answers null
CREATE FUNCTION authenticateSecret(secret TEXT) RETURNS TEXT AS
  LET who = CALL authenticate(hex(sha256(secret)));
  RETURN who;
END;

-- Permanently revokes one of the caller's entries.
-- case: revoke('41ef4bb0b23661e66301aac36066912dac037827b4ae63a7b1165a5aa93ed4eb') by ben  refuses you have no such entry
-- case: revoke('41ef4bb0b23661e66301aac36066912dac037827b4ae63a7b1165a5aa93ed4eb') by ada
-- then: authenticateSecret('open sesame')  answers null
-- then: register('41ef4bb0b23661e66301aac36066912dac037827b4ae63a7b1165a5aa93ed4eb') by ada  refuses that is registered already
CREATE FUNCTION revoke(hash TEXT) AS
  LET who = CALL authenticate(hash);
  REQUIRE caller() = who ELSE 'you have no such entry, or it is revoked';

  UPDATE {{table}}_entries SET revoked = block_time() WHERE id = hex(unhex(hash));
  EMIT Revoked(hex(unhex(hash)), caller());
END;

CREATE PRIVATE FUNCTION enter(hash BYTES, file FILE) RETURNS TEXT AS
  LET entry = hex(hash);
  REQUIRE NOT EXISTS (SELECT 1 FROM {{table}}_entries WHERE id = entry) ELSE 'that is registered already';

  INSERT INTO {{table}}_entries (id, owner, content, registered) VALUES (entry, caller(), file, block_time());
  EMIT Registered(entry, caller());
  RETURN entry;
END;
