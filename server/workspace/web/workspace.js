// The controls beside the tabs, and dropping a file on any page. The forms work without this script.

import { leaveFile } from "./handover.js";

function closeMenus(except) {
  for (const menu of document.querySelectorAll(".branch-menu[open]")) menu.open = menu.contains(except);
}
document.addEventListener("click", (event) => closeMenus(event.target));
document.addEventListener("keydown", (event) => event.key === "Escape" && closeMenus(null));

// A slow form shows that it is busy, and is submitted only once.
document.addEventListener("submit", (event) => {
  const form = event.target;
  if (!form.dataset.busy) return;
  if (form.ariaBusy) return event.preventDefault();
  form.ariaBusy = "true";
  (event.submitter ?? form.querySelector("button")).textContent = form.dataset.busy;
});
addEventListener("pageshow", (event) => event.persisted && document.querySelector("form[aria-busy]") && location.reload());

// Enter confirms a suggested message, and typing replaces it.
document.querySelector("main [name=message][autofocus]")?.select();

// Above a sheet, the Sync button says when colleagues have pushed something. Asking changes nothing.
const NEWS_MS = 30_000;
async function askOrigin() {
  const address = document.getElementById("sync")?.dataset.news;
  if (!address || document.hidden || !document.getElementById("sheet")) return; // other pages may not fetch
  const answer = await fetch(location.origin + address).then((answer) => answer.json()).catch(() => ({})); // offline is no news
  const button = document.getElementById("sync");
  if (answer.news === undefined || !button) return;
  button.classList.toggle("news", answer.news);
  document.getElementById("origin-news").hidden = !answer.news;
}
askOrigin();
setInterval(askOrigin, NEWS_MS);
document.addEventListener("visibilitychange", askOrigin);

// A sheet commits without reloading the page, so the counts in the header must be refreshed.
document.addEventListener("committed", async () => {
  const answer = await fetch(location.href);
  const page = new DOMParser().parseFromString(await answer.text(), "text/html");
  for (const selector of [".bar", ".tabs > div"]) {
    const fresh = answer.ok && page.querySelector(selector);
    if (fresh) document.querySelector(selector).replaceChildren(...fresh.childNodes);
  }
  askOrigin();
});

const uploadPage = document.querySelector("[data-upload]")?.dataset.upload;
if (uploadPage) {
  const hasFiles = (event) => event.dataTransfer?.types.includes("Files");
  const highlight = (isOn) => document.body.classList.toggle("dropping", isOn);
  document.addEventListener("dragover", (event) => hasFiles(event) && (event.preventDefault(), highlight(true)));
  document.addEventListener("dragleave", () => highlight(false));
  document.addEventListener("drop", async (event) => {
    if (!hasFiles(event)) return;
    event.preventDefault();
    highlight(false);

    const input = document.querySelector(".dropzone input");
    if (input) {
      input.files = event.dataTransfer.files;
      input.dispatchEvent(new Event("change"));
      return;
    }
    await leaveFile(event.dataTransfer.files[0]).catch(() => {}); // if this fails, the upload page asks for the file again
    location.assign(uploadPage + "#dropped");
  });
}
