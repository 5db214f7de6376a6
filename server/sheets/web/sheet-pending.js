// The dialog that lists everybody's uncommitted edits, and commits or discards the user's own.

import { counted, make, short, valueChange } from "./sheet-dom.js";

const MAX_LISTED_ROWS = 200; // for each person

export class Pending {
  #dialog;
  #form;
  #parts;
  #mine; // the user's draft, as last listed
  #suggested = ""; // the message that the server has suggested last

  constructor(dialog, parts) {
    this.#dialog = dialog;
    this.#form = dialog.querySelector("form");
    this.#parts = parts;

    const { close, drop, save } = this.#form.elements;
    this.#form.addEventListener("submit", (event) => (event.preventDefault(), this.#commit(event.submitter?.name !== "only")));
    close.addEventListener("click", () => dialog.close());
    drop.addEventListener("click", () => this.#drop());
    save.addEventListener("click", () => saveAsFile(this.#mine.changes));
  }

  async open() {
    const { api, rows, grid, editor } = this.#parts;
    if ((rows.readOnly && !rows.pending.some(({ mine }) => mine)) || this.#dialog.open) return;
    editor.close();

    this.#showError(rows.readOnly ? `Your edits cannot be committed: ${rows.readOnly}.` : "");
    this.#form.elements.save.disabled = true;
    this.#form.elements.commit.disabled = !!rows.readOnly; // the user may submit before the list has loaded
    this.#form.elements.commit.textContent = rows.proposes ? "Propose" : this.#syncForm ? "Commit and sync" : "Commit";
    Object.assign(this.#form.elements.only, { hidden: !this.#syncForm, disabled: false });
    this.#form.elements.drop.textContent = "Discard my changes";
    this.#dialog.lastElementChild.replaceChildren();
    grid.focus(); // a closing dialog restores the earlier focus; its "close" event comes too late to set the focus
    if (this.#form.elements.message.value === this.#suggested) this.#form.elements.message.value = "";
    this.#dialog.showModal();
    await this.#step(async () => {
      const { items, message } = await api.drafts();
      this.#list(items);
      this.#suggest(message);
    });
  }

  // #suggest offers a message unless the user has typed one. Enter confirms it, and typing replaces it.
  #suggest(text) {
    const { message } = this.#form.elements;
    this.#suggested = text;
    if (message.value) return;
    message.value = text;
    message.select();
  }

  // #syncForm is the form of the Sync button, if that would share a commit of this sheet.
  get #syncForm() {
    const { api, rows } = this.#parts;
    const form = document.getElementById("sync")?.form;
    return !rows.proposes && form?.elements.branch.value === api.branch ? form : undefined;
  }

  #list(drafts, bad = []) {
    const mine = drafts.find((draft) => draft.mine);
    const others = drafts.filter((draft) => !draft.mine);
    this.#form.elements.commit.disabled = this.#form.elements.only.disabled = this.#form.elements.drop.disabled = !mine || !!this.#parts.rows.readOnly;
    this.#form.elements.save.disabled = !mine;
    this.#mine = mine;
    const reasons = Map.groupBy(bad, ({ table, row }) => `${row} ${table}`);
    for (const change of mine?.changes ?? []) change.bad = reasons.get(`${change.row} ${change.table}`);
    this.#dialog.lastElementChild.replaceChildren(...(mine ? section(mine) : [make("h3", "You have no uncommitted changes.")]), ...others.flatMap((draft) => section(draft, draft.discard && this.#discardButton(draft))));
  }

  // #discardButton returns a button for somebody else's draft. It needs a second click, like that for the user's own.
  #discardButton({ name, discard }) {
    const sure = "Really discard?";
    const button = Object.assign(make("button", `Discard ${name}'s edits`), { type: "button", className: "danger discard" });
    button.addEventListener("click", async () => {
      if (button.textContent !== sure) return void (button.textContent = sure);
      await this.#step(async () => {
        await this.#parts.api.drop(discard);
        this.#list((await this.#parts.api.drafts()).items);
      });
      this.#form.elements.close.focus();
    });
    return button;
  }

  async #commit(maySync) {
    const { api, rows, status } = this.#parts;
    const { message, commit, only } = this.#form.elements;
    let done;
    commit.disabled = only.disabled = true;
    const succeeded = await this.#step(async () => {
      rows.markBad([]);
      done = await rows.holdInPlace(() => api.commit(message.value.trim() || this.#suggested)).catch((error) => this.#showBad(error));
    });
    commit.disabled = only.disabled = false;
    if (!succeeded) return;

    message.value = "";
    this.#finish();
    if (done.proposal) status.announce(`${counted(done.rows, "row")} proposed.`, api.page(`proposals/${done.proposal}`));
    else status.announce(`${counted(done.rows, "row")} committed${document.getElementById("sync") ? ", not synced yet" : ""}.`, api.page("block", { rev: done.block }));
    if (done.excluded) this.#parts.alert.show(`Someone changed ${counted(done.excluded, "row")} at the same time. Resolve this on the Conflicts tab.`);
    if (done.removed_columns) this.#parts.alert.show(`Someone dropped ${done.removed_columns.join(", ")}, so your edits there were not committed.`);
    if (rows.view.only) this.#parts.view.only("");
    if (maySync && this.#syncForm) await rows.step(() => this.#sync(done));
    document.dispatchEvent(new Event("committed"));
  }

  // #showBad marks the cells for which a commit was refused, in the list and in the sheet, and throws the error again.
  async #showBad(error) {
    if (error.bad?.length > 0) {
      this.#parts.rows.markBad(error.bad);
      this.#list((await this.#parts.api.drafts()).items, error.bad);
    }
    throw error;
  }

  // #sync posts the form of the Sync button without leaving the sheet, and shows the problems that its page reports.
  async #sync({ rows, block }) {
    const { api, status } = this.#parts;
    const body = new URLSearchParams(new FormData(this.#syncForm));
    body.delete("form"); // with its ID, the form would run only once
    const answer = await fetch(location.origin + api.page("sync"), { method: "POST", body });
    const page = new DOMParser().parseFromString(await answer.text(), "text/html");
    const isSynced = answer.ok && !page.querySelector("[role=alert]");
    if (isSynced) status.announce(`${counted(rows, "row")} committed and synced.`, api.page("block", { rev: block }));

    const problems = [...page.querySelectorAll(".notice.failed")].map((notice) => [...notice.children].map((p) => p.textContent).join("; "));
    if (!isSynced) problems.unshift("Committed, but the sync did not finish:");
    if (problems.length > 0) throw new Error(problems.join(" "));
  }

  // #drop discards the draft. It needs a second click, since this cannot be undone.
  async #drop() {
    const [button, sure] = [this.#form.elements.drop, "Really discard?"];
    if (button.textContent !== sure) return void (button.textContent = sure);
    if (await this.#step(() => this.#parts.api.drop())) this.#finish();
  }

  #finish() {
    this.#parts.rows.forgetSteps();
    this.#dialog.close();
    this.#parts.grid.draw();
  }

  #step(work) {
    return this.#parts.rows.step(work, (error) => this.#showError(error.message));
  }

  #showError(text) {
    this.#form.querySelector("[role=alert]").textContent = text;
  }
}

