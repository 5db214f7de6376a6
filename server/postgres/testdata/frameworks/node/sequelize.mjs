// Sequelize: sync of two models, then reads and writes.
import { DataTypes, Op, Sequelize } from "sequelize";

const db = new Sequelize(process.env.DATABASE_URL, { logging: false });
await db.authenticate();

const User = db.define("User", {
  name: { type: DataTypes.STRING, allowNull: false, unique: true },
  born: DataTypes.DATEONLY,
  active: { type: DataTypes.BOOLEAN, defaultValue: true },
});
const Task = db.define("Task", { title: DataTypes.TEXT, hours: DataTypes.INTEGER });
User.hasMany(Task);
Task.belongsTo(User);
await db.sync({ force: true });
await db.sync();
await db.getQueryInterface().addColumn("Tasks", "note", DataTypes.STRING);
console.log(Object.entries(await db.getQueryInterface().describeTable("Tasks")).map(([name, c]) => `${name} ${c.type}`).sort().join());

const ada = await User.create({ name: "ada", born: "1990-12-10" });
await Task.bulkCreate([{ title: "plan", hours: 2, UserId: ada.id }, { title: "build", hours: 5, UserId: ada.id }]);
console.log((await User.findOrCreate({ where: { name: "ada" } }))[1]);
await User.create({ name: "bo" });
await ada.update({ active: false });
await Task.increment("hours", { where: { title: "plan" } });

for (const user of await User.findAll({ include: Task, order: ["name", [Task, "title"]], limit: 5 })) {
  console.log(user.name, user.born, user.active, user.createdAt instanceof Date, user.Tasks.map((t) => `${t.title} ${t.hours}`));
}
console.log(await Task.sum("hours"), await User.count({ where: { name: { [Op.iLike]: "A%" } } }));
await User.create({ name: "ada" }).catch((error) => console.log(error.name, error.fields));
await db.transaction(async (transaction) => {
  await User.findByPk(ada.id, { transaction, lock: true });
  await ada.destroy({ transaction });
});
console.log(await Task.count({ where: { UserId: null } }));

// The models change, and Sequelize alters the tables to match.
const role = { type: DataTypes.ENUM("guest", "member"), allowNull: false, defaultValue: "guest" };
const Team = db.define("Team", { id: { type: DataTypes.UUID, primaryKey: true, defaultValue: DataTypes.UUIDV4 }, role });
const Member = db.define("User", { name: { type: DataTypes.TEXT, unique: true }, role, extra: DataTypes.JSONB, tags: DataTypes.ARRAY(DataTypes.TEXT) });
Member.belongsToMany(Team, { through: "Seats" });
await db.sync({ alter: true });
Member.rawAttributes.role.type.values.push("boss");
await db.sync({ alter: true });
const [bo] = await Member.upsert({ name: "bo", role: "member", extra: { cups: 2 }, tags: ["a"] });
await bo.addTeam(await Team.create());
const found = await Member.findAndCountAll({ where: { "extra.cups": { [Op.gt]: 1 }, tags: { [Op.contains]: ["a"] } }, include: Team, limit: 2 });
console.log(found.count, found.rows.map((m) => [m.name, m.role, m.Teams[0].role]));
const described = await db.getQueryInterface().describeTable("Users");
console.log(Object.keys(described).sort().map((name) => JSON.stringify([name, described[name]])).join("\n"));
console.log((await db.getQueryInterface().showIndex("Seats")).map((x) => x.definition));
await db.sync({ force: true });
await db.drop({});
await db.close();
