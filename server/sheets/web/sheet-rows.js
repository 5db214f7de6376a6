// The data of a sheet: the rows that the server has sent, overlaid with local edits that are not stored yet. Rows
// dispatches a "change" event after each change, and a "trouble" event with each error that the user must see.

import { Refusal } from "./sheet-api.js";

const PAGE_ROWS = 100; // rows are requested in pages of this size while the user scrolls
const MAX_REQUEST_ROWS = 1000; // the server's limit
const MAX_CACHED_ROWS = 30_000;
const MAX_HELD_ROWS = 50; // they are part of each request's URL
const POLL_MS = 2000;

const pause = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

export class Rows extends EventTarget {
  columns = [];
  pending = []; // for each person, the number of rows in their draft
  conflicts = 0;
  readOnly = "the table is still loading";
  proposes = false; // whether a commit opens a proposal
  view = {}; // search, filter and order, as parameters of the route "sheet"
  busy = false; // whether another view is loading
  calculating = false; // whether the server is still computing formulas
  offline = false;
  table; // the present name of the table
  undone = [];
  done = []; // for each step, the edits that undo it

  #api;
  #stamp;
  #block; // the block from which the cached rows were read
  #cacheGeneration = 0; // rises whenever the cached rows are dropped
  #loadedView = {}; // the view to which the cached rows belong
  #search = new AbortController();
  #total = 0;
  #rows = new Map(); // the cached rows, by index
  #added = []; // new rows that the server's total does not count yet
  #blank; // the empty row after the last one; typing into it adds a row
  #unsaved = new Map(); // texts that are not stored yet, by row ID and column name
  #news = new Set(); // the cells that other people have changed in view, named like those of #unsaved
  #bad = new Map(); // by row ID: the cells for which the last commit was refused
  #wanted = [0, 0];
  #loading = false;
  #isLockedOut = false;
  #queue = Promise.resolve();
  #waiting = 0; // the number of steps in the queue
  #epoch = 0; // responses to requests from an earlier epoch are outdated, and are dropped
  #lastId = 0;

  constructor(api) {
    super();
    this.#api = api;
    this.#blank = this.fresh();
  }

  get total() {
    return this.#total + this.#added.length;
  }

  // length is the number of rows to draw, including the blank row.
  get length() {
    return this.total + (this.readOnly || this.view.only ? 0 : 1);
  }

  // stamp is a token that changes whenever the branch or any draft changes.
  get stamp() {
    return this.#stamp;
  }

  // block is the version of the table that the rows show.
  get block() {
    return this.#block;
  }

  get isSaving() {
    return this.#waiting > 0;
  }