// saveAsFile downloads a draft as CSV, with a line for each edited cell.
function saveAsFile(changes) {
  const lines = changes.flatMap(({ table, name, kind, cells = [{}] }) => cells.map(({ column, was, now }) => [table, name, kind, column, was, now]));
  const isFormula = (text) => /^\s*[=+\-@]/.test(text) && !/^-[\d.,]+$/.test(text);
  const field = (text = "") => `"${isFormula(text) ? "'" : ""}${text.replaceAll('"', '""')}"`;
  const text = [["table", "row", "change", "column", "was", "now"], ...lines].map((line) => line.map(field).join(",") + "\r\n").join("");
  const href = URL.createObjectURL(new Blob(["\ufeff", text], { type: "text/csv" })); // without the mark, Excel misreads accents
  Object.assign(make("a"), { href, download: "my edits.csv" }).click();
}

function section({ name, mine, left, changes }, action) {
  const list = make("ul", ...changes.toSorted((a, b) => !a.bad - !b.bad).slice(0, MAX_LISTED_ROWS).map(line));
  if (changes.length > MAX_LISTED_ROWS) list.append(make("li", `and ${counted(changes.length - MAX_LISTED_ROWS, "more row")}`));
  return [make("h3", `${mine ? "You" : name} · ${counted(changes.length, "row")}${left ? " · no longer has access" : ""}`), list, ...(action ? [action] : [])];
}

function line({ table, name, title, kind, cells = [], problem, removes_key, bad = [] }) {
  const item = make("li", make("b", `${table} / ${title ? `${title} (${short(name)})` : short(name)}`));
  if (kind !== "changed") item.append(make("em", kind));

  for (const cell of cells) item.append(" ", make("span", make("i", cell.column), ...valueChange(cell)));
  const clash = cells.find((cell) => cell.clash);
  const why = problem ?? (clash && (clash.both ? "someone committed the same change" : "someone committed a different value"));
  if (why) item.appendChild(make("strong", why)).className = "bad";
  for (const { reason } of bad) item.appendChild(make("strong", reason)).className = "bad";
  if (removes_key) item.append(make("strong", "the table's key was only a guess, and goes away with this row"));
  return item;
}
