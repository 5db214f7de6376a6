// Renders the README, which the page has as plain text, as Markdown. This runs in the browser because Go's
// Markdown parsers add 1 to 2 ms to the start of every aergo command.
//
// The README is untrusted. HTML in it stays text, links lead only to the Web, to mail or to stored files, and
// only stored pictures are loaded.
"use strict";
(() => {
  const box = document.querySelector(".readme");
  const source = box.querySelector("pre");
  const { repository, at } = box.dataset;

  const isExternal = (address) => /^(https?:\/\/|mailto:)/i.test(address);
  const hasScheme = (address) => /^([a-z][a-z0-9+.-]*:|\/\/)/i.test(address);

  // storedFile returns the URL of the gateway's page for a file, given its path relative to the README.
  function storedFile(page, address) {
    const path = markdown.normalizeLinkText(address.replace(/[?#].*/, "")).replace(/^\.?\//, "");
    return `${repository}/-/${page}?${new URLSearchParams(at ? { path, at } : { path })}`;
  }

  function adjust(token) {
    if (token.type.startsWith("heading_")) {
      token.tag = `h${Math.min(Number(token.tag[1]) + 2, 6)}`; // below the page's own headings
    } else if (token.type === "link_open") {
      const address = token.attrGet("href");
      if (isExternal(address)) token.attrSet("rel", "nofollow noreferrer");
      else if (!address.startsWith("#")) token.attrSet("href", storedFile("files", address));
    } else if (token.type === "image" && isExternal(token.attrGet("src"))) {
      token.type = "text";
    } else if (token.type === "image") {
      token.attrSet("src", storedFile("file", token.attrGet("src")));
    } else if (token.attrGet("style")) {
      token.attrs = [["class", token.attrGet("style").replace("text-align:", "")]]; // the Content Security Policy forbids inline styles
    } else if (token.type === "fence") {
      token.info = "";
    }
    token.children?.forEach(adjust);
  }

  const markdown = markdownit({ html: false, linkify: true });
  markdown.validateLink = (address) => isExternal(address) || !hasScheme(address);
  markdown.core.ruler.push("adjust", (state) => state.tokens.forEach(adjust));
  source.outerHTML = markdown.render(source.textContent);
})();
