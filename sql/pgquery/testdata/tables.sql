CREATE TABLE people (id bigint PRIMARY KEY, name text, boss bigint, city text);
CREATE TABLE sales (id bigint PRIMARY KEY, person bigint, amount numeric, day date);
INSERT INTO people VALUES (1, 'Ada', NULL, 'Oslo'), (2, 'Bo', 1, 'Rome'), (3, 'Cy', 1, 'Oslo'), (4, 'Di', 3, NULL);
INSERT INTO sales VALUES (1, 1, 10.50, '2026-01-30'), (2, 1, 4.25, '2026-01-31'), (3, 2, 4.25, '2026-02-02'), (4, NULL, 99, '2026-02-02'), (5, 3, NULL, NULL), (6, 9, 1, '2026-03-01');
