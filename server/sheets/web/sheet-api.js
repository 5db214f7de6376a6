// A client of the gateway's routes for one table of one branch. server/gateway/API.md documents them.

// Refusal is an error with which the server has rejected a request. Any other error means that the server was busy or
// unreachable, so the request can be retried.
export class Refusal extends Error {
  constructor({ message, hint, code }, bad = []) {
    super(message + (hint ? ` (${hint})` : "") + "."); // not capitalized, since it may begin with a column's name
    this.reason = message;
    this.bad = bad; // the cells that break rules
    this.isLockedOut = code === "no-repository" || code === "unauthenticated";
  }
}

export class Api {
  held = []; // the rows that keep their positions in the view

  constructor({ repository, table, branch, on }) {
    Object.assign(this, { repository, table, branch, on });
    this.tableId = table; // the first rows bring the real one, which outlasts a rename
  }

  rows(view, from, limit, signal) {
    return this.#request("sheet", { ...view, ...this.#hold, formatted: true, table: this.tableId, from, limit }, undefined, signal);
  }

  sum(view, area, signal) {
    return this.#request("sheet-sum", { ...view, ...this.#hold, formatted: true, table: this.table, ...area }, undefined, signal);
  }

  history(row, column, signal) {
    return this.#request("sheet-history", { table: this.table, row, column }, undefined, signal);
  }

  async stamp() {
    return (await this.#request("sheet-stamp")).stamp;
  }

  choices(column, search, signal) {
    return this.#request("sheet-choices", { table: this.table, column, search }, undefined, signal);
  }

  async news(since) {
    return (await this.#request("sheet-news", { since })).items;
  }

  // drafts returns everybody's drafts as items, and a message for the user's own.
  drafts() {
    return this.#request("drafts");
  }

  // edit applies edits to the user's draft, and returns the edits that undo them.
  async edit(edits) {
    return (await this.#request("draft", { table: this.tableId }, { edits })).undo;
  }

  replace(view, replacement) {
    return this.#request("draft-replace", { ...view, formatted: true, table: this.tableId }, replacement);
  }

  decide(decision) {
    return this.#request("decide", { table: this.table }, decision);
  }

  commit(message) {
    return this.#request("draft-commit", {}, { message });
  }

  // drop discards the user's draft, or the one that of identifies.
  drop(of) {
    return this.#request("draft-drop", of ? { of } : {}, {});
  }

  // page returns the address of another page of the repository, which stays on the sheet's branch.
  page(name, parameters) {
    if (this.on) parameters = { ...parameters, on: this.on };
    return `/r/${this.repository}/-/${name}` + (parameters ? `?${new URLSearchParams(parameters)}` : "");
  }

  get #hold() {
    return this.held.length > 0 ? { hold: JSON.stringify(this.held) } : {};
  }

  async #request(route, parameters = {}, body, signal) {
    const query = new URLSearchParams({ ...parameters, branch: this.branch });
    const post = body && { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) };

    // The page's own URL may contain a user name and a password, which fetch refuses. So the URL must be absolute.
    const answer = await fetch(`${location.origin}/api/v1/repositories/${this.repository}/-/${route}?${query}`, { ...post, signal });
    if (answer.ok) return answer.json();

    const { error, bad } = await answer.json().catch(() => ({}));
    if (answer.status === 429 || (answer.status >= 502 && error?.code !== "timeout")) throw new Error("The server is busy or cannot be reached.");
    throw new Refusal(error ?? { message: `the server returned status ${answer.status}`, hint: "sign in again" }, bad);
  }
}
