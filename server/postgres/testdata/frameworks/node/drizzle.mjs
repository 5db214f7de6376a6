// Drizzle: two migrations that drizzle-kit generates, reads and writes.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { count, eq, relations, sql } from "drizzle-orm";
import { drizzle } from "drizzle-orm/node-postgres";
import { migrate } from "drizzle-orm/node-postgres/migrator";
import * as later from "./drizzle-later.mjs";
import { posts, users } from "./drizzle-schema.mjs";

execFileSync("node_modules/.bin/drizzle-kit", ["generate", "--dialect=postgresql", "--schema=drizzle-schema.mjs", "--out=drizzle"]);
const usersRelations = relations(users, ({ many }) => ({ posts: many(posts) }));
const postsRelations = relations(posts, ({ one }) => ({ user: one(users, { fields: [posts.userId], references: [users.id] }) }));
const db = drizzle(process.env.DATABASE_URL, { schema: { users, posts, usersRelations, postsRelations } });
await migrate(db, { migrationsFolder: "drizzle" });
await migrate(db, { migrationsFolder: "drizzle" });

const [ada] = await db.insert(users).values({ name: "Ada", age: 36, email: "ada@example.com" }).returning();
await db.insert(users).values({ name: "Bo", age: 20, email: "bo@example.com" });
await db.insert(posts).values([{ title: "One", userId: ada.id }, { title: "Two", userId: ada.id }]);
await db.insert(users).values({ name: "B", age: 21, email: "bo@example.com" }).onConflictDoUpdate({ target: users.email, set: { age: 21 } });
await db.transaction((tx) => tx.update(users).set({ age: sql`${users.age} + 1` }).where(eq(users.id, ada.id)));

const counted = db.select({ name: users.name, age: users.age, posts: count(posts.id) }).from(users);
console.log(await counted.leftJoin(posts, eq(posts.userId, users.id)).groupBy(users.id).orderBy(users.name));
const nested = await db.query.users.findMany({ with: { posts: { orderBy: posts.title } }, orderBy: users.name });
console.log(nested.map((user) => user.posts.map((post) => `${post.title} ${post.createdAt.getFullYear() > 2000}`)));
await db.delete(users).where(eq(users.email, "ada@example.com"));
console.log(await db.$count(posts));

// The schema changes. After the second migration drizzle-kit must find nothing left to push.
const kit = (...args) => execFileSync("node_modules/.bin/drizzle-kit", [...args, "--dialect=postgresql"], { encoding: "utf8" });
kit("generate", "--schema=drizzle-later.mjs", "--out=drizzle");
await migrate(db, { migrationsFolder: "drizzle" });
const next = drizzle(db.$client);
console.log(await next.insert(later.teams).values({}).returning({ tags: later.teams.tags }), await next.select().from(later.users));
console.log(kit("push", "--schema=drizzle-later.mjs", "--verbose", "--url=" + process.env.DATABASE_URL).match(/No changes.*|ALTER.*|DROP.*/g));
kit("pull", "--out=pulled", "--url=" + process.env.DATABASE_URL);
const pulled = readFileSync("pulled/schema.ts", "utf8").replace(/\.op\("\w+"\)/g, ""); // which it lists in no fixed order
console.log(pulled.split("\n").slice(1).filter((line) => line.trim()).sort().join("\n"));
await db.$client.end();