  // at returns the row at an index, or undefined if it is not loaded.
  at(index) {
    if (index < this.#total) return this.#rows.get(index);
    return index < this.length ? (this.#added[index - this.#total] ?? this.#blank) : undefined;
  }

  // indexOf returns the index of the loaded row with the given ID, or -1.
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

  // editable returns the text with which the editing of a cell begins. In a counter a leading minus subtracts, so a
  // negative number follows an equals sign.
  editable(row, column) {
    const text = this.exact(row, column);
    return this.columns[column].counter && text.startsWith("-") ? `=${text}` : text;
  }

  // names returns the texts by which people know a row: its title, and then its key.
  names(row) {
    const texts = (kind) => this.columns.flatMap((about, column) => (about[kind] ? this.text(row, column) : []));
    return [...texts("title"), ...texts("key")].filter(Boolean);
  }

  // referred returns the title of the row that a cell refers to, if that is known.
  referred(row, column) {
    return this.unsaved(row, column) === undefined ? row.names?.[column] : undefined;
  }

  // formula returns "saved", "computed" or "outdated" for the result of a formula, and undefined for other cells.
  formula(row, column) {
    return row.marks?.[column]?.formula ?? (this.columns[column].formula && row.kind === "added" && !row.cells.length ? "outdated" : undefined);
  }

  isNews(row, column) {
    return this.#news.has(`${row.id} ${this.columns[column].name}`);
  }

  forgetNews() {
    this.#news.clear();
    this.#emit("change");
  }

  // markBad marks the cells that break rules, until they are edited.
  markBad(cells) {
    this.#bad = Map.groupBy(cells.filter(({ table }) => table === this.table), ({ row }) => row);
  }

  // brokenRule returns the rule that a cell has broken, or without a column a row as a whole.
  brokenRule(row, column) {
    return row.kind && this.#bad.get(row.id)?.find((cell) => cell.column === this.columns[column]?.name)?.reason;
  }

  // checked reports whether the check box of a cell is ticked. It returns undefined if the cell has no check box.
  checked(row, column) {
    const state = this.columns[column].checkbox?.indexOf(this.text(row, column));
    return state >= 0 ? state === 1 : undefined;
  }

  unsaved(row, column) {
    return this.#unsaved.get(`${row.id} ${this.columns[column].name}`);
  }

  // show switches to another view, and loads its first rows.
  async show(view) {
    this.#search.abort(); // the server can stop scanning for the previous view
    this.#search = new AbortController();
    this.view = view;
    this.#api.held = [];
    this.busy = true;
    this.#wanted = [0, 0];
    this.#epoch++;
    this.#emit("change");
    await this.#queue;
    await this.refresh();
  }

  // want records which rows are visible, and loads the missing ones.
  want(first, last) {
    if (!this.busy) this.#wanted = [first, last];
    this.#loadWanted();
  }

  // range returns the rows from first to last, loading them if necessary. Past the end of the table it returns new
  // rows.
  async range(first, last) {
    const sight = this.#cacheGeneration;
    for (let index = first; index <= last && index < this.#total; index++) {
      if (this.#rows.has(index)) continue;
      const part = await this.#api.rows(this.#loadedView, index, Math.min(MAX_REQUEST_ROWS, last - index + 1));

      // Indexes from two versions of the table must not be mixed: a paste would go into the wrong rows, or add rows.
      const isSame = sight === this.#cacheGeneration && part.block === this.#block && part.total === this.#total;
      if (!isSame) throw new Refusal({ message: "the table has just changed", hint: "try again" });
      this.#cacheRows(part, index);
    }
    return Array.from({ length: last - first + 1 }, (_, i) => this.at(first + i) ?? this.fresh());
  }

  // watch polls for other people's changes for as long as the page is open.
  async watch() {
    for (;;) {
      await pause(POLL_MS);
      if (document.hidden || this.isSaving || this.busy) continue;
      try {
        const stamp = await this.#api.stamp();
        const wasOffline = this.offline;
        this.#setOffline(false);
        if (stamp !== this.#stamp || wasOffline) await this.refresh();
      } catch (error) {
        if (error.isLockedOut) this.#reportError(error);
        else this.#setOffline(true);
      }
    }
  }

  // refresh reloads the visible rows, and drops all other cached rows.
  async refresh() {
    const epoch = ++this.#epoch;
    const from = Math.max(0, this.#wanted[0] - PAGE_ROWS / 2);
    let part;
    try {
      part = await this.#api.rows(this.view, from, Math.min(MAX_REQUEST_ROWS, this.#wanted[1] - from + PAGE_ROWS), this.#search.signal);
    } catch (error) {
      if (epoch === this.#epoch) this.#reportError(error);
    }
    if (epoch !== this.#epoch || this.isSaving) return; // a newer request, or the last queued step, refreshes again

    const isNewView = this.busy && !!part;
    this.busy = false;
    if (part) this.#replace(part, from);
    else this.view = this.#loadedView;
    this.#emit("change", { isNewView });
    if (part?.calculating) this.refresh(); // the server waits for the results before it answers
  }

  // edit displays edits immediately, and queues them for storing. Each edit is { do, row, column, text }, with a row of
  // this sheet and a column index, and has formatted set if a person typed the text. The result reports whether the
  // server accepted the edits. If not, failed gets the error. A new row without a key gets the next number.
  edit(edits, failed) {
    const sent = edits.map(({ row, column, ...rest }) => ({ ...rest, row: row.id, at: row.block, column: this.columns[column]?.name }));
    const added = this.columns.some(({ next }) => next) ? new Set(edits.map(({ row }) => row).filter((row) => row.isLocal)) : [];
    for (const row of added) sent.push({ do: "number", row: row.id });
    for (const { row } of edits) this.#adopt(row);
    for (const e of sent) this.#bad.set(e.row, this.#bad.get(e.row)?.filter(({ column }) => column && e.column && column !== e.column));
    for (const e of sent) if (e.do === "set" && e.column) this.#unsaved.set(`${e.row} ${e.column}`, e.text);

    return this.step(async () => this.remember(await this.#store(sent)), failed);
  }

  // remember records the edits that undo a step.
  remember(undo) {
    if (undo.length === 0) return;
    this.done.push(undo);
    this.undone = [];
  }

  // holdInPlace runs a commit, and keeps the user's rows around the visible ones where they are. Otherwise a new row
  // would jump to its place in the order, and an edited one could leave the filter. Another view releases them.
  async holdInPlace(commit) {
    const from = Math.max(0, this.#wanted[0] - PAGE_ROWS / 2);
    const { rows } = await this.#api.rows(this.view, from, Math.min(MAX_REQUEST_ROWS, this.#wanted[1] - from + PAGE_ROWS));
    const result = await commit();

    const isArranged = this.view.sort || this.view.filter || this.view.search;
    const wasHeld = new Set(this.#api.held.map(({ row }) => row));
    const kept = rows.filter(({ kind }) => kind !== "deleted").map((row, i) => ({ row, position: from + i }));
    const held = kept.filter(({ row }) => row.new_id || wasHeld.has(row.id) || (row.kind === "changed" && isArranged));
    this.#api.held = held.slice(-MAX_HELD_ROWS).map(({ row, position }) => ({ row: row.new_id ?? row.id, position }));
    return result;
  }

  // undo reverts the last step, or redoes the last undone step if again is set. It returns the first edit that it
  // applied.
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

  // step runs work after all earlier steps have finished, and reports whether it succeeded.
  async step(work, failed = (error) => this.#emit("trouble", error)) {
    this.#waiting++;
    this.#epoch++;
    this.#emit("change");

    this.#queue = this.#queue.then(work).then(() => true, (error) => (failed(error), false));
    const succeeded = await this.#queue;
    if (--this.#waiting === 0) await this.refresh();
    return succeeded;
  }

  // #store sends edits, and retries until the server answers, so that no typed text is lost. Applying the same edits
  // twice is harmless.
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

  // fresh returns a new, empty row that an edit can add to the table. IDs ascend, and the server orders new rows by
  // them.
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

  // #findNews notes the loaded cells that another version shows differently, although the user has not edited them.
  #findNews(part) {
    if (part.block === this.#block || part.columns?.length !== this.columns.length) return;
    const known = new Map([...this.#rows.values()].map((row) => [row.id, row]));
    for (const row of part.rows) {
      const old = known.get(row.id);
      if (!old || old.kind || row.kind) continue;
      const isNews = (i) => row.cells[i] !== old.cells[i] && this.unsaved(row, i) === undefined && !old.marks?.[i]?.open && !row.marks?.[i]?.formula;
      part.columns.forEach(({ name }, i) => isNews(i) && this.#news.add(`${row.id} ${name}`));
    }
  }

  #replace(part, from) {
    this.#findNews(part);
    this.#isLockedOut = false;
    this.calculating = !!part.calculating;
    Object.assign(this, { columns: part.columns ?? [], pending: part.pending, conflicts: part.conflicts, readOnly: part.read_only });
    this.proposes = !!part.proposes;
    this.table = part.table;
    this.#api.tableId = part.table_id;
    this.#loadedView = this.view;
    this.#stamp = part.stamp;
    this.#total = part.total;
    this.#added = [];
    this.#unsaved.clear();
    this.#block = part.block;
    this.#clearCache();
    this.#cacheRows(part, from);
  }

  #clearCache() {
    this.#rows.clear();
    this.#cacheGeneration++;
  }

  // #cacheRows caches the rows of a response. Each row records its block, so that an edit can tell the server which version
  // the user saw.
  #cacheRows(part, from) {
    part.rows.forEach((row, i) => this.#rows.set(from + i, { ...row, block: part.block }));
  }

  // #loadWanted loads the visible rows that are missing. Only one request is in flight at a time, so that dragging the
  // scroll bar does not request every page that it passes.
  async #loadWanted() {
    if (this.#loading || this.busy || this.offline || this.#isLockedOut) return;
    const last = Math.min(this.#wanted[1] + PAGE_ROWS / 4, this.#total - 1);
    let from = Math.max(0, this.#wanted[0] - PAGE_ROWS / 4);
    while (from <= last && this.#rows.has(from)) from++;
    if (from > last) return;

    from -= from % PAGE_ROWS;
    const epoch = this.#epoch;
    this.#loading = true;
    const part = await this.#api.rows(this.view, from, 2 * PAGE_ROWS).catch((error) => (error.isLockedOut ? this.#reportError(error) : this.#setOffline(true)));
    const isCurrent = part && epoch === this.#epoch;
    if (isCurrent && part.stamp !== this.#stamp && !this.isSaving) {
      await this.refresh(); // rows may have moved
    } else if (isCurrent) {
      if (this.#rows.size > MAX_CACHED_ROWS) this.#clearCache();
      this.#cacheRows(part, from);
    }
    this.#loading = false;
    if (!this.isSaving) this.#emit("change");
  }

  #reportError(error) {
    if (error.isLockedOut) return this.#lockOut(error);
    if (error instanceof Refusal) this.#emit("trouble", error);
    else this.#setOffline(true);
  }

  // #lockOut ends the editing for a user who has lost their access, and says so once.
  #lockOut(error) {
    if (this.#isLockedOut) return;
    this.#isLockedOut = true;
    Object.assign(this, { readOnly: error.reason, offline: false, pending: [] });
    this.#stamp = undefined; // the rows are loaded again if the access comes back
    this.#unsaved.clear();
    this.#emit("trouble", { message: `${error.reason[0].toUpperCase()}${error.reason.slice(1)}. Your edits can no longer be saved or committed.` });
    this.#emit("change");
  }

  #setOffline(offline) {
    if (this.offline === offline) return;
    this.offline = offline;
    this.#emit("change");
  }

  #emit(type, detail = {}) {
    this.dispatchEvent(new CustomEvent(type, { detail }));
  }
}
