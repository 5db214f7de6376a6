// A table that is edited like a spreadsheet. This module puts the parts together; docs/guides/browser.md says how it is used.

import { Actions } from "./sheet-actions.js";
import { Api } from "./sheet-api.js";
import { Card } from "./sheet-card.js";
import { Choices } from "./sheet-choices.js";
import { Alert, byId } from "./sheet-dom.js";
import { Editor } from "./sheet-editor.js";
import { Grid } from "./sheet-grid.js";
import { History } from "./sheet-history.js";
import { listen } from "./sheet-input.js";
import { News } from "./sheet-news.js";
import { Pending } from "./sheet-pending.js";
import { Replace } from "./sheet-replace.js";
import { Rows } from "./sheet-rows.js";
import { Status } from "./sheet-status.js";
import { Summary } from "./sheet-summary.js";
import { View } from "./sheet-view.js";

const api = new Api(byId("sheet").dataset);
const rows = new Rows(api);
const grid = new Grid(byId("scroller"), rows);
const alert = new Alert(byId("alert"));

const parts = { api, rows, grid, alert };
parts.status = new Status(parts);
parts.actions = new Actions(parts);
parts.editor = new Editor(byId("editor"), parts);
parts.choices = new Choices(byId("choices"), parts);
parts.view = new View(parts);
parts.replace = new Replace(byId("replace"), parts);
parts.pending = new Pending(byId("pending"), parts);
parts.summary = new Summary(parts);
parts.history = new History(byId("history"), parts);
parts.card = new Card(byId("card"), parts);
parts.news = new News(byId("news"), parts);
listen(parts);

const { actions, card, editor, pending, view } = parts;
rows.addEventListener("trouble", ({ detail }) => alert.show(detail.message));

// The page follows its table to a new name, once nothing that the user has typed can be lost.
let isLeaving = false;
grid.addEventListener("draw", () => {
  if (isLeaving || !rows.table || rows.table === api.table || rows.isSaving || editor.isOpen || document.querySelector("dialog[open]")) return;
  isLeaving = true;
  location.replace(api.page("sheet", { table: rows.table, branch: api.branch, ...rows.view }));
});

async function addRow() {
  if (rows.view.only) await view.only("");
  grid.moveTo(rows.length - 1, Math.max(0, rows.columns.findIndex(({ next, formula }) => !next && !formula)));
  if (grid.isNarrow) card.open();
  else editor.open("");
}

// Each button returns the keyboard focus to the grid.
const buttons = { add: addRow, "add-card": addRow, delete: () => actions.deleteRows(), undo: () => actions.undo(false), redo: () => actions.undo(true), review: () => pending.open() };
for (const [id, press] of Object.entries(buttons)) {
  byId(id).addEventListener("click", () => (grid.focus(), press()));
}

byId("show-history").addEventListener("click", () => parts.history.toggle());

// On a phone, the tools are folded away until they are needed.
const showTools = (isShown) => (byId("show-tools").ariaExpanded = String(isShown));
byId("show-tools").addEventListener("click", ({ target }) => showTools(target.ariaExpanded !== "true"));

// Ctrl+F, Ctrl+H and Ctrl+S go to the sheet. The browser's own search would find only the rows that are drawn.
addEventListener("keydown", (event) => {
  const keys = { f: () => (showTools(true), byId("find").select()), h: () => (showTools(true), parts.replace.show(true)), s: () => pending.open() };
  const press = (event.ctrlKey || event.metaKey) && !event.altKey && keys[event.key];
  if (!press || byId("card").open) return;
  event.preventDefault();
  press();
});

addEventListener("beforeunload", (event) => (rows.isSaving || editor.isOpen || card.isEditing) && event.preventDefault());

grid.focus();
await view.begin();
if (rows.view.search || rows.view.filter || rows.view.only) showTools(true);
rows.watch();
if (location.hash === "#commit") pending.open();
