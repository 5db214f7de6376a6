// Conveniences for every page: times in the reader's time zone, hashes that are copied by a click, menus that submit
// their form, "/" to search and Ctrl+Enter to run a query. Pages work without this script.
"use strict";

const zoned = new Intl.DateTimeFormat(undefined, { dateStyle: "medium", timeStyle: "short" });
for (const time of document.querySelectorAll("time[datetime]")) {
  const at = new Date(time.dateTime);
  if (!Number.isNaN(at.valueOf())) {
    time.title = time.textContent + " UTC";
    time.textContent = zoned.format(at);
  }
}

for (const code of document.querySelectorAll("code.copy")) {
  code.tabIndex = 0;
  code.setAttribute("role", "button");
  code.title = "Copy";
  const copy = async () => {
    getSelection().selectAllChildren(code);
    if (navigator.clipboard) await navigator.clipboard.writeText(code.textContent);
    else document.execCommand("copy"); // without HTTPS there is no clipboard API
    code.classList.add("copied");
    setTimeout(() => code.classList.remove("copied"), 900);
  };
  code.addEventListener("click", copy);
  code.addEventListener("keydown", (event) => {
    if (event.key === "Enter") copy();
  });
}

for (const select of document.querySelectorAll("form.choose select")) {
  select.form.classList.add("at-once");
  select.addEventListener("change", () => select.form.requestSubmit());
}

document.addEventListener("keydown", (event) => {
  const search = document.querySelector("form.search input");
  if (event.key !== "/" || !search || /^(INPUT|SELECT|TEXTAREA)$/.test(document.activeElement.tagName)) return;
  event.preventDefault();
  search.focus();
  search.select();
});

document.querySelector("form.query")?.addEventListener("keydown", (event) => {
  if (event.key !== "Enter" || !(event.ctrlKey || event.metaKey)) return;
  event.preventDefault();
  event.currentTarget.requestSubmit();
});

const back = document.getElementById("go-back");
if (back && history.length > 1) {
  back.hidden = false;
  back.addEventListener("click", () => history.back());
}

// A form runs once for each ID. Whoever comes back to a page means to send its forms anew, unless they would count twice.
addEventListener("pageshow", (event) => {
  if (!event.persisted) return;
  for (const id of document.querySelectorAll("form:not([data-adds]) > input[name=form]")) id.value += "+";
});

// A keyboard can scroll only the boxes that it can focus.
for (const box of document.querySelectorAll(".scroll, pre.preview")) box.tabIndex = 0;

// If a row of links is wider than the screen, scroll the current link into view.
for (const link of document.querySelectorAll("nav > [aria-current], .tabs > div > [aria-current]")) {
  const line = link.parentElement;
  new ResizeObserver(() => (line.scrollLeft += link.getBoundingClientRect().right - line.getBoundingClientRect().right)).observe(line);
}

// The menu of further pages closes like any menu.
const menu = document.querySelector("details.more");
if (menu) {
  document.addEventListener("click", (event) => (menu.open &&= menu.contains(event.target)));
  document.addEventListener("keydown", (event) => (menu.open &&= event.key !== "Escape"));
}

document.documentElement.classList.add("ready");
