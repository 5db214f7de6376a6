import { index, integer, jsonb, numeric, pgEnum, pgTable, primaryKey, text, uuid, varchar } from "drizzle-orm/pg-core";

export { posts } from "./drizzle-schema.mjs";
export const role = pgEnum("role", ["guest", "member"]);

export const users = pgTable("users", {
  id: integer().primaryKey().generatedAlwaysAsIdentity(),
  name: text().notNull(),
  age: integer(),
  email: varchar({ length: 255 }).notNull().unique(),
  role: role().notNull().default("guest"),
  extra: jsonb().default({}),
}, (t) => [index("by_name").on(t.name, t.age.desc())]);

export const teams = pgTable("teams", {
  id: uuid().primaryKey().defaultRandom(),
  tags: text().array().default(["new"]),
  budget: numeric({ precision: 8, scale: 2 }).default("0"),
});

export const seats = pgTable("seats", {
  member: integer().notNull().references(() => users.id),
  team: uuid().notNull().references(() => teams.id),
}, (t) => [primaryKey({ columns: [t.member, t.team] })]);
