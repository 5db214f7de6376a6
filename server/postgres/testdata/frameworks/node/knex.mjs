// Knex: two migrations, reads and writes, and their rollback.
import knex from "knex";

const first = {
  up: (db) => db.schema
    .createTable("users", (t) => {
      t.increments("id");
      t.string("name").notNullable().unique();
      t.jsonb("settings");
      t.timestamps(true, true);
    })
    .createTable("accounts", (t) => {
      t.increments("id");
      t.integer("user_id").references("users.id").onDelete("CASCADE");
      t.decimal("balance", 10, 2).defaultTo(0);
    }),
  down: (db) => db.schema.dropTable("accounts").dropTable("users"),
};
const second = {
  up: (db) => db.schema
    .alterTable("accounts", (t) => {
      t.enu("kind", ["cash", "card"]).notNullable().defaultTo("cash");
      t.enu("state", ["open", "closed"], { useNative: true, enumName: "state" }).defaultTo("open");
      t.uuid("token").defaultTo(db.fn.uuid());
      t.decimal("balance", 14, 3).notNullable().defaultTo(0).alter();
      t.index(["kind", "state"]);
      t.dropForeign("user_id");
      t.renameColumn("user_id", "owner");
    })
    .renameTable("accounts", "wallets"),
  down: (db) => db.schema.renameTable("wallets", "accounts").alterTable("accounts", (t) => t.dropColumns("kind", "state")).raw("DROP TYPE state"),
};
const migrations = { first };
const migrationSource = {
  getMigrations: async () => Object.keys(migrations), getMigrationName: (name) => name, getMigration: async (name) => migrations[name],
};
const db = knex({ client: "pg", connection: process.env.DATABASE_URL, migrations: { migrationSource } });
console.log(await db.migrate.latest(), await db.migrate.latest());

const [ada, bo] = await db("users").insert([{ name: "ada", settings: { theme: "dark" } }, { name: "bo" }]).returning("id");
await db("accounts").insert([{ user_id: ada.id, balance: 10.5 }, { user_id: ada.id }, { user_id: bo.id, balance: 3 }]);
await db("users").insert({ name: "bo", settings: { theme: "light" } }).onConflict("name").merge();
await db.transaction(async (tx) => {
  await tx("accounts").where({ user_id: bo.id }).forUpdate();
  await tx("accounts").where({ user_id: bo.id }).increment("balance", 2);
});

console.log(await db("users").select("name", "settings").orderBy("name"));
console.log(await db("users").join("accounts", "users.id", "user_id").select("name").sum("balance").count().groupBy("name").orderBy("name"));
await db("users").insert({ name: "ada" }).catch((error) => console.log(error.code, error.constraint));
console.log(await db("users").where("id", ada.id).del(), await db("accounts").count().first());

migrations.second = second;
console.log(await db.migrate.latest(), await db("wallets").select("owner", "kind", "state", "balance"));
console.log(Object.entries(await db("wallets").columnInfo()).map((c) => JSON.stringify(c)).sort().join("\n"));
await db("wallets").insert({ kind: "gold" }).catch((error) => console.log(error.code, error.constraint));
console.log(await db("users").select("name").whereJsonSupersetOf("settings", { theme: "light" }).whereILike("name", "B%"));
console.log(await db.migrate.rollback({}, true), await db.schema.hasTable("users"));
await db.destroy();
