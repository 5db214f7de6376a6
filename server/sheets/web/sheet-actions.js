// Actions on the selected cells: typing, clearing, filling, copying, pasting and undoing.

import { Refusal } from "./sheet-api.js";
import * as clipboard from "./sheet-clipboard.js";
import { counted } from "./sheet-dom.js";

const MAX_CELLS = 20_000; // the most cells that a draft accepts in one edit
const MAX_COPIED_ROWS = 20_000;

const count = (first, last) => Array.from({ length: last - first + 1 }, (_, i) => first + i);

export class Actions {
  #api;
  #rows;
  #grid;
  #alert;
  #status;

  constructor({ api, rows, grid, alert, status }) {
    this.#api = api;
    this.#rows = rows;
    this.#grid = grid;
    this.#alert = alert;
    this.#status = status;
  }

  // obstacle returns the reason why a cell cannot be edited, or undefined if it can.
  obstacle(row, column) {
    if (this.#rows.readOnly) return `This table is read-only: ${this.#rows.readOnly}.`;
    if (row.kind === "deleted" || row.hidden) return "This row is deleted.";
    if (row.marks?.[column]?.cut) return "This value is too large to edit here. Change it with aergo put.";
    if (this.#isFormula(row, column)) return `${this.#rows.columns[column].name} is computed by a formula. To change the formula, edit the workbook.`;
  }

  // type stores a text in a cell. If the cell has a merge conflict, the text resolves it immediately instead.
  // In a counter, a text with a sign is added to began, the text that the cell had. failed gets a refusal.
  type(row, column, text, { began = "", failed } = {}) {
    const { name, counter } = this.#rows.columns[column];
    if (counter) text = (/^\s*[+-]/.test(text) ? (began || "0") + text.trim() : text).replace(/^\s*=/, "");
    if (row.marks?.[column]?.open) return this.decide({ row: row.id, at: row.block, column: name, text, formatted: true }, failed);
    return this.#rows.edit([{ do: "set", row, column, text, formatted: true }], failed);
  }

  // toggle ticks the selected check boxes, or clears them if the one at the cursor is ticked. It returns false if the
  // cursor is not on a check box.
  toggle() {
    const { columns } = this.#rows;
    const [row, { column }] = [this.#rows.at(this.#grid.cursor.row), this.#grid.cursor];
    if (!row || !columns[column].checkbox || row.marks?.[column]?.open || row.marks?.[column]?.clash) return false;

    const state = this.#rows.checked(row, column) ? 0 : 1;
    this.#fill(this.#grid.selection, (row, column) => (this.#isSkipped(row, column) ? undefined : columns[column].checkbox?.[state]));
    return true;
  }

  async decide(decision, failed) {
    let block;
    const succeeded = await this.#rows.step(async () => ({ block } = await this.#api.decide(decision)), failed);
    if (succeeded) this.#status.announce("Resolved the conflict.", this.#api.page("block", { rev: block }));
    return succeeded;
  }

  // clear empties the selected cells, or deletes the rows if whole rows are selected.
  clear() {
    if (this.#grid.wholeRows) return this.deleteRows();
    return this.#fill(this.#grid.selection, (row, column) => (this.#isSkipped(row, column) ? undefined : ""));
  }

  fillDown() {
    return this.#fill(this.#grid.selection, (row, column, rows) =>
      this.#isSkipped(row, column) || rows[0].marks?.[column]?.cut ? undefined : this.#rows.exact(rows[0], column),
    );
  }

  // deleteRows deletes the selected rows, or restores them if all of them are deleted already.
  deleteRows() {
    const { top, bottom } = this.#grid.selection;
    return this.#edit(bottom - top + 1, async () => {
      const rows = (await this.#rows.range(top, bottom)).filter((row) => !this.#rows.isBlank(row) && !row.hidden);
      const verb = rows.every((row) => row.kind === "deleted") ? "restore" : "delete";
      return rows.map((row) => ({ do: verb, row }));
    });
  }

  // paste puts cells at the cursor, and adds rows past the end of the table. A single pasted cell fills the selection.
  // Unless isExact is set, a cell that already displays the pasted text is left unchanged, since that text may be
  // rounded.
  async paste(text, isExact = false) {
    const cells = clipboard.parse(text);
    const width = cells.reduce((widest, row) => Math.max(widest, row.length), 0);
    const isSingle = cells.length === 1 && width === 1;
    const { top, left } = this.#grid.selection;
    const area = isSingle ? this.#grid.selection : { top, left, bottom: top + cells.length - 1, right: left + width - 1 };

    const room = this.#rows.columns.length - left;
    if (width > room) return this.#alert.show(`Cannot paste ${width} columns here: there is room for ${room}.`);
    const textOf = (row, column, _, i) => {
      const pasted = isSingle ? cells[0][0] : cells[i][column - left];
      return isExact || pasted !== this.#rows.text(row, column) ? pasted : undefined;
    };
    if (!(await this.#fill(area, textOf))) return;

    this.#grid.moveTo(top, left, { reveal: false });
    this.#grid.moveTo(area.bottom, area.right, { extend: true, reveal: false });
  }

  // copy puts the selected cells into the clipboard data of an event, and returns true if it did. If some rows are not
  // loaded, it loads them and copies again.
  copy(data) {
    const { top, bottom: selected, left, right } = this.#grid.selection;
    const bottom = Math.min(selected, this.#rows.total - 1);
    if (bottom - top >= MAX_COPIED_ROWS) return this.#alert.show(`You can copy at most ${counted(MAX_COPIED_ROWS, "row")}. Download the table to get them all.`);

    const rows = count(top, bottom).map((index) => this.#rows.at(index));
    if (rows.includes(undefined)) return void this.#copyLater(top, bottom);
    if (rows.some((row) => count(left, right).some((column) => row.marks?.[column]?.cut))) {
      return this.#alert.show("A selected value is too large to copy. Download the table to get it.");
    }

    const each = (fn) => rows.map((row) => count(left, right).map((column) => (this.#rows.formula(row, column) === "outdated" ? "" : fn(row, column))));
    const cells = each((row, column) => this.#rows.text(row, column));
    const values = each((row, column) => this.#rows.unsaved(row, column) ?? row.cells[column] ?? "");
    data.setData("text/plain", clipboard.plain(cells));
    data.setData("text/html", clipboard.html(cells, values, this.#rows.columns.slice(left)));
    data.setData(clipboard.EXACT, clipboard.plain(each((row, column) => this.#rows.exact(row, column))));
    return true;
  }

  async undo(again) {
    const edit = await this.#rows.undo(again);
    const index = this.#rows.indexOf(edit?.row);
    const column = this.#rows.columns.findIndex(({ name }) => name === edit?.column);
    if (index >= 0) this.#grid.moveTo(index, column < 0 ? this.#grid.cursor.column : column);
  }

  // #copyLater loads the rows and repeats the copy. That may fail, since browsers allow copying only shortly after a
  // key press.
  async #copyLater(top, bottom) {
    try {
      await this.#rows.range(top, bottom);
      if (!document.execCommand("copy")) this.#alert.show("The rows have loaded. Copy them again.");
    } catch (error) {
      this.#alert.show(error.message);
    }
  }

  // #isFormula reports whether a formula fills the cell. A conflict there must still be resolved.
  #isFormula(row, column) {
    return !!this.#rows.formula(row, column) && !row.marks?.[column]?.open;
  }

  // #isSkipped reports whether clearing or filling a range skips the cell.
  #isSkipped(row, column) {
    const isKey = this.#rows.columns[column].key && row.kind !== "added";
    return isKey || !!this.obstacle(row, column) || this.#rows.isBlank(row);
  }

  // #fill sets each cell of an area to the text that textOf returns for it. It skips cells for which textOf returns
  // undefined.
  #fill({ top, bottom, left, right }, textOf) {
    return this.#edit((bottom - top + 1) * (right - left + 1), async () => {
      const rows = await this.#rows.range(top, bottom);
      const edits = rows.flatMap((row, i) => count(left, right).map((column) => ({ do: "set", row, column, text: textOf(row, column, rows, i), formatted: true })));
      const changes = edits.filter(({ row, column, text }) => text !== undefined && text !== this.#rows.exact(row, column) && (right === left || !this.#isFormula(row, column)));

      const obstacle = changes.map(({ row, column }) => this.obstacle(row, column)).find(Boolean);
      if (right > left && changes.some(({ row, column }) => this.#rows.columns[column].key && row.kind !== "added")) {
        throw new Refusal({ message: "The pasted rows have other keys than these rows", hint: "paste new rows into the last line" });
      }
      if (obstacle) throw new Refusal({ message: obstacle.slice(0, -1) });
      return changes;
    });
  }

  async #edit(size, makeEdits) {
    if (this.#rows.readOnly) return this.#alert.show(this.obstacle());
    if (size > MAX_CELLS) return this.#alert.show(`You can change at most ${counted(MAX_CELLS, "cell")} at once. For more, use aergo sql or aergo import.`);

    this.#alert.hide();
    try {
      const edits = await makeEdits();
      return edits.length === 0 || (await this.#rows.edit(edits));
    } catch (error) {
      this.#alert.show(error.message);
    }
  }
}
