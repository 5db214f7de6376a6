// TypeORM: synchronize, a migration, then reads and writes.
import "reflect-metadata";
import { DataSource, EntitySchema, Like } from "typeorm";

const id = { type: Number, primary: true, generated: true };
const Author = new EntitySchema({
  name: "Author",
  columns: { id, name: { type: String, unique: true }, joined: { type: Date, createDate: true } },
  relations: { photos: { type: "one-to-many", target: "Photo", inverseSide: "author", cascade: true } },
});
const Photo = new EntitySchema({
  name: "Photo",
  columns: { id, title: { type: String, length: 100 }, views: { type: Number, default: 0 }, shown: { type: Boolean, default: true } },
  relations: { author: { type: "many-to-one", target: "Author", inverseSide: "photos", onDelete: "CASCADE" } },
});
class Seed1767225600000 {
  up = (runner) => runner.query(`INSERT INTO "author" ("name") VALUES ('bo')`);
}

const options = { type: "postgres", url: process.env.DATABASE_URL, entities: [Author, Photo], migrations: [Seed1767225600000] };
const db = await new DataSource({ ...options, synchronize: true }).initialize();
console.log((await db.runMigrations()).length, (await db.runMigrations()).length);
// The catalog must describe the tables as they were made, or each start would alter them again.
console.log((await db.driver.createSchemaBuilder().log()).upQueries.map((q) => q.query));

const authors = db.getRepository(Author), photos = db.getRepository(Photo);
const ada = await authors.save({ name: "ada", photos: [{ title: "Bear" }, { title: "Lake", views: 4 }] });
await photos.increment({ title: "Bear" }, "views", 2);
await db.transaction(async (manager) => {
  const lake = await manager.findOneBy(Photo, { title: Like("L%") });
  await manager.save(Photo, { ...lake, shown: false });
});

for (const author of await authors.find({ relations: { photos: true }, order: { name: "ASC" }, take: 5 })) {
  console.log(author.name, author.joined instanceof Date, author.photos.map((p) => `${p.title} ${p.views} ${p.shown}`).sort());
}
console.log(await photos.sum("views"), (await photos.findAndCount({ take: 1 }))[1]);
await authors.insert({ name: "ada" }).catch((error) => console.log(error.code));
await authors.delete(ada.id);
console.log(await photos.count());
await db.destroy();

// The entities change, and TypeORM alters the tables to match.
for (const kinds of [["print", "slide"], ["scan", "print", "slide"]]) {
  const Album = new EntitySchema({
    name: "Album",
    columns: {
      id: { type: "uuid", primary: true, generated: "uuid" }, kind: { type: "enum", enum: kinds, default: "print" },
      extra: { type: "jsonb", default: {} }, tags: { type: "text", array: true, default: [] },
      price: { type: "decimal", precision: 8, scale: kinds.length, default: 0, comment: "Net" },
      changed: { type: "timestamptz", updateDate: true }, gone: { type: Date, deleteDate: true },
      seen: { type: "timestamp", default: () => "CURRENT_TIMESTAMP" },
    },
    relations: { authors: { type: "many-to-many", target: "Author", joinTable: true } },
    indices: [{ columns: ["kind", "price"] }],
    checks: [{ expression: `"price" >= 0` }],
  });
  const next = await new DataSource({ ...options, entities: [Author, Photo, Album], synchronize: true }).initialize();
  console.log((await next.driver.createSchemaBuilder().log()).upQueries.map((q) => q.query));
  const albums = next.getRepository(Album);
  await albums.save({ kind: kinds[0], tags: ["a"], authors: await next.getRepository(Author).find() });
  const all = await albums.find({ relations: { authors: true }, order: { kind: "ASC" }, take: 5 });
  console.log(all.map((a) => JSON.stringify([a.kind, a.extra, a.tags, a.price, a.authors.length])));
  if (kinds.length == 3) {
    console.log((await albums.softDelete({ kind: "print" })).affected, await albums.count());
    await next.synchronize(true);
    console.log(await albums.count());
  }
  await next.destroy();
}
