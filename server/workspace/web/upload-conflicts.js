// What an upload does to other people's changes: its conflicts, and the earlier values that it would put back.

import { make } from "./upload-preview.js";

const MAX_PUT_BACK = 20; // more would hide the rest of the preview

const quoted = (text) => (text ? `“${text}”` : "empty");
const author = ({ by, time }) => (by ? `${by}, ${new Date(time).toLocaleString([], { dateStyle: "medium", timeStyle: "short" })}` : "");
const place = ({ table, row, column }) => [table, row, column].filter(Boolean).join(" / ");

// Choices holds the side that wins each conflict: "mine", "theirs" or "both".
export class Choices {
  #sides = new Map(); // by the conflict's ID
  #others; // the side for all other conflicts, and the head for which the user has chosen it

  clear() {
    this.#sides.clear();
    this.#others = undefined;
  }

  chooseAll(side, head) {
    this.#sides.clear();
    this.#others = { side, head };
  }

  // keepBoth keeps both rows in each of the conflicts that offers that.
  keepBoth(conflicts) {
    for (const { id, free_key } of conflicts) if (free_key) this.#sides.set(id, "both");
  }

  // follow forgets a choice for all conflicts if someone has committed since, and reports whether it has.
  follow(head) {
    const isOutdated = Boolean(head && this.#others && this.#others.head !== head);
    if (isOutdated) this.#others = undefined;
    return isOutdated;
  }

  addTo(query) {
    for (const side of ["mine", "theirs", "both"]) {
      const ids = [...this.#sides].filter(([, chosen]) => chosen === side).map(([id]) => id);
      if (ids.length > 0) query.set(side, ids.join(" "));
    }
    if (this.#others) query.set("others", this.#others.side);
  }

  show(section, { conflicts = [], unsettled = 0 }) {
    const focused = document.activeElement.id;
    const list = section.lastElementChild;
    const { scrollTop } = list;
    const unlisted = unsettled - conflicts.filter(({ side }) => !side).length;
    section.hidden = conflicts.length === 0;
    section.firstElementChild.textContent = unsettled > 0 ? `${unsettled.toLocaleString()} conflict${unsettled === 1 ? "" : "s"} to settle` : "All conflicts are settled";
    section.querySelector(".inline").hidden = conflicts.length < 2;
    section.querySelector("button[value=both]").hidden = !conflicts.some(({ free_key }) => free_key);
    list.replaceChildren(...conflicts.map((conflict) => this.#question(conflict)));
    if (unlisted > 0) list.append(make("p", `${unlisted.toLocaleString()} more are not listed. Choose a side for all, and then change single ones.`));
    list.scrollTop = scrollTop;
    if (list.querySelector(`[id="${CSS.escape(focused)}"]`)) document.getElementById(focused).focus({ preventScroll: true });
  }

  #question(conflict) {
    const answer = (side, [text, note]) => {
      const radio = Object.assign(make("input"), { type: "radio", id: `${side}-${conflict.id}`, name: conflict.id, value: side, checked: conflict.side === side });
      radio.addEventListener("change", () => this.#sides.set(conflict.id, side));
      return make("label", radio, " ", make("b", text), " ", Object.assign(make("span", note), { className: "note" }));
    };
    const [mine, theirs] = answers(conflict);
    const both = conflict.free_key && answer("both", ["Keep both", `your row becomes ${conflict.free_key}`]);
    return make("fieldset", make("legend", conflict.form ?? place(conflict)), both, answer("mine", mine), answer("theirs", theirs));
  }
}

// answers returns the text and the note of the file's side of a conflict, and those of the table's.
function answers(conflict) {
  const by = author(conflict) || "the table";
  if (conflict.scope === "detail") return [["Take mine", "only here"], ["Keep the shared one", "only here"]];
  if (conflict.scope === "looks") return [["Take the formatting of my file", "the cells of both are kept"], ["Keep the shared formatting", "the cells of both are kept"]];
  if (conflict.form) return [["Take mine", "replaces the shared change"], ["Keep the shared version", "discards all your changes outside the tables"]];
  if (conflict.deleted === "file") return [["Delete the row", "your file"], ["Keep the row", `changed by ${by}`]];
  if (conflict.deleted === "table") return [["Bring the row back", "your file"], ["Leave it deleted", by]];
  return [[conflict.in_file || "(empty)", "your file"], [conflict.in_table || "(empty)", by]];
}

export function showPutBack(box, { puts_back: items = [], puts_back_count: count }) {
  box.hidden = items.length === 0;
  if (box.hidden) return;
  const names = [...new Set(items.flatMap(({ by }) => by.split(", ")))].join(", ");
  box.querySelector("b").textContent = `The file would take back ${count.toLocaleString()} change${count === 1 ? "" : "s"} by ${names}.`;
  box.querySelector("span").textContent = "It has values that the table had earlier, so it may be an old copy.";
  const line = (item) => make("li", item.column
    ? `${place(item)}: from ${quoted(item.in_table)} back to ${quoted(item.in_file)} (changed by ${author(item)})`
    : `${place(item)} comes back (deleted by ${author(item)})`);
  const list = box.querySelector("ul");
  list.replaceChildren(...items.slice(0, MAX_PUT_BACK).map(line));
  if (count > MAX_PUT_BACK) list.append(make("li", `and ${(count - MAX_PUT_BACK).toLocaleString()} more`));
}
