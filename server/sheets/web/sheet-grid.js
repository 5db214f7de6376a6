// The grid draws the visible part of a sheet, and holds the cursor and the selection. It dispatches a "draw" event
// after each redraw.

import { hasPicker } from "./sheet-picker.js";

// maxHeight returns the greatest height in pixels that browsers allow for an element; Chromium's limit is in device
// pixels. A taller table is mapped onto this height, and so scrolls faster.
const maxHeight = () => Math.min(8_000_000, Math.floor(30_000_000 / devicePixelRatio));

const OVERSCAN_ROWS = 6; // rows that are drawn above and below the visible ones
const NARROW = 600; // in a window of fewer pixels, the first column is not frozen

const clamp = (n, low, high) => Math.max(low, Math.min(n, high));
export const isNumber = (column) => column.type === "integer" || column.type === "decimal";

function element(parent, role) {
  const e = parent.appendChild(document.createElement("div"));
  e.setAttribute("role", role);
  return e;
}

function setText(e, text) {
  if (e.textContent !== text) e.textContent = text;
}

// setData sets or removes a text that the style sheet shows in a cell.
function setData(e, name, text) {
  if (text) e.dataset[name] = text;
  else delete e.dataset[name];
}

export class Grid extends EventTarget {
  cursor = { row: 0, column: 0 };
  corner = { row: 0, column: 0 }; // the corner of the selection opposite the cursor
  wholeRows = false;

  #rows;
  #scroller;
  #height; // of one row, in pixels
  #gutter = 0;
  #widths = new Map(); // in pixels, by column name
  #lefts = [];
  #frozen = 0; // the number of columns that do not scroll horizontally
  #lines = new Map(); // row elements by row index; the header has index -1
  #cursorId;

