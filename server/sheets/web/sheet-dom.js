// Elements and words. Whatever users have written goes into the page as text, and never as markup.

export const byId = (id) => document.getElementById(id);

export function make(tag, ...children) {
  const e = document.createElement(tag);
  e.append(...children);
  return e;
}

export const counted = (n, noun) => `${n.toLocaleString("en")} ${noun}${n === 1 ? "" : "s"}`;

// Alert says what has gone wrong, until somebody has dealt with it.
export class Alert {
  shown = 0; // counts the messages
  #box;

  constructor(box) {
    this.#box = box;
    box.querySelector("button").addEventListener("click", () => this.hide());
  }

  show(text) {
    this.shown++;
    this.#box.hidden = false;
    this.#box.firstChild.textContent = text;
  }

  // hide leaves a message that is newer than the one named.
  hide(shown = this.shown) {
    if (shown === this.shown) this.#box.hidden = true;
  }
}
