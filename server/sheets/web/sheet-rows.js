// The rows of a sheet: those that the server has sent, with what is typed here and not stored yet.
// It tells of each "change", and of "trouble" that somebody has to read.

import { Refusal } from "./sheet-api.js";

const PAGE = 100; // rows that are asked for at once while somebody scrolls
const MOST = 1000; // that the server sends at once
const KEPT = 30_000;
const POLL_MS = 2000;

const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

export class Rows extends EventTarget {
  columns = [];
  pending = []; // how many rows each person has
  conflicts = 0;
  readOnly = "the table is still loading";
  proposes = false; // a commit becomes a proposal
  view = {}; // as the route takes it
  busy = false; // another view is on its way
  offline = false;
  undone = [];
  done = []; // for each step, the edits that take it back

  #api;
  #stamp;
  #block; // that the rows are of
  #sight = 0; // counts how often they were forgotten
  #shown = {}; // the view that the rows are of
  #search = new AbortController();
  #total = 0;
  #rows = new Map(); // by index
  #added = []; // new rows that the server's total does not count yet
  #blank; // the row behind the last, which becomes one when somebody types into it
  #unsaved = new Map(); // texts by the ID of their row and the name of their column
  #wanted = [0, 0];
  #loading = false;
  #queue = Promise.resolve();
  #waiting = 0; // steps in the queue
  #epoch = 0; // what was asked for in an earlier one is outdated
  #lastId = 0;

  constructor(api) {
    super();
    this.#api = api;
    this.#blank = this.fresh();
  }

  get total() {
    return this.#total + this.#added.length;
  }

  // length counts the blank row, too.
  get length() {
    return this.total + (this.readOnly || this.view.only ? 0 : 1);
  }

  // stamp changes with the branch and with every draft.
  get stamp() {
    return this.#stamp;
  }

  get isSaving() {
    return this.#waiting > 0;
  }

