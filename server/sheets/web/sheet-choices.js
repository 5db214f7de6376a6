// The pop-up that offers ways to resolve a conflict in the cell or row at the cursor.

import { make } from "./sheet-dom.js";

// answerButton returns the button for an answer to a question. It calls before first.
export function answerButton({ text, by, size, choose }, before) {
  const button = make("button", make("b", text || "(empty)"), " ", make("span", by ?? ""));
  if (size) button.append(" ", make("small", size));
  button.addEventListener("click", () => (before(), choose()));
  return button;
}

export class Choices {
  #box;
  #parts;
  #shown; // identifies the displayed question, so that its buttons are not rebuilt while it is unchanged

  constructor(box, parts) {
    this.#box = box;
    this.#parts = parts;

    parts.grid.addEventListener("draw", () => this.#draw());
    box.addEventListener("keydown", (event) => {
      const next = { ArrowDown: event.target.nextElementSibling, ArrowUp: event.target.previousElementSibling, Escape: parts.grid.element };
      if (!(event.key in next)) return;
      event.preventDefault();
      next[event.key]?.focus({ preventScroll: true });
    });
  }

  // focus moves the keyboard focus to the first answer, and reports whether there is one.
  focus() {
    const first = !this.#box.hidden && this.#box.querySelector("button");
    if (first) first.focus();
    return !!first;
  }

  #draw() {
    const { rows, grid, editor } = this.#parts;
    const row = rows.at(grid.cursor.row);
    const isSingle = grid.cursor.row === grid.corner.row && grid.cursor.column === grid.corner.column;
    const isAsked = row && isSingle && !rows.readOnly && !rows.isSaving && !editor.isOpen && grid.isDrawn(grid.cursor.row);
    const question = isAsked && this.question(row, grid.cursor.column);
    this.#box.hidden = !question;
    if (!question) return;

    const shown = JSON.stringify([row, grid.cursor.column]);
    if (shown !== this.#shown) this.#fill(question);
    this.#shown = shown;
    grid.place(this.#box, grid.cursor, true);
  }

  #fill({ text, answers, typable }) {
    const [question, buttons, note] = this.#box.children;
    const hadFocus = this.#box.contains(document.activeElement);
    question.textContent = text;
    note.textContent = typable ? "Or type another value into the cell." : "";

    buttons.replaceChildren(...answers.map((answer) => answerButton(answer, () => this.#parts.grid.focus())));
    if (hadFocus) this.#parts.grid.focus(); // so that Enter cannot choose an answer that the user has not read
  }

  // question returns the conflict of a row or else of one of its cells, with its answers. Without a column it returns
  // only that of the row.
  question(row, column) {
    const { rows, actions } = this.#parts;
    const mark = row.marks?.[column] ?? {};
    const edit = (...edits) => () => rows.edit(edits);
    const options = (list, name) => list.map(({ text, shown = text, by, size, of }) => ({ text: shown, by, size, choose: () => actions.decide({ row: row.id, at: row.block, column: name, of }) }));

    if (row.open) return { text: row.open[0].cause ?? "Merge conflict: one side deleted this row, and the other changed it.", answers: options(row.open) };
    if (mark.open) return { text: `${mark.open[0].cause ?? "Merge conflict."} Which value do you want to keep?`, answers: options(mark.open, rows.columns[column].name), typable: true };

    if (row.problem && row.kind === "deleted") {
      const answers = [
        { text: "Delete it anyway", choose: edit({ do: "delete", row }) },
        { text: "Keep it", choose: edit({ do: "restore", row }) },
      ];
      return { text: "Someone changed this row after you deleted it.", answers };
    }

    if (row.problem && row.new_id) {
      const key = rows.columns.findIndex(({ next }) => next);
      const answers = [{ text: row.kind === "added" ? "Discard my row" : "Discard my changes of this row", choose: edit({ do: "revert", row }) }];
      if (key >= 0 && row.kind === "added") answers.unshift({ text: "Keep both", by: "yours gets the next number", choose: edit({ do: "revert", row, column: key }, { do: "number", row }) });
      return column === undefined || rows.columns[column].key ? { text: "Another row has this key.", answers, typable: true } : undefined;
    }

    if (row.problem && row.kind === "changed") {
      const again = () => {
        const fresh = rows.fresh();
        return rows.edit([{ do: "revert", row }, ...row.cells.map((text, column) => ({ do: "set", row: fresh, column, text }))]);
      };
      const answers = [{ text: "Leave it deleted", choose: edit({ do: "revert", row }) }];
      if (!Object.values(row.marks).some((m) => m.cut)) answers.unshift({ text: "Restore it with my changes", choose: again });
      return { text: "Someone deleted this row after you edited it.", answers };
    }

    if (mark.both) {
      const answers = [
        { text: mark.was_shown ?? mark.was, by: "once", choose: edit({ do: "revert", row, column }) },
        { text: mark.both, by: "both", choose: edit({ do: "set", row, column, text: mark.both }) },
      ];
      return { text: "Someone committed the same change after you edited this cell. Does it count once, or do both?", answers, typable: true };
    }

    if (mark.clash) {
      const answers = [
        { text: rows.exact(row, column), by: "yours", choose: edit({ do: "set", row, column, text: row.cells[column] }) },
        { text: mark.was_shown ?? mark.was, by: "committed", choose: edit({ do: "revert", row, column }) },
      ];
      return { text: "Someone committed a different value after you edited this cell.", answers, typable: true };
    }
  }
}
