// The panel with the earlier values of the cell or the row at the cursor.

import { byId, make, valueChange } from "./sheet-dom.js";

const DEBOUNCE_MS = 150; // how long the cursor must rest before its history is requested
const dates = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });

export class History {
  #panel;
  #parts;
  #requestKey; // identifies the cell and the block of the last request
  #timer;
  #request = new AbortController();

  constructor(panel, parts) {
    this.#panel = panel;
    this.#parts = parts;

    parts.grid.addEventListener("draw", () => this.#follow());
    panel.addEventListener("change", () => this.#follow());
    panel.addEventListener("keydown", (event) => event.key === "Escape" && this.toggle());
    panel.querySelector("button").addEventListener("click", () => this.toggle());
  }

  get isOpen() {
    return !this.#panel.hidden;
  }

  toggle() {
    this.#panel.hidden = !this.#panel.hidden;
    byId("show-history").setAttribute("aria-expanded", !this.#panel.hidden);
    this.#parts.grid.focus();
    this.#parts.grid.reveal(this.#parts.grid.cursor);
    this.#follow();
  }

  #follow() {
    const { api, rows, grid } = this.#parts;
    const row = rows.at(grid.cursor.row);
    const column = rows.columns[grid.cursor.column];
    const ofCell = byId("of-cell").checked && !column?.key; // a key cell never changes, so show its row's history
    const asked = !this.#panel.hidden && row && JSON.stringify([row.id, ofCell && column.name, row.block]);
    if (asked === this.#requestKey) return;

    this.#requestKey = asked;
    clearTimeout(this.#timer);
    this.#request.abort();
    this.#request = new AbortController();
    if (!asked) return this.#show("History", "");

    byId("row-page").href = api.page("row", { table: api.table, key: row.key ?? "", at: api.branch });
    if (row.kind === "added") return this.#show("New row", "This row is not committed yet.");
    this.#panel.setAttribute("aria-busy", true);
    for (const button of this.#panel.querySelectorAll(".restore")) button.disabled = true; // they belong to the previous cell
    this.#timer = setTimeout(() => this.#load(row, ofCell ? column.name : ""), DEBOUNCE_MS);
  }

  async #load(row, column) {
    const { api } = this.#parts;
    const { signal } = this.#request;
    try {
      const { name, title, commits, more } = await api.history(row.id, column, signal);
      const heading = (title ? `${title} (${name})` : name) + (column && ` · ${column}`);
      const note = commits.length === 0 ? "No commit has changed this value." : more ? "The row's page has the older commits." : "";
      this.#show(heading, note, commits.map((commit, i) => this.#entry(commit, column, i > 0)));
    } catch (error) {
      if (!signal.aborted) this.#show("History", error.message);
    }
  }

  #entry({ block, commit, author, time, message, cells }, column, isEarlier) {
    const link = make("a", message.split("\n")[0] || "No message");
    link.href = this.#parts.api.page("block", { rev: commit });
    const changes = cells.map((cell) => make("p", column ? "" : make("i", cell.column), ...valueChange(cell)));
    const facts = make("p", make("b", author), " ", dates.format(new Date(time)));
    facts.className = "note";
    if (!isEarlier || this.#parts.rows.readOnly) return make("li", ...changes, facts, link);

    const restore = Object.assign(make("button", "Restore"), { className: "restore", title: `Put ${column ? "this value" : "this version of the row"} into your draft` });
    restore.addEventListener("click", () => this.#restore(block, column));
    return make("li", restore, ...changes, facts, link);
  }

  // #restore puts the values that the row, or one of its cells, had in a block into the draft.
  async #restore(from, name) {
    const { rows, grid, status } = this.#parts;
    const edit = { do: "recall", from, row: rows.at(grid.cursor.row), column: name ? grid.cursor.column : undefined };
    grid.focus();
    if (await rows.edit([edit])) status.announce("Restored in your draft. Commit to keep it.");
  }

  #show(heading, note, entries = []) {
    this.#panel.removeAttribute("aria-busy");
    this.#panel.querySelector("h2").textContent = heading;
    this.#panel.querySelector("ol").replaceChildren(...entries);
    byId("history-note").textContent = note;
    byId("row-page").hidden = entries.length === 0;
  }
}
