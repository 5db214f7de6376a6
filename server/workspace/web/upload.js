// The upload page. The file stays in the browser, and is sent again for each preview and for the commit.

import { takeFile } from "./handover.js";

const byId = (id) => document.getElementById(id);
const form = byId("upload");
const { repository, branch } = form.dataset;
const fields = form.elements;

let file;
let key = []; // the key columns that the user has chosen; if empty, the server detects the key
let types = new Map();
let ticked = new Set(); // the labels of the ticked counters and rules
let head; // the branch's head at the time of the displayed preview
let latest = 0; // numbers the requests, so that the answer to an older one is dropped

// The check boxes below a new column's name. All but "Counter" are rules.
const OPTIONS = [
  { title: "Counter", forNumbers: true },
  { title: "Not negative", forNumbers: true, rule: { is: "min", value: "0" } },
  { title: "Required", rule: { is: "required" } },
  { title: "Unique", rule: { is: "unique" } },
];

function make(tag, ...children) {
  const element = document.createElement(tag);
  element.append(...children.filter(Boolean));
  return element;
}

const counted = (n, noun) => `${n.toLocaleString()} ${noun}${n === 1 ? "" : "s"}`;

async function send(more) {
  const query = new URLSearchParams({ name: file.name, branch, key: JSON.stringify(key), types: JSON.stringify(Object.fromEntries(types)), ...more });
  for (const [name, value] of new FormData(form)) if (value) query.set(name, value);
  try {
    const answer = await fetch(`/api/v1/repositories/${repository}/-/table-file?${query}`, { method: "POST", body: file });
    return await answer.json();
  } catch {
    return { error: { message: "the file could not be sent", hint: "it may have changed on disk, or be larger than 16 MiB; choose it again" } };
  }
}

async function preview(problem) {
  const number = ++latest;
  fields.commit.disabled = true;
  form.dataset.state = "working";
  const answer = await send();
  if (number !== latest) return;

  showProblem(answer.error ?? problem);
  if (answer.table) showSettings(answer);
  byId("summary").replaceChildren(...(answer.error ? [] : summarize(answer)));
  if (!answer.error) showRows(answer);
  head = answer.head;
  fields.commit.disabled = Boolean(answer.error);
  form.dataset.state = "ready";
}

function showProblem(problem) {
  const [message, hint] = byId("problem").querySelectorAll("b, p + p");
  byId("problem").hidden = !problem;
  message.textContent = problem?.message;
  hint.textContent = problem?.hint && problem.hint + ".";
  if (["most-rows", "lost-zeros", "converted", "disputed"].includes(problem?.code)) byId("forcing").hidden = false;
}

function showSettings({ table, message, sheets = [], versions = [], base, new: isNew }) {
  fields.table.value = table;
  fields.message.placeholder = message;
  byId("reading").hidden = !isNew;

  const sheet = fields.sheet.value;
  byId("sheets").hidden = sheets.length < 2;
  fields.sheet.replaceChildren(new Option("Detected", ""), ...sheets.map((name) => new Option(name, name, false, name === sheet)));

  const since = ({ commit, time }) => new Option(`My edits to the version of ${new Date(time).toLocaleString()}`, commit);
  byId("bases").hidden = versions.length === 0;
  fields.base.replaceChildren(...versions.map(since), new Option("The whole file, also over newer changes", "none"));
  fields.base.value = base ?? "";
}

function summarize({ tables, columns = [], base, new: isNew }) {
  const lines = tables.flatMap(({ table, added, changed, removed, notes = [] }) => [
    make("p", make("b", isNew ? `New table ${table}: ` : `Update of ${table}: `), isNew ? counted(added, "row") : `${counted(added, "row")} added, ${changed} changed, ${removed} removed`),
    ...notes.map((note) => Object.assign(make("p", note + "."), { className: "note" })),
  ]);
  if (isNew) lines.push(make("p", columns.some((c) => c.key) ? "The key identifies a row when people's edits are merged. Check it, and the types." : "No column is unique, so rows are told apart by their content. You can choose a key."));
  if (base === "none") lines.push(make("p", "The table will match the file. Changes that others made after you got the file are overwritten."));
  return lines;
}

