// Cells as spreadsheets put them on the clipboard, and take them from there.

// EXACT is the type under which a sheet gives another sheet the cells with all their digits.
export const EXACT = "text/x-aergo-exact";

// parse returns the rows of a text with tabs. A cell is quoted only if its closing quote ends it: 5" is five inches.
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

// plain is the text that parse reads as these rows.
export function plain(rows) {
  const cell = (text) => (/^"|[\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text);
  const text = rows.map((cells) => cells.map(cell).join("\t")).join("\n");
  return text.endsWith("\n") ? text + "\n" : text; // an empty last row is one, too
}

// A column of numbers or dates can have texts, too, and one without a type has anything.
function isText(text, { type }) {
  if (type === "any") return !/^-?(0|[1-9]\d*)(\.\d+)?$/.test(text);
  return !/^(integer|decimal|bool|date|time)/.test(type) || /^[=@]|^[-+].*[(|!]/.test(text);
}

// html is a table that spreadsheets prefer to plain text. It tells Excel, LibreOffice and Google Sheets which cells are
// texts, so that 007 keeps its zeros and =1+1 becomes no formula. It also gives them the values behind formatted
// numbers, so that 31.1% keeps all its digits.
export function html(rows, values, columns) {
  const escape = (text) => text.replace(/[&<>"]/g, (c) => `&#${c.charCodeAt(0)};`);
  const cell = (text, value, i) => {
    if (text !== value && /^-?\d+(\.\d+)?$/.test(value)) {
      return `<td x:num="${value}" sdval="${value}" data-sheets-value="${escape(`{"1":3,"3":${value}}`)}">${escape(text)}</td>`;
    }
    const marks = ` style="mso-number-format:'\\@';white-space:pre-wrap" sdnum="1033;0;@" data-sheets-value="${escape(JSON.stringify({ 1: 2, 2: text }))}"`;
    const lines = escape(text).replace(/\r?\n/g, '<br style="mso-data-placement:same-cell">');
    const hasSpaces = /^ | $|  |\t/m.test(text); // that LibreOffice would drop outside pre
    return `<td${isText(text, columns[i]) ? marks : ""}>${hasSpaces ? `<pre>${lines}</pre>` : lines}</td>`;
  };
  return `<meta charset="utf-8"><table>${rows.map((cells, row) => `<tr>${cells.map((text, i) => cell(text, values[row][i], i)).join("")}</tr>`).join("")}</table>`;
}
