// Handles keyboard, mouse, touch and clipboard events on the grid.

import { EXACT } from "./sheet-clipboard.js";

const CHECKBOX_RADIUS = 12; // a click within this many pixels of a check box's centre toggles it
const ARROW_WIDTH = 26; // of the arrow that opens a picker, in pixels

export function listen(parts) {
  listenToKeys(parts);
  listenToPointer(parts);
  listenToClipboard(parts);
}

function listenToKeys(parts) {
  const { rows, grid, editor, actions, choices, alert } = parts;
  let tabLeaves = false; // after Escape, Tab leaves the grid, so that the keyboard is not trapped
  let tooEarly = false; // typing began before the row had loaded, so the rest of the word must be dropped too
  grid.element.addEventListener("pointerdown", () => (tooEarly = false));

  const plain = {
    Enter: () => choices.focus() || editor.open(),
    F2: () => editor.open(),
    Delete: () => actions.clear(),
    Backspace: () => actions.clear(),
    Escape: () => (alert.hide(), grid.moveTo(grid.cursor.row, grid.cursor.column, { reveal: false })),
  };
  const withControl = {
    a: () => (grid.moveTo(0, 0, { reveal: false }), grid.moveTo(rows.total - 1, Infinity, { extend: true, reveal: false })),
    d: () => actions.fillDown(),
    y: () => actions.undo(true),
    z: (event) => actions.undo(event.shiftKey),
  };

  grid.element.addEventListener("keydown", (event) => {
    const control = (event.ctrlKey || event.metaKey) && !event.altKey; // Ctrl with Alt is AltGr, which types a character
    const [leaves, isEarly] = [tabLeaves, tooEarly];
    if (event.key !== "Shift") [tabLeaves, tooEarly] = [event.key === "Escape", false];

    const target = targetOf(event.key, control, event.shiftKey ? grid.corner : grid.cursor, parts);
    const action = control ? withControl[event.key.toLowerCase()] : plain[event.key];
    if (target && (!event.altKey || event.key.startsWith("Page"))) {
      grid.moveTo(...target, { extend: event.shiftKey, wholeRows: event.shiftKey && grid.wholeRows });
    } else if (event.key === "Tab") {
      if (leaves || control || !editor.tab(event.shiftKey)) return;
    } else if (event.key === " " && event.shiftKey) {
      grid.moveTo(grid.corner.row, grid.corner.column, { extend: true, wholeRows: true });
    } else if (event.key === " " && !control && actions.toggle()) {
      // The space bar has toggled a check box.
    } else if (action) {
      action(event);
    } else {
      // Open the editor and let the key event reach it, so that accents and input methods work.
      const types = [...event.key].length === 1 || event.key === "Dead" || event.key === "Process";
      if (!types || control) return;
      event.stopPropagation();
      if (isEarly || !rows.at(grid.cursor.row)) {
        tooEarly = true;
        return alert.show("This row had not loaded yet. Press Escape and type again.");
      }
      return editor.open("");
    }
    event.preventDefault();
  });
}

// targetOf returns the row and the column to which a key moves from a cell.
function targetOf(key, far, { row, column }, { rows, grid }) {
  const last = Math.max(rows.total - 1, row);
  return {
    ArrowUp: [far ? 0 : row - 1, column],
    ArrowDown: [far ? last : row + 1, column],
    ArrowLeft: [row, far ? 0 : column - 1],
    ArrowRight: [row, far ? Infinity : column + 1],
    Home: [far ? 0 : row, 0],
    End: [far ? rows.total - 1 : row, Infinity],
    PageUp: !far && [row - grid.rowsPerPage, column],
    PageDown: !far && [row + grid.rowsPerPage, column],
  }[key];
}

function listenToPointer({ rows, grid, editor, view, actions, card, history }) {
  const e = grid.element;
  let drag; // handles pointer moves while the button is down
  let isTouch = false;
  let isGrip = false;
  let isArrow = false;

  const select = ({ row, column }, extend, wholeRows = column < 0) => grid.moveTo(row, column, { extend, wholeRows });

  e.addEventListener("pointerdown", (event) => {
    const at = grid.cellAt(event);
    isTouch = event.pointerType === "touch";
    isGrip = event.target.matches(".grip");
    isArrow = event.target.matches(".picks") && event.target.getBoundingClientRect().right - event.clientX <= ARROW_WIDTH;
    if (event.button !== 0) return;

    if (isGrip) {
      let x = event.clientX;
      drag = ({ clientX }) => (grid.resize(at.column, clientX - x), (x = clientX));
    } else if (!isTouch && at.row >= 0) {
      editor.close();
      select(at, event.shiftKey);
      drag = (move) => {
        const to = grid.cellAt(move);
        if (to.row < 0) to.row = grid.corner.row - 1; // dragging over the header scrolls up
        if (to.row !== grid.corner.row || Math.max(to.column, 0) !== grid.corner.column) select(to, true, at.column < 0);
      };
    }
  });
  addEventListener("pointermove", (event) => Math.abs(event.movementX) + Math.abs(event.movementY) > 0 && drag?.(event));
  addEventListener("pointerup", () => (drag = undefined));
  addEventListener("pointercancel", () => (drag = undefined));

  // Dragging a finger scrolls, so a touch selects a cell only when the finger is lifted. On a phone that opens the row's
  // card, unless the cell has a conflict or its history is shown. On a wider screen, a second tap edits the cell.
  e.addEventListener("click", (event) => {
    const at = grid.cellAt(event);
    if (event.target.closest(".head")) return at.column >= 0 && !isGrip && view.sortBy(at.column);
    const isCursor = at.row === grid.cursor.row && at.column === grid.cursor.column;
    if (!isTouch && isArrow) return editor.open();
    if (!isTouch) return void (isCursor && !event.shiftKey && isOnCheckbox(event) && actions.toggle());
    const hasQuestion = event.target.matches(".disputed") || !!rows.at(at.row)?.open || (rows.at(at.row)?.problem && rows.at(at.row).kind !== "added");
    if (grid.isNarrow && !hasQuestion && !history.isOpen) (select(at, false, false), card.open());
    else if (!isCursor) select(at, false);
    else if (!event.target.matches(".checkbox") || !actions.toggle()) editor.open();
  });
  e.addEventListener("dblclick", (event) => !isTouch && event.target.matches("[role=gridcell]") && !isOnCheckbox(event) && editor.open());
  e.addEventListener("dblclick", (event) => event.target.matches("[role=rowheader]") && card.open());
}

function isOnCheckbox({ target, clientX }) {
  const { left, right } = target.getBoundingClientRect();
  return target.matches(".checkbox") && Math.abs(clientX - (left + right) / 2) <= CHECKBOX_RADIUS;
}

function listenToClipboard({ grid, actions }) {
  const on = (type, handle) =>
    document.addEventListener(type, (event) => {
      if (document.activeElement !== grid.element) return;
      event.preventDefault();
      handle(event.clipboardData);
    });

  on("copy", (data) => actions.copy(data));
  on("cut", (data) => actions.copy(data) && actions.clear());
  on("paste", (data) => {
    const type = [EXACT, "text/plain"].find((type) => data.types.includes(type));
    if (type) actions.paste(data.getData(type), type === EXACT);
  });
}
