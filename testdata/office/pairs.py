"""Counts how many pairs of ordinary actions on workbooks conflict.

Usage: pairs.py FOLDER [PATTERN], with aergo on the PATH. FOLDER has XLSX files with a list on their first sheet.

Each is tried as it is, as LibreOffice has saved it, and as ODS. Ann and Ben each take one action in LibreOffice, on
different cells, and Ben pulls. A merge without a conflict must have the values, formulas, colours and notes of both.
The edited files stay in FOLDER/edited for the next run. PATTERN chooses pairs by names such as stock/converted.ods/sort-note.
"""
import collections
import functools
import itertools
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import xml.etree.ElementTree as xml
import zipfile

ACTIONS = ["value", "sort", "colour", "row", "note", "rename", "insert", "delete", "column", "width"]
VERSIONS = ["original.xlsx", "resaved.xlsx", "converted.ods"]
COLOURS = {"ann": "FFBF01", "ben": "01A933"}


def find_list(sheet):
    """Returns the header row, the last row, the first and last column, and the columns without formulas."""
    rows = sheet.getCellRangeByPosition(0, 0, 30, 600).FormulaArray
    width = lambda row: sum(text != "" for text in row)
    top = next(i for i, row in enumerate(rows) if 7 * width(row) > 6 * max(map(width, rows[:15])))
    left = next(i for i, text in enumerate(rows[top]) if text)
    right = left + (rows[top][left:] + ("",)).index("") - 1
    last = next(i for i in range(top + 1, 600) if 2 * width(rows[i][left:right + 1]) <= right - left + 1) - 1
    plain = [c for c in range(left + 1, right + 1) if rows[top + 1][c] and not rows[top + 1][c].startswith("=")]
    return top, last, left, right, plain


def target(place, who, action):
    """Returns the column and row of an action. No two actions of different people share a cell."""
    top, _, _, _, plain = place
    row = {"value": 1, "colour": 2, "note": 2, "row": 3, "insert": 3, "delete": 4}.get(action, 0)
    return plain[0 if who == "ann" else -1], top + row + (4 if row and who == "ben" else 0)


def act(office, place, who, action):
    import uno
    from calc import options

    sheet, (top, last, left, right, _), (column, row) = office.sheet, place, target(place, who, action)
    cell = sheet.getCellByPosition(column, row)
    if action == "value" and cell.Type.value == "VALUE":
        cell.Value += 1
    elif action in ("value", "rename"):
        cell.String += " " + who
    elif action == "sort":
        field = uno.createUnoStruct("com.sun.star.table.TableSortField")
        field.Field, field.IsAscending = column - left, who == "ben"
        fields = uno.Any("[]com.sun.star.table.TableSortField", (field,))
        cells = sheet.getCellRangeByPosition(left, top, right, last)
        cells.sort(options(SortFields=fields, ContainsHeader=True, BindFormatsToContent=True))
    elif action == "colour":
        cell.CellBackColor = int(COLOURS[who], 16)
    elif action == "row":
        sheet.Rows.getByIndex(row).CellBackColor = int(COLOURS[who], 16)
    elif action == "note":
        sheet.Annotations.insertNew(cell.CellAddress, "Ask " + who)
    elif action == "insert":
        sheet.Rows.insertByIndex(row, 1)
        first = sheet.getCellByPosition(left, row)
        sheet.copyRange(first.CellAddress, sheet.getCellRangeByPosition(left, row + 1, right, row + 1).RangeAddress)
        if first.Type.value == "VALUE":
            first.Value += 5000 if who == "ann" else 6000
        else:
            first.String += " " + who
    elif action == "delete":
        sheet.Rows.removeByIndex(row, 1)
    elif action == "column":
        sheet.Columns.insertByIndex(column, 1)
        sheet.getCellByPosition(column, top).String = "Remark of " + who
        sheet.getCellByPosition(column, top + 1).String = "checked"
    elif action == "width":
        sheet.Columns.getByIndex(column).Width += 900


def make_edits(book, folder, office):
    os.makedirs(folder, exist_ok=True)
    shutil.copy(book, folder + "/original.xlsx")
    office.open(book)
    place = find_list(office.sheet)
    for name in VERSIONS[1:]:
        office.save(f"{folder}/{name}")
    office.close()
    for name in VERSIONS:
        for who, action in [("ann", "none"), *itertools.product(COLOURS, ACTIONS)]:
            office.open(f"{folder}/{name}")
            act(office, place, who, action)
            office.save(f"{folder}/{who}-{action}-{name}")
            office.close()
    with open(folder + "/place.json", "w") as out:
        json.dump(place, out)


