// The line that says what colleagues have committed while the sheet was open. Their rows are in the sheet already.

import { counted, make, short } from "./sheet-dom.js";

export class News {
  #box;
  #parts;
  #since; // the block up to which the user knows the commits
  #asked; // the block of the last request

  constructor(box, parts) {
    this.#box = box;
    this.#parts = parts;
    parts.rows.addEventListener("change", () => this.#follow());
    box.querySelector("button").addEventListener("click", () => {
      [box.hidden, this.#since] = [true, this.#asked];
      parts.rows.forgetNews();
      parts.grid.focus();
    });
  }

  async #follow() {
    const { api, rows } = this.#parts;
    const block = rows.block;
    if (block === this.#asked) return;
    [this.#since, this.#asked] = [this.#since ?? block, block];
    if (this.#since === block) return;

    const commits = await api.news(this.#since).catch(() => []); // after an undo, the known block may be gone
    if (block !== this.#asked) return;
    this.#box.hidden = commits.length === 0;
    if (commits.length === 0) return void (this.#since = block);

    const [{ commit, message }] = commits;
    const authors = new Intl.ListFormat("en").format(new Set(commits.map(({ author }) => author)));
    const link = make("a", "See what changed");
    link.href = commits.length === 1 ? api.page("block", { rev: commit }) : api.page("diff", { from: this.#since, to: block });
    const text = commits.length > 1 ? ` made ${counted(commits.length, "commit")}. ` : message ? ` committed “${short(message)}”. ` : " committed. ";
    this.#box.firstChild.replaceChildren(make("b", authors), text, link);
    document.dispatchEvent(new Event("committed"));
  }
}
