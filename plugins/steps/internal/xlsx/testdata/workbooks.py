"""Writes seeded workbooks, and beside each the values that openpyxl reads back, as JSON."""

import datetime as dt
import decimal
import json
import random

import openpyxl
from openpyxl.utils.datetime import MAC_EPOCH, WINDOWS_EPOCH


def random_cell(rng: random.Random) -> tuple[object, str]:
    moment = dt.datetime.fromisoformat("1905-01-01") + dt.timedelta(seconds=rng.randrange(5 * 10**9))
    cells: list[tuple[object, str]] = [
        (None, "General"),
        (rng.random() < 0.5, "General"),
        (rng.randrange(-(2**53), 2**53), "0.00E+00"),
        (rng.uniform(-1, 1) * 10 ** rng.randrange(-9, 12), '#,##0.00 "days";[Red]-0.00'),
        (rng.randrange(10**6) / 100, "0%"),
        ("".join(rng.choices('0a ,;"\n<&Łü漢😀', k=6)), "@"),
        (moment, "dd.mm.yyyy hh:mm"),
        (moment.date(), "mm-dd-yy"),
        (moment.time(), "h:mm AM/PM"),
    ]
    return rng.choice(cells)


def text(value: object, number_format: str) -> str:
    if isinstance(value, dt.datetime) and "h" not in number_format:
        return value.date().isoformat()
    if isinstance(value, (dt.datetime, dt.time)):
        return value.isoformat()
    if isinstance(value, float):
        return format(decimal.Decimal(f"{value:.15g}").normalize(), "f")
    if isinstance(value, bool):
        return str(value).lower()
    return "" if value is None else str(value)


def main() -> None:
    rng = random.Random(1)
    for name, epoch in ("1900", WINDOWS_EPOCH), ("1904", MAC_EPOCH):
        book = openpyxl.Workbook()
        book.epoch = epoch
        book.active.append(list("abcdef"))
        for row in rng.sample(range(2, 400), 250):
            for column in range(1, 7):
                cell = book.active.cell(row, column)
                cell.value, cell.number_format = random_cell(rng)
        book.save(name + ".xlsx")
        sheet = openpyxl.load_workbook(name + ".xlsx").active
        rows = [[text(c.value, c.number_format) for c in cells] for cells in sheet.rows]
        with open(name + ".json", "w", encoding="utf-8") as f:
            json.dump([values for values in rows if any(values)], f)


main()