def parse(archive, name):
    root = xml.fromstring(archive.read(name) if name in archive.namelist() else "<none/>")
    for e in root.iter():
        e.tag, e.attrib = e.tag.split("}")[-1], {key.split("}")[-1]: value for key, value in e.attrib.items()}
    return root


def spell(text):
    return f"{float(text):.12g}" if re.fullmatch(r"-?[\d.]+([eE][-+]?\d+)?", text) and text.count(".") < 2 else text


def read_xlsx(archive):
    texts = ["".join(t.text or "" for t in e.iter("t")) for e in parse(archive, "xl/sharedStrings.xml")]
    styles, notes = parse(archive, "xl/styles.xml"), {}
    for link in parse(archive, "xl/worksheets/_rels/sheet1.xml.rels"):
        if link.get("Type").endswith("/comments"):
            for e in parse(archive, "xl/" + link.get("Target").removeprefix("../").removeprefix("/xl/")).iter("comment"):
                notes[e.get("ref")] = "".join(e.itertext())
    cells = {e.get("r"): e for e in parse(archive, "xl/worksheets/sheet1.xml").iter("c")}
    for at in {*cells, *notes}:
        c = cells.get(at, xml.Element("c"))
        fill = styles.find("fills")[int(styles.find("cellXfs")[int(c.get("s", 0))].get("fillId", 0))].find(".//fgColor")
        text = texts[int(c.findtext("v"))] if c.get("t") == "s" else "".join(c.itertext())
        if c.find("f") is not None and c.get("t") != "b":
            text = "="
        letters, row = re.fullmatch(r"(\D+)(\d+)", at).groups()
        if len(letters) == 1:
            text = c.findtext("v") if c.get("t") == "b" else text
            yield ord(letters) - 65, int(row) - 1, text, "" if fill is None else fill.get("rgb", "")[2:], notes.get(at, "")


def read_ods(archive):
    root, row = parse(archive, "content.xml"), 0
    fills = {s.get("name"): e.get("background-color", "")[1:].upper() for s in root.iter("style") for e in s.iter("table-cell-properties")}
    for r in root.find(".//table").iter("table-row"):
        for _ in range(min(int(r.get("number-rows-repeated", 1)), 5)):
            cells = [c for c in r for _ in range(min(int(c.get("number-columns-repeated", 1)), 26))]
            for column, c in enumerate(cells[:26]):
                text = c.get("value") or c.get("date-value") or "\n".join("".join(p.itertext()) for p in c.findall("p"))
                note = "".join(text for p in c.findall("annotation/p") for text in p.itertext())
                yield column, row, "=" if c.get("formula") and not c.get("boolean-value") else text, fills.get(c.get("style-name"), ""), note
            row += 1


@functools.lru_cache(32)
def read(path):
    """Returns the rows of the first sheet as lists of [content, colour, note]."""
    rows = collections.defaultdict(lambda: [["", "", ""] for _ in range(26)])
    with zipfile.ZipFile(path) as archive:
        for column, row, text, fill, note in (read_ods if path.endswith(".ods") else read_xlsx)(archive):
            rows[row][column] = ["".join(spell(text).split()), fill if fill in COLOURS.values() else "", note.strip()]
    return [rows[row] for row in range(max(rows) + 1)]


def expect(folder, name, place, actions):
    """Returns the rows with both actions, in any order."""
    rows, new_columns = [[list(cell) for cell in row] for row in read(f"{folder}/ann-none-{name}")], []
    for who, action in actions:
        column, row = target(place, who, action)
        own = read(f"{folder}/{who}-{action}-{name}")
        if action in ("value", "rename", "colour", "note"):
            part = {"colour": 1, "note": 2}.get(action, 0)
            rows[row][column][part] = own[row][column][part]
        elif action == "row":
            rows[row] = [list(cell) for cell in own[row]]
        elif action == "insert":
            rows.append(list(own[row]))
        elif action == "delete":
            rows[row] = []
        elif action == "column":
            new_columns.append((column, own))
    for column, own in sorted(new_columns, reverse=True):
        for row, cells in enumerate(rows):
            cells.insert(column, own[row][column] if row in (place[0], place[0] + 1) else ["", "", ""])
    return rows


