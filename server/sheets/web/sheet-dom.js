// Helpers for building elements and formatting text. User input always enters the page as text, never as markup.

export const byId = (id) => document.getElementById(id);

export function make(tag, ...children) {
  const e = document.createElement(tag);
  e.append(...children);
  return e;
}

export const counted = (n, noun) => `${n.toLocaleString("en")} ${noun}${n === 1 ? "" : "s"}`;

export const short = (text) => (text.length > 120 ? text.slice(0, 120) + "…" : text);

// valueChange returns the elements for the old and the new value of a cell, as the table's file shows them.
export function valueChange({ was, now, was_shown = was, now_shown = now, words }) {
  if (words) return [make("span", ...words.flatMap(({ kept, removed, added }) => [kept, removed && make("del", removed), added && make("ins", added)]).filter(Boolean))];
  const value = (tag, shown, plain) => Object.assign(make(tag, short(shown) || "(empty)"), shown === plain ? {} : { title: plain });
  return was ? [value("del", was_shown, was), " ", value("ins", now_shown, now)] : [value("ins", now_shown, now)];
}

// Alert displays an error message until it is dismissed.
export class Alert {
  shown = 0; // the number of messages shown so far, which identifies the latest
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

  // hide dismisses the message with the given number. It leaves a newer message visible.
  hide(shown = this.shown) {
    if (shown === this.shown) this.#box.hidden = true;
  }
}
