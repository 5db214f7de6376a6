CREATE TABLE accounts (
  id TEXT PRIMARY KEY, owner TEXT NOT NULL, mail TEXT UNIQUE,
  balance DECIMAL NOT NULL DEFAULT 0 CHECK (balance >= 0), moves INTEGER DEFAULT 0
);
CREATE TABLE payments (account TEXT REFERENCES accounts, no INTEGER, amount DECIMAL NOT NULL, PRIMARY KEY (account, no));

CREATE FUNCTION open(account TEXT, address TEXT, first DECIMAL) AS
  INSERT INTO accounts (id, owner, mail, balance) VALUES (account, caller(), address, first);
END;
CREATE FUNCTION transfer(sender TEXT, receiver TEXT, amount DECIMAL) AS
  REQUIRE amount > 0 ELSE 'an amount must be positive';
  REQUIRE (SELECT owner FROM accounts WHERE id = sender) = caller() ELSE sender || ' is not an account of yours';
  REQUIRE EXISTS (SELECT 1 FROM accounts WHERE id = receiver) ELSE 'nobody has account ' || receiver;
  UPDATE accounts SET balance = balance - amount, moves = moves + 1 WHERE id = sender;
  UPDATE accounts SET balance = balance + amount WHERE id = receiver;
  EMIT transferred(sender, receiver, amount);
  RETURN amount;
END;
CREATE FUNCTION pay(who TEXT, n INTEGER, amount DECIMAL) AS
  LET spent = (SELECT coalesce(sum(payments.amount), 0) FROM payments WHERE account = who);
  REQUIRE spent + amount <= 1000 ELSE 'the limit is 1000, and ' || spent || ' are spent';
  INSERT INTO payments (account, no, amount) VALUES (who, n, amount);
END;
CREATE FUNCTION interest(percent DECIMAL) AS
  FOR a IN (SELECT id, balance FROM accounts WHERE balance > 100) LOOP
    UPDATE accounts SET balance = round(balance * (1 + percent / 100), 2) WHERE id = a.id;
  END LOOP;
END;
CREATE FUNCTION write_to(account TEXT, address TEXT) AS
  UPDATE accounts SET mail = address WHERE id = account;
END;
CREATE FUNCTION close(account TEXT) AS
  DELETE FROM accounts WHERE id = account AND balance = 0;
END;
CREATE FUNCTION rich(least DECIMAL) AS
  RETURN (SELECT count(*) FROM accounts WHERE balance >= least);
END;
