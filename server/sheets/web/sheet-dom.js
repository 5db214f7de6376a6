// Elements and words. Whatever users have written goes into the page as text, and never as markup.

export const byId = (id) => document.getElementById(id);

export function make(tag, ...children) {
  const e = document.createElement(tag);
  e.append(...children);
  return e;
}

export const counted = (n, noun) => `${n.toLocaleString("en")} ${noun}${n === 1 ? "" : "s"}`;

export const short = (text) => (text.length > 120 ? text.slice(0, 120) + "…" : text);

// valueChange returns the elements for the old and the new value of a cell, as the table's file shows them.
export function valueChange({ was, now, was_shown = was, now_shown = now }) {
  const value = (tag, shown, plain) => Object.assign(make(tag, short(shown) || "(empty)"), shown === plain ? {} : { title: plain });
  return was ? [value("del", was_shown, was), " ", value("ins", now_shown, now)] : [value("ins", now_shown, now)];
}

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
