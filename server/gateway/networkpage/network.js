// Keeps the Network page up to date. A page that is left open must not keep showing a healthy network after its daemon
// has stopped.
"use strict";
(() => {
  const everyMillis = 2000;
  const patienceMillis = 8000;

  // Replace only the elements that changed, so that focus and selection are kept, and screen readers repeat nothing.
  function show(page) {
    for (const id of ["verdict", "findings", "changes", "nodes", "economy", "branches", "work"]) {
      const old = document.getElementById(id);
      const fresh = page.getElementById(id);
      old.className = fresh.className;
      if (old.innerHTML !== fresh.innerHTML) old.replaceChildren(...fresh.childNodes);
    }
  }

  function showSilence() {
    const verdict = document.getElementById("verdict");
    const words = "✗ Unknown. The server does not answer, so this page is out of date.";
    verdict.className = "health red";
    if (verdict.textContent !== words) verdict.textContent = words;
  }

  async function renew() {
    try {
      if (!document.hidden) {
        const answer = await fetch(location.href, { cache: "no-store", signal: AbortSignal.timeout(patienceMillis) });
        if (answer.ok) show(new DOMParser().parseFromString(await answer.text(), "text/html"));
        else showSilence();
      }
    } catch {
      showSilence();
    }
    setTimeout(renew, everyMillis);
  }

  setTimeout(renew, everyMillis);
})();
