-- Questions of the kind that analysts ask. TestSameAnswersAsPostgres compares the answers with those of Postgres.
CREATE TABLE customers (id bigint PRIMARY KEY, name text, email text, country text, born date, boss bigint);
CREATE TABLE orders (id bigint PRIMARY KEY, customer bigint, placed timestamptz, amount numeric, status text, extra text);
INSERT INTO customers VALUES (1, 'ada lovelace', 'Ada@Example.org', 'GB', '1985-12-10', NULL), (2, 'Bo Öberg', 'bo@post.se', 'SE', '2000-02-29', 1),
  (3, ' Cy  O''Neil ', NULL, 'IE', NULL, 1), (4, 'Di', 'di+shop@example.org', 'GB', '1969-07-20', 3), (5, 'Ed', '', NULL, '1999-12-31', 4);
INSERT INTO orders SELECT i, 1 + i * i % 4, timestamptz '2024-01-01 23:30+00' + i * interval '5 days 7 hours', round(i * 37 % 101 * 1.37, 2),
  (ARRAY['paid', 'paid', 'open', 'void'])[1 + i % 4], json_build_object('tags', ARRAY['t' || i % 3], 'n', i)::text FROM generate_series(1, 40) i;
SET TIME ZONE 'Europe/Berlin';
SELECT date_trunc('month', placed) AS month, count(*), sum(amount), round(avg(amount), 2) FROM orders GROUP BY 1 ORDER BY 1;
SELECT to_char(placed, 'YYYY "Q"Q'), to_char(sum(amount), 'FM999G999D00'), count(DISTINCT customer) FROM orders GROUP BY 1 ORDER BY 1;
SELECT name, age(date '2026-03-01', born), extract(year FROM age(date '2026-03-01', born))::int / 10 * 10 FROM customers ORDER BY id;
SELECT DISTINCT ON (customer) customer, id, amount FROM orders ORDER BY customer, placed DESC;
SELECT c.name, o.* FROM customers c LEFT JOIN LATERAL (SELECT id, amount FROM orders WHERE customer = c.id ORDER BY amount DESC LIMIT 2) o ON true;
SELECT d::date, count(o.id) FROM generate_series(date '2024-03-25', '2024-04-05', interval '1 day') d LEFT JOIN orders o ON o.placed::date = d GROUP BY d;
SELECT status, percentile_cont(ARRAY[0.25, 0.5, 0.75]) WITHIN GROUP (ORDER BY amount), mode() WITHIN GROUP (ORDER BY customer) FROM orders GROUP BY status;
SELECT customer, array_agg(id ORDER BY placed) FILTER (WHERE status = 'paid'), string_agg(DISTINCT status, '/' ORDER BY status) FROM orders GROUP BY 1;
SELECT status, 100.0 * count(*) / sum(count(*)) OVER (), 100 * count(*) / (SELECT count(*) FROM orders) FROM orders GROUP BY status;
SELECT id, placed - lag(placed) OVER w, sum(amount) OVER w, avg(amount) OVER (w RANGE '30 days' PRECEDING) FROM orders WINDOW w AS (PARTITION BY customer ORDER BY placed);
WITH firsts AS (SELECT customer, min(placed)::date AS day FROM orders GROUP BY 1)
  SELECT (placed::date - day) / 30 AS period, count(*) FROM orders JOIN firsts USING (customer) WHERE day > '2024-1-9' GROUP BY period ORDER BY period;
WITH RECURSIVE chain(id, path) AS (SELECT id, ARRAY[id] FROM customers WHERE boss IS NULL UNION ALL SELECT c.id, path || c.id FROM customers c, chain WHERE c.boss = chain.id)
  SELECT repeat('  ', cardinality(path) - 1) || id FROM chain ORDER BY path;
SELECT initcap(regexp_replace(trim(name), '\s+', ' ', 'g')), split_part(lower(email), '@', 2), substring(email FROM '^[^+@]+'), md5(email), lpad(id::text, 6, '0') FROM customers;
SELECT coalesce(country, '?'), status, sum(amount), grouping(country, status) FROM orders o JOIN customers c ON c.id = o.customer GROUP BY ROLLUP (country, status);
SELECT tag, sum((extra::jsonb ->> 'n')::int) FROM orders, jsonb_array_elements_text(extra::jsonb -> 'tags') tag GROUP BY tag ORDER BY 2 DESC;
SELECT json_agg(c ORDER BY id) FROM customers c;
SELECT to_jsonb(o) - 'extra', (extra::jsonb)['tags'][0] FROM orders o WHERE id < 3;
SELECT width_bucket(amount, 0, 140, 7) AS bucket, repeat('#', count(*)::int) FROM orders GROUP BY bucket ORDER BY bucket;
SELECT to_date('31.01.2024', 'DD.MM.YYYY') + interval '1 month', (date_trunc('month', date '2024-02-10') + interval '1 month - 1 day')::date;
SELECT extract(isodow FROM placed AT TIME ZONE 'America/New_York'), avg(extract(epoch FROM placed - date_trunc('day', placed)) / 3600) FROM orders GROUP BY 1;
SELECT id, id - row_number() OVER (ORDER BY id) AS island, ntile(4) OVER (ORDER BY amount, id) FROM orders WHERE status <> 'void';
SELECT c.id, c.name, count(o) FROM customers c LEFT JOIN orders o ON o.customer = c.id GROUP BY c.id HAVING count(o) < 15;
SELECT name FROM customers WHERE id NOT IN (SELECT boss FROM customers);
SELECT CASE WHEN amount < 50 THEN 'small' ELSE 'large' END AS size, sum(amount) / nullif(count(*) FILTER (WHERE status = 'lost'), 0) FROM orders GROUP BY size;
SELECT * FROM customers a NATURAL FULL JOIN (SELECT customer AS id, max(amount) FROM orders GROUP BY 1) b;
SELECT customer FROM orders GROUP BY 1 HAVING sum(amount) > ALL (SELECT 6 * amount FROM orders) EXCEPT VALUES (2);
SELECT (SELECT amount FROM orders WHERE customer = 1);
SELECT amount / (id - id) FROM orders;
SELECT name, count(*) FROM customers;
SELECT date '2023-02-29';
UPDATE orders SET amount = amount * 1.1, status = upper(status) WHERE id / 10 = 2 RETURNING id, amount, status;
DELETE FROM orders o USING customers c WHERE c.id = o.customer AND c.country = 'SE' AND o.id / 7 * 7 = o.id RETURNING o.id;
SELECT * FROM orders ORDER BY id;
SELECT '4:81'::time WHERE 1;
