"""Works in LibreOffice Calc for cmd/aergo/office_test.go.

Usage: calc.py FOLDER. It starts soffice with its profile in FOLDER, and ends it at the end of its input. Each line of
the input is a JSON array, a method of Calc and its arguments; each line of the output is what that has returned.
"""
import contextlib
import json
import os
import struct
import subprocess
import sys
import time
import zlib

import uno
from com.sun.star.awt import Size
from com.sun.star.beans import PropertyValue
from com.sun.star.connection import NoConnectException
from com.sun.star.lang import Locale
from com.sun.star.table import CellAddress

HEADER = 2  # rows and columns count from 0
COLUMNS = ["id", "name", "count", "price", "since", "total"]


def options(**values):
    return tuple(PropertyValue(Name=name, Value=value) for name, value in values.items())


def picture():
    def chunk(kind, data):
        return struct.pack(">I", len(data)) + kind + data + struct.pack(">I", zlib.crc32(kind + data))

    head = chunk(b"IHDR", struct.pack(">IIBBBBB", 1, 1, 8, 2, 0, 0, 0))
    return b"\x89PNG\r\n\x1a\n" + head + chunk(b"IDAT", zlib.compress(b"\0\xff\0\0")) + chunk(b"IEND", b"")


class Calc:
    def __init__(self, context, folder):
        self.context, self.folder = context, folder
        self.desktop = self.service("frame.Desktop")

    def service(self, name):
        return self.context.ServiceManager.createInstanceWithContext("com.sun.star." + name, self.context)

    def open(self, path):
        url = uno.systemPathToFileUrl(path) if path else "private:factory/scalc"
        self.book = self.desktop.loadComponentFromURL(url, "_blank", 0, options(Hidden=True))
        self.sheet = self.book.Sheets.getByIndex(0)

    def save(self, path):
        kind = "calc8" if path.endswith(".ods") else "Calc MS Excel 2007 XML"
        self.book.storeToURL(uno.systemPathToFileUrl(path), options(FilterName=kind))

    def close(self):
        self.book.close(True)

    def cell(self, column, row):
        return self.sheet.getCellByPosition(COLUMNS.index(column), row)

    def row_of(self, key):
        keys = self.sheet.getCellRangeByPosition(0, 0, 0, 200).DataArray
        return keys.index((key,))

    def set(self, key, column, value):
        self.cell(column, self.row_of(key)).Value = value

    def fill(self, row, values):
        self.sheet.getCellRangeByPosition(0, row, len(values) - 1, row).DataArray = (tuple(values),)
        self.cell("total", row).Formula = f"=C{row + 1}*D{row + 1}"

    def insert(self, above, values):
        """Inserts a row above that of a key, which must not be the first."""
        row = self.row_of(above)
        self.sheet.Rows.insertByIndex(row, 1)
        self.fill(row, values)

    def delete(self, key):
        self.sheet.Rows.removeByIndex(self.row_of(key), 1)

    def make(self, rows):
        """Makes a workbook with a title, a table with totals, a name, rules, a picture, a chart and a sheet of sums."""
        self.open("")
        book, sheet, first, last = self.book, self.sheet, HEADER + 2, HEADER + 1 + len(rows)

        def area(text):
            return sheet.getCellRangeByName(text)

        sheet.Name = "stock"
        area("A1").String = "Our stock"
        area("A1:F1").merge(True)
        area("A3:F3").DataArray = (tuple(COLUMNS),)
        area("A3:F3").CellBackColor = 0xFFFF00
        sheet.Columns.getByIndex(1).Width = 5000
        for i, values in enumerate(rows):
            self.fill(HEADER + 1 + i, values)
        area(f"E{first}:E{last}").NumberFormat = book.NumberFormats.addNew("DD.MM.YYYY", Locale("en", "US", ""))
        area(f"A{last + 1}").String = "Total"
        area(f"C{last + 1}").Formula = f"=SUM(C{first}:C{last})"

        book.DatabaseRanges.addNewByName("Stock", area(f"A3:F{last + 1}").RangeAddress)
        table = book.DatabaseRanges.getByName("Stock")
        table.ContainsHeader = table.TotalsRow = table.AutoFilter = True
        book.NamedRanges.addNewByName("prices", f"$stock.$D${first}:$D${last}", CellAddress(), 0)

        counts = area(f"C{first}:C{last}")
        rules = counts.ConditionalFormat
        rules.addNew(options(Operator=uno.Enum("com.sun.star.sheet.ConditionOperator", "LESS"), Formula1="10", StyleName="Bad"))
        counts.ConditionalFormat = rules
        valid = counts.Validation
        valid.Type = uno.Enum("com.sun.star.sheet.ValidationType", "WHOLE")
        valid.setOperator(uno.Enum("com.sun.star.sheet.ConditionOperator", "GREATER_EQUAL"))
        valid.setFormula1("0")
        counts.Validation = valid

        book.Sheets.insertNewByName("sums", 1)
        sums = book.Sheets.getByIndex(1)
        for i, formula in enumerate([
            f"=$stock.C{last + 1}",
            "=SUM(prices)",
            "=SUM(Stock[total])",
            f"=SUMPRODUCT($stock.C{first}:C{last};$stock.D{first}:D{last})",
            f"=SUM($stock.E{first}:E{last})",
        ]):
            sums.getCellByPosition(0, i).Formula = formula
        # Without a format of its own, the sum of dates would get theirs at some recalculation.
        sums.getCellByPosition(0, 4).NumberFormat = book.NumberFormats.addNew("0.0", Locale("en", "US", ""))
        frame = uno.createUnoStruct("com.sun.star.awt.Rectangle", 5000, 0, 8000, 6000)
        sums.Charts.addNewByName("counts", frame, (counts.RangeAddress,), False, False)

        path = os.path.join(self.folder, "logo.png")
        with open(path, "wb") as file:
            file.write(picture())
        logo = book.createInstance("com.sun.star.drawing.GraphicObjectShape")
        logo.Graphic = self.service("graphic.GraphicProvider").queryGraphic(options(URL=uno.systemPathToFileUrl(path)))
        sheet.DrawPage.add(logo)
        logo.Size = Size(2000, 2000)
        logo.Anchor = sheet.getCellByPosition(1, last + 2)

        # Until a workbook has been loaded, ODS gets such a picture anchored to the page.
        self.save(os.path.join(self.folder, "made.xlsx"))
        self.close()
        self.open(os.path.join(self.folder, "made.xlsx"))

    def write(self, sheet, corner, rows):
        """Types rows into a sheet, from a cell down. Spaces separate the rows, and bars their cells."""
        sheets = self.book.Sheets
        if not sheets.hasByName(sheet):
            sheets.insertNewByName(sheet, sheets.Count)
        at = sheets.getByName(sheet).getCellRangeByName(corner).CellAddress
        for i, row in enumerate(rows.split()):
            for j, text in enumerate(row.split("|")):
                sheets.getCellByPosition(at.Column + j, at.Row + i, at.Sheet).Formula = text

    def write_at(self, key, down, column, cells):
        """Types cells some rows below the row of a key. {0} is their row's number, and {1} the one above."""
        row = self.row_of(key) + down + 1
        self.write(self.sheet.Name, f"{column}{row}", cells.format(row, row - 1))

    def insert_above(self, key, cells):
        self.sheet.Rows.insertByIndex(self.row_of(key), 1)
        self.write_at(key, -1, "A", cells)

    def write_range(self, sheet, cell, formula, first, last):
        """Types a formula in which {0} and {1} are the numbers of the rows of two keys."""
        self.write(sheet, cell, formula.format(self.row_of(first) + 1, self.row_of(last) + 1))

    def insert_column(self, index):
        self.sheet.Columns.insertByIndex(index, 1)

    def sort(self, column):
        """Sorts the rows between the first row and the totals."""
        field = uno.createUnoStruct("com.sun.star.table.TableSortField")
        field.Field, field.IsAscending = column, True
        fields = uno.Any("[]com.sun.star.table.TableSortField", (field,))
        self.sheet.getCellRangeByPosition(0, 1, 7, self.row_of("Total") - 1).sort(options(SortFields=fields))

    def cells(self):
        """Returns the input and the shown value of every cell."""
        found = []
        for sheet in self.book.Sheets:
            area = sheet.getCellRangeByName("A1:H30")
            for number, row in enumerate(zip(area.FormulaArray, area.DataArray), 1):
                texts = [f"{typed}={value}" if typed.startswith("=") else typed for typed, value in zip(*row)]
                if any(texts):
                    found.append(f"{sheet.Name} {number}: " + "|".join(texts))
        return found

    def look(self):
        """Returns what the workbook shows as it has been opened. Nothing is calculated on purpose."""
        first, totals = HEADER + 1, self.row_of("Total")
        counts = [self.cell("count", row) for row in range(first, totals)]
        sums = self.book.Sheets.getByIndex(1)
        chart = sums.Charts.getByIndex(0).Ranges[0]
        logo = self.sheet.DrawPage.getByIndex(0)
        return {
            "keys": [int(self.cell("id", row).Value) for row in range(first, totals)],
            "sums": [sums.getCellByPosition(0, i).Value for i in range(5)],
            "rows": {
                "in the table": self.book.DatabaseRanges.getByName("Stock").DataArea.EndRow - first,
                "in the chart": chart.EndRow - chart.StartRow + 1,
                "with a conditional format": sum(c.ConditionalFormat.Count for c in counts),
                "with a validation": sum(c.Validation.Type.value == "WHOLE" for c in counts),
                "with a formula": sum(self.cell("total", r).Formula == f"=C{r + 1}*D{r + 1}" for r in range(first, totals)),
                "with a date": sum(self.cell("since", row).String.count(".") == 2 for row in range(first, totals)),
                "above the picture": logo.Anchor.CellAddress.Row - first - 2,
            },
        }


@contextlib.contextmanager
def start(folder):
    pipe = f"pipe,name=aergo-test-{os.getpid()};urp;"
    profile = "-env:UserInstallation=" + uno.systemPathToFileUrl(os.path.join(folder, "profile"))
    office = subprocess.Popen(["soffice", profile, "--headless", "--norestore", "--accept=" + pipe], stdout=sys.stderr)
    local = uno.getComponentContext()
    resolver = local.ServiceManager.createInstanceWithContext("com.sun.star.bridge.UnoUrlResolver", local)
    calc = None
    while calc is None:
        if office.poll() is not None:
            sys.exit("soffice has ended")
        try:
            calc = Calc(resolver.resolve(f"uno:{pipe}StarOffice.ComponentContext"), folder)
        except NoConnectException:
            time.sleep(0.05)
    try:
        yield calc
    finally:
        calc.desktop.terminate()
        office.wait()


if __name__ == "__main__":
    with start(sys.argv[1]) as office:
        for line in sys.stdin:
            method, *arguments = json.loads(line)
            print(json.dumps(getattr(office, method)(*arguments)), flush=True)
