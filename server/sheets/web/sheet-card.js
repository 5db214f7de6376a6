// The card shows the row at the cursor as a form. A phone has no room for more than a few columns, so a tap on a row
// opens its card. Each field goes into the draft when it is left, like a cell.

import { answerButton } from "./sheet-choices.js";
import { byId, make } from "./sheet-dom.js";
import { isNumber } from "./sheet-grid.js";
import { Picker, hasPicker } from "./sheet-picker.js";

// The number pad of iOS has no minus sign.
const HAS_NUMBER_PAD = !CSS.supports("-webkit-touch-callout", "none");

export class Card {
  #dialog;
  #parts;
  #picker;
  #rowId;
  #columns; // the names of the columns that have fields, as JSON
  #fields = []; // for each column: the input, its note, and while it is edited the row and text that the user saw

  constructor(dialog, parts) {
    this.#dialog = dialog;
    this.#parts = parts;
    this.#picker = new Picker(byId("card-picker"), parts, () => byId("card-picker").scrollIntoView({ block: "nearest" }));

    const { grid, actions, history } = parts;
    const leave = (id, then) => byId(id).addEventListener("click", async () => (await this.#saveAll()) && then());
    const step = (by) => () => (grid.moveTo(grid.cursor.row + by, grid.cursor.column), this.open());
    leave("card-done", () => dialog.close());
    leave("card-previous", step(-1));
    leave("card-next", step(1));
    leave("card-history", () => (dialog.close(), (byId("of-row").checked = true), history.toggle()));
    byId("card-delete").addEventListener("click", () => (dialog.close(), actions.deleteRows()));

    // Leaving a field closes its picker, which would move the next control away from under the finger.
    dialog.addEventListener("mousedown", (event) => event.target.closest("button, label") && event.target !== document.activeElement && event.preventDefault());
    grid.addEventListener("draw", () => dialog.open && this.#draw());
  }

  get isEditing() {
    return this.#dialog.open && this.#fields.some(({ input, seen }) => seen && input.value !== seen.text);
  }

  // open shows the row at the cursor, with the cursor's column in view.
  open() {
    const { rows, grid, editor } = this.#parts;
    const row = rows.at(grid.cursor.row);
    if (!row) return;
    editor.close();
    grid.focus(); // a closing dialog restores this focus
    [this.#rowId, this.#columns] = [row.id, undefined];
    if (!this.#dialog.open) this.#dialog.showModal();
    this.#draw();
    byId("card-title").focus(); // rather than a field, whose keyboard would cover half of the card
    (this.#fields.find(({ box }) => !box.hidden) ?? this.#fields[grid.cursor.column])?.input.parentElement.scrollIntoView({ block: "nearest" });
  }

  #draw() {
    const { rows, grid, actions, choices, status } = this.#parts;
    const row = rows.at(grid.cursor.row);
    if (!row) return;
    if (row.id !== this.#rowId) return this.#dialog.close(); // the row is gone
    if (this.#columns !== JSON.stringify(rows.columns.map(({ name }) => name))) this.#build();

    const [title, ...keys] = rows.names(row);
    byId("card-title").textContent = title ?? (row.kind === "added" ? "New row" : `Row ${grid.cursor.row + 1}`);
    byId("card-key").textContent = [this.#parts.api.table, ...keys].join(" · ");
    byId("card-previous").disabled = grid.cursor.row === 0;
    byId("card-next").disabled = grid.cursor.row >= rows.length - 1;
    byId("card-delete").textContent = row.kind === "deleted" ? "Restore row" : "Delete row";
    byId("card-delete").hidden = rows.isBlank(row);
    byId("card-history").hidden = row.kind === "added";
    byId("card-state").textContent = status.describeRow(row);
    const ask = (column) => (rows.readOnly ? undefined : choices.question(row, column));
    const aboutRow = ask();
    this.#ask(byId("card-question"), aboutRow, row);

    this.#fields.forEach(({ input, note, box, seen, error }, column) => {
      this.#ask(box, aboutRow ? undefined : ask(column), row);
      const mark = row.marks?.[column] ?? {};
      const isLocked = !!actions.obstacle(row, column);
      input.parentElement.classList.toggle("typed", mark.was !== undefined || rows.unsaved(row, column) !== undefined);
      input.parentElement.classList.toggle("outdated", mark.formula === "outdated");
      input.ariaInvalid = String(!!(error || rows.brokenRule(row, column)));
      note.textContent = error ?? status.describeCell(row, column);
      if (input.type === "checkbox") return void Object.assign(input, { checked: !!rows.checked(row, column), disabled: isLocked });

      input.readOnly = isLocked;
      input.placeholder = (rows.isBlank(row) && rows.columns[column].next) || "";
      if (!seen && !error) input.value = rows.text(row, column);
    });
  }

  // #ask shows a conflict and its answers in a box. It keeps the buttons while the row stays the same.
  #ask(box, question, row) {
    const shown = question ? JSON.stringify(row) : "";
    box.hidden = !question;
    if (box.shown !== shown) {
      const buttons = (question?.answers ?? []).map((answer) => answerButton(answer, () => byId("card-title").focus()));
      box.replaceChildren(make("p", question?.text ?? ""), ...buttons);
    }
    box.shown = shown;
    for (const button of box.querySelectorAll("button")) button.disabled = this.#parts.rows.isSaving;
  }

  #build() {
    const { columns } = this.#parts.rows;
    this.#picker.close();
    this.#dialog.append(byId("card-picker")); // it may be inside an old field
    this.#columns = JSON.stringify(columns.map(({ name }) => name));
    this.#fields = columns.map((about, column) => this.#makeField(about, column));
    byId("card-fields").replaceChildren(...this.#fields.map(({ input }) => input.parentElement));
  }

  #makeField(about, column) {
    const input = make(about.checkbox ? "input" : "textarea");
    const field = { input, column, note: Object.assign(make("p"), { id: `field-${column}-note`, className: "note" }) };
    Object.assign(input, { id: `field-${column}`, name: about.name }, about.checkbox ? { type: "checkbox" } : { rows: 1, spellcheck: false, enterKeyHint: "next" });
    input.setAttribute("aria-describedby", field.note.id);
    if (isNumber(about) && !about.counter && !about.references && HAS_NUMBER_PAD) input.inputMode = "decimal";
    field.box = Object.assign(make("div"), { className: "question", role: "group", ariaLabel: `Conflict in ${about.name}`, hidden: true });
    const line = make("div", Object.assign(make("label", about.name), { htmlFor: input.id }), input, field.note, field.box);
    line.className = about.formula ? "formula" : hasPicker(about) ? "picks" : "";

    if (about.checkbox) {
      input.addEventListener("change", () => this.#store(field, this.#row, about.checkbox[+input.checked]));
      return field;
    }
    input.addEventListener("focus", () => this.#begin(field));
    input.addEventListener("input", () => (field.seen || this.#begin(field, input.value), this.#picker.update()));
    input.addEventListener("blur", () => document.hasFocus() && this.#save(field));
    input.addEventListener("keydown", (event) => this.#key(field, event));
    return field;
  }

  get #row() {
    return this.#parts.rows.at(this.#parts.grid.cursor.row);
  }

  // #begin starts editing a field. A refused text stays in it, to be corrected.
  #begin(field, typed) {
    const { rows } = this.#parts;
    const { input, column } = field;
    if (input.readOnly || field.seen || !this.#row) return;
    field.seen = { row: this.#row, text: rows.editable(this.#row, column) };
    if (!field.error) input.value = typed ?? field.seen.text;
    if (typed === undefined && (isNumber(rows.columns[column]) || hasPicker(rows.columns[column]))) input.select();

    input.after(byId("card-picker"));
    this.#picker.open(input, this.#row, column, (text) => ((input.value = text), this.#save(field), byId("card-title").focus()));
  }

  #key(field, event) {
    if (event.isComposing) return;
    if (this.#picker.key(event)) return event.preventDefault();
    if (event.key === "Escape" && field.seen) field.input.value = field.seen.text;
    if (event.key === "Enter" || event.key === "Tab") field.input.value = this.#picker.chosen ?? field.input.value;
    if (event.key !== "Enter" || event.shiftKey || event.altKey) return;

    event.preventDefault();
    (this.#fields.slice(field.column + 1).find(({ input }) => !input.readOnly)?.input ?? byId("card-done")).focus();
  }

  // #save ends the editing of a field.
  #save(field) {
    const { seen, input } = field;
    if (!seen) return;
    this.#picker.close();
    field.seen = field.error = undefined;
    if (input.value === seen.text) this.#draw();
    else this.#store(field, seen.row, input.value, seen.text);
  }

  #store(field, row, text, began) {
    const failed = (error) => {
      field.error = error.message;
      if (!field.seen) field.input.value = text;
      if (!this.#dialog.open) this.#parts.alert.show(error.message);
    };
    field.saving = this.#parts.actions.type(row, field.column, text, { began, failed });
  }

  // #saveAll stores the field that is being edited, and reports whether no field has been refused. Without a
  // connection it does not wait, since the edits are sent later.
  async #saveAll() {
    for (const field of this.#fields) this.#save(field);
    if (!this.#parts.rows.offline) await Promise.all(this.#fields.map(({ saving }) => saving));
    const refused = this.#fields.find(({ error }) => error);
    refused?.input.focus();
    this.#draw();
    return !refused;
  }
}
