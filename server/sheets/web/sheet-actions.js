// What people do to the cells that they have selected.

import { Refusal } from "./sheet-api.js";
import * as clipboard from "./sheet-clipboard.js";

const MOST_CELLS = 20_000; // that a draft takes
const MOST_COPIED = 20_000; // rows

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

  // obstacle says why a cell cannot be typed into, and nothing if it can.
  obstacle(row, column) {
    if (this.#rows.readOnly) return `This sheet is for reading: ${this.#rows.readOnly}.`;
    if (row.kind === "deleted" || row.hidden) return "This row is deleted.";
    if (row.marks?.[column]?.cut) return "This cell holds more than a sheet shows. aergo put changes it.";
    if (this.#rows.columns[column].key && row.kind !== "added") return "The key of a row stays as it is. Add a row with the new key, and delete this one.";
  }

  // type stores a text. In a cell that a merge has left open it decides at once.
  type(row, column, text) {
    if (row.marks?.[column]?.open) return this.decide({ row: row.id, column: this.#rows.columns[column].name, text });
    return this.#rows.edit([{ do: "set", row, column, text }]);
  }

  async decide(decision) {
    let block;
    const succeeded = await this.#rows.step(async () => ({ block } = await this.#api.decide(decision)));
    if (succeeded) this.#status.announce("The decision is committed.", this.#api.page("block", { rev: block }));
    return succeeded;
  }

  // clear empties the selected cells, or deletes the rows if those are selected.
  clear() {
    if (this.#grid.wholeRows) return this.deleteRows();
    return this.#fill(this.#grid.selection, (row, column) => (this.#isFixed(row, column) ? undefined : ""));
  }

  fillDown() {
    return this.#fill(this.#grid.selection, (row, column, rows) =>
      this.#isFixed(row, column) || rows[0].marks?.[column]?.cut ? undefined : this.#rows.text(rows[0], column),
    );
  }

  // deleteRows deletes the selected rows, or brings them back if they all are deleted.
  deleteRows() {
    const { top, bottom } = this.#grid.selection;
    return this.#edit(bottom - top + 1, async () => {
      const rows = (await this.#rows.range(top, bottom)).filter((row) => !this.#rows.isBlank(row) && !row.hidden);
      const verb = rows.every((row) => row.kind === "deleted") ? "restore" : "delete";
      return rows.map((row) => ({ do: verb, row }));
    });
  }

  // paste puts cells at the cursor, and adds rows where the table ends. A single cell fills the selection.
  async paste(text) {
    const cells = clipboard.parse(text);
    const width = cells.reduce((widest, row) => Math.max(widest, row.length), 0);
    const isSingle = cells.length === 1 && width === 1;
    const { top, left } = this.#grid.selection;
    const area = isSingle ? this.#grid.selection : { top, left, bottom: top + cells.length - 1, right: left + width - 1 };

    const room = this.#rows.columns.length - left;
    if (width > room) return this.#alert.show(`The clipboard has ${width} columns, and there is room for ${room} from here on.`);
    if (!(await this.#fill(area, (row, column, _, i) => (isSingle ? cells[0][0] : cells[i][column - left])))) return;

    this.#grid.moveTo(top, left, { reveal: false });
    this.#grid.moveTo(area.bottom, area.right, { extend: true, reveal: false });
  }

  // copy fills the clipboard of an event, and returns whether it could at once.
  copy(data) {
    const { top, bottom: selected, left, right } = this.#grid.selection;
    const bottom = Math.min(selected, this.#rows.total - 1);
    if (bottom - top >= MOST_COPIED) return this.#alert.show(`A sheet copies at most ${MOST_COPIED} rows. aergo export writes them all.`);

    const rows = count(top, bottom).map((index) => this.#rows.at(index));
    if (rows.includes(undefined)) return void this.#copyLater(top, bottom);
    if (rows.some((row) => count(left, right).some((column) => row.marks?.[column]?.cut))) {
      return this.#alert.show("A selected cell holds more than a sheet shows. aergo export writes all of it.");
    }

    const cells = rows.map((row) => count(left, right).map((column) => this.#rows.text(row, column)));
    data.setData("text/plain", clipboard.plain(cells));
    data.setData("text/html", clipboard.html(cells, this.#rows.columns.slice(left)));
    return true;
  }

  async undo(again) {
    const edit = await this.#rows.undo(again);
    const index = this.#rows.indexOf(edit?.row);
    const column = this.#rows.columns.findIndex(({ name }) => name === edit?.column);
    if (index >= 0) this.#grid.moveTo(index, column < 0 ? this.#grid.cursor.column : column);
  }

  // A browser lets a page copy only shortly after a key was pressed.
  async #copyLater(top, bottom) {
    try {
      await this.#rows.range(top, bottom);
      if (!document.execCommand("copy")) this.#alert.show("The rows are here now. Copy them again.");
    } catch (error) {
      this.#alert.show(error.message);
    }
  }

  // #isFixed says whether a cell is passed over when many are emptied or filled.
  #isFixed(row, column) {
    return !!this.obstacle(row, column) || this.#rows.isBlank(row);
  }

  // #fill types into the cells of an area what a function says of each; it leaves those alone of which that says nothing.
  #fill({ top, bottom, left, right }, textOf) {
    return this.#edit((bottom - top + 1) * (right - left + 1), async () => {
      const rows = await this.#rows.range(top, bottom);
      const edits = rows.flatMap((row, i) => count(left, right).map((column) => ({ do: "set", row, column, text: textOf(row, column, rows, i) })));
      const changes = edits.filter(({ row, column, text }) => text !== undefined && text !== this.#rows.text(row, column));

      const obstacle = changes.map(({ row, column }) => this.obstacle(row, column)).find(Boolean);
      if (obstacle) throw new Refusal({ message: obstacle.slice(0, -1) });
      return changes;
    });
  }

  async #edit(size, makeEdits) {
    if (this.#rows.readOnly) return this.#alert.show(this.obstacle());
    if (size > MOST_CELLS) return this.#alert.show(`A sheet changes at most ${MOST_CELLS} cells at once. aergo sql and aergo import take more.`);

    this.#alert.hide();
    try {
      const edits = await makeEdits();
      return edits.length === 0 || (await this.#rows.edit(edits));
    } catch (error) {
      this.#alert.show(error.message);
    }
  }
}