function showRows({ columns, sample = [], new: isNew }) {
  const focused = document.activeElement.ariaLabel;
  const table = byId("preview").firstElementChild;
  byId("preview").hidden = !isNew && sample.length === 0;
  byId("about-rules").hidden = !isNew;
  if (isNew) {
    const line = (row) => make("tr", ...columns.map(({ name }) => make("td", row.cells.find((cell) => cell.column === name)?.now)));
    table.replaceChildren(make("thead", make("tr", ...columns.map((column) => heading(column, columns)))), make("tbody", ...sample.map(line)));
  } else {
    const rest = (row) => row.rest && Object.assign(make("p", row.rest), { className: "note" });
    const cell = ({ column, was, now }) => make("p", column + " ", was && make("del", was), now && make("ins", now));
    const line = (row) => make("tr", make("td", row.key), make("td", row.kind), make("td", ...row.cells.map(cell), rest(row)));
    table.replaceChildren(make("thead", make("tr", make("th", "First rows"), make("th", "Change"), make("th", "Cells"))), make("tbody", ...sample.map(line)));
  }
  [...table.querySelectorAll("input, select")].find((control) => control.ariaLabel === focused)?.focus();
}

function heading({ name, type, key: isKey }, columns) {
  const select = byId("types").content.firstElementChild.cloneNode(true);
  if (![...select.options].some((option) => option.value === type)) select.append(new Option(type));
  Object.assign(select, { value: type, ariaLabel: `Type of ${name}` });
  select.addEventListener("change", () => types.set(name, select.value));

  const box = Object.assign(make("input"), { type: "checkbox", className: "key-box", checked: isKey, ariaLabel: `Key: ${name}` });
  box.addEventListener("change", () => {
    const boxes = byId("preview").querySelectorAll(".key-box");
    key = columns.filter((_, i) => boxes[i].checked).map((column) => column.name);
  });
  const options = OPTIONS.filter(({ forNumbers }) => !isKey && (!forNumbers || ["integer", "decimal"].includes(type)));
  return make("th", make("b", name), select, make("label", box, " Key"), ...options.map((option) => optionBox(name, option)));
}

function optionBox(column, { title, rule }) {
  const ariaLabel = `${title}: ${column}`;
  const box = Object.assign(make("input"), { type: "checkbox", className: "option-box", checked: ticked.has(ariaLabel), ariaLabel, column, rule });
  box.addEventListener("change", (event) => {
    event.stopPropagation(); // the preview does not depend on it
    ticked[box.checked ? "add" : "delete"](ariaLabel);
  });
  return make("label", box, ` ${title}`);
}

// chosenOptions returns the parameters for the ticked boxes that the preview shows.
function chosenOptions() {
  const boxes = [...byId("preview").querySelectorAll(".option-box:checked")];
  return {
    counters: JSON.stringify(boxes.filter(({ rule }) => !rule).map(({ column }) => column)),
    rules: JSON.stringify(boxes.filter(({ rule }) => rule).map(({ column, rule }) => ({ column, ...rule }))),
  };
}

function choose(chosen) {
  if (!chosen) return;
  [file, key, types, ticked] = [chosen, [], new Map(), new Set()];
  form.reset();
  fields.base.replaceChildren();
  fields.table.value = form.dataset.table;
  byId("preview").hidden = byId("forcing").hidden = true;
  form.hidden = false;
  preview();
}

byId("file").addEventListener("change", (event) => choose(event.target.files[0]));

form.addEventListener("change", ({ target }) => {
  if (target === fields.sheet || target === fields.header_row) [key, types] = [[], new Map()];
  if (target === fields.table) fields.base.replaceChildren();
  // Unticking the only key column is the first step of choosing another.
  if (target.closest("#preview") && target.type === "checkbox" && key.length === 0) fields.commit.disabled = true;
  else if (target !== fields.message) preview();
});

form.addEventListener("submit", async (event) => {
  event.preventDefault();
  if (fields.commit.disabled) return;
  fields.commit.disabled = true;
  const answer = await send({ head, ...chosenOptions() });
  if (answer.error) return preview(answer.error);
  location.assign(`/r/${repository}/-/sheet?${new URLSearchParams({ table: answer.table, branch })}`);
});

if (location.hash === "#dropped") choose(await takeFile());
