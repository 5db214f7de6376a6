CREATE TABLE customers (id BIGINT PRIMARY KEY, name TEXT NOT NULL, email TEXT UNIQUE, vip BOOL DEFAULT false);
CREATE TABLE orders (id BIGINT PRIMARY KEY, customer BIGINT REFERENCES customers, amount DECIMAL(12,2) CHECK (amount >= 0), day DATE, at TIMESTAMPTZ, note TEXT DEFAULT 'none');
INSERT INTO customers VALUES (1,'Ada','ada@example.org',true),(2,'Bo',NULL,false);
INSERT INTO orders VALUES (1,1,19.90,'2026-01-30','2026-01-30 10:15:00Z','first'),(2,2,5.25,'2026-01-31','2026-01-31 23:30:00Z',NULL),(3,1,120.00,'2026-02-02','2026-02-02 08:00:00Z','Rush');
CREATE TABLE "Order Lines" ("order" BIGINT, line BIGINT, "Item" TEXT, shipped TIMESTAMP, PRIMARY KEY ("order", line), CONSTRAINT belongs FOREIGN KEY ("order") REFERENCES orders);
INSERT INTO "Order Lines" VALUES (1,1,'50% [off]','2026-01-31 08:00:00'),(1,2,'Äpfel',NULL);
