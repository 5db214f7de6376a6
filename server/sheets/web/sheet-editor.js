// The text field in which the user edits a cell.

import { EXACT, parse } from "./sheet-clipboard.js";
import { byId } from "./sheet-dom.js";
import { Picker } from "./sheet-picker.js";

const ARROWS = { ArrowUp: [-1, 0], ArrowDown: [1, 0], ArrowLeft: [0, -1], ArrowRight: [0, 1] };

export class Editor {
  #field;
  #parts;
  #picker;
  #open; // while editing: the row as the user saw it, the column, and the initial text
  #tabbedFrom; // where a run of Tab presses began; Enter returns to that column

  constructor(field, parts) {
    this.#field = field;
    this.#parts = parts;
    this.#picker = new Picker(byId("picker"), parts, () => this.#place());

    field.addEventListener("keydown", (event) => this.#key(event));
    field.addEventListener("input", () => (this.#place(), this.#picker.update()));
    field.addEventListener("blur", () => document.hasFocus() && this.close());
    field.addEventListener("paste", (event) => this.#paste(event));
    parts.grid.addEventListener("draw", () => this.#open && this.#place());
  }

  get isOpen() {
    return !!this.#open;
  }

  // open starts editing the cell at the cursor. If text is given, it replaces the cell's content, and the arrow keys
  // leave the cell, as in a spreadsheet.
  open(text) {
    const { rows, grid, actions, alert } = this.#parts;
    const [row, column] = [rows.at(grid.cursor.row), grid.cursor.column];
    if (!row) return;
    const obstacle = actions.obstacle(row, column);
    if (obstacle) return alert.show(obstacle);

    const field = this.#field;
    field.value = rows.editable(row, column);
    this.#open = { row, column, began: field.value, arrowsLeave: text !== undefined };
    field.value = text ?? field.value;
    field.setAttribute("aria-label", rows.columns[column].name);
    field.hidden = false;

    grid.moveTo(grid.cursor.row, column);
    field.focus({ preventScroll: true });
    field.setSelectionRange(field.value.length, field.value.length);
    this.#picker.open(field, row, column, (chosen) => ((field.value = chosen), this.close()));
  }

  // close ends editing, and stores the typed text unless keep is false.
  async close(keep = true) {
    if (!this.#open) return;
    const { rows, grid, actions, alert } = this.#parts;
    const [{ row, column, began }, text] = [this.#open, this.#field.value];
    this.#open = undefined;
    this.#picker.close();
    if (document.activeElement === this.#field) grid.focus();
    this.#field.hidden = true;
    grid.draw();

    const shown = alert.shown;
    if (!keep || text === began) return;
    if (await actions.type(row, column, text, { began })) return alert.hide(shown);

    // The text was refused. Reopen the editor with it, unless the user has moved on to something else.
    if (this.#open || rows.isSaving || document.activeElement !== grid.element) return;
    const index = rows.indexOf(row.id);
    if (index < 0 && row.kind !== "added") return;
    grid.moveTo(index < 0 ? rows.length - 1 : index, column);
    this.open(text);
    this.#field.select();
  }

  // tab moves to the next or the previous cell, wrapping at the ends of rows. It returns false at either end of the
  // sheet.
  tab(back) {
    const { rows, grid } = this.#parts;
    const width = rows.columns.length;
    const next = grid.cursor.row * width + grid.cursor.column + (back ? -1 : 1);
    if (next < 0 || next >= rows.length * width) return false;

    const row = Math.floor(next / width);
    const column = row === grid.cursor.row ? (this.#runStart() ?? grid.cursor.column) : next % width;
    grid.moveTo(row, next % width);
    this.#tabbedFrom = { row, column, to: next % width };
    return true;
  }

  #key(event) {
    const { grid, alert } = this.#parts;
    const arrow = this.#open.arrowsLeave && !event.shiftKey && ARROWS[event.key];
    if (event.isComposing) return;
    if (this.#picker.key(event)) return event.preventDefault();
    if (event.key === "Enter" || event.key === "Tab") this.#field.value = this.#picker.chosen ?? this.#field.value;

    if (event.key === "Enter" && (event.altKey || event.shiftKey)) {
      document.execCommand("insertText", false, "\n");
    } else if (event.key === "Enter") {
      const column = this.#runStart() ?? grid.cursor.column;
      this.close();
      grid.moveTo(grid.cursor.row + 1, column);
    } else if (event.key === "Tab") {
      this.close();
      this.tab(event.shiftKey);
    } else if (event.key === "Escape") {
      this.close(false);
      alert.hide();
    } else if (event.key === "F2") {
      this.#open.arrowsLeave = false;
    } else if (arrow) {
      this.close();
      grid.moveTo(grid.cursor.row + arrow[0], grid.cursor.column + arrow[1]);
    } else {
      return;
    }
    event.preventDefault();
  }

  // #runStart returns the column in which the current run of Tab presses began, or undefined if the cursor did not get
  // to its cell by Tab.
  #runStart() {
    const [run, { cursor }] = [this.#tabbedFrom, this.#parts.grid];
    return run?.row === cursor.row && run.to === cursor.column ? run.column : undefined;
  }

  // #paste passes tab-separated cells on to the sheet, since a phone can paste only into a text field.
  #paste(event) {
    const exact = event.clipboardData.getData(EXACT);
    const text = exact || event.clipboardData.getData("text/plain");
    if (!text.includes("\t")) return this.#pasteCell(event, text, !!exact);
    event.preventDefault();
    event.stopPropagation();
    this.close(false);
    this.#parts.actions.paste(text, !!exact);
  }

  // #pasteCell pastes a single cell without the line break that spreadsheets append to it.
  #pasteCell(event, text, isExact) {
    const rows = parse(text);
    if (rows.length > 1 || !(isExact || text.endsWith("\n"))) return;
    event.preventDefault();
    document.execCommand("insertText", false, rows[0][0]);
  }

  #place() {
    const { grid } = this.#parts;
    grid.place(this.#field, grid.cursor);
    this.#field.style.height = "0";
    this.#field.style.height = `${this.#field.scrollHeight + 4}px`;
    if (!byId("picker").hidden) grid.place(byId("picker"), grid.cursor, true);
  }
}
