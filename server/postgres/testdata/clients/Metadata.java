import java.sql.*;
import java.util.*;

/** Prints what pgjdbc tells about the shop: java -cp postgresql.jar Metadata.java URL */
public class Metadata {
    static void show(String title, ResultSet rows, String columns) throws SQLException {
        System.out.println("== " + title);
        while (rows.next()) {
            StringJoiner line = new StringJoiner("|");
            for (String column : columns.split(" ")) line.add(String.valueOf(rows.getObject(column)));
            System.out.println(line);
        }
    }

    public static void main(String[] args) throws SQLException {
        try (Connection db = DriverManager.getConnection(args[0])) {
            DatabaseMetaData m = db.getMetaData();
            System.out.println(m.getDatabaseProductName() + " " + m.getDatabaseMajorVersion() + " " + db.getSchema());
            System.out.println(m.getMaxTableNameLength() + " " + m.getMaxColumnsInIndex() + " " + m.getSQLKeywords().contains("ilike"));

            String references = "FK_NAME FKTABLE_NAME FKCOLUMN_NAME PKTABLE_NAME PKCOLUMN_NAME KEY_SEQ PK_NAME DELETE_RULE";
            show("schemas", m.getSchemas(), "TABLE_SCHEM");
            show("catalogs", m.getCatalogs(), "TABLE_CAT");
            show("tables", m.getTables(null, "public", "%", new String[] {"TABLE", "VIEW"}), "TABLE_NAME TABLE_TYPE REMARKS");
            show("columns", m.getColumns(null, "public", "orders", "%"),
                "ORDINAL_POSITION COLUMN_NAME DATA_TYPE TYPE_NAME COLUMN_SIZE DECIMAL_DIGITS IS_NULLABLE COLUMN_DEF IS_AUTOINCREMENT");
            show("key", m.getPrimaryKeys(null, "public", "Order Lines"), "COLUMN_NAME KEY_SEQ PK_NAME");
            show("identifier", m.getBestRowIdentifier(null, "public", "orders", 0, false), "COLUMN_NAME TYPE_NAME");
            show("imported", m.getImportedKeys(null, "public", "orders"), references);
            show("exported", m.getExportedKeys(null, "public", "orders"), references);
            show("crossing", m.getCrossReference(null, null, "customers", null, null, "orders"), references);
            show("indexes", m.getIndexInfo(null, "public", "customers", false, true), "INDEX_NAME NON_UNIQUE COLUMN_NAME ASC_OR_DESC");
            show("functions", m.getFunctions(null, "public", "%"), "FUNCTION_NAME");
            show("procedures", m.getProcedures(null, "public", "%"), "PROCEDURE_NAME");
            show("parameters", m.getFunctionColumns(null, "public", "%", "%"), "COLUMN_NAME");
            show("own types", m.getUDTs(null, "public", "%", null), "TYPE_NAME");
            System.out.println(m.getTablePrivileges(null, "public", "orders").next() + " " + m.getColumnPrivileges(null, "public", "orders", "id").next());

            Map<String, Integer> types = new TreeMap<>();
            for (ResultSet rows = m.getTypeInfo(); rows.next(); ) types.put(rows.getString("TYPE_NAME"), rows.getInt("DATA_TYPE"));
            types.keySet().retainAll(List.of("int8", "numeric", "text", "_text", "timestamptz"));
            System.out.println(types);

            // From the fifth time on the driver keeps a statement on the server, and asks for binary values.
            PreparedStatement find = db.prepareStatement("SELECT conkey, oid > ? AS late FROM pg_constraint WHERE conname = ANY(?)");
            for (int i = 0; i < 7; i++) {
                find.setLong(1, 100);
                find.setArray(2, db.createArrayOf("text", new String[] {"Order Lines_pkey"}));
                ResultSet rows = find.executeQuery();
                rows.next();
                System.out.print(Arrays.toString((Object[]) rows.getArray(1).getArray()) + " " + rows.getBoolean(2) + " ");
            }
            System.out.println();

            ResultSet rows = db.createStatement().executeQuery("SELECT * FROM \"public\".\"orders\" ORDER BY id LIMIT 1");
            ResultSetMetaData about = rows.getMetaData();
            for (int i = 1; i <= about.getColumnCount(); i++) System.out.println(about.getColumnLabel(i) + " " + about.getColumnTypeName(i));
            show("rows", rows, "id amount day note");

            // A result names its table and columns, so the driver can change its rows.
            db.createStatement().execute("CREATE TABLE notes (body text, id serial PRIMARY KEY); INSERT INTO notes VALUES ('old')");
            Statement editing = db.createStatement(ResultSet.TYPE_SCROLL_INSENSITIVE, ResultSet.CONCUR_UPDATABLE);
            rows = editing.executeQuery("SELECT id, body FROM notes");
            about = rows.getMetaData();
            for (int i = 1; i <= about.getColumnCount(); i++) {
                System.out.println(about.getTableName(i) + " " + about.isAutoIncrement(i) + " " + about.isNullable(i));
            }
            rows.next();
            rows.updateString("body", "new");
            rows.updateRow();
            rows.moveToInsertRow();
            rows.updateString("body", "added");
            rows.insertRow();
            show("notes", db.createStatement().executeQuery("SELECT * FROM notes ORDER BY id"), "id body");
        }
    }
}
