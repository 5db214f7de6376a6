// The preview of one table of an upload: the first rows of a new table below its columns' settings, or the first changes.

export function make(tag, ...children) {
  const element = document.createElement(tag);
  element.append(...children.filter(Boolean));
  return element;
}

export const note = (text) => Object.assign(make("p", text), { className: "note" });

// A Part is a sheet, or a whole file, that becomes a new table, with what the user has chosen for it.
export class Part {
  constructor(sheet = "", table = "") {
    Object.assign(this, { sheet, table });
    this.startOver();
  }

  // startOver forgets the choices about columns, for when the columns change.
  startOver() {
    this.key = []; // if empty, the server detects the key
    this.types = new Map();
    this.options = new Map(); // the ticked counters and rules, by their labels
  }

  // toJSON returns the part as the server takes it.
  toJSON() {
    const options = [...this.options.values()];
    return {
      sheet: this.sheet, table: this.table, header_row: this.headerRow, key: this.key, types: Object.fromEntries(this.types),
      counters: options.filter(({ rule }) => !rule).map(({ column }) => column),
      rules: options.filter(({ rule }) => rule).map(({ column, rule }) => ({ column, ...rule })),
    };
  }
}

// The check boxes below a new column's name. All but "Counter" are rules.
const OPTIONS = [
  { title: "Counter", forNumbers: true },
  { title: "Not negative", forNumbers: true, rule: { is: "min", value: "0" } },
  { title: "Required", rule: { is: "required" } },
  { title: "Unique", rule: { is: "unique" } },
];

// showNewTable fills an HTML table with the columns and first rows of a part.
export function showNewTable(table, part, { columns = [], sample = [] }) {
  const focused = document.activeElement.ariaLabel;
  const line = (row) => make("tr", ...columns.map(({ name }) => make("td", row.cells.find((cell) => cell.column === name)?.now)));
  table.replaceChildren(make("thead", make("tr", ...columns.map((column) => heading(part, column, columns)))), make("tbody", ...sample.map(line)));

  const controls = [...table.querySelectorAll("input, select")];
  for (const label of part.options.keys()) if (!controls.some((box) => box.ariaLabel === label)) part.options.delete(label);
  controls.find((control) => control.ariaLabel === focused)?.focus();
}

// showChanges fills an HTML table with the changes to a table that exists, and counts those that it leaves out.
export function showChanges(table, { sample = [] }, { added, changed, removed }) {
  const cell = ({ column, was, now }) => make("p", column + " ", was && make("del", was), now && make("ins", now));
  const line = (row) => make("tr", make("td", row.key && row.name ? `${row.key} (${row.name})` : row.key || row.name), make("td", row.kind), make("td", ...row.cells.map(cell), row.rest && note(row.rest)));
  table.replaceChildren(make("thead", make("tr", make("th", "Row"), make("th", "Change"), make("th", "Cells"))), make("tbody", ...sample.map(line)));
  const more = added + changed + removed - sample.length;
  if (more > 0) table.append(make("tfoot", make("tr", Object.assign(make("td", `and ${more.toLocaleString()} more`), { colSpan: 3 }))));
}

function heading(part, { name, type, key: isKey }, columns) {
  const select = document.getElementById("types").content.firstElementChild.cloneNode(true);
  if (![...select.options].some((option) => option.value === type)) select.append(new Option(type));
  Object.assign(select, { value: type, ariaLabel: `Type of ${name}` });
  select.addEventListener("change", () => part.types.set(name, select.value));

  const box = Object.assign(make("input"), { type: "checkbox", className: "key-box", checked: isKey, ariaLabel: `Key: ${name}` });
  box.addEventListener("change", () => {
    const boxes = box.closest("tr").querySelectorAll(".key-box");
    part.key = columns.filter((_, i) => boxes[i].checked).map((column) => column.name);
  });
  const options = OPTIONS.filter(({ forNumbers }) => !isKey && (!forNumbers || ["integer", "decimal"].includes(type)));
  return make("th", make("b", name), select, make("label", box, " Key"), ...options.map((option) => optionBox(part, name, option)));
}

function optionBox(part, column, { title, rule }) {
  const ariaLabel = `${title}: ${column}`;
  const box = Object.assign(make("input"), { type: "checkbox", checked: part.options.has(ariaLabel), ariaLabel });
  box.addEventListener("change", (event) => {
    if (!rule) event.stopPropagation(); // the preview does not depend on a counter
    if (box.checked) part.options.set(ariaLabel, { column, rule });
    else part.options.delete(ariaLabel);
  });
  return make("label", box, ` ${title}`);
}
