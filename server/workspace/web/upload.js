// The upload page. The file stays in the browser, and is sent again for each preview and for the commit.

import { takeFile } from "./handover.js";
import { Choices, showPutBack } from "./upload-conflicts.js";
import { Part, make, note, showChanges, showNewTable } from "./upload-preview.js";

const byId = (id) => document.getElementById(id);
const form = byId("upload");
const { repository, branch } = form.dataset;
const fields = form.elements;

let file;
let target; // the table that the file updates; "" for new tables, and undefined until the server has proposed one
let parts = []; // the new tables
let shown; // the name of the table whose preview is open
let last = {}; // the answer to the last preview
let match = []; // the columns by which a file from elsewhere finds its rows; if empty, the key
const choices = new Choices();
let latest = 0; // numbers the requests, so that the answer to an older one is dropped

const counted = (n, noun) => `${n.toLocaleString()} ${noun}${n === 1 ? "" : "s"}`;
const isForeign = () => Boolean(last.base?.startsWith("elsewhere"));
const shownPart = () => parts.find((part) => part.table === shown) ?? (target ? undefined : parts[0]);

function buildQuery(more) {
  const query = new URLSearchParams({ name: file.name, branch, base: fields.base.value || "detect", ...more });
  const [first, ...others] = target ? [{ table: target, sheet: fields.sheet.value, header_row: Number(fields.header_row.value) }, ...parts] : parts;
  for (const [name, value] of Object.entries(first?.toJSON?.() ?? first ?? {})) {
    if (value) query.set(name, typeof value === "object" ? JSON.stringify(value) : value);
  }
  if (others.length > 0) query.set("more", JSON.stringify(others));
  for (const name of ["dates", "decimal", "encoding", "message", "share"]) if (fields[name].value) query.set(name, fields[name].value);
  for (const name of ["force", "delete"]) if (fields[name].checked) query.set(name, "true");
  if (fields.takes_hidden.checked) query.set("hidden", "true");
  if (match.length > 0) {
    query.set("match", JSON.stringify(match));
    for (const name of ["only_update", "update_all"]) if (fields[name].checked) query.set(name, "true");
  }
  choices.addTo(query);
  return query;
}

