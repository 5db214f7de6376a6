// The pop-up that helps to fill a text field: the values that a column offers, a calendar, or what +5 does to a
// counter. The keyboard focus stays in the field, so typing goes on as without it.

import { make } from "./sheet-dom.js";

const DEBOUNCE_MS = 100; // how long typing must pause before the list is requested

const format = (options) => new Intl.DateTimeFormat(undefined, { ...options, timeZone: "UTC" });
const [months, weekdays, days] = [format({ month: "long", year: "numeric" }), format({ weekday: "narrow" }), format({ dateStyle: "full" })];
const isoDay = (date) => date.toISOString().slice(0, 10);
const addDays = (date, n) => new Date(date.getTime() + n * 86_400_000);

function today() {
  const now = new Date();
  return new Date(Date.UTC(now.getFullYear(), now.getMonth(), now.getDate()));
}

const hasList = (column) => !!(column.references || column.list);
const hasCalendar = (column) => column.type === "date" || column.type === "timestamp";

// hasPicker reports whether a column's values can be chosen instead of typed.
export const hasPicker = (column) => hasList(column) || hasCalendar(column);

export class Picker {
  #box;
  #parts;
  #onResize;
  #open; // the field, its row and column, its initial text, and the function that takes a chosen text
  #active; // the option that Enter would choose
  #timer;
  #request = new AbortController();

  constructor(box, parts, onResize = () => {}) {
    this.#box = box;
    this.#parts = parts;
    this.#onResize = onResize;
    box.addEventListener("mousedown", (event) => event.preventDefault()); // keeps the focus in the field
  }

  // chosen is the text of the highlighted option, if there is one.
  get chosen() {
    return this.#active?.dataset.text;
  }

  open(field, row, column, choose) {
    this.close();
    this.#open = { field, row, column, choose, began: this.#parts.rows.editable(row, column) };
    this.update();
  }

  close() {
    this.#cancel();
    this.#show();
    this.#open = undefined;
  }

  // update follows the text of the field.
  update() {
    if (!this.#open) return;
    const { field, row, column, began } = this.#open;
    const about = this.#parts.rows.columns[column];
    this.#cancel();
    this.#highlight();

    if (hasList(about)) {
      const search = field.value === began ? "" : field.value.trim();
      this.#timer = setTimeout(() => this.#loadList(about, search), search ? DEBOUNCE_MS : 0);
    } else if (hasCalendar(about)) {
      const day = new Date(`${(row.dates?.[column] ?? row.cells[column] ?? "").slice(0, 10)}T00:00:00Z`);
      this.#showMonth(Number.isNaN(day.valueOf()) ? today() : day);
    } else if (about.counter) {
      this.#show(note(describeSum(field.value.trim(), began.replace(/^=/, ""))));
    }
  }

  // key moves through the list, and reports whether it has used the key.
  key(event) {
    const options = [...this.#box.querySelectorAll("[role=option]")];
    const step = { ArrowDown: 1, ArrowUp: -1 }[event.key];
    if (!step || options.length === 0) return false;
    this.#highlight(options[Math.min(options.indexOf(this.#active) + step, options.length - 1)]);
    return true;
  }

  async #loadList(about, search) {
    const { signal } = this.#request;
    const found = await this.#parts.api.choices(about.name, search, signal).catch(() => undefined); // typing still works
    if (!found || signal.aborted) return;

    const options = found.items.map(({ text, title }, i) => {
      const option = make("div", make("b", title || text), " ", make("span", title ? text : ""));
      Object.assign(option, { id: `${this.#box.id}-${i}`, role: "option", onclick: () => this.#open.choose(text) });
      option.dataset.text = text;
      return option;
    });
    const list = Object.assign(make("div", ...options), { id: `${this.#box.id}-list`, role: "listbox", ariaLabel: about.name });
    const none = about.references ? `No row of ${about.references} matches.` : "This is not in the workbook's list.";
    if (options.length === 0) return this.#show(note(none));
    this.#show(list, found.more ? note("Type to find others.") : "");
    if (search && (about.references || about.list === "only")) this.#highlight(options[0]);
  }

  #showMonth(date) {
    const { row, column, choose } = this.#open;
    const value = row.dates?.[column] ?? row.cells[column] ?? "";
    const time = this.#parts.rows.columns[column].type === "timestamp" ? (/^\d{4}-\d\d-\d\d[T ]/.test(value) ? value.slice(10) : "T00:00:00") : "";
    const month = (by) => new Date(new Date(date).setUTCMonth(date.getUTCMonth() + by, 1));
    const turn = (text, label, by) => button(text, label, () => this.#showMonth(month(by)));
    const head = make("header", turn("«", "Previous year", -12), turn("‹", "Previous month", -1), make("b", months.format(date)), turn("›", "Next month", 1), turn("»", "Next year", 12));

    const first = month(0);
    const monday = addDays(first, -((first.getUTCDay() + 6) % 7));
    const shown = Array.from({ length: 42 }, (_, i) => addDays(monday, i));
    const calendar = make("div", ...shown.slice(0, 7).map((day) => make("span", weekdays.format(day))));
    calendar.className = "calendar";
    for (const day of shown) {
      const b = calendar.appendChild(button(day.getUTCDate(), days.format(day), () => choose(isoDay(day) + time)));
      b.dataset.day = isoDay(day);
      b.ariaPressed = String(value.startsWith(isoDay(day)));
      b.classList.toggle("outside", day.getUTCMonth() !== first.getUTCMonth());
      b.classList.toggle("today", isoDay(day) === isoDay(today()));
    }
    this.#show(head, calendar, button("Today", "Today", () => choose(isoDay(today()) + time)));
  }

  #highlight(option) {
    this.#active?.removeAttribute("aria-selected");
    this.#active = option;
    this.#open?.field.removeAttribute("aria-activedescendant");
    if (!option) return;
    option.ariaSelected = "true";
    option.scrollIntoView({ block: "nearest" });
    this.#open.field.setAttribute("aria-activedescendant", option.id);
  }

  #cancel() {
    clearTimeout(this.#timer);
    this.#request.abort();
    this.#request = new AbortController();
  }

  #show(...children) {
    this.#highlight();
    this.#box.replaceChildren(...children);
    this.#box.hidden = children.length === 0;
    if (children.length > 0) this.#onResize();
  }
}

const note = (text) => Object.assign(make("p", text), { className: "note" });

function button(text, label, onclick) {
  return Object.assign(make("button", text), { type: "button", tabIndex: -1, ariaLabel: label, onclick });
}

// describeSum says what a text does to a counter that has the value was.
function describeSum(text, was) {
  if (/^\+./.test(text)) return `Adds ${text.slice(1)} to ${was || 0}.`;
  if (/^-./.test(text)) return `Subtracts ${text.slice(1)} from ${was || 0}. For a negative number, type =${text}.`;
  return "Type +5 to add 5, or -5 to subtract 5.";
}