  // at returns the row of an index, and nothing if that is not here yet.
  at(index) {
    if (index < this.#total) return this.#rows.get(index);
    return index < this.length ? (this.#added[index - this.#total] ?? this.#blank) : undefined;
  }

  // indexOf returns the place of a row that is here, or -1.
  indexOf(id) {
    for (const [index, row] of this.#rows) if (row.id === id) return index;
    const at = [...this.#added, this.#blank].findIndex((row) => row.id === id);
    return at < 0 ? -1 : this.#total + at;
  }

  isBlank(row) {
    return row === this.#blank;
  }

  // text returns a cell as the table's file shows it, which may be rounded.
  text(row, column) {
    return this.unsaved(row, column) ?? (row.shown ?? row.cells)[column] ?? "";
  }

  // exact returns a cell with all its digits. Typing that text gives the same value.
  exact(row, column) {
    return this.unsaved(row, column) ?? row.exact?.[column] ?? this.text(row, column);
  }

  // checked returns whether the check box of a cell is ticked, and nothing if the cell has none.
  checked(row, column) {
    const state = this.columns[column].checkbox?.indexOf(this.text(row, column));
    return state >= 0 ? state === 1 : undefined;
  }

  unsaved(row, column) {
    return this.#unsaved.get(`${row.id} ${this.columns[column].name}`);
  }

  // show asks for another view, from its first row on.
  async show(view) {
    this.#search.abort(); // which spares the server the rest of the table
    this.#search = new AbortController();
    this.view = view;
    this.busy = true;
    this.#wanted = [0, 0];
    this.#epoch++;
    this.#tell("change");
    await this.#queue;
    await this.refresh();
  }

  // want says which rows somebody looks at.
  want(first, last) {
    if (!this.busy) this.#wanted = [first, last];
    this.#loadWanted();
  }

  // range returns the rows from first to last, and new ones where the table ends before.
  async range(first, last) {
    const sight = this.#sight;
    for (let index = first; index <= last && index < this.#total; index++) {
      if (this.#rows.has(index)) continue;
      const part = await this.#api.rows(this.#shown, index, Math.min(MOST, last - index + 1));

      // Places from two moments must not be mixed: a paste would go into other rows, or add some.
      const isSame = sight === this.#sight && part.block === this.#block && part.total === this.#total;
      if (!isSame) throw new Refusal({ message: "the table has just changed", hint: "try again" });
      this.#keep(part, index);
    }
    return Array.from({ length: last - first + 1 }, (_, i) => this.at(first + i) ?? this.fresh());
  }

  // watch follows what others do, for as long as the page is open.
  async watch() {
    for (;;) {
      await pause(POLL_MS);
      if (document.hidden || this.isSaving || this.busy) continue;
      try {
        const stamp = await this.#api.stamp();
        this.#setOffline(false);
        if (stamp !== this.#stamp) await this.refresh();
      } catch {
        this.#setOffline(true);
      }
    }
  }

  // refresh asks again for the rows that somebody looks at, and forgets the others.
  async refresh() {
    const epoch = ++this.#epoch;
    const from = Math.max(0, this.#wanted[0] - PAGE / 2);
    let part;
    try {
      part = await this.#api.rows(this.view, from, Math.min(MOST, this.#wanted[1] - from + PAGE), this.#search.signal);
    } catch (error) {
      if (epoch === this.#epoch) this.#failed(error);
    }
    if (epoch !== this.#epoch || this.isSaving) return; // the last step asks again

    const isNewView = this.busy && !!part;
    this.busy = false;
    if (part) this.#replace(part, from);
    else this.view = this.#shown;
    this.#tell("change", { isNewView });
  }

  // edit shows edits at once, and stores them behind those before. Each is { do, row, column, text }, with a row of
  // this sheet and the index of a column, and has formatted if a person wrote the text. It returns whether they were taken.
  edit(edits) {
    const sent = edits.map(({ row, column, ...rest }) => ({ ...rest, row: row.id, at: row.block, column: this.columns[column]?.name }));
    for (const { row } of edits) this.#adopt(row);
    for (const e of sent) if (e.do === "set" && e.column) this.#unsaved.set(`${e.row} ${e.column}`, e.text);

    return this.step(async () => {
      const undo = await this.#store(sent);
      if (undo.length === 0) return;
      this.done.push(undo);
      this.undone = [];
    });
  }

  // undo takes the last step back, or with again the last undo. It returns the first edit that it has made.
  async undo(again = false) {
    let edits;
    await this.step(async () => {
      const [from, to] = again ? [this.undone, this.done] : [this.done, this.undone];
      if ((edits = from.pop())) to.push(await this.#store(edits));
    });
    return edits?.[0];
  }

  forgetSteps() {
    this.done = [];
    this.undone = [];
  }

  // step runs work when all before it is done, and returns whether it has succeeded.
  async step(work, failed = (error) => this.#tell("trouble", error)) {
    this.#waiting++;
    this.#epoch++;
    this.#tell("change");

    this.#queue = this.#queue.then(work).then(() => true, (error) => (failed(error), false));
    const succeeded = await this.#queue;
    if (--this.#waiting === 0) await this.refresh();
    return succeeded;
  }

  // #store tries until the server answers: nothing that was typed is lost, and the same edits twice do no harm.
  async #store(edits) {
    for (;;) {
      try {
        const undo = await this.#api.edit(edits);
        this.#setOffline(false);
        return undo;
      } catch (error) {
        if (error instanceof Refusal) throw error;
        this.#setOffline(true);
        await pause(POLL_MS);
      }
    }
  }

  // fresh returns a row that an edit can add. IDs ascend, and the server orders new rows by them.
  fresh() {
    this.#lastId = Math.max(this.#lastId + 1, Date.now() * 1000 + Math.floor(Math.random() * 1000));
    return { id: `new-${this.#lastId}`, cells: [], kind: "added", isLocal: true };
  }

  #adopt(row) {
    if (!row.isLocal) return;
    row.isLocal = false;
    this.#added.push(row);
    this.#blank = this.fresh();
  }

  #replace(part, from) {
    Object.assign(this, { columns: part.columns ?? [], pending: part.pending, conflicts: part.conflicts, readOnly: part.read_only });
    this.proposes = !!part.proposes;
    this.#shown = this.view;
    this.#stamp = part.stamp;
    this.#total = part.total;
    this.#added = [];
    this.#unsaved.clear();
    this.#block = part.block;
    this.#forget();
    this.#keep(part, from);
  }

  #forget() {
    this.#rows.clear();
    this.#sight++;
  }

  // Each row remembers its block, so that an edit says what its author has seen.
  #keep(part, from) {
    part.rows.forEach((row, i) => this.#rows.set(from + i, { ...row, block: part.block }));
  }

  // #loadWanted has one request on its way at a time, so that dragging the scroll bar asks only for where it stops.
  async #loadWanted() {
    if (this.#loading || this.busy || this.offline) return;
    const last = Math.min(this.#wanted[1] + PAGE / 4, this.#total - 1);
    let from = Math.max(0, this.#wanted[0] - PAGE / 4);
    while (from <= last && this.#rows.has(from)) from++;
    if (from > last) return;

    from -= from % PAGE;
    const epoch = this.#epoch;
    this.#loading = true;
    const part = await this.#api.rows(this.view, from, 2 * PAGE).catch(() => this.#setOffline(true));
    const isCurrent = part && epoch === this.#epoch;
    if (isCurrent && part.stamp !== this.#stamp && !this.isSaving) {
      await this.refresh(); // rows may have moved
    } else if (isCurrent) {
      if (this.#rows.size > KEPT) this.#forget();
      this.#keep(part, from);
    }
    this.#loading = false;
    if (!this.isSaving) this.#tell("change");
  }

  #failed(error) {
    if (error instanceof Refusal) this.#tell("trouble", error);
    else this.#setOffline(true);
  }

  #setOffline(offline) {
    if (this.offline === offline) return;
    this.offline = offline;
    this.#tell("change");
  }

  #tell(type, detail = {}) {
    this.dispatchEvent(new CustomEvent(type, { detail }));
  }
}