def as_set(rows, place):
    """Returns the rows of the list, and apart from them the cells beside it, which a sort leaves in place."""
    top, _, left, _, _ = place
    end = next(i for i in range(left, 26) if not rows[top][i][0])
    filled = [[(i, *cell) for i, cell in enumerate(row) if cell[0] or cell[2]] for row in rows]
    parts = (tuple(cell for cell in row if (cell[0] < end) == inside) for row in filled for inside in (True, False))
    return collections.Counter(part for part in parts if part)


def aergo(home, clone, *arguments):
    env = dict(os.environ, HOME=home, XDG_CONFIG_HOME=home + "/config", AERGO_IDENTITY="ann")
    done = subprocess.run(["aergo", *arguments], cwd=f"{home}/{clone}", env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    return done.returncode, done.stdout + done.stderr


def merge_pairs(folder, name, pairs, home):
    """Yields each pair with its outcome, and what aergo has printed."""
    file = "book" + os.path.splitext(name)[1]
    with open(folder + "/place.json") as source:
        place = json.load(source)
    os.mkdir(home + "/start")
    shutil.copy(f"{folder}/{name}", f"{home}/start/{file}")
    with zipfile.ZipFile(folder + "/original.xlsx") as archive:
        sheet = parse(archive, "xl/workbook.xml").find(".//sheet").get("name")
    for command in (["init"], ["add", file, "--sheet", sheet, "--header-row", str(place[0] + 1)], ["commit", "-m", "Start"]):
        status, out = aergo(home, "start", *command)
        if status:
            yield from ((pair, "refused", out) for pair in pairs)
            return
    commits = {}
    for pair in pairs:
        actions = list(zip(COLOURS, pair))
        for who, action in actions:
            if (who, action) not in commits:
                aergo(home, "", "clone", "start", f"{who}-{action}")
                shutil.copy(f"{folder}/{who}-{action}-{name}", f"{home}/{who}-{action}/{file}")
                commits[who, action] = aergo(home, f"{who}-{action}", "commit", "-a", "-m", action)
        if any(commits[action][0] for action in actions):
            yield pair, "refused", "".join(commits[action][1] for action in actions)
            continue
        clone = "-".join(pair)
        shutil.copytree(f"{home}/ben-{pair[1]}", f"{home}/{clone}")
        status, out = aergo(home, clone, "pull", f"../ann-{pair[0]}")
        got, want = as_set(read(f"{home}/{clone}/{file}"), place), as_set(expect(folder, name, place, actions), place)
        if status or "conflict" in out.lower():
            yield pair, "conflict", out + aergo(home, clone, "conflicts")[1]
        elif got != want:
            yield pair, "wrong", f"{out}has {list(got - want)[:2]}\nlacks {list(want - got)[:2]}\n"
        else:
            yield pair, "warning" if re.search("may (lack|be missing)|could not|not fit", out) else "merged", out


def main(top, pattern=""):
    books = sorted(name.removesuffix(".xlsx") for name in os.listdir(top) if name.endswith(".xlsx"))
    missing = [book for book in books if not os.path.exists(f"{top}/edited/{book}/place.json")]
    if missing:
        from calc import start

        with tempfile.TemporaryDirectory() as profile, start(profile) as office:
            for book in missing:
                make_edits(f"{top}/{book}.xlsx", f"{top}/edited/{book}", office)

    counts = collections.defaultdict(collections.Counter)
    for book, name in itertools.product(books, VERSIONS):
        pairs = [p for p in itertools.combinations_with_replacement(ACTIONS, 2) if re.search(pattern, f"{book}/{name}/{'-'.join(p)}")]
        home = f"{top}/merged/{book}/{name}"
        if pairs:
            shutil.rmtree(home, ignore_errors=True)
            os.makedirs(home)
            for pair, outcome, out in merge_pairs(f"{top}/edited/{book}", name, pairs, home):
                counts[name][outcome] += 1
                if outcome != "merged":
                    print(f"{outcome}: {book}/{name}/{'-'.join(pair)}\n    " + out.strip().replace("\n", "\n    "), flush=True)
    for name, count in counts.items():
        print(name, dict(count))


if __name__ == "__main__":
    main(os.path.abspath(sys.argv[1]), *sys.argv[2:])
