// Converts cells to and from the clipboard formats of spreadsheets.

// EXACT is the clipboard type in which sheets exchange cells with all their digits, rather than rounded for display.
export const EXACT = "text/x-aergo-exact";

// parse returns the rows of tab-separated text. A cell counts as quoted only if it begins and ends with a quote, so 5"
// is read as five inches.
export function parse(text) {
  const cell = /"((?:[^"]|"")*)"(?=[\t\r\n]|$)|[^\t\r\n]*/y;
  const rows = [[]];
  for (let at = 0; ; ) {
    cell.lastIndex = at;
    const [whole, quoted] = cell.exec(text);
    rows.at(-1).push(quoted === undefined ? whole : quoted.replaceAll('""', '"').replaceAll("\r\n", "\n"));

    at += whole.length;
    const isTab = text[at] === "\t";
    at += text.startsWith("\r\n", at) ? 2 : 1;
    if (isTab) continue;
    if (at >= text.length) return rows;
    rows.push([]);
  }
}

// plain returns the rows as tab-separated text. It is the inverse of parse.
export function plain(rows) {
  const cell = (text) => (/^"|[\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text);
  const text = rows.map((cells) => cells.map(cell).join("\t")).join("\n");
  return text.endsWith("\n") ? text + "\n" : text; // keeps an empty last row
}

// isText reports whether spreadsheets should treat a cell as text. The column's type is not enough: a column of numbers
// or dates can contain texts, and an untyped column can contain anything.
function isText(text, { type }) {
  if (type === "any") return !/^-?(0|[1-9]\d*)(\.\d+)?$/.test(text);
  return !/^(integer|decimal|bool|date|time)/.test(type) || /^[=@]|^[-+].*[(|!]/.test(text);
}

// html returns the rows as an HTML table, which spreadsheets prefer to plain text. It tells Excel, LibreOffice and
// Google Sheets which cells are texts, so that 007 keeps its zeros and =1+1 does not become a formula. It also gives
// them the values behind formatted numbers, so that 31.1% keeps all its digits.
export function html(rows, values, columns) {
  const escape = (text) => text.replace(/[&<>"]/g, (c) => `&#${c.charCodeAt(0)};`);
  const cell = (text, value, i) => {
    if (text !== value && /^-?\d+(\.\d+)?$/.test(value)) {
      return `<td x:num="${value}" sdval="${value}" data-sheets-value="${escape(`{"1":3,"3":${value}}`)}">${escape(text)}</td>`;
    }
    const marks = ` style="mso-number-format:'\\@';white-space:pre-wrap" sdnum="1033;0;@" data-sheets-value="${escape(JSON.stringify({ 1: 2, 2: text }))}"`;
    const lines = escape(text).replace(/\r?\n/g, '<br style="mso-data-placement:same-cell">');
    const hasSpaces = /^ | $|  |\t/m.test(text); // LibreOffice drops such white space outside a pre element
    return `<td${isText(text, columns[i]) ? marks : ""}>${hasSpaces ? `<pre>${lines}</pre>` : lines}</td>`;
  };
  return `<meta charset="utf-8"><table>${rows.map((cells, row) => `<tr>${cells.map((text, i) => cell(text, values[row][i], i)).join("")}</tr>`).join("")}</table>`;
}