  constructor(scroller, rows) {
    super();
    this.#rows = rows;
    this.#scroller = scroller;
    this.element = scroller.querySelector("#grid");

    scroller.addEventListener("scroll", () => this.draw());
    new ResizeObserver(() => this.draw()).observe(scroller);
    rows.addEventListener("change", ({ detail }) => this.#follow(detail.isNewView));
  }

  get selection() {
    const [a, b] = [this.cursor, this.corner];
    const [left, right] = this.wholeRows ? [0, this.#rows.columns.length - 1] : [Math.min(a.column, b.column), Math.max(a.column, b.column)];
    return { top: Math.min(a.row, b.row), bottom: Math.max(a.row, b.row), left, right };
  }

  // rowsPerPage is the number of rows by which Page Down moves the cursor.
  get rowsPerPage() {
    return Math.max(1, Math.floor(this.#scroller.clientHeight / this.#height) - 2);
  }

  get isNarrow() {
    return this.#scroller.clientWidth < NARROW;
  }

  focus() {
    this.element.focus({ preventScroll: true });
  }

  // moveTo puts the cursor on a cell. With extend, it moves the opposite corner of the selection instead.
  moveTo(row, column, { extend = false, wholeRows = false, reveal = true } = {}) {
    this.corner = this.#clampCell({ row, column });
    this.wholeRows = wholeRows;
    if (!extend) this.cursor = this.corner;
    if (reveal) this.reveal(this.corner);
    this.draw();
  }

  // cellAt returns the row and column at a point in the window. The header is row -1, and the row numbers are column
  // -1.
  cellAt({ clientX, clientY }) {
    const box = this.#scroller.getBoundingClientRect();
    const [x, y] = [clientX - box.left, clientY - box.top];
    const along = x < this.#frozenWidth ? x : x + this.#scroller.scrollLeft;
    return {
      row: y < this.#height ? -1 : Math.floor((y + this.#top) / this.#height) - 1,
      column: Math.min(this.#lefts.findLastIndex((left) => left <= along), this.#rows.columns.length - 1),
    };
  }

  // place positions the element e over a cell, or below it, and keeps it inside the window.
  place(e, { row, column }, below = false) {
    const s = this.#scroller;
    const left = this.#lefts[column] + (column < this.#frozen ? s.scrollLeft : 0);
    if (!below) e.style.width = `${Math.min(Math.max(this.#width(column), 120), s.clientWidth)}px`;

    let top = this.#y(row) + (below ? this.#height + 2 : 0);
    const above = this.#y(row) - e.offsetHeight - 2;
    if (below && top + e.offsetHeight > s.scrollTop + s.clientHeight && above >= s.scrollTop) top = above;
    e.style.top = `${top}px`;
    e.style.left = `${Math.max(0, Math.min(left, s.scrollLeft + s.clientWidth - e.offsetWidth))}px`;
  }

  isDrawn(row) {
    return this.#lines.has(row);
  }

  resize(column, by) {
    this.#widths.set(this.#rows.columns[column].name, Math.max(48, this.#width(column) + by));
    this.draw();
  }

  reveal({ row, column }) {
    this.#measure();
    const s = this.#scroller;
    const [highest, lowest] = [(row + 2) * this.#height - s.clientHeight, row * this.#height];
    if (this.#top > lowest) s.scrollTop = Math.floor(lowest / this.#scrollScale);
    else if (this.#top < highest) s.scrollTop = Math.ceil(highest / this.#scrollScale);

    if (column < this.#frozen) return;
    s.scrollLeft = Math.min(Math.max(s.scrollLeft, this.#lefts[column + 1] - s.clientWidth), this.#lefts[column] - this.#frozenWidth);
  }

  draw() {
    const rows = this.#rows;
    if (rows.columns.length === 0) return;
    this.#measure();

    // Read all sizes before changing any row: a read between two changes would force the browser to recompute the
    // layout.
    const [columns, origin] = [this.#visibleColumns(), this.#y(0)];
    const first = Math.max(0, Math.floor(this.#top / this.#height) - OVERSCAN_ROWS);
    const last = Math.min(rows.length - 1, first + this.rowsPerPage + 2 + 2 * OVERSCAN_ROWS);
    for (const [index, line] of this.#lines) {
      if (index < 0 || (index >= first && index <= last)) continue;
      line.remove();
      this.#lines.delete(index);
    }

    this.#drawHead(columns);
    for (let index = last; index >= first; index--) this.#drawRow(index, columns, origin + index * this.#height);
    this.#describe();

    this.#cursorId = rows.at(this.cursor.row)?.id;
    rows.want(first, last);
    this.dispatchEvent(new Event("draw"));
  }

  // #follow keeps the cursor on the same row when rows are inserted or removed above it.
  #follow(isNewView) {
    const index = this.#rows.at(this.cursor.row)?.id === this.#cursorId ? -1 : this.#rows.indexOf(this.#cursorId);
    const by = isNewView ? -this.cursor.row : index < 0 ? 0 : index - this.cursor.row;
    this.cursor = this.#clampCell({ ...this.cursor, row: this.cursor.row + by });
    this.corner = isNewView ? this.cursor : this.#clampCell({ ...this.corner, row: this.corner.row + by });

    if (isNewView) this.#scroller.scrollTop = 0;

    // A list of edits or conflicts starts at its first marked cell, which may be far to the right.
    const marks = Object.entries((isNewView && this.#rows.view.only && this.#rows.at(0)?.marks) || {});
    const [column] = marks.find(([, mark]) => mark.open || mark.clash) ?? marks.find(([, mark]) => mark.was !== undefined || mark.others) ?? [];
    if (column) return this.moveTo(0, Number(column));
    this.draw();
  }

  #clampCell({ row, column }) {
    return { row: clamp(row, 0, this.#rows.length - 1), column: clamp(column, 0, this.#rows.columns.length - 1) };
  }

  get #fullHeight() {
    return (this.#rows.length + 1) * this.#height;
  }

  // #scrollScale is the number of pixels by which the table moves for each scrolled pixel.
  get #scrollScale() {
    const window = this.#scroller.clientHeight;
    return this.#fullHeight > maxHeight() ? (this.#fullHeight - window) / (maxHeight() - window) : 1;
  }

  get #top() {
    return Math.round(this.#scroller.scrollTop * this.#scrollScale);
  }

  #y(row) {
    return this.#scroller.scrollTop + (row + 1) * this.#height - this.#top;
  }

  get #frozenWidth() {
    return this.#lefts[this.#frozen];
  }

  // #width returns the width of a column. The initial width is estimated from the column's first 50 cells.
  #width(column) {
    const { name } = this.#rows.columns[column];
    if (!this.#widths.has(name)) {
      const lengths = Array.from({ length: 50 }, (_, i) => this.#rows.at(i)).map((row) => (row ? this.#rows.text(row, column).length + (this.#rows.referred(row, column)?.length ?? -1) + 1 : 0));
      const widest = Math.min(340, this.#scroller.clientWidth * 0.45);
      this.#widths.set(name, Math.round(clamp(8 * Math.max(name.length + 3, ...lengths) + 24, Math.min(120, widest / 2), widest)));
    }
    return this.#widths.get(name);
  }

  #measure() {
    this.#height = parseInt(getComputedStyle(this.element).getPropertyValue("--row"), 10);
    this.#gutter = 22 + 8 * Math.max(2, String(this.#rows.length).length);
    this.#lefts = [this.#gutter];
    this.#rows.columns.forEach((_, i) => this.#lefts.push(this.#lefts[i] + this.#width(i)));
    const window = this.#scroller.clientWidth;
    this.#frozen = window >= NARROW && this.#lefts[1] - this.#gutter < window / 3 ? 1 : 0;

    const canvas = this.element.parentElement.style;
    canvas.width = `${this.#lefts.at(-1)}px`;
    canvas.height = `${Math.min(this.#fullHeight, maxHeight())}px`;
  }

  #visibleColumns() {
    const { scrollLeft, clientWidth } = this.#scroller;
    const isNear = (i) => this.#lefts[i + 1] > scrollLeft - clientWidth && this.#lefts[i] < scrollLeft + 2 * clientWidth;
    return [...this.#rows.columns.keys()].filter((i) => i < this.#frozen || isNear(i));
  }

  // #line returns the element of a row, with one cell for the row number and one for each column. Elements are reused,
  // so that a redraw between pressing and releasing the mouse button does not lose the click.
  #line(index, columns, role) {
    let line = this.#lines.get(index);
    if (!line) {
      line = element(this.element, "row");
      line.setAttribute("aria-rowindex", index + 2);
      this.element.insertBefore(line, this.#lines.get(index + 1) ?? null); // screen readers follow the document order
      this.#lines.set(index, line);
    }
    while (line.children.length > columns.length + 1) line.lastChild.remove();
    while (line.children.length < columns.length + 1) element(line, line.firstChild || index < 0 ? role : "rowheader");

    line.firstChild.style.width = `${this.#gutter}px`;
    line.firstChild.setAttribute("aria-colindex", 1);
    columns.forEach((column, i) => {
      const cell = line.children[i + 1];
      cell.setAttribute("aria-colindex", column + 2);
      cell.style.width = `${this.#lefts[column + 1] - this.#lefts[column]}px`;
      cell.style.marginLeft = `${this.#lefts[column] - this.#lefts[i ? columns[i - 1] + 1 : 0]}px`;
      cell.style.left = column < this.#frozen ? `${this.#gutter}px` : "";
    });
    return line;
  }

  #drawHead(columns) {
    const line = this.#line(-1, columns, "columnheader");
    const { sort, order } = this.#rows.view;
    line.className = "head";
    line.firstChild.className = "gutter frozen";
    setText(line.firstChild, "#");

    columns.forEach((index, i) => {
      const [cell, column] = [line.children[i + 1], this.#rows.columns[index]];
      cell.className = classes({ frozen: index < this.#frozen, number: isNumber(column) && !column.references, centered: column.checkbox, keyed: column.key, formula: column.formula });
      cell.title = [column.name, column.type, column.key && "key", column.counter && "counter", column.formula && `formula ${column.formula}`].filter(Boolean).join(" · ");
      cell.setAttribute("aria-sort", column.name === sort ? (order ?? "ascending") : "none");
      setText(cell, column.name);
      if (!cell.lastElementChild) cell.appendChild(document.createElement("span")).className = "grip";
    });
  }

  #drawRow(index, columns, y) {
    const rows = this.#rows;
    const [line, row] = [this.#line(index, columns, "gridcell"), rows.at(index)];
    const isBlank = rows.isBlank(row);
    line.style.top = `${y}px`;
    line.className = classes({ loading: !row, [row?.kind]: row?.kind && !isBlank, deleted: row?.hidden || row?.kind === "deleted", problem: row && (row.problem || row.open || rows.brokenRule(row)) });
    line.firstChild.className = classes({ gutter: true, frozen: true, others: row?.deleter });
    setText(line.firstChild, isBlank ? "+" : String(index + 1));

    const { top, bottom, left, right } = this.selection;
    columns.forEach((column, i) => {
      const [cell, mark] = [line.children[i + 1], row?.marks?.[column] ?? {}];
      const isCursor = index === this.cursor.row && column === this.cursor.column;
      const checked = row && rows.checked(row, column);
      const formula = row && !isBlank && rows.formula(row, column);
      const next = isBlank && rows.columns[column].next;
      cell.id = `cell-${index}-${column}`;
      cell.setAttribute("aria-selected", index >= top && index <= bottom && column >= left && column <= right);
      cell.className = classes({
        frozen: column < this.#frozen,
        number: isNumber(rows.columns[column]) && !rows.columns[column].references,
        checkbox: checked !== undefined,
        checked,
        cursor: isCursor,
        typed: mark.was !== undefined,
        unsaved: row && rows.unsaved(row, column) !== undefined,
        disputed: mark.clash || mark.open || (row?.problem && row.new_id && rows.columns[column].key),
        refused: row && rows.brokenRule(row, column),
        others: mark.others,
        formula,
        outdated: formula === "outdated",
        news: row && rows.isNews(row, column),
        picks: isCursor && !rows.readOnly && !formula && hasPicker(rows.columns[column]),
      });
      setData(cell, "next", next);
      setData(cell, "name", row && rows.referred(row, column));
      setText(cell, row ? rows.text(row, column).slice(0, 300).replace(/\r?\n/g, " ↵ ") : "");
    });
  }

  #describe() {
    const e = this.element;
    e.setAttribute("aria-rowcount", this.#rows.length + 1);
    e.setAttribute("aria-colcount", this.#rows.columns.length + 1);
    e.setAttribute("aria-readonly", !!this.#rows.readOnly);
    e.setAttribute("aria-busy", this.#rows.busy);

    const cursor = e.querySelector(".cursor");
    if (cursor) e.setAttribute("aria-activedescendant", cursor.id);
    else e.removeAttribute("aria-activedescendant");
  }
}

function classes(conditions) {
  return Object.keys(conditions).filter((name) => conditions[name]).join(" ");
}
