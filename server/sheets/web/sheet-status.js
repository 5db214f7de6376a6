// The status around the grid: counts, the buttons that depend on them, and a line that describes the cell at the
// cursor.

import { byId, counted, make } from "./sheet-dom.js";

const describeDraft = ({ mine, name, rows }) => `${counted(rows, "row")} edited by ${mine ? "you" : name}`;

export class Status {
  #parts;
  #announcedAt; // the cursor at the last announcement, which replaces the cell's description until the cursor moves

  constructor(parts) {
    this.#parts = parts;
    parts.grid.addEventListener("draw", () => this.#draw());
    parts.rows.addEventListener("change", () => this.#drawProgress());
  }

  announce(text, address) {
    const link = make("a", "View");
    link.href = address;
    byId("about").replaceChildren(text, address ? link : "");
    this.#announcedAt = JSON.stringify(this.#parts.grid.cursor);
  }

  #drawProgress() {
    const { offline, busy, isSaving, calculating, columns } = this.#parts.rows;
    const isWaiting = offline && columns.length === 0;
    const text = isWaiting ? "Waiting for the server…" : busy ? "Loading…" : isSaving ? "Saving…" : calculating ? "Computing formulas…" : "";
    byId("loading").hidden = !text;
    if (text) byId("loading").textContent = text;
  }

  #draw() {
    const { rows, grid } = this.#parts;
    const row = rows.at(grid.cursor.row);
    byId("sheet").classList.toggle("editable", !rows.readOnly);
    byId("sheet").dataset.state = rows.isSaving || rows.busy || rows.calculating ? "working" : "ready";
    byId("undo").disabled = rows.done.length === 0;
    byId("redo").disabled = rows.undone.length === 0;
    byId("delete").textContent = row?.kind === "deleted" ? "Restore row" : "Delete row";
    byId("delete").dataset.short = row?.kind === "deleted" ? "Restore" : "− Row";
    byId("count").textContent = counted(rows.total, "row") + (rows.view.search || rows.view.filter || rows.view.only ? " found" : "");

    const mine = rows.pending.find((each) => each.mine);
    const verb = rows.proposes ? "Propose" : "Commit";
    byId("review").textContent = mine ? `${rows.readOnly ? "Save" : verb} ${counted(mine.rows, "row")}` : verb;
    byId("review").classList.toggle("edits", !mine); // a draft can be saved as a file by someone who may no longer edit
    this.#chip("conflicts", rows.conflicts > 0, counted(rows.conflicts, "conflict"));
    this.#chip("pending", rows.pending.length > 0, rows.pending.map(describeDraft).join("; ") || "No uncommitted edits");
    const leftOut = byId("left-out");
    if (leftOut) {
      leftOut.hidden = rows.pending.length === 0;
      leftOut.textContent = `A download leaves out ${mine ? "your" : "the"} uncommitted edits.`;
    }

    if (this.#announcedAt !== JSON.stringify(grid.cursor) || rows.offline) {
      const text = this.#about(row, grid.cursor.column);
      if (byId("about").textContent !== text) byId("about").textContent = text;
      this.#announcedAt = undefined;
    }
  }

  #chip(only, hasAny, text) {
    const [chip, isPressed] = [byId(`only-${only}`), this.#parts.rows.view.only === only];
    chip.hidden = !hasAny && !isPressed;
    chip.textContent = text;
    chip.setAttribute("aria-pressed", isPressed);
  }

  #about(row, column) {
    const { rows } = this.#parts;
    if (rows.offline) return rows.isSaving ? "Not saved yet: the server cannot be reached. Keep this page open." : "The server cannot be reached.";
    if (!row) return "";
    if (rows.isBlank(row)) return this.#parts.grid.isNarrow ? "Tap here to add a row." : "Type or paste here to add rows.";
    const counter = rows.columns[column].counter && !rows.readOnly && "This column is a counter: +5 adds 5, and concurrent edits are summed.";
    return [this.describeRow(row), this.describeCell(row, column), counter].filter(Boolean).join(" ");
  }

  describeRow(row) {
    const { readOnly, offline } = this.#parts.rows;
    const broken = this.#parts.rows.brokenRule(row);
    return [
      offline && "The server cannot be reached. Keep this page open.",
      readOnly && `Read-only: ${readOnly}.`,
      row.open && !readOnly && "Conflict: choose whether this row stays.",
      row.problem && `${row.problem[0].toUpperCase()}${row.problem.slice(1)}.`,
      broken && `Refused: ${broken}.`,
      row.removes_key && "This row's key is repeated, empty or of another type. The key was only a guess, so a commit removes it.",
      row.kind === "deleted" && "You deleted this row.",
      row.deleter && `Uncommitted deletion by ${row.deleter}.`,
    ]
      .filter(Boolean)
      .join(" ");
  }

  describeCell(row, column) {
    const { rows } = this.#parts;
    const mark = row.marks?.[column] ?? {};
    const quoted = (text) => (text ? `“${text.slice(0, 200)}”` : "empty");
    const isOutdated = mark.formula === "outdated";
    return [
      rows.brokenRule(row, column) && `Refused: ${rows.brokenRule(row, column)}.`,
      rows.referred(row, column) && `${rows.referred(row, column)}.`,
      (mark.open || mark.clash) && !rows.readOnly && "Conflict: choose a value, or type another.",
      mark.text && `This is kept as a text, since it is no ${rows.columns[column].checkbox ? "yes or no" : /^(date|time)/.test(rows.columns[column].type) ? "date or time" : "number"}.`,
      row.kind === "changed" && mark.was !== undefined && `Not committed yet; the committed value is ${quoted(mark.was_shown ?? mark.was)}.`,
      ...(mark.others ?? []).map(({ name, text, shown = text }) => `Uncommitted edit by ${name}: ${quoted(shown)}.`),
      mark.formula && !isOutdated && `Formula${rows.columns[column].formula ? `: ${rows.columns[column].formula}` : "."}`,
      isOutdated && (rows.calculating ? "Computing…" : `Outdated, and left out of sums: ${mark.why}.`),
      !isOutdated && rows.exact(row, column) !== rows.text(row, column) && `Exact value: ${rows.exact(row, column)}`,
    ]
      .filter(Boolean)
      .join(" ");
  }
}
