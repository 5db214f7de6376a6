#!/bin/sh
# Made migrated.tar.gz. The aergo on the PATH was the tests' program of 0.5, which did not record how it migrates rows.
# The repository shop has a branch for each migration, and branches whose writes came beside them.
set -e
out=$PWD/migrated.tar.gz
cd "$(mktemp -d)"
export AERGO_HOME=$PWD/home AERGO_IDENTITY=ada STORY_CLOCK=$PWD/clock
aergo init shop
aergo -C shop sql --dialect postgres "CREATE TABLE items (id int PRIMARY KEY, name varchar(20), price int, tax int);
  CREATE TABLE migrations (n int PRIMARY KEY); INSERT INTO items VALUES (1, 'pen', 150), (2, 'ink', 420)"
aergo -C shop commit -m Items
branch() {
	aergo -C shop checkout -b "$1" master
	aergo -C shop sql --dialect postgres "$2"
	aergo -C shop commit -m "$1"
}
migrate() { branch "$1" "BEGIN; $2; INSERT INTO migrations VALUES (1); COMMIT"; }
migrate dollars 'ALTER TABLE items ALTER price TYPE numeric(8,2) USING price / 100.0'
migrate doubled 'ALTER TABLE items ALTER price TYPE int USING price * 2'
migrate untouched 'ALTER TABLE items ALTER tax TYPE numeric(8,2) USING tax / 100.0'
migrate undefaulted 'ALTER TABLE items ADD size int DEFAULT 4; ALTER TABLE items ALTER size DROP DEFAULT'
migrate drawn 'ALTER TABLE items ADD token uuid DEFAULT gen_random_uuid()'
migrate harmless 'ALTER TABLE items ALTER name TYPE text, ALTER price TYPE bigint, ADD size int DEFAULT 4'
branch added "INSERT INTO items VALUES (3, 'pad', 2000, 300)"
branch raised 'UPDATE items SET price = price + 50 WHERE id = 1'
branch renamed "UPDATE items SET name = 'quill' WHERE id = 1"
aergo -C shop checkout master
tar --owner 0 --group 0 --numeric-owner -czf "$out" home/keys shop