async function send(more) {
  try {
    const answer = await fetch(`/api/v1/repositories/${repository}/-/table-file?${buildQuery(more)}`, { method: "POST", body: file });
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
  if (target === undefined && answer.table && adopt(answer)) return preview(problem);
  if (choices.follow(answer.head)) return preview(problem);

  last = answer.table ? answer : { ...last, error: answer.error };
  if (last.unsettled > 0 && last.error?.code === "disputed") last.error = undefined; // the list of conflicts says it better
  showProblem(last.error ?? problem);
  show();
  form.dataset.state = "ready";
}

// adopt takes the server's proposal for a file that has just been chosen, and reports whether it has changed the request.
function adopt({ table, new: isNew, sheets = [], sheet }) {
  target = isNew ? "" : table;
  if (!isNew) return false;
  const hasSheets = sheets.length > 1;
  parts = [hasSheets ? newPart(sheet ?? sheets[0]) : new Part("", table)];
  return hasSheets;
}

// newPart returns a part whose table is named after its sheet or file, with a number if that name is taken.
function newPart(sheet, stem = sheet) {
  const taken = [...fields.target.options].map((option) => option.value).concat(parts.map((part) => part.table));
  let name = stem;
  for (let n = 2; taken.includes(name); n++) name = `${stem} ${n}`;
  return new Part(sheet, name);
}

// A browser reports no change if the same file is chosen again, as it is after a correction.
function forgetChoice() {
  byId("file").value = "";
}

function showProblem(problem) {
  const [message, hint] = byId("problem").querySelectorAll("b, p + p");
  byId("problem").hidden = !problem;
  if (problem) forgetChoice();
  message.textContent = problem?.message;
  hint.textContent = problem?.hint && problem.hint + ".";
  if (["most-rows", "lost-zeros", "converted", "disputed"].includes(problem?.code) && !isForeign()) byId("forcing").hidden = false;
  if (problem?.code === "hidden") byId("taking-hidden").hidden = false;
}

function show() {
  const tables = last.error ? [] : (last.tables ?? []);
  const changed = tables.filter((t) => t.made || t.added + t.changed + t.removed > 0 || t.transactions > 0);
  const warnings = (last.warnings ?? []).map((text) => Object.assign(make("p", text + "."), { className: "notice plain sentence" }));
  fields.message.placeholder = last.message ?? "";
  showSource();
  showMatching();
  showSheets();
  showSharing();
  choices.show(byId("conflicts"), last);
  showPutBack(byId("puts-back"), last);
  byId("summary").replaceChildren(...warnings, ...summarize(changed, tables));
  showDeleting(tables);
  showParts([...new Set([...changed.map((t) => t.table), ...parts.map((part) => part.table)])]);
  fields.commit.disabled = Boolean(last.error || last.unsure || last.unchosen) || last.unsettled > 0 || (byId("deleting").className === "needed" && !fields.delete.checked);
}

// showQuestion asks when the file was edited. Each answer chooses a base.
function showQuestion(question) {
  const box = byId("question");
  box.hidden = !question;
  if (!question) return;
  box.querySelector("b").textContent = question.text;
  box.querySelector(".note").textContent = `It matters because ${question.reason}.`;
  for (const button of box.querySelectorAll("button")) {
    button.onclick = () => {
      fields.base.value = question[button.value];
      fields.base.dispatchEvent(new Event("change", { bubbles: true }));
    };
  }
}

// showSource shows where the rows go, and what kind of file they come from.
function showSource() {
  const { versions = [], sheets = [], base, tracked } = last;
  fields.target.value = target ?? "";
  const when = (time) => new Date(time).toLocaleString([], { dateStyle: "medium", timeStyle: "short" });
  const download = ({ base, time, upload, part, of }) => {
    if (base === "working-file") return new Option("The file in the repository's folder", base);
    const owner = of ? `${of}'s` : "My";
    return new Option(upload ? `${owner} upload ${upload} of ${when(time)}, with more edits` : `${owner} ${part ? "filtered " : ""}copy of ${when(time)}, with edits`, base);
  };
  byId("unsure").hidden = !last.unsure || Boolean(last.question);
  showQuestion(last.question);
  byId("bases").hidden = !target || !base;
  fields.base.replaceChildren(...versions.map(download), new Option("From elsewhere: add and update rows", "elsewhere"), new Option("A replacement, also for newer changes", "none"));
  const list = [base, last.question?.yes].find((name) => name?.startsWith("elsewhere-"));
  if (list) fields.base.append(new Option("From elsewhere, and older than the last changes", list));
  fields.base.value = target ? (base ?? "") : "";
  if (last.unsure) fields.base.prepend(new Option("Choose…", "", true, true));

  byId("fits").hidden = !last.fits || Boolean(target) || parts.length > 1;
  byId("fits").lastElementChild.textContent = `Update ${last.fits} instead`;

  const sheet = fields.sheet.value;
  byId("from-sheet").hidden = !target || !isForeign() || Boolean(tracked) || sheets.length < 2;
  fields.sheet.replaceChildren(new Option("Detected", ""), ...sheets.map((name) => new Option(name, name, false, name === sheet)));
}

// showMatching offers the columns by which the lines of a file from elsewhere find their rows.
function showMatching() {
  const box = byId("matching");
  const focused = document.activeElement.ariaLabel;
  box.hidden = !target || !isForeign() || !last.matchable;
  box.open ||= !box.hidden && (Boolean(last.error) || Boolean(last.keyless));
  box.querySelector("b").textContent = match.join(", ") || (last.keyless ? "their whole contents" : "the key");
  byId("match-options").hidden = match.length === 0;
  box.querySelector("div").replaceChildren(...(last.matchable ?? []).map((name) => {
    const tick = Object.assign(make("input"), { type: "checkbox", ariaLabel: `Match by ${name}`, checked: match.includes(name) });
    tick.addEventListener("change", () => (match = tick.checked ? [...match, name] : match.filter((other) => other !== name)));
    return make("label", tick, ` ${name}`);
  }));
  [...box.querySelectorAll("input")].find((tick) => tick.ariaLabel && tick.ariaLabel === focused)?.focus();
}

function showSheets() {
  const { sheets = [], tracked } = last;
  const tied = new Set(target ? Object.keys(tracked ?? {}) : []);
  const focused = document.activeElement.ariaLabel;
  byId("sheets").hidden = sheets.length < 2 || Boolean(target && (tied.size === 0 || isForeign()));
  byId("sheets").querySelector("div").replaceChildren(...sheets.map((sheet) => {
    const checked = tied.has(sheet) || parts.some((part) => part.sheet === sheet);
    const box = Object.assign(make("input"), { type: "checkbox", ariaLabel: `Sheet ${sheet}`, checked, disabled: tied.has(sheet) });
    box.addEventListener("change", () => {
      parts = box.checked ? [...parts, newPart(sheet)] : parts.filter((part) => part.sheet !== sheet);
      shown = parts.at(-1)?.table;
    });
    return make("label", box, ` ${sheet}`);
  }));
  byId("tick-all").parentElement.hidden = Boolean(target) || sheets.length < 3 || parts.length === sheets.length;
  [...byId("sheets").querySelectorAll("input")].find((box) => box.ariaLabel === focused)?.focus();
}

// showSharing asks how much of a workbook to share. The question stays once it is answered, so that the answer can be changed.
function showSharing() {
  byId("sharing").hidden = !last.unchosen && !fields.share.value;
  if (last.unchosen) byId("sharing").querySelector(".note").textContent = `With the whole workbook, everyone with access also gets ${last.unchosen}.`;
}

// The repository remembers the answer "the whole workbook". Like a clone, this browser remembers the other one.
function sharingKey() {
  return `share ${location.pathname} ${file.name}`;
}

byId("sharing").addEventListener("change", () => {
  if (fields.share.value === "sheets") localStorage.setItem(sharingKey(), "sheets");
  else localStorage.removeItem(sharingKey());
});

function summarize(changed, all) {
  if (all.length > 0 && changed.length === 0) return [make("p", last.conflicts ? "The file changes no other row." : "The file changes no row."), ...all.flatMap(({ notes = [] }) => notes.map((text) => note(text + ".")))];
  const lines = changed.flatMap(({ table, made, added, changed, removed, notes = [] }) => [
    make("p", make("b", made ? `New table ${table}: ` : `Update of ${table}: `), made ? counted(added, "row") : `${counted(added, "row")} added, ${changed} changed, ${removed} removed`),
    ...notes.map((text) => note(text + ".")),
  ]);
  if (all.length === 0 || !target) return lines;
  if (isForeign()) lines.push(note("The file's values replace those in the table. Rows and columns that it lacks stay as they are."));
  if (last.base === "none") lines.push(make("p", "The table will match the file. Changes that others made after you got the file are overwritten."));
  return lines;
}

// showDeleting offers to delete the rows that a file from elsewhere lacks. Any other file that deletes needs the same tick.
function showDeleting(tables) {
  const rows = tables.reduce((sum, t) => sum + t.removed, 0);
  const columns = tables.flatMap((t) => t.deleted_columns ?? []);
  const lacking = [rows > 0 && counted(rows, "row"), columns.length > 0 && `the column ${columns.join(", ")}`].filter(Boolean).join(" and ");
  const isNeeded = !isForeign() && lacking !== "";
  Object.assign(byId("deleting"), { hidden: !isNeeded && !(target && isForeign()), className: isNeeded ? "needed" : "" });
  byId("deleting").querySelector("span").textContent = isNeeded ? `Delete ${lacking}, which the file lacks` : "Also delete the rows that the file lacks";
}

// showParts shows a button for each table, and the settings and preview of one.
function showParts(names) {
  if (!names.includes(shown)) shown = names[0];
  byId("parts").hidden = names.length < 2;
  byId("parts").replaceChildren(...names.map((name) => {
    const button = Object.assign(make("button", name), { type: "button", ariaPressed: String(name === shown) });
    button.addEventListener("click", () => {
      shown = name;
      showParts(names);
      byId("parts").querySelector("[aria-pressed=true]").focus();
    });
    return button;
  }));

  const part = shownPart();
  byId("settings").hidden = !part && !isForeign();
  byId("naming").hidden = !part;
  if (part) [fields.table.value, fields.header_row.value] = [part.table, part.headerRow ?? ""];
  showPreview(part, shown === last.table ? last : Object.hasOwn(last.more ?? {}, shown) && last.more[shown]);
}

function showPreview(part, rows) {
  if (last.error && part && byId("preview").part === part) return; // keep the boxes, with which to correct the error
  const table = byId("preview").firstElementChild;
  byId("preview").part = part;
  byId("preview").hidden = Boolean(last.error) || !(part ? rows?.columns : rows?.sample);
  byId("about-rules").hidden = byId("about-key").hidden = !part || byId("preview").hidden;
  if (byId("preview").hidden) return;
  if (!part) return showChanges(table, rows, last.tables.find((t) => t.table === shown));

  showNewTable(table, part, rows);
  byId("about-key").textContent = rows.columns.some((column) => column.key)
    ? "The key identifies a row when people's edits are merged. Check it, and the types."
    : "No column is a key, so rows are told apart by their content. You can choose a key.";
}

// aim makes the file update a table, or with "" become new ones.
function aim(table) {
  [target, parts, shown, match] = [table, [], undefined, []];
  choices.clear();
  if (table === "") parts = [last.sheets?.length > 1 ? newPart(last.sheets[0]) : newPart("", file.name.replace(/\.[^.]*$/, ""))];
  fields.base.replaceChildren();
  fields.sheet.replaceChildren();
  fields.header_row.value = "";
  fields.force.checked = fields.delete.checked = fields.takes_hidden.checked = false;
  byId("preview").hidden = byId("forcing").hidden = byId("taking-hidden").hidden = true;
}

function choose(chosen) {
  if (!chosen) return;
  [file, last] = [chosen, {}];
  form.reset();
  if (localStorage.getItem(sharingKey())) fields.share.value = "sheets";
  byId("encoded").hidden = !/\.(csv|tsv|txt|jsonl?)$/i.test(file.name);
  aim(form.dataset.table || undefined);
  show();
  form.hidden = false;
  preview();
}

byId("file").addEventListener("click", forgetChoice);
byId("file").addEventListener("change", (event) => choose(event.target.files[0]));

byId("fits").lastElementChild.addEventListener("click", () => {
  aim(last.fits);
  preview();
});

for (const button of byId("conflicts").querySelectorAll("button")) {
  button.addEventListener("click", () => {
    if (button.value === "both") choices.keepBoth(last.conflicts);
    else choices.chooseAll(button.value, last.head);
    preview();
  });
}

byId("tick-all").addEventListener("click", () => {
  for (const sheet of last.sheets) if (!parts.some((part) => part.sheet === sheet)) parts.push(newPart(sheet));
  preview();
});

form.addEventListener("change", ({ target: control }) => {
  const part = shownPart();
  if (control === fields.message) return;
  if (control === fields.target) aim(control.value);
  if (control === fields.table) shown = part.table = control.value.trim() || part.table;
  if (control === fields.header_row && part) {
    part.headerRow = Number(control.value) || undefined;
    part.startOver();
  }
  if (control === fields.base) {
    fields.delete.checked = false;
    match = [];
    choices.clear();
    if (control.value.startsWith("elsewhere")) parts = [];
  }

  // Unticking the only key column, or the only sheet, is the first step of choosing another.
  if ((control.className === "key-box" && part.key.length === 0) || (!target && parts.length === 0)) {
    latest++;
    fields.commit.disabled = true;
    form.dataset.state = "ready";
  } else preview();
});

form.addEventListener("submit", async (event) => {
  event.preventDefault();
  if (fields.commit.disabled) return;
  fields.commit.disabled = true;
  form.dataset.state = "working";
  const label = fields.commit.textContent;
  fields.commit.textContent = "Committing…";
  const answer = await send({ head: last.head });
  if (answer.error) {
    fields.commit.textContent = label;
    await preview(answer.error);
    return byId("problem").scrollIntoView({ block: "center" });
  }
  const table = answer.tables?.find((t) => t.made || t.added + t.changed + t.removed > 0)?.table ?? answer.table;
  location.assign(parts.length > 1 ? `/r/${repository}?${new URLSearchParams({ at: branch })}` : `/r/${repository}/-/sheet?${new URLSearchParams({ table, branch })}`);
});

if (location.hash === "#dropped") choose(await takeFile());
