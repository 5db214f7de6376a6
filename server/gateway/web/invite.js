// A link that has just been made: a button that copies it, and a QR code for a phone.

const field = document.getElementById("link");
if (field) {
  const button = document.getElementById("copy-link");
  button.hidden = false;
  field.addEventListener("focus", () => field.select());
  button.addEventListener("click", async () => {
    field.select();
    if (navigator.clipboard) await navigator.clipboard.writeText(field.value);
    else document.execCommand("copy"); // without HTTPS there is no clipboard API
    button.textContent = "Copied";
  });

  const { generate } = await import("./lean-qr.js");
  const canvas = document.getElementById("qr");
  generate(field.value).toCanvas(canvas, { on: [0, 0, 0], off: [255, 255, 255] });
  canvas.hidden = false;
}
