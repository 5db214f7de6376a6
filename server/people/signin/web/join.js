// A link's secret is in its fragment, which only a script can read. Sending it shows the invitation, and does not use it up.

function present() {
  if (location.hash.length < 2) return;
  const link = location.href;
  history.replaceState(null, "", location.pathname);
  const form = Object.assign(document.createElement("form"), { method: "post", action: "/join" });
  form.append(Object.assign(document.createElement("input"), { type: "hidden", name: "link", value: link }));
  document.body.append(form);
  form.submit();
}

addEventListener("hashchange", present); // another link, opened in the same tab
present();
