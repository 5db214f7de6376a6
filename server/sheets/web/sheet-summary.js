// The sum and the count of the selected cells. The server computes them, so they are exact and include rows that are
// not loaded.

import { byId, counted, make } from "./sheet-dom.js";

const DEBOUNCE_MS = 120; // how long the selection must be unchanged before its sum is requested

export class Summary {
  #parts;
  #requestKey; // identifies the selection and the table's version in the last request
  #timer;
  #request = new AbortController();

  constructor(parts) {
    this.#parts = parts;
    parts.grid.addEventListener("draw", () => this.#follow());
  }

  #follow() {
    const { rows, grid } = this.#parts;
    const { top, bottom, left, right } = grid.selection;
    const isRange = (top < bottom || left < right) && !rows.busy && !rows.isSaving;
    const area = { from: top, limit: bottom - top + 1, left, right };
    const asked = isRange && JSON.stringify([area, rows.view, rows.stamp, rows.calculating]);
    if (asked === this.#requestKey) return;

    this.#requestKey = asked;
    clearTimeout(this.#timer);
    this.#request.abort();
    this.#request = new AbortController();
    byId("summary").replaceChildren();
    if (isRange) this.#timer = setTimeout(() => this.#load(area), DEBOUNCE_MS);
  }

  async #load(area) {
    const { api, rows } = this.#parts;
    const { signal } = this.#request;
    const summary = await api.sum(rows.view, area, signal).catch(() => undefined); // the next selection tries again
    if (!summary || signal.aborted) return;

    const { count, numbers, outdated, sum, shown = sum, exact = shown } = summary;
    const total = make("span", "Sum ", make("b", shown), exact === shown ? "" : ` (${exact})`);
    byId("summary").replaceChildren(numbers > 0 ? total : "", " ", make("span", "Count ", make("b", count.toLocaleString("en"))), outdated ? make("span", ` without ${counted(outdated, "outdated result")}`) : "");
  }
}
